//! Validation of fields that several request bodies have in common.
//!
//! A body is parsed first, then converted to a command of the domain or to a list of all its
//! errors. Signs, lengths and counts are checked here; the entities decide whether the command is
//! allowed. Unknown fields are rejected.

use std::{fmt, str::FromStr};

use agora_domain::{
    Currency,
    command::TEXT_CHARS_MAX,
    id::PrefixedId,
    order::PaymentMethod,
    people::{EMAIL_CHARS_MAX, email_key},
    shop::ShopLanguage,
    time::{TimeSpan, Timestamp},
};

use crate::{
    cors::is_secure_origin,
    request::fields::Whole,
    response::{
        problem::{ApiResult, FIELD_ERRORS_MAX, FieldError, Problem},
        time::{ShopZone, time_span, time_zone_name, timestamp},
    },
};

/// Minimum length of a password, in characters.
pub const PASSWORD_CHARS_MIN: usize = 10;
/// Maximum length of a password, in characters.
pub const PASSWORD_CHARS_MAX: usize = 200;
/// Maximum length of the shop's address. Providers accept callback URLs of 255 characters.
pub const PUBLIC_URL_CHARS_MAX: usize = 190;

/// Collects the errors of a request body.
#[derive(Default)]
pub struct Check {
    errors: Vec<FieldError>,
}

impl Check {
    pub fn wrong(&mut self, at: impl fmt::Display, code: &'static str, message: impl fmt::Display) {
        if self.errors.len() < FIELD_ERRORS_MAX {
            self.errors.push(FieldError::body(at.to_string(), code, message.to_string()));
        }
    }

    pub fn has_errors(&self) -> bool {
        !self.errors.is_empty()
    }

    pub fn done<T>(self, value: Option<T>) -> ApiResult<T> {
        match value {
            Some(value) if self.errors.is_empty() => Ok(value),
            _ => Err(Problem::invalid_all(self.errors)),
        }
    }

    pub fn id<I: PrefixedId>(&mut self, at: fmt::Arguments<'_>, text: &str) -> Option<I> {
        match I::parse_prefixed(text) {
            Ok(id) => Some(id),
            Err(bad) => {
                self.wrong(at, "INVALID_ID", format_args!("{bad}"));
                None
            }
        }
    }

    pub fn whole(&mut self, at: fmt::Arguments<'_>, number: Whole, min: i64, max: i64) -> Option<i64> {
        let value = number.0.and_then(|value| i64::try_from(value).ok()).filter(|value| (min..=max).contains(value));
        if value.is_none() {
            self.wrong(at, "OUT_OF_RANGE", format_args!("must be a whole number from {min} to {max}"));
        }
        value
    }

    pub fn not_zero(&mut self, at: fmt::Arguments<'_>, number: Whole, max: i64) -> Option<i64> {
        let value = self.whole(at, number, -max, max)?;
        if value == 0 {
            self.wrong(at, "OUT_OF_RANGE", format_args!("must not be zero"));
            return None;
        }
        Some(value)
    }

    /// Checks a name or code: a single line that is not empty, without leading or trailing blanks.
    pub fn label(&mut self, at: fmt::Arguments<'_>, text: &str, chars_max: usize) -> Option<String> {
        let chars = text.chars().count();
        if chars == 0 || chars > chars_max {
            self.wrong(at, "WRONG_LENGTH", format_args!("must have 1 to {chars_max} characters, has {chars}"));
        } else if text.chars().any(char::is_control) || text.trim() != text {
            self.wrong(
                at,
                "INVALID",
                format_args!("must have no control characters and no leading or trailing spaces"),
            );
        } else {
            return Some(text.to_owned());
        }
        None
    }

    /// Checks a code that consists of capital letters, digits, `-` and `_`.
    pub fn code(&mut self, at: fmt::Arguments<'_>, text: &str, chars_max: usize) -> Option<String> {
        let is_code_byte = |byte: u8| byte.is_ascii_uppercase() || byte.is_ascii_digit() || matches!(byte, b'-' | b'_');
        if (1..=chars_max).contains(&text.len()) && text.bytes().all(is_code_byte) {
            return Some(text.to_owned());
        }
        self.wrong(at, "INVALID", format_args!("must have 1 to {chars_max} characters of A-Z 0-9 - _"));
        None
    }

    /// Checks a time in RFC 3339, with any offset. Fractions of a millisecond are cut off.
    pub fn timestamp(&mut self, at: fmt::Arguments<'_>, text: &str) -> Option<Timestamp> {
        let time = timestamp(text);
        if time.is_none() {
            self.wrong(at, "INVALID", format_args!("must be a time from 1970 to 9999 such as 2026-11-10T16:00:00Z"));
        }
        time
    }

    /// Checks the start or the end of a window, see [`ShopZone::window_bound`].
    pub fn window_bound(
        &mut self,
        at: fmt::Arguments<'_>,
        text: &str,
        is_end: bool,
        zone: &ShopZone,
    ) -> Option<Timestamp> {
        let time = zone.window_bound(text, is_end);
        if time.is_none() {
            let message = format_args!("must be a time such as 2026-11-10T16:00:00Z, or a date such as 2026-11-11");
            self.wrong(at, "INVALID", message);
        }
        time
    }

