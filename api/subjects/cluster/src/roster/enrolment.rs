//! Records a joining node and adds it as a learner, and keeps changes by hand from contradicting that.

use std::{collections::BTreeSet, time::Duration};

use agora_actors::{Consistency, Member, MembershipError};
use agora_api_base::{
    duties::{SPARE, TRIAL_ID_MIN, VOTER, duty, known_roster},
    kinds::{Awaited, JoinedNode, JoinsAs, Roster},
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};
use agora_domain::time::Timestamp;
use agora_raft::Status;

use super::stored;
use crate::refusals::refused;

/// Maximum number of nodes in the roster. The oldest removed one makes room for a new one.
const NODES_MAX: usize = 64;
/// Maximum number of attempts to write the roster while others change it.
const ATTEMPTS_MAX: usize = 16;

pub struct Enrolment {
    /// The same in every attempt of one node. It is not secret.
    pub ticket: String,
    /// `None` chooses an id that was never used.
    pub id: Option<u64>,
    pub peer_addr: String,
    pub http_addr: String,
    pub joins_as: JoinsAs,
}

/// Makes a node a member, and returns its id. Works on any node; safe to repeat.
///
/// # Errors
/// 409 if the node was removed since, or if a running member has its address.
pub async fn enrol(api: &ApiState, new: &Enrolment) -> ApiResult<u64> {
    for _ in 0..ATTEMPTS_MAX {
        let id = match record(api, new).await {
            Err(problem) if problem.code == Code::VersionMismatch => continue,
            recorded => recorded?,
        };

        let member = Member { id, peer_addr: new.peer_addr.clone(), http_addr: new.http_addr.clone() };
        api.shop.cluster().add_learner(member).await.map_err(refused)?;
        return Ok(id);
    }
    Err(Problem::new(Code::Overloaded, "too many nodes are joining at once: repeat this").after(Duration::from_secs(1)))
}

async fn record(api: &ApiState, new: &Enrolment) -> ApiResult<u64> {
    let loaded = stored::load(api, Consistency::Linearizable).await?;
    let mut roster = loaded.content.clone();
    let status = api.status();
    let known = roster.nodes.iter().find(|node| node.ticket == new.ticket);
    check_address(&status, &new.peer_addr, known.map(|node| node.id))?;
    match known {
        Some(node) if node.joins_as == new.joins_as => return Ok(node.id),
        Some(node) => return Err(conflict(format!("node {} has joined in another role: remove it first", node.id))),
        None => {}
    }

    let id = take_id(&mut roster, api.shop.cluster().used_ids(), new.id)?;
    make_room(&mut roster, &status)?;

    let silent = status.members.iter().filter(|member| !member.is_responding());
    let replaceable = silent.filter(|member| [VOTER, SPARE].contains(&duty(member, &roster)));
    let replaces = replaceable.map(|member| member.id).collect();
    roster.nodes.push(JoinedNode {
        id,
        ticket: new.ticket.clone(),
        joins_as: new.joins_as,
        joined_at: Timestamp::clamped(api.shop.now_ms()),
        joined_index: status.applied,
        replaces,
        waits_for: Some(Awaited::Contact),
    });
    stored::save(api, &loaded, &roster).await?;
    Ok(id)
}

fn check_address(status: &Status, peer_addr: &str, own: Option<u64>) -> ApiResult<()> {
    let mut others = status.members.iter().filter(|member| Some(member.id) != own && member.is_responding());
    match others.find(|member| member.peer_addr == peer_addr) {
        Some(other) => Err(conflict(format!("node {} runs at {peer_addr}: give the new node's own address", other.id))),
        None => Ok(()),
    }
}

fn take_id(roster: &mut Roster, mut used: BTreeSet<u64>, wanted: Option<u64>) -> ApiResult<u64> {
    used.extend(roster.nodes.iter().map(|node| node.id));
    if let Some(id) = wanted {
        return if used.contains(&id) { Err(refused(MembershipError::NodeIdReused(id))) } else { Ok(id) };
    }

    let free = (roster.last_id + 1..TRIAL_ID_MIN).find(|id| !used.contains(id));
    roster.last_id = free.ok_or_else(|| conflict(format!("all node ids below {TRIAL_ID_MIN} were used")))?;
    Ok(roster.last_id)
}

fn make_room(roster: &mut Roster, status: &Status) -> ApiResult<()> {
    if roster.nodes.len() >= NODES_MAX {
        let former = roster.nodes.iter().position(|node| !is_member(status, node.id));
        let former = former.ok_or_else(|| conflict(format!("{NODES_MAX} nodes have joined: remove one first")))?;
        roster.nodes.remove(former);
    }
    Ok(())
}

/// Refuses the id of an interrupted join for a node that is added by hand, which the leader would promote.
///
/// # Errors
/// 409 `NODE_ID_REUSED`.
pub fn check_unreserved(api: &ApiState, id: u64) -> ApiResult<()> {
    let status = api.status();
    let is_reserved = known_roster(api, &status).node(id).is_some() && !is_member(&status, id);
    if is_reserved { Err(refused(MembershipError::NodeIdReused(id))) } else { Ok(()) }
}

/// Refuses a vote for a reader.
///
/// # Errors
/// 409 for a reader, and 503 while this node cannot know.
pub async fn check_may_vote(api: &ApiState, id: u64) -> ApiResult<()> {
    // Rows that have the member also have its record.
    let is_applied = api.shop.cluster().used_ids().contains(&id);
    let consistency = if is_applied { Consistency::Local } else { Consistency::Linearizable };
    let roster = stored::load(api, consistency).await?;
    if roster.is_reader(id) {
        return Err(conflict(format!("node {id} is a reader, and never votes: remove it, and join without --reader")));
    }
    Ok(())
}

fn is_member(status: &Status, id: u64) -> bool {
    status.members.iter().any(|member| member.id == id)
}

fn conflict(detail: String) -> Box<Problem> {
    Problem::new(Code::InvalidTransition, detail)
}
