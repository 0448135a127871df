//! The interface of the journal for the layer above.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;

use super::answer::Placed;
use super::clock_gap::{ClockGap, GapState, TimeEvidence};
use super::gate::{Answers, Reign, ReignGate};
use crate::barrier::Barriers;
use crate::error::{BarrierError, Lost, Refused};
use crate::pulse::Pulse;

/// The pending result of an accepted transaction. Dropping it does not withdraw the transaction.
#[derive(Debug)]
pub struct Pending<O> {
    receiver: oneshot::Receiver<Result<Placed<O>, Lost>>,
    since: Duration,
}

impl<O> Pending<O> {
    /// When the transaction was accepted, by the node's monotonic clock.
    pub fn since(&self) -> Duration {
        self.since
    }
}

impl<O> Future for Pending<O> {
    type Output = Result<Placed<O>, Lost>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        // The sender is dropped without a result only when the node stops.
        Pin::new(&mut self.receiver).poll(context).map(|answer| answer.unwrap_or(Err(Lost::Unknown)))
    }
}

/// The only way for transactions to enter the log. Cheap to clone; all methods may be called from
/// any runtime or thread.
pub struct Journal<O> {
    gate: Arc<ReignGate<O>>,
    pulse: Arc<Pulse>,
    barriers: Arc<Barriers>,
}

impl<O> Clone for Journal<O> {
    fn clone(&self) -> Journal<O> {
        Journal { gate: self.gate.clone(), pulse: self.pulse.clone(), barriers: self.barriers.clone() }
    }
}

impl<O: Send + 'static> Journal<O> {
    pub(crate) fn new(gate: Arc<ReignGate<O>>, pulse: Arc<Pulse>, barriers: Arc<Barriers>) -> Journal<O> {
        Journal { gate, pulse, barriers }
    }

    /// Returns the current reign; `Some` only while this node leads it.
    pub fn reign(&self) -> Option<Reign> {
        self.gate.reign()
    }

    /// Watches the current reign. A watcher may miss reigns that follow each other quickly, but
    /// every reign has its own number.
    pub fn reign_watch(&self) -> watch::Receiver<Option<Reign>> {
        self.gate.reign_watch()
    }

    /// Returns log time in milliseconds since the Unix epoch. On a leader it advances between
    /// entries and follows the voters' clocks; on other nodes it is the time of the last applied
    /// entry.
    pub fn log_time_ms(&self) -> i64 {
        self.gate.log_time_ms()
    }

    /// Returns the present time on any node, in milliseconds since the Unix epoch: that of its clock,
    /// or log time as it continues from the last entry if the two contradict each other.
    pub fn now_ms(&self) -> i64 {
        self.gate.now_ms()
    }

    /// Returns the time that parties outside the cluster probably have: that of this node's clock, or
    /// of a witness that contradicts it.
    pub fn outside_ms(&self) -> i64 {
        self.gate.outside_ms()
    }

    /// Returns the gap between log time and the voters' clocks, if they contradict each other.
    pub fn clock_gap(&self) -> Option<ClockGap> {
        self.gate.clock_gap()
    }

    pub fn gap_watch(&self) -> watch::Receiver<Option<GapState>> {
        self.gate.gap_watch()
    }

    /// Reports the evidence about clocks that now show `clock_ms`. It has no effect if they have jumped
    /// again. Each node needs its own, and only that of the leader moves log time.
    pub fn weigh(&self, clock_ms: i64, evidence: TimeEvidence) {
        self.gate.weigh(clock_ms, evidence);
    }

    /// Ends the reign of this leader, and begins the next one at [`ClockGap::return_ms`]. It has no effect
    /// unless that is still about `to_ms`. Only the rows show whether the return was committed.
    pub fn return_time(&self, to_ms: i64) {
        self.gate.return_time(to_ms);
    }

    /// Returns log time minus the wall clock of this node, in milliseconds: positive if log time is
    /// ahead. `None` unless this node leads a reign.
    pub fn clock_difference_ms(&self) -> Option<i64> {
        self.gate.clock_difference_ms()
    }

    /// Returns the feature level in force, as of the last entry applied here. It rises only when an
    /// operator finishes an upgrade, and never during a reign: the level that a leader reads
    /// applies to everything it decides in that reign.
    pub fn feature_level(&self) -> u32 {
        self.gate.feature_level()
    }

    /// Whether an entry has been applied here. Until then, [`Self::feature_level`] returns 1.
    pub fn knows_feature_level(&self) -> bool {
        self.gate.knows_feature_level()
    }

    /// Appends a transaction to the queue. Never waits.
    ///
    /// # Errors
    /// Every error is definite: the transaction was not accepted and will never be applied.
    pub fn propose(&self, reign: u64, transaction: Bytes) -> Result<Pending<O>, Refused> {
        self.gate.propose(reign, transaction).map(|(receiver, since)| Pending { receiver, since })
    }

    /// Ends the current reign, if there is one. The next reign begins with a new fence.
    pub fn end_reign(&self, reason: &str) {
        self.gate.end_reign(reason);
    }

    /// Returns a read index: reads from rows that have reached it are linearizable as of this call.
    /// Works on any node, since a follower requests the index from the leader. Only one request is
    /// in flight at a time, and all callers that wait meanwhile share the next. Wait for the index
    /// with `wait_applied`.
    ///
    /// # Errors
    /// If no leader was reached before the deadline, or the leader reached no majority.
    pub async fn read_barrier(&self, deadline: Instant) -> Result<u64, BarrierError> {
        self.barriers.read_barrier(deadline).await
    }

    /// Returns the leader's applied index, without confirming its leadership with a majority. Reads
    /// at this index are monotonic with the leader, but not linearizable.
    ///
    /// # Errors
    /// If no leader was reached before the deadline.
    pub async fn leader_applied(&self, deadline: Instant) -> Result<u64, BarrierError> {
        self.barriers.leader_applied(deadline).await
    }

    /// Whether this node leads and received responses from a majority within its lease. If not,
    /// proposals are rejected.
    pub fn quorum_fresh(&self) -> bool {
        self.pulse.quorum_fresh()
    }

    /// Whether the voters' clocks agree, so that decisions may depend on time.
    pub fn clock_trusted(&self) -> bool {
        self.pulse.clock_trusted()
    }
}

/// Delivers results to the waiting callers, on their own runtime, so that the apply thread sends
/// one message per entry and not one per caller.
pub(crate) async fn deliver<O>(mut answers: mpsc::UnboundedReceiver<Answers<O>>) {
    while let Some(answer) = answers.recv().await {
        match answer {
            Answers::Applied { index, applied_at, outcomes, waiters } => {
                for (waiter, outcome) in waiters.into_iter().zip(outcomes) {
                    // The send fails if the caller has stopped waiting.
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
