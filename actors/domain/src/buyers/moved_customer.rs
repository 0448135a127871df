//! What another shop knew about a customer.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{address::Address, time::Timestamp};

/// Sent between nodes: no field may be skipped.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ImportedDetails {
    /// Consent to marketing by e-mail. `None` if it is not known.
    pub accepts_marketing: Option<bool>,
    pub accepts_sms_marketing: Option<bool>,
    pub tags: Vec<String>,
    pub note: String,
    pub origin: CustomerOrigin,
}

/// The customer's record in the other shop.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct CustomerOrigin {
    /// The customer's id in the other shop.
    pub number: Option<String>,
    /// When the other shop created the customer.
    pub customer_since: Option<Timestamp>,
}

/// A customer who moves in with the shop. An unknown text is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MovedCustomer {
    pub email: Option<String>,
    pub name: String,
    pub phone: String,
    pub level: Option<String>,
    pub addresses: Vec<Address>,
    pub details: ImportedDetails,
}

impl MovedCustomer {
    /// Returns the name of the account, which is never empty and contains no contact data.
    pub fn account_name(&self) -> &str {
        if self.name.is_empty() { "Customer" } else { &self.name }
    }
}
