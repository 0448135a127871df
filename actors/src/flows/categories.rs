//! The categories that products match after a change, and the removal of a category with its translations.

use std::{collections::BTreeSet, sync::Arc};

use agora_domain::{
    Change, SkuEvent, SkuId, Uid,
    catalogue::{PriceList, Product, RequestedSku, SkuOfVariant, Translation, VariantSale},
    document::{DocumentBody, DocumentList, DocumentRequest},
    id::PrefixedId,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    conditions::{CategoryConditions, VariantPrices},
    document_lists::documents_in,
    flows::{
        document_grants::{again_if_refused, failed},
        documents,
    },
};

/// Maximum size of the products that change together with a price list: half of the largest transaction. A job saves
/// the others.
const REMATCHED_BYTES_MAX: usize = 4 * 1024 * 1024;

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
    let prices = VariantPrices { own: own.collect(), sales, lists: None };

    let rows = checkout.view()?;
    let rules = checkout.applied_rules()?;
    CategoryConditions::read(&rows, &rules, checkout.now_ms)?.update(id, product, &prices)?;
    Ok(())
}

/// Adds the products whose matches change to a transaction that writes a SKU or a price list, and no product.
/// Otherwise a promotion that excludes reduced products would apply to the new prices for a moment.
pub(super) async fn follow_prices(checkout: &Checkout<'_>, decided: &mut Decided) -> FlowResult<()> {
    for (id, request) in rematched_products(checkout, decided)? {
        documents::write_also(checkout, id, &request, decided).await.map_err(|halt| again_if_refused(halt, id))?;
    }
    Ok(())
}

fn rematched_products(checkout: &Checkout<'_>, decided: &Decided) -> FlowResult<Vec<(Uid, DocumentRequest)>> {
    let rows = checkout.view()?;
    let rules = checkout.applied_rules()?;
    let conditions = CategoryConditions::read(&rows, &rules, checkout.now_ms)?;
    if !conditions.reads_prices() {
        return Ok(Vec::new());
    }

    let mut own = Vec::new();
    let old_lists = &rules.pricing.set().price_lists;
    let mut lists = old_lists.clone();
    let mut changed_lists = Vec::new();
    for change in &decided.changes {
        if let Change::Sku(sku, SkuEvent::Changed { terms }) = change {
            own.push((*sku, terms.price));
        } else if let Change::Document(id, _) = change {
            changed_lists.extend(lists.remove(id));
        }
    }
    for (id, list) in documents::all_written::<PriceList>(decided)? {
        let list = Arc::new(list);
        lists.insert(id, Arc::clone(&list));
        changed_lists.push(list);
    }

    let sales = changed_lists.iter().filter(|list| VariantSale::is_stored_in(&list.code)).flat_map(|list| &list.prices);
    let has_other_sales = |sku: &SkuId| {
        VariantSale::all_of(old_lists, *sku, checkout.now_ms).ne(VariantSale::all_of(&lists, *sku, checkout.now_ms))
    };
    let mut ids = BTreeSet::new();
    for sku in sales.map(|price| price.sku_id).filter(has_other_sales).chain(own.iter().map(|(sku, _)| *sku)) {
        ids.extend(rows.product_of(sku)?.map(PrefixedId::uid));
    }

    let kind = Product::KIND.number;
    let prices = VariantPrices { own, sales: &[], lists: Some(&lists) };
    let mut requests = Vec::new();
    let mut bytes = 0;
    for id in ids {
        let Some(document) = rows.document_of_kind(kind, id)? else { continue };
        let mut product = document.read::<Product>()?;
        let is_outdated = conditions.update(id, &mut product, &prices)?;
        if !is_outdated || product.check_size(checkout.journal.feature_level()).is_err() {
            continue;
        }

        let request = DocumentRequest::put(id, &product).if_version(document.version);
        bytes += request.json_bytes();
        if bytes > REMATCHED_BYTES_MAX {
            break;
        }
        requests.push((id, request));
    }
    Ok(requests)
}

pub(super) async fn remove(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    // A new translation names its category, so the rows have all of them after this.
    let mut decided = documents::request(checkout, request).await?;
    let Some(category) = request.id else { return Ok(decided) };
    let (kind, outcome) = (Translation::KIND.number, decided.outcome.clone());
    let ids = {
        let view = checkout.rows.view()?;
        let list = DocumentList { kind, key: Translation::of_category(category) };
        documents_in(view.as_ref(), list).collect::<Result<Vec<_>, _>>()
    };
    for id in ids.map_err(|error| failed(error.to_string()))? {
        let removal = DocumentRequest::remove::<Translation>(id);
        documents::write_also(checkout, id, &removal, &mut decided).await.map_err(|halt| again_if_refused(halt, id))?;
    }
    decided.outcome = outcome;
    Ok(decided)
}
