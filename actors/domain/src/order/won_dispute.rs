//! The money that an order owes when that of a lost dispute returns.
//!
//! A chargeback is spread over the lines, so later refunds of units pay less by its share of them.
//! The buyer loses that share with the dispute's money, and gets it from the shop instead. The share of
//! units that were exchanged since goes to their replacement, less what a lower price returns of it.

use std::{iter::successors, sync::Arc};

use super::{
    decide_reduction::advanced,
    decide_refund::{record, refund_of_shares},
    decision::{NO_CHANGE, OrderDecision, amend},
    goods::{CaseHold, CaseUnits, LineUnits, Withdrawn},
    parts::Part,
    payment::OrderRefund,
    refund_shares::{LineShare, RefundShares, Share},
    state::Order,
    status::Cause,
};
use crate::{
    id::Uid,
    pricing::{round, share_of_units},
    shop::Rounding,
    stock::SkuPolicies,
};

impl Order {
    /// Returns the order after [`undo`]; `None` if it cannot take the refund back.
    pub(crate) fn after_undoing(&self, refund: Uid, lost_minor: i64, limit_minor: Option<i64>) -> Option<Self> {
        let events =
            undo(self, refund, lost_minor, [Uid(0), Uid(1)], limit_minor).ok().filter(|events| !events.is_empty())?;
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

    /// Whether the buyer has shipped units that no refund names, and that no case has taken back without money.
    pub fn has_goods_with_buyer(&self) -> bool {
        self.line_progress().iter().zip(1..).any(|(line, line_id)| line.kept > self.unpaid_returns(line_id, 0))
    }

    /// Whether the order is sure to settle the returning money of a reversal with the buyer. Its shares do
    /// not cover a requested refund or a case of unshipped units, and it does not see what became of a replacement.
    pub(crate) fn settles_win(&self, reversal: Uid) -> bool {
        let is_mark = |part: &Part| matches!(part, Part::Reversal(mark) if mark.reversal == reversal);
        let is_doubtful = |part: &Part| {
            matches!(part, Part::RefundRequested(_))
                || matches!(part, Part::Case(hold) if !hold.is_shipped || self.settled_at(hold.case).is_some())
        };
        self.undecided_refund().is_none()
            && self.holds().iter().all(|hold| hold.is_shipped || !hold.is_open)
            && !self.parts.iter().map(|(_, part)| part).skip_while(|part| !is_mark(part)).any(is_doubtful)
    }

    /// Returns the position of the first closed hold of a case. A split counts from the hold that it comes from.
    fn settled_at(&self, case: Uid) -> Option<usize> {
        self.settlements(case).last().copied()
    }

    /// Returns the position of the first closed hold of a case, and those of the holds that it was split off.
    /// A split follows the hold that it comes from.
    fn settlements(&self, case: Uid) -> Vec<usize> {
        let hold_at = |at: usize| if let Part::Case(hold) = &self.parts[at].1 { Some(hold) } else { None };
        let first = |case: Uid, end: usize| {
            (0..end).find(|at| {
                hold_at(*at).is_some_and(|hold| hold.case == case && !hold.is_open && !hold.lines.is_empty())
            })
        };
        let source = |at: &usize| {
            hold_at(*at).filter(|hold| hold.is_split())?;
            first(hold_at(at.checked_sub(1)?)?.case, *at)
        };
        successors(first(case, self.parts.len()), source).collect()
    }

    /// Returns the part of `minor` that the lower price of the exchange whose hold is at `at` returns: as much
    /// as it has returned of the line's value. Its refund is made or requested in the same log entry.
    fn lower_price_minor(&self, at: usize, line_id: u32, minor: i64) -> Option<i64> {
        let mut parts = self.parts_with_steps().skip(at);
        let (settled, Part::Case(hold)) = parts.next()? else { return None };
        let id = parts.take_while(|(step, _)| step.index == settled.index).find_map(|(_, part)| {
            if let Part::RefundRequested(id) = part { Some(*id) } else { part.as_refund().map(|refund| refund.id) }
        })?;
        let refund = self.refunds().find(|refund| refund.id == id)?;
        let paid = refund.shares.lines.iter().find(|line| line.line_id == line_id && line.quantity == 0)?;
        let value = hold.lines.iter().find(|units| units.line_id == line_id && units.carried_minor > 0)?;
        Some(round(minor, paid.share.amount_minor.min(value.carried_minor), value.carried_minor, Rounding::HalfEven))
    }

    /// Returns the units of a line that are left of those over which the chargeback at `at` was spread.
    pub(super) fn charged_units(&self, line_id: u32, at: usize) -> u32 {
        let is_earlier = |hold: &&CaseHold| !hold.is_open && self.settled_at(hold.case).is_some_and(|since| since < at);
        let settled = self.holds().into_iter().filter(is_earlier).flat_map(|hold| &hold.lines);
        let settled: u32 = settled.filter(|units| units.line_id == line_id).map(|units| units.quantity).sum();
        self.units_left_of(line_id).saturating_sub(settled)
    }

    /// Whether a case has had unshipped units since a refund.
    pub(super) fn has_unshipped_case_since(&self, refund: Uid) -> bool {
        let mut later = self.parts.iter().skip(self.position_of(refund).unwrap_or(0));
        later.any(|(_, part)| matches!(part, Part::Case(hold) if !hold.is_shipped))
    }

    /// Returns the refund without money that removes the units which the end of the order has released.
    fn withdrawal(&self, id: Uid) -> Option<(OrderRefund, Option<Withdrawn>)> {
        let lines = self.unshipped_lines();
        if !self.status().is_cancelled() || lines.is_empty() || self.check_free(&lines, false, None).is_err() {
            return None;
        }
        let of_line =
            |&LineUnits { line_id, quantity }: &LineUnits| LineShare { line_id, quantity, share: Share::default() };
        let shares = RefundShares { lines: lines.iter().map(of_line).collect(), ..RefundShares::default() };
        let units = self.unshipped_stock_of(&lines, &SkuPolicies::new()).ok()?;
        Some((OrderRefund { id, shares, payouts: Vec::new(), units: Vec::new() }, Some(Withdrawn { lines, units })))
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
    /// Every report ends with a mark, so only its own holds and refunds directly follow an undoing.
    pub(super) fn replaced_position(&self, at: usize) -> Option<usize> {
        let (_, part) = self.parts[..at].iter().rfind(|(_, part)| !matches!(part, Part::Refund(_) | Part::Case(_)))?;
        if let Part::RefundUndone(undone) = part { self.position_of(undone.id) } else { None }
    }

    /// Returns the position of a chargeback before any partial win.
    pub(super) fn first_position_of(&self, refund: Uid) -> Option<usize> {
        successors(self.position_of(refund), |at| self.replaced_position(*at)).last()
    }

    fn position_of(&self, refund: Uid) -> Option<usize> {
        self.parts.iter().position(|(_, part)| part.as_refund().is_some_and(|known| known.id == refund))
    }

    /// Returns the order after the step that has added a part.
    pub(super) fn at_part(&self, at: usize) -> Self {
        self.clone().at_version(self.parts[at].0.into())
    }
}

/// The money of a chargeback that returns with one report.
struct Win<'a> {
    /// The order that still has the chargeback.
    order: &'a Order,
    /// The chargeback before any partial win, and its position.
    first: &'a OrderRefund,
    first_at: usize,
    /// The money that had not returned before the report, and that has not after it.
    lost_minor: [i64; 2],
    /// The part of the sale that the chargeback has reversed.
    unsold: Vec<LineShare>,
}

impl<'a> Win<'a> {
    fn of(order: &'a Order, refund: Uid, lost_minor: i64) -> Option<Self> {
        let at = order.position_of(refund)?;
        let first_at = order.first_position_of(refund)?;
        let (last, first) = (order.parts[at].1.as_refund()?, order.parts[first_at].1.as_refund()?);
        let unsold = order.unsold_by(refund).unwrap_or_default().lines;
        Some(Self { order, first, first_at, lost_minor: [last.amount_minor(), lost_minor], unsold })
    }

