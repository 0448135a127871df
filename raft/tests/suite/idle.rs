//! A cluster in which nothing is written.

use crate::common;

use std::time::Duration;

use agora_raft::Exec;
use common::{Cluster, eventually};
use tokio::time::{Instant, sleep};

async fn become_dormant(cluster: &Cluster) {
    sleep(Duration::from_secs(20)).await;
    assert!(cluster.nodes.values().all(|node| node.is_dormant()));
}

#[tokio::test(start_paused = true)]
async fn a_dormant_leader_stays_and_is_replaced_as_soon_as_a_busy_one() {
    let mut cluster = Cluster::with(3, |_| (), Exec::Inline).await;
    cluster.write("before").await;
    let (leader, reign) = cluster.leader().await;

    become_dormant(&cluster).await;
    for _ in 0..100 {
        sleep(Duration::from_millis(70)).await;
        assert!(cluster.node(leader).is_dormant() && cluster.node(leader).journal().quorum_fresh());
    }
    cluster.write("awake").await;
    assert_eq!(cluster.leader().await.1.number, reign.number);

    become_dormant(&cluster).await;
    let killed = Instant::now();
    cluster.kill(leader).await;
    eventually("the next leader", || cluster.nodes.values().find_map(|node| node.journal().reign())).await;
    // The clock is simulated. Two rounds allow for a split vote.
    assert!(killed.elapsed() < Duration::from_secs(2), "{:?}", killed.elapsed());

    cluster.write("after").await;
    assert_eq!(cluster.settled().await, [b"before".as_slice(), b"awake", b"after"]);
    cluster.shutdown().await;
}
