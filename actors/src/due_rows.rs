//! Index rows of work that is due: finding them, and remembering those that must be skipped.

use std::{collections::BTreeMap, ops::Bound, time::Duration};

use agora_apply::schema;
use agora_storage::{
    Keyspace, StateHeader, codec, meta,
    rows::{RowView, Rows},
};

/// Maximum number of rows that one scan returns.
const BATCH_MAX: usize = 1_024;
/// Maximum number of rows that are skipped.
const SKIPPED_MAX: usize = 1_024;
/// Time after which a refused row is tried again.
const REFUSED_PAUSE: Duration = Duration::from_secs(60);

/// Due time in milliseconds of log time, and the id of the entity.
pub(crate) type DueRow = (i64, u128);

/// The result of a scan.
pub(crate) struct DueRows {
    pub(crate) rows: Vec<DueRow>,
    /// False if the scan stopped at [`BATCH_MAX`] although more rows are due.
    pub(crate) all: bool,
    /// Log time of the scanned rows.
    pub(crate) rows_time_ms: i64,
}

/// The result of an attempt to process a row.
#[derive(Clone, Copy)]
pub(crate) enum Attempted {
    /// The row needs no further attempt.
    Done,
    /// The row must be tried again at the next scan.
    Again,
    /// The row exists and its entity refuses to be processed. It is tried again after a pause.
    Refused,
    /// Processing the row fails in a way that would stop the shop if it were repeated. It is not
    /// tried again until this node restarts.
    Impossible,
}

/// Rows that scans skip, each until a certain monotonic time.
#[derive(Clone, Default)]
pub(crate) struct SkippedRows(BTreeMap<DueRow, Duration>);

impl SkippedRows {
    /// Records the result of an attempt. Returns true if later scans may begin after the row.
    pub(crate) fn record(&mut self, row: DueRow, attempted: &Attempted, now: Duration) -> bool {
        let until = match attempted {
            Attempted::Done => {
                self.0.remove(&row);
                return true;
            }
            Attempted::Again => return false,
            Attempted::Refused => now + REFUSED_PAUSE,
            Attempted::Impossible => Duration::MAX,
        };
        if self.0.len() >= SKIPPED_MAX && !self.0.contains_key(&row) {
            return false;
        }
        self.0.insert(row, until);
        true
    }
}

/// Returns the rows of an index that are due between `from_ms` and `to_ms`, and the skipped ones
/// whose pause is over. All keys of the index begin with `prefix`, followed by the due time and an
/// id.
pub(crate) fn due_rows(
    rows: &dyn Rows,
    prefix: &[u8],
    (from_ms, to_ms): (i64, i64),
    skipped: &SkippedRows,
    now: Duration,
) -> agora_storage::Result<DueRows> {
    let view = rows.view()?;
    let state = view.get(Keyspace::Meta, meta::STATE)?;
    let state: StateHeader = state.map_or_else(|| Ok(StateHeader::default()), |bytes| codec::decode(&bytes))?;
    let again = skipped.0.iter().filter(|(_, until)| **until <= now).map(|(row, _)| *row);
    let mut due = DueRows { rows: again.collect(), all: true, rows_time_ms: state.log_time_ms };
    let edge = |ms: i64| [prefix, &ms.max(0).to_be_bytes()].concat();
    let (from, to) = (edge(from_ms), edge(to_ms));
    for row in view.scan(Keyspace::Index, Bound::Included(&from), Bound::Excluded(&to), false) {
        let row = schema::parse_timer(&row?.0).filter(|row| !skipped.0.contains_key(row));
        let Some(row) = row else { continue };
        if due.rows.len() >= BATCH_MAX {
            due.all = false;
            break;
        }
        due.rows.push(row);
    }
    Ok(due)
}

/// Returns whether a row of the index with this prefix still exists.
pub(crate) fn is_still_due(view: &dyn RowView, prefix: &[u8], (at_ms, id): DueRow) -> agora_storage::Result<bool> {
    let key = [prefix, &at_ms.to_be_bytes(), &id.to_be_bytes()].concat();
    Ok(view.get(Keyspace::Index, &key)?.is_some())
}

#[cfg(test)]
mod tests {
    use agora_domain::{Uid, document::Due};
    use agora_storage::{Batch, MemRows};

    use super::*;

    const PREFIX: [u8; 3] = [schema::DUE, 0, 0];
    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn a_refused_row_is_tried_again_after_a_pause_and_an_impossible_one_is_not() {
        let rows = MemRows::new();
        let mut batch = Batch::new(1);
        for id in 1..=3 {
            batch.insert(Keyspace::Index, &*schema::due(Due::timer(10 * id), Uid(id as u128)), []);
        }
        rows.commit(batch).unwrap();
        let mut skipped = SkippedRows::default();
        let due =
            |skipped: &SkippedRows, from_ms, now| due_rows(&rows, &PREFIX, (from_ms, 30), skipped, now).unwrap().rows;
        assert_eq!(due(&skipped, 0, SECOND), [(10, 1), (20, 2)]);
        assert!(skipped.record((10, 1), &Attempted::Refused, SECOND));
        assert!(skipped.record((20, 2), &Attempted::Impossible, SECOND));
        assert_eq!(due(&skipped, 0, SECOND), []);
        // The mark has passed it by now.
        assert_eq!(due(&skipped, 25, SECOND + REFUSED_PAUSE), [(10, 1)]);
        assert!(skipped.record((10, 1), &Attempted::Done, SECOND + REFUSED_PAUSE));
        assert_eq!(due(&skipped, 25, 9 * REFUSED_PAUSE), []);
        assert!(!skipped.record((20, 2), &Attempted::Again, SECOND), "later scans must find it");
        let view = rows.view().unwrap();
        assert!(is_still_due(view.as_ref(), &PREFIX, (20, 2)).unwrap());
        assert!(!is_still_due(view.as_ref(), &PREFIX, (20, 1)).unwrap());
    }
}
