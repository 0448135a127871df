//! Tests of the gate without engine or network: entries are closed and applied by hand.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use agora_storage::entry::{EntryHeader, EntryKind};
use agora_storage::meta::LogPosition;
use bytes::Bytes;
use openraft::errors::{ClientWriteError, ForwardToLeader};
use tokio::sync::{mpsc, oneshot};

use super::answer::Placed;
use super::gate::{Answers, Closed, ReignGate, Settings};
use crate::applier::OnApplied;
use crate::apply::{Applied, StateDigest};
use crate::config::RaftConfig;
use crate::counters::Counters;
use crate::error::{Lost, Refused};
use crate::pulse::Pulse;
use crate::stages::AppliedTimes;
use crate::world::Clock;

/// A clock set by hand.
#[derive(Default)]
struct Hands {
    wall_ms: AtomicI64,
    monotonic_ms: AtomicU64,
}

impl Clock for Hands {
    fn wall_ms(&self) -> i64 {
        self.wall_ms.load(Ordering::Relaxed)
    }

    fn monotonic(&self) -> Duration {
        Duration::from_millis(self.monotonic_ms.load(Ordering::Relaxed))
    }
}

/// The wall clock when a desk is set up.
const START_MS: i64 = 1_000_000_000;
const HOUR_MS: i64 = 3_600_000;
const DAY_MS: i64 = 24 * HOUR_MS;

type Answer = oneshot::Receiver<Result<Placed<u64>, Lost>>;

struct Desk {
    gate: Arc<ReignGate<u64>>,
    answers: mpsc::UnboundedReceiver<Answers<u64>>,
    pulse: Arc<Pulse>,
    clock: Arc<Hands>,
    index: u64,
    reign: u64,
}

impl Desk {
    fn new(incarnation: u64, in_flight: usize) -> Desk {
        Desk::with_limits(incarnation, in_flight, 3, 5)
    }

    fn with_limits(incarnation: u64, in_flight: usize, entry_count_max: usize, queue_count_max: usize) -> Desk {
        let clock = Arc::new(Hands::default());
        clock.wall_ms.store(START_MS, Ordering::Relaxed);
        let pulse = Arc::new(Pulse::new(clock.clone(), 500));
        let config = RaftConfig {
            node_id: 1,
            entry_count_max,
            entries_in_flight_max: in_flight,
            queue_count_max,
            ..RaftConfig::default()
        };
        let settings = Settings::new(&config, incarnation, 3);
        let (gate, answers) = ReignGate::new(settings, clock.clone(), pulse.clone(), Arc::new(Counters::default()));
        gate.on_reset(0, 1);
        Desk { gate, answers, pulse, clock, index: 0, reign: 0 }
    }

    /// A desk with these voters.
    fn of(voters: &[u64]) -> Desk {
        let desk = Desk::new(1, 2);
        desk.pulse.observed.write().members.configs = vec![voters.iter().copied().collect()];
        desk
    }

    /// Leads a cluster of three voters, of which the third does not respond.
    fn of_three() -> Desk {
        let desk = Desk::of(&[1, 2, 3]);
        desk.measure(2, 0);
        desk.reign()
    }

    /// Leads a term in which a majority has just responded and the fence was applied.
    fn reigning(in_flight: usize) -> Desk {
        Desk::new(1, in_flight).reign()
    }

    fn reign(self) -> Desk {
        let mut desk = self;
        desk.lead(1);
        let fence = desk.close().unwrap();
        desk.apply(fence.header);
        desk
    }

    fn lead(&self, term: u64) {
        self.pulse.set_leading(Some(term));
        self.pulse.set_quorum(Some(0), false);
        self.gate.set_leading(Some(term));
    }

    /// Advances this node's clocks while the majority keeps responding.
    fn pass(&self, ms: i64) {
        self.clock.wall_ms.fetch_add(ms, Ordering::Relaxed);
        self.clock.monotonic_ms.fetch_add(ms.unsigned_abs(), Ordering::Relaxed);
        if self.pulse.leading().is_some() {
            self.pulse.set_quorum(Some(0), false);
        }
    }