    /// Returns how much of a share of the first chargeback returns.
    fn part_minor(&self, share_minor: i64) -> i64 {
        let whole_minor = self.first.amount_minor().max(1);
        let [before, after] = self.lost_minor.map(|minor| round(share_minor, minor, whole_minor, Rounding::HalfEven));
        (before - after).max(0)
    }

    fn charged_units(&self, line_id: u32) -> u32 {
        self.order.at_part(self.first_at).charged_units(line_id, self.first_at)
    }

    fn units_minor(&self, line_id: u32, quantity: u32) -> i64 {
        let line = self.first.shares.lines.iter().find(|line| line.line_id == line_id);
        line.map_or(0, |line| {
            self.part_minor(share_of_units(line.share.amount_minor, quantity, self.charged_units(line_id)))
        })
    }

    /// Returns the hold of an exchange since the chargeback, with the money that returns for its units. The part
    /// that lower prices return is added to `differences` instead. `undone` is the order without the chargeback.
    fn raised(&self, hold: &CaseHold, undone: &Order, differences: &mut [i64]) -> Option<CaseHold> {
        self.order.settled_at(hold.case).filter(|at| !hold.is_open && *at > self.first_at)?;
        let (mut raised, settlements) = (hold.clone(), self.order.settlements(hold.case));
        for units in raised.lines.iter_mut().filter(|units| units.quantity > 0) {
            let CaseUnits { line_id, quantity, carried_minor } = *units;
            let minor = self.units_minor(line_id, quantity);
            let of_line = |other: u32| if other == line_id { minor } else { 0 };
            let free_minor = undone.refundable().money_of(of_line, 0).amount_minor();
            let lowered = |left: i64, at: &usize| left - self.order.lower_price_minor(*at, line_id, left).unwrap_or(0);
            let left_minor = settlements.iter().rev().fold(free_minor, lowered);
            differences[line_id as usize - 1] += free_minor - left_minor;
            if carried_minor > 0 {
                units.carried_minor += left_minor;
            }
        }
        (raised != *hold).then_some(raised)
    }

