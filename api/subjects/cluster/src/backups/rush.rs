//! Detects a rush from the growth of the log, so that a scheduled drill can yield to it.
//!
//! Rests do not suffice: a drill writes a second store, whose compactions never rest.

use agora_domain::time::MINUTE_MS;

/// Minimum growth of the log in a rush, in bytes per millisecond: about 40 checkouts a second.
const RUSH_BYTES_PER_MS: u64 = 250;
/// Minimum time over which the growth is measured.
const WINDOW_MS: u64 = 5_000;
/// Time for which a rush still counts, so that a drill does not begin in each lull.
const AFTERMATH_MS: u64 = 10 * MINUTE_MS.unsigned_abs();

#[derive(Default)]
pub struct RushWatch {
    /// The time and the written bytes at the beginning of the window.
    window: Option<(i64, u64)>,
    has_measured: bool,
    last_rush_ms: Option<i64>,
}

impl RushWatch {
    /// Returns false during a rush, soon after one, and until the first window has ended.
    pub fn is_calm(&mut self, now_ms: i64, log_bytes: u64) -> bool {
        let (begun_ms, bytes_before) = *self.window.get_or_insert((now_ms, log_bytes));
        let window_ms = now_ms.abs_diff(begun_ms);
        if window_ms >= WINDOW_MS {
            if log_bytes.saturating_sub(bytes_before) / window_ms >= RUSH_BYTES_PER_MS {
                self.last_rush_ms = Some(now_ms);
            }
            (self.window, self.has_measured) = (Some((now_ms, log_bytes)), true);
        }
        self.has_measured && self.last_rush_ms.is_none_or(|rush_ms| now_ms.abs_diff(rush_ms) >= AFTERMATH_MS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Takes pairs of seconds and megabytes.
    fn calm_at<const N: usize>(readings: [(i64, u64); N]) -> [bool; N] {
        let mut watch = RushWatch::default();
        readings.map(|(seconds, megabytes)| watch.is_calm(seconds * 1_000, megabytes * 1_000_000))
    }

    #[test]
    fn a_new_leader_measures_first_and_ignores_earlier_writes() {
        assert_eq!(calm_at([(0, 900), (4, 900), (5, 901)]), [false, false, true]);
    }

    #[test]
    fn a_rush_counts_until_ten_minutes_after_its_end() {
        let readings = [(0, 0), (5, 0), (10, 15), (15, 15), (20, 30), (619, 30), (620, 30)];
        assert_eq!(calm_at(readings), [false, true, false, false, false, false, true]);
    }

    #[test]
    fn a_clock_that_is_set_back_does_not_prolong_a_rush() {
        assert_eq!(calm_at([(9_000, 0), (9_005, 15), (0, 15)]), [false, false, true]);
    }
}
