//! The lists by which past orders are sorted and found. They are index rows, so a search needs no
//! table in memory.
//!
//! The value of a key is a hash of what the list selects, followed by the position of the order,
//! the newest first. Hashes can collide, so a reader must check the customer of each order. Stored
//! keys are not calculated again: changing a term hides existing orders from it.

use crate::{
    document::{LIST_KEYS_MAX, ListKey},
    id::{AccountId, Uid},
    time::Timestamp,
    typed::{plain_code, short_postal_code},
};

const BY_DATE: u8 = 1;
const BY_CUSTOMER: u8 = 2;
const BY_TERM: u8 = 3;

/// A position has 38 bits for the second, then the digits of the number, then a hash of the code.
const POSITION_BITS: u32 = 88;
const NUMBER_BITS: u32 = 26;
const CODE_BITS: u32 = 24;
const POSITION_MAX: u128 = (1 << POSITION_BITS) - 1;

/// Number of last digits that all spellings of a telephone number have in common.
const PHONE_END_DIGITS: usize = 7;
/// Maximum number of words of a name that are terms: the first, and the last ones.
const NAME_WORDS_MAX: usize = 3;
/// The first kana. Ideographs and Korean syllables follow.
const EAST_ASIAN_START: char = '\u{3041}';
/// Latin letters, each with its accented forms.
const ACCENTS: [(&str, &str); 16] = [
    ("a", "àáâãäåāăą"),
    ("c", "çćč"),
    ("d", "ďđð"),
    ("e", "èéêëēėęě"),
    ("g", "ğ"),
    ("i", "ìíîïīı"),
    ("l", "ľł"),
    ("n", "ñńň"),
    ("o", "òóôõöøōő"),
    ("r", "ř"),
    ("s", "śşšș"),
    ("ss", "ß"),
    ("t", "ţťț"),
    ("u", "ùúûüūůű"),
    ("y", "ýÿ"),
    ("z", "źżž"),
];

/// Something by which staff find a past order. A text that cannot be such a thing gives `None`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PastOrderTerm(String);

impl PastOrderTerm {
    fn new(field: &str, text: &str) -> Option<Self> {
        (!text.is_empty()).then(|| Self(format!("{field} {text}")))
    }

    pub fn number(text: &str) -> Option<Self> {
        Self::new("number", &compact(text))
    }

    pub fn email(text: &str) -> Option<Self> {
        Self::new("email", &plain_code(text).to_lowercase())
    }

    pub fn tracking_no(text: &str) -> Option<Self> {
        Self::new("tracking", &compact(text))
    }

    pub fn postal_code(text: &str) -> Option<Self> {
        Self::new("postal", &compact(text))
    }

    pub(super) fn short_postal_code(text: &str) -> Option<Self> {
        Self::new("postal", short_postal_code(&compact(text))?)
    }

    /// Different numbers with the same end have the same term.
    pub fn phone(text: &str) -> Option<Self> {
        let text = plain_code(text);
        let number = text.trim_start_matches(|sign: char| !sign.is_ascii_digit());
        let digits: String =
            number.chars().take_while(|sign| !sign.is_alphabetic()).filter(char::is_ascii_digit).collect();
        let digits = digits.trim_start_matches('0');
        Self::new("phone", &digits[digits.len().saturating_sub(PHONE_END_DIGITS)..])
    }

    /// Chinese, Japanese and Korean names are written with or without spaces.
    pub fn unspaced_name(text: &str) -> Option<Self> {
        Self::new("name", &compact(text)).filter(|_| text.contains(|sign| sign >= EAST_ASIAN_START))
    }

    /// Returns a term for each word.
    pub fn name(text: &str) -> impl Iterator<Item = Option<Self>> + use<> {
        let mut words: Vec<String> =
            plain_code(text).split([' ', ',', '-']).map(compact).filter(|word| !word.is_empty()).collect();
        if words.len() > NAME_WORDS_MAX {
            words.drain(1..=words.len() - NAME_WORDS_MAX);
        }
        words.into_iter().map(|word| Self::new("name", &word))
    }
}

/// Some past orders, the newest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PastOrderList(ListKey);

impl PastOrderList {
    pub const ALL: Self = Self(ListKey { list: BY_DATE, value: 0 });
    /// The beginning of the lists of all terms.
    pub const TERMS: ListKey = ListKey { list: BY_TERM, value: 0 };
    pub const HASH_BYTES: usize = (u128::BITS - POSITION_BITS) as usize / 8;

    pub fn of_customer(customer: AccountId) -> Self {
        Self::hashed(BY_CUSTOMER, &customer.0.0.to_be_bytes())
    }

    pub fn with_term(term: &PastOrderTerm) -> Self {
        Self::hashed(BY_TERM, term.0.as_bytes())
    }

    fn hashed(list: u8, name: &[u8]) -> Self {
        Self(ListKey { list, value: Uid::hash_of(name).0 & !POSITION_MAX })
    }

    fn key(self, position: u128) -> ListKey {
        ListKey { value: self.0.value | position.min(POSITION_MAX), ..self.0 }
    }

    /// Returns the first key after a position, and the key at which the list ends.
    pub fn keys_after(self, position: Option<u128>) -> (ListKey, ListKey) {
        (self.key(position.map_or(0, |position| position.saturating_add(1))), self.key(POSITION_MAX))
    }

    /// Whether a document with these keys is in the list.
    pub fn contains(self, keys: &[ListKey]) -> bool {
        keys.contains(&self.key(Self::position(keys)))
    }

    /// Returns the position of an order in all its lists, from the keys of its document.
    pub fn position(keys: &[ListKey]) -> u128 {
        keys.first().map_or(POSITION_MAX, |key| key.value & POSITION_MAX)
    }
}

/// Returns the keys of an order. Terms beyond the limit of lists are left out.
pub(super) fn keys(
    placed_at: Timestamp,
    code: &str,
    customer: Option<AccountId>,
    terms: Vec<PastOrderTerm>,
) -> Vec<ListKey> {
    let digits = code.rsplit('\n').next().unwrap_or_default().chars().filter_map(|sign| sign.to_digit(10));
    let number = digits.fold(0, |number: u128, digit| (number * 10 + u128::from(digit)) % (1 << NUMBER_BITS));
    let second = u128::from(placed_at.ms().unsigned_abs() / 1_000);
    // The hash is odd, so no order has the position at which a list ends.
    let hash = (Uid::hash_of(code.as_bytes()).0 % (1 << CODE_BITS)) | 1;
    let position = POSITION_MAX - ((((second << NUMBER_BITS) | number) << CODE_BITS) | hash);

    let mut lists = vec![PastOrderList::ALL];
    lists.extend(customer.map(PastOrderList::of_customer));
    for term in terms {
        let list = PastOrderList::with_term(&term);
        if lists.len() < LIST_KEYS_MAX && !lists.contains(&list) {
            lists.push(list);
        }
    }
    lists.into_iter().map(|list| list.key(position)).collect()
}

/// Returns the number of an order in lower case and without a leading `#`.
pub(super) fn plain_number(number: &str) -> String {
    plain_code(number).trim_start_matches(['#', ' ']).to_lowercase()
}

/// Returns the letters and digits of a text, in lower case and without accents.
fn compact(text: &str) -> String {
    let mut plain = String::new();
    for sign in plain_code(text).to_lowercase().chars().filter(|sign| sign.is_alphanumeric()) {
        match ACCENTS.iter().find(|(_, accented)| accented.contains(sign)) {
            Some((letter, _)) => plain.push_str(letter),
            None => plain.push(sign),
        }
    }
    plain
}
