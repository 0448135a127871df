//! Turns the actions on a placed order into its commands. Some need more than the order to be
//! decided: the rules of the shop, its products, or the tracking of its parcels.

use std::sync::Arc;

use agora_domain::{
    Order, OrderCommand, OrderId,
    address::Address,
    document::{AUDIT_LEVEL, CodedRefusal, RefusalCode},
    fulfilment::Shipment,
    order::{OrderAction, OrderCorrection, Removal, StaffOrderAction},
    pricing::{PlacedGoods, PricedPlace, RuleSet},
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        app_rates::with_answers,
        approvals,
        field_corrections::correct_values,
        gift_cards,
        holds::{check_not_reviewed, hold_for_staff},
        order_steps::{OrderStep, add_step, levels_for, move_order, use_additions},
        receipts::record,
        tax_corrections::correct_tax,
    },
    quote::Supply,
    read::{ParcelMove, ReadView},
};

pub(super) async fn request(checkout: &Checkout<'_>, id: OrderId, action: &OrderAction) -> FlowResult<Decided> {
    let command = match action.clone() {
        OrderAction::Pay(payment) => return Box::pin(record(checkout, id, payment, None, false)).await,
        OrderAction::PayOnDelivery { expected_total } => OrderCommand::PayOnDelivery { expected_total },
        OrderAction::ChangeAddress(address) => return Box::pin(change_address(checkout, id, address)).await,
        OrderAction::PayByCard(card) => return Box::pin(gift_cards::pay(checkout, id, card)).await,
        OrderAction::ProcessDue => due_command(checkout, id)?,
        OrderAction::Staff(StaffOrderAction::Close) if checkout.journal.feature_level() >= AUDIT_LEVEL => {
            let policies = Arc::clone(&checkout.applied_rules()?.policies);
            OrderCommand::CloseAndReduce { policies, levels: levels_for(checkout, id)? }
        }
        OrderAction::Staff(StaffOrderAction::CorrectFields(correction)) => {
            return Box::pin(correct_values(checkout, id, correction)).await;
        }
        OrderAction::Staff(StaffOrderAction::Hold(reason)) => {
            return Box::pin(hold_for_staff(checkout, id, reason)).await;
        }
        OrderAction::Staff(action) => OrderCommand::Staff(action),
        OrderAction::Correct(OrderCorrection::Remove(removal)) => removal_command(checkout, id, removal)?,
        OrderAction::Correct(OrderCorrection::Receive(payment, amount)) => {
            return Box::pin(record(checkout, id, *payment, Some(amount), false)).await;
        }
        OrderAction::Correct(OrderCorrection::ReceiveShared(payment, amount)) => {
            return Box::pin(record(checkout, id, *payment, amount, true)).await;
        }
        OrderAction::Correct(OrderCorrection::Tax { expected_minor, refund_by }) => {
            return Box::pin(correct_tax(checkout, id, expected_minor, refund_by.map(String::from))).await;
        }
        OrderAction::Correct(OrderCorrection::ChangeAddressAtSamePrice(address)) => {
            if let Some(order) = checkout.view()?.order(id)? {
                check_conditions(checkout, &order, &address)?;
            }
            OrderCommand::ChangeAddress { address, keeps_price: true, is_by_buyer: false }
        }
    };
    let decided = move_order(checkout, id, command).await?;
    if matches!(action, OrderAction::Staff(StaffOrderAction::ConfirmRefund { .. })) && !decided.changes.is_empty() {
        approvals::check_order_payout(checkout, id)?;
    }
    Ok(decided)
}

/// Adds the removal of returned units to the transaction of their case.
pub(super) async fn remove(
    checkout: &Checkout<'_>,
    id: OrderId,
    removal: Removal,
    decided: &mut Decided,
) -> FlowResult<OrderStep> {
    Box::pin(add_step(checkout, id, removal_command(checkout, id, Box::new(removal))?, decided)).await
}

fn removal_command(checkout: &Checkout<'_>, id: OrderId, removal: Box<Removal>) -> FlowResult<OrderCommand> {
    let policies = Arc::clone(&checkout.applied_rules()?.policies);
    Ok(OrderCommand::Remove { removal, policies, levels: levels_for(checkout, id)? })
}

