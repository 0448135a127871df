//! The data keys of one node. Their file has them once under each key of the configuration.
//!
//! Invariants: a key is durable before it encrypts anything, and is never removed. A wrong or missing
//! key is [`Error::Foreign`] and not damage, so it makes the node discard nothing.

use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::Arc,
};

use parking_lot::{RwLock, RwLockUpgradableReadGuard};
use serde::{Deserialize, Serialize};

use crate::{
    codec,
    data_key::{DataKey, DiskCipher, KeyMaterial},
    dir_sync::replace_file,
    error::{Error, Result},
    keyspaces::HashPlace,
};

/// The name begins like the log's, so the file is moved with it.
const FILE: &str = "log.keys";
const FILE_VERSION: u8 = 1;
const LAST_RESORT: &str = "otherwise replace this node, or restore a backup";

/// A key of the configuration, which encrypts the data keys.
#[derive(Clone)]
pub struct WrappingKey {
    /// The name by which operators know it.
    pub id: String,
    pub secret: [u8; 32],
}

impl WrappingKey {
    fn with(&self, cipher: DiskCipher) -> DataKey {
        DataKey::of_secret(cipher, self.secret)
    }
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct KeyFile {
    copies: Vec<WrappedKeys>,
    /// The key with which all files were last known to be encrypted.
    settled: Option<u32>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct WrappedKeys {
    wrapper: String,
    cipher: DiskCipher,
    bytes: Vec<u8>,
}

#[derive(Clone, Default)]
struct LoadedKeys {
    file: KeyFile,
    /// The last one encrypts.
    keys: Vec<Arc<DataKey>>,
    /// The places of the next key that is made.
    hash_places: Vec<HashPlace>,
}

/// Returns the secrets, followed by each key's places if there are any: release 0.9 reads only the secrets.
fn encode_keys(keys: &[Arc<DataKey>]) -> Vec<u8> {
    let mut bytes = codec::encode(&Vec::from_iter(keys.iter().map(|key| key.material)));
    if keys.iter().any(|key| !key.hash_places.is_empty()) {
        codec::encode_into(&Vec::from_iter(keys.iter().map(|key| &key.hash_places)), &mut bytes);
    }
    bytes
}

fn decode_keys(bytes: &[u8]) -> Result<Vec<Arc<DataKey>>> {
    let (secrets, rest) = codec::take::<Vec<KeyMaterial>>(bytes)?;
    let places: Vec<Vec<HashPlace>> =
        if rest.is_empty() { vec![Vec::new(); secrets.len()] } else { codec::decode(rest)? };

    let keys = secrets.into_iter().zip(places).map(|(secret, places)| DataKey::new(secret).with_hash_places(places));
    Ok(keys.map(Arc::new).collect())
}

/// Without any key, a node writes plain files. Clones share the keys.
#[derive(Clone, Default)]
pub struct DiskKeys {
    /// `None` for a disk in memory.
    path: Option<PathBuf>,
    loaded: Arc<RwLock<LoadedKeys>>,
}

impl DiskKeys {
    pub(crate) fn in_dir(dir: &Path) -> Self {
        Self { path: Some(dir.join(FILE)), loaded: Arc::default() }
    }

    /// Reads the keys, if the node has any. Changes no file.
    pub fn unlock(&self, wrappers: &[WrappingKey]) -> Result<()> {
        let Some(path) = &self.path else { return Ok(()) };
        let bytes = match fs::read(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            read => read.map_err(Error::io(format!("read {}", path.display())))?,
        };
        let file: KeyFile = codec::unframe(FILE_VERSION, &bytes).map_err(|error| {
            Error::Foreign(format!("{} is unreadable ({error}): put a copy back; {LAST_RESORT}", path.display()))
        })?;

        let open =
            |copy: &WrappedKeys| wrappers.iter().find_map(|key| key.with(copy.cipher).decrypt(&[], &copy.bytes).ok());
        let Some(plain) = file.copies.iter().find_map(open) else {
            let ids = Vec::from_iter(file.copies.iter().map(|copy| copy.wrapper.as_str())).join(" or ");
            return Err(Error::Foreign(format!(
                "the data is encrypted under peer key {ids}, which the configuration lacks: set it as keys.peer or \
                 keys.next_peer; {LAST_RESORT}"
            )));
        };

        let keys = decode_keys(&plain)?;
        let hash_places = keys.last().map(|key| key.hash_places.clone()).unwrap_or_default();
        *self.loaded.write() = LoadedKeys { file, keys, hash_places };
        Ok(())
    }

    /// Makes [`Self::protect`] choose a key that also encrypts these hashes in the keys of rows.
    pub fn encrypt_hashes(&self, places: Vec<HashPlace>) {
        self.loaded.write().hash_places = places;
    }

    /// Encrypts all further writes, and lets exactly these keys unlock the node. Without any, its files
    /// are unreadable when the process ends.
    ///
    /// A removed key may be stolen, so it gets a new data key, as do another cipher and other hashes.
    pub fn protect(&self, wrappers: &[WrappingKey], cipher: DiskCipher) -> Result<()> {
        self.change(&|LoadedKeys { file, keys, hash_places }| {
            let keeps_wrappers = file.copies.iter().all(|copy| wrappers.iter().any(|key| key.id == copy.wrapper));
            let keeps_method = keys.last().is_some_and(|key| key.cipher() == cipher && key.hash_places == *hash_places);
            if !keeps_wrappers || !keeps_method {
                keys.push(Arc::new(DataKey::generate(cipher).with_hash_places(hash_places.clone())));
            } else if file.copies.len() == wrappers.len() {
                return;
            }

            let plain = encode_keys(keys);
            file.copies.clear();
            for wrapper in wrappers {
                let mut bytes = Vec::new();
                wrapper.with(cipher).encrypt(&[], &plain, &mut bytes);
                file.copies.push(WrappedKeys { wrapper: wrapper.id.clone(), cipher, bytes });
            }
        })
    }

    /// Takes the keys of the node that this one replaces.
    pub(crate) fn inherit(&self, former: &Self) -> Result<()> {
        self.change(&|loaded| *loaded = former.loaded.read().clone())
    }

    /// Records that no file is plain or has another key than this one.
    pub fn settle(&self, id: Option<u32>) -> Result<()> {
        self.change(&|loaded| loaded.file.settled = id)
    }

    /// Whether all files have the current key.
    pub fn is_settled(&self) -> bool {
        let settled = self.loaded.read().file.settled;
        settled == self.current_id()
    }

    fn change(&self, change: &dyn Fn(&mut LoadedKeys)) -> Result<()> {
        // Appends to the log do not wait for the fsync.
        let loaded = self.loaded.upgradable_read();
        let mut next = LoadedKeys::clone(&loaded);
        change(&mut next);

        if let Some(path) = self.path.as_ref().filter(|_| next.file != loaded.file) {
            if loaded.keys.is_empty() && path.exists() {
                return Err(Error::Foreign(format!("{} was not unlocked: restart the node", path.display())));
            }
            replace_file(path, &codec::frame(FILE_VERSION, &next.file))?;
        }
        *RwLockUpgradableReadGuard::upgrade(loaded) = next;
        Ok(())
    }

    pub fn current(&self) -> Option<Arc<DataKey>> {
        self.loaded.read().keys.last().cloned()
    }

    pub fn current_id(&self) -> Option<u32> {
        self.loaded.read().keys.last().map(|key| key.id())
    }

    pub(crate) fn find(&self, id: u32) -> Result<Arc<DataKey>> {
        self.loaded.read().keys.iter().find(|key| key.id() == id).cloned().ok_or_else(|| {
            Error::Foreign(format!(
                "the data is encrypted, and its key is missing: put this node's {FILE} back; {LAST_RESORT}"
            ))
        })
    }

    /// Returns `id of the current key u32 LE ‖ encrypted bytes`, or `None` on a plain node.
    pub fn encrypt(&self, place: &[u8], plain: &[u8]) -> Option<Vec<u8>> {
        let key = self.current()?;
        let mut stored = key.id().to_le_bytes().to_vec();
        key.encrypt(place, plain, &mut stored);
        Some(stored)
    }

    pub fn decrypt(&self, place: &[u8], stored: &[u8]) -> Result<Vec<u8>> {
        let (id, rest) = stored.split_first_chunk().ok_or_else(|| Error::corrupt("an encrypted value is cut off"))?;
        self.find(u32::from_le_bytes(*id))?.decrypt(place, rest)
    }
}
