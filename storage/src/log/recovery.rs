//! Reads all segments when the log is opened, and tells a torn write from damage.
//!
//! Only the last write can be torn, and it was never acknowledged. So an invalid record is damage
//! if the list counts it, or if a later write follows it. The [witness](super::witness) covers the
//! last writes. If a power cut reverts it, and the last page is damaged too, only the peers can
//! notice: they remember the end of this log.
//!
//! Entries that the rows contain are *spare*. A caller that knows them can have damage among them skipped.

use std::ops::Range;

use super::{
    record::{RecordHead, SegmentPlace, SegmentRecord},
    segments::{IndexedRecord, ROOM_BYTES, SegmentFiles, SegmentIndex, SegmentList, failed},
};
use crate::error::{Error, Result};

/// Maximum index or commit. The search for a write computes no checksum for higher ones.
const NUMBER_MAX: u64 = 1 << 48;

pub(super) struct FoundSegments {
    pub(super) index: SegmentIndex,
    /// Number of the last commit, whether of redb or of a record.
    pub(super) commit: u64,
    /// `None` if the log never had an entry.
    next_index: Option<u64>,
    /// The last write after the list, whose fsync may have failed or never begun.
    last_write: Option<(SegmentPlace, Vec<u8>)>,
    spare: u64,
}

impl FoundSegments {
    /// Changes no file. `commit` is the last one of redb, and `next_index` follows its entries. After damage
    /// up to the index `spare`, only later entries are found, and the caller must purge the log up to there.
    pub(super) fn read(
        files: &dyn SegmentFiles,
        list: &SegmentList,
        commit: u64,
        next_index: Option<u64>,
        spare: u64,
    ) -> Result<Self> {
        check_files(files, list, spare)?;

        let mut found = Self { index: SegmentIndex::default(), commit, next_index, last_write: None, spare };
        let mut first = list.first;
        for &(place, count) in &list.spans {
            let indexes = first..first + u64::from(count);
            first = indexes.end;
            found.read_span(files, place, indexes)?;
        }
        if let Some(tail) = list.tail {
            found.read_tail(&read_file(files, tail.segment)?, tail)?;
        }
        Ok(found)
    }

    fn read_span(&mut self, files: &dyn SegmentFiles, mut place: SegmentPlace, mut indexes: Range<u64>) -> Result<()> {
        if indexes.end <= self.spare + 1 && self.spare > 0 {
            self.skip_to(indexes.end);
            return Ok(());
        }

        let bytes = read_file(files, place.segment)?;
        while let Some(index) = indexes.next() {
            let (record, at) = match record_at(&bytes, place, |head| head.index == index) {
                Some(record) => (record, place),
                None => {
                    let is_next = |head: RecordHead| (index + 1..=self.spare + 1).contains(&head.index);
                    let (record, at) = search(&bytes, place, is_next).ok_or_else(|| place.damaged())?;
                    indexes.start = record.head.index + 1;
                    self.skip_to(record.head.index);
                    (record, at)
                }
            };
            place = self.add(&record, at)?;
        }
        Ok(())
    }

    fn skip_to(&mut self, index: u64) {
        self.index = SegmentIndex::default();
        self.next_index = Some(index);
    }

    /// Accepts that the last commits up to `seen` are unreadable, if they cannot have been more than spare entries.
    pub(super) fn skip_last_commits(&mut self, seen: u64) {
        let lost = seen.saturating_sub(self.commit);
        if let Some(next_index) = self.next_index.filter(|next| lost > 0 && next + lost <= self.spare + 1) {
            self.commit = seen;
            self.skip_to(next_index + lost);
        }
    }

