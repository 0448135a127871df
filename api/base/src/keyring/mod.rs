//! The keys that only nodes know. They admit nodes, encrypt stored secrets and sign tokens.
//!
//! A new key reaches each node through its configuration, never through the network or the rows. The
//! document [`KeyringState`] names the key in use, and has the earlier keys encrypted with it. So a
//! node needs only the newest key, and an earlier key reveals no later one.

mod key;
mod set;

use std::{
    cell::Cell,
    sync::{
        Arc,
        atomic::{AtomicI64, AtomicU64, Ordering},
    },
};

use agora_actors::ReadView;
use agora_domain::{document::DocumentBody, time::DAY_MS};
use parking_lot::RwLock;

use self::set::KeyOrigins;
pub use self::{
    key::{KeyUse, RingKey, key_id},
    set::KeySet,
};
use crate::kinds::{KeyStage, KeyringState, SecretCipher};

/// Time after a change for which responses from before it may be stored, in milliseconds.
const RETRIES_MS: i64 = 2 * DAY_MS;
/// Maximum number of keys with which a repeated request is tried.
const RETRY_KEYS_MAX: usize = 4;

pub(crate) type KeyChoice = (Arc<RingKey>, SecretCipher);

tokio::task_local! {
    /// The key and the cipher of the request that is being handled, and whether it has used them.
    static CHOICE: (KeyChoice, Cell<bool>);
}

/// The keys of one node. Clones share them.
#[derive(Clone)]
pub struct Keyring(Arc<KeyringParts>);

struct KeyringParts {
    set: RwLock<Arc<KeySet>>,
    /// See [`Keyring::is_changing`]; 0 if there never was a change.
    changing_until_ms: AtomicI64,
    failed_reads: AtomicU64,
}

impl Keyring {
    /// Returns a keyring with one key.
    pub fn of(secret: &str) -> Self {
        Self::new(vec![secret.to_owned()], "")
    }

    /// `configured` has one or two keys. `inheritance` is a result of [`Self::inheritance`], or empty.
    /// After the next change of the key it can no longer be read, and is no longer needed.
    pub fn new(configured: Vec<String>, inheritance: &str) -> Self {
        let mut origins = KeyOrigins { configured, ..KeyOrigins::default() };
        let open = |secret: &String| RingKey::for_secrets(secret).decrypt(inheritance.trim());
        let exported = origins.configured.iter().find_map(open).unwrap_or_default();
        origins.inherited = String::from_utf8_lossy(&exported).lines().map(str::to_owned).collect();
        Self(Arc::new(KeyringParts {
            changing_until_ms: changing_until_ms(&origins).into(),
            set: RwLock::new(Arc::new(KeySet::of(origins))),
            failed_reads: AtomicU64::new(0),
        }))
    }

    pub fn keys(&self) -> Arc<KeySet> {
        Arc::clone(&self.0.set.read())
    }

    /// Returns all keys **in the clear**, for a backup to encrypt. They open every earlier state too.
    pub fn export(&self) -> Vec<u8> {
        let set = self.keys();
        let keys = [&set.first].into_iter().chain(set.keys.iter().filter(|key| key.id != set.first.id));
        keys.map(|key| key.secret.as_str()).collect::<Vec<_>>().join("\n").into_bytes()
    }

    /// Encrypts an [`Self::export`] for a restored node whose `keys.peer` is `secret`.
    pub fn inheritance(secret: &str, exported: &[u8]) -> String {
        RingKey::for_secrets(secret).encrypt(SecretCipher::AesGcm, exported)
    }

