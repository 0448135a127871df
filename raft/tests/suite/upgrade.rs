//! The cluster has one feature level, which only an operator raises.

use crate::common;

use agora_raft::{Boot, Member, MembershipError, RaftConfig, StartError};
use agora_storage::Error;
use agora_storage::disk::Disk;
use common::{Cluster, LINEAGE, Node, eventually, eventually_ok, member};

/// Returns the feature level on each node.
fn levels(cluster: &Cluster) -> Vec<u32> {
    cluster.nodes.values().map(|node| node.journal().feature_level()).collect()
}

async fn restart_with(cluster: &mut Cluster, id: u64, level: u32) {
    cluster.kill(id).await;
    cluster.levels.insert(id, level);
    cluster.restart(id).await;
}

/// Creates three nodes with a release of this level.
async fn created_at(level: u32, tune: fn(&mut RaftConfig)) -> Cluster {
    let mut cluster = Cluster::tuned(0, tune).await;
    let members: Vec<Member> = (1..=3).map(member).collect();
    for id in 1..=3 {
        cluster.levels.insert(id, level);
        cluster.start(id, Boot::Create { lineage: LINEAGE, members: members.clone() }).await;
    }
    cluster
}

/// Asks until this is the only obstacle, because a restarted node is one too until the others have connected to it again.
async fn expect_obstacle(node: &Node, obstacle: &str) {
    eventually_ok(obstacle, || async {
        match node.finish_upgrade().await {
            Err(MembershipError::UpgradeBlocked(reasons)) if reasons.len() > 1 => Err(reasons),
            Err(MembershipError::UpgradeBlocked(reasons)) if reasons[0].starts_with(obstacle) => Ok(()),
            other => panic!("{other:?}"),
        }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_an_operator_raises_the_feature_level() {
    let mut cluster = Cluster::new(3).await;
    cluster.write("by the old release").await;
    for id in 1..=2 {
        restart_with(&mut cluster, id, 2).await;
        cluster.write("by both").await;
    }
    expect_obstacle(cluster.node(1), "node 3 runs release").await;

    cluster.kill(3).await;
    expect_obstacle(cluster.node(2), "node 3 does not answer").await;

    cluster.levels.insert(3, 2);
    cluster.restart(3).await;
    // Every member supports the new level for as long as a leader of release 0.1 would have waited
    // before raising it.
    let (leader, _) = cluster.leader().await;
    eventually("all reports", || cluster.node(leader).status().upgrade_obstacles().is_empty().then_some(())).await;
    tokio::time::sleep(std::time::Duration::from_millis(600)).await;
    cluster.write("by the new release, at the old level").await;
    cluster.settled().await;
    assert_eq!(levels(&cluster), [1, 1, 1]);

    let follower = (1..=3).find(|id| *id != cluster.nodes[&leader].node_id()).unwrap();
    cluster.node(follower).finish_upgrade().await.unwrap();
    eventually("the new level on the follower", || {
        (cluster.node(follower).journal().feature_level() == 2).then_some(())
    })
    .await;
    cluster.node(leader).finish_upgrade().await.unwrap();
    cluster.write("at the new level").await;
    assert_eq!(cluster.settled().await.len(), 5);
    assert_eq!(levels(&cluster), [2, 2, 2]);
    cluster.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_older_release_refuses_the_data_of_a_finished_upgrade() {
    let mut cluster = created_at(2, |config| {
        config.log_bytes_max = 1024 * 1024;
        config.snapshot_log_bytes = 256 * 1024;
        config.rebuild_timeout_ms = 1_000;
    })
    .await;
    cluster.write("first").await;
    cluster.settled().await;
    assert_eq!(levels(&cluster), [2, 2, 2], "a new cluster begins at the newest level");
    let filling = "x".repeat(64 * 1024);
    let mut written = 1;
    while cluster.nodes.values().any(|node| node.status().purged == 0) {
        assert!(written < 2_000, "nothing was purged");
        cluster.write(&filling).await;
        written += 1;
    }

    cluster.kill(3).await;
    cluster.levels.insert(3, 1);
    match cluster.try_start(3, Boot::Existing).await.map(drop) {
        Err(StartError::Storage(Error::NewerLevel { found: 2, known: 1, .. })) => {}
        other => panic!("{other:?}"),
    }
    // The release also rejects a peer's snapshot if its rows are lost.
    for generation in cluster.disks[&3].list_generations().unwrap() {
        cluster.disks[&3].remove_rows(generation).unwrap();
    }
    match cluster.try_start(3, Boot::Existing).await.map(drop) {
        Err(StartError::RowsLost { .. }) => {}
        other => panic!("{other:?}"),
    }
    cluster.levels.insert(3, 2);
    cluster.restart(3).await;
    assert_eq!(cluster.settled().await.len(), written);
    cluster.shutdown().await;
}
