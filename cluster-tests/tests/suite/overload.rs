//! Promise: more writes than a node admits are rejected at once with 503 `OVERLOADED`,
//! `applied:false` and `Retry-After`. Admitted ones take effect once. Reads, probes, metrics and
//! stored results stay available. When the load has passed, no write is rejected any more.

use std::{collections::BTreeSet, time::Duration};

use agora_cluster_tests::{
    client::{Call, Client, Reply, fresh_key},
    cluster::Cluster,
    config::Overrides,
    load::rush,
    settings::scaled,
    shop::{create_account, order_body, stock, stocked_sku, text},
    turn::Turn,
};

use crate::BINARY;

/// Maximum number of writes that a node admits. It is small, so that a small crowd exceeds it on
/// any machine.
const ADMITTED: i64 = 32;
const CROWD: usize = 300;
/// Number of clients after the overload, fewer than a node always admits.
const FEW: usize = 8;
const UNITS: u64 = 1_000_000;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn excess_writes_are_rejected_and_admitted_ones_happen_once() {
    let _turn = Turn::alone();
    let cluster = Cluster::start(BINARY, 3, Overrides::none().set("shop", "admission_max", ADMITTED)).await;
    let client = cluster.client();
    let sku = stocked_sku(&client, "CROWD", 100, UNITS).await.id;
    let account = create_account(&client, "buyer").await;
    let body = order_body(&account, &[(&sku, 1)]);
    let known = Call::post_with_key("/orders", &fresh_key(), body.clone());
    let first = client.must(0, &known, 201).await;

    let crowd = tokio::spawn({
        let (client, body) = (cluster.client(), body.clone());
        async move { rush(&client, &body, scaled(3_000, 50_000), CROWD).await }
    });
    let mut checks = 0;
    while !crowd.is_finished() {
        for node in client.nodes() {
            check_reads(&client, node, &sku).await;
            let again = client.ask(node, &known).await;
            assert_eq!(again.expect(201)["order_no"], first["order_no"], "a used key returns its stored result");
        }
        checks += 1;
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    let results = crowd.await.expect("a crowd that does not panic");
    println!("{checks} checks; {:?}", results.attempts_by_label());
    results.assert_only_201_and_shortage();
    assert_eq!(results.refused().count(), 0, "there are enough units for all orders");

    let mut rejected = BTreeSet::new();
    for attempt in results.all.iter().flat_map(|order| &order.attempts) {
        let Reply::Answer(answer) = &attempt.reply else { continue };
        if answer.status == 201 {
            continue;
        }
        let problem = answer.expect_problem(503, "OVERLOADED");
        assert_eq!(problem["applied"], false);
        assert_eq!(problem["retryable"], true);
        assert_eq!(problem["trace_id"].as_str(), answer.header("x-trace-id"));
        assert!(answer.header("retry-after").is_some_and(|seconds| seconds.parse::<u64>().is_ok()));
        rejected.insert(attempt.node);
    }
    assert!(!rejected.is_empty(), "{CROWD} clients did not exceed {ADMITTED} admitted writes");
    // Every accepted order was placed once, and no rejected one.
    let placed = 1 + results.numbers().len() as u64;
    let left = stock(&client, cluster.wait_ready().await, &sku, "linearizable").await;
    assert_eq!((left.on_hand, left.reserved), (UNITS, placed));

    let after = rush(&client, &body, 200, FEW).await;
    after.assert_only_201_and_shortage();
    let labels = after.attempts_by_label();
    assert_eq!(labels.keys().map(String::as_str).collect::<Vec<_>>(), ["201"], "after the overload: {labels:?}");
}

/// Sends the requests that must succeed during an overload.
async fn check_reads(client: &Client, node: u64, sku: &str) {
    client.ask(node, &Call::get("/readyz")).await.expect(200);
    client.ask(node, &Call::get("/metrics")).await.expect(200);
    let read = client.ask(node, &Call::get(&format!("/skus/{sku}")).consistency("linearizable")).await;
    assert_eq!(text(&read.expect(200), "id"), sku);
}
