//! The payments and refunds that an order has recorded, and what every node checks of them.
//!
//! Invariants: the refunds of a receipt never exceed it, those of a line never exceed its units,
//! and each payout is paid once.

use super::{
    parts::Part,
    payment::{OpenAttempt, OrderPayout, OrderRefund, PaidOut, PaymentMethod, PaymentReceipt, ReceiptSource},
    refund_calculation::Refundable,
    refund_shares::RefundShares,
    state::Order,
    status::OrderStatus,
};
use crate::{document::AUDIT_LEVEL, entity::Impossible, id::Uid, money::Money};

impl Order {
    /// Returns the payments whose money the order waits for, oldest first.
    pub fn open_attempts(&self) -> Vec<OpenAttempt> {
        let mut open = Vec::new();
        for (_, part) in &self.parts {
            match part {
                Part::AttemptOpened(attempt) => open.push(*attempt),
                Part::AttemptEnded(payment) => open.retain(|attempt| attempt.payment != *payment),
                Part::Receipt(_) | Part::Replaced { .. } | Part::PaymentMethod(PaymentMethod::CashOnDelivery) => {
                    open.clear()
                }
                Part::PartialReceipt(_) | Part::Reduction(_) => open.clear(),
                _ => {}
            }
        }
        if self.amount_due().is_some() { open } else { Vec::new() }
    }

    /// Returns the payments that the order has taken. A receipt need not come from one.
    pub fn receipt_sources(&self) -> impl Iterator<Item = ReceiptSource> {
        self.parts
            .iter()
            .filter_map(|(_, part)| if let Part::ReceiptSource(source) = part { Some(*source) } else { None })
    }

    pub(super) fn has_taken(&self, payment: Uid) -> bool {
        self.receipt_sources().any(|source| source.payment == payment)
    }

    /// Whether any of its payments has collected no real money.
    pub fn is_test(&self) -> bool {
        self.parts.iter().any(|(_, part)| part.is_test_money())
    }

    pub fn is_test_payment(&self, payment: Uid) -> bool {
        self.has_part(&Part::TestPayment(payment))
    }

    /// Returns the source of the receipt at a position, from 0.
    pub fn source_of(&self, receipt: u32) -> Option<ReceiptSource> {
        self.receipt_sources().find(|source| source.receipt == receipt)
    }

    /// Returns the refunds that are in effect, oldest first.
    pub fn refunds(&self) -> impl Iterator<Item = &OrderRefund> {
        self.parts.iter().filter_map(|(_, part)| part.as_refund()).filter(|refund| !self.is_undone(refund.id))
    }

    pub fn is_undone(&self, refund: Uid) -> bool {
        self.parts.iter().any(|(_, part)| matches!(part, Part::RefundUndone(undone) if undone.id == refund))
    }

    /// Returns the refund that waits for its approval. A reversal can add another one meanwhile.
    pub fn requested_refund(&self) -> Option<Uid> {
        self.undecided_refund().filter(|_| !self.status().is_cancelled())
    }

    /// Returns the requested refund also after a chargeback has ended the order, because that can be undone.
    pub(super) fn undecided_refund(&self) -> Option<Uid> {
        let id = self.latest(|part| if let Part::RefundRequested(id) = part { Some(*id) } else { None })?;
        let mut later = self.parts.iter().rev().take_while(|(_, part)| *part != Part::RefundRequested(id));
        let is_rejected = later.any(|(_, part)| *part == Part::RefundRejected(id));
        let is_decided = is_rejected || self.refunds().any(|refund| refund.id == id);
        (!is_decided).then_some(id)
    }

    /// Returns the sum of [`Self::refunds`].
    pub fn refunded_minor(&self) -> i64 {
        self.refunds().map(OrderRefund::amount_minor).sum()
    }

    pub fn refundable_minor(&self) -> i64 {
        let gone_minor = self.refunded_minor() + self.kept_deposit().map_or(0, RefundShares::amount_minor);
        if self.status().is_cancelled() { 0 } else { self.received_minor().unwrap_or(0) - gone_minor }
    }

