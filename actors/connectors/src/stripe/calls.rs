//! Calls to Stripe and its events.
//!
//! The shop's numbers are idempotency keys and metadata. Stripe forgets a key after a day, so a
//! refund is searched by its number before it is created. A payment needs no such search: a buyer
//! can only pay the intent or session whose id the shop has stored.
//!
//! Stripe also stores a 500 under its key, and may complete that request later
//! (docs.stripe.com/error-low-level). Such a payment has failed, because the buyer got no way to pay
//! it. The result of such a refund is unknown.

use agora_domain::payments::{PayerAction, PaymentReport, PaymentScene, RefundReport, ReversalReport, ReversalStatus};
use http::{HeaderMap, StatusCode, header::CONTENT_TYPE};
use jiff::{civil::Date, tz::Offset};
use reqwest::{Client, RequestBuilder};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::Value;

use super::{
    amounts::to_stripe_amount,
    balance::{BALANCE_HEADER, balance_line},
    keys::StripeKeys,
    messages::{StripeEvent, StripeIntent, StripePage, StripeRefund, StripeSession, read_reversal},
};
use crate::{
    callback::{CallbackRefusal, ProviderNotice},
    exchange::{Declined, Exchanged, RESPONSE_BYTES_MAX, receive, unexpected_response},
    failure::STORED_ERROR,
    formats::{FORM_TYPE, encode_form},
    provider::{DayFile, PaymentProvider, ProviderCall, ProviderError, ProviderPayment, ProviderRefund, ProviderUrls},
};

pub const STRIPE_URL: &str = "https://api.stripe.com";
/// From this version on, amounts stay in the shop's currency when Checkout shows the buyer's.
const API_VERSION: &str = "2025-03-31.basil";
/// Maximum number of pages read of one list, with 100 items each.
const PAGES_MAX: usize = 5_000;
const INTENTS: &str = "/v1/payment_intents";
const SESSIONS: &str = "/v1/checkout/sessions";
const REFUNDS: &str = "/v1/refunds";
const DISPUTES: &str = "/v1/disputes";
const ENDPOINTS: &str = "/v1/webhook_endpoints";
/// Without these, the shop learns late of every payment or dispute.
const NEEDED_EVENTS: [&str; 2] = ["payment_intent.succeeded", "charge.dispute.created"];
const UNSETTLED_ADVICE: &str = "Stripe had a fault and may still pay this refund; retry it when the fault is over";

pub struct Stripe {
    keys: StripeKeys,
    urls: ProviderUrls,
    client: Client,
}

impl Stripe {
    pub fn new(keys: StripeKeys, urls: ProviderUrls) -> Self {
        Self { keys, client: urls.client.get(), urls }
    }

    async fn call<T: DeserializeOwned>(&self, request: RequestBuilder) -> Exchanged<T> {
        let request = request.bearer_auth(&self.keys.secret_key).header("stripe-version", API_VERSION);
        let response = receive(request, RESPONSE_BYTES_MAX).await?;
        let has = |name: &str, value: &str| response.headers.get(name).is_some_and(|found| found == value);
        if response.status.is_server_error()
            && (has("idempotent-replayed", "true") || has("stripe-should-retry", "false"))
        {
            return Ok(Err(Declined { code: STORED_ERROR.into(), message: response.describe() }));
        }
        let response = response.unless_outage()?;
        if response.status.is_success() {
            return Ok(Ok(response.json()?));
        }
        let body: Value = response.json()?;
        let text = |field: &str| body["error"][field].as_str().map(str::to_owned);
        let (kind, message) = (text("type").unwrap_or_default(), text("message").unwrap_or_default());
        let declined = Declined {
            code: text("code").unwrap_or_else(|| kind.clone()),
            message: response.with_request_id(&message),
        };
        match (response.status, kind.as_str()) {
            // Stripe's messages about a key contain a part of it.
            (StatusCode::UNAUTHORIZED, _) => Err(ProviderError::Keys("Stripe refuses secret_key".into())),
            (StatusCode::FORBIDDEN, _) => Err(ProviderError::Keys("secret_key lacks a permission at Stripe".into())),
            (StatusCode::BAD_REQUEST | StatusCode::PAYMENT_REQUIRED, "invalid_request_error" | "card_error") => {
                Ok(Err(declined))
            }
            // For example, an earlier request with the same idempotency key is still running.
            _ => Err(declined.into()),
        }
    }

    async fn get<T: DeserializeOwned>(&self, path: &str, query: &[(&str, &str)]) -> Result<T, ProviderError> {
        match self.call(self.client.get(self.urls.of(&format!("{path}?{}", encode_form(query))))).await? {
            // A read has no idempotency key, so its repetition can succeed.
            Err(declined) if declined.code == STORED_ERROR => Err(ProviderError::Unavailable(declined.message)),
            other => Ok(other?),
        }
    }

