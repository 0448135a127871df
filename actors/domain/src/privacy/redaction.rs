//! The record that accompanies each [`crate::rewrite::Rewrite`] in the audit chain.
//!
//! There is one such document. A rewrite needs its version, so none is decided on rows that another
//! one has changed since.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction},
    id::OrderId,
    people::{AuditTopic, Permission},
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct RedactedEntry {
    /// The log index of the entry.
    pub index: u64,
    /// The head of the audit chain after the original entry, in hexadecimal digits.
    pub head: String,
    /// The head that its new rows give instead.
    pub hash: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Redaction {
    /// The earlier entries that have lost personal data.
    pub entries: Vec<RedactedEntry>,
    /// The orders that have lost personal data. Readers of the feed must read them again.
    #[schemars(with = "Vec<OrderId>")]
    pub order_ids: Vec<String>,
    /// Null unless entries were archived, or rewritten in the archive.
    pub archive: Option<ArchiveRecord>,
}

/// Attests a new state of the feed's archive, so that moved entries differ from deleted ones.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct ArchiveRecord {
    /// The log index of the last archived entry.
    pub through_index: u64,
    /// The first and the last archived entry that has lost data.
    pub rewritten: Option<[u64; 2]>,
    /// The hash of the archive's state.
    pub hash: String,
}

impl DocumentBody for Redaction {
    const KIND: DocumentKind = DocumentKind {
        number: 109,
        name: "redaction",
        id_prefix: "rdc_",
        event_prefix: "shop.redaction",
        event_verbs: &["changed"],
        read_permission: Permission::AuditRead,
        audit_topic: AuditTopic::Customers,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const IS_BOOKKEEPING: bool = true;
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
