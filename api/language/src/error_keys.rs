//! Writes the error of a field with its key and values, by which a client can translate it.

use std::collections::BTreeMap;

use agora_domain::ErrorText;
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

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
    let values = text.values().iter().map(|(name, value)| (*name, value.as_str())).collect();
    KeyedMessage { message: &text.to_string(), key: text.key(), values }.serialize(serializer)
}
