//! The revenue, shipping income and tax that one step of an order books, line by line.
//!
//! Invariant: the sums equal the legs of [`super::Settlement`] and of a reversal in these accounts, once
//! the flow has moved the price of sold gift cards from the revenue to these cards.

use super::{
    parts::Part,
    refund_calculation::charged_shares,
    refund_shares::{LineShare, RefundShares, Share},
    state::Order,
    status::OrderStatus,
};
use crate::pricing::{WHOLE_PPM, round};

#[derive(Debug, Default, PartialEq, Eq)]
pub struct SaleBooking {
    /// What the order charges for, if the step completes its payment.
    pub sold: Option<RefundShares>,
    /// Negative if a won dispute restores the sale or its tax, or if a correction adds tax.
    pub returned: Option<RefundShares>,
    /// The income from gifts that the buyer keeps. It includes the `withheld_minor` of both shares.
    pub withheld: Share,
}

impl SaleBooking {
    /// `is_chargeback` is whether the step adds the refund of a lost dispute. That reverses the sale of
    /// unshipped goods or, before feature level 9, only their tax.
    pub fn of_step(before: &Order, after: &Order, is_chargeback: bool) -> Self {
        let mut booking = Self::with_gift_cards(before, after, is_chargeback);
        for shares in booking.sold.iter_mut().chain(&mut booking.returned) {
            shares.lines.retain(|line| !after.is_gift_card(line.line_id));
        }
        booking
    }

    fn with_gift_cards(before: &Order, after: &Order, is_chargeback: bool) -> Self {
        let part = after.parts_of(before.steps.len() + 1).next();
        let unsold = part.and_then(Part::as_refund).and_then(|refund| after.unsold_by(refund.id));
        if is_chargeback && before.was_shipped() {
            return Self { returned: unsold, ..Self::default() };
        }

        let keeps_revenue = is_chargeback && unsold.is_none();
        let sold = (after.is_paid() && !before.is_paid()).then(|| charged_shares(after));
        let returned = match part {
            Some(Part::RefundUndone(refund)) => {
                let tax = (!before.was_shipped_before(refund.id)).then(|| only_tax(&refund.shares));
                before.unsold_by(refund.id).or(tax).as_ref().map(negated)
            }
            _ if !before.is_paid() => None,
            Some(Part::Refund(refund)) if keeps_revenue => Some(only_tax(&refund.shares)),
            Some(Part::Refund(refund)) => Some(refund.shares.clone()),
            Some(Part::TaxCorrection(_)) => Some(corrected_tax(before, after)),
            Some(Part::KeptDeposit(shares) | Part::Unsold(_, shares)) => Some(shares.as_ref().clone()),
            _ => (after.status().is_cancelled() && !before.status().is_cancelled()).then(|| charged_shares(after)),
        };
        let withheld_in = |shares: Option<&RefundShares>| shares.map_or(0, |shares| shares.withheld_minor);
        let tax_minor = after.withheld_tax_minor() - before.withheld_tax_minor();
        let amount_minor =
            if keeps_revenue { tax_minor } else { withheld_in(returned.as_ref()) - withheld_in(sold.as_ref()) };
        Self { sold, returned, withheld: Share { amount_minor, tax_minor } }
    }
}

/// Returns the tax that a correction takes out of the sale, which is negative if tax was missing.
pub(super) fn corrected_tax(before: &Order, after: &Order) -> RefundShares {
    let corrected = charged_shares(after);
    charged_shares(before).tax_above(corrected.shares().map(|share| share.tax_minor))
}

fn only_tax(shares: &RefundShares) -> RefundShares {
    money_of(shares, |share| Share { amount_minor: share.tax_minor, ..share })
}

fn negated(shares: &RefundShares) -> RefundShares {
    let money = money_of(shares, |share| Share { amount_minor: -share.amount_minor, tax_minor: -share.tax_minor });
    RefundShares { withheld_minor: -shares.withheld_minor, ..money }
}

/// Returns shares without units, each changed in the same way.
fn money_of(shares: &RefundShares, change: fn(Share) -> Share) -> RefundShares {
    let lines = shares.lines.iter().map(|line| LineShare { quantity: 0, share: change(line.share), ..*line });
    RefundShares { lines: lines.collect(), shipping: change(shares.shipping), withheld_minor: 0 }
}

impl Order {
    /// Returns the number of the step that has completed the payment, counted from 1.
    pub fn sale_version(&self) -> Option<usize> {
        let pays = |(step, part): &(u32, Part)| {
            matches!(part, Part::Receipt(_) | Part::PartialReceipt(_) | Part::Reduction(_)).then_some(*step as usize)
        };
        let by_wallet = || Some(self.steps.iter().position(|step| step.status == OrderStatus::Paid)? + 1);
        self.parts.iter().rev().find_map(pays).or_else(by_wallet).filter(|_| self.is_paid())
    }

    /// Returns the discount on some units of a line, without the tax that prices include. Lines are
    /// counted from 0.
    pub fn net_discount_minor(&self, position: usize, quantity: u32) -> i64 {
        let Some((bill, line)) = self.bill().and_then(|bill| Some((bill, bill.lines.get(position)?))) else { return 0 };
        let (rounding, whole) = (bill.settings.rounding, i64::from(WHOLE_PPM));
        let minor = round(line.discount_minor(), quantity.into(), line.quantity.max(1).into(), rounding);
        let included_ppm = if bill.settings.prices_include_tax { i64::from(line.tax_rate_ppm) } else { 0 };
        round(minor, whole, whole + included_ppm, rounding)
    }
}
