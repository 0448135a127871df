//! The events of one object that a webhook's receiver has not accepted.
//!
//! The webhook's cursor has passed them, so only this document remembers them. It does not name the
//! object, because the id of a coupon reveals its code.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::webhook::Webhook;
use crate::{
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentKind, Due, ListKey, NoAction},
    id::{PrefixedId, Uid},
    people::{AuditTopic, Permission},
    time::Timestamp,
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ParkedDelivery {
    pub webhook_id: DocumentId<Webhook>,
    pub status: ParkedStatus,
    /// In the order in which they are sent; never empty. A dead delivery has one.
    pub events: Vec<WaitingEvent>,
    /// Failed attempts to send the first event.
    pub attempts: u32,
    pub last_error: String,
    pub next_attempt_at: Option<Timestamp>,
    /// When a dead delivery is removed.
    pub expires_at: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum ParkedStatus {
    Parked,
    /// No longer retried.
    Dead,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct WaitingEvent {
    pub id: WebhookEventId,
    /// The preceding event that the webhook selects, of any object.
    pub previous_id: Option<WebhookEventId>,
}

/// The place of an event in the feed, written as `evt_{index}_{sub}`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct WebhookEventId {
    pub index: u64,
    pub sub: u32,
}

impl WebhookEventId {
    /// Stands for the message that the history has changed, which is not in the feed.
    pub const RESTORE: Self = Self { index: 0, sub: 0 };
}

impl fmt::Display for WebhookEventId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "evt_{}_{}", self.index, self.sub)
    }
}

impl From<WebhookEventId> for String {
    fn from(id: WebhookEventId) -> Self {
        id.to_string()
    }
}

impl TryFrom<String> for WebhookEventId {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let parts = text.strip_prefix("evt_").and_then(|place| place.split_once('_'));
        let id = parts.and_then(|(index, sub)| Some(Self { index: index.parse().ok()?, sub: sub.parse().ok()? }));
        id.ok_or("expected the id of an event")
    }
}

impl ParkedStatus {
    pub const ALL: [Self; 2] = [Self::Parked, Self::Dead];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Parked => "PARKED",
            Self::Dead => "DEAD",
        }
    }

    /// Returns the list of a webhook's deliveries with this status.
    pub fn list(self, webhook: Uid) -> ListKey {
        ListKey { list: 1 + self as u8, value: webhook.0 }
    }
}

impl DocumentBody for ParkedDelivery {
    const KIND: DocumentKind = DocumentKind {
        number: 53,
        name: "parked_delivery",
        id_prefix: "whd_",
        event_prefix: "shop.parked_delivery",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::WebhooksRead,
        audit_topic: AuditTopic::Settings,
        level: AUDIT_LEVEL,
        additions: &[],
    };
    const IS_REMOVED_WHEN_DUE: bool = true;
    type Action = NoAction;

    fn perform(self, action: NoAction) -> Result<(Self, &'static str), CodedRefusal> {
        match action {}
    }

    fn due(&self) -> Option<Due> {
        self.expires_at.map(|at| Due::timer(at.ms()))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        vec![self.status.list(self.webhook_id.uid())]
    }
}
