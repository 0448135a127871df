//! Flows for the steps of a placed order. The order decides the step, and [`super::order_effects`]
//! adds what follows from it.

use std::sync::Arc;

use agora_apply::schema;
use agora_domain::{
    At, Change, Entity, Order, OrderCommand, OrderEvent, OrderId, OrderStatus, SELLING_LEVEL, ShippingDetails,
    buyers::CustomerLevels,
    document::{AUDIT_LEVEL, TERMS_LEVEL},
    order::{Cause, OrderRefusal, Part, PaymentMethod, PaymentRequest},
    payments::Refund,
    shop::CheckoutSettings,
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt, granted},
    flows::{
        document_grants::failed,
        documents::create,
        gift_card_money::{check_unspent, plan_revocations},
        order_effects::{StepEffects, end_attempts},
        order_revival::lock_if_expired,
        shipping_reports::{concerns_wechat, report_step},
        unpaid::{payment_case, would_exceed_share},
    },
    grant::numbers_of,
    refusals,
};

/// An order before and after a command. Both are equal if the command changes nothing.
pub(super) struct OrderStep {
    pub(super) before: Arc<Order>,
    pub(super) after: Arc<Order>,
    /// Codes of the redeemed coupons that the buyer can use again.
    pub(super) coupons_returned: Vec<String>,
}

pub(super) async fn pay(checkout: &Checkout<'_>, order: OrderId, payment: PaymentRequest) -> FlowResult<Decided> {
    let levels = levels_for(checkout, order)?;
    move_order(checkout, order, OrderCommand::Pay { payment, now_ms: checkout.now_ms, levels }).await
}

/// Returns the levels by which the payment of an order earns growth points, with the rate of its placement.
pub(super) fn levels_for(checkout: &Checkout<'_>, order: OrderId) -> FlowResult<CustomerLevels> {
    let rules = checkout.applied_rules()?;
    if rules.levels.is_empty() {
        return Ok(CustomerLevels::default());
    }

    // A unit of another currency may be worth far less. The currency of an order never changes.
    let is_in_shop_currency = |order: &Order| order.total.currency == rules.pricing.set().currency;
    let stored: Option<Order> = schema::load(checkout.rows.as_ref(), order.0.0)?;
    let Some(order) = stored.filter(is_in_shop_currency) else { return Ok(CustomerLevels::default()) };

    let has_changed = rules.levels_index > order.steps[0].index;
    let agreed: Option<CustomerLevels> = if has_changed { checkout.view()?.earlier_settings(&order)? } else { None };
    Ok(agreed.filter(|levels| !levels.is_empty()).unwrap_or_else(|| rules.levels.clone()))
}

/// Returns the settings under which an order was placed, which decide its deadlines.
pub(super) fn agreed_settings(checkout: &Checkout<'_>, order: OrderId) -> FlowResult<CheckoutSettings> {
    let view = checkout.view()?;
    let rules = checkout.applied_rules()?;
    let earlier = view.order(order)?.map_or(Ok(None), |order| view.earlier_settings::<CheckoutSettings>(&order))?;
    Ok(earlier.unwrap_or_else(|| rules.checkout.clone()))
}

pub(super) async fn ship(checkout: &Checkout<'_>, order: OrderId, details: ShippingDetails) -> FlowResult<Decided> {
    let settings = agreed_settings(checkout, order)?;
    let closes_plain = settings.finish_overtime.is_some();
    let overtimes = (checkout.journal.feature_level() >= SELLING_LEVEL).then(|| settings.overtimes());
    move_order(checkout, order, OrderCommand::Ship { details, overtimes, closes_plain }).await
}

/// Decides one step of an order, together with all its effects.
pub(super) async fn move_order(checkout: &Checkout<'_>, id: OrderId, command: OrderCommand) -> FlowResult<Decided> {
    let mut decided = Decided::nothing(Outcome::Order(id), 0);
    if let OrderCommand::Pay { payment, .. } | OrderCommand::Receive { payment, .. } = &command
        && payment.method.is_like_transfer()
    {
        super::rule_checks::check_own_method(checkout, payment.method)?;
        Box::pin(lock_if_expired(checkout, id, &mut decided)).await?;
    }
    let cancellation = command.cancellation_reason().map(str::to_owned);
    add_step(checkout, id, command, &mut decided).await?;
    if let Some(reason) = cancellation.filter(|_| decided.changes.is_empty())
        && checkout.journal.feature_level() >= AUDIT_LEVEL
    {
        Box::pin(add_step(checkout, id, OrderCommand::EndRevival { reason }, &mut decided)).await?;
    }
    Ok(decided)
}

