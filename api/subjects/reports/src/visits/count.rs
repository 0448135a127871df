//! The visits that nodes have counted.

use agora_domain::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, ListKey, NoAction, kind_numbers},
    people::{AuditTopic, Permission},
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const BY_TIME: u8 = 1;

/// The visits of one node in a quarter of an hour. It never changes, and has no address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VisitCount {
    /// The beginning of the quarter of an hour.
    pub starts_at: Timestamp,
    /// The page views that one node has counted in it.
    pub page_views: u32,
    /// The registers of a `HyperLogLog` sketch of the visitors, in base64.
    pub sketch: String,
}

impl VisitCount {
    /// Returns the position of a time in the list of all counts.
    pub fn starting_at(time_ms: i64) -> ListKey {
        ListKey { list: BY_TIME, value: u128::try_from(time_ms).unwrap_or(0) }
    }
}

impl DocumentBody for VisitCount {
    const KIND: DocumentKind = DocumentKind {
        number: kind_numbers::VISIT_COUNT,
        name: "visit_count",
        id_prefix: "vsc_",
        event_prefix: "shop.visit_count",
        event_verbs: &["created"],
        read_permission: Permission::ReportsRead,
        audit_topic: AuditTopic::Customers,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const IS_BOOKKEEPING: bool = true;
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        vec![Self::starting_at(self.starts_at.ms())]
    }
}
