//! The Raft log, the vote and the node's identity: everything that must never be lost.
//!
//! Entries are appended to [`segments`], and everything else is in redb's [`tables`]. Until an
//! upgrade to [`SEGMENTS_LEVEL`] is finished, entries go to redb too, where earlier releases read
//! them. They stay there until they are purged.
//!
//! The log is small, because its caller bounds it in bytes (see [`LogBounds::bytes`]). Opening it
//! can therefore read all of it, which finds gaps and flipped bits at the start and not during an
//! election.
//!
//! Every commit has a number, which is stored with it and then in a second file next to
//! the log. This makes a lost commit detectable, see [`witness`]. A log without commit numbers was
//! written by an earlier release; its next commit gets number 1.

mod record;
mod recovery;
mod segments;
mod tables;
mod witness;

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::File,
    ops::Range,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

use bytes::Bytes;
use parking_lot::{Mutex, RwLock};
use redb::{Database, Durability, ReadableDatabase, ReadableTable, StorageBackend};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::{
    disk_keys::DiskKeys,
    entry::ENTRY_BYTES_MAX,
    error::{Error, Result},
    file_backend::CountedFile,
};

pub(crate) use self::segments::{SegmentFile, SegmentFiles};
use self::{
    recovery::FoundSegments,
    segments::{SegmentIndex, SegmentList, TailSegment},
    tables::{
        COMMIT, ENTRIES, STATE, Writing, builder, checked_entry, copy_state, database_error, engine, look, state_of,
        storage_error,
    },
    witness::{Witness, Word},
};

/// Feature level from which a node may call [`LogStore::use_segments`].
pub const SEGMENTS_LEVEL: u32 = 9;

/// Size of the log's page cache, in bytes. It serves followers that lag; callers keep the newest
/// entries in memory themselves.
pub const LOG_CACHE_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Maximum size of a log entry, in bytes: an encoded [`crate::entry`] plus what the raft crate
/// adds.
pub const LOG_ENTRY_BYTES_MAX: usize = ENTRY_BYTES_MAX + 64 * 1024;

/// The node's identity and its current row generation. Committed before the node sends anything to
/// a peer.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Identity {
    /// Format of the data directory, see [`crate::open::FORMAT`].
    pub format: u32,
    pub cluster: String,
    /// Random id of the cluster's history. A restored cluster gets a new one.
    pub lineage: u128,
    pub node: u64,
    /// Number of times this directory was opened.
    pub incarnation: u64,
    /// Random number, new at every open. It distinguishes two copies of the same directory.
    pub nonce: u128,
    /// Current row generation.
    pub generation: u64,
    /// Highest applied index known to be durable in the current generation. The log is never purged
    /// beyond it.
    pub synced_index: u64,
}

/// The last purged position of the log.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PurgeMark {
    /// Last purged index.
    pub index: u64,
    /// Opaque data of the raft crate about this position.
    pub mark: Vec<u8>,
}

/// One change to the log file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum LogOp {
    /// Appends entries. The first must directly follow the last entry held, or the purge mark if
    /// there is none.
    Append { first: u64, entries: Vec<Bytes> },
    /// Removes this index and all later ones.
    TruncateFrom(u64),
    /// Removes all entries up to and including `index`, and stores the purge mark. `index` may lie
    /// beyond the last entry, after a snapshot was installed. A mark that is not above the current
    /// one changes nothing.
    PurgeTo {
        /// Last index to remove.
        index: u64,
        /// Opaque bytes for [`PurgeMark::mark`].
        mark: Vec<u8>,
    },
    /// Stores the vote, which is opaque here.
    Vote(Vec<u8>),
    /// Stores the node's identity.
    Identity(Identity),
    /// Stores which row generation is current, and the applied index that is durable in it.
    RowsSynced {
        generation: u64,
        /// Applied index that is durable in `generation`.
        index: u64,
    },
    /// Stores corrected member addresses, which are opaque here. Releases that do not know this row
    /// leave it unchanged.
    Addresses(Vec<u8>),
}

/// Range and size of the log.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LogBounds {
    /// Index of the first entry held; `None` if the log holds no entries.
    pub first: Option<u64>,
    /// Index of the last entry held.
    pub last: Option<u64>,
    /// The purge mark, if entries were ever purged.
    pub purged: Option<PurgeMark>,
    /// The last entry held.
    pub last_entry: Option<Bytes>,
    /// Total size of the entries held, in bytes.
    pub bytes: u64,
}

impl LogBounds {
    /// Index of the last entry held; if there is none, the last purged index.
    pub fn end(&self) -> Option<u64> {
        self.last.or(self.purged.as_ref().map(|purged| purged.index))
    }
}

