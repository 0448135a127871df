//! Rows of entities that were looked up in the store, including those that do not exist.
//!
//! A quote, a host and apply read the same row within milliseconds, and only the first of them
//! searches the store. All views of the store share the cache. They are numbered by flush.
//!
//! Invariant: a cached row equals the row in every published view from its number `since` on.

use std::{
    collections::HashMap,
    ops::Bound::Unbounded,
    sync::atomic::{AtomicU64, Ordering},
};

use parking_lot::{Mutex, MutexGuard};
use xxhash_rust::xxh3::xxh3_64;

use super::run::Run;
use crate::keyspaces::Keyspace;

const SHARDS: usize = 16;
/// Memory of a cached row without its value, in bytes, including free places of its map.
const ROW_BYTES: usize = 96;

/// See [`crate::key::entity`].
pub(super) type EntityKey = [u8; 17];

struct CachedRow {
    since: u64,
    value: Option<Box<[u8]>>,
}

/// When the younger half is full, it replaces the older one. A row that is read moves to the
/// younger half, so rows in use stay.
#[derive(Default)]
struct CacheShard {
    younger: HashMap<EntityKey, CachedRow, ahash::RandomState>,
    older: HashMap<EntityKey, CachedRow, ahash::RandomState>,
    younger_bytes: usize,
}

pub(super) struct RowCache {
    shards: [Mutex<CacheShard>; SHARDS],
    half_bytes_max: usize,
    /// Number of the only view whose reads are added.
    newest: AtomicU64,
}

impl CachedRow {
    fn bytes(&self) -> usize {
        ROW_BYTES + self.value.as_ref().map_or(0, |value| value.len())
    }
}

impl CacheShard {
    fn remove(&mut self, key: &EntityKey) -> Option<CachedRow> {
        self.younger.remove(key).inspect(|row| self.younger_bytes -= row.bytes()).or_else(|| self.older.remove(key))
    }

    /// Adds a row that is in neither half.
    fn add(&mut self, key: &EntityKey, row: CachedRow, half_bytes_max: usize) {
        if row.bytes() > half_bytes_max {
            return;
        }
        if self.younger_bytes + row.bytes() > half_bytes_max {
            self.older.clear();
            std::mem::swap(&mut self.older, &mut self.younger);
            self.younger_bytes = 0;
        }
        self.younger_bytes += row.bytes();
        self.younger.insert(*key, row);
    }
}

impl RowCache {
    pub(super) fn new(bytes_max: usize) -> Self {
        Self { shards: Default::default(), half_bytes_max: bytes_max / SHARDS / 2, newest: AtomicU64::new(0) }
    }

    fn shard(&self, key: &EntityKey) -> MutexGuard<'_, CacheShard> {
        self.shards[xxh3_64(key) as usize % SHARDS].lock()
    }

    /// Passes the row of a view to `read`. Returns `None` if the store must be searched.
    pub(super) fn get<T>(&self, view: u64, key: &EntityKey, read: impl FnOnce(Option<&[u8]>) -> T) -> Option<T> {
        let read = |row: &CachedRow| (row.since <= view).then(|| read(row.value.as_deref()));
        let mut shard = self.shard(key);
        if let Some(row) = shard.younger.get(key) {
            return read(row);
        }
        let row = shard.older.remove(key)?;
        let found = read(&row);
        shard.add(key, row, self.half_bytes_max);
        found
    }

    /// Adds a row that was read from a view, unless a flush may have changed it since.
    pub(super) fn add(&self, view: u64, key: &EntityKey, value: Option<&[u8]>) {
        let row = CachedRow { since: view, value: value.map(Box::from) };
        let mut shard = self.shard(key);
        // Checked under the lock: either the flush finds this row, or its number is visible here.
        if self.newest.load(Ordering::Acquire) == view {
            shard.remove(key);
            shard.add(key, row, self.half_bytes_max);
        }
    }

    /// Updates the cached rows that a flush has changed. Must be called before its view is published.
    pub(super) fn flushed(&self, view: u64, run: &Run) {
        self.newest.store(view, Ordering::Release);
        for slot in run.range(Keyspace::Entity, Unbounded, Unbounded) {
            let Ok(key) = run.key(slot).try_into() else { continue };
            let mut shard = self.shard(key);
            if shard.remove(key).is_some() {
                shard.add(key, CachedRow { since: view, value: run.value(slot).map(Box::from) }, self.half_bytes_max);
            }
        }
    }
}
