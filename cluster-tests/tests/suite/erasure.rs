//! Promise: the next leader completes an erasure whose leader was killed. Then no node has the data,
//! another customer has lost none, and all audit chains are valid.

use agora_cluster_tests::{
    check::feed,
    client::{Call, Client},
    cluster::Cluster,
    config::Overrides,
    shop::{act, create_account, list, number, order_body, read, stocked_sku, text},
    turn::Turn,
};
use futures_util::future::join_all;
use serde_json::json;

use crate::BINARY;

/// Maximum number of erasures, of which one must be slower than the kill.
const ATTEMPTS_MAX: usize = 10;

/// Returns an account whose name is in its orders.
async fn customer(client: &Client, sku: &str, name: &str, orders: usize) -> String {
    let account = create_account(client, name).await;
    let mut order = order_body(&account, &[(sku, 1)]);
    order["note"] = json!(name);
    let order = &order;
    join_all((0..orders).map(|at| async move {
        let placed = client.must(at, &Call::post("/orders", order.clone()), 201).await;
        client.must(at, &act(&text(&placed, "order_no"), "cancel", json!({})), 200).await;
    }))
    .await;
    account
}

/// Returns whether the leader was killed between the first rewrite and the end of the erasure.
async fn erase_and_kill(cluster: &Cluster, client: &Client, account: &str) -> bool {
    let leader = cluster.wait_ready().await;
    let erasure = client.must(0, &Call::post(&format!("/customers/{account}/erase"), json!({})), 202).await;
    let orders = Call::get(&format!("/orders?user_id={account}&limit=1"));
    cluster.wait_answer(leader, &orders, |answer| answer.text().contains("(erased)")).await;
    cluster.kill(leader);
    let next = cluster.wait_leader().await;
    let progress = Call::get(&format!("/erasures/{}", text(&erasure, "id"))).consistency("linearizable");
    let was_interrupted = read(client, next, &progress).await["status"] == "RUNNING";
    cluster.start_node(leader);
    for node in cluster.running() {
        cluster.wait_answer(node, &progress, |answer| answer.text().contains("COMPLETED")).await;
    }
    was_interrupted
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_erasure_is_completed_after_its_leader_was_killed() {
    let _turn = Turn::busy();
    let cluster = Cluster::start(BINARY, 3, Overrides::none()).await;
    let client = cluster.client();
    let sku = stocked_sku(&client, "TEA", 100, 10_000).await.id;
    customer(&client, &sku, "zuzulbert", 1).await;
    for attempt in 1.. {
        let account = customer(&client, &sku, "quixotula", 120 * attempt).await;
        if erase_and_kill(&cluster, &client, &account).await {
            break;
        }
        assert!(attempt < ATTEMPTS_MAX, "every erasure was completed before the kill");
    }
    for node in cluster.running() {
        let chain = client.ask(node, &Call::post("/cluster/audit-chain/verify", json!({}))).await.expect(200);
        assert!(chain["ok"] == true && number(&chain, "rewritten") > 0, "node {node}: {chain}");
        let history = json!(feed(&client, node, 0, number(&chain, "as_of_index")).await);
        let orders = json!(list(&client, node, "/orders", "local").await);
        for found in [history, orders].map(|all| all.to_string()) {
            assert_eq!(["quixotula", "zuzulbert"].map(|name| found.contains(name)), [false, true], "node {node}");
        }
    }
}
