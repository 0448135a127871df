//! Keeps sold gift cards worth what their order has paid for them.
//!
//! A transaction can contain several steps of an order, but change a document only once. So this runs
//! after every flow, on the order before and after all its steps.

use std::{collections::BTreeMap, sync::Arc};

use agora_domain::{
    Entity, Money, Order, OrderCommand, OrderStatus, ShippingDetails,
    automations::{AutomationAction, AutomationRun},
    id::PrefixedId,
    ledger::{LedgerAccount, Leg},
    payments::{GiftCard, GiftCardAction, GiftCardSource, Refund, RefundCause, Reversal},
    pricing::spread,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        documents::{all_written, perform},
        gift_card_money::{CardRevocation, adjust, again_if_spent, check_unspent, create, plan_revocations},
        order_steps::{add_step, agreed_settings, changed_order, orders_changed_in},
    },
};

/// Returns the earlier state of the changed orders that sell cards.
pub(super) fn changed_in(decided: &Decided) -> Vec<Arc<Order>> {
    orders_changed_in(decided).filter(|order| !order.gift_card_lines().is_empty()).cloned().collect()
}

/// Ships the orders of cards that have become ready. Returns whether the transaction changes any that sells cards.
pub(super) async fn ship(checkout: &Checkout<'_>, decided: &mut Decided) -> FlowResult<bool> {
    let orders = changed_in(decided);
    for before in &orders {
        let Some((after, _)) = changed_order(before.id, decided)? else { continue };
        Box::pin(ship_if_ready(checkout, &after, decided)).await?;
    }
    Ok(!orders.is_empty())
}

pub(super) async fn follow(checkout: &Checkout<'_>, decided: &mut Decided) -> FlowResult<()> {
    for before in changed_in(decided) {
        let Some((after, _)) = changed_order(before.id, decided)? else { continue };
        let mut added_minor = 0;
        for &line_id in after.gift_card_lines() {
            if before.gift_card_value_minor(line_id) != after.gift_card_value_minor(line_id) {
                added_minor += Box::pin(follow_line(checkout, &after, line_id, decided)).await?;
            }
        }

        post(checkout, &before, &after, added_minor, decided)?;
    }
    Ok(())
}

/// Returns the amount that the balances of the line's cards gain.
async fn follow_line(checkout: &Checkout<'_>, order: &Order, line_id: u32, decided: &mut Decided) -> FlowResult<i64> {
    let money = |minor: i64| Money::new(minor, order.total.currency);
    let (plan, new_minor) = plan_revocations(checkout, order, line_id)?;
    let is_by_provider = !all_written::<Reversal>(decided)?.is_empty();
    if !is_by_provider {
        check_unspent(checkout, &plan)?;
    }

    let mut added_minor = new_minor;
    for CardRevocation { stored, taken_minor, lost_minor } in plan {
        let action = GiftCardAction::Revoke { revoked_minor: taken_minor + lost_minor, lost_minor };
        perform::<GiftCard>(checkout, stored.id, &action, decided).await?;
        if taken_minor != 0 {
            let adjusted = adjust(checkout, stored.id, money(-taken_minor), String::new(), decided).await;
            adjusted.map_err(|halt| again_if_spent(halt, stored.id))?;
        }
        added_minor -= taken_minor;
    }

    let units = order.lines[line_id as usize - 1].quantity - order.unsold_quantity(line_id);
    let mut values = spread(new_minor, &vec![1; units.max(1) as usize]);
    values.retain(|minor| *minor > 0);
    for minor in values {
        let card = GiftCard::new(GiftCardSource::Sold, money(minor));
        create(checkout, &GiftCard { order_id: Some(order.id), line_id: Some(line_id), ..card }, decided).await?;
    }
    Ok(added_minor)
}

/// The steps have booked the cards as revenue. This takes them out of it, and leaves in the chargebacks only what
/// was spent.
fn post(
    checkout: &Checkout<'_>,
    before: &Order,
    after: &Order,
    added_minor: i64,
    decided: &mut Decided,
) -> FlowResult<()> {
    let mut chargebacks = checkout.view()?.chargebacks(before)?;
    let written = all_written::<Refund>(decided)?.into_iter();
    chargebacks.extend(written.filter(|(_, refund)| refund.cause == RefundCause::Chargeback).map(|(id, _)| id));
    let sold_minor = after.gift_card_sale_minor(&chargebacks) - before.gift_card_sale_minor(&chargebacks);

    for (account, minor) in
        [(LedgerAccount::SalesRevenue, sold_minor), (LedgerAccount::Chargebacks, added_minor - sold_minor)]
    {
        match decided.legs.iter_mut().find(|leg| leg.account == account) {
            Some(leg) => leg.amount.minor += minor,
            None => decided.legs.push(Leg { account, amount: Money::new(minor, after.total.currency) }),
        }
    }
    decided.legs.retain(|leg| leg.amount.minor != 0);
    Ok(())
}

/// Whether an automation may still hold or cancel the order, which a shipment would prevent.
fn awaits_check(checkout: &Checkout<'_>, order: &Order, decided: &Decided) -> FlowResult<bool> {
    let rules = checkout.applied_rules()?;
    let stored = checkout.view()?.automation_runs(order.id)?;
    let runs: BTreeMap<_, _> = stored.into_iter().chain(all_written::<AutomationRun>(decided)?).collect();

    let waiting = runs.values().filter(|run| run.next_at.is_some());
    let automations = waiting.filter_map(|run| rules.automations.get(&run.automation_id.uid()));
    let mut steps = automations.flat_map(|automation| &automation.steps);
    Ok(steps.any(|step| matches!(step.action, AutomationAction::Hold | AutomationAction::Cancel)))
}

/// The codes are all that an order of cards delivers, so it does not wait for staff.
pub(super) async fn ship_if_ready(checkout: &Checkout<'_>, order: &Order, decided: &mut Decided) -> FlowResult<()> {
    if order.status() != OrderStatus::Paid || !order.sells_only_gift_cards() || awaits_check(checkout, order, decided)?
    {
        return Ok(());
    }

    let overtimes = Some(agreed_settings(checkout, order.id)?.overtimes());
    let command = OrderCommand::Ship { details: ShippingDetails::default(), overtimes, closes_plain: true };
    if order.holdings().units().is_empty() && Order::decide(Some(order), &command).is_ok() {
        Box::pin(add_step(checkout, order.id, command, decided)).await?;
    }
    Ok(())
}
