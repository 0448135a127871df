//! Whether the nodes count visits. There is always exactly one such document.

use agora_domain::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction},
    form,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VisitSettings {
    /// Whether visits are counted. Earlier counts stay.
    #[schemars(transform = form::preset(true))]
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
