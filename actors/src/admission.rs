//! Admission control: limits the number of pending writes, depending on their latency and on
//! rejections by the leader.
//!
//! A permanently full queue adds latency and no throughput, so the limit follows from latency. A
//! [`Gate`] measures the latency of its pending writes in intervals of a tenth of a second. While
//! the average exceeds [`TIME_WANTED`], the limit is the number of writes that complete in that
//! time (Little's law). Otherwise the limit grows again, faster with every interval without
//! overload. A burst after a quiet period is admitted in full, up to the configured maximum.
//!
//! Every node has two gates. [`Gates::deciding`] counts the writes that the node decides as leader,
//! for its own clients and for other nodes. [`Gates::asked`] counts the writes that its own clients
//! wait for, wherever they are decided. The API checks this gate before it parses a body, so that a
//! rejection is cheap. When the leader rejects one of these writes, the gate lowers its limit to
//! slightly less than the number of pending writes, and then raises it step by step. All nodes do
//! the same, so no node can displace the others at the leader, and few writes are forwarded only to
//! be rejected.
//!
//! The steps of a purchase have gates of their own, see `purchase_gate`.
//!
//! **Invariants**
//!
//! - The limit never falls below [`LEAST`].
//! - High latency alone never lowers the limit below [`CROWD`]: with so few pending writes, the
//!   machine is slow but not overloaded.
//! - Retries of writes that may have been sent before have reserved capacity.
//! - Time comes only from the injected [`Clock`].

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use agora_raft::Clock;
use parking_lot::Mutex;

use crate::purchase_gate::PurchaseGate;

/// One in this many places is reserved for retries of requests that may have been sent before.
const RETRY_RESERVE: u64 = 8;
/// Target for the average latency of writes under overload. Long enough for group commits of the
/// largest size and for a short stall of the disk; short enough that clients still wait.
const TIME_WANTED: Duration = Duration::from_millis(200);
/// Number of pending writes that is always admitted, however high the latency is, unless the leader
/// rejects writes. Enough for a thousand clients that each wait for one answer.
const CROWD: u64 = 1_200;
/// Number of pending writes that is always admitted, even right after the leader has rejected some.
const LEAST: u64 = 16;
/// Length of the interval after which a gate adjusts its limit.
const LOOK: Duration = Duration::from_millis(100);
/// Time without any completed or rejected write after which the limit returns to its maximum.
const MEMORY: Duration = Duration::from_secs(1);
/// In the first interval without overload, the limit grows by its maximum divided by this number.
/// In each further one, it grows by twice as much.
const STEP: u64 = 256;
/// Maximum number of times that the growth doubles.
const STEPS_MAX: u32 = 8;

/// The limit of a gate, and the measurements it is derived from.
#[derive(Debug)]
struct Lesson {
    /// Maximum of `limit`.
    bound: u64,
    /// Current maximum number of pending writes.
    limit: u64,
    /// Start of the current interval.
    since: Duration,
    /// Number of writes completed in this interval; `took` is the sum of their latencies.
    ended: u32,
    took: Duration,
    /// Whether the limit was lowered in this interval because the leader rejected a write.
    closed: bool,
    /// Number of consecutive intervals without overload, up to [`STEPS_MAX`].
    calm: u32,
}

impl Lesson {
    fn new(bound: u64) -> Self {
        Self { bound, limit: bound, since: Duration::ZERO, ended: 0, took: Duration::ZERO, closed: false, calm: 0 }
    }

    /// Records a completed write and its latency.
    fn ended(&mut self, now: Duration, took: Duration) {
        self.look(now);
        self.ended += 1;
        self.took += took;
    }

    /// Lowers the limit because the leader rejected a write. `inside` is the number of other
    /// pending writes.
    fn turned_away(&mut self, now: Duration, inside: u64) {
        self.look(now);
        // The first rejection in an interval also makes room for the other nodes, so that all get
        // an equal share. Further rejections only limit this node to its pending writes: a new
        // write is then sent only when an earlier one has completed.
        let room = if self.closed { 0 } else { inside / 16 };
        self.closed = true;
        self.limit = self.limit.min(inside - room).max(LEAST.min(self.bound));
    }

