//! The money that a case returns, and the orders that it comes from.
//!
//! An exchange leaves the money of its units in the original order, as [`CaseUnits::carried_minor`].
//! So the value of a replacement is its surcharge plus what each order before it carries.
//!
//! Invariant: each order returns only money that it has received, so no chain of exchanges, claims
//! and returns gives a buyer more than was paid.

use std::sync::Arc;

use serde_json::json;

use super::{
    case::{Aftersale, CaseLine, CaseType},
    request::RefundTerms,
    status::CaseStatus,
};
use crate::{
    document::{CodedRefusal, RefusalCode},
    id::{OrderId, Uid},
    json_text::money_object,
    money::Money,
    order::{CaseHold, CaseUnits, Order, OrderRefund, RefundScope},
    pricing::{allocate, round, share_of_units},
    shop::Rounding,
};

/// The part that one order has in settling a case.
#[derive(Clone, Debug)]
pub struct Payback {
    pub order: Arc<Order>,
    /// The order's hold afterwards.
    pub hold: CaseHold,
    /// `None` if the order refunds nothing.
    pub scope: Option<RefundScope>,
    pub amount_minor: i64,
}

impl Payback {
    /// Returns the refund to the order's payments, without stock.
    pub fn refund(&self, id: Uid) -> Option<OrderRefund> {
        self.order.refund_to_receipts(id, self.scope.as_ref()?).ok()
    }
}

/// Follows a line through the earlier orders. Returns the hold of each exchange, and the position of
/// the line in it.
fn origins(orders: &[Arc<Order>], line_id: u32) -> impl Iterator<Item = (&CaseHold, usize)> {
    origins_from(orders, line_id, None)
}

/// Does the same for the units that a position of a later replacement has taken over.
fn origins_from(
    orders: &[Arc<Order>],
    line_id: u32,
    later: Option<(OrderId, usize)>,
) -> impl Iterator<Item = (&CaseHold, usize)> {
    let splits = Vec::from_iter(later.map(|(replacement, position)| (CaseHold::split_key(replacement), position)));
    orders.windows(2).scan((line_id, splits), |(line_id, splits), pair| {
        // A replacement has the lines of its exchange, in the same order.
        let (own, holds) = ((pair[0].replaces()?.case, *line_id as usize - 1), pair[1].holds());
        let find = |&(key, position): &(Uid, usize)| Some((*holds.iter().find(|hold| hold.case == key)?, position));
        let (hold, position) = splits.iter().chain([&own]).find_map(find)?;
        splits.push((CaseHold::split_key(pair[0].id), own.1));
        *line_id = hold.lines.get(position)?.line_id;
        Some((hold, position))
    })
}

/// Returns a line and those that it replaces, each with its order, the newest first.
pub fn line_history(orders: &[Arc<Order>], line_id: u32) -> impl Iterator<Item = (&Order, u32)> {
    let earlier = origins(orders, line_id).map(|(hold, at)| hold.lines[at].line_id);
    orders.iter().map(Arc::as_ref).zip([line_id].into_iter().chain(earlier))
}

/// Returns the line of the first order whose units a line replaces, or the line itself.
pub(super) fn first_line(orders: &[Arc<Order>], line_id: u32) -> u32 {
    origins(orders, line_id).last().map_or(line_id, |(hold, at)| hold.lines[at].line_id)
}

fn carried(units: CaseUnits, quantity: u32) -> i64 {
    share_of_units(units.carried_minor, quantity.min(units.quantity), units.quantity)
}

/// Returns the entry of a hold that keeps money from adding to the value of a line's other units.
fn set_aside(line_id: u32, carried_minor: i64) -> Option<CaseUnits> {
    (carried_minor > 0).then_some(CaseUnits { line_id, quantity: 0, carried_minor })
}

/// Returns the money that was paid for some units of a line and has not been refunded.
pub(super) fn value_of(orders: &[Arc<Order>], line_id: u32, quantity: u32) -> i64 {
    let earlier: i64 = origins(orders, line_id).map(|(hold, at)| carried(hold.lines[at], quantity)).sum();
    orders[0].value_of_units(line_id, quantity) + earlier
}

impl CaseLine {
    /// Whether the units are worth more than at the last step of their case, because a dispute was won.
    pub fn has_regained_value(&self, orders: &[Arc<Order>]) -> bool {
        orders.iter().any(|order| !order.reversals().is_empty())
            && value_of(orders, self.line_id, self.quantity) > self.value.minor
    }

