//! A cluster that begins with one node: promotions, and the first node after the loss of its disk.

use agora_raft::{Boot, BrokenLink, MembershipError, SECOND_SHOP};

use crate::common::{Cluster, LINEAGE, eventually, eventually_ok, member, name};

async fn with_learners(last: u64) -> Cluster {
    let mut cluster = Cluster::new(1).await;
    cluster.write("before").await;
    for id in 2..=last {
        cluster.start(id, Boot::Join).await;
        cluster.node(1).add_learner(member(id)).await.unwrap();
    }
    cluster.settled().await;
    cluster
}

async fn empty_first_node(cluster: &mut Cluster, lineage: u128) {
    cluster.kill(1).await;
    cluster.disks.remove(&1);
    cluster.start(1, Boot::Create { lineage, members: vec![member(1)] }).await;
}

/// Node 2 has the shop. Node 1 is cut off, and has founded another.
async fn two_shops(lineage: u128) -> Cluster {
    let mut cluster = with_learners(2).await;
    for _ in 0..10 {
        cluster.write("in the first shop").await;
    }
    cluster.settled().await;

    cluster.wires.cut(&name(1));
    empty_first_node(&mut cluster, lineage).await;
    cluster.write("in the second shop").await;
    cluster
}

/// After a restore, the file of the first node has another lineage than the shop.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_emptied_first_node_that_hears_a_member_founds_nothing() {
    let mut cluster = with_learners(2).await;
    cluster.tune = |config| config.founder_listen_ms = 60_000;

    for lineage in [LINEAGE, LINEAGE + 1] {
        empty_first_node(&mut cluster, lineage).await;
        let reason = eventually("the stop", || cluster.node(1).fatal_now()).await;
        assert!(reason.starts_with(SECOND_SHOP) && reason.contains("node 2"), "{reason}");
        assert_eq!(cluster.node(1).status().last_log, 0);
    }
}

/// seaweedfs/seaweedfs#10880: an isolated node founded a second cluster, which later stopped the first.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_second_shop_stops_when_a_member_of_the_first_appears() {
    for lineage in [LINEAGE, LINEAGE + 1] {
        let cluster = two_shops(lineage).await;
        cluster.wires.heal();
        eventually("the stop", || cluster.node(1).fatal_now()).await;
        assert_eq!(cluster.node(2).fatal_now(), None);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn neither_a_restored_shop_nor_the_one_with_the_longer_log_is_stopped() {
    let mut restored = two_shops(LINEAGE + 1).await;
    restored.kill(1).await;
    restored.start(1, Boot::Create { lineage: LINEAGE, members: vec![member(1)] }).await;

    let longer = two_shops(LINEAGE).await;
    while longer.node(1).applied_index() <= longer.node(2).applied_index() {
        longer.write("more").await;
    }

    for cluster in [restored, longer] {
        cluster.wires.heal();
        eventually("the refusal", || cluster.node(2).status().refused).await;
        assert_eq!(cluster.node(1).fatal_now(), None);
    }
}

/// hashicorp/raft#122: two new servers formed a majority, and rolled the old one back.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_nodes_that_list_themselves_as_founders_wait_to_be_added() {
    let mut cluster = with_learners(1).await;
    for id in [2, 3] {
        cluster.start(id, Boot::Create { lineage: LINEAGE, members: (1..=3).map(member).collect() }).await;
        let reason = eventually("the refusal", || cluster.node(id).status().refused).await;
        assert!(reason.contains("agora cluster add"), "{reason}");
    }

    for id in [2, 3] {
        cluster.node(1).add_learner(member(id)).await.unwrap();
    }
    assert_eq!(cluster.settled().await, [b"before"]);
    assert_eq!(cluster.node(1).fatal_now(), None);
}

/// moby/moby#23784: a node was promoted although its address could not be reached.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_promotion_needs_both_directions_between_all_live_voters() {
    let mut cluster = with_learners(2).await;
    eventually_ok("the promotion", || cluster.node(1).promote(2)).await;
    cluster.wires.lose_requests(3, 2);
    for id in [3, 4] {
        cluster.start(id, Boot::Join).await;
        eventually_ok("the learner", || cluster.node(1).add_learner(member(id))).await;
    }

    let link = BrokenLink { from: 3, to: 2 };
    let expected = Err(MembershipError::NotConnected { link, peer_addr: name(2) });
    eventually_ok("the refusal", || async {
        let result = cluster.node(1).promote(3).await;
        assert!(result.is_err(), "node 3 was promoted");
        if result == expected { Ok(()) } else { Err(result) }
    })
    .await;
    eventually("the status", || (cluster.node(2).status().broken_links == [link]).then_some(())).await;

    eventually_ok("a promotion beside that learner", || cluster.node(1).promote(4)).await;
    cluster.kill(2).await;
    eventually_ok("the replacement of a dead voter", || cluster.node(1).promote(3)).await;
}
