//! The categories that a changed product matches, and the removal of a category with its translations.

use agora_domain::{
    SkuId, Uid,
    catalogue::{Product, RequestedSku, SkuOfVariant, Translation, VariantSale},
    document::{DocumentBody, DocumentList, DocumentOperation, DocumentRequest},
};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    conditions::{CategoryConditions, VariantPrices},
    document_lists::documents_in,
    flows::{
        document_grants::{again_if_refused, failed},
        documents,
    },
    read::ReadView,
};

/// Holds no category: if a condition changes meanwhile, a job saves the product again.
pub(super) fn set_matches(
    checkout: &Checkout<'_>,
    id: Uid,
    product: &mut Product,
    skus: &[SkuOfVariant],
    sales: &[(SkuId, Option<VariantSale>)],
) -> FlowResult<()> {
    let own = skus.iter().filter_map(|sku| match &sku.requested {
        RequestedSku::Existing { price, .. } => price.map(|price| (sku.id, price)),
        RequestedSku::New { price, .. } => Some((sku.id, *price)),
    });
    let prices = VariantPrices { own: own.collect(), sales };

    let rows = ReadView::of(checkout.rows.as_ref())?;
    let rules = checkout.applied_rules()?;
    CategoryConditions::read(&rows, &rules, checkout.now_ms)?.update(id, product, &prices)?;
    Ok(())
}

pub(super) async fn remove(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    // A new translation names its category, so the rows have all of them after this.
    let mut decided = documents::request(checkout, request).await?;
    let Some(category) = request.id else { return Ok(decided) };
    let (kind, outcome) = (Translation::KIND.number, decided.outcome.clone());
    let ids = {
        let view = checkout.rows.view().map_err(|error| failed(error.to_string()))?;
        let list = DocumentList { kind, key: Translation::of_category(category) };
        documents_in(view.as_ref(), list, None).collect::<Result<Vec<_>, _>>()
    };
    for id in ids.map_err(|error| failed(error.to_string()))? {
        let removal = DocumentRequest { kind, id: Some(id), if_version: None, operation: DocumentOperation::Remove };
        documents::write_also(checkout, id, &removal, &mut decided).await.map_err(|halt| again_if_refused(halt, id))?;
    }
    decided.outcome = outcome;
    Ok(decided)
}
