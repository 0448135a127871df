//! The orders that wait for their first parcel, which no percentile of finished ones shows.

use agora_actors::{OrderFilter, ReadView, read::PAGE_MAX};
use agora_api_base::response::problem::ApiResult;
use agora_domain::{Currency, OrderStatus};
use schemars::JsonSchema;
use serde::Serialize;

/// Maximum number of pages that are read of each status, from the oldest order.
const PAGES_MAX: usize = 50;

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub struct WaitingOrdersView {
    /// The paid or confirmed orders without a parcel, apart from replacements.
    orders: usize,
    /// False if only the oldest 10,000 orders of a status were read.
    exact: bool,
    /// The median time for which they have waited.
    #[schemars(range(min = 0))]
    median_minutes: Option<i64>,
    /// The longest such time.
    #[schemars(range(min = 0))]
    oldest_minutes: Option<i64>,
}

pub fn read(rows: &ReadView, currency: Option<Currency>, now_ms: i64) -> ApiResult<WaitingOrdersView> {
    let mut minutes = Vec::new();
    let mut exact = true;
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
    let median_minutes = minutes.get(minutes.len().saturating_sub(1) / 2).copied();
    Ok(WaitingOrdersView { orders: minutes.len(), exact, median_minutes, oldest_minutes: minutes.last().copied() })
}
