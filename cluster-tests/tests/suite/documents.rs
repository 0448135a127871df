//! Promise: documents refer to each other without contradiction, and scheduled changes happen once.
//! Concurrent moves never form a cycle, a category is not removed while another one is put below
//! it, and a scheduled change is made by one leader, even if the previous one dies at that moment.

use std::time::Duration;

use agora_cluster_tests::{
    check::{feed, wait_equal_digests},
    client::{Answer, Call, Client, fresh_key},
    cluster::{Cluster, Lease, Shared},
    config::Overrides,
    settings::scaled,
    shop::{list, number, read, text},
};
use agora_scenario::log_time;
use http::Method;
use serde_json::{Value, json};

use crate::BINARY;

const CATEGORIES: &str = "/categories";
static CLUSTER: Shared = Shared::new();

async fn cluster() -> Lease {
    CLUSTER.lease(BINARY, 3, Overrides::none()).await
}

fn create(name: &str, parent: Option<&str>) -> Call {
    Call::post(CATEGORIES, json!({"name": name, "parent_id": parent}))
}

fn put(category: &str, parent: Option<&str>) -> Call {
    Call::post(&format!("{CATEGORIES}/{category}/move"), json!({"parent_id": parent}))
}

fn remove(category: &str, version: u64) -> Call {
    let call = Call::new(Method::DELETE, &format!("{CATEGORIES}/{category}"));
    call.header("idempotency-key", &fresh_key()).header("if-match", &format!("\"v{version}\""))
}

async fn created(client: &Client, name: &str, parent: Option<&str>) -> String {
    text(&client.must(0, &create(name, parent), 201).await, "id")
}

/// Sends a write to the `first`-th node, and to the others until its outcome is definite.
async fn settled(client: &Client, first: usize, call: &Call) -> Answer {
    client.settle(first, call, Duration::from_secs(30)).await.answer().clone()
}