/// The open log. All methods block. Only one thread should call `write`.
pub struct LogStore {
    /// Locked for writing only to replace its file.
    database: RwLock<Database>,
    keys: DiskKeys,
    files: Box<dyn SegmentFiles>,
    head: Mutex<LogHead>,
    /// Apart from `head`, so that a read does not wait for an fsync.
    index: RwLock<SegmentIndex>,
    uses_segments: AtomicBool,
    syncs: Arc<AtomicU64>,
    commits: AtomicU64,
}

/// State of the open log that is kept in memory.
#[derive(Debug, Default)]
struct LogHead {
    /// The purge mark, and the entries in redb.
    table: LogBounds,
    /// As last stored; `None` before the first segment.
    list: Option<SegmentList>,
    tail: Option<TailSegment>,
    /// Number of the last commit; 0 before the first commit and in a log of an earlier release.
    commit: u64,
    /// Records the number of every commit. `None` for a log in memory.
    witness: Option<Witness>,
    /// It is unknown which file of redb a restart would find, so nothing more may be written.
    is_closed: bool,
}

impl std::fmt::Debug for LogStore {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("LogStore").field("head", &*self.head.lock()).finish_non_exhaustive()
    }
}

impl LogStore {
    /// Opens the log, creates its tables if necessary, and reads all entries once. `backend` is
    /// called twice: the first result is only read, the second is used from then on and counts its
    /// fsyncs in `syncs`. `witness` is the path of the file that records the last commit, see
    /// [`witness`]. A log that lacks a recorded commit is refused before anything is changed.
    /// Damaged entries up to the index `spare` are skipped; unless it is 0, the caller must purge them at once.
    pub(crate) fn open<B: StorageBackend>(
        backend: impl Fn() -> Result<B>,
        files: Box<dyn SegmentFiles>,
        keys: DiskKeys,
        syncs: Arc<AtomicU64>,
        witness: Option<&Path>,
        spare: u64,
    ) -> Result<LogStore> {
        let word = witness.map_or(Ok(Word::Nothing), witness::read)?;
        let found = look(backend()?)?;
        let is_new = found.is_none();
        let mut head = found.unwrap_or_default();
        let list = head.list.clone().unwrap_or_default();
        let next_index = head.table.end().map(|end| end + 1);
        let mut segments = FoundSegments::read(&*files, &list, head.commit, next_index, spare)?;
        if let Word::Commit(seen) = word
            && spare > 0
        {
            segments.skip_last_commits(seen);
        }
        head.commit = segments.commit;
        word.check(head.commit, end_of(&head.table))?;

        segments.repeat_last_write(&*files)?;
        let database = builder().create_with_backend(backend()?).map_err(database_error)?;
        if is_new {
            // Creating the tables now means that reads never have to handle their absence.
            let transaction = database.begin_write().map_err(engine)?;
            transaction.open_table(ENTRIES).map_err(engine)?;
            transaction.open_table(STATE).map_err(engine)?;
            transaction.commit().map_err(engine)?;
        }
        let has_segments = head.list.is_some();
        head.witness = witness.map(|path| Witness::open(path, word, head.commit, &syncs)).transpose()?;
        // redb has synced its file, so no earlier list can return.
        remove_unlisted(&*files, files.list()?, &list)?;
        Ok(LogStore {
            database: RwLock::new(database),
            keys,
            files,
            head: Mutex::new(head),
            index: RwLock::new(segments.index),
            uses_segments: AtomicBool::new(has_segments),
            syncs,
            commits: AtomicU64::new(0),
        })
    }

    /// Appends all further entries to segments. The first of them makes this permanent.
    pub fn use_segments(&self) {
        self.uses_segments.store(true, Ordering::Relaxed);
    }

    /// Makes the next entry begin a new segment, and returns the number of the last one. It implies
    /// [`Self::use_segments`].
    pub fn end_segment(&self) -> u32 {
        let mut head = self.head.lock();
        self.use_segments();
        head.tail = None;
        head.list.as_ref().map_or(0, |list| list.newest)
    }

    /// Returns the last index that redb and the segments up to this one still hold.
    pub fn last_through(&self, segment: u32) -> Option<u64> {
        let head = self.head.lock();
        self.index.read().last_through(segment).or(head.table.last)
    }

    /// Moves redb's content into an empty file, which `publish` durably puts in the place of the old one.
    /// Both are equal then, so a crash may leave either.
    pub(crate) fn move_tables(&self, file: File, publish: &dyn Fn() -> Result<()>) -> Result<()> {
        let backend = CountedFile { file, syncs: self.syncs.clone() };
        let mut other = builder().create_with_backend(backend).map_err(database_error)?;

        let mut head = self.head.lock();
        if head.table.last.is_some() {
            return Err(Error::OutOfOrder("rewrite of a log file that still has entries".into()));
        }
        copy_state(&self.database.read(), &other)?;
        publish().inspect_err(|_| head.is_closed = true)?;
        std::mem::swap(&mut *self.database.write(), &mut other);
        Ok(())
    }

