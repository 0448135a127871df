//! Decides what a provider's report about a reversal changes in the books of its payment.
//!
//! Money that the buyer has received first pays a refund of the same amount that the shop owes, then
//! becomes a refund of the order, and then pays other refunds that the provider can no longer make.
//! The excess is a loss, until a later payout is [lowered](super::set_off) by it.
//!
//! Invariant: the provider's account is credited exactly once with the money that it has taken.

use std::{collections::BTreeMap, mem};

use serde_json::json;

use super::{
    payment::Payment,
    refund_payout::{Payout, PayoutStatus},
    reversal::{REVERSALS_MAX, Reversal, ReversalKind, ReversalReport, ReversalStatus},
    rounding::next_rounding_minor,
};
use crate::{
    document::{CodedRefusal, RefusalCode},
    id::{PrefixedId, Uid},
    ledger::{self, LedgerAccount, Leg},
    lengths::TEXT_CHARS_MAX,
    money::{Currency, Money},
    order::{Order, OrderRefund, Part, RefundShares},
    time::Timestamp,
};

/// One payment with everything that has returned its money.
pub struct PaymentBooks<'a> {
    pub id: Uid,
    pub payment: &'a Payment,
    pub order: &'a Order,
    pub reversals: &'a [(Uid, Reversal)],
    /// The payouts of granted refunds that return the payment through its provider, by refund.
    pub payouts: &'a [(Uid, Payout)],
    /// The sum of the order's refunds above which a won dispute pays nothing by itself.
    pub approval_above_minor: Option<i64>,
    /// Whether a lost dispute reverses the sale of unshipped goods, which it does from feature level 9.
    pub reverses_unshipped: bool,
}

/// The effects of a report that contains news.
pub struct ReversalBooking {
    /// `None` for a new reversal.
    pub id: Option<Uid>,
    pub reversal: Reversal,
    pub holds_order: bool,
    /// The refund that the order loses, before it gets a new one.
    pub undone: Option<Uid>,
    undone_minor: i64,
    /// The part of that refund whose money has not returned.
    pub lost_minor: i64,
    /// The amount of the refund that the order gets.
    pub to_order_minor: i64,
    /// The part of that refund which the provider has not moved.
    pub(super) rounding_minor: i64,
    /// Payouts that were owed and are paid now, by refund.
    pub settled: Vec<(Uid, Payout)>,
    /// Payouts that are owed again, by refund.
    pub bounced: Vec<(Uid, Payout)>,
    /// A failed payout that the excess pays in part: its refund, and the amount.
    pub set_off: Option<(Uid, i64)>,
    /// The payment's excess afterwards.
    pub excess_minor: i64,
    /// Money that the shop owes without a refund of the order, such as a set-off of an excess that is undone.
    pub owed_minor: i64,
    /// Whether that money is above the limit for approvals, so that only staff can send it.
    pub awaits_staff: bool,
    /// The postings besides those of the refunds that the reversal pays.
    pub legs: Vec<Leg>,
}

