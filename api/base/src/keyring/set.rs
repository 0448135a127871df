//! The keys that follow from a node's configuration and one version of the keyring's document.

use std::{cmp::Reverse, sync::Arc};

use agora_domain::time_returns::TimeReturns;
use agora_storage::WrappingKey;

use super::key::{RingKey, key_id};
use crate::kinds::{KeyStage, KeyringState};

#[derive(Clone, Default)]
pub(super) struct KeyOrigins {
    /// `keys.peer`, then `keys.next_peer` if it is set.
    pub configured: Vec<String>,
    /// The keys that a restore has brought, beginning with the shop's first one.
    pub inherited: Vec<String>,
    pub state: KeyringState,
    /// Version of the document; 0 without one.
    pub version: u64,
    pub changed_ms: i64,
    pub returns: TimeReturns,
}

pub struct KeySet {
    pub(super) origins: KeyOrigins,
    /// The key in use, then the others from the newest.
    pub(crate) keys: Vec<Arc<RingKey>>,
    /// The key with which the shop began.
    pub(crate) first: Arc<RingKey>,
}

impl KeySet {
    pub(super) fn of(origins: KeyOrigins) -> Self {
        let KeyOrigins { configured, inherited, state, .. } = &origins;
        let key = |secret: &String| Arc::new(RingKey::new(secret, state, &origins.returns));
        let mut keys: Vec<_> = configured.iter().map(key).collect();
        let unlisted = inherited.first().filter(|_| state.keys.is_empty()).map(key);
        keys.splice(..0, unlisted);
        let default = Arc::clone(&keys[0]);
        keys.extend(inherited.iter().map(key).filter(|key| key.status >= Some(KeyStage::InUse)));
        for wrapped in state.keys.iter().rev().filter_map(|key| state.wrapped_keys.get(&key.key_id)) {
            let secret = keys.iter().rev().find_map(|later| String::from_utf8(later.decrypt(wrapped)?).ok());
            keys.extend(secret.as_ref().map(key));
        }
        let in_use = Arc::clone(keys.iter().find(|key| key.status == Some(KeyStage::InUse)).unwrap_or(&default));
        let place = |key: &RingKey| state.keys.iter().position(|listed| listed.key_id == key.id).unwrap_or(usize::MAX);
        keys.sort_by_cached_key(|key| (key.id != in_use.id, Reverse(place(key))));
        keys.dedup_by(|one, other| one.id == other.id);
        let first = keys.iter().rfind(|key| key.status > Some(KeyStage::InUse)).map_or(in_use, Arc::clone);
        Self { origins, keys, first }
    }

    /// Returns the key that encrypts and signs. A node that lacks it uses `keys.peer`.
    pub fn in_use(&self) -> &Arc<RingKey> {
        &self.keys[0]
    }

    pub fn state(&self) -> &KeyringState {
        &self.origins.state
    }

    pub fn version(&self) -> u64 {
        self.origins.version
    }

    /// Returns the id of the cluster's key in use, if this node does not have that key.
    pub fn missing(&self) -> Option<&str> {
        self.state().first_with(KeyStage::InUse).filter(|id| *id != self.in_use().id)
    }

    pub fn configured_ids(&self) -> Vec<String> {
        self.origins.configured.iter().map(|secret| key_id(secret)).collect()
    }

    /// Returns the keys that unlock this node's files. A node that starts has only its configuration.
    pub fn disk_wrappers(&self) -> Vec<WrappingKey> {
        let wrapper = |secret: &String| WrappingKey {
            id: key_id(secret),
            secret: blake3::derive_key("agora-api 2026 keys of the disk", secret.as_bytes()),
        };
        self.origins.configured.iter().map(wrapper).collect()
    }

    /// Returns the keys that admit nodes, or `None` if the transport has a secret of its own, as in
    /// the simulation.
    pub fn peer_secrets(&self) -> Option<Vec<[u8; 32]>> {
        let configured = self.keys.iter().filter(|key| self.origins.configured.contains(&key.secret));
        let mut keys: Vec<_> = configured.filter(|key| key.status <= Some(KeyStage::InUse)).collect();
        if keys.is_empty() {
            keys.push(self.in_use());
        }
        keys.iter().map(|key| Some(*blake3::Hash::from_hex(&key.secret).ok()?.as_bytes())).collect()
    }

    /// Stores the earlier keys in the next version of the document, encrypted with its key in use.
    pub fn wrap_into(&self, next: &mut KeyringState) {
        let Some(outer) = self.keys.iter().find(|key| next.status_of(&key.id) == Some(KeyStage::InUse)) else { return };
        for key in &self.keys {
            if next.status_of(&key.id) > Some(KeyStage::InUse) {
                next.wrapped_keys.insert(key.id.clone(), outer.encrypt(next.cipher, key.secret.as_bytes()));
            }
        }
    }
}
