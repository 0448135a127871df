//! A postal address, to which an order is shipped.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Stored in the rows of orders, so its fields must never change. Optional fields are empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Address {
    /// Name of the recipient.
    pub name: String,
    pub phone: String,
    /// ISO 3166-1 code, such as `CN`.
    pub country: String,
    /// ISO 3166-2 code, such as `CN-33`. With the country, it determines tax and shipping fee.
    pub region: Option<String>,
    pub city: String,
    pub district: String,
    pub line1: String,
    pub line2: String,
    pub postal_code: String,
}