impl PaymentBooks<'_> {
    /// Returns the reversal that a report describes, if the shop has it.
    pub fn find(&self, report: &ReversalReport) -> Option<&(Uid, Reversal)> {
        let find = |is_meant: &dyn Fn(&Reversal) -> bool| self.reversals.iter().find(|(_, known)| is_meant(known));
        let is_named = !report.provider_ref.is_empty();
        let is_suspicion = |known: &Reversal| {
            known.status == ReversalStatus::Suspected && (known.provider_ref.is_empty() || !is_named)
        };
        let named = find(&|known| is_named && known.provider_ref == report.provider_ref);
        if report.status.kind() == ReversalKind::Dispute {
            return named;
        }
        named.or_else(|| find(&|known| is_named && known.is_rest())).or_else(|| find(&is_suspicion))
    }

    /// Returns `None` if the report contains no news.
    ///
    /// # Errors
    /// The report has another currency or kind, or the payment has too many reversals.
    pub fn book(&self, report: &ReversalReport, now_ms: i64) -> Result<Option<ReversalBooking>, CodedRefusal> {
        let known = self.find(report);
        let before = known.map(|(_, known)| known);
        self.check(report, before)?;
        let status = if self.payment.status.is_captured() { report.status } else { ReversalStatus::Suspected };
        let amount = before.and_then(|known| known.amount).or(report.amount).unwrap_or_else(|| self.left(report));
        // A file shows only the money that has returned.
        let (status, won_minor) = match report
            .amount
            .filter(|part| status == ReversalStatus::Won && part.minor < amount.minor)
        {
            Some(part) => (ReversalStatus::Lost, part.minor),
            None => (status, if status == ReversalStatus::Lost { report.won_minor.clamp(0, amount.minor) } else { 0 }),
        };
        let is_explained = status == ReversalStatus::Suspected && report.provider_ref.is_empty() && self.has_refunds();
        let is_covered = status.kind() == ReversalKind::Refund
            && !report.provider_ref.is_empty()
            && self.reversals.iter().any(|(_, known)| known.is_rest());
        // A file without the shop's numbers shows its own pending refunds like those of others.
        let is_own = self.payouts.iter().any(|(_, payout)| {
            payout.status == PayoutStatus::Processing && payout.provider_ref.as_ref() == Some(&report.provider_ref)
        });
        if is_explained
            || is_covered
            || is_own
            || amount.minor <= 0
            || before.is_some_and(|known| (known.status, known.won_minor) >= (status, won_minor))
        {
            return Ok(None);
        }
        if known.is_none() && self.reversals.len() >= REVERSALS_MAX {
            return Err(CodedRefusal::limit("the reversals of the payment", REVERSALS_MAX));
        }
        let was = before.map(|known| known.status);
        let mut booking = ReversalBooking {
            id: known.map(|(id, _)| *id),
            reversal: self.next(before, report, (status, won_minor), amount, now_ms),
            // Staff who have released the order during a dispute decide again when it is lost.
            holds_order: !status.is_returned() && status != ReversalStatus::Dismissed,
            undone: None,
            undone_minor: 0,
            lost_minor: 0,
            to_order_minor: 0,
            rounding_minor: 0,
            settled: Vec::new(),
            bounced: Vec::new(),
            set_off: None,
            excess_minor: self.payment.excess_minor,
            owed_minor: 0,
            awaits_staff: false,
            legs: Vec::new(),
        };
        if let Some((id, lost)) = known.filter(|(_, known)| known.status == ReversalStatus::Lost) {
            let returned_minor = if status == ReversalStatus::Won { amount.minor } else { won_minor };
            let earlier_minor = if lost.review.is_none() { lost.unsettled_minor } else { 0 };
            let new_minor = if self.order.settles_win(*id) { 0 } else { returned_minor - lost.won_minor };
            booking.reversal.unsettled_minor = earlier_minor + new_minor;
        }
        if let Some(lost) = before.filter(|known| known.status == status) {
            self.win_part(&mut booking, lost);
            return Ok(Some(booking));
        }
        if was == Some(ReversalStatus::Open) {
            booking.post(LedgerAccount::DisputedFunds, -amount.minor, self.payment);
        } else if let Some(paid) = before.filter(|known| known.status.is_paid_back()) {
            self.undo(&mut booking, paid, amount.minor - paid.won_minor);
        }
        if status == ReversalStatus::Open {
            booking.post(LedgerAccount::DisputedFunds, amount.minor, self.payment);
        } else if status.is_paid_back() {
            self.pay_back(&mut booking, amount.minor - won_minor);
        }
        Ok(Some(booking))
    }

    fn check(&self, report: &ReversalReport, before: Option<&Reversal>) -> Result<(), CodedRefusal> {
        let currency = self.payment.currency;
        let detail = match report.amount {
            Some(amount) if amount.currency != currency => format!("the payment is in {currency}, reported {amount}"),
            _ if before.is_some_and(|known| known.kind != report.status.kind()) => {
                format!("{} cannot be both a refund and a dispute", report.provider_ref)
            }
            _ => return Ok(()),
        };
        Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({})))
    }

    fn next(
        &self,
        before: Option<&Reversal>,
        report: &ReversalReport,
        (status, won_minor): (ReversalStatus, i64),
        amount: Money,
        now_ms: i64,
    ) -> Reversal {
        let time = |at_ms: Option<i64>| at_ms.and_then(Timestamp::from_ms).or(Timestamp::from_ms(now_ms));
        let has_moved = status == ReversalStatus::Open || status.is_paid_back() || status.is_returned();
        let reason = before.filter(|_| report.reason.is_empty()).map_or(&report.reason, |known| &known.reason);
        Reversal {
            kind: report.status.kind(),
            status,
            order_id: self.payment.order_id,
            payment_id: self.id.into(),
            provider: self.payment.provider,
            provider_ref: report.provider_ref.clone(),
            amount: (status != ReversalStatus::Suspected).then_some(amount),
            reason: reason.chars().take(TEXT_CHARS_MAX).collect(),
            respond_by: report.respond_by_ms.and_then(Timestamp::from_ms).filter(|_| status.is_undecided()),
            withdrawn_at: before
                .and_then(|known| known.withdrawn_at)
                .or(time(report.withdrawn_ms))
                .filter(|_| has_moved),
            returned_at: time(report.returned_ms).filter(|_| status.is_returned() || won_minor > 0),
            refund_id: before.and_then(|known| known.refund_id),
            refund_nos: before.map(|known| known.refund_nos.clone()).unwrap_or_default(),
            excess_minor: 0,
            won_minor,
            fee_minor: report.fee_minor.or(before.map(|known| known.fee_minor)).unwrap_or(0),
            unsettled_minor: 0,
            review: None,
        }
    }

    /// Whether the shop knows a reason for which the provider shows the payment as refunded.
    fn has_refunds(&self) -> bool {
        !self.reversals.is_empty()
            || self.payouts.iter().any(|(_, payout)| !payout.has_failed() || payout.provider_ref.is_some())
    }

    /// Returns the amount of a report that names none.
    fn left(&self, report: &ReversalReport) -> Money {
        let payouts = self.payouts.iter().map(|(_, payout)| payout);
        let own = payouts.filter(|payout| !payout.by_hand && !payout.deferred && payout.status != PayoutStatus::Failed);
        let others = self.reversals.iter().filter(|(_, known)| known.status.is_paid_back());
        let refunded: i64 =
            own.map(Payout::sent).chain(others.filter_map(|(_, known)| known.amount)).map(|paid| paid.minor).sum();
        let is_rest = report.provider_ref.is_empty() && report.status == ReversalStatus::Refunded;
        Money::new(self.payment.collected().minor - if is_rest { refunded } else { 0 }, self.payment.currency)
    }

    /// Returns the payouts that a reversal can pay: those that the provider has not accepted, and
    /// those that staff have confirmed as paid through it before it reported them.
    fn payable(&self) -> Vec<&(Uid, Payout)> {
        let is_payable = |(refund, payout): &&(Uid, Payout)| {
            // Only the order knows it of payouts that were confirmed before feature level 8.
            let is_paid_otherwise = payout.paid_otherwise
                || self.order.parts.iter().any(|(_, part)| {
                    matches!(part, Part::PaidOut(paid) if paid.refund == *refund && paid.by.is_manual() && Some(paid.payout) == payout.position())
                });
            let is_paid = self.reversals.iter().any(|(_, known)| known.refund_nos.contains(&payout.refund_no));
            matches!(payout.status, PayoutStatus::Pending | PayoutStatus::Failed)
                || (payout.by_hand && !is_paid && !is_paid_otherwise)
        };
        self.payouts.iter().filter(is_payable).collect()
    }

    /// Returns the refund that the order gets for an amount, and its rounding. With the last money that
    /// the provider can move, the order also returns what was never collected.
    fn order_refund(&self, amount_minor: i64) -> (i64, i64) {
        let all = Money::new(self.order.reversible_minor(self.id, i64::MAX), self.payment.currency);
        let rounding_minor = next_rounding_minor(self.order.refunds(), self.payment.provider, Some(self.id), all);
        if all.minor - rounding_minor <= amount_minor {
            return (all.minor, rounding_minor);
        }
        (self.order.reversible_minor(self.id, amount_minor), 0)
    }

    fn pay_back(&self, booking: &mut ReversalBooking, amount_minor: i64) {
        let mut payable = self.payable();
        let mut excess_minor = amount_minor;
        let mut earlier_minor = 0;
        // The provider can still make a pending payout, unless the order has nothing else left.
        let equal = payable
            .iter()
            .find(|(_, payout)| payout.sent().minor == amount_minor && payout.status != PayoutStatus::Pending);
        if let Some(equal) = equal.copied() {
            payable = vec![equal];
        } else {
            (booking.to_order_minor, booking.rounding_minor) = self.order_refund(amount_minor);
            excess_minor -= booking.to_order_minor - booking.rounding_minor;
            // A sale that stays in the books keeps its rounding.
            let keeps_sale = self.order.was_shipped() || !self.reverses_unshipped;
            let is_lost = booking.reversal.status == ReversalStatus::Lost && keeps_sale;
            let account = if is_lost { LedgerAccount::Chargebacks } else { LedgerAccount::RoundingDifferences };
            booking.post(account, -booking.rounding_minor, self.payment);
            earlier_minor = self.payment.excess_minor;
        }
        let mut failed = None;
        for (refund, payout) in payable {
            if payout.sent().minor <= excess_minor + earlier_minor {
                excess_minor -= payout.sent().minor;
                booking.reversal.refund_nos.push(payout.refund_no.clone());
                booking.settled.extend((!payout.by_hand).then(|| (*refund, payout.clone())));
            } else if payout.status == PayoutStatus::Failed {
                failed = Some(*refund);
            }
        }
        booking.excess_minor += excess_minor;
        // Staff may pay a failed payout by hand, so it must show what is still owed.
        if let Some(refund) = failed.filter(|_| booking.excess_minor > 0) {
            booking.set_off = Some((refund, mem::take(&mut booking.excess_minor)));
        }
        booking.reversal.excess_minor = excess_minor;
        booking.post(LedgerAccount::Chargebacks, excess_minor, self.payment);
    }

    /// Returns the refund of a lost dispute, unless the buyer has no goods for its money.
    fn unowed_refund(&self, lost: &Reversal) -> Option<&OrderRefund> {
        let id = lost.refund_id.filter(|_| lost.kind == ReversalKind::Dispute && self.order.is_sold())?.uid();
        self.order.refunds().find(|refund| refund.id == id)
    }

    /// Takes a refund back from order and payment. Returns the order afterwards, or `None` if it cannot.
    fn undo_refund(&self, booking: &mut ReversalBooking, refund: &OrderRefund, lost_minor: i64) -> Option<Order> {
        let order = self.order.after_undoing(refund.id, lost_minor, self.approval_above_minor)?;
        let paid = self.order.after_undoing(refund.id, lost_minor, None)?;
        // Otherwise the task names the whole win already.
        if booking.id.is_some_and(|id| self.order.settles_win(id)) {
            booking.reversal.unsettled_minor += paid.refunded_minor() - order.refunded_minor();
        }
        booking.lost_minor = lost_minor;
        (booking.undone, booking.undone_minor) = (Some(refund.id), refund.amount_minor());
        if let Some(unsold) = self.order.unsold_by(refund.id) {
            booking.legs.extend(unsold_legs(&unsold, self.payment.currency).map(Leg::reversed));
        } else if !self.order.was_shipped_before(refund.id) {
            let tax = Money::new(refund.shares.tax_minor(), self.payment.currency);
            booking.legs.extend(ledger::transfer(LedgerAccount::Chargebacks, LedgerAccount::TaxPayable, tax));
        }
        Some(order)
    }

    /// Whether `due_minor` is above the limit for approvals. Beyond the excess, it pays for goods of a
    /// shipped order that stays ended. What earlier parts have owed is a negative excess.
    fn exceeds_limit(&self, lost: &Reversal, due_minor: i64) -> bool {
        let pays_for_goods = self.order.was_shipped() && due_minor > lost.excess_minor;
        let Some(chargeback) = lost.refund_id.filter(|_| pays_for_goods) else { return false };
        let others = self.order.refunds().filter(|refund| refund.id != chargeback.uid());
        let sum_minor = others.map(OrderRefund::amount_minor).sum::<i64>() + due_minor - lost.excess_minor;
        self.approval_above_minor.is_some_and(|limit| sum_minor > limit)
    }

    /// Returns the part of a chargeback for which the buyer has no goods, as far as the provider can move it.
    fn unkept_minor(&self, refund: &OrderRefund) -> i64 {
        let unkept = Money::new(self.order.unkept_part_minor(refund), self.payment.currency);
        unkept.minor - self.payment.provider.remainder_minor(unkept)
    }

    /// Returns the payouts that a reversal has paid, except that of its [`Self::unowed_refund`].
    fn paid_by(&self, reversal: &Reversal) -> Vec<(Uid, Payout)> {
        let unowed = self.unowed_refund(reversal);
        let is_owed = |(refund, payout): &&(Uid, Payout)| {
            reversal.refund_nos.contains(&payout.refund_no)
                && payout.by_hand
                && unowed.is_none_or(|unowed| unowed.id != *refund)
        };
        self.payouts.iter().filter(is_owed).cloned().collect()
    }

    /// Books that the money of a reversal is back. The shop owes every refund that it has paid again,
    /// except that of a dispute about goods which the buyer has or will get.
    fn undo(&self, booking: &mut ReversalBooking, before: &Reversal, amount_minor: i64) {
        booking.bounced = self.paid_by(before);
        booking.reversal.refund_nos.retain(|number| booking.bounced.iter().all(|(_, owed)| owed.refund_no != *number));
        let owed_minor: i64 = booking.bounced.iter().map(|(_, payout)| payout.sent().minor).sum();
        booking.post(LedgerAccount::Chargebacks, owed_minor - amount_minor, self.payment);
        let mut due_minor = before.excess_minor;
        // The order stays ended between two parcels, so the buyer never gets the other units.
        if let Some(refund) = self.unowed_refund(before)
            && self.undo_refund(booking, refund, 0).is_none()
        {
            due_minor += self.unkept_minor(refund);
            booking.awaits_staff = self.exceeds_limit(before, due_minor);
        }
        booking.owe(due_minor, self.payment);
    }

    /// Books that a part of a lost dispute has returned since. It lowers the excess first, and then
    /// replaces the order's refund by a smaller one. The shop owes what neither can take.
    fn win_part(&self, booking: &mut ReversalBooking, lost: &Reversal) {
        let won_minor = booking.reversal.won_minor - lost.won_minor;
        let (beyond_minor, mut due_minor) = (won_minor - lost.excess_minor.max(0), won_minor);
        if let Some(refund) = self.unowed_refund(lost).filter(|_| beyond_minor > 0) {
            let payout = self.payouts.iter().find(|(id, _)| *id == refund.id);
            let taken_minor = payout.map_or(0, |(_, payout)| payout.sent().minor);
            let lost_minor = (taken_minor - beyond_minor).max(0);
            if let Some(order) = self.undo_refund(booking, refund, lost_minor) {
                booking.to_order_minor = order.reversible_minor(self.id, lost_minor);
                due_minor -= taken_minor - booking.to_order_minor;
            } else {
                // The order stays ended between two parcels. What earlier parts have owed is a negative excess.
                let paid_minor: i64 = self.paid_by(lost).iter().map(|(_, payout)| payout.sent().minor).sum();
                let held_minor = lost.amount.map_or(0, |all| all.minor) - booking.reversal.won_minor - paid_minor;
                due_minor = (lost.excess_minor + (self.unkept_minor(refund) - held_minor).max(0)).clamp(0, won_minor);
            }
        }
        booking.awaits_staff = booking.undone.is_none() && self.exceeds_limit(lost, due_minor);
        booking.reversal.excess_minor = lost.excess_minor - due_minor;
        booking.holds_order = false;
        booking.post(LedgerAccount::Chargebacks, -won_minor - booking.to_order_minor, self.payment);
        booking.owe(due_minor, self.payment);
    }
}

