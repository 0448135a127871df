//! The history of the keys that only nodes know. There is always exactly one such document.
//!
//! It contains neither the key in use nor an installed one: those are only in the configuration.
//! A key never returns to use, because a later one would then be stored under an earlier one.

use std::collections::BTreeMap;

use agora_domain::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction},
    people::{AuditTopic, Permission},
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum SecretCipher {
    #[default]
    AesGcm,
    Sm4Gcm,
}

/// In the order in which a key passes through them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum KeyStage {
    /// Every member has the key in its configuration.
    Installed,
    InUse,
    /// The key admits no node. All its tokens are valid, because a node that lags still makes them.
    Replaced,
    /// The key's tokens are valid only for what existed at its retirement.
    Retired,
    /// None of the key's tokens is valid.
    Revoked,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct KeyringKey {
    /// The beginning of a hash of the key.
    pub key_id: String,
    /// A `REPLACED` key admits no node. The tokens of a `RETIRED` one are valid only for what is
    /// older, and those of a `REVOKED` one for nothing.
    pub status: KeyStage,
    /// When the key got this status.
    pub since: Timestamp,
    /// Log index of the rows on which the status was decided.
    pub since_index: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct KeyringState {
    /// Encrypts stored secrets, payees' accounts and buyers' tax numbers.
    pub cipher: SecretCipher,
    /// In the order of their installation. Empty until the first change.
    pub keys: Vec<KeyringKey>,
    /// The keys that were once in use, by id. Each is encrypted with a later one.
    pub wrapped_keys: BTreeMap<String, String>,
}

impl KeyringState {
    pub fn key(&self, id: &str) -> Option<&KeyringKey> {
        self.keys.iter().find(|key| key.key_id == id)
    }

    pub fn status_of(&self, id: &str) -> Option<KeyStage> {
        self.key(id).map(|key| key.status)
    }

    /// Returns the id of the oldest key with a status.
    pub fn first_with(&self, status: KeyStage) -> Option<&str> {
        self.keys.iter().find(|key| key.status == status).map(|key| key.key_id.as_str())
    }

    /// Adds a key, or moves it to a later status. A key that enters use replaces the one in use.
    pub fn advance(&mut self, next: KeyringKey) {
        if self.status_of(&next.key_id) >= Some(next.status) {
            return;
        }
        if next.status == KeyStage::InUse
            && let Some(used) = self.first_with(KeyStage::InUse).map(str::to_owned)
        {
            self.advance(KeyringKey { key_id: used, status: KeyStage::Replaced, ..next });
        }
        match self.keys.iter_mut().find(|key| key.key_id == next.key_id) {
            Some(key) => *key = next,
            None => self.keys.push(next),
        }
    }
}

impl DocumentBody for KeyringState {
    const KIND: DocumentKind = DocumentKind {
        number: 102,
        name: "keyring",
        id_prefix: "krg_",
        event_prefix: "shop.keyring",
        event_verbs: &["changed"],
        read_permission: Permission::ClusterRead,
        audit_topic: AuditTopic::Settings,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const IS_BOOKKEEPING: bool = true;
    const SECRETS: &'static [&'static str] = &["wrapped_keys"];
    /// About 1,000 keys.
    const BYTES_MAX: usize = 256 * 1024;
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
