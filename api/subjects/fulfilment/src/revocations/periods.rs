//! The periods of a withdrawal, in the days of the shop's time zone.
//!
//! The consumer's place can have other holidays, so a late statement goes to staff and is never rejected.

use agora_actors::ReadView;
use agora_api_base::{
    response::{problem::ApiResult, time::ShopZone},
    shared::settings::settings_in,
    state::ApiState,
};
use agora_domain::{Order, OrderStatus, time::Timestamp};

/// Maximum number of days off in a row by which a period is extended.
const DAYS_OFF_MAX: i32 = 14;

#[derive(Clone, Copy)]
pub struct RevocationPeriods {
    /// `None` until the last goods have arrived.
    pub until: Option<Timestamp>,
    /// For a withdrawal that is declared now.
    pub send_by: Timestamp,
    pub is_over: bool,
}

impl RevocationPeriods {
    /// `first` is the first order of a purchase, so an exchange begins no new period. Returns `None` if
    /// there is no right to withdraw.
    pub fn of(api: &ApiState, view: &ReadView, first: Option<&Order>) -> ApiResult<Option<Self>> {
        let rules = api.shop.rules()?;
        let right =
            first.map_or_else(|| view.last_withdrawal_right(&rules), |order| view.withdrawal_right(order, &rules))?;
        let Some(right) = right else { return Ok(None) };

        let zone = ShopZone::named(settings_in(view, &api.shop)?.time_zone.as_deref());
        let now_ms = api.shop.now_ms();
        let holidays = right.ends_on_working_day.then(|| rules.consumer.holidays.as_deref().unwrap_or_default());
        let until = first.and_then(received_ms).map(|from_ms| end_of(&zone, holidays, from_ms, right.days));
        Ok(Some(Self {
            until,
            send_by: end_of(&zone, holidays, now_ms, right.return_days),
            is_over: until.is_some_and(|until| until.ms() < now_ms),
        }))
    }
}

fn received_ms(order: &Order) -> Option<i64> {
    let closed_ms = order.step_to(OrderStatus::Closed).map(|step| step.at_ms);
    order.delivered_ms().and(order.last_delivery_ms()).or(closed_ms)
}

/// Returns the last millisecond of a period. The day of the event that begins it does not count.
/// Without `holidays`, it can also end on a weekend.
fn end_of(zone: &ShopZone, holidays: Option<&str>, from_ms: i64, days: u16) -> Timestamp {
    let last_day_ms = zone.day_start(from_ms, days.into());
    let is_off = |later: i32| {
        let day_ms = zone.day_start(last_day_ms, later);
        let is_weekend = matches!(zone.written(day_ms, "%a").as_str(), "Sat" | "Sun");
        holidays.is_some_and(|dates| is_weekend || dates.contains(&zone.written(day_ms, "%Y-%m-%d")))
    };
    let days_off = (0..DAYS_OFF_MAX).find(|later| !is_off(*later)).unwrap_or(DAYS_OFF_MAX);
    Timestamp::clamped(zone.day_start(last_day_ms, days_off + 1) - 1)
}
