//! A consumer's withdrawal and its effects: a cancellation, or cases that are approved at once.
//!
//! The receiving node has found the order and compared the deadline, which needs the shop's time zone.
//! It sends the statement as accepted if it has no doubt.

use std::sync::Arc;

use agora_domain::{
    Order, OrderCommand, OrderId, Uid,
    aftersales::{
        BUYER, CASE_LINES_MAX, CaseRevocation, CaseType, NewCase, NewCaseLine, OrderRevocation, RefundTerms,
        RevocationDoubt, RevocationStatus, SYSTEM,
    },
    document::{CodedRefusal, DocumentBody, DocumentOperation, DocumentRequest},
    order::{HoldReason, LineUnits, Removal, StaffOrderAction},
    time::{DAY_MS, Timestamp},
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        aftersale_change::{CaseChange, hold_orders},
        aftersales::halt,
        document_grants::{failed, journal_applied},
        documents, holds, order_actions,
        order_steps::add_step,
        rule_checks::refuse,
    },
    quote::Supply,
    read::ReadView,
    rules::ShopRules,
};

/// The units that a withdrawal takes out of its order.
#[derive(Default)]
struct RevokedUnits {
    unshipped: Vec<LineUnits>,
    to_return: Vec<LineUnits>,
    /// Fulfilled units that cannot be sent back, such as services.
    intangible: Vec<LineUnits>,
    cancels: bool,
    /// Why these are not all that the consumer means.
    doubt: Option<RevocationDoubt>,
}

/// The order whose parcels a stored statement has stopped, and its `held_version`.
type OwnHold = Option<(OrderId, Option<u64>)>;

fn hold_of(stored: &OrderRevocation) -> OwnHold {
    stored.order_id.filter(|_| stored.stops_parcels()).map(|order| (order, stored.held_version))
}

pub(super) async fn request(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    if let (Some(id), DocumentOperation::ProcessDue { at_ms }) = (request.id, &request.operation) {
        return process_due(checkout, id, *at_ms).await;
    }
    let (DocumentOperation::Create(json) | DocumentOperation::Perform(json)) = &request.operation else {
        return Err(failed("a revocation is only created, accepted or closed".to_owned()));
    };
    let mut statement = OrderRevocation::parse(json).map_err(|error| failed(error.to_string()))?;
    let Some(id) = request.id else {
        let id = checkout.ids.next(checkout.now_ms, checkout.reign);
        let mut decided = effects_or_hold(checkout, id, &mut statement, None).await?;
        documents::create(checkout, id, &statement, &mut decided).await?;
        return Ok(decided);
    };

    let (stored, version) = documents::read::<OrderRevocation>(checkout, id).await?;
    let hold = hold_of(&stored);
    let held_version = stored.held_version;
    stored.perform(statement.clone()).map_err(|why| refuse(checkout, why))?;
    statement.held_version = held_version;

    // Staff see a refusal, while that of a buyer's confirmation becomes their task.
    let mut decided = if statement.decided_by.is_some() {
        Box::pin(effects(checkout, id, &mut statement, hold)).await?
    } else {
        effects_or_hold(checkout, id, &mut statement, hold).await?
    };
    documents::perform_on::<OrderRevocation>(checkout, id, version, &statement, &mut decided).await?;
    Ok(decided)
}

/// Removes an old statement without an order, and accepts an unconfirmed one once it can stop no parcel.
async fn process_due(checkout: &Checkout<'_>, id: Uid, at_ms: i64) -> FlowResult<Decided> {
    let (mut statement, version) = documents::read::<OrderRevocation>(checkout, id).await?;
    if statement.due().is_none_or(|due| due.at_ms != at_ms) {
        return Err(refuse(checkout, CodedRefusal::not_found("deadline", &id.to_string())));
    }
    let Some(order) = statement.order_id else {
        let removal = DocumentRequest::remove::<OrderRevocation>(id);
        return Box::pin(documents::request(checkout, &removal)).await;
    };

    let hold = hold_of(&statement);
    let order = checkout.view()?.order(order)?;
    if order.is_some_and(|order| OrderRevocation::could_stop(&order)) {
        statement.effective_at = Some(Timestamp::clamped(checkout.now_ms + DAY_MS));
        statement.send_by = Timestamp::clamped(statement.send_by.ms() + DAY_MS);
    } else {
        statement.confirm();
    }

    let mut decided = effects_or_hold(checkout, id, &mut statement, hold).await?;
    documents::perform_on::<OrderRevocation>(checkout, id, version, &statement, &mut decided).await?;
    Ok(decided)
}

