//! The state of the journal, and all code that changes it.

mod time;

use std::collections::{BTreeMap, VecDeque};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use agora_storage::codec;
use agora_storage::entry::{CheckpointBody, EntryBuilder, EntryHeader, EntryKind};
use agora_storage::meta::LogPosition;
use bytes::Bytes;
use futures_util::future::select;
use openraft::Raft;
use openraft::errors::ClientWriteError;
use parking_lot::Mutex;
use tokio::sync::{Notify, mpsc, oneshot, watch};

use super::answer::{Accepted, Waiter};
use super::clock_gap::{GapKeeper, GapState, TimeOrigins};
use super::level::Level;
use super::log_time::LogTime;
use super::pace::Pace;
use crate::applier::OnApplied;
use crate::apply::Applied;
use crate::config::{ENTRY_BYTES_MAX, RaftConfig};
use crate::counters::Counters;
use crate::error::{Lost, Refused};
use crate::machine::EngineMachine;
use crate::pulse::Pulse;
use crate::record;
use crate::stages::AppliedTimes;
use crate::types::{Callback, Sealed, TypeConfig, term_id};
use crate::world::Clock;

/// Interval at which the pump checks for work without being notified, such as after a quorum has
/// returned.
const PUMP_INTERVAL: Duration = Duration::from_millis(20);
/// Bits of a sequence number below the incarnation, so that numbers do not repeat after a restart.
const SEQUENCE_BITS: u32 = 40;
/// Minimum size of the queue, in bytes, to propose an entry while another one is in flight. If none
/// is, its [`Pace`] decides.
///
/// Every entry has a fixed cost on every node, about that of ten orders, so many small entries are
/// a waste: with 256 connections, an order costs 6 % less and completes sooner than with two small
/// entries always in flight.
const BESIDE_ANOTHER_BYTES: usize = 64 * 1024;
/// Bytes that each transaction takes in an entry besides its own.
const TRANSACTION_OVERHEAD_BYTES: usize = 4;

/// A period in which one leader decides without interruption.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reign {
    /// Number that apply gave to the reign's fence; grows over the life of the cluster.
    pub number: u64,
    /// Term of the leader.
    pub term: u64,
}

/// Limits and constants of one journal.
#[derive(Clone, Debug)]
pub(crate) struct Settings {
    pub(crate) node: u64,
    pub(crate) incarnation: u64,
    pub(crate) entry_count_max: usize,
    pub(crate) entry_bytes_max: usize,
    pub(crate) entries_in_flight_max: usize,
    pub(crate) queue_count_max: usize,
    pub(crate) queue_bytes_max: usize,
    /// Highest feature level that this program supports.
    pub(crate) feature_level: u32,
    pub(crate) clock_skew_max_ms: i64,
    pub(crate) trusts_clocks: bool,
}

impl Settings {
    pub(crate) fn new(config: &RaftConfig, incarnation: u64, feature_level: u32) -> Settings {
        Settings {
            node: config.node_id,
            incarnation,
            entry_count_max: config.entry_count_max,
            entry_bytes_max: config.entry_bytes_max,
            entries_in_flight_max: config.entries_in_flight_max,
            queue_count_max: config.queue_count_max,
            queue_bytes_max: config.queue_bytes_max,
            clock_skew_max_ms: config.clock_skew_max_ms,
            trusts_clocks: config.trusts_clocks,
            feature_level,
        }
    }
}

/// Results in flight from the apply thread to the waiting callers: one message per entry.
pub(crate) enum Answers<O> {
    Applied { index: u64, applied_at: Duration, outcomes: Vec<O>, waiters: Vec<Waiter<O>> },
    Lost { lost: Lost, waiters: Vec<Waiter<O>> },
}

/// The journal's state, shared by the callers, the pump and the apply thread.
pub(crate) struct ReignGate<O> {
    settings: Settings,
    clock: Arc<dyn Clock>,
    pulse: Arc<Pulse>,
    counters: Arc<Counters>,
    state: Mutex<GateState<O>>,
    /// Wakes the pump.
    work: Notify,
    /// Wakes tasks that wait until no entry is in flight.
    came_back: Notify,
    reign: watch::Sender<Option<Reign>>,
    gap: watch::Sender<Option<GapState>>,
    origins: TimeOrigins,
    answers: mpsc::UnboundedSender<Answers<O>>,
}