async fn change_address(checkout: &Checkout<'_>, id: OrderId, address: Box<Address>) -> FlowResult<Decided> {
    let mut decided = Decided::nothing(Outcome::Order(id), 0);
    // The grant keeps an edit from changing the lines while their price is compared.
    let order = Box::pin(add_step(checkout, id, OrderCommand::Use, &mut decided)).await?.before;
    let mut additions = use_additions(checkout, &order, &mut decided).await?;
    additions.retain(|addition| addition.moves_with(&order));

    let mut keeps_price = costs_the_same(checkout, &order, &additions, &address)?;
    for moved in additions.iter().chain([&order]) {
        keeps_price &= check_conditions(checkout, moved, &address)?;
    }
    let is_by_buyer = checkout.requester.actor.is_buyer();
    if is_by_buyer {
        check_not_moved_alone(checkout, &order, &address)?;
        for moved in additions.iter().chain([&order]).filter(|one| one.address() != Some(&*address)) {
            check_not_reviewed(checkout, moved)?;
        }
        let checked = checkout.applied_rules()?.for_visitors().check_country(&address);
        checked.map_err(|refusal| Halt::Refuse(refusal.into(), 0))?;
        keeps_price &= check_unbilled_parcel(checkout, &order, &address)?;
    }
    let command = OrderCommand::ChangeAddress { address, keeps_price, is_by_buyer };
    Box::pin(add_step(checkout, id, command, &mut decided)).await?;
    Ok(decided)
}

/// Rejects an address that a checkout rule forbids. Returns whether the conditions of the order's promotions
/// and shipping method are true there.
fn check_conditions(checkout: &Checkout<'_>, order: &Order, address: &Address) -> FlowResult<bool> {
    let view = checkout.view()?;
    let rules = checkout.applied_rules()?;
    let verdict = view.judge_move(&rules, order, address, checkout.requester.actor.is_buyer())?;
    verdict.map_err(|refusal| Halt::Refuse(refusal.into(), view.index()))
}

/// The fee of an addition pays for no parcel of its own.
fn check_not_moved_alone(checkout: &Checkout<'_>, order: &Order, address: &Address) -> FlowResult<()> {
    let Some(id) = order.adds_to().filter(|_| order.address() != Some(address)) else { return Ok(()) };
    let view = checkout.view()?;
    if !view.order(id)?.is_some_and(|first| order.moves_with(&first)) {
        return Ok(());
    }

    let detail = format!("these items are shipped with order {}: change the address of that order", id.number());
    let details = json!({"order_no": order.id.number(), "status": order.status().as_str(), "adds_to": id.number()});
    Err(Halt::Refuse(CodedRefusal::new(RefusalCode::InvalidTransition, detail, &details).into(), view.index()))
}

/// Rejects an address to which a parcel without a shipping method cannot go. Returns whether the
/// parcel costs no more there.
fn check_unbilled_parcel(checkout: &Checkout<'_>, order: &Order, address: &Address) -> FlowResult<bool> {
    let (view, rules) = (checkout.view()?, checkout.applied_rules()?);
    match view.unbilled_parcel_move(order, address, rules.pricing.set())? {
        ParcelMove::Harmless => Ok(true),
        ParcelMove::HigherFee => Ok(false),
        ParcelMove::NotDeliverable => {
            let Address { country, region, .. } = address;
            let place = region.as_ref().unwrap_or(country);
            let detail = format!("no shipping method delivers to {place}: give another address");
            let details = json!({"country": country, "region": region});
            Err(Halt::Refuse(CodedRefusal::new(RefusalCode::NotDeliverable, detail, &details).into(), 0))
        }
    }
}

