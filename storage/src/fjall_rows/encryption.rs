//! Encrypts values before they are written to fjall, which cannot encrypt its files.
//!
//! One store has one key, or none. Keys of rows stay plain, because fjall sorts them, except for some
//! [hashes](crate::hash_places). So do markers and empty rows, which are most of the indexes.
//!
//! fjall cannot compress encrypted values. A store that is filled as a whole therefore compresses each
//! row first. A commit does not, because that would cost an order more than the encryption.

use std::{borrow::Cow, sync::Arc};

use fjall::{Keyspace, OwnedWriteBatch, PersistMode};

use crate::{
    data_key::DataKey,
    error::{Error, Result},
    row_format::{COMPRESSED, MARKER, ROW, STORED_BYTES_MAX, WHOLE},
};

fn stays_plain(key: &[u8], value: &[u8]) -> bool {
    key.starts_with(MARKER) || value == [WHOLE]
}

/// Returns a value as it is stored, without compressing it.
pub(super) fn encrypted<'a>(data_key: Option<&DataKey>, key: &[u8], value: &'a [u8], out: &'a mut Vec<u8>) -> &'a [u8] {
    let Some(data_key) = data_key.filter(|_| !stays_plain(key, value)) else { return value };
    out.clear();
    data_key.encrypt(key, value, out);
    out
}

pub(super) fn decrypted<'a>(data_key: Option<&DataKey>, key: &[u8], stored: &'a [u8]) -> Result<Cow<'a, [u8]>> {
    let Some(data_key) = data_key.filter(|_| !stays_plain(key, stored)) else { return Ok(Cow::Borrowed(stored)) };
    let value = data_key.decrypt(key, stored)?;
    if !is_head(key) || value.first() != Some(&COMPRESSED) {
        return Ok(Cow::Owned(value));
    }

    let expanded = lz4_flex::block::decompress(&value[1..], STORED_BYTES_MAX);
    expanded.map(Cow::Owned).map_err(|error| Error::corrupt(format!("compressed row: {error}")))
}

/// A continuation can begin with any byte, so it is never compressed.
fn is_head(key: &[u8]) -> bool {
    key.first() == Some(&ROW)
}

fn compressed(value: &[u8]) -> Option<Vec<u8>> {
    let mut shorter = lz4_flex::block::compress(value);
    shorter.insert(0, COMPRESSED);
    (shorter.len() < value.len()).then_some(shorter)
}

/// The only way in which values enter the journal of a store.
pub(super) struct StoreBatch {
    batch: OwnedWriteBatch,
    data_key: Option<Arc<DataKey>>,
    compresses: bool,
    /// The feed, if its long values are stored whole. Continuations sort after all rows, so a file
    /// with one would overlap all later files, and fjall would have to merge them.
    pub(super) unsplit: Option<Keyspace>,
    encrypted: Vec<u8>,
}

impl StoreBatch {
    pub(super) fn new(batch: OwnedWriteBatch, data_key: Option<Arc<DataKey>>) -> Self {
        Self { batch, data_key, compresses: false, unsplit: None, encrypted: Vec::new() }
    }

    pub(super) fn compressing(self) -> Self {
        Self { compresses: true, ..self }
    }

    pub(super) fn splits(&self, keyspace: &Keyspace) -> bool {
        self.unsplit.as_ref() != Some(keyspace)
    }

    pub(super) fn insert(&mut self, keyspace: &Keyspace, key: &[u8], value: &[u8]) {
        let compresses = self.compresses && self.data_key.is_some() && is_head(key);
        let shorter = if compresses { compressed(value) } else { None };
        let value = shorter.as_deref().unwrap_or(value);
        self.batch.insert(keyspace, key, encrypted(self.data_key.as_deref(), key, value, &mut self.encrypted));
    }

    pub(super) fn remove(&mut self, keyspace: &Keyspace, key: &[u8]) {
        self.batch.remove(keyspace, key);
    }

    pub(super) fn durability(self, mode: Option<PersistMode>) -> Self {
        Self { batch: self.batch.durability(mode), ..self }
    }

    pub(super) fn commit(self) -> fjall::Result<()> {
        self.batch.commit()
    }
}
