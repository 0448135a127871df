//! The names of shipping methods, promotions, levels and tiers in one language.
//!
//! A translation is found by the original's words. So it also serves the copies of a name in orders,
//! and a promotion that is renamed from "10% off" to "5% off" never shows its old promise.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::language::ShopLanguage;
use crate::{
    check::{Check, CheckedRule},
    document::{DocumentBody, DocumentKind, NoAction, TERMS_LEVEL},
    id::Uid,
    lengths::NAME_CHARS_MAX,
    people::{AuditTopic, Permission},
    pricing::Bill,
};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TranslatedNames {
    /// Texts of one line, by the name of a shipping method, promotion, flash sale or customer level, or by
    /// the code of an agents' tier.
    #[schemars(extend("maxProperties" = TranslatedNames::NAMES_MAX, "additionalProperties" = {
        "type": "string", "minLength": 1, "maxLength": NAME_CHARS_MAX, "examples": ["Standardversand"],
    }))]
    pub names: BTreeMap<String, String>,
}

impl TranslatedNames {
    /// Maximum number of names in one language.
    pub const NAMES_MAX: usize = 1_000;

    pub fn id_of(language: ShopLanguage) -> Uid {
        Uid::hash_of(format!("translated_names:{}", language.tag()).as_bytes())
    }

    /// Returns the translation, or else the original.
    pub fn of<'a>(&'a self, original: &'a str) -> &'a str {
        self.names.get(original).map_or(original, String::as_str)
    }

    pub fn translate(&self, name: &mut String) {
        if let Some(text) = self.names.get(name.as_str()) {
            name.clone_from(text);
        }
    }

    pub fn translate_bill(&self, bill: &mut Bill) {
        let promotions = bill.promotions.iter_mut().map(|promotion| &mut promotion.name);
        for name in promotions.chain(bill.shipping.as_mut().map(|shipping| &mut shipping.name)) {
            self.translate(name);
        }
    }
}

impl CheckedRule for TranslatedNames {
    fn check_rules(&self, check: &mut Check) {
        check.list("/names", &Vec::from_iter(self.names.keys()), Self::NAMES_MAX);
    }
}

impl DocumentBody for TranslatedNames {
    const KIND: DocumentKind = DocumentKind {
        number: 186,
        name: "translated_names",
        id_prefix: "tnm_",
        event_prefix: "content.names",
        event_verbs: &["created", "changed"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Catalog,
        level: TERMS_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const BYTES_MAX: usize = 128 * 1024;
    type Action = NoAction;
}