    async fn post<T: DeserializeOwned>(&self, path: &str, number: &str, form: &[(&str, &str)]) -> Exchanged<T> {
        let request = self.client.post(self.urls.of(path)).header("idempotency-key", number);
        self.call(request.header(CONTENT_TYPE, FORM_TYPE).body(encode_form(form))).await
    }

    /// Passes every item of a list to `visit`, which returns `None` if it cannot read the item.
    async fn list(
        &self,
        path: &str,
        filter: &[(&str, &str)],
        mut visit: impl FnMut(&Value) -> Option<()>,
    ) -> Result<(), ProviderError> {
        let mut last_id: Option<String> = None;
        for _ in 0..PAGES_MAX {
            let after = last_id.as_deref().map(|id| ("starting_after", id));
            let page: StripePage = self.get(path, &[filter, &[("limit", "100")], after.as_slice()].concat()).await?;
            page.data.iter().try_for_each(&mut visit).ok_or_else(unexpected_response)?;
            if !page.has_more {
                return Ok(());
            }
            last_id =
                Some(page.data.last().and_then(|item| item["id"].as_str()).ok_or_else(unexpected_response)?.into());
        }
        Err(ProviderError::Refused(format!("{path} has more than {PAGES_MAX} pages")))
    }

    async fn create_intent(
        &self,
        payment: &ProviderPayment,
        amount: &str,
        currency: &str,
    ) -> Result<PaymentReport, ProviderError> {
        let form = [
            ("amount", amount),
            ("currency", currency),
            ("metadata[pay_no]", &payment.pay_no),
            ("metadata[order_no]", &payment.order_no),
        ];
        let intent: StripeIntent = match self.post(INTENTS, &payment.pay_no, &form).await? {
            Ok(intent) => intent,
            Err(declined) => return Ok(declined.failed_payment()),
        };
        let client_secret = intent.client_secret.ok_or_else(unexpected_response)?;
        let action = PayerAction::ClientSecret { client_secret, publishable_key: self.keys.publishable_key.clone() };
        Ok(PaymentReport::Opened { action: Some(action), provider_ref: Some(intent.id) })
    }

    /// The session gets no expiry, because Stripe requires at least 30 minutes. The shop closes it.
    async fn create_session(
        &self,
        payment: &ProviderPayment,
        amount: &str,
        currency: &str,
    ) -> Result<PaymentReport, ProviderError> {
        let return_url = payment.return_url.as_deref().unwrap_or_default();
        let form = [
            ("mode", "payment"),
            ("success_url", return_url),
            ("cancel_url", return_url),
            ("line_items[0][quantity]", "1"),
            ("line_items[0][price_data][unit_amount]", amount),
            ("line_items[0][price_data][currency]", currency),
            ("line_items[0][price_data][product_data][name]", &format!("Order {}", payment.shown_no)),
            ("payment_intent_data[metadata][pay_no]", &payment.pay_no),
            ("payment_intent_data[metadata][order_no]", &payment.order_no),
        ];
        let session: StripeSession = match self.post(SESSIONS, &payment.pay_no, &form).await? {
            Ok(session) => session,
            Err(declined) => return Ok(declined.failed_payment()),
        };
        let action = PayerAction::Redirect { url: session.url.ok_or_else(unexpected_response)? };
        Ok(PaymentReport::Opened { action: Some(action), provider_ref: Some(session.id) })
    }

    async fn intent(&self, id: &str) -> Result<StripeIntent, ProviderError> {
        self.get(&format!("{INTENTS}/{id}"), &[("expand[]", "latest_charge")]).await
    }

    /// Returns the reversals in some lists with the ids of their intents, the oldest of each first.
    async fn list_reversals(
        &self,
        paths: &[&str],
        filter: (&str, &str),
    ) -> Result<Vec<(String, ReversalReport)>, ProviderError> {
        let mut found = Vec::new();
        for path in paths.iter().rev() {
            self.list(path, &[filter], |item| read_reversal(item).ok().map(|reversal| found.extend(reversal))).await?;
        }
        found.reverse();
        Ok(found)
    }

