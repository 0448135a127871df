//! The rules by which an order grants or refuses a command.
//!
//! A command whose result has already been reached changes nothing, also if a timer has moved the
//! order further. Only steps that can be repeated are limited, so an order can always be finished.

use serde_json::{Value, json};

use super::{
    command::{OrderCommand, OrderRefusal, StaffOrderAction},
    event::OrderEvent,
    parts::{Overtimes, Part, ShippingDetails},
    payment::{Instalment, PaymentMethod, PaymentReceipt, PaymentRequest},
    state::Order,
    status::{Cause, OrderStatus},
};
use crate::{
    address::Address,
    buyers::CustomerLevels,
    document::{CodedRefusal, RefusalCode},
    money::Money,
    pricing::canonical_place,
};

/// Maximum number of edits and changes of address of one order. Each edit adds a bill to the row.
pub const REVISIONS_MAX: usize = 10;
/// Number of steps from which an order accepts no more notes, tags and holds. Buyers alone cannot
/// reach it.
pub const STAFF_STEPS_MAX: usize = 100;

type OrderDecision = Result<Vec<OrderEvent>, OrderRefusal>;

const NO_CHANGE: OrderDecision = Ok(Vec::new());

pub(super) fn decide(order: &Order, command: &OrderCommand) -> OrderDecision {
    match command {
        OrderCommand::Pay { payment, now_ms, levels } => pay(order, payment, *now_ms, levels),
        OrderCommand::PayOnDelivery { expected_total } => pay_on_delivery(order, *expected_total),
        OrderCommand::Cancel { reason } => cancel(order, Cause::Request, reason, order.is_deposit_refundable()),
        OrderCommand::Expire { .. } if order.status() != OrderStatus::Created => {
            Err(invalid_transition(order, OrderStatus::Cancelled))
        }
        OrderCommand::Expire { now_ms } if *now_ms < order.expire_ms => Err(OrderRefusal::NotDue),
        OrderCommand::Expire { .. } => cancel(order, Cause::Expired, "", true),
        OrderCommand::Ship { details, overtimes, closes_plain: false } if order.is_plain() => {
            ship(order, details, overtimes.map(|times| Overtimes { finish_ms: u64::MAX, ..times }))
        }
        OrderCommand::Ship { details, overtimes, .. } => ship(order, details, *overtimes),
        OrderCommand::ConfirmReceipt => reach(order, OrderStatus::Completed),
        OrderCommand::Edit { expected_version, lines, total, parts } => {
            check_edit(order, *expected_version)?;
            Ok(vec![OrderEvent::Edited { lines: lines.clone(), total: *total, parts: parts.clone() }])
        }
        OrderCommand::ChangeAddress { address, home_country, has_tax_rates } => {
            change_address(order, address, home_country, *has_tax_rates)
        }
        OrderCommand::ProcessDue { now_ms } => process_due(order, *now_ms),
        OrderCommand::Staff(action) => manage(order, action),
    }
}

fn pay(order: &Order, payment: &PaymentRequest, now_ms: i64, levels: &CustomerLevels) -> OrderDecision {
    use OrderStatus::{AwaitingBalance, Confirmed, Created, DepositPaid, OnHold, Paid};
    let (from, method) = (order.status(), payment.method);
    let is_repeated_deposit = payment.instalment == Some(Instalment::Deposit) && order.received_minor().is_some();
    let Some(amount) = order.amount_due().filter(|_| !is_repeated_deposit) else {
        return match from {
            _ if from.is_cancelled() => Err(invalid_transition(order, Paid)),
            _ if !order.is_plain() && order.receipts().any(|(_, receipt)| receipt.method == method) => NO_CHANGE,
            _ if method.is_manual() => {
                Err(not_allowed(order, "was paid in another way: return this money to the buyer"))
            }
            Paid | OnHold | DepositPaid | AwaitingBalance => NO_CHANGE,
            _ => Err(invalid_transition(order, Paid)),
        };
    };
    check_total(order, payment.expected_total)?;
    let receipt = Part::Receipt(PaymentReceipt { method, amount });
    if let (Created, Some(presale)) = (from, order.deposit().and(order.presale())) {
        if payment.instalment == Some(Instalment::Balance) {
            return Err(not_allowed(order, "needs its deposit first"));
        }
        if now_ms >= presale.balance_until_ms {
            return Err(not_allowed(order, "accepts no deposit, because the time for the balance is over"));
        }
        let to = if now_ms < presale.balance_from_ms { DepositPaid } else { AwaitingBalance };
        return transition(order, to, Cause::Request, &payment.reference, vec![receipt]);
    }
    let is_implied = from == Created
        && method == PaymentMethod::Balance
        && order.payment_method().is_none_or(|chosen| chosen == method);
    let growth = Some(levels.growth_of(order.total)).filter(|points| *points > 0).map(Part::Growth);
    let parts = (!is_implied).then_some(receipt).into_iter().chain(growth).collect();
    match from {
        DepositPaid => Err(not_allowed(order, "does not accept its balance yet: pay when it is AWAITING_BALANCE")),
        // The money may be the deposit, which the buyer has also paid in another way.
        AwaitingBalance
            if method.is_manual() && payment.instalment.is_none() && order.payment_method() != Some(method) =>
        {
            Err(not_allowed(order, "got its deposit in another way: send the kind BALANCE if this is the balance"))
        }
        Created | Confirmed | AwaitingBalance => transition(order, Paid, Cause::Request, &payment.reference, parts),
        _ => Ok(amend(order, &payment.reference, parts)),
    }
}