/// Compares the order alone, because its additions can still be cancelled, and the whole parcel.
fn costs_the_same(
    checkout: &Checkout<'_>,
    order: &Order,
    additions: &[Arc<Order>],
    address: &Address,
) -> FlowResult<bool> {
    let (view, shop_rules) = (checkout.view()?, checkout.applied_rules()?);
    // A replacement travels on the shipping fee of the first order, and earns no free shipping itself.
    // Staff may send it anywhere, because that cost is the shop's own.
    let exchange = order.replaces().filter(|_| checkout.requester.actor.is_buyer());
    let originals = exchange.map_or(Ok(Vec::new()), |exchange| view.order_with_originals(exchange.order))?;
    let (bill, kept_minor) =
        originals.last().map_or((order.bill(), order.unshipped_minor()), |first| (first.bill(), 0));
    let lines = Supply::of_view(&view, &shop_rules, |supply| supply.sold_articles(order.purchased()))?;
    let rules = shop_rules.pricing.set();
    let (is_replacement, is_discount_fixed) = (exchange.is_some(), shop_rules.is_set_up);

    let sale = originals.last().map_or(order, Arc::as_ref);
    let priced = sale.priced_place().unwrap_or((rules.trade.country.as_str(), None, ""));
    // Staff may have accepted the present address at the price of another place.
    let present = order.address().map(Address::place);
    let new = address.place();
    let mut tax_facts = Vec::new();
    for place in additions.iter().filter_map(|one| one.priced_place()).chain([priced, new]).chain(present) {
        tax_facts.push((place, view.agreed_tax_facts(rules, sale, Some(place))?));
    }

    let goods = PlacedGoods {
        rules,
        lines: &lines,
        bill,
        kept_minor,
        is_replacement,
        is_discount_fixed,
        tax_facts: &tax_facts,
        now_ms: checkout.now_ms,
    };
    // A threshold that was raised since must not hide that the first order was shipped for free.
    let at_sale = originals.last().map(|first| view.rules_at_sale(first, rules)).transpose()?;
    let agreed = with_agreed_fees(&view, order, rules, new)?;

    let mut parcel_lines = lines.clone();
    for addition in additions {
        let added = Supply::of_view(&view, &shop_rules, |supply| supply.sold_articles(addition.purchased()))?;
        // An addition may have been taxed for another place than the first order.
        let without_fee = PlacedGoods { lines: &added, bill: None, ..goods };
        let mut taxed_for = addition.priced_place().into_iter().chain(present);
        if !taxed_for.any(|old| without_fee.cost_the_same(old, new)) {
            return Ok(false);
        }
        parcel_lines.extend(added);
    }
    let rates_alike = |supply: &Supply<'_>| -> agora_storage::Result<bool> {
        let mut is_alike = supply.rates_alike(order, &parcel_lines, address)?;
        for addition in additions {
            is_alike &= supply.rates_alike(addition, &[], address)?;
        }
        Ok(is_alike)
    };
    if !Supply::of_view(&view, &shop_rules, |supply| with_answers(checkout, supply, rates_alike))?? {
        return Ok(false);
    }

    let parcel_minor = kept_minor + additions.iter().map(|addition| addition.unshipped_minor()).sum::<i64>();
    let parcel = PlacedGoods { rules: &agreed, lines: &parcel_lines, kept_minor: parcel_minor, ..goods };

    Ok([priced].into_iter().chain(present).any(|old| {
        PlacedGoods { rules: &agreed, ..goods }.cost_the_same(old, new)
            && (additions.is_empty() || parcel.cost_the_same(old, new))
            && at_sale.as_ref().is_none_or(|rules| PlacedGoods { rules, ..goods }.cost_the_same(old, new))
    }))
}

/// Returns the present rules with the shipping fees of an order's own time, if these cover a place and
/// the shop still delivers there.
fn with_agreed_fees(view: &ReadView, order: &Order, present: &RuleSet, place: PricedPlace<'_>) -> FlowResult<RuleSet> {
    let agreed = view.rules_at_sale(order, present)?;
    let mut rules = present.clone();
    if agreed.delivers_to(Some(place)) && present.delivers_to(Some(place)) {
        rules.shipping_methods.extend(agreed.shipping_methods);
        rules.shipping_templates.extend(agreed.shipping_templates);
        rules.promotions.extend(agreed.promotions);
    }
    Ok(rules)
}

/// Returns the command for a deadline that has passed. The buyer may still wait for a parcel.
fn due_command(checkout: &Checkout<'_>, id: OrderId) -> FlowResult<OrderCommand> {
    let now_ms = checkout.now_ms;
    let waits = checkout.journal.feature_level() >= AUDIT_LEVEL && waits_for_parcel(checkout, id)?;
    Ok(if waits { OrderCommand::Postpone { now_ms } } else { OrderCommand::ProcessDue { now_ms } })
}

fn waits_for_parcel(checkout: &Checkout<'_>, id: OrderId) -> FlowResult<bool> {
    let view = checkout.view()?;
    let Some(order) = view.order(id)? else { return Ok(false) };
    for id in order.decisive_parcels() {
        let parcel = view.content::<Shipment>(id)?;
        if parcel.is_some_and(|parcel| !parcel.was_delivered() && parcel.tracking.has_not_arrived(checkout.now_ms)) {
            return Ok(true);
        }
    }
    Ok(false)
}
