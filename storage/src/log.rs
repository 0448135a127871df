//! The Raft log, the vote and the node's identity: everything that must never be lost, in one redb
//! file.
//!
//! One call of [`LogStore::write`] is one redb commit and one fsync: it is the node's group commit.
//! redb provides atomic commits and checksummed pages. Every entry also has its own checksum over
//! its index and bytes, because redb verifies page checksums only during a repair or on request.
//!
//! The log is small, because its caller bounds it in bytes (see [`LogBounds::bytes`]). Opening it
//! can therefore read all of it, which finds gaps and flipped bits at the start and not during an
//! election.
//!
//! redb's quick repair stays off: it would need two fsyncs per commit.
//!
//! Every commit has a number, which is stored in the state table and then in a second file next to
//! the log. This makes a lost commit detectable, see [`witness`]. A log without commit numbers was
//! written by an earlier release; its next commit gets number 1.

mod witness;

use std::{
    ops::Range,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use bytes::Bytes;
use parking_lot::Mutex;
use redb::{
    Builder, Database, DatabaseError, Durability, ReadableDatabase, ReadableTable, StorageBackend, StorageError,
    TableDefinition,
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::{
    codec,
    entry::ENTRY_BYTES_MAX,
    error::{Error, Result},
    file_backend::CopyOnWrite,
};

use self::witness::{Witness, Word};

/// `index` → `crc32c over index (u64 LE) and bytes, u32 LE ‖ bytes`.
const ENTRIES: TableDefinition<u64, &[u8]> = TableDefinition::new("entries");
/// `name` → codec frame, version 1: `identity` ([`Identity`]), `vote` (bytes), `purge`
/// ([`PurgeMark`]), `commit` (u64, number of the last commit), `addresses` (bytes).
const STATE: TableDefinition<&str, &[u8]> = TableDefinition::new("state");

/// Row of the state table that holds the number of the last commit.
const COMMIT: &str = "commit";

const STATE_VERSION: u8 = 1;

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

/// Range and size of the log. Kept in memory, so reading it is cheap.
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
    database: Database,
    head: Mutex<LogHead>,
    syncs: Arc<AtomicU64>,
    commits: AtomicU64,
}

/// State of the open log that is kept in memory.
#[derive(Debug, Default)]
struct LogHead {
    bounds: LogBounds,
    /// Number of the last commit; 0 before the first commit and in a log of an earlier release.
    commit: u64,
    /// Records the number of every commit. `None` for a log in memory.
    witness: Option<Witness>,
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
    pub(crate) fn open<B: StorageBackend>(
        backend: impl Fn() -> Result<B>,
        syncs: Arc<AtomicU64>,
        witness: Option<&Path>,
    ) -> Result<LogStore> {
        let word = witness.map_or(Ok(Word::Nothing), witness::read)?;
        let found = look(backend()?)?;
        let is_new = found.is_none();
        let mut head = found.unwrap_or_default();
        word.check(head.commit, end_of(&head.bounds))?;
        let database = builder().create_with_backend(backend()?).map_err(database_error)?;
        if is_new {
            // Creating the tables now means that reads never have to handle their absence.
            let transaction = database.begin_write().map_err(engine)?;
            transaction.open_table(ENTRIES).map_err(engine)?;
            transaction.open_table(STATE).map_err(engine)?;
            transaction.commit().map_err(engine)?;
        }
        head.witness = witness.map(|path| Witness::open(path, word, head.commit, &syncs)).transpose()?;
        Ok(LogStore { database, head: Mutex::new(head), syncs, commits: AtomicU64::new(0) })
    }

    /// Whether the witness file records a log that held something.
    pub(crate) fn is_witnessed(witness: &Path) -> Result<bool> {
        witness::read(witness).map(Word::knows_of_a_log)
    }

    /// Applies all operations in order, atomically and durably, with one commit and one fsync.
    /// [`Error::OutOfOrder`] and [`Error::TooLarge`] leave the log unchanged. After any other error
    /// the node must stop.
    pub fn write(&self, ops: Vec<LogOp>) -> Result<()> {
        if ops.is_empty() {
            return Ok(());
        }
        let mut head = self.head.lock();
        let mut transaction = self.database.begin_write().map_err(engine)?;
        transaction.set_durability(Durability::Immediate).map_err(engine)?;
        let bounds = {
            let mut writing = Writing {
                entries: transaction.open_table(ENTRIES).map_err(engine)?,
                state: transaction.open_table(STATE).map_err(engine)?,
                bounds: head.bounds.clone(),
            };
            for op in ops {
                writing.apply(op)?;
            }
            writing.put(COMMIT, &(head.commit + 1))?;
            writing.bounds
        };
        transaction.commit().map_err(engine)?;
        head.bounds = bounds;
        head.commit += 1;
        if let Some(witness) = &head.witness {
            witness.note(head.commit)?;
        }
        self.commits.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }

    /// Returns the entries of an index range, in order. Stops before exceeding `bytes_max`, but
    /// always returns the first entry if there is one.
    pub fn read(&self, range: Range<u64>, bytes_max: usize) -> Result<Vec<(u64, Bytes)>> {
        let mut entries = Vec::new();
        if range.is_empty() {
            return Ok(entries);
        }
        let transaction = self.database.begin_read().map_err(engine)?;
        let table = transaction.open_table(ENTRIES).map_err(engine)?;
        let mut bytes = 0;
        for row in table.range(range).map_err(storage_error)? {
            let (index, stored) = row.map_err(storage_error)?;
            let entry = checked_entry(index.value(), stored.value())?;
            if !entries.is_empty() && bytes + entry.len() > bytes_max {
                break;
            }
            bytes += entry.len();
            entries.push((index.value(), Bytes::copy_from_slice(entry)));
        }
        Ok(entries)
    }

    /// Returns the range and size of the log.
    pub fn bounds(&self) -> Result<LogBounds> {
        Ok(self.head.lock().bounds.clone())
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
        let transaction = self.database.begin_read().map_err(engine)?;
        state_of(&transaction.open_table(STATE).map_err(engine)?, name)
    }
}

/// [`LogBounds::end`] plus one; 0 for a log that never held an entry.
fn end_of(bounds: &LogBounds) -> u64 {
    bounds.end().map_or(0, |end| end + 1)
}

/// A write transaction in progress, with the bounds that the log will have after it.
struct Writing<'t> {
    entries: redb::Table<'t, u64, &'static [u8]>,
    state: redb::Table<'t, &'static str, &'static [u8]>,
    bounds: LogBounds,
}

