//! Writes what a provider has reported about the reversals of a payment, from a callback or a query.

use agora_actors::{Consistency, ReadView, WriteRequest, Written};
use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    endpoint::written_document,
    response::problem::ApiResult,
    state::ApiState,
};
use agora_connectors::{PaymentAnswer, PaymentProvider, ProviderError, ProviderPayment};
use agora_domain::{
    Command, Uid,
    id::PrefixedId,
    payments::{Payment, PaymentCommand, PaymentReport, Refund, Reversal, ReversalReport, ReversalRequest},
    people::{Actor, Requester},
};
use tokio::time::Instant;

/// Returns the reversals of a payment whose query has returned `answer`. Money of another amount is
/// never booked, so its return is not either.
pub async fn query_reversals(
    provider: &dyn PaymentProvider,
    (id, payment): (Uid, &Payment),
    answer: &PaymentAnswer,
    now_ms: i64,
) -> Result<Vec<ReversalReport>, ProviderError> {
    match &answer.report {
        PaymentReport::Paid { transaction_id, amount, .. } if *amount == payment.collected() => {
            if let Some(listed) = &answer.reversals {
                return Ok(listed.clone());
            }

            let paid =
                ProviderPayment { transaction_id: Some(transaction_id.clone()), ..ProviderPayment::new(id, payment) };
            provider.reversals(&paid, now_ms).await
        }
        _ => Ok(Vec::new()),
    }
}

/// Records reports, and returns whether any contained news. `capture` is the report that the payment
/// is paid, unless the shop has booked that. The first reversal is then also recorded before it, so
/// that the order is never ready to ship.
///
/// # Errors
/// A write was rejected or has an unknown outcome. All of them can be repeated.
pub async fn record_reversals(
    api: &ApiState,
    payment: Uid,
    capture: Option<PaymentReport>,
    reports: Vec<ReversalReport>,
    deadline: Instant,
) -> ApiResult<bool> {
    let reports = without_own_refunds(api, payment, reports, deadline).await?;
    let reversal = |report| Command::Reversal(Box::new(ReversalRequest::Report { payment, report }));
    let mut commands = Vec::new();
    if let Some(report) = capture {
        commands.extend(reports.first().cloned().map(reversal));
        commands.push(Command::Payment(PaymentCommand::Report { payment, report }));
    }
    let mut has_news = false;
    for command in commands.into_iter().chain(reports.into_iter().map(reversal)) {
        let written = submit(api, command, deadline).await?;
        has_news |= written_document(&written)?.index == written.index;
    }
    Ok(has_news)
}

/// Books a payment whose reversals the provider cannot list at the moment, and schedules their query.
/// Waiting for them could let the order expire, although the provider has the money.
///
/// # Errors
/// A write was rejected or has an unknown outcome. Both can be repeated.
pub async fn record_capture(api: &ApiState, payment: Uid, report: PaymentReport, deadline: Instant) -> ApiResult<()> {
    let written = submit(api, Command::Payment(PaymentCommand::Report { payment, report }), deadline).await?;

    // A payment whose capture has failed keeps its dead letter.
    let is_captured = written_document(&written)?.read::<Payment>()?.status.is_captured();
    if is_captured {
        submit(api, Command::Payment(PaymentCommand::CallNow { payment }), deadline).await?;
    }
    Ok(())
}

async fn submit(api: &ApiState, command: Command, deadline: Instant) -> ApiResult<Written> {
    let request = WriteRequest { requester: Requester::of(Actor::Provider), ..write_once(api, command) };
    accepted(api.shop.submit(request, deadline).await?)
}

/// Anybody with access to the provider can give a refund a number, so it counts only if the shop has
/// sent it for this payment. The rows must be newer than the reports.
async fn without_own_refunds(
    api: &ApiState,
    payment: Uid,
    reports: Vec<ReversalReport>,
    deadline: Instant,
) -> ApiResult<Vec<ReversalReport>> {
    if reports.is_empty() {
        return Ok(reports);
    }
    let view = api.shop.read(Consistency::Linearizable, None, deadline).await?;
    let own = refunds_at_app(&view, payment)?;
    let mut foreign = Vec::new();
    for mut report in reports.into_iter().filter(|report| !own.contains(&report.provider_ref)) {
        let number = report.refund_no.take().unwrap_or_default();
        let refund = Refund::id_of(&number).map_or(Ok(None), |id| view.content::<Refund>(id))?;
        if refund.is_none_or(|refund| !refund.may_have_sent(&number, payment, &report.provider_ref)) {
            foreign.push(report);
        }
    }
    Ok(foreign)
}

/// Returns the references of the refunds that the shop has requested from an app, which may omit their numbers.
fn refunds_at_app(view: &ReadView, id: Uid) -> ApiResult<Vec<String>> {
    let payment = view.content::<Payment>(id)?.filter(|payment| payment.provider.is_app());
    let Some(payment) = payment else { return Ok(Vec::new()) };

    // A reversal can settle a failed payout, and its later steps must still be recorded.
    let mut booked = Vec::new();
    for reversal in &payment.reversal_ids {
        booked.extend(view.content::<Reversal>(reversal.uid())?.map(|reversal| reversal.provider_ref));
    }

    let mut references = Vec::new();
    for refund in view.document_ids::<Refund>(Refund::of_order(payment.order_id), None, false) {
        let Some(refund) = view.content::<Refund>(refund?.uid())? else { continue };
        for payout in &refund.payouts {
            let is_sent = |reference: &String| {
                !booked.contains(reference) && refund.may_have_sent(&payout.refund_no, id, reference)
            };
            references.extend(payout.provider_ref.clone().filter(is_sent));
        }
    }
    Ok(references)
}
