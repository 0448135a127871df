//! Signed calls to an app. Its answers are trusted because of its certificate.

use agora_domain::{Uid, json_reader::JsonReader};
use http::{HeaderMap, header::CONTENT_TYPE};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::{
    callback::CallbackRefusal,
    exchange::{RESPONSE_BYTES_MAX, receive},
    provider::ProviderError,
    standard_webhooks::WebhookSecret,
    targets::TargetClient,
};

const PROTOCOL_VERSION: u32 = 1;
/// Maximum length of an id from the app, in bytes.
const ID_BYTES_MAX: usize = 128;

#[derive(Clone)]
pub struct AppClient {
    pub client: TargetClient,
    pub url: String,
    /// Each with the time until which it is valid, in Unix milliseconds.
    pub secrets: Vec<(WebhookSecret, i64)>,
    /// Whether the calls are samples, for which the app must not spend money.
    pub is_test: bool,
}

impl AppClient {
    /// Makes one call, without a deadline.
    pub async fn call(&self, call_type: &str, data: Value, now_ms: i64) -> Result<Value, ProviderError> {
        let body = json!({"type": call_type, "version": PROTOCOL_VERSION, "test": self.is_test, "data": data});
        let body = body.to_string();
        let id = format!("call_{}", Uid::hash_of(format!("{now_ms}{body}").as_bytes()));

        let mut request = self.client.post(&self.url).await.map_err(ProviderError::Unavailable)?;
        for (name, value) in WebhookSecret::headers(&self.secrets_at(now_ms), &id, now_ms / 1_000, body.as_bytes()) {
            request = request.header(name, value);
        }
        let response = receive(request.header(CONTENT_TYPE, "application/json").body(body), RESPONSE_BYTES_MAX).await?;

        let answer = parse::<Value>(&String::from_utf8_lossy(&response.body));
        if response.status.is_success() {
            return answer;
        }
        let message = answer.unwrap_or_default()["message"].as_str().map(|message| format!(": {message:.200}"));
        let status = format!("HTTP {}{}", response.status, message.unwrap_or_default());
        Err(match response.status.as_u16() {
            401 | 403 => ProviderError::Keys(format!("the app rejects the signature: {status}")),
            300..=399 | 408 | 429 | 500.. => ProviderError::Unavailable(status),
            _ => ProviderError::Refused(status),
        })
    }

    /// Checks the signature and the time of a message from the app.
    pub fn verify(&self, headers: &HeaderMap, body: &[u8], now_ms: i64) -> Result<(), CallbackRefusal> {
        WebhookSecret::verify(&self.secrets_at(now_ms), headers, body, now_ms)
    }

    fn secrets_at(&self, now_ms: i64) -> Vec<WebhookSecret> {
        self.secrets.iter().filter(|(_, until_ms)| now_ms < *until_ms).map(|(secret, _)| secret.clone()).collect()
    }
}

/// Reads an answer. The error names the field that is wrong.
pub fn read_answer<T: DeserializeOwned>(answer: &Value) -> Result<T, ProviderError> {
    parse(&answer.to_string())
}

pub(crate) fn wrong(fault: &str) -> ProviderError {
    ProviderError::Refused(format!("the answer is wrong: {fault}"))
}

pub(crate) fn checked_id(field: &str, id: Option<String>) -> Result<Option<String>, ProviderError> {
    let is_valid = |id: &str| (1..=ID_BYTES_MAX).contains(&id.len()) && !id.contains(char::is_control);
    if id.as_deref().is_none_or(is_valid) {
        return Ok(id);
    }
    Err(wrong(&format!("{field} must be one line of 1 to {ID_BYTES_MAX} bytes")))
}

fn parse<T: DeserializeOwned>(text: &str) -> Result<T, ProviderError> {
    let mut reader = JsonReader::new(text);
    let read = reader.read();
    read.map_err(|error| {
        let pointer = Vec::from_iter(reader.error_path()).join("/");
        let reason = error.to_string();
        ProviderError::Refused(format!("the answer is not the expected JSON at /{pointer:.80}: {reason:.200}"))
    })
}