impl Writing<'_> {
    fn apply(&mut self, op: LogOp) -> Result<()> {
        match op {
            LogOp::Append { first, entries } => self.append(first, entries),
            LogOp::TruncateFrom(index) => self.remove(index..=u64::MAX),
            LogOp::PurgeTo { index, mark } => self.purge(PurgeMark { index, mark }),
            LogOp::Vote(vote) => self.put("vote", &vote),
            LogOp::Identity(identity) => self.put("identity", &identity),
            LogOp::Addresses(addresses) => self.put("addresses", &addresses),
            LogOp::RowsSynced { generation, index } => {
                let mut identity = self.identity()?;
                identity.generation = generation;
                identity.synced_index = index;
                self.put("identity", &identity)
            }
        }
    }

    fn identity(&self) -> Result<Identity> {
        match self.state.get("identity").map_err(storage_error)? {
            Some(stored) => codec::unframe(STATE_VERSION, stored.value()),
            None => Err(Error::OutOfOrder("rows synced before the log has an identity".into())),
        }
    }

    fn append(&mut self, first: u64, entries: Vec<Bytes>) -> Result<()> {
        if let Some(end) = self.bounds.end()
            && first != end + 1
        {
            return Err(Error::OutOfOrder(format!("append at index {first} to a log that ends at {end}")));
        }
        let mut index = first;
        for entry in &entries {
            if entry.len() > LOG_ENTRY_BYTES_MAX {
                return Err(Error::TooLarge {
                    what: "log entry",
                    bytes: entry.len() as u64,
                    bytes_max: LOG_ENTRY_BYTES_MAX as u64,
                });
            }
            let mut stored = self.entries.insert_reserve(index, 4 + entry.len()).map_err(storage_error)?;
            let stored = stored.as_mut();
            stored[..4].copy_from_slice(&entry_sum(index, entry).to_le_bytes());
            stored[4..].copy_from_slice(entry);
            self.bounds.bytes += entry.len() as u64;
            index += 1;
        }
        if let Some(last) = entries.last() {
            self.bounds.first.get_or_insert(first);
            self.bounds.last = Some(index - 1);
            // Copied, because the caller's buffer may be a slice of a much larger one.
            self.bounds.last_entry = Some(Bytes::copy_from_slice(last));
        }
        Ok(())
    }

    fn purge(&mut self, mark: PurgeMark) -> Result<()> {
        if self.bounds.purged.as_ref().is_some_and(|purged| purged.index >= mark.index) {
            return Ok(());
        }
        self.remove(0..=mark.index)?;
        self.put("purge", &mark)?;
        self.bounds.purged = Some(mark);
        Ok(())
    }

    fn remove(&mut self, range: std::ops::RangeInclusive<u64>) -> Result<()> {
        let mut bytes = 0;
        self.entries
            .retain_in(range, |_, stored| {
                bytes += stored.len().saturating_sub(4) as u64;
                false
            })
            .map_err(storage_error)?;
        self.bounds.bytes -= bytes;
        let first = self.entries.first().map_err(storage_error)?;
        self.bounds.first = first.map(|(index, _)| index.value());
        let last = self.entries.last().map_err(storage_error)?;
        (self.bounds.last, self.bounds.last_entry) = match last {
            None => (None, None),
            Some((index, stored)) => {
                let index = index.value();
                if self.bounds.last == Some(index) {
                    (Some(index), self.bounds.last_entry.take())
                } else {
                    let entry = checked_entry(index, stored.value())?;
                    (Some(index), Some(Bytes::copy_from_slice(entry)))
                }
            }
        };
        Ok(())
    }

    fn put<T: Serialize>(&mut self, name: &'static str, value: &T) -> Result<()> {
        self.state.insert(name, codec::frame(STATE_VERSION, value).as_slice()).map_err(storage_error)?;
        Ok(())
    }
}

