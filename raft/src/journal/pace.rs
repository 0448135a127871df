//! Lets a busy journal wait briefly for a larger entry.
//!
//! An entry costs about as much as ten orders. The clients that one entry has answered send their
//! next writes a moment later, so an entry that is closed at once just misses them.

use std::time::Duration;

/// Maximum time for which the next entry waits.
pub const JOURNAL_WAIT_MAX: Duration = Duration::from_millis(6);
/// Minimum number of answered and queued transactions at which the journal counts as busy.
const BUSY_COUNT_MIN: usize = 6;

/// The default waits for nothing.
#[derive(Clone, Copy, Default)]
pub(super) struct Pace {
    /// Time for which the last entry was in flight.
    pub(super) took: Duration,
    expected_count: usize,
    /// By the node's monotonic clock.
    until: Duration,
}

impl Pace {
    /// Returns the pace after an entry that was in flight from `closed` until `now`. `count` is the
    /// number of its transactions and of those in the queue. The wait is at most four times as long
    /// as the entry took, rounded up by the timer.
    pub(super) fn after(count: usize, closed: Duration, now: Duration) -> Self {
        let took = now.saturating_sub(closed);
        let expected_count = if count < BUSY_COUNT_MIN { 0 } else { count };
        Self { took, expected_count, until: now + (4 * took).min(JOURNAL_WAIT_MAX) }
    }

    pub(super) fn is_busy(self) -> bool {
        self.expected_count > 0
    }

    /// Returns the time for which this many queued transactions still wait, if they do.
    pub(super) fn wait(self, queued_count: usize, now: Duration) -> Option<Duration> {
        (queued_count < self.expected_count && now < self.until).then(|| self.until.saturating_sub(now))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    #[test]
    fn few_clients_never_wait() {
        assert_eq!(Pace::after(5, ms(0), ms(10)).wait(1, ms(10)), None);
    }

    #[test]
    fn a_busy_journal_waits_for_all_its_clients() {
        let pace = Pace::after(64, ms(9), ms(10));
        assert_eq!([pace.wait(63, ms(10)), pace.wait(64, ms(10))], [Some(ms(4)), None]);
    }

    #[test]
    fn the_wait_after_a_slow_entry_is_limited() {
        let pace = Pace::after(64, ms(0), ms(900));
        assert_eq!([905, 906, 5_000].map(|now| pace.wait(1, ms(now))), [Some(ms(1)), None, None]);
    }
}
