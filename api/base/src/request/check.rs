//! Validation of fields that several request bodies have in common.
//!
//! A body is parsed first, then converted to a command of the domain or to a list of all its
//! errors. Signs, lengths and counts are checked here; the entities decide whether the command is
//! allowed. Unknown fields are rejected.

use std::fmt;

pub use agora_domain::check::Check;
use agora_domain::{ErrorText, time::Timestamp};

use crate::{cors::is_secure_origin, request::fields::Whole, response::time::ShopZone};

/// Minimum length of a password, in characters.
pub const PASSWORD_CHARS_MIN: usize = 10;
/// Maximum length of a password, in characters.
pub const PASSWORD_CHARS_MAX: usize = 200;
/// Maximum length of the shop's address. Providers accept callback URLs of 255 characters.
pub const PUBLIC_URL_CHARS_MAX: usize = 190;

pub fn check_whole(check: &mut Check, at: fmt::Arguments<'_>, number: Whole, min: i64, max: i64) -> Option<i64> {
    let value = number.0.and_then(|value| i64::try_from(value).ok()).filter(|value| (min..=max).contains(value));
    if value.is_none() {
        check.wrong(
            at,
            "OUT_OF_RANGE",
            ErrorText::new("must be a whole number from {min} to {max}").with("min", min).with("max", max),
        );
    }
    value
}

pub fn check_not_zero(check: &mut Check, at: fmt::Arguments<'_>, number: Whole, max: i64) -> Option<i64> {
    let value = check_whole(check, at, number, -max, max)?;
    if value == 0 {
        check.wrong(at, "OUT_OF_RANGE", "must not be zero");
        return None;
    }
    Some(value)
}

/// Checks the start or the end of a window, see [`ShopZone::window_bound`].
pub fn check_window_bound(
    check: &mut Check,
    at: fmt::Arguments<'_>,
    text: &str,
    is_end: bool,
    zone: &ShopZone,
) -> Option<Timestamp> {
    let time = zone.window_bound(text, is_end);
    if time.is_none() {
        let message = "must be a time such as 2026-11-10T16:00:00Z, or a date such as 2026-11-11";
        check.wrong(at, "INVALID", message);
    }
    time
}

/// Checks the field `public_url`, and returns it in lower case and without a final slash.
pub fn check_public_url(check: &mut Check, text: &str) -> String {
    let origin = text.trim().trim_end_matches('/').to_ascii_lowercase();
    if origin.len() > PUBLIC_URL_CHARS_MAX || !is_secure_origin(&origin) {
        let message = "must be the shop's HTTPS address without a path, such as https://shop.example";
        check.wrong(format_args!("/public_url"), "INVALID", message);
    }
    origin
}
