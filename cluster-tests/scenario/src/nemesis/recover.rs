//! Restores a cluster to full strength with the actions of an operator, and reports when that
//! fails.

use std::{collections::BTreeMap, time::Duration};

use agora_history::NodeId;
use tokio::time::Instant;

use super::{
    round::act_if_there,
    scene::{Scene, only},
};
use crate::{
    admin::{Admin, Status},
    cluster::{Act, Link},
    rng::Rng,
    schedule::Context,
};

/// Time for a healed cluster to become complete. Rebuilding rows from a peer may take half of it.
pub const WHOLE_BOUND: Duration = Duration::from_secs(60);
/// Time for a healed majority to elect a leader.
pub const QUORUM_BOUND: Duration = Duration::from_secs(20);
/// Time for a damaged node to follow the leader, after which it counts as rejected. Rebuilding rows
/// takes a few seconds.
const RETURN_BOUND: Duration = Duration::from_secs(20);
/// Time for one action of an operator.
const STEP_BOUND: Duration = Duration::from_secs(30);
const POLL: Duration = Duration::from_millis(50);
/// Maximum number of consecutive restarts of a node that exits after its start.
const STARTS_MAX: u32 = 8;
/// Maximum number of entries by which a node may lag behind the leader.
const LAG_MAX: u64 = 500;
/// Maximum number of used ids that are tried for a new node.
const IDS_MAX: u32 = 32;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Recovery {
    /// All nodes are running and follow one leader.
    Whole,
    /// These nodes do not stay running.
    KeepsStopping(Vec<NodeId>),
    /// The time of the attack ended first. The runner then heals and checks the cluster.
    Over,
}

/// Heals these nodes and their links with each other and with clients. The other nodes stay as they
/// are.
///
/// # Errors
/// An action that failed.
pub async fn heal(context: &Context, nodes: &[NodeId]) -> Result<(), String> {
    let set = nodes.iter().copied().collect();
    let link = Link::default();
    context
        .act(Act::SetLinks { from: nodes.iter().copied().collect(), to: nodes.iter().copied().collect(), link })
        .await?;
    act_if_there(context, Act::SetClientLinks { nodes: set, link }).await?;
    for node in nodes {
        mend_node(context, *node).await?;
    }
    Ok(())
}

/// Resumes a node, heals its disk and clock, and starts it.
async fn mend_node(context: &Context, node: NodeId) -> Result<(), String> {
    for act in [Act::MendDisk(node), Act::Resume(node), Act::ClockOffset { node, ms: 0 }] {
        if context.cluster().supports(&act) {
            act_if_there(context, act).await?;
        }
    }
    act_if_there(context, Act::Start(node)).await
}

/// Heals everything.
///
/// # Errors
/// An action that failed.
pub async fn heal_all(context: &Context) -> Result<(), String> {
    context.act(Act::HealNetwork).await?;
    for node in context.cluster().nodes() {
        mend_node(context, node).await?;
    }
    Ok(())
}

/// Waits until all nodes are running and follow one leader, and starts stopped ones. With
/// `may_end`, the end of the attack ends the wait.
///
/// # Errors
/// If the cluster does not recover within [`WHOLE_BOUND`] although there is no fault.
pub async fn recover(context: &Context, may_end: bool) -> Result<Recovery, String> {
    let bound = Instant::now() + WHOLE_BOUND;
    let mut starts: BTreeMap<NodeId, u32> = BTreeMap::new();
    loop {
        for node in context.cluster().nodes() {
            if !context.cluster().is_up(node) {
                let count = starts.entry(node).or_default();
                *count += 1;
                if *count <= STARTS_MAX {
                    act_if_there(context, Act::Start(node)).await?;
                }
            }
        }
        let statuses = context.admin().statuses().await;
        if is_whole(&statuses, &context.cluster().nodes()) {
            return Ok(Recovery::Whole);
        }
        let stopping: Vec<NodeId> =
            starts.iter().filter(|(_, count)| **count > STARTS_MAX).map(|(node, _)| *node).collect();
        if !stopping.is_empty() {
            return Ok(Recovery::KeepsStopping(stopping));
        }
        if may_end && context.is_over() {
            return Ok(Recovery::Over);
        }
        if Instant::now() >= bound {
            return Err(format!(
                "the cluster has not recovered {WHOLE_BOUND:?} after it was healed: {}",
                brief(&statuses)
            ));
        }
        // The pause increases with every start, so that a node that refuses to start is not started
        // too often.
        let tries = starts.values().copied().max().unwrap_or(0);
        tokio::time::sleep(POLL * (1 + tries.min(7))).await;
    }
}

