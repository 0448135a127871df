//! Promise: requests of buyers and providers that race with each other, on different nodes, have
//! the result of some order in which they could have run one after the other.
//!
//! The tests accept every winner of a race. The log indexes of the responses show who it was.

mod callbacks;
mod checkout;
mod coupon_rush;
mod gift_card;
mod new_guests;

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use agora_cluster_tests::{
    client::{Answer, Call, Client},
    cluster::Cluster,
    load::PATIENCE,
    shop::{order_body, text},
};
use serde_json::{Value, json};
use tokio::{sync::Semaphore, task::JoinSet};

use crate::BINARY;

/// Maximum number of requests in flight.
const CONNECTIONS: usize = 64;
const PRICE: i64 = 1_000;

/// Sends writes to all nodes at once, and returns their definite responses in the same order.
/// `answered` counts the responses meanwhile.
async fn settle_all(client: &Client, calls: Vec<Call>, answered: &Arc<AtomicUsize>) -> Vec<Answer> {
    let settle = |(at, call)| {
        let client = client.clone();
        async move { client.settle(at, &call, PATIENCE).await.answer().clone() }
    };
    run_all(calls.into_iter().enumerate().map(settle), answered).await
}

/// Runs [`CONNECTIONS`] jobs at a time, and returns their results in the same order.
async fn run_all<T: Send + 'static>(
    jobs: impl Iterator<Item = impl Future<Output = T> + Send + 'static>,
    finished: &Arc<AtomicUsize>,
) -> Vec<T> {
    let (connections, mut tasks) = (Arc::new(Semaphore::new(CONNECTIONS)), JoinSet::new());
    for (at, job) in jobs.enumerate() {
        let (connection, finished) = (connections.clone().acquire_owned().await, finished.clone());
        tasks.spawn(async move {
            let result = job.await;
            finished.fetch_add(1, Ordering::Relaxed);
            drop(connection);
            (at, result)
        });
    }
    BTreeMap::from_iter(tasks.join_all().await).into_values().collect()
}

/// Kills a node when `count` requests have been answered.
async fn kill_after(cluster: &Cluster, node: u64, answered: &AtomicUsize, count: usize) {
    while answered.load(Ordering::Relaxed) < count {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    cluster.kill(node);
    println!("node {node} killed after {} responses", answered.load(Ordering::Relaxed));
}

/// Sends the orders, and kills the leader after some responses.
async fn wave(cluster: &Cluster, calls: &[Call], responses: usize) -> Vec<Answer> {
    let leader = cluster.wait_ready().await;
    let client = cluster.client();
    let answered = Arc::default();
    let kill = kill_after(cluster, leader, &answered, responses);
    let answers = tokio::join!(settle_all(&client, calls.to_vec(), &answered), kill).0;
    cluster.start_node(leader);
    answers
}

async fn create_buyers(client: &Client, count: usize) -> Vec<String> {
    let create = |number| Call::post("/accounts", json!({"name": format!("buyer {number}"), "kind": "customer"}));
    let created = settle_all(client, (0..count).map(create).collect(), &Arc::default()).await;
    created.iter().map(|answer| text(&answer.expect(201), "id")).collect()
}

/// Creates a promotion that takes a fixed amount off orders of one SKU, and returns its id.
async fn create_promotion(client: &Client, sku: &str, mut terms: Value) -> String {
    terms["type"] = json!("FIXED");
    terms["scope"] = json!({"sku_ids": [sku]});
    text(&client.must(0, &Call::post("/promotions", terms), 201).await, "id")
}

fn order_with_coupon(buyer: &str, sku: &str, quantity: u64, code: &str) -> Call {
    let mut body = order_body(buyer, &[(sku, quantity)]);
    body["coupon_codes"] = json!([code]);
    Call::post("/orders", body)
}

/// Returns why the only coupon of an order was rejected.
#[track_caller]
fn coupon_reason(answer: &Answer) -> String {
    text(&answer.expect_problem(409, "COUPON_INVALID")["details"]["invalid_coupons"][0], "reason")
}

#[track_caller]
fn index(answer: &Answer) -> u64 {
    answer.index().unwrap_or_else(|| panic!("no log index: {}", answer.text()))
}

#[track_caller]
fn total(order: &Value) -> i64 {
    order["totals"]["grand_total"]["amount"].as_i64().unwrap_or_else(|| panic!("no total in {order}"))
}
