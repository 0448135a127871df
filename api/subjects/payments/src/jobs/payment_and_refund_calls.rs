//! Turns payments and refunds that are due into calls to their provider.

use std::{sync::Arc, time::Duration};

use agora_actors::{
    ReadView,
    external::{CallCause, CallFailure, CallRefusal, CallResult, Connector, LaneConfig},
};
use agora_api_base::{kinds::BackupChange, state::ApiState};
use agora_api_providers::registry::{ProviderRegistry, payment_provider};
use agora_connectors::{
    PaymentAnswer, PaymentFailure, PaymentProvider, PaymentStep, ProviderError, ProviderPayment, ProviderRefund,
};
use agora_domain::{
    Command, Document, Uid,
    address::Address,
    agents::Withdrawal,
    calls::CallAttempts,
    document::{AUDIT_LEVEL, DocumentBody},
    external_account::ProviderStatus,
    id::PrefixedId,
    order::PaymentMethod,
    payments::{
        Payment, PaymentCall, PaymentCommand, PaymentReport, PayoutCall, ProviderAccount, Refund, RefundReport,
        RefundRequest, Reversal, ReversalReport, ReversalRequest,
    },
};
use futures_util::future::{BoxFuture, TryFutureExt};
use tokio::time::{Instant, timeout};

use super::{
    mock_callbacks::MockCallbacks,
    payment_starts::PaymentStart,
    payout_calls::{call_for_withdrawal, failed_withdrawal},
};
use crate::reversals::{query_reversals, record_capture, record_reversals};

/// Maximum number of concurrent calls to the mock. They only wait for their commit.
const MOCK_CALLS_MAX: usize = 512;
/// See [`Connector::uncommitted_max`]. Providers recognize a repeated call by its number.
const UNCOMMITTED_MAX: usize = 2_048;
/// Maximum time for a call, which can consist of several requests.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum time for a call to PayPal, whose query can take five requests.
const PAYPAL_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) fn start_lane(api: &ApiState, method: PaymentMethod) {
    if let Some(number) = method.lane() {
        let calls_max = if method == PaymentMethod::Mock { MOCK_CALLS_MAX } else { api.config.payment_calls_max };
        let config = LaneConfig { number, name: method.as_str(), calls_max, timeout: call_timeout(method) };
        api.shop.start_lane(config, PaymentConnector { api: api.clone(), mock_callbacks: MockCallbacks::default() });
    }
}

fn call_timeout(method: PaymentMethod) -> Duration {
    if method == PaymentMethod::Paypal { PAYPAL_TIMEOUT } else { CALL_TIMEOUT }
}

struct PaymentConnector {
    api: ApiState,
    mock_callbacks: MockCallbacks,
}

impl Connector for PaymentConnector {
    fn run<'a>(&'a self, document: &'a Document, now_ms: i64) -> BoxFuture<'a, Result<CallResult, CallFailure>> {
        if document.kind == Payment::KIND.number {
            Box::pin(self.call_for_payment(document, now_ms).map_ok(move |command| judged(document, command)))
        } else if document.kind == Withdrawal::KIND.number {
            Box::pin(call_for_withdrawal(&self.api, document, now_ms))
        } else {
            Box::pin(self.call_for_refund(document, now_ms).map_ok(move |command| judged(document, command)))
        }
    }

    fn uncommitted_max(&self) -> usize {
        UNCOMMITTED_MAX
    }

    fn failed(&self, document: &Document, failure: CallFailure, now_ms: i64) -> Option<Command> {
        if document.kind == Withdrawal::KIND.number {
            return failed_withdrawal(document, failure, now_ms);
        }
        let CallFailure { message: error, is_outage, cause } = failure;
        let can_wait = is_outage || cause == Some(CallCause::PartialOutage);
        let counts = |calls: &CallAttempts| !can_wait || calls.counts_outage(now_ms);
        if let Ok(payment) = document.read::<Payment>() {
            let report = PaymentCommand::Report { payment: document.id, report: PaymentReport::CallFailed { error } };
            return counts(&payment.calls).then_some(Command::Payment(report));
        }
        let refund: Refund = document.read().ok()?;
        let (_, payout) = refund.next_call()?;
        let report =
            RefundRequest::Report { refund_no: payout.refund_no.clone(), report: RefundReport::CallFailed { error } };
        counts(&refund.calls).then_some(Command::Refund(report))
    }
}

