//! Takes a job's prices out of a price list. Lists of sales are shared, and are used again for other periods.

use std::collections::BTreeSet;

use agora_actors::ReadView;
use agora_api_base::response::problem::{ApiResult, Problem};
use agora_domain::{
    Document, SkuId, Uid,
    catalogue::{ListPrice, PriceList, VariantSale},
    document::DocumentBody,
};
use serde_json::{Value, json};

use super::merge::{content_of, contents_around, revert};

/// Returns a list without the job's `writes`. An earlier sale does not return for a SKU that `has_later_sale`.
pub fn reverted(
    view: &ReadView,
    document: &Document,
    writes: &[(u64, u32)],
    has_later_sale: &dyn Fn(SkuId) -> bool,
    kept: &mut BTreeSet<String>,
) -> ApiResult<PriceList> {
    let present: PriceList = document.read()?;
    let has_sales = VariantSale::is_stored_in(&present.code);
    let differ = |one: &Value, other: &Value| {
        has_sales && ["currency", "starts_at", "ends_at"].into_iter().any(|term| one[term] != other[term])
    };

    let mut content = content_of(&document.body)?;
    for place in writes.iter().rev() {
        let [mut before, after] = contents_around(view, document.id, *place)?;
        if differ(&content, &after) && content != before {
            kept.insert("prices".to_owned());
            break;
        }

        // Prices that others have added must keep their period.
        let is_shared = differ(&before, &after) && content != after && content != before;
        if before.is_null() || is_shared {
            before.clone_from(&after);
            before["prices"] = json!([]);
        }
        content = revert(&before, &after, &content, kept);
    }

    let mut list = PriceList::parse(&content.to_string()).map_err(Problem::storage)?;
    let is_replaced = |price: &ListPrice| has_sales && !present.prices.contains(price) && has_later_sale(price.sku_id);
    keep_later_sales(&mut list, &is_replaced, kept);
    list.prices.sort_unstable_by_key(|price| (price.sku_id, price.min_quantity));
    Ok(list)
}

/// Returns a new list with the sales that the job has removed, if their `reverted` list has another period now.
pub fn displaced(
    view: &ReadView,
    id: Uid,
    writes: &[(u64, u32)],
    reverted: &PriceList,
) -> ApiResult<Option<PriceList>> {
    let Some((first, last)) = writes.first().zip(writes.last()) else { return Ok(None) };
    let [before, _] = contents_around(view, id, *first)?;
    if before.is_null() || !VariantSale::is_stored_in(&reverted.code) {
        return Ok(None);
    }

    let [_, after] = contents_around(view, id, *last)?;
    let mut list = PriceList::parse(&before.to_string()).map_err(Problem::storage)?;
    let left = PriceList::parse(&after.to_string()).map_err(Problem::storage)?;
    let terms = |list: &PriceList| (list.currency, list.starts_at, list.ends_at);
    if terms(&list) == terms(&left) {
        list.prices.retain(|price| !left.prices.contains(price));
    }

    // The code is the same in every round, so the sales return once.
    list.code = format!("{}-{}", list.code, first.0);
    let is_needed = terms(&list) != terms(reverted) && view.document_by_code::<PriceList>(&list.code)?.is_none();
    Ok(is_needed.then_some(list))
}

/// Removes the prices that must not return, and notes that in `kept`.
pub fn keep_later_sales(list: &mut PriceList, is_replaced: &dyn Fn(&ListPrice) -> bool, kept: &mut BTreeSet<String>) {
    let count = list.prices.len();
    list.prices.retain(|price| !is_replaced(price));
    kept.extend((list.prices.len() < count).then(|| "prices".to_owned()));
}
