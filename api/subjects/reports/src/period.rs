//! The period of the reports of losses and discounts, and the limit on their work.

use std::ops::Range;

use agora_actors::ReadView;
use agora_api_base::{
    endpoint::Call,
    request::{parameters::like, query::Query},
    response::{problem::ApiResult, time::ShopZone},
    shared::settings::settings_in,
    slots::WorkSlots,
};
use agora_domain::{ErrorText, time::Timestamp};
use serde_json::Value;

/// Length of a period without `from`, in days.
const DEFAULT_DAYS: i32 = 30;

/// Reports that are calculated at the same time. Each of them needs a processor.
pub const CALCULATIONS: WorkSlots = WorkSlots::new(2);

pub fn parameter(name: &str) -> Option<Value> {
    match name {
        "from" => Some(like("2026-11-01", "The first day, or the first instant. By default, the period has 30 days.")),
        "to" => Some(like("2026-11-30", "The last day, or the first instant after the period. Default: today.")),
        _ => None,
    }
}

/// Returns the requested period, in milliseconds since the Unix epoch.
pub fn read(call: &Call, query: &Query<'_>, rows: &ReadView) -> ApiResult<Range<i64>> {
    let zone = ShopZone::named(settings_in(rows, &call.api.shop)?.time_zone.as_deref());
    let bound = |name, is_end| {
        let example = "2026-11-20, or a time in RFC 3339, from 1970 on";
        query.read_given(name, ErrorText::new("a date such as {example}").with("example", example), |text| {
            zone.window_bound(text, is_end).map(Timestamp::ms)
        })
    };
    let to_ms = bound("to", true)?.unwrap_or_else(|| zone.day_start(call.api.shop.now_ms(), 1));
    let from_ms = bound("from", false)?.unwrap_or_else(|| zone.day_start(to_ms - 1, 1 - DEFAULT_DAYS));
    Ok(from_ms..to_ms)
}
