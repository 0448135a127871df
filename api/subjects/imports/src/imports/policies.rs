//! Limits, bundles, safety stock and names of new SKUs. They are written directly after the products, when all
//! components exist. Costs are written with their product.

use agora_actors::{ReadView, block_in_place};
use agora_api_base::{kinds::SkuCost, response::problem::ApiResult};
use agora_domain::{
    Command, Uid,
    document::{DocumentBody, DocumentRequest},
    sku::QUANTITY_UNITS_MAX,
    stock::{BundleComponent, SafetyLevel, SafetyMode, SafetyPolicy, SkuPolicy},
};
use agora_files::{Catalogue, ImportedPolicy, ImportedProduct, ImportedSafety, RowIssue};

use super::{
    levels::{ShopLocations, unknown},
    writer::{Done, ImportWriter, StepPlan, StoppedImport},
};

/// Writes the policies that are missing, and returns the problems.
///
/// # Errors
/// [`StoppedImport`]
pub async fn write(writer: &ImportWriter, catalogue: &Catalogue) -> Result<Vec<RowIssue>, StoppedImport> {
    let variants = (0..)
        .zip(catalogue.variants())
        .filter(|(_, variant)| variant.policy.is_some() || variant.safety.is_some() || variant.sku_name.is_some());
    let variants: Vec<_> = block_in_place(|| variants.collect());
    let (import, locations) = (writer.import, ShopLocations::of(&writer.api.shop)?);
    let mut issues = Vec::new();
    for (number, variant) in variants {
        let (code, mut found) = (&variant.sku_code, Vec::new());
        if let Some(policy) = &variant.policy {
            found.extend(writer.write("policy", number, |view| plan(view, import, code, policy)).await?.err());
        }
        if let Some(safety) = &variant.safety {
            let plan = |view: &ReadView| plan_safety(view, import, code, safety, &locations);
            found.extend(writer.write("safety", number, plan).await?.err());
        }
        if let Some(name) = &variant.sku_name {
            found.extend(writer.write("name", number, |view| plan_name(view, import, code, name)).await?.err());
        }
        issues.extend(
            found.into_iter().map(|issue| issue.at(variant.row, variant.line).for_value("SKU", code).into_warning()),
        );
    }
    Ok(issues)
}

/// Writes the costs of a product's SKUs that have none, or of all if it `replaces`. Returns the problems.
///
/// # Errors
/// [`StoppedImport`]
pub async fn write_costs(
    writer: &ImportWriter,
    number: u64,
    product: &ImportedProduct,
    replaces: bool,
) -> Result<Vec<RowIssue>, StoppedImport> {
    let mut issues = Vec::new();
    for (write, variant) in ((number << 32)..).zip(&product.variants) {
        let Some(cost) = variant.cost else { continue };
        let plan = |view: &ReadView| -> ApiResult<Result<StepPlan, RowIssue>> {
            let Some(sku) = view.sku_by_code(&variant.sku_code)? else { return Ok(Ok(StepPlan::Nothing)) };
            let id = SkuCost::id_of(sku.id);
            let stored = view.content::<SkuCost>(id)?.and_then(|stored| stored.unit_cost);
            let is_kept = stored.is_some_and(|stored| stored == cost.0 || !replaces);
            Ok(Ok(if is_kept {
                StepPlan::Nothing
            } else {
                put(id, &SkuCost { sku_id: sku.id, unit_cost: Some(cost.0) })
            }))
        };
        let refusal = writer.write("cost", write, plan).await?.err();
        issues.extend(refusal.map(|issue| issue.at(variant.row, variant.line).in_column("Cost").into_warning()));
    }
    Ok(issues)
}

fn differs() -> RowIssue {
    let message = "the shop has this SKU already, without the limits, the bundle, the safety stock or the name of the \
                   file: set them on its page";
    RowIssue::warning("POLICY_DIFFERS", message)
}

pub(super) fn put<T: DocumentBody>(id: Uid, content: &T) -> StepPlan {
    StepPlan::write(DocumentRequest::put(id, content), Done::Changed)
}

fn plan(view: &ReadView, import: Uid, code: &str, policy: &ImportedPolicy) -> ApiResult<Result<StepPlan, RowIssue>> {
    let Some(sku) = view.sku_by_code(code)? else { return Ok(Ok(StepPlan::Nothing)) };
    let (is_new, stored) = (sku.id.0 > import, view.content::<SkuPolicy>(sku.id.0)?);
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
    Ok(Ok(put(sku.id.0, &policy)))
}

fn plan_safety(
    view: &ReadView,
    import: Uid,
    code: &str,
    given: &ImportedSafety,
    locations: &ShopLocations,
) -> ApiResult<Result<StepPlan, RowIssue>> {
    let Some(sku) = view.sku_by_code(code)? else { return Ok(Ok(StepPlan::Nothing)) };
    let ImportedSafety { levels, low_threshold, service_level, lead_time_days, window_days, quantity_max } =
        given.clone();
    let mut withheld: Vec<SafetyLevel> = Vec::new();
    for (name, quantity) in levels.into_iter().filter(|(_, quantity)| *quantity > 0) {
        let Some(location_id) = locations.receiver(&name) else {
            let message = "not the code or the name of exactly one location of the shop: safety stock and alert \
                           threshold are left out. Set them on the page of the SKU";
            return Ok(Err(RowIssue::of("UNKNOWN_LOCATION", message).for_value("Safety stock", &name)));
        };
        match withheld.iter_mut().find(|level| level.location_id == location_id) {
            Some(level) => level.quantity = level.quantity.saturating_add(quantity).min(QUANTITY_UNITS_MAX),
            None => withheld.push(SafetyLevel { location_id, quantity }),
        }
    }
    let mode = if service_level.is_some() { SafetyMode::Dynamic } else { SafetyMode::Manual };
    let none = SafetyPolicy::none(sku.id);
    let policy = SafetyPolicy { mode, low_threshold, service_level, lead_time_days, window_days, quantity_max, ..none };
    let (id, policy) = (SafetyPolicy::id_of(sku.id), uncalculated(policy.withholding(withheld)));
    let stored = view.content::<SafetyPolicy>(id)?.map(uncalculated);
    if sku.id.0 < import || stored.is_some() {
        return Ok(if stored == Some(policy) { Ok(StepPlan::Nothing) } else { Err(differs()) });
    }
    Ok(Ok(put(id, &policy)))
}

/// Returns a policy as it was before its first calculation.
fn uncalculated(policy: SafetyPolicy) -> SafetyPolicy {
    match policy.mode {
        SafetyMode::Manual => policy,
        SafetyMode::Dynamic => SafetyPolicy { locations: Vec::new(), inputs: Vec::new(), computed: None, ..policy },
    }
}

fn plan_name(view: &ReadView, import: Uid, code: &str, name: &str) -> ApiResult<Result<StepPlan, RowIssue>> {
    let Some(sku) = view.sku_by_code(code)?.filter(|sku| sku.terms.name != name) else {
        return Ok(Ok(StepPlan::Nothing));
    };
    if sku.id.0 < import {
        return Ok(Err(differs()));
    }
    let (sku, expected_version, name) = (sku.id, sku.version, Some(name.to_owned()));
    let command = Command::ChangeSku { sku, expected_version, price: None, name, sellable: None };
    Ok(Ok(StepPlan::Write(Box::new(command), Done::Changed)))
}
