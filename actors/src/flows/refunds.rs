//! Flows of refunds. The order's step moves money, stock and coupons; the refund's document changes
//! in the same transaction.
//!
//! The order's grant comes first, but the document determines the order's step. So a flow reads the
//! document, lets the order decide, and begins again if the document has changed in between.

use agora_domain::{
    Uid,
    buyers::Customer,
    document::{CodedRefusal, DocumentBody, DocumentOperation, DocumentRequest},
    id::PrefixedId,
    ledger::{self, LedgerAccount},
    order::PaymentMethod,
    payments::{NewRefund, Payment, PaymentAction, Refund, RefundAction, RefundCause, RefundRequest, RefundSettings},
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        document_grants::{again_if_refused, failed, use_document},
        documents::{self, perform, write_also},
        order_payments,
        rule_checks::refuse,
    },
    read::ReadView,
};

pub(super) async fn request(checkout: &Checkout<'_>, request: &RefundRequest) -> FlowResult<Decided> {
    let now_ms = checkout.now_ms;
    let (id, action) = match request.clone() {
        RefundRequest::Create(request) => return create(checkout, &request).await,
        RefundRequest::Approve { refund, by } => {
            (refund, RefundAction::Approve { by, coupons_returned: Vec::new(), now_ms })
        }
        RefundRequest::Reject { refund, by, reason } => (refund, RefundAction::Reject { by, reason }),
        RefundRequest::Retry { refund } => (refund, RefundAction::Retry { now_ms }),
        RefundRequest::Redeliver { refund } => (refund, RefundAction::Redeliver { now_ms }),
        RefundRequest::Confirm { refund, payout } => (refund, RefundAction::Confirm { payout: *payout, now_ms }),
        RefundRequest::Report { refund_no, report } => {
            let unknown = || refuse(checkout, CodedRefusal::not_found("payout", &refund_no));
            (Refund::id_of(&refund_no).ok_or_else(unknown)?, RefundAction::Report { refund_no, report, now_ms })
        }
    };
    step(checkout, id, action).await
}

async fn create(checkout: &Checkout<'_>, request: &NewRefund) -> FlowResult<Decided> {
    let id = checkout.ids.next(checkout.now_ms, checkout.reign);
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    let settings = ReadView::of(checkout.rows.as_ref())?.content::<RefundSettings>(RefundSettings::KIND.only_id())?;
    let limit = settings.unwrap_or_default().approval_above_minor;
    let (step, planned) =
        order_payments::refund(checkout, request.order, request.for_order(id), limit, &mut decided).await?;
    let buyer = ReadView::of(checkout.rows.as_ref())?.content::<Customer>(step.after.account.0)?;
    let mut refund =
        Refund::requested(request, &step.after, &planned, buyer.as_ref()).map_err(|why| refuse(checkout, why))?;
    if step.after.requested_refund() != Some(id) {
        refund.grant(step.coupons_returned, checkout.now_ms);
    }
    documents::create(checkout, id, &refund, &mut decided).await?;
    Ok(decided)
}

async fn step(checkout: &Checkout<'_>, id: Uid, mut action: RefundAction) -> FlowResult<Decided> {
    let (refund, version) = read(checkout, id).await?;
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    if let Err(halt) = add_effects(checkout, id, &refund, &mut action, &mut decided).await {
        drop(decided);
        // The order refuses an approval that another request has just carried out.
        let is_outdated = read(checkout, id).await?.1 != version;
        return Err(if is_outdated { again_if_refused(halt, id) } else { halt });
    }
    let operation = DocumentOperation::Perform(json!(action).to_string());
    let request = DocumentRequest { kind: Refund::KIND.number, id: Some(id), if_version: Some(version), operation };
    write_also(checkout, id, &request, &mut decided).await.map_err(|halt| again_if_refused(halt, id))?;
    Ok(decided)
}

/// Returns a refund without changes in flight, and its version. Keeps no grant.
async fn read(checkout: &Checkout<'_>, id: Uid) -> FlowResult<(Refund, u64)> {
    let grant = use_document(checkout, Refund::KIND.number, id).await?;
    let document = grant.terms.as_ref().ok_or_else(|| failed(format!("refund {id} has no content")))?;
    Ok((document.read().map_err(|error| failed(error.to_string()))?, document.version))
}

/// Adds what an action changes outside the refund. An approval receives the returned coupons.
async fn add_effects(
    checkout: &Checkout<'_>,
    id: Uid,
    before: &Refund,
    action: &mut RefundAction,
    decided: &mut Decided,
) -> FlowResult<()> {
    let (after, _) = before.clone().perform(action.clone()).map_err(|refusal| refuse(checkout, refusal))?;
    let moved =
        before.payouts.iter().zip(&after.payouts).position(|(was, is)| is.has_succeeded() != was.has_succeeded());
    match (action, before.for_order(id), moved) {
        (RefundAction::Approve { coupons_returned, .. }, Some(requested), _) => {
            let (step, planned) = order_payments::refund(checkout, before.order_id, requested, None, decided).await?;
            let promised = before.payouts.iter().map(|payout| (payout.provider, payout.amount));
            if !promised.eq(planned.payouts.iter().map(|payout| (payout.method, payout.amount))) {
                return Err(failed(format!("the payouts of refund {id} have changed since it was requested")));
            }
            *coupons_returned = step.coupons_returned;
        }
        (RefundAction::Reject { .. }, Some(_), _) => {
            order_payments::reject_refund(checkout, before.order_id, id, decided).await?;
        }
        (RefundAction::Confirm { payout, .. }, _, Some(at)) => {
            pay_out(checkout, id, before, at, before.payouts[at].manual_method(payout.method), decided).await?;
        }
        (_, _, Some(at)) if before.payouts[at].has_succeeded() => {
            let bounced = &before.payouts[at];
            let provider = LedgerAccount::ProviderClearing(bounced.provider);
            decided.legs.extend(ledger::transfer(provider, LedgerAccount::RefundClearing, bounced.amount));
        }
        (_, _, Some(at)) => pay_out(checkout, id, before, at, before.payouts[at].provider, decided).await?,
        (_, _, None) => {}
    }
    Ok(())
}

/// Posts that the payout at a position has reached the buyer.
async fn pay_out(
    checkout: &Checkout<'_>,
    id: Uid,
    refund: &Refund,
    position: usize,
    by: PaymentMethod,
    decided: &mut Decided,
) -> FlowResult<()> {
    let payout = &refund.payouts[position];
    if refund.cause != RefundCause::Surplus && !payout.bounced {
        return order_payments::pay_out(checkout, refund.order_id, id, position as u32, by, decided).await.map(drop);
    }
    let account = by.payout_account(refund.customer_id);
    decided.legs.extend(ledger::transfer(LedgerAccount::RefundClearing, account, payout.amount));
    let Some(payment) = payout.payment_id.filter(|_| !payout.bounced) else { return Ok(()) };
    let refunded = PaymentAction::Refunded { amount_minor: payout.amount.minor };
    perform::<Payment>(checkout, payment.uid(), &refunded, decided).await
}
