//! Limits and bundles of new SKUs. They are written directly after the products, when all components exist.

use agora_actors::ReadView;
use agora_api_base::{documents::json_text, response::problem::ApiResult};
use agora_domain::{
    Command, Uid,
    document::{DocumentBody, DocumentOperation, DocumentRequest},
    stock::{BundleComponent, SkuPolicy},
};
use agora_files::{Catalogue, ImportedPolicy};

use super::{
    levels::unknown,
    row_issue::RowIssue,
    writer::{Done, ImportWriter, StepPlan, StoppedImport},
};

/// Writes the policies that are missing, and returns the problems.
///
/// # Errors
/// [`StoppedImport`]
pub async fn write(writer: &ImportWriter, catalogue: &Catalogue) -> Result<Vec<RowIssue>, StoppedImport> {
    let variants: Vec<_> = catalogue.variants().filter(|variant| variant.policy.is_some()).collect();
    let mut issues = Vec::new();
    for (number, variant) in (0..).zip(variants) {
        let (code, Some(policy)) = (&variant.sku_code, &variant.policy) else { continue };
        let done = writer.write("policy", number, |view| plan(view, writer.import, code, policy)).await?;
        issues.extend(done.err().map(|issue| issue.at(variant.row, variant.line).for_value("SKU", code)));
    }
    Ok(issues)
}

fn plan(view: &ReadView, import: Uid, code: &str, policy: &ImportedPolicy) -> ApiResult<Result<StepPlan, RowIssue>> {
    let Some(sku) = view.sku_by_code(code)? else { return Ok(Ok(StepPlan::Nothing)) };
    let (is_new, stored) = (sku.id.0 > import, view.content::<SkuPolicy>(sku.id.0)?);
    let differs = || {
        let message =
            "the shop has this SKU already, without the limits or the bundle of the file: set them on its page";
        RowIssue::warning("POLICY_DIFFERS", message)
    };
    let mut bundle = Vec::new();
    for (code, quantity) in &policy.bundle {
        let Some(component) = view.sku_by_code(code)? else {
            return Ok(Err(if is_new { unknown(view, code)?.for_value("Bundle", code) } else { differs() }));
        };
        bundle.push(BundleComponent { sku_id: component.id, quantity: *quantity });
    }
    let ImportedPolicy { purchase_cap_per_user, backorder_cap, presale_quota, .. } = *policy;
    let policy = SkuPolicy { purchase_cap_per_user, backorder_cap, presale_quota, bundle };
    if !is_new || stored.is_some() {
        return Ok(if stored == Some(policy) { Ok(StepPlan::Nothing) } else { Err(differs()) });
    }
    let (kind, operation) = (SkuPolicy::KIND.number, DocumentOperation::Put(json_text(&policy)));
    let request = DocumentRequest { kind, id: Some(sku.id.0), if_version: None, operation };
    Ok(Ok(StepPlan::Write(Box::new(Command::Document(request)), Done::Changed)))
}
