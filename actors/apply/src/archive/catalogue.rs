//! The rows that describe the archive. Their keys begin with [`ARCHIVE`] and a number from 0 to 2.

use std::{ops::Bound, sync::Arc};

use agora_storage::{
    Error, Keyspace, Result, codec, key,
    rows::{Row, RowView},
};
use serde::{Deserialize, Serialize};

use crate::schema::{self, ARCHIVE};

pub(super) const STATE: [u8; 2] = [ARCHIVE, 0];
/// The log index of the entry that has written the state, and whose event has its hash.
pub(crate) const ATTESTED_AT: [u8; 2] = [ARCHIVE, 1];
const SEGMENTS: u8 = 2;

/// The beginning of the text of each error of [`unavailable`].
const UNAVAILABLE: &str = "the archive of the feed is unavailable";

/// Returns an error that does not count as damage of the node's rows.
pub fn unavailable(reason: impl ToString) -> Error {
    Error::Engine { engine: UNAVAILABLE, what: reason.to_string() }
}

pub fn is_unavailable(error: &Error) -> bool {
    matches!(error, Error::Engine { engine: UNAVAILABLE, .. })
}

/// The place of the segments. Its methods block.
pub trait SegmentStore: Send + Sync {
    /// Returns the rows of a segment, after checking their hash.
    fn read(&self, segment: &FeedSegment) -> Result<Arc<Vec<Row>>>;

    /// Returns the rows of a segment that is about to be replaced, and is not worth caching.
    fn read_once(&self, segment: &FeedSegment) -> Result<Vec<Row>> {
        self.read(segment).map(Arc::unwrap_or_clone)
    }

    /// Stores segments durably, each with its content.
    fn write(&self, segments: &[(FeedSegment, Vec<u8>)]) -> Result<()>;
}

/// Stored in a row, so it must never change. Everything is 0 before the first trim.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArchiveState {
    /// Log index of the shop's first entry.
    pub first: u64,
    pub first_ms: i64,
    /// Log index of the last archived entry.
    pub last: u64,
    pub last_ms: i64,
    /// Head of the audit chain after that entry.
    pub head: [u8; 32],
    pub entries: u64,
    pub segments: u64,
    /// Size of the segments before compression.
    pub bytes: u64,
    /// Number of rewritten entries. One that is rewritten again in the archive counts again.
    pub rewritten: u64,
    /// `u64::MAX` stands for the entry that has written this state.
    pub(crate) last_rewrite_index: Option<u64>,
    /// Log index of the last archived entry with an event of an order, or without origins.
    pub(crate) last_order_index: u64,
    /// The hashes of all segments, combined by [`fold_hash`].
    pub(crate) hashes: [u8; 32],
}

impl ArchiveState {
    pub fn read(view: &dyn RowView) -> Result<Self> {
        view.get(Keyspace::Index, &STATE)?.map_or_else(|| Ok(Self::default()), |row| schema::decode(&row))
    }

    pub(crate) fn hash(&self) -> String {
        blake3::hash(&codec::encode(self)).to_string()
    }
}

pub(crate) fn attested_at(view: &dyn RowView) -> Result<u64> {
    view.get(Keyspace::Index, &ATTESTED_AT)?.map_or(Ok(0), |row| schema::decode(&row))
}

/// Adds a hash to a set, or removes it again.
pub(crate) fn fold_hash(hashes: &mut [u8; 32], hash: &[u8; 32]) {
    hashes.iter_mut().zip(hash).for_each(|(all, one)| *all ^= one);
}

/// Consecutive whole entries, or a page of lists. Stored in rows, so it must never change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FeedSegment {
    pub first: u64,
    pub last: u64,
    /// Log time of the last entry.
    pub last_ms: i64,
    pub bytes: u64,
    pub hash: [u8; 32],
}

impl FeedSegment {
    /// See [`super::losses`].
    pub fn is_lost(&self) -> bool {
        self.hash == [0; 32]
    }

    pub(super) fn key(last: u64) -> Vec<u8> {
        key::index_entry(ARCHIVE, &[SEGMENTS], &last.to_be_bytes())
    }

    /// Returns the segments that end at `index` or later, oldest first.
    pub fn since(view: &dyn RowView, index: u64) -> impl Iterator<Item = Result<Self>> + '_ {
        Self::ending(view, index, u64::MAX, false)
    }

    pub(super) fn ending(
        view: &dyn RowView,
        from: u64,
        to: u64,
        reverse: bool,
    ) -> impl Iterator<Item = Result<Self>> + '_ {
        let (from, to) = (Self::key(from), Self::key(to));
        let rows = view.scan(Keyspace::Index, Bound::Included(&from), Bound::Included(&to), reverse);
        rows.map(|row| schema::decode(&row?.1))
    }

    /// Returns the content of a segment. With the index of the plan in it, a new segment never has the
    /// name of an abandoned one that is being deleted.
    ///
    /// ```text
    /// planned at ‖ the lengths of each key and value ‖ keys and values
    /// ```
    pub(super) fn encode(planned_at: u64, rows: &[Row]) -> Vec<u8> {
        let lengths: Vec<(usize, usize)> = rows.iter().map(|(row_key, value)| (row_key.len(), value.len())).collect();
        let mut content = codec::encode(&(planned_at, lengths));
        for (row_key, value) in rows {
            content.extend_from_slice(row_key);
            content.extend_from_slice(value);
        }
        content
    }

    /// Returns the rows of a content, unless it is not that of this segment.
    pub fn decode(&self, content: &[u8]) -> Option<Vec<Row>> {
        if blake3::hash(content) != self.hash {
            return None;
        }
        let ((_, lengths), mut rest) = codec::take::<(u64, Vec<(usize, usize)>)>(content).ok()?;
        let mut take = |bytes: usize| rest.split_off(..bytes).map(<[u8]>::to_vec);
        lengths.into_iter().map(|(key_bytes, value_bytes)| take(key_bytes).zip(take(value_bytes))).collect()
    }
}
