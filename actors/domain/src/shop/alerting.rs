//! Who receives the alerts about the shop's operation, and which ones are silenced. The alerts themselves
//! are no documents, because they are needed most when nothing can be written.

use serde::{Deserialize, Serialize};

use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, Due, ListLimit, NoAction},
    people::Permission,
    time::Timestamp,
};

/// The most urgent level sorts first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum AlertLevel {
    P1,
    P2,
    P3,
    P4,
}

/// There is always exactly one such document.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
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

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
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

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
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

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AlertSilence {
    pub rules: Vec<String>,
    /// Limits it to the instances with a label, such as `node=2`.
    pub label: Option<String>,
    pub reason: String,
    pub ends_at: Timestamp,
}

impl AlertSilence {
    pub const COUNT_MAX: usize = 100;

    /// `instance` has labels that are separated by spaces. The end is compared here too, because
    /// nothing is removed without a majority.
    pub fn covers(&self, rule: &str, instance: &str, now_ms: i64) -> bool {
        now_ms < self.ends_at.ms()
            && self.rules.iter().any(|name| name == rule)
            && self.label.as_deref().is_none_or(|label| instance.split(' ').any(|own| own == label))
    }
}

impl DocumentBody for AlertSilence {
    const KIND: DocumentKind = DocumentKind {
        number: 121,
        name: "alert_silence",
        id_prefix: "sil_",
        event_prefix: "shop.alert_silence",
        event_verbs: &["created", "deleted"],
        ..AlertRouting::KIND
    };
    const IS_REMOVED_WHEN_DUE: bool = true;
    const LIMIT: Option<ListLimit> = Some(ListLimit::of_all("the number of silences", Self::COUNT_MAX));
    type Action = NoAction;

    fn due(&self) -> Option<Due> {
        Some(Due::timer(self.ends_at.ms()))
    }
}
