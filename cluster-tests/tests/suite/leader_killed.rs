//! Promise: if any of three nodes is killed under load, or is paused and resumed, writes continue,
//! no acknowledged order is lost or doubled, and the stock is exact.
//!
//! The time until the first new order is printed. The test only fails above a limit that no busy
//! machine exceeds.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

use agora_cluster_tests::{
    check::{Folded, equal_feeds, wait_equal_digests},
    client::{Call, Client, Verdict},
    cluster::Cluster,
    config::Overrides,
    load::{Crowd, Orders},
    settings::scaled,
    shop::{create_account, order_body, orders_of, stock, stocked_sku, text},
};

use crate::BINARY;

/// Maximum time until orders are accepted again, on any machine.
const RECOVERY_BOUND: Duration = Duration::from_secs(30);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_acknowledged_order_is_lost_or_doubled_when_nodes_are_killed() {
    let rounds = scaled(4, 40);
    let scene = Scene::open("KILLED").await;
    let (cluster, client) = (&scene.cluster, &scene.client);
    let crowd = Crowd::enter(client, &scene.account, &scene.sku, 16, Duration::from_millis(4));
    crowd.wait_accepted(100, Duration::from_secs(60)).await;

    let (mut leaders, mut followers, mut hit) = (0, 0, BTreeSet::new());
    let mut kills = Vec::new();
    for round in 0.. {
        let leader = cluster.wait_ready().await;
        // The leader and a follower in turn, preferring nodes that were not hit before.
        let victim = if round % 2 == 0 {
            leader
        } else {
            let spared = cluster.running().into_iter().filter(|id| *id != leader);
            spared.min_by_key(|id| hit.contains(id)).expect("three nodes")
        };
        *(if victim == leader { &mut leaders } else { &mut followers }) += 1;
        hit.insert(victim);
        crowd.wait_accepted(30, Duration::from_secs(60)).await;
        let killed = Instant::now();
        cluster.kill(victim);
        kills.push((victim, victim == leader, killed));
        crowd.wait_accepted(30, RECOVERY_BOUND).await;
        cluster.start_node(victim);
        cluster.wait_ready().await;
        if round + 1 >= rounds && hit.len() == 3 {
            break;
        }
    }
    assert!(leaders > 0 && followers > 0, "a leader and a follower must both be killed");
    crowd.wait_accepted(50, Duration::from_secs(60)).await;
    let results = crowd.leave().await;

    for (victim, led, killed) in kills {
        let again = results.first_accepted_after(killed).expect("orders were accepted after every kill");
        let role = if led { "leader" } else { "follower" };
        println!("killed {role} {victim}: a new order accepted after {:?}", again - killed);
    }
    scene.audit(results).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_paused_leader_does_no_harm_when_it_resumes() {
    let rounds = scaled(2, 12);
    let scene = Scene::open("SLEPT").await;
    let (cluster, client) = (&scene.cluster, &scene.client);
    let crowd = Crowd::enter(client, &scene.account, &scene.sku, 8, Duration::from_millis(8));
    for round in 0..rounds {
        let leader = cluster.wait_ready().await;
        crowd.wait_accepted(30, Duration::from_secs(60)).await;
        let paused = Instant::now();
        cluster.pause(leader);
        // In half of the rounds long enough for the election of a new leader.
        tokio::time::sleep(Duration::from_millis(if round % 2 == 0 { 2_500 } else { 700 })).await;
        cluster.resume(leader);
        crowd.wait_accepted(30, RECOVERY_BOUND).await;
        println!("leader {leader} was paused; 30 more orders after {:?}", paused.elapsed());
    }
    cluster.wait_ready().await;
    let results = crowd.leave().await;
    scene.audit(results).await;
}

/// A cluster with one account and one SKU with enough stock.
struct Scene {
    cluster: Cluster,
    client: Client,
    account: String,
    sku: String,
}

const UNITS: u64 = 1_000_000;

impl Scene {
    async fn open(code: &str) -> Scene {
        let cluster = Cluster::start(BINARY, 3, Overrides::none()).await;
        let client = cluster.client();
        let sku = stocked_sku(&client, code, 250, UNITS).await.id;
        let account = create_account(&client, "buyer").await;
        Scene { cluster, client, account, sku }
    }

    /// Checks that every acknowledged order exists once on every node: by number, in the list, by
    /// key and in the stock.
    async fn audit(&self, results: Orders) {
        let (cluster, client) = (&self.cluster, &self.client);
        println!("attempts: {:?}", results.attempts_by_label());
        results.assert_settled();
        assert_eq!(results.refused().count(), 0, "there are enough units for all orders");
        let numbers = results.numbers();
        let sold = numbers.len() as u64;
        cluster.wait_ready().await;
        let mut until = 0;
        for node in cluster.running() {
            let left = stock(client, node, &self.sku, "linearizable").await;
            assert_eq!((left.on_hand, left.reserved), (UNITS, sold), "units and orders differ on node {node}");
            let listed: Vec<String> =
                orders_of(client, node, &self.account).await.iter().map(|order| text(order, "order_no")).collect();
            assert_eq!(listed.len() as u64, sold, "node {node} lists other orders than were acknowledged");
            assert_eq!(listed.into_iter().collect::<BTreeSet<_>>(), numbers, "listed by node {node}");
            let status = cluster.status_of(client, node).await.expect("a status");
            until = until.max(status["applied_index"].as_u64().expect("an applied index"));
        }
        self.replay_all(&results).await;
        let folded = equal_feeds(cluster, client, until).await;
        let (units, sold) = (i128::from(UNITS), i128::from(sold));
        let expected = Folded { received: units, adjusted: 0, reserved: sold, shipped: 0, on_hand: units };
        assert_eq!(folded[&self.sku], expected, "the feed and the stock differ");
        wait_equal_digests(cluster, client, until).await;
    }

    /// Repeats the request under every key on all nodes in turn. Each must get its first response
    /// byte for byte.
    async fn replay_all(&self, results: &Orders) {
        let body = order_body(&self.account, &[(&self.sku, 1)]);
        let nodes = self.cluster.running();
        let mut labels: BTreeMap<String, usize> = BTreeMap::new();
        for (turn, order) in results.accepted().enumerate() {
            let call = Call::post_with_key("/orders", &order.key, body.clone());
            let again = self.client.settle(turn % nodes.len(), &call, Duration::from_secs(30)).await;
            assert_eq!(again.verdict, Verdict::Applied, "{} was accepted but no longer exists", order.key);
            assert_eq!(again.answer().body, order.answer().body, "{} has two results", order.key);
            assert!(again.answer().replayed(), "{} took effect again", order.key);
            *labels.entry(again.answer().node.to_string()).or_default() += 1;
        }
        println!("replays by node: {labels:?}");
    }
}
