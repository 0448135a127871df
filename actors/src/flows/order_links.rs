//! Keeps additions in step with their first order: its address, its holds and its cancellation.

use std::sync::Arc;

use agora_domain::{
    Entity, Order, OrderCommand,
    order::{AdditionStep, HoldReason},
};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        holds,
        order_steps::{add_step, changed_order, orders_changed_in, use_additions},
    },
};

/// Follows the changed orders that are `chosen` after their steps.
pub(super) async fn follow(
    checkout: &Checkout<'_>,
    chosen: fn(&Order) -> bool,
    decided: &mut Decided,
) -> FlowResult<()> {
    let is_linked = |order: &&Arc<Order>| order.adds_to().is_some() || order.additions().next().is_some();
    let linked: Vec<Arc<Order>> = orders_changed_in(decided).filter(is_linked).cloned().collect();
    for before in linked {
        if let Some((after, _)) = changed_order(before.id, decided)?.filter(|(after, _)| chosen(after)) {
            Box::pin(follow_order(checkout, &before, &after, decided)).await?;
        }
    }
    Ok(())
}

async fn follow_order(checkout: &Checkout<'_>, before: &Order, after: &Order, decided: &mut Decided) -> FlowResult<()> {
    let is_by_buyer = checkout.requester.actor.is_buyer();
    for addition in use_additions(checkout, before, decided).await? {
        match addition.step_to_follow(before, after, is_by_buyer) {
            Some(AdditionStep::Command(command)) => add_if_allowed(checkout, &addition, command, decided).await?,
            Some(AdditionStep::Hold) => {
                holds::open(checkout, addition.id, HoldReason::FirstOrder, None, decided).await?;
            }
            None => {}
        }
    }

    let becomes_ready = !before.status().is_ready() && after.status().is_ready();
    let Some(first) = after.adds_to().filter(|_| becomes_ready) else { return Ok(()) };
    let first = Box::pin(add_step(checkout, first, OrderCommand::Use, decided)).await?.after;
    let has_missed_parcel = first.status().is_shipped();
    // An addition follows neither a hold nor a new address while it is expired.
    let has_other_address = after.address() != first.address();
    if first.stops_additions() || has_missed_parcel || has_other_address {
        holds::open(checkout, after.id, HoldReason::FirstOrder, None, decided).await?;
    }
    Ok(())
}

/// An addition that has left or ended must not block the first order.
async fn add_if_allowed(
    checkout: &Checkout<'_>,
    addition: &Order,
    command: OrderCommand,
    decided: &mut Decided,
) -> FlowResult<()> {
    let is_waiting = addition.status().holds_stock() && !addition.was_shipped();
    let must_move = is_waiting && matches!(command, OrderCommand::ChangeAddress { .. });
    if must_move || Order::decide(Some(addition), &command).is_ok() {
        Box::pin(add_step(checkout, addition.id, command, decided)).await?;
    }
    Ok(())
}