    /// Records the clock of a peer that is `ahead_ms` ahead of this node's.
    fn measure(&self, peer: u64, ahead_ms: i64) {
        let now_ms = self.pulse.now_ms();
        self.pulse.clocks.record(peer, self.clock.wall_ms() + ahead_ms, now_ms, now_ms);
    }

    /// Advances the clocks by each of these durations, and closes and applies an entry after each.
    /// Returns the log times of the entries since the start.
    fn stamps(&mut self, passing_ms: &[i64]) -> Vec<i64> {
        let mut stamps = Vec::new();
        for ms in passing_ms {
            self.pass(*ms);
            self.propose("a").unwrap();
            let closed = self.close().unwrap();
            assert_eq!(closed.header.kind, EntryKind::Transactions);
            stamps.push(closed.header.log_time_ms - START_MS);
            self.apply(closed.header);
        }
        stamps
    }

    fn close(&self) -> Option<Closed<u64>> {
        self.gate.close_next()
    }

    fn propose(&self, transaction: &'static str) -> Result<Answer, Refused> {
        let reign = self.gate.reign().map_or(0, |reign| reign.number);
        self.gate.propose(reign, Bytes::from_static(transaction.as_bytes())).map(|(answer, _)| answer)
    }

    /// Applies an entry as the state machine would: fences count reigns, and each outcome is the
    /// index.
    fn apply(&mut self, header: EntryHeader) {
        self.index += 1;
        if header.kind.begins_reign() {
            self.reign += 1;
        }
        let applied = Applied {
            outcomes: vec![self.index; header.count as usize],
            reign: self.reign,
            state: StateDigest::default(),
            ends_reign: false,
        };
        let times = AppliedTimes { begun: Duration::ZERO, done: self.clock.monotonic() };
        self.gate.on_applied(LogPosition { index: self.index, term: header.term }, Some(header), applied, times);
    }

    fn refuse(&self, closed: &Closed<u64>, definite: bool) {
        let forward = ForwardToLeader::empty();
        let error = if definite {
            ClientWriteError::ForwardToLeader(forward)
        } else {
            ClientWriteError::LogEntryDiscarded(forward)
        };
        self.gate.on_refused(closed.sequence, &error);
    }

    /// Delivers the pending results, as the callers' runtime would.
    fn deliver(&mut self) {
        while let Ok(answer) = self.answers.try_recv() {
            match answer {
                Answers::Applied { index, applied_at, outcomes, waiters } => {
                    for (waiter, outcome) in waiters.into_iter().zip(outcomes) {
                        let _ = waiter.send(Ok(Placed { index, applied_at, outcome }));
                    }
                }
                Answers::Lost { lost, waiters } => {
                    for waiter in waiters {
                        let _ = waiter.send(Err(lost));
                    }
                }
            }
        }
    }

    /// Returns the result so far; `None` while it is pending.
    fn answer(&mut self, answer: &mut Answer) -> Option<Result<u64, Lost>> {
        self.deliver();
        answer.try_recv().ok().map(|answer| answer.map(|placed| placed.index))
    }
}

#[test]
fn a_reign_begins_with_an_applied_fence_and_only_one_is_on_its_way() {
    let mut desk = Desk::new(1, 2);
    assert!(desk.close().is_none(), "a follower proposes nothing");
    desk.lead(4);
    let fence = desk.close().unwrap();
    assert_eq!((fence.header.kind, fence.header.reign, fence.term), (EntryKind::Fence, 0, 4));
    assert!(desk.close().is_none());
    assert_eq!(desk.propose("early").unwrap_err(), Refused::ReignOver);
    desk.apply(fence.header);
    let reign = desk.gate.reign().unwrap();
    assert_eq!((reign.number, reign.term), (1, 4));
}

