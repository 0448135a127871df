//! Types of fields that several requests about agents have.

use std::fmt;

use agora_api_base::request::{
    check::Check,
    inputs::{FreeText, GivenId, Unchecked},
};
use agora_domain::{agents::Agent, document::DocumentId};
use schemars::JsonSchema;
use serde::Deserialize;

pub(crate) type GivenAgent = GivenId<DocumentId<Agent>>;

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("minLength" = 1))]
pub(crate) struct NonBlankText(FreeText);

impl Unchecked for NonBlankText {
    type Valid = String;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        if self.0.0.trim().is_empty() {
            check.wrong(at, "REQUIRED", "must not be blank");
        }
        check.read(at, self.0)
    }
}