    fn read_tail(&mut self, bytes: &[u8], mut place: SegmentPlace) -> Result<()> {
        if bytes.is_empty() || !bytes.len().is_multiple_of(ROOM_BYTES as usize) {
            return Err(Error::corrupt(format!("segment {} is cut off at byte {}", place.segment, bytes.len())));
        }

        let mut last_write = None;
        while let Some((record, at)) = self.next_in_tail(bytes, place) {
            if at != place {
                self.skip_to(record.head.index);
            }
            if record.head.begins_write {
                last_write = Some(at);
            }
            self.commit = record.head.commit;
            place = self.add(&record, at)?;
        }
        self.last_write = last_write.map(|start| (start, bytes[start.offset as usize..place.offset as usize].to_vec()));

        if has_write_from(bytes, place) { Err(place.damaged()) } else { Ok(()) }
    }

    fn next_in_tail<'a>(&self, bytes: &'a [u8], place: SegmentPlace) -> Option<(SegmentRecord<'a>, SegmentPlace)> {
        if let Some(record) = record_at(bytes, place, |head| head.commit == self.commit + 1) {
            return Some((record, place));
        }

        let follows_spare = |head: RecordHead| head.commit > self.commit && head.index <= self.spare + 1;
        if self.spare > 0 { search(bytes, place.after(1), follows_spare) } else { None }
    }

    /// Returns the place after the record.
    fn add(&mut self, record: &SegmentRecord<'_>, place: SegmentPlace) -> Result<SegmentPlace> {
        let index = record.head.index;
        if let Some(missing) = self.next_index.replace(index + 1).filter(|expected| *expected != index) {
            return Err(Error::corrupt(format!("log entry {missing} is missing: the next one held is {index}")));
        }
        self.index.push(index, IndexedRecord { place, bytes: record.bytes() as u32, entry_bytes: record.entry_bytes });
        Ok(place.after(record.bytes()))
    }

    /// Makes all entries durable before the node relies on them. An fsync alone would skip pages
    /// whose earlier fsync has failed.
    pub(super) fn repeat_last_write(&self, files: &dyn SegmentFiles) -> Result<()> {
        let Some((place, bytes)) = &self.last_write else { return Ok(()) };
        let file = files.open(place.segment)?;
        file.write(place.offset.into(), bytes).and_then(|()| file.sync_data()).map_err(failed)
    }
}

fn check_files(files: &dyn SegmentFiles, list: &SegmentList, spare: u64) -> Result<()> {
    let present = files.list()?;
    // With spare entries, a segment that is needed fails when it is read.
    if let Some(missing) = list.numbers().find(|number| spare == 0 && !present.contains(number)) {
        return Err(Error::corrupt(format!("segment {missing} is missing")));
    }

    // A segment is listed before its first entry is written.
    for segment in present.into_iter().filter(|number| *number > list.newest) {
        if has_write_from(&read_file(files, segment)?, SegmentPlace { segment, offset: 0 }) {
            return Err(Error::corrupt(format!("it does not list segment {segment}: its last commit is gone")));
        }
    }
    Ok(())
}

fn has_write_from(bytes: &[u8], from: SegmentPlace) -> bool {
    let is_write = |head: RecordHead| head.begins_write && head.index.max(head.commit) < NUMBER_MAX;
    search(bytes, from, is_write).is_some()
}

/// Returns the first intact record that is wanted, at any byte from a place on.
fn search(
    bytes: &[u8],
    from: SegmentPlace,
    is_wanted: impl Fn(RecordHead) -> bool,
) -> Option<(SegmentRecord<'_>, SegmentPlace)> {
    let used = bytes.iter().rposition(|byte| *byte != 0).unwrap_or(0) as u32;
    let mut places = (from.offset..used).map(|offset| SegmentPlace { offset, ..from });
    places.find_map(|place| Some((record_at(bytes, place, &is_wanted)?, place)))
}

fn record_at(bytes: &[u8], place: SegmentPlace, is_wanted: impl Fn(RecordHead) -> bool) -> Option<SegmentRecord<'_>> {
    SegmentRecord::parse(bytes.get(place.offset as usize..)?, place, is_wanted)
}

fn read_file(files: &dyn SegmentFiles, segment: u32) -> Result<Vec<u8>> {
    let file = files.open(segment)?;
    let mut bytes = vec![0; file.len().map_err(failed)? as usize];
    file.read(0, &mut bytes).map_err(failed)?;
    Ok(bytes)
}