#[test]
fn a_busy_journal_closes_an_entry_when_its_clients_are_back_or_late() {
    let mut desk = Desk::with_limits(1, 2, 100, 100).reign();
    let close_after = |desk: &Desk, proposed: usize| {
        (0..proposed).for_each(|_| drop(desk.propose("a").unwrap()));
        desk.close().map(|closed| closed.header)
    };
    let first = close_after(&desk, 16).unwrap();
    assert_eq!(desk.gate.entry_time(), None, "no later entry would confirm a read barrier");
    desk.pass(2);
    desk.apply(first);
    assert!(close_after(&desk, 15).is_none());
    assert_eq!(desk.gate.entry_time(), None, "a read barrier must not wait for an entry that waits itself");
    let second = close_after(&desk, 1).unwrap();
    assert_eq!((second.count, desk.gate.entry_time()), (16, Some(Duration::from_millis(2))));
    desk.pass(2);
    desk.apply(second);
    assert!(close_after(&desk, 1).is_none());
    desk.pass(5);
    assert!(close_after(&desk, 0).is_none());
    desk.pass(1);
    assert_eq!(close_after(&desk, 0).unwrap().count, 1);
}

#[test]
fn what_waits_becomes_the_next_entry_within_its_bounds() {
    let mut desk = Desk::reigning(1);
    let mut answers: Vec<Answer> = ["a", "b", "c", "d", "e"].map(|t| desk.propose(t).unwrap()).into();
    assert_eq!(desk.propose("f").unwrap_err(), Refused::Overloaded);
    let first = desk.close().unwrap();
    assert_eq!(first.header.count, 3);
    assert!(desk.close().is_none(), "one entry is on its way, one may be");
    desk.apply(first.header);
    let second = desk.close().unwrap();
    assert_eq!(second.header.count, 2);
    desk.apply(second.header);
    let got: Vec<_> = answers.iter_mut().map(|answer| desk.answer(answer)).collect();
    assert_eq!(got, [2, 2, 2, 3, 3].map(|index| Some(Ok(index))));
}

#[test]
fn a_refused_entry_is_a_definite_no_and_ends_the_reign() {
    let mut desk = Desk::reigning(2);
    let mut first = desk.propose("a").unwrap();
    let closed = desk.close().unwrap();
    let mut queued = desk.propose("b").unwrap();
    desk.refuse(&closed, true);
    assert_eq!(desk.answer(&mut first), Some(Err(Lost::NeverApplied)));
    assert_eq!(desk.answer(&mut queued), Some(Err(Lost::NeverApplied)), "what never left is a definite no too");
    assert_eq!(desk.gate.reign(), None);
    let fence = desk.close().unwrap();
    desk.apply(fence.header);
    assert_eq!(desk.gate.reign().map(|reign| (reign.number, reign.term)), Some((2, 1)));
}

#[test]
fn a_dropped_entry_stays_unknown_until_a_later_fence_is_applied() {
    let mut desk = Desk::reigning(2);
    let mut answer = desk.propose("a").unwrap();
    let closed = desk.close().unwrap();
    desk.refuse(&closed, false);
    desk.pulse.set_leading(None);
    desk.gate.set_leading(None);
    assert_eq!(desk.answer(&mut answer), None);
    // Another leader's fence makes the outcome definite.
    let theirs =
        EntryHeader { kind: EntryKind::Fence, reign: 0, term: 2, node: 2, sequence: 9, count: 0, ..closed.header };
    desk.apply(theirs);
    assert_eq!(desk.answer(&mut answer), Some(Err(Lost::NeverApplied)));
}

#[test]
fn a_dropped_entry_may_still_be_applied_and_is_then_answered() {
    let mut desk = Desk::reigning(2);
    let mut answer = desk.propose("a").unwrap();
    let closed = desk.close().unwrap();
    desk.refuse(&closed, false);
    desk.pulse.set_leading(None);
    desk.gate.set_leading(None);
    desk.apply(closed.header);
    assert_eq!(desk.answer(&mut answer), Some(Ok(2)));
}

