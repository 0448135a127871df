//! Checks of a rule on its own. Whether the SKUs and documents that it names exist is not checked
//! here.

use std::{collections::BTreeSet, fmt::Display};

use super::{place::is_country, status::RuleWindow};
use crate::{
    catalogue::PRICE_CODE_CHARS_MAX, check::Check, error_text::ErrorText, lengths::NAME_CHARS_MAX,
    money::AMOUNT_MINOR_MAX,
};

/// `at` is always a JSON Pointer, and an absent value is valid.
impl Check {
    pub fn range<N: PartialOrd + Display>(&mut self, at: impl Display, value: Option<N>, min: N, max: N) {
        if let Some(value) = value.filter(|value| *value < min || *value > max) {
            self.wrong(
                at,
                "OUT_OF_RANGE",
                ErrorText::new("must be from {min} to {max}, is {value}")
                    .with("min", min)
                    .with("max", max)
                    .with("value", value),
            );
        }
    }

    pub fn amount(&mut self, at: impl Display, minor: impl Into<Option<i64>>, min_minor: i64) {
        self.range(at, minor.into(), min_minor, AMOUNT_MINOR_MAX);
    }

    pub fn code(&mut self, at: impl Display, code: &str) {
        self.upper_code(format_args!("{at}"), code, PRICE_CODE_CHARS_MAX);
    }

    /// Checks a short text by which rules refer to each other, such as a stack group.
    pub fn short_line(&mut self, at: impl Display, text: &str) {
        self.line(at, text, PRICE_CODE_CHARS_MAX);
    }

    pub fn code_and_name(&mut self, code: &str, name: &str) {
        self.code("/code", code);
        self.line("/name", name, NAME_CHARS_MAX);
    }

    pub fn line(&mut self, at: impl Display, text: &str, chars_max: usize) {
        let is_valid = !text.trim().is_empty() && text.chars().count() <= chars_max && !text.contains(char::is_control);
        self.require(is_valid, at, ErrorText::new("must be one line of 1 to {max} characters").with("max", chars_max));
    }

    pub fn country(&mut self, at: impl Display, code: &str) {
        self.require(is_country(code), at, "must be an ISO 3166-1 code such as CN");
    }

    /// Checks the fields `{prefix}starts_at` and `{prefix}ends_at`.
    pub fn window(&mut self, prefix: impl Display, window: RuleWindow) {
        self.require(!window.is_empty(), format_args!("{prefix}ends_at"), "must be after the start");
    }

    /// Checks the length of a list. Returns at most `max` of its items, with their positions.
    pub fn list<'a, T>(&mut self, at: impl Display, items: &'a [T], max: usize) -> Vec<(usize, &'a T)> {
        if items.len() > max {
            self.wrong(
                at,
                "TOO_MANY",
                ErrorText::new("must have at most {max}, has {count}").with("max", max).with("count", items.len()),
            );
        }
        items.iter().take(max).enumerate().collect()
    }

    pub fn unique<T: Ord>(&mut self, at: impl Display, value: T, seen: &mut BTreeSet<T>) {
        if !seen.insert(value) {
            self.wrong(at, "DUPLICATE", "is listed twice: remove one of them");
        }
    }
}
