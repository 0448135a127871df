//! Write requests for customers and carts that concern more than one document.

use serde::{Deserialize, Serialize};

use super::{customer::PasswordReset, identity::ProvenIdentity, moved_customer::MovedCustomer};
use crate::{
    document::{AUDIT_LEVEL, SELLING_LEVEL, TERMS_LEVEL},
    fields::FieldValues,
    id::{SkuId, Uid},
    privacy::Redaction,
    purchase::Purchase,
    rewrite::Rewrite,
};

/// Sent between nodes: append only.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum BuyerRequest {
    /// Creates an account with its [`super::Customer`]. A guest has no password.
    Register { email: String, name: String, phone: String, password_hash: Option<String> },
    /// Moves the contents of a guest's cart into another cart.
    MergeCarts { from: Uid, into: Uid },
    /// Orders the contents of a cart, and closes it.
    CheckOut {
        cart: Uid,
        /// The version of the cart from which `purchase` was made. With any other version, the
        /// request is rejected.
        version: u64,
        purchase: Box<Purchase>,
    },
    /// Creates an account with a customer of another shop.
    MoveIn(Box<MovedCustomer>),
    /// Creates an account with a customer whom staff or a program have entered.
    Create {
        customer: Box<MovedCustomer>,
        password_hash: Option<String>,
        /// The member of staff who knows the password, if there is one.
        by_staff: Option<PasswordReset>,
    },
    /// Creates an account whose customer has these identities, and no e-mail address.
    SignUp { name: String, identities: Vec<ProvenIdentity> },
    /// Removes personal data from rows that were read while the [`Redaction`] had `version`.
    Rewrite { version: u64, record: Box<Redaction>, rewrite: Box<Rewrite> },
    /// Checks out like [`Self::CheckOut`], and creates the guest's account in the same transaction,
    /// unless it exists by then. `purchase` names no account.
    CheckOutAsNewGuest { cart: Uid, version: u64, purchase: Box<Purchase>, guest: Box<NewGuest> },
    /// Performs a visitor's [`super::CartAction::SetLine`] with the price in the leader's rows, so that
    /// the node that sends it need not be up to date.
    SetCartLine { cart: Uid, sku_id: SkuId, quantity: u32, now_ms: i64 },
    /// Creates the account of somebody who has entered values of own fields.
    RegisterWithFields(Box<Registrant>),
    /// Like [`Self::Create`], with values of own fields.
    CreateWithFields {
        customer: Box<MovedCustomer>,
        password_hash: Option<String>,
        by_staff: Option<PasswordReset>,
        fields: FieldValues,
    },
    /// Like [`Self::SignUp`], with an address that an identity provider has verified.
    SignUpWithEmail { name: String, identities: Vec<ProvenIdentity>, email: String },
}

/// Sent between nodes, so its fields must never change.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NewGuest {
    pub email: String,
    pub name: String,
}

/// Sent between nodes, so its fields must never change.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Registrant {
    pub email: String,
    pub name: String,
    pub phone: String,
    pub password_hash: Option<String>,
    /// The agent whose invitation was used.
    pub referrer: Option<Uid>,
    pub fields: FieldValues,
}

impl BuyerRequest {
    pub(crate) fn required_level(&self) -> u32 {
        match self {
            Self::Register { .. } | Self::MergeCarts { .. } => SELLING_LEVEL,
            Self::CheckOut { purchase, .. } => purchase.required_level(),
            Self::Create { customer, .. } if customer.addresses.iter().any(|one| !one.company.is_empty()) => {
                TERMS_LEVEL
            }
            Self::MoveIn(_) | Self::Create { .. } | Self::Rewrite { .. } => AUDIT_LEVEL,
            Self::SignUp { identities, .. } => {
                identities.iter().map(ProvenIdentity::required_level).fold(AUDIT_LEVEL, u32::max)
            }
            Self::CheckOutAsNewGuest { .. }
            | Self::SetCartLine { .. }
            | Self::RegisterWithFields(_)
            | Self::SignUpWithEmail { .. }
            | Self::CreateWithFields { .. } => TERMS_LEVEL,
        }
    }
}
