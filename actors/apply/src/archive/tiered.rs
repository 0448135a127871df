//! A view whose feed continues in the archive. A scan fetches a segment only when it reaches it.

use std::{
    iter,
    ops::{Bound, RangeBounds},
    sync::{Arc, OnceLock},
};

use agora_storage::{
    Keyspace, Result, key,
    rows::{Row, RowView},
};

use super::catalogue::{ArchiveState, FeedSegment, SegmentStore, unavailable};

pub type RowScan<'a> = Box<dyn Iterator<Item = Result<Row>> + 'a>;
type KeyRange = (Bound<Vec<u8>>, Bound<Vec<u8>>);

pub struct TieredView {
    local: Box<dyn RowView>,
    /// Without one, reading an archived entry is an error, and never a gap.
    pub store: Option<Arc<dyn SegmentStore>>,
    state: OnceLock<Box<ArchiveState>>,
}

impl TieredView {
    pub fn new(local: Box<dyn RowView>, store: Option<Arc<dyn SegmentStore>>) -> Self {
        Self { local, store, state: OnceLock::new() }
    }

    /// Returns the node's own rows.
    pub fn local(&self) -> &dyn RowView {
        &*self.local
    }

    pub fn archive(&self) -> Result<&ArchiveState> {
        if let Some(state) = self.state.get() {
            return Ok(state);
        }
        let state = ArchiveState::read(&*self.local)?;
        Ok(self.state.get_or_init(|| Box::new(state)))
    }

    /// See [`RowView::get`].
    pub fn get(&self, keyspace: Keyspace, row_key: &[u8]) -> Result<Option<Vec<u8>>> {
        let (found, only) = (self.local.get(keyspace, row_key)?, Bound::Included(row_key));
        if found.is_some() || keyspace != Keyspace::Feed {
            return Ok(found);
        }
        Ok(self.scan(keyspace, only, only, false).next().transpose()?.map(|(_, value)| value))
    }

    /// See [`RowView::scan`].
    pub fn scan<'a>(&'a self, keyspace: Keyspace, from: Bound<&[u8]>, to: Bound<&[u8]>, reverse: bool) -> RowScan<'a> {
        if keyspace != Keyspace::Feed {
            return self.local.scan(keyspace, from, to, reverse);
        }
        self.scan_feed(from, to, reverse).unwrap_or_else(|error| Box::new(iter::once(Err(error))))
    }

    fn scan_feed<'a>(&'a self, from: Bound<&[u8]>, to: Bound<&[u8]>, reverse: bool) -> Result<RowScan<'a>> {
        // No row has the highest sub.
        let first = place_of(from).map_or(0, |(index, sub)| index.saturating_add((sub == u32::MAX).into()));
        let (last, archived) = (place_of(to).map_or(u64::MAX, |(index, _)| index), self.archive()?.last);
        if archived == 0 || first > archived {
            return Ok(self.local.scan(Keyspace::Feed, from, to, reverse));
        }
        // This bound also skips the tombstones of the trimmed rows.
        let recent = self.local.scan(Keyspace::Feed, Bound::Included(&key::feed(archived + 1, 0)), to, reverse);
        let newest = FeedSegment::since(&*self.local, last).next().transpose()?;
        let end = newest.filter(|segment| segment.first <= last).map_or(last, |segment| segment.last);
        let range = (from.map(<[u8]>::to_vec), to.map(<[u8]>::to_vec));
        let old = FeedSegment::ending(&*self.local, first, end, reverse).flat_map(move |segment| {
            let rows = segment.and_then(|segment| self.scan_segment(&segment, &range, reverse));
            rows.unwrap_or_else(|error| Box::new(iter::once(Err(error))))
        });
        Ok(if reverse { Box::new(recent.chain(old)) } else { Box::new(old.chain(recent)) })
    }

    pub(super) fn scan_segment(
        &self,
        segment: &FeedSegment,
        (from, to): &KeyRange,
        reverse: bool,
    ) -> Result<RowScan<'static>> {
        if segment.is_lost() {
            return Ok(Box::new(iter::empty()));
        }
        let store = self.store.as_ref().ok_or_else(|| unavailable("this reader has no backup store"))?;
        let rows = store.read(segment)?;
        let start = rows.partition_point(|(row_key, _)| !(from.as_ref(), Bound::Unbounded).contains(&row_key));
        let end = rows.partition_point(|(row_key, _)| (Bound::Unbounded, to.as_ref()).contains(&row_key));
        let found = (start..end).map(move |at| Ok(rows[at].clone()));
        Ok(if reverse { Box::new(found.rev()) } else { Box::new(found) })
    }
}

fn place_of(bound: Bound<&[u8]>) -> Option<(u64, u32)> {
    match bound {
        Bound::Included(row_key) | Bound::Excluded(row_key) => key::parse_feed(row_key),
        Bound::Unbounded => None,
    }
}

impl AsRef<dyn RowView> for TieredView {
    fn as_ref(&self) -> &(dyn RowView + 'static) {
        self
    }
}

impl RowView for TieredView {
    fn get(&self, keyspace: Keyspace, row_key: &[u8]) -> Result<Option<Vec<u8>>> {
        Self::get(self, keyspace, row_key)
    }

    fn scan<'a>(&'a self, keyspace: Keyspace, from: Bound<&[u8]>, to: Bound<&[u8]>, reverse: bool) -> RowScan<'a> {
        Self::scan(self, keyspace, from, to, reverse)
    }

    fn applied(&self) -> u64 {
        self.local.applied()
    }

    fn keyspaces(&self) -> Vec<Keyspace> {
        self.local.keyspaces()
    }
}
