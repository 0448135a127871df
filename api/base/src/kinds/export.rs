//! The record of a table that somebody has exported. It exists for the audit trail, which adds who did
//! it, when and from which address.

use agora_domain::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, ListKey, NoAction},
    people::{AuditTopic, Permission},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Export {
    /// Such as `customers.csv`.
    pub file_name: String,
    /// The query parameters of the request, without a search text and the ends of long values.
    pub filters: String,
}

impl DocumentBody for Export {
    const KIND: DocumentKind = DocumentKind {
        number: 48,
        name: "export",
        id_prefix: "exp_",
        event_prefix: "shop.export",
        event_verbs: &["created"],
        read_permission: Permission::AuditRead,
        audit_topic: AuditTopic::Exports,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        Vec::new()
    }
}
