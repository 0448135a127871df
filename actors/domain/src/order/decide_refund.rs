//! The rules by which an order is refunded: from which payments, with which stock, and when that
//! ends the sale. [`super::refund_calculation`] calculates the amounts.

use std::sync::Arc;

use serde_json::json;

use super::{
    decide_case::{check_not_replacement, set_case},
    decision::{NO_CHANGE, OrderDecision, amend, status_refusal, transition},
    goods::{LineUnits, Withdrawn},
    parts::Part,
    payment::{OrderPayout, OrderRefund, PaidOut, PaymentMethod, RefundOrder},
    refund_shares::{RefundScope, RefundShares},
    state::Order,
    status::{Cause, OrderStatus},
};
use crate::{
    document::{CodedRefusal, RefusalCode},
    id::Uid,
    json_text::money_object,
    money::Money,
    stock::SkuPolicies,
};

/// Maximum number of refunds of one order, which is what WeChat Pay allows. The last one must return
/// all that is left. As many again can be rejected.
pub const REFUNDS_MAX: usize = 50;

type PlannedRefund = (OrderRefund, Option<Withdrawn>);

impl Order {
    /// Returns the refund that a request would make.
    ///
    /// # Errors
    /// The order does not allow it.
    pub fn plan_refund(&self, request: &RefundOrder, policies: &SkuPolicies) -> Result<OrderRefund, CodedRefusal> {
        self.plan(request, policies).map(|(refund, _)| refund)
    }

    /// Returns a refund to the original payments, without stock.
    pub(crate) fn refund_to_receipts(&self, id: Uid, scope: &RefundScope) -> Result<OrderRefund, CodedRefusal> {
        Ok(with_payouts(self, id, self.refund_shares(scope)?))
    }

    fn plan(&self, request: &RefundOrder, policies: &SkuPolicies) -> Result<PlannedRefund, CodedRefusal> {
        let with_case = request.hold.as_ref().map(|hold| self.with_case(hold)).transpose()?;
        let order = with_case.as_ref().unwrap_or(self);
        with_units(order, order.plan_money(request)?, request, policies)
    }

    fn plan_money(&self, request: &RefundOrder) -> Result<OrderRefund, CodedRefusal> {
        check_not_replacement(self)?;
        self.check_not_disputed()?;
        if self.status().is_cancelled() && !(self.is_paid() && self.needs_refund_document()) {
            let details = json!({"left": money_object::value(Money::new(0, self.total.currency))});
            return Err(CodedRefusal::new(
                RefusalCode::RefundExceedsCaptured,
                "the order is cancelled, so nothing is left to refund",
                &details,
            ));
        }
        if !self.is_paid() {
            let advice =
                if self.was_shipped() { "confirm its payment first" } else { "remove the units, or cancel it" };
            return Err(status_refusal(self, &format!("is not paid in full: {advice}"), json!({})));
        }
        if self.requested_refund() != Some(request.id) {
            check_no_request(self)?;
        }
        let mut refund = self.refund_to_receipts(request.id, &request.scope)?;
        let is_last = self.is_ended_by(&refund);
        self.check_no_open_case(|_| is_last && request.hold.is_none())?;
        if !is_last && self.refunds().count() + 1 >= REFUNDS_MAX {
            let detail = format!("an order can have {REFUNDS_MAX} refunds: refund all that is left at once");
            return Err(CodedRefusal::new(RefusalCode::LimitExceeded, detail, &json!({"limit": REFUNDS_MAX})));
        }
        if let Some(to) = request.to {
            // The money of a card always returns to it, so that a chargeback of its sale can reach it.
            for payout in refund.payouts.iter_mut().filter(|payout| payout.method != PaymentMethod::GiftCard) {
                check_way(payout.method, to)?;
                payout.method = to;
            }
        }
        Ok(refund)
    }

    /// Whether a refund exceeds the limit. Earlier ones count too, so that splitting does not help.
    /// One that only takes back the units of an ended order has nothing to approve.
    pub fn needs_approval(&self, refund: &OrderRefund, approval_above_minor: Option<i64>) -> bool {
        let has_only_units = self.status().is_cancelled() && refund.amount_minor() == 0;
        !has_only_units
            && approval_above_minor.is_some_and(|limit| self.refunded_minor() + refund.amount_minor() > limit)
    }
}

