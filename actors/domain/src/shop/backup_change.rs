//! The record of a change to the backups, which are outside the rows. It exists for the audit trail.

use serde::{Deserialize, Serialize};

use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, ListKey, NoAction},
    people::{AuditTopic, Permission},
};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BackupChange {
    pub deleted_backups: Vec<String>,
    /// Such as `keep_days: 30 → 7`.
    pub schedule_changes: Vec<String>,
}

impl DocumentBody for BackupChange {
    const KIND: DocumentKind = DocumentKind {
        number: 96,
        name: "backup_change",
        id_prefix: "bac_",
        event_prefix: "shop.backup_change",
        event_verbs: &["created"],
        read_permission: Permission::AuditRead,
        audit_topic: AuditTopic::Settings,
        level: AUDIT_LEVEL,
        additions: &[],
    };
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        Vec::new()
    }
}
