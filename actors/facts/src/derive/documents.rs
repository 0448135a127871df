//! The rows of payment attempts, coupons and sign-ups.

use agora_actors::{FeedItem, OrderFilter, ReadView, read::PAGE_MAX};
use agora_domain::{
    AccountId, Order, OrderId, Uid,
    buyers::{Customer, Registration},
    document::DocumentBody,
    id::PrefixedId,
    payments::Payment,
    people::Actor,
    pricing::{Coupon, CouponStatus},
};
use agora_storage::Result;

use super::{
    order_keys::{coupons_of, first_parcel, sale_step},
    orders::OrderRows,
    sale_rows::step_row,
};
use crate::row::{FactKind, FactRow};

pub(super) fn attempt_row(verb: &str, body: &str, orders: &mut OrderRows<'_>) -> Result<Option<FactRow>> {
    let kind = match verb {
        "confirmed" | "surplus" => FactKind::AttemptCaptured,
        "failed" => FactKind::AttemptFailed,
        "closed" => FactKind::AttemptClosed,
        _ => return Ok(None),
    };
    let Ok(payment) = Payment::parse(body) else { return Ok(None) };
    let order = orders.order(payment.order_id)?;
    let mut row = orders.row(kind, &order)?;
    row.order_keys.provider = Some(payment.provider.as_str().into());
    row.sums.amount = payment.amount_minor;
    Ok(Some(row))
}

pub(super) fn registration_row(item: &FeedItem, body: &str) -> Option<FactRow> {
    let is_by_staff = item.fact.origin.is_some_and(|origin| matches!(origin.actor, Actor::Staff(_)));
    if item.fact.version != 1 || is_by_staff {
        return None;
    }
    let customer = Customer::parse(body).ok()?;
    let row =
        FactRow { account: Some(customer.account_id), ..step_row(FactKind::Registered, item.index, item.time_ms) };
    (customer.registration == Some(Registration::Registered) && customer.has_credentials()).then_some(row)
}

pub(super) fn add_coupon_rows(
    id: Uid,
    item: &FeedItem,
    verb: &str,
    body: &str,
    rows: &ReadView,
    out: &mut Vec<FactRow>,
) -> Result<()> {
    let is_new = item.fact.version == 1;
    if !is_new && verb != "redeemed" {
        return Ok(());
    }
    let (Ok(coupon), Some(document)) = (Coupon::parse(body), rows.document::<Coupon>(id.into())?) else {
        return Ok(());
    };
    let row = |kind| {
        let mut row = step_row(kind, item.index, item.time_ms);
        (row.since_ms, row.account) = (Some(document.created_ms.min(item.time_ms)), coupon.customer_id);
        row.line_keys.coupon_batches = vec![coupon.batch_id.uid()];
        row
    };
    out.extend(is_new.then(|| row(FactKind::CouponIssued)));
    // An earlier redemption and its return take at least two versions.
    let owner = coupon.customer_id.filter(|_| item.fact.version > 2);
    let issued_ms = document.created_ms.min(id.time_ms());
    if coupon.status == CouponStatus::Redeemed
        && !owner.map_or(Ok(false), |owner| was_redeemed(id, owner, issued_ms, item.index, rows))?
    {
        let order = coupon.order_no.as_deref().and_then(|number| number.parse().ok());
        out.push(FactRow { order, ..row(FactKind::CouponRedeemed) });
    }
    Ok(())
}

/// Whether one of the owner's first orders since the issue has redeemed a coupon before the entry
/// `index`. With cash on delivery, the shipment does that.
fn was_redeemed(coupon: Uid, owner: AccountId, issued_ms: i64, index: u64, rows: &ReadView) -> Result<bool> {
    let filter = OrderFilter { account: Some(owner), status: None };
    let (orders, _) = rows.orders(filter, Some(OrderId(Uid::new(issued_ms, 0, 0))), false, PAGE_MAX)?;
    let has_redeemed = |order: &Order| {
        coupons_of(order).contains(&coupon)
            && sale_step(order).into_iter().chain(first_parcel(order)).any(|step| step.index < index)
    };
    Ok(orders.items.iter().any(has_redeemed))
}
