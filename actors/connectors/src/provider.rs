//! The interface of a payment provider.
//!
//! Invariant: a definite result is always a report. After an error the result is unknown, and the
//! caller repeats the call with the same number, which never moves money a second time.

use std::future::ready;

use agora_domain::{
    Money, Uid,
    address::Address,
    agents::{PayeeAccount, PayoutReport},
    payments::{
        HuabeiPlan, Payer, Payment, PaymentReport, PaymentScene, Payout, RefundReport, ReversalReport, Statement,
        TransferScene,
    },
};
use futures_util::future::{BoxFuture, TryFutureExt};
use http::HeaderMap;
use jiff::civil::Date;

use crate::{
    callback::{CallbackRefusal, ProviderNotice},
    client::OutboundClient,
};

/// The range of times to pay that WeChat Pay and Alipay both accept.
const TIME_TO_PAY_MS_MIN: i64 = 2 * 60_000;
const TIME_TO_PAY_MS_MAX: i64 = 7 * 86_400_000;

/// A call to a provider. It has no deadline of its own and can be dropped at any time.
pub type ProviderCall<'a, T> = BoxFuture<'a, Result<T, ProviderError>>;

/// One merchant's account with a provider. The caller compares reported amounts with its own.
pub trait PaymentProvider: Send + Sync {
    fn create<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentReport>;

    /// Reports `StillOpen` also for a payment that the provider does not know, and `Paid` also for
    /// one that has been refunded.
    fn query<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentReport>;

    /// Queries a payment that the shop still wants, and takes money that the buyer has only approved.
    fn collect<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentAnswer> {
        Box::pin(self.query(payment, now_ms).map_ok(PaymentAnswer::from))
    }

    /// Reports `Paid` if the buyer was faster, and `StillOpen` if the payment cannot be closed yet.
    fn close<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentReport>;

    /// Makes one of the four calls above, and keeps the reversals that its response lists.
    fn step<'a>(
        &'a self,
        step: PaymentStep,
        payment: &'a ProviderPayment,
        now_ms: i64,
    ) -> ProviderCall<'a, PaymentAnswer> {
        let call = match step {
            PaymentStep::Create => self.create(payment, now_ms),
            PaymentStep::Query => self.query(payment, now_ms),
            PaymentStep::Collect => return self.collect(payment, now_ms),
            PaymentStep::Close => self.close(payment, now_ms),
        };
        Box::pin(call.map_ok(PaymentAnswer::from))
    }

    fn refund<'a>(&'a self, refund: &'a ProviderRefund, now_ms: i64) -> ProviderCall<'a, RefundReport>;

    /// Fails with [`ProviderError::Refused`] if the provider does not know the refund.
    fn query_refund<'a>(&'a self, refund: &'a ProviderRefund, now_ms: i64) -> ProviderCall<'a, RefundReport>;

    /// Returns what a query shows of the reversals of a paid payment. Those with a `refund_no` may be
    /// the shop's own refunds.
    fn reversals<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, Vec<ReversalReport>>;

    /// Returns the account's reversals that began at a time or later, each with the transaction id
    /// of its payment. `None` if the provider cannot list them.
    fn reversals_since(&self, _from_ms: i64) -> ProviderCall<'_, Option<Vec<(String, ReversalReport)>>> {
        Box::pin(ready(Ok(None)))
    }

    /// Returns the transaction ids of the payments with a dispute that is new since a time, and that
    /// no daily file shows. It may return others too.
    fn disputed_since(&self, _from_ms: i64, _now_ms: i64) -> ProviderCall<'_, Vec<String>> {
        Box::pin(ready(Ok(Vec::new())))
    }

    /// Adds the amount to the report of a callback that lacks it, if the provider reveals it.
    fn complete_reversal<'a>(
        &'a self,
        _payment: &'a ProviderPayment,
        report: ReversalReport,
        _now_ms: i64,
    ) -> ProviderCall<'a, ReversalReport> {
        Box::pin(ready(Ok(report)))
    }

    /// Returns the shop's number of a transaction, for callbacks that contain none. `None` if
    /// another system has made the payment.
    fn pay_no_of<'a>(&'a self, _transaction_id: &'a str) -> ProviderCall<'a, Option<String>> {
        Box::pin(ready(Ok(None)))
    }

    /// Takes the next step of a payout to a person, and reports its state. The first call starts it.
    fn transfer<'a>(&'a self, _transfer: &'a ProviderTransfer, _now_ms: i64) -> ProviderCall<'a, PayoutReport> {
        Box::pin(ready(Err(ProviderError::Refused("the provider makes no payouts".into()))))
    }

    /// Checks signature, time and merchant of a callback. `body` must be exactly as received.
    fn verify_callback(&self, headers: &HeaderMap, body: &[u8], now_ms: i64)
    -> Result<ProviderNotice, CallbackRefusal>;

    /// Verifies a callback, also if that needs a call to the provider.
    fn read_callback<'a>(
        &'a self,
        headers: &'a HeaderMap,
        body: &'a [u8],
        now_ms: i64,
    ) -> ProviderCall<'a, Result<ProviderNotice, CallbackRefusal>> {
        Box::pin(ready(Ok(self.verify_callback(headers, body, now_ms))))
    }

    /// Downloads the records of a day, which is in UTC at Stripe, PayPal and apps, and in China time elsewhere.
    /// That of UnionPay begins at 23:00 of the day before.
    fn day_file(&self, date: Date, now_ms: i64) -> ProviderCall<'_, DayFile>;

    /// Tests the keys with calls that move no money.
    fn check_keys(&self, now_ms: i64) -> ProviderCall<'_, ()>;

    /// Returns the reason why the shop does not receive the account's events, after correcting what it
    /// can. `None` also if each payment names its address for callbacks, or the provider does not tell.
    fn webhook_fault(&self, _now_ms: i64) -> ProviderCall<'_, Option<String>> {
        Box::pin(ready(Ok(None)))
    }

    /// Downloads the provider's current keys, after a callback has named one that is unknown.
    fn refresh_keys(&self, _now_ms: i64) -> ProviderCall<'_, ()> {
        Box::pin(async { Ok(()) })
    }

    /// Returns the time by which a certificate of the account must be replaced.
    fn keys_expire_ms(&self) -> Option<i64> {
        None
    }
}