    fn look(&mut self, now: Duration) {
        let lasted = now.saturating_sub(self.since);
        if lasted < LOOK {
            return;
        }
        if lasted >= MEMORY {
            // A pause is no overload. There was an election, or there were no writes.
            (self.limit, self.calm) = (self.bound, 0);
        } else if self.ended > 0 && self.took / self.ended > TIME_WANTED {
            let served = u128::from(self.ended) * TIME_WANTED.as_nanos() / lasted.as_nanos();
            let served = u64::try_from(served).unwrap_or(u64::MAX).max(CROWD);
            (self.limit, self.calm) = (self.limit.min(served), 0);
        } else if self.closed {
            self.calm = 0;
        } else {
            let step = (self.bound / STEP).max(1) << self.calm;
            (self.limit, self.calm) = ((self.limit + step).min(self.bound), (self.calm + 1).min(STEPS_MAX));
        }
        (self.since, self.ended, self.took, self.closed) = (now, 0, Duration::ZERO, false);
    }
}

/// Counts pending writes and limits their number.
pub(crate) struct Gate {
    clock: Arc<dyn Clock>,
    inside: AtomicU64,
    /// Copy of the limit in `lesson`, which can be read without the lock.
    limit: AtomicU64,
    /// Number of retries admitted above the limit.
    reserve: u64,
    lesson: Mutex<Lesson>,
}

impl Gate {
    fn new(clock: &Arc<dyn Clock>, max: u64) -> Self {
        let reserve = max / RETRY_RESERVE;
        let bound = max - reserve;
        Self {
            clock: Arc::clone(clock),
            inside: AtomicU64::new(0),
            limit: AtomicU64::new(bound),
            reserve,
            lesson: Mutex::new(Lesson::new(bound)),
        }
    }

    /// Returns the number of pending writes.
    pub(crate) fn inside(&self) -> u64 {
        self.inside.load(Ordering::Relaxed)
    }

    /// Returns whether the limit is reached, so that a new write should be rejected.
    pub(crate) fn is_full(&self) -> bool {
        self.inside() >= self.limit.load(Ordering::Relaxed)
    }

    /// Admits a write if the limit allows it. A retry may also use the reserve.
    pub(crate) fn enter(&self, retry: bool) -> Option<Place<'_>> {
        let limit = self.limit.load(Ordering::Relaxed) + if retry { self.reserve } else { 0 };
        let before = self.inside.fetch_add(1, Ordering::Relaxed);
        if before < limit {
            return Some(Place { gate: self, since: self.clock.monotonic() });
        }
        self.inside.fetch_sub(1, Ordering::Relaxed);
        None
    }

    /// Counts a write that was admitted before, without checking the limit.
    pub(crate) fn count(&self) -> Place<'_> {
        self.inside.fetch_add(1, Ordering::Relaxed);
        Place { gate: self, since: self.clock.monotonic() }
    }

    fn learn(&self, teach: impl FnOnce(&mut Lesson)) {
        let mut lesson = self.lesson.lock();
        teach(&mut lesson);
        self.limit.store(lesson.limit, Ordering::Relaxed);
    }
}

/// A pending write. Its gate counts it until this value is dropped.
pub(crate) struct Place<'a> {
    gate: &'a Gate,
    since: Duration,
}

impl Place<'_> {
    /// Records that the leader rejected this write because of overload.
    pub(crate) fn turned_away(&self) {
        let now = self.gate.clock.monotonic();
        self.gate.learn(|lesson| lesson.turned_away(now, self.gate.inside().saturating_sub(1)));
    }
}

impl Drop for Place<'_> {
    fn drop(&mut self) {
        self.gate.inside.fetch_sub(1, Ordering::Relaxed);
        let now = self.gate.clock.monotonic();
        self.gate.learn(|lesson| lesson.ended(now, now.saturating_sub(self.since)));
    }
}

/// The gates of a node.
pub(crate) struct Gates {
    /// Writes that this node's clients wait for.
    pub(crate) asked: Gate,
    /// Writes that this node decides as leader.
    pub(crate) deciding: Gate,
    pub(crate) asked_purchases: PurchaseGate,
    pub(crate) deciding_purchases: PurchaseGate,
}

