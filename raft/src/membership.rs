//! Membership changes. They are safe to repeat, rejected if they would lose the majority, and
//! completed after an interruption.
//!
//! Only the leader changes the membership; any other node forwards the request to it. A change of
//! several voters uses a joint configuration and takes two entries. If a leader fails between them,
//! [`reconcile`] completes the change.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use openraft::ChangeMembers;
use openraft::errors::{ChangeMembershipError, ClientWriteError, RaftError};
use tokio::time::Instant;

use crate::address_sync;
use crate::broken_link::BrokenLink;
use crate::config::Member;
use crate::connections;
use crate::core::{Core, metrics};
use crate::error::{LAG_UNKNOWN, MembershipError};
use crate::hand_over::{hand_over_to_the_end, may_lead};
use crate::levels::{CHECK_INTERVAL, asked_now, finish_upgrade};
use crate::machine::voters;
use crate::ping::ping;
use crate::status::LAG_MAX;
use crate::transport::Lane;
use crate::transport::link::LinkError;
use crate::transport::wire::{self, Manage, Managed, kind};
use crate::types::{MemberAddr, TypeConfig};

/// Timeout of a change, on whichever node it is requested.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(15);
/// Timeout of one attempt.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(5);
/// Pause between attempts.
const RETRY_PAUSE: Duration = Duration::from_millis(50);
/// Time after which the leader completes an unfinished joint configuration.
const JOINT_AGE_MAX: Duration = Duration::from_secs(2);
/// Maximum time that a follower waits to apply the new level after the leader has.
const FOLLOW_TIMEOUT: Duration = Duration::from_secs(1);