struct GateState<O> {
    /// Term that this node leads.
    leading: Option<u64>,
    reign: Option<Reign>,
    /// Sequence number of the fence in flight.
    fence: Option<u64>,
    queue: VecDeque<Queued<O>>,
    queue_bytes: usize,
    flights: BTreeMap<u64, EntryInFlight<O>>,
    /// Number of flights that count towards `entries_in_flight_max`.
    on_their_way: usize,
    pace: Pace,
    checkpoint: Option<CheckpointBody>,
    last_sequence: u64,
    /// Log time of the last entry stamped or applied.
    last_time_ms: i64,
    /// Log time as it advances between entries.
    log_time: LogTime,
    gap: GapKeeper,
    /// Whether the next fence sets log time back.
    wants_return: bool,
    /// Whether log time differs too much from this node's wall clock, which has been logged.
    differs: bool,
    level: Level,
    draining: bool,
    stopped: bool,
}

/// An accepted transaction that is not part of an entry yet.
struct Queued<O> {
    transaction: Bytes,
    waiter: Waiter<O>,
    since: Duration,
}

/// A closed entry whose outcome is not known yet.
struct EntryInFlight<O> {
    kind: EntryKind,
    /// 0 for a fence.
    reign: u64,
    waiters: Vec<Waiter<O>>,
    counted: bool,
    /// When the entry was closed, by the node's monotonic clock.
    closed: Duration,
}

/// An entry that is ready to be proposed to the engine.
pub(super) struct Closed<O> {
    pub(super) sequence: u64,
    pub(super) term: u64,
    pub(super) header: EntryHeader,
    transactions: Vec<Bytes>,
    _outcome: std::marker::PhantomData<O>,
}

