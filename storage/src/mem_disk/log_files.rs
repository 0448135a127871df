//! The files of a log in memory, which record their unsynced writes so that a crash can undo them.

use std::{
    collections::BTreeMap,
    io,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use parking_lot::{MappedMutexGuard, Mutex, MutexGuard};

use super::SplitMix;
use crate::{
    error::{Error, Result},
    log::{SegmentFile, SegmentFiles},
    mem_faults::{Faults, Spoil},
};

/// Number of redb's file. All others are segments.
pub(super) const REDB: u32 = 0;
/// Maximum number of removed segments that can still be read.
const REMOVED_MAX: usize = 4;
/// Maximum number of log writes that a crash can undo. Older ones count as synced.
const UNSYNCED_WRITES_MAX: usize = 100_000;
/// Size of the unit that a disk writes atomically, in bytes.
const SECTOR_BYTES: usize = 512;

#[derive(Debug, Default)]
pub(super) struct MemLog {
    pub(super) state: Mutex<MemLogState>,
}

#[derive(Debug, Default, Clone)]
pub(super) struct MemLogState {
    pub(super) epoch: u64,
    pub(super) open: bool,
    pub(super) files: BTreeMap<u32, MemFile>,
    /// The segments that were removed last, which a reader may still have open.
    removed: BTreeMap<u32, MemFile>,
    /// Number of writes until the power fails; `None` if it does not.
    pub(super) writes_left: Option<u64>,
}

#[derive(Debug, Default, Clone)]
pub(super) struct MemFile {
    pub(super) data: Vec<u8>,
    unsynced: Vec<Unsynced>,
}

impl MemLogState {
    /// Subtracts from `writes_left`. Fails if the power has failed.
    fn spend(&mut self, writes: u64) -> io::Result<()> {
        match &mut self.writes_left {
            None => Ok(()),
            Some(left) if *left >= writes.max(1) => {
                *left -= writes;
                Ok(())
            }
            Some(_) => Err(io::Error::other("the disk in memory has lost power")),
        }
    }
}

/// A write that a crash may undo.
#[derive(Debug, Clone)]
enum Unsynced {
    Write { offset: usize, old: Vec<u8>, new: Vec<u8> },
    Length { old: Vec<u8>, old_bytes: usize, new_bytes: usize },
}

impl Unsynced {
    fn undo(&self, data: &mut Vec<u8>) {
        match self {
            Unsynced::Write { offset, old, .. } => {
                data[*offset..offset + old.len()].copy_from_slice(old);
            }
            Unsynced::Length { old, old_bytes, new_bytes } => {
                data.truncate(*old_bytes.min(new_bytes));
                data.extend_from_slice(old);
                data.resize(*old_bytes, 0);
            }
        }
    }

    fn redo(&self, data: &mut Vec<u8>) {
        match self {
            Unsynced::Write { offset, new, .. } => {
                let end = offset + new.len();
                if data.len() < end {
                    data.resize(end, 0);
                }
                data[*offset..end].copy_from_slice(new);
            }
            Unsynced::Length { new_bytes, .. } => data.resize(*new_bytes, 0),
        }
    }

    /// Writes only some sectors of a write.
    fn tear(&self, data: &mut Vec<u8>, random: &mut SplitMix) {
        let Unsynced::Write { offset, new, .. } = self else { return };
        for (number, part) in new.chunks(SECTOR_BYTES).enumerate() {
            if random.next().is_multiple_of(2) {
                let at = offset + number * SECTOR_BYTES;
                Unsynced::Write { offset: at, old: Vec::new(), new: part.to_vec() }.redo(data);
            }
        }
    }
}

impl MemFile {
    fn crash(&mut self, random: &mut SplitMix) {
        let unsynced = std::mem::take(&mut self.unsynced);
        for write in unsynced.iter().rev() {
            write.undo(&mut self.data);
        }
        for write in &unsynced {
            // Changes of the length always survive, because file systems keep metadata in order,
            // and later writes need them.
            match random.next() % 8 {
                _ if matches!(write, Unsynced::Length { .. }) => write.redo(&mut self.data),
                0..4 => write.redo(&mut self.data),
                4 => write.tear(&mut self.data, random),
                _ => {}
            }
        }
    }
}

impl MemLog {
    pub(super) fn crash(&self, random: &mut SplitMix) {
        self.kill();
        self.state.lock().files.values_mut().for_each(|file| file.crash(random));
    }

    /// Damages one file, which the position selects. Returns whether the data has changed.
    pub(super) fn spoil(&self, spoil: Spoil) -> bool {
        let (Spoil::FlipBit { at, .. } | Spoil::ZeroSector { at } | Spoil::Truncate { at }) = spoil;
        let files = &mut self.state.lock().files;
        let nth = at as usize % files.len().max(1);
        files.iter_mut().nth(nth).is_some_and(|(number, file)| {
            file.unsynced.clear();
            let used_bytes = match *number {
                REDB => file.data.len(),
                _ => file.data.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1),
            };
            spoil.apply(&mut file.data, used_bytes)
        })
    }

    pub(super) fn kill(&self) {
        let mut state = self.state.lock();
        state.epoch += 1;
        state.open = false;
        state.writes_left = None;
    }

    pub(super) fn fork(&self) -> MemLog {
        let mut state = self.state.lock().clone();
        state.open = false;
        state.writes_left = None;
        MemLog { state: Mutex::new(state) }
    }
}

