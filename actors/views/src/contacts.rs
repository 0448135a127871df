//! Recipients, telephone numbers and postal codes, by which staff find orders and customers.
//!
//! Numbers and codes are only found whole. Searching for parts of them would reveal them to staff who
//! see them masked. Postal codes are so few that these staff do not find them at all.

use agora_domain::address::Address;

use crate::text::{compact, folded};

/// Minimum length of a telephone number, in digits.
const PHONE_DIGITS_MIN: usize = 5;
/// Minimum length of a telephone number that is also found with a country code, in digits.
const NATIONAL_DIGITS_MIN: usize = 7;
/// Maximum length of a country code, in digits.
const COUNTRY_DIGITS_MAX: usize = 3;
/// Length from which a number without `+` is assumed to have a country code, in digits.
const INTERNATIONAL_DIGITS_MIN: usize = 12;

/// A telephone number, a postal code and a name, one a line, in one allocation. Empty for none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ContactEntry(Box<str>);

impl ContactEntry {
    pub(crate) fn new(name: &str, phone: &str, postal_code: &str) -> Self {
        Self(format!("{}\n{}\n{}", dialled(phone), compact(postal_code), folded(name)).into())
    }
}

impl From<&Address> for ContactEntry {
    fn from(address: &Address) -> Self {
        Self::new(&address.name, &address.phone, &address.postal_code)
    }
}

/// A search text in the forms in which it is compared with contacts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ContactQuery {
    pub(crate) text: String,
    words: Vec<String>,
    phone: String,
    code: String,
}

impl ContactQuery {
    pub(crate) fn new(text: &str, has_postal_codes: bool) -> Self {
        let text = folded(text);
        let words = text.split([' ', ',']).filter(|word| !word.is_empty()).map(str::to_owned).collect();
        let code = if has_postal_codes { compact(&text) } else { String::new() };
        Self { words, phone: dialled(&text), code, text }
    }

    /// Whether the text is the telephone number or the postal code, or the name has all its words.
    pub(crate) fn matches(&self, contact: &ContactEntry) -> bool {
        let Some((phone, rest)) = contact.0.split_once('\n') else { return false };
        let (postal_code, name) = rest.split_once('\n').unwrap_or_default();
        (!self.words.is_empty() && self.words.iter().all(|word| name.contains(word.as_str())))
            || (!self.code.is_empty() && postal_code == self.code)
            || (!self.phone.is_empty() && is_same_phone(phone, &self.phone))
    }
}

/// Whether a search text is a known telephone number, in any spelling.
pub fn is_phone_of(known: &str, typed: &str) -> bool {
    let typed = dialled(typed);
    !typed.is_empty() && is_same_phone(&dialled(known), &typed)
}

/// Returns the digits of a telephone number without leading zeros and extension, after a `+` if it
/// has a country code. Empty if the text is no number.
fn dialled(text: &str) -> String {
    let text = folded(text).replace("(0)", "");
    let number = text.trim_start_matches(|letter: char| letter != '+' && !letter.is_ascii_digit());
    let digits: String =
        number.chars().take_while(|letter| !letter.is_alphabetic()).filter(char::is_ascii_digit).collect();
    let plus = if number.starts_with('+') || digits.starts_with("00") { "+" } else { "" };
    let digits = digits.trim_start_matches('0');
    if digits.len() < PHONE_DIGITS_MIN { String::new() } else { format!("{plus}{digits}") }
}

/// Whether two [`dialled`] numbers differ at most in that one has a country code.
fn is_same_phone(known: &str, typed: &str) -> bool {
    let is_national = |national: &str, full: &str, prefix_max: usize| {
        national.len() >= NATIONAL_DIGITS_MIN
            && (full.trim_start_matches('+').strip_suffix(national).is_some_and(|prefix| prefix.len() <= prefix_max)
                // Within the country code 7, people dial 8 in its place.
                || full.strip_prefix("+7").is_some_and(|rest| national.strip_prefix('8') == Some(rest)))
    };
    // A shorter national number may still begin with a 1 or an 8 that is only dialled.
    let has_country = known.starts_with('+') || known.len() >= INTERNATIONAL_DIGITS_MIN;
    known == typed
        || is_national(known, typed, COUNTRY_DIGITS_MAX)
        || is_national(typed, known, if has_country { COUNTRY_DIGITS_MAX } else { 1 })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_telephone_number_is_found_in_every_spelling_but_not_by_a_part() {
        let finds =
            |typed: &str, known: &str| ContactQuery::new(typed, true).matches(&ContactEntry::new("", known, ""));
        for spellings in [
            ["030 000 0003", "0300000003", "+49 (0)30 000-0003", "0049 30 0000003"],
            ["138 0013 8000", "１３８００１３８０００", "+86 138-0013-8000", "8613800138000"],
            ["(415) 555-0100", "1-415-555-0100", "+1 415 555 0100 ext. 12", "Tel. 415.555.0100"],
            ["8 916 000-00-01", "+7 916 000 00 01", "9160000001", "+7(916)0000001"],
        ] {
            for known in spellings {
                assert!(spellings.iter().all(|typed| finds(typed, known)), "{known}");
            }
        }
        for typed in ["8000", "138 0013", "0013 8000", "138 0013 8001", "+49 138 0013 8000", ",", "???"] {
            assert!(!finds(typed, "+86 138 0013 8000"), "{typed}");
        }
    }
}
