//! Whether visitors can see the shop. There is always exactly one such document.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction},
    people::{AuditTopic, Permission},
};

/// Sent between nodes: append only.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline, description = "")]
pub enum OpeningMode {
    #[default]
    Open,
    ComingSoon,
    Password,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct OpeningSettings {
    /// Whether visitors see the shop, a page with the message, or that page with a field for the password.
    pub mode: OpeningMode,
    /// Plain text for the visitors of a closed shop.
    pub message: String,
    /// Keyed with the secret of the nodes, so the rows alone do not allow guessing the password.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password_hash: Option<String>,
}

impl OpeningSettings {
    pub fn is_open(&self) -> bool {
        self.mode == OpeningMode::Open
    }
}

impl DocumentBody for OpeningSettings {
    const KIND: DocumentKind = DocumentKind {
        number: 82,
        name: "opening_settings",
        id_prefix: "opn_",
        event_prefix: "shop.opening",
        event_verbs: &["changed"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Settings,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const SECRETS: &'static [&'static str] = &["password_hash"];
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