    /// Sets the present value, and the share of it that an exchange for a lower price returns.
    pub fn restore_lower_price(&mut self, orders: &[Arc<Order>], old_minor: i64, new_minor: i64) {
        if let Some(exchange) = self.exchange.as_mut().filter(|new| new.difference.minor <= 0 && new_minor < old_minor)
        {
            self.value.minor = value_of(orders, self.line_id, self.quantity);
            exchange.difference.minor = -round(self.value.minor, old_minor - new_minor, old_minor, Rounding::HalfEven);
        }
    }

    /// Returns the price of some of the units before any discount, or what was paid for them if that is more.
    pub fn worth(&self, orders: &[Arc<Order>], quantity: u32) -> Money {
        let price_minor = orders.last().map_or(0, |first| first.unit_worth_minor(first_line(orders, self.line_id)));
        let paid_minor = share_of_units(self.value.minor, quantity, self.quantity);
        Money::new(price_minor.saturating_mul(quantity.into()).max(paid_minor), self.value.currency)
    }
}

impl Aftersale {
    /// Returns the hold in which the order keeps the units of the case `id` with their money.
    pub fn carrying_hold(&self, id: Uid, order: &Order) -> CaseHold {
        let exchanged =
            order.cases().into_iter().find(|hold| hold.case == id && !hold.is_open && !hold.lines.is_empty());
        exchanged.cloned().unwrap_or_else(|| {
            let mut hold = CaseHold { is_open: false, ..self.hold(id) };
            for units in &mut hold.lines {
                units.carried_minor = order.value_of_units(units.line_id, units.quantity);
            }
            hold
        })
    }

    /// Returns the holds with which each earlier order carries the money of this exchange's units apart, in
    /// the order in which to set them. Otherwise a lower price would be spread over all units of a hold.
    pub fn split_holds(&self, orders: &[Arc<Order>]) -> Vec<(OrderId, CaseHold)> {
        let replacement = self.replacement_order_id.filter(|_| self.differences().any(|minor| minor < 0));
        let Some(case) = replacement.map(CaseHold::split_key) else { return Vec::new() };
        let mut holds = Vec::new();
        for (depth, order) in orders.iter().skip(1).enumerate() {
            let (mut rest, mut lines) = (None, Vec::new());
            for line in &self.lines {
                let Some((hold, at)) = origins(orders, line.line_id).nth(depth) else { continue };
                let units = &mut rest.get_or_insert_with(|| hold.clone()).lines[at];
                let (quantity, carried_minor) = (line.quantity.min(units.quantity), carried(*units, line.quantity));
                units.quantity -= quantity;
                units.carried_minor -= carried_minor;
                lines.push(CaseUnits { line_id: units.line_id, quantity, carried_minor });
            }
            let split = CaseHold { case, is_open: false, is_shipped: true, lines };
            holds.extend(rest.into_iter().chain([split]).map(|hold| (order.id, hold)));
        }
        holds
    }

    /// Returns the hold after the case `id` has ended without a refund. Restocked units stay in it, and
    /// if the order is paid later, their price does not go to other units.
    pub fn ended_hold(&self, id: Uid, order: &Order) -> CaseHold {
        let mut hold = CaseHold { is_open: false, ..self.hold(id) };
        if self.restocked.is_empty() {
            hold.lines.clear();
        } else if !order.is_paid() {
            hold.lines.extend(self.lines.iter().filter_map(|line| {
                let at = line.line_id as usize - 1;
                let payable = order.bill().map_or(order.lines[at].total.minor, |bill| bill.lines[at].payable_minor);
                set_aside(line.line_id, share_of_units(payable, line.quantity, order.lines[at].quantity))
            }));
        }
        hold
    }

