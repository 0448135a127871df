//! Creates, captures, queries and refunds payments at PayPal.
//!
//! Invariant: a buyer's approval moves no money, and only `collect` captures it. PayPal cannot close an order,
//! so the shop closes one by never capturing it.

use std::sync::atomic::{AtomicI64, Ordering};

use agora_domain::payments::{PayerAction, PaymentReport, RefundReport, ReversalReport};
use http::HeaderMap;
use jiff::{Timestamp, civil::Date, tz::Offset};
use serde_json::{Value, json};

use super::{
    gateway::{FORBIDDEN, NOT_FOUND, PaypalGateway, PaypalKeys},
    messages::{
        amount_json, items, link, money, new_order, numbers, order_report, paid, refund_report, text, time_ms,
        transfers,
    },
    reversals::reversal_reports,
    webhook::PaypalWebhook,
};
use crate::{
    callback::{CallbackRefusal, ProviderNotice},
    exchange::unexpected_response,
    provider::{
        DayFile, PaymentAnswer, PaymentProvider, ProviderCall, ProviderError, ProviderPayment, ProviderRefund,
        ProviderUrls,
    },
};

const ORDERS: &str = "/v2/checkout/orders";
const CAPTURES: &str = "/v2/payments/captures";
const DISPUTES: &str = "/v1/customer/disputes";
const DISPUTES_FEATURE: &str = "Customer disputes";
/// Maximum number of pages read of one list, with up to 500 transactions or 50 disputes each.
const PAGES_MAX: usize = 500;
const DAY_S: i64 = 86_400;
/// Maximum age of the changes of disputes that are requested, in milliseconds. PayPal allows 180 days.
const CHANGE_AGE_MS_MAX: i64 = 179 * DAY_S * 1000;
/// Time after the expiry of a payment in which its capture may still be running, in milliseconds.
const CAPTURE_MS_MAX: i64 = 2 * 60_000;

pub struct Paypal {
    gateway: PaypalGateway,
    webhook: PaypalWebhook,
    /// The last hour since the Unix epoch in which a payment has checked the webhook.
    checked_hour: AtomicI64,
}

impl Paypal {
    pub fn new(keys: PaypalKeys, urls: ProviderUrls) -> Self {
        Self {
            gateway: PaypalGateway::new(keys, urls),
            webhook: PaypalWebhook::default(),
            checked_hour: AtomicI64::new(0),
        }
    }

    /// Returns null if PayPal has discarded it, and an empty object before it is created.
    async fn order(&self, payment: &ProviderPayment) -> Result<Value, ProviderError> {
        let Some(id) = &payment.provider_ref else { return Ok(json!({})) };
        self.gateway.get_unless(NOT_FOUND, &format!("{ORDERS}/{id}")).await
    }

    async fn find_refund(&self, refund: &ProviderRefund) -> Result<Option<RefundReport>, ProviderError> {
        let order = self.order(&refund.payment).await?;
        let found = transfers(&order, "refunds").iter().find(|one| numbers(one).contains(&refund.refund_no.as_str()));
        found.map(|found| checked_refund(found, refund)).transpose()
    }

    /// A list has only summaries, which lack the outcome and the transaction.
    async fn disputes_in(&self, list: &Value) -> Result<Vec<Value>, ProviderError> {
        let mut disputes = Vec::new();
        for summary in items(&list["items"]).iter().rev() {
            disputes.push(self.gateway.get(&format!("{DISPUTES}/{}", text(&summary["dispute_id"]))).await??);
        }
        Ok(disputes)
    }

    async fn subscribe(&self, now_ms: i64) -> Result<(), ProviderError> {
        if self.gateway.urls.allows_webhook() {
            self.webhook.id(&self.gateway, now_ms).await?;
        }
        Ok(())
    }

    /// Returns the advice for the merchant if the app may not read `path`.
    async fn missing_feature(&self, feature: &str, path: &str) -> Result<Option<String>, ProviderError> {
        let is_forbidden = self.gateway.get(path).await?.is_err_and(|declined| declined.code == FORBIDDEN);
        Ok(is_forbidden.then(|| {
            format!("turn on {feature} in the features of the app at PayPal; it can take nine hours to take effect")
        }))
    }

