//! The steps and refusals from which all decisions of an order are made.

use serde_json::{Value, json};

use super::{
    command::OrderRefusal,
    event::OrderEvent,
    parts::Part,
    state::Order,
    status::{Cause, OrderStatus},
};
use crate::document::{CodedRefusal, RefusalCode};

/// Number of steps from which an order accepts no more notes, tags and holds. Steps of parcels, cases
/// and shortfalls do not count, so buyers alone cannot reach it.
pub const STAFF_STEPS_MAX: usize = 100;

pub(super) type OrderDecision = Result<Vec<OrderEvent>, OrderRefusal>;

pub(super) const NO_CHANGE: OrderDecision = Ok(Vec::new());

pub(super) fn transition(order: &Order, to: OrderStatus, cause: Cause, note: &str, parts: Vec<Part>) -> OrderDecision {
    if !order.can_become(to) {
        return Err(invalid_transition(order, to));
    }
    Ok(vec![OrderEvent::step(order.status(), to, cause, note.to_owned(), parts)])
}

/// Adds parts in a step that keeps the status.
pub(super) fn amend(order: &Order, note: &str, parts: Vec<Part>) -> Vec<OrderEvent> {
    vec![OrderEvent::step(order.status(), order.status(), Cause::Request, note.to_owned(), parts)]
}

pub(super) fn invalid_transition(order: &Order, to: OrderStatus) -> OrderRefusal {
    if order.is_plain() {
        return OrderRefusal::InvalidTransition { from: order.status(), to };
    }
    status_refusal(order, &format!("cannot become {}", to.as_str()), json!({"requested": to.as_str()})).into()
}

/// `reason` continues the sentence "the order is PAID and".
pub(super) fn not_allowed(order: &Order, reason: &str) -> OrderRefusal {
    status_refusal(order, reason, json!({})).into()
}

pub(super) fn status_refusal(order: &Order, reason: &str, mut details: Value) -> CodedRefusal {
    let status = order.status().as_str();
    details["order_no"] = order.id.number().into();
    details["status"] = status.into();
    details["allowed_transitions"] = order.allowed_transitions().iter().map(|status| status.as_str()).collect();
    CodedRefusal::new(RefusalCode::InvalidTransition, format!("the order is {status} and {reason}"), &details)
}

pub(super) fn check_staff_steps(order: &Order) -> Result<(), OrderRefusal> {
    let is_of_goods =
        |part: &Part| matches!(part, Part::Parcel(_) | Part::ParcelDelivered(_) | Part::Case(_) | Part::Shortfall(_));
    if order.steps.len() - order.parts.iter().filter(|(_, part)| is_of_goods(part)).count() >= STAFF_STEPS_MAX {
        return Err(CodedRefusal::limit("the changes to the order", STAFF_STEPS_MAX).into());
    }
    Ok(())
}
