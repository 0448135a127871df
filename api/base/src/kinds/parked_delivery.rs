//! The events of one object that a webhook's receiver has not accepted.
//!
//! The webhook's cursor has passed them, so only this document remembers them. It does not name the
//! object, because the id of a coupon reveals its code.

use agora_domain::{
    EventId,
    document::{AUDIT_LEVEL, DocumentBody, DocumentId, DocumentKind, Due, ListKey, NoAction},
    id::{PrefixedId, Uid},
    people::{AuditTopic, Permission},
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::webhook::Webhook;

/// The events of one object that a receiver has not accepted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ParkedDelivery {
    /// The webhook that sends them.
    pub webhook_id: DocumentId<Webhook>,
    /// One that is `DEAD` is no longer retried, and no longer delays the later events of its object.
    pub status: ParkedStatus,
    /// In the order in which they are sent; never empty. A dead delivery has one.
    pub events: Vec<WaitingEvent>,
    /// Failed attempts to send the first event.
    pub attempts: u32,
    /// Why the last attempt has failed.
    pub last_error: String,
    /// The time of the next retry.
    pub next_attempt_at: Option<Timestamp>,
    /// When a dead delivery is removed.
    pub expires_at: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum ParkedStatus {
    Parked,
    /// No longer retried.
    Dead,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct WaitingEvent {
    pub id: EventId,
    /// The preceding event that the webhook selects, of any object.
    pub previous_id: Option<EventId>,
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
        personal_data: None,
    };
    const IS_BOOKKEEPING: bool = true;
    const IS_REMOVED_WHEN_DUE: bool = true;
    type Action = NoAction;

    fn due(&self) -> Option<Due> {
        self.expires_at.map(|at| Due::timer(at.ms()))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        vec![self.status.list(self.webhook_id.uid())]
    }
}
