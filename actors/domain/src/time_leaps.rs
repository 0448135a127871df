//! The latest leaps of log time after it was held. Each is recorded before it happens.
//!
//! The leader may fail in between, so a record counts only once log time has reached its end.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{DocumentBody, DocumentKind, GUARDS_LEVEL, NoAction},
    people::Permission,
    time::{DAY_MS, MINUTE_MS, Timestamp},
};

/// Maximum number of leaps that are kept.
const LEAPS_MAX: usize = 16;
/// Size from which a leap without evidence stays in doubt, and the time for which it does, in milliseconds.
const DOUBT_MS: i64 = DAY_MS;
/// Maximum difference between the recorded and the real times of a leap, in milliseconds.
const ERROR_MS: i64 = MINUTE_MS;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TimeLeaps {
    /// The latest leaps of the shop's time, the oldest first.
    pub leaps: Vec<TimeLeap>,
    /// The time to which an operator has last asked the shop to return.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub returned_to: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct TimeLeap {
    /// The shop's time when the clocks were first found far from it.
    pub held_at: Timestamp,
    /// The shop's time before the leap.
    pub from: Timestamp,
    /// The shop's time after the leap.
    pub to: Timestamp,
    /// Who has vouched for the new time; null if nobody has.
    pub vouched_by: Option<TimeVoucher>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub enum TimeVoucher {
    Witness,
    Operator,
}

impl TimeLeap {
    fn size_ms(&self) -> i64 {
        self.to.ms() - self.from.ms()
    }

    fn has_happened(&self, now_ms: i64) -> bool {
        now_ms >= self.to.ms() - ERROR_MS
    }
}

impl TimeLeaps {
    /// Replaces the last leap if that has not happened.
    pub fn record(&mut self, mut leap: TimeLeap) {
        if let Some(failed) = self.leaps.pop_if(|last| !last.has_happened(leap.from.ms())) {
            let is_same_hold = leap.held_at.ms() - failed.from.ms() < ERROR_MS;
            if is_same_hold {
                leap.held_at = leap.held_at.min(failed.held_at);
            }
        }

        self.leaps.push(leap);
        self.leaps.drain(..self.leaps.len().saturating_sub(LEAPS_MAX));
    }

    pub fn vouch(&mut self, voucher: TimeVoucher) {
        if let Some(last) = self.leaps.last_mut() {
            last.vouched_by.get_or_insert(voucher);
        }
    }

    /// Returns the end of the doubt that follows a large leap without evidence, while it lasts.
    pub fn doubted_until_ms(&self, now_ms: i64) -> Option<i64> {
        let last = self.leaps.last().filter(|last| last.vouched_by.is_none() && last.size_ms() > DOUBT_MS)?;
        Some(last.to.ms() + DOUBT_MS).filter(|until_ms| last.has_happened(now_ms) && now_ms < *until_ms)
    }

    /// Returns by how much something that was dated while log time was held looks older than it is.
    pub fn backdating_ms(&self, dated_ms: i64, now_ms: i64) -> i64 {
        let was_held = |leap: &&TimeLeap| (leap.held_at.ms()..leap.from.ms() + ERROR_MS).contains(&dated_ms);
        self.leaps.iter().filter(was_held).filter(|leap| leap.has_happened(now_ms)).map(TimeLeap::size_ms).sum()
    }
}

impl DocumentBody for TimeLeaps {
    const KIND: DocumentKind = DocumentKind {
        read_permission: Permission::ClusterRead,
        ..DocumentKind::settings(250, "time_leaps", "tlp_", "shop.time_leaps", GUARDS_LEVEL)
    };
    const IS_BOOKKEEPING: bool = true;
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::HOUR_MS;

    const HELD_MS: i64 = 100 * DAY_MS;
    const FROM_MS: i64 = HELD_MS + 10 * MINUTE_MS;

    fn leap(held_ms: i64, from_ms: i64, size_ms: i64) -> TimeLeap {
        let at = Timestamp::clamped;
        TimeLeap { held_at: at(held_ms), from: at(from_ms), to: at(from_ms + size_ms), vouched_by: None }
    }

    fn after(size_ms: i64) -> TimeLeaps {
        TimeLeaps { leaps: vec![leap(HELD_MS, FROM_MS, size_ms)], returned_to: None }
    }

    #[test]
    fn only_a_leap_of_days_without_evidence_stays_in_doubt_for_a_day() {
        let to_ms = FROM_MS + 7 * DAY_MS;
        let mut leaps = after(7 * DAY_MS);
        assert_eq!(leaps.doubted_until_ms(FROM_MS + HOUR_MS), None, "it has not happened");
        assert_eq!(leaps.doubted_until_ms(to_ms), Some(to_ms + DAY_MS));
        assert_eq!(leaps.doubted_until_ms(to_ms + DAY_MS), None);
        assert_eq!(after(9 * HOUR_MS).doubted_until_ms(FROM_MS + 9 * HOUR_MS), None);

        leaps.vouch(TimeVoucher::Operator);
        assert_eq!(leaps.doubted_until_ms(to_ms), None);
    }

    #[test]
    fn only_what_was_dated_during_the_hold_is_backdated() {
        let leaps = after(DAY_MS);
        let now_ms = FROM_MS + DAY_MS;
        let backdating_ms = |dated_ms| leaps.backdating_ms(dated_ms, now_ms);
        assert_eq!([HELD_MS - 1, HELD_MS, FROM_MS, now_ms].map(backdating_ms), [0, DAY_MS, DAY_MS, 0]);
        assert_eq!(leaps.backdating_ms(HELD_MS, FROM_MS + HOUR_MS), 0, "the clocks have returned instead");
    }

    #[test]
    fn a_leap_that_the_next_leader_repeats_counts_once_and_keeps_its_beginning() {
        let mut leaps = after(DAY_MS);
        leaps.record(leap(FROM_MS + 1_000, FROM_MS + 2_000, DAY_MS));
        assert_eq!(leaps.leaps, [leap(HELD_MS, FROM_MS + 2_000, DAY_MS)]);

        for day in 2..40 {
            leaps.record(leap(FROM_MS + day * DAY_MS, FROM_MS + day * DAY_MS, HOUR_MS));
        }
        assert_eq!(leaps.leaps.len(), LEAPS_MAX);
    }
}