/// One file, for the process of one epoch.
#[derive(Clone)]
pub(super) struct MemBackend {
    pub(super) number: u32,
    pub(super) log: Arc<MemLog>,
    pub(super) epoch: u64,
    pub(super) syncs: Arc<AtomicU64>,
    pub(super) faults: Arc<Faults>,
}

impl MemBackend {
    fn state(&self) -> io::Result<MutexGuard<'_, MemLogState>> {
        let state = self.log.state.lock();
        if state.epoch != self.epoch {
            return Err(io::Error::other("the disk in memory has crashed"));
        }
        Ok(state)
    }

    fn file(&self) -> io::Result<MappedMutexGuard<'_, MemFile>> {
        MutexGuard::try_map(self.state()?, |state| {
            state.files.get_mut(&self.number).or(state.removed.get_mut(&self.number))
        })
        .map_err(|_| io::ErrorKind::NotFound.into())
    }

    fn change_files(&self, change: impl FnOnce(&mut MemLogState)) -> Result<()> {
        let changed = self.state().and_then(|mut state| state.spend(1).map(|()| change(&mut state)));
        changed.map_err(Error::io("log segment"))
    }
}

impl SegmentFiles for MemBackend {
    fn create(&self, number: u32) -> Result<SegmentFile> {
        self.change_files(|state| _ = state.files.insert(number, MemFile::default()))?;
        self.open(number)
    }

    fn open(&self, number: u32) -> Result<SegmentFile> {
        Ok(Box::new(MemBackend { number, ..self.clone() }))
    }

    fn remove(&self, number: u32) -> Result<()> {
        self.change_files(|state| {
            if state.removed.len() == REMOVED_MAX {
                state.removed.pop_first();
            }
            state.removed.extend(state.files.remove_entry(&number));
        })
    }

    fn list(&self) -> Result<Vec<u32>> {
        let state = self.state().map_err(Error::io("log segments"))?;
        Ok(state.files.keys().copied().filter(|number| *number != REDB).collect())
    }
}

impl std::fmt::Debug for MemBackend {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("MemBackend").field("epoch", &self.epoch).finish_non_exhaustive()
    }
}

fn beyond_end(offset: u64, bytes: usize) -> io::Error {
    io::Error::new(io::ErrorKind::UnexpectedEof, format!("{bytes} bytes at offset {offset} are beyond the end"))
}

impl redb::StorageBackend for MemBackend {
    fn len(&self) -> Result<u64, redb::BackendError> {
        Ok(self.file()?.data.len() as u64)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), redb::BackendError> {
        let state = self.file()?;
        let from = offset as usize;
        let bytes = state.data.get(from..from + out.len()).ok_or_else(|| beyond_end(offset, out.len()))?;
        out.copy_from_slice(bytes);
        Ok(())
    }

    fn set_len(&self, len: u64) -> Result<(), redb::BackendError> {
        self.state()?.spend(1)?;
        let mut state = self.file()?;
        if len > state.data.len() as u64 {
            self.faults.grow()?;
        }
        let old_bytes = state.data.len();
        let new_bytes = len as usize;
        let old = state.data.get(new_bytes..).unwrap_or_default().to_vec();
        state.data.resize(new_bytes, 0);
        state.unsynced.push(Unsynced::Length { old, old_bytes, new_bytes });
        Ok(())
    }

    fn sync_data(&self) -> Result<(), redb::BackendError> {
        self.syncs.fetch_add(1, Ordering::Relaxed);
        self.state()?.spend(0)?;
        let mut state = self.file()?;
        self.faults.log_sync()?;
        state.unsynced.clear();
        Ok(())
    }

    fn write(&self, offset: u64, bytes: &[u8]) -> Result<(), redb::BackendError> {
        self.state()?.spend(1)?;
        let mut state = self.file()?;
        self.faults.log_write()?;
        let from = offset as usize;
        let place = state.data.get_mut(from..from + bytes.len()).ok_or_else(|| beyond_end(offset, bytes.len()))?;
        let old = place.to_vec();
        place.copy_from_slice(bytes);
        if state.unsynced.len() >= UNSYNCED_WRITES_MAX {
            state.unsynced.remove(0);
        }
        state.unsynced.push(Unsynced::Write { offset: from, old, new: bytes.to_vec() });
        Ok(())
    }

    fn close(&self) -> Result<(), redb::BackendError> {
        if let Ok(mut state) = self.state() {
            state.open = false;
        }
        Ok(())
    }
}
