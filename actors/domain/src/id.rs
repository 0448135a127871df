//! Identifiers: 128 bits, assigned by the leader, sorted by time, and never reused.
//!
//! An id consists of the log time in milliseconds (48 bits), the number of the epoch, called
//! `reign` in the code (40 bits), and a sequence number within the epoch (40 bits). Epoch numbers
//! never repeat within a lineage, and those of a restored cluster start above the old ones, so ids
//! are unique without random numbers. The text form is a prefix and 26 characters of Crockford's
//! base 32 in lower case. Texts sort like the bytes.
//!
//! From feature level 8, the sequence number of an order is an [`OrderSerial`].

use std::{fmt, str::FromStr};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::error_text::ErrorText;

const ALPHABET: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";
/// The value of each character of [`ALPHABET`].
static DIGITS: [Option<u8>; 256] = {
    let mut digits = [None; 256];
    let mut digit = 0;
    while digit < ALPHABET.len() {
        digits[ALPHABET[digit] as usize] = Some(digit as u8);
        digit += 1;
    }
    digits
};
/// Matches the text of an id without its prefix.
pub const ID_PATTERN: &str = "[0-7][0-9a-hjkmnp-tv-z]{25}";
const TEXT_CHARS: usize = 26;
const REIGN_BITS: u32 = 40;
const SEQUENCE_BITS: u32 = 40;
/// Marks a sequence number as an [`OrderSerial`]. No process makes enough other ids to reach it.
const SERIAL_MARK: u64 = 1 << (SEQUENCE_BITS - 1);
const PREFIX_BITS: u32 = 5;

pub fn id_pattern(prefix: &str) -> String {
    format!("^{prefix}{ID_PATTERN}$")
}

/// An untyped 128-bit identifier.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[schemars(inline, description = "", with = "String", extend("pattern" = id_pattern("")))]
pub struct Uid(pub u128);

impl Uid {
    /// Creates an id. `time_ms` is log time; `reign` and `sequence` must fit into 40 bits.
    pub fn new(time_ms: i64, reign: u64, sequence: u64) -> Self {
        assert!(reign < 1 << REIGN_BITS, "reign {reign} does not fit an id");
        assert!(sequence < 1 << SEQUENCE_BITS, "sequence {sequence} does not fit an id");
        let time = u128::from(time_ms.max(0).unsigned_abs() & 0xffff_ffff_ffff);
        Self(time << (REIGN_BITS + SEQUENCE_BITS) | u128::from(reign) << SEQUENCE_BITS | u128::from(sequence))
    }

    /// Returns the id of an entity that is identified by a name: the first 128 bits of its BLAKE3
    /// hash.
    pub fn hash_of(name: &[u8]) -> Self {
        let mut first = [0; 16];
        first.copy_from_slice(&blake3::hash(name).as_bytes()[..16]);
        Self(u128::from_be_bytes(first))
    }

    /// The log time in the id, in milliseconds since the Unix epoch.
    pub fn time_ms(self) -> i64 {
        (self.0 >> (REIGN_BITS + SEQUENCE_BITS)) as i64
    }

    pub fn reign(self) -> u64 {
        (self.0 >> SEQUENCE_BITS) as u64 & ((1 << REIGN_BITS) - 1)
    }
}

impl fmt::Display for Uid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = [0u8; TEXT_CHARS];
        let mut rest = self.0;
        for at in (0..TEXT_CHARS).rev() {
            text[at] = ALPHABET[(rest & 31) as usize];
            rest >>= 5;
        }
        f.write_str(std::str::from_utf8(&text).map_err(|_| fmt::Error)?)
    }
}

impl fmt::Debug for Uid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The text is not an id of the expected kind.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", ErrorText::from(self.clone()))]
pub struct BadId {
    pub kind: &'static str,
    pub prefix: &'static str,
}

impl From<BadId> for ErrorText {
    fn from(bad: BadId) -> Self {
        ErrorText::new("no {kind} id: expected {prefix} and 26 characters of 0-9 a-z without i, l, o, u")
            .with("kind", bad.kind)
            .with("prefix", bad.prefix)
    }
}

