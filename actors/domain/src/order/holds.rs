//! The reasons for which an order must not be shipped.
//!
//! Invariant: an order that could be shipped is `ON_HOLD` exactly while a reason is open. An unpaid order
//! takes reasons too, and is held with its payment.

use serde_json::json;

use super::{
    command::OrderRefusal,
    decide_reduction::advanced,
    decision::{NO_CHANGE, OrderDecision, amend, check_staff_steps, invalid_transition, status_refusal, transition},
    event::OrderEvent,
    hold_reason::HoldReason,
    parts::{Part, StaffNote},
    state::Order,
    status::{Cause, OrderStatus},
};
use crate::{aftersales::Shortfall, document::DocumentId};

impl Order {
    /// Returns the open reasons, the oldest first.
    pub fn hold_reasons(&self) -> Vec<HoldReason> {
        let mut open: Vec<HoldReason> = Vec::new();
        let mut parts = self.parts.iter().peekable();
        let mut was_held = false;
        for (step, number) in self.steps.iter().zip(1_u32..) {
            let is_held = step.status == OrderStatus::OnHold;
            let begins = is_held && !was_held;
            while let Some((_, part)) = parts.next_if(|(added, _)| *added == number) {
                let (reason, is_open) = match *part {
                    Part::Hold { reason, is_open } => (reason, is_open),
                    Part::Shortfall(mark) => (HoldReason::Shortfall(mark.id), mark.is_open),
                    Part::Reversal(_) if begins => (HoldReason::Dispute, true),
                    _ => continue,
                };
                open.retain(|other| *other != reason);
                open.extend(is_open.then_some(reason));
            }

            if begins && open.is_empty() {
                open.push(HoldReason::Unrecorded);
            } else if was_held && !is_held {
                open.retain(|reason| matches!(reason, HoldReason::Shortfall(_)));
            }
            was_held = is_held;
        }

        if !open.is_empty() && self.unshipped_lines().is_empty() {
            open.retain(|reason| !matches!(reason, HoldReason::Shortfall(_)));
        }
        open
    }

    /// Returns the version with which the present hold began.
    pub fn held_since(&self) -> u64 {
        let steps_on_hold = self.steps.iter().rev().take_while(|step| step.status == OrderStatus::OnHold).count();
        self.version() + 1 - steps_on_hold as u64
    }

    fn status_by_reasons(&self) -> OrderStatus {
        match (self.status(), self.hold_reasons().is_empty()) {
            (OrderStatus::OnHold, true) => self.shippable_status(),
            (status, false) if status.is_ready() => OrderStatus::OnHold,
            (status, _) => status,
        }
    }
}

pub(super) fn hold(order: &Order, reason: HoldReason, note: Option<&StaffNote>) -> OrderDecision {
    let status = order.status();
    // Programs rely on the refusal of their hold of an unpaid order.
    let is_possible = if reason == HoldReason::Staff { status.is_ready() } else { status.holds_stock() };
    if !is_possible {
        return if reason.is_chosen() { Err(invalid_transition(order, OrderStatus::OnHold)) } else { NO_CHANGE };
    }
    if order.hold_reasons().contains(&reason) {
        return NO_CHANGE;
    }
    if reason.is_chosen() {
        check_staff_steps(order)?;
    }

    let noted = note.cloned().map(Part::StaffNote);
    change_reasons(order, noted.into_iter().chain([Part::Hold { reason, is_open: true }]).collect())
}

pub(super) fn end_hold(order: &Order, reason: HoldReason) -> OrderDecision {
    match order.hold_reasons().as_slice() {
        open if !open.contains(&reason) => NO_CHANGE,
        // The release says it all, and needs no feature level.
        [_] if order.status() == OrderStatus::OnHold => release(order),
        _ => change_reasons(order, vec![Part::Hold { reason, is_open: false }]),
    }
}

/// Ends all reasons. A shortfall is money, which not everybody who packs may give away.
pub(super) fn release(order: &Order) -> OrderDecision {
    for reason in order.hold_reasons() {
        if let HoldReason::Shortfall(id) = reason {
            let details = json!({"reason": "SHORTFALL_OPEN", "shortfall_id": DocumentId::<Shortfall>::from(id)});
            let advice = "has an open shortfall: accept that, or cancel the rest of the order";
            return Err(OrderRefusal::from(status_refusal(order, advice, details)));
        }
    }
    transition(order, order.shippable_status(), Cause::Request, "", Vec::new())
}

/// Adds parts in one step, which holds or releases the order as they require.
pub(super) fn change_reasons(order: &Order, parts: Vec<Part>) -> OrderDecision {
    let to = advanced(order, &amend(order, "", parts.clone()))?.status_by_reasons();
    Ok(vec![OrderEvent::step(order.status(), to, Cause::Request, String::new(), parts)])
}

/// Appends the step by which a decision keeps the invariant. A payment also begins the hold for a reversal that
/// was reported before the capture, or concerns a deposit.
pub(super) fn with_holds(order: &Order, mut events: Vec<OrderEvent>) -> Vec<OrderEvent> {
    let may_hold = |(_, part): &(u32, Part)| matches!(part, Part::Hold { .. } | Part::Shortfall(_) | Part::Reversal(_));
    let Some(last) = events.last().filter(|last| last.status().is_ready()) else { return events };
    if !order.parts.iter().any(may_hold) {
        return events;
    }
    let Ok(after) = advanced(order, &events) else { return events };

    let is_paid_now = last.status() == OrderStatus::Paid && last.completes_payment();
    let disputed = after.reversals().into_iter().find(|mark| is_paid_now && after.has_taken(mark.payment));
    let to = if disputed.is_some() { OrderStatus::OnHold } else { after.status_by_reasons() };
    if to != after.status() {
        let parts = Vec::from_iter(disputed.map(Part::Reversal));
        events.push(OrderEvent::step(after.status(), to, Cause::Request, String::new(), parts));
    }
    events
}
