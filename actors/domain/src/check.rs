//! Collects the invalid fields of a request or a document, so that all are reported at once.

use std::{
    fmt::{self, Display},
    str::FromStr,
};

use crate::{error_text::ErrorText, id::PrefixedId, payment_method::PaymentMethod, shop::ShopLanguage};

/// Maximum number of field errors in one response; further ones are left out.
pub const FIELD_ERRORS_MAX: usize = 50;

/// An invalid field.
#[derive(Debug, PartialEq, Eq)]
pub struct FieldFault {
    /// JSON Pointer (RFC 6901) to the field, such as `/tiers/1/off_minor`.
    pub pointer: String,
    /// One of the API's codes for fields, such as `OUT_OF_RANGE`.
    pub code: &'static str,
    pub message: ErrorText,
}

/// A part of a request that is not checked yet.
pub trait Unchecked {
    type Valid;

    /// Returns `None` only after noting an error. `at` is the JSON pointer to this part.
    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Self::Valid>;
}

impl<U: Unchecked> Unchecked for Option<U> {
    type Valid = Option<U::Valid>;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Self::Valid> {
        self.map_or(Some(None), |given| given.check(check, at).map(Some))
    }
}

impl Unchecked for bool {
    type Valid = Self;

    fn check(self, _: &mut Check, _: fmt::Arguments<'_>) -> Option<Self> {
        Some(self)
    }
}

/// The rules of a body or a document that the types of its fields do not state.
pub trait CheckedRule {
    /// Notes every invalid field. Pointers begin at `self`.
    fn check_rules(&self, check: &mut Check);

    /// Returns all invalid fields. A document may be stored only if there are none.
    fn faults(&self) -> Vec<FieldFault> {
        let mut check = Check::default();
        self.check_rules(&mut check);
        check.faults
    }
}

/// Collects faults. `at` is always a JSON Pointer.
#[derive(Default)]
pub struct Check {
    pub faults: Vec<FieldFault>,
}

impl Check {
    pub fn wrong(&mut self, at: impl Display, code: &'static str, message: impl Into<ErrorText>) {
        if self.faults.len() < FIELD_ERRORS_MAX {
            self.faults.push(FieldFault { pointer: at.to_string(), code, message: message.into() });
        }
    }

    /// Adds the faults of the part at `at`.
    pub fn report(&mut self, at: impl Display, faults: Vec<FieldFault>) {
        for fault in faults {
            self.wrong(format_args!("{at}{}", fault.pointer), fault.code, fault.message);
        }
    }

    pub fn require(&mut self, is_valid: bool, at: impl Display, message: impl Into<ErrorText>) {
        if !is_valid {
            self.wrong(at, "INVALID", message);
        }
    }

    pub fn has_errors(&self) -> bool {
        !self.faults.is_empty()
    }

    pub fn done<T>(self, value: Option<T>) -> Result<T, Vec<FieldFault>> {
        match value {
            Some(value) if self.faults.is_empty() => Ok(value),
            _ => Err(self.faults),
        }
    }

    pub fn read<U: Unchecked>(&mut self, at: impl Display, given: U) -> Option<U::Valid> {
        given.check(self, format_args!("{at}"))
    }

    /// Returns the default in place of an invalid value, which [`Self::done`] then rejects.
    pub fn value<U: Unchecked<Valid: Default>>(&mut self, at: impl Display, given: U) -> U::Valid {
        self.read(at, given).unwrap_or_default()
    }

    pub fn id<I: PrefixedId>(&mut self, at: fmt::Arguments<'_>, text: &str) -> Option<I> {
        match I::parse_prefixed(text) {
            Ok(id) => Some(id),
            Err(bad) => {
                self.wrong(at, "INVALID_ID", bad);
                None
            }
        }
    }

    /// Parses a value whose error is the message for the field.
    pub fn parsed<T: FromStr<Err: Into<ErrorText>>>(&mut self, at: fmt::Arguments<'_>, text: &str) -> Option<T> {
        text.parse().map_err(|bad: T::Err| self.wrong(at, "INVALID", bad)).ok()
    }

    /// Checks a name or code: a single line that is not empty, without leading or trailing blanks.
    pub fn label(&mut self, at: fmt::Arguments<'_>, text: &str, chars_max: usize) -> Option<String> {
        let chars = text.chars().count();
        if chars == 0 || chars > chars_max {
            self.wrong(
                at,
                "WRONG_LENGTH",
                ErrorText::new("must have {min} to {max} characters, has {count}")
                    .with("min", 1)
                    .with("max", chars_max)
                    .with("count", chars),
            );
        } else if text.chars().any(char::is_control) || text.trim() != text {
            self.wrong(at, "INVALID", "must have no control characters and no leading or trailing spaces");
        } else {
            return Some(text.to_owned());
        }
        None
    }

    /// Checks a code that consists of capital letters, digits, `-` and `_`.
    pub fn upper_code(&mut self, at: fmt::Arguments<'_>, text: &str, chars_max: usize) -> Option<String> {
        let is_code_byte = |byte: u8| byte.is_ascii_uppercase() || byte.is_ascii_digit() || matches!(byte, b'-' | b'_');
        if (1..=chars_max).contains(&text.len()) && text.bytes().all(is_code_byte) {
            return Some(text.to_owned());
        }
        self.wrong(
            at,
            "INVALID",
            ErrorText::new("must have 1 to {max} characters of A-Z 0-9 - _").with("max", chars_max),
        );
        None
    }

    /// Checks free text, which may be empty or have several lines. Line endings are kept as they
    /// are, because browsers send CRLF.
    pub fn long_text(&mut self, at: fmt::Arguments<'_>, text: String, chars_max: usize) -> Option<String> {
        let chars = text.chars().count();
        if chars > chars_max {
            self.wrong(
                at,
                "TOO_LONG",
                ErrorText::new("must have at most {max} characters, has {count}")
                    .with("max", chars_max)
                    .with("count", chars),
            );
        } else if text.replace("\r\n", "\n").chars().any(|letter| letter.is_control() && !matches!(letter, '\n' | '\t'))
        {
            self.wrong(at, "INVALID", "must have no control characters except line breaks and tabs");
        } else {
            return Some(text);
        }
        None
    }

    /// Checks that a tag is one of `known`. Released endpoints differ in the `code` of this error.
    pub fn language(&mut self, at: fmt::Arguments<'_>, code: &'static str, tag: &str, known: &[ShopLanguage]) {
        let tags: Vec<&str> = known.iter().map(ShopLanguage::tag).collect();
        if !tags.contains(&tag) {
            self.wrong(at, code, ErrorText::new("must be one of {values}").with("values", tags.join(", ")));
        }
    }

    pub fn payment_method(&mut self, at: fmt::Arguments<'_>, text: &str) -> Option<PaymentMethod> {
        let method = PaymentMethod::every().find(|method| text.eq_ignore_ascii_case(method.as_str()));
        if method.is_none() {
            let names = PaymentMethod::choices();
            self.wrong(at, "INVALID", ErrorText::new("must be one of {values}").with("values", names));
        }
        method
    }
}
