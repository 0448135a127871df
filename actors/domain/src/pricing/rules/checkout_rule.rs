//! A merchant's own reason to reject an order, or some of its payment methods.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::status::RuleStatus;
use crate::{
    check::{Check, CheckedRule},
    document::{DocumentBody, DocumentKind, ListLimit, NoAction, TERMS_LEVEL},
    form,
    payment_method::PaymentMethod,
    people::{AuditTopic, Permission},
};

/// Maximum length of a condition or a surcharge. It bounds the work of one evaluation.
pub const CONDITION_CHARS_MAX: usize = 1_000;
/// Maximum number of checkout rules, and of running automatic promotions with a condition.
pub const CONDITIONS_MAX: usize = 100;
const MESSAGE_CHARS_MAX: usize = 300;
const METHODS_MAX: usize = 100;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum RuleAudience {
    #[default]
    Visitors,
    All,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CheckoutRule {
    /// A condition. If it names `line`, one matching line is enough.
    #[schemars(length(max = CONDITION_CHARS_MAX), transform = form::example("address.country == 'GB'"))]
    pub reject_if: String,
    /// The reason that the buyer reads.
    #[schemars(length(min = 1, max = MESSAGE_CHARS_MAX), transform = form::example("We cannot send this to Britain."))]
    pub message: String,
    /// If it has any, the rule rejects only these payment methods, and not the order.
    #[serde(default)]
    #[schemars(length(max = METHODS_MAX))]
    pub payment_methods: Vec<PaymentMethod>,
    /// `VISITORS` are customers and guests. `ALL` adds staff, programs and agents' restocks.
    #[serde(default)]
    pub applies_to: RuleAudience,
    /// A paused rule applies to no new order.
    #[serde(default)]
    pub status: RuleStatus,
    /// By language. A patch changes only the given texts, and `null` removes one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(transform = form::by_language)]
    pub translations: BTreeMap<String, RuleTranslation>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct RuleTranslation {
    #[schemars(length(min = 1, max = MESSAGE_CHARS_MAX), transform = form::example("Dorthin liefern wir das nicht."))]
    pub message: String,
}

impl CheckoutRule {
    pub fn translated_messages(&self) -> BTreeMap<String, String> {
        self.translations.iter().map(|(tag, own)| (tag.clone(), own.message.clone())).collect()
    }
}

/// The condition is checked by the API, which knows the shop's own fields.
impl CheckedRule for CheckoutRule {
    fn check_rules(&self, check: &mut Check) {
        check.line("/message", &self.message, MESSAGE_CHARS_MAX);
        check.list("/payment_methods", &self.payment_methods, METHODS_MAX);
        for (tag, own) in &self.translations {
            check.line(format_args!("/translations/{tag}/message"), &own.message, MESSAGE_CHARS_MAX);
        }
    }
}

impl DocumentBody for CheckoutRule {
    const KIND: DocumentKind = DocumentKind {
        number: 160,
        name: "checkout_rule",
        id_prefix: "ckr_",
        event_prefix: "shop.checkout_rule",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Settings,
        level: TERMS_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const LIMIT: Option<ListLimit> = Some(ListLimit::of_all("the number of checkout rules", CONDITIONS_MAX));
    type Action = NoAction;
}
