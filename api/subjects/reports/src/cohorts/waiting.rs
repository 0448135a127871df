//! The orders that wait for their first parcel, which no percentile of finished ones shows.

use agora_actors::{OrderFilter, ReadView, read::PAGE_MAX};
use agora_api_base::response::{
    problem::ApiResult,
    schema::{about, boolean, count, maybe_count, object},
};
use agora_domain::{Currency, OrderStatus};
use serde_json::{Value, json};

/// Maximum number of pages that are read of each status, from the oldest order.
const PAGES_MAX: usize = 50;

pub fn schema() -> Value {
    let fields = object([
        ("orders", about(count(), "The paid or confirmed orders without a parcel, apart from replacements.")),
        ("exact", about(boolean(), "False if only the oldest 10,000 orders of a status were read.")),
        ("median_minutes", about(maybe_count(), "The median time for which they have waited.")),
        ("oldest_minutes", about(maybe_count(), "The longest such time.")),
    ]);
    about(fields, "The present state, whatever the range is. Missing with `as_of` or a scope.")
}

pub fn read(rows: &ReadView, currency: Option<Currency>, now_ms: i64) -> ApiResult<Value> {
    let (mut minutes, mut exact) = (Vec::new(), true);
    for status in [OrderStatus::Paid, OrderStatus::Confirmed] {
        let (filter, mut after) = (OrderFilter { account: None, status: Some(status) }, None);
        for number in 1..=PAGES_MAX {
            let (page, last) = rows.orders(filter, after, false, PAGE_MAX)?;
            for order in page.items.iter().filter(|order| order.replaces().is_none() && !order.was_shipped()) {
                let is_wanted = currency.is_none_or(|wanted| wanted == order.total.currency);
                let since_ms = order.shippable_since_ms().filter(|_| is_wanted);
                minutes.extend(since_ms.map(|since_ms| (now_ms - since_ms).max(0) / 60_000));
            }
            if !page.more {
                break;
            }
            (after, exact) = (last, exact && number < PAGES_MAX);
        }
    }
    minutes.sort_unstable();
    let median = minutes.get(minutes.len().saturating_sub(1) / 2);
    Ok(json!({"orders": minutes.len(), "exact": exact, "median_minutes": median, "oldest_minutes": minutes.last()}))
}
