//! The rules by which an order is paid. It can have many attempts, but takes only the money of the
//! first one that pays what is due.

use super::{
    command::OrderRefusal,
    decide_receipt::receive_part,
    decision::{NO_CHANGE, OrderDecision, amend, invalid_transition, not_allowed, transition},
    event::OrderEvent,
    parts::Part,
    payment::{
        CapturedPayment, Instalment, OfferedCard, OpenAttempt, PaymentMethod, PaymentReceipt, PaymentRequest,
        ReceiptSource,
    },
    state::Order,
    status::{Cause, OrderStatus},
};
use crate::{buyers::CustomerLevels, document::CodedRefusal, id::Uid, money::Money};

/// Maximum number of attempts that one order opens. It can still be paid without an attempt.
pub const ATTEMPTS_MAX: usize = 20;

/// Pays without a provider. Cash or a transfer completes the open attempt that has announced it.
pub(super) fn pay(order: &Order, request: &PaymentRequest, now_ms: i64, levels: &CustomerLevels) -> OrderDecision {
    let method = request.method;
    check_needs_no_code(order, method)?;
    if method.needs_account() || method.is_app() {
        return Err(not_allowed(
            order,
            &format!("is paid by {} only when that provider confirms a payment", method.as_str()),
        ));
    }
    if let Some(unpaid) = order.awaiting_transfer(now_ms).filter(|_| method.is_like_transfer()) {
        return Ok(extended(order, receive(&unpaid, request, now_ms, levels)?, Part::PaymentMethod(method)));
    }
    let events = receive(order, request, now_ms, levels)?;
    match order.open_attempts().into_iter().rfind(|open| method.is_manual() && open.method == method) {
        Some(open) if !events.is_empty() => Ok(extended(order, events, source(order, open.payment))),
        _ => Ok(events),
    }
}

fn check_needs_no_code(order: &Order, method: PaymentMethod) -> Result<(), OrderRefusal> {
    if method == PaymentMethod::GiftCard {
        return Err(not_allowed(order, "is paid by a gift card only with its code: send that to its /gift-cards"));
    }
    Ok(())
}

pub(super) fn pay_by_card(order: &Order, card: &OfferedCard, now_ms: i64, levels: &CustomerLevels) -> OrderDecision {
    let due = order.amount_due().filter(|due| due.minor > 0).ok_or_else(|| not_allowed(order, "has nothing to pay"))?;
    if order.carrier_collects() || order.transit_until_ms().is_some() {
        return Err(not_allowed(order, "is being paid in another way: keep the gift card for the next order"));
    }

    let request = &PaymentRequest { reference: card.last_characters.clone(), ..PaymentMethod::GiftCard.into() };
    let amount = order.payable_by_card(card.balance, due).map_err(CodedRefusal::from)?;
    // An order that would refuse the whole amount takes no part of it either.
    let whole = receive(order, request, now_ms, levels)?;
    let events = if amount == due { whole } else { receive_part(order, request, amount)? };
    let events = extended(order, events, Part::PaidByCard(card.id));
    Ok(if card.is_test { extended(order, events, Part::TestPayment(card.id)) } else { events })
}

pub(super) fn open_attempt(
    order: &Order,
    payment: Uid,
    request: &PaymentRequest,
    now_ms: i64,
    levels: &CustomerLevels,
) -> OrderDecision {
    let (method, from) = (request.method, order.status());
    check_needs_no_code(order, method)?;
    let opened = Part::AttemptOpened(OpenAttempt { payment, method });
    if order.parts.iter().any(|(_, part)| *part == opened) || order.has_taken(payment) {
        return NO_CHANGE;
    }
    let due = order.amount_due().ok_or_else(|| not_allowed(order, "has nothing to pay"))?;
    // A buyer must not be asked for money that the order would refuse.
    let request = PaymentRequest { instalment: request.instalment.or(order.instalment_due()), ..request.clone() };
    let paid = receive(order, &request, now_ms, levels)?;
    if paid.is_empty() {
        return Err(not_allowed(order, "has received its deposit already"));
    }
    let attempts = order.parts.iter().filter(|(_, part)| matches!(part, Part::AttemptOpened(_))).count();
    let follows_card = from == OrderStatus::AwaitingBalance && order.payment_method() == Some(PaymentMethod::GiftCard);
    let takes_transfer = from.awaits_payment() || follows_card;
    let events = match method {
        PaymentMethod::Balance => return Ok(extended(order, paid, source(order, payment))),
        _ if attempts >= ATTEMPTS_MAX => {
            return Err(CodedRefusal::limit("the attempts to pay the order", ATTEMPTS_MAX).into());
        }
        _ if order.pay_until_ms().is_some_and(|until_ms| now_ms >= until_ms) => {
            return Err(not_allowed(order, "has run out of time to pay: order again"));
        }
        PaymentMethod::CashOnDelivery => pay_on_delivery(order, request.expected_total)?,
        _ if due.minor == 0 => return Err(not_allowed(order, "costs nothing: pay it with the provider balance")),
        _ if method.is_like_transfer() && takes_transfer => amend(order, "", vec![Part::PaymentMethod(method)]),
        _ if from == OrderStatus::Created => transition(order, OrderStatus::Paying, Cause::Request, "", Vec::new())?,
        _ => Vec::new(),
    };
    Ok(extended(order, events, opened))
}

