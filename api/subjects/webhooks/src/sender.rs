//! Signs a message and sends it to a webhook's receiver.

use std::{collections::BTreeMap, time::Duration};

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{Webhook, WebhookFault},
    outlets::{OutletAccess, obstacle},
    response::{problem::ApiResult, time::pause_ms},
    state::ApiState,
};
use agora_connectors::{TargetClient, WebhookSecret};
use agora_domain::{Uid, time::Timestamp};
use serde_json::Value;
use tokio::time::{Instant, timeout, timeout_at};

use crate::{
    attempt::{WebhookAttempt, WebhookAttemptResult, WebhookRequest, WebhookResponse},
    schedule::SendResult,
    subscription::WebhookSubscription,
};

/// Maximum time until the head of the response has arrived.
const CALL_TIMEOUT: Duration = Duration::from_secs(15);
/// Maximum time for its body. The status alone decides the result.
const BODY_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum size of a request's body in the log.
const REQUEST_BYTES_MAX: usize = 8 * 1_024;
/// Maximum size of what is read of a response's body.
const RESPONSE_BYTES_MAX: usize = 2 * 1_024;
/// Maximum number of a response's headers in the log.
const HEADERS_MAX: usize = 16;
/// Maximum size of an error, and of the name or the value of a header, in the log.
const LINE_BYTES_MAX: usize = 256;
/// The header of a response with the number of simultaneous calls that the receiver allows.
const CONCURRENCY: &str = "webhook-concurrency";

pub struct WebhookSender {
    api: ApiState,
    url: String,
    /// The current secret first.
    secrets: Vec<WebhookSecret>,
    previous_secret_expires_ms: i64,
    pub subscription: WebhookSubscription,
}

impl WebhookSender {
    /// Returns a sender, or the reason why nothing may be sent to the webhook.
    ///
    /// # Errors
    /// 500 for storage errors.
    pub fn new(api: &ApiState, view: &ReadView, id: Uid, webhook: &Webhook) -> ApiResult<Result<Self, WebhookFault>> {
        if let Some(fault) = obstacle(api, view, &webhook.lineage, &webhook.managed_by, &webhook.permissions)? {
            return Ok(Err(fault));
        }
        let open = |sealed: &str| WebhookSecret::parse(&api.part::<OutletAccess>().unseal(sealed)?);
        let Some(secret) = open(&webhook.sealed_secret) else { return Ok(Err(WebhookFault::SecretUnreadable)) };
        let previous = webhook.sealed_previous_secret.as_deref().and_then(open);
        Ok(Ok(Self {
            api: api.clone(),
            url: webhook.url.clone(),
            secrets: [secret].into_iter().chain(previous).collect(),
            previous_secret_expires_ms: webhook.previous_secret_expires_at.map_or(0, Timestamp::ms),
            subscription: WebhookSubscription::new(api, id, webhook)?,
        }))
    }

    pub async fn send(&self, message: Value) -> (WebhookAttempt, SendResult) {
        let text = |name: &str| message[name].as_str().map(str::to_owned);
        let (event_id, body) = (text("id").unwrap_or_default(), message.to_string());
        let (now_ms, began) = (self.api.shop.wall_ms(), Instant::now());
        let secrets = if now_ms < self.previous_secret_expires_ms { &self.secrets[..] } else { &self.secrets[..1] };
        let signed = WebhookSecret::headers(secrets, &event_id, now_ms / 1_000, body.as_bytes());
        let headers = signed.into_iter().chain([("content-type", "application/json".to_owned())]);
        let request = WebhookRequest {
            url: self.url.clone(),
            headers: headers.map(|(name, value)| (name.to_owned(), value)).collect(),
            body: beginning(body.as_bytes(), REQUEST_BYTES_MAX),
        };
        let response = self.exchange(&request.headers, body).await;
        let error = match &response {
            Ok(response) => error_of(response.status),
            Err(error) => Some(beginning(error.as_bytes(), LINE_BYTES_MAX)),
        };
        let response = response.ok();
        let result = result_of(error.clone(), response.as_ref(), now_ms);
        let attempt = WebhookAttempt {
            number: 0,
            event_id,
            event_type: text("type").unwrap_or_default(),
            aggregate_id: text("aggregate_id"),
            at: Timestamp::clamped(now_ms),
            duration_ms: u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX),
            result: if error.is_none() { WebhookAttemptResult::Succeeded } else { WebhookAttemptResult::Failed },
            error,
            request,
            response,
        };
        (attempt, result)
    }

    async fn exchange(&self, headers: &BTreeMap<String, String>, body: String) -> Result<WebhookResponse, String> {
        let deadline = Instant::now() + CALL_TIMEOUT;
        let late = |_| format!("no response within {} s", CALL_TIMEOUT.as_secs());
        let client = &self.api.part::<OutletAccess>().client;
        let request = timeout_at(deadline, client.post(&self.url)).await.map_err(late)??;
        let request = headers.iter().fold(request, |request, (name, value)| request.header(name, value));
        let sent = timeout_at(deadline, request.body(body).send()).await;
        let mut response = sent.map_err(late)?.map_err(|error| TargetClient::cause(&error))?;
        let is_needed = |name: &str| ["retry-after", "location", CONCURRENCY].contains(&name);
        let headers = response.headers().iter().enumerate();
        let headers = headers.filter(|(place, (name, _))| *place < HEADERS_MAX || is_needed(name.as_str()));
        let line = |bytes: &[u8]| beginning(bytes, LINE_BYTES_MAX);
        let headers = headers.map(|(_, (name, value))| (line(name.as_str().as_bytes()), line(value.as_bytes())));
        let (status, headers) = (response.status().as_u16(), headers.collect());
        let mut body = Vec::new();
        let read = async {
            while body.len() < RESPONSE_BYTES_MAX
                && let Ok(Some(chunk)) = response.chunk().await
            {
                body.extend_from_slice(&chunk[..chunk.len().min(RESPONSE_BYTES_MAX)]);
            }
        };
        let _ = timeout(BODY_TIMEOUT, read).await;
        Ok(WebhookResponse { status, headers, body: beginning(&body, RESPONSE_BYTES_MAX) })
    }
}

pub fn allowed_calls(attempt: &WebhookAttempt) -> Option<usize> {
    attempt.response.as_ref()?.headers.get(CONCURRENCY)?.parse().ok()
}

fn beginning(bytes: &[u8], bytes_max: usize) -> String {
    String::from_utf8_lossy(&bytes[..bytes.len().min(bytes_max)]).into_owned()
}

fn error_of(status: u16) -> Option<String> {
    match status {
        200..=299 => None,
        300..=399 => Some(format!("status {status}: redirects are not followed, so give the final address")),
        _ => Some(format!("status {status}")),
    }
}

fn result_of(error: Option<String>, response: Option<&WebhookResponse>, now_ms: i64) -> SendResult {
    let Some(error) = error else { return SendResult::Accepted };
    let pause = response.and_then(|response| pause_ms(response.headers.get("retry-after")?, now_ms));
    match (response.map(|response| response.status), pause) {
        (Some(410), _) => SendResult::Gone,
        (Some(429), _) | (Some(503), Some(_)) => SendResult::Throttled(pause),
        _ => SendResult::Failed(error),
    }
}