    /// Adopts the keyring's document, unless a later version is known.
    ///
    /// # Errors
    /// Storage errors.
    pub fn follow(&self, view: &ReadView) -> agora_storage::Result<()> {
        let Some(document) = view.document::<KeyringState>(KeyringState::KIND.only_id().into())? else { return Ok(()) };
        let state = document.read().map_err(|error| agora_storage::Error::corrupt(error.to_string()))?;
        let returns = view.time_returns()?.clone();
        let mut set = self.0.set.write();
        if (document.version, returns.0.len()) > (set.version(), set.origins.returns.0.len()) {
            let (version, changed_ms) = (document.version, document.updated_ms);
            *set = self.adopted(KeySet::of(KeyOrigins { state, version, changed_ms, returns, ..set.origins.clone() }));
        }
        Ok(())
    }

    /// Replaces the keys of the configuration.
    ///
    /// # Errors
    /// The node would lose the key in use. Nothing has changed.
    pub fn configure(&self, configured: Vec<String>) -> Result<(), String> {
        let mut set = self.0.set.write();
        let (next, id) = (KeySet::of(KeyOrigins { configured, ..set.origins.clone() }), &set.in_use().id);
        if next.in_use().id != *id && set.missing().is_none() {
            return Err(format!("key {id} is in use: keep it as keys.peer, and give the new key as keys.next_peer"));
        }
        *set = self.adopted(next);
        Ok(())
    }

    fn adopted(&self, set: KeySet) -> Arc<KeySet> {
        self.0.changing_until_ms.store(changing_until_ms(&set.origins), Ordering::Relaxed);
        Arc::new(set)
    }

    /// Returns the first result of `check` for a key that is not revoked. It must limit what it
    /// accepts from a retired key, see [`RingKey::covers`].
    pub fn verify<T>(&self, mut check: impl FnMut(&RingKey) -> Option<T>) -> Option<T> {
        self.keys().keys.iter().filter(|key| key.status != Some(KeyStage::Revoked)).find_map(|key| check(key))
    }

    /// Returns the key and the cipher for values that become part of a request's fingerprint.
    pub(crate) fn choice(&self) -> KeyChoice {
        let of_request = CHOICE.try_with(|(choice, is_used)| {
            is_used.set(true);
            choice.clone()
        });
        of_request.unwrap_or_else(|_| {
            let set = self.keys();
            (Arc::clone(set.in_use()), set.state().cipher)
        })
    }

    /// Whether an earlier attempt of a request may have had another [`Self::choice`].
    pub(crate) fn is_changing(&self, now_ms: impl FnOnce() -> i64) -> bool {
        let until_ms = self.0.changing_until_ms.load(Ordering::Relaxed);
        until_ms != 0 && now_ms() < until_ms
    }

    /// Returns the choices that an attempt of a request may have had.
    pub(crate) fn recent_choices(&self) -> Vec<KeyChoice> {
        let both = |key: &Arc<RingKey>| [SecretCipher::AesGcm, SecretCipher::Sm4Gcm].map(|one| (Arc::clone(key), one));
        self.keys().keys.iter().take(RETRY_KEYS_MAX).flat_map(both).collect()
    }

    /// Returns the number of times that this node needed a stored secret and could not decrypt it.
    pub fn failed_reads(&self) -> u64 {
        self.0.failed_reads.load(Ordering::Relaxed)
    }

    pub(crate) fn count_failed_read(&self) {
        let count = self.0.failed_reads.fetch_add(1, Ordering::Relaxed) + 1;
        if count.is_power_of_two() {
            tracing::error!(event = "secret_unreadable", count, "no key opens a stored secret: see `agora keys list`");
        }
    }
}

fn changing_until_ms(origins: &KeyOrigins) -> i64 {
    match (origins.configured.len(), origins.version) {
        (1, 0) => 0,
        (1, _) => origins.changed_ms + RETRIES_MS,
        _ => i64::MAX,
    }
}

/// Runs the handler of a request with one [`Keyring::choice`]. Also returns whether it has used it.
pub(crate) async fn with_choice<T>(choice: KeyChoice, handler: impl Future<Output = T>) -> (T, bool) {
    CHOICE.scope((choice, Cell::new(false)), async { (handler.await, CHOICE.with(|(_, is_used)| is_used.get())) }).await
}
