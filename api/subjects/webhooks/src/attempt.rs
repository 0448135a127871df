//! One call to a receiver, as its log shows it.

use std::collections::BTreeMap;

use agora_domain::time::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// One call to a receiver.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct WebhookAttempt {
    /// Counts the webhook's attempts since the last change of leader; 0 if the leader could not be told.
    pub number: u64,
    /// The `webhook-id` of the message.
    pub event_id: String,
    #[serde(rename = "type")]
    pub event_type: String,
    /// The object of the event.
    pub aggregate_id: Option<String>,
    pub at: Timestamp,
    /// Time until the response or the error.
    pub duration_ms: u64,
    /// `SUCCEEDED` for any 2xx status.
    pub result: WebhookAttemptResult,
    /// Why it has failed.
    pub error: Option<String>,
    /// What was sent.
    pub request: WebhookRequest,
    /// Null if there was none.
    pub response: Option<WebhookResponse>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum WebhookAttemptResult {
    Succeeded,
    Failed,
}

impl WebhookAttemptResult {
    pub const ALL: [Self; 2] = [Self::Succeeded, Self::Failed];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Succeeded => "SUCCEEDED",
            Self::Failed => "FAILED",
        }
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct WebhookRequest {
    /// The webhook's address at that time.
    pub url: String,
    /// With the signatures.
    pub headers: BTreeMap<String, String>,
    /// The first 8 KiB.
    pub body: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct WebhookResponse {
    pub status: u16,
    /// The first 16, shortened.
    pub headers: BTreeMap<String, String>,
    /// The first 2 KiB.
    pub body: String,
}
