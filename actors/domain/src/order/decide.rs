//! The rules by which an order grants or refuses a command.
//!
//! A command whose result has already been reached changes nothing, also if a timer has moved the
//! order further. Only steps that can be repeated are limited, so an order can always be finished.

use std::sync::Arc;

use serde_json::json;

use super::{
    additions::extend,
    command::{OrderCommand, OrderRefusal, StaffOrderAction},
    decide_case::{check_not_replacement, set_case},
    decide_parcel::{deliver, send},
    decide_payment::{capture, end_attempt, open_attempt, pay, pay_by_card, pay_on_delivery},
    decide_receipt::{is_repeated, receive_amount},
    decide_reduction::{ReductionContext, advanced, close_unpaid, remove},
    decide_refund::{check_no_request, pay_out, refund, refund_rest, reject},
    decide_reversal::{mark, reverse},
    decision::{NO_CHANGE, OrderDecision, amend, check_staff_steps, invalid_transition, not_allowed, transition},
    event::OrderEvent,
    holds::{change_reasons, end_hold, hold, release},
    late_money::{await_transit, end_revival},
    own_fields::correct_fields,
    parts::{Overtimes, Part, ShippingDetails},
    refund_shares::RefundScope,
    state::Order,
    status::{Cause, OrderStatus},
    won_dispute::undo,
};
use crate::{
    address::Address,
    document::{CodedRefusal, RefusalCode},
    id::Uid,
    money::Money,
};

/// Maximum number of edits and changes of address of one order. Each edit adds a bill to the row.
pub const REVISIONS_MAX: usize = 10;

