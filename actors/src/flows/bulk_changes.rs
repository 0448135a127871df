//! One step of a bulk change: its next products and its new results, in one transaction.
//!
//! The request names no product, so repeating it only makes the following step.
//!
//! A step holds the SKUs of earlier products while it waits for those of the next one. If another
//! request is waiting for SKUs, possibly for these, the step ends early.

use agora_domain::{
    Kind, Rejection, Sku, SkuId, Uid,
    catalogue::{BulkAction, BulkChange, BulkFailure, BulkStatus, ImportPart, Product, ProductFields, VariantSale},
    document::{CodedRefusal, DocumentOperation, DocumentRequest, RefusalCode},
    json_reader::from_json,
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        document_grants::failed,
        documents::{self, perform_on, read},
        products,
        rule_checks::refuse,
        sales::write_sales,
    },
};

/// Maximum number of products in one step. The largest ones fit into one log entry.
const STEP_PRODUCTS_MAX: usize = 20;
/// Number of changed SKUs after which a step ends, because orders wait for them.
const STEP_SKUS: usize = 100;

enum ProductResult {
    Unchanged,
    Changed(Box<Decided>, Vec<(SkuId, Option<VariantSale>)>),
    Failed(BulkFailure),
}

pub(super) async fn request(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let is_step = matches!(&request.operation, DocumentOperation::Perform(action)
        if matches!(from_json::<BulkAction>(action), Ok(BulkAction::Advance(_))));
    let Some(id) = request.id.filter(|_| is_step) else { return documents::request(checkout, request).await };
    let (bulk, version) = read::<BulkChange>(checkout, id).await?;
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    if bulk.change.changes_sales() {
        decided.grants.rules = Some(checkout.change_rules().await?);
    }
    let (mut results, mut sales) = (bulk.results.clone(), Vec::new());
    for (position, product) in next_products(checkout, &bulk)?.into_iter().enumerate() {
        let result = match change_product(checkout, &bulk, product, !decided.grants.skus.is_empty()).await {
            // The entity may be waiting for this step.
            Err(Halt::NotNow(..)) if position > 0 => break,
            result => result?,
        };
        match result {
            ProductResult::Unchanged => results.unchanged += 1,
            ProductResult::Failed(failure) => {
                let part = failure.part(id, results.failed, checkout.now_ms);
                let part_id = checkout.ids.next(checkout.now_ms, checkout.reign);
                Box::pin(documents::create(checkout, part_id, &part, &mut decided)).await?;
                results.add_failure(failure);
            }
            ProductResult::Changed(mut one, own_sales) => {
                results.changed += 1;
                sales.extend(own_sales);
                decided.changes.append(&mut one.changes);
                decided.grants.skus.append(&mut one.grants.skus);
                decided.grants.claims.append(&mut one.grants.claims);
                decided.grants.documents.append(&mut one.grants.documents);
            }
        }
        if decided.grants.skus.len() >= STEP_SKUS {
            break;
        }
    }
    write_sales(checkout, &sales, &mut decided).await?;
    perform_on::<BulkChange>(checkout, id, version, &BulkAction::Advance(results), &mut decided).await?;
    Ok(decided)
}

fn next_products(checkout: &Checkout<'_>, bulk: &BulkChange) -> FlowResult<Vec<Uid>> {
    if bulk.status != BulkStatus::Running || bulk.total == 0 {
        return Ok(Vec::new());
    }
    let view = checkout.view()?;
    let owner: Uid = bulk.parts.parse().map_err(|_| failed("a bulk change has no selection".to_owned()))?;
    for id in view.document_ids::<ImportPart>(ImportPart::of(owner), None, false) {
        let Some(document) = view.document(id?)? else { continue };
        let part: ImportPart = document.read()?;
        if part.number == bulk.next_part() {
            return Ok(bulk.remaining(&part).take(STEP_PRODUCTS_MAX).collect());
        }
    }
    let detail = "the selection has expired: select the remaining products again";
    Err(refuse(checkout, CodedRefusal::new(RefusalCode::NotFound, detail, &json!({}))))
}

async fn change_product(
    checkout: &Checkout<'_>,
    bulk: &BulkChange,
    id: Uid,
    holds_skus: bool,
) -> FlowResult<ProductResult> {
    let (product, version) = match read::<Product>(checkout, id).await {
        // Its import was undone since the selection.
        Err(Halt::Refuse(..)) => return Ok(ProductResult::Unchanged),
        found => found?,
    };
    let skus = checkout.view()?.skus_of(&product)?;
    let failure = |refusal| Ok(ProductResult::Failed(BulkFailure::new(id, product.title.clone(), refusal)));
    let rules = checkout.applied_rules()?;
    let fields = match bulk.change.plan(&product, &skus, rules.pricing.set(), checkout.now_ms) {
        Ok(fields) if fields == ProductFields::default() => return Ok(ProductResult::Unchanged),
        Ok(fields) => fields,
        Err(refusal) => return failure(refusal),
    };
    let request = DocumentRequest::patch::<Product>(id, &fields).if_version(version);
    let (decided, sales) = match products::change(checkout, &request, Ok(fields), holds_skus).await {
        Err(Halt::Refuse(Rejection::Coded(refusal), _)) if refusal.code == RefusalCode::VersionMismatch.as_str() => {
            return Err(Halt::NotNow(Kind::Document, id.0));
        }
        Err(Halt::Refuse(Rejection::Coded(refusal), _)) => return failure(refusal),
        Err(Halt::Refuse(other, _)) => {
            return failure(CodedRefusal::new(RefusalCode::InvalidTransition, other.to_string(), &json!({})));
        }
        changed => changed?,
    };
    // A price that was changed since the plan would otherwise be overwritten.
    for grant in &decided.grants.skus {
        if skus.iter().any(|sku: &Sku| sku.id.0.0 == grant.id && sku.terms.price != grant.terms.price) {
            return Err(Halt::NotNow(Kind::Sku, grant.id));
        }
    }
    Ok(ProductResult::Changed(Box::new(decided), sales))
}
