//! The hash that names a picture, in the form that orders store.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Number of hexadecimal digits of a hash as text.
const DIGITS: usize = 64;

/// BLAKE3 hash of a picture. It is stored as two numbers, because encoding 32 single bytes takes
/// many more steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[schemars(inline, description = "", with = "String", extend("pattern" = "^[0-9a-f]{64}$"))]
pub struct PictureHash(u128, u128);

impl PictureHash {
    /// Reads 64 hexadecimal digits.
    pub fn parse(text: &str) -> Option<Self> {
        if text.len() != DIGITS || !text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return None;
        }
        let (first, second) = text.split_at(DIGITS / 2);
        Some(Self(u128::from_str_radix(first, 16).ok()?, u128::from_str_radix(second, 16).ok()?))
    }
}

impl fmt::Display for PictureHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}{:032x}", self.0, self.1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hash_is_displayed_as_it_was_read() {
        let text = format!("00{}1f", "a5".repeat(30));
        assert_eq!(PictureHash::parse(&text).unwrap().to_string(), text);
        for wrong in ["", &text[1..], &format!("+{}", &text[1..]), &"é".repeat(32)] {
            assert_eq!(PictureHash::parse(wrong), None, "{wrong}");
        }
    }
}
