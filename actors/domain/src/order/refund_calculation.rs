//! The calculation of refunds.
//!
//! A refund never prices an order again: it takes a share of what is left of each line.
//!
//! Invariant: however an order is divided into refunds, their units, amounts and taxes add up to
//! exactly those of the order.

use std::collections::BTreeMap;

use serde_json::json;

use super::{
    refund_shares::{LineShare, RefundScope, RefundShares, Share},
    state::Order,
};
use crate::{
    document::{CodedRefusal, RefusalCode},
    id::Uid,
    json_text::money_object,
    money::Money,
    pricing::{allocate, round, share_of_units},
    shop::Rounding,
};

impl Order {
    /// Calculates the next refund, regardless of the order's status.
    pub(crate) fn refund_shares(&self, scope: &RefundScope) -> Result<RefundShares, CodedRefusal> {
        // Without the units, no case could return the money that the original order carries for them.
        if matches!(scope, RefundScope::Units { .. } | RefundScope::Rest)
            && self.replaces().is_some()
            && self.was_shipped()
        {
            let detail = "another order has paid for the goods of this replacement: refund them in an after-sales case";
            return Err(CodedRefusal::new(RefusalCode::NotReturnable, detail, &json!({})));
        }
        self.refundable().shares(scope)
    }

    /// Returns the money that a refund of some units takes from a line, which must exist.
    pub(crate) fn value_of_units(&self, line_id: u32, quantity: u32) -> i64 {
        if !self.is_paid() {
            return 0;
        }
        let left = self.refundable().without_settled(true).lines[position(line_id)];
        share_of_units(left.share.amount_minor, quantity.min(left.quantity), left.quantity)
    }

    /// Returns the largest amount that can be refunded without units.
    pub(super) fn free_minor(&self) -> i64 {
        self.refundable().left_free().minor
    }

    /// Returns what the order charges for after its reductions and refunds, whatever it has received, or
    /// `None` if the sale is undone. A chargeback after the shipment takes the money, but undoes only
    /// the sale of the units that will never follow.
    pub(crate) fn kept_shares(&self, chargebacks: &[Uid]) -> Option<RefundShares> {
        let leaves_sale = |id: Uid| chargebacks.contains(&id) && self.was_shipped_before(id);
        if self.status().is_cancelled() && !self.refunds().any(|refund| leaves_sale(refund.id)) {
            return None;
        }

        let mut kept = charged_shares(self);
        let returns = self.refunds().filter(|refund| !leaves_sale(refund.id));
        for shares in self.kept_deposit().into_iter().chain(returns.map(|refund| &refund.shares)) {
            deduct(&mut kept, shares);
        }

        let after_parcels = self.refunds().filter(|refund| leaves_sale(refund.id));
        let unsold = Vec::from_iter(after_parcels.filter_map(|refund| self.unsold_by(refund.id)));
        for shares in &unsold {
            deduct(&mut kept, shares);
        }
        if !unsold.is_empty() && self.status().is_cancelled() {
            for (line, units) in kept.lines.iter_mut().zip(self.line_progress()) {
                line.quantity -= units.unshipped;
            }
        }
        Some(kept)
    }

    pub(super) fn refundable(&self) -> Refundable<'_> {
        Refundable::after(self, self.refunds().map(|refund| &refund.shares))
    }
}

/// The units and the money of an order that have not been refunded.
#[derive(Debug)]
pub struct Refundable<'a> {
    order: &'a Order,
    /// The refund that would return everything. It has all lines, also those with nothing left.
    rest: RefundShares,
}

