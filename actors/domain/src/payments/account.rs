//! The merchant's account at a payment provider.
//!
//! An account is never removed, because refunds and late callbacks of its payments need its keys.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{
    document::{CodedRefusal, DocumentBody, DocumentKind, NoAction, PAYMENTS_LEVEL},
    order::PaymentMethod,
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ProviderAccount {
    pub provider: PaymentMethod,
    pub name: String,
    pub status: ProviderStatus,
    /// The origin at which the provider reaches the shop, such as `https://shop.example`.
    pub public_url: String,
    /// The fields of the keys that are not secret, such as the merchant's number.
    pub ids: BTreeMap<String, String>,
    /// The secret fields, encrypted with a key that only the nodes' configuration has.
    pub encrypted_keys: String,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum ProviderStatus {
    #[default]
    Active,
    /// Takes no new payments. Existing ones are still completed and refunded.
    Disabled,
}

impl DocumentBody for ProviderAccount {
    const KIND: DocumentKind = DocumentKind {
        number: 30,
        name: "provider_account",
        id_prefix: "pva_",
        event_prefix: "payment.provider_account",
        event_verbs: &["created", "changed"],
        level: PAYMENTS_LEVEL,
        additions: &[],
    };
    const SECRETS: &'static [&'static str] = &["encrypted_keys"];
    type Action = NoAction;

    fn perform(self, action: NoAction) -> Result<(Self, &'static str), CodedRefusal> {
        match action {}
    }

    /// The active account claims the name of its provider, so there is at most one.
    fn code(&self) -> Option<&str> {
        (self.status == ProviderStatus::Active).then(|| self.provider.as_str())
    }
}
