//! The rules by which an order is refunded: from which payments, with which stock, and when that
//! ends the sale. [`super::refund_calculation`] calculates the amounts.

use std::sync::Arc;

use serde_json::json;

use super::{
    decision::{NO_CHANGE, OrderDecision, amend, status_refusal, transition},
    parts::Part,
    payment::{OrderPayout, OrderRefund, PaidOut, PaymentMethod, RefundOrder},
    refund_shares::{RefundScope, RefundShares},
    state::Order,
    status::{Cause, OrderStatus},
};
use crate::{
    document::{CodedRefusal, RefusalCode},
    id::{SkuId, Uid},
    json_text::money_object,
    money::Money,
    stock::{SkuPolicies, units_of},
};

/// Maximum number of refunds of one order, which is what WeChat Pay allows. The last one must return
/// all that is left. As many again can be rejected.
pub const REFUNDS_MAX: usize = 50;

impl Order {
    /// Returns the refund that a request would make.
    ///
    /// # Errors
    /// The order does not allow it.
    pub fn plan_refund(&self, request: &RefundOrder, policies: &SkuPolicies) -> Result<OrderRefund, CodedRefusal> {
        if self.status().is_cancelled() && !(self.is_paid() && self.needs_refund_document()) {
            let details = json!({"left": money_object::value(Money::new(0, self.total.currency))});
            return Err(CodedRefusal::new(
                RefusalCode::RefundExceedsCaptured,
                "the order is cancelled, so nothing is left to refund",
                &details,
            ));
        }
        if !self.is_paid() {
            let advice = if self.was_shipped() { "confirm its payment first" } else { "cancel it instead" };
            return Err(status_refusal(self, &format!("is not paid in full: {advice}"), json!({})));
        }
        if self.requested_refund() != Some(request.id) {
            check_no_request(self)?;
        }
        let mut refund = from_receipts(self, request.id, &request.scope)?;
        let is_last = self.is_ended_by(&refund);
        if !is_last && self.refunds().count() + 1 >= REFUNDS_MAX {
            let detail = format!("an order can have {REFUNDS_MAX} refunds: refund all that is left at once");
            return Err(CodedRefusal::new(RefusalCode::LimitExceeded, detail, &json!({"limit": REFUNDS_MAX})));
        }
        if request.to_wallet {
            for payout in &mut refund.payouts {
                check_way(payout.method, PaymentMethod::Balance)?;
                payout.method = PaymentMethod::Balance;
            }
        }
        let moves_stock = if self.was_shipped() { request.restock } else { !is_last && !self.status().is_cancelled() };
        if moves_stock && refund.shares.lines.iter().any(|line| line.quantity > 0) {
            refund.units = stock_of(self, &refund.shares, policies)?;
        }
        Ok(refund)
    }

    /// Whether a refund exceeds the limit. Earlier ones count too, so that splitting does not help.
    pub fn needs_approval(&self, refund: &OrderRefund, approval_above_minor: Option<i64>) -> bool {
        approval_above_minor.is_some_and(|limit| self.refunded_minor() + refund.amount_minor() > limit)
    }
}

pub(super) fn refund(
    order: &Order,
    request: &RefundOrder,
    bundles: &SkuPolicies,
    approval_above_minor: Option<i64>,
) -> OrderDecision {
    if order.refunds().any(|refund| refund.id == request.id) {
        return NO_CHANGE;
    }
    let refund = order.plan_refund(request, bundles)?;
    if !order.needs_approval(&refund, approval_above_minor) {
        return record(order, refund, Cause::Request, &request.reason);
    }
    if order.requested_refund().is_some() {
        return NO_CHANGE;
    }
    if order.parts.iter().filter(|(_, part)| matches!(part, Part::RefundRejected(_))).count() >= REFUNDS_MAX {
        return Err(CodedRefusal::limit("the rejected refunds of the order", REFUNDS_MAX).into());
    }
    Ok(amend(order, "", vec![Part::RefundRequested(request.id)]))
}

pub(super) fn reject(order: &Order, refund: Uid) -> OrderDecision {
    if order.requested_refund() == Some(refund) {
        Ok(amend(order, "", vec![Part::RefundRejected(refund)]))
    } else {
        NO_CHANGE
    }
}

/// Cancels an order by a refund of all that is left, which needs no approval.
pub(super) fn refund_rest(order: &Order, id: Uid, cause: Cause, reason: &str) -> OrderDecision {
    record(order, from_receipts(order, id, &RefundScope::Rest)?, cause, reason)
}