/// The result of starting a damaged node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Return {
    /// It is running and follows the leader.
    Back,
    /// It does not start, or its peers reject it.
    Refused,
}

/// Starts a node repeatedly until it follows the leader or is clearly rejected. It follows when it
/// has applied everything that the leader had when both first agreed on it. The name of the leader
/// alone is not enough, because a rejected node may report it for a moment.
///
/// # Errors
/// An action that failed.
pub async fn start_damaged(context: &Context, node: NodeId) -> Result<Return, String> {
    let bound = Instant::now() + RETURN_BOUND;
    let mut starts = 0;
    let mut to_reach = None;
    loop {
        if !context.cluster().is_up(node) {
            starts += 1;
            if starts > STARTS_MAX {
                return Ok(Return::Refused);
            }
            context.act(Act::Start(node)).await?;
        }
        let statuses = context.admin().statuses().await;
        if is_whole(&statuses, &[node]) && has_reached(&statuses, node, &mut to_reach) {
            return Ok(Return::Back);
        }
        if Instant::now() >= bound {
            return Ok(Return::Refused);
        }
        tokio::time::sleep(POLL * (1 + starts)).await;
    }
}

/// Returns whether all of these nodes are running members that follow one leader without a large
/// lag.
fn is_whole(statuses: &[Status], nodes: &[NodeId]) -> bool {
    let Some(leader) = statuses.iter().find(|status| status.is_leader) else { return false };
    nodes.iter().all(|node| {
        let Some(status) = statuses.iter().find(|status| status.node == *node) else { return false };
        status.leader == Some(leader.node)
            && status.term == leader.term
            && status.health == "ok"
            && status.applied + LAG_MAX >= leader.applied
            && leader.members.contains(&(*node, true))
    })
}

/// Returns whether the node has applied everything that the leader had at the first call.
fn has_reached(statuses: &[Status], node: NodeId, to_reach: &mut Option<u64>) -> bool {
    let Some(leader) = statuses.iter().find(|status| status.is_leader) else { return false };
    let to_reach = *to_reach.get_or_insert(leader.applied);
    statuses.iter().any(|status| status.node == node && status.applied >= to_reach)
}

fn brief(statuses: &[Status]) -> String {
    let word = |status: &Status| {
        format!(
            "node {} leader {:?} term {} applied {} {} members {:?}",
            status.node, status.leader, status.term, status.applied, status.health, status.members
        )
    };
    statuses.iter().map(word).collect::<Vec<_>>().join("; ")
}

/// Returns the state of the cluster, if a leader reports the voters.
pub async fn observe(context: &Context) -> Option<Scene> {
    let leader = context.some_leader().await?;
    let statuses = context.admin().statuses().await;
    let status = statuses.iter().find(|status| status.node == leader)?;
    let nodes = context.cluster().nodes();
    let voters: Vec<NodeId> =
        status.members.iter().filter(|(node, votes)| *votes && nodes.contains(node)).map(|(node, _)| *node).collect();
    let uncut = statuses.iter().filter(|status| status.purged == 0).map(|status| status.node).collect();
    voters.contains(&leader).then(|| Scene::new(leader, voters, uncut, context.left(), context.cluster().clone()))
}