pub(super) fn end_attempt(order: &Order, payment: Uid) -> OrderDecision {
    let (ended, others): (Vec<_>, Vec<_>) = order.open_attempts().into_iter().partition(|open| open.payment == payment);
    let parts = vec![Part::AttemptEnded(payment)];
    match order.status() {
        _ if ended.is_empty() => NO_CHANGE,
        OrderStatus::Paying if others.iter().all(|open| open.method.is_manual()) => {
            transition(order, OrderStatus::Created, Cause::Request, "", parts)
        }
        _ => Ok(amend(order, "", parts)),
    }
}

pub(super) fn capture(order: &Order, captured: CapturedPayment, now_ms: i64, levels: &CustomerLevels) -> OrderDecision {
    let CapturedPayment { payment, method, amount, instalment, is_test } = captured;
    if order.has_taken(payment) {
        return NO_CHANGE;
    }
    let before_expiry = order.before_expiry();
    let unpaid = before_expiry.as_ref().unwrap_or(order);
    if (unpaid.amount_due(), unpaid.instalment_due()) != (Some(amount), instalment) {
        return Err(not_allowed(order, &format!("does not wait for this payment of {amount}")));
    }
    let opened = Part::AttemptOpened(OpenAttempt { payment, method });
    if order.carrier_collects()
        && order.parts.iter().any(|(step, part)| *part == opened && !order.was_shipped_by(*step))
    {
        return Err(not_allowed(order, "has been shipped for cash on delivery since this payment began"));
    }
    let events = receive(unpaid, &PaymentRequest { instalment, ..method.into() }, now_ms, levels)?;
    let events = extended(order, events, source(order, payment));
    Ok(if is_test { extended(order, events, Part::TestPayment(payment)) } else { events })
}

/// Returns the part which says that the order's next receipt comes from a payment.
fn source(order: &Order, payment: Uid) -> Part {
    let receipt = order.receipts().count() as u32;
    Part::ReceiptSource(ReceiptSource { receipt, payment, late: order.status().is_cancelled() })
}

/// Adds a part to the step that was decided, or to a step of its own if there is none.
fn extended(order: &Order, mut events: Vec<OrderEvent>, part: Part) -> Vec<OrderEvent> {
    let (to, note, mut parts) = match events.pop() {
        Some(OrderEvent::Stepped { to, note, parts, .. }) => (to, note, parts),
        Some(OrderEvent::Moved { to, note, .. }) => (to, note, Vec::new()),
        _ => (order.status(), String::new(), Vec::new()),
    };
    parts.push(part);
    vec![OrderEvent::step(order.status(), to, Cause::Request, note, parts)]
}

/// Takes the amount that is due.
fn receive(order: &Order, payment: &PaymentRequest, now_ms: i64, levels: &CustomerLevels) -> OrderDecision {
    use OrderStatus::{AwaitingBalance, Confirmed, Created, DepositPaid, OnHold, Paid, Paying};
    let (from, method) = (order.status(), payment.method);
    let is_repeated_deposit = payment.instalment == Some(Instalment::Deposit)
        && order.received_minor().is_some()
        && (order.presale().is_none() || order.has_deposit());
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
    order.check_total(payment.expected_total)?;
    let receipt = Part::Receipt(PaymentReceipt { method, amount });
    if let (Created | Paying, Some(presale)) = (from, order.deposit().and(order.presale())) {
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
        && order.received_minor().is_none()
        && order.payment_method().is_none_or(|chosen| chosen == method);
    let growth = Some(levels.growth_of(order.payable_for_goods())).filter(|points| *points > 0).map(Part::Growth);
    let parts = (!is_implied).then_some(receipt).into_iter().chain(growth).collect();
    match from {
        DepositPaid => Err(not_allowed(order, "does not accept its balance yet: pay when it is AWAITING_BALANCE")),
        // The money may be the deposit, which the buyer has also paid in another way.
        AwaitingBalance
            if method.is_manual() && payment.instalment.is_none() && order.payment_method() != Some(method) =>
        {
            Err(not_allowed(order, "got its deposit in another way: send the kind BALANCE if this is the balance"))
        }
        Created | Paying | Confirmed | AwaitingBalance => {
            transition(order, Paid, Cause::Request, &payment.reference, parts)
        }
        _ => Ok(amend(order, &payment.reference, parts)),
    }
}

pub(super) fn pay_on_delivery(order: &Order, expected_total: Option<Money>) -> OrderDecision {
    let method = PaymentMethod::CashOnDelivery;
    match order.status() {
        _ if order.replaces().is_some() => {
            return Err(not_allowed(order, "is a replacement, which is paid in advance"));
        }
        status if status.awaits_payment() => order.check_total(expected_total)?,
        status if !status.is_cancelled() && order.payment_method() == Some(method) => return NO_CHANGE,
        _ => return Err(invalid_transition(order, OrderStatus::Confirmed)),
    }
    transition(order, OrderStatus::Confirmed, Cause::Request, "", vec![Part::PaymentMethod(method)])
}

impl Order {
    /// Whether a parcel has left for which the carrier collects cash, and the shop still expects it.
    pub fn carrier_collects(&self) -> bool {
        self.step_to(OrderStatus::Confirmed).is_some()
            && self.was_shipped()
            && self.amount_due().is_some()
            && self.step_to(OrderStatus::Closed).is_none_or(|step| step.cause != Cause::Request)
    }
}
