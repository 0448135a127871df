//! Values that responses contain as text, such as ids, currencies and trace ids.

use std::fmt;

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

/// Serializes a value as a string, using its `Display` form without an allocation.
#[derive(Clone, Copy, Debug, JsonSchema)]
#[schemars(inline, description = "")]
pub struct Text<T>(pub T);

impl<T: fmt::Display> Serialize for Text<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&self.0)
    }
}

/// A trace id, displayed as 32 hex digits.
#[derive(Clone, Copy, Debug, JsonSchema)]
#[schemars(inline, description = "", with = "String", extend("pattern" = "^[0-9a-f]{32}$"))]
pub struct Trace(pub u128);

impl fmt::Display for Trace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}