impl<'a> Refundable<'a> {
    /// Returns what is left of an order's payments after some refunds.
    pub fn after<'b>(order: &'a Order, refunds: impl IntoIterator<Item = &'b RefundShares>) -> Self {
        let mut rest = paid_shares(order);
        order.kept_deposit().into_iter().for_each(|deposit| deduct(&mut rest, deposit));
        for refund in refunds {
            deduct(&mut rest, refund);
        }
        Self { order, rest }
    }

    /// Returns all that an order charges for, whatever it has received.
    pub(super) fn unpaid(order: &'a Order) -> Self {
        Self { order, rest: charged_shares(order) }
    }

    /// Divides shares into their units with at most `minor` of their money, and the remaining money.
    pub(super) fn divided(&self, shares: RefundShares, minor: i64) -> (RefundShares, Option<RefundShares>) {
        if shares.amount_minor() <= minor {
            return (shares, None);
        }
        let withheld_minor = shares.withheld_minor.max(-minor);
        let first = scaled(&shares, minor + withheld_minor, |whole, part| self.part_of(whole, part).tax_minor);
        let less = |whole: Share, part: Share| Share {
            amount_minor: whole.amount_minor - part.amount_minor,
            tax_minor: whole.tax_minor - part.tax_minor,
        };
        let lines = shares.lines.iter().zip(&first.lines);
        let lines =
            lines.map(|(whole, part)| LineShare { quantity: 0, share: less(whole.share, part.share), ..*whole });
        let rest = RefundShares {
            lines: lines.filter(|line| line.share.amount_minor > 0).collect(),
            shipping: less(shares.shipping, first.shipping),
            withheld_minor: shares.withheld_minor - withheld_minor,
        };
        (RefundShares { withheld_minor, ..first }, Some(rest))
    }

    /// Returns an amount without units. It is spread over what is left, and then over what was
    /// withheld for gifts.
    pub(super) fn written_off(&self, amount: Money) -> RefundShares {
        let gross_minor = amount.minor.min(self.rest.gross_minor());
        // Money that has not arrived buys no gift card.
        let of_cards_minor = gross_minor.min(self.order.for_cards_minor(&self.rest));
        let shares = self.without_units(&self.rest, gross_minor, of_cards_minor);
        RefundShares { withheld_minor: gross_minor - amount.minor, ..shares }
    }

    /// Returns `minor` without units: `of_cards_minor` from the sold gift cards, and the rest from all else.
    fn without_units(&self, whole: &RefundShares, minor: i64, mut of_cards_minor: i64) -> RefundShares {
        let mut goods = whole.clone();
        for line in goods.lines.iter_mut().filter(|line| self.order.is_gift_card(line.line_id)) {
            line.share.amount_minor = 0;
        }

        let mut shares = scaled(&goods, minor - of_cards_minor, |left, part| self.part_of(left, part).tax_minor);
        for (line, left) in shares.lines.iter_mut().zip(&whole.lines) {
            line.quantity = 0;
            if self.order.is_gift_card(line.line_id) {
                line.share.amount_minor = left.share.amount_minor.min(of_cards_minor);
                of_cards_minor -= line.share.amount_minor;
            }
        }
        shares.lines.retain(|line| line.share.amount_minor > 0);
        shares
    }

    /// Returns what is left of lines and shipping, without money that was withheld for gifts.
    pub fn left(&self) -> Money {
        Money::new(self.rest.gross_minor(), self.order.total.currency)
    }

    /// Returns what is left of each line.
    pub(super) fn lines(&self) -> &[LineShare] {
        &self.rest.lines
    }

    /// Whether any line has units or money left.
    pub(super) fn has_goods(&self) -> bool {
        self.rest.lines.iter().any(|line| line.quantity > 0 || line.share.amount_minor > 0)
    }

    pub(super) fn has_shipping(&self) -> bool {
        self.rest.shipping.amount_minor > 0
    }

    /// Returns money without units: an amount of each line and one of shipping, as far as they are left.
    pub(super) fn money_of(&self, line_minor: impl Fn(u32) -> i64, shipping_minor: i64) -> RefundShares {
        let free = self.without_settled(true);
        let part = |left: Share, minor: i64| self.part_of(left, minor.min(left.amount_minor));
        let of_line =
            |line: &LineShare| LineShare { quantity: 0, share: part(line.share, line_minor(line.line_id)), ..*line };
        let lines = free.lines.iter().map(of_line).filter(|line| line.share.amount_minor > 0).collect();
        RefundShares { lines, shipping: part(free.shipping, shipping_minor), withheld_minor: 0 }
    }

    /// Returns how much of `gross_minor` is withheld for the gifts and free units among the `kept` units.
    /// It is negative if more was withheld before.
    pub(super) fn withheld_minor(&self, gross_minor: i64, kept: impl Fn(u32) -> u32 + Copy) -> i64 {
        let withheld_before = -self.rest.withheld_minor;
        (self.order.owed_for_benefits(kept) - withheld_before).min(gross_minor)
    }

    fn left_free(&self) -> Money {
        Money::new(self.without_settled(false).gross_minor(), self.order.total.currency)
    }

    pub(super) fn shares(&self, scope: &RefundScope) -> Result<RefundShares, CodedRefusal> {
        let mut shares = match scope {
            RefundScope::Units { lines, shipping } => self.of_units(lines, *shipping)?,
            RefundScope::Amount(amount) => self.of_amount(*amount, 0)?,
            RefundScope::Rest => self.without_settled(false),
            RefundScope::Lines { lines, shipping } => self.of_lines(lines, *shipping)?,
            RefundScope::LinesAndFee { lines, shipping_minor } => RefundShares {
                shipping: self.money_of(|_| 0, *shipping_minor).shipping,
                ..self.of_lines(lines, false)?
            },
        };
        shares.lines.retain(|line| line.quantity > 0 || line.share.amount_minor > 0);
        if shares == RefundShares::default() {
            let subject = if *scope == RefundScope::Rest { "the order" } else { "the shipping fee" };
            return Err(self.exceeded(format!("nothing of {subject} is left to refund")));
        }
        Ok(shares)
    }

    /// Returns the rest without exchanged units and their money. Money that a case has deducted from
    /// a return belongs to no unit, so it is left out only `for_units`.
    pub(super) fn without_settled(&self, for_units: bool) -> RefundShares {
        let mut rest = self.rest.clone();
        let settled = self.order.holds().into_iter().filter(|hold| !hold.is_open).flat_map(|hold| &hold.lines);
        for units in settled.filter(|units| for_units || units.quantity > 0) {
            let left = &mut rest.lines[position(units.line_id)];
            left.quantity -= units.quantity;
            left.share = self.part_of(left.share, (left.share.amount_minor - units.carried_minor).max(0));
        }
        rest
    }

    /// Returns an amount out of a share, with its part of the tax.
    fn part_of(&self, whole: Share, amount_minor: i64) -> Share {
        // An order without a bill has no tax to round.
        let rounding = self.order.bill().map_or(Rounding::HalfEven, |bill| bill.settings.rounding);
        Share { amount_minor, tax_minor: round(whole.tax_minor, amount_minor, whole.amount_minor.max(1), rounding) }
    }

    fn of_lines(&self, lines: &[(u32, u32, i64)], has_shipping: bool) -> Result<RefundShares, CodedRefusal> {
        let share = |&(line_id, quantity, minor): &(u32, u32, i64)| {
            let left = self.rest.lines.get(position(line_id));
            let left = left.filter(|left| quantity <= left.quantity && (0..=left.share.amount_minor).contains(&minor));
            let left = left.ok_or_else(|| self.exceeded(format!("too little of line {line_id} is left to refund")))?;
            // Whole units return their own tax, so that the credit note has the net price of the invoice.
            let units = (quantity > 0 && self.order.tax().is_some()).then(|| units_of(left, quantity)).transpose()?;
            let whole = units.filter(|units| units.share.amount_minor == minor);
            Ok(whole.unwrap_or_else(|| LineShare { line_id, quantity, share: self.part_of(left.share, minor) }))
        };
        Ok(self.with_gifts(lines.iter().map(share).collect::<Result<_, CodedRefusal>>()?, has_shipping))
    }

    fn of_units(&self, lines: &[(u32, u32)], has_shipping: bool) -> Result<RefundShares, CodedRefusal> {
        let mut quantities = vec![0u32; self.rest.lines.len()];
        for &(line_id, quantity) in lines {
            let sum = quantities.get_mut(position(line_id));
            let sum = sum.ok_or_else(|| CodedRefusal::not_found("line", &line_id.to_string()))?;
            *sum = sum.saturating_add(quantity);
        }
        let free = self.without_settled(true).lines;
        let lines = free.iter().zip(quantities).map(|(left, quantity)| units_of(left, quantity));
        Ok(self.with_gifts(lines.collect::<Result<_, _>>()?, has_shipping))
    }

    /// Returns the refund of some lines, less the gifts and free units that the kept ones do not earn.
    fn with_gifts(&self, lines: Vec<LineShare>, has_shipping: bool) -> RefundShares {
        let shipping = if has_shipping { self.rest.shipping } else { Share::default() };
        let mut shares = RefundShares { lines, shipping, withheld_minor: 0 };
        let mut kept = self.rest.clone();
        deduct(&mut kept, &shares);
        shares.withheld_minor =
            self.withheld_minor(shares.gross_minor(), |line_id| kept.lines[position(line_id)].quantity);
        shares
    }

    /// Goods worth `spared_minor` were paid with other money, so sold gift cards lose theirs before them.
    pub(super) fn of_amount(&self, amount: Money, spared_minor: i64) -> Result<RefundShares, CodedRefusal> {
        let free = self.without_settled(false);
        let left = self.left_free();
        if amount.currency != left.currency || !(1..=left.minor).contains(&amount.minor) {
            return Err(self.exceeded(format!("cannot refund {amount}: {left} is left of the order")));
        }

        // Sold gift cards lose only what the other lines and the fee do not cover.
        let cards_minor = self.order.for_cards_minor(&free);
        let uncovered_minor = amount.minor - (left.minor - cards_minor - spared_minor);
        Ok(self.without_units(&free, amount.minor, uncovered_minor.clamp(0, cards_minor.min(amount.minor))))
    }

    /// Returns an amount in the proportions of `model`, or `None` if its lines have too little.
    pub(super) fn spread_like(&self, model: &RefundShares, minor: i64) -> Option<RefundShares> {
        let whole = i128::from(model.gross_minor().max(1));
        let rounded_up =
            |share: Share| ((i128::from(share.amount_minor) * i128::from(minor) + whole - 1) / whole) as i64;
        let of_line = |id: u32| model.lines.iter().find(|one| one.line_id == id).map_or(0, |one| rounded_up(one.share));
        let of_shipping = rounded_up(model.shipping);

        // A line that loses all its money keeps no cent: the rounding falls on one that has more.
        let rounding_max = model.lines.len() as i64 + 1;
        let mut missing_minor = (minor - self.money_of(of_line, of_shipping).gross_minor()).min(rounding_max);
        let mut evened = |wanted: i64, left: Share| {
            if wanted == 0 || wanted >= left.amount_minor {
                return wanted;
            }
            let evened = (wanted + missing_minor).clamp(0, left.amount_minor);
            missing_minor -= evened - wanted;
            evened
        };
        let free = self.without_settled(true);
        let of_lines = free.lines.iter().map(|line| (line.line_id, evened(of_line(line.line_id), line.share)));
        let of_lines = BTreeMap::from_iter(of_lines);
        let room = self.money_of(|id| of_lines[&id], evened(of_shipping, free.shipping));

        let cards = room.lines.iter().filter(|line| self.order.is_gift_card(line.line_id));
        let of_cards_minor = cards.map(|line| line.share.amount_minor).sum::<i64>().min(minor);
        (room.gross_minor() >= minor).then(|| self.without_units(&room, minor, of_cards_minor))
    }

    fn exceeded(&self, detail: String) -> CodedRefusal {
        let details = json!({"left": money_object::value(self.left_free())});
        CodedRefusal::new(RefusalCode::RefundExceedsCaptured, detail, &details)
    }
}

