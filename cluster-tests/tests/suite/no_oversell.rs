//! Promise: however many buyers order at the same time and whichever nodes they use, no unit is
//! sold twice, no order is refused while there are units, and orders are placed completely or not
//! at all.
//!
//! Short: 6,000 orders for 3,000 units. Long (`AGORA_LONG=1`): 100,000 orders for 50,000 units.

use std::collections::BTreeSet;

use agora_cluster_tests::{
    check::{Folded, equal_feeds, wait_equal_digests},
    cluster::{Cluster, Lease, Shared},
    config::Overrides,
    load::rush,
    settings::scaled,
    shop::{Stock, create_account, order_body, orders_of, stock, stocked_sku, text},
};
use serde_json::json;

use crate::BINARY;

static CLUSTER: Shared = Shared::new();

async fn cluster() -> Lease {
    CLUSTER.lease(BINARY, 3, Overrides::none()).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hot_sku_sells_exactly_its_stock() {
    let (orders, units) = scaled((6_000, 3_000), (100_000, 50_000));
    let cluster = cluster().await;
    let client = cluster.client();
    let goods = stocked_sku(&client, "HOT-1", 1_999, units).await;
    let account = create_account(&client, "hot buyer").await;

    let results = rush(&client, &order_body(&account, &[(&goods.id, 1)]), orders, 64).await;

    results.assert_only_201_and_shortage();
    println!("attempts: {:?}", results.attempts_by_label());
    let numbers = results.numbers();
    assert_eq!(numbers.len() as u64, units, "the accepted orders equal the units");
    assert_eq!(results.refused().count() as u64, orders as u64 - units, "all others refused");
    for refusal in results.refused() {
        let shortages = refusal.answer().json()["details"]["shortages"].clone();
        assert_eq!(shortages.as_array().map(Vec::len), Some(1), "one SKU is short: {shortages}");
        assert_eq!(shortages[0]["sku_id"], json!(goods.id));
        assert_eq!(shortages[0]["requested"], json!(1));
        assert_eq!(shortages[0]["available"], json!(0), "an order was refused although a unit was available");
    }
    let sold_out = Stock { on_hand: units, reserved: units, available: 0, version: units + 1 };
    for node in cluster.running() {
        assert_eq!(stock(&client, node, &goods.id, "linearizable").await, sold_out, "on node {node}");
    }
    let listed: BTreeSet<String> =
        orders_of(&client, 1, &account).await.iter().map(|order| text(order, "order_no")).collect();
    assert_eq!(listed, numbers, "the listed orders differ from the acknowledged ones");
    audit(&cluster, &goods.id, units, units).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_basket_is_sold_completely_or_not_at_all() {
    let (orders, scarce, plenty) = scaled((600, 200, 450), (20_000, 6_000, 15_000));
    let cluster = cluster().await;
    let client = cluster.client();
    let a = stocked_sku(&client, "BASKET-A", 500, plenty).await;
    let b = stocked_sku(&client, "BASKET-B", 700, scarce).await;
    let account = create_account(&client, "basket buyer").await;
    // Half of the buyers name the SKUs in the opposite order, which would deadlock if each SKU were
    // locked in turn.
    let there = order_body(&account, &[(&a.id, 1), (&b.id, 1)]);
    let back = order_body(&account, &[(&b.id, 1), (&a.id, 1)]);
    let (mut results, other) =
        tokio::join!(rush(&client, &there, orders / 2, 16), rush(&client, &back, orders - orders / 2, 16));
    results.extend(other);

    results.assert_only_201_and_shortage();
    assert_eq!(results.numbers().len() as u64, scarce, "the sold units of the scarce SKU");
    for order in results.accepted() {
        assert_eq!(order.answer().json()["lines"].as_array().map(Vec::len), Some(2), "an order with half its lines");
    }
    for refusal in results.refused() {
        let short = refusal.answer().json()["details"]["shortages"].to_string();
        assert!(short.contains(&b.id) && !short.contains(&a.id), "only the scarce SKU is short: {short}");
    }
    for node in cluster.running() {
        let left = stock(&client, node, &a.id, "linearizable").await;
        assert_eq!((left.on_hand, left.reserved), (plenty, scarce), "a refused basket kept units on node {node}");
    }
    audit(&cluster, &b.id, scarce, scarce).await;
}

/// Checks that the feeds of all nodes conserve the units at every index, and that the digests are
/// equal.
async fn audit(cluster: &Cluster, sku: &str, units: u64, promised: u64) {
    let client = cluster.client();
    let node = cluster.running()[0];
    let status = cluster.status_of(&client, node).await.expect("a status");
    let until = status["applied_index"].as_u64().unwrap_or_else(|| panic!("no applied_index in {status}"));
    let folded = equal_feeds(cluster, &client, until).await;
    let (units, promised) = (i128::from(units), i128::from(promised));
    let expected = Folded { received: units, adjusted: 0, reserved: promised, shipped: 0, on_hand: units };
    assert_eq!(folded[sku], expected, "the feed and the stock differ");
    wait_equal_digests(cluster, &client, until).await;
}
