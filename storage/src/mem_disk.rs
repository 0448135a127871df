//! A disk in memory for simulations. It survives restarts, and loses unsynced writes in a crash.
//!
//! Each simulated node has one. Clones refer to the same disk. Dropping all handles and opening the
//! disk again simulates a restart. These methods simulate failures:
//!
//! - [`MemDisk::kill`] kills the process: all handles stop working, and all written data stays.
//! - [`MemDisk::crash`] cuts the power: only some of the unsynced writes survive, and some of these
//!   are torn at a sector boundary. A seed determines which.
//! - [`MemDisk::fail`] makes calls return errors.
//! - [`MemDisk::crash_at`] stops the process at a certain call.
//! - Other methods damage the stored data.
//!
//! The log uses the real redb on a [`redb::StorageBackend`]. The rows are
//! [`crate::mem_rows::MemRows`].

mod log_files;

use std::{
    collections::{BTreeMap, BTreeSet},
    io::{self, Cursor, Seek, SeekFrom, Write},
    sync::{Arc, atomic::AtomicU64},
};

use parking_lot::Mutex;

use self::log_files::{MemBackend, MemLog, REDB};
use crate::{
    disk::{Disk, DiskUsage, OpenedRows, ReadSeekSend, SnapshotFile, SnapshotInfo, check_snapshot_name},
    error::{Error, Result},
    keyspaces::Keyspace,
    log::LogStore,
    mem_faults::{BrokenRow, Faults, MemCall, MemFault, Spoil},
    mem_rows::MemRowsShared,
    rows::Rows,
};

/// A disk in memory, see the [module](self).
#[derive(Clone, Default)]
pub struct MemDisk {
    inner: Arc<Mutex<MemGenerations>>,
}

#[derive(Default)]
struct MemGenerations {
    log: Arc<MemLog>,
    generations: BTreeMap<u64, Arc<MemRowsShared>>,
    /// Generations whose rows are damaged.
    spoiled: BTreeSet<u64>,
    snapshots: BTreeMap<String, Arc<[u8]>>,
    free_bytes: Option<u64>,
    /// Opened in place of any generation.
    given_rows: Option<Arc<dyn Rows>>,
    faults: Arc<Faults>,
}

impl MemDisk {
    /// Creates an empty disk.
    pub fn new() -> MemDisk {
        MemDisk::default()
    }

    /// Creates a disk with an empty log, whose rows are kept elsewhere.
    pub fn with_rows(rows: Arc<dyn Rows>) -> MemDisk {
        let disk = MemDisk::new();
        disk.inner.lock().given_rows = Some(rows);
        disk
    }

    /// Simulates a power failure. All handles on this disk stop working. `seed` determines which
    /// unsynced writes survive; the result is the same for the same seed and disk.
    pub fn crash(&self, seed: u64) {
        let inner = self.inner.lock();
        inner.faults.reset_calls();
        let mut random = SplitMix(seed);
        inner.log.crash(&mut random);
        for shared in inner.generations.values() {
            shared.crash(|unsynced| random.next() % (unsynced + 1));
        }
    }

    /// Simulates the death of the process. All handles on this disk stop working. All written data
    /// stays, but a later power failure can still lose the unsynced part of it.
    pub fn kill(&self) {
        let inner = self.inner.lock();
        inner.faults.reset_calls();
        inner.log.kill();
        for shared in inner.generations.values() {
            shared.kill();
        }
    }

    /// Simulates the death of a process that kept its latest rows in memory. All handles on this
    /// disk stop working. `seed` determines how many of the unsynced batches of rows survive.
    /// Writes of the log stay.
    pub fn kill_losing_rows(&self, seed: u64) {
        let inner = self.inner.lock();
        inner.faults.reset_calls();
        let mut random = SplitMix(seed);
        inner.log.kill();
        for shared in inner.generations.values() {
            shared.kill_losing(|unsynced| random.next() % (unsynced + 1));
        }
    }

    /// Sets the free space that the disk reports. It does not limit writes.
    pub fn set_free_bytes(&self, bytes: u64) {
        self.inner.lock().free_bytes = Some(bytes);
    }

    /// Activates a fault, until [`MemDisk::mend`].
    pub fn fail(&self, fault: MemFault) {
        self.inner.lock().faults.add(fault);
    }

    /// Removes all faults, and the countdown of [`MemDisk::crash_at`].
    pub fn mend(&self) {
        self.inner.lock().faults.mend();
    }

