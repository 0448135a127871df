//! The merchant's account at an external service, such as a payment provider or a carrier.

use std::{collections::BTreeMap, fmt::Debug};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::{
    document::{DocumentBody, DocumentKind, NoAction},
    payments::AccountOptions,
};

/// A family of services whose accounts are one kind of documents.
pub trait ExternalService:
    Copy + Debug + PartialEq + Serialize + DeserializeOwned + JsonSchema + Send + Sync + 'static
{
    const ACCOUNT_KIND: DocumentKind;

    /// Returns the name that the API uses.
    fn name(self) -> &'static str;
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ExternalAccount<S> {
    pub provider: S,
    pub name: String,
    pub status: ProviderStatus,
    /// The origin at which the provider reaches the shop, such as `https://shop.example`.
    pub public_url: String,
    /// The fields of the keys that are not secret, such as the merchant's number.
    pub ids: BTreeMap<String, String>,
    /// The secret fields, encrypted with a key that only the nodes' configuration has.
    pub encrypted_keys: String,
    /// Only payment providers have any.
    #[serde(default, skip_serializing_if = "AccountOptions::is_default")]
    pub options: AccountOptions,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum ProviderStatus {
    #[default]
    Active,
    /// Takes no new payments or parcels. Existing payments are still completed and refunded.
    Disabled,
}

impl<S: ExternalService> DocumentBody for ExternalAccount<S> {
    const KIND: DocumentKind = S::ACCOUNT_KIND;
    const SECRETS: &'static [&'static str] = &["encrypted_keys"];
    const ENCRYPTED: &'static [&'static str] = &["/encrypted_keys"];
    type Action = NoAction;

    /// The active account claims the name of its provider, so there is at most one.
    fn code(&self) -> Option<&str> {
        (self.status == ProviderStatus::Active).then(|| self.provider.name())
    }
}
