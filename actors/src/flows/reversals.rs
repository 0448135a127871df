//! Flows of reversals: the reversal, its payment, its refunds, its order and the ledger change in one
//! transaction.
//!
//! Every report that contains news adds a step to the order. So a flow that holds the order sees all
//! earlier reversals of its payments in the rows.

use agora_domain::{
    OrderCommand, OrderId, OrderStatus, Uid,
    document::{CodedRefusal, DocumentBody, RefusalCode, TERMS_LEVEL},
    id::PrefixedId,
    order::{HoldReason, PaymentMethod, ReversalMark},
    payments::{
        Payment, PaymentAction, PaymentBooks, Payout, PayoutCheck, Refund, RefundAction, RefundDestination, Reversal,
        ReversalBooking, ReversalReport, ReversalRequest, ReversalStatus, SignOff,
    },
    time::Timestamp,
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        approvals,
        document_grants::failed,
        documents::{create, perform, perform_on, read},
        holds, order_payments,
        order_steps::add_step,
        refunds,
        rule_checks::refuse,
    },
};

/// Interval between the queries of an undecided dispute, in milliseconds. They replace a lost
/// callback, because no daily file shows that a dispute is lost.
const QUERY_INTERVAL_MS: i64 = 24 * 60 * 60 * 1_000;
/// Age of a dispute from which it is no longer queried, in milliseconds.
const QUERIED_AGE_MS_MAX: i64 = 365 * QUERY_INTERVAL_MS;

/// The refunds that return a payment through its provider, each with its version.
type VersionedRefunds = Vec<(Uid, Refund, u64)>;

pub(super) async fn request(checkout: &Checkout<'_>, request: &ReversalRequest) -> FlowResult<Decided> {
    match request {
        ReversalRequest::Report { payment, report } => {
            let mut decided = Decided::nothing(Outcome::Document(*payment), 0);
            let reversal = add_report(checkout, *payment, report, &mut decided).await?;
            Ok(Decided { outcome: Outcome::Document(reversal.unwrap_or(*payment)), ..decided })
        }
        ReversalRequest::Queried { payment, scheduled } => end_query(checkout, *payment, *scheduled).await,
        ReversalRequest::Review { reversal, review } => record_review(checkout, *reversal, review).await,
        ReversalRequest::CheckPayout { refund } => check_payout(checkout, *refund).await,
    }
}

/// Adds the effects of a report to a transaction without postings. Returns its reversal, if it has one.
pub(super) async fn add_report(
    checkout: &Checkout<'_>,
    id: Uid,
    report: &ReversalReport,
    decided: &mut Decided,
) -> FlowResult<Option<Uid>> {
    let order_id = read::<Payment>(checkout, id).await?.0.order_id;
    let order = Box::pin(add_step(checkout, order_id, OrderCommand::Use, decided)).await?.before;
    let (payment, version) = read::<Payment>(checkout, id).await?;
    if payment.provider == PaymentMethod::Mock && !payment.status.is_captured() {
        let detail = format!("the payment is {}: wait until it is captured", payment.status.as_str());
        let details = json!({"status": payment.status});
        return Err(refuse(checkout, CodedRefusal::new(RefusalCode::InvalidTransition, detail, &details)));
    }
    let (reversals, refunds) = (reversals_of(checkout, &payment).await?, refunds_of(checkout, id, order_id).await?);
    let is_own = |payout: &&Payout| payout.payment_id == Some(id.into()) && payout.provider == payment.provider;
    let payouts = refunds.iter().filter_map(|(id, refund, _)| Some((*id, refund.payouts.iter().find(is_own)?.clone())));
    let payouts: Vec<_> = payouts.collect();
    let approval_above_minor = approvals::rules(checkout)?.refund_limit(payment.currency, RefundDestination::Original);
    let books = PaymentBooks {
        id,
        payment: &payment,
        order: &order,
        reversals: &reversals,
        payouts: &payouts,
        approval_above_minor,
        reverses_unshipped: reverses_unshipped(checkout),
    };
    let Some(mut booking) = books.book(report, checkout.now_ms).map_err(|why| refuse(checkout, why))? else {
        return Ok(books.find(report).map(|(id, _)| *id));
    };
    let reversal_id = booking.id.unwrap_or_else(|| checkout.ids.next(checkout.now_ms, checkout.reign));
    let action = PaymentAction::Reverse {
        reversal: reversal_id.into(),
        refunded_minor: booking.refunded_minor(),
        excess_minor: booking.excess_minor,
        query_at_ms: next_query_ms(checkout, reversal_id, &booking.reversal),
    };
    perform_on::<Payment>(checkout, id, version, &action, decided).await?;
    if let Some((refund, _, version)) = refunds.iter().find(|(refund, ..)| Some(*refund) == booking.undone) {
        let new_ids = std::array::from_fn(|_| checkout.ids.next(checkout.now_ms, checkout.reign));
        let undo =
            OrderCommand::UndoRefund { refund: *refund, lost_minor: booking.lost_minor, new_ids, approval_above_minor };
        Box::pin(add_step(checkout, order_id, undo, decided)).await?;
        // A refund that this step owes reverses its sale, even if the dispute is still lost in part.
        booking.legs.append(&mut decided.legs);
        perform_on::<Refund>(checkout, *refund, *version, &RefundAction::Undo, decided).await?;
    }
    Box::pin(refund_order(checkout, &mut booking, decided)).await?;
    Box::pin(change_payouts(checkout, &booking, &refunds, decided)).await?;
    if booking.owed_minor > 0 {
        let owed = checkout.ids.next(checkout.now_ms, checkout.reign);
        let mut refund = Refund::of_undone_reversal(owed, id, &payment, booking.owed_minor, checkout.now_ms);
        if booking.awaits_staff {
            let bounce =
                RefundAction::Bounce { refund_no: refund.payouts[0].refund_no.clone(), now_ms: checkout.now_ms };
            refund = refund.perform(bounce).map_err(|why| refuse(checkout, why))?.0;
        }
        Box::pin(create(checkout, owed, &refund, decided)).await?;
    }
    decided.legs = booking.posting(&decided.legs, order.was_shipped());
    Box::pin(mark_order(checkout, reversal_id, &booking.reversal, booking.holds_order, decided)).await?;
    match booking.id {
        Some(id) => perform::<Reversal>(checkout, id, &booking.reversal, decided).await?,
        None => create(checkout, reversal_id, &booking.reversal, decided).await?,
    }
    Ok(Some(reversal_id))
}

