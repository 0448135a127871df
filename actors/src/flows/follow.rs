//! All that follows from the steps of orders, whichever command has caused them.
//!
//! This runs after every flow. A transaction can contain several steps of an order, but change a document only
//! once. So each mechanism compares an order before and after all its steps.

use agora_domain::{Order, OrderId};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        agents, automations, gift_card_sales, holds, order_links,
        order_steps::{changed_order, orders_changed_in},
        take_back,
    },
};

/// Reads no rows, so a new order costs nothing here unless the shop has automations.
pub(super) fn is_needed(checkout: &Checkout<'_>, decided: &Decided) -> FlowResult<bool> {
    Ok(orders_changed_in(decided).next().is_some() || automations::may_start(checkout, decided)?)
}

pub(super) async fn orders(checkout: &Checkout<'_>, decided: &mut Decided) -> FlowResult<()> {
    // First everything that takes goods or money back, so that it is judged together.
    order_links::follow(checkout, |order| order.status().is_cancelled(), decided).await?;
    gift_card_sales::follow(checkout, decided).await?;
    if take_back::is_needed(checkout, decided) {
        Box::pin(take_back::judge(checkout, decided)).await?;
    }

    // Then the holds. Additions follow that of their first order before their own automations start.
    if checkout.applied_rules()?.consumer.withdrawal.is_some() {
        for order in readied_in(decided)? {
            Box::pin(holds::hold_withdrawn(checkout, order, decided)).await?;
        }
    }
    start_runs(checkout, |order| order.adds_to().is_none(), decided).await?;
    order_links::follow(checkout, |order| !order.status().is_cancelled(), decided).await?;
    start_runs(checkout, |order| order.adds_to().is_some(), decided).await?;

    // Then what only an order without a hold does.
    if gift_card_sales::ship(checkout, decided).await? {
        start_runs(checkout, |order| order.sells_only_gift_cards() && order.was_shipped(), decided).await?;
    }
    if agents::order_changes::concern_agents(decided) {
        Box::pin(agents::order_changes::book(checkout, decided)).await?;
    }
    Ok(())
}

async fn start_runs(checkout: &Checkout<'_>, chosen: fn(&Order) -> bool, decided: &mut Decided) -> FlowResult<()> {
    if automations::may_start(checkout, decided)? {
        Box::pin(automations::start(checkout, chosen, decided)).await?;
    }
    Ok(())
}

/// Returns the orders that the transaction makes ready for their shipment, other than by a release.
fn readied_in(decided: &Decided) -> FlowResult<Vec<OrderId>> {
    let mut readied = Vec::new();
    for before in orders_changed_in(decided).filter(|order| !order.status().is_ready()) {
        let after = changed_order(before.id, decided)?;
        readied.extend(after.filter(|(after, _)| after.status().is_ready()).map(|_| before.id));
    }
    Ok(readied)
}
