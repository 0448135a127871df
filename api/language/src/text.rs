//! One text: its placeholders, and the rules for a translation.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::{Display, Write},
};

use agora_domain::ErrorText;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::facts::Plural;

/// Maximum length of a merchant's text, in characters.
const TEXT_CHARS_MAX: usize = 1_000;

/// The value of each placeholder.
pub type TextValues<'a> = &'a [(&'a str, &'a dyn Display)];

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "expected a text, or an object of plural forms")]
#[schemars(inline, with = "BTreeMap<String, String>", extend("type" = ["object", "string"]))]
pub enum CatalogueText {
    Plain(String),
    Forms(BTreeMap<Plural, String>),
    /// The keys of several paragraphs. Only English has them.
    Keys(Vec<String>),
}

impl CatalogueText {
    pub fn form(&self, category: Plural) -> &str {
        let form = match self {
            Self::Plain(text) => Some(text),
            Self::Forms(forms) => forms.get(&category).or(forms.values().next_back()),
            Self::Keys(_) => None,
        };
        form.map_or("", String::as_str)
    }
}

/// Returns the text before the first placeholder, then each name with the text that follows it. A brace
/// that is never closed counts as the empty name.
fn split(text: &str) -> (&str, impl Iterator<Item = (&str, &str)>) {
    let mut parts = text.split('{');
    (parts.next().unwrap_or_default(), parts.map(|part| part.split_once('}').unwrap_or(("", part))))
}

pub fn placeholders(text: &str) -> BTreeSet<&str> {
    split(text).1.map(|(name, _)| name).collect()
}

/// Replaces the placeholders once, so braces in the values stay as they are.
pub(crate) fn filled(text: &str, values: TextValues<'_>) -> String {
    let (start, parts) = split(text);
    let mut filled = start.to_owned();
    for (name, after) in parts {
        if let Some((_, value)) = values.iter().find(|(known, _)| *known == name) {
            // Writing to a string cannot fail.
            let _ = write!(filled, "{value}");
        }
        filled.push_str(after);
    }
    filled
}

/// Returns why a merchant's text cannot stand for a key. A form for a fixed number may omit `{n}`.
pub fn text_fault(key: &str, text: &str, category: Plural) -> Option<ErrorText> {
    let has_control = text.chars().any(|sign| sign.is_control() && !key.contains(sign));
    if text.trim().is_empty() || text.chars().count() > TEXT_CHARS_MAX || has_control {
        return Some(ErrorText::new("must be one line of 1 to {max} characters").with("max", TEXT_CHARS_MAX));
    }

    let wanted = placeholders(key);
    let is_counted = wanted.contains("n");
    let bars_max = if is_counted { 1 } else { key.matches('|').count() };
    if text.matches('|').count() > bars_max || text.starts_with('|') {
        return Some(
            ErrorText::new("must have | only between the singular and the plural of a text with {placeholder}")
                .with("placeholder", "{n}"),
        );
    }

    let (singular, plural) = text.split_once('|').filter(|_| is_counted).unwrap_or(("", text));
    let mut found = placeholders(plural);
    found.extend((is_counted && category <= Plural::Two).then_some("n"));
    if found == wanted && placeholders(singular).is_subset(&wanted) {
        return None;
    }

    let (open, close) = if key.contains("{{") { ("{{", "}}") } else { ("{", "}") };
    let names: Vec<String> =
        wanted.iter().filter(|name| !name.is_empty()).map(|name| [open, name, close].concat()).collect();
    Some(if names.is_empty() {
        "must have no placeholder in braces".into()
    } else {
        ErrorText::new("must have exactly the placeholders {names}").with("names", names.join(" "))
    })
}
