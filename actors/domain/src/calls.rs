//! Calls to external services: when a document needs the next one, and how often it has failed.
//!
//! There is no separate queue. A document that contains [`CallAttempts`] returns their due time as
//! its own, and the leader's worker of that lane makes the call.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    backoff::Backoff,
    document::{Due, ListKey},
    id::Uid,
    time::Timestamp,
};

/// The documents of a kind whose call is not repeated until a person requests it.
pub const DEAD_LETTERS: ListKey = ListKey { list: u8::MAX, value: 0 };
/// Number of consecutive failures that make a dead letter. They take about eight minutes.
pub const FAILURES_MAX: u32 = 12;
/// Longest pause after a failure, in milliseconds.
const PAUSE_MS: Backoff<i64> = Backoff { first: 1_000, max: 120_000 };
/// Time for which a call is repeated because of outages, in milliseconds. If it still fails while
/// others succeed, the call itself must be the cause.
const OUTAGE_MS_MAX: i64 = 6 * 60 * 60 * 1_000;
/// Maximum length of a stored error, in characters. Its text comes from another system.
pub const ERROR_CHARS_MAX: usize = 300;

/// The state of the shop's calls to the provider.
///
/// The default means that the document needs no call.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct CallAttempts {
    /// The number of consecutive failures.
    pub count: u32,
    /// Why the last call has failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_error: Option<String>,
    /// Absent if no call is needed, and for a dead letter.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_at: Option<Timestamp>,
}

impl CallAttempts {
    /// Schedules a call that has not failed yet.
    pub fn at(at_ms: i64) -> Self {
        Self { next_at: Timestamp::from_ms(at_ms), ..Self::default() }
    }

    /// Returns a dead letter, for a failure that no retry can fix.
    pub fn dead(error: &str) -> Self {
        Self { count: 1, last_error: Some(error.chars().take(ERROR_CHARS_MAX).collect()), next_at: None }
    }

    /// Counts a failure of the document `id`, and schedules the retry or makes a dead letter. The
    /// late failure of a call that is no longer needed changes nothing.
    #[must_use]
    pub fn failed(&self, error: &str, now_ms: i64, id: Uid) -> Self {
        if self.next_at.is_none() {
            return self.clone();
        }
        let count = self.count + 1;
        let next_at = if count < FAILURES_MAX { Timestamp::from_ms(now_ms + pause_ms(count, id)) } else { None };
        Self { count, next_at, ..Self::dead(error) }
    }

    /// Whether an outage of the service counts as a failure. An outage can affect too few calls to
    /// open the breaker, so it does not count as the last failure until it has lasted for hours.
    pub fn counts_outage(&self, now_ms: i64) -> bool {
        self.count + 1 < FAILURES_MAX || self.next_at.is_some_and(|at| now_ms - at.ms() > OUTAGE_MS_MAX)
    }

    pub fn due(&self, lane: u16) -> Option<Due> {
        self.next_at.map(|at| Due { lane, at_ms: at.ms() })
    }

    pub fn is_dead(&self) -> bool {
        self.count > 0 && self.next_at.is_none()
    }

    pub fn is_idle(&self) -> bool {
        *self == Self::default()
    }
}

/// Returns between half and all of the exponential pause, so that calls that failed together are not
/// repeated together.
fn pause_ms(failures: u32, id: Uid) -> i64 {
    let half = PAUSE_MS.nth(failures - 1) / 2;
    // Fibonacci hashing spreads consecutive ids evenly.
    let hash = (id.0 as u64).wrapping_add(failures.into()).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    half + ((half * (hash >> 48) as i64) >> 16)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn pauses_double_up_to_two_minutes_and_end_in_a_dead_letter() {
        let mut calls = CallAttempts::at(0);
        for longest_s in [1, 2, 4, 8, 16, 32, 64, 120, 120, 120, 120] {
            calls = calls.failed("busy", 0, Uid(7));
            assert!((longest_s * 500..longest_s * 1_000).contains(&calls.due(16).unwrap().at_ms), "{calls:?}");
            assert!(!calls.is_dead());
        }
        calls = calls.failed(&"忙".repeat(1_000), 0, Uid(7));
        assert!(calls.is_dead() && calls.due(16).is_none());
        assert_eq!(calls.last_error, Some("忙".repeat(ERROR_CHARS_MAX)));
    }

    #[test]
    fn calls_that_fail_together_are_repeated_at_different_times() {
        assert_eq!((0..100).map(|id| pause_ms(1, Uid(id))).collect::<BTreeSet<_>>().len(), 100);
    }

    #[test]
    fn an_outage_makes_a_dead_letter_only_after_hours() {
        let last = CallAttempts { count: FAILURES_MAX - 1, ..CallAttempts::at(0) };
        assert!(CallAttempts::at(0).counts_outage(0));
        assert!(!last.counts_outage(OUTAGE_MS_MAX) && last.counts_outage(OUTAGE_MS_MAX + 1));
    }

    #[test]
    fn a_late_failure_schedules_no_call() {
        for calls in [CallAttempts::default(), CallAttempts::dead("wrong amount")] {
            assert_eq!(calls.failed("busy", 0, Uid(7)), calls);
        }
    }
}
