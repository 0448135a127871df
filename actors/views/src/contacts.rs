//! Recipients, telephone numbers and postal codes, by which staff find orders and customers.
//!
//! Staff who see telephone numbers masked find them only whole, because searching for parts would reveal
//! them. Postal codes are so few that these staff do not find them at all.

use agora_domain::{
    address::Address,
    typed::{short_postal_code, with_ascii_domain},
};

use crate::text::{compact, folded, plain_spellings};

/// Minimum length of a telephone number, in digits.
const PHONE_DIGITS_MIN: usize = 5;
/// Minimum length of a telephone number that is also found with a country or area code, in digits.
const NATIONAL_DIGITS_MIN: usize = 7;
/// Maximum length of a country code, in digits.
const COUNTRY_DIGITS_MAX: usize = 3;
/// Length from which a number without `+` is assumed to have a country code, in digits.
const INTERNATIONAL_DIGITS_MIN: usize = 12;
/// The first kana. Ideographs and Korean syllables follow.
const EAST_ASIAN_START: char = '\u{3041}';

/// A telephone number, a postal code and a name, one a line, in one allocation. Empty for none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ContactEntry(pub(crate) String);

impl ContactEntry {
    pub(crate) fn new(name: &str, phone: &str, postal_code: &str) -> Self {
        Self(format!("{}\n{}\n{}", dialled(phone), compact(postal_code), searched_name(name)))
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
    /// The text as an e-mail address is stored.
    pub(crate) email: String,
    /// The different [`plain_spellings`] of each word.
    words: Vec<Vec<String>>,
    phone: String,
    code: String,
    short_code: Option<String>,
    sees_contacts: bool,
}

impl ContactQuery {
    pub(crate) fn new(text: &str, sees_contacts: bool) -> Self {
        let email = folded(&with_ascii_domain(text.trim()));
        let [text, spelled] = plain_spellings(text);
        let words = text.split([' ', ',']).zip(spelled.split([' ', ','])).filter(|(word, _)| !word.is_empty());
        let words = words.map(|(word, other)| {
            [word].into_iter().chain((other != word).then_some(other)).map(str::to_owned).collect::<Vec<_>>()
        });
        let words = words.collect();
        let (code, short_code) = (compact(&text), typed_short_code(&text));
        Self { words, phone: dialled(&text), code, short_code, sees_contacts, email }
    }

    /// Whether the text is the telephone number or the postal code, or the name has all its words.
    pub(crate) fn matches(&self, contact: &ContactEntry) -> bool {
        let Some((phone, rest)) = contact.0.split_once('\n') else { return false };
        let (postal_code, name) = rest.split_once('\n').unwrap_or_default();
        let has_word = |spellings: &Vec<String>| spellings.iter().any(|word| name.contains(word.as_str()));
        (!self.words.is_empty() && self.words.iter().all(has_word))
            || (self.sees_contacts && self.is_postal_code(postal_code))
            || (!self.phone.is_empty() && is_same_phone(phone, &self.phone, self.sees_contacts))
    }

    fn is_postal_code(&self, known: &str) -> bool {
        !known.is_empty()
            && (known == self.code
                || self.short_code.as_deref() == Some(known)
                || short_postal_code(known) == Some(self.code.as_str()))
    }
}

/// Returns a name [`folded`] and without spaces after East Asian characters, followed by the other
/// spelling of each word that has one.
fn searched_name(name: &str) -> String {
    let [plain, spelled] = plain_spellings(name);
    let others = spelled.split(' ').zip(plain.split(' ')).filter(|(other, word)| other != word);
    let mut searched = String::with_capacity(plain.len());
    for word in plain.split(' ').chain(others.map(|(other, _)| other)) {
        if searched.ends_with(|last: char| last < EAST_ASIAN_START) {
            searched.push(' ');
        }
        searched.push_str(word);
    }
    searched
}

/// Returns the [`short_postal_code`] of a text such as `D-01067` or `09012-1234`. Nine digits in other
/// groups are a telephone number.
pub fn typed_short_code(typed: &str) -> Option<String> {
    let typed = folded(typed);
    let is_code = typed.starts_with(char::is_alphabetic) || typed.find('-') == Some(5);
    short_postal_code(&compact(&typed)).filter(|_| is_code).map(str::to_owned)
}

/// Whether a search text is a known telephone number, in any spelling.
pub fn is_phone_of(known: &str, typed: &str, sees_contacts: bool) -> bool {
    let typed = dialled(typed);
    !typed.is_empty() && is_same_phone(&dialled(known), &typed, sees_contacts)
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

/// Whether two [`dialled`] numbers differ at most in that one has a country code or, with
/// `sees_contacts`, in that the typed one has no area code.
fn is_same_phone(known: &str, typed: &str, sees_contacts: bool) -> bool {
    let is_national = |national: &str, full: &str, prefix_max: usize| {
        national.len() >= NATIONAL_DIGITS_MIN
            && (full.trim_start_matches('+').strip_suffix(national).is_some_and(|prefix| prefix.len() <= prefix_max)
                // Within the country code 7, people dial 8 in its place.
                || full.strip_prefix("+7").is_some_and(|rest| national.strip_prefix('8') == Some(rest)))
    };
    // A shorter national number may still begin with a 1 or an 8 that is only dialled.
    let has_country = known.starts_with('+') || known.len() >= INTERNATIONAL_DIGITS_MIN;
    known == typed
        || (sees_contacts && typed.len() >= NATIONAL_DIGITS_MIN && known.ends_with(typed))
        || is_national(known, typed, COUNTRY_DIGITS_MAX)
        || is_national(typed, known, if has_country { COUNTRY_DIGITS_MAX } else { 1 })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_postal_codes_are_found_as_callers_give_them() {
        let finds = |typed: &str, name: &str, code: &str| {
            ContactQuery::new(typed, true).matches(&ContactEntry::new(name, "", code))
        };
        for spellings in
            [["山田太郎", "山田 太郎", "山田\u{3000}太郎"], ["Jürgen Groß", "juergen gross", "GROSS JÜRGEN"]]
        {
            for name in spellings {
                assert!(spellings.iter().all(|typed| finds(typed, name, "")), "{name}");
            }
        }
        assert!(!finds("joe", "John", "") && !finds("anna", "Jan Nab", ""));
        for (long, short) in [("09012-1234", "09012"), ("D-01067", "01067")] {
            assert!(finds(long, "", short) && finds(short, "", long), "{long}");
        }
        assert!(!finds("09012-9999", "", "09012-1234") && !finds("030 123456", "", "03012"));
    }

    #[test]
    fn only_staff_who_see_a_telephone_number_find_it_without_its_area_code() {
        let known = "+49 6221 5550100";
        assert!(is_phone_of(known, "555 0100", true));
        assert!(!is_phone_of(known, "555 0100", false) && !is_phone_of(known, "55 0100", true));
    }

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
