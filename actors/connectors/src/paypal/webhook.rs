//! The shop's webhook at PayPal. The shop creates it, and lets PayPal verify each event, so that it never
//! downloads a certificate from an address that the sender names.

use std::collections::BTreeSet;

use agora_domain::json_reader::from_json;
use http::HeaderMap;
use serde_json::{Value, json};

use super::{
    gateway::PaypalGateway,
    messages::{items, notice, text, time_ms},
};
use crate::{
    callback::{CallbackRefusal, ProviderNotice, required_header},
    exchange::unexpected_response,
    provider::ProviderError,
};

const WEBHOOKS: &str = "/v1/notifications/webhooks";
const EVENTS: [&str; 10] = [
    "CHECKOUT.ORDER.APPROVED",
    "PAYMENT.CAPTURE.COMPLETED",
    "PAYMENT.CAPTURE.PENDING",
    "PAYMENT.CAPTURE.DECLINED",
    "PAYMENT.CAPTURE.DENIED",
    "PAYMENT.CAPTURE.REFUNDED",
    "PAYMENT.CAPTURE.REVERSED",
    "CUSTOMER.DISPUTE.CREATED",
    "CUSTOMER.DISPUTE.UPDATED",
    "CUSTOMER.DISPUTE.RESOLVED",
];
/// The fields of a verification, and the headers that have them.
const PROOF: [(&str, &str); 5] = [
    ("auth_algo", "paypal-auth-algo"),
    ("cert_url", "paypal-cert-url"),
    ("transmission_id", "paypal-transmission-id"),
    ("transmission_sig", "paypal-transmission-sig"),
    ("transmission_time", "paypal-transmission-time"),
];
/// Time after which the shop checks that its webhook still exists, in milliseconds.
const KNOWN_MS: i64 = 10 * 60_000;
/// Maximum age of an event, in milliseconds. PayPal repeats one for three days.
const EVENT_AGE_MS_MAX: i64 = 4 * 86_400_000;
/// Maximum number of verifications in a period that are running or have failed. Anybody can cause one, and
/// they must not exhaust the merchant's rate limit.
const UNPROVEN_MAX: u32 = 50;
const UNPROVEN_PERIOD_MS: i64 = 10_000;

#[derive(Default)]
pub struct PaypalWebhook {
    /// The time of the last search, and the id or the reason why PayPal refuses the address.
    known: tokio::sync::Mutex<Option<(i64, Result<String, ProviderError>)>>,
    /// The number of a period, and its count.
    unproven: parking_lot::Mutex<(i64, u32)>,
}

impl PaypalWebhook {
    pub async fn forget(&self) {
        *self.known.lock().await = None;
    }

    /// Creates the webhook if PayPal has none for the account's address.
    pub async fn id(&self, gateway: &PaypalGateway, now_ms: i64) -> Result<String, ProviderError> {
        let mut known = self.known.lock().await;
        if let Some((_, id)) = known.as_ref().filter(|(at_ms, _)| now_ms - at_ms < KNOWN_MS) {
            return id.clone();
        }

        let url = gateway.urls.notify_url.as_str();
        let wanted = json!({"url": url, "event_types": EVENTS.map(|name| json!({"name": name}))});
        let webhook = match listed(gateway).await? {
            Some(found) => Ok(found),
            None => match gateway.post(WEBHOOKS, None, wanted.to_string()).await? {
                // Another node may have created it meanwhile.
                Err(declined) => listed(gateway).await?.ok_or(declined),
                created => created,
            },
        };

        let id = match webhook {
            Ok(webhook) => webhook["id"].as_str().map(str::to_owned).ok_or_else(unexpected_response),
            Err(declined) => Err(ProviderError::Refused(format!("PayPal creates no webhook for {url}: {declined}"))),
        };
        *known = Some((now_ms, id.clone()));
        id
    }

    /// Creates the webhook, or adds the events that it lacks. It keeps those that the merchant has added.
    pub async fn complete(&self, gateway: &PaypalGateway, now_ms: i64) -> Result<(), ProviderError> {
        let path = format!("{WEBHOOKS}/{}", self.id(gateway, now_ms).await?);
        let webhook = gateway.get(&path).await??;
        let mut names = BTreeSet::from_iter(items(&webhook["event_types"]).iter().map(|event| text(&event["name"])));
        if names.contains("*") || EVENTS.iter().all(|name| names.contains(name)) {
            return Ok(());
        }

        names.extend(EVENTS);
        let events = Value::from_iter(names.into_iter().map(|name| json!({"name": name})));
        let patch = json!([{"op": "replace", "path": "/event_types", "value": events}]);
        let refused = |declined| ProviderError::Refused(format!("PayPal adds no events to the webhook: {declined}"));
        gateway.patch(&path, patch.to_string()).await?.map(drop).map_err(refused)
    }

    pub async fn read(
        &self,
        gateway: &PaypalGateway,
        headers: &HeaderMap,
        body: &[u8],
        now_ms: i64,
    ) -> Result<Result<ProviderNotice, CallbackRefusal>, ProviderError> {
        let mut proof = match proof_in(headers, now_ms) {
            Ok(proof) => proof,
            Err(refusal) => return Ok(Err(refusal)),
        };
        let body = str::from_utf8(body).unwrap_or_default();
        let Ok(event) = from_json::<Value>(body) else { return Ok(Err(CallbackRefusal::Signature)) };
        self.admit(now_ms)?;

        // The signature covers the bytes of the event. They are one JSON value, so they cannot add a field.
        let id = self.id(gateway, now_ms).await?;
        proof["webhook_id"] = json!(id);
        let fields = proof.to_string();
        let json = format!("{},\"webhook_event\":{body}}}", fields.trim_end_matches('}'));
        let verdict = gateway.post("/v1/notifications/verify-webhook-signature", None, json).await?;
        if !verdict.is_ok_and(|verdict| verdict["verification_status"] == "SUCCESS") {
            return Ok(Err(CallbackRefusal::Signature));
        }

        let mut unproven = self.unproven.lock();
        unproven.1 = unproven.1.saturating_sub(1);
        Ok(notice(&event).ok_or(CallbackRefusal::Malformed))
    }

    fn admit(&self, now_ms: i64) -> Result<(), ProviderError> {
        let period = now_ms / UNPROVEN_PERIOD_MS;
        let mut unproven = self.unproven.lock();
        let count = if unproven.0 == period { unproven.1 } else { 0 };
        if count >= UNPROVEN_MAX {
            return Err(ProviderError::Refused("too many callbacks are not verified".into()));
        }
        *unproven = (period, count + 1);
        Ok(())
    }
}

/// Returns the webhook for the account's address.
async fn listed(gateway: &PaypalGateway) -> Result<Option<Value>, ProviderError> {
    let all = gateway.get(WEBHOOKS).await??;
    Ok(items(&all["webhooks"]).iter().find(|webhook| webhook["url"] == gateway.urls.notify_url).cloned())
}

fn proof_in(headers: &HeaderMap, now_ms: i64) -> Result<Value, CallbackRefusal> {
    let mut proof = json!({});
    for (field, header) in PROOF {
        proof[field] = required_header(headers, header)?.into();
    }

    let is_fresh = time_ms(&proof["transmission_time"]).is_some_and(|at_ms| (now_ms - at_ms).abs() <= EVENT_AGE_MS_MAX);
    if is_fresh { Ok(proof) } else { Err(CallbackRefusal::Stale) }
}
