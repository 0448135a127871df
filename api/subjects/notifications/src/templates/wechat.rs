//! The fields of WeChat's subscribe messages. The name of a field, such as `thing2`, begins with its
//! kind, and WeChat rejects a whole message if one value does not fit.
//!
//! The limits are those in the documentation of `subscribeMessage.send`.

use super::wording::shortened;

/// Maximum length of a `thing`, and of a `name` in Latin letters, in characters.
const THING_CHARS_MAX: usize = 20;
/// Maximum length of a `name` with Chinese characters.
const CHINESE_NAME_CHARS_MAX: usize = 10;
/// Maximum length of a `character_string`, a `number` or a `letter`, in characters.
const CODE_CHARS_MAX: usize = 32;

fn kind_of(field: &str) -> &str {
    field.trim_end_matches(|sign: char| sign.is_ascii_digit())
}

fn is_chinese(sign: char) -> bool {
    matches!(sign, '\u{3400}'..='\u{9fff}')
}

fn name_chars_max(name: &str) -> usize {
    if name.chars().any(is_chinese) { CHINESE_NAME_CHARS_MAX } else { THING_CHARS_MAX }
}

fn is_decimal(text: &str, whole_digits_max: usize) -> bool {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, "0"));
    let is_digits = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    is_digits(whole) && is_digits(fraction) && whole.len() <= whole_digits_max
}

/// Returns what a field requires, unless the value has it.
pub(super) fn unmet_rule(field: &str, value: &str) -> Option<&'static str> {
    let has = |chars_max: usize, is_allowed: fn(char) -> bool| {
        (1..=chars_max).contains(&value.chars().count()) && value.chars().all(is_allowed)
    };
    let (is_met, rule) = match kind_of(field) {
        "thing" => (has(THING_CHARS_MAX, |_| true), "1 to 20 characters"),
        "number" => (value.len() <= CODE_CHARS_MAX && is_decimal(value, CODE_CHARS_MAX), "a number of up to 32 digits"),
        "letter" => (has(CODE_CHARS_MAX, |sign| sign.is_ascii_alphabetic()), "1 to 32 Latin letters"),
        "symbol" => (has(5, |sign| !sign.is_alphanumeric()), "1 to 5 symbols"),
        "character_string" => (has(CODE_CHARS_MAX, |sign| sign.is_ascii()), "1 to 32 digits, Latin letters or symbols"),
        "time" | "date" => {
            let is_time = has(50, |sign| sign.is_ascii_digit() || " :-/.~年月日".contains(sign));
            (is_time && value.contains([':', '-', '/', '.', '月']), "a date or a time, such as 2026-11-20 15:01")
        }
        "amount" => {
            let number = value.strip_prefix(|sign: char| !sign.is_alphanumeric()).unwrap_or(value);
            (is_decimal(number.trim_end_matches('元'), 10), "an amount of up to 10 digits, such as ¥12.50")
        }
        "phone_number" => (has(17, |sign| sign.is_ascii() && !sign.is_alphabetic()), "1 to 17 digits or symbols"),
        "car_number" => (has(8, char::is_alphanumeric), "1 to 8 letters or digits"),
        "name" => {
            (has(name_chars_max(value), |sign| !sign.is_ascii_digit()), "up to 10 Chinese characters or 20 letters")
        }
        "phrase" => (has(5, is_chinese), "1 to 5 Chinese characters"),
        "enum" => (!value.is_empty(), "one of the values that WeChat lists"),
        _ => (false, "a name that begins with one of WeChat's kinds, such as thing1, amount2, time3 or phrase4"),
    };
    (!is_met).then_some(rule)
}

/// Shortens a value whose length the shop cannot foresee, such as the name of a product.
pub(super) fn fitted(field: &str, value: &str) -> String {
    let fitted = match kind_of(field) {
        "thing" => shortened(value, THING_CHARS_MAX),
        "name" => value.chars().filter(|sign| !sign.is_ascii_digit()).take(name_chars_max(value)).collect(),
        "character_string" => value.chars().filter(char::is_ascii).take(CODE_CHARS_MAX).collect(),
        _ => return value.to_owned(),
    };
    if fitted.trim().is_empty() { "-".to_owned() } else { fitted }
}
