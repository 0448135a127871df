//! Compares the clocks of the voters, to determine the time, whether decisions may depend on it,
//! and whether this node may lead.
//!
//! Clocks are measured against this node's monotonic clock, which is never set. So a measurement
//! stays valid if the wall clock of this node jumps before the next one.
//!
//! The clocks in the middle decide: the median of an odd number, or the two in the middle of an
//! even number. As long as at most half of the known clocks are wrong, the right time is between
//! them. If two clocks disagree, nothing more is known.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;

/// Age after which a measurement no longer counts, in milliseconds, because its node no longer
/// responds.
const MEASUREMENT_AGE_MAX_MS: u64 = 3_000;

/// Earliest and latest time that a clock shows when this node's monotonic clock is at 0, in
/// milliseconds since the Unix epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Span {
    pub(crate) earliest_ms: i64,
    pub(crate) latest_ms: i64,
}

impl Span {
    /// Returns the span of a clock that was read without delay.
    pub(crate) fn exact(ms: i64) -> Span {
        Span { earliest_ms: ms, latest_ms: ms }
    }
}

struct Measurement {
    span: Span,
    /// Time of the measurement, in monotonic milliseconds.
    at_ms: u64,
}

/// The wall clocks of the peers, as last measured.
#[derive(Default)]
pub(crate) struct Clocks(Mutex<BTreeMap<u64, Measurement>>);

impl Clocks {
    /// Records that a peer's clock showed `wall_ms` at some moment between `sent_ms` and `now_ms`
    /// of the monotonic clock.
    pub(crate) fn record(&self, peer: u64, wall_ms: i64, sent_ms: u64, now_ms: u64) {
        let span = Span {
            earliest_ms: wall_ms.saturating_sub_unsigned(now_ms),
            latest_ms: wall_ms.saturating_sub_unsigned(sent_ms),
        };
        let mut measurements = self.0.lock();
        measurements.retain(|_, old| is_fresh(old, now_ms));
        measurements.insert(peer, Measurement { span, at_ms: now_ms });
    }

    /// Compares this node's clock, `own_ms` when the monotonic clock was at 0, with those known of
    /// the other voters.
    pub(crate) fn compare(&self, own: u64, own_ms: i64, now_ms: u64, configs: &[BTreeSet<u64>]) -> Comparison {
        let mut clocks = vec![Span::exact(own_ms)];
        for (peer, measurement) in self.0.lock().iter() {
            let votes = configs.iter().any(|voters| voters.contains(peer));
            if *peer != own && votes && is_fresh(measurement, now_ms) {
                clocks.push(measurement.span);
            }
        }
        let majority = configs.iter().map(|voters| voters.len() / 2 + 1).max().unwrap_or(1);
        Comparison::new(own_ms, &clocks, majority)
    }
}

fn is_fresh(measurement: &Measurement, now_ms: u64) -> bool {
    now_ms.saturating_sub(measurement.at_ms) <= MEASUREMENT_AGE_MAX_MS
}

/// This node's clock beside those of the other voters.
pub(crate) struct Comparison {
    own_ms: i64,
    /// From the first to the second clock in the middle; both are the same one if their number is
    /// odd.
    middle: Span,
    /// Difference of the clocks in the middle that no delay of a measurement explains.
    pub(crate) apart_ms: i64,
    /// Whether the clocks of a majority are known.
    has_majority: bool,
}

impl Comparison {
    /// `clocks` contains this node's own.
    fn new(own_ms: i64, clocks: &[Span], majority: usize) -> Comparison {
        let mut earliest: Vec<i64> = clocks.iter().map(|clock| clock.earliest_ms).collect();
        let mut latest: Vec<i64> = clocks.iter().map(|clock| clock.latest_ms).collect();
        earliest.sort_unstable();
        latest.sort_unstable();
        let (first, second) = ((clocks.len() - 1) / 2, clocks.len() / 2);
        Comparison {
            own_ms,
            middle: Span { earliest_ms: earliest[first], latest_ms: latest[second] },
            apart_ms: earliest[second] - latest[first],
            has_majority: clocks.len() >= majority,
        }
    }

