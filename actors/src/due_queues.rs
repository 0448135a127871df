//! The queues of work that is due at a certain time, and how the leader processes one.
//!
//! The order or document decides what it does. That changes its due time, so a second request for
//! the same time, for example by the next leader, is refused.

use std::collections::BTreeMap;

use agora_apply::{TransactionResult, schema};
use agora_domain::{
    Command, Document, OrderId, Uid,
    agents::Commission,
    document::{DocumentBody, DocumentOperation, DocumentRequest, Due},
    id::PrefixedId,
    order::OrderAction,
    people::{Actor, Requester},
};
use agora_storage::rows::Rows;
use futures_util::future::join_all;

use crate::{
    doubt,
    due_rows::{Attempted, DueRow, SkippedRows, due_rows, is_still_due},
    leader::Leader,
    metrics::ShopCounters,
    request::WriteError,
};

/// Maximum number of commissions that one transaction releases.
const RELEASES_MAX: usize = 200;
/// Maximum number of scans for releases in one tick of the timers.
const RELEASE_SCANS_MAX: usize = 16;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DueWork {
    /// Unpaid orders that expire.
    Expiries,
    Documents,
    /// All later deadlines of orders.
    OrderSteps,
    /// Frozen commissions.
    Releases,
    /// The runs of automations.
    Automations,
}

impl DueWork {
    /// Returns the beginning of the keys of the index rows.
    fn prefix(self) -> Vec<u8> {
        let lane = |lane: u16| [[schema::DUE].as_slice(), &lane.to_be_bytes()].concat();
        match self {
            Self::Expiries => vec![schema::TIMERS],
            Self::Documents => lane(Due::TIMERS),
            Self::OrderSteps => lane(Due::ORDERS),
            Self::Releases => lane(Due::RELEASES),
            Self::Automations => lane(Due::AUTOMATIONS),
        }
    }

    /// Returns the command that processes a row; `None` if its document has been removed.
    fn command(self, rows: &dyn Rows, (at_ms, id): DueRow) -> agora_storage::Result<Option<Command>> {
        let order = OrderId(Uid(id));
        Ok(match self {
            Self::Expiries => Some(Command::ExpireOrder { order }),
            Self::OrderSteps => Some(Command::OrderAction { order, action: OrderAction::ProcessDue }),
            Self::Documents | Self::Releases | Self::Automations => {
                schema::load::<Document>(rows, id)?.map(|document| {
                    let operation = DocumentOperation::ProcessDue { at_ms };
                    DocumentRequest::of_kind(document.kind, Some(Uid(id)), operation).into()
                })
            }
        })
    }
}

/// How far one kind of work has been processed.
pub(crate) struct DueQueue {
    pub(crate) work: DueWork,
    /// Epoch, and the log time before which everything has been processed in it.
    mark: (u64, i64),
    skipped: SkippedRows,
}

impl DueQueue {
    pub(crate) fn new(work: DueWork) -> Self {
        Self { work, mark: (0, 0), skipped: SkippedRows::default() }
    }

    /// Processes rows that are due before `now_ms`, each once.
    pub(crate) async fn process(&mut self, leader: &Leader, reign: u64, now_ms: i64) {
        // No other queue waits for the releases, so they need not pause between two scans.
        let scans = if self.work == DueWork::Releases { RELEASE_SCANS_MAX } else { 1 };
        for _ in 0..scans {
            if !self.process_scan(leader, reign, now_ms).await {
                break;
            }
        }
    }

    /// Returns true if all rows of the scan were processed, and further ones are due.
    async fn process_scan(&mut self, leader: &Leader, reign: u64, now_ms: i64) -> bool {
        let (node, work) = (leader.node.as_ref(), self.work);
        if self.mark.0 != reign {
            self.mark = (reign, 0);
        }
        let (rows, from_ms, skipped, now) = (node.raft.rows(), self.mark.1, self.skipped.clone(), node.now());
        let scan = move || due_rows(rows.as_ref(), &work.prefix(), (from_ms, now_ms), &skipped, now);
        // The first scan of an epoch may step over the tombstones of all finished work.
        let scanned = if from_ms == 0 { node.run_blocking(scan).await } else { Ok(scan()) };
        let due = match scanned.unwrap_or(Err(agora_storage::Error::Closed("the runtime"))) {
            Ok(due) => due,
            Err(error) => {
                tracing::warn!(?work, %error, "cannot read the due work; trying again at the next tick");
                return false;
            }
        };
        if work == DueWork::Automations && !due.rows.is_empty() && are_automations_paused(leader) {
            return false;
        }
        let attempts = if work == DueWork::Releases {
            release(leader, reign, due.rows).await
        } else {
            let attempt = |row| async move { (row, process_one(leader, reign, work, row).await) };
            join_all(due.rows.into_iter().map(attempt)).await
        };
        let mut done = true;
        for (row, attempted) in attempts {
            done &= self.skipped.record(row, &attempted, node.now());
        }
        if done && due.all {
            self.mark.1 = self.mark.1.max(now_ms.min(due.rows_time_ms));
        }
        done && !due.all
    }
}

/// A restored copy of a shop must not cancel and refund orders that the real one has shipped.
fn are_automations_paused(leader: &Leader) -> bool {
    let node = leader.node.as_ref();
    let Ok(rules) = node.hosts.rules.get(node.raft.rows().as_ref()) else { return true };
    rules.automations.values().any(|automation| automation.awaits_resumption(node.raft.status().lineage))
}

