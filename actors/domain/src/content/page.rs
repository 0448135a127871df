//! A page that the merchant writes, such as "About us" or the terms.
//!
//! Invariant: a published page has no unfilled prompt of an outline, in any language.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    catalogue::{DescriptionFormat, slug_of},
    check::{Check, CheckedRule},
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, ListKey, NoAction, TERMS_LEVEL},
    error_text::ErrorText,
    form,
    lengths::NAME_CHARS_MAX,
    markdown::{RenderedText, render},
    people::{AuditTopic, Permission},
    shop::{ShopLanguage, WebLink},
};

/// Maximum length of a body in one language, in characters.
const BODY_CHARS_MAX: usize = 100_000;
/// Maximum length of a description for search engines, in characters.
const DESCRIPTION_CHARS_MAX: usize = 320;
/// Maximum number of characters of a prompt that an error repeats.
const PROMPT_SHOWN_CHARS_MAX: usize = 60;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum PageStatus {
    Draft,
    Published,
}

/// The purpose of a legal page. A shop has at most one page for each role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum LegalRole {
    Imprint,
    Terms,
    Privacy,
    Returns,
    Shipping,
}

impl LegalRole {
    /// In the order in which the pages are linked.
    pub const ALL: [Self; 5] = [Self::Imprint, Self::Terms, Self::Privacy, Self::Returns, Self::Shipping];
    /// The names in the API, in the order of the variants.
    pub const NAMES: &[&str] = &["IMPRINT", "TERMS", "PRIVACY", "RETURNS", "SHIPPING"];
    /// The pages that a buyer accepts with an order. The others only inform.
    pub const ACCEPTED: [Self; 2] = [Self::Terms, Self::Returns];

    pub fn as_str(self) -> &'static str {
        Self::NAMES[self as usize]
    }
}

/// How the checkout asks visitors to accept the terms and the page on returns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum ConsentMode {
    Notice,
    Checkbox,
}

/// The texts in one language. An empty field is shown as in the page itself.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(inline)]
pub struct PageTranslation {
    #[serde(skip_serializing_if = "String::is_empty")]
    #[schemars(transform = form::example("Über uns"))]
    pub title: String,
    /// Markdown of up to 100,000 characters. With a `[[prompt]]`, the page cannot be published.
    #[serde(skip_serializing_if = "String::is_empty")]
    #[schemars(transform = form::example("We have sold **tea** since 1998."))]
    pub body: String,
    /// One line for search engines, of up to 320 characters. Default: the beginning of the body.
    #[serde(skip_serializing_if = "String::is_empty")]
    #[schemars(transform = form::example("Who we are."))]
    pub description: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Page {
    #[schemars(transform = form::name)]
    pub title: String,
    /// The page is at `/pages/{slug}`. Stored in lower case with hyphens. Default: made from the
    /// title.
    #[serde(default)]
    #[schemars(transform = form::optional, transform = form::example("about-us"))]
    pub slug: String,
    /// Markdown of up to 100,000 characters. With a `[[prompt]]`, the page cannot be published.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(transform = form::example("We have sold **tea** since 1998."))]
    pub body: String,
    /// One line for search engines, of up to 320 characters. Default: the beginning of the body.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schemars(transform = form::example("Who we are."))]
    pub description: String,
    #[schemars(transform = form::preset("DRAFT"))]
    pub status: PageStatus,
    /// Makes it a legal page, which footer, checkout and e-mails link to. Only one page has each
    /// role.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<LegalRole>,
    /// By language. A patch changes only the given texts, and `null` removes one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(transform = form::by_language, transform = form::name_released_languages)]
    pub translations: BTreeMap<String, PageTranslation>,
    /// With `PLAIN`, the bodies are shown exactly as they were pasted. Default: `MARKDOWN`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub body_format: Option<DescriptionFormat>,
}

impl Page {
    pub const PUBLISHED: ListKey = ListKey { list: 1, value: 0 };

    pub fn is_published(&self) -> bool {
        self.status == PageStatus::Published
    }

    /// Returns the path in the storefront, encoded for a link.
    pub fn path(&self) -> String {
        WebLink::local(&format!("/pages/{}", self.slug), "").encoded()
    }

    pub fn title_in(&self, language: ShopLanguage) -> &str {
        self.translated(language, |texts| &texts.title).unwrap_or(&self.title)
    }