/// Waits until these nodes have a leader: one of them, or another one that one of them follows.
///
/// # Errors
/// If a healed majority has no leader within [`QUORUM_BOUND`].
pub async fn wait_for_leader_of(context: &Context, nodes: &[NodeId]) -> Result<(), String> {
    let bound = Instant::now() + QUORUM_BOUND;
    loop {
        for node in nodes {
            act_if_there(context, Act::Start(*node)).await?;
        }
        let statuses = context.admin().statuses().await;
        if has_leader(&statuses, nodes) {
            return Ok(());
        }
        if Instant::now() >= bound {
            return Err(format!(
                "a healed majority {nodes:?} has no leader within {QUORUM_BOUND:?}: {}",
                brief(&statuses)
            ));
        }
        tokio::time::sleep(POLL).await;
    }
}

/// Returns whether the leader of the highest term is one of these nodes, or one of them follows it.
fn has_leader(statuses: &[Status], nodes: &[NodeId]) -> bool {
    let leader = statuses.iter().filter(|status| status.is_leader).max_by_key(|status| status.term);
    leader.is_some_and(|leader| {
        let follows = |status: &Status| status.leader == Some(leader.node) && status.term == leader.term;
        statuses.iter().any(|status| nodes.contains(&status.node) && (status.node == leader.node || follows(status)))
    })
}

/// An action of an operator that must succeed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OperatorTask {
    /// Add this node as a learner.
    Add(NodeId),
    /// Add it as a learner that the leader promotes.
    Join(NodeId),
    /// Promote it to a voter.
    Promote(NodeId),
    /// Remove it.
    Remove(NodeId),
    /// Write a snapshot file.
    Snapshot(NodeId),
}

/// Performs the task. Returns the index of a snapshot, and 0 otherwise.
async fn run(admin: &Admin, via: NodeId, errand: OperatorTask) -> Result<u64, String> {
    let done = match errand {
        OperatorTask::Add(node) => admin.add(via, node).await,
        OperatorTask::Join(node) => admin.join(via, node).await,
        OperatorTask::Promote(node) => admin.promote(via, node).await,
        OperatorTask::Remove(node) => match admin.remove(via, node).await {
            // An earlier attempt may have succeeded without a response.
            Err(error) if error.contains("NOT_FOUND") => Ok(()),
            other => other,
        },
        OperatorTask::Snapshot(node) => return admin.snapshot(node).await,
    };
    done.map(|()| 0)
}

/// Repeats an action on different nodes, except those to `avoid`, until it succeeds or is rejected
/// permanently. A node that reads all its rows may find damage from an earlier attack and stop, so
/// it is started again, as a supervisor would. Returns the index of a snapshot.
///
/// # Errors
/// The last response.
pub async fn retry(context: &Context, avoid: &[NodeId], errand: OperatorTask) -> Result<u64, String> {
    let bound = Instant::now() + STEP_BOUND;
    let mut last = "no available node".to_owned();
    let mut starts = 0;
    loop {
        if let OperatorTask::Snapshot(node) = errand
            && starts < STARTS_MAX
            && !context.cluster().is_up(node)
        {
            starts += 1;
            act_if_there(context, Act::Start(node)).await?;
        }
        let nodes = context.cluster().nodes();
        for via in nodes.into_iter().filter(|node| context.cluster().is_up(*node) && !avoid.contains(node)) {
            match run(context.admin(), via, errand).await {
                Ok(index) => return Ok(index),
                Err(error) if error.contains("NODE_ID_REUSED") => return Err(error),
                Err(error) => last = error,
            }
        }
        if Instant::now() >= bound {
            return Err(format!("{errand:?} was not done within {STEP_BOUND:?}: {last}"));
        }
        tokio::time::sleep(POLL).await;
    }
}

/// Adds a new node, promotes it and returns its id.
///
/// # Errors
/// An action that failed.
pub async fn add_voter(context: &Context, avoid: &[NodeId]) -> Result<NodeId, String> {
    let node = add_learner(context, avoid).await?;
    let mut avoid = avoid.to_vec();
    avoid.push(node);
    retry(context, &avoid, OperatorTask::Promote(node)).await?;
    Ok(node)
}

