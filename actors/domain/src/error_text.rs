//! The text of an error as a key with values, from which a client can build it in any language.

use std::{
    borrow::Cow,
    fmt::{self, Display},
};

/// The key is the English sentence with `{placeholders}`. `api/texts/en/errors.json` lists the keys
/// that merchants can meet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ErrorText {
    key: Cow<'static, str>,
    values: Vec<(&'static str, String)>,
}

impl ErrorText {
    pub const fn new(key: &'static str) -> Self {
        Self { key: Cow::Borrowed(key), values: Vec::new() }
    }

    /// Passes on a finished text, such as the words of another program. It is its own key.
    pub fn verbatim(text: impl Display) -> Self {
        Self { key: Cow::Owned(text.to_string()), values: Vec::new() }
    }

    /// Gives the placeholder `{name}` its value.
    pub fn with(mut self, name: &'static str, value: impl Display) -> Self {
        self.values.push((name, value.to_string()));
        self
    }

    /// Appends the rest of the sentence. The two must not share a placeholder.
    pub fn followed_by(mut self, rest: impl Into<Self>) -> Self {
        let rest = rest.into();
        self.key.to_mut().push_str(&rest.key);
        self.values.extend(rest.values);
        self
    }

    pub fn key(&self) -> &str {
        &self.key
    }

    pub fn values(&self) -> &[(&'static str, String)] {
        &self.values
    }
}

/// Reads the key once, so braces in a value stay as they are.
impl Display for ErrorText {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut parts = self.key.split('{');
        out.write_str(parts.next().unwrap_or_default())?;

        for part in parts {
            let filled = part.split_once('}').and_then(|(name, rest)| {
                let (_, value) = self.values.iter().find(|(known, _)| *known == name)?;
                Some((value, rest))
            });
            match filled {
                Some((value, rest)) => write!(out, "{value}{rest}")?,
                None => write!(out, "{{{part}")?,
            }
        }
        Ok(())
    }
}

impl std::error::Error for ErrorText {}

impl From<ErrorText> for String {
    fn from(text: ErrorText) -> Self {
        text.to_string()
    }
}

impl From<&'static str> for ErrorText {
    fn from(key: &'static str) -> Self {
        Self::new(key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_placeholders_of_the_key_are_filled() {
        let text = ErrorText::new("{name} needs {{link}} or {max} {").with("name", "{max}").with("max", 3);
        assert_eq!(text.to_string(), "{max} needs {{link}} or 3 {");
        assert_eq!(ErrorText::verbatim("no {max}").to_string(), "no {max}");
    }

    #[test]
    fn the_parts_of_a_sentence_have_one_key() {
        let start = ErrorText::new("row {row}: ").with("row", 2);
        let text = start.followed_by(ErrorText::new("at most {max}").with("max", 3));
        assert_eq!(text.key(), "row {row}: at most {max}");
        assert_eq!(text.to_string(), "row 2: at most 3");
    }
}