    async fn capture_approved(&self, payment: &ProviderPayment, now_ms: i64) -> Result<PaymentAnswer, ProviderError> {
        let order = self.order(payment).await?;
        if order["status"] != "APPROVED" {
            return order_report(&order).map(PaymentAnswer::from).ok_or_else(unexpected_response);
        }
        if money(&order["purchase_units"][0]["amount"]) != Some(payment.amount) {
            return Ok(PaymentReport::Failed { reason: "the buyer has approved another amount".into() }.into());
        }

        let path = format!("{ORDERS}/{}/capture", text(&order["id"]));
        let request_id = format!("{}-capture", payment.pay_no);
        let declined = match self.gateway.post(&path, Some(&request_id), "{}".into()).await? {
            Ok(captured) => {
                let report = order_report(&captured).ok_or_else(unexpected_response)?;
                // Nobody can have disputed or refunded a capture that this call has made.
                return Ok(PaymentAnswer { report, reversals: Some(Vec::new()) });
            }
            Err(declined) => declined,
        };

        let is_temporary = matches!(
            declined.code.as_str(),
            "ORDER_NOT_APPROVED" | "ORDER_COMPLETION_IN_PROGRESS" | "ORDER_ALREADY_CAPTURED"
        );
        match self.query(payment, now_ms).await? {
            PaymentReport::StillOpen if is_temporary => Err(declined.into()),
            PaymentReport::StillOpen => Ok(declined.failed_payment().into()),
            of_earlier_call => Ok(of_earlier_call.into()),
        }
    }
}

impl PaymentProvider for Paypal {
    fn create<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentReport> {
        Box::pin(async move {
            // The buyer can pay without a webhook, and `webhook_fault` reports its problem.
            let hour = now_ms / 3_600_000;
            if self.checked_hour.swap(hour, Ordering::Relaxed) != hour {
                let _ = self.subscribe(now_ms).await;
            }

            let home = self.gateway.urls.notify_url.split("/api/v2/").next().unwrap_or_default();
            let return_url = payment.return_url.as_deref().unwrap_or(home);
            let order = new_order(payment, payment.address.as_ref(), return_url).to_string();
            let mut created = self.gateway.post(ORDERS, Some(&payment.pay_no), order).await?;
            // PayPal has stricter rules for addresses than the shop.
            if created.is_err() && payment.address.is_some() {
                let order = new_order(payment, None, return_url).to_string();
                created = self.gateway.post(ORDERS, Some(&format!("{}-2", payment.pay_no)), order).await?;
            }

            let order = match created {
                Ok(order) => order,
                Err(declined) => return Ok(declined.failed_payment()),
            };
            let id = order["id"].as_str().ok_or_else(unexpected_response)?;
            let url = link(&order, "payer-action").or(link(&order, "approve")).ok_or_else(unexpected_response)?;
            let action = Some(PayerAction::Redirect { url: url.to_owned() });
            Ok(PaymentReport::Opened { action, provider_ref: Some(id.to_owned()) })
        })
    }

    fn query<'a>(&'a self, payment: &'a ProviderPayment, _: i64) -> ProviderCall<'a, PaymentReport> {
        Box::pin(async move {
            let report = match &payment.transaction_id {
                // A completed capture is pending again while PayPal holds its money for a dispute.
                Some(id) => paid(&self.gateway.get(&format!("{CAPTURES}/{id}")).await??),
                None => order_report(&self.order(payment).await?),
            };
            report.ok_or_else(unexpected_response)
        })
    }

    fn collect<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentAnswer> {
        Box::pin(self.capture_approved(payment, now_ms))
    }

