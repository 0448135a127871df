//! Synchronizes the addresses that a node knows with the replicated membership, see
//! [`crate::addresses`].
//!
//! If a member no longer responds at its replicated address, the leader writes the address at which
//! it does into the membership. So nodes without that address in their file learn it. An operator's
//! correction is adopted without a check if the member responds at neither address. While it
//! responds only at the old one, the correction waits: a move can be announced before it happens.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use agora_storage::log::LogOp;
use futures_util::future::join_all;
use openraft::ChangeMembers;
use tokio::time::Instant;

use crate::addresses::{News, Right, Statements};
use crate::core::{Core, metrics};
use crate::error::MembershipError;
use crate::transport::Lane;
use crate::transport::link::after;
use crate::transport::wire::{self, Manage, kind};
use crate::types::MemberAddr;

/// Interval at which a node compares the addresses that it knows with the membership.
const INTERVAL: Duration = Duration::from_secs(1);
/// Timeout for sending addresses to one peer.
const TELL_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum time for which the sender of a correction waits until the membership contains it.
const CORRECTION_TIMEOUT: Duration = Duration::from_secs(5);
/// Interval at which the sender of a correction checks the membership.
const CORRECTION_STEP: Duration = Duration::from_millis(50);
/// Timeout for writing addresses into the membership.
const REPLICATE_TIMEOUT: Duration = Duration::from_secs(5);

/// Corrects the addresses of a member on this node, durably, and sends them to the other nodes.
/// Returns whether the membership contains them. It does not yet if there is no leader, or while
/// the member still responds at its old address.
pub(crate) async fn correct(core: &Core, node: u64, right: Right) -> Result<bool, MembershipError> {
    let deadline = after(CORRECTION_TIMEOUT);
    loop {
        let members = members(core);
        let replicated = members.get(&node).ok_or(MembershipError::NotFound(node))?;
        let correction = core.links.addresses.correct(node, &right, replicated, core.world.clock.wall_ms());
        save(core).await?;
        tracing::info!(node, peer = correction.right.peer_addr, http = correction.right.http_addr, "address corrected");
        let (wrong, right) = (correction.wrong.clone(), correction.right.clone());
        tell(core, &members, &News { corrections: BTreeMap::from([(node, correction)]), ..News::default() }).await;
        loop {
            let now = self::members(core).remove(&node).ok_or(MembershipError::NotFound(node))?;
            if now == right {
                return Ok(true);
            }
            if Instant::now() >= deadline || core.pulse.observed.read().leader.is_none() {
                return Ok(false);
            }
            if !wrong.contains(&now) {
                // The member's addresses were changed by someone else first, so the correction must
                // be created again.
                break;
            }
            tokio::time::sleep(CORRECTION_STEP).await;
        }
    }
}

/// Adopts the addresses that another node has sent.
pub(crate) async fn learn(core: &Core, news: News) -> Result<(), MembershipError> {
    if core.links.addresses.learn(news, &members(core)) {
        save(core).await?;
    }
    Ok(())
}

/// Synchronizes the known addresses and the membership until the node stops.
pub(crate) async fn keep(core: Arc<Core>) {
    let addresses = &core.links.addresses;
    addresses.changed.notify_one();
    loop {
        // Everything is compared, whether there was a notification or a timeout.
        tokio::select! {
            () = addresses.changed.notified() => {}
            () = core.pulse.activity.pause(INTERVAL) => {}
        }
        let members = members(&core);
        if members.is_empty() {
            // The engine has just started, or this node has not joined yet. The next check follows
            // soon, because a node that moved must notify the others quickly.
            tokio::time::sleep(CORRECTION_STEP).await;
            addresses.changed.notify_one();
            continue;
        }
        let is_led = core.pulse.observed.read().leader.is_some();
        if addresses.settle(&members, is_led) && save(&core).await.is_err() {
            // The log itself reports a failed write, which stops the node.
            return;
        }
        let found = find(&core, &members).await;
        if let Some(news) = addresses.news(&found) {
            tell(&core, &members, &news).await;
        }
        if core.pulse.quorum_fresh() {
            replicate(&core, &members, &found).await;
        }
    }
}

fn members(core: &Core) -> BTreeMap<u64, MemberAddr> {
    core.pulse.observed.read().members.nodes.clone()
}

async fn save(core: &Core) -> Result<(), MembershipError> {
    let addresses = &core.links.addresses;
    let _one = addresses.saving.lock().await;
    let written = core.log.write_now(vec![LogOp::Addresses(addresses.encode())]).await;
    written.map_err(|error| MembershipError::Unknown(format!("the correction was not stored: {error}")))
}

