//! The circuit breaker of a lane: while a service is down, only single calls probe it.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Number of latest calls that count. The breaker opens when half of them have failed.
const WINDOW: u32 = 20;
/// Number of consecutive failures that open the breaker, so that it also works for a quiet lane.
const STREAK: u32 = 5;
/// Interval between probes. It is short because buyers wait for the first call after an outage.
const PROBE_PAUSE: Duration = Duration::from_secs(2);
/// Time without a probe after which an outage is no longer reported, because no call waits.
const UNPROBED_MAX: Duration = Duration::from_secs(5 * 60);

/// Sent between nodes: append only. The numbers are those of the metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum BreakerState {
    Closed = 0,
    /// A call is in flight whose success would close the breaker.
    HalfOpen = 1,
    Open = 2,
}

#[derive(Default)]
pub(super) struct Breaker {
    /// One bit per call, set if it failed. The lowest bit is the latest call.
    failures: u32,
    /// Monotonic time of the next probe; `None` while the breaker is closed.
    probe_at: Option<Duration>,
}

impl Breaker {
    pub(super) fn is_open(&self) -> bool {
        self.probe_at.is_some()
    }

    pub(super) fn state(&self, in_flight: usize, now: Duration) -> BreakerState {
        match (self.probe_at.filter(|at| now < *at + UNPROBED_MAX), in_flight) {
            (None, _) => BreakerState::Closed,
            (Some(_), 0) => BreakerState::Open,
            (Some(_), _) => BreakerState::HalfOpen,
        }
    }

    /// Returns the number of calls that may be in flight.
    pub(super) fn allowed(&self, calls_max: usize, now: Duration) -> usize {
        self.probe_at.map_or(calls_max, |at| usize::from(at <= now))
    }

    pub(super) fn succeeded(&mut self) {
        self.failures = if self.probe_at.take().is_some() { 0 } else { self.failures << 1 };
    }

    pub(super) fn failed(&mut self, now: Duration) {
        self.failures = (self.failures << 1 | 1) % (1 << WINDOW);
        if self.failures.trailing_ones() >= STREAK || self.failures.count_ones() >= WINDOW / 2 {
            self.probe_at = Some(now + PROBE_PAUSE);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `x` is a failure, `.` a success.
    fn after(calls: &str) -> Breaker {
        let mut breaker = Breaker::default();
        calls.chars().for_each(|call| if call == 'x' { breaker.failed(Duration::ZERO) } else { breaker.succeeded() });
        breaker
    }

    #[test]
    fn five_consecutive_failures_or_half_of_twenty_open_the_breaker() {
        assert!(!after("xxxx.xxxx").is_open());
        assert!(after("..xxxxx").is_open());
        assert!(!after(&".x".repeat(9)).is_open());
        assert!(after(&".x".repeat(10)).is_open());
        assert!(!after(&"..x".repeat(100)).is_open());
    }

    #[test]
    fn an_outage_without_calls_is_not_reported_permanently() {
        let states = [PROBE_PAUSE, 2 * UNPROBED_MAX].map(|now| after("xxxxx").state(0, now));
        assert_eq!(states, [BreakerState::Open, BreakerState::Closed]);
    }

    #[test]
    fn an_open_breaker_allows_single_probes_until_one_succeeds() {
        let mut breaker = after(&".x".repeat(10));
        assert_eq!([Duration::ZERO, PROBE_PAUSE].map(|now| breaker.allowed(8, now)), [0, 1]);
        breaker.failed(PROBE_PAUSE);
        assert_eq!([PROBE_PAUSE, 2 * PROBE_PAUSE].map(|now| breaker.allowed(8, now)), [0, 1]);
        breaker.succeeded();
        breaker.failed(PROBE_PAUSE);
        assert_eq!(breaker.allowed(8, PROBE_PAUSE), 8, "earlier failures no longer count");
    }
}