/// Returns the position of a line, from 0. For the id 0, it is out of range.
fn position(line_id: u32) -> usize {
    (line_id as usize).wrapping_sub(1)
}

/// Returns all units of an order, with the money that was paid for them.
fn paid_shares(order: &Order) -> RefundShares {
    let whole = charged_shares(order);
    if order.is_paid() {
        return whole;
    }
    // A deposit includes no tax, because the sale is booked with the balance.
    let received_minor = order.received_minor().unwrap_or(0);
    let gross_minor = received_minor.min(whole.gross_minor());
    RefundShares { withheld_minor: gross_minor - received_minor, ..scaled(&whole, gross_minor, |_, _| 0) }
}

/// Returns the units and the money of an order, less its reductions.
pub(super) fn charged_shares(order: &Order) -> RefundShares {
    let bill = order.bill();
    let share = |amount_minor, tax_minor| Share { amount_minor, tax_minor };
    let lines = order.lines.iter().zip(1..).map(|(line, line_id)| {
        let billed = bill.and_then(|bill| bill.lines.get(position(line_id)));
        let share = billed.map_or(share(line.total.minor, 0), |line| share(line.payable_minor, line.tax_minor));
        LineShare { line_id, quantity: line.quantity, share }
    });
    let shipping = bill.and_then(|bill| bill.shipping.as_ref()).map(|fee| share(fee.payable_minor, fee.tax_minor));
    let mut whole = RefundShares { lines: lines.collect(), shipping: shipping.unwrap_or_default(), withheld_minor: 0 };
    order.uncharged_shares().for_each(|shares| deduct(&mut whole, shares));
    whole
}