impl Gates {
    /// Each [`Gate`] admits up to `max` pending writes, including retries.
    pub(crate) fn new(clock: &Arc<dyn Clock>, max: u64) -> Self {
        Self {
            asked: Gate::new(clock, max),
            deciding: Gate::new(clock, max),
            asked_purchases: PurchaseGate::new(clock, max),
            deciding_purchases: PurchaseGate::new(clock, max),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    /// Simulates a leader that completes `per_second` writes, with up to `waiting` pending ones,
    /// for the time `lasts`. Returns the time at the end.
    fn serve(lesson: &mut Lesson, from: Duration, per_second: u32, waiting: u64, lasts: Duration) -> Duration {
        let step = Duration::from_secs(1) / per_second;
        let mut now = from;
        while now < from + lasts {
            now += step;
            let inside = waiting.min(lesson.limit);
            lesson.ended(now, step * u32::try_from(inside).unwrap());
        }
        now
    }

    #[test]
    fn a_thousand_callers_are_never_too_many_however_slow_the_machine() {
        for per_second in [200, 3_000, 50_000] {
            let mut lesson = Lesson::new(3_584);
            serve(&mut lesson, Duration::ZERO, per_second, 1_024, 10 * MEMORY);
            assert!(lesson.limit > 1_024, "{per_second} per second: {}", lesson.limit);
        }
    }

    #[test]
    fn a_crowd_waits_no_longer_than_wanted() {
        let mut lesson = Lesson::new(100_000);
        let now = serve(&mut lesson, Duration::ZERO, 20_000, 50_000, 4 * MEMORY);
        let time = Duration::from_secs(1) / 20_000 * u32::try_from(lesson.limit).unwrap();
        assert!(time > TIME_WANTED / 2 && time < TIME_WANTED * 2, "{time:?}");
        // Soon after the overload, there is room for any burst.
        serve(&mut lesson, now, 10_000, 100, 10 * LOOK);
        assert_eq!(lesson.limit, 100_000);
    }

    #[test]
    fn who_is_turned_away_by_the_leader_tries_less_and_comes_back() {
        let mut lesson = Lesson::new(3_584);
        lesson.turned_away(MS, 800);
        assert_eq!(lesson.limit, 750, "room for others");
        lesson.turned_away(2 * MS, 749);
        assert_eq!(lesson.limit, 749, "one that was tried in vain");
        for look in 1..100 {
            lesson.turned_away(MS + LOOK * look, 0);
        }
        assert_eq!(lesson.limit, LEAST, "never shut");
        let now = MS + LOOK * 100;
        let limits: Vec<u64> = (0..10)
            .map(|look| {
                lesson.ended(now + LOOK * look, MS);
                lesson.limit
            })
            .collect();
        assert!(limits[2] < 100 && limits[9] == 3_584, "{limits:?}");
    }

    #[test]
    fn a_standstill_is_no_crowd() {
        let mut lesson = Lesson::new(3_584);
        lesson.ended(MS, MS);
        for _ in 0..3_000 {
            lesson.ended(2 * MEMORY, 2 * MEMORY);
        }
        lesson.ended(2 * MEMORY + LOOK, MS);
        assert_eq!(lesson.limit, 3_584);
    }

    struct Still;

    impl Clock for Still {
        fn wall_ms(&self) -> i64 {
            0
        }

        fn monotonic(&self) -> Duration {
            Duration::ZERO
        }
    }

    #[test]
    fn retries_find_room_when_new_writes_do_not() {
        let clock: Arc<dyn Clock> = Arc::new(Still);
        let gate = Gate::new(&clock, 16);
        let mut places: Vec<Place<'_>> = (0..14).map(|_| gate.enter(false).unwrap()).collect();
        assert!(gate.is_full() && gate.enter(false).is_none());
        places.extend((0..2).map(|_| gate.enter(true).unwrap()));
        assert!(gate.enter(true).is_none());
        places.clear();
        assert!(gate.inside() == 0 && !gate.is_full());
    }
}