fn pay_on_delivery(order: &Order, expected_total: Option<Money>) -> OrderDecision {
    let method = PaymentMethod::CashOnDelivery;
    match order.status() {
        OrderStatus::Created => check_total(order, expected_total)?,
        status if !status.is_cancelled() && order.payment_method() == Some(method) => return NO_CHANGE,
        _ => return Err(invalid_transition(order, OrderStatus::Confirmed)),
    }
    transition(order, OrderStatus::Confirmed, Cause::Request, "", vec![Part::PaymentMethod(method)])
}

fn check_total(order: &Order, expected: Option<Money>) -> Result<(), CodedRefusal> {
    let other = expected.filter(|expected| *expected != order.total);
    other.map_or(Ok(()), |expected| Err(CodedRefusal::price_changed(expected, order.total)))
}

fn cancel(order: &Order, cause: Cause, reason: &str, refunds_deposit: bool) -> OrderDecision {
    match order.status() {
        status if status.is_cancelled() => NO_CHANGE,
        status if status.is_shipped() => Err(invalid_transition(order, OrderStatus::Cancelled)),
        OrderStatus::DepositPaid | OrderStatus::AwaitingBalance if !refunds_deposit => {
            transition(order, OrderStatus::Cancelled, cause, reason, vec![Part::DepositForfeited])
        }
        _ => transition(order, order.status_after_refund(), cause, reason, Vec::new()),
    }
}

fn ship(order: &Order, details: &ShippingDetails, overtimes: Option<Overtimes>) -> OrderDecision {
    // After a confirmation by request, every release refuses the command.
    let is_confirmed = order.step_to(OrderStatus::Completed).is_some_and(|step| step.cause == Cause::Request);
    if order.status().is_shipped() && !is_confirmed {
        return NO_CHANGE;
    }
    let parcel = (!details.is_note_only()).then(|| Part::ShippingDetails(details.clone()));
    let parts = parcel.into_iter().chain(overtimes.map(Part::Overtimes)).collect();
    transition(order, OrderStatus::Shipped, Cause::Request, &details.text(), parts)
}

fn check_edit(order: &Order, expected_version: u64) -> Result<(), OrderRefusal> {
    if order.status() != OrderStatus::Created {
        return Err(not_allowed(order, "can no longer be edited"));
    }
    let current = order.version();
    if expected_version != current {
        let detail = format!("expected version {expected_version}, current version {current}: read the order again");
        let details = json!({"expected_version": expected_version, "current_version": current});
        return Err(CodedRefusal::new(RefusalCode::VersionMismatch, detail, &details).into());
    }
    check_revisions(order)
}

fn check_revisions(order: &Order) -> Result<(), OrderRefusal> {
    let is_revision =
        |step: &usize| order.parts_of(*step).any(|part| matches!(part, Part::Replaced { .. } | Part::Address(_)));
    if (2..=order.steps.len()).filter(is_revision).count() >= REVISIONS_MAX {
        return Err(CodedRefusal::limit("the changes to the order's lines and address", REVISIONS_MAX).into());
    }
    Ok(())
}

fn change_address(order: &Order, address: &Address, home_country: &str, has_tax_rates: bool) -> OrderDecision {
    if order.address() == Some(address) {
        return NO_CHANGE;
    }
    if order.status().is_shipped() || order.status().is_cancelled() {
        return Err(not_allowed(order, "can no longer get another address"));
    }
    let (country, region) =
        order.address().map_or((order.bill().map_or(home_country, |bill| &bill.country), None), |old| {
            (old.country.as_str(), old.region.as_deref())
        });
    let depends_on_place =
        has_tax_rates || order.bill().is_some_and(|bill| bill.shipping.is_some() || bill.tax_minor() != 0);
    let is_same_place =
        country == address.country && region.map(canonical_place) == address.region.as_deref().map(canonical_place);
    if depends_on_place && !is_same_place {
        let detail = "another country or region can change the shipping fee and the tax: edit the order if it is \
                      unpaid, or cancel it and order again";
        return Err(CodedRefusal::new(
            RefusalCode::PriceChanged,
            detail,
            &json!({"country": country, "region": region}),
        )
        .into());
    }
    check_revisions(order)?;
    Ok(amend(order, "", vec![Part::Address(Box::new(address.clone()))]))
}

