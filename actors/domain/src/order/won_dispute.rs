//! The money that an order owes when that of a lost dispute returns.
//!
//! A chargeback is spread over the lines, so later refunds of units pay less by its share of them.
//! The buyer loses that share with the dispute's money, and gets it from the shop instead.

use std::iter::successors;

use super::{
    decide_reduction::advanced,
    decide_refund::refund_of_shares,
    decision::{NO_CHANGE, OrderDecision},
    parts::Part,
    payment::OrderRefund,
    refund_shares::{LineShare, RefundShares},
    state::Order,
};
use crate::{
    id::Uid,
    pricing::{round, share_of_units},
    shop::Rounding,
};

impl Order {
    /// Returns the order after [`undo`]; `None` if it cannot take the refund back.
    pub(crate) fn after_undoing(&self, refund: Uid, lost_minor: i64) -> Option<Self> {
        let events = undo(self, refund, lost_minor, Uid(0)).ok().filter(|events| !events.is_empty())?;
        advanced(self, &events).ok()
    }

    /// Returns the part of a chargeback that falls on units which the buyer has not received, or has
    /// returned since.
    pub(crate) fn unkept_part_minor(&self, refund: &OrderRefund) -> i64 {
        let Some(at) = self.position_of(refund.id) else { return 0 };
        let (then, progress) = (self.at_part(at), self.line_progress());
        let part = |line: &LineShare| {
            let units = then.units_left_of(line.line_id);
            let kept = progress[line.line_id as usize - 1].kept.saturating_sub(self.unpaid_returns(line.line_id, at));
            share_of_units(line.share.amount_minor, units - kept, units)
        };
        refund.shares.lines.iter().map(part).sum()
    }

    /// Returns the share of a chargeback's returned money that falls on what was refunded since.
    /// `lost_minor` has not returned, and `undone` is the order without the chargeback.
    fn owed_shares(&self, refund: Uid, lost_minor: i64, undone: &Self) -> Option<RefundShares> {
        let at = self.position_of(refund)?;
        let first_at = successors(Some(at), |at| self.replaced_position(*at)).last()?;
        let (last, first) = (self.parts[at].1.as_refund()?, self.parts[first_at].1.as_refund()?);
        let returned = |minor| {
            let part = |of_minor| round(minor, of_minor, first.amount_minor().max(1), Rounding::HalfEven);
            (part(last.amount_minor()) - part(lost_minor)).max(0)
        };
        let then = self.at_part(first_at);
        let of_line = |line_id: u32| {
            let (units, line) =
                (then.units_left_of(line_id), first.shares.lines.iter().find(|line| line.line_id == line_id));
            let refunded = units - self.units_left_of(line_id).saturating_sub(self.unpaid_returns(line_id, first_at));
            returned(line.map_or(0, |line| share_of_units(line.share.amount_minor, refunded, units)))
        };
        let is_fee_refunded = (first_at + 1..self.parts.len()).any(|at| self.refunds_fee(at));
        let fee_minor = if is_fee_refunded { returned(first.shares.shipping.amount_minor) } else { 0 };
        Some(undone.refundable().money_of(of_line, fee_minor)).filter(|shares| shares.amount_minor() > 0)
    }

    /// Returns the shipped units of a line whose cases have ended after the part at `at`, while the order
    /// had no money left. No refund names them, so they stay in the holds of these cases.
    fn unpaid_returns(&self, line_id: u32, at: usize) -> u32 {
        let ended = self.parts_with_steps().skip(at).filter(|(step, _)| step.status.is_cancelled());
        let holds = ended.filter_map(|(_, part)| if let Part::Case(hold) = part { Some(hold) } else { None });
        let settled = holds.filter(|hold| !hold.is_open && hold.is_shipped).flat_map(|hold| &hold.lines);
        settled.filter(|units| units.line_id == line_id).map(|units| units.quantity).sum()
    }

    /// Whether a part refunds the rest of the shipping fee, other than as a share of an amount.
    fn refunds_fee(&self, at: usize) -> bool {
        self.parts[at].1.as_refund().is_some_and(|OrderRefund { shares, .. }| {
            shares.shipping.amount_minor > 0
                && shares.lines.iter().all(|line| line.quantity > 0)
                && !self.at_part(at).refundable().has_shipping()
        })
    }

    /// Returns the position of the chargeback that the one at `at` has replaced after a partial win.
    /// Every report ends with a mark, so only its own refunds directly follow an undoing.
    fn replaced_position(&self, at: usize) -> Option<usize> {
        let (_, part) = self.parts[..at].iter().rfind(|(_, part)| part.as_refund().is_none())?;
        if let Part::RefundUndone(undone) = part { self.position_of(undone.id) } else { None }
    }

    fn position_of(&self, refund: Uid) -> Option<usize> {
        self.parts.iter().position(|(_, part)| part.as_refund().is_some_and(|known| known.id == refund))
    }

    /// Returns the order after the step that has added a part.
    fn at_part(&self, at: usize) -> Self {
        self.clone().at_version(self.parts[at].0.into())
    }
}

/// Takes a chargeback back, and makes the refund `owed_id` if the order owes money because of that.
pub(super) fn undo(order: &Order, refund: Uid, lost_minor: i64, owed_id: Uid) -> OrderDecision {
    let Some(step) = order.undoing(refund) else { return NO_CHANGE };
    let mut events = vec![step];
    let undone = advanced(order, &events)?;
    if let Some(shares) = order.owed_shares(refund, lost_minor, &undone) {
        events.extend(refund_of_shares(&undone, owed_id, shares, "")?);
    }
    Ok(events)
}
