//! Removes a product or a SKU that an import has created by mistake, so that its codes are free again.
//!
//! The sender has found no order of them. These flows refuse if one has taken units since.

use agora_domain::{
    Rejection, SkuCommand, SkuId, Uid,
    catalogue::{PRODUCT_SKUS, Product},
    claim::SKU_CODES,
    document::{CodedRefusal, DocumentRequest},
    id::PrefixedId,
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        annotations::index_product,
        document_grants::{failed, journal_applied},
        documents::{begin, release_name},
        products::{change_terms, check_not_awaited},
        rule_checks::refuse,
    },
};

/// Removes a product with the SKUs that were created for it. Older ones are without a product again.
pub(super) async fn product(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let id = request.id.ok_or_else(|| failed("a removal names no product".to_owned()))?;
    let (product, mut decided) =
        begin::<Product>(checkout, &DocumentRequest::remove::<Product>(id).if_version(request.if_version)).await?;
    let skus = checkout.view()?.skus_of(&product)?;

    let mut commands = Vec::new();
    let mut discarded = Vec::new();
    for sku in skus {
        release_name(checkout, PRODUCT_SKUS, &sku.id.to_string(), id, &mut decided).await?;
        if sku.id.0 > id {
            discarded.push(sku.id);
            commands.push((sku.id, SkuCommand::Discard));
        } else {
            let sellable = product.paused_skus().any(|paused| paused == sku.id).then_some(true);
            commands.push((
                sku.id,
                SkuCommand::Change { expected_version: sku.version, price: None, name: None, sellable },
            ));
        }
    }
    change_terms(checkout, commands, false, &mut decided).await?;
    release_codes(checkout, &discarded, Some(id), &mut decided).await?;

    let nothing = Product::default();
    check_not_awaited(checkout, &product, &nothing).await?;
    index_product(checkout, id, Some(&product), &nothing, &mut decided).await?;
    Ok(decided)
}

pub(super) async fn sku(checkout: &Checkout<'_>, sku: SkuId) -> FlowResult<Decided> {
    let mut decided = Decided::nothing(Outcome::Sku(sku), 0);
    change_terms(checkout, vec![(sku, SkuCommand::Discard)], false, &mut decided).await?;
    release_codes(checkout, &[sku], None, &mut decided).await?;
    Ok(decided)
}

/// The caller holds the exclusive grants of the SKUs, so all their orders are in the journal.
async fn release_codes(
    checkout: &Checkout<'_>,
    skus: &[SkuId],
    product: Option<Uid>,
    decided: &mut Decided,
) -> FlowResult<()> {
    journal_applied(checkout).await?;
    for &id in skus {
        let code = unused_code(checkout, id, product)?;
        release_name(checkout, SKU_CODES, &code, id.0, decided).await?;
    }
    Ok(())
}

fn unused_code(checkout: &Checkout<'_>, id: SkuId, product: Option<Uid>) -> FlowResult<String> {
    let view = checkout.view()?;
    let sku = view.sku(id)?.ok_or_else(|| refuse(checkout, Rejection::SkusNotFound(vec![id])))?;

    let is_ordered = sku.reserved_units > 0 || sku.shipped_units > 0;
    if is_ordered || view.product_of(id)?.map(PrefixedId::uid) != product {
        let user = if is_ordered { "orders" } else { "its product" };
        return Err(refuse(checkout, CodedRefusal::in_use("SKU", &id.to_string(), user)));
    }
    Ok(sku.terms.code.clone())
}