    /// Whether the witness file records a log that held something.
    pub(crate) fn is_witnessed(witness: &Path) -> Result<bool> {
        witness::read(witness).map(Word::knows_of_a_log)
    }

    /// Applies all operations in order, durably: the node's group commit. Without segments, it is
    /// atomic and has one fsync. With them, appends and other operations have separate fsyncs, so a
    /// crash or an error may leave only the first entries and operations.
    ///
    /// After any error but [`Error::OutOfOrder`] and [`Error::TooLarge`], the node must stop.
    pub fn write(&self, ops: Vec<LogOp>) -> Result<()> {
        if ops.is_empty() {
            return Ok(());
        }
        let mut head = self.head.lock();
        if head.is_closed {
            return Err(Error::Closed("the log"));
        }

        // Entries in redb would be plain.
        let uses_segments = self.uses_segments.load(Ordering::Relaxed) || self.keys.current_id().is_some();
        let is_for_segment = |op: &LogOp| uses_segments && matches!(op, LogOp::Append { .. });
        for run in ops.chunk_by(|one, next| is_for_segment(one) == is_for_segment(next)) {
            if is_for_segment(&run[0]) {
                self.append(&mut head, run)?;
            } else {
                self.commit(&mut head, run)?;
            }
            if let Some(witness) = &head.witness {
                witness.note(head.commit)?;
            }
        }
        self.commits.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }

    fn append(&self, head: &mut LogHead, ops: &[LogOp]) -> Result<()> {
        let mut last = self.index.read().range().next_back().or(head.table.end());
        let mut all = Vec::new();
        for op in ops {
            if let LogOp::Append { first, entries } = op {
                check_append(last, *first, entries)?;
                last = (*first..first + entries.len() as u64).next_back().or(last);
                all.extend(entries);
            }
        }
        let Some(first) = last.map(|last| last + 1 - all.len() as u64) else { return Ok(()) };

        if head.tail.as_ref().is_none_or(TailSegment::is_full) {
            let list = head.list.get_or_insert_default();
            list.newest += 1;
            head.tail = Some(TailSegment::create(&*self.files, list.newest)?);
            self.commit(head, &[])?;
        }
        let tail = head.tail.as_mut().expect("a commit that removes no entries keeps the tail");
        let records = tail.append(head.commit + 1, first, &all, &self.keys)?;
        head.commit += records.len() as u64;

        let mut index = self.index.write();
        (first..).zip(records).for_each(|(at, record)| index.push(at, record));
        Ok(())
    }

    /// Makes one commit of redb.
    fn commit(&self, head: &mut LogHead, ops: &[LogOp]) -> Result<()> {
        let kept = kept_by(ops);
        let tail = head.tail.as_ref().map(|tail| tail.end);
        let list = head.list.as_ref().map(|list| self.index.read().list(&kept, tail, list.newest));

        let database = self.database.read();
        let mut transaction = database.begin_write().map_err(engine)?;
        transaction.set_durability(Durability::Immediate).map_err(engine)?;
        let bounds = {
            let mut writing = Writing {
                entries: transaction.open_table(ENTRIES).map_err(engine)?,
                state: transaction.open_table(STATE).map_err(engine)?,
                bounds: head.table.clone(),
                has_segments: list.is_some(),
            };
            for op in ops {
                writing.apply(op.clone())?;
            }
            if let Some(list) = &list {
                writing.put_segments(list)?;
            }
            writing.put(COMMIT, &(head.commit + 1))?;
            writing.bounds
        };
        transaction.commit().map_err(engine)?;
        head.table = bounds;
        head.commit += 1;

        let Some(list) = list else { return Ok(()) };
        self.index.write().retain(&kept);
        head.tail.take_if(|_| list.tail.is_none());
        remove_unlisted(&*self.files, head.list.iter().flat_map(SegmentList::numbers), &list)?;
        head.list = Some(list);
        Ok(())
    }

