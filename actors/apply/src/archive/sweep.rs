//! One pass over the lists on the nodes, which moves the rows of archived entries to [pages](super::lists).
//!
//! It is no part of a trim, because the rows of one entry are spread over all keys. A pass reads them
//! in order, and also finds those that earlier releases have left.

use std::{mem, ops::Bound};

use agora_domain::{Command, Uid, privacy::Redaction, rewrite::Rewrite};
use agora_storage::{
    Keyspace, Result,
    rows::{Row, RowView},
};

use super::{
    catalogue::{FeedSegment, SegmentStore},
    change::ArchiveChange,
    kept,
    lists::{LIST_INDEXES, ListPage, parse_key},
};
use crate::{
    rewrite_plan::command,
    schema::{self, MOVEMENTS, Moves},
    trim_plan::require_attested,
};

/// Maximum number of rows of a page, and of rows that one log entry removes.
const PAGE_ROWS_MAX: usize = 4_096;
/// Maximum number of rows that one step reads.
const STEP_ROWS_MAX: usize = 16_384;

/// Must be discarded if a step or its command fails.
pub struct ListSweep {
    /// The last log index whose rows move. If it rose during a pass, a list could keep older rows
    /// than it loses.
    through: u64,
    rows_min: usize,
    /// The key that was read last.
    after: Vec<u8>,
    /// The list that was checked last, and whether it stays on the nodes.
    checked: (Vec<u8>, bool),
    /// Rows that belong into one page, or between the same two pages.
    pending: Vec<Row>,
    /// The key at which that page or gap ends.
    pending_end: Vec<u8>,
    is_done: bool,
}

impl ListSweep {
    /// `through` must be archived. No page is written for fewer than `rows_min` new rows.
    pub fn new(through: u64, rows_min: usize) -> Self {
        Self {
            through,
            rows_min: rows_min.clamp(1, PAGE_ROWS_MAX),
            after: Vec::new(),
            checked: (Vec::new(), false),
            pending: Vec::new(),
            pending_end: Vec::new(),
            is_done: false,
        }
    }

    pub fn is_done(&self) -> bool {
        self.is_done
    }

    /// Reads some more rows. If it stores pages, it returns the command that removes their rows.
    ///
    /// # Errors
    /// Storage errors, and those of the store.
    pub fn step(&mut self, view: &dyn RowView, store: &dyn SegmentStore) -> Result<Option<Command>> {
        let after = self.after.clone();
        let rows = LIST_INDEXES.into_iter().flat_map(|lists| {
            let from = after.clone().max(vec![lists]);
            view.scan(Keyspace::Index, Bound::Excluded(&from), Bound::Excluded(&[lists + 1]), false)
        });
        for (count, row) in rows.enumerate() {
            let row = row?;
            let is_complete = row.0 > self.pending_end || self.pending.len() == PAGE_ROWS_MAX;
            if is_complete && let Some(command) = self.move_pending(view, store)? {
                return Ok(Some(command));
            }
            if count == STEP_ROWS_MAX {
                return Ok(None);
            }

            self.after.clone_from(&row.0);
            if self.may_move(view, &row)? {
                self.add(view, row)?;
            }
        }

        self.is_done = true;
        self.move_pending(view, store)
    }

    fn may_move(&mut self, view: &dyn RowView, row: &Row) -> Result<bool> {
        if last_index(row)? > self.through {
            return Ok(false);
        }

        let (list, _) = parse_key(&row.0)?;
        if self.checked.0 != list {
            self.checked = (list.to_vec(), kept::keeps_list(view, list)?);
        }
        Ok(!self.checked.1)
    }

    fn add(&mut self, view: &dyn RowView, row: Row) -> Result<()> {
        if self.pending.is_empty() {
            self.pending_end = match ListPage::since(view, &row.0).next().transpose()? {
                Some(page) if page.first_key < row.0 => page.last_key,
                Some(next) => next.first_key,
                None => vec![u8::MAX],
            };
        }
        self.pending.push(row);
        Ok(())
    }

    fn move_pending(&mut self, view: &dyn RowView, store: &dyn SegmentStore) -> Result<Option<Command>> {
        let mut rows = mem::take(&mut self.pending);
        if rows.len() < self.rows_min {
            return Ok(None);
        }

        require_attested(view)?;
        let mut change = ArchiveChange::new(view)?;
        change.rows.extend(rows.iter().map(|(row_key, _)| (row_key.clone(), None)));

        let next = ListPage::since(view, &rows[0].0).next().transpose()?;
        if let Some(old) = next.filter(|page| page.first_key < rows[0].0) {
            // The last new page replaces it in the catalogue, because it ends with the same key.
            rows.extend(store.read_once(&old.segment)?);
            rows.sort();
        }

        let archived_ms = change.state.last_ms;
        for section in rows.chunk_by(|a, b| section_of(&a.0, archived_ms) == section_of(&b.0, archived_ms)) {
            let pages = section.len().div_ceil(PAGE_ROWS_MAX);
            for page in section.chunks(section.len().div_ceil(pages)) {
                put_page(&mut change, page)?;
            }
        }

        let mut rewrite = Rewrite::default();
        let mut record = Redaction::default();
        change.store(store, &mut rewrite, &mut record)?;
        command(view, record, rewrite).map(Some)
    }
}

fn last_index((row_key, value): &Row) -> Result<u64> {
    if row_key[0] == MOVEMENTS {
        return Ok(schema::decode::<Moves>(value)?.places().last().map_or(0, |(index, _)| index));
    }
    Ok(parse_key(row_key)?.1)
}

/// Returns a value that all rows of a page share. It ends pages where most new rows will be: after
/// a list without an id, such as that of all guests, and after the newest id. These rows then need no
/// download to be moved, and reading the list of a new object needs no store.
fn section_of(row_key: &[u8], archived_ms: i64) -> Option<(&[u8], bool)> {
    let (list, _) = parse_key(row_key).ok()?;
    let (family, id) = list.split_last_chunk::<16>()?;
    let time_ms = Uid(u128::from_be_bytes(*id)).time_ms();
    Some((if time_ms == 0 { list } else { family }, time_ms > archived_ms))
}

fn put_page(change: &mut ArchiveChange<'_>, rows: &[Row]) -> Result<()> {
    let content = FeedSegment::encode(change.view.applied(), rows);
    let mut segment = FeedSegment {
        first: u64::MAX,
        last: 0,
        last_ms: 0,
        bytes: content.len() as u64,
        hash: blake3::hash(&content).into(),
    };
    for row in rows {
        segment.first = segment.first.min(parse_key(&row.0)?.1);
        segment.last = segment.last.max(last_index(row)?);
    }
    segment.last_ms = FeedSegment::since(change.view, segment.last).next().transpose()?.map_or(0, |feed| feed.last_ms);

    let page = ListPage { first_key: rows[0].0.clone(), last_key: rows[rows.len() - 1].0.clone(), segment };
    change.rows.insert(ListPage::key(&page.last_key), Some(schema::encode(&page)));
    change.segments.push((segment, content));
    Ok(())
}
