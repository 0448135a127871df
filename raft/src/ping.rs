//! Pings to one peer, which return its report, its clock, the members that it reaches, and whether
//! it leads.

use std::time::Duration;

use futures_util::future::join_all;
use openraft::raft::AppendEntriesRequest;

use crate::core::Core;
use crate::status::{NodeReport, Role};
use crate::transport::Lane;
use crate::transport::frame::Body;
use crate::transport::link::{LinkError, after};
use crate::transport::wire::{self, Ping, Reached, kind};
use crate::types::VoteRecord;

/// Timeout of a ping. If it expires, the connection is closed and opened again.
const PING_TIMEOUT: Duration = Duration::from_millis(1_500);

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
pub(crate) async fn request_reached(core: &Core, peer: u64) {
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
