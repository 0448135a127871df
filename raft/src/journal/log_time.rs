//! Log time, as a leader advances it between its entries.
//!
//! Log time advances with the monotonic clock and is steered towards the time that the voters'
//! clocks agree on ([`crate::clock`]):
//!
//! - **Behind that time**, log time runs 1.5 times as fast until it has caught up. If it is too far
//!   behind, because the machine was suspended or the clocks were corrected, the reign ends, and
//!   the next one begins at the right time.
//! - **Ahead of that time**, log time goes back only if an operator orders a return. It does not
//!   stop either, but runs at half speed. So it is right again after twice the difference, and
//!   until then an order lives at most twice as long.
//! - **Far from that time**, log time waits for evidence first ([`super::clock_gap`]).
//! - **Without an agreed time**, because two clocks disagree, log time follows the monotonic clock
//!   alone. It cannot leap, so no order expires and no stored response is deleted too early.

use std::time::Duration;

use crate::clock::Span;

/// Divisor of the elapsed time that gives the largest correction: half of it.
const CORRECTION_PART: i64 = 2;

/// A clock that never goes back. All times are in microseconds.
#[derive(Default)]
pub(super) struct LogTime {
    /// Log time when the monotonic clock was at `since_us`.
    time_us: i64,
    since_us: i64,
    /// Range that log time is steered towards; `None` while the clocks of a majority are not known.
    target: Option<Span>,
}

impl LogTime {
    /// Returns log time in milliseconds.
    pub(super) fn at_ms(&self, now: Duration) -> i64 {
        self.at_us(micros(now)) / 1_000
    }

    fn at_us(&self, now_us: i64) -> i64 {
        let passed = (now_us - self.since_us).max(0);
        let time = self.time_us.saturating_add(passed);
        let Some(target) = self.target else { return time };
        let correction = passed / CORRECTION_PART;
        time.clamp(shown_us(target.earliest_ms, now_us), shown_us(target.latest_ms, now_us))
            .clamp(time - correction, time.saturating_add(correction))
    }

    /// Sets the target for the time from `now` on.
    pub(super) fn steer(&mut self, now: Duration, target: Option<Span>) {
        self.set_us(now, self.at_us(micros(now)));
        self.target = target;
    }

    /// Whether the time is known well enough to begin a reign.
    pub(super) fn has_target(&self) -> bool {
        self.target.is_some()
    }

    /// Returns the minimum number of milliseconds by which log time is behind its target.
    pub(super) fn behind_ms(&self, now: Duration) -> i64 {
        let now_us = micros(now);
        self.target.map_or(0, |target| shown_us(target.earliest_ms, now_us).saturating_sub(self.at_us(now_us)) / 1_000)
    }

    /// Moves forward to the target at once, if log time is behind it.
    pub(super) fn catch_up(&mut self, now: Duration) {
        if let Some(target) = self.target {
            let now_us = micros(now);
            self.set_us(now, self.at_us(now_us).max(shown_us(target.earliest_ms, now_us)));
        }
    }

    /// Follows another leader: log time continues from the time of the entry that is applied now.
    pub(super) fn follow(&mut self, now: Duration, entry_time_ms: i64) {
        *self = LogTime { target: None, ..LogTime::default() };
        self.set_us(now, entry_time_ms.saturating_mul(1_000));
    }

    /// Ensures that log time is no earlier than an entry that was applied.
    pub(super) fn pass(&mut self, now: Duration, entry_time_ms: i64) {
        self.set_us(now, self.at_us(micros(now)).max(entry_time_ms.saturating_mul(1_000)));
    }

    fn set_us(&mut self, now: Duration, time_us: i64) {
        self.time_us = time_us;
        self.since_us = micros(now);
    }
}

fn micros(now: Duration) -> i64 {
    i64::try_from(now.as_micros()).unwrap_or(i64::MAX)
}

/// Returns the current time of a clock that showed `ms` when the monotonic clock was at 0.
fn shown_us(ms: i64, now_us: i64) -> i64 {
    ms.saturating_mul(1_000).saturating_add(now_us)
}