/// Returns the additions of an order, and keeps other requests from changing them.
pub(super) async fn use_additions(
    checkout: &Checkout<'_>,
    first: &Order,
    decided: &mut Decided,
) -> FlowResult<Vec<Arc<Order>>> {
    let ids: Vec<OrderId> = first.additions().collect();
    let mut additions = Vec::new();
    for id in ids {
        additions.push(Box::pin(add_step(checkout, id, OrderCommand::Use, decided)).await?.after);
    }
    Ok(additions)
}

/// Adds a step and its effects to a transaction, and waits for the order only if that holds no
/// grants yet. The caller changes the payment or refund that the command names.
pub(super) async fn add_step(
    checkout: &Checkout<'_>,
    id: OrderId,
    command: OrderCommand,
    decided: &mut Decided,
) -> FlowResult<OrderStep> {
    let (chosen, named) = match &command {
        // Money that staff have received counts whatever the shop offers by now.
        OrderCommand::Pay { payment, .. } => (Some(payment.method).filter(|method| !method.is_manual()), None),
        OrderCommand::PayOnDelivery { .. } => (Some(PaymentMethod::CashOnDelivery), None),
        OrderCommand::OpenAttempt { request, .. } => (Some(request.method), None),
        OrderCommand::EndAttempt { payment } => (None, Some(*payment)),
        OrderCommand::Capture { captured, .. } => (None, Some(captured.payment)),
        OrderCommand::Refund { request, .. } => (None, Some(request.id)),
        OrderCommand::Reverse { refund, .. } => (None, Some(*refund)),
        OrderCommand::Cancel { .. }
        | OrderCommand::Expire { .. }
        | OrderCommand::Ship { .. }
        | OrderCommand::ConfirmReceipt
        | OrderCommand::Edit { .. }
        | OrderCommand::ChangeAddress { .. }
        | OrderCommand::ProcessDue { .. }
        | OrderCommand::Staff(_)
        | OrderCommand::UndoRefund { .. }
        | OrderCommand::MarkReversal { .. }
        | OrderCommand::AwaitTransit { .. }
        | OrderCommand::AwaitTransfer { .. }
        | OrderCommand::Extend(_)
        | OrderCommand::CorrectTax(_)
        | OrderCommand::EndRevival { .. }
        | OrderCommand::RejectRefund { .. }
        | OrderCommand::PayOut(_)
        | OrderCommand::Use
        | OrderCommand::SendParcel(_)
        | OrderCommand::DeliverParcel { .. }
        | OrderCommand::SetCase(_)
        | OrderCommand::CancelReplacement { .. }
        | OrderCommand::Receive { .. }
        | OrderCommand::Remove { .. }
        | OrderCommand::CloseAndReduce { .. }
        | OrderCommand::Postpone { .. }
        | OrderCommand::PayByCard { .. }
        | OrderCommand::Hold { .. }
        | OrderCommand::EndHold(_)
        | OrderCommand::MarkShortfall(_)
        | OrderCommand::WithRefundId(..) => (None, None),
    };
    // A lost dispute books the postings of these commands as its own expense.
    let may_be_chargeback = matches!(command, OrderCommand::Reverse { .. } | OrderCommand::PayOut(_));
    let is_by_provider = matches!(command, OrderCommand::Reverse { .. } | OrderCommand::UndoRefund { .. });
    let (before, mut events) = decide_step(checkout, id, command, decided).await?;
    add_transfer_grace(checkout, &before, &mut events)?;
    if checkout.journal.feature_level() < TERMS_LEVEL {
        check_not_closed_unshipped(&before, &events)?;
    } else if !may_be_chargeback {
        // The mark that ends a provider's report adds what its other steps have left out.
        let reads_refunds = !is_by_provider && !before.reversals().is_empty();
        let chargebacks = if reads_refunds { checkout.view()?.chargebacks(&before)? } else { Vec::new() };
        events = before.with_added_steps(events, &chargebacks);
    }
    let mut step = OrderStep { after: Arc::clone(&before), before, coupons_returned: Vec::new() };
    for event in events {
        let before = Arc::clone(&step.after);
        chosen.map_or(Ok(()), |method| check_offered(checkout, &before, method))?;
        advance(&mut step.after, &event)?;
        let after = step.after.as_ref();
        decided.changes.push(Change::Order(id, event.clone()));
        step.coupons_returned.extend(StepEffects { checkout, order: &before, decided }.add(&event, after).await?);
        end_attempts(checkout, &before, Some(after), named, decided).await?;
        if let Some(refund) = after.refunds().nth(before.refunds().count()).filter(|refund| Some(refund.id) != named) {
            let reason = after.steps.last().map_or("", |step| &step.note);
            let coupons = step.coupons_returned.clone();
            let mut document = Box::new(Refund::of_cancellation(after, refund, reason, coupons, checkout.now_ms));
            if checkout.journal.feature_level() >= AUDIT_LEVEL {
                document.round_payouts(refund.id, after);
            }
            Box::pin(create(checkout, refund.id, document.as_ref(), decided)).await?;
        }
    }
    for &line_id in step.after.gift_card_lines().iter().filter(|_| !is_by_provider) {
        // Callers that have another way, such as a statutory withdrawal, need this refusal from the step.
        if step.after.gift_card_value_minor(line_id) < step.before.gift_card_value_minor(line_id) {
            check_unspent(checkout, &plan_revocations(checkout, &step.after, line_id)?.0)?;
        }
    }
    if concerns_wechat(&step.before, &step.after) {
        Box::pin(report_step(checkout, &step.after, decided)).await?;
    }
    Ok(step)
}

