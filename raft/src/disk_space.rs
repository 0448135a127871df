//! Free disk space of the members, and what follows from it for one node.
//!
//! Nothing here is in the log: a full disk must not need a write to become known, or to be forgotten.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// Maximum of the free bytes below which a disk is [`DiskState::Exhausted`].
const EXHAUSTED_BYTES_MAX: u64 = 64 << 20;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum DiskState {
    #[default]
    Ok,
    /// Only a warning.
    Low,
    /// The remaining space is reserved for work that has already begun.
    Full,
    /// Most of that reserve is used, too.
    Exhausted,
}

impl DiskState {
    /// Returns the state after a measurement. Leaving a state takes a quarter more free space than
    /// its limit, so that a compaction does not switch it back and forth.
    pub(crate) fn next(self, free_bytes: u64, min_bytes: u64, warning_bytes: u64) -> DiskState {
        let limits = [
            (DiskState::Exhausted, (min_bytes / 4).min(EXHAUSTED_BYTES_MAX)),
            (DiskState::Full, min_bytes),
            (DiskState::Low, warning_bytes.max(min_bytes.saturating_mul(2))),
        ];
        let applies = |&(state, limit): &(DiskState, u64)| {
            free_bytes < limit.saturating_add(if self >= state { limit / 4 } else { 0 })
        };
        limits.into_iter().find(applies).map_or(DiskState::Ok, |(state, _)| state)
    }
}

/// A node's last measurement, judged by its own limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiskReport {
    pub free_bytes: u64,
    pub state: DiskState,
}

/// The disks of the cluster, as one node knows them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Disks {
    /// By node id. Releases before 0.8 report nothing, and count as having room.
    pub reports: BTreeMap<u64, DiskReport>,
    /// Whether every majority needs a full disk, so that new writes must be refused.
    pub is_guarded: bool,
    /// Whether this node accepts no entries, because it would run out of space and is not needed.
    pub is_paused: bool,
}

impl Disks {
    pub fn state(&self, node: u64) -> DiskState {
        self.reports.get(&node).map_or(DiskState::Ok, |report| report.state)
    }

    /// `voters` are those that node `own` reaches, including itself if it votes.
    pub(crate) fn judge(&mut self, own: u64, voters: &[u64], quorum: usize) {
        let below = |state| voters.iter().filter(|voter| self.state(**voter) < state).count();
        let is_guarded = voters.len() >= quorum && below(DiskState::Full) < quorum;
        let is_needed = voters.contains(&own) && below(DiskState::Exhausted) < quorum;
        self.is_paused = self.state(own) == DiskState::Exhausted && !is_needed;
        self.is_guarded = is_guarded;
    }
}

#[cfg(test)]
mod tests {
    use super::DiskState::{Exhausted, Full, Low, Ok};
    use super::*;

    #[test]
    fn a_state_ends_only_well_above_its_limit() {
        let mut state = Ok;
        let falling = [(4_000, Ok), (3_999, Low), (400, Low), (399, Full), (99, Exhausted)];
        let rising = [(124, Exhausted), (125, Full), (499, Full), (500, Low), (4_999, Low), (5_000, Ok)];
        for (free_bytes, expected) in falling.into_iter().chain(rising) {
            state = state.next(free_bytes, 400, 4_000);
            assert_eq!(state, expected, "{free_bytes}");
        }
        assert_eq!(Ok.next(0, 0, 0), Ok);
        assert_eq!(Ok.next(799, 400, 0), Low);
    }

    /// Nodes 1 to 3 vote. `expected` is whether writes are refused, and whether `own` pauses.
    #[track_caller]
    fn check(own: u64, states: &[DiskState], reached: &[u64], expected: (bool, bool)) {
        let reports = (1..).zip(states.iter().map(|&state| DiskReport { free_bytes: 0, state })).collect();
        let mut disks = Disks { reports, ..Disks::default() };
        disks.judge(own, reached, 2);
        assert_eq!((disks.is_guarded, disks.is_paused), expected);
    }

    #[test]
    fn only_a_disk_that_the_majority_needs_stops_writes() {
        check(1, &[Full, Low, Low], &[1, 2, 3], (false, false));
        check(1, &[Exhausted], &[1, 2, 3], (false, true));
        check(1, &[Exhausted, Full, Ok], &[1, 2, 3], (true, true));
        check(1, &[Exhausted, Ok, Ok], &[1, 2], (true, false));
        check(1, &[Exhausted; 3], &[1, 2, 3], (true, false));
        check(4, &[Ok, Ok, Full, Exhausted], &[1, 2, 3], (false, true));
        check(1, &[Ok; 3], &[1], (false, false));
    }
}