async fn effects_or_hold(
    checkout: &Checkout<'_>,
    id: Uid,
    statement: &mut OrderRevocation,
    hold: OwnHold,
) -> FlowResult<Decided> {
    let result = Box::pin(effects(checkout, id, statement, hold)).await;
    let mut decided = match result {
        Err(Halt::Refuse(..)) => {
            statement.refer(RevocationDoubt::Blocked);
            Decided::nothing(Outcome::Document(id), 0)
        }
        result => result?,
    };

    if let Some(order) = statement.order_id.filter(|_| statement.stops_parcels()) {
        let step = holds::open(checkout, order, HoldReason::Withdrawal, None, &mut decided).await?;
        let begins_hold = step.before.status() != step.after.status();
        let mut others = checkout.view()?.stopping_revocations(order)?.into_iter();
        let shared = statement.held_version.or_else(|| others.find_map(|(_, other)| other.held_version));
        statement.held_version = begins_hold.then(|| step.after.version()).or(shared);
    }
    Ok(decided)
}

/// Ends the hold of a statement, unless another one needs it.
async fn release(checkout: &Checkout<'_>, own: Uid, hold: OwnHold, decided: &mut Decided) -> FlowResult<()> {
    let Some((id, held_version)) = hold else { return Ok(()) };
    let order = Box::pin(add_step(checkout, id, OrderCommand::Use, decided)).await?.before;
    // A statement that finds the reason open leaves the order unchanged, so its grant has not waited for that.
    journal_applied(checkout).await?;
    if checkout.view()?.stopping_revocations(id)?.iter().all(|(other, _)| *other == own) {
        holds::end_for_statement(checkout, &order, held_version, decided).await?;
    }
    Ok(())
}

async fn effects(
    checkout: &Checkout<'_>,
    id: Uid,
    statement: &mut OrderRevocation,
    hold: OwnHold,
) -> FlowResult<Decided> {
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    release(checkout, id, hold, &mut decided).await?;

    let Some(order) = statement.order_id.filter(|_| statement.status == RevocationStatus::Accepted) else {
        return Ok(decided);
    };
    let orders = hold_orders(checkout, order, &mut decided).await?;
    let mut units = revoked_units(checkout, statement, &orders)?;
    if let Some(doubt) = units.doubt {
        statement.refer(doubt);
    }

    if units.cancels {
        let cancel = OrderCommand::Staff(StaffOrderAction::CancelWithRefund { reason: String::new() });
        Box::pin(add_step(checkout, order, cancel, &mut decided)).await?;
        return Ok(decided);
    }
    if !orders[0].is_paid() && !units.unshipped.is_empty() {
        let removal = Removal { lines: std::mem::take(&mut units.unshipped), ..Removal::default() };
        order_actions::remove(checkout, order, removal, &mut decided).await?;
    }

    let terms = case_terms(checkout, id, statement, &orders[orders.len() - 1])?;
    let mut cases = cases_of(order, CaseType::RefundOnly, false, &units.unshipped);
    cases.extend(cases_of(order, CaseType::ReturnRefund, true, &units.to_return));
    cases.extend(cases_of(order, CaseType::RefundOnly, true, &units.intangible));
    for case in cases {
        Box::pin(open_case(checkout, &case, terms.clone(), statement.decided_by.as_deref(), &mut decided)).await?;
    }
    Ok(decided)
}

