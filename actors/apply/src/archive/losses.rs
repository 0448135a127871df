//! Segments whose loss an operator has accepted. Each stays in the catalogue without a content, so the
//! audit chain attests the gap, and scans of the feed skip it.

use std::ops::Bound;

use agora_domain::{Command, privacy::Redaction, rewrite::Rewrite};
use agora_storage::{Keyspace, Result, key, rows::RowView};

use super::{
    catalogue::{FeedSegment, SegmentStore, fold_hash, unavailable},
    change::ArchiveChange,
    lists::lose_pages,
};
use crate::{
    rewrite_plan::command,
    schema::{self, ARCHIVE},
};

/// (last log index) → the segment as it was. The catalogue is too long to search for them.
const LOST: u8 = 7;

fn lost_key(last: u64) -> Vec<u8> {
    key::index_entry(ARCHIVE, &[LOST], &last.to_be_bytes())
}

/// Returns the lost segments that end at `index` or later, oldest first.
pub fn since(view: &dyn RowView, index: u64) -> impl Iterator<Item = Result<FeedSegment>> + '_ {
    let (from, to) = (lost_key(index), lost_key(u64::MAX));
    view.scan(Keyspace::Index, Bound::Included(&from), Bound::Included(&to), false).map(|row| schema::decode(&row?.1))
}

/// Returns the command that accepts the loss of segments and of pages of lists.
pub fn plan(view: &dyn RowView, store: &dyn SegmentStore, segments: &[FeedSegment]) -> Result<Command> {
    let mut change = ArchiveChange::new(view)?;
    for segment in &lose_pages(&mut change, segments)? {
        if FeedSegment::since(view, segment.last).next().transpose()? != Some(*segment) {
            return Err(unavailable("a segment was replaced meanwhile: check again"));
        }
        fold_hash(&mut change.state.hashes, &segment.hash);
        change.state.bytes -= segment.bytes;
        let empty = FeedSegment { bytes: 0, hash: [0; 32], ..*segment };
        change.rows.insert(FeedSegment::key(segment.last), Some(schema::encode(&empty)));
        change.rows.insert(lost_key(segment.last), Some(schema::encode(segment)));
    }
    change.state.last_rewrite_index = Some(u64::MAX);
    let first = segments.iter().map(|one| one.first).min();
    change.rewritten = first.zip(segments.iter().map(|one| one.last).max()).map(Into::into);
    let (mut rewrite, mut record) = (Rewrite::default(), Redaction::default());
    change.store(store, &mut rewrite, &mut record)?;
    command(view, record, rewrite)
}
