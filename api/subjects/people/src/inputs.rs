//! Fields that several requests about people have.

use std::fmt;

use agora_actors::ShopRules;
use agora_api_base::{
    request::{
        check::Check,
        inputs::{GivenEmail, Label, List, Unchecked},
    },
    shared::postal_address::check_possible_phone,
};
use agora_domain::{ErrorText, command::NAME_CHARS_MAX, typed::plain_code};
use schemars::JsonSchema;
use serde::Deserialize;

/// Maximum length of a telephone number, in characters.
const PHONE_CHARS_MAX: usize = 40;
/// Maximum number of tags that a request can give a customer.
const TAGS_MAX: usize = 50;

pub type CustomerTags = List<Label<NAME_CHARS_MAX>, TAGS_MAX>;

/// A label that people type, so spaces around it are removed.
#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "")]
pub struct TypedLabel<const MAX: usize = NAME_CHARS_MAX>(Label<MAX>);

impl<const MAX: usize> Unchecked for TypedLabel<MAX> {
    type Valid = String;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        check.label(at, self.0.0.trim(), MAX)
    }
}

/// An e-mail address that people type, so spaces around it are removed.
#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "")]
pub struct TypedEmail(String);

impl Unchecked for TypedEmail {
    type Valid = String;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<String> {
        GivenEmail(self.0.trim().to_owned()).check(check, at)
    }
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, extend("maxLength" = PHONE_CHARS_MAX))]
pub struct TypedPhone(String);

/// Checks the field `phone`, which may be empty.
pub fn check_phone(check: &mut Check, rules: &ShopRules, typed: &TypedPhone) -> String {
    let text = plain_code(&typed.0);
    if rules.is_set_up {
        check_possible_phone(check, "/phone", &text, &rules.pricing.set().trade.country);
    }
    if text.is_empty() { text } else { check.value("/phone", Label::<PHONE_CHARS_MAX>(text)) }
}

/// Checks the length of a list, and cuts it off. The message differs from that of [`List::limited`].
pub fn check_length<T, const MAX: usize>(check: &mut Check, at: &str, mut list: List<T, MAX>) -> List<T, MAX> {
    if list.0.len() > MAX {
        check.wrong(at, "TOO_MANY", ErrorText::new("must have at most {max} items").with("max", MAX));
    }
    list.0.truncate(MAX);
    list
}

pub fn check_tags(check: &mut Check, tags: CustomerTags) -> Vec<String> {
    let tags = check_length(check, "/tags", tags);
    check.value("/tags", tags)
}