    /// Checks a duration such as `15m` or `PT15M`.
    pub fn time_span(&mut self, at: fmt::Arguments<'_>, text: &str, min: TimeSpan, max: TimeSpan) -> Option<TimeSpan> {
        let span = time_span(text).filter(|span| (min..=max).contains(span));
        if span.is_none() {
            self.wrong(at, "OUT_OF_RANGE", format_args!("must be a duration from {min} to {max}, such as 15m"));
        }
        span
    }

    /// Checks the name of a time zone. Returns it as the IANA database writes it.
    pub fn time_zone(&mut self, at: fmt::Arguments<'_>, text: &str) -> Option<String> {
        let name = time_zone_name(text);
        if name.is_none() {
            self.wrong(at, "INVALID", format_args!("must be an IANA time zone such as Asia/Shanghai"));
        }
        name
    }

    /// Checks a new password. Only its length matters: rules about characters make people choose
    /// worse ones.
    pub fn password(&mut self, at: fmt::Arguments<'_>, text: &str) -> Option<String> {
        let chars = text.chars().count();
        if (PASSWORD_CHARS_MIN..=PASSWORD_CHARS_MAX).contains(&chars) {
            return Some(text.to_owned());
        }
        let range = format_args!("must have {PASSWORD_CHARS_MIN} to {PASSWORD_CHARS_MAX} characters, has {chars}");
        self.wrong(at, "WRONG_LENGTH", range);
        None
    }

    /// Checks that a tag is one of `known`. Released endpoints differ in the `code` of this error.
    pub fn language(&mut self, at: fmt::Arguments<'_>, code: &'static str, tag: &str, known: &[ShopLanguage]) {
        let tags: Vec<&str> = known.iter().map(ShopLanguage::tag).collect();
        if !tags.contains(&tag) {
            self.wrong(at, code, format_args!("must be one of {}", tags.join(", ")));
        }
    }

    pub fn currency(&mut self, at: fmt::Arguments<'_>, text: &str) -> Option<Currency> {
        self.parsed(at, text)
    }

    /// Parses a value whose error is the message for the field.
    pub fn parsed<T: FromStr<Err: fmt::Display>>(&mut self, at: fmt::Arguments<'_>, text: &str) -> Option<T> {
        text.parse().map_err(|bad: T::Err| self.wrong(at, "INVALID", format_args!("{bad}"))).ok()
    }

    /// Checks free text, which may be empty or have several lines. Line endings are kept as they
    /// are, because browsers send CRLF.
    pub fn text(&mut self, at: fmt::Arguments<'_>, text: Option<String>) -> Option<String> {
        self.long_text(at, text.unwrap_or_default(), TEXT_CHARS_MAX)
    }

    /// Checks free text with a limit of its own.
    pub fn long_text(&mut self, at: fmt::Arguments<'_>, text: String, chars_max: usize) -> Option<String> {
        let chars = text.chars().count();
        if chars > chars_max {
            self.wrong(at, "TOO_LONG", format_args!("must have at most {chars_max} characters, has {chars}"));
        } else if text.replace("\r\n", "\n").chars().any(|letter| letter.is_control() && !matches!(letter, '\n' | '\t'))
        {
            self.wrong(at, "INVALID", format_args!("must have no control characters except line breaks and tabs"));
        } else {
            return Some(text);
        }
        None
    }

    pub fn payment_method(&mut self, at: fmt::Arguments<'_>, text: &str) -> Option<PaymentMethod> {
        let method = PaymentMethod::ALL.into_iter().find(|method| text.eq_ignore_ascii_case(method.as_str()));
        if method.is_none() {
            let names = PaymentMethod::ALL.map(PaymentMethod::as_str).join(", ");
            self.wrong(at, "INVALID", format_args!("must be one of {names}"));
        }
        method
    }

    /// Checks the field `public_url`, and returns it in lower case and without a final slash.
    pub fn public_url(&mut self, text: &str) -> String {
        let origin = text.trim().trim_end_matches('/').to_ascii_lowercase();
        if origin.len() > PUBLIC_URL_CHARS_MAX || !is_secure_origin(&origin) {
            let message = format_args!("must be the shop's HTTPS address without a path, such as https://shop.example");
            self.wrong(format_args!("/public_url"), "INVALID", message);
        }
        origin
    }

    /// Checks an e-mail address, and returns it in lower case. Only a message can show that it
    /// exists.
    pub fn email(&mut self, at: fmt::Arguments<'_>, text: &str) -> Option<String> {
        let is_address = text.split_once('@').is_some_and(|(name, host)| {
            !name.is_empty()
                && !host.is_empty()
                && !host.contains('@')
                && !host.starts_with('.')
                && !host.ends_with('.')
        });
        let is_clean = !text.chars().any(|letter| letter.is_whitespace() || letter.is_control());
        if is_address && is_clean && text.chars().count() <= EMAIL_CHARS_MAX {
            return Some(email_key(text));
        }
        self.wrong(at, "INVALID", format_args!("must be an e-mail address such as ada@example.com"));
        None
    }
}