    fn close<'a>(&'a self, payment: &'a ProviderPayment, now_ms: i64) -> ProviderCall<'a, PaymentReport> {
        Box::pin(async move {
            let order = self.order(payment).await?;
            let report = order_report(&order).ok_or_else(unexpected_response)?;
            let may_be_captured = order["status"] == "APPROVED" && now_ms < payment.expires_ms + CAPTURE_MS_MAX;
            Ok(if report == PaymentReport::StillOpen && !may_be_captured { PaymentReport::Closed } else { report })
        })
    }

    fn refund<'a>(&'a self, refund: &'a ProviderRefund, _: i64) -> ProviderCall<'a, RefundReport> {
        Box::pin(async move {
            // PayPal forgets the id of a request after 45 days.
            if let Some(report) = self.find_refund(refund).await? {
                return Ok(report);
            }

            let number = refund.refund_no.as_str();
            let capture = refund.payment.transaction_id.as_deref().ok_or_else(|| refund.unconfirmed())?;
            let body = json!({"amount": amount_json(refund.amount), "invoice_id": number, "custom_id": number});
            match self.gateway.post(&format!("{CAPTURES}/{capture}/refund"), Some(number), body.to_string()).await? {
                Ok(created) => checked_refund(&created, refund),
                Err(declined) if declined.code.starts_with("DUPLICATE_") => Err(declined.into()),
                Err(declined) => Ok(declined.failed_refund()),
            }
        })
    }

    fn query_refund<'a>(&'a self, refund: &'a ProviderRefund, _: i64) -> ProviderCall<'a, RefundReport> {
        Box::pin(async move { self.find_refund(refund).await?.ok_or_else(|| refund.unconfirmed()) })
    }

    fn reversals<'a>(&'a self, payment: &'a ProviderPayment, _: i64) -> ProviderCall<'a, Vec<ReversalReport>> {
        Box::pin(async move {
            let Some(capture) = &payment.transaction_id else { return Ok(Vec::new()) };

            // An app without access to disputes must still capture payments.
            let path = format!("{DISPUTES}?disputed_transaction_id={capture}");
            let listed = self.gateway.get_unless(FORBIDDEN, &path).await?;
            let disputes = self.disputes_in(&listed).await?;

            // Read last, so that it has the refund that has ended a dispute.
            let order = self.order(payment).await?;
            reversal_reports(payment.amount, transfers(&order, "refunds"), &disputes).ok_or_else(unexpected_response)
        })
    }