/// `refund_id` is for the refund that a cancellation may need.
pub(super) fn decide(order: &Order, command: &OrderCommand, refund_id: Option<Uid>) -> OrderDecision {
    match command {
        OrderCommand::Pay { payment, now_ms, .. } if is_repeated(order, payment, *now_ms) => NO_CHANGE,
        OrderCommand::Pay { payment, now_ms, levels } => pay(order, payment, *now_ms, levels),
        OrderCommand::PayOnDelivery { expected_total } => pay_on_delivery(order, *expected_total),
        OrderCommand::Cancel { reason } => {
            check_not_replacement(order)?;
            cancel(order, Cause::Request, reason, order.is_deposit_refundable(), refund_id)
        }
        OrderCommand::Expire { .. } if !order.status().awaits_payment() => {
            Err(invalid_transition(order, OrderStatus::Cancelled))
        }
        OrderCommand::Expire { now_ms } if *now_ms < order.expires_ms() => Err(OrderRefusal::NotDue),
        OrderCommand::Expire { .. } => cancel(order, Cause::Expired, "", true, refund_id),
        OrderCommand::Ship { details, overtimes, closes_plain: false } if order.is_plain() => {
            ship(order, details, overtimes.map(|times| Overtimes { finish_ms: u64::MAX, ..times }))
        }
        OrderCommand::Ship { details, overtimes, .. } => ship(order, details, *overtimes),
        OrderCommand::ConfirmReceipt => reach(order, OrderStatus::Completed),
        OrderCommand::Edit { expected_version, lines, total, parts } => {
            check_edit(order, *expected_version)?;
            let mut events = vec![OrderEvent::Edited { lines: lines.clone(), total: *total, parts: parts.clone() }];
            if order.status() == OrderStatus::Confirmed {
                let edited = advanced(order, &events)?;
                events.extend(transition(
                    &edited,
                    OrderStatus::Confirmed,
                    Cause::Request,
                    "",
                    vec![Part::Reconfirmed],
                )?);
            }
            Ok(events)
        }
        OrderCommand::ChangeAddress { address, keeps_price, is_by_buyer } => {
            change_address(order, address, *keeps_price, *is_by_buyer)
        }
        OrderCommand::ProcessDue { now_ms } => process_due(order, *now_ms, refund_id),
        OrderCommand::Staff(action) => manage(order, action, refund_id),
        OrderCommand::OpenAttempt { payment, request, now_ms, levels } => {
            open_attempt(order, *payment, request, *now_ms, levels)
        }
        OrderCommand::EndAttempt { payment } => end_attempt(order, *payment),
        OrderCommand::Capture { captured, now_ms, levels } => capture(order, *captured, *now_ms, levels),
        OrderCommand::Refund { request, policies, approval_above_minor } => {
            refund(order, request, policies, *approval_above_minor)
        }
        OrderCommand::Reverse { refund, payment, amount_minor, records_unsold } => {
            reverse(order, *refund, *payment, *amount_minor, *records_unsold)
        }
        OrderCommand::UndoRefund { refund, lost_minor, new_ids, approval_above_minor } => {
            undo(order, *refund, *lost_minor, *new_ids, *approval_above_minor)
        }
        OrderCommand::MarkReversal { mark: marked, holds } => mark(order, *marked, *holds),
        OrderCommand::AwaitTransit { payment } => await_transit(order, *payment),
        OrderCommand::AwaitTransfer { grace_ms } => Ok(amend(order, "", vec![Part::TransferGrace(*grace_ms)])),
        OrderCommand::Extend(addition) => extend(order, *addition),
        OrderCommand::CorrectTax(parts) => Ok(amend(order, "", parts.clone())),
        OrderCommand::EndRevival { reason } => end_revival(order, reason),
        OrderCommand::RejectRefund { refund } => reject(order, *refund),
        OrderCommand::PayOut(paid) => pay_out(order, *paid),
        OrderCommand::Use => NO_CHANGE,
        OrderCommand::SendParcel(request) => send(order, request),
        OrderCommand::DeliverParcel { shipment, deliveries_max } => deliver(order, *shipment, *deliveries_max),
        OrderCommand::SetCase(hold) => set_case(order, hold),
        OrderCommand::CancelReplacement { reason } => cancel(order, Cause::Request, reason, true, refund_id),
        OrderCommand::Receive { payment, amount, now_ms, levels } => {
            receive_amount(order, payment, *amount, || pay(order, payment, *now_ms, levels))
        }
        OrderCommand::Remove { removal, policies, levels } => {
            remove(order, removal, &ReductionContext { policies, levels, refund_id })
        }
        OrderCommand::CloseAndReduce { policies, levels } => match reach(order, OrderStatus::Closed)? {
            // A part of the cash may arrive after the order was closed without any.
            events if order.is_paid() || (events.is_empty() && order.received_minor().is_none()) => Ok(events),
            _ => close_unpaid(order, &ReductionContext { policies, levels, refund_id }),
        },
        OrderCommand::PayByCard { card, now_ms, levels } => pay_by_card(order, card, *now_ms, levels),
        OrderCommand::Postpone { now_ms } => postpone(order, *now_ms),
        OrderCommand::Hold { reason, note } => hold(order, *reason, note.as_ref()),
        OrderCommand::EndHold(reason) => end_hold(order, *reason),
        OrderCommand::MarkShortfall(parts) => change_reasons(order, parts.clone()),
        OrderCommand::WithRefundId(id, command) => decide(order, command, Some(*id)),
    }
}

fn cancel(order: &Order, cause: Cause, reason: &str, refunds_deposit: bool, refund_id: Option<Uid>) -> OrderDecision {
    if order.was_shipped() && order.status().holds_stock() {
        return Err(not_allowed(
            order,
            "has sent a parcel: refund its unshipped units or, if it is unpaid, remove them",
        ));
    }
    if order.was_shipped() {
        return Err(invalid_transition(order, OrderStatus::Cancelled));
    }
    order.check_no_open_case(|_| order.status().holds_stock())?;
    check_no_request(order)?;
    if let Some(deposit) = order.deposit_to_keep().filter(|_| !refunds_deposit) {
        return cancel_without_deposit(order, deposit, reason, refund_id);
    }
    match order.status() {
        status if status.is_cancelled() => NO_CHANGE,
        OrderStatus::DepositPaid | OrderStatus::AwaitingBalance if !refunds_deposit => {
            transition(order, OrderStatus::Cancelled, cause, reason, vec![Part::DepositForfeited])
        }
        _ if order.needs_refund_document() => {
            refund_rest(order, refund_id.ok_or(OrderRefusal::NeedsRefundId)?, cause, reason)
        }
        _ => transition(order, order.status_after_refund(), cause, reason, Vec::new()),
    }
}

