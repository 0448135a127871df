//! Submits a write to the leader, on this node or another one, until it is decided or its deadline
//! has passed.
//!
//! A write is sent to the leader as a typed command and, if necessary, retried at a new leader with
//! the same key. It has exactly one of three results: it was decided, it was not applied, or its
//! outcome is unknown. Once an attempt *may* have reached a journal, only an outcome stored under
//! its key or a decision in a later reign gives a definite result. If a later attempt is rejected,
//! this says nothing about the earlier one.

use std::{
    cell::Cell,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use agora_domain::Answer;
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::{
    forward::forward,
    leader::Leader,
    metrics::ShopCounters,
    node::{LEADER_WAIT, ShopNode},
    purchase_gate::PurchaseStage,
    request::{Attempt, WriteError, WriteRequest, Written},
    spans::{OpenSpan, SpanRole},
};

/// Maximum pause between two attempts. A change of leader ends it early.
const ATTEMPT_PAUSE: Duration = Duration::from_millis(20);

tokio::task_local! {
    static HAS_WRITTEN: Cell<bool>;
}

/// Runs `work`, and also returns whether a write that its own task has submitted was accepted.
pub async fn noting_writes<T>(work: impl Future<Output = T>) -> (T, bool) {
    HAS_WRITTEN.scope(Cell::new(false), async { (work.await, HAS_WRITTEN.with(Cell::get)) }).await
}

/// Makes [`noting_writes`] ignore the writes so far.
pub fn forget_writes() {
    let _ = HAS_WRITTEN.try_with(|has_written| has_written.set(false));
}

/// Submits the writes of this node's clients.
pub(crate) struct Submitter {
    node: Arc<ShopNode>,
    leader: Arc<Leader>,
    /// `None` while writes reach a leader.
    trouble: Mutex<Option<Trouble>>,
}

/// A period in which writes find no leader or no quorum. Both times are monotonic.
#[derive(Clone, Copy)]
struct Trouble {
    since: Duration,
    /// Time of the last failed attempt.
    seen: Duration,
}

impl Submitter {
    pub(crate) fn new(leader: Arc<Leader>) -> Self {
        Self { node: Arc::clone(&leader.node), leader, trouble: Mutex::default() }
    }

    /// See [`crate::Shop::admit`].
    pub(crate) fn admit(&self, key_hash: impl FnOnce() -> u128) -> Result<(), WriteError> {
        if !self.node.gates.asked.is_full() || self.leader.remembers(key_hash()) {
            return Ok(());
        }
        Err(self.node.overloaded())
    }

    /// See [`crate::Shop::admit_purchase_step`].
    pub(crate) fn admit_purchase_step(&self, key_hash: impl FnOnce() -> u128) -> Result<(), WriteError> {
        if self.node.gates.asked_purchases.admits(PurchaseStage::Begun) || self.leader.remembers(key_hash()) {
            return Ok(());
        }
        Err(self.node.overloaded())
    }

    /// See [`crate::Shop::submit`].
    pub(crate) async fn submit(&self, request: WriteRequest, deadline: Instant) -> Result<Written, WriteError> {
        let begun = self.node.now();
        let is_purchase = PurchaseStage::of(&request.command).is_some();
        let place = (!is_purchase).then(|| self.node.gates.asked.count());
        let _purchase_place = is_purchase.then(|| self.node.gates.asked_purchases.count());
        let result = self.place(request, deadline).await;
        if let Some(place) = place
            && result == Err(WriteError::CROWDED)
        {
            place.turned_away();
        }
        if result.as_ref().is_ok_and(|written| !matches!(written.answer, Answer::Refused(_))) {
            let _ = HAS_WRITTEN.try_with(|has_written| has_written.set(true));
        }
        self.node.counters.stages.submit.record(begun, self.node.now());
        result
    }

    async fn place(&self, request: WriteRequest, deadline: Instant) -> Result<Written, WriteError> {
        if *self.node.stopping.borrow() {
            return Err(WriteError::ShuttingDown);
        }
        let mut leaders = self.node.raft.status_watch();
        let mut maybe_sent = false;
        loop {
            leaders.mark_unchanged();
            let no = match self.attempt(&request, deadline, maybe_sent).await {
                Attempt::Done(result) => {
                    self.trouble.lock().take();
                    return self.ended(*result, maybe_sent, request.trace);
                }
                Attempt::Unknown => {
                    maybe_sent = true;
                    WriteError::Unknown
                }
                Attempt::No(why) => why,
            };
            let patience = match no {
                WriteError::NoLeader | WriteError::NoQuorum => self.patience(),
                WriteError::Unknown => deadline,
                // Another attempt would lack the answers too, so the client repeats the request at once.
                WriteError::NeedsRates(_) if maybe_sent => return Err(WriteError::Unknown),
                // The leader rejected the write. If no earlier attempt may have reached a journal,
                // the client gets this error at once.
                _ => {
                    self.trouble.lock().take();
                    if !maybe_sent {
                        return self.ended(Err(no), false, request.trace);
                    }
                    deadline
                }
            };
            let now = Instant::now();
            if now >= deadline || (now >= patience && !maybe_sent) {
                return Err(if maybe_sent {
                    ShopCounters::add(&self.node.counters.unknown);
                    WriteError::Unknown
                } else if now >= patience {
                    WriteError::NoQuorum
                } else {
                    no
                });
            }
            // Wait for a change of leader. The pause is limited, because the current leader may be
            // about to begin its reign.
            let pause = tokio::time::timeout(ATTEMPT_PAUSE, leaders.changed());
            let _ = tokio::time::timeout_at(deadline, pause).await;
        }
    }

    fn ended(
        &self,
        mut result: Result<Written, WriteError>,
        maybe_sent: bool,
        trace: u128,
    ) -> Result<Written, WriteError> {
        match &mut result {
            Ok(written) => {
                // An outcome stored by an earlier attempt of this same request is not a replay.
                written.replayed &= !(maybe_sent && written.trace == trace);
                self.node.acknowledged.fetch_max(written.index, Ordering::Relaxed);
                if written.replayed {
                    ShopCounters::add(&self.node.counters.replays);
                }
            }
            Err(WriteError::KeyReused) => ShopCounters::add(&self.node.counters.key_conflicts),
            // The request in progress under this key may be an earlier attempt of this one. An
            // internal error is not stored under the key, so an earlier attempt that is still in
            // flight could be decided again.
            Err(WriteError::KeyInFlight | WriteError::Internal(_)) if maybe_sent => {
                ShopCounters::add(&self.node.counters.unknown);
                return Err(WriteError::Unknown);
            }
            Err(_) => {}
        }
        result
    }

    /// Returns the time until which a write may wait for a leader.
    fn patience(&self) -> Instant {
        let now = self.node.now();
        let mut trouble = self.trouble.lock();
        // Waiting writes retry every few milliseconds. If there was no attempt for longer than
        // `LEADER_WAIT`, the earlier problem may be over, so the full time for an election is
        // allowed again.
        let lasting = trouble.filter(|trouble| now.saturating_sub(trouble.seen) <= LEADER_WAIT);
        let since = lasting.map_or(now, |trouble| trouble.since);
        *trouble = Some(Trouble { since, seen: now });
        Instant::now() + LEADER_WAIT.saturating_sub(now.saturating_sub(since))
    }

    async fn attempt(&self, request: &WriteRequest, deadline: Instant, retry: bool) -> Attempt {
        match self.node.raft.leader() {
            Some(leader) if leader == self.node.id => self.leader.decide(request, deadline, retry).await,
            Some(leader) => {
                if let Err(error) = self.leader.check_level(&request.command) {
                    return Attempt::No(error);
                }
                let begun = self.node.now();
                let span = OpenSpan::child("forward", SpanRole::Client);
                let attempt = forward(&self.node, leader, request, deadline, retry, span.reference()).await;
                attempt.end_span(span);
                self.node.counters.stages.forward.record(begun, self.node.now());
                attempt
            }
            None => Attempt::No(WriteError::NoLeader),
        }
    }
}
