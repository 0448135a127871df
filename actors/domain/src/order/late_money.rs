//! The rules for money that arrives after an order's time to pay: the order waits for a payment that
//! a bank is processing, and a late one revives it unless it was cancelled meanwhile.

use super::{
    decision::{NO_CHANGE, OrderDecision, amend},
    parts::Part,
    state::Order,
};
use crate::id::Uid;

const DAY_MS: i64 = 24 * 60 * 60 * 1_000;
/// Maximum time for which an order waits for a direct debit, in milliseconds. One in the SEPA area
/// typically takes a week.
const TRANSIT_MS_MAX: i64 = 21 * DAY_MS;
/// Time after the expiry in which a bank transfer still revives its order, in milliseconds.
const LATE_TRANSFER_MS_MAX: i64 = 30 * DAY_MS;

/// Returns the time until which the shop waits for a payment in transit.
pub fn transit_deadline_ms(payment: Uid) -> i64 {
    payment.time_ms().saturating_add(TRANSIT_MS_MAX)
}

impl Order {
    /// Returns the log time at which the order expires if it is unpaid.
    pub fn expires_ms(&self) -> i64 {
        let postpones = |part: &Part| matches!(part, Part::InTransit(_) | Part::PartialReceipt(_));
        if !self.parts.iter().any(|(_, part)| postpones(part)) || !self.status().awaits_payment() {
            return self.expire_ms;
        }
        // The timer does not scan backwards, so nothing may be due before the entry that says so.
        let changed_ms = self.steps.last().map_or(0, |step| step.at_ms);
        // A partial receipt starts the time to pay again, unless a token amount could hold the stock.
        let paid_ms = self
            .receipts()
            .last()
            .filter(|_| self.is_substantially_paid())
            .map_or(0, |(step, _)| step.at_ms - self.created_ms());
        let awaited_ms = self.transit_until_ms().max(self.rest_by_transfer_until_ms());
        self.expire_ms.saturating_add(paid_ms).max(awaited_ms.unwrap_or(0)).max(changed_ms)
    }

    /// Returns the deadline for a transfer of what gift cards have left to pay. A late one could not revive the order.
    pub fn rest_by_transfer_until_ms(&self) -> Option<i64> {
        self.paying_cards().next()?;
        let grace_ms = self.latest(|part| if let Part::TransferGrace(ms) = part { Some(*ms) } else { None })?;
        let last_ms = self.presale().map_or(i64::MAX, |presale| presale.balance_until_ms);
        Some(self.created_ms().saturating_add_unsigned(grace_ms).min(last_ms))
    }

    /// Returns the time until which the order waits for money in transit, if there is any.
    pub fn transit_until_ms(&self) -> Option<i64> {
        let open = self.open_attempts().into_iter().map(|attempt| attempt.payment);
        open.filter(|payment| self.has_part(&Part::InTransit(*payment))).map(transit_deadline_ms).max()
    }

    /// Whether the order has ever waited for money in transit, also if that has failed since.
    pub fn has_awaited_transit(&self) -> bool {
        self.parts.iter().any(|(_, part)| matches!(part, Part::InTransit(_)))
    }

    /// Returns the order as it was before it expired, if a late transfer can still revive it.
    pub fn awaiting_transfer(&self, now_ms: i64) -> Option<Self> {
        self.transfer_until_ms().filter(|until_ms| now_ms <= *until_ms).and_then(|_| self.before_expiry())
    }

    /// Returns the end of the time in which a transfer revives this expired order.
    pub fn transfer_until_ms(&self) -> Option<i64> {
        let is_revivable = self.may_get_transfer() && self.before_expiry().is_some();
        is_revivable.then(|| self.expire_ms.saturating_add(LATE_TRANSFER_MS_MAX))
    }

    /// The buyer of a manual order may have the bank details from staff, and never open its link.
    fn may_get_transfer(&self) -> bool {
        let is_transfer = |part: &Part| matches!(part, Part::PaymentMethod(method) if method.is_like_transfer());
        self.parts.iter().any(|(_, part)| is_transfer(part)) || self.manual_terms().is_some()
    }

    pub(super) fn has_part(&self, wanted: &Part) -> bool {
        self.parts.iter().any(|(_, part)| part == wanted)
    }
}

pub(super) fn await_transit(order: &Order, payment: Uid) -> OrderDecision {
    let is_open = order.open_attempts().iter().any(|attempt| attempt.payment == payment);
    let part = Part::InTransit(payment);
    if is_open && !order.has_part(&part) { Ok(amend(order, "", vec![part])) } else { NO_CHANGE }
}

/// An order for which nobody has begun to pay needs no step, because no money can arrive.
pub(super) fn end_revival(order: &Order, reason: &str) -> OrderDecision {
    let has_attempts = order.parts.iter().any(|(_, part)| matches!(part, Part::AttemptOpened(_)));
    if (has_attempts || order.may_get_transfer()) && order.before_expiry().is_some() {
        return Ok(amend(order, reason, vec![Part::RevivalEnded]));
    }
    NO_CHANGE
}
