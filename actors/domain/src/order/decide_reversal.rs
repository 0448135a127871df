//! The rules by which an order follows the reversals of its payments. The money has moved already,
//! so the order refuses none of them.

use std::sync::Arc;

use serde_json::json;

use super::{
    decide_reduction::advanced,
    decide_refund::record,
    decision::{NO_CHANGE, OrderDecision, amend, transition},
    event::OrderEvent,
    hold_reason::{ShortfallMark, ShortfallSource},
    parts::Part,
    payment::{OrderPayout, OrderRefund, ReversalMark},
    refund_shares::RefundScope,
    state::Order,
    status::{Cause, OrderStatus},
};
use crate::{
    aftersales::Shortfall,
    document::{CodedRefusal, DocumentId, RefusalCode},
    id::Uid,
    money::Money,
};

impl Order {
    /// Returns the latest mark of each reversal, also of payments that the order has not taken.
    pub fn reversals(&self) -> Vec<ReversalMark> {
        let mut marks: Vec<ReversalMark> = Vec::new();
        for (_, part) in &self.parts {
            if let Part::Reversal(mark) = part {
                marks.retain(|earlier| earlier.reversal != mark.reversal);
                marks.push(*mark);
            }
        }
        marks
    }

    /// Returns a reversal during which the shop must not return money.
    pub fn blocking_reversal(&self) -> Option<Uid> {
        let is_blocking = |mark: &ReversalMark| mark.blocks_refunds && self.has_taken(mark.payment);
        self.reversals().into_iter().find(is_blocking).map(|mark| mark.reversal)
    }

    pub(super) fn check_not_disputed(&self) -> Result<(), CodedRefusal> {
        self.blocking_reversal().map_or(Ok(()), |id| Err(disputed(id)))
    }

    /// Checks that goods may be sent in exchange for those of this order.
    ///
    /// # Errors
    /// Its money or that of its gift card is in dispute, or a provider has taken all of it back.
    pub fn check_exchangeable(&self) -> Result<(), CodedRefusal> {
        self.check_not_disputed()?;
        let is_of_card = |mark: &ShortfallMark| matches!(mark.source, ShortfallSource::GiftCard(_));
        if let Some(mark) = self.open_shortfalls().into_iter().find(is_of_card) {
            let detail = "the money of the gift card that has paid is disputed or lost: wait, or accept the shortfall";
            let details = json!({"reason": "SHORTFALL_OPEN", "shortfall_id": DocumentId::<Shortfall>::from(mark.id)});
            return Err(CodedRefusal::new(RefusalCode::PaymentDisputed, detail, &details));
        }

        let Some(mark) = self.reversals().pop().filter(|_| self.status().is_cancelled()) else { return Ok(()) };
        let detail = "the buyer has the money of these goods back: reject the case";
        let details = json!({"reversal_id": format!("rev_{}", mark.reversal)});
        Err(CodedRefusal::new(RefusalCode::PaymentDisputed, detail, &details))
    }

    /// Returns how much of an amount that was taken from a payment the order can record as a refund.
    pub fn reversible_minor(&self, payment: Uid, amount_minor: i64) -> i64 {
        self.plan_reversal(Uid(0), payment, amount_minor).map_or(0, |refund| refund.amount_minor())
    }

    /// Whether the buyer has, or will get, goods for the money of a dispute.
    pub(crate) fn is_sold(&self) -> bool {
        !self.status().is_cancelled() || (self.was_shipped() && self.units_left() > 0)
    }

    /// Returns the step that takes back a refund without units. An order that has ended continues
    /// where it was or, after an end between two parcels, as shipped once its other units are refunded.
    pub(super) fn undoing(&self, refund: Uid) -> Option<OrderEvent> {
        let refund = self.refunds().find(|known| known.id == refund && known.lines().is_empty())?;
        let (from, to) = (self.status(), self.steps.iter().rfind(|step| !step.status.is_cancelled())?.status);
        let parts = vec![Part::RefundUndone(Arc::new(refund.clone()))];
        let to = if from == to || (to.is_shipped() && self.is_sold()) {
            to
        } else if to.holds_stock()
            && self.was_shipped()
            && self.unshipped_lines().is_empty()
            // While such a case had the units, a partial win may have paid for them without the order.
            && !self.has_unshipped_case_since(refund.id)
        {
            OrderStatus::Shipped
        } else {
            return None;
        };
        Some(OrderEvent::step(from, to, Cause::Request, String::new(), parts))
    }

    pub fn was_shipped_before(&self, refund: Uid) -> bool {
        let recorded = self.parts.iter().find(|(_, part)| part.as_refund().is_some_and(|known| known.id == refund));
        recorded.is_some_and(|(step, _)| self.was_shipped_by(*step))
    }

    fn plan_reversal(&self, id: Uid, payment: Uid, amount_minor: i64) -> Option<OrderRefund> {
        let left = self.receipts_left().into_iter().find(|left| left.payment == Some(payment))?;
        let minor = amount_minor.min(left.amount.minor).min(self.refundable_minor());
        let money = |minor| Money::new(minor, left.amount.currency);
        let shares = match minor {
            ..=0 => return None,
            // The replacement belongs to its exchange until it is shipped.
            _ if self.replaces().is_some() && !self.was_shipped() => return None,
            all if all == self.refundable_minor() && !self.was_shipped() && self.cases().is_empty() => {
                self.refund_shares(&RefundScope::Rest).ok()?
            }
            // A deposit is only returned as a whole.
            _ if !self.is_paid() => return None,
            part => {
                let amount = money(part.min(self.free_minor()));
                let spread = self.refundable().of_amount(amount, self.card_money_minor()).ok()?;
                self.still_lost(amount.minor).unwrap_or(spread)
            }
        };
        let payouts = vec![OrderPayout { amount: money(shares.amount_minor()), ..left }];
        Some(OrderRefund { id, shares, payouts, units: Vec::new() })
    }
}

/// Returns the refusal of a refund during a reversal that blocks it.
pub fn disputed(reversal: Uid) -> CodedRefusal {
    let detail = "the buyer may get the money back from the bank or the provider: wait for the result";
    CodedRefusal::new(RefusalCode::PaymentDisputed, detail, &json!({"reversal_id": format!("rev_{reversal}")}))
}

pub(super) fn reverse(order: &Order, id: Uid, payment: Uid, amount_minor: i64, records_unsold: bool) -> OrderDecision {
    let Some(refund) = order.plan_reversal(id, payment, amount_minor) else { return NO_CHANGE };
    let mut events = record(order, (refund.clone(), None), Cause::Request, "")?;

    let unsold = if records_unsold { advanced(order, &events)?.missing_unsold(&refund) } else { None };
    if let Some(OrderEvent::Stepped { parts, .. }) = events.first_mut() {
        parts.extend(unsold);
    }
    Ok(events)
}

/// A surplus payment is no part of the order, so its reversal does not hold it.
pub(super) fn mark(order: &Order, mark: ReversalMark, holds: bool) -> OrderDecision {
    let parts = vec![Part::Reversal(mark)];
    if holds && order.has_taken(mark.payment) && OrderStatus::TO_SHIP.contains(&order.status()) {
        return transition(order, OrderStatus::OnHold, Cause::Request, "", parts);
    }
    Ok(amend(order, "", parts))
}