    fn disputed_since(&self, from_ms: i64, now_ms: i64) -> ProviderCall<'_, Vec<String>> {
        Box::pin(async move {
            let from = Timestamp::from_millisecond(from_ms.max(now_ms - CHANGE_AGE_MS_MAX)).unwrap_or_default();
            let mut query = format!("update_time_after={from:.3}&page_size=50");
            let mut captures = Vec::new();

            for _ in 0..PAGES_MAX {
                // `webhook_fault` reports an app without access to disputes.
                let page = self.gateway.get_unless(FORBIDDEN, &format!("{DISPUTES}?{query}")).await?;
                let disputes = self.disputes_in(&page).await?;
                let disputed = disputes.iter().flat_map(|dispute| items(&dispute["disputed_transactions"]));
                captures.extend(disputed.filter_map(|one| one["seller_transaction_id"].as_str()).map(str::to_owned));

                // The link's host is not used, so that the token goes nowhere else.
                let Some(next) = link(&page, "next") else { return Ok(captures) };
                next.split_once('?').ok_or_else(unexpected_response)?.1.clone_into(&mut query);
            }
            Err(ProviderError::Refused(format!("the disputes have more than {PAGES_MAX} pages")))
        })
    }

    fn pay_no_of<'a>(&'a self, transaction_id: &'a str) -> ProviderCall<'a, Option<String>> {
        Box::pin(async move {
            let capture = self.gateway.get(&format!("{CAPTURES}/{transaction_id}")).await?.unwrap_or_default();
            Ok(capture["custom_id"].as_str().map(str::to_owned))
        })
    }

    /// Only PayPal can verify its events.
    fn verify_callback(&self, _: &HeaderMap, _: &[u8], _: i64) -> Result<ProviderNotice, CallbackRefusal> {
        Err(CallbackRefusal::Signature)
    }

    fn read_callback<'a>(
        &'a self,
        headers: &'a HeaderMap,
        body: &'a [u8],
        now_ms: i64,
    ) -> ProviderCall<'a, Result<ProviderNotice, CallbackRefusal>> {
        Box::pin(self.webhook.read(&self.gateway, headers, body, now_ms))
    }

    fn day_file(&self, date: Date, now_ms: i64) -> ProviderCall<'_, DayFile> {
        Box::pin(async move {
            let Ok(midnight) = Offset::UTC.to_timestamp(date.into()) else { return Ok(DayFile::NotReady) };
            let end_s = midnight.as_second() + DAY_S - 1;
            let mut wanted = vec![(midnight.as_second(), end_s, 1)];
            let mut rows: Vec<String> = Vec::new();

            for _ in 0..PAGES_MAX {
                let Some((first_s, last_s, number)) = wanted.pop() else {
                    let file = format!("{{\"transaction_details\":[{}]}}", rows.join(","));
                    return Ok(if rows.is_empty() { DayFile::Empty } else { DayFile::Content(file.into()) });
                };
                let page = match self.gateway.get(&search_path(first_s, last_s, number)).await? {
                    Err(declined) if declined.code == NOT_FOUND => return Ok(DayFile::NotReady),
                    Err(declined) if declined.code == "RESULTSET_TOO_LARGE" && number == 1 => {
                        let middle_s = first_s.midpoint(last_s);
                        wanted.extend([(middle_s + 1, last_s, 1), (first_s, middle_s, 1)]);
                        continue;
                    }
                    page => page?,
                };

                // A transaction takes up to three hours to appear.
                let listed_ms = time_ms(&page["last_refreshed_datetime"]).ok_or_else(unexpected_response)?;
                if listed_ms < (end_s * 1000).min(now_ms - 60_000) {
                    return Ok(DayFile::NotReady);
                }
                rows.extend(items(&page["transaction_details"]).iter().map(Value::to_string));
                wanted.extend((page["total_pages"].as_i64() > Some(number)).then_some((first_s, last_s, number + 1)));
            }
            Err(ProviderError::Refused(format!("the day has more than {PAGES_MAX} pages of transactions")))
        })
    }

    fn check_keys(&self, now_ms: i64) -> ProviderCall<'_, ()> {
        Box::pin(async move {
            self.gateway.forget_token().await;
            self.webhook.forget().await;
            self.subscribe(now_ms).await?;

            let yesterday_s = now_ms / 1000 - DAY_S;
            let search = search_path(yesterday_s, yesterday_s + 1, 1);
            for (feature, path) in [(DISPUTES_FEATURE, DISPUTES), ("Transaction search", search.as_str())] {
                if let Some(advice) = self.missing_feature(feature, path).await? {
                    return Err(ProviderError::Keys(advice));
                }
            }
            Ok(())
        })
    }

    fn webhook_fault(&self, now_ms: i64) -> ProviderCall<'_, Option<String>> {
        Box::pin(async move {
            if !self.gateway.urls.allows_webhook() {
                return Ok(None);
            }

            match self.webhook.complete(&self.gateway, now_ms).await {
                // The event of a dispute is accepted only when the dispute can be read.
                Ok(()) => self.missing_feature(DISPUTES_FEATURE, DISPUTES).await,
                Err(ProviderError::Refused(reason)) => Ok(Some(reason)),
                Err(error) => Err(error),
            }
        })
    }
}

fn checked_refund(found: &Value, refund: &ProviderRefund) -> Result<RefundReport, ProviderError> {
    refund_report(found).filter(|_| money(&found["amount"]) == Some(refund.amount)).ok_or_else(unexpected_response)
}

fn search_path(first_s: i64, last_s: i64, page: i64) -> String {
    let [first, last] = [first_s, last_s].map(|at_s| Timestamp::from_second(at_s).unwrap_or_default());
    format!("/v1/reporting/transactions?start_date={first}&end_date={last}&page_size=500&page={page}")
}
