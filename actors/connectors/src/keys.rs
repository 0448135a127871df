//! The ids and keys of an account, as a merchant enters them, and their faults by field.

use std::{collections::BTreeMap, fmt};

use agora_domain::ErrorText;
use serde::{Deserialize, Serialize};

/// Maximum length of an id or of a secret that is not in PEM.
const TOKEN_CHARS_MAX: usize = 255;

/// Values by the name of their [`KeyField`].
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ProviderKeys(pub BTreeMap<String, String>);

impl fmt::Debug for ProviderKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

#[derive(Clone, Copy, Debug)]
pub struct KeyField {
    pub name: &'static str,
    pub is_secret: bool,
    pub is_required: bool,
}

impl KeyField {
    pub(crate) const fn public(name: &'static str) -> Self {
        Self { name, is_secret: false, is_required: true }
    }

    pub(crate) const fn secret(name: &'static str) -> Self {
        Self { name, is_secret: true, is_required: true }
    }

    pub(crate) const fn optional(self) -> Self {
        Self { is_required: false, ..self }
    }
}

/// A reason why keys cannot work. The message never contains a secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyFault {
    pub field: String,
    pub message: ErrorText,
}

/// Parses keys and collects all their faults.
pub struct KeyReader<'a> {
    keys: &'a ProviderKeys,
    pub faults: Vec<KeyFault>,
}

impl<'a> KeyReader<'a> {
    /// Begins with the faults of missing and unknown fields.
    pub fn new(keys: &'a ProviderKeys, fields: &[KeyField]) -> Self {
        let mut reader = Self { keys, faults: Vec::new() };
        let names: Vec<&str> = fields.iter().map(|field| field.name).collect();
        for unknown in keys.0.keys().filter(|name| !names.contains(&name.as_str())) {
            reader.fault(
                unknown,
                ErrorText::new("unknown field: expected one of {values}").with("values", names.join(", ")),
            );
        }
        for field in fields {
            if field.is_required && reader.text(field.name).is_none() {
                reader.fault(field.name, "is required");
            }
        }
        reader
    }

    /// Returns a value without the white space that comes with pasting.
    pub fn text(&self, field: &str) -> Option<&'a str> {
        self.keys.0.get(field).map(|text| text.trim()).filter(|text| !text.is_empty())
    }

    pub fn fault(&mut self, field: &str, message: impl Into<ErrorText>) {
        self.faults.push(KeyFault { field: field.to_owned(), message: message.into() });
    }

    /// Returns `None` for an absent field, and for one that `parse` refuses, which is the fault `expected`.
    pub fn parse<T>(
        &mut self,
        field: &str,
        expected: impl Into<ErrorText>,
        parse: impl FnOnce(&str) -> Option<T>,
    ) -> Option<T> {
        let value = parse(self.text(field)?);
        if value.is_none() {
            self.fault(field, expected);
        }
        value
    }

    pub fn word(&mut self, field: &str) -> Option<String> {
        self.parse(field, "expected one word of ASCII characters", token)
    }

    pub fn digits(&mut self, field: &str) -> Option<String> {
        self.parse(field, "expected digits only", |text| {
            token(text).filter(|_| text.bytes().all(|byte| byte.is_ascii_digit()))
        })
    }

    pub fn prefixed(&mut self, field: &str, prefixes: &[&str]) -> Option<String> {
        let expected =
            ErrorText::new("expected one word that begins with {prefixes}").with("prefixes", prefixes.join(" or "));
        self.parse(field, expected, |text| {
            token(text).filter(|_| prefixes.iter().any(|prefix| text.starts_with(prefix)))
        })
    }
}

/// Returns the text if it can be part of an HTTP header.
fn token(text: &str) -> Option<String> {
    (text.len() <= TOKEN_CHARS_MAX && text.bytes().all(|byte| byte.is_ascii_graphic())).then(|| text.to_owned())
}
