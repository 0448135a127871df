//! The two tables in redb: the state of the log, and the entries from before it had segments.
//!
//! redb provides atomic commits and checksummed pages. Every entry also has its own checksum over
//! its index and bytes, because redb verifies page checksums only during a repair or on request.
//!
//! redb's quick repair stays off: it would need two fsyncs per commit.

use bytes::Bytes;
use redb::{
    Builder, Database, DatabaseError, ReadableDatabase, ReadableTable, StorageBackend, StorageError, TableDefinition,
};
use serde::{Serialize, de::DeserializeOwned};

use super::{Identity, LOG_CACHE_BYTES_MAX, LogBounds, LogHead, LogOp, PurgeMark, check_append, segments::SegmentList};
use crate::{
    codec,
    error::{Error, Result},
    file_backend::CopyOnWrite,
};

/// `index` → `crc32c over index (u64 LE) and bytes, u32 LE ‖ bytes`.
pub(super) const ENTRIES: TableDefinition<u64, &[u8]> = TableDefinition::new("entries");
/// `name` → codec frame: `identity` ([`Identity`]), `vote` (bytes), `purge`
/// ([`PurgeMark`]), `commit` (u64, number of the last commit), `addresses` (bytes), `segments`
/// ([`SegmentList`]).
pub(super) const STATE: TableDefinition<&str, &[u8]> = TableDefinition::new("state");

/// Row of the state table that holds the number of the last commit.
pub(super) const COMMIT: &str = "commit";

const STATE_VERSION: u8 = 1;
/// The rows have the same content. Earlier releases, which would miss the entries in segments,
/// refuse this version before they change a file.
const STATE_VERSION_WITH_SEGMENTS: u8 = 2;

/// A write transaction in progress, with the bounds that the log will have after it.
pub(super) struct Writing<'t> {
    pub(super) entries: redb::Table<'t, u64, &'static [u8]>,
    pub(super) state: redb::Table<'t, &'static str, &'static [u8]>,
    pub(super) bounds: LogBounds,
    pub(super) has_segments: bool,
}

impl Writing<'_> {
    pub(super) fn apply(&mut self, op: LogOp) -> Result<()> {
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

    pub(super) fn put_segments(&mut self, list: &SegmentList) -> Result<()> {
        // The first release reads no number of a commit, so the identity gets the new version too.
        if let Some(identity) = state_of::<Identity>(&self.state, "identity")? {
            self.put("identity", &identity)?;
        }
        self.put("segments", list)
    }

    fn identity(&self) -> Result<Identity> {
        state_of(&self.state, "identity")?
            .ok_or_else(|| Error::OutOfOrder("rows synced before the log has an identity".into()))
    }

    fn append(&mut self, first: u64, entries: Vec<Bytes>) -> Result<()> {
        check_append(self.bounds.end(), first, &entries)?;
        let mut index = first;
        for entry in &entries {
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

    pub(super) fn put<T: Serialize>(&mut self, name: &'static str, value: &T) -> Result<()> {
        let version = if self.has_segments { STATE_VERSION_WITH_SEGMENTS } else { STATE_VERSION };
        self.state.insert(name, codec::frame(version, value).as_slice()).map_err(storage_error)?;
        Ok(())
    }
}

pub(super) fn builder() -> Builder {
    let mut builder = Database::builder();
    builder.set_cache_size(LOG_CACHE_BYTES_MAX);
    builder
}

/// Fills a new database with the state of one that has no entries, durably.
pub(super) fn copy_state(from: &Database, to: &Database) -> Result<()> {
    let reading = from.begin_read().map_err(engine)?;
    let old = reading.open_table(STATE).map_err(engine)?;
    let mut writing = to.begin_write().map_err(engine)?;
    // A repair must not fall back to the empty database.
    writing.set_two_phase_commit(true);
    writing.open_table(ENTRIES).map_err(engine)?;

    let mut new = writing.open_table(STATE).map_err(engine)?;
    for row in old.iter().map_err(storage_error)? {
        let (name, value) = row.map_err(storage_error)?;
        new.insert(name.value(), value.value()).map_err(storage_error)?;
    }
    drop(new);
    writing.commit().map_err(engine)
}

/// Reads the whole log without changing it; `None` if nothing was ever written.
///
/// redb verifies its pages only on request or after a crash, and may panic on damaged pages that it
/// did not verify. After a crash it falls back to the previous commit if the last one is damaged.
/// That is correct, because the damaged commit was never acknowledged. A log that was closed
/// cleanly has no such fallback: its last commit was written in two phases.
pub(super) fn look(backend: impl StorageBackend) -> Result<Option<LogHead>> {
    let overlay = CopyOnWrite::new(backend).map_err(Error::io("log file"))?;
    if overlay.len().map_err(std::io::Error::from).map_err(Error::io("log file"))? == 0 {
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
    Ok(LogHead { table: bounds, commit, list: state_of(&state, "segments")?, ..LogHead::default() })
}

pub(super) fn state_of<T: DeserializeOwned>(
    state: &impl ReadableTable<&'static str, &'static [u8]>,
    name: &str,
) -> Result<Option<T>> {
    let stored = state.get(name).map_err(storage_error)?;
    let versions = STATE_VERSION..=STATE_VERSION_WITH_SEGMENTS;
    stored.map(|stored| codec::decode(codec::payload(versions, stored.value())?.1)).transpose()
}

fn entry_sum(index: u64, entry: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c(&index.to_le_bytes()), entry)
}

pub(super) fn checked_entry(index: u64, stored: &[u8]) -> Result<&[u8]> {
    let Some((sum, entry)) = stored.split_first_chunk::<4>() else {
        return Err(Error::corrupt(format!("log entry {index} has {} bytes", stored.len())));
    };
    if u32::from_le_bytes(*sum) != entry_sum(index, entry) {
        return Err(Error::corrupt(format!("log entry {index} of {} bytes: checksum does not match", entry.len())));
    }
    Ok(entry)
}

pub(super) fn engine(error: impl Into<redb::Error>) -> Error {
    match error.into() {
        redb::Error::Corrupted(what) => Error::corrupt(format!("log: {what}")),
        redb::Error::Io(source) => Error::Io { what: "log file".into(), source },
        redb::Error::DatabaseAlreadyOpen => Error::Locked { what: "the log".into() },
        other => Error::Engine { engine: "redb", what: other.to_string() },
    }
}

pub(super) fn storage_error(error: StorageError) -> Error {
    engine(error)
}

pub(super) fn database_error(error: DatabaseError) -> Error {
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
