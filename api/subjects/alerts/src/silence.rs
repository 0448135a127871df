//! A period in which some alerts are not sent.

use agora_api_base::kinds::AlertRouting;
use agora_domain::{
    document::{DocumentBody, DocumentKind, Due, ListLimit, NoAction},
    form,
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::rules::RULE_NAMES;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AlertSilence {
    /// The rules whose alerts are not sent.
    #[schemars(length(min = 1, max = AlertSilence::RULES_MAX), transform = form::choice(&RULE_NAMES))]
    pub rules: Vec<String>,
    /// Limits it to the instances with a label, such as `node=2`.
    pub label: Option<String>,
    #[schemars(transform = form::name)]
    pub reason: String,
    /// The silence is deleted at this time.
    pub ends_at: Timestamp,
}

impl AlertSilence {
    pub const COUNT_MAX: usize = 100;
    pub const RULES_MAX: usize = 200;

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