    /// Calls `tripped` at the n-th call of this kind from now on, counted from 1. That call and all
    /// later ones fail until [`MemDisk::kill`] or [`MemDisk::crash`].
    pub fn crash_at(&self, call: MemCall, n: u64, tripped: Box<dyn Fn() + Send + Sync>) {
        self.inner.lock().faults.crash_at(call, n, tripped);
    }

    /// Damages the log, which must not be open. Returns whether the data has changed.
    pub fn spoil_log(&self, spoil: Spoil) -> bool {
        self.inner.lock().log.spoil(spoil)
    }

    /// Damages the newest row generation, which must not be open. The next open reports it as lost,
    /// as it would for a real directory. Returns whether there is a generation.
    pub fn spoil_rows(&self) -> bool {
        let mut inner = self.inner.lock();
        let Some(newest) = inner.generations.keys().next_back().copied() else { return false };
        inner.spoiled.insert(newest);
        true
    }

    /// Makes a row unreadable until it is written again. Returns whether the generation exists.
    pub fn break_row(&self, generation: u64, keyspace: Keyspace, key: &[u8], how: BrokenRow) -> bool {
        let inner = self.inner.lock();
        let shared = inner.generations.get(&generation);
        shared.inspect(|shared| shared.break_row(keyspace, key, how)).is_some()
    }

    /// Damages the newest snapshot. Returns whether the data has changed.
    pub fn spoil_snapshot(&self, spoil: Spoil) -> bool {
        let mut inner = self.inner.lock();
        let Some((_, bytes)) = inner.snapshots.iter_mut().next_back() else { return false };
        let mut copy = bytes.to_vec();
        let changed = spoil.apply(&mut copy, bytes.len());
        *bytes = copy.into();
        changed
    }

    /// Returns an independent copy of the whole disk, without its faults.
    pub fn fork(&self) -> MemDisk {
        let inner = self.inner.lock();
        MemDisk {
            inner: Arc::new(Mutex::new(MemGenerations {
                free_bytes: inner.free_bytes,
                given_rows: None,
                log: Arc::new(inner.log.fork()),
                generations: inner
                    .generations
                    .iter()
                    .map(|(generation, shared)| (*generation, Arc::new(shared.fork())))
                    .collect(),
                spoiled: inner.spoiled.clone(),
                snapshots: inner.snapshots.clone(),
                faults: Arc::default(),
            })),
        }
    }

    /// Cuts the power after this many more writes of the log: all further writes and syncs fail.
    /// [`MemDisk::crash`] restores the power.
    pub fn stop_log_after(&self, writes: u64) {
        self.inner.lock().log.state.lock().writes_left = Some(writes);
    }

    /// Flips one bit of the log file, to simulate bit rot. `at_bit` counts from the beginning of
    /// the file; a position beyond its end has no effect.
    pub fn rot_log(&self, at_bit: u64) {
        let inner = self.inner.lock();
        let mut state = inner.log.state.lock();
        let file = state.files.entry(REDB).or_default();
        if let Some(byte) = file.data.get_mut((at_bit / 8) as usize) {
            *byte ^= 1 << (at_bit % 8);
        }
    }
}

impl Disk for MemDisk {
    fn open_log(&self) -> Result<LogStore> {
        let (file, faults) = {
            let inner = self.inner.lock();
            (inner.log.clone(), inner.faults.clone())
        };
        let epoch = {
            let mut state = file.state.lock();
            if state.open {
                return Err(Error::Locked { what: "the log of a disk in memory".into() });
            }
            state.open = true;
            state.files.entry(REDB).or_default();
            state.epoch
        };
        let syncs = Arc::new(AtomicU64::new(0));
        let backend = MemBackend { number: REDB, log: file.clone(), epoch, syncs: syncs.clone(), faults };
        LogStore::open(|| Ok(backend.clone()), Box::new(backend.clone()), self.keys(), syncs, None, 0).map_err(
            |error| {
                file.state.lock().open = false;
                match error {
                    Error::Corrupt(what) => Error::LogLost(format!("the log is damaged: {what}")),
                    other => other,
                }
            },
        )
    }

    fn open_rows(&self, generation: u64, synced_index: u64) -> Result<OpenedRows> {
        if let Some(rows) = self.inner.lock().given_rows.clone() {
            return Ok(OpenedRows::Ready(rows));
        }
        let found = self.inner.lock().generations.get(&generation).and_then(|shared| shared.found_damaged());
        match found {
            Some(found) => {
                Ok(OpenedRows::Lost { reason: format!("generation {generation} was found damaged: {found}") })
            }
            None => self.open_damaged_rows(generation, synced_index),
        }
    }