#[test]
fn waiters_survive_the_reign_that_proposed_them() {
    let mut desk = Desk::reigning(2);
    let mut answer = desk.propose("a").unwrap();
    let closed = desk.close().unwrap();
    desk.gate.end_reign("the test says so");
    let fence = desk.close().unwrap();
    assert_eq!(desk.answer(&mut answer), None);
    desk.apply(closed.header);
    assert_eq!(desk.answer(&mut answer), Some(Ok(2)));
    desk.apply(fence.header);
    assert_eq!(desk.gate.reign().map(|reign| reign.number), Some(2));
}

#[test]
fn a_fence_of_a_past_term_begins_no_reign() {
    let mut desk = Desk::new(1, 2);
    desk.lead(1);
    let old = desk.close().unwrap();
    desk.lead(2);
    let new = desk.close().unwrap();
    desk.apply(old.header);
    assert_eq!(desk.gate.reign(), None);
    desk.apply(new.header);
    assert_eq!(desk.gate.reign().map(|reign| (reign.number, reign.term)), Some((2, 2)));
}

#[test]
fn without_a_recent_answer_of_a_majority_nothing_is_taken_and_no_fence_is_made() {
    let desk = Desk::reigning(2);
    desk.clock.monotonic_ms.fetch_add(600, Ordering::Relaxed);
    assert_eq!(desk.propose("a").unwrap_err(), Refused::NoQuorum);
    desk.gate.end_reign("the test says so");
    assert!(desk.close().is_none());
    desk.pulse.set_quorum(Some(0), false);
    assert_eq!(desk.close().map(|closed| closed.header.kind), Some(EntryKind::Fence));
}

#[test]
fn log_time_catches_up_with_a_wall_clock_that_is_a_little_ahead() {
    let mut desk = Desk::reigning(2);
    desk.clock.wall_ms.fetch_add(900, Ordering::Relaxed);
    assert_eq!(desk.stamps(&[0, 100, 900, 800, 1_000]), [1, 150, 1_500, 2_700, 3_700]);
    assert_eq!(desk.gate.reign().map(|reign| reign.number), Some(1), "no reason for another reign");
    assert_eq!(desk.gate.clock_difference_ms(), Some(0));
}

#[test]
fn after_a_suspend_a_new_reign_begins_at_the_right_time() {
    let mut desk = Desk::reigning(2);
    // Only the wall clock advances: the monotonic clock stops while the machine is suspended.
    desk.clock.wall_ms.fetch_add(8 * HOUR_MS, Ordering::Relaxed);
    assert_eq!(desk.gate.clock_difference_ms(), Some(-8 * HOUR_MS));
    let mut queued = desk.propose("decided by the old time").unwrap();
    let fence = desk.close().unwrap().header;
    assert_eq!((fence.kind, fence.log_time_ms), (EntryKind::Fence, START_MS + 8 * HOUR_MS));
    assert_eq!(desk.answer(&mut queued), Some(Err(Lost::NeverApplied)));
    desk.apply(fence);
    assert_eq!(desk.stamps(&[5]), [8 * HOUR_MS + 5]);
    assert_eq!(desk.gate.clock_difference_ms(), Some(0));
}

#[test]
fn a_wall_clock_set_back_slows_log_time_and_does_not_stop_it() {
    let mut desk = Desk::reigning(2);
    desk.clock.wall_ms.fetch_sub(HOUR_MS, Ordering::Relaxed);
    assert_eq!(desk.stamps(&[0, 0, 10_000, 600_000]), [1, 2, 5_000, 305_000]);
    // Log time is right again after twice the difference.
    assert_eq!(desk.stamps(&[2 * HOUR_MS - 610_000, 1_000]), [HOUR_MS, HOUR_MS + 1_000]);
    assert_eq!(desk.gate.clock_difference_ms(), Some(0));
    assert_eq!(desk.gate.reign().map(|reign| reign.number), Some(1));
}