fn ship(order: &Order, details: &ShippingDetails, overtimes: Option<Overtimes>) -> OrderDecision {
    // After a confirmation by request, every release refuses the command.
    let is_confirmed = order.step_to(OrderStatus::Completed).is_some_and(|step| step.cause == Cause::Request);
    if order.status().is_shipped() && order.was_shipped() && !is_confirmed {
        return NO_CHANGE;
    }
    check_not_replacement(order)?;
    order.check_no_open_case(|hold| !hold.is_shipped && !hold.lines.is_empty())?;
    check_no_request(order)?;
    if order.status() == OrderStatus::Paid && order.units_left() == 0 {
        return Err(not_allowed(order, "has nothing to ship, because all units were refunded: cancel it"));
    }
    let parcel = (!details.is_note_only()).then(|| Part::ShippingDetails(details.clone()));
    let parts = parcel.into_iter().chain(overtimes.map(Part::Overtimes)).collect();
    transition(order, OrderStatus::Shipped, Cause::Request, &details.text(), parts)
}

fn check_edit(order: &Order, expected_version: u64) -> Result<(), OrderRefusal> {
    if order.status().awaits_payment() && order.received_minor().is_some() {
        return Err(not_allowed(order, "has received a part of its money: remove units with lines:remove"));
    }
    if !order.is_editable() {
        return Err(not_allowed(order, "can no longer be edited"));
    }
    check_not_replacement(order)?;
    if order.adds_to().is_some() {
        return Err(not_allowed(order, "is an addition: cancel it, and add other items to the first order"));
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

fn change_address(order: &Order, address: &Address, keeps_price: bool, is_by_buyer: bool) -> OrderDecision {
    if order.address() == Some(address) {
        return NO_CHANGE;
    }
    if order.was_shipped() || order.status().is_cancelled() {
        return Err(not_allowed(order, "can no longer get another address"));
    }
    // The hold may be a check for fraud, which was made for the present address.
    if is_by_buyer && order.status() == OrderStatus::OnHold {
        return Err(not_allowed(order, "gets another address only from the shop: contact the shop"));
    }
    if !keeps_price {
        let advice =
            if is_by_buyer { "ask the shop to change it" } else { "send keep_price to change it all the same" };
        let detail = format!("the shipping fee or the tax is different at this address: {advice}, or order again");
        let priced_for = order.bill().map(|bill| (&bill.country, &bill.region));
        let (country, region) = order.address().map(|old| (&old.country, &old.region)).or(priced_for).unzip();
        let details = json!({"country": country, "region": region});
        return Err(CodedRefusal::new(RefusalCode::PriceChanged, detail, &details).into());
    }
    check_revisions(order)?;
    Ok(amend(order, "", vec![Part::Address(Box::new(address.clone()))]))
}

/// Each pause is as long as the whole time since the shipment, so an order needs only a few.
fn postpone(order: &Order, now_ms: i64) -> OrderDecision {
    let is_due = matches!(order.status(), OrderStatus::Shipped | OrderStatus::Delivered)
        && order.due().is_some_and(|due| due.at_ms <= now_ms);
    let shipped = order.step_to(OrderStatus::Shipped).filter(|_| is_due).ok_or(OrderRefusal::NotDue)?;
    let parts = vec![Part::Postponed(now_ms.abs_diff(shipped.at_ms).max(1))];
    Ok(vec![OrderEvent::step(order.status(), order.status(), Cause::Expired, String::new(), parts)])
}

/// Cancels a paid presale whose deposit is never returned.
fn cancel_without_deposit(order: &Order, deposit: Money, reason: &str, refund_id: Option<Uid>) -> OrderDecision {
    let id = refund_id.ok_or(OrderRefusal::NeedsRefundId)?;
    let mut events =
        amend(order, "", vec![Part::KeptDeposit(Arc::new(order.refund_shares(&RefundScope::Amount(deposit))?))]);
    events.extend(refund_rest(&advanced(order, &events)?, id, Cause::Request, reason)?);
    Ok(events)
}

fn process_due(order: &Order, now_ms: i64, refund_id: Option<Uid>) -> OrderDecision {
    order.due().filter(|due| due.at_ms <= now_ms).ok_or(OrderRefusal::NotDue)?;
    let to = match order.status() {
        OrderStatus::AwaitingBalance => {
            // If the shop was down for the whole time, the buyer had no chance to pay.
            let opened = order.step_to(OrderStatus::AwaitingBalance).zip(order.presale());
            let opened_late = opened.is_some_and(|(step, presale)| step.at_ms >= presale.balance_until_ms);
            return cancel(order, Cause::Expired, "", order.is_deposit_refundable() || opened_late, refund_id);
        }
        OrderStatus::DepositPaid => OrderStatus::AwaitingBalance,
        OrderStatus::Completed => OrderStatus::Closed,
        _ => OrderStatus::Completed,
    };
    transition(order, to, Cause::Expired, "", Vec::new())
}

fn manage(order: &Order, action: &StaffOrderAction, refund_id: Option<Uid>) -> OrderDecision {
    use OrderStatus::{Cancelled, Closed, Completed, Confirmed, Delivered, OnHold, Paid, PartiallyShipped, Refunding};
    match (action, order.status()) {
        (StaffOrderAction::Hold(_), OnHold) | (StaffOrderAction::Release, Paid | Confirmed | PartiallyShipped) => {
            NO_CHANGE
        }
        (StaffOrderAction::Tag(tags), _) if tags == order.tags() => NO_CHANGE,
        (StaffOrderAction::Hold(_) | StaffOrderAction::Note(_) | StaffOrderAction::Tag(_), _)
            if let Err(refusal) = check_staff_steps(order) =>
        {
            Err(refusal)
        }
        (StaffOrderAction::CorrectFields(correction), _) => correct_fields(order, correction),
        (StaffOrderAction::Note(note), _) => Ok(amend(order, "", vec![Part::StaffNote(note.clone())])),
        (StaffOrderAction::Tag(tags), _) => Ok(amend(order, "", vec![Part::Tags(tags.as_slice().into())])),
        (StaffOrderAction::Hold(reason), _) => {
            transition(order, OnHold, Cause::Request, "", reason.iter().cloned().map(Part::StaffNote).collect())
        }
        (StaffOrderAction::Release, OnHold) => release(order),
        (StaffOrderAction::Release, _) => Err(not_allowed(order, "is not on hold")),
        // The carrier's report may arrive after the buyer's confirmation.
        (StaffOrderAction::Deliver, _) if order.step_to(Completed).is_some() => NO_CHANGE,
        (StaffOrderAction::Deliver, _) => reach(order, Delivered),
        (StaffOrderAction::Close, _) => reach(order, Closed),
        (StaffOrderAction::CancelWithRefund { .. }, _) if order.is_deposit_forfeited() => {
            Err(not_allowed(order, "has already forfeited its deposit"))
        }
        (StaffOrderAction::CancelWithRefund { reason }, _) => {
            check_not_replacement(order)?;
            cancel(order, Cause::Request, reason, true, refund_id)
        }
        (StaffOrderAction::ConfirmRefund { .. }, _) if !order.open_payouts().is_empty() => {
            Err(not_allowed(order, "is paid back by its refunds: confirm those, or wait for the provider"))
        }
        (StaffOrderAction::ConfirmRefund { reference }, Refunding) => {
            transition(order, Cancelled, Cause::Request, reference, Vec::new())
        }
        (StaffOrderAction::ConfirmRefund { .. }, _) if order.step_to(Refunding).is_some() => NO_CHANGE,
        (StaffOrderAction::ConfirmRefund { .. }, _) => Err(not_allowed(order, "does not wait for a refund")),
    }
}

/// Moves the order to a status, unless it has had that status already.
fn reach(order: &Order, to: OrderStatus) -> OrderDecision {
    if order.step_to(to).is_some() {
        return NO_CHANGE;
    }
    order.check_no_open_case(|_| to != OrderStatus::Delivered)?;
    transition(order, to, Cause::Request, "", Vec::new())
}