/// Requests a change on any node: it is made here if this node leads, and otherwise by the leader.
/// Repeats the request until the result is known or the timeout has passed.
pub(crate) async fn change(core: Arc<Core>, change: Manage) -> Result<(), MembershipError> {
    let deadline = Instant::now() + CHANGE_TIMEOUT;
    let mut sent = false;
    loop {
        let attempt = deadline.min(Instant::now() + ATTEMPT_TIMEOUT);
        match attempt_once(&core, &change, attempt).await {
            ChangeAttempt::Done(result) => match result {
                // The other change may be the previous attempt of this one.
                Err(MembershipError::InProgress) if sent => {}
                other => return other,
            },
            ChangeAttempt::NotThere => {}
            ChangeAttempt::Unknown => sent = true,
        }
        if Instant::now() + RETRY_PAUSE >= deadline {
            return Err(if sent {
                MembershipError::Unknown("no response before the deadline; repeat the request".to_owned())
            } else {
                MembershipError::NoLeader
            });
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
}

/// Finishes an upgrade from any node.
pub(crate) async fn finish_anywhere(core: Arc<Core>) -> Result<(), MembershipError> {
    let status = asked_now(&core).await;
    let newest = status.newest_feature_level();
    // A leader of release 0.1 does not know the request.
    if status.members.iter().any(|member| Some(member.id) == status.leader && member.feature_level < newest) {
        return Err(MembershipError::UpgradeBlocked(status.upgrade_obstacles()));
    }
    change(core.clone(), Manage::FinishUpgrade).await?;
    // The response shows the level of this node.
    let deadline = Instant::now() + FOLLOW_TIMEOUT;
    while core.journal.feature_level() < newest && Instant::now() < deadline {
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
    Ok(())
}

enum ChangeAttempt {
    Done(Result<(), MembershipError>),
    /// No leader received the request.
    NotThere,
    /// The change may have been made.
    Unknown,
}

async fn attempt_once(core: &Arc<Core>, change: &Manage, deadline: Instant) -> ChangeAttempt {
    let managed = if core.pulse.leading().is_some() {
        as_leader(core.clone(), change.clone()).await
    } else {
        let Some(leader) = core.pulse.observed.read().leader else { return ChangeAttempt::NotThere };
        let asked = async {
            let link = core.links.get(leader, Lane::Calls).await?;
            link.call(kind::MANAGE, wire::encode(change), deadline).await
        };
        match asked.await {
            Ok((kind::MANAGED, body)) => match wire::decode(&body) {
                Ok(managed) => managed,
                Err(_) => return ChangeAttempt::Unknown,
            },
            Ok(_) => return ChangeAttempt::Unknown,
            Err(LinkError::NotSent(_)) => return ChangeAttempt::NotThere,
            Err(_) => return ChangeAttempt::Unknown,
        }
    };
    match managed {
        Managed::Done => ChangeAttempt::Done(Ok(())),
        Managed::Refused(MembershipError::Unknown(_)) => ChangeAttempt::Unknown,
        Managed::Refused(error) => ChangeAttempt::Done(Err(error)),
        Managed::NotLeader => ChangeAttempt::NotThere,
    }
}

/// Makes a change on the leader. Addresses are accepted by any node.
pub(crate) async fn as_leader(core: Arc<Core>, change: Manage) -> Managed {
    if let Manage::Addresses(news) = change {
        return match address_sync::learn(&core, news).await {
            Ok(()) => Managed::Done,
            Err(error) => Managed::Refused(error),
        };
    }
    if core.pulse.leading().is_none() {
        return Managed::NotLeader;
    }
    if !core.pulse.quorum_fresh() {
        return Managed::Refused(MembershipError::NoQuorum);
    }
    let work = async {
        match change {
            Manage::AddLearner(member) => add_learner(&core, member).await,
            Manage::Promote(node) => promote(&core, node).await,
            Manage::Remove(node) if node == core.who.node() => remove_self(&core).await,
            Manage::Remove(node) => remove(&core, node).await,
            Manage::TransferLeader(to) => transfer(&core, to).await,
            Manage::Addresses(_) => Ok(()),
            Manage::FinishUpgrade => finish_upgrade(&core).await.map_err(Refusal::from),
        }
    };
    // A change that waits for an unreachable majority must not block others permanently.
    let Ok(result) = tokio::time::timeout(ATTEMPT_TIMEOUT, work).await else {
        return Managed::Refused(MembershipError::Unknown(
            "no response from a majority in time; repeat the request".to_owned(),
        ));
    };
    match result {
        Ok(()) => Managed::Done,
        Err(Refusal::NotLeader) => Managed::NotLeader,
        Err(Refusal::Because(error)) => Managed::Refused(error),
    }
}

enum Refusal {
    NotLeader,
    Because(MembershipError),
}

impl From<MembershipError> for Refusal {
    fn from(error: MembershipError) -> Refusal {
        Refusal::Because(error)
    }
}

async fn add_learner(core: &Core, member: Member) -> Result<(), Refusal> {
    let _one = core.changing.lock().await;
    let metrics = metrics(&core.raft);
    let addr = MemberAddr { peer_addr: member.peer_addr, http_addr: member.http_addr };
    if let Some(known) = metrics.membership_config.membership().get_node(&member.id) {
        if *known == addr {
            return check_committed(core);
        }
        // If this node never reached the member, the first request had a wrong address. Otherwise,
        // the request is about another node with the same id.
        if core.log.has_met(member.id) || address_sync::answers(core, member.id, &known.peer_addr).await {
            return Err(MembershipError::NodeIdReused(member.id).into());
        }
        let result = core.raft.change_membership(ChangeMembers::SetNodes([(member.id, addr)].into()), true).await;
        tracing::info!(node = member.id, ok = result.is_ok(), "request to correct the address of a member processed");
        return finish(result.map(|_| ()));
    }
    let used = core.apply.with_progress(|progress| progress.members.used_ids.contains(&member.id));
    if used || member.id == 0 {
        return Err(MembershipError::NodeIdReused(member.id).into());
    }
    let result = core.raft.add_learner(member.id, addr, false).await;
    tracing::info!(node = member.id, ok = result.is_ok(), "request to add a learner processed");
    finish(result.map(|_| ()))
}

async fn promote(core: &Core, node: u64) -> Result<(), Refusal> {
    let _one = core.changing.lock().await;
    let metrics = metrics(&core.raft);
    let membership = metrics.membership_config.membership();
    if voters(membership).contains(&node) && membership.get_joint_config().len() == 1 {
        return check_committed(core);
    }
    if membership.get_node(&node).is_none() {
        return Err(MembershipError::NotFound(node).into());
    }
    let last = metrics.last_log_index.map_or(0, |index| index + 1);
    let matched = metrics.replication.as_ref().and_then(|matched| matched.get(&node).copied().flatten());
    let lag = matched.map_or(LAG_UNKNOWN, |at| last.saturating_sub(at.index + 1));
    if lag > LAG_MAX {
        return Err(MembershipError::NotCaughtUp { node, lag, lag_max: LAG_MAX }.into());
    }
    // One more voter may increase the majority. If a joint configuration cannot be committed, it
    // can never be undone. And without writes, the lag of a learner that has stopped stays small.
    let after: BTreeSet<u64> = voters(membership).into_iter().chain([node]).collect();
    let broken = connections::find_broken(core, &after, node).await;
    let alive = answering(core, &after).await;
    check_quorum(&after, |voter| alive.contains(&voter))?;

    let to_learner = (!alive.contains(&node)).then(|| BrokenLink { from: core.who.node(), to: node });
    if let Some(link) = to_learner.or(broken) {
        return Err(connections::refusal(core, link).into());
    }

    let change = ChangeMembers::AddVoterIds(BTreeSet::from([node]));
    let result = core.raft.change_membership(change, true).await;
    tracing::info!(node, ok = result.is_ok(), "request to promote a learner processed");
    finish(result.map(|_| ()))
}

/// Replaces the voters `before` by those `after` in one change, on the leader only. New voters must
/// respond, and those that leave must not.
pub(crate) async fn change_voters(
    core: &Core,
    before: BTreeSet<u64>,
    after: BTreeSet<u64>,
) -> Result<(), MembershipError> {
    let work = async {
        let _one = core.changing.lock().await;
        // Pings of dead nodes take long, so the others follow them.
        let has_returned = !answering(core, &(&before - &after)).await.is_empty();
        let alive = answering(core, &after).await;
        let is_unchanged = metrics(&core.raft).membership_config.membership().get_joint_config().iter().eq([&before]);
        if has_returned || !is_unchanged {
            return Err(MembershipError::InProgress.into());
        }
        if let Some(silent) = after.difference(&before).find(|node| !alive.contains(node)) {
            return Err(MembershipError::NotAnswering(*silent).into());
        }
        check_quorum(&before, |voter| alive.contains(&voter))?;
        check_quorum(&after, |voter| alive.contains(&voter))?;

        let result = core.raft.change_membership(ChangeMembers::ReplaceAllVoters(after.clone()), false).await;
        tracing::info!(?before, ?after, ok = result.is_ok(), "change of voters processed");
        finish(result.map(|_| ()))
    };
    match tokio::time::timeout(CHANGE_TIMEOUT, work).await {
        Ok(Ok(())) => Ok(()),
        Ok(Err(Refusal::NotLeader)) => Err(MembershipError::NoLeader),
        Ok(Err(Refusal::Because(error))) => Err(error),
        Err(_) => Err(MembershipError::Unknown("no response from a majority in time".to_owned())),
    }
}

async fn remove(core: &Core, node: u64) -> Result<(), Refusal> {
    let _one = core.changing.lock().await;
    let metrics = metrics(&core.raft);
    let membership = metrics.membership_config.membership();
    if membership.get_node(&node).is_none() {
        let used = core.apply.with_progress(|progress| progress.members.used_ids.contains(&node));
        return if used { check_committed(core) } else { Err(MembershipError::NotFound(node).into()) };
    }
    let before = voters(membership);
    let result = if before.contains(&node) {
        let remain: BTreeSet<u64> = before.iter().copied().filter(|voter| *voter != node).collect();
        let alive = answering(core, &remain).await;
        check_quorum(&remain, |voter| alive.contains(&voter))?;
        core.raft.change_membership(ChangeMembers::RemoveVoters(BTreeSet::from([node])), false).await.map(|_| ())
    } else {
        core.raft.change_membership(ChangeMembers::RemoveNodes(BTreeSet::from([node])), false).await.map(|_| ())
    };
    tracing::info!(node, ok = result.is_ok(), "request to remove a member processed");
    finish(result)
}

/// A repeated request finds its change in the membership, but a new leader may still discard that entry.
fn check_committed(core: &Core) -> Result<(), Refusal> {
    let metrics = metrics(&core.raft);
    let is_committed = metrics.membership_config == metrics.committed_membership_config;
    if is_committed { Ok(()) } else { Err(MembershipError::InProgress.into()) }
}

/// Pings all of these nodes and returns those that respond. Earlier responses do not count, because
/// a change that the remaining voters cannot commit would block the cluster permanently.
async fn answering(core: &Core, nodes: &BTreeSet<u64>) -> BTreeSet<u64> {
    let asks = nodes.iter().map(|node| async move { (*node, *node == core.who.node() || ping(core, *node).await) });
    join_all(asks).await.into_iter().filter(|(_, answers)| *answers).map(|(node, _)| node).collect()
}

/// Rejects a set of voters without a live majority.
fn check_quorum(remain: &BTreeSet<u64>, alive: impl Fn(u64) -> bool) -> Result<(), MembershipError> {
    let live = remain.iter().filter(|voter| alive(**voter)).count();
    let needed = remain.len() / 2 + 1;
    if remain.is_empty() || live < needed {
        return Err(MembershipError::WouldLoseQuorum { live, voters: remain.len(), needed });
    }
    Ok(())
}

/// Transfers leadership before this leader is removed. The caller then repeats the request at the
/// new leader.
async fn remove_self(core: &Arc<Core>) -> Result<(), Refusal> {
    let own = core.who.node();
    let membership = metrics(&core.raft).membership_config.membership().clone();
    let remain: BTreeSet<u64> = voters(&membership).into_iter().filter(|voter| *voter != own).collect();
    let alive = answering(core, &remain).await;
    check_quorum(&remain, |voter| alive.contains(&voter))?;
    match hand_over_to_the_end(core, None, "this node is being removed").await {
        Ok(()) => Err(Refusal::NotLeader),
        Err(reason) => Err(MembershipError::Unknown(reason).into()),
    }
}

/// Time to wait until the other nodes report that they reach a node, which they do a few times per
/// second.
const REACHED_TIMEOUT: Duration = Duration::from_secs(2);
/// Interval between two checks whether a node responds.
const HEARD_STEP: Duration = Duration::from_millis(20);

async fn transfer(core: &Arc<Core>, to: Option<u64>) -> Result<(), Refusal> {
    let own = core.who.node();
    if to == Some(own) {
        return Ok(());
    }
    let membership = metrics(&core.raft).membership_config.membership().clone();
    let voters = voters(&membership);
    if let Some(to) = to.filter(|to| !voters.contains(to)) {
        let is_learner = membership.get_node(&to).is_some();
        return Err(if is_learner { MembershipError::Learner(to) } else { MembershipError::NotFound(to) }.into());
    }
    if voters.iter().all(|voter| *voter == own) {
        return Err(MembershipError::OnlyVoter(own).into());
    }
    // This is checked before the journal is drained, which would delay writes for nothing. A leader
    // that was just elected knows which voters are live after their first heartbeat.
    if let Some(to) = to {
        let deadline = Instant::now() + REACHED_TIMEOUT;
        let is_ready = || core.live_voters().contains_key(&to) && may_lead(core, to);
        while core.pulse.leading().is_some() && !is_ready() {
            if Instant::now() >= deadline {
                return Err(MembershipError::NotAnswering(to).into());
            }
            tokio::time::sleep(HEARD_STEP).await;
        }
    }
    match hand_over_to_the_end(core, to, "requested by an operator").await {
        Ok(()) => Ok(()),
        Err(_) if core.live_voters().is_empty() => Err(MembershipError::NoQuorum.into()),
        Err(reason) => Err(MembershipError::Unknown(reason).into()),
    }
}

type WriteResult = Result<(), RaftError<TypeConfig, ClientWriteError<TypeConfig>>>;

fn finish(result: WriteResult) -> Result<(), Refusal> {
    let Err(error) = result else { return Ok(()) };
    Err(match error {
        RaftError::Fatal(fatal) => MembershipError::Unknown(fatal.to_string()).into(),
        RaftError::APIError(ClientWriteError::ForwardToLeader(_)) => Refusal::NotLeader,
        RaftError::APIError(ClientWriteError::LogEntryDiscarded(_)) => {
            MembershipError::Unknown("leadership was lost during the change".to_owned()).into()
        }
        RaftError::APIError(ClientWriteError::PreconditionFailed(_)) => MembershipError::InProgress.into(),
        RaftError::APIError(ClientWriteError::ChangeMembershipError(error)) => match error {
            ChangeMembershipError::InProgress(_) => MembershipError::InProgress.into(),
            // It was elected a moment ago, so the request is repeated.
            ChangeMembershipError::UncommittedLeaderLog(_) => Refusal::NotLeader,
            ChangeMembershipError::EmptyMembership(_) => {
                MembershipError::WouldLoseQuorum { live: 0, voters: 0, needed: 1 }.into()
            }
            ChangeMembershipError::LearnerNotFound(missing) => MembershipError::NotFound(missing.node_id).into(),
            ChangeMembershipError::NodeMetadataChanged(_)
            | ChangeMembershipError::UnsupportedMembershipTransition(_)
            | ChangeMembershipError::UnprovenReadWriteIntersection(_)
            | ChangeMembershipError::WriteVoterWithoutReceiveLogs(_)
            | ChangeMembershipError::UserDefined(_) => MembershipError::Unknown(error.to_string()).into(),
        },
    })
}

/// When the current joint configuration was first seen.
#[derive(Default)]
pub(crate) struct Joint {
    since: Option<(Option<crate::types::LogId>, Instant)>,
}

/// Completes a joint configuration that an interrupted change has left. Called periodically.
pub(crate) async fn reconcile(core: &Core, joint: &mut Joint) {
    let metrics = metrics(&core.raft);
    let config = &metrics.membership_config;
    if core.pulse.leading().is_none() || config.membership().get_joint_config().len() < 2 {
        joint.since = None;
        return;
    }
    let at = *config.log_id();
    match &joint.since {
        Some((seen, since)) if *seen == at => {
            if since.elapsed() < JOINT_AGE_MAX {
                return;
            }
        }
        _ => {
            joint.since = Some((at, Instant::now()));
            return;
        }
    }
    // The lock is held by a change that is still in progress here.
    let Ok(_one) = core.changing.try_lock() else { return };
    tracing::warn!("a membership change was interrupted; finishing it");
    // An empty change reduces the joint configuration to its second half.
    let finishing = core.raft.change_membership(ChangeMembers::AddVoterIds(BTreeSet::new()), false);
    // The caller also purges the log, so it must not wait for a majority that may not come back.
    match tokio::time::timeout(ATTEMPT_TIMEOUT, finishing).await {
        Ok(Ok(_)) => {}
        Ok(Err(error)) => {
            tracing::warn!(%error, "interrupted membership change not finished; retrying later");
        }
        Err(_) => tracing::warn!("no majority confirmed the interrupted membership change in time; retrying later"),
    }
    joint.since = None;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(remain: &[u64], alive: &[u64], expected: Result<(), MembershipError>) {
        let remain: BTreeSet<u64> = remain.iter().copied().collect();
        assert_eq!(check_quorum(&remain, |voter| alive.contains(&voter)), expected);
    }

    #[test]
    fn a_change_that_loses_the_majority_is_refused() {
        check(&[1, 2], &[1, 2], Ok(()));
        // Adding a voter can lose the majority, too: two of three were alive, and three of four are
        // needed.
        check(&[1, 2, 3, 4], &[1, 2], Err(MembershipError::WouldLoseQuorum { live: 2, voters: 4, needed: 3 }));
        check(&[1, 2], &[1], Err(MembershipError::WouldLoseQuorum { live: 1, voters: 2, needed: 2 }));
        check(&[1, 2, 3], &[1, 3], Ok(()));
        check(&[], &[], Err(MembershipError::WouldLoseQuorum { live: 0, voters: 0, needed: 1 }));
    }
}
