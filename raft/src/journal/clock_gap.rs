//! Keeps log time from following clocks that are far from it, until the layer above has evidence.
//!
//! A host cannot tell downtime from a wrong clock, and all voters may share one time server. So while
//! their clocks are more than [`GAP_MS_MIN`] from log time, it is *held*: it runs by the monotonic
//! clock alone. An idle leader writes a checkpoint more often than that, so silence is no gap.

use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};

use serde::{Deserialize, Serialize};

use crate::clock::Span;

/// Difference from which two times contradict each other, in milliseconds.
pub const GAP_MS_MIN: i64 = 15 * 60_000;
/// Feature level from which log time is held. A leader of an earlier release is silent while idle.
pub(crate) const GAP_LEVEL: u32 = 10;
/// Maximum time for which an epoch waits for a witness before it begins with a held time, in milliseconds.
const WITNESS_WAIT_MS: i64 = 5_000;
/// Change of the clocks after which earlier evidence no longer counts, in milliseconds.
pub(super) const JUMP_MS_MIN: i64 = 60_000;
/// Maximum error of a witness, in milliseconds: it reports whole seconds, and its response takes time.
const WITNESS_ERROR_MS: i64 = 5_000;
/// Value of an origin that is not known.
const UNKNOWN: i64 = i64::MIN;

/// Log time beside clocks that are far from it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClockGap {
    pub state: GapState,
    pub log_ms: i64,
    /// The time of the voters' clocks.
    pub clock_ms: i64,
    /// The time of a witness that contradicts them.
    pub witness_ms: Option<i64>,
    /// Time since this node has found the gap.
    pub lasted_ms: i64,
}

impl ClockGap {
    pub fn is_clock_ahead(&self) -> bool {
        self.clock_ms > self.log_ms
    }

    /// Returns the time to which log time can return, if it is far ahead of that.
    pub fn return_ms(&self) -> Option<i64> {
        Some(self.witness_ms.unwrap_or(self.clock_ms)).filter(|right_ms| self.log_ms - right_ms > GAP_MS_MIN)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum GapState {
    /// Nothing shows which time is right.
    Held,
    /// Log time is wrong. It leaps forward with the next epoch, or runs at half speed until it returns.
    Closing,
    /// As [`Self::Closing`], and an operator has accepted that work continues by log time meanwhile.
    Accepted,
    /// A witness agrees with log time, so the clocks are wrong.
    Overruled,
}

impl GapState {
    pub fn is_in_doubt(self) -> bool {
        matches!(self, Self::Held | Self::Closing)
    }
}

/// The result of a search for evidence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeEvidence {
    /// No witness has responded, so an epoch need not wait for one any longer.
    Nothing,
    /// The clocks are taken to be right.
    Clocks,
    /// As [`Self::Clocks`], by the word of an operator.
    Confirmation,
    /// The present time of a witness that contradicts the clocks, in milliseconds.
    Witness(i64),
}

/// An *origin* is the time that a clock shows when the monotonic clock is at 0.
struct OpenGap {
    clock_origin_ms: i64,
    since_ms: i64,
    finding: GapFinding,
}

/// The strongest [`TimeEvidence`] about a gap.
#[derive(Clone, Copy, PartialEq, Eq)]
enum GapFinding {
    /// The first search has not ended.
    Pending,
    Nothing,
    Clocks,
    Confirmation,
    Witness {
        origin_ms: i64,
    },
}

/// The gap of one node. All `now_ms` are of the monotonic clock.
#[derive(Default)]
pub(super) struct GapKeeper {
    open: Option<OpenGap>,
    log_origin_ms: i64,
    /// As of the last comparison. A gap stays the same one while this changes only a little.
    clock_origin_ms: i64,
}

impl GapKeeper {
    /// Compares log time with the clocks, and returns the time towards which it is steered. Trusted
    /// clocks need no evidence, so they leave a gap only if they are behind.
    pub(super) fn target(&mut self, now_ms: i64, log_ms: i64, clocks: Span, are_trusted: bool) -> Span {
        self.log_origin_ms = log_ms - now_ms;
        let clock_origin_ms = self.log_origin_ms.clamp(clocks.earliest_ms, clocks.latest_ms);
        self.clock_origin_ms = clock_origin_ms;
        if !contradict(clock_origin_ms, self.log_origin_ms) || are_trusted && clock_origin_ms > self.log_origin_ms {
            self.open = None;
            return clocks;
        }

        self.open.take_if(|open| (open.clock_origin_ms - clock_origin_ms).abs() >= JUMP_MS_MIN);
        let finding = if are_trusted { GapFinding::Confirmation } else { GapFinding::Pending };
        let open = self.open.get_or_insert(OpenGap { clock_origin_ms, since_ms: now_ms, finding });
        match open.finding {
            GapFinding::Pending | GapFinding::Nothing => Span { earliest_ms: i64::MIN, latest_ms: i64::MAX },
            GapFinding::Clocks | GapFinding::Confirmation => clocks,
            GapFinding::Witness { origin_ms } => {
                Span { earliest_ms: origin_ms - WITNESS_ERROR_MS, latest_ms: origin_ms + WITNESS_ERROR_MS }
            }
        }
    }

