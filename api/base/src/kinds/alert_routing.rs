//! Who receives the alerts about the shop's operation. The alerts themselves are no documents,
//! because they are needed most when nothing can be written.

use agora_domain::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction},
    people::Permission,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The most urgent level sorts first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum AlertLevel {
    P1,
    P2,
    P3,
    P4,
}

/// There is always exactly one such document.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AlertRouting {
    pub routes: Vec<AlertRoute>,
    pub disabled_rules: Vec<String>,
    pub pagerduty: Option<PagerDutyRoute>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encrypted_routing_key: Option<String>,
    /// The history in which it was saved. A restored copy has another one, and pages nobody.
    pub lineage: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct AlertRoute {
    /// The route has no effect while this channel is disabled or deleted.
    pub channel_id: String,
    /// `None` means the channel's own recipients.
    pub recipient: Option<String>,
    /// The least urgent level that is sent.
    pub level: AlertLevel,
    /// Time for which an alert must be unacknowledged first.
    pub after_minutes: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct PagerDutyRoute {
    pub url: String,
    pub level: AlertLevel,
    pub after_minutes: u32,
}

impl DocumentBody for AlertRouting {
    const KIND: DocumentKind = DocumentKind {
        read_permission: Permission::ClusterRead,
        ..DocumentKind::settings(120, "alert_routing", "aro_", "shop.alert_routing", AUDIT_LEVEL)
    };
    const SECRETS: &'static [&'static str] = &["encrypted_routing_key", "lineage"];
    const ENCRYPTED: &'static [&'static str] = &["/encrypted_routing_key"];
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
