//! One call to a receiver, as its log shows it.

use std::collections::BTreeMap;

use agora_domain::time::Timestamp;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct WebhookAttempt {
    /// Counts the attempts of one webhook on one leader, from 1. It is 0 if the leader has not got it.
    pub number: u64,
    pub event_id: String,
    #[serde(rename = "type")]
    pub event_type: String,
    pub aggregate_id: Option<String>,
    pub at: Timestamp,
    pub duration_ms: u64,
    pub result: WebhookAttemptResult,
    pub error: Option<String>,
    pub request: WebhookRequest,
    pub response: Option<WebhookResponse>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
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

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct WebhookRequest {
    pub url: String,
    pub headers: BTreeMap<String, String>,
    pub body: String,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct WebhookResponse {
    pub status: u16,
    pub headers: BTreeMap<String, String>,
    pub body: String,
}
