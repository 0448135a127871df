//! The trait of all row stores, with the guarantees they give, and the options of those on disk.
//!
//! There are two implementations. [`crate::fjall_rows::FjallRows`] stores rows on disk;
//! `crate::overlay` keeps recently applied rows in memory in front of it.
//! [`crate::mem_rows::MemRows`] stores rows in memory. One conformance suite, and random sequences
//! of operations, run against both. A [`crate::branch`] continues a view of either.
//!
//! **Guarantees.**
//!
//! - A commit is atomic over all keyspaces.
//! - A view is one consistent state and never changes.
//! - Each commit has exactly the next index, and all commits come from one thread.
//! - A committed batch is visible to reads immediately.
//! - After a crash, the store contains the state after some batch, which is not older than the last
//!   sync.
//! - Every keyspace stores the applied index, which is updated whenever rows are written. This
//!   reveals, when a store is opened, that a part of it was lost.

use std::ops::Bound;

use crate::{batch::Batch, error::Result, keyspaces::Keyspace};

/// Key and value of a row.
pub type Row = (Vec<u8>, Vec<u8>);

/// Maximum number of rows in one call of [`Rows::ingest`].
pub const INGEST_ROWS_MAX: usize = 16_384;

/// Maximum number of Outcomes buckets that exist at the same time. One day of six-hour buckets
/// needs five.
pub const BUCKETS_MAX: usize = 64;

/// A store of rows at one applied index. It has one writer (the apply thread) and any number of
/// readers.
pub trait Rows: Send + Sync + 'static {
    /// Returns the latest committed value of a key. An Outcomes bucket that does not exist counts
    /// as empty.
    fn get(&self, keyspace: Keyspace, key: &[u8]) -> Result<Option<Vec<u8>>>;

    /// Returns false if [`Rows::get`] may wait for the disk. The row of an entity stays in memory
    /// for a while after it was read.
    fn is_in_memory(&self, _keyspace: Keyspace, _key: &[u8]) -> bool {
        true
    }

    /// Returns a consistent view of all keyspaces. It keeps the files and memtables of its
    /// state from being removed.
    fn view(&self) -> Result<Box<dyn RowView>>;

    /// Commits a batch atomically over all keyspaces, and stores its applied index in each of them.
    ///
    /// The batch must have the index after [`Rows::applied`]; the first batch of an empty store may
    /// have index 0 or 1. Any other index is [`crate::Error::OutOfOrder`] and changes nothing.
    /// After any other error the node must stop.
    fn commit(&self, batch: Batch) -> Result<()>;

    /// Returns the index of the last committed batch. 0 means either that there is none or that its
    /// index was 0; the meta row [`crate::meta::APPLIED`] distinguishes the two.
    fn applied(&self) -> u64;

    /// Makes all committed batches durable, and returns the applied index up to which they are.
    fn sync(&self) -> Result<u64>;

    /// Adds rows to an empty store, in any order, at most [`INGEST_ROWS_MAX`] per call. Allowed
    /// only before the first commit. Not atomic: if the ingest is not finished, the store must be
    /// discarded.
    fn ingest(&self, rows: Vec<(Keyspace, Vec<u8>, Vec<u8>)>) -> Result<()>;

    /// Finishes an ingest: durably sets the applied index of every keyspace to `applied`.
    fn ingest_finish(&self, applied: u64) -> Result<()>;

    /// Replaces all files with new ones that have the node's current key and no removed value, while
    /// reads and commits go on. Returns when the old files are deleted. `pace` gets the progress in per
    /// cent; it may rest, and its error ends the work. No error harms the rows.
    fn rewrite(&self, _pace: &dyn Fn(u8) -> Result<()>) -> Result<()> {
        Ok(())
    }

    /// Returns the id of the data key that encrypts the files.
    fn key_id(&self) -> Option<u32> {
        None
    }

    /// Returns sizes and counters.
    fn stats(&self) -> RowStats;

    /// Returns how many flushes from memory to the store on disk have started, and how many have
    /// finished. A flush that never finishes indicates a disk that hangs.
    fn flushes(&self) -> (u64, u64) {
        (0, 0)
    }

    /// Whether a flush may be waiting for the store to merge its files, which takes long on a sound disk too.
    fn is_throttled(&self) -> bool {
        false
    }

    /// Returns the error of a failed flush, after which nothing more can be written. The node
    /// must stop, even if no commit is pending.
    fn failed(&self) -> Option<String> {
        None
    }

    /// Returns the first damage that a read has found, if any. The node must stop; it rebuilds its
    /// rows when it is restarted.
    fn damage(&self) -> Option<String> {
        None
    }
}

/// A consistent state of all keyspaces, which does not change.
pub trait RowView: Send + Sync {
    /// Returns the value of a key.
    fn get(&self, keyspace: Keyspace, key: &[u8]) -> Result<Option<Vec<u8>>>;

    /// Returns the rows between two bounds in key order, or in reverse order. `from` is the lower
    /// bound in both directions. An empty or inverted range returns no rows.
    fn scan<'a>(
        &'a self,
        keyspace: Keyspace,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        reverse: bool,
    ) -> Box<dyn Iterator<Item = Result<Row>> + 'a>;

    /// Returns the applied index of this state.
    fn applied(&self) -> u64;

    /// Returns the keyspaces that exist in this state, in order: the four fixed ones, then the
    /// Outcomes buckets.
    fn keyspaces(&self) -> Vec<Keyspace>;
}

