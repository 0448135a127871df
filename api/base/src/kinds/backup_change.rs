//! The record of a restore or of a change to the backups, for the audit trail.

use agora_domain::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, ListKey, NoAction, TERMS_LEVEL},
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
    /// The fingerprint of the recovery file that was saved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub saved_recovery_file: Option<String>,
    /// The node from whose configuration that file was made.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<u64>,
}

impl BackupChange {
    pub const RESTORES: ListKey = ListKey { list: 1, value: 0 };
    pub const RECOVERY_FILES: ListKey = ListKey { list: 2, value: 0 };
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
        additions: &[("saved_recovery_file", TERMS_LEVEL), ("node", TERMS_LEVEL)],
        personal_data: None,
    };
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        let of_file = self.saved_recovery_file.as_ref().map(|_| Self::RECOVERY_FILES);
        self.restored_state_at.map(|_| Self::RESTORES).into_iter().chain(of_file).collect()
    }
}
