//! The returns of log time from a clock that was ahead.
//!
//! A return rewrites nothing. Entries and ids from before it that have a later time than its own are
//! *postdated*. They keep that time, but they count at the time of the return.

use std::{cmp::Ordering, ops::RangeInclusive};

use serde::{Deserialize, Serialize};

use crate::{Document, Uid};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimeReturn {
    /// Log index of its entry.
    pub index: u64,
    /// The epoch that it begins.
    pub reign: u64,
    /// Log time of the entry before it.
    pub from_ms: i64,
    pub to_ms: i64,
}

impl TimeReturn {
    /// Returns an id after those that are not postdated, and before all new ones.
    fn edge(&self) -> Uid {
        Uid(Uid::new(self.to_ms, self.reign, 0).0 - 1)
    }

    fn postdated_ids(&self) -> RangeInclusive<Uid> {
        self.edge()..=Uid::new(self.from_ms + 1, 0, 0)
    }

    /// An id of epoch 0 is the bound of a search, which no leader has made.
    fn postdates(&self, id: Uid) -> bool {
        (1..self.reign).contains(&id.reign()) && self.postdated_ids().contains(&id)
    }
}

/// All returns of a shop, the oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimeReturns(pub Vec<TimeReturn>);

/// Ids that sort in the order in which they were made. Its range can contain those of other runs too.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IdRun {
    pub ids: RangeInclusive<Uid>,
    /// The position of the first return that postdates them.
    pub postdated_by: Option<usize>,
}

impl TimeReturns {
    /// Returns the sum of all steps back, in milliseconds. Log time plus this never goes back.
    pub fn total_ms(&self) -> i64 {
        self.0.iter().map(|one| one.from_ms - one.to_ms).sum()
    }

    /// Returns the time at which something counts that has `time_ms` from the log entry `index`.
    pub fn entry_ms(&self, index: u64, time_ms: i64) -> i64 {
        self.0.iter().filter(|one| index < one.index).map(|one| one.to_ms).fold(time_ms, i64::min)
    }

    /// Returns the time at which the last change of a document counts.
    pub fn updated_ms(&self, document: &Document) -> i64 {
        self.entry_ms(document.index, document.updated_ms)
    }

    /// Whether the last change of a document is postdated.
    pub fn is_postdated(&self, document: &Document) -> bool {
        self.updated_ms(document) < document.updated_ms
    }

    /// Returns the time at which an id counts as made.
    pub fn id_ms(&self, id: Uid) -> i64 {
        self.place(id).time_ms()
    }

    /// Whether the shop has had this time before a return, and may have it again.
    pub fn repeats(&self, time_ms: i64) -> bool {
        self.0.iter().any(|one| (one.to_ms..=one.from_ms).contains(&time_ms))
    }

    /// Compares the number of returns before an id with that before a log entry.
    pub fn compare(&self, id: Uid, index: u64) -> Ordering {
        let before_id = self.0.partition_point(|one| one.reign <= id.reign());
        before_id.cmp(&self.0.partition_point(|one| one.index <= index))
    }

    /// Returns a time that is not after the one at which an object counts as created. Its id may be a hash.
    pub fn earliest_ms(&self, created_ms: i64) -> i64 {
        let may_postdate = |one: &&TimeReturn| created_ms <= one.from_ms;
        self.0.iter().filter(may_postdate).map(|one| one.to_ms).fold(created_ms, i64::min)
    }

    /// Returns runs that contain each id once, the oldest first. Without a return, there is one.
    pub fn runs(&self) -> Vec<IdRun> {
        let mut runs = Vec::new();
        let mut first = Uid(0);
        for (position, one) in self.0.iter().enumerate() {
            let edge = self.0[position..].iter().map(TimeReturn::edge).fold(one.edge(), Uid::min);
            if first <= edge {
                runs.push(IdRun { ids: first..=edge, postdated_by: None });
            }
            runs.push(IdRun { ids: one.postdated_ids(), postdated_by: Some(position) });
            first = Uid(edge.0 + 1);
        }
        runs.push(IdRun { ids: first..=Uid(u128::MAX), postdated_by: None });
        runs
    }

    pub fn is_in(&self, run: &IdRun, id: Uid) -> bool {
        run.ids.contains(&id) && self.0.iter().position(|one| one.postdates(id)) == run.postdated_by
    }

    /// Returns a key that sorts ids in the order in which they were made.
    pub fn rank(&self, id: Uid) -> (Option<usize>, Uid) {
        (self.runs().iter().position(|run| self.is_in(run, id)), id)
    }

    fn place(&self, id: Uid) -> Uid {
        self.0.iter().fold(id, |id, one| if one.postdates(id) { one.edge() } else { id })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The shop was at 900 and has returned to 300. Then it has reached 350, and returned to 200.
    fn twice() -> TimeReturns {
        let first = TimeReturn { index: 50, reign: 5, from_ms: 900, to_ms: 300 };
        TimeReturns(vec![first, TimeReturn { index: 70, reign: 7, from_ms: 350, to_ms: 200 }])
    }

    #[test]
    fn times_that_count_never_go_back() {
        let entries = [(10, 100), (20, 250), (30, 800), (50, 300), (60, 350), (70, 200), (80, 850)];
        assert_eq!(entries.map(|(index, ms)| twice().entry_ms(index, ms)), [100, 200, 200, 200, 200, 200, 850]);

        let ids = [(100, 1), (250, 1), (800, 4), (350, 6), (200, 7), (850, 7), (850, 0)];
        assert_eq!(ids.map(|(ms, reign)| twice().id_ms(Uid::new(ms, reign, 0))), [100, 200, 200, 200, 200, 850, 850]);
        assert_eq!(twice().total_ms(), 750);
    }

    /// twitter-archive/snowflake#6: ids were issued again when the clock passed a time for the second time.
    #[test]
    fn each_id_is_in_one_run_also_where_old_and_new_ones_have_the_same_time() {
        let once = TimeReturns(twice().0[..1].to_vec());
        let run_of = |returns: &TimeReturns, id: Uid| {
            let found = returns.runs().into_iter().enumerate().filter(|(_, run)| returns.is_in(run, id));
            Vec::from_iter(found.map(|(position, _)| position))
        };
        let ids = [(300, 4), (301, 4), (900, 4), (300, 5), (900, 5)].map(|(ms, reign)| Uid::new(ms, reign, 1));
        assert_eq!(ids.map(|id| run_of(&once, id)), [[0], [1], [1], [2], [2]]);
        assert!(ids.is_sorted_by_key(|id| once.rank(*id)));

        for id in (0..1_000).step_by(50).flat_map(|ms| (0..9).map(move |reign| Uid::new(ms, reign, 0))) {
            assert_eq!(run_of(&twice(), id).len(), 1, "{} of epoch {}", id.time_ms(), id.reign());
        }
    }
}