/// Releases commissions level by level, and those of different agents concurrently. So no two
/// transactions need the same order or the same balance at once.
async fn release(leader: &Leader, reign: u64, rows: Vec<DueRow>) -> Vec<(DueRow, Attempted)> {
    let mut levels: BTreeMap<u32, BTreeMap<u128, Vec<DueRow>>> = BTreeMap::new();
    for row in rows {
        let document = schema::load::<Document>(leader.node.raft.rows().as_ref(), row.1).ok().flatten();
        // An unreadable commission is tried alone, which reports the error.
        let commission = document.and_then(|document| document.read::<Commission>().ok());
        let (level, agent) = commission.map_or((0, row.1), |one| (one.level, one.agent_id.uid().0));
        levels.entry(level).or_default().entry(agent).or_default().push(row);
    }
    let mut attempts = Vec::new();
    for agents in levels.into_values() {
        let of_agents = agents.into_values().map(|rows| release_for_agent(leader, reign, rows));
        attempts.extend(join_all(of_agents).await.into_iter().flatten());
    }
    attempts
}

/// A balance changes once per commit, so each transaction releases many commissions.
async fn release_for_agent(leader: &Leader, reign: u64, rows: Vec<DueRow>) -> Vec<(DueRow, Attempted)> {
    let mut attempts = Vec::new();
    for together in rows.chunks(RELEASES_MAX) {
        let common = release_together(leader, reign, together).await;
        for &row in together {
            let attempted = match common {
                Some(attempted) => attempted,
                None => process_one(leader, reign, DueWork::Releases, row).await,
            };
            attempts.push((row, attempted));
        }
    }
    attempts
}

/// Returns `None` if the rows must be tried one by one: one is refused or contended, or they are too large.
async fn release_together(leader: &Leader, reign: u64, rows: &[DueRow]) -> Option<Attempted> {
    let operation = DocumentOperation::Perform(serde_json::to_string(rows).ok()?);
    let command = DocumentRequest::of_kind(Commission::KIND.number, None, operation).into();
    let pending = match leader.propose(reign, None, 0, &Requester::of(Actor::Timer), &command).await {
        Ok(Some(pending)) => pending,
        Ok(None) | Err(WriteError::Internal(_)) => return None,
        // One busy order must not hold back the others, scan after scan.
        Err(error) if error == WriteError::CONTENDED => return None,
        Err(_) => return Some(Attempted::Again),
    };
    Some(match pending.await.map(|placed| placed.outcome) {
        Ok(TransactionResult::Applied(_)) => Attempted::Done,
        Ok(TransactionResult::Impossible(reason)) => {
            tracing::error!(?rows, reason, "cannot process due work; not trying again until this node restarts");
            Attempted::Impossible
        }
        Ok(_) | Err(_) => Attempted::Again,
    })
}

/// An order that was placed while log time was held keeps its whole time to pay after the leap.
fn has_time_left(leader: &Leader, order: Uid, expire_ms: i64) -> bool {
    let now_ms = leader.node.journal().log_time_ms();
    doubt::leaps(&leader.node).is_ok_and(|leaps| now_ms < expire_ms + leaps.backdating_ms(order.time_ms(), now_ms))
}

async fn process_one(leader: &Leader, reign: u64, work: DueWork, row: DueRow) -> Attempted {
    let (at_ms, id) = (row.0, Uid(row.1));
    if work == DueWork::Expiries && has_time_left(leader, id, at_ms) {
        return Attempted::Refused;
    }
    let rows = || leader.node.raft.rows();
    let command = match work.command(rows().as_ref(), row) {
        Ok(Some(command)) => command,
        Ok(None) => return Attempted::Done,
        Err(_) => return Attempted::Again,
    };
    let reason = match leader.propose(reign, None, 0, &Requester::of(Actor::Timer), &command).await {
        Ok(Some(pending)) => match pending.await.map(|placed| placed.outcome) {
            Ok(TransactionResult::Applied(_)) => {
                if work == DueWork::Expiries {
                    ShopCounters::add(&leader.node.counters.expired);
                }
                return Attempted::Done;
            }
            // Each of these refusals ends a reign, so a retry at every scan would stop the shop
            // because of one damaged row.
            Ok(TransactionResult::Impossible(reason)) => reason,
            Ok(_) | Err(_) => return Attempted::Again,
        },
        // Another request has changed the entity in the meantime, unless it is still due.
        Ok(None) => match rows().view().and_then(|view| is_still_due(view.as_ref(), &work.prefix(), row)) {
            Ok(true) => {
                tracing::warn!(?work, %id, at_ms, "due work was refused; trying again later");
                return Attempted::Refused;
            }
            Ok(false) => return Attempted::Done,
            Err(_) => return Attempted::Again,
        },
        // A document whose content cannot be processed fails in the same way every time.
        Err(WriteError::Internal(reason))
            if matches!(work, DueWork::Documents | DueWork::Releases | DueWork::Automations) =>
        {
            reason
        }
        Err(_) => return Attempted::Again,
    };
    tracing::error!(?work, %id, at_ms, reason, "cannot process due work; not trying again until this node restarts");
    Attempted::Impossible
}
