//! How many writes of an import are in progress at the same time.
//!
//! Orders and imports share one log, so the latency of the import's writes shows how busy the cluster
//! is. The import sends more writes at the same time while their latency is close to the lowest one
//! measured, and fewer when it is higher.

use std::time::Duration;

use agora_actors::JOURNAL_WAIT_MAX;
use parking_lot::Mutex;

/// Number of writes that are always allowed, so that an import ends even in a busy shop.
const WRITES_MIN: f64 = 2.0;
const WRITES_MAX: f64 = 64.0;
/// The latency may be this many times that of a quiet cluster.
const LATENCY_FACTOR: f64 = 2.5;
/// The latency may be higher by this, in seconds. After the import has reduced its writes, the journal waits
/// so long for the missing ones. If that counted as load, each reduction would cause the next.
const JOURNAL_WAIT_S: f64 = JOURNAL_WAIT_MAX.as_secs_f64() + TIMER_MARGIN_S;
/// Time by which the timer of the journal may be late, in seconds.
const TIMER_MARGIN_S: f64 = 0.002;
/// Number of writes over which the latency is averaged.
const AVERAGED: f64 = 32.0;
/// By this factor, the lowest latency rises with each write, until a lower one is measured again. So
/// it follows a cluster that becomes slower for good, within minutes.
const FORGETTING: f64 = 1.000_002;

pub struct Pace(Mutex<Measured>);

struct Measured {
    writes: f64,
    /// Average latency of the last writes, in seconds.
    latency_s: f64,
    /// The lowest average so far, in seconds.
    lowest_s: f64,
}

impl Default for Pace {
    fn default() -> Self {
        Self(Mutex::new(Measured { writes: 8.0, latency_s: 1.0, lowest_s: 1.0 }))
    }
}

impl Pace {
    /// Returns how many writes may be in progress.
    pub fn writes(&self) -> usize {
        self.0.lock().writes as usize
    }

    /// Records the latency of a write that has succeeded.
    pub fn record(&self, took: Duration) {
        let mut measured = self.0.lock();
        measured.latency_s += (took.as_secs_f64() - measured.latency_s) / AVERAGED;
        measured.lowest_s = (measured.lowest_s * FORGETTING).min(measured.latency_s);
        let step = 1.0 / measured.writes;
        let is_fast = measured.latency_s <= measured.lowest_s * LATENCY_FACTOR + JOURNAL_WAIT_S;
        let writes = if is_fast { measured.writes + step } else { measured.writes - step };
        measured.writes = writes.clamp(WRITES_MIN, WRITES_MAX);
    }

    /// Records that the shop has no capacity for an import at the moment.
    pub fn back_off(&self) {
        let mut measured = self.0.lock();
        measured.writes = (measured.writes / 2.0).max(WRITES_MIN);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_import_gives_way_to_others_and_returns() {
        let pace = Pace::default();
        let after = |count: usize, latency_ms: u64| {
            (0..count).for_each(|_| pace.record(Duration::from_millis(latency_ms)));
            pace.writes()
        };
        assert_eq!(after(10_000, 5), 64);
        assert_eq!(after(10_000, 40), 2);
        assert_eq!(after(10_000, 10), 64);
        pace.back_off();
        assert_eq!(pace.writes(), 32);
    }

    #[test]
    fn the_wait_of_the_journal_is_no_load_also_on_a_fast_disk() {
        let pace = Pace::default();
        for latency_ms in [1, 8] {
            (0..10_000).for_each(|_| pace.record(Duration::from_millis(latency_ms)));
            assert_eq!(pace.writes(), 64);
        }
    }
}