/// Returns the legs that turn a part of a chargeback from an expense into a reversed sale.
fn unsold_legs(shares: &RefundShares, currency: Currency) -> [Leg; 4] {
    let fee_minor = shares.shipping.amount_minor - shares.shipping.tax_minor;
    let debit = |account, minor| Leg { account, amount: Money::new(minor, currency) };
    [
        debit(LedgerAccount::SalesRevenue, shares.amount_minor() - shares.tax_minor() - fee_minor),
        debit(LedgerAccount::ShippingIncome, fee_minor),
        debit(LedgerAccount::TaxPayable, shares.tax_minor()),
        debit(LedgerAccount::Chargebacks, -shares.amount_minor()),
    ]
}

impl ReversalBooking {
    /// Keeps the `unsold` part of a chargeback out of the expense. `of_refund` are the legs of the whole.
    pub fn reverse_sale(&mut self, order: &Order, unsold: &RefundShares, of_refund: &mut Vec<Leg>) {
        if order.was_shipped() {
            self.legs.extend(unsold_legs(unsold, order.total.currency));
        } else {
            self.legs.append(of_refund);
        }
    }

    /// Debits an account and credits that of the provider.
    fn post(&mut self, account: LedgerAccount, minor: i64, payment: &Payment) {
        let provider = LedgerAccount::ProviderClearing(payment.provider);
        self.legs.extend(ledger::transfer(account, provider, Money::new(minor, payment.currency)));
    }

