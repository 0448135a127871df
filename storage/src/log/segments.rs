//! Log entries in files that are only appended to: one write and one fsync for a group of entries.
//!
//! Every commit of redb stores a [`SegmentList`] of the bytes that belong to the log. Later entries
//! follow at the list's *tail*. So a truncation or a purge is atomic and changes no file, and a
//! file that the list does not name is left over.
//!
//! A segment is not continued after a restart or a truncation, so no entry follows a torn or a
//! removed one.

use std::{collections::VecDeque, io, ops::Range};

use bytes::Bytes;
use redb::{BackendError, StorageBackend};
use serde::{Deserialize, Serialize};

use super::record::{RecordHead, SegmentPlace, SegmentRecord};
use crate::{
    disk_keys::DiskKeys,
    error::{Error, Result},
};

/// Size after which the next write begins a new segment, in bytes.
const SEGMENT_BYTES_MAX: u32 = 8 * 1024 * 1024;
/// Step by which a segment grows, in bytes. The room is filled with zeros, because an fsync that
/// allocates a block also has to wait for the file system's own journal.
pub(super) const ROOM_BYTES: u32 = 256 * 1024;
const PAGE_BYTES: u32 = 4096;

pub(crate) type SegmentFile = Box<dyn StorageBackend>;

/// The files of the segments, by number.
pub(crate) trait SegmentFiles: Send + Sync {
    /// Creates an empty file whose name is durable.
    fn create(&self, number: u32) -> Result<SegmentFile>;
    fn open(&self, number: u32) -> Result<SegmentFile>;
    fn remove(&self, number: u32) -> Result<()>;
    fn list(&self) -> Result<Vec<u32>>;
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct SegmentList {
    /// Log index of the first record of `spans`.
    pub(super) first: u64,
    /// The place of the first record in each segment, and the number of its records.
    pub(super) spans: Vec<(SegmentPlace, u32)>,
    pub(super) tail: Option<SegmentPlace>,
    /// Highest number that a segment ever had. The first has 1.
    pub(super) newest: u32,
}

impl SegmentList {
    pub(super) fn numbers(&self) -> impl Iterator<Item = u32> {
        self.spans.iter().map(|(place, _)| *place).chain(self.tail).map(|place| place.segment)
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct IndexedRecord {
    pub(super) place: SegmentPlace,
    pub(super) bytes: u32,
    pub(super) entry_bytes: u32,
}

impl IndexedRecord {
    pub(super) fn read(self, file: &SegmentFile, index: u64, keys: &DiskKeys) -> Result<Bytes> {
        let mut bytes = vec![0; self.bytes as usize];
        file.read(self.place.offset.into(), &mut bytes).map_err(failed)?;
        let record = SegmentRecord::parse(&bytes, self.place, |head| head.index == index);
        record.ok_or_else(|| self.place.damaged())?.entry(keys)
    }
}

/// The places of all durable entries in segments.
#[derive(Default)]
pub(super) struct SegmentIndex {
    first: u64,
    records: VecDeque<IndexedRecord>,
    pub(super) entry_bytes: u64,
}

impl SegmentIndex {
    pub(super) fn range(&self) -> Range<u64> {
        self.first..self.first + self.records.len() as u64
    }

    /// Returns the first records of a range that have at most `bytes_max`, but at least one.
    pub(super) fn within(&self, range: &Range<u64>, bytes_max: usize) -> Vec<(u64, IndexedRecord)> {
        let mut found = Vec::new();
        let mut bytes = 0;
        for position in self.positions(range) {
            let record = self.records[position];
            bytes += record.entry_bytes as usize;
            if !found.is_empty() && bytes > bytes_max {
                break;
            }
            found.push((self.first + position as u64, record));
        }
        found
    }

    /// Returns the last index in this segment or an earlier one.
    pub(super) fn last_through(&self, segment: u32) -> Option<u64> {
        let count = self.records.partition_point(|record| record.place.segment <= segment);
        count.checked_sub(1).map(|position| self.first + position as u64)
    }

    pub(super) fn push(&mut self, index: u64, record: IndexedRecord) {
        if self.records.is_empty() {
            self.first = index;
        }
        assert_eq!(index, self.range().end, "entries in segments have no gap");
        self.entry_bytes += u64::from(record.entry_bytes);
        self.records.push_back(record);
    }

    /// Returns the positions in `records` of a range of log indexes.
    fn positions(&self, kept: &Range<u64>) -> Range<usize> {
        let position = |index: u64| (index.saturating_sub(self.first) as usize).min(self.records.len());
        position(kept.start.min(kept.end))..position(kept.end)
    }

    /// Returns the list that remains of a range of log indexes.
    pub(super) fn list(&self, kept: &Range<u64>, tail: Option<SegmentPlace>, newest: u32) -> SegmentList {
        let Range { mut start, end } = self.positions(kept);
        let is_truncated = end < self.records.len();
        // A quiet shop would otherwise keep purged entries, with their personal data, for months.
        let last_purged = start.checked_sub(1).map(|last| self.records[last].place.segment);
        let tail = tail.filter(|tail| !is_truncated && last_purged != Some(tail.segment));

        let mut list = SegmentList { first: self.first + start as u64, spans: Vec::new(), tail, newest };
        while start < end {
            let place = self.records[start].place;
            let next = self.records.partition_point(|record| record.place.segment <= place.segment).min(end);
            list.spans.push((place, (next - start) as u32));
            start = next;
        }
        list
    }

    pub(super) fn retain(&mut self, kept: &Range<u64>) {
        let Range { start, end } = self.positions(kept);
        for removed in [end..self.records.len(), 0..start] {
            self.entry_bytes -= self.records.drain(removed).map(|record| u64::from(record.entry_bytes)).sum::<u64>();
        }
        self.first += start as u64;
    }
}

/// The segment that is being written.
#[derive(Debug)]
pub(super) struct TailSegment {
    file: SegmentFile,
    file_bytes: u32,
    pub(super) end: SegmentPlace,
}

impl TailSegment {
    pub(super) fn create(files: &dyn SegmentFiles, segment: u32) -> Result<Self> {
        let mut tail = Self { file: files.create(segment)?, file_bytes: 0, end: SegmentPlace { segment, offset: 0 } };
        tail.grow_beyond(0).and_then(|()| tail.file.sync_data()).map_err(failed)?;
        Ok(tail)
    }

    pub(super) fn is_full(&self) -> bool {
        self.end.offset >= SEGMENT_BYTES_MAX
    }

    /// Writes entries durably. `commit` and `index` are those of the first.
    pub(super) fn append(
        &mut self,
        commit: u64,
        index: u64,
        entries: &[&Bytes],
        keys: &DiskKeys,
    ) -> Result<Vec<IndexedRecord>> {
        let mut bytes = Vec::new();
        let mut records = Vec::with_capacity(entries.len());
        for (nth, entry) in (0..).zip(entries) {
            let start = bytes.len();
            let place = self.end.after(start);
            let head = RecordHead { commit: commit + nth, index: index + nth, begins_write: nth == 0 };
            head.encode(entry, place, keys, &mut bytes);
            records.push(IndexedRecord { place, bytes: (bytes.len() - start) as u32, entry_bytes: entry.len() as u32 });
        }

        let end = self.end.after(bytes.len());
        if end.offset > self.file_bytes {
            self.grow_beyond(end.offset).map_err(failed)?;
        }
        self.file.write(self.end.offset.into(), &bytes).map_err(failed)?;
        self.file.sync_data().map_err(failed)?;
        self.end = end;
        Ok(records)
    }

    fn grow_beyond(&mut self, offset: u32) -> std::result::Result<(), BackendError> {
        self.file_bytes = (offset + 1).next_multiple_of(ROOM_BYTES);
        self.file.set_len(self.file_bytes.into())?;

        // Linux caches one large write as one large folio, all of which each later write makes
        // dirty.
        let mut pages = (offset.next_multiple_of(PAGE_BYTES)..self.file_bytes).step_by(PAGE_BYTES as usize);
        pages.try_for_each(|page| self.file.write(page.into(), &[0; PAGE_BYTES as usize]))
    }
}

pub(super) fn failed(source: impl Into<io::Error>) -> Error {
    Error::Io { what: "log segment".into(), source: source.into() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden_bytes_of_the_list() {
        let place = SegmentPlace { segment: 2, offset: 3 };
        let list = SegmentList { first: 9, spans: vec![(place, 4)], tail: Some(place.after(2)), newest: 6 };
        assert_eq!(crate::codec::encode(&list), [9, 1, 2, 3, 4, 1, 2, 5, 6]);
    }
}