async fn reversals_of(checkout: &Checkout<'_>, payment: &Payment) -> FlowResult<Vec<(Uid, Reversal)>> {
    let mut reversals = Vec::new();
    for id in &payment.reversal_ids {
        reversals.push((id.uid(), read(checkout, id.uid()).await?.0));
    }
    Ok(reversals)
}

async fn refunds_of(checkout: &Checkout<'_>, payment: Uid, order: OrderId) -> FlowResult<VersionedRefunds> {
    let ids: Result<Vec<_>, _> =
        checkout.view()?.document_ids::<Refund>(Refund::of_order(order), None, false).collect();
    let mut refunds = Vec::new();
    for id in ids? {
        let (refund, version) = read::<Refund>(checkout, id.uid()).await?;
        if refund.status.is_granted() && refund.payouts.iter().any(|payout| payout.payment_id == Some(payment.into())) {
            refunds.push((id.uid(), refund, version));
        }
    }
    Ok(refunds)
}

/// Adds the refund that the order gets, and records it in the reversal.
async fn refund_order(checkout: &Checkout<'_>, booking: &mut ReversalBooking, decided: &mut Decided) -> FlowResult<()> {
    let (reversal, amount_minor) = (&booking.reversal, booking.to_order_minor);
    if amount_minor == 0 {
        return Ok(());
    }
    let id = checkout.ids.next(checkout.now_ms, checkout.reign);
    let records_unsold = reversal.status == ReversalStatus::Lost && reverses_unshipped(checkout);
    let command =
        OrderCommand::Reverse { refund: id, payment: reversal.payment_id.uid(), amount_minor, records_unsold };
    let step = Box::pin(add_step(checkout, reversal.order_id, command, decided)).await?;
    let planned = step.after.refunds().find(|refund| refund.id == id && refund.amount_minor() == amount_minor);
    let planned = planned.ok_or_else(|| failed(format!("{} has not taken {amount_minor}", reversal.order_id)))?;
    let refund = Refund::of_reversal(&step.after, planned, booking, step.coupons_returned.clone(), checkout.now_ms);
    Box::pin(order_payments::pay_out(checkout, reversal.order_id, id, 0, reversal.provider, decided)).await?;
    booking.reversal.refund_id = Some(id.into());
    booking.reversal.refund_nos.extend(refund.payouts.iter().map(|payout| payout.refund_no.clone()));
    if let Some(unsold) = step.after.unsold_by(id) {
        booking.reverse_sale(&step.after, &unsold, &mut decided.legs);
    }
    create(checkout, id, &refund, decided).await
}

fn reverses_unshipped(checkout: &Checkout<'_>) -> bool {
    checkout.journal.feature_level() >= TERMS_LEVEL
}