    /// Lowers the payment's excess by an amount. The shop owes what is beyond it.
    fn owe(&mut self, minor: i64, payment: &Payment) {
        let excess_minor = self.excess_minor - minor;
        (self.excess_minor, self.owed_minor) = (excess_minor.max(0), (-excess_minor).max(0));
        let owed = Money::new(self.owed_minor, payment.currency);
        self.legs.extend(ledger::transfer(LedgerAccount::Chargebacks, LedgerAccount::RefundClearing, owed));
    }

    /// Returns the amount by which the completed refunds of the payment grow.
    pub fn refunded_minor(&self) -> i64 {
        let first_successes = self.settled.iter().filter(|(_, payout)| !payout.bounced);
        self.to_order_minor - self.undone_minor + first_successes.map(|(_, payout)| payout.amount.minor).sum::<i64>()
    }

    /// Returns one posting from its own legs and those of the refunds. Apart from [`Self::reverse_sale`],
    /// a lost dispute is an expense and leaves the sale in the books, with its tax if goods were shipped.
    pub fn posting(&self, of_refunds: &[Leg], was_shipped: bool) -> Vec<Leg> {
        let mut sums = BTreeMap::new();
        let of_refunds = of_refunds.iter().map(|leg| {
            let is_sale = matches!(leg.account, LedgerAccount::SalesRevenue | LedgerAccount::ShippingIncome)
                || (leg.account == LedgerAccount::TaxPayable && was_shipped);
            let is_lost = is_sale && self.reversal.status == ReversalStatus::Lost;
            (if is_lost { LedgerAccount::Chargebacks } else { leg.account }, leg.amount)
        });
        for (account, amount) in self.legs.iter().map(|leg| (leg.account, leg.amount)).chain(of_refunds) {
            *sums.entry((account, amount.currency)).or_insert(0) += amount.minor;
        }
        let sums = sums.into_iter().filter(|(_, minor)| *minor != 0);
        sums.map(|((account, currency), minor)| Leg { account, amount: Money::new(minor, currency) }).collect()
    }
}
