//! Types of fields that several requests for messages have.

use std::fmt;

use agora_api_base::{
    request::{check::Check, inputs::Unchecked},
    shared::buyers::check_buyer_email,
};
use schemars::JsonSchema;
use serde::Deserialize;

/// The address of a buyer, in the field `email` of a body.
#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "")]
pub(crate) struct RecipientEmail(String);

impl Unchecked for RecipientEmail {
    type Valid = String;

    fn check(self, check: &mut Check, _: fmt::Arguments<'_>) -> Option<String> {
        check_buyer_email(check, &self.0)
    }
}
