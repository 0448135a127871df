//! The record that accompanies each [`crate::rewrite::Rewrite`] in the audit chain.
//!
//! There is one such document. A rewrite needs its version, so none is decided on rows that another
//! one has changed since.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction},
    people::{AuditTopic, Permission},
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct RedactedEntry {
    pub index: u64,
    /// The head of the chain after the entry as it was first written, in hexadecimal digits.
    pub head: String,
    /// The head that its new rows give instead.
    pub hash: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Redaction {
    pub entries: Vec<RedactedEntry>,
    /// The orders that readers of the feed must read again.
    pub order_ids: Vec<String>,
    pub archive: Option<ArchiveRecord>,
}

/// Attests a new state of the feed's archive, so that moved entries differ from deleted ones.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct ArchiveRecord {
    pub through_index: u64,
    /// The first and the last of the archived entries that were rewritten.
    pub rewritten: Option<[u64; 2]>,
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
