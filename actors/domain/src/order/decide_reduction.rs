//! The rules by which an order that is not paid in full charges for less: units are removed before
//! their shipment, come back without having been paid, or the order is closed without its cash.
//!
//! No money moves, unless more has arrived than the rest costs. That difference becomes a refund.

use std::sync::Arc;

use super::{
    command::{OrderRefusal, Removal},
    decide_case::check_not_replacement,
    decide_refund::refund_of_shares,
    decision::{OrderDecision, not_allowed},
    event::OrderEvent,
    parts::Part,
    reduction::Reduction,
    refund_calculation::Refundable,
    refund_shares::{RefundScope, RefundShares},
    state::Order,
    status::{Cause, OrderStatus},
};
use crate::{buyers::CustomerLevels, document::CodedRefusal, entity::At, id::Uid, money::Money, stock::SkuPolicies};

/// Maximum number of removals of unshipped units. Returns are limited by the number of cases.
const REMOVALS_MAX: usize = 50;

/// The rules of the shop that a reduction needs.
pub(super) struct ReductionContext<'a> {
    pub(super) policies: &'a SkuPolicies,
    pub(super) levels: &'a CustomerLevels,
    pub(super) refund_id: Option<Uid>,
}

pub(super) fn remove(order: &Order, removal: &Removal, context: &ReductionContext<'_>) -> OrderDecision {
    check_reducible(order)?;
    if !removal.is_shipped && order.reductions().count() >= REMOVALS_MAX {
        return Err(CodedRefusal::limit("the removals from the order", REMOVALS_MAX).into());
    }
    let is_last = removal.lines.iter().map(|line| u64::from(line.quantity)).sum::<u64>() == order.units_left();
    order.check_free(&removal.lines, removal.is_shipped, None)?;
    if is_last && !order.was_shipped() {
        return Err(not_allowed(order, "would have no units left: cancel it instead"));
    }
    // A buyer who keeps nothing owes no shipping fee.
    let removal = Removal { shipping: removal.shipping || is_last, ..removal.clone() };
    let closes = is_last && order.can_become(OrderStatus::Closed);

    let shares = removed_shares(order, &removal)?;
    // After a shipment, the order could not be cancelled instead.
    if !order.was_shipped() && order.buys_cards_with_cards_without(&shares) {
        return Err(not_allowed(order, "would pay gift cards with a gift card: remove those too, or cancel it"));
    }
    reduce(order, shares, &removal, closes, context)
}

/// Closes a shipped order whose remaining cash will not arrive. It no longer charges for unshipped
/// units. If a part of the money has arrived, that part becomes the whole sale.
pub(super) fn close_unpaid(order: &Order, context: &ReductionContext<'_>) -> OrderDecision {
    let unshipped = Removal { lines: order.unshipped_lines(), ..Removal::default() };
    let (mut events, mut order) = (Vec::new(), order.clone());
    if !unshipped.lines.is_empty() {
        let shares = removed_shares(&order, &unshipped)?;
        let owes_rest = order.received_minor().is_some() && shares.amount_minor() < due_minor(&order);
        events = reduce(&order, shares, &unshipped, !owes_rest, context)?;
        if !owes_rest {
            return Ok(events);
        }
        order = advanced(&order, &events)?;
    }
    if order.received_minor().is_none() {
        return Ok(vec![OrderEvent::step(order.status(), OrderStatus::Closed, Cause::Request, String::new(), vec![])]);
    }
    let shares = Refundable::unpaid(&order).written_off(Money::new(due_minor(&order), order.total.currency));
    events.extend(reduce(&order, shares, &Removal::default(), true, context)?);
    Ok(events)
}

fn check_reducible(order: &Order) -> Result<(), OrderRefusal> {
    check_not_replacement(order)?;
    let reason = match order.status() {
        status if status.is_cancelled() => "has nothing left to remove",
        _ if order.is_paid() => "its money has arrived: refund the units instead",
        status if status.awaits_payment() && order.received_minor().is_none() => "can still be edited: use lines:edit",
        _ if order.presale().is_some() => "is a presale: cancel it, or refund the units after its balance",
        _ => return Ok(()),
    };
    Err(not_allowed(order, reason))
}

fn removed_shares(order: &Order, removal: &Removal) -> Result<RefundShares, CodedRefusal> {
    let lines = removal.lines.iter().map(|line| (line.line_id, line.quantity)).collect();
    Refundable::unpaid(order).shares(&RefundScope::Units { lines, shipping: removal.shipping })
}

fn due_minor(order: &Order) -> i64 {
    order.amount_due().map_or(0, |due| due.minor)
}

fn reduce(
    order: &Order,
    shares: RefundShares,
    removal: &Removal,
    closes: bool,
    context: &ReductionContext<'_>,
) -> OrderDecision {
    use OrderStatus::{Closed, Confirmed, Created, Paid, Paying};
    let (from, due_minor) = (order.status(), due_minor(order));
    let (shares, overpaid) = Refundable::unpaid(order).divided(shares, due_minor);
    let completes_payment = order.received_minor().is_some() && shares.amount_minor() == due_minor;
    let is_shipped = removal.is_shipped;
    let releases = !is_shipped && !removal.lines.is_empty();
    let units = if releases { order.unshipped_stock_of(&removal.lines, context.policies)? } else { Vec::new() };
    let removed_minor = shares.amount_minor() - order.for_cards_minor(&shares);
    let paid = Money::new(order.payable_for_goods().minor - removed_minor, order.total.currency);
    let growth = Some(context.levels.growth_of(paid)).filter(|points| completes_payment && *points > 0);
    let reduction = Part::Reduction(Arc::new(Reduction { shares, is_shipped, units, completes_payment }));
    let to = match from {
        _ if closes => Closed,
        Created | Paying | Confirmed if completes_payment => Paid,
        // The open attempts are for another amount.
        Paying => Created,
        _ => from,
    };
    let parts = [reduction].into_iter().chain(growth.map(Part::Growth)).collect();
    let mut events = vec![OrderEvent::step(from, to, Cause::Request, removal.reason.clone(), parts)];
    if let Some(shares) = overpaid {
        let id = context.refund_id.ok_or(OrderRefusal::NeedsRefundId)?;
        events.extend(refund_of_shares(&advanced(order, &events)?, id, shares, &removal.reason)?);
    }
    Ok(events)
}

/// Returns the order after the first steps of a decision.
pub(super) fn advanced(order: &Order, events: &[OrderEvent]) -> Result<Order, OrderRefusal> {
    let mut after = order.clone();
    let advancing = events.iter().try_for_each(|event| after.advance(event, At::default()));
    advancing.map_err(|error| not_allowed(order, &format!("cannot take this step: {error}")))?;
    Ok(after)
}
