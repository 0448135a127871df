//! Transfer of leadership.
//!
//! Once a transfer has begun, the leader rejects writes and sends no heartbeats until another node
//! leads. So the journal is drained first, and the successor must be reachable and caught up. If no
//! node is elected within a few seconds, this node ends its term itself.

use std::sync::Arc;
use std::time::Duration;

use openraft::raft::VoteRequest;
use tokio::time::Instant;

use crate::core::{Core, metrics};
use crate::types::{VoteRecord, log_id};

/// Maximum time for draining the journal.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(500);
/// Maximum time to wait until a successor has caught up.
const CATCH_UP_TIMEOUT: Duration = Duration::from_millis(1_000);
/// Maximum time for which a stopping node waits for its successor, in milliseconds.
const STOPPING_TIMEOUT_MS: u64 = 1_500;
/// Interval between two checks.
const STEP: Duration = Duration::from_millis(10);

/// Transfers leadership like [`hand_over`], for callers that may be dropped, such as a request
/// whose client disconnects. The transfer must continue then: otherwise the journal would stay
/// closed, and nothing would detect that the successor was not elected.
pub(crate) async fn hand_over_to_the_end(
    core: &Arc<Core>,
    to: Option<u64>,
    reason: &'static str,
) -> Result<(), String> {
    let core = core.clone();
    let work = tokio::spawn(async move { hand_over(&core, to, reason).await });
    work.await.unwrap_or_else(|_| Err("the node stopped during the transfer of leadership".to_owned()))
}

/// Transfers leadership to `to`, or to the voter with the longest log. Returns `Ok` if another node
/// leads, or if this node did not lead. The future must not be dropped before it completes, unless
/// the node stops with it.
pub(crate) async fn hand_over(core: &Arc<Core>, to: Option<u64>, reason: &str) -> Result<(), String> {
    let _one = core.handing.lock().await;
    let Some(term) = core.pulse.leading() else { return Ok(()) };
    tracing::info!(term, ?to, reason, "transferring leadership");
    core.pulse.set_handing_over(true);
    // Otherwise this node would soon campaign against a slow successor. The supervisor allows it again.
    core.raft.runtime_config().elect(false);
    core.journal.set_draining(true);
    let result = try_hand_over(core, to, term).await;
    core.journal.set_draining(false);
    core.pulse.set_handing_over(false);
    if let Err(why) = &result {
        tracing::warn!(term, why, "leadership not transferred");
    }
    result
}

async fn try_hand_over(core: &Arc<Core>, to: Option<u64>, term: u64) -> Result<(), String> {
    // A stalled node may never finish draining. The results of the remaining transactions are
    // delivered when they are applied.
    let _ = tokio::time::timeout(DRAIN_TIMEOUT, core.journal.drained()).await;
    let successor = find_successor(core, to).await?;
    core.journal.end_reign("leadership is being transferred");
    core.raft.trigger().transfer_leader(successor).await.map_err(|error| error.to_string())?;
    let stopping = core.pulse.stopping();
    let patience_ms = if stopping {
        core.config.transfer_timeout_ms.min(STOPPING_TIMEOUT_MS)
    } else {
        core.config.transfer_timeout_ms
    };
    let deadline = Instant::now() + Duration::from_millis(patience_ms);
    while Instant::now() < deadline {
        let metrics = metrics(&core.raft);
        if metrics.current_term > term && metrics.current_leader.is_some() {
            if metrics.current_leader == Some(metrics.id) {
                return Err(format!("leadership was handed to node {successor}, but this node was elected again"));
            }
            return Ok(());
        }
        if metrics.running_state.is_err() {
            return Err("the consensus engine stopped during the transfer of leadership".to_owned());
        }
        tokio::time::sleep(STEP).await;
    }
    let message = format!("leadership was handed to node {successor}, but no successor was seen in {patience_ms} ms");
    if !stopping && let Err(why) = take_back(core, term, successor).await {
        core.fatal.report(format!("{message}; {why}"));
    }
    Err(message)
}

/// Ends a transfer after which no node was elected. The engine waits for a later term,
/// so this creates one: this node votes for the successor in the next term. The successor
/// did not request that vote, which is safe: a node has one vote per term, and a candidate counts
/// only the votes that it receives. After an election timeout, any node may be elected, including
/// this one.
async fn take_back(core: &Core, term: u64, successor: u64) -> Result<(), String> {
    if metrics(&core.raft).current_term > term {
        return Ok(());
    }
    let vote = VoteRecord { term: term + 1, node: successor, committed: false }.to_vote();
    let last_log = Some(core.log.durable_end()).filter(|at| at.index > 0).map(log_id);
    let mut request = VoteRequest::new(vote, last_log);
    // Without this, the lease of this leader itself would reject the request.
    request.leadership_transfer_from = Some(VoteRecord { term, node: core.who.node(), committed: true }.to_vote());
    // The engine may be blocked by a disk that hangs, which must not prevent the supervisor from
    // ending the process.
    let limit = Duration::from_millis(core.config.transfer_timeout_ms);
    let voted = tokio::time::timeout(limit, core.raft.vote(request)).await;
    let response =
        voted.map_err(|_| "the consensus engine does not respond".to_owned())?.map_err(|error| error.to_string())?;
    if response.vote_granted { Ok(()) } else { Err("the consensus engine did not end the term".to_owned()) }
}

async fn find_successor(core: &Core, to: Option<u64>) -> Result<u64, String> {
    let deadline = Instant::now() + CATCH_UP_TIMEOUT;
    loop {
        let last = metrics(&core.raft).last_log_index.map_or(0, |index| index + 1);
        let live = core.live_voters();
        if let Some(to) = to.filter(|to| live.contains_key(to) && !may_lead(core, *to)) {
            return Err(format!("node {to} cannot lead: it and a majority of the voters do not reach each other"));
        }
        let best = live
            .iter()
            .filter(|(node, _)| to.is_none_or(|to| to == **node) && may_lead(core, **node))
            .max_by_key(|(_, matched)| **matched)
            .map(|(node, matched)| (*node, *matched));
        match best {
            Some((node, matched)) if matched >= last => return Ok(node),
            _ if Instant::now() < deadline => tokio::time::sleep(STEP).await,
            Some((node, matched)) => {
                return Err(format!("node {node} lags: it has replicated {matched} of {last} log entries"));
            }
            None => return Err("no other voter responds".to_owned()),
        }
    }
}

/// Whether a node and a majority of the voters reach each other, as far as is known.
pub(crate) fn may_lead(core: &Core, node: u64) -> bool {
    let observed = core.pulse.observed.read();
    core.reach.lock().may_lead(&observed.members.configs, node, core.pulse.now_ms())
}
