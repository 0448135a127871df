//! What another shop knew about a customer.

use serde::{Deserialize, Serialize};

use crate::{address::Address, time::Timestamp};

/// Only staff see these. Sent between nodes: no field may be skipped.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ImportedDetails {
    /// Consent to marketing by e-mail. `None` if it is not known.
    pub accepts_marketing: Option<bool>,
    pub accepts_sms_marketing: Option<bool>,
    pub tags: Vec<String>,
    pub note: String,
    /// When the other shop created the customer.
    pub customer_since: Option<Timestamp>,
}

impl ImportedDetails {
    /// Fills what is unknown. The only value that is replaced is a consent that `other` withdraws.
    pub(super) fn complete(&mut self, other: &Self) {
        let consent = |own: Option<bool>, given: Option<bool>| if given == Some(false) { given } else { own.or(given) };
        self.accepts_marketing = consent(self.accepts_marketing, other.accepts_marketing);
        self.accepts_sms_marketing = consent(self.accepts_sms_marketing, other.accepts_sms_marketing);
        self.customer_since = self.customer_since.or(other.customer_since);
        if self.tags.is_empty() {
            self.tags.clone_from(&other.tags);
        }
        if self.note.is_empty() {
            self.note.clone_from(&other.note);
        }
    }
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