impl PaymentConnector {
    async fn call_for_payment(&self, document: &Document, now_ms: i64) -> Result<Command, CallFailure> {
        let payment: Payment = document.read().map_err(CallFailure::single)?;
        let is_start = payment.next_call() == PaymentCall::Create;
        let mut counted = is_start.then(|| PaymentStart::begin(&self.api, payment.provider));
        let provider = self.provider(&payment)?;
        let is_order_code = self.account(&payment).is_some_and(|account| account.options.order_codes);
        let shown_no = self.api.shop.short_no(payment.order_id).unwrap_or_else(|| payment.order_id.number());
        let address = self.address(&payment)?;
        let request =
            ProviderPayment { shown_no, address, is_order_code, ..ProviderPayment::new(document.id, &payment) };
        let is_wanted = payment.status.is_open() && now_ms < payment.expires_at.ms();
        let step = match payment.next_call() {
            PaymentCall::Create => PaymentStep::Create,
            PaymentCall::Query if is_wanted => PaymentStep::Collect,
            PaymentCall::Query => PaymentStep::Query,
            PaymentCall::Close => PaymentStep::Close,
        };
        let answer = provider.step(step, &request, now_ms).await.map_err(|error| self.failure(&payment, &error))?;
        let report = match answer.report.clone() {
            PaymentReport::Processing if self.api.shop.cluster().journal().feature_level() < AUDIT_LEVEL => {
                PaymentReport::StillOpen
            }
            report => report,
        };
        if let Some(counted) = &mut counted {
            counted.finish(&report);
        }
        let reversals = self.reversals(provider.as_ref(), (document.id, &payment), answer, now_ms).await?;
        if payment.status.is_captured() || !reversals.is_empty() {
            let capture = (!payment.status.is_captured()).then_some(report);
            let recorded = record_reversals(&self.api, document.id, capture, reversals, Instant::now() + CALL_TIMEOUT);
            Box::pin(recorded).await.map_err(|problem| CallFailure::single(problem.detail))?;
            return Ok(Command::Reversal(Box::new(ReversalRequest::Queried {
                payment: document.id,
                scheduled: payment.calls.next_at,
            })));
        }
        let report = match report {
            // The buyer's bank has refused the debit. The attempt could be paid again, so it is closed.
            PaymentReport::StillOpen if payment.in_transit && payment.status.is_open() => {
                return Ok(Command::Payment(PaymentCommand::Close { payment: document.id }));
            }
            PaymentReport::StillOpen if payment.next_call() == PaymentCall::Close => PaymentReport::NotClosed,
            report => report,
        };
        if payment.provider == PaymentMethod::Mock && is_start {
            self.mock_callbacks.schedule(
                &self.api,
                self.api.part::<ProviderRegistry>().mock().callbacks(&request),
                now_ms,
            );
        }
        Ok(Command::Payment(PaymentCommand::Report { payment: document.id, report }))
    }

    /// Books the capture if the search fails. That is no outage, because the provider has just answered:
    /// an open breaker would keep other buyers from paying.
    async fn reversals(
        &self,
        provider: &dyn PaymentProvider,
        (id, payment): (Uid, &Payment),
        answer: PaymentAnswer,
        now_ms: i64,
    ) -> Result<Vec<ReversalReport>, CallFailure> {
        let limit = call_timeout(payment.provider) / 2;
        let reason = match timeout(limit, query_reversals(provider, (id, payment), &answer, now_ms)).await {
            Ok(Ok(reversals)) => return Ok(reversals),
            Ok(Err(error)) => error.to_string(),
            Err(_) => format!("no response within {limit:?}"),
        };

        if !payment.status.is_captured() {
            let recorded = record_capture(&self.api, id, answer.report, Instant::now() + CALL_TIMEOUT);
            Box::pin(recorded).await.map_err(|problem| CallFailure::single(problem.detail))?;
        }
        let message = format!("the payment is confirmed, but its refunds and disputes cannot be read: {reason}");
        Err(CallFailure { cause: Some(CallCause::PartialOutage), ..CallFailure::single(message) })
    }

    async fn call_for_refund(&self, document: &Document, now_ms: i64) -> Result<Command, CallFailure> {
        let refund: Refund = document.read().map_err(CallFailure::single)?;
        let no_payment = || CallFailure::single("the refund is due, but names no payment to refund");
        let (next_call, payout) = refund.next_call().ok_or_else(no_payment)?;
        let payment_id = payout.payment_id.ok_or_else(no_payment)?.uid();
        let payment: Payment = self.view()?.content(payment_id).map_err(CallFailure::single)?.ok_or_else(no_payment)?;
        if refund.unsent_payout().is_some()
            && payout.check(&payment, self.has_reversal(&payment, Reversal::blocks_refunds)?).is_some()
        {
            return Ok(Command::Reversal(Box::new(ReversalRequest::CheckPayout { refund: document.id })));
        }
        let reported = |report| Command::Refund(RefundRequest::Report { refund_no: payout.refund_no.clone(), report });
        // Rounding or a reversal has left nothing of it.
        if payout.sent().minor == 0 {
            return Ok(reported(RefundReport::Succeeded { provider_ref: None, at_ms: now_ms }));
        }

        // UnionPay finds a refund only by its time, which a restored backup may lack. So staff are asked once.
        let is_unchecked = matches!(next_call, PayoutCall::Create) && payout.unsettled == 0;
        if payment.provider == PaymentMethod::Unionpay && is_unchecked && self.precedes_restore(document.id)? {
            let error = "it may have been paid before the restore: check at UnionPay, then confirm or retry it".into();
            return Ok(reported(RefundReport::Unsettled { error }));
        }

        let provider = self.provider(&payment)?;
        let shown_no = self.api.shop.short_no(payment.order_id).unwrap_or_else(|| payment.order_id.number());
        let request =
            ProviderRefund::new(ProviderPayment { shown_no, ..ProviderPayment::new(payment_id, &payment) }, payout);
        let call = match next_call {
            PayoutCall::Create => provider.refund(&request, now_ms),
            PayoutCall::Query => provider.query_refund(&request, now_ms),
        };
        let report = call.await.map_err(|error| self.failure(&payment, &error))?;
        // The number was used before the approval, for example in the time that a restored backup lacks.
        if let RefundReport::Succeeded { provider_ref: Some(found), .. }
        | RefundReport::Processing { provider_ref: Some(found) } = &report
            && matches!(payment.provider, PaymentMethod::Stripe | PaymentMethod::Paypal | PaymentMethod::App(_))
            && self.has_reversal(&payment, |booked| booked.provider_ref == *found)?
        {
            let reason = format!("its number belongs to {found}, which is already booked as a refund at the provider");
            return Ok(reported(RefundReport::Failed { reason }));
        }
        Ok(reported(report.at_level(self.api.shop.cluster().journal().feature_level())))
    }

