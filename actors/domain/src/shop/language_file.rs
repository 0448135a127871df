//! A language that the merchant has uploaded. Only the API reads its texts.

use std::sync::OnceLock;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::language::ShopLanguage;
use crate::{
    document::{DocumentBody, DocumentKind, ListKey, ListLimit, NoAction, TERMS_LEVEL},
    id::Uid,
    people::{AuditTopic, Permission},
};

/// The list of the languages with one parent. The value is the id that its file has, or would have.
const BY_PARENT: u8 = 1;

static IS_BUILT_IN: OnceLock<fn(ShopLanguage) -> bool> = OnceLock::new();

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LanguageFile {
    /// The BCP 47 tag, such as `pt-BR`.
    pub tag: ShopLanguage,
    /// The language's name in that language. Absent for a built-in language, which remains when its
    /// file is removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The language that fills its gaps, before English does.
    pub parent: Option<ShopLanguage>,
    /// Formats and texts, as JSON.
    pub content: String,
}

impl LanguageFile {
    /// Maximum number of files. Every node keeps them in memory.
    pub const COUNT_MAX: usize = 30;

    /// Sets which languages need no file. Only the API knows the texts of this build.
    pub fn set_built_in(is_built_in: fn(ShopLanguage) -> bool) {
        IS_BUILT_IN.get_or_init(|| is_built_in);
    }

    pub fn is_needed_for(language: ShopLanguage) -> bool {
        language.released_position().is_none() && !IS_BUILT_IN.get().is_some_and(|is_built_in| is_built_in(language))
    }

    pub fn id_of(language: ShopLanguage) -> Uid {
        Uid::hash_of(format!("language_file:{}", language.tag()).as_bytes())
    }

    pub fn children_of(parent: ShopLanguage) -> ListKey {
        ListKey { list: BY_PARENT, value: Self::id_of(parent).0 }
    }
}

impl DocumentBody for LanguageFile {
    const KIND: DocumentKind = DocumentKind {
        number: 142,
        name: "language_file",
        id_prefix: "lng_",
        event_prefix: "content.language",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Settings,
        level: TERMS_LEVEL,
        additions: &[],
        personal_data: None,
    };
    /// It is too large for events and the audit trail.
    const SECRETS: &'static [&'static str] = &["content"];
    /// Room for an upload of 2 MiB, whose quotes are escaped here.
    const BYTES_MAX: usize = 2_304 * 1_024;
    const LIMIT: Option<ListLimit> = Some(ListLimit::of_all("the number of uploaded languages", Self::COUNT_MAX));

    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        [ListKey::ALL].into_iter().chain(self.parent.map(Self::children_of)).collect()
    }
}
