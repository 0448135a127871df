//! Who receives the alerts about the shop's operation. The alerts themselves are no documents,
//! because they are needed most when nothing can be written.

use agora_domain::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentId, DocumentKind, GUARDS_LEVEL, NoAction},
    form,
    people::Permission,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::channel::NotificationChannel;

const DELAY_MINUTES_MAX: u32 = 24 * 60;

/// The most urgent level sorts first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum AlertLevel {
    P1,
    P2,
    P3,
    P4,
}

impl AlertLevel {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::P1 => "P1",
            Self::P2 => "P2",
            Self::P3 => "P3",
            Self::P4 => "P4",
        }
    }
}

/// There is always exactly one such document.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(description = "")]
pub struct AlertRouting {
    /// They replace the default of their receiver. By default, a channel with the scene `ops.alert`
    /// sends at once: e-mail all levels, group chats up to `P3`, SMS up to `P2`.
    #[schemars(length(min = 0, max = AlertRouting::ROUTES_MAX))]
    pub routes: Vec<AlertRoute>,
    /// Rules that never raise an alert.
    pub disabled_rules: Vec<String>,
    /// Opens, acknowledges and resolves incidents. After a restore, it is paused until the routing
    /// is saved again.
    pub pagerduty: Option<PagerDutyRoute>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encrypted_routing_key: Option<String>,
    /// The host that receives the heartbeat. After a restore, it is paused like PagerDuty.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub heartbeat_host: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encrypted_heartbeat_url: Option<String>,
    /// The history in which it was saved. A restored copy has another one, and pages nobody.
    pub lineage: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct AlertRoute {
    /// A notification channel. It does not need the scene `ops.alert`.
    ///
    /// The route has no effect while this channel is disabled or deleted.
    #[schemars(with = "DocumentId<NotificationChannel>")]
    pub channel_id: String,
    /// An e-mail address or a phone number. Default: the channel's `staff_recipients`.
    #[schemars(transform = form::example("oncall@example.com"))]
    pub recipient: Option<String>,
    /// The least urgent level that is sent.
    #[schemars(transform = form::preset("P2"))]
    pub level: AlertLevel,
    /// Escalation: only alerts that are unacknowledged at this age are sent.
    #[schemars(default, range(min = 0, max = DELAY_MINUTES_MAX))]
    pub after_minutes: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct PagerDutyRoute {
    /// The address of the Events API v2.
    #[schemars(transform = form::example("https://events.pagerduty.com/v2/enqueue"))]
    pub url: String,
    /// The least urgent level that is sent.
    #[schemars(transform = form::preset("P2"))]
    pub level: AlertLevel,
    /// Escalation: only alerts that are unacknowledged at this age are sent.
    #[schemars(default, range(min = 0, max = DELAY_MINUTES_MAX))]
    pub after_minutes: u32,
}

impl AlertRouting {
    pub const ROUTES_MAX: usize = 20;
}

impl DocumentBody for AlertRouting {
    const KIND: DocumentKind = DocumentKind {
        read_permission: Permission::ClusterRead,
        additions: &[("heartbeat_host", GUARDS_LEVEL), ("encrypted_heartbeat_url", GUARDS_LEVEL)],
        ..DocumentKind::settings(120, "alert_routing", "aro_", "shop.alert_routing", AUDIT_LEVEL)
    };
    const SECRETS: &'static [&'static str] = &["encrypted_routing_key", "encrypted_heartbeat_url", "lineage"];
    const ENCRYPTED: &'static [&'static str] = &["/encrypted_routing_key", "/encrypted_heartbeat_url"];
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