    /// Returns the entries of an index range, in order. Stops before exceeding `bytes_max`, but
    /// always returns the first entry if there is one.
    pub fn read(&self, range: Range<u64>, bytes_max: usize) -> Result<Vec<(u64, Bytes)>> {
        let mut entries = Vec::new();
        if range.is_empty() {
            return Ok(entries);
        }
        // The lock gives one state of redb and the segments, and keeps a purge from removing files.
        let index = self.index.read();
        let database = self.database.read();
        let transaction = database.begin_read().map_err(engine)?;
        let records = index.within(&range, bytes_max);
        let mut files = BTreeMap::new();
        for segment in records.iter().map(|(_, record)| record.place.segment).collect::<BTreeSet<_>>() {
            files.insert(segment, self.files.open(segment)?);
        }
        drop(index);

        let table = transaction.open_table(ENTRIES).map_err(engine)?;
        let mut bytes = 0;
        for row in table.range(range).map_err(storage_error)? {
            let (index, stored) = row.map_err(storage_error)?;
            let entry = checked_entry(index.value(), stored.value())?;
            if !entries.is_empty() && bytes + entry.len() > bytes_max {
                return Ok(entries);
            }
            bytes += entry.len();
            entries.push((index.value(), Bytes::copy_from_slice(entry)));
        }

        for (index, record) in records {
            bytes += record.entry_bytes as usize;
            // A truncation is visible in redb a moment earlier.
            if entries.last().is_some_and(|(last, _)| last + 1 != index || bytes > bytes_max) {
                break;
            }
            entries.push((index, record.read(&files[&record.place.segment], index, &self.keys)?));
        }
        Ok(entries)
    }

    /// Returns the index up to which the oldest entries have `bytes_max`, or `upto` if that is
    /// lower.
    ///
    /// redb reads every entry that it removes. After this call, the purge finds them in memory.
    pub fn prepare_purge(&self, upto: u64, bytes_max: usize) -> Result<u64> {
        let has_entries_in_redb = self.head.lock().table.last.is_some();
        if has_entries_in_redb {
            return Ok(self.read(0..upto + 1, bytes_max)?.last().map_or(upto, |(index, _)| *index));
        }
        Ok(self.index.read().within(&(0..upto + 1), bytes_max).last().map_or(upto, |(index, _)| *index))
    }

    /// Returns the range and size of the log.
    pub fn bounds(&self) -> Result<LogBounds> {
        let head = self.head.lock();
        let mut bounds = head.table.clone();
        let held = self.index.read().range();
        if let Some(last) = held.clone().next_back() {
            bounds.first.get_or_insert(held.start);
            bounds.last = Some(last);
            bounds.last_entry = self.read(last..held.end, 0)?.pop().map(|(_, entry)| entry);
            bounds.bytes += self.index.read().entry_bytes;
        }
        Ok(bounds)
    }

    /// Returns [`LogBounds::bytes`] without reading an entry.
    pub fn bytes(&self) -> u64 {
        self.head.lock().table.bytes + self.index.read().entry_bytes
    }

    /// Returns the vote as last written.
    pub fn vote(&self) -> Result<Option<Vec<u8>>> {
        self.state("vote")
    }

    /// Returns the corrected member addresses as last written.
    pub fn addresses(&self) -> Result<Option<Vec<u8>>> {
        self.state("addresses")
    }

    /// Returns the node's identity; `None` if the log was never used.
    pub fn identity(&self) -> Result<Option<Identity>> {
        self.state("identity")
    }

    /// Number of fsyncs since the log was opened.
    pub fn fsyncs(&self) -> u64 {
        self.syncs.load(Ordering::Relaxed)
    }

    /// Number of group commits since the log was opened.
    pub fn commits(&self) -> u64 {
        self.commits.load(Ordering::Relaxed)
    }

    fn state<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>> {
        let database = self.database.read();
        let transaction = database.begin_read().map_err(engine)?;
        state_of(&transaction.open_table(STATE).map_err(engine)?, name)
    }
}

/// [`LogBounds::end`] plus one; 0 for a log that never held an entry.
fn end_of(bounds: &LogBounds) -> u64 {
    bounds.end().map_or(0, |end| end + 1)
}

fn check_append(end: Option<u64>, first: u64, entries: &[Bytes]) -> Result<()> {
    if let Some(end) = end.filter(|end| first != end + 1) {
        return Err(Error::OutOfOrder(format!("append at index {first} to a log that ends at {end}")));
    }
    if let Some(entry) = entries.iter().find(|entry| entry.len() > LOG_ENTRY_BYTES_MAX) {
        return Err(Error::TooLarge {
            what: "log entry",
            bytes: entry.len() as u64,
            bytes_max: LOG_ENTRY_BYTES_MAX as u64,
        });
    }
    Ok(())
}

/// Returns the indexes that none of the operations removes.
fn kept_by(ops: &[LogOp]) -> Range<u64> {
    ops.iter().fold(0..u64::MAX, |kept, op| match op {
        LogOp::TruncateFrom(index) => kept.start..kept.end.min(*index),
        LogOp::PurgeTo { index, .. } => kept.start.max(index + 1)..kept.end,
        _ => kept,
    })
}

fn remove_unlisted(files: &dyn SegmentFiles, numbers: impl IntoIterator<Item = u32>, list: &SegmentList) -> Result<()> {
    let listed = list.numbers().collect();
    BTreeSet::from_iter(numbers).difference(&listed).try_for_each(|number| files.remove(*number))
}
