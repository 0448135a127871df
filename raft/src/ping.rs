//! Pings to the peers, each of which returns its report, its clock, its disk, the members that it
//! reaches, and whether it leads.

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::{join_all, join3};
use futures_util::stream::FuturesUnordered;
use openraft::raft::AppendEntriesRequest;

use crate::core::Core;
use crate::disk_watch;
use crate::status::{Health, NodeReport, Role};
use crate::transport::Lane;
use crate::transport::frame::Body;
use crate::transport::link::{LinkError, after};
use crate::transport::wire::{self, Ping, Reached, kind};
use crate::types::VoteRecord;

/// Interval between two pings of a peer, and between two comparisons with what the peers report.
pub(crate) const PING_INTERVAL: Duration = Duration::from_millis(250);
/// Interval between two pings of an idle node. Elections depend on heartbeats, not on pings.
const IDLE_PING_INTERVAL: Duration = Duration::from_millis(700);
/// Timeout of a ping. If it expires, the connection is closed and opened again.
const PING_TIMEOUT: Duration = Duration::from_millis(1_500);

/// Pings all members, each independently: one that does not respond must not make the others look
/// unreachable.
pub(crate) async fn ping_peers(core: Arc<Core>) {
    let core = &*core;
    let mut pending = FuturesUnordered::new();
    let mut pinged = BTreeSet::new();
    loop {
        let mut pause = pin!(core.pulse.activity.pause_for(PING_INTERVAL, IDLE_PING_INTERVAL));
        loop {
            tokio::select! {
                Some(peer) = pending.next(), if !pending.is_empty() => pinged.remove(&peer),
                () = &mut pause => break,
            };
        }

        let peers = core.peers();
        if !pinged.is_empty() || !all_agree(core, &peers) {
            core.pulse.activity.record();
        }
        pending.extend(peers.into_iter().filter(|peer| pinged.insert(*peer)).map(|peer| async move {
            // The three requests share one packet.
            let (has_responded, ..) =
                join3(ping(core, peer), request_reached(core, peer), disk_watch::request(core, peer)).await;
            if !has_responded {
                core.pulse.activity.record();
            }
            peer
        }));
    }
}

/// Whether all members are healthy, and have reported the same leader and the same state.
fn all_agree(core: &Core, peers: &[u64]) -> bool {
    let own = core.report();
    let heard = core.heard.lock();
    let agrees = |report: &NodeReport| {
        // A restarted node has no checkpoint yet.
        let has_same_state =
            report.checkpoints.last().is_none_or(|last| own.checkpoints.last().is_none_or(|own| own == last));
        let has_same_log = report.term == own.term && report.leader == own.leader && report.applied == own.applied;
        report.health == Health::Ok && has_same_log && has_same_state
    };
    own.health == Health::Ok && peers.iter().all(|peer| heard.get(peer).is_some_and(agrees))
}

/// Exchanges reports with one peer. Returns true if it responded.
pub(crate) async fn ping(core: &Core, peer: u64) -> bool {
    let answered = try_ping(core, peer).await;
    if let Err(why) = &answered {
        core.reach.lock().failed(peer, core.pulse.now_ms(), why.to_string());
    }
    answered.is_ok()
}

/// Waits until this node knows its members, and pings each learner once. Returns false if one of them
/// was promoted while this node was stopped, see [`crate::fencing`].
pub(crate) async fn is_still_the_shop(core: &Core) -> bool {
    let mut status = core.status.subscribe();
    let known = status.wait_for(|status| !status.members.is_empty()).await.map(|status| status.clone());
    let Ok(status) = known else { return false };
    let learners = status.members.iter().filter(|member| member.role == Role::Learner && member.id != status.node);
    join_all(learners.map(|learner| ping(core, learner.id))).await;
    core.fatal.get().is_none()
}

async fn try_ping(core: &Core, peer: u64) -> Result<(), LinkError> {
    let link = tokio::time::timeout(PING_TIMEOUT, core.links.get(peer, Lane::Control));
    let link = link.await.unwrap_or(Err(LinkError::Timeout))?;
    let sent_ms = core.pulse.now_ms();
    let ask = Ping { report: core.report() };
    let answer = link.call(kind::PING, wire::encode(&ask), after(PING_TIMEOUT)).await.and_then(|(kind, body)| {
        let pong = wire::decode::<Ping>(&body).ok().filter(|pong| kind == kind::PONG && pong.report.node == peer);
        pong.ok_or_else(|| LinkError::Failed("the response to a ping cannot be read".to_owned()))
    });
    let pong = answer.inspect_err(|_| link.close())?;
    let now_ms = core.pulse.now_ms();
    core.pulse.clocks.record(peer, pong.report.wall_ms, sent_ms, now_ms);
    core.reach.lock().answered(peer, now_ms);
    follow(core, &pong.report).await;
    core.hear(pong.report);
    Ok(())
}

/// Requests the members that a peer reaches. Earlier releases do not know the request; then nothing
/// is assumed.
async fn request_reached(core: &Core, peer: u64) {
    let requested = async {
        let link = core.links.get(peer, Lane::Control).await?;
        link.call(kind::REACH, Body::default(), after(PING_TIMEOUT)).await
    };
    if let Ok(Ok((kind::REACHED, body))) = tokio::time::timeout(PING_TIMEOUT, requested).await
        && let Ok(Reached { nodes }) = wire::decode(&body)
    {
        core.reach.lock().reported(peer, core.pulse.now_ms(), nodes);
    }
}

/// Handles a leader's report like a heartbeat if this node does not know that leader. A leader that
/// cannot reach this node sends it no heartbeats. Without this, a former leader that has
/// transferred leadership to such a node would wait for its successor in vain.
async fn follow(core: &Core, report: &NodeReport) {
    let is_news = {
        let observed = core.pulse.observed.read();
        report.term > observed.term || report.term == observed.term && observed.leader.is_none()
    };
    if report.role != Role::Leader || report.leader != Some(report.node) || !is_news {
        return;
    }
    let vote = VoteRecord { term: report.term, node: report.node, committed: true }.to_vote();
    let heartbeat = AppendEntriesRequest { vote, prev_log_id: None, entries: Vec::new(), leader_commit: None };
    // The engine may be blocked by a disk that hangs, but the peer must be pinged again.
    let followed = tokio::time::timeout(PING_TIMEOUT, core.raft.append_entries(heartbeat)).await;
    if let Ok(Err(error)) = followed {
        tracing::debug!(%error, leader = report.node, "the consensus engine did not accept a reported leader");
    }
}
