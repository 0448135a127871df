//! The position up to which a consumer inside the cluster has handled the feed.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, DocumentRequest, ListKey, NoAction},
    id::Uid,
    people::{AuditTopic, Permission},
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FeedCursor {
    /// Such as `notifier`, or the id of a webhook or a sink.
    pub consumer: String,
    /// Log index of the last entry that was handled.
    pub after: u64,
    /// Number of events of the next entry that were handled too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub events: Option<u64>,
    /// Unix time up to which events cause e-mails to buyers, in milliseconds. Only the notifier has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mail_until_ms: Option<i64>,
}

impl FeedCursor {
    pub fn new(consumer: String, after: u64) -> Self {
        Self { consumer, after, events: None, mail_until_ms: None }
    }

    pub fn id_of(consumer: &str) -> Uid {
        Uid::hash_of(format!("feed_cursor:{consumer}").as_bytes())
    }

    /// Returns the request that stores the cursor. With `if_version`, which is 0 for a new one, a
    /// transaction that contains it takes effect only once.
    pub fn put(&self, if_version: Option<u64>) -> DocumentRequest {
        DocumentRequest::put(Self::id_of(&self.consumer), self).if_version(if_version)
    }
}

impl DocumentBody for FeedCursor {
    const KIND: DocumentKind = DocumentKind {
        number: 51,
        name: "feed_cursor",
        id_prefix: "cur_",
        event_prefix: "shop.feed_cursor",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::ChangesRead,
        audit_topic: AuditTopic::Settings,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const IS_BOOKKEEPING: bool = true;
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        vec![ListKey::ALL]
    }
}
