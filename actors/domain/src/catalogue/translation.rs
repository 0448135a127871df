//! The texts of a product or a category in one language. What it lacks is shown in the original.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::category::Category;
use crate::{
    document::{
        AUDIT_LEVEL, DocumentBody, DocumentId, DocumentKind, DocumentReference, ListKey, NoAction, TERMS_LEVEL,
    },
    form,
    id::{PrefixedId, Uid},
    people::{AuditTopic, Permission},
    shop::ShopLanguage,
};

/// The list of the translations into a language. The value is its released position, or a hash.
const BY_LANGUAGE: u8 = 1;
/// The list of the translations of a category. The value is its id.
const BY_CATEGORY: u8 = 2;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Translation {
    /// The id of the product or category.
    #[schemars(skip_deserializing)]
    pub object_id: String,
    /// The language of these texts.
    #[schemars(skip_deserializing)]
    pub language: ShopLanguage,
    /// The title of a product or the name of a category.
    #[schemars(transform = form::name)]
    pub name: Option<String>,
    /// Markdown.
    #[schemars(transform = form::example("Von **Hand** gepflückt."))]
    pub description: Option<String>,
    /// Names and values of a product's options.
    pub options: Vec<TranslatedOption>,
    /// The `digest` of the original that was translated. Default: that of the present one.
    #[schemars(transform = form::example("01m7vzb9ad0000000100000005"))]
    pub original_digest: Option<String>,
    /// The safety warnings of a product, as plain text. A request without this field keeps them.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::example("Nicht für Kinder unter 3 Jahren."))]
    pub safety_warnings: Option<String>,
    /// Identifies the warnings that were translated. While the product has others, buyers read both.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(skip_deserializing)]
    pub warnings_digest: Option<String>,
    /// The title of a product in search results. A request without this field keeps it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::name)]
    pub seo_title: Option<String>,
    /// The text of a product in search results. A request without this field keeps it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::example("Grüner Tee aus Hangzhou."))]
    pub seo_description: Option<String>,
}

/// The name of an option or one of its values.
///
/// The original's words identify it, so it outlasts changes of the variants and of their order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct TranslatedOption {
    /// The name of the option in the original.
    #[schemars(transform = form::name)]
    pub option: String,
    /// One of its values in the original; null for its name.
    #[schemars(transform = form::name)]
    pub value: Option<String>,
    #[schemars(transform = form::name)]
    pub text: String,
}

impl Translation {
    pub fn id_of(object: Uid, language: ShopLanguage) -> Uid {
        Uid::hash_of(format!("translation:{object}:{}", language.tag()).as_bytes())
    }

    pub fn digest_of(warnings: &str) -> String {
        Uid::hash_of(warnings.as_bytes()).to_string()
    }

    pub fn listed(language: ShopLanguage) -> ListKey {
        let value = language.released_position().map_or_else(|| Uid::hash_of(language.tag().as_bytes()).0, u128::from);
        ListKey { list: BY_LANGUAGE, value }
    }

    pub fn of_category(category: Uid) -> ListKey {
        ListKey { list: BY_CATEGORY, value: category.0 }
    }

    /// Returns `None` for the translation of a product.
    pub fn category(&self) -> Option<Uid> {
        DocumentId::<Category>::parse_prefixed(&self.object_id).ok().map(PrefixedId::uid)
    }

    /// Returns the id of the product or category.
    pub fn object(&self) -> Option<Uid> {
        self.object_id.split_once('_')?.1.parse().ok()
    }

    /// Returns the translated name of an option.
    pub fn option_name(&self, option: &str) -> Option<&String> {
        self.options.iter().find(|one| one.option == option && one.value.is_none()).map(|one| &one.text)
    }
}

impl DocumentBody for Translation {
    const KIND: DocumentKind = DocumentKind {
        number: 81,
        name: "translation",
        id_prefix: "tln_",
        event_prefix: "catalog.translation",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Catalog,
        level: AUDIT_LEVEL,
        additions: &[
            ("safety_warnings", TERMS_LEVEL),
            ("warnings_digest", TERMS_LEVEL),
            ("seo_title", TERMS_LEVEL),
            ("seo_description", TERMS_LEVEL),
        ],
        personal_data: None,
    };
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        [ListKey::ALL, Self::listed(self.language)].into_iter().chain(self.category().map(Self::of_category)).collect()
    }

    /// Products are never removed. A category does not count translations as its referrers, because
    /// they are removed with it.
    fn references(&self) -> Vec<DocumentReference> {
        Vec::from_iter(self.category().map(|id| DocumentReference { kind: Category::KIND.number, id }))
    }
}