    /// Applies new terms, and calculates the amounts from the present orders.
    ///
    /// # Errors
    /// The terms exceed the value of the units, or do not apply to this case.
    pub fn price(&mut self, id: Uid, terms: RefundTerms, orders: &[Arc<Order>]) -> Result<(), CodedRefusal> {
        if self.kind == CaseType::Exchange && (terms.amount.is_some() || terms.shipping == Some(true)) {
            let detail = "an exchange refunds only a difference in price: send neither amount nor shipping";
            return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"from": self.status})));
        }
        for line in &mut self.lines {
            let was_minor = std::mem::replace(&mut line.value.minor, value_of(orders, line.line_id, line.quantity));
            // A lower price returns a share of the value, so it follows that.
            if let Some(exchange) = line.exchange.as_mut().filter(|exchange| exchange.difference.minor < 0) {
                let minor = round(line.value.minor, -exchange.difference.minor, was_minor.max(1), Rounding::HalfEven);
                exchange.difference.minor = -minor;
            }
        }
        let value = self.value();
        if let Some(amount) =
            terms.amount.filter(|amount| amount.currency != value.currency || amount.minor > value.minor)
        {
            let detail = format!("cannot refund {amount}: {value} is left of these units");
            let details = json!({"left": money_object::value(value)});
            return Err(CodedRefusal::new(RefusalCode::RefundExceedsCaptured, detail, &details));
        }
        self.agreed_amount = terms.amount.or(self.agreed_amount).filter(|amount| amount.minor < value.minor);
        if !self.shipped && self.agreed_amount.is_some() {
            let detail = format!("units that were not shipped are refunded in full, with {value}: send no amount");
            return Err(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"from": self.status})));
        }
        self.shipping = terms.shipping.unwrap_or(self.shipping);
        self.surcharge.minor = self.differences().map(|minor| minor.max(0)).sum();
        self.amount.minor = self.paybacks(id, orders)?.iter().map(|payback| payback.amount_minor).sum();
        Ok(())
    }

    pub(super) fn value(&self) -> Money {
        Money::new(self.lines.iter().map(|line| line.value.minor).sum(), self.amount.currency)
    }

    /// Returns the [`CaseLine::worth`] of all units.
    pub fn worth(&self, orders: &[Arc<Order>]) -> Money {
        let of_lines = self.lines.iter().map(|line| line.worth(orders, line.quantity).minor);
        Money::new(of_lines.fold(0, i64::saturating_add), self.amount.currency)
    }

    /// Whether it is an exchange whose replacement has been shipped, or can be shipped now.
    pub fn is_accepted_exchange(&self) -> bool {
        (self.kind, self.status) == (CaseType::Exchange, CaseStatus::Inspected)
            || self.history.iter().any(|entry| entry.status == CaseStatus::ReplacementShipped)
    }

    fn differences(&self) -> impl Iterator<Item = i64> {
        self.lines.iter().map(|line| line.exchange.as_ref().map_or(0, |exchange| exchange.difference.minor))
    }

    /// Returns the figure to which limits apply. Earlier refunds count, so splitting does not help.
    /// `coupons_minor` is the discount of the coupons that the case gives back.
    pub(super) fn granted_minor(&self, orders: &[Arc<Order>], coupons_minor: i64) -> i64 {
        let own = if self.kind == CaseType::Exchange { self.value() } else { self.given(orders, coupons_minor) };
        own.minor + orders.iter().map(|order| order.refunded_minor()).sum::<i64>()
    }

    /// Returns the amount, with the discount of some coupons, and with the gifts that are said to be missing.
    pub(super) fn given(&self, orders: &[Arc<Order>], coupons_minor: i64) -> Money {
        let gifts = self.missing_gifts(orders).map(|line| line.worth(orders, line.quantity).minor);
        Money::new(gifts.chain([coupons_minor]).fold(self.amount.minor, i64::saturating_add), self.amount.currency)
    }

    /// Returns the shipped gifts of a case in which no goods come back.
    pub(super) fn missing_gifts(&self, orders: &[Arc<Order>]) -> impl Iterator<Item = &CaseLine> {
        self.lines.iter().filter(move |line| self.shipped && !self.kind.needs_goods() && line.is_gift(orders))
    }

    /// Returns the refund of the first order of the purchase with which the case `id` is settled.
    pub fn first_refund(&self, id: Uid, orders: &[Arc<Order>]) -> Option<OrderRefund> {
        self.paybacks(id, orders).ok()?.iter().find(|payback| payback.order.replaces().is_none())?.refund(id)
    }

    /// Returns the money for each line. An exchange pays only for a lower price.
    fn line_amounts(&self) -> Vec<i64> {
        let values: Vec<i64> = self.lines.iter().map(|line| line.value.minor).collect();
        match self.agreed_amount {
            _ if self.kind == CaseType::Exchange => self.differences().map(|minor| -minor.min(0)).collect(),
            Some(amount) => allocate(amount.minor, &values),
            None => values,
        }
    }

    /// Whether the refund undoes the sale of the units. After a compensation, the buyer has them still.
    pub(super) fn refunds_units(&self) -> bool {
        self.kind == CaseType::ReturnRefund || (self.kind != CaseType::Exchange && self.agreed_amount.is_none())
    }

    /// Whether the refund leaves nothing to ship, so that the order has not earned its shipping fee.
    fn cancels(&self, order: &Order) -> bool {
        let unshipped: u64 = order.line_progress().iter().map(|line| u64::from(line.unshipped)).sum();
        let own: u64 = self.lines.iter().map(|line| u64::from(line.quantity)).sum();
        self.refunds_units() && !order.was_shipped() && own == unshipped
    }

    /// A withdrawal refunds standard shipping with the last purchased goods.
    fn scope_of(&self, order: &Order, lines: Vec<(u32, u32, i64)>) -> RefundScope {
        let shipping = self.shipping || self.cancels(order);
        let Some(revocation) = self.revocation.as_ref().filter(|_| !shipping) else {
            return RefundScope::Lines { lines, shipping };
        };

        let is_gift = |line_id: u32| order.bill().is_some_and(|bill| bill.lines[line_id as usize - 1].gift);
        let may_stay = |line_id: u32| is_gift(line_id) || revocation.intangible_line_ids.contains(&line_id);
        let own = |line_id: u32| lines.iter().find(|line| line.0 == line_id).map_or(0, |line| line.1);
        let progress = order.line_progress();
        let takes_rest = (1..).zip(&progress).all(|(id, left)| may_stay(id) || own(id) == left.unshipped + left.kept);
        // A gift or a service that follows alone must not refund the fee again.
        let is_last = takes_rest && lines.iter().any(|line| line.1 > 0 && !may_stay(line.0));
        RefundScope::LinesAndFee { lines, shipping_minor: if is_last { revocation.shipping_minor } else { 0 } }
    }

    /// Returns what each order does to settle the case `id`. The oldest order pays first. An exchange
    /// returns surcharges first, because only the oldest order can withhold money for a gift later.
    ///
    /// # Errors
    /// An order does not have the money or the units.
    pub fn paybacks(&self, id: Uid, orders: &[Arc<Order>]) -> Result<Vec<Payback>, CodedRefusal> {
        let own = self.carrying_hold(id, &orders[0]);
        let places = self.lines.iter().enumerate().map(|(at, line)| {
            let later = self.replacement_order_id.map(|replacement| (replacement, at));
            [(&own, at)].into_iter().chain(origins_from(orders, line.line_id, later))
        });
        let places: Vec<Vec<(&CaseHold, usize)>> = places.map(Iterator::collect).collect();
        // All lines have passed through the same holds.
        let holds = places.first().map(Vec::as_slice).unwrap_or_default().iter().map(|(hold, _)| *hold);
        let (mut owed, mut paybacks) = (self.line_amounts(), Vec::new());
        let mut payers: Vec<_> = orders.iter().zip(holds).enumerate().collect();
        if self.kind != CaseType::Exchange {
            payers.reverse();
        }
        for (depth, (order, hold)) in payers {
            // An order without money left accepts no refund, so its hold keeps the units.
            let takes_units = self.refunds_units() && !order.status().is_cancelled();
            let (mut hold, mut lines) = (hold.clone(), Vec::new());
            for ((line, places), owed) in self.lines.iter().zip(&places).zip(&mut owed) {
                let Some(units) = places.get(depth).map(|(_, at)| &mut hold.lines[*at]) else { continue };
                let (line_id, value) = (units.line_id, carried(*units, line.quantity));
                let minor = value.min(*owed);
                let deducted = if takes_units { value - minor } else { 0 };
                let quantity = if takes_units { line.quantity.min(units.quantity) } else { 0 };
                *owed -= minor;
                units.carried_minor -= minor + deducted;
                units.quantity -= quantity;
                lines.extend((quantity > 0 || minor > 0).then_some((line_id, quantity, minor)));
                hold.lines.extend(set_aside(line_id, deducted));
            }
            if depth == 0 && self.kind != CaseType::Exchange {
                hold.lines.retain(|units| self.refunds_units() && (units.quantity > 0 || units.carried_minor > 0));
            }
            let scope = (!lines.is_empty()).then(|| self.scope_of(order, lines));
            let shares = scope.as_ref().map(|scope| order.refund_shares(scope)).transpose()?;
            let amount_minor = shares.map_or(0, |shares| shares.amount_minor());
            paybacks.push(Payback { order: Arc::clone(order), hold, scope, amount_minor });
        }
        Ok(paybacks)
    }
}