    /// Ignores evidence that was sought for clocks which have jumped again since. `clock_ms` is the
    /// present time of the clocks that it is about.
    pub(super) fn weigh(&mut self, now_ms: i64, clock_ms: i64, evidence: TimeEvidence) {
        let is_about = |open: &&mut OpenGap| (open.clock_origin_ms + now_ms - clock_ms).abs() < JUMP_MS_MIN;
        let Some(open) = self.open.as_mut().filter(is_about) else { return };
        open.finding = match (evidence, open.finding) {
            (TimeEvidence::Nothing, GapFinding::Pending) => GapFinding::Nothing,
            (TimeEvidence::Nothing, known) | (TimeEvidence::Clocks, known @ GapFinding::Confirmation) => known,
            (TimeEvidence::Clocks, _) => GapFinding::Clocks,
            (TimeEvidence::Confirmation, _) => GapFinding::Confirmation,
            (TimeEvidence::Witness(time_ms), _) => GapFinding::Witness { origin_ms: time_ms - now_ms },
        };
    }

    pub(super) fn gap(&self, now_ms: i64) -> Option<ClockGap> {
        let open = self.open.as_ref()?;
        let state = match open.finding {
            GapFinding::Pending | GapFinding::Nothing => GapState::Held,
            GapFinding::Witness { origin_ms } if !contradict(origin_ms, self.log_origin_ms) => GapState::Overruled,
            GapFinding::Confirmation if open.clock_origin_ms < self.log_origin_ms => GapState::Accepted,
            GapFinding::Clocks | GapFinding::Confirmation | GapFinding::Witness { .. } => GapState::Closing,
        };
        Some(ClockGap {
            state,
            log_ms: self.log_origin_ms + now_ms,
            clock_ms: self.clock_origin_ms + now_ms,
            witness_ms: self.witness_origin_ms().map(|origin_ms| origin_ms + now_ms),
            lasted_ms: now_ms - open.since_ms,
        })
    }

    /// Whether a new epoch waits, so that an ordinary restart dates no order in the past.
    pub(super) fn awaits_witness(&self, now_ms: i64) -> bool {
        self.open
            .as_ref()
            .is_some_and(|open| open.finding == GapFinding::Pending && now_ms - open.since_ms < WITNESS_WAIT_MS)
    }

    fn witness_origin_ms(&self) -> Option<i64> {
        let GapFinding::Witness { origin_ms } = self.open.as_ref()?.finding else { return None };
        Some(origin_ms)
    }
}

/// The origins that every request reads, without a lock.
pub(super) struct TimeOrigins {
    log_ms: AtomicI64,
    witness_ms: AtomicI64,
    /// Whether log time is held at a gap. Otherwise it follows a clock that is ahead within moments.
    may_hold: AtomicBool,
}

impl Default for TimeOrigins {
    fn default() -> Self {
        Self { log_ms: AtomicI64::new(UNKNOWN), witness_ms: AtomicI64::new(UNKNOWN), may_hold: AtomicBool::new(false) }
    }
}

impl TimeOrigins {
    pub(super) fn set_log(&self, origin_ms: i64, may_hold: bool) {
        self.log_ms.store(origin_ms, Ordering::Relaxed);
        self.may_hold.store(may_hold, Ordering::Relaxed);
    }

    pub(super) fn set_witness(&self, keeper: &GapKeeper) {
        self.witness_ms.store(keeper.witness_origin_ms().unwrap_or(UNKNOWN), Ordering::Relaxed);
    }

    /// Returns the wall clock, unless it contradicts log time. The wall clock is the more exact of
    /// the two, because a follower knows log time only from the last entry.
    pub(super) fn shop_ms(&self, now_ms: i64, wall_ms: i64) -> i64 {
        let origin_ms = self.log_ms.load(Ordering::Relaxed);
        if origin_ms == UNKNOWN {
            return wall_ms;
        }

        let log_ms = origin_ms + now_ms;
        let follows_clock = wall_ms > log_ms && !self.may_hold.load(Ordering::Relaxed);
        if contradict(log_ms, wall_ms) && !follows_clock { log_ms } else { wall_ms }
    }

    /// Returns the wall clock, unless a witness contradicts it.
    pub(super) fn outside_ms(&self, now_ms: i64, wall_ms: i64) -> i64 {
        let origin_ms = self.witness_ms.load(Ordering::Relaxed);
        if origin_ms == UNKNOWN { wall_ms } else { origin_ms + now_ms }
    }
}

pub fn contradict(one_ms: i64, other_ms: i64) -> bool {
    one_ms.abs_diff(other_ms) > GAP_MS_MIN.unsigned_abs()
}