    /// Returns the body and its language. `own` is the language of the shop.
    pub fn body_in(&self, language: ShopLanguage, own: ShopLanguage) -> (&str, ShopLanguage) {
        self.translated(language, |texts| &texts.body).map_or((self.body.as_str(), own), |body| (body, language))
    }

    /// Renders one of the bodies. `origin` is put before all paths.
    pub fn render(&self, body: &str, origin: &str) -> RenderedText {
        if self.body_format == Some(DescriptionFormat::Plain) {
            return RenderedText::of_plain(body);
        }

        // The model withdrawal form marks its choices so, and two of them would become emphasis.
        render(&body.replace("(*)", r"(\*)"), origin)
    }

    pub fn description_in(&self, language: ShopLanguage) -> &str {
        self.translated(language, |texts| &texts.description).unwrap_or(&self.description)
    }

    fn translated(&self, language: ShopLanguage, field: fn(&PageTranslation) -> &String) -> Option<&str> {
        self.translations.get(language.tag()).map(field).map(String::as_str).filter(|text| !text.trim().is_empty())
    }

    /// Returns the page with a valid slug, which is made from the title if there is none.
    pub fn with_slug(self) -> Self {
        Self { slug: slug_of(if self.slug.trim().is_empty() { &self.title } else { &self.slug }), ..self }
    }

    pub fn without_bodies(mut self) -> Self {
        self.body = String::new();
        for texts in self.translations.values_mut() {
            texts.body = String::new();
        }
        self
    }

    /// Returns the body of each language, after its JSON Pointer.
    pub fn bodies(&self) -> impl Iterator<Item = (String, &str)> {
        let others =
            self.translations.iter().map(|(tag, texts)| (format!("/translations/{tag}/body"), texts.body.as_str()));
        std::iter::once(("/body".to_owned(), self.body.as_str())).chain(others)
    }
}

/// Returns the text of the first `[[prompt]]`.
fn first_prompt(body: &str) -> Option<&str> {
    body.lines().find_map(|line| Some(line.split_once("[[")?.1.split_once("]]")?.0))
}

impl CheckedRule for Page {
    fn check_rules(&self, check: &mut Check) {
        check.line("/title", &self.title, NAME_CHARS_MAX);
        check.require(!self.slug.is_empty(), "/slug", "must contain a letter or a digit");
        let mut lines = vec![("/description".to_owned(), &self.description, DESCRIPTION_CHARS_MAX)];
        for (tag, texts) in &self.translations {
            lines.push((format!("/translations/{tag}/title"), &texts.title, NAME_CHARS_MAX));
            lines.push((format!("/translations/{tag}/description"), &texts.description, DESCRIPTION_CHARS_MAX));
        }
        for (at, line, chars_max) in lines.into_iter().filter(|(_, line, _)| !line.is_empty()) {
            check.line(at, line, chars_max);
        }
        for (at, body) in self.bodies() {
            if body.chars().count() > BODY_CHARS_MAX {
                check.wrong(
                    &at,
                    "TOO_LONG",
                    ErrorText::new("must have at most {max} characters").with("max", BODY_CHARS_MAX),
                );
            }
            if let Some(prompt) = first_prompt(body).filter(|_| self.is_published()) {
                let start: String = prompt.chars().take(PROMPT_SHOWN_CHARS_MAX).collect();
                let message = ErrorText::new("still has the prompt {prompt}: replace it, or save the page as a draft")
                    .with("prompt", format_args!("[[{start}]]"));
                check.wrong(&at, "INVALID", message);
            }
        }
        let is_blank = self.is_published() && self.role.is_some() && self.body.trim().is_empty();
        check.require(!is_blank, "/body", "must not be empty in a published legal page");
    }
}

impl DocumentBody for Page {
    const KIND: DocumentKind = DocumentKind {
        number: 79,
        name: "page",
        id_prefix: "pag_",
        event_prefix: "content.page",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Catalog,
        level: AUDIT_LEVEL,
        additions: &[("body_format", TERMS_LEVEL)],
        personal_data: None,
    };
    /// Room for a long legal text in all languages. Only the page itself reads this document; links to
    /// it read a [`super::PageLink`].
    const BYTES_MAX: usize = 768 * 1024;
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        [ListKey::ALL].into_iter().chain(self.is_published().then_some(Self::PUBLISHED)).collect()
    }

    fn code(&self) -> Option<&str> {
        Some(&self.slug)
    }
}