async fn change_payouts(
    checkout: &Checkout<'_>,
    booking: &ReversalBooking,
    refunds: &VersionedRefunds,
    decided: &mut Decided,
) -> FlowResult<()> {
    let now_ms = checkout.now_ms;
    for (id, refund, version) in refunds {
        let number_in = |payouts: &[(Uid, Payout)]| {
            payouts.iter().find(|(refund, _)| refund == id).map(|(_, payout)| payout.refund_no.clone())
        };
        let set_off_minor = booking.set_off.filter(|(refund, _)| refund == id).map(|(_, minor)| minor);
        let action = match (number_in(&booking.settled), number_in(&booking.bounced)) {
            (Some(refund_no), _) => {
                Some(RefundAction::Settle { refund_no, provider_ref: booking.reversal.provider_ref.clone(), now_ms })
            }
            (None, Some(refund_no)) => Some(RefundAction::Bounce { refund_no, now_ms }),
            (None, None) => refund.follow_reversal(&booking.reversal, set_off_minor, now_ms),
        };
        if let Some(action) = action {
            refunds::add_action(checkout, *id, (refund, *version), action, decided).await?;
        }
    }
    Ok(())
}

/// A set-off also changes the payment, so that no excess is used twice.
async fn check_payout(checkout: &Checkout<'_>, id: Uid) -> FlowResult<Decided> {
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    let (refund, version) = read::<Refund>(checkout, id).await?;
    let unsent = refund.unsent_payout().and_then(|payout| Some((payout, payout.payment_id?.uid())));
    let Some((payout, payment_id)) = unsent else { return Ok(decided) };
    let (payment, payment_version) = read::<Payment>(checkout, payment_id).await?;
    let is_disputed = reversals_of(checkout, &payment).await?.iter().any(|(_, reversal)| reversal.blocks_refunds());
    let (refund_no, now_ms) = (payout.refund_no.clone(), checkout.now_ms);
    let (action, amount_minor) = match payout.check(&payment, is_disputed) {
        None => return Ok(decided),
        Some(PayoutCheck::Defer) => (RefundAction::Defer { refund_no, now_ms }, 0),
        Some(PayoutCheck::SetOff(amount_minor)) => {
            (RefundAction::SetOff { refund_no, amount_minor, now_ms }, amount_minor)
        }
    };
    let set_off = PaymentAction::SetOff { amount_minor };
    perform_on::<Payment>(checkout, payment_id, payment_version, &set_off, &mut decided).await?;
    perform_on::<Refund>(checkout, id, version, &action, &mut decided).await?;
    Ok(decided)
}

async fn mark_order(
    checkout: &Checkout<'_>,
    id: Uid,
    reversal: &Reversal,
    holds: bool,
    decided: &mut Decided,
) -> FlowResult<()> {
    let mark =
        ReversalMark { reversal: id, payment: reversal.payment_id.uid(), blocks_refunds: reversal.blocks_refunds() };
    let step = add_step(checkout, reversal.order_id, OrderCommand::MarkReversal { mark, holds }, decided).await?;
    let is_own_money = step.after.receipt_sources().any(|source| source.payment == mark.payment);
    if holds && is_own_money && step.before.status() == OrderStatus::OnHold {
        holds::open(checkout, reversal.order_id, HoldReason::Dispute, None, decided).await?;
    }
    Ok(())
}

fn next_query_ms(checkout: &Checkout<'_>, id: Uid, reversal: &Reversal) -> Option<i64> {
    let is_followed = reversal.status.is_undecided()
        && reversal.provider.needs_account()
        && checkout.now_ms - id.time_ms() < QUERIED_AGE_MS_MAX;
    is_followed.then_some(checkout.now_ms + QUERY_INTERVAL_MS)
}

async fn end_query(checkout: &Checkout<'_>, id: Uid, scheduled: Option<Timestamp>) -> FlowResult<Decided> {
    let (payment, version) = read::<Payment>(checkout, id).await?;
    let reversals = reversals_of(checkout, &payment).await?;
    let query_at_ms = reversals.iter().find_map(|(id, reversal)| next_query_ms(checkout, *id, reversal));
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    // A payment whose capture has failed keeps its dead letter.
    if payment.status.is_captured() && payment.calls.next_at == scheduled {
        perform_on::<Payment>(checkout, id, version, &PaymentAction::Follow { query_at_ms }, &mut decided).await?;
    }
    Ok(decided)
}

async fn record_review(checkout: &Checkout<'_>, id: Uid, review: &SignOff) -> FlowResult<Decided> {
    let (before, version) = read::<Reversal>(checkout, id).await?;
    let after = Reversal { review: before.review.clone().or_else(|| Some(review.clone())), ..before.clone() };
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    if after.blocks_refunds() != before.blocks_refunds() {
        Box::pin(mark_order(checkout, id, &after, false, &mut decided)).await?;
        for (id, refund, version) in refunds_of(checkout, after.payment_id.uid(), after.order_id).await? {
            if let Some(action) = refund.follow_reversal(&after, None, checkout.now_ms) {
                perform_on::<Refund>(checkout, id, version, &action, &mut decided).await?;
            }
        }
    }
    perform_on::<Reversal>(checkout, id, version, &after, &mut decided).await?;
    Ok(decided)
}