    fn precedes_restore(&self, id: Uid) -> Result<bool, CallFailure> {
        let latest = self.view()?.latest::<BackupChange>(BackupChange::RESTORES).map_err(CallFailure::single)?;
        Ok(latest.is_some_and(|(restore, _)| (id.reign(), id) < (restore.reign(), restore)))
    }

    fn address(&self, payment: &Payment) -> Result<Option<Address>, CallFailure> {
        if payment.provider != PaymentMethod::Paypal {
            return Ok(None);
        }
        let order = self.view()?.order(payment.order_id).map_err(CallFailure::single)?;
        Ok(order.and_then(|order| order.address().cloned()))
    }

    fn has_reversal(&self, payment: &Payment, is_meant: impl Fn(&Reversal) -> bool) -> Result<bool, CallFailure> {
        for id in &payment.reversal_ids {
            let reversal = self.view()?.content::<Reversal>(id.uid()).map_err(CallFailure::single)?;
            if reversal.as_ref().is_some_and(&is_meant) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn view(&self) -> Result<ReadView, CallFailure> {
        self.api.shop.read_local().map_err(CallFailure::single)
    }

    fn provider(&self, payment: &Payment) -> Result<Arc<dyn PaymentProvider>, CallFailure> {
        let account = payment.provider_account_id.map(PrefixedId::uid);
        let provider = payment_provider(&self.api, &self.view()?, payment.provider, account);
        provider.map_err(|problem| CallFailure {
            is_outage: self.has_active_account(payment),
            ..CallFailure::single(problem.detail)
        })
    }

    fn failure(&self, payment: &Payment, error: &ProviderError) -> CallFailure {
        let is_outage = match error {
            ProviderError::Unavailable(_) => true,
            ProviderError::Keys(_) => self.has_active_account(payment),
            ProviderError::Refused(_) => false,
        };
        CallFailure { is_outage, ..CallFailure::single(error) }
    }

    /// Bad keys of the active account are an outage, so all calls resume when they are corrected.
    /// Those of a disabled account must not stop the lane. An app shares its lane with no other.
    fn has_active_account(&self, payment: &Payment) -> bool {
        payment.provider.is_app()
            || self.account(payment).is_some_and(|account| account.status == ProviderStatus::Active)
    }

    fn account(&self, payment: &Payment) -> Option<ProviderAccount> {
        let id = payment.provider_account_id?.uid();
        self.view().ok()?.content(id).ok()?
    }
}

/// A declined card or an amount beyond the limits shows that the shop's account works.
fn judged(document: &Document, command: Command) -> CallResult {
    let reason = match &command {
        Command::Payment(PaymentCommand::Report { report: PaymentReport::Failed { reason }, .. })
            if PaymentFailure::of(reason) == PaymentFailure::NotAccepted =>
        {
            reason.clone()
        }
        Command::Refund(RefundRequest::Report {
            report: RefundReport::Failed { reason } | RefundReport::Refused { reason },
            ..
        }) => reason.clone(),
        Command::Refund(_) if sends_nothing(document) => return CallResult::Skipped(command),
        _ => return CallResult::Answered(command),
    };

    let party = document.read::<Payment>().map_or(document.id, |payment| payment.order_id.0);
    CallResult::Refused(CallRefusal { reason, cause: None, party, command: Some(command), can_wait: false })
}

fn sends_nothing(refund: &Document) -> bool {
    refund.read::<Refund>().is_ok_and(|refund| refund.next_call().is_some_and(|(_, payout)| payout.sent().minor == 0))
}
