//! Reads a value from its text form.

use std::fmt::{self, Display, Formatter};

use serde::{
    Deserializer,
    de::{Error, Visitor},
};

/// Parses a string without the copy that reading a `String` would make.
pub(crate) fn parse_text<'de, D: Deserializer<'de>, T, E: Display>(
    deserializer: D,
    parse: fn(&str) -> Result<T, E>,
) -> Result<T, D::Error> {
    deserializer.deserialize_str(TextParser(parse))?.map_err(D::Error::custom)
}

struct TextParser<T, E>(fn(&str) -> Result<T, E>);

impl<T, E> Visitor<'_> for TextParser<T, E> {
    type Value = Result<T, E>;

    fn expecting(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        formatter.write_str("a string")
    }

    fn visit_str<F: Error>(self, text: &str) -> Result<Self::Value, F> {
        Ok(self.0(text))
    }
}
