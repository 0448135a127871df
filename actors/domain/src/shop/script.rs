//! What a merchant adds to the pages of the storefront: scripts and a style sheet.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{DocumentBody, DocumentKind, ListLimit, NoAction, TERMS_LEVEL},
    form,
};

/// Maximum length of a script or a style sheet, in characters.
pub const OWN_SOURCE_CHARS_MAX: usize = 50_000;
/// Maximum size of their documents. A character takes up to four bytes.
const DOCUMENT_BYTES_MAX: usize = 256 * 1_024;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum ScriptService {
    #[default]
    Own,
    GoogleAnalytics,
    MetaPixel,
    Plausible,
    BaiduTongji,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum ScriptPurpose {
    Necessary,
    Analytics,
    Marketing,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ShopScript {
    /// `OWN` needs a `name`, and `url` or `source`. The others need only `site_id`.
    pub service: ScriptService,
    /// The id of the shop at the service. At Plausible, it is the site's domain.
    #[schemars(transform = form::example("G-AB12CD34EF"))]
    pub site_id: Option<String>,
    /// Buyers read it when they are asked for consent. Default: that of the service.
    #[schemars(transform = form::name)]
    pub name: Option<String>,
    /// Only `NECESSARY` runs without consent. Default: `MARKETING` for `OWN` and `META_PIXEL`, or else `ANALYTICS`.
    pub purpose: Option<ScriptPurpose>,
    /// The address of a script. For `PLAUSIBLE`, that of an own server.
    #[schemars(transform = form::example("https://chat.example/widget.js"))]
    pub url: Option<String>,
    /// JavaScript without `<script>` tags, which runs before that of `url`.
    #[schemars(length(max = OWN_SOURCE_CHARS_MAX), transform = form::example("window.chatId = 7;"))]
    pub source: Option<String>,
    /// Further origins that the script loads from or sends to, such as `https://*.chat.example`.
    #[schemars(length(max = ShopScript::HOSTS_MAX))]
    pub hosts: Vec<String>,
    /// Whether pages leave it out. Only a paused script can be saved without `console_url`.
    pub paused: bool,
}

impl ShopScript {
    pub const HOSTS_MAX: usize = 10;
}

impl DocumentBody for ShopScript {
    const KIND: DocumentKind = DocumentKind {
        event_verbs: &["created", "changed", "deleted"],
        ..DocumentKind::settings(212, "shop_script", "scr_", "shop.script", TERMS_LEVEL)
    };
    const BYTES_MAX: usize = DOCUMENT_BYTES_MAX;
    const LIMIT: Option<ListLimit> = Some(ListLimit::of_all("the number of scripts", 20));
    type Action = NoAction;
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ShopCss {
    /// Follows the other style sheets on all pages of the storefront.
    #[schemars(length(max = OWN_SOURCE_CHARS_MAX), transform = form::example("h1 { letter-spacing: 0.02em }"))]
    pub css: String,
}

impl DocumentBody for ShopCss {
    const KIND: DocumentKind = DocumentKind::settings(213, "shop_css", "css_", "shop.css", TERMS_LEVEL);
    const BYTES_MAX: usize = DOCUMENT_BYTES_MAX;
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