pub(super) fn pay_out(order: &Order, paid: PaidOut) -> OrderDecision {
    let Some(payout) = order.open_payout(paid) else { return NO_CHANGE };
    check_way(payout.method, paid.by)?;
    let parts = vec![Part::PaidOut(paid)];
    if order.status() == OrderStatus::Refunding && order.open_payouts().len() == 1 {
        return transition(order, final_status(order), Cause::Request, "", parts);
    }
    Ok(amend(order, "", parts))
}

/// Checks that no refund waits for its approval. Until then, what it would return must not change.
pub(super) fn check_no_request(order: &Order) -> Result<(), CodedRefusal> {
    order.requested_refund().map_or(Ok(()), |id| {
        let detail = "a refund of the order waits for its approval: approve or reject it first";
        Err(CodedRefusal::new(RefusalCode::RefundInProgress, detail, &json!({"refund_id": format!("ref_{id}")})))
    })
}

/// Checks that money can be returned in a way. A provider returns only what it has collected, and
/// mock money never becomes real.
fn check_way(paid_by: PaymentMethod, by: PaymentMethod) -> Result<(), CodedRefusal> {
    if by == paid_by || (by.lane().is_none() && paid_by != PaymentMethod::Mock) {
        return Ok(());
    }
    let detail = format!(
        "money from {} cannot be refunded by {}: refund to the original payment",
        paid_by.as_str(),
        by.as_str()
    );
    Err(CodedRefusal::new(
        RefusalCode::PaymentMethodUnavailable,
        detail,
        &json!({"provider": by, "payment_methods": [paid_by]}),
    ))
}

/// Returns a refund to the original payments, without stock.
fn from_receipts(order: &Order, id: Uid, scope: &RefundScope) -> Result<OrderRefund, CodedRefusal> {
    let shares = order.refund_shares(scope)?;
    let mut missing_minor = shares.amount_minor();
    let payouts = order.receipts_left().into_iter().rev().filter_map(|left| {
        let minor = missing_minor.min(left.amount.minor);
        missing_minor -= minor;
        (minor > 0).then(|| OrderPayout { amount: Money::new(minor, left.amount.currency), ..left })
    });
    Ok(OrderRefund { id, payouts: payouts.collect(), shares, units: Vec::new() })
}

/// Returns the stock behind refunded lines. An order stores only the sum of its components, so the
/// present bundles are trusted only if they still give that sum.
fn stock_of(order: &Order, shares: &RefundShares, policies: &SkuPolicies) -> Result<Vec<(SkuId, u32)>, CodedRefusal> {
    let (holdings, no_bundles) = (order.original_holdings(), SkuPolicies::new());
    let taken = units_of(&no_bundles, holdings.awaited().chain(holdings.reserved.iter().copied()));
    let sold = order.lines.iter().map(|line| (line.sku, line.quantity));
    let returned = shares.lines.iter().filter(|line| line.quantity > 0);
    let returned = returned.map(|line| (order.lines[line.line_id as usize - 1].sku, line.quantity));
    let units = match [policies, &no_bundles].into_iter().find(|policies| units_of(policies, sold.clone()) == taken) {
        Some(policies) => units_of(policies, returned),
        None if returned.eq(sold) => taken,
        None => {
            let advice =
                if order.was_shipped() { "refund without restock" } else { "refund an amount, or cancel the order" };
            return Err(status_refusal(
                order,
                &format!("has a bundle whose components have changed since: {advice}"),
                json!({}),
            ));
        }
    };
    Ok(units.into_iter().map(|(sku, units)| (sku, u32::try_from(units).unwrap_or(u32::MAX))).collect())
}

fn record(order: &Order, refund: OrderRefund, cause: Cause, reason: &str) -> OrderDecision {
    let is_last = order.is_ended_by(&refund);
    let is_paid_out = order.open_payouts().is_empty() && refund.payouts.iter().all(OrderPayout::is_immediate);
    let parts = vec![Part::Refund(Arc::new(refund))];
    match (is_last, is_paid_out) {
        (false, _) => Ok(amend(order, reason, parts)),
        (true, false) => transition(order, OrderStatus::Refunding, cause, reason, parts),
        (true, true) => transition(order, final_status(order), cause, reason, parts),
    }
}

fn final_status(order: &Order) -> OrderStatus {
    if order.was_shipped() { OrderStatus::Refunded } else { OrderStatus::Cancelled }
}