impl FromStr for Uid {
    type Err = BadId;

    fn from_str(text: &str) -> Result<Self, BadId> {
        let bad = BadId { kind: "bare", prefix: "nothing before it" };
        let bytes = text.as_bytes();
        // The first character holds only the top 3 bits.
        if bytes.len() != TEXT_CHARS || bytes[0] > b'7' {
            return Err(bad);
        }
        let mut value = 0u128;
        for byte in bytes {
            let Some(digit) = DIGITS[usize::from(*byte)] else { return Err(bad) };
            value = value << 5 | u128::from(digit);
        }
        Ok(Self(value))
    }
}

/// An id of one kind of entity, with its own type and prefix.
pub trait PrefixedId: Copy + From<Uid> {
    /// Prefix of the text form, such as `sku_`.
    const PREFIX: &'static str;
    /// Name of the kind in error messages.
    const KIND: &'static str;
    fn uid(self) -> Uid;

    /// Parses the prefix followed by 26 characters.
    fn parse_prefixed(text: &str) -> Result<Self, BadId> {
        let bad = BadId { kind: Self::KIND, prefix: Self::PREFIX };
        let bare = text.strip_prefix(Self::PREFIX).ok_or_else(|| bad.clone())?;
        bare.parse::<Uid>().map(Self::from).map_err(|_| bad)
    }
}

/// Id of a [`crate::Sku`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[schemars(inline, description = "", with = "String", extend("pattern" = id_pattern(Self::PREFIX)))]
pub struct SkuId(pub Uid);

/// Id of an [`crate::Order`]. The order number is the id without its prefix.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[schemars(inline, description = "", with = "String", extend("pattern" = id_pattern(Self::PREFIX)))]
pub struct OrderId(pub Uid);

/// Id of an [`crate::Account`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[schemars(inline, description = "", with = "String", extend("pattern" = id_pattern(Self::PREFIX)))]
pub struct AccountId(pub Uid);

/// Id of a [`crate::Claim`]: a hash of the claimed name and its realm.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ClaimId(pub Uid);

impl AccountId {
    /// An id that no account has, so it owns nothing and has used no quotas.
    pub const NOBODY: Self = Self(Uid(0));
}

/// The part of an order's id from which its short number is made, see [`crate::shop::OrderNumbering`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OrderSerial {
    /// No two orders have the same.
    pub count: u64,
    /// The place of the prefix among those of the shop, from 1; 0 for none.
    pub prefix: usize,
}

impl OrderSerial {
    pub const COUNT_MAX: u64 = (SERIAL_MARK >> PREFIX_BITS) - 1;
    pub const PREFIXES_MAX: usize = (1 << PREFIX_BITS) - 1;

    /// Returns the id with this serial, unless a field is beyond its maximum.
    pub fn id(self, time_ms: i64, reign: u64) -> Option<OrderId> {
        (self.count <= Self::COUNT_MAX && self.prefix <= Self::PREFIXES_MAX)
            .then(|| OrderId(Uid::new(time_ms, reign, SERIAL_MARK | (self.count << PREFIX_BITS) | self.prefix as u64)))
    }

    pub fn text(self, prefix: Option<&String>) -> String {
        prefix.map_or_else(|| self.count.to_string(), |prefix| format!("{prefix}-{}", self.count))
    }
}

impl OrderId {
    /// Parses an order id or an order number (the id without its prefix).
    pub fn parse_number_or_id(text: &str) -> Result<Self, BadId> {
        text.parse::<Uid>().map(Self).or_else(|_| Self::parse_prefixed(text))
    }

    /// The long number, which programs and links use.
    pub fn number(self) -> String {
        self.0.to_string()
    }

    /// Returns `None` for an order from before feature level 8.
    pub fn serial(self) -> Option<OrderSerial> {
        let bits = self.0.0 as u64;
        let count = (bits >> PREFIX_BITS) & OrderSerial::COUNT_MAX;
        (bits & SERIAL_MARK != 0).then_some(OrderSerial { count, prefix: bits as usize & OrderSerial::PREFIXES_MAX })
    }

