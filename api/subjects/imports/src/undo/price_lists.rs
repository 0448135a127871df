//! Takes a job's prices out of a price list. Lists of sales are shared, and are used again for other periods.

use std::collections::BTreeSet;

use agora_actors::ReadView;
use agora_api_base::response::problem::{ApiResult, Problem};
use agora_domain::{
    Document, SkuId,
    catalogue::{PriceList, VariantSale},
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
            kept.extend(before["prices"].get(0).map(|_| "prices".to_owned()));
            before.clone_from(&after);
            before["prices"] = json!([]);
        }
        content = revert(&before, &after, &content, kept);
    }

    let mut list = PriceList::parse(&content.to_string()).map_err(Problem::storage)?;
    let count = list.prices.len();
    list.prices.retain(|price| !has_sales || present.prices.contains(price) || !has_later_sale(price.sku_id));
    kept.extend((list.prices.len() < count).then(|| "prices".to_owned()));
    list.prices.sort_unstable_by_key(|price| (price.sku_id, price.min_quantity));
    Ok(list)
}
