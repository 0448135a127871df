//! What an order charges for after its reductions, and what every node checks of them.
//!
//! Invariant: the reductions and the receipts of an order together never exceed its total.

use super::{parts::Part, reduction::Reduction, refund_shares::RefundShares, state::Order, status::OrderStatus};
use crate::{money::Money, pricing::share_of_units};

impl Order {
    /// Returns the reductions, oldest first.
    pub fn reductions(&self) -> impl Iterator<Item = &Reduction> {
        self.parts.iter().filter_map(|(_, part)| part.as_reduction())
    }

    /// Returns the shares of the bill that are no sale: those of reductions and of a tax correction.
    pub(super) fn uncharged_shares(&self) -> impl Iterator<Item = &RefundShares> {
        let tax = self.latest(|part| if let Part::TaxCorrection(tax) = part { Some(tax.as_ref()) } else { None });
        self.reductions().map(|reduction| &reduction.shares).chain(tax)
    }

    /// Returns the total less the reductions.
    pub fn payable(&self) -> Money {
        let reduced_minor: i64 = self.reductions().map(|reduction| reduction.shares.amount_minor()).sum();
        Money::new(self.total.minor - reduced_minor, self.total.currency)
    }

    /// Returns the units of a line, which is counted from 1, that reductions have removed.
    pub fn removed_quantity(&self, line_id: u32) -> u32 {
        let lines = self.reductions().flat_map(|reduction| &reduction.shares.lines);
        lines.filter(|line| line.line_id == line_id).map(|line| line.quantity).sum()
    }

    /// Returns the units of a line that were refunded or removed.
    pub fn unsold_quantity(&self, line_id: u32) -> u32 {
        self.refunded_quantity(line_id) + self.removed_quantity(line_id)
    }

    /// Returns the price after discounts of the purchased goods that are neither cancelled nor in a case.
    pub fn unshipped_minor(&self) -> i64 {
        let lines = self.bill().into_iter().flat_map(|bill| &bill.lines).zip(self.line_progress());
        let purchased = lines.zip(1..).filter(|((line, _), id)| !line.gift && !self.is_gift_card(*id));
        purchased
            .map(|((line, left), _)| {
                share_of_units(line.total_minor - line.discount_minor(), left.free(false), line.quantity)
            })
            .sum()
    }

    /// Returns the deposit that a cancellation after the balance has kept.
    pub(super) fn kept_deposit(&self) -> Option<&RefundShares> {
        self.latest(|part| if let Part::KeptDeposit(shares) = part { Some(shares.as_ref()) } else { None })
    }

    /// Apply calls this, so it must keep accepting exactly the same steps.
    pub(super) fn can_reduce(&self, reduction: &Reduction, to: OrderStatus) -> bool {
        let (Reduction { shares, is_shipped, units, completes_payment }, status) = (reduction, self.status());
        let Some(due) = self.amount_due().filter(|_| self.presale().is_none()) else { return false };
        let has_received = self.received_minor().is_some();
        let released = self.holdings().split_off(units).units();
        self.has_lines_for(shares)
            && (0..=due.minor).contains(&shares.amount_minor())
            && *completes_payment == (has_received && shares.amount_minor() == due.minor)
            && (has_received || !status.awaits_payment())
            && self.check_free(&reduction.lines(), *is_shipped, None).is_ok()
            && released.into_iter().eq(units.iter().map(|&(sku, units)| (sku, units.into())))
            && match to {
                OrderStatus::Paid => *completes_payment,
                OrderStatus::Closed => self.cases().iter().all(|hold| hold.is_shipped || hold.lines.is_empty()),
                _ => to == status || to == OrderStatus::Created,
            }
    }

    /// Apply calls this, so it must keep accepting exactly the same steps.
    pub(super) fn can_keep_deposit(&self, shares: &RefundShares) -> bool {
        self.is_paid()
            && !self.was_shipped()
            && self.kept_deposit().is_none()
            && self.has_lines_for(shares)
            && shares.units().is_empty()
            && (1..=self.refundable_minor()).contains(&shares.amount_minor())
    }
}
