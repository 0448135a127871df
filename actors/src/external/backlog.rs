//! The calls of a lane that are due and not in flight.
//!
//! Every finished call leaves a removed index row, which a scan has to step over until the store
//! compacts it. A busy lane has hundreds of thousands of them, before and after the present. So a
//! scan begins where the last one ended and never looks into the future. Rows that remain behind
//! this cursor are remembered.
//!
//! Only after a return of log time is the future scanned, once in each reign: the calls of postdated
//! documents would wait for as long as the clock was wrong. Each keeps the delay that it was planned with.

use std::{collections::BTreeSet, ops::Bound, time::Duration};

use agora_apply::schema;
use agora_domain::{Document, Kind, Uid, document::Due};
use agora_storage::{Error, Keyspace, Result, rows::RowView};

use crate::due_rows::DueRow;

/// Maximum number of rows that are remembered. Further ones are found by scanning again.
const POSTPONED_MAX: usize = 4_096;
/// Maximum number of rows that are scanned to count them.
const COUNTED_MAX: usize = 10_000;
/// A scan covers one of this many parts of the time between the cursor and the present. A new leader
/// begins at time 0, and would otherwise block its thread with all removed rows at once.
const SCAN_PARTS: i64 = 16;
/// Minimum time that a scan covers, in milliseconds.
const SCAN_MS_MIN: i64 = 10_000;

#[derive(Clone)]
pub(super) struct CallBacklog {
    lane: u16,
    /// The first row that has not been taken.
    cursor: DueRow,
    /// Rows behind the cursor, each after the monotonic time at which it is taken again.
    postponed: BTreeSet<(Duration, DueRow)>,
    /// The time of the next scan for rows that did not fit into `postponed`, and the first of them.
    overflow: Option<(Duration, DueRow)>,
    /// The first row that was not checked for a postdated document; `None` after the last.
    postdated: Option<DueRow>,
    /// The rows of postdated documents, each after the log time at which it is due.
    advanced: BTreeSet<(i64, DueRow)>,
}

impl CallBacklog {
    pub(super) fn new(lane: u16) -> Self {
        Self {
            lane,
            cursor: (0, 0),
            postponed: BTreeSet::new(),
            overflow: None,
            postdated: Some((0, 0)),
            advanced: BTreeSet::new(),
        }
    }

    /// Makes the next scan find a row that was added with this due time.
    pub(super) fn added(&mut self, at_ms: i64) {
        self.cursor = self.cursor.min((at_ms, 0));
    }

    /// Makes [`Self::take`] return a row again, from the monotonic time `until`.
    pub(super) fn postpone(&mut self, row: DueRow, until: Duration) {
        if self.postponed.len() < POSTPONED_MAX {
            self.postponed.insert((until, row));
        } else {
            let (_, first) = self.overflow.get_or_insert((until, row));
            *first = row.min(*first);
        }
    }

    /// Ends the pause of all remembered rows.
    pub(super) fn resume(&mut self) {
        self.postponed = self.postponed.iter().map(|(_, row)| (Duration::ZERO, *row)).collect();
    }

    /// Returns up to `limit` rows that are due. Postponed rows come last, so that calls that always
    /// fail cannot keep others from probing the service. They may have been removed since.
    pub(super) fn take(&mut self, view: &dyn RowView, limit: usize, now_ms: i64, now: Duration) -> Result<Vec<DueRow>> {
        let to_ms = now_ms.min(self.cursor.0 + ((now_ms - self.cursor.0) / SCAN_PARTS).max(SCAN_MS_MIN));
        let mut rows = self.scan(view, self.cursor, limit, to_ms)?;
        self.cursor = match rows.last() {
            Some((at_ms, id)) if rows.len() == limit => (*at_ms, id.saturating_add(1)),
            _ if to_ms < now_ms => (to_ms + 1, 0),
            _ => {
                let overflow = self.overflow.take_if(|(until, _)| *until <= now);
                overflow.iter().map(|(_, first)| *first).fold((now_ms + 1, 0), DueRow::min)
            }
        };
        if to_ms == now_ms && rows.len() < limit {
            self.find_postdated(view, limit - rows.len(), now_ms)?;
        }
        while rows.len() < limit && self.advanced.first().is_some_and(|(due_ms, _)| *due_ms <= now_ms) {
            rows.extend(self.advanced.pop_first().map(|(_, row)| row));
        }
        while to_ms == now_ms && rows.len() < limit && self.postponed.first().is_some_and(|(until, _)| *until <= now) {
            rows.extend(self.postponed.pop_first().map(|(_, row)| row));
        }
        Ok(rows)
    }

