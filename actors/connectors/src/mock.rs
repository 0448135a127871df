//! A provider that moves no money, for demonstrations and tests.
//!
//! It has no state: everything follows from a payment's amount and times, so all nodes agree, also
//! after a restart. Its callbacks are signed according to Standard Webhooks.

use std::{
    future::ready,
    sync::atomic::{AtomicBool, Ordering},
};

use agora_domain::{
    Currency, Money,
    payments::{PaymentReport, RefundReport, ReversalReport},
};
use base64::{Engine, prelude::BASE64_STANDARD};
use http::{HeaderMap, HeaderName};
use jiff::civil::Date;
use ring::hmac;
use serde::{Deserialize, Serialize};

use crate::{
    callback::{CallbackRefusal, ProviderNotice, check_fresh, required_header},
    provider::{DayFile, PaymentProvider, ProviderCall, ProviderError, ProviderPayment, ProviderRefund},
};

/// Time that the buyer takes to pay, and the interval between the callbacks of one payment.
const STEP_MS: i64 = 50;
/// Time after the expiry at which a late buyer pays.
const LATE_MS: i64 = 2_000;
/// Time after the start of a payment during which creating it times out.
const TIMEOUT_MS: i64 = 1_000;
const SIGNATURE_HEADERS: [&str; 3] = ["webhook-id", "webhook-timestamp", "webhook-signature"];

static ALWAYS_SUCCEEDS: AtomicBool = AtomicBool::new(false);

#[derive(Clone, Copy, PartialEq, Eq)]
enum MockScenario {
    Decline,
    FailureAfterSuccess,
    SuccessAfterExpiry,
    RepeatedCallbacks,
    ReorderedCallbacks,
    NoCallback,
    WrongAmount,
    WrongCurrency,
    Timeout,
    RefundFailsOnce,
    RefundAbnormal,
    Success,
}

impl MockScenario {
    fn of(payment: &ProviderPayment) -> Self {
        match payment.amount.minor % 100 {
            _ if ALWAYS_SUCCEEDS.load(Ordering::Relaxed) => Self::Success,
            1 => Self::Decline,
            2 => Self::FailureAfterSuccess,
            3 => Self::SuccessAfterExpiry,
            4 => Self::RepeatedCallbacks,
            5 => Self::ReorderedCallbacks,
            6 => Self::NoCallback,
            7 => Self::WrongAmount,
            8 => Self::WrongCurrency,
            9 => Self::Timeout,
            10 => Self::RefundFailsOnce,
            11 => Self::RefundAbnormal,
            _ => Self::Success,
        }
    }
}

/// The money that the mock pretends to collect for a payment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MockCharge {
    pub transaction_id: String,
    pub amount: Money,
    /// May be in the future.
    pub paid_ms: i64,
}

#[derive(Clone, Debug)]
pub struct MockCallback {
    /// The time at which it is to be delivered.
    pub at_ms: i64,
    pub headers: HeaderMap,
    pub body: Vec<u8>,
}

#[derive(Serialize, Deserialize)]
struct MockEvent<'a> {
    r#type: &'a str,
    pay_no: &'a str,
    transaction_id: &'a str,
    amount_minor: i64,
    currency: &'a str,
    paid_ms: i64,
}

const SUCCEEDED: &str = "payment.succeeded";
const FAILED: &str = "payment.failed";
const PENDING: &str = "payment.pending";

pub struct MockProvider {
    key: hmac::Key,
}

impl MockProvider {
    pub fn new(secret: &[u8]) -> Self {
        Self { key: hmac::Key::new(hmac::HMAC_SHA256, secret) }
    }

    /// Lets every amount succeed in this process. The prices in a rehearsal are not meant to select a failure.
    pub fn always_succeed() {
        ALWAYS_SUCCEEDS.store(true, Ordering::Relaxed);
    }

    /// Returns `None` for a payment that is declined.
    pub fn charge(payment: &ProviderPayment) -> Option<MockCharge> {
        let (mut amount, mut paid_ms) = (payment.amount, payment.created_ms + STEP_MS);
        match MockScenario::of(payment) {
            MockScenario::Decline => return None,
            MockScenario::SuccessAfterExpiry => paid_ms = payment.expires_ms + LATE_MS,
            MockScenario::Timeout => paid_ms += TIMEOUT_MS,
            MockScenario::WrongAmount => amount.minor -= 1,
            MockScenario::WrongCurrency if amount.currency == Currency::CNY => amount.currency = "USD".parse().ok()?,
            MockScenario::WrongCurrency => amount.currency = Currency::CNY,
            _ => {}
        }
        Some(MockCharge { transaction_id: format!("mock_{}", payment.pay_no), amount, paid_ms })
    }

    pub fn pays_refund(refund: &ProviderRefund) -> bool {
        refund_failure(refund).is_none()
    }

