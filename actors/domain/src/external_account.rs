//! The merchant's account at an external service, such as a payment provider or a carrier.

use std::{collections::BTreeMap, fmt::Debug};

use schemars::{JsonSchema, Schema};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::Value;

use crate::{
    document::{DocumentBody, DocumentKind, NoAction},
    payments::AccountOptions,
};

/// A family of services whose accounts are one kind of documents.
pub trait ExternalService:
    Copy + Debug + PartialEq + Serialize + DeserializeOwned + JsonSchema + Send + Sync + 'static
{
    const ACCOUNT_KIND: DocumentKind;
    const HAS_OPTIONS: bool;

    /// Returns the services that have accounts.
    fn with_accounts() -> impl Iterator<Item = Self>;

    /// Returns the name that the API uses.
    fn name(self) -> &'static str;
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline, bound = "S: ExternalService", transform = hide_unused_options::<S>)]
pub struct ExternalAccount<S> {
    #[schemars(with = "String", extend("enum" = Vec::from_iter(S::with_accounts())))]
    pub provider: S,
    pub name: String,
    pub status: ProviderStatus,
    /// The HTTPS origin at which the service reaches the shop, such as `https://shop.example`.
    pub public_url: String,
    /// The fields of the keys that are not secret, such as the merchant's number.
    pub ids: BTreeMap<String, String>,
    /// The secret fields, encrypted with a key that only the nodes' configuration has.
    #[schemars(skip)]
    pub encrypted_keys: String,
    /// Only for payment providers. A patch keeps those that it omits, and null restores the default of one.
    #[serde(default, skip_serializing_if = "AccountOptions::is_default")]
    pub options: AccountOptions,
}

fn hide_unused_options<S: ExternalService>(schema: &mut Schema) {
    if let Some(Value::Object(fields)) = schema.get_mut("properties")
        && !S::HAS_OPTIONS
    {
        fields.remove("options");
    }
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