    /// The search pauses while too many rows are remembered.
    fn next_postdated(&self) -> Option<DueRow> {
        self.postdated.filter(|_| self.advanced.len() < POSTPONED_MAX)
    }

    fn find_postdated(&mut self, view: &dyn RowView, limit: usize, now_ms: i64) -> Result<()> {
        let Some(first) = self.next_postdated() else { return Ok(()) };
        let returns = schema::load_returns(|keyspace, key| view.get(keyspace, key))?;
        let may_have_any = returns.0.iter().any(|one| now_ms < one.from_ms);
        let last_ms = if may_have_any { i64::MAX - 1 } else { now_ms };
        let scanned = self.scan(view, first.max((now_ms + 1, 0)), limit, last_ms)?;

        for &(at_ms, id) in &scanned {
            let Some(row) = view.get(Keyspace::Entity, &schema::entity(Kind::Document, id))? else { continue };
            let document: Document = schema::decode_entity(&row)?.0;
            let due_ms = at_ms - (document.updated_ms - returns.updated_ms(&document));
            if due_ms < at_ms {
                self.advanced.insert((due_ms, (at_ms, id)));
            }
        }
        self.postdated = scanned.get(limit - 1).map(|(at_ms, id)| (*at_ms, id.saturating_add(1)));
        Ok(())
    }

    /// Whether a further scan may find rows that are due.
    pub(super) fn is_behind(&self, now_ms: i64) -> bool {
        self.cursor.0 <= now_ms || self.next_postdated().is_some()
    }

    /// Returns the approximate number of waiting calls, and the age of the oldest in milliseconds.
    pub(super) fn measure(&self, view: &dyn RowView, now_ms: i64) -> Result<(usize, u64)> {
        let mut rows = self.scan(view, self.cursor, COUNTED_MAX, now_ms)?;
        rows.extend(self.postponed.iter().map(|(_, row)| row));
        Ok((rows.len(), rows.iter().min().map_or(0, |(at_ms, _)| now_ms.abs_diff(*at_ms))))
    }

