//! The leader's job: it observes the members, stores the progress of joins, and makes the planned change.

use std::time::Duration;

use agora_actors::{Consistency, JobResult};
use agora_api_base::{
    duties::{KnownRoster, READER, VOTER, duty, known_roster},
    kinds::{Awaited, Roster},
    response::problem::{ApiResult, Code},
    state::ApiState,
};
use agora_raft::{DiskState, Health, LAG_MAX, MemberStatus, Role, Status};
use futures_util::future::join_all;
use tokio::time::{Instant, sleep, timeout};

use super::{
    plan::{MemberChange, SeenCluster, SeenMember},
    stored,
};
use crate::refusals::refused;

const INTERVAL: Duration = Duration::from_millis(400);
/// Additional pause while no node joins, and after a failure.
const IDLE_PAUSE: Duration = Duration::from_secs(3);
/// Duration of a round above which this process must have been suspended.
const ROUND_MAX: Duration = Duration::from_secs(30);

pub async fn run(api: ApiState) -> JobResult {
    // Silence counts only from here, so an outage of the leader or of all nodes removes nobody.
    let mut watched_since = Instant::now();
    let mut known = api.part::<KnownRoster>().0.subscribe();
    known.wait_for(|roster| !roster.nodes.is_empty()).await.map(drop).map_err(|error| error.to_string())?;

    let mut planned = None;
    let mut last_round = Instant::now();
    loop {
        sleep(INTERVAL).await;
        let status = api.status();
        if last_round.elapsed() > ROUND_MAX || status.voters_reached() < status.quorum() {
            watched_since = Instant::now();
        }
        last_round = Instant::now();

        let watched_ms = u64::try_from(watched_since.elapsed().as_millis()).unwrap_or(u64::MAX);
        match round(&api, &status, watched_ms, planned.take()).await {
            Ok(change) => planned = change,
            Err(problem) if problem.code == Code::VersionMismatch => {}
            Err(problem) => {
                tracing::warn!(reason = %problem.detail, "a step for a joined node failed; retrying");
                sleep(IDLE_PAUSE).await;
            }
        }

        let roster = known_roster(&api, &status);
        let is_joining = |id| roster.node(id).is_some_and(|node| node.waits_for.is_some());
        let is_calm = status.members.iter().all(|member| member.is_responding() && !is_joining(member.id));
        if is_calm && planned.is_none() {
            // A new join ends the pause.
            let _ = timeout(IDLE_PAUSE, known.changed()).await;
        }
    }
}

/// Makes a change only if the previous round has `planned` it too. Otherwise returns it.
async fn round(
    api: &ApiState,
    status: &Status,
    watched_ms: u64,
    planned: Option<MemberChange>,
) -> ApiResult<Option<MemberChange>> {
    if status.changing_members {
        return Ok(None);
    }

    let roster = stored::load(api, Consistency::Local).await?;
    let members = join_all(status.members.iter().map(|member| observe(api, status, &roster, member, watched_ms))).await;
    let seen = SeenCluster { members: &members, roster: &roster, limits: api.config.absence };
    let (progress, change) = seen.plan();
    if progress != roster.content {
        stored::save(api, &roster, &progress).await?;
    }
    if change != planned {
        return Ok(change);
    }

    let cluster = api.shop.cluster();
    match change {
        Some(MemberChange::Voters(voters)) => cluster.change_voters(seen.voter_ids(), voters).await.map_err(refused)?,
        Some(MemberChange::Remove(node)) => {
            tracing::info!(node, "a joined node without a vote stays away or was replaced; removing it");
            cluster.remove(node).await.map_err(refused)?;
        }
        None => {}
    }
    Ok(None)
}

async fn observe(
    api: &ApiState,
    status: &Status,
    roster: &Roster,
    member: &MemberStatus,
    watched_ms: u64,
) -> SeenMember {
    let others = status.members.iter().map(|other| other.id).filter(|id| *id != member.id);
    let reaches = others.filter(|other| api.shop.cluster().reaches(member.id, *other)).collect();

    // A new node has not been silent before its join.
    let joined_for_ms = roster.node(member.id).map(|node| api.shop.now_ms().abs_diff(node.joined_at.ms()));
    let silent_ms = [member.heard_ms, joined_for_ms].into_iter().flatten().fold(watched_ms, u64::min);
    SeenMember {
        id: member.id,
        votes: member.role != Role::Learner,
        peer_addr: member.peer_addr.clone(),
        silent_ms: (!member.is_responding()).then_some(silent_ms),
        reaches,
        lacks: lack_of(api, status, roster, member).await,
    }
}

async fn lack_of(api: &ApiState, status: &Status, roster: &Roster, member: &MemberStatus) -> Option<Awaited> {
    let node = roster.node(member.id)?;
    let is_settled = node.waits_for.is_none() && [VOTER, READER].contains(&duty(member, roster));
    if is_settled {
        None
    } else if member.applied <= node.joined_index || member.lag > LAG_MAX {
        Some(Awaited::Log)
    } else if member.health != Health::Ok || status.disks.state(member.id) >= DiskState::Full {
        Some(Awaited::Health)
    } else {
        let has_pictures = agora_api_pictures::has_copied(api, member.id, node.joined_at.ms()).await;
        (!has_pictures).then_some(Awaited::Pictures)
    }
}
