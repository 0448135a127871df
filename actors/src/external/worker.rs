//! The worker of a lane: starts the calls that are due, and proposes their results.

use std::{
    collections::BTreeSet,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use agora_apply::{TransactionResult, schema};
use agora_domain::{
    Command, Document, Uid,
    calls::DEAD_LETTERS,
    document::Due,
    people::{Actor, Requester},
};
use agora_storage::Result;
use parking_lot::Mutex;
use tokio::{task::JoinSet, time::timeout};

use super::{
    backlog::CallBacklog,
    breaker::Breaker,
    connector::{CallFailure, CallResult, Connector},
    lane::{CallLane, LaneState},
    refusals::RefusalStreak,
};
use crate::{
    due_rows::DueRow,
    leader::Leader,
    request::WriteError,
    spans::{self, OpenSpan, SpanRole},
};

/// Time after which a call is repeated that has left its document unchanged.
const UNCHANGED_PAUSE: Duration = Duration::from_secs(30);
/// Time after which such a call is repeated while the service refuses all, as no breaker limits these.
const REFUSED_PAUSE: Duration = Duration::from_secs(120);
/// Time after which a call is repeated whose result the shop could not accept at the moment.
const BUSY_PAUSE: Duration = Duration::from_secs(1);
/// Maximum time for deciding and committing a result.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of rows that are skipped until the node restarts.
const ABANDONED_MAX: usize = 1_024;
const UNRECORDED: &str = "the service has responded, but the shop cannot accept its result: compare their records";

#[derive(PartialEq)]
enum ResultCommit {
    Done,
    Refused,
    /// The command could not be decided, because of a bug or a storage error.
    Broken,
    /// The shop is overloaded, or the epoch has ended.
    Busy,
}

struct LaneWorker {
    leader: Arc<Leader>,
    lane: Arc<CallLane>,
    connector: Box<dyn Connector>,
    /// Rows for which nothing can be recorded. If apply refuses, each repetition would end an epoch.
    abandoned: Mutex<BTreeSet<DueRow>>,
}

/// Works on a lane whenever this node is the leader, until the shop stops.
pub(crate) async fn run(leader: Arc<Leader>, lane: Arc<CallLane>, connector: Box<dyn Connector>) {
    let worker = Arc::new(LaneWorker { leader, lane, connector, abandoned: Mutex::default() });
    let (node, lane) = (&worker.leader.node, &worker.lane);
    let (mut stopping, mut reigns) = (node.stopping(), node.journal().reign_watch());
    let tick = Duration::from_millis(node.config.timer_tick_ms.max(1));
    // Calls outlive their epoch: a result is still true if this node also leads the next one.
    let mut calls = JoinSet::new();
    let mut reign = None;
    loop {
        let current = reigns.borrow_and_update().map(|reign| reign.number);
        if reign != current {
            reign = current;
            let mut state = lane.state.lock();
            state.backlog = reign.map(|_| CallBacklog::new(lane.config.number));
            state.breaker = Breaker::default();
            state.refusals = RefusalStreak::default();
        }
        while calls.try_join_next().is_some() {}
        if let Err(error) = worker.start_calls(&mut calls) {
            tracing::warn!(lane = lane.config.name, %error, "cannot read the due calls; trying again at the next tick");
        }
        // Lets other tasks run between consecutive scans.
        tokio::task::yield_now().await;
        tokio::select! {
            biased;
            _ = stopping.wait_for(|stop| *stop) => return,
            changed = reigns.changed() => if changed.is_err() { return },
            () = lane.wake.notified(), if reign.is_some() => {}
            Some(_) = calls.join_next() => {}
            () = node.raft.pause(tick), if reign.is_some() => {}
        }
    }
}

impl LaneWorker {
    fn start_calls(self: &Arc<Self>, calls: &mut JoinSet<()>) -> Result<()> {
        let (node, mut state) = (&self.leader.node, self.lane.state.lock());
        let LaneState { backlog: Some(backlog), breaker, in_flight, uncommitted, .. } = &mut *state else {
            return Ok(());
        };
        // Read before the view is opened, so that the view contains the rows that were reported.
        backlog.added(self.lane.added_ms.swap(i64::MAX, Ordering::AcqRel));
        let (now, now_ms) = (node.now(), node.journal().log_time_ms());
        let calling = in_flight.len() - self.connector.uncommitted_max().min(*uncommitted);
        let room = breaker.allowed(self.lane.config.calls_max, now).saturating_sub(calling);
        if room == 0 {
            return Ok(());
        }
        for row @ (_, id) in backlog.take(&*node.raft.rows().view()?, room, now_ms, now)? {
            if in_flight.contains(&id) {
                // The document has changed during a call, which must finish first.
                backlog.postpone(row, now);
            } else if !self.abandoned.lock().contains(&row) {
                in_flight.insert(id);
                calls.spawn(Arc::clone(self).process(row));
            }
        }
        if backlog.is_behind(now_ms) {
            self.lane.wake.notify_one();
        }
        Ok(())
    }

    async fn process(self: Arc<Self>, row: DueRow) {
        let pause = self.attempt(row).await.unwrap_or_else(|error| {
            tracing::warn!(id = %Uid(row.1), %error, "cannot read a document that is due; trying again later");
            Some(UNCHANGED_PAUSE)
        });
        let mut state = self.lane.state.lock();
        state.in_flight.remove(&row.1);
        if let (Some(backlog), Some(pause)) = (&mut state.backlog, pause) {
            backlog.postpone(row, self.leader.node.now() + pause);
        }
    }

    /// Makes a call and commits its result. Returns the pause before the next attempt, if the row is
    /// still due.
    async fn attempt(&self, row: DueRow) -> Result<Option<Duration>> {
        let Some(document) = self.due_document(row)? else { return Ok(None) };
        let mut commit = self.commit(row, self.call(&document).await).await;
        if matches!(commit, ResultCommit::Refused | ResultCommit::Broken)
            && let Some(document) = self.due_document(row)?
        {
            // Counting this as a failure leads to a dead letter, instead of calls without end.
            let failure = CallFailure::single(UNRECORDED);
            let now_ms = self.leader.node.journal().log_time_ms();
            commit = self.commit(row, self.connector.failed(&document, failure, now_ms)).await;
            if commit == ResultCommit::Refused && self.due_document(row)?.is_some() {
                self.abandon(row, "its failure was refused too");
            }
        }
        if commit == ResultCommit::Busy {
            return Ok(Some(BUSY_PAUSE));
        }

        let Some(after) = self.document(row)? else { return Ok(None) };
        let mut state = self.lane.state.lock();
        state.given_up += u64::from(after.keys.contains(&DEAD_LETTERS) && !document.keys.contains(&DEAD_LETTERS));
        let refuses_all = state.refusals.is_outage(self.leader.node.now());
        Ok(self.is_due(&after, row).then_some(if refuses_all { REFUSED_PAUSE } else { UNCHANGED_PAUSE }))
    }

    fn document(&self, (_, id): DueRow) -> Result<Option<Document>> {
        schema::load(self.leader.node.raft.rows().as_ref(), id)
    }

    fn is_due(&self, document: &Document, (at_ms, _): DueRow) -> bool {
        document.due == Some(Due { lane: self.lane.config.number, at_ms })
    }

    fn due_document(&self, row: DueRow) -> Result<Option<Document>> {
        Ok(self.document(row)?.filter(|document| self.is_due(document, row)))
    }

    /// Returns the command that records the result of a call. A known outage causes no writes.
    async fn call(&self, document: &Document) -> Option<Command> {
        let (node, limit) = (&self.leader.node, self.lane.config.timeout);
        let now_ms = node.journal().log_time_ms();
        let span = OpenSpan::under(spans::cause_of(document.id), ["call", self.lane.config.name], SpanRole::Client);
        let result = timeout(limit, self.connector.run(document, now_ms)).await;
        let result = result.unwrap_or_else(|_| Err(CallFailure::outage(format!("no response within {limit:?}"))));
        span.end(result.as_ref().err().map(|failure| if failure.is_outage { "unavailable" } else { "failed" }));
        match result {
            Ok(CallResult::Answered(command)) => {
                self.lane.count_answer(node.now());
                Some(command)
            }
            Ok(CallResult::Skipped(command)) => Some(command),
            Ok(CallResult::Mistyped { reason, command }) => {
                self.lane.count_failure(&CallFailure::single(reason), node.now());
                Some(command)
            }
            Ok(CallResult::Refused(refusal)) => {
                let refuses_all = self.lane.count_refusal(&refusal, node.now());
                if refuses_all && refusal.can_wait {
                    let failure = CallFailure { cause: refusal.cause, ..CallFailure::outage(refusal.reason) };
                    self.connector.failed(document, failure, now_ms)
                } else {
                    refusal.command
                }
            }
            Err(failure) => {
                let is_known_outage = self.lane.count_failure(&failure, node.now());
                if is_known_outage { None } else { self.connector.failed(document, failure, now_ms) }
            }
        }
    }

    async fn commit(&self, row: DueRow, command: Option<Command>) -> ResultCommit {
        let Some(command) = command else { return ResultCommit::Done };
        let span = OpenSpan::under(spans::cause_of(Uid(row.1)), ["commit", "result"], SpanRole::Internal);

        self.begin_commit();
        let commit = timeout(COMMIT_TIMEOUT, self.propose(row, &command)).await.unwrap_or(ResultCommit::Busy);
        self.lane.state.lock().uncommitted -= 1;

        span.end((commit != ResultCommit::Done).then_some("not recorded"));
        commit
    }

    fn begin_commit(&self) {
        let mut state = self.lane.state.lock();
        state.uncommitted += 1;
        if state.in_flight.len() >= self.lane.config.calls_max {
            self.lane.wake.notify_one();
        }
    }

    async fn propose(&self, row: DueRow, command: &Command) -> ResultCommit {
        let (lane, id) = (self.lane.config.name, Uid(row.1));
        let Some(reign) = self.leader.node.journal().reign() else { return ResultCommit::Busy };
        match self.leader.propose(reign.number, None, 0, &Requester::of(Actor::Provider), command).await {
            Ok(Some(pending)) => match pending.await.map(|placed| placed.outcome) {
                Ok(TransactionResult::Applied(_)) => ResultCommit::Done,
                Ok(TransactionResult::Impossible(reason)) => {
                    self.abandon(row, &reason);
                    ResultCommit::Done
                }
                Ok(_) | Err(_) => ResultCommit::Busy,
            },
            Ok(None) => {
                tracing::warn!(lane, %id, "the result of a call was refused; counting a failure if it stays due");
                ResultCommit::Refused
            }
            Err(WriteError::Internal(reason)) => {
                tracing::error!(lane, %id, reason, "cannot record the result of a call; counting a failure");
                ResultCommit::Broken
            }
            Err(_) => ResultCommit::Busy,
        }
    }

    fn abandon(&self, row: DueRow, reason: &str) {
        let (lane, id) = (self.lane.config.name, Uid(row.1));
        tracing::error!(lane, %id, reason, "cannot apply the result of a call; not trying again until this node restarts");
        let mut abandoned = self.abandoned.lock();
        if abandoned.len() < ABANDONED_MAX {
            abandoned.insert(row);
        }
    }
}