impl<O: Send + 'static> ReignGate<O> {
    pub(crate) fn new(
        settings: Settings,
        clock: Arc<dyn Clock>,
        pulse: Arc<Pulse>,
        counters: Arc<Counters>,
    ) -> (Arc<ReignGate<O>>, mpsc::UnboundedReceiver<Answers<O>>) {
        let (answers, receiver) = mpsc::unbounded_channel();
        let last_sequence = settings.incarnation << SEQUENCE_BITS;
        let level = Level::new(settings.feature_level);
        let gate = ReignGate {
            settings,
            clock,
            pulse,
            counters,
            state: Mutex::new(GateState {
                leading: None,
                reign: None,
                fence: None,
                queue: VecDeque::new(),
                queue_bytes: 0,
                flights: BTreeMap::new(),
                on_their_way: 0,
                pace: Pace::default(),
                checkpoint: None,
                last_sequence,
                last_time_ms: 0,
                log_time: LogTime::default(),
                gap: GapKeeper::default(),
                wants_return: false,
                differs: false,
                level,
                draining: false,
                stopped: false,
            }),
            work: Notify::new(),
            came_back: Notify::new(),
            reign: watch::Sender::new(None),
            gap: watch::Sender::new(None),
            origins: TimeOrigins::default(),
            answers,
        };
        (Arc::new(gate), receiver)
    }

    pub(crate) fn reign(&self) -> Option<Reign> {
        *self.reign.borrow()
    }

    pub(crate) fn reign_watch(&self) -> watch::Receiver<Option<Reign>> {
        self.reign.subscribe()
    }

    pub(crate) fn propose(&self, reign: u64, transaction: Bytes) -> Result<Accepted<O>, Refused> {
        let taken = self.try_propose(reign, transaction);
        if taken.is_err() {
            self.counters.proposals_refused.one();
        }
        taken
    }

    fn try_propose(&self, reign: u64, transaction: Bytes) -> Result<Accepted<O>, Refused> {
        let bytes = transaction.len() + TRANSACTION_OVERHEAD_BYTES;
        if bytes > ENTRY_BYTES_MAX {
            return Err(Refused::TooLarge {
                bytes: transaction.len(),
                bytes_max: ENTRY_BYTES_MAX - TRANSACTION_OVERHEAD_BYTES,
            });
        }
        let mut state = self.state.lock();
        if state.draining || state.stopped {
            return Err(Refused::Draining);
        }
        if state.reign.is_none_or(|current| current.number != reign) {
            return Err(Refused::ReignOver);
        }
        if !self.pulse.quorum_fresh() {
            return Err(Refused::NoQuorum);
        }
        if state.queue.len() >= self.settings.queue_count_max
            || state.queue_bytes + bytes > self.settings.queue_bytes_max
        {
            return Err(Refused::Overloaded);
        }
        let (waiter, receiver) = oneshot::channel();
        let since = self.clock.monotonic();
        state.queue.push_back(Queued { transaction, waiter, since });
        state.queue_bytes += bytes;
        let ring = self.may_close(&state);
        drop(state);
        if ring {
            self.work.notify_one();
        }
        Ok((receiver, since))
    }

    /// Ends the current reign, if there is one, and logs the reason.
    pub(crate) fn end_reign(&self, reason: &str) {
        let mut state = self.state.lock();
        self.end_reign_locked(&mut state, reason);
        drop(state);
        self.work.notify_one();
    }

    fn end_reign_locked(&self, state: &mut GateState<O>, reason: &str) {
        let Some(reign) = state.reign.take() else { return };
        tracing::info!(reign = reign.number, term = reign.term, reason, "epoch ended");
        if state.leading == Some(reign.term) {
            self.counters.reigns_broken.one();
        }
        state.checkpoint = None;
        self.reign.send_replace(None);
        self.drop_queue(state);
    }

    /// Empties the queue. Its transactions were never proposed, so they are definitely not applied.
    fn drop_queue(&self, state: &mut GateState<O>) {
        let waiters: Vec<_> = state.queue.drain(..).map(|queued| queued.waiter).collect();
        state.queue_bytes = 0;
        self.answer_lost(Lost::NeverApplied, waiters);
    }

    fn answer_lost(&self, lost: Lost, waiters: Vec<Waiter<O>>) {
        if waiters.is_empty() {
            return;
        }
        if lost == Lost::NeverApplied {
            self.counters.never_applied.add(waiters.len() as u64);
        }
        // The send fails only after the callers' runtime has stopped, when no caller waits any
        // more.
        let _ = self.answers.send(Answers::Lost { lost, waiters });
    }

    /// Sets the term that this node leads; `None` if it is not the leader.
    pub(crate) fn set_leading(&self, term: Option<u64>) {
        let mut state = self.state.lock();
        if state.leading == term {
            return;
        }
        self.end_reign_locked(&mut state, "the term is over");
        state.leading = term;
        state.fence = None;
        state.wants_return = false;
        // Entries still in flight belong to an earlier leadership and no longer count.
        state.on_their_way = 0;
        for flight in state.flights.values_mut() {
            flight.counted = false;
        }
        drop(state);
        self.work.notify_one();
        self.came_back.notify_waiters();
    }

    /// Sets whether new transactions are rejected. Those already accepted still complete.
    pub(crate) fn set_draining(&self, draining: bool) {
        self.state.lock().draining = draining;
        self.work.notify_one();
    }

    /// Waits until the queue is empty and no entry is in flight.
    pub(crate) async fn drained(&self) {
        loop {
            let came_back = self.came_back.notified();
            {
                let state = self.state.lock();
                if state.queue.is_empty() && state.on_their_way == 0 {
                    return;
                }
            }
            came_back.await;
        }
    }

    /// Stops the journal: new transactions are rejected, and the outcome of entries in flight stays
    /// unknown.
    pub(crate) fn stop(&self) {
        let mut state = self.state.lock();
        state.stopped = true;
        self.end_reign_locked(&mut state, "the node is stopping");
        self.drop_queue(&mut state);
        let flights = std::mem::take(&mut state.flights);
        for flight in flights.into_values() {
            self.answer_lost(Lost::Unknown, flight.waiters);
        }
        state.on_their_way = 0;
        drop(state);
        self.work.notify_one();
        self.came_back.notify_waiters();
    }

    /// Requests a checkpoint as the next entry. Has no effect without a reign or while draining.
    pub(crate) fn want_checkpoint(&self, body: CheckpointBody) {
        let mut state = self.state.lock();
        if state.reign.is_some() && !state.draining {
            state.checkpoint = Some(body);
            drop(state);
            self.work.notify_one();
        }
    }

    /// Makes the next fence raise the feature level, and ends a reign at a lower one; `None`
    /// withdraws the request.
    pub(crate) fn raise_feature_level(&self, to: Option<u32>) {
        let mut state = self.state.lock();
        state.level.raise(to);
        if to.is_some_and(|to| state.level.in_force() < to) {
            self.end_reign_locked(&mut state, "the feature level rises");
            self.work.notify_one();
        }
    }

    /// Returns the feature level in force, as of the last entry applied here.
    pub(crate) fn feature_level(&self) -> u32 {
        self.state.lock().level.for_decisions()
    }

    pub(crate) fn knows_feature_level(&self) -> bool {
        self.state.lock().level.has_applied_entry()
    }

    /// Whether the queue may become an entry now, or only after an entry in flight has completed.
    fn may_close(&self, state: &GateState<O>) -> bool {
        let settings = &self.settings;
        let beside_another = state.queue_bytes >= BESIDE_ANOTHER_BYTES.min(settings.entry_bytes_max)
            || state.queue.len() >= settings.entry_count_max;
        if beside_another {
            return state.on_their_way < settings.entries_in_flight_max;
        }
        state.on_their_way == 0 && state.pace.wait(state.queue.len(), self.clock.monotonic()).is_none()
    }

    /// Returns the time after which the pump checks for work without being notified.
    fn pump_pause(&self) -> Duration {
        let state = self.state.lock();
        if state.on_their_way > 0 {
            return PUMP_INTERVAL;
        }
        // The wait may have ended since the pump last checked.
        let otherwise = if state.queue.is_empty() { PUMP_INTERVAL } else { Duration::ZERO };
        state.pace.wait(state.queue.len(), self.clock.monotonic()).unwrap_or(otherwise)
    }

    /// Returns the time that the last entry took, while another one is in flight and more will follow.
    pub(crate) fn entry_time(&self) -> Option<Duration> {
        let state = self.state.lock();
        let has_more = state.pace.is_busy() || !state.queue.is_empty();
        (state.on_their_way > 0 && has_more).then_some(state.pace.took)
    }

    /// Closes the next entry, if one can be proposed now.
    pub(super) fn close_next(&self) -> Option<Closed<O>> {
        let mut guard = self.state.lock();
        let state = &mut *guard;
        if state.stopped {
            return None;
        }
        let term = state.leading?;
        self.follow_clocks(state);
        let Some(reign) = state.reign else { return self.close_fence(state, term) };
        if state.on_their_way >= self.settings.entries_in_flight_max {
            return None;
        }
        if let Some(body) = state.checkpoint.take() {
            let payload = Bytes::from(codec::encode(&body));
            return Some(self.close(state, EntryKind::Checkpoint, reign.number, term, vec![payload], Vec::new()));
        }
        if state.queue.is_empty() || !self.may_close(state) {
            return None;
        }
        let mut bytes = 0;
        let (mut transactions, mut waiters) = (Vec::new(), Vec::new());
        let now = self.clock.monotonic();
        while let Some(queued) = state.queue.front() {
            let more = queued.transaction.len() + TRANSACTION_OVERHEAD_BYTES;
            let full =
                transactions.len() >= self.settings.entry_count_max || bytes + more > self.settings.entry_bytes_max;
            if full && !transactions.is_empty() {
                break;
            }
            bytes += more;
            state.queue_bytes -= more;
            if let Some(queued) = state.queue.pop_front() {
                self.counters.stages.queue.record(queued.since, now);
                transactions.push(queued.transaction);
                waiters.push(queued.waiter);
            }
        }
        Some(self.close(state, EntryKind::Transactions, reign.number, term, transactions, waiters))
    }

    fn close_fence(&self, state: &mut GateState<O>, term: u64) -> Option<Closed<O>> {
        let may = self.pulse.quorum_fresh() && self.pulse.clock_leads() && self.pulse.diverged().is_none();
        // Without the clocks of a majority, the reign might begin in the past: at the time of the
        // last entry.
        let is_known = state.log_time.has_target() && state.level.is_known(term) && !self.awaits_time(state, term);
        if state.fence.is_some() || state.draining || !may || !is_known {
            return None;
        }
        state.log_time.catch_up(self.clock.monotonic());
        let return_ms = self.take_return(state);
        let kind = if return_ms.is_some() { EntryKind::Return } else { EntryKind::Fence };
        let mut closed = self.close(state, kind, 0, term, Vec::new(), Vec::new());
        // The gate keeps its own time until the return is applied, because it may never be.
        closed.header.log_time_ms = return_ms.unwrap_or(closed.header.log_time_ms);
        state.fence = Some(closed.sequence);
        Some(closed)
    }

    fn close(
        &self,
        state: &mut GateState<O>,
        kind: EntryKind,
        reign: u64,
        term: u64,
        transactions: Vec<Bytes>,
        waiters: Vec<Waiter<O>>,
    ) -> Closed<O> {
        state.last_sequence += 1;
        let sequence = state.last_sequence;
        let header = EntryHeader {
            kind,
            reign,
            term,
            node: self.settings.node,
            sequence,
            log_time_ms: self.stamp(state),
            feature_level: state.level.next(kind),
            count: transactions.len() as u32,
        };
        let closed = self.clock.monotonic();
        state.flights.insert(sequence, EntryInFlight { kind, reign, waiters, counted: true, closed });
        state.on_their_way += 1;
        Closed { sequence, term, header, transactions, _outcome: std::marker::PhantomData }
    }

    /// Proposes entries until the node stops.
    pub(crate) async fn pump(self: Arc<Self>, raft: Raft<TypeConfig, EngineMachine>) {
        loop {
            while let Some(closed) = self.close_next() {
                self.counters.raft_entries.one();
                self.counters.transactions.add(if closed.header.kind == EntryKind::Transactions {
                    closed.transactions.len() as u64
                } else {
                    0
                });
                let (sequence, term) = (closed.sequence, closed.term);
                let sealed = encode(closed);
                self.counters.entry_bytes.add(sealed.0.len() as u64);
                let gate = self.clone();
                let responder = Callback::new(move |result: Result<_, ClientWriteError<TypeConfig>>| {
                    if let Err(error) = result {
                        gate.on_refused(sequence, &error);
                    }
                });
                let written = raft.write(sealed).with_leader(term_id(term)).responder(responder).await;
                if let Err(fatal) = written {
                    // The supervisor detects the same error and exits the process. The outcome of
                    // entries in flight stays unknown.
                    tracing::warn!(%fatal, "consensus engine stopped; accepting no more writes");
                    self.end_reign("the engine stopped");
                    return;
                }
            }
            // On a leader, a fence may become possible without a notification.
            let leads = self.state.lock().leading.is_some();
            if leads {
                select(pin!(self.work.notified()), pin!(self.pulse.activity.pause(self.pump_pause()))).await;
            } else {
                self.work.notified().await;
            }
            if self.state.lock().stopped {
                return;
            }
        }
    }

    /// Handles an entry that the engine rejected or discarded.
    pub(super) fn on_refused(&self, sequence: u64, error: &ClientWriteError<TypeConfig>) {
        let definite = !matches!(error, ClientWriteError::LogEntryDiscarded(_));
        let mut guard = self.state.lock();
        let state = &mut *guard;
        let Some(flight) = state.flights.get_mut(&sequence) else { return };
        if std::mem::take(&mut flight.counted) {
            state.on_their_way -= 1;
        }
        let kind = flight.kind;
        if definite && let Some(flight) = state.flights.remove(&sequence) {
            self.answer_lost(Lost::NeverApplied, flight.waiters);
        }
        if state.fence == Some(sequence) {
            state.fence = None;
        }
        if !kind.begins_reign() {
            let reason = if definite { "the engine refused an entry" } else { "the engine dropped an entry" };
            tracing::debug!(%error, "consensus engine did not accept an entry");
            self.end_reign_locked(state, reason);
        }
        drop(guard);
        self.came_back.notify_waiters();
        // The pump is not notified, because without a quorum a new fence would be rejected at once.
        // It checks again after its interval.
    }
}

