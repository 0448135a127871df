//! The part of a lost dispute that reverses the sale, because the buyer never gets its goods.
//!
//! Before the first parcel, that is all of it. Afterwards, unshipped units can still follow. So
//! their share counts only when a refund or the end of the order cancels them.

use std::sync::Arc;

use super::{
    parts::Part,
    payment::OrderRefund,
    refund_shares::{LineShare, RefundShares, Share},
    state::Order,
};
use crate::{id::Uid, pricing::share_of_units};

impl Order {
    /// Returns the part of the sale that a chargeback has reversed. Used from feature level 9.
    pub fn unsold_by(&self, chargeback: Uid) -> Option<RefundShares> {
        let recorded = self.parts.iter().filter_map(|(_, part)| match part {
            Part::Unsold(id, shares) if *id == chargeback => Some(RefundShares::clone(shares)),
            _ => None,
        });
        recorded.reduce(|sum, later| later.lines.into_iter().fold(sum, with_money))
    }

    /// Returns the part of the sale that a chargeback must reverse, as far as it has not done so.
    pub(super) fn missing_unsold(&self, chargeback: &OrderRefund) -> Option<Part> {
        if !self.was_shipped() {
            return self.is_paid().then(|| Part::Unsold(chargeback.id, Arc::new(chargeback.shares.clone())));
        }

        let at = self.first_position_of(chargeback.id)?;
        let then = self.at_part(at);
        let recorded = self.unsold_by(chargeback.id).unwrap_or_default().lines;
        let mut lines = Vec::new();
        for line in &chargeback.shares.lines {
            let charged = then.charged_units(line.line_id, at);
            let units = self.units_cancelled_since(&then, line.line_id).min(charged);
            if units == 0 {
                continue;
            }

            let known = recorded.iter().find(|one| one.line_id == line.line_id).map(|one| one.share);
            let missing =
                |minor: fn(Share) -> i64| share_of_units(minor(line.share), units, charged) - known.map_or(0, minor);
            let share =
                Share { amount_minor: missing(|one| one.amount_minor), tax_minor: missing(|one| one.tax_minor) };
            lines.extend((share != Share::default()).then_some(LineShare { share, ..*line }));
        }

        let shares = RefundShares { lines, ..RefundShares::default() };
        (!shares.lines.is_empty()).then(|| Part::Unsold(chargeback.id, Arc::new(shares)))
    }

    /// Returns the shares of the chargeback that follows a partial win. They fall on the lines as the
    /// first one did, because money that stays on a line without units would never reach the buyer.
    pub(super) fn still_lost(&self, minor: i64) -> Option<RefundShares> {
        let undone = self.parts[self.replaced_position(self.parts.len())?].1.as_refund()?;
        let first = self.parts[self.first_position_of(undone.id)?].1.as_refund()?;

        // Otherwise sold gift cards get their money back first.
        let mut charged = first.shares.lines.iter().map(|line| line.line_id);
        let has_empty_line = charged.clone().any(|id| self.units_left_of(id) == 0);
        if !has_empty_line && charged.any(|id| self.is_gift_card(id)) {
            return None;
        }
        self.refundable().spread_like(&first.shares, minor)
    }

    /// Returns the units of a line that were unshipped in `earlier`, and will never be shipped.
    fn units_cancelled_since(&self, earlier: &Self, line_id: u32) -> u32 {
        let [then, now] = [earlier, self].map(|order| order.line_progress()[line_id as usize - 1]);
        let to_ship = if self.status().is_cancelled() { 0 } else { now.unshipped };
        then.shipped + then.unshipped - now.shipped - to_ship
    }
}

fn with_money(mut sum: RefundShares, line: LineShare) -> RefundShares {
    match sum.lines.binary_search_by_key(&line.line_id, |known| known.line_id) {
        Ok(at) => {
            sum.lines[at].share.amount_minor += line.share.amount_minor;
            sum.lines[at].share.tax_minor += line.share.tax_minor;
        }
        Err(at) => sum.lines.insert(at, line),
    }
    sum
}
