//! The number and the value of the coupons that a request has printed or issued. A coupon does not
//! contain its value, which is in its promotion.

use agora_actors::{
    ReadView,
    read::{AuditEvent, AuditRecord},
};
use agora_api_base::response::{
    money::MoneyView,
    problem::{ApiResult, Problem},
};
use agora_domain::{
    Change, DocumentEvent, Money,
    document::DocumentBody,
    id::PrefixedId,
    pricing::{Coupon, CouponBatch, Promotion},
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value};

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub struct IssuedCouponsView {
    /// Their number.
    count: i64,
    /// The most that they are worth together. Absent if their discount grows with the order.
    #[serde(skip_serializing_if = "Option::is_none")]
    worth: Option<MoneyView>,
    /// The fields of their promotion at that time.
    #[schemars(with = "Map<String, Value>")]
    promotion: Promotion,
}

/// Returns the new coupons of a record, which all belong to one batch. Those that an order claims for
/// itself are in its bill.
///
/// # Errors
/// 500 when a row cannot be read.
pub fn issued_by(rows: &ReadView, record: &AuditRecord) -> ApiResult<Option<IssuedCouponsView>> {
    let is_of_order = record.events.iter().any(|one| matches!(one.event.change, Change::Order(..)));
    let mut created = record.events.iter().filter_map(new_coupon);
    let Some(first) = created.next().filter(|_| !is_of_order) else { return Ok(None) };
    let count = 1 + created.count() as i64;
    let batch = Coupon::parse(first).map_err(Problem::storage)?.batch_id.uid();
    let Some(batch) = rows.content::<CouponBatch>(batch)? else { return Ok(None) };
    let Some(promotion) = rows.content_as_of::<Promotion>(batch.promotion_id.uid(), record.index)? else {
        return Ok(None);
    };
    let worth = worth_minor(rows, &promotion)?.map(|minor| Money::new(minor.saturating_mul(count), promotion.currency));
    Ok(Some(IssuedCouponsView { count, worth: worth.map(MoneyView::from), promotion }))
}

/// Returns the content of the coupon that an event creates.
fn new_coupon(one: &AuditEvent) -> Option<&str> {
    let Change::Document(_, event) = &one.event.change else { return None };
    let DocumentEvent::Written { kind, body, .. } = event.as_ref() else { return None };
    (*kind == Coupon::KIND.number && one.event.version == 1).then_some(&**body)
}

/// Returns the most that one coupon is worth, or `None` if that grows with the order or is in
/// another currency.
pub(super) fn worth_minor(rows: &ReadView, promotion: &Promotion) -> ApiResult<Option<i64>> {
    let mut once = promotion.off_minor.or(promotion.tiers.last().and_then(|tier| tier.off_minor));
    for gift in &promotion.gifts {
        let price = rows.sku(gift.sku_id)?.map(|sku| sku.terms.price);
        if price.is_some_and(|price| price.currency != promotion.currency) {
            return Ok(None);
        }
        let price_minor = price.map_or(0, |price| price.minor);
        once = Some(once.unwrap_or(0).saturating_add(price_minor.saturating_mul(gift.quantity.into())));
    }
    let is_repeated = promotion.each == Some(true) || promotion.repeat == Some(true);
    Ok(once.filter(|_| !is_repeated).into_iter().chain(promotion.off_max_minor).min())
}
