//! A theme is one document, so that no page is made from half of a change.

use std::collections::BTreeMap;

use agora_domain::{
    Uid,
    document::{
        DocumentBody, DocumentId, DocumentKind, DocumentList, DocumentReference, ListKey, ListLimit, NoAction,
        TERMS_LEVEL,
    },
    form,
    id::PrefixedId,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

pub const THEMES_MAX: usize = 20;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Theme {
    pub name: String,
    pub files: BTreeMap<String, String>,
    /// The values of the settings that `theme.json` declares.
    pub settings: Map<String, Value>,
    /// The theme's own parts of the home page.
    pub sections: Vec<ThemeSection>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct ThemeSection {
    /// The name under which `theme.json` declares it.
    #[schemars(transform = form::example("banner"))]
    pub template: String,
    /// The number of the look's sections above it.
    #[serde(default)]
    pub position: u8,
    /// The values of its settings.
    #[serde(default)]
    pub settings: Map<String, Value>,
}

impl DocumentBody for Theme {
    const KIND: DocumentKind = DocumentKind {
        event_verbs: &["created", "changed", "deleted"],
        ..DocumentKind::settings(190, "theme", "thm_", "shop.theme", TERMS_LEVEL)
    };
    /// They are too large for lists and events.
    const SECRETS: &'static [&'static str] = &["files"];
    const BYTES_MAX: usize = 2 * 1024 * 1024;
    const LIMIT: Option<ListLimit> = Some(ListLimit::of_all("the number of themes", THEMES_MAX));
    type Action = NoAction;

    fn referrers(id: Uid) -> Vec<DocumentList> {
        vec![DocumentList { kind: LiveTheme::KIND.number, key: LiveTheme::naming(id) }]
    }
}

/// The theme that buyers see.
///
/// Each change of that theme also changes this document, so a page need not read the large one.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LiveTheme {
    /// Null for the default theme.
    pub theme_id: Option<DocumentId<Theme>>,
    /// The version of that theme.
    pub theme_version: Option<u64>,
}

impl LiveTheme {
    fn naming(theme: Uid) -> ListKey {
        ListKey { list: 1, value: theme.0 }
    }
}

impl DocumentBody for LiveTheme {
    const KIND: DocumentKind = DocumentKind::settings(191, "live_theme", "lth_", "shop.live_theme", TERMS_LEVEL);
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }

    fn list_keys(&self) -> Vec<ListKey> {
        Vec::from_iter(self.theme_id.map(|id| Self::naming(id.uid())))
    }

    fn references(&self) -> Vec<DocumentReference> {
        Vec::from_iter(self.theme_id.map(|id| DocumentReference { kind: Theme::KIND.number, id: id.uid() }))
    }
}
