//! Whether the nodes count visits.

use agora_domain::document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// There is always exactly one such document.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VisitSettings {
    pub enabled: bool,
}

impl Default for VisitSettings {
    fn default() -> Self {
        Self { enabled: true }
    }
}

impl DocumentBody for VisitSettings {
    const KIND: DocumentKind = DocumentKind::settings(91, "visit_settings", "vss_", "shop.visit_settings", AUDIT_LEVEL);
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