    /// The short number of an order without a serial, such as `7ftyx·75`. It is not unique.
    pub fn abbreviation(self) -> String {
        let number = self.number();
        let zeros = number[18..24].bytes().take_while(|digit| *digit == b'0').count();
        format!("{}·{}", &number[5..10], &number[18 + zeros..])
    }
}

impl PrefixedId for SkuId {
    const PREFIX: &'static str = "sku_";
    const KIND: &'static str = "SKU";
    fn uid(self) -> Uid {
        self.0
    }
}

impl PrefixedId for OrderId {
    const PREFIX: &'static str = "ord_";
    const KIND: &'static str = "order";
    fn uid(self) -> Uid {
        self.0
    }
}

impl PrefixedId for AccountId {
    const PREFIX: &'static str = "acc_";
    const KIND: &'static str = "account";
    fn uid(self) -> Uid {
        self.0
    }
}

impl PrefixedId for ClaimId {
    const PREFIX: &'static str = "clm_";
    const KIND: &'static str = "claim";
    fn uid(self) -> Uid {
        self.0
    }
}

impl From<Uid> for SkuId {
    fn from(uid: Uid) -> Self {
        Self(uid)
    }
}

impl From<Uid> for OrderId {
    fn from(uid: Uid) -> Self {
        Self(uid)
    }
}

impl From<Uid> for AccountId {
    fn from(uid: Uid) -> Self {
        Self(uid)
    }
}

impl From<Uid> for ClaimId {
    fn from(uid: Uid) -> Self {
        Self(uid)
    }
}

fn write_prefixed<I: PrefixedId>(id: I, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    f.write_str(I::PREFIX)?;
    fmt::Display::fmt(&id.uid(), f)
}

impl fmt::Display for SkuId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_prefixed(*self, f)
    }
}

impl fmt::Display for OrderId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_prefixed(*self, f)
    }
}

impl fmt::Display for AccountId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_prefixed(*self, f)
    }
}

impl fmt::Display for ClaimId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_prefixed(*self, f)
    }
}

impl fmt::Debug for SkuId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_prefixed(*self, f)
    }
}

impl fmt::Debug for OrderId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_prefixed(*self, f)
    }
}

impl fmt::Debug for AccountId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_prefixed(*self, f)
    }
}

impl fmt::Debug for ClaimId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_prefixed(*self, f)
    }
}

/// Serializes typed ids as text, in contents that are stored as JSON.
pub mod as_text {
    use std::fmt::Display;

    use serde::{Deserializer, Serializer};

    use super::PrefixedId;
    use crate::text_parser::parse_text;

    /// # Errors
    /// Those of the serializer.
    pub fn serialize<I: Display, S: Serializer>(id: &I, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(id)
    }

    /// # Errors
    /// The text is not an id of this kind.
    pub fn deserialize<'de, I: PrefixedId, D: Deserializer<'de>>(deserializer: D) -> Result<I, D::Error> {
        parse_text(deserializer, I::parse_prefixed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_and_bytes_sort_alike() {
        let ids = [Uid::new(1, 1, 1), Uid::new(1, 1, 2), Uid::new(1, 2, 0), Uid::new(2, 0, 0), Uid(u128::MAX)];
        for pair in ids.windows(2) {
            assert!(pair[0] < pair[1]);
            assert!(pair[0].to_string() < pair[1].to_string());
        }
    }

    #[test]
    fn text_reads_back_and_other_kinds_are_refused() {
        let sku = SkuId(Uid::new(1_763_600_000_000, 7, 42));
        assert_eq!(SkuId::parse_prefixed(&sku.to_string()), Ok(sku));
        assert!(OrderId::parse_prefixed(&sku.to_string()).is_err());
        for bad in ["", "sku_", "sku_0", "sku_8zzzzzzzzzzzzzzzzzzzzzzzzz", "sku_0000000000000000000000000u"] {
            assert!(SkuId::parse_prefixed(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn an_order_is_found_by_number_and_by_id() {
        let order = OrderId(Uid::new(5, 6, 7));
        assert_eq!(OrderId::parse_number_or_id(&order.number()), Ok(order));
        assert_eq!(OrderId::parse_number_or_id(&order.to_string()), Ok(order));
    }
}
