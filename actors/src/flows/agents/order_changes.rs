//! The one place where the steps of orders reach agents.
//!
//! A transaction can contain several steps of an order, but change a document only once. So this runs
//! after every flow, on the order before and after all its steps. A new order needs nothing: it is
//! paid only if it is free, and is never completed.

use std::sync::Arc;

use agora_domain::{Order, OrderCommand, OrderEvent, order::Part};

use super::{commissions, debts, restocks};
use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::order_steps::{add_step, changed_order},
};

/// Whether a transaction changes an order with agents, a restock or a replacement, or refunds an order
/// that may be an agent's own. Reads no rows.
pub(in crate::flows) fn concern_agents(decided: &Decided) -> bool {
    orders_before(decided).next().is_some()
}

/// The transaction holds its orders, so this never waits.
pub(in crate::flows) async fn book(checkout: &Checkout<'_>, decided: &mut Decided) -> FlowResult<()> {
    let mut orders = Vec::new();
    for before in orders_before(decided) {
        orders.extend(changed_order(before.id, decided)?.map(|(after, _)| (Arc::clone(before), after)));
    }
    let moved = orders.iter().filter(|(before, after)| moves_goods(before, after));
    let moved: Vec<Arc<Order>> = moved.map(|(_, after)| Arc::clone(after)).collect();

    // The exchange of a replacement may leave the order that has the credit unchanged.
    for order in &moved {
        let Some(exchange) = order.replaces() else { continue };
        let first = checkout.view()?.order_with_originals(exchange.order)?.pop();
        let first = first.filter(|first| first.has_credit() && orders.iter().all(|(known, _)| known.id != first.id));
        if let Some(first) = first {
            let held = Box::pin(add_step(checkout, first.id, OrderCommand::Use, decided)).await?;
            orders.push((held.before, held.after));
        }
    }

    for (before, after) in &orders {
        if before.restock_of().is_some() {
            restocks::book(checkout, before, after, decided).await?;
        } else {
            commissions::follow_order(checkout, before, after, &moved, decided).await?;
        }
    }
    Box::pin(debts::set_off(checkout, &orders, decided)).await
}

fn moves_goods(before: &Order, after: &Order) -> bool {
    before.cases() != after.cases() || (after.replaces().is_some() && before.was_shipped() != after.was_shipped())
}

/// Each changed order has exactly one grant with events, that of its first step.
fn orders_before(decided: &Decided) -> impl Iterator<Item = &Arc<Order>> {
    let refunds = |event: &OrderEvent| event.parts().iter().any(|part| matches!(part, Part::Refund(_) | Part::Case(_)));
    let is_marked =
        |order: &Order| order.agents().is_some() || order.restock_of().is_some() || order.replaces().is_some();
    let changed = decided.grants.orders.iter().filter(|grant| !grant.events.is_empty());
    let concerned = changed.filter(move |grant| is_marked(&grant.terms) || grant.events.iter().any(refunds));
    concerned.map(|grant| &grant.terms)
}
