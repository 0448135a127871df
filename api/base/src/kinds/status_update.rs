//! What staff tell the public about a disruption, and their summary afterwards.

use std::collections::BTreeMap;

use agora_domain::{
    check::{Check, CheckedRule},
    document::{DocumentBody, DocumentKind, GUARDS_LEVEL, NoAction},
    form,
    people::{AuditTopic, Permission},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const TITLE_CHARS_MAX: usize = 120;
const TEXT_CHARS_MAX: usize = 4_000;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StatusUpdate {
    #[schemars(length(min = 1, max = TITLE_CHARS_MAX), transform = form::example("Card payments are failing"))]
    pub title: String,
    /// Plain text, which may have several lines.
    #[serde(default)]
    #[schemars(length(max = TEXT_CHARS_MAX))]
    pub text: String,
    /// While the newest update has this, the status is at least `degraded`, and the storefront shows its title.
    #[serde(default)]
    pub is_ongoing: bool,
    /// By language. A patch changes only the given texts, and `null` removes one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(transform = form::by_language)]
    pub translations: BTreeMap<String, UpdateTranslation>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct UpdateTranslation {
    /// Without one, readers get the original.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = TITLE_CHARS_MAX))]
    pub title: Option<String>,
    /// Without one, readers get the original.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = TEXT_CHARS_MAX))]
    pub text: Option<String>,
}

impl StatusUpdate {
    /// Returns the title and the text.
    pub fn words_in(&self, language_tag: &str) -> (&str, &str) {
        let own = self.translations.get(language_tag);
        let title = own.and_then(|own| own.title.as_ref()).unwrap_or(&self.title);
        let text = own.and_then(|own| own.text.as_ref()).unwrap_or(&self.text);
        (title, text)
    }
}

fn check_words(check: &mut Check, at: &str, title: Option<&String>, text: Option<&String>) {
    if let Some(title) = title {
        check.line(format_args!("{at}/title"), title, TITLE_CHARS_MAX);
    }
    if let Some(text) = text {
        check.long_text(format_args!("{at}/text"), text.clone(), TEXT_CHARS_MAX);
    }
}

impl CheckedRule for StatusUpdate {
    fn check_rules(&self, check: &mut Check) {
        check_words(check, "", Some(&self.title), Some(&self.text));
        for (tag, own) in &self.translations {
            check_words(check, &format!("/translations/{tag}"), own.title.as_ref(), own.text.as_ref());
        }
    }
}

impl DocumentBody for StatusUpdate {
    const KIND: DocumentKind = DocumentKind {
        number: 251,
        name: "status_update",
        id_prefix: "stu_",
        event_prefix: "shop.status_update",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::ClusterRead,
        audit_topic: AuditTopic::Settings,
        level: GUARDS_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = NoAction;
}