/// Adds a new node as a learner and returns its id. Skips used ids.
///
/// # Errors
/// An action that failed.
pub async fn add_learner(context: &Context, avoid: &[NodeId]) -> Result<NodeId, String> {
    let mut last = String::new();
    for _ in 0..IDS_MAX {
        let node = context.fresh_node();
        context.act(Act::Provision(node)).await?;
        let mut elsewhere = avoid.to_vec();
        elsewhere.push(node);
        match retry(context, &elsewhere, OperatorTask::Add(node)).await {
            Ok(_) => return Ok(node),
            Err(error) if error.contains("NODE_ID_REUSED") => {
                context.act(Act::Retire(node)).await?;
                last = error;
            }
            Err(error) => return Err(error),
        }
    }
    Err(format!("{IDS_MAX} ids in a row were used before: {last}"))
}

/// Removes a member from the cluster and stops it.
///
/// # Errors
/// An action that failed.
pub async fn remove_member(context: &Context, node: NodeId) -> Result<(), String> {
    retry(context, &[node], OperatorTask::Remove(node)).await?;
    context.act(Act::Retire(node)).await
}

/// Replaces a stopped node that lost entries, as described in the manual. The random stream decides
/// whether the new node is added first or the old one is removed first.
///
/// # Errors
/// An action that failed.
pub async fn replace(context: &Context, lost: NodeId, rng: &mut Rng) -> Result<NodeId, String> {
    context.act(Act::Kill(only(lost))).await?;
    if rng.per_mille(500) {
        remove_member(context, lost).await?;
        return add_voter(context, &[]).await;
    }
    let node = add_voter(context, &[lost]).await?;
    remove_member(context, lost).await?;
    Ok(node)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(node: NodeId, leader: NodeId) -> Status {
        Status {
            node,
            is_leader: node == leader,
            leader: Some(leader),
            term: 3,
            applied: 1_000,
            health: "ok".to_owned(),
            members: vec![(1, true), (2, true), (3, true)],
            ..Status::default()
        }
    }

    #[test]
    fn a_majority_has_a_leader_if_it_contains_or_follows_one() {
        assert!(has_leader(&[status(1, 1), status(2, 1)], &[1, 2]));
        assert!(has_leader(&[status(1, 3), status(2, 3), status(3, 3)], &[1, 2]));
        assert!(!has_leader(&[status(1, 3), status(2, 3)], &[1, 2]), "the leader that they report does not respond");
        let old = Status { term: 2, ..status(3, 3) };
        assert!(!has_leader(&[status(1, 4), status(2, 4), old], &[1, 2]), "its term is over");
        assert!(!has_leader(&[], &[1, 2]));
    }

    #[test]
    fn a_returned_node_has_reached_the_leaders_index() {
        let behind = Status { applied: 900, ..status(1, 2) };
        let ahead = |applied| Status { applied, ..status(2, 2) };
        let mut to_reach = None;
        assert!(!has_reached(&[behind.clone(), ahead(1_000)], 1, &mut to_reach));
        let caught_up = Status { applied: 1_000, ..behind };
        assert!(has_reached(&[caught_up, ahead(2_000)], 1, &mut to_reach));
        assert_eq!(to_reach, Some(1_000));
    }

    #[test]
    fn a_whole_cluster_follows_one_leader() {
        let good = || vec![status(1, 2), status(2, 2), status(3, 2)];
        assert!(is_whole(&good(), &[1, 2, 3]));
        assert!(!is_whole(&good()[..2], &[1, 2, 3]), "one does not respond");
        assert!(!is_whole(&good(), &[1, 2, 3, 4]), "one is not a member");
        let spoilt: [fn(&mut Status); 4] = [
            |status| status.leader = None,
            |status| status.term = 2,
            |status| status.health = "stalled".to_owned(),
            |status| status.applied = 1,
        ];
        for spoil in spoilt {
            let mut statuses = good();
            spoil(&mut statuses[0]);
            assert!(!is_whole(&statuses, &[1, 2, 3]));
        }
    }
}