/// Checks that the tree of every node contains all these categories.
async fn assert_in_tree(cluster: &Cluster, client: &Client, categories: &[String]) {
    for node in cluster.running() {
        let tree = list(client, node, "/categories/tree", "linearizable").await;
        let found: Vec<String> = tree.iter().map(|category| text(category, "id")).collect();
        let missing = categories.iter().find(|id| !found.contains(id));
        assert!(missing.is_none(), "{missing:?} is not in the tree of node {node}: {tree:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_moves_never_form_a_cycle() {
    let cluster = cluster().await;
    let client = cluster.client();
    let mut ring = Vec::new();
    for at in 0..4 {
        ring.push(created(&client, &format!("ring {at}"), None).await);
    }
    let (a, b) = (&ring[0], &ring[1]);
    for round in 0..scaled(12, 200) {
        let (there, back) = (put(a, Some(b)), put(b, Some(a)));
        let (there, back) = tokio::join!(settled(&client, round, &there), settled(&client, round + 1, &back));
        let (done, refused) = if there.status == 200 { (there, back) } else { (back, there) };
        done.expect(200);
        refused.expect_problem(409, "PARENT_CYCLE");
        for category in [a, b] {
            client.must(round, &put(category, None), 200).await;
        }
    }
    for round in 0..scaled(6, 100) {
        // Each category moves below the next one, so all moves together would form a cycle.
        let moves: Vec<_> = (0..ring.len())
            .map(|at| {
                let (client, call) = (client.clone(), put(&ring[at], Some(&ring[(at + 1) % ring.len()])));
                tokio::spawn(async move { settled(&client, round + at, &call).await })
            })
            .collect();
        let mut refused = 0;
        for answer in moves {
            let answer = answer.await.expect("a move that does not panic");
            if answer.status != 200 {
                answer.expect_problem(409, "PARENT_CYCLE");
                refused += 1;
            }
        }
        assert_eq!(refused, 1, "three of four moves form no cycle");
        assert_in_tree(&cluster, &client, &ring).await;
        for category in &ring {
            client.must(round, &put(category, None), 200).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_category_in_use_is_never_removed() {
    let cluster = cluster().await;
    let client = cluster.client();
    let mut removed_first = 0;
    let rounds = scaled(30, 500);
    for round in 0..rounds {
        let parent = created(&client, "parent", None).await;
        let (removal, child) = (remove(&parent, 1), create("child", Some(&parent)));
        // In every second round the removal is later, in the others the creation.
        let late = |is_late| Duration::from_micros(if is_late { 100 * (round as u64 % 8) } else { 0 });
        let removal = async {
            tokio::time::sleep(late(round % 2 == 0)).await;
            settled(&client, round, &removal).await
        };
        let child = async {
            tokio::time::sleep(late(round % 2 == 1)).await;
            settled(&client, round + 1, &child).await
        };
        let (removal, child) = tokio::join!(removal, child);
        if removal.status == 200 {
            child.expect_problem(404, "NOT_FOUND");
            removed_first += 1;
            continue;
        }
        let child = text(&child.expect(201), "id");
        let problem = removal.expect_problem(409, "IN_USE");
        assert_eq!(problem["details"]["used_by"], json!(child));
        assert_in_tree(&cluster, &client, &[parent, child]).await;
    }
    println!("{removed_first} of {rounds} were removed first");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_scheduled_change_is_made_once_even_if_its_leader_is_killed() {
    /// Changes that are due one after the other. The leader is killed in the middle.
    const COUNT: i64 = 40;
    const APART_MS: i64 = 10;
    let cluster = Cluster::start(BINARY, 3, Overrides::none()).await;
    let client = cluster.client();
    for _ in 0..scaled(1, 10) {
        let leader = cluster.wait_ready().await;
        let now = client.must(0, &create("now", None), 201).await;
        let begin_ms = log_time::parse(&text(&now, "created_at")).expect("a time") + 1_500;
        let mut scheduled = Vec::new();
        for turn in 0..COUNT {
            let at = log_time::format(begin_ms + turn * APART_MS);
            let body = json!({"name": "sale", "schedule": [{"at": at, "status": "HIDDEN"}]});
            scheduled.push((text(&client.must(0, &Call::post(CATEGORIES, body), 201).await, "id"), at));
        }
        // Any write returns the log time.
        let (middle_ms, mut log_ms) = (begin_ms + COUNT / 2 * APART_MS, 0);
        while log_ms < middle_ms {
            tokio::time::sleep(Duration::from_millis(5)).await;
            let tick = client.must(0, &create("tick", None), 201).await;
            log_ms = log_time::parse(&text(&tick, "created_at")).expect("a time");
        }
        cluster.kill(leader);
        let until = all_hidden(&cluster, &client, &scheduled).await;
        cluster.start_node(leader);
        cluster.wait_ready().await;
        for node in cluster.running() {
            let changes = feed(&client, node, number(&now, "log_index"), until).await;
            for (category, at) in &scheduled {
                let of_it: Vec<&Value> =
                    changes.iter().filter(|event| event["aggregate_id"] == json!(category)).collect();
                let types: Vec<String> = of_it.iter().map(|event| text(event, "type")).collect();
                assert_eq!(types, ["catalog.category.created", "catalog.category.changed"], "on node {node}");
                assert_eq!(of_it[1]["data"]["status"], "HIDDEN");
                assert!(text(of_it[1], "time") >= *at, "earlier than {at}: {}", of_it[1]);
            }
        }
        wait_equal_digests(&cluster, &client, until).await;
    }
}

/// Waits until all these categories are hidden and returns an index at which they are.
async fn all_hidden(cluster: &Cluster, client: &Client, scheduled: &[(String, String)]) -> u64 {
    let node = cluster.running()[0];
    let mut until = 0;
    for (category, at) in scheduled {
        let call = Call::get(&format!("{CATEGORIES}/{category}")).consistency("linearizable");
        let mut seen = read(client, node, &call).await;
        for _ in 0..200 {
            if seen["status"] == "HIDDEN" {
                break;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
            seen = read(client, node, &call).await;
        }
        assert_eq!(seen["status"], "HIDDEN", "{category} is still not changed as scheduled for {at}: {seen}");
        until = until.max(number(&seen, "log_index"));
    }
    until
}
