//! A set of periods of time.

use std::ops::Range;

use serde::{Deserialize, Serialize};

/// Maximum number of periods that a history keeps of one set. The oldest are dropped first.
pub const PERIODS_MAX: usize = 1_000;

/// Milliseconds since the Unix epoch.
pub type Interval = Range<i64>;

/// Invariant: the periods are sorted, and are neither empty nor touch each other.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeriodSet(Vec<Interval>);

impl PeriodSet {
    pub fn all(&self) -> &[Interval] {
        &self.0
    }

    pub fn add(&mut self, new: Interval) {
        if new.is_empty() || new.start < 0 {
            return;
        }
        let first = self.0.partition_point(|known| known.end < new.start);
        let end = self.0.partition_point(|known| known.start <= new.end);
        let joined = self.0.drain(first..end).fold(new, |all, one| all.start.min(one.start)..all.end.max(one.end));
        self.0.insert(first, joined);
    }

    pub fn merge(&mut self, other: &Self) {
        for period in &other.0 {
            self.add(period.clone());
        }
    }

    /// Returns the parts of `window` that are not in this set.
    pub fn gaps(&self, window: &Interval) -> Self {
        let (mut gaps, mut from) = (Self::default(), window.start);
        for period in &self.0 {
            gaps.add(from..period.start.min(window.end));
            from = from.max(period.end);
        }
        gaps.add(from..window.end);
        gaps
    }

    pub fn ms_within(&self, window: &Interval) -> i64 {
        self.0.iter().map(|period| (period.end.min(window.end) - period.start.max(window.start)).max(0)).sum()
    }

    /// Drops the time after `window`, and all periods before it but the last, which shows that a gap at
    /// the start of the window was measured.
    pub fn trim(&mut self, window: &Interval) {
        self.0.retain_mut(|period| {
            period.end = period.end.min(window.end);
            period.start < period.end
        });
        let old = self.0.partition_point(|period| period.end < window.start).saturating_sub(1);
        let surplus = self.0.len().saturating_sub(PERIODS_MAX);
        self.0.drain(..old.max(surplus));
    }
}