    /// Returns the refunded units of a line, which is counted from 1.
    pub fn refunded_quantity(&self, line_id: u32) -> u32 {
        let lines = self.refunds().flat_map(|refund| &refund.shares.lines);
        lines.filter(|line| line.line_id == line_id).map(|line| line.quantity).sum()
    }

    /// Returns the units of a line, which must exist, that have been neither refunded nor removed.
    pub(super) fn units_left_of(&self, line_id: u32) -> u32 {
        self.lines[line_id as usize - 1].quantity - self.unsold_quantity(line_id)
    }

    /// Returns the units of all lines that have been neither refunded nor removed.
    pub(crate) fn units_left(&self) -> u64 {
        self.lines.iter().zip(1..).map(|(line, id)| u64::from(line.quantity - self.unsold_quantity(id))).sum()
    }

    /// Whether it is cancelled, or all its units are refunded or removed. The shop may have kept a fee.
    pub fn is_sale_undone(&self) -> bool {
        self.status().is_cancelled() || self.units_left() == 0
    }

    /// Whether a refund that follows the recorded ones undoes the sale: it returns the last of the
    /// money or, if the order was free, the last of the units.
    pub fn is_ended_by(&self, refund: &OrderRefund) -> bool {
        !self.status().is_cancelled()
            && refund.amount_minor() == self.refundable_minor()
            && (self.payable().minor > 0 || self.has_last_units(refund))
    }

    /// Whether the buyer has nothing for the coupons after a refund that follows the recorded ones. A buyer
    /// who keeps shipped units has used them, even if these units cost nothing.
    pub fn returns_coupons(&self, refund: &OrderRefund, feature_level: u32) -> bool {
        if self.is_ended_by(refund) {
            return !self.keeps_shipped_units(refund);
        }
        // An older leader would give them back once more, with the shipping fee.
        feature_level >= AUDIT_LEVEL
            && self.is_paid()
            && !self.status().is_cancelled()
            && !Refundable::after(self, self.refunds().chain([refund]).map(|one| &one.shares)).has_goods()
    }

    /// Whether all units and their money have been refunded or removed, even if a won dispute has
    /// restored some of that money since.
    pub fn has_returned_all_goods(&self) -> bool {
        let undoings = self.parts.iter().filter(|(_, part)| matches!(part, Part::RefundUndone(_)));
        let mut earlier = undoings.map(|(step, _)| self.clone().at_version(u64::from(*step) - 1));
        !self.refundable().has_goods() || earlier.any(|order| !order.refundable().has_goods())
    }

    /// A refund of a part of a line may be one of its unshipped units, so the shipped ones count as kept.
    fn keeps_shipped_units(&self, refund: &OrderRefund) -> bool {
        let named = refund.lines();
        self.line_progress().iter().zip(1_u32..).any(|(line, id)| {
            let refunded = named.iter().find(|units| units.line_id == id).map_or(0, |units| units.quantity);
            line.kept > 0 && refunded < line.kept + line.unshipped
        })
    }

    fn has_last_units(&self, refund: &OrderRefund) -> bool {
        refund.shares.lines.iter().map(|line| u64::from(line.quantity)).sum::<u64>() == self.units_left()
    }

    /// Whether a cancellation returns the money by a refund. Otherwise it reverses the receipts.
    pub(super) fn needs_refund_document(&self) -> bool {
        self.parts
            .iter()
            .any(|(_, part)| matches!(part, Part::ReceiptSource(_) | Part::Refund(_) | Part::KeptDeposit(_)))
    }