/// Staff who accept a withdrawal overrule exceptions and deposits.
fn revoked_units(
    checkout: &Checkout<'_>,
    statement: &OrderRevocation,
    orders: &[Arc<Order>],
) -> FlowResult<RevokedUnits> {
    let view = checkout.view()?;
    let rules = checkout.applied_rules()?;
    let order = &orders[0];
    let is_automatic = statement.decided_by.is_none();
    let is_whole = statement.lines.is_empty();
    let only_doubt = |doubt| Ok(RevokedUnits { doubt: Some(doubt), ..RevokedUnits::default() });

    let mut units = RevokedUnits::default();
    let is_known = statement.doubt == Some(RevocationDoubt::Elsewhere);
    if is_whole && !is_known && view.has_goods_elsewhere(order)? {
        units.doubt = Some(RevocationDoubt::Elsewhere);
    }
    if order.status().is_cancelled() && order.replaces().is_none() {
        return Ok(units);
    }
    let risks_deposit = order.deposit_to_keep().is_some() || !(order.is_paid() || order.is_deposit_refundable());
    if is_automatic && risks_deposit {
        return only_doubt(RevocationDoubt::Blocked);
    }

    let progress = order.line_progress();
    let intangible = intangible_lines(&view, &rules, order)?;
    let chosen = |line_id: u32| statement.lines.iter().find(|one| one.line_id == line_id).map_or(0, |one| one.quantity);
    for (line, line_id) in progress.iter().zip(1..) {
        let quantity = if is_whole { line.free(false) + line.free(true) } else { chosen(line_id) };
        if quantity > 0 && is_automatic && view.has_excepted_goods(orders, line_id)? {
            // Staff could not accept chosen units again without doubling those that had their effect.
            if !is_whole {
                return only_doubt(RevocationDoubt::Excepted);
            }
            units.doubt = Some(RevocationDoubt::Excepted);
            continue;
        }

        let unshipped = quantity.min(line.free(false));
        let some = |quantity: u32| (quantity > 0).then_some(LineUnits { line_id, quantity });
        units.unshipped.extend(some(unshipped));
        let shipped = if intangible.contains(&line_id) { &mut units.intangible } else { &mut units.to_return };
        shipped.extend(some(quantity - unshipped));
    }

    let left: u64 = progress.iter().map(|line| u64::from(line.unshipped)).sum();
    let taken: u64 = units.unshipped.iter().map(|line| u64::from(line.quantity)).sum();
    units.cancels = !order.was_shipped() && taken == left;
    Ok(units)
}

fn intangible_lines(view: &ReadView, rules: &ShopRules, order: &Order) -> FlowResult<Vec<u32>> {
    let mut line_ids = Vec::new();
    for (sold, line_id) in order.lines.iter().zip(1..) {
        let articles = Supply::of_view(view, rules, |supply| supply.sold_articles([(sold.sku, 1)].into_iter()))?;
        line_ids.extend(articles.iter().any(|(article, _)| !article.needs_shipping()).then_some(line_id));
    }
    Ok(line_ids)
}

fn case_terms(
    checkout: &Checkout<'_>,
    id: Uid,
    statement: &OrderRevocation,
    first: &Order,
) -> FlowResult<CaseRevocation> {
    let view = checkout.view()?;
    let rules = checkout.applied_rules()?;
    let is_refunded = view.withdrawal_right(first, &rules)?.is_some_and(|right| right.refunds_shipping);
    Ok(CaseRevocation {
        id: id.into(),
        shipping_minor: if is_refunded { view.standard_shipping_minor(first, &rules)? } else { 0 },
        send_by: statement.send_by,
        intangible_line_ids: intangible_lines(&view, &rules, first)?,
    })
}

/// Gifts are the last lines and need purchased goods in their case, so the last case is a full one.
fn cases_of(order: OrderId, kind: CaseType, is_shipped: bool, units: &[LineUnits]) -> Vec<NewCase> {
    let line = |&LineUnits { line_id, quantity }: &LineUnits| NewCaseLine { line_id, quantity, exchange_sku: None };
    let case = |units: &[LineUnits]| NewCase {
        order,
        kind,
        lines: units.iter().map(line).collect(),
        reason: String::new(),
        evidence: Vec::new(),
        amount: None,
        shipped: Some(is_shipped),
        ignore_window: true,
    };
    units.rchunks(CASE_LINES_MAX).map(case).collect()
}

async fn open_case(
    checkout: &Checkout<'_>,
    request: &NewCase,
    terms: CaseRevocation,
    staff: Option<&str>,
    decided: &mut Decided,
) -> FlowResult<()> {
    let id = checkout.ids.next(checkout.now_ms, checkout.reign);
    let orders = hold_orders(checkout, request.order, decided).await?;
    let mut change = {
        let view = checkout.view()?;
        let rules = checkout.applied_rules()?;
        let context = view.case_context(&orders, staff.unwrap_or(BUYER), checkout.now_ms)?;
        let case = view.new_case(id, request, &orders, &rules, &context).map_err(|error| halt(checkout, error))?;
        CaseChange { checkout, id, case, version: None, orders, context }
    };
    change.case.revocation = Some(terms);
    change.case.price(id, RefundTerms::default(), &change.orders).map_err(|why| refuse(checkout, why))?;
    change.set_hold(change.case.hold(id), decided).await?;

    // Only staff know how much of a service was used.
    let needs_valuation = change.case.shipped && !request.kind.needs_goods();
    if !needs_valuation {
        staff.unwrap_or(SYSTEM).clone_into(&mut change.context.by);
        change.approve("", decided).await?;
    }
    change.write(decided).await
}
