//! The type of the fields that name a carrier or a tracking number.

use std::{fmt, marker::PhantomData, str::FromStr};

use agora_api_base::request::{check::Check, inputs::Unchecked};
use agora_domain::ErrorText;
use schemars::JsonSchema;
use serde::Deserialize;

/// A text that becomes a `T`, whose error is the message for the field.
#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "", with = "String", bound = "")]
pub struct ParsedText<T>(String, PhantomData<T>);

impl<T: FromStr<Err: Into<ErrorText>>> Unchecked for ParsedText<T> {
    type Valid = T;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<T> {
        check.parsed(at, &self.0)
    }
}