/// Gives the transfer of a balance time to arrive if the deposit was transferred too. Such a buyer gets the
/// bank details without opening a payment. Older nodes would compute another deadline.
fn add_transfer_grace(checkout: &Checkout<'_>, order: &Order, events: &mut Vec<OrderEvent>) -> FlowResult<()> {
    let [OrderEvent::Stepped { from, to: OrderStatus::AwaitingBalance, parts, .. }] = events.as_slice() else {
        return Ok(());
    };

    let method = Part::receipt_in(parts).map(|receipt| receipt.method).or(order.payment_method());
    let is_in_time = order.presale().is_some_and(|presale| checkout.now_ms < presale.balance_until_ms);
    let opens_balance = *from != OrderStatus::AwaitingBalance && is_in_time;
    let expects_transfer = opens_balance && method.is_some_and(PaymentMethod::is_like_transfer);
    if expects_transfer && checkout.journal.feature_level() >= TERMS_LEVEL {
        let status = OrderStatus::AwaitingBalance;
        let parts = vec![Part::TransferGrace(agreed_settings(checkout, order.id)?.bank_transfer_overtime.ms)];
        // A step of its own, because a grant ends only when its events are applied unchanged.
        events.push(OrderEvent::Stepped {
            from: status,
            to: status,
            cause: Cause::Request,
            note: String::new(),
            parts,
        });
    }
    Ok(())
}

/// Older nodes would refuse this step.
fn check_not_closed_unshipped(order: &Order, events: &[OrderEvent]) -> FlowResult<()> {
    if order.has_nothing_to_ship() && events.iter().any(|event| event.status() == OrderStatus::Closed) {
        let refusal = OrderRefusal::InvalidTransition { from: order.status(), to: OrderStatus::Closed };
        return Err(Halt::Refuse(refusals::order(order.id, refusal), order.index()));
    }
    Ok(())
}

fn advance(order: &mut Arc<Order>, event: &OrderEvent) -> FlowResult<()> {
    Arc::make_mut(order).advance(event, At::default()).map_err(|error| failed(error.to_string()))
}

