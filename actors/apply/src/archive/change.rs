//! Collects new segments, and the rows that name them.

use std::collections::BTreeMap;

use agora_domain::{
    privacy::{ArchiveRecord, Redaction},
    rewrite::Rewrite,
};
use agora_storage::{
    Error, Result, key,
    rows::{Row, RowView},
};

use super::catalogue::{ArchiveState, FeedSegment, STATE, SegmentStore, attested_at, fold_hash};
use crate::schema;

pub(crate) struct ArchiveChange<'a> {
    pub(crate) view: &'a dyn RowView,
    pub(crate) state: ArchiveState,
    /// Index rows. `None` removes one.
    pub(crate) rows: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    pub(crate) segments: Vec<(FeedSegment, Vec<u8>)>,
    pub(super) rewritten: Option<[u64; 2]>,
}

impl<'a> ArchiveChange<'a> {
    pub(crate) fn new(view: &'a dyn RowView) -> Result<Self> {
        let mut state = ArchiveState::read(view)?;
        if state.last_rewrite_index == Some(u64::MAX) {
            state.last_rewrite_index = Some(attested_at(view)?);
        }
        Ok(Self { view, state, rows: BTreeMap::new(), segments: Vec::new(), rewritten: None })
    }

    /// Gives a segment new rows. A new one has no bytes and a hash of zeros.
    pub(crate) fn put(&mut self, old: FeedSegment, rows: &[Row]) {
        let content = FeedSegment::encode(self.view.applied(), rows);
        let new = FeedSegment { bytes: content.len() as u64, hash: blake3::hash(&content).into(), ..old };
        fold_hash(&mut self.state.hashes, &old.hash);
        fold_hash(&mut self.state.hashes, &new.hash);
        self.state.bytes = self.state.bytes + new.bytes - old.bytes;
        self.rows.insert(FeedSegment::key(new.last), Some(schema::encode(&new)));
        self.segments.push((new, content));
    }

    /// Replaces rows of an archived segment. Earlier backups still name its old content.
    pub(crate) fn rewrite(&mut self, store: &dyn SegmentStore, segment: FeedSegment, new: Vec<Row>) -> Result<()> {
        let mut rows = store.read(&segment)?.to_vec();
        let index = |row: &Row| key::parse_feed(&row.0).map(|(index, _)| index);
        self.state.rewritten += new.chunk_by(|a, b| index(a) == index(b)).count() as u64;
        self.state.last_rewrite_index = Some(u64::MAX);
        self.rewritten = new.iter().filter_map(index).min().zip(new.iter().filter_map(index).max()).map(Into::into);
        for (row_key, value) in new {
            let at = rows.binary_search_by(|row| row.0.cmp(&row_key));
            rows[at.map_err(|_| Error::corrupt("a rewritten row is not in its segment"))?].1 = value;
        }
        self.put(segment, &rows);
        Ok(())
    }

    /// Stores the segments, and only then adds them to a rewrite.
    pub(crate) fn store(
        mut self,
        store: &dyn SegmentStore,
        rewrite: &mut Rewrite,
        record: &mut Redaction,
    ) -> Result<()> {
        store.write(&self.segments)?;
        self.rows.insert(STATE.to_vec(), Some(schema::encode(&self.state)));
        rewrite.archive = self.rows.into_iter().collect();
        record.archive =
            Some(ArchiveRecord { through_index: self.state.last, rewritten: self.rewritten, hash: self.state.hash() });
        Ok(())
    }
}
