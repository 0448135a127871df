//! What the shop requires of all staff who sign in.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{audit_topic::AuditTopic, permission::Permission, staff::Staff};
use crate::document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StaffSettings {
    /// Whether all staff need one-time passwords. Members without them set them up when they sign
    /// in.
    pub require_second_factor: bool,
}

impl StaffSettings {
    /// Whether a member may have sessions. Adding a second factor ends all earlier ones, so each
    /// session of a member who has one began with a code.
    pub fn admits(&self, staff: &Staff) -> bool {
        staff.has_second_factor || !self.require_second_factor
    }
}

impl DocumentBody for StaffSettings {
    const KIND: DocumentKind = DocumentKind {
        number: 107,
        name: "staff_settings",
        id_prefix: "sfs_",
        event_prefix: "people.staff_settings",
        event_verbs: &["changed"],
        read_permission: Permission::StaffRead,
        audit_topic: AuditTopic::Access,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
