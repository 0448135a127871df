//! Ranges of keys in which the store has no rows.
//!
//! A removed row stays in the store as a tombstone until a compaction reaches the last level. The
//! start of a queue, of a list of open work or of a trimmed feed can have millions of them, and
//! each scan would step over all. Scans skip a gap with one seek instead.

use std::{
    ops::{Bound, Range},
    time::Duration,
};

use super::run::Run;
use crate::keyspaces::Keyspace;

/// Maximum number of gaps. The one that was found first makes room for a new one.
pub(super) const GAPS_MAX: usize = 1_024;

#[derive(Clone, Debug)]
pub(super) struct KeyGap {
    pub(super) keyspace: Keyspace,
    pub(super) keys: Range<Vec<u8>>,
    /// Estimated time of a scan through it. The parts of a divided gap share this time, so that new
    /// rows cannot turn one gap into many that each cost a seek and save nothing.
    pub(super) saving: Duration,
    /// Grows with each gap that is found or extended.
    pub(super) number: u64,
}

/// Gaps in the order of their keyspaces and keys. None is empty or touches another one.
#[derive(Clone, Default)]
pub(super) struct KeyGaps(pub(super) Vec<KeyGap>);

/// Returns the smallest key that is greater than `key`.
pub(super) fn after(key: &[u8]) -> Vec<u8> {
    [key, &[0]].concat()
}

impl KeyGap {
    /// Returns the parts before and after the rows that a run writes into this gap, and the widest
    /// part between two of them.
    fn without(&self, run: &Run) -> Vec<KeyGap> {
        let Range { start, end } = &self.keys;
        let slots = run.range(self.keyspace, Bound::Included(start), Bound::Excluded(end));
        let written = || slots.iter().filter(|slot| run.value(slot).is_some()).map(|slot| run.key(slot));
        let (Some(first), Some(last)) = (written().next(), written().next_back()) else { return vec![self.clone()] };
        let common_bytes = |(low, high): &(&[u8], &[u8])| low.iter().zip(*high).take_while(|(a, b)| a == b).count();
        let widest = written().zip(written().skip(1)).min_by_key(common_bytes);
        let mut parts = vec![start.clone()..first.to_vec()];
        parts.extend(widest.map(|(low, high)| after(low)..high.to_vec()));
        parts.push(after(last)..end.clone());
        parts.retain(|keys| !keys.is_empty());
        let count = parts.len() as u32;
        parts.into_iter().map(|keys| KeyGap { keys, saving: self.saving / count, ..*self }).collect()
    }
}

impl KeyGaps {
    /// Returns the gaps that overlap a range.
    pub(super) fn within(&self, keyspace: Keyspace, keys: &Range<Vec<u8>>) -> &[KeyGap] {
        let rest = &self.0[self.0.partition_point(|gap| (gap.keyspace, &gap.keys.end) <= (keyspace, &keys.start))..];
        &rest[..rest.partition_point(|gap| (gap.keyspace, &gap.keys.start) < (keyspace, &keys.end))]
    }

    /// Adds a gap, and joins it with those that it touches.
    pub(super) fn add(&mut self, mut new: KeyGap) {
        if new.keys.is_empty() {
            return;
        }
        let from = self.0.partition_point(|gap| (gap.keyspace, &gap.keys.end) < (new.keyspace, &new.keys.start));
        let to = self.0.partition_point(|gap| (gap.keyspace, &gap.keys.start) <= (new.keyspace, &new.keys.end));
        for gap in self.0.drain(from..to) {
            new.keys = new.keys.start.min(gap.keys.start)..new.keys.end.max(gap.keys.end);
            new.saving += gap.saving;
        }
        self.0.insert(from, new);
        self.limit();
    }

    /// Returns the gaps that remain after a run is written, without those that save too little.
    pub(super) fn without(&self, run: &Run, saving_min: Duration) -> KeyGaps {
        let parts = self.0.iter().flat_map(|gap| gap.without(run));
        let mut left = KeyGaps(parts.filter(|gap| gap.saving >= saving_min).collect());
        left.limit();
        left
    }

    fn limit(&mut self) {
        while self.0.len() > GAPS_MAX
            && let Some(oldest) = (0..self.0.len()).min_by_key(|at| self.0[*at].number)
        {
            self.0.remove(oldest);
        }
    }
}
