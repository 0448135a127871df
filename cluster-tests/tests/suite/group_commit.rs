//! Promise: a group commit needs one fsync per node, groups grow with the load, and a transaction
//! is never split over two entries. At 256 connections at least 20 orders share an fsync.
//!
//! The figures come from the nodes' counters, which are compared with the feed.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

use agora_cluster_tests::{
    check::feed,
    client::Client,
    cluster::Cluster,
    config::Overrides,
    load::rush,
    settings::scaled,
    shop::{create_account, number, order_body, stocked_sku, text},
    turn::Turn,
};
use tokio::time::{sleep, timeout};

use crate::BINARY;

/// Minimum number of orders per fsync under load.
const ORDERS_PER_FSYNC_MIN: f64 = 20.0;
/// Minimum time of the first orders at which nodes count as slow: they are unoptimised, or share their cores.
const SLOW_START: Duration = Duration::from_millis(300);
const SLOW_COMMIT: Duration = Duration::from_millis(150);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn orders_share_entries_and_fsyncs() {
    let _turn = Turn::alone();
    let patient = Overrides::none().set("raft", "election_min_ms", 2_000).set("raft", "election_max_ms", 3_000);
    let cluster = Cluster::start(BINARY, 3, patient).await;
    let client = cluster.client();
    let mut skus = Vec::new();
    for at in 0..3 {
        skus.push(stocked_sku(&client, &format!("GROUP-{at}"), 100, 1_000_000).await.id);
    }
    let account = create_account(&client, "buyer").await;
    let body = order_body(&account, &[(&skus[0], 1), (&skus[1], 2), (&skus[2], 3)]);
    // The first orders load the entities and open the connections.
    let begun = Instant::now();
    let warm = rush(&client, &body, 512, 256).await;
    let is_slow = begun.elapsed() >= SLOW_START;
    assert_eq!(warm.refused().count(), 0);

    let leader = cluster.wait_ready().await;
    let before = counters(&cluster, &client).await;
    let rushing = rush(&client, &body, scaled(8_000, 100_000), 256);
    let results = if is_slow { with_slow_commits(&cluster, leader, rushing).await } else { rushing.await };
    let after = counters(&cluster, &client).await;
    results.assert_only_201_and_shortage();
    assert_eq!(results.refused().count(), 0);
    let orders = results.numbers().len() as f64;

    // The leader counts entries, and every node syncs them.
    let entries: f64 = after.iter().map(|(node, now)| now.entries - before[node].entries).sum();
    println!("{orders} orders in {entries} entries: {:.1} orders per entry", orders / entries);
    assert!(entries > 0.0, "the counter of entries is zero");
    for (node, now) in &after {
        let fsyncs = now.fsyncs - before[node].fsyncs;
        let role = if *node == leader { "leader" } else { "follower" };
        println!("node {node} ({role}): {fsyncs} fsyncs, {:.1} orders per fsync", orders / fsyncs);
        assert!(fsyncs > 0.0, "orders were acknowledged without an fsync on node {node}");
        assert!(orders / fsyncs >= ORDERS_PER_FSYNC_MIN, "node {node}: {:.1} orders per fsync", orders / fsyncs);
    }
    let counted = after[&leader].orders - before[&leader].orders;
    assert!(counted >= orders, "agora_orders counted {counted} of {orders}");

    // The feed must not have more indexes than entries were counted.
    let first = results.accepted().filter_map(|order| order.answer().index()).min().expect("an index");
    let last = results.accepted().filter_map(|order| order.answer().index()).max().expect("an index");
    let changes = feed(&client, leader, first - 1, last).await;
    let mut indexes_by_order: BTreeMap<String, BTreeSet<u64>> = BTreeMap::new();
    let mut changes_by_order: BTreeMap<String, usize> = BTreeMap::new();
    for change in &changes {
        let named = change["aggregate_id"].as_str().filter(|id| id.starts_with("ord_"));
        let Some(order) = named.or_else(|| change["data"]["order_id"].as_str()) else { continue };
        indexes_by_order.entry(order.to_owned()).or_default().insert(number(change, "index"));
        *changes_by_order.entry(order.to_owned()).or_default() += 1;
    }
    for order in results.accepted() {
        let body = order.answer().json();
        let id = text(&body, "id");
        let indexes = indexes_by_order.get(&id).unwrap_or_else(|| panic!("order {id} is not in the feed"));
        assert_eq!(indexes.len(), 1, "the changes of {id} are in several entries: {indexes:?}");
        assert_eq!(order.answer().index(), indexes.first().copied(), "{id} is not at the index of its response");
        // The order and a reservation of each of three SKUs.
        assert!(changes_by_order[&id] >= 4, "only {} of four changes of {id} are in the feed", changes_by_order[&id]);
    }
    let entries_in_feed = changes.iter().map(|change| number(change, "index")).collect::<BTreeSet<_>>().len() as f64;
    assert!(entries >= entries_in_feed, "{entries} entries counted, {entries_in_feed} seen in the feed");
}

/// A group has the orders that are decided during one commit. Slow nodes decide ten times fewer, but their disks are
/// as fast as ever, so the followers pause to restore the proportion.
async fn with_slow_commits<T>(cluster: &Cluster, leader: u64, work: impl Future<Output = T>) -> T {
    let followers = Vec::from_iter(cluster.running().into_iter().filter(|node| *node != leader));
    let mut work = std::pin::pin!(work);
    loop {
        if let Ok(result) = timeout(SLOW_COMMIT / 2, &mut work).await {
            return result;
        }
        followers.iter().for_each(|node| cluster.pause(*node));
        sleep(SLOW_COMMIT).await;
        followers.iter().for_each(|node| cluster.resume(*node));
    }
}

struct Counters {
    entries: f64,
    fsyncs: f64,
    orders: f64,
}

async fn counters(cluster: &Cluster, client: &Client) -> BTreeMap<u64, Counters> {
    let mut all = BTreeMap::new();
    for node in cluster.running() {
        let counters = Counters {
            entries: cluster.metric(client, node, "agora_raft_entries").await,
            fsyncs: cluster.metric(client, node, "agora_log_fsyncs").await,
            orders: cluster.metric(client, node, "agora_orders").await,
        };
        all.insert(node, counters);
    }
    all
}