/// Sends addresses to all members. Those that do not receive them get them again in the next round.
async fn tell(core: &Core, members: &BTreeMap<u64, MemberAddr>, news: &News) {
    let body = Manage::Addresses(news.clone());
    let calls = members.keys().filter(|node| **node != core.who.node()).map(|node| {
        let body = wire::encode(&body);
        async move {
            let deadline = after(TELL_TIMEOUT);
            let link = tokio::time::timeout_at(deadline, core.links.get(*node, Lane::Calls)).await;
            if let Ok(Ok(link)) = link
                && let Err(error) = link.call(kind::MANAGE, body, deadline).await
            {
                tracing::debug!(node, %error, "a peer did not accept the addresses; retrying later");
            }
        }
    });
    join_all(calls).await;
}

/// Whether a member responds at exactly this address.
pub(crate) async fn answers(core: &Core, node: u64, addr: &str) -> bool {
    core.links.connect_at(node, addr, Lane::Control).await.is_ok()
}

/// Returns the members that respond to this node at a corrected address, or at another address and
/// no longer at the replicated one.
async fn find(core: &Core, members: &BTreeMap<u64, MemberAddr>) -> BTreeMap<u64, String> {
    let others = members.iter().filter(|(node, _)| **node != core.who.node());
    let checks = others.map(|(node, addr)| async move {
        let (node, replicated) = (*node, &addr.peer_addr);
        let addresses = &core.links.addresses;
        let there = match addresses.corrected(node, replicated) {
            Some(right) => right,
            None => {
                let reached = addresses.elsewhere(node, replicated)?;
                if answers(core, node, replicated).await {
                    addresses.note_alias(node);
                    return None;
                }
                reached
            }
        };
        answers(core, node, &there).await.then_some((node, there))
    });
    join_all(checks).await.into_iter().flatten().collect()
}

/// Corrects the membership where this leader knows better addresses.
async fn replicate(core: &Core, members: &BTreeMap<u64, MemberAddr>, found: &BTreeMap<u64, String>) {
    let checks = members.iter().map(|(node, replicated)| async move {
        let right = right_addresses(core, *node, replicated, found.get(node)).await;
        (right != *replicated).then_some((*node, right))
    });
    let right: BTreeMap<u64, MemberAddr> = join_all(checks).await.into_iter().flatten().collect();
    if !right.is_empty() {
        set_addresses(core, right).await;
    }
}

/// Returns the addresses that the membership should contain, as far as this leader knows. `found`
/// is the address at which it reached the member.
async fn right_addresses(core: &Core, node: u64, replicated: &MemberAddr, found: Option<&String>) -> MemberAddr {
    let is_self = node == core.who.node();
    let Statements { found, correction, stated } = core.links.addresses.statements(node, is_self, found);
    if let Some(right) = correction {
        let is_there = right.peer_addr == replicated.peer_addr || found.as_ref() == Some(&right.peer_addr);
        let is_lost = || async { !is_self && !answers(core, node, &replicated.peer_addr).await };
        let is_alone = is_self && core.pulse.observed.read().members.nodes.len() == 1;
        return if is_there || is_alone || is_lost().await { right } else { replicated.clone() };
    }
    // Other nodes may reach this leader at different addresses. The membership gets the one that is
    // also in the leader's own file.
    let found = found.filter(|found| !is_self || stated.as_ref().is_some_and(|own| own.peer_addr == *found));
    let peer_addr = found.unwrap_or_else(|| replicated.peer_addr.clone());
    match stated {
        Some(stated) if stated.peer_addr == peer_addr => stated,
        _ => MemberAddr { peer_addr, http_addr: replicated.http_addr.clone() },
    }
}

/// Writes corrected addresses of members into the membership. After a failure, the caller tries
/// again later.
async fn set_addresses(core: &Core, mut right: BTreeMap<u64, MemberAddr>) {
    let work = async {
        let _one = core.changing.lock().await;
        let membership = metrics(&core.raft).membership_config.membership().clone();
        // The engine would add a node that was removed in the meantime.
        right.retain(|node, _| membership.get_node(node).is_some());
        // An interrupted change of voters is completed first, see `reconcile`.
        if right.is_empty() || membership.get_joint_config().len() > 1 {
            return;
        }
        for (node, addr) in &right {
            tracing::info!(
                node,
                peer = addr.peer_addr,
                http = addr.http_addr,
                "a member has a new address; correcting the membership"
            );
        }
        if let Err(error) = core.raft.change_membership(ChangeMembers::SetNodes(right), true).await {
            tracing::debug!(%error, "membership not corrected; retrying later");
        }
    };
    if tokio::time::timeout(REPLICATE_TIMEOUT, work).await.is_err() {
        tracing::debug!("no majority confirmed the corrected membership in time; retrying later");
    }
}