    async fn query_session(&self, id: &str, now_ms: i64) -> Result<PaymentReport, ProviderError> {
        let session: StripeSession = self.get(&format!("{SESSIONS}/{id}"), &[]).await?;
        let intent = match (session.status.as_str(), &session.payment_intent) {
            ("expired", _) => return Ok(PaymentReport::Closed),
            (_, None) => return Ok(PaymentReport::StillOpen),
            (_, Some(id)) => self.intent(id).await?,
        };
        // A direct debit can fail days after the buyer has left the page.
        if session.status == "complete" && intent.status == "requires_payment_method" {
            return Ok(PaymentReport::Failed { reason: "the buyer's bank has declined the payment".into() });
        }
        intent.report(now_ms).ok_or_else(unexpected_response)
    }

    async fn find_refund(&self, refund: &ProviderRefund) -> Result<Option<RefundReport>, ProviderError> {
        let mut found = None;
        let visit = |item: &Value| {
            if item["metadata"]["refund_no"] == refund.refund_no {
                found = Some(StripeRefund::deserialize(item).ok().filter(|item| item.amount() == Some(refund.amount))?);
            }
            Some(())
        };
        self.list(REFUNDS, &[("payment_intent", paid_intent(refund)?)], visit).await?;
        Ok(found.map(StripeRefund::report))
    }
}

impl PaymentProvider for Stripe {
    fn create<'a>(&'a self, payment: &'a ProviderPayment, _: i64) -> ProviderCall<'a, PaymentReport> {
        Box::pin(async move {
            let currency = payment.amount.currency.as_str().to_lowercase();
            match (payment.scene, to_stripe_amount(payment.amount)) {
                (PaymentScene::Card, Some(amount)) => self.create_intent(payment, &amount.to_string(), &currency).await,
                (PaymentScene::Page, Some(amount)) => {
                    self.create_session(payment, &amount.to_string(), &currency).await
                }
                _ => Ok(payment.unsupported()),
            }
        })
    }

    fn query<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentReport> {
        Box::pin(async move {
            match (&payment.transaction_id, &payment.provider_ref) {
                (None, None) => Ok(PaymentReport::StillOpen),
                (None, Some(id)) if payment.scene == PaymentScene::Page => self.query_session(id, now_ms).await,
                (Some(id), _) | (None, Some(id)) => {
                    self.intent(id).await?.report(now_ms).ok_or_else(unexpected_response)
                }
            }
        })
    }

    fn close<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentReport> {
        Box::pin(async move {
            let path = match (&payment.provider_ref, payment.scene) {
                (None, _) => return Ok(PaymentReport::Closed),
                (Some(id), PaymentScene::Page) => format!("{SESSIONS}/{id}/expire"),
                (Some(id), _) => format!("{INTENTS}/{id}/cancel"),
            };
            // Each try has its own key, because Stripe would repeat an earlier refusal.
            match self.post::<Value>(&path, &format!("{}-close-{now_ms}", payment.pay_no), &[]).await? {
                Ok(_) => Ok(PaymentReport::Closed),
                Err(_) => self.query(payment, now_ms).await,
            }
        })
    }

    fn refund<'a>(&'a self, refund: &'a ProviderRefund, _: i64) -> ProviderCall<'a, RefundReport> {
        Box::pin(async move {
            let Some(amount) = to_stripe_amount(refund.amount) else {
                return Ok(RefundReport::Failed {
                    reason: format!("Stripe cannot pay the fraction in {}", refund.amount),
                });
            };
            if let Some(report) = self.find_refund(refund).await? {
                return Ok(report);
            }
            let form = [
                ("payment_intent", paid_intent(refund)?),
                ("amount", &amount.to_string()),
                ("metadata[refund_no]", &refund.refund_no),
            ];
            let key = match refund.unsettled {
                0 => refund.refund_no.clone(),
                count => format!("{}-{count}", refund.refund_no),
            };
            Ok(match self.post::<StripeRefund>(REFUNDS, &key, &form).await? {
                Ok(created) => created.report(),
                Err(Declined { code, message }) if code == STORED_ERROR => {
                    RefundReport::Unsettled { error: format!("{UNSETTLED_ADVICE}: {message}") }
                }
                Err(declined) => declined.failed_refund(),
            })
        })
    }

    fn query_refund<'a>(&'a self, refund: &'a ProviderRefund, _: i64) -> ProviderCall<'a, RefundReport> {
        Box::pin(async move { self.find_refund(refund).await?.ok_or_else(|| refund.unconfirmed()) })
    }

    fn reversals<'a>(&'a self, payment: &'a ProviderPayment, _: i64) -> ProviderCall<'a, Vec<ReversalReport>> {
        Box::pin(async move {
            let Some(id) = &payment.transaction_id else { return Ok(Vec::new()) };
            // A restricted key without access to disputes must still capture undisputed payments.
            let paths: &[&str] = if self.intent(id).await?.is_disputed() { &[REFUNDS, DISPUTES] } else { &[REFUNDS] };
            Ok(self
                .list_reversals(paths, ("payment_intent", id))
                .await?
                .into_iter()
                .map(|(_, report)| report)
                .collect())
        })
    }

