//! The shop's threshold for stock alerts. There is always exactly one such document.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{DocumentBody, DocumentKind, FULFILMENT_LEVEL, NoAction},
    people::{AuditTopic, Permission},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AlertSettings {
    /// Available units at which a SKU is low. With null, only SKUs with their own threshold have alerts.
    pub low_threshold: Option<u64>,
    /// Units that can return without ending an alert. Default: 2.
    pub hysteresis: u64,
}

impl Default for AlertSettings {
    fn default() -> Self {
        Self { low_threshold: None, hysteresis: 2 }
    }
}

impl DocumentBody for AlertSettings {
    const KIND: DocumentKind = DocumentKind {
        number: 37,
        name: "alert_settings",
        id_prefix: "als_",
        event_prefix: "shop.stock_alerts",
        event_verbs: &["changed"],
        read_permission: Permission::StockRead,
        audit_topic: AuditTopic::Settings,
        level: FULFILMENT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
