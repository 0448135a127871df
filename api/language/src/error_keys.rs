//! Finds the key and the values in the English message of a field's error. This also serves messages
//! that arrive as text: from a parser, a connector, or a node of an earlier release.

use std::{cmp::Reverse, collections::BTreeMap, sync::LazyLock};

use agora_domain::{ErrorText, shop::ShopLanguage};
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use crate::{language::TextArea, languages::Languages, text::split};

struct ErrorPattern {
    key: &'static str,
    start: &'static str,
    /// Each placeholder, with the text that follows it.
    parts: Vec<(&'static str, &'static str)>,
}

/// Those with the most fixed text are first.
static PATTERNS: LazyLock<Vec<ErrorPattern>> = LazyLock::new(|| {
    let mut patterns = Vec::new();
    for key in Languages::built_in().get(ShopLanguage::ENGLISH).merged(TextArea::Errors).into_keys() {
        let (start, parts) = split(key);
        patterns.push(ErrorPattern { key, start, parts: parts.collect() });
    }
    patterns
        .sort_by_key(|one| Reverse(one.start.len() + one.parts.iter().map(|(_, after)| after.len()).sum::<usize>()));
    patterns
});

impl ErrorPattern {
    /// Reads the message once, without backtracking.
    fn values<'a>(&self, message: &'a str) -> Option<BTreeMap<&'a str, &'a str>> {
        let mut rest = message.strip_prefix(self.start)?;
        let Some(((last, end), others)) = self.parts.split_last() else { return rest.is_empty().then(BTreeMap::new) };
        rest = rest.strip_suffix(end)?;

        let mut values = BTreeMap::new();
        for (name, after) in others {
            let (value, following) = rest.split_once(after)?;
            values.insert(*name, value);
            rest = following;
        }
        values.insert(*last, rest);
        Some(values)
    }
}

/// A message that matches no key of `en/errors.json` is its own key.
pub fn error_key(message: &str) -> (&str, BTreeMap<&str, &str>) {
    let found = PATTERNS.iter().find_map(|pattern| Some((pattern.key, pattern.values(message)?)));
    found.unwrap_or((message, BTreeMap::new()))
}

#[derive(Serialize, JsonSchema)]
pub struct KeyedMessage<'a> {
    /// What is wrong, and what would be valid.
    message: &'a str,
    /// The message with `{placeholders}` for its values, by which a client can translate it.
    key: &'a str,
    /// The text of each placeholder.
    values: BTreeMap<&'a str, &'a str>,
}

/// Writes a flattened field as `message`, `key` and `values`.
///
/// # Errors
/// Those of the serializer.
pub fn write_with_key<S: Serializer>(text: &ErrorText, serializer: S) -> Result<S::Ok, S::Error> {
    let message = &text.to_string();
    let (key, values) = match text.values() {
        [] => error_key(message),
        values => (text.key(), values.iter().map(|(name, value)| (*name, value.as_str())).collect()),
    };
    KeyedMessage { message, key, values }.serialize(serializer)
}
