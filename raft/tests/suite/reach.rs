//! Nodes that can open connections but cannot accept any, and their status.

use crate::common;

use std::time::Duration;

use agora_raft::{Health, MemberStatus, Reign};
use common::{Cluster, eventually, name};
use tokio::time::Instant;

/// Returns a member's status as another node reports it.
fn seen(cluster: &Cluster, by: u64, member: u64) -> MemberStatus {
    let members = cluster.node(by).status().members;
    members.into_iter().find(|known| known.id == member).expect("a member")
}

/// Waits for a reign of a node other than `than`.
async fn reign_elsewhere(cluster: &Cluster, than: u64) -> (u64, Reign) {
    eventually("a reign elsewhere", || {
        let others = cluster.nodes.iter().filter(|(id, _)| **id != than);
        others.into_iter().find_map(|(id, node)| node.journal().reign().map(|reign| (*id, reign)))
    })
    .await
}

/// Waits until every node knows which members the others reach.
async fn all_connected(cluster: &Cluster) {
    eventually("connections in both directions", || {
        let statuses = cluster.nodes.values().map(|node| node.status());
        let members: Vec<_> = statuses.flat_map(|status| status.members).collect();
        members.iter().all(|member| member.is_reached() && member.reaches_this == Some(true)).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unreachable_leader_is_replaced_and_not_elected_again() {
    let cluster = Cluster::new(3).await;
    cluster.write("before").await;
    all_connected(&cluster).await;
    let (leader, _) = cluster.leader().await;
    cluster.wires.block(&name(leader));
    let (next, reign) = reign_elsewhere(&cluster, leader).await;
    cluster.write("after").await;
    // The old leader follows although the new one cannot send it heartbeats.
    eventually("the old leader to follow", || (cluster.node(leader).leader() == Some(next)).then_some(())).await;
    eventually("the report that it is cut off", || {
        (seen(&cluster, leader, next).reaches_this == Some(false)).then_some(())
    })
    .await;
    assert!(seen(&cluster, leader, next).is_reached());
    assert!(!seen(&cluster, next, leader).is_reached(), "its own pings do not make it reachable");
    let elected = cluster.node(leader).counters().elections_won.get();
    // Longer than several election timeouts.
    let until = Instant::now() + Duration::from_secs(3);
    while Instant::now() < until {
        cluster.write("more").await;
    }
    assert_eq!(cluster.node(leader).counters().elections_won.get(), elected);
    assert_eq!(cluster.node(next).journal().reign().map(|reign| reign.term), Some(reign.term));
    eventually("its own report of the lag and the cause", || {
        let link = agora_raft::BrokenLink { from: next, to: leader };
        let is_named = cluster.node(leader).status().broken_links.contains(&link);
        (is_named && seen(&cluster, leader, leader).lag > 0).then_some(())
    })
    .await;
    cluster.wires.heal();
    cluster.settled().await;
    assert!(cluster.nodes.values().all(|node| node.fatal_now().is_none()));
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leadership_can_be_transferred_from_an_unreachable_leader() {
    let cluster = Cluster::new(3).await;
    cluster.write("before").await;
    let (leader, _) = cluster.leader().await;
    cluster.wires.block(&name(leader));
    let target = (1..=3).find(|id| *id != leader).unwrap();
    cluster.node(leader).transfer_leader(Some(target)).await.unwrap();
    assert_eq!(cluster.node(leader).leader(), Some(target));
    cluster.write("after").await;
    assert!(cluster.nodes.values().all(|node| node.fatal_now().is_none()));
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_transfer_to_a_node_that_cannot_be_elected_stops_no_node() {
    let mut cluster = Cluster::tuned(3, |config| config.transfer_timeout_ms = 1_000).await;
    cluster.write("before").await;
    let (leader, _) = cluster.leader().await;
    let others: Vec<u64> = (1..=3).filter(|id| *id != leader).collect();
    // The successor finds no majority, because it cannot reach the leader, and the third node is
    // dead.
    cluster.wires.block(&name(leader));
    cluster.kill(others[1]).await;
    cluster.node(leader).transfer_leader(Some(others[0])).await.unwrap_err();
    // No other node can lead, so the old leader continues.
    cluster.write("after").await;
    assert_eq!(cluster.leader().await.0, leader);
    assert!(cluster.nodes.values().all(|node| node.fatal_now().is_none()));
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dead_node_is_shown_as_unreachable_within_a_second() {
    let mut cluster = Cluster::new(3).await;
    cluster.write("x").await;
    all_connected(&cluster).await;
    let (leader, _) = cluster.leader().await;
    let dead = (1..=3).find(|id| *id != leader).unwrap();
    cluster.kill(dead).await;
    eventually("the dead node to be shown", || {
        (seen(&cluster, leader, dead).health == Health::Unreachable).then_some(())
    })
    .await;
    let own = seen(&cluster, leader, leader);
    assert_eq!((own.health, own.lag), (Health::Ok, 0));
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_node_is_rejected_with_the_reason() {
    let cluster = Cluster::new(3).await;
    cluster.write("x").await;
    let (leader, _) = cluster.leader().await;
    let removed = (1..=3).find(|id| *id != leader).unwrap();
    cluster.node(leader).remove(removed).await.unwrap();
    eventually("the removed node to be refused", || {
        let status = cluster.node(removed).status();
        let others = || status.members.iter().filter(|member| member.id != removed);
        let are_lost = others().all(|member| !member.is_reached() && member.failure.contains("was removed"));
        (are_lost && status.voters_reached() < status.quorum()).then_some(())
    })
    .await;
    cluster.write("y").await;
    cluster.shutdown().await;
}