/// Sizes and counters of a row store. Values that do not exist in an in-memory store are 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RowStats {
    /// Disk space used, in bytes, including journals.
    pub disk_bytes: u64,
    /// Disk space used by journals, in bytes.
    pub journal_bytes: u64,
    /// Size of the keys and values that are not yet in sorted files, in bytes.
    pub memtable_bytes: u64,
    /// Number of sorted files.
    pub tables: u64,
    /// Approximate number of rows. Overwritten and removed rows may count until a compaction
    /// removes them. Marker and continuation rows are included.
    pub rows_approximate: u64,
    /// Number of memtables waiting to be flushed.
    pub flushes_waiting: u64,
    /// Number of compactions finished since the store was opened.
    pub compactions: u64,
    /// Number of compactions in progress.
    pub compactions_running: u64,
    /// Number of batches committed since the store was opened.
    pub commits: u64,
    /// Number of flushes from the overlay to the store on disk since it was opened.
    pub row_flushes: u64,
    /// Number of background syncs of the journal since the store was opened.
    pub background_syncs: u64,
    /// Longest commit since the store was opened, in microseconds. The apply thread is blocked for
    /// this time.
    pub commit_longest_us: u64,
    /// Bytes of keys and values written to the store, in stored form. If a row changes several
    /// times before a flush, only its last state counts.
    pub bytes_written: u64,
    /// Blocks that were found in the cache since the store was opened.
    pub cache_hits: u64,
    pub cache_misses: u64,
    pub cache_bytes: u64,
    pub cache_capacity_bytes: u64,
    /// Total time for which commits have waited for a flush, in microseconds.
    pub stalled_us: u64,
}

/// Options of a row store on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RowOptions {
    /// Size of the applied rows kept in memory before they are flushed to the store, in bytes. Rows
    /// being flushed may use the same amount again. 0 writes every batch immediately. Default 64
    /// MiB.
    pub overlay_bytes: usize,
    /// Time after which applied rows in memory are flushed unless they grow fast, in milliseconds.
    /// After a crash, unflushed rows are applied again from the log. Default 2,000.
    pub overlay_ms: u64,
    /// Size of the block cache, in bytes. Single rows take up to a quarter more. Default 64 MiB.
    pub cache_bytes: u64,
    /// Size at which a keyspace's memtable is flushed, in bytes. Default 16 MiB.
    pub memtable_bytes: u64,
    /// Size at which the memtable of an Outcomes bucket is flushed, in bytes. Default 16 MiB.
    pub outcomes_memtable_bytes: u64,
    /// Total size of journals above which old memtables are flushed early, in bytes; at least 64
    /// MiB. Default 256 MiB.
    pub journal_bytes_max: u64,
    /// Interval between background syncs of the journal, in milliseconds; 0 disables them. Default
    /// 50.
    pub background_sync_ms: u64,
    /// Maximum number of files kept open for reading. Default 256.
    pub open_files: usize,
}

impl Default for RowOptions {
    fn default() -> Self {
        RowOptions {
            overlay_bytes: 64 * 1024 * 1024,
            overlay_ms: 2_000,
            cache_bytes: 64 * 1024 * 1024,
            memtable_bytes: 16 * 1024 * 1024,
            outcomes_memtable_bytes: 16 * 1024 * 1024,
            journal_bytes_max: 256 * 1024 * 1024,
            background_sync_ms: 50,
            open_files: 256,
        }
    }
}

/// Checks that `given` is the next index. `next` is the applied index plus one; 0 for an empty
/// store.
pub(crate) fn check_next(next: u64, given: u64) -> Result<()> {
    let follows = match next {
        0 => given <= 1,
        next => given == next,
    };
    if follows {
        return Ok(());
    }
    Err(crate::Error::OutOfOrder(match next {
        0 => format!("batch for index {given} on empty rows, 0 or 1 expected"),
        next => format!("batch for index {given} on rows at {}, {next} expected", next - 1),
    }))
}

/// Checks that nothing was ever committed, as an ingest requires. `version` is the applied index
/// plus one; 0 for an empty store.
pub(crate) fn check_empty(version: u64) -> Result<()> {
    match version {
        0 => Ok(()),
        version => Err(crate::Error::OutOfOrder(format!("ingest into rows at {}, empty rows expected", version - 1))),
    }
}

/// Checks that the number of Outcomes buckets would not exceed [`BUCKETS_MAX`].
pub(crate) fn check_bucket_count(buckets: usize) -> Result<()> {
    if buckets <= BUCKETS_MAX {
        return Ok(());
    }
    Err(crate::Error::TooLarge {
        what: "number of outcomes buckets",
        bytes: buckets as u64,
        bytes_max: BUCKETS_MAX as u64,
    })
}

/// Checks that a batch does not write to an Outcomes bucket that it drops.
pub(crate) fn check_buckets(batch: &Batch) -> Result<()> {
    match batch.buckets_written().find(|bucket| batch.dropped.contains(bucket)) {
        None => Ok(()),
        Some(bucket) => Err(crate::Error::OutOfOrder(format!(
            "batch for index {} writes to outcomes bucket {bucket} and drops it",
            batch.applied()
        ))),
    }
}