fn process_due(order: &Order, now_ms: i64) -> OrderDecision {
    order.due().filter(|due| due.at_ms <= now_ms).ok_or(OrderRefusal::NotDue)?;
    let to = match order.status() {
        OrderStatus::AwaitingBalance => {
            // If the shop was down for the whole time, the buyer had no chance to pay.
            let opened = order.step_to(OrderStatus::AwaitingBalance).zip(order.presale());
            let opened_late = opened.is_some_and(|(step, presale)| step.at_ms >= presale.balance_until_ms);
            return cancel(order, Cause::Expired, "", order.is_deposit_refundable() || opened_late);
        }
        OrderStatus::DepositPaid => OrderStatus::AwaitingBalance,
        OrderStatus::Completed => OrderStatus::Closed,
        _ => OrderStatus::Completed,
    };
    transition(order, to, Cause::Expired, "", Vec::new())
}

fn manage(order: &Order, action: &StaffOrderAction) -> OrderDecision {
    use OrderStatus::{Cancelled, Closed, Completed, Confirmed, Delivered, OnHold, Paid, Refunding};
    match (action, order.status()) {
        (StaffOrderAction::Hold(_), OnHold) | (StaffOrderAction::Release, Paid | Confirmed) => NO_CHANGE,
        (StaffOrderAction::Tag(tags), _) if tags == order.tags() => NO_CHANGE,
        (StaffOrderAction::Hold(_) | StaffOrderAction::Note(_) | StaffOrderAction::Tag(_), _)
            if order.steps.len() >= STAFF_STEPS_MAX =>
        {
            Err(CodedRefusal::limit("the changes to the order", STAFF_STEPS_MAX).into())
        }
        (StaffOrderAction::Note(note), _) => Ok(amend(order, "", vec![Part::StaffNote(note.clone())])),
        (StaffOrderAction::Tag(tags), _) => Ok(amend(order, "", vec![Part::Tags(tags.as_slice().into())])),
        (StaffOrderAction::Hold(reason), _) => {
            transition(order, OnHold, Cause::Request, "", reason.iter().cloned().map(Part::StaffNote).collect())
        }
        (StaffOrderAction::Release, OnHold) => {
            transition(order, order.shippable_status(), Cause::Request, "", Vec::new())
        }
        (StaffOrderAction::Release, _) => Err(not_allowed(order, "is not on hold")),
        // The carrier's report may arrive after the buyer's confirmation.
        (StaffOrderAction::Deliver, _) if order.step_to(Completed).is_some() => NO_CHANGE,
        (StaffOrderAction::Deliver, _) => reach(order, Delivered),
        (StaffOrderAction::Close, _) => reach(order, Closed),
        (StaffOrderAction::CancelWithRefund { .. }, _) if order.is_deposit_forfeited() => {
            Err(not_allowed(order, "has already forfeited its deposit"))
        }
        (StaffOrderAction::CancelWithRefund { reason }, _) => cancel(order, Cause::Request, reason, true),
        (StaffOrderAction::ConfirmRefund { reference }, Refunding) => {
            transition(order, Cancelled, Cause::Request, reference, Vec::new())
        }
        (StaffOrderAction::ConfirmRefund { .. }, _) if order.step_to(Refunding).is_some() => NO_CHANGE,
        (StaffOrderAction::ConfirmRefund { .. }, _) => Err(not_allowed(order, "does not wait for a refund")),
    }
}

/// Moves the order to a status, unless it has had that status already.
fn reach(order: &Order, to: OrderStatus) -> OrderDecision {
    if order.step_to(to).is_some() { NO_CHANGE } else { transition(order, to, Cause::Request, "", Vec::new()) }
}

fn transition(order: &Order, to: OrderStatus, cause: Cause, note: &str, parts: Vec<Part>) -> OrderDecision {
    if !order.can_become(to) {
        return Err(invalid_transition(order, to));
    }
    Ok(vec![OrderEvent::step(order.status(), to, cause, note.to_owned(), parts)])
}

/// Adds parts in a step that keeps the status.
fn amend(order: &Order, note: &str, parts: Vec<Part>) -> Vec<OrderEvent> {
    vec![OrderEvent::step(order.status(), order.status(), Cause::Request, note.to_owned(), parts)]
}

fn invalid_transition(order: &Order, to: OrderStatus) -> OrderRefusal {
    if order.is_plain() {
        return OrderRefusal::InvalidTransition { from: order.status(), to };
    }
    status_refusal(order, &format!("cannot become {}", to.as_str()), json!({"requested": to.as_str()}))
}

/// `reason` continues the sentence "the order is PAID and".
fn not_allowed(order: &Order, reason: &str) -> OrderRefusal {
    status_refusal(order, reason, json!({}))
}

fn status_refusal(order: &Order, reason: &str, mut details: Value) -> OrderRefusal {
    let status = order.status().as_str();
    details["order_no"] = order.id.number().into();
    details["status"] = status.into();
    details["allowed_transitions"] = order.allowed_transitions().iter().map(|status| status.as_str()).collect();
    CodedRefusal::new(RefusalCode::InvalidTransition, format!("the order is {status} and {reason}"), &details).into()
}
