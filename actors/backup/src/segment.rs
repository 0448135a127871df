//! Consecutive entries of the log as one object: a table of them, then their bytes, all in LZ4.
//!
//! Segments may overlap, because a new leader repeats what the last one had not recorded. Applied
//! entries are equal on all nodes, so it does not matter from which segment one is taken.

use agora_domain::{
    Change, Transaction,
    ledger::Leg,
    people::{Actor, Origin},
};
use agora_raft::AppliedEntry;
use agora_storage::{
    codec,
    entry::{EntryKind, EntryReader},
};
use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::{
    error::{ArchiveError, Result},
    repository::Repository,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SegmentName {
    pub lineage: u128,
    pub first: u64,
    pub last: u64,
    /// Log time of the last entry that has one, or 0.
    pub last_ms: i64,
}

impl SegmentName {
    /// Returns the log time of its last entry that has one.
    pub(crate) fn time_ms(&self) -> Option<i64> {
        (self.last_ms != 0).then_some(self.last_ms)
    }

    pub fn parse(name: &str) -> Option<Self> {
        let mut parts = name.strip_prefix("log/")?.split(['/', '-']);
        let parsed = Self {
            lineage: u128::from_str_radix(parts.next()?, 16).ok()?,
            first: parts.next()?.parse().ok()?,
            last: parts.next()?.parse().ok()?,
            last_ms: parts.next()?.parse().ok()?,
        };
        (parsed.text() == name).then_some(parsed)
    }

    pub fn text(&self) -> String {
        format!("log/{:032x}/{:020}-{:020}-{}", self.lineage, self.first, self.last, self.last_ms)
    }
}

pub struct LogSegment {
    pub entries: Vec<AppliedEntry>,
    /// The pictures that were stored before this segment.
    pub files: Vec<[u8; 32]>,
    pub keyring: Vec<u8>,
}

#[derive(Serialize, Deserialize)]
enum SegmentTable {
    /// Each entry has its term, its digest and its length.
    First { entries: Vec<(u64, Option<u128>, usize)>, files: Vec<[u8; 32]>, keyring: Vec<u8> },
}

/// Returns the log time of an entry. Blank entries and memberships have none.
pub fn time_of(entry: &AppliedEntry) -> Option<i64> {
    EntryReader::parse(&entry.bytes).ok().map(|entry| entry.header().log_time_ms)
}

/// A transaction in the archive.
pub struct ArchivedWrite {
    pub changes: Vec<Change>,
    pub legs: Vec<Leg>,
    /// The shop, below the feature level that records actors.
    pub actor: Actor,
    pub time_ms: i64,
}

pub fn transactions(entry: &AppliedEntry) -> Result<Vec<ArchivedWrite>> {
    let entry = EntryReader::parse(&entry.bytes).ok().filter(|entry| entry.header().kind == EntryKind::Transactions);
    let Some(entry) = entry else { return Ok(Vec::new()) };

    let read = |bytes| {
        let (Transaction { changes, legs, .. }, rest) = codec::take(bytes)?;
        let actor = if rest.is_empty() { Actor::Shop } else { codec::decode::<Origin>(rest)?.actor };
        Ok(ArchivedWrite { changes, legs, actor, time_ms: entry.header().log_time_ms })
    };
    entry.transactions().map(read).collect()
}

impl Repository {
    pub(crate) fn put_segment(&self, lineage: u128, segment: LogSegment) -> Result<()> {
        let LogSegment { entries, files, keyring } = segment;
        let (Some(first), Some(last)) = (entries.first(), entries.last()) else { return Ok(()) };
        let last_ms = entries.iter().rev().find_map(time_of).unwrap_or(0);
        let name = SegmentName { lineage, first: first.index, last: last.index, last_ms };
        let lines = entries.iter().map(|entry| (entry.term, entry.digest, entry.bytes.len())).collect();
        let mut raw = codec::encode(&SegmentTable::First { entries: lines, files, keyring });
        for entry in entries {
            raw.extend_from_slice(&entry.bytes);
        }
        self.put(&name.text(), &lz4_flex::block::compress_prepend_size(&raw))
    }

    pub(crate) fn segment(&self, name: &SegmentName) -> Result<LogSegment> {
        let raw = lz4_flex::block::decompress_size_prepended(&self.require(&name.text())?);
        let raw = Bytes::from(raw.map_err(ArchiveError::damaged)?);
        let (SegmentTable::First { entries: lines, files, keyring }, mut rest) = codec::take(&raw)?;
        let mut entries = Vec::with_capacity(lines.len());
        for (index, (term, digest, length)) in (name.first..).zip(lines) {
            let parts = rest.split_at_checked(length);
            let (bytes, after) =
                parts.ok_or_else(|| ArchiveError::damaged(format_args!("entry {index} is truncated")))?;
            entries.push(AppliedEntry { index, term, digest, bytes: raw.slice_ref(bytes) });
            rest = after;
        }
        Ok(LogSegment { entries, files, keyring })
    }

    /// Returns the segments of a lineage that end after an index, in order.
    pub(crate) fn segments(&self, lineage: u128, after: u64) -> Result<Vec<SegmentName>> {
        let objects = self.store.list(&format!("log/{lineage:032x}"))?;
        let names = objects.iter().filter_map(|object| SegmentName::parse(&object.name));
        let mut names: Vec<_> = names.filter(|name| name.last > after).collect();
        names.sort_unstable();
        Ok(names)
    }
}