pub(super) fn refund(
    order: &Order,
    request: &RefundOrder,
    policies: &SkuPolicies,
    approval_above_minor: Option<i64>,
) -> OrderDecision {
    if order.refunds().any(|refund| refund.id == request.id) {
        return NO_CHANGE;
    }
    let (refund, withdrawn) = order.plan(request, policies)?;
    if !order.needs_approval(&refund, approval_above_minor) {
        let mut events = request.hold.as_ref().map_or(NO_CHANGE, |hold| set_case(order, hold))?;
        events.extend(record(order, (refund, withdrawn), Cause::Request, &request.reason)?);
        return Ok(events);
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
    if order.undecided_refund() == Some(refund) {
        Ok(amend(order, "", vec![Part::RefundRejected(refund)]))
    } else {
        NO_CHANGE
    }
}

/// Cancels an order by a refund of all that is left, which needs no approval.
pub(super) fn refund_rest(order: &Order, id: Uid, cause: Cause, reason: &str) -> OrderDecision {
    record(order, (order.refund_to_receipts(id, &RefundScope::Rest)?, None), cause, reason)
}

/// Returns money that has arrived for units which a reduction has removed. It needs no approval.
pub(super) fn refund_of_shares(order: &Order, id: Uid, shares: RefundShares, reason: &str) -> OrderDecision {
    record(order, (with_payouts(order, id, shares), None), Cause::Request, reason)
}

pub(super) fn pay_out(order: &Order, paid: PaidOut) -> OrderDecision {
    let Some(payout) = order.open_payout(paid) else { return NO_CHANGE };
    check_way(payout.method, paid.by)?;
    if paid.by != payout.method {
        order.check_not_disputed()?;
    }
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

fn with_payouts(order: &Order, id: Uid, shares: RefundShares) -> OrderRefund {
    let mut receipts = order.receipts_left();
    receipts.reverse();
    if !order.gift_card_lines().is_empty() {
        // Cards have paid only for goods, so they are the first to get that money back, and the last to get any other.
        let is_card = |left: &OrderPayout| left.method == PaymentMethod::GiftCard;
        let others_minor: i64 = receipts.iter().filter(|left| !is_card(left)).map(|left| left.amount.minor).sum();
        let mut room_minor = (shares.amount_minor() - order.for_cards_minor(&shares).min(others_minor)).max(0);
        for left in receipts.iter_mut().filter(|left| is_card(left)) {
            left.amount.minor = left.amount.minor.min(room_minor);
            room_minor -= left.amount.minor;
        }
        receipts.sort_by_key(|left| !is_card(left));
    }

    let mut missing_minor = shares.amount_minor();
    let payouts = receipts.into_iter().filter_map(|left| {
        let minor = missing_minor.min(left.amount.minor);
        missing_minor -= minor;
        (minor > 0).then(|| OrderPayout { amount: Money::new(minor, left.amount.currency), ..left })
    });
    let mut payouts: Vec<_> = payouts.collect();
    payouts.sort_by_key(|payout| std::cmp::Reverse(payout.receipt));
    OrderRefund { id, payouts, shares, units: Vec::new() }
}

/// Adds the stock that a refund moves. It takes unshipped units first, unless a case decides.
fn with_units(
    order: &Order,
    mut refund: OrderRefund,
    request: &RefundOrder,
    policies: &SkuPolicies,
) -> Result<PlannedRefund, CodedRefusal> {
    let (progress, mut unshipped, mut shipped) = (order.line_progress(), Vec::new(), Vec::new());
    // The end of an order has released its unshipped units, so only shipped ones can be restocked.
    let only_restocks = request.restock && request.hold.is_none() && order.status().is_cancelled();
    for line in refund.lines() {
        let quantity = match &request.hold {
            None if only_restocks => line.quantity.saturating_sub(progress[line.line_id as usize - 1].free(true)),
            Some(hold) if hold.is_shipped => 0,
            None if order.was_shipped() => line.quantity.min(progress[line.line_id as usize - 1].free(false)),
            _ => line.quantity,
        };
        for (lines, quantity) in [(&mut unshipped, quantity), (&mut shipped, line.quantity - quantity)] {
            lines.extend((quantity > 0).then_some(LineUnits { quantity, ..line }));
        }
    }
    order.check_free(&unshipped, false, None)?;
    order.check_free(&shipped, true, None)?;
    let releases = !unshipped.is_empty() && order.status().holds_stock() && !order.is_ended_by(&refund);
    let units = if releases { order.unshipped_stock_of(&unshipped, policies)? } else { Vec::new() };
    if !order.was_shipped() {
        return Ok((OrderRefund { units, ..refund }, None));
    }
    if request.restock {
        refund.units = order.stock_of(&shipped, policies)?;
    }
    Ok((refund, (!unshipped.is_empty()).then_some(Withdrawn { lines: unshipped, units })))
}

pub(super) fn record(order: &Order, (refund, withdrawn): PlannedRefund, cause: Cause, reason: &str) -> OrderDecision {
    let is_last = order.is_ended_by(&refund);
    let is_paid_out = order.open_payouts().is_empty() && refund.payouts.iter().all(OrderPayout::is_immediate);
    let parts = [Part::Refund(Arc::new(refund))].into_iter().chain(withdrawn.map(Part::Withdrawn)).collect();
    match (is_last, is_paid_out) {
        (false, _) => Ok(amend(order, reason, parts)),
        (true, false) => transition(order, OrderStatus::Refunding, cause, reason, parts),
        (true, true) => transition(order, final_status(order), cause, reason, parts),
    }
}

fn final_status(order: &Order) -> OrderStatus {
    if order.was_shipped() { OrderStatus::Refunded } else { OrderStatus::Cancelled }
}