    /// Returns by how many milliseconds this node's clock is ahead of those in the middle, as far as
    /// no delay explains it. If only two clocks are known, each is compared with the other.
    pub(crate) fn skew_ms(&self) -> i64 {
        let (after, before) = (self.own_ms - self.middle.latest_ms, self.own_ms - self.middle.earliest_ms);
        let apart_ms = self.apart_ms.max(0);
        after.max(0) + before.min(0) + if after + before > 0 { apart_ms } else { -apart_ms }
    }

    /// Whether this node may lead, because its clock is close enough to those in the middle. If
    /// only two clocks are known and disagree, both are.
    pub(crate) fn leads(&self, skew_max_ms: i64) -> bool {
        self.own_ms >= self.middle.earliest_ms - skew_max_ms && self.own_ms <= self.middle.latest_ms + skew_max_ms
    }

    /// Whether decisions may depend on time: the clocks in the middle agree, and this node's with
    /// them.
    pub(crate) fn is_trusted(&self, skew_max_ms: i64) -> bool {
        self.leads(skew_max_ms) && self.apart_ms <= skew_max_ms
    }

    /// Returns the time: this node's clock if it agrees with the others, and otherwise the span
    /// between the clocks in the middle. `None` while the clocks of a majority are not known.
    pub(crate) fn time(&self, skew_max_ms: i64) -> Option<Span> {
        let time = if self.is_trusted(skew_max_ms) { Span::exact(self.own_ms) } else { self.middle };
        self.has_majority.then_some(time)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY_MS: i64 = 86_400_000;

    /// Compares clocks of one majority of as many voters; the first is this node's.
    fn compared(clocks: &[i64]) -> Comparison {
        let spans: Vec<Span> = clocks.iter().copied().map(Span::exact).collect();
        Comparison::new(clocks[0], &spans, 1)
    }

    #[track_caller]
    fn check(clocks: &[i64], trusted: bool, leads: bool) {
        let comparison = compared(clocks);
        assert_eq!((comparison.is_trusted(1_000), comparison.leads(1_000)), (trusted, leads), "{clocks:?}");
    }

    #[test]
    fn the_skew_points_to_the_wrong_clock() {
        let clocks: [&[i64]; 6] = [&[7], &[5_000, 0, 0], &[0, 0, 5_000], &[-5_000, 0, 0], &[5_000, 0], &[0, 5_000]];
        assert_eq!(clocks.map(|clocks| compared(clocks).skew_ms()), [0, 5_000, 0, -5_000, 5_000, -5_000]);
    }

    #[test]
    fn only_a_clock_far_from_the_middle_may_not_lead() {
        check(&[0], true, true);
        check(&[0, 999], true, true);
        check(&[0, 1_500], false, true);
        check(&[0, DAY_MS, 10], true, true);
        check(&[0, -5_000, -5_100], false, false);
    }

    #[test]
    fn two_wrong_clocks_of_four_leave_somebody_to_lead() {
        check(&[0, 0, DAY_MS, DAY_MS], false, true);
        check(&[DAY_MS, 0, 0, DAY_MS], false, true);
        check(&[DAY_MS, 0, 0, 10], false, false);
    }

    #[test]
    fn the_time_is_this_clocks_if_it_agrees_and_open_if_two_disagree() {
        assert_eq!(compared(&[300, 0, 10]).time(1_000), Some(Span::exact(300)));
        assert_eq!(compared(&[DAY_MS, 0, 10]).time(1_000), Some(Span::exact(10)));
        let open = Some(Span { earliest_ms: 0, latest_ms: DAY_MS });
        assert_eq!(compared(&[DAY_MS, 0]).time(1_000), open);
        assert_eq!(compared(&[0, DAY_MS]).time(1_000), open);
        assert_eq!(Comparison::new(0, &[Span::exact(0)], 2).time(1_000), None, "one clock of three is no majority");
    }

    #[test]
    fn a_slow_answer_is_no_wrong_clock() {
        let clocks = Clocks::default();
        clocks.record(2, 1_002_000, 500, 2_500);
        let span = clocks.0.lock()[&2].span;
        assert_eq!(span, Span { earliest_ms: 999_500, latest_ms: 1_001_500 });
        let comparison = Comparison::new(1_001_000, &[Span::exact(1_001_000), span], 2);
        assert!(comparison.is_trusted(1_000) && comparison.leads(1_000));
    }
}
