//! Compares coupons with the orders that use them, and with the counts of their batches.

use std::collections::BTreeMap;

use agora_domain::{
    Order, OrderId, Uid,
    books::{BooksDifference, BooksResult, BooksRule},
    document::DocumentId,
    id::PrefixedId,
    order::Part,
    pricing::{Coupon, CouponBatch, CouponStatus},
    quota::QuotaKey,
};
use agora_storage::Result;

use super::tally::BooksTally;
use crate::read::ReadView;

/// An order must have its coupons until a cancellation, a refund or a reduction can have returned them.
pub(super) fn check_order(view: &ReadView, order: &Order, tally: &mut BooksTally) -> Result<()> {
    let is_lowered = order.parts.iter().any(|(_, part)| matches!(part, Part::Refund(_) | Part::Reduction(_)));
    if is_lowered || order.status().is_cancelled() || order.bill().is_none() {
        return Ok(());
    }
    for id in order.holdings().coupons {
        if view.content::<Coupon>(id)?.filter(is_taken).as_ref().and_then(order_of) != Some(order.id) {
            tally.result.add(wrong_use(id, Some(order.id)));
        }
    }
    Ok(())
}

pub(super) fn check_coupon(view: &ReadView, id: Uid, coupon: &Coupon, tally: &mut BooksTally) -> Result<()> {
    tally.result.checked.coupons += 1;
    if !is_taken(coupon) {
        return Ok(());
    }
    let order = order_of(coupon).map_or(Ok(None), |order| view.order(order))?;
    let expected = order.filter(|order| order.holdings().coupons.contains(&id)).and_then(|order| {
        if order.is_paid() || order.was_shipped() {
            Some(CouponStatus::Redeemed)
        } else {
            (!order.status().is_cancelled()).then_some(CouponStatus::Locked)
        }
    });
    if expected != Some(coupon.status) {
        tally.result.add(wrong_use(id, order_of(coupon)));
    }
    Ok(())
}

fn is_taken(coupon: &Coupon) -> bool {
    matches!(coupon.status, CouponStatus::Locked | CouponStatus::Redeemed)
}

fn order_of(coupon: &Coupon) -> Option<OrderId> {
    OrderId::parse_number_or_id(coupon.order_no.as_deref()?).ok()
}

fn wrong_use(coupon: Uid, order: Option<OrderId>) -> BooksDifference {
    let subject = DocumentId::<Coupon>::from(coupon).to_string();
    BooksDifference::new(BooksRule::CouponUse, Some(subject), order.map(|id| id.to_string()))
}

/// The lowest and the highest count that each batch can have. They differ by its deferred coupons,
/// which count only through their orders.
#[derive(Default)]
pub(super) struct BatchCounts(BTreeMap<Uid, (u64, u64)>);

impl BatchCounts {
    pub(super) fn add_batch(&mut self, batch: Uid) {
        self.0.entry(batch).or_default();
    }

    pub(super) fn add_coupon(&mut self, coupon: &Coupon) {
        if coupon.status != CouponStatus::Released {
            let (lowest, highest) = self.0.entry(coupon.batch_id.uid()).or_default();
            *lowest += u64::from(!coupon.deferred);
            *highest += 1;
        }
    }

    pub(super) fn finish(self, view: &ReadView, result: &mut BooksResult) -> Result<()> {
        for (batch, (lowest, highest)) in self.0 {
            let found = view.quota_used(QuotaKey::Uses(batch))?;
            let expected = found.clamp(lowest, highest);
            if found != expected {
                let subject = DocumentId::<CouponBatch>::from(batch).to_string();
                let difference = BooksDifference::new(BooksRule::CouponCount, Some(subject), None);
                result.add(difference.with_figures(found.into(), expected.into(), None));
            }
        }
        Ok(())
    }
}
