//! The archived rows of the lists of the audit trail and of movements.
//!
//! They are in *pages*, which are stored like segments. A page has a range of keys that no other page
//! overlaps, so a seek fetches one page however old the shop is. The pages have the oldest rows of a
//! list, and the nodes have all that follow. [`super::ListSweep`] moves them.

use std::{iter, ops::Bound};

use agora_storage::{Error, Keyspace, Result, key, rows::RowView};
use serde::{Deserialize, Serialize};

use super::{
    catalogue::FeedSegment,
    change::ArchiveChange,
    tiered::{RowScan, TieredView},
};
use crate::schema::{self, ARCHIVE, AUDIT, MOVEMENTS};

/// The indexes whose keys are a list and a place in the feed, in ascending order.
pub(crate) const LIST_INDEXES: [u8; 2] = [MOVEMENTS, AUDIT];
/// (last key) → [`ListPage`].
const PAGES: u8 = 8;
/// (one of [`LIST_INDEXES`]) → the last log index in its pages whose loss was accepted.
const LOST_THROUGH: u8 = 9;

/// Stored in rows, so it must never change.
#[derive(Serialize, Deserialize)]
pub struct ListPage {
    pub(super) first_key: Vec<u8>,
    pub(super) last_key: Vec<u8>,
    /// Has the lowest and the highest log index that the rows lead to.
    pub segment: FeedSegment,
}

impl ListPage {
    pub(super) fn key(last_key: &[u8]) -> Vec<u8> {
        key::index_entry(ARCHIVE, &[PAGES], last_key)
    }

    /// Returns the pages that end at a key or later.
    pub fn since<'a>(view: &'a dyn RowView, row_key: &[u8]) -> impl Iterator<Item = Result<Self>> + use<'a> {
        Self::ending(view, row_key, &[u8::MAX], false)
    }

    fn ending<'a>(
        view: &'a dyn RowView,
        from: &[u8],
        to: &[u8],
        reverse: bool,
    ) -> impl Iterator<Item = Result<Self>> + use<'a> {
        let from = Self::key(from);
        let to = Self::key(to);
        let rows = view.scan(Keyspace::Index, Bound::Included(&from), Bound::Included(&to), reverse);
        rows.map(|row| schema::decode(&row?.1))
    }
}

/// Splits the key of a list's row into the list and the log index.
pub(crate) fn parse_key(row_key: &[u8]) -> Result<(&[u8], u64)> {
    let parts = row_key.split_last_chunk::<12>().and_then(|(list, place)| Some((list, key::parse_feed(place)?.0)));
    parts.ok_or_else(|| Error::corrupt("a row of a list without a place"))
}

/// Returns the log index up to which the lists of [`AUDIT`] or [`MOVEMENTS`] may lack rows.
pub fn lost_through(view: &dyn RowView, lists: u8) -> Result<Option<u64>> {
    view.get(Keyspace::Index, &[ARCHIVE, LOST_THROUGH, lists])?.map(|row| schema::decode(&row)).transpose()
}

/// Removes the pages among some lost objects from the catalogue, and returns the other objects.
pub(super) fn lose_pages(change: &mut ArchiveChange<'_>, lost: &[FeedSegment]) -> Result<Vec<FeedSegment>> {
    let mut others = lost.to_vec();
    for lists in LIST_INDEXES {
        let mut through = lost_through(change.view, lists)?.unwrap_or(0);
        for page in ListPage::ending(change.view, &[lists], &[lists + 1], false) {
            let page = page?;
            let Some(at) = others.iter().position(|one| *one == page.segment) else { continue };
            through = through.max(others.remove(at).last);
            change.rows.insert(ListPage::key(&page.last_key), None);
            change.rows.insert(vec![ARCHIVE, LOST_THROUGH, lists], Some(schema::encode(&through)));
        }
    }
    Ok(others)
}

impl TieredView {
    /// Scans one list between two of its keys, which are included. It fetches a page only when it
    /// reaches it. [`Self::scan`] finds only the rows on the node.
    pub fn scan_list<'a>(&'a self, from: &[u8], to: &[u8], reverse: bool) -> Result<RowScan<'a>> {
        let local = self.local();
        let (list, first_index) = parse_key(from)?;
        let archived = self.archive()?.last;
        if archived == 0 || first_index > archived {
            return Ok(local.scan(Keyspace::Index, Bound::Included(from), Bound::Included(to), reverse));
        }

        // This bound skips the tombstones of the moved rows.
        let list_end = [list, &key::feed(u64::MAX, u32::MAX)].concat();
        let moved = ListPage::ending(local, from, &list_end, true).next().transpose()?;
        let start = moved.as_ref().map_or(Bound::Included(from), |page| Bound::Excluded(page.last_key.as_slice()));
        let recent = local.scan(Keyspace::Index, start, Bound::Included(to), reverse);

        let around_end = ListPage::since(local, to).next().transpose()?.filter(|page| *page.first_key <= *to);
        let end = around_end.as_ref().map_or(to, |page| &page.last_key);
        let pages = ListPage::ending(local, from, end, reverse);
        let pages = pages.filter(move |page| !page.as_ref().is_ok_and(|page| page.segment.last < first_index));
        let range = (Bound::Included(from.to_vec()), Bound::Included(to.to_vec()));
        let old = pages.flat_map(move |page| {
            let rows = page.and_then(|page| self.scan_segment(&page.segment, &range, reverse));
            rows.unwrap_or_else(|error| Box::new(iter::once(Err(error))))
        });
        Ok(if reverse { Box::new(recent.chain(old)) } else { Box::new(old.chain(recent)) })
    }
}
