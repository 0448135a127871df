//! The record of a restore or of a change to the backups, for the audit trail.

use agora_domain::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, ListKey, NoAction},
    people::{AuditTopic, Permission},
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BackupChange {
    /// The names of the backups that the request has deleted.
    pub deleted_backups: Vec<String>,
    /// Each changed field of the schedule with both values, such as `keep_days: 30 → 7`.
    pub schedule_changes: Vec<String>,
    /// The time of the state from which a restored, recovered or promoted shop has continued.
    pub restored_state_at: Option<Timestamp>,
}

impl BackupChange {
    pub const RESTORES: ListKey = ListKey { list: 1, value: 0 };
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
        personal_data: None,
    };
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        self.restored_state_at.map(|_| Self::RESTORES).into_iter().collect()
    }
}