    fn scan(&self, view: &dyn RowView, first: DueRow, limit: usize, to_ms: i64) -> Result<Vec<DueRow>> {
        if first.0 > to_ms {
            return Ok(Vec::new());
        }
        let key = |(at_ms, id)| schema::due(Due { lane: self.lane, at_ms }, Uid(id));
        let (from, to) = (key(first), key((to_ms + 1, 0)));
        view.scan(Keyspace::Index, Bound::Included(&*from), Bound::Excluded(&*to), false)
            .take(limit)
            .map(|row| schema::parse_timer(&row?.0).ok_or_else(|| Error::corrupt("a due row without a time")))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use agora_domain::time_returns::{TimeReturn, TimeReturns};
    use agora_storage::{Batch, MemRows, rows::Rows};

    use super::*;

    const LANE: u16 = 16;
    const NOW: Duration = Duration::ZERO;
    const LATER: Duration = Duration::from_secs(30);

    fn view_of(due: &[DueRow]) -> Box<dyn RowView> {
        let (rows, mut batch) = (MemRows::new(), Batch::new(1));
        for &(at_ms, id) in due {
            batch.insert(Keyspace::Index, &*schema::due(Due { lane: LANE, at_ms }, Uid(id)), []);
        }
        rows.commit(batch).unwrap();
        rows.view().unwrap()
    }

    #[test]
    fn no_range_is_scanned_twice_unless_a_row_was_added_to_it() {
        let (mut backlog, view) = (CallBacklog::new(LANE), view_of(&[(10, 1), (10, 2), (20, 3), (21, 4)]));
        assert_eq!(backlog.take(&*view, 1, 20, NOW).unwrap(), [(10, 1)]);
        assert_eq!(backlog.measure(&*view, 20).unwrap(), (2, 10));
        assert_eq!(backlog.take(&*view, 9, 20, NOW).unwrap(), [(10, 2), (20, 3)]);
        assert_eq!(backlog.take(&*view, 9, 20, NOW).unwrap(), []);
        backlog.added(15);
        assert_eq!(backlog.take(&*view_of(&[(10, 1), (15, 5), (21, 4)]), 9, 30, NOW).unwrap(), [(15, 5), (21, 4)]);
    }

    #[test]
    fn a_new_leader_finds_rows_of_any_age_in_short_scans() {
        let now_ms = 1_800_000_000_000;
        let all = [now_ms, 3_600_000, 60_000, 0].map(|age_ms| (now_ms - age_ms, 1));
        let (mut backlog, view, mut scans) = (CallBacklog::new(LANE), view_of(&all), Vec::new());
        while backlog.is_behind(now_ms) {
            scans.push(backlog.take(&*view, 9, now_ms, NOW).unwrap());
        }
        assert_eq!(scans.concat(), all);
        assert!(scans.len() < 300 && scans.iter().all(|rows| rows.len() <= 1));
    }

    /// dbader/schedule#323: no job ran until the clock had reached its wrong time again.
    #[test]
    fn the_calls_of_postdated_documents_keep_their_delay_and_other_future_ones_wait() {
        let (rows, mut batch) = (MemRows::new(), Batch::new(1));
        let returns = TimeReturns(vec![TimeReturn { index: 50, reign: 5, from_ms: 900, to_ms: 300 }]);
        batch.insert(Keyspace::Index, schema::RETURNS, schema::encode(&returns));
        // Planned before the wrong time, after the return, and twice in between.
        for (id, index, updated_ms, at_ms) in
            [(1, 10, 100, 500), (2, 60, 310, 850), (3, 40, 800, 810), (4, 41, 900, 2_000)]
        {
            let due = Due { lane: LANE, at_ms };
            let (body, keys) = ("{}".into(), Vec::new());
            let document = Document {
                kind: 1,
                id: Uid(id),
                body,
                keys,
                due: Some(due),
                version: 1,
                index,
                created_ms: 0,
                updated_ms,
            };
            batch.insert(Keyspace::Entity, schema::entity(Kind::Document, id), schema::encode(&document));
            batch.insert(Keyspace::Index, &*schema::due(due, Uid(id)), []);
        }
        rows.commit(batch).unwrap();

        let mut backlog = CallBacklog::new(LANE);
        let mut taken_at = |now_ms| {
            let scans = (0..9).flat_map(|_| backlog.take(&*rows.view().unwrap(), 1, now_ms, NOW).unwrap());
            Vec::from_iter(scans.map(|(_, id)| id))
        };
        assert_eq!(taken_at(320), [3]);
        assert!(!taken_at(1_399).contains(&4));
        assert_eq!(taken_at(1_400), [4]);
    }

    #[test]
    fn postponed_rows_return_after_their_pause_even_if_there_are_too_many_to_remember() {
        let all: Vec<DueRow> = (0..POSTPONED_MAX as u128 + 10).map(|id| (10, id)).collect();
        let (mut backlog, view) = (CallBacklog::new(LANE), view_of(&all));
        for row in backlog.take(&*view, usize::MAX, 20, NOW).unwrap() {
            backlog.postpone(row, LATER);
        }
        let mut take = |now| backlog.take(&*view, usize::MAX, 20, now).unwrap();
        assert_eq!(take(NOW), []);
        assert_eq!([take(LATER), take(LATER), take(LATER)].concat(), all);
    }
}