    /// Returns the share that falls on what was refunded since the chargeback and the `differences` of the
    /// lines, less the gifts that those refunds were too small to withhold.
    fn owed_shares(&self, undone: &Order, differences: &[i64]) -> Option<RefundShares> {
        let (order, at) = (self.order, self.first_at);
        let of_line = |line_id: u32| {
            let kept = order.charged_units(line_id, at).saturating_sub(order.unpaid_returns(line_id, at));
            self.units_minor(line_id, self.charged_units(line_id).saturating_sub(kept))
                + differences[line_id as usize - 1]
        };
        let is_fee_refunded = (at + 1..order.parts.len()).any(|at| order.refunds_fee(at));
        let fee_minor = if is_fee_refunded { self.part_minor(self.first.shares.shipping.amount_minor) } else { 0 };
        let refundable = undone.refundable();
        let mut shares = refundable.money_of(of_line, fee_minor);
        // A credit note has the tax of cancelled units already. Another rounding would need a second one.
        for line in &mut shares.lines {
            let is_same =
                |one: &&LineShare| one.line_id == line.line_id && one.share.amount_minor == line.share.amount_minor;
            line.share = self.unsold.iter().find(is_same).map_or(line.share, |one| one.share);
        }

        let kept = |line_id: u32| undone.units_left_of(line_id).saturating_sub(order.unpaid_returns(line_id, at));
        let withheld_minor = refundable.withheld_minor(shares.gross_minor(), kept).max(0);
        (shares.gross_minor() > 0).then_some(RefundShares { withheld_minor, ..shares })
    }
}

/// Takes a chargeback back. The refund `withdrawal_id` removes the units that can no longer be shipped,
/// and `owed_id` pays what the order owes because of the win, unless its refunds would then exceed
/// `limit_minor`: the refunds that have caused the debt had no money, so nobody has approved it.
pub(super) fn undo(
    order: &Order,
    refund: Uid,
    lost_minor: i64,
    [withdrawal_id, owed_id]: [Uid; 2],
    limit_minor: Option<i64>,
) -> OrderDecision {
    let withdrawal = order.withdrawal(withdrawal_id);
    let mut events = withdrawal.map_or(NO_CHANGE, |planned| record(order, planned, Cause::Request, ""))?;
    let lost = advanced(order, &events)?;
    let (Some(step), Some(win)) = (lost.undoing(refund), Win::of(&lost, refund, lost_minor)) else { return NO_CHANGE };
    events.push(step);
    let mut undone = advanced(order, &events)?;
    let mut differences = vec![0; order.lines.len()];
    for hold in lost.holds() {
        if let Some(raised) = win.raised(hold, &undone, &mut differences) {
            events.extend(amend(&undone, "", vec![Part::Case(Arc::new(raised))]));
            undone = advanced(order, &events)?;
        }
    }
    let is_allowed = |shares: &RefundShares| {
        let minor = shares.amount_minor();
        minor == 0 || limit_minor.is_none_or(|limit| undone.refunded_minor() + minor <= limit)
    };
    if let Some(shares) = win.owed_shares(&undone, &differences).filter(is_allowed) {
        events.extend(refund_of_shares(&undone, owed_id, shares, "")?);
    }
    Ok(events)
}