#[test]
fn more_than_a_thousand_entries_per_second_do_not_drive_log_time_away() {
    let mut desk = Desk::reigning(2);
    let stamps = desk.stamps(&[0; 2_000]);
    assert!(stamps.is_sorted() && stamps[1_999] <= 500, "{}", stamps[1_999]);
    assert_eq!(desk.stamps(&[1_000, 0]), [1_000, 1_001]);
}

#[test]
fn while_two_clocks_disagree_log_time_does_not_leap_and_writes_continue() {
    for ahead_ms in [2 * DAY_MS, -2 * DAY_MS] {
        let mut desk = Desk::of_three();
        desk.measure(2, 0);
        desk.clock.wall_ms.fetch_add(ahead_ms, Ordering::Relaxed);
        assert_eq!(desk.stamps(&[10, 10]), [10, 20]);
        // A new reign, here or on another node, changes nothing.
        desk.gate.end_reign("the test says so");
        desk.pass(100);
        let fence = desk.close().unwrap().header;
        assert_eq!(fence.log_time_ms, START_MS + 120, "{ahead_ms} ms ahead");
        desk.apply(fence);
        assert_eq!(desk.stamps(&[10]), [130]);
        assert_eq!(desk.gate.clock_difference_ms(), Some(-ahead_ms));
    }
}

#[test]
fn a_third_clock_decides_whether_log_time_follows_this_one() {
    for (third_ms, stamps) in [(0, [2_000, 3_500, 4_500]), (-DAY_MS, [2_000, 2_500, 3_000])] {
        let mut desk = Desk::of_three();
        desk.clock.wall_ms.fetch_add(500, Ordering::Relaxed);
        desk.measure(2, -DAY_MS);
        assert_eq!(desk.stamps(&[1_000]), [1_000]);
        desk.measure(3, third_ms);
        assert_eq!(desk.stamps(&[1_000, 1_000, 1_000]), stamps, "the third clock is {third_ms} ms ahead");
    }
}

#[test]
fn two_nodes_return_after_a_week_at_the_time_that_both_have_reached() {
    let desk = Desk::of(&[1, 2, 3]);
    desk.gate.on_reset(START_MS, 1);
    desk.clock.wall_ms.fetch_add(8 * DAY_MS, Ordering::Relaxed);
    desk.lead(1);
    assert!(desk.close().is_none(), "the clocks of a majority are not known yet");
    desk.measure(2, -DAY_MS);
    assert_eq!(desk.close().unwrap().header.log_time_ms, START_MS + 7 * DAY_MS);
}

#[test]
fn log_time_that_an_earlier_leader_moved_ahead_stays_ahead_and_slows_down() {
    let mut desk = Desk::new(1, 2);
    desk.gate.on_reset(START_MS + DAY_MS, 1);
    desk.lead(1);
    let fence = desk.close().unwrap().header;
    assert_eq!(fence.log_time_ms, START_MS + DAY_MS + 1);
    desk.apply(fence);
    assert_eq!(desk.stamps(&[1_000, 1_000]), [DAY_MS + 500, DAY_MS + 1_000]);
}

#[test]
fn a_new_leader_applies_the_entries_of_earlier_terms_before_a_fence_that_would_undo_a_return() {
    let mut desk = Desk::new(1, 2);
    desk.gate.on_reset(START_MS + 40 * DAY_MS, 10);
    desk.lead(2);
    assert!(desk.close().is_none());
    desk.pass(10_000);
    assert!(desk.close().is_none(), "the wait for a witness is over, but not that for the log");

    let (kind, log_time_ms) = (EntryKind::Return, START_MS + 9_000);
    desk.apply(EntryHeader { kind, reign: 0, term: 1, node: 2, sequence: 1, log_time_ms, feature_level: 10, count: 0 });
    let fence = desk.close().unwrap().header;
    assert_eq!((fence.kind, fence.log_time_ms), (EntryKind::Fence, START_MS + 10_000));
}