/// Returns the order with the earlier steps of the transaction, and the events of a command.
async fn decide_step(
    checkout: &Checkout<'_>,
    id: OrderId,
    command: OrderCommand,
    decided: &mut Decided,
) -> FlowResult<(Arc<Order>, Vec<OrderEvent>)> {
    let with_refund_id =
        |command| OrderCommand::WithRefundId(checkout.ids.next(checkout.now_ms, checkout.reign), Box::new(command));
    let placed = placed_order(checkout, id, decided)?.map(|order| (order, 0));
    if let Some((order, index)) = placed.or(changed_order(id, decided)?) {
        let events = Order::decide(Some(&order), &with_refund_id(command));
        return Ok((order, events.map_err(|refusal| Halt::Refuse(refusals::order(id, refusal), index))?));
    }
    let (own, may_wait) = (numbers_of(&decided.grants.orders, id.0.0), decided.grants.is_empty());
    let ask = |command| checkout.hosts.orders.ask(checkout.asker(), id.0.0, command, own.clone(), may_wait);
    let mut needs_refund_id = false;
    let mut reply = granted(id.0.0, ask(command.clone()), |refusal| {
        needs_refund_id = refusal == OrderRefusal::NeedsRefundId;
        refusals::order(id, refusal)
    })
    .await;
    if needs_refund_id {
        reply = granted(id.0.0, ask(with_refund_id(command)), |refusal| refusals::order(id, refusal)).await;
    }
    let moving = reply?;
    let decision = (Arc::clone(&moving.terms), moving.events.clone());
    decided.grants.orders.push(moving);
    Ok(decision)
}

/// Returns an order that the transaction has changed already, and the log index of its row. Until
/// that change is applied or dropped, its actor grants nothing, so the flow decides further steps.
pub(super) fn changed_order(id: OrderId, decided: &Decided) -> FlowResult<Option<(Arc<Order>, u64)>> {
    let grant = decided.grants.orders.iter().find(|grant| grant.id == id.0.0 && !grant.events.is_empty());
    let Some(grant) = grant else { return Ok(None) };
    let mut order = Arc::clone(&grant.terms);
    for change in &decided.changes {
        if let Change::Order(changed, event) = change
            && *changed == id
        {
            advance(&mut order, event)?;
        }
    }
    Ok(Some((order, grant.terms.index())))
}

/// Returns the earlier state of the orders that a transaction changes. Reads no rows.
///
/// Each changed order has exactly one grant with events, that of its first step.
pub(super) fn orders_changed_in(decided: &Decided) -> impl Iterator<Item = &Arc<Order>> {
    decided.grants.orders.iter().filter(|grant| !grant.events.is_empty()).map(|grant| &grant.terms)
}

/// Returns an order that the transaction places, with all its steps. No other request knows it yet.
pub(super) fn placed_order(checkout: &Checkout<'_>, id: OrderId, decided: &Decided) -> FlowResult<Option<Arc<Order>>> {
    let at = At { index: 0, time_ms: checkout.now_ms };
    let mut order: Option<Order> = None;
    for change in &decided.changes {
        if let Change::Order(changed, event) = change
            && *changed == id
            && (order.is_some() || event.is_placement())
        {
            Order::evolve(&mut order, event, at).map_err(|error| failed(error.to_string()))?;
        }
    }
    Ok(order.map(Arc::new))
}

fn check_offered(checkout: &Checkout<'_>, order: &Order, method: PaymentMethod) -> FlowResult<()> {
    // Money that the wallet already holds for the order can always be spent on it, and so can none.
    if method == PaymentMethod::Balance && (order.held || order.amount_due().is_some_and(|due| due.minor == 0)) {
        return Ok(());
    }
    // The limits for visitors do not take a method away that the order already has.
    let is_visitor = checkout.requester.actor.is_buyer() && order.payment_method() != Some(method);
    let rules = checkout.applied_rules()?;
    let broken = if rules.conditions.rules.is_empty() || order.payment_method() == Some(method) {
        Vec::new()
    } else {
        checkout.view()?.broken_rules(&rules, order, is_visitor)?
    };
    let mut case = payment_case(&rules, order, is_visitor);
    case.broken_rules = &broken;
    case.exceeds_unpaid_share = is_visitor && would_exceed_share(checkout, order)?;
    case.carrier_collects = checkout.requester.actor.is_buyer() && order.carrier_collects();
    let checked = rules.checkout.check_method(method, &case);
    checked.map_err(|refusal| Halt::Refuse(refusal.into(), 0))
}