impl<O: Send + 'static> OnApplied<O> for ReignGate<O> {
    fn on_applied(&self, at: LogPosition, header: Option<EntryHeader>, applied: Applied<O>, times: AppliedTimes) {
        let mut guard = self.state.lock();
        let state = &mut *guard;
        state.level.on_applied(at.term, header.as_ref());
        let Some(header) = header else {
            // The first fence of a new cluster waits until the leader's blank record is applied.
            self.work.notify_one();
            return;
        };
        let own = if header.node == self.settings.node { state.flights.remove(&header.sequence) } else { None };
        if header.kind == EntryKind::Return {
            self.set_time(state, header.log_time_ms);
        } else if own.is_none() || state.leading.is_none() {
            self.pass_time(state, header.log_time_ms);
        }
        if let Some(mut flight) = own {
            if flight.counted {
                state.on_their_way -= 1;
            }
            if flight.waiters.is_empty() {
                // Fences and checkpoints have no waiters.
            } else if applied.outcomes.len() == flight.waiters.len() {
                let waiters = std::mem::take(&mut flight.waiters);
                state.pace = Pace::after(waiters.len() + state.queue.len(), flight.closed, times.done);
                self.counters.stages.applied(at.index, waiters.len() as u64, flight.closed, times);
                let (index, applied_at, outcomes) = (at.index, times.done, applied.outcomes);
                let _ = self.answers.send(Answers::Applied { index, applied_at, outcomes, waiters });
            } else {
                tracing::error!(
                    event = "outcomes_incomplete",
                    index = at.index,
                    outcomes = applied.outcomes.len(),
                    waiters = flight.waiters.len(),
                    "an entry has more or fewer outcomes than transactions; the outcome of its requests is unknown"
                );
                self.answer_lost(Lost::Unknown, flight.waiters);
            }
        }
        if header.kind.begins_reign() {
            self.on_fence(state, at, &header, applied.reign);
        }
        if applied.ends_reign {
            self.end_reign_locked(state, "apply refused a transaction that no correct decision can produce");
        }
        let ring = state.leading.is_some();
        drop(guard);
        if ring {
            self.work.notify_one();
            self.came_back.notify_waiters();
        }
    }

    fn on_reset(&self, log_time_ms: i64, feature_level: u32) {
        let mut state = self.state.lock();
        state.level.on_reset(feature_level);
        // A snapshot can contain a return.
        self.set_time(&mut state, log_time_ms);
    }

    fn on_installed(&self) {
        let mut state = self.state.lock();
        self.end_reign_locked(&mut state, "a snapshot was installed");
        // The snapshot may contain their entries. Only a lookup of their idempotency keys can tell.
        let flights = std::mem::take(&mut state.flights);
        for flight in flights.into_values() {
            self.answer_lost(Lost::Unknown, flight.waiters);
        }
        state.on_their_way = 0;
        state.fence = None;
    }
}

