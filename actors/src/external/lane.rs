//! The state of lanes that their workers share with the apply thread and with readers.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc,
        atomic::{AtomicI64, Ordering},
    },
    time::Duration,
};

use agora_domain::{At, Change, DocumentEvent};
use agora_storage::{Result, rows::Rows};
use parking_lot::{Mutex, RwLock};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use super::{
    backlog::CallBacklog,
    breaker::{Breaker, BreakerState},
    connector::{CallFailure, CallRefusal, LaneConfig},
    refusals::RefusalStreak,
};

/// A lane as one node sees it. Sent between nodes, so its fields must never change.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct LaneStatus {
    pub name: String,
    /// `OPEN` while calls are paused after failures or the service refuses all of them, `HALF_OPEN`
    /// while paused calls are tried again.
    pub breaker: BreakerState,
    /// The number of calls in progress.
    pub in_flight: u64,
    /// Calls that are due and not in flight. Very long queues are not counted to their end.
    pub waiting: u64,
    /// How long the oldest due call has waited, in milliseconds.
    pub delay_ms: u64,
    /// Calls that the service has accepted since the node started.
    pub succeeded: u64,
    /// Calls that were refused or had no result since the node started.
    pub failed: u64,
    /// Why the last failed call has failed.
    pub last_error: Option<String>,
    /// Whether the service refuses all calls. It is not sent, so only the leader itself has it.
    #[serde(skip)]
    pub refuses_all: bool,
    /// Calls that have become dead letters since the node started. It is not sent either.
    #[serde(skip)]
    pub given_up: u64,
}

impl LaneStatus {
    /// Shows a service that refuses all calls as an open breaker, which nodes of every release can read.
    pub(crate) fn for_display(self) -> Self {
        let looks_healthy = self.breaker == BreakerState::Closed;
        let breaker = if self.refuses_all && looks_healthy { BreakerState::Open } else { self.breaker };
        Self { breaker, ..self }
    }
}

pub(crate) struct CallLane {
    pub(super) config: LaneConfig,
    /// Earliest due time of the rows that were added since the last scan. It is not part of `state`,
    /// because the apply thread must not wait for a scan.
    pub(super) added_ms: AtomicI64,
    pub(super) wake: Notify,
    pub(super) state: Mutex<LaneState>,
}

#[derive(Default)]
pub(super) struct LaneState {
    /// `None` unless this node is the leader.
    pub(super) backlog: Option<CallBacklog>,
    pub(super) breaker: Breaker,
    pub(super) refusals: RefusalStreak,
    /// Ids of the documents with a call in flight.
    pub(super) in_flight: BTreeSet<u128>,
    /// Number of those in flight whose result waits for its commit.
    pub(super) uncommitted: usize,
    pub(super) given_up: u64,
    succeeded: u64,
    failed: u64,
    last_error: Option<String>,
}

impl CallLane {
    pub(super) fn count_answer(&self, now: Duration) {
        let mut state = self.state.lock();
        state.succeeded += 1;

        let had_refused_all = std::mem::take(&mut state.refusals).is_outage(now);
        if had_refused_all && let Some(backlog) = &mut state.backlog {
            backlog.resume();
        }
        self.close_breaker(&mut state);
    }

    /// Returns whether the service refuses all calls.
    pub(super) fn count_refusal(&self, refusal: &CallRefusal, now: Duration) -> bool {
        let mut state = self.state.lock();
        state.failed += 1;
        state.last_error = Some(refusal.reason.clone());
        self.close_breaker(&mut state);

        let was_known = state.refusals.is_outage(now);
        state.refusals.add(refusal.party, now);
        let refuses_all = state.refusals.is_outage(now);
        if refuses_all && !was_known {
            tracing::warn!(event = "calls_refused", lane = self.config.name, "a service refuses all calls; alerting");
        }
        refuses_all
    }

    fn close_breaker(&self, state: &mut LaneState) {
        let lane = self.config.name;
        let was_open = state.breaker.is_open();
        state.breaker.succeeded();
        if was_open && let Some(backlog) = &mut state.backlog {
            backlog.resume();
            tracing::info!(event = "breaker_closed", lane, "a service responds again; resuming its calls");
        }
    }

    /// Returns whether the call has failed during an outage that was already known.
    pub(super) fn count_failure(&self, failure: &CallFailure, now: Duration) -> bool {
        let (lane, mut state) = (self.config.name, self.state.lock());
        let was_open = state.breaker.is_open();
        state.failed += 1;
        state.last_error = Some(failure.message.clone());
        if failure.is_outage {
            state.breaker.failed(now);
        }
        if !was_open && state.breaker.is_open() {
            tracing::warn!(
                event = "breaker_opened",
                lane,
                error = failure.message,
                "a service fails; pausing its calls"
            );
        }
        was_open && failure.is_outage
    }

    fn status(&self, rows: &dyn Rows, now_ms: i64, now: Duration) -> Result<LaneStatus> {
        let backlog = self.state.lock().backlog.clone();
        let (waiting, delay_ms) = backlog.map_or(Ok((0, 0)), |backlog| backlog.measure(&*rows.view()?, now_ms))?;
        let state = self.state.lock();
        Ok(LaneStatus {
            name: self.config.name.to_owned(),
            // Only the leader probes, so the breaker of a former leader would never close.
            breaker: state
                .backlog
                .as_ref()
                .map_or(BreakerState::Closed, |_| state.breaker.state(state.in_flight.len(), now)),
            in_flight: state.in_flight.len() as u64,
            waiting: waiting as u64,
            delay_ms,
            succeeded: state.succeeded,
            failed: state.failed,
            last_error: state.last_error.clone(),
            refuses_all: state.refusals.is_outage(now),
            given_up: state.given_up,
        })
    }
}

/// All lanes of a node, by their numbers.
#[derive(Default)]
pub(crate) struct CallLanes(RwLock<BTreeMap<u16, Arc<CallLane>>>);

impl CallLanes {
    pub(crate) fn add(&self, config: LaneConfig) -> Arc<CallLane> {
        let lane =
            Arc::new(CallLane { config, added_ms: i64::MAX.into(), wake: Notify::new(), state: Mutex::default() });
        let previous = self.0.write().insert(config.number, Arc::clone(&lane));
        assert!(previous.is_none(), "lane {} is started twice", config.number);
        lane
    }

    /// Reports the due rows of an entry to their workers. The rows must be readable already.
    pub(crate) fn applied(&self, at: At, changes: &[Change]) {
        for change in changes {
            if let Change::Document(_, event) = change
                && let DocumentEvent::Written { due: Some(due), .. } = event.as_ref()
                && let Some(lane) = self.0.read().get(&due.lane)
            {
                lane.added_ms.fetch_min(due.at_ms.max(at.time_ms), Ordering::AcqRel);
                if due.at_ms <= at.time_ms {
                    lane.wake.notify_one();
                }
            }
        }
    }

    pub(crate) fn statuses(&self, rows: &dyn Rows, now_ms: i64, now: Duration) -> Result<Vec<LaneStatus>> {
        self.0.read().values().map(|lane| lane.status(rows, now_ms, now)).collect()
    }
}
