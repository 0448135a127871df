//! Values in the responses that commands read from nodes of any release.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

/// A hash or an id in hexadecimal digits.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "", extend("pattern" = format!("^[0-9a-f]{{{DIGITS}}}$")))]
pub struct HexText<const DIGITS: usize>(pub String);

impl<const DIGITS: usize> HexText<DIGITS> {
    pub fn of(number: impl Into<u128>) -> Self {
        Self(format!("{:0DIGITS$x}", number.into()))
    }
}

impl HexText<64> {
    pub fn of_hash(hash: [u8; 32]) -> Self {
        Self(blake3::Hash::from(hash).to_string())
    }
}

/// Returns the name that a variant without fields has in JSON.
pub fn variant_name(variant: impl Serialize) -> String {
    json!(variant).as_str().unwrap_or_default().to_owned()
}