    fn reversals_since(&self, from_ms: i64) -> ProviderCall<'_, Option<Vec<(String, ReversalReport)>>> {
        Box::pin(async move {
            self.list_reversals(&[REFUNDS, DISPUTES], ("created[gte]", &(from_ms / 1000).to_string())).await.map(Some)
        })
    }

    fn disputed_since(&self, from_ms: i64, _: i64) -> ProviderCall<'_, Vec<String>> {
        Box::pin(async move {
            let listed = match self.list_reversals(&[DISPUTES], ("created[gte]", &(from_ms / 1000).to_string())).await {
                // A restricted key without access to disputes must still compare its days.
                Err(ProviderError::Keys(_)) => Vec::new(),
                listed => listed?,
            };

            // The others have moved money, so the daily file has them.
            let inquiries = listed.into_iter().filter(|(_, report)| report.status == ReversalStatus::Inquiry);
            Ok(inquiries.map(|(intent, _)| intent).collect())
        })
    }

    fn pay_no_of<'a>(&'a self, transaction_id: &'a str) -> ProviderCall<'a, Option<String>> {
        Box::pin(async move {
            let intent: Value = self.get(&format!("{INTENTS}/{transaction_id}"), &[]).await?;
            Ok(intent["metadata"]["pay_no"].as_str().map(str::to_owned))
        })
    }

    fn verify_callback(
        &self,
        headers: &HeaderMap,
        body: &[u8],
        now_ms: i64,
    ) -> Result<ProviderNotice, CallbackRefusal> {
        self.keys.verify(headers, body, now_ms)?;
        let event: StripeEvent = serde_json::from_slice(body)?;
        if event.account.is_some() || event.livemode != self.keys.is_live {
            return Err(CallbackRefusal::OtherMerchant);
        }
        event.notice()
    }

    fn day_file(&self, date: Date, _: i64) -> ProviderCall<'_, DayFile> {
        Box::pin(async move {
            let Ok(midnight) = Offset::UTC.to_timestamp(date.into()) else { return Ok(DayFile::NotReady) };
            let [from, to] = [0, 86_400].map(|offset_s| (midnight.as_second() + offset_s).to_string());
            let filter = [("expand[]", "data.source"), ("created[gte]", &from), ("created[lt]", &to)];
            let mut file = BALANCE_HEADER.to_owned();
            self.list("/v1/balance_transactions", &filter, |item| balance_line(item).map(|line| file += &line)).await?;
            Ok(if file == BALANCE_HEADER { DayFile::Empty } else { DayFile::Content(file.into()) })
        })
    }

    fn check_keys(&self, _: i64) -> ProviderCall<'_, ()> {
        Box::pin(async move {
            self.get::<StripePage>(REFUNDS, &[("limit", "1")]).await?;

            // A request without parameters creates nothing, but needs the right to write.
            for path in [INTENTS, SESSIONS, REFUNDS] {
                let request = self.client.post(self.urls.of(path)).header(CONTENT_TYPE, FORM_TYPE).body("");
                if let Err(ProviderError::Keys(reason)) = self.call::<Value>(request).await {
                    return Err(ProviderError::Keys(format!("{reason}: allow it to write {path}")));
                }
            }
            Ok(())
        })
    }

    fn webhook_fault(&self, _: i64) -> ProviderCall<'_, Option<String>> {
        Box::pin(async move {
            if !self.urls.allows_webhook() {
                return Ok(None);
            }

            let url = self.urls.notify_url.as_str();
            let mut events = Vec::new();
            let visit = |endpoint: &Value| {
                if endpoint["url"] == url && endpoint["status"] == "enabled" {
                    events.extend_from_slice(endpoint["enabled_events"].as_array()?);
                }
                Some(())
            };
            match self.list(ENDPOINTS, &[], visit).await {
                // A restricted key need not have access to the endpoints.
                Err(ProviderError::Keys(_)) => return Ok(None),
                listed => listed?,
            }

            let is_sent = |name: &str| events.iter().any(|event| *event == name || *event == "*");
            let missing = NEEDED_EVENTS.into_iter().find(|name| !is_sent(name));
            Ok(missing.map(|name| format!("no enabled webhook endpoint at Stripe sends {name} to {url}")))
        })
    }
}

fn paid_intent(refund: &ProviderRefund) -> Result<&str, ProviderError> {
    refund.payment.transaction_id.as_deref().ok_or_else(|| ProviderError::Refused("the payment is not captured".into()))
}