    /// Returns for each receipt, oldest first, the payout that would return all that is left of it.
    pub(super) fn receipts_left(&self) -> Vec<OrderPayout> {
        let left = |((_, PaymentReceipt { method, amount }), receipt)| {
            let payouts = self.refunds().flat_map(|refund| &refund.payouts).filter(|payout| payout.receipt == receipt);
            let minor = amount.minor - payouts.map(|payout| payout.amount.minor).sum::<i64>();
            let payment = self.source_of(receipt).map(|source| source.payment);
            OrderPayout { receipt, payment, method, amount: Money::new(minor, amount.currency) }
        };
        self.receipts().zip(0u32..).map(left).collect()
    }

    /// Returns the payouts that have not reached the buyer, each with its refund and its position.
    pub fn open_payouts(&self) -> Vec<((Uid, u32), OrderPayout)> {
        let mut open = Vec::new();
        for (_, part) in &self.parts {
            match part {
                Part::Refund(refund) => {
                    let payouts = refund.payouts.iter().zip(0..).filter(|(payout, _)| !payout.is_immediate());
                    open.extend(payouts.map(|(payout, position)| ((refund.id, position), *payout)));
                }
                Part::PaidOut(paid) => open.retain(|(key, _)| *key != (paid.refund, paid.payout)),
                _ => {}
            }
        }
        open
    }

    /// Returns the payout that a confirmation is for, unless it has been paid already.
    pub(super) fn open_payout(&self, paid: PaidOut) -> Option<OrderPayout> {
        self.open_payouts().into_iter().find_map(|(key, payout)| (key == (paid.refund, paid.payout)).then_some(payout))
    }

    /// Checks that a step returns no money twice, and all of it if the step undoes the sale.
    pub(super) fn check_refunds(&self, to: OrderStatus, parts: &[Part]) -> Result<(), Impossible> {
        let ends_sale = to.is_cancelled() && !self.status().is_cancelled();
        let is_possible = match parts {
            [Part::Refund(refund)] | [Part::Refund(refund), Part::Withdrawn(_) | Part::Unsold(..)] => {
                self.has_money_for(refund)
                    && self.has_lines_for(&refund.shares)
                    && ends_sale == self.is_ended_by(refund)
            }
            [Part::PaidOut(paid)] => self.open_payout(*paid).is_some() && !ends_sale,
            [Part::RefundUndone(undone)] => {
                self.undoing(undone.id).is_some_and(|step| step.status() == to && step.parts() == parts)
            }
            [Part::DepositForfeited] => !self.was_shipped(),
            _ if parts
                .iter()
                .any(|part| matches!(part, Part::Refund(_) | Part::RefundUndone(_) | Part::PaidOut(_))) =>
            {
                false
            }
            _ => !(ends_sale && (self.was_shipped() || self.needs_refund_document())),
        };
        if is_possible {
            return Ok(());
        }
        let (id, left) = (self.id, self.refundable_minor());
        Err(Impossible::because(format!("{id} became {} by {parts:?} with {left} left to refund", to.as_str())))
    }

    fn has_money_for(&self, refund: &OrderRefund) -> bool {
        let left = self.receipts_left();
        let is_covered = |payout: &OrderPayout| {
            left.get(payout.receipt as usize).is_some_and(|left| {
                (left.payment, left.amount.currency) == (payout.payment, payout.amount.currency)
                    && (1..=left.amount.minor).contains(&payout.amount.minor)
            })
        };
        self.refunds().all(|earlier| earlier.id != refund.id)
            && refund.payouts.is_sorted_by(|first, next| first.receipt > next.receipt)
            && refund.payouts.iter().all(is_covered)
            && refund.payouts.iter().map(|payout| payout.amount.minor).sum::<i64>() == refund.amount_minor()
            && refund.amount_minor() <= self.refundable_minor()
    }

    pub(super) fn has_lines_for(&self, shares: &RefundShares) -> bool {
        let left = |id: u32| Some(self.lines.get(id.checked_sub(1)? as usize)?.quantity - self.unsold_quantity(id));
        let lines = &shares.lines;
        lines.is_sorted_by(|first, next| first.line_id < next.line_id)
            && lines.iter().all(|line| left(line.line_id).is_some_and(|left| line.quantity <= left))
    }
}