    fn open_damaged_rows(&self, generation: u64, synced_index: u64) -> Result<OpenedRows> {
        let (shared, faults, spoiled) = {
            let inner = self.inner.lock();
            let shared = inner.generations.get(&generation).cloned();
            (shared, inner.faults.clone(), inner.spoiled.contains(&generation))
        };
        if spoiled {
            return Ok(OpenedRows::Lost { reason: format!("generation {generation} is damaged") });
        }
        let Some(shared) = shared else {
            return Ok(OpenedRows::Lost { reason: format!("generation {generation} is missing") });
        };
        let Some(next) = shared.next() else {
            return Ok(OpenedRows::Lost { reason: format!("generation {generation} was not filled to its end") });
        };
        if next.saturating_sub(1) < synced_index {
            return Ok(OpenedRows::Lost {
                reason: format!(
                    "generation {generation} stands at index {}, behind the synced index {synced_index}",
                    next.saturating_sub(1)
                ),
            });
        }
        Ok(OpenedRows::Ready(Arc::new(shared.handle_with(faults))))
    }

    fn create_rows(&self, generation: u64) -> Result<Arc<dyn Rows>> {
        let shared = Arc::new(MemRowsShared::default());
        let mut inner = self.inner.lock();
        let rows = shared.handle_with(inner.faults.clone());
        inner.generations.insert(generation, shared);
        inner.spoiled.remove(&generation);
        Ok(Arc::new(rows))
    }

    fn finish_rows(&self, generation: u64) -> Result<()> {
        let inner = self.inner.lock();
        match inner.generations.get(&generation) {
            Some(shared) => shared.handle_with(inner.faults.clone()).sync().map(drop),
            None => Err(Error::Missing(format!("row generation {generation} is missing"))),
        }
    }

    fn remove_rows(&self, generation: u64) -> Result<()> {
        let mut inner = self.inner.lock();
        inner.generations.remove(&generation);
        inner.spoiled.remove(&generation);
        Ok(())
    }

    fn list_generations(&self) -> Result<Vec<u64>> {
        Ok(self.inner.lock().generations.keys().copied().collect())
    }

    fn snapshot_create(&self, name: &str) -> Result<Box<dyn SnapshotFile>> {
        check_snapshot_name(name)?;
        Ok(Box::new(MemSnapshot { disk: self.clone(), name: name.to_owned(), bytes: Cursor::new(Vec::new()) }))
    }

    fn snapshot_open(&self, name: &str) -> Result<Box<dyn ReadSeekSend>> {
        match self.inner.lock().snapshots.get(name) {
            Some(bytes) => Ok(Box::new(Cursor::new(bytes.clone()))),
            None => Err(Error::Missing(format!("no snapshot is called {name:?}"))),
        }
    }

    fn snapshot_list(&self) -> Result<Vec<SnapshotInfo>> {
        let inner = self.inner.lock();
        Ok(inner
            .snapshots
            .iter()
            .map(|(name, bytes)| SnapshotInfo { name: name.clone(), bytes: bytes.len() as u64 })
            .collect())
    }

    fn snapshot_remove(&self, name: &str) -> Result<()> {
        self.inner.lock().snapshots.remove(name);
        Ok(())
    }

    fn free_bytes(&self) -> Option<u64> {
        self.inner.lock().free_bytes
    }

    fn usage(&self) -> DiskUsage {
        let inner = self.inner.lock();
        DiskUsage {
            log_bytes: inner.log.state.lock().files.values().map(|file| file.data.len() as u64).sum(),
            rows_bytes: inner.generations.values().map(|shared| shared.handle().stats().memtable_bytes).sum(),
            snapshot_bytes: inner.snapshots.values().map(|bytes| bytes.len() as u64).sum(),
        }
    }
}

struct MemSnapshot {
    disk: MemDisk,
    name: String,
    bytes: Cursor<Vec<u8>>,
}

impl Write for MemSnapshot {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.bytes.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Seek for MemSnapshot {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.bytes.seek(to)
    }
}

impl SnapshotFile for MemSnapshot {
    fn finish(self: Box<Self>) -> Result<()> {
        let bytes = self.bytes.into_inner().into();
        let mut inner = self.disk.inner.lock();
        inner
            .faults
            .grow()
            .and_then(|()| inner.faults.call(MemCall::Rename))
            .map_err(Error::io("finish a snapshot"))?;
        inner.snapshots.insert(self.name, bytes);
        Ok(())
    }
}

/// SplitMix64 generator, which determines what survives. Equal seeds give equal results.
struct SplitMix(u64);

impl SplitMix {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }
}