/// Splits an amount in proportion to the shares of `whole`. `tax` returns the tax in a part of one.
fn scaled(whole: &RefundShares, amount_minor: i64, tax: impl Fn(Share, i64) -> i64) -> RefundShares {
    let weights: Vec<i64> = whole.shares().map(|share| share.amount_minor).collect();
    let mut parts = RefundShares { withheld_minor: 0, ..whole.clone() };
    let shares = parts.lines.iter_mut().map(|line| &mut line.share).chain([&mut parts.shipping]);
    for (share, part) in shares.zip(allocate(amount_minor, &weights)) {
        *share = Share { amount_minor: part, tax_minor: tax(*share, part) };
    }
    parts
}

fn units_of(line: &LineShare, quantity: u32) -> Result<LineShare, CodedRefusal> {
    let LineShare { line_id, quantity: left, share } = *line;
    if quantity > left {
        let detail = format!("too many units of line {line_id}: requested {quantity}, left to refund {left}");
        let details = json!({"line_id": line_id, "left": left});
        return Err(CodedRefusal::new(RefusalCode::RefundExceedsCaptured, detail, &details));
    }
    let part = |minor| share_of_units(minor, quantity, left);
    let share = Share { amount_minor: part(share.amount_minor), tax_minor: part(share.tax_minor) };
    Ok(LineShare { line_id, quantity, share })
}

fn deduct(rest: &mut RefundShares, refund: &RefundShares) {
    let subtract = |left: &mut Share, part: Share| {
        left.amount_minor -= part.amount_minor;
        left.tax_minor -= part.tax_minor;
    };
    for line in &refund.lines {
        let left = &mut rest.lines[position(line.line_id)];
        left.quantity -= line.quantity;
        subtract(&mut left.share, line.share);
    }
    subtract(&mut rest.shipping, refund.shipping);
    rest.withheld_minor -= refund.withheld_minor;
}
