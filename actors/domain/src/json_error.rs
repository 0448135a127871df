//! The error of [`crate::json_reader`]: what is wrong as data, with the words of `serde_json`.

use std::fmt::Display;

use serde::de::{self, Expected, Unexpected};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JsonFault {
    Syntax,
    /// A number that is too large even for a float.
    NumberOutOfRange,
    MissingField(&'static str),
    DuplicateField(&'static str),
    /// `known` has the fields of the struct, in their order.
    UnknownField {
        known: &'static [&'static str],
    },
    /// A value has another type, or its type rejects it.
    WrongValue,
}

/// Boxed, so that the results of a valid text stay small.
#[derive(Debug, thiserror::Error)]
#[error("{}", self.0.1)]
pub struct JsonError(Box<(JsonFault, serde_json::Error)>);

impl JsonError {
    #[cold]
    pub(crate) fn new(fault: JsonFault, words: serde_json::Error) -> Self {
        Self(Box::new((fault, words)))
    }

    pub fn fault(&self) -> JsonFault {
        self.0.0
    }
}

impl From<serde_json::Error> for JsonError {
    fn from(error: serde_json::Error) -> Self {
        Self::new(if error.is_data() { JsonFault::WrongValue } else { JsonFault::Syntax }, error)
    }
}

impl From<JsonError> for serde_json::Error {
    fn from(error: JsonError) -> Self {
        error.0.1
    }
}

impl de::Error for JsonError {
    fn custom<T: Display>(message: T) -> Self {
        serde_json::Error::custom(message).into()
    }

    fn invalid_type(found: Unexpected<'_>, expected: &dyn Expected) -> Self {
        serde_json::Error::invalid_type(found, expected).into()
    }

    fn invalid_value(found: Unexpected<'_>, expected: &dyn Expected) -> Self {
        serde_json::Error::invalid_value(found, expected).into()
    }

    fn missing_field(name: &'static str) -> Self {
        Self::new(JsonFault::MissingField(name), serde_json::Error::missing_field(name))
    }

    fn duplicate_field(name: &'static str) -> Self {
        Self::new(JsonFault::DuplicateField(name), serde_json::Error::duplicate_field(name))
    }

    fn unknown_field(name: &str, known: &'static [&'static str]) -> Self {
        Self::new(JsonFault::UnknownField { known }, serde_json::Error::unknown_field(name, known))
    }
}