#[test]
fn a_return_that_the_engine_refuses_leaves_log_time_as_it_was() {
    let mut desk = Desk::reigning(2);
    desk.gate.on_reset(START_MS + 40 * DAY_MS, 10);
    assert!(desk.close().is_none());
    desk.pass(10_000);

    desk.gate.return_time(START_MS - HOUR_MS);
    assert!(desk.gate.reign().is_some(), "the operator has seen another clock");
    desk.gate.return_time(START_MS);
    let refused = desk.close().unwrap();
    assert_eq!((refused.header.kind, refused.header.log_time_ms), (EntryKind::Return, START_MS + 10_000));

    desk.refuse(&refused, true);
    let fence = desk.close().unwrap().header;
    assert!(fence.kind == EntryKind::Fence && fence.log_time_ms > START_MS + 40 * DAY_MS);
    desk.apply(fence);
    assert!(desk.gate.clock_gap().is_some());
}

#[test]
fn a_new_leader_continues_from_the_last_entry_and_the_time_since() {
    let mut desk = Desk::of(&[1, 2, 3]);
    desk.clock.wall_ms.fetch_add(DAY_MS, Ordering::Relaxed);
    let theirs = EntryHeader {
        kind: EntryKind::Checkpoint,
        reign: 1,
        term: 1,
        node: 2,
        sequence: 9,
        log_time_ms: START_MS,
        feature_level: 1,
        count: 0,
    };
    desk.apply(theirs);
    assert_eq!(desk.gate.log_time_ms(), START_MS);
    desk.pass(60_000);
    desk.measure(2, -DAY_MS);
    desk.lead(2);
    assert_eq!(desk.close().unwrap().header.log_time_ms, START_MS + 60_000);
}

#[test]
fn a_slow_wall_clock_never_stamps_before_what_was_applied() {
    let mut desk = Desk::new(1, 2);
    desk.gate.on_reset(START_MS + 500, 1);
    desk.lead(1);
    let fence = desk.close().unwrap();
    assert_eq!(fence.header.log_time_ms, START_MS + 501);
    desk.apply(fence.header);
}

#[test]
fn numbers_of_an_earlier_life_match_nobody_who_waits_now() {
    let desk = Desk::reigning(2);
    desk.propose("a").unwrap();
    let old = desk.close().unwrap().header;
    let mut reborn = Desk::new(2, 2);
    reborn.lead(7);
    let fence = reborn.close().unwrap();
    reborn.apply(fence.header);
    let mut answer = reborn.propose("b").unwrap();
    let new = reborn.close().unwrap().header;
    assert!(new.sequence > old.sequence);
    reborn.apply(EntryHeader { reign: 0, ..old });
    assert_eq!(reborn.answer(&mut answer), None);
}

#[test]
fn a_raised_feature_level_begins_with_a_new_reign() {
    let mut desk = Desk::reigning(2);
    let reign = desk.gate.reign().unwrap();
    desk.propose("decided at level 1").unwrap();
    let before = desk.close().unwrap();
    desk.gate.raise_feature_level(Some(2));
    assert_eq!(desk.propose("too late").unwrap_err(), Refused::ReignOver);
    let fence = desk.close().unwrap();
    assert_eq!((before.header.feature_level, fence.header.feature_level), (1, 2));
    desk.apply(before.header);
    assert_eq!(desk.gate.feature_level(), 1);
    desk.apply(fence.header);
    assert_eq!((desk.gate.feature_level(), desk.gate.reign().unwrap().number), (2, reign.number + 1));
    desk.propose("decided at level 2").unwrap();
    assert_eq!(desk.close().unwrap().header.feature_level, 2);
}

#[test]
fn a_stopping_node_answers_everyone() {
    let mut desk = Desk::reigning(1);
    let mut out = desk.propose("a").unwrap();
    let _closed = desk.close().unwrap();
    let mut waiting = desk.propose("b").unwrap();
    desk.gate.stop();
    assert_eq!(desk.answer(&mut out), Some(Err(Lost::Unknown)));
    assert_eq!(desk.answer(&mut waiting), Some(Err(Lost::NeverApplied)));
    assert_eq!(desk.propose("c").unwrap_err(), Refused::Draining);
}