fn builder() -> Builder {
    let mut builder = Database::builder();
    builder.set_cache_size(LOG_CACHE_BYTES_MAX);
    builder
}

/// Reads the whole log without changing it; `None` if nothing was ever written.
///
/// redb verifies its pages only on request or after a crash, and may panic on damaged pages that it
/// did not verify. After a crash it falls back to the previous commit if the last one is damaged.
/// That is correct, because the damaged commit was never acknowledged. A log that was closed
/// cleanly has no such fallback: its last commit was written in two phases.
fn look(backend: impl StorageBackend) -> Result<Option<LogHead>> {
    let overlay = CopyOnWrite::new(backend).map_err(Error::io("log file"))?;
    if overlay.len().map_err(Error::io("log file"))? == 0 {
        return Ok(None);
    }
    let database = builder().set_check_integrity_on_open(true).create_with_backend(overlay).map_err(database_error)?;
    let transaction = database.begin_read().map_err(engine)?;
    let is_new = transaction.list_tables().map_err(storage_error)?.next().is_none();
    drop(transaction);
    if is_new { Ok(None) } else { read_all(&database).map(Some) }
}

/// Reads every entry once, checks the checksums, rejects gaps, and adds up the sizes.
fn read_all(database: &Database) -> Result<LogHead> {
    let transaction = database.begin_read().map_err(engine)?;
    let state = transaction.open_table(STATE).map_err(engine)?;
    let purged: Option<PurgeMark> = state_of(&state, "purge")?;
    let commit = state_of(&state, COMMIT)?.unwrap_or_default();
    let table = transaction.open_table(ENTRIES).map_err(engine)?;
    let mut bounds = LogBounds { purged, ..LogBounds::default() };
    let mut expected = bounds.purged.as_ref().map(|purged| purged.index + 1);
    let mut last_entry = None;
    for row in table.iter().map_err(storage_error)? {
        let (index, stored) = row.map_err(storage_error)?;
        let index = index.value();
        if expected.is_some_and(|expected| expected != index) {
            return Err(Error::corrupt(format!(
                "log entry {} is missing: the next one held is {index}",
                expected.unwrap_or_default()
            )));
        }
        bounds.bytes += checked_entry(index, stored.value())?.len() as u64;
        bounds.first.get_or_insert(index);
        bounds.last = Some(index);
        last_entry = Some(stored);
        expected = Some(index + 1);
    }
    bounds.last_entry = last_entry.map(|stored| Bytes::copy_from_slice(&stored.value()[4..]));
    Ok(LogHead { bounds, commit, witness: None })
}

fn state_of<T: DeserializeOwned>(
    state: &impl ReadableTable<&'static str, &'static [u8]>,
    name: &str,
) -> Result<Option<T>> {
    let stored = state.get(name).map_err(storage_error)?;
    stored.map(|stored| codec::unframe(STATE_VERSION, stored.value())).transpose()
}

fn entry_sum(index: u64, entry: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c(&index.to_le_bytes()), entry)
}

fn checked_entry(index: u64, stored: &[u8]) -> Result<&[u8]> {
    let Some((sum, entry)) = stored.split_first_chunk::<4>() else {
        return Err(Error::corrupt(format!("log entry {index} has {} bytes", stored.len())));
    };
    if u32::from_le_bytes(*sum) != entry_sum(index, entry) {
        return Err(Error::corrupt(format!("log entry {index} of {} bytes: checksum does not match", entry.len())));
    }
    Ok(entry)
}

fn engine(error: impl Into<redb::Error>) -> Error {
    match error.into() {
        redb::Error::Corrupted(what) => Error::corrupt(format!("log: {what}")),
        redb::Error::Io(source) => Error::Io { what: "log file".into(), source },
        redb::Error::DatabaseAlreadyOpen => Error::Locked { what: "the log".into() },
        other => Error::Engine { engine: "redb", what: other.to_string() },
    }
}

fn storage_error(error: StorageError) -> Error {
    engine(error)
}

fn database_error(error: DatabaseError) -> Error {
    match error {
        DatabaseError::UpgradeRequired(found) => {
            Error::TooOld { what: "the log file", found: u32::from(found), oldest: u32::from(found) + 1 }
        }
        other => match engine(other) {
            // Returned by redb for a file of another format, and for a truncated one.
            Error::Io { what, source }
                if matches!(source.kind(), std::io::ErrorKind::InvalidData | std::io::ErrorKind::UnexpectedEof) =>
            {
                Error::corrupt(format!("{what}: {source}"))
            }
            other => other,
        },
    }
}
