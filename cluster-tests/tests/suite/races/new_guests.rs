//! New guests check out while the leader is killed. Each checkout creates an account and an order.

use std::{collections::BTreeSet, sync::Arc};

use agora_cluster_tests::{
    client::{Answer, Auth, Call},
    cluster::Cluster,
    config::Overrides,
    shop::{list, stock, stocked_sku, text},
};
use serde_json::{Value, json};

use super::{BINARY, PRICE, settle_all, wave};

const GUESTS: usize = 200;
const UNITS: u64 = 1_000;

fn new_cart(guest: usize, sku: &str) -> Call {
    let body = json!({"email": format!("guest{guest}@example.com"), "lines": [{"sku_id": sku, "quantity": 1}]});
    Call::post("/carts", body).auth(Auth::Nobody)
}

fn check_out(created: &Answer) -> Call {
    let cart = created.expect(201);
    let path = format!("/carts/{}/checkout", text(&cart, "id"));
    Call::post(&path, json!({"payment_provider": "cash_on_delivery"})).bearer(&text(&cart, "token"))
}

/// Returns a field of all rows, and checks that there is a different one for each guest.
#[track_caller]
fn one_each(rows: &[Value], field: &str) -> BTreeSet<String> {
    let values: BTreeSet<String> = rows.iter().map(|row| text(row, field)).collect();
    assert_eq!((rows.len(), values.len()), (GUESTS, GUESTS), "rows, and different values of {field}");
    values
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_guest_gets_one_account_and_one_order_while_the_leader_is_killed() {
    // All guests have the same network address.
    let unlimited =
        Overrides::none().set("limits", "new_accounts_per_hour", 0).set("limits", "buyer_writes_per_minute", 0);
    let cluster = Cluster::start(BINARY, 3, unlimited).await;
    let client = cluster.client();
    let methods = json!({"payment_methods": ["balance", "cash_on_delivery"]});
    client.must(0, &Call::patch("/config/checkout", 1, methods), 200).await;
    let sku = stocked_sku(&client, "TEA", PRICE, UNITS).await.id;
    // After these reads, every node has the SKU.
    for node in cluster.running() {
        stock(&client, node, &sku, "linearizable").await;
    }

    let carts = (0..GUESTS).map(|guest| new_cart(guest, &sku)).collect();
    let checkouts: Vec<Call> = settle_all(&client, carts, &Arc::default()).await.iter().map(check_out).collect();
    let answers = wave(&cluster, &checkouts, GUESTS / 4).await;
    let placed: Vec<Value> = answers.iter().map(|answer| answer.expect(201)).collect();

    cluster.wait_ready().await;
    for (again, order) in settle_all(&client, checkouts, &Arc::default()).await.iter().zip(&placed) {
        assert_eq!(again.expect(201)["order_no"], order["order_no"]);
        assert!(again.replayed(), "not a replay: {}", again.text());
    }

    for node in cluster.running() {
        let orders = list(&client, node, "/orders", "linearizable").await;
        let accounts = list(&client, node, "/accounts?kind=customer", "linearizable").await;
        let left = stock(&client, node, &sku, "linearizable").await;
        assert_eq!(one_each(&orders, "order_no"), one_each(&placed, "order_no"), "node {node}");
        assert_eq!(one_each(&accounts, "id"), one_each(&placed, "user_id"), "node {node}");
        assert_eq!((left.on_hand, left.reserved), (UNITS, GUESTS as u64), "node {node}");
    }
}
