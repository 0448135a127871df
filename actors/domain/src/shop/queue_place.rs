//! A customer's place in the queue of a flash sale.
//!
//! Invariant: a customer has at most one place per sale, because its id is derived from both.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{DocumentBody, DocumentKind, Due, ListKey, NoAction, SELLING_LEVEL},
    id::{AccountId, Uid, as_text},
    people::{AuditTopic, Permission},
    time::Timestamp,
};

/// Time for which an admitted customer can order, in seconds.
const ADMISSION_S: u64 = 10 * 60;
/// Maximum length of a queue, in seconds of waiting.
pub const QUEUE_WAIT_S_MAX: u64 = 60 * 60;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QueuePlace {
    /// Code of the sale.
    pub flash_sale: String,
    #[serde(with = "as_text")]
    #[schemars(with = "AccountId")]
    pub customer_id: AccountId,
    pub admitted_at: Timestamp,
    pub expires_at: Timestamp,
}

impl QueuePlace {
    /// `second` is the time of admission, in seconds since the Unix epoch.
    pub fn new(flash_sale: String, customer_id: AccountId, second: u64) -> Self {
        let (admitted_at, expires_at) = (Timestamp::from_s(second), Timestamp::from_s(second + ADMISSION_S));
        Self { flash_sale, customer_id, admitted_at, expires_at }
    }

    /// Returns the id of a customer's place. A sale whose start is moved has a new queue.
    pub fn id(flash_sale: Uid, starts_at: Option<Timestamp>, customer: AccountId) -> Uid {
        let starts_ms = starts_at.map_or(0, Timestamp::ms);
        Uid::hash_of(format!("queue_place:{flash_sale}:{starts_ms}:{customer}").as_bytes())
    }
}

impl DocumentBody for QueuePlace {
    const KIND: DocumentKind = DocumentKind {
        number: 26,
        name: "queue_place",
        id_prefix: "que_",
        event_prefix: "marketing.queue_place",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::PromotionsRead,
        audit_topic: AuditTopic::Prices,
        level: SELLING_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const IS_BOOKKEEPING: bool = true;
    const IS_REMOVED_WHEN_DUE: bool = true;
    type Action = NoAction;

    fn due(&self) -> Option<Due> {
        Some(Due::timer(self.expires_at.ms()))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        Vec::new()
    }
}