    /// Returns the callbacks that follow the creation of a payment, in order of time.
    pub fn callbacks(&self, payment: &ProviderPayment) -> Vec<MockCallback> {
        let Some(MockCharge { transaction_id, amount, paid_ms }) = Self::charge(payment) else { return Vec::new() };
        let types: &[&str] = match MockScenario::of(payment) {
            MockScenario::NoCallback => &[],
            MockScenario::FailureAfterSuccess => &[SUCCEEDED, FAILED],
            MockScenario::RepeatedCallbacks => &[SUCCEEDED; 5],
            MockScenario::ReorderedCallbacks => &[SUCCEEDED, PENDING],
            _ => &[SUCCEEDED],
        };
        let callback = |(&r#type, step): (&&str, i64)| {
            let (pay_no, amount_minor, currency) = (&payment.pay_no, amount.minor, amount.currency.as_str());
            let event = MockEvent { r#type, pay_no, transaction_id: &transaction_id, amount_minor, currency, paid_ms };
            let body = serde_json::to_vec(&event).expect("texts and numbers are valid JSON");
            self.sign(&format!("{pay_no}-{}", event.r#type), paid_ms + step * STEP_MS, body)
        };
        types.iter().zip(0..).map(callback).collect()
    }

    /// Signs a callback. Panics if `id` cannot be the value of a header.
    pub fn sign(&self, id: &str, at_ms: i64, body: Vec<u8>) -> MockCallback {
        let time = (at_ms / 1000).to_string();
        let signature = format!("v1,{}", BASE64_STANDARD.encode(hmac::sign(&self.key, &message(id, &time, &body))));
        let values = [id, &time, &signature].map(|value| value.parse().expect("printable ASCII"));
        let headers = SIGNATURE_HEADERS.map(HeaderName::from_static).into_iter().zip(values).collect();
        MockCallback { at_ms, headers, body }
    }
}

impl PaymentProvider for MockProvider {
    fn create<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentReport> {
        Box::pin(ready(match MockScenario::of(payment) {
            MockScenario::Decline => Ok(declined()),
            // Not an outage, which would let one amount open the circuit breaker for all.
            MockScenario::Timeout if now_ms < payment.created_ms + TIMEOUT_MS => {
                Err(ProviderError::Refused("the mock provider timed out".into()))
            }
            _ => Ok(PaymentReport::Opened { action: None, provider_ref: None }),
        }))
    }

    fn query<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentReport> {
        Box::pin(ready(Ok(match Self::charge(payment) {
            None => declined(),
            Some(charge) if now_ms < charge.paid_ms && payment.transaction_id.is_none() => PaymentReport::StillOpen,
            Some(charge) => paid(charge),
        })))
    }

    /// The mock cannot remember that a payment was closed, so a buyer who pays is always faster. A
    /// late buyer's payment stays open, so that it is found even if its callback is lost.
    fn close<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentReport> {
        match MockScenario::of(payment) {
            MockScenario::SuccessAfterExpiry => self.query(payment, now_ms),
            _ => Box::pin(ready(Ok(Self::charge(payment).map_or(PaymentReport::Closed, paid)))),
        }
    }

    fn refund<'a>(&'a self, refund: &'a ProviderRefund, now_ms: i64) -> ProviderCall<'a, RefundReport> {
        let succeeded =
            RefundReport::Succeeded { provider_ref: Some(format!("mock_{}", refund.refund_no)), at_ms: now_ms };
        Box::pin(ready(Ok(refund_failure(refund).unwrap_or(succeeded))))
    }

    fn query_refund<'a>(&'a self, refund: &'a ProviderRefund, now_ms: i64) -> ProviderCall<'a, RefundReport> {
        self.refund(refund, now_ms)
    }

    /// The mock's reversals are requests to the shop, so there are none that the shop lacks.
    fn reversals<'a>(&'a self, _: &'a ProviderPayment, _: i64) -> ProviderCall<'a, Vec<ReversalReport>> {
        Box::pin(ready(Ok(Vec::new())))
    }

    fn verify_callback(
        &self,
        headers: &HeaderMap,
        body: &[u8],
        now_ms: i64,
    ) -> Result<ProviderNotice, CallbackRefusal> {
        let [id, time, signature] = SIGNATURE_HEADERS.map(|name| required_header(headers, name));
        let (id, time, signature) = (id?, time?, signature?);
        check_fresh(time, now_ms)?;
        let tag = signature.strip_prefix("v1,").and_then(|tag| BASE64_STANDARD.decode(tag).ok()).unwrap_or_default();
        hmac::verify(&self.key, &message(id, time, body), &tag).map_err(|_| CallbackRefusal::Signature)?;
        let event: MockEvent = serde_json::from_slice(body)?;
        let amount = Money::new(event.amount_minor, event.currency.parse().map_err(|_| CallbackRefusal::Malformed)?);
        let report = match event.r#type {
            SUCCEEDED => {
                PaymentReport::Paid { transaction_id: event.transaction_id.into(), amount, paid_ms: event.paid_ms }
            }
            FAILED => declined(),
            _ => PaymentReport::StillOpen,
        };
        Ok(ProviderNotice::Payment { pay_no: event.pay_no.into(), report, app_id: None })
    }

    fn day_file(&self, _: Date, _: i64) -> ProviderCall<'_, DayFile> {
        Box::pin(ready(Ok(DayFile::NotOffered)))
    }

    fn check_keys(&self, _: i64) -> ProviderCall<'_, ()> {
        Box::pin(ready(Ok(())))
    }
}

fn message(id: &str, time: &str, body: &[u8]) -> Vec<u8> {
    [id.as_bytes(), time.as_bytes(), body].join(&b'.')
}

fn paid(MockCharge { transaction_id, amount, paid_ms }: MockCharge) -> PaymentReport {
    PaymentReport::Paid { transaction_id, amount, paid_ms }
}

fn declined() -> PaymentReport {
    PaymentReport::Failed { reason: "the mock provider declined the payment".into() }
}

fn refund_failure(refund: &ProviderRefund) -> Option<RefundReport> {
    match MockScenario::of(&refund.payment) {
        MockScenario::RefundFailsOnce if !refund.is_retry => {
            Some(RefundReport::Failed { reason: "the mock provider declined the refund: retry it".into() })
        }
        MockScenario::RefundAbnormal => Some(RefundReport::Abnormal {
            reason: "the mock provider cannot deliver the refund: pay it by hand".into(),
        }),
        _ => None,
    }
}
