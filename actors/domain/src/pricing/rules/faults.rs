//! Checks of a rule on its own. Whether the SKUs and documents that it names exist is not checked
//! here.

use std::{collections::BTreeSet, fmt::Display};

use super::{place::is_country, status::RuleWindow};
use crate::{catalogue::PRICE_CODE_CHARS_MAX, lengths::NAME_CHARS_MAX, money::AMOUNT_MINOR_MAX};

/// An invalid field of a rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RuleFault {
    /// JSON Pointer (RFC 6901) to the field, such as `/tiers/1/off_minor`.
    pub pointer: String,
    /// One of the API's codes for fields, such as `OUT_OF_RANGE`.
    pub code: &'static str,
    pub message: String,
}

pub trait CheckedRule {
    /// Returns all invalid fields. A rule may be stored only if there are none.
    fn faults(&self) -> Vec<RuleFault>;
}

/// Collects faults. `at` is always a JSON Pointer, and an absent value is valid.
#[derive(Default)]
pub struct RuleCheck(pub Vec<RuleFault>);

impl RuleCheck {
    pub fn add(&mut self, at: impl Display, code: &'static str, message: impl Display) {
        self.0.push(RuleFault { pointer: at.to_string(), code, message: message.to_string() });
    }

    pub fn require(&mut self, is_valid: bool, at: impl Display, message: impl Display) {
        if !is_valid {
            self.add(at, "INVALID", message);
        }
    }

    pub fn range<N: PartialOrd + Display>(&mut self, at: impl Display, value: Option<N>, min: N, max: N) {
        if let Some(value) = value.filter(|value| *value < min || *value > max) {
            self.add(at, "OUT_OF_RANGE", format_args!("must be from {min} to {max}, is {value}"));
        }
    }

    pub fn amount(&mut self, at: impl Display, minor: impl Into<Option<i64>>, min_minor: i64) {
        self.range(at, minor.into(), min_minor, AMOUNT_MINOR_MAX);
    }

    pub fn code(&mut self, at: impl Display, code: &str) {
        let is_code_byte = |byte| matches!(byte, b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'_');
        let is_valid = (1..=PRICE_CODE_CHARS_MAX).contains(&code.len()) && code.bytes().all(is_code_byte);
        self.require(is_valid, at, format_args!("must have 1 to {PRICE_CODE_CHARS_MAX} characters of A-Z 0-9 - _"));
    }

    /// Checks a short text by which rules refer to each other, such as a stack group.
    pub fn label(&mut self, at: impl Display, text: &str) {
        self.line(at, text, PRICE_CODE_CHARS_MAX);
    }

    pub fn code_and_name(&mut self, code: &str, name: &str) {
        self.code("/code", code);
        self.line("/name", name, NAME_CHARS_MAX);
    }

    pub fn line(&mut self, at: impl Display, text: &str, chars_max: usize) {
        let is_valid = !text.trim().is_empty() && text.chars().count() <= chars_max && !text.contains(char::is_control);
        self.require(is_valid, at, format_args!("must be one line of 1 to {chars_max} characters"));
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
            self.add(at, "TOO_MANY", format_args!("must have at most {max}, has {}", items.len()));
        }
        items.iter().take(max).enumerate().collect()
    }

    pub fn unique<T: Ord>(&mut self, at: impl Display, value: T, seen: &mut BTreeSet<T>) {
        if !seen.insert(value) {
            self.add(at, "DUPLICATE", "is listed twice: remove one of them");
        }
    }
}