#[derive(Clone, Copy, PartialEq)]
pub enum PaymentStep {
    Create,
    Query,
    Collect,
    Close,
}

pub struct PaymentAnswer {
    pub report: PaymentReport,
    /// `None` if they need a call of their own.
    pub reversals: Option<Vec<ReversalReport>>,
}

impl From<PaymentReport> for PaymentAnswer {
    fn from(report: PaymentReport) -> Self {
        Self { report, reversals: None }
    }
}

/// The parts of a payment that concern its provider.
#[derive(Clone)]
pub struct ProviderPayment {
    pub pay_no: String,
    pub order_no: String,
    /// The number that the provider shows to the buyer.
    pub shown_no: String,
    pub amount: Money,
    pub scene: PaymentScene,
    pub payer: Payer,
    pub return_url: Option<String>,
    pub created_ms: i64,
    pub expires_ms: i64,
    pub provider_ref: Option<String>,
    pub transaction_id: Option<String>,
    /// The place of the delivery, for PayPal's protection of sellers.
    pub address: Option<Address>,
    pub huabei: Option<HuabeiPlan>,
    /// See [`agora_domain::payments::AccountOptions::order_codes`].
    pub is_order_code: bool,
    /// See [`Payment::app_id`].
    pub app_id: Option<String>,
}

impl ProviderPayment {
    pub fn new(id: Uid, payment: &Payment) -> Self {
        Self {
            pay_no: id.to_string(),
            order_no: payment.order_id.number(),
            shown_no: payment.order_id.number(),
            amount: payment.collected(),
            scene: payment.scene,
            payer: payment.payer.clone(),
            return_url: payment.return_url.clone(),
            created_ms: id.time_ms(),
            expires_ms: payment.expires_at.ms(),
            provider_ref: payment.provider_ref.clone(),
            transaction_id: payment.transaction_id.clone(),
            address: None,
            huabei: payment.huabei,
            is_order_code: false,
            app_id: payment.app_id.clone(),
        }
    }

    /// Returns the expiry to send. It does not depend on the time of the call, because a repeated
    /// call must have the same parameters.
    pub(crate) fn deadline_ms(&self) -> i64 {
        self.expires_ms.clamp(self.created_ms + TIME_TO_PAY_MS_MIN, self.created_ms + TIME_TO_PAY_MS_MAX)
    }

    pub(crate) fn unsupported(&self) -> PaymentReport {
        let reason =
            format!("unsupported: the provider cannot collect {} in scene {}", self.amount, self.scene.as_str());
        PaymentReport::Failed { reason }
    }
}

/// The part of a refund that goes back to one payment.
#[derive(Clone)]
pub struct ProviderRefund {
    pub payment: ProviderPayment,
    pub refund_no: String,
    pub amount: Money,
    /// Whether it has failed before.
    pub is_retry: bool,
    /// See [`Payout::unsettled`].
    pub unsettled: u32,
    /// See [`Payout::dated_at`].
    pub dated_ms: Option<i64>,
}

impl ProviderRefund {
    pub fn new(payment: ProviderPayment, payout: &Payout) -> Self {
        Self {
            payment,
            refund_no: payout.refund_no.clone(),
            amount: payout.sent(),
            is_retry: payout.retries > 0,
            unsettled: payout.unsettled,
            dated_ms: payout.dated_at.map(|at| at.ms()),
        }
    }

    pub(crate) fn unconfirmed(&self) -> ProviderError {
        ProviderError::Refused(format!("the provider does not confirm refund {}", self.refund_no))
    }
}

/// The parts of a withdrawal that concern its provider.
#[derive(Clone)]
pub struct ProviderTransfer {
    pub payout_no: String,
    pub amount: Money,
    pub payee: PayeeAccount,
    pub scene: TransferScene,
    /// Whether the provider has ever reported a transfer with this number.
    pub is_accepted: bool,
    /// Whether the shop has the parameters with which the payee confirms.
    pub has_action: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DayFile {
    Content(Vec<u8>),
    /// An app has read the file of its provider.
    Rows(Statement),
    /// No money moved on that day.
    Empty,
    NotReady,
    NotOffered,
}

/// The reason why the result of a call is unknown. The texts contain no keys.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProviderError {
    /// An outage, which other calls will meet too.
    #[error("the provider is unavailable: {0}")]
    Unavailable(String),
    /// The provider refuses the account's keys, or they do not verify its response.
    #[error("{0}")]
    Keys(String),
    /// A problem of this call alone.
    #[error("{0}")]
    Refused(String),
}

#[derive(Clone, Debug, Default)]
pub struct ProviderUrls {
    /// The origin of the provider's API.
    pub base_url: String,
    /// The shop's public address for the callbacks of this account.
    pub notify_url: String,
    pub client: OutboundClient,
}

impl ProviderUrls {
    /// Webhooks need HTTPS. Without them, the shop relies on its queries.
    pub(crate) fn allows_webhook(&self) -> bool {
        self.notify_url.starts_with("https://")
    }

    pub(crate) fn of(&self, path: &str) -> String {
        format!("{}{path}", self.base_url.trim_end_matches('/'))
    }
}
