//! Writes the sale prices of variants into price lists. The caller holds the exclusive lock of the rules.

use agora_domain::{
    SkuId,
    catalogue::{PriceList, RequestedSku, SkuOfVariant, VariantSale, lists_with_sales},
    document::{DocumentBody, DocumentRequest},
};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        documents::{create, write_also},
        rule_checks::{check_room, refuse},
    },
};

/// Returns the requested sales that differ from the present ones, by SKU.
pub(super) fn changed_sales(
    checkout: &Checkout<'_>,
    requested: &[(usize, Option<VariantSale>)],
    skus: &[SkuOfVariant],
) -> FlowResult<Vec<(SkuId, Option<VariantSale>)>> {
    let mut changed = Vec::new();
    if requested.is_empty() {
        return Ok(changed);
    }
    let (view, rules) = (checkout.view()?, checkout.applied_rules()?);
    for (variant, sale) in requested.iter().filter_map(|(at, sale)| Some((skus.get(*at)?, *sale))) {
        if sale == VariantSale::of(&rules.pricing.set().price_lists, variant.id, checkout.now_ms) {
            continue;
        }
        let terms = match &variant.requested {
            RequestedSku::New { code, price, .. } => Some((code.clone(), *price)),
            RequestedSku::Existing { id, price } => {
                view.sku(*id)?.map(|sku| (sku.terms.code.clone(), price.unwrap_or(sku.terms.price)))
            }
        };
        if let Some((sale, (code, price))) = sale.zip(terms) {
            sale.check(&code, price, checkout.now_ms).map_err(|refusal| refuse(checkout, refusal))?;
        }
        changed.push((variant.id, sale));
    }
    Ok(changed)
}

/// Adds the changes of price lists to a transaction, which must have no others.
pub(super) async fn write_sales(
    checkout: &Checkout<'_>,
    sales: &[(SkuId, Option<VariantSale>)],
    decided: &mut Decided,
) -> FlowResult<()> {
    if sales.is_empty() {
        return Ok(());
    }
    let (kind, rules) = (PriceList::KIND.number, checkout.applied_rules()?);
    for (id, list) in lists_with_sales(&rules.pricing.set().price_lists, sales, checkout.now_ms) {
        if let Some(id) = id {
            write_also(checkout, id, &DocumentRequest::put(id, &list), decided).await?;
        } else {
            check_room(checkout, &rules, kind)?;
            create(checkout, checkout.ids.next(checkout.now_ms, checkout.reign), &list, decided).await?;
        }
    }
    Ok(())
}