impl<O: Send + 'static> ReignGate<O> {
    /// Handles an applied fence, whichever node proposed it.
    fn on_fence(&self, state: &mut GateState<O>, at: LogPosition, header: &EntryHeader, number: u64) {
        let ours = header.node == self.settings.node && state.fence == Some(header.sequence);
        if !ours {
            self.end_reign_locked(state, "a later fence was applied");
        }
        // From here on, apply rejects the transactions of older reigns that were not applied yet.
        let dead: Vec<u64> = state
            .flights
            .iter()
            .filter(|(_, flight)| flight.kind == EntryKind::Transactions && flight.reign < number)
            .map(|(sequence, _)| *sequence)
            .collect();
        for sequence in dead {
            if let Some(flight) = state.flights.remove(&sequence) {
                if flight.counted {
                    state.on_their_way -= 1;
                }
                self.answer_lost(Lost::NeverApplied, flight.waiters);
            }
        }
        if ours {
            state.fence = None;
            if state.leading == Some(header.term) {
                tracing::info!(reign = number, term = header.term, index = at.index, "epoch began");
                self.begin(state, Reign { number, term: header.term });
            }
        }
    }

    fn begin(&self, state: &mut GateState<O>, reign: Reign) {
        state.reign = Some(reign);
        self.counters.reigns.one();
        self.reign.send_replace(Some(reign));
    }
}

fn encode<O>(closed: Closed<O>) -> Sealed {
    let bytes = closed.transactions.iter().map(|transaction| transaction.len() + TRANSACTION_OVERHEAD_BYTES).sum();
    let mut builder = EntryBuilder::with_capacity(bytes);
    for transaction in &closed.transactions {
        builder.push(transaction);
    }
    record::seal(builder.finish(closed.header), closed.term)
}
