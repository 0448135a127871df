//! Plans the move of the oldest entries to the archive. Their chain is verified first, because later
//! checks begin after them.

use std::ops::Bound;

use agora_domain::{
    Change, Command,
    document::DocumentBody,
    fact::EntryFact,
    feed_cursor::FeedCursor,
    privacy::Redaction,
    rewrite::{FeedTrim, Rewrite},
    time::DAY_MS,
};
use agora_storage::{
    Error, Keyspace, Result,
    batch::row_hash,
    key,
    rows::{Row, RowView},
};

use crate::{
    archive::{ArchiveChange, ArchiveState, FeedSegment, SegmentStore, kept::KeptRows},
    chain_check::{is_attested, original_head, stored_head},
    feed,
    rewrite_plan::command,
    schema,
};

/// Size with which a segment is full, in bytes. Reading one event fetches this much, compressed.
const SEGMENT_BYTES: usize = 512 * 1024;
/// Maximum number of segments of one trim. Apply reads and removes their rows in one entry.
const SEGMENTS_MAX: usize = 4;
/// Size of the kept rows after which a trim takes no further segment, in bytes.
const KEPT_BYTES_MAX: usize = 256 * 1024;

#[derive(Clone, Copy, Debug)]
pub struct TrimLimits {
    /// The last log index that may be archived.
    pub index: u64,
    /// The latest log time that may be archived.
    pub time_ms: i64,
    /// A segment that is not full waits unless it begins by this log time.
    pub overdue_ms: i64,
}

/// Stores the next segments, and returns the command that removes their rows; `None` if none is due.
///
/// # Errors
/// Storage errors, those of the store, and an entry that does not fit into the audit chain.
pub fn plan_trim(view: &dyn RowView, store: &dyn SegmentStore, limits: TrimLimits) -> Result<Option<Command>> {
    let (mut change, mut kept) = (ArchiveChange::new(view)?, KeptRows::default());
    let (after, mut digest) = (change.state.last, 0u128);
    while change.segments.len() < SEGMENTS_MAX && kept.bytes < KEPT_BYTES_MAX {
        let rows = next_segment(view, change.state.last, limits)?;
        let Some(first) = rows.first().map(index_of).transpose()? else { break };
        for entry in rows.chunk_by(|_, next| !begins_entry(next)) {
            add_entry(&mut change, &mut kept, entry)?;
        }
        digest = rows.iter().fold(digest, |sum, row| sum.wrapping_add(row_hash(Keyspace::Feed, &row.0, &row.1)));
        let ArchiveState { last, last_ms, .. } = change.state;
        change.state.segments += 1;
        change.put(FeedSegment { first, last, last_ms, ..FeedSegment::default() }, &rows);
    }
    let through = change.state.last;
    if through == after {
        return Ok(None);
    }
    require_attested(view)?;
    if stored_head(view, through + 1)? != Some(change.state.head) {
        return Err(broken(through));
    }
    kept.finish(&mut change);
    let mut rewrite = Rewrite { trim: Some(FeedTrim { after, through, digest }), ..Rewrite::default() };
    let mut record = Redaction::default();
    change.store(store, &mut rewrite, &mut record)?;
    command(view, record, rewrite).map(Some)
}

/// Keeps a plan from attesting a state of the archive that was tampered with.
pub(crate) fn require_attested(view: &dyn RowView) -> Result<()> {
    let state = ArchiveState::read(view)?;
    if is_attested(view, &state)? { Ok(()) } else { Err(broken(state.last)) }
}

fn broken(index: u64) -> Error {
    Error::corrupt(format!("the audit chain is broken at entry {index}: run `agora audit verify` on each node"))
}

fn index_of(row: &Row) -> Result<u64> {
    key::parse_feed(&row.0).map(|(index, _)| index).ok_or_else(|| Error::corrupt("a feed row without a place"))
}

fn begins_entry(row: &Row) -> bool {
    matches!(key::parse_feed(&row.0), Some((_, 0)))
}

/// Returns the rows of the segment after an index, or none if it is not due. It spans at most a day.
fn next_segment(view: &dyn RowView, after: u64, limits: TrimLimits) -> Result<Vec<Row>> {
    let (from, to) = (key::feed(after + 1, 0), key::feed(limits.index, u32::MAX));
    let (mut rows, mut bytes, mut first_ms) = (Vec::new(), 0, None);
    let returns = schema::load_returns(|keyspace, key| view.get(keyspace, key))?;
    for row in view.scan(Keyspace::Feed, Bound::Included(&from), Bound::Included(&to), false) {
        let row = row?;
        if begins_entry(&row) {
            let time_ms = returns.entry_ms(index_of(&row)?, schema::decode::<EntryFact>(&row.1)?.time_ms);
            if time_ms > limits.time_ms {
                break;
            }
            if bytes >= SEGMENT_BYTES || time_ms - *first_ms.get_or_insert(time_ms) > DAY_MS {
                return Ok(rows);
            }
        }
        bytes += row.0.len() + row.1.len();
        rows.push(row);
    }
    let is_due = first_ms.is_some_and(|first_ms| first_ms <= limits.overdue_ms) && has_business(&rows)?;
    Ok(if is_due { rows } else { Vec::new() })
}

/// Each trim has an event. If that alone caused the next one, an idle shop would never stop writing.
fn has_business(rows: &[Row]) -> Result<bool> {
    let bookkeeping = [Redaction::KIND.number, FeedCursor::KIND.number];
    for row in rows.iter().filter(|row| !begins_entry(row)) {
        for (_, fact) in schema::decode_facts(&row.1, 1)? {
            if !matches!(&fact.change, Change::Document(_, event) if bookkeeping.contains(&event.kind())) {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

fn add_entry(change: &mut ArchiveChange<'_>, kept: &mut KeptRows, rows: &[Row]) -> Result<()> {
    let (index, entry, state) = (index_of(&rows[0])?, schema::decode::<EntryFact>(&rows[0].1)?, &mut change.state);
    if entry.prev_head != state.head {
        return Err(broken(state.last));
    }
    let values = || rows[1..].iter().map(|(_, value)| value.as_slice());
    let (head, attested_at) = original_head(change.view, index, feed::chain(&entry, index, values()))?;
    if attested_at.is_some() {
        state.rewritten += 1;
        state.last_rewrite_index = state.last_rewrite_index.max(attested_at);
        change.rows.insert(schema::redacted(index).to_vec(), None);
    }
    if state.entries == 0 {
        (state.first, state.first_ms) = (index, entry.time_ms);
    }
    (state.last, state.last_ms, state.head, state.entries) = (index, entry.time_ms, head, state.entries + 1);
    let mut facts = Vec::new();
    for value in values() {
        facts.extend(schema::decode_fact_rows(value)?);
    }
    kept.add_entry(change, index, &facts)
}
