//! Keeps additions in step with their first order: its address, its holds and its cancellation.
//!
//! Requests, payments and disputes all cause such changes, so this runs after every flow.

use std::sync::Arc;

use agora_domain::{Entity, Order, OrderCommand, OrderStatus, order::StaffOrderAction};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::order_steps::{add_step, changed_order, use_additions},
};

/// Returns the earlier state of the linked orders that a transaction changes. Reads no rows.
pub(super) fn changed_in(decided: &Decided) -> impl Iterator<Item = &Arc<Order>> {
    let changed = decided.grants.orders.iter().filter(|grant| !grant.events.is_empty());
    changed.map(|grant| &grant.terms).filter(|order| order.adds_to().is_some() || order.additions().next().is_some())
}

pub(super) async fn follow(checkout: &Checkout<'_>, decided: &mut Decided) -> FlowResult<()> {
    let is_by_buyer = checkout.requester.actor.is_buyer();
    let linked: Vec<Arc<Order>> = changed_in(decided).cloned().collect();
    for before in linked {
        let Some((after, _)) = changed_order(before.id, decided)? else { continue };
        for addition in use_additions(checkout, &before, decided).await? {
            if let Some(command) = addition.command_to_follow(&before, &after, is_by_buyer) {
                add_if_allowed(checkout, &addition, command, decided).await?;
            }
        }

        let was_ready = OrderStatus::TO_SHIP.contains(&before.status()) || before.status() == OrderStatus::OnHold;
        let becomes_ready = !was_ready && OrderStatus::TO_SHIP.contains(&after.status());
        let Some(first) = after.adds_to().filter(|_| becomes_ready) else { continue };
        let first = Box::pin(add_step(checkout, first, OrderCommand::Use, decided)).await?.after;
        let has_missed_parcel = first.status().is_shipped();
        // An addition does not follow a new address while it is expired.
        let has_other_address = after.address() != first.address();
        if first.stops_additions() || has_missed_parcel || has_other_address {
            add_if_allowed(checkout, &after, OrderCommand::Staff(StaffOrderAction::Hold(None)), decided).await?;
        }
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
