//! The merchant's replacements for texts of the storefront, in one language.

use std::collections::BTreeMap;

use agora_domain::{
    check::{Check, CheckedRule},
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, ListKey, NoAction},
    form,
    id::Uid,
    people::{AuditTopic, Permission},
    shop::ShopLanguage,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ShopWords {
    /// Plain texts of one line, by their English defaults. Each has the `{placeholders}` of its
    /// default. With `{n}`, it may have two forms: `singular|plural`.
    #[schemars(transform = form::example("Basket"), extend("maxProperties" = ShopWords::TEXTS_MAX))]
    pub texts: BTreeMap<String, String>,
}

impl ShopWords {
    /// Maximum number of replacements. The storefront has fewer texts.
    pub const TEXTS_MAX: usize = 1_000;

    pub fn id_of(language: ShopLanguage) -> Uid {
        Uid::hash_of(format!("shop_words:{}", language.tag()).as_bytes())
    }
}

/// Only the storefront knows its texts and their placeholders, so it checks those.
impl CheckedRule for ShopWords {
    fn check_rules(&self, check: &mut Check) {
        check.list("/texts", &Vec::from_iter(self.texts.keys()), Self::TEXTS_MAX);
    }
}

impl DocumentBody for ShopWords {
    const KIND: DocumentKind = DocumentKind {
        number: 78,
        name: "shop_words",
        id_prefix: "wrd_",
        event_prefix: "content.words",
        event_verbs: &["created", "changed"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Catalog,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    /// Room to replace every text.
    const BYTES_MAX: usize = 128 * 1024;
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        Vec::new()
    }
}
