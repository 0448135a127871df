//! Orders on all nodes spend one gift card while the leader is killed.

use std::sync::Arc;

use agora_cluster_tests::{
    check::wait_equal_digests,
    client::{Answer, Call},
    cluster::Cluster,
    config::Overrides,
    shop::{act, create_account, list, money, order_body, read, stocked_sku, text},
};
use serde_json::{Value, json};

use super::{BINARY, PRICE, index, settle_all, wave};

const ORDERS: usize = 150;
const PAID_ORDERS: usize = 100;
/// It also pays a part of one more order.
const BALANCE: i64 = PAID_ORDERS as i64 * PRICE + 1;

fn received(order: &Value) -> i64 {
    order["receipts"].as_array().into_iter().flatten().filter_map(|receipt| receipt["amount"]["amount"].as_i64()).sum()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_gift_card_pays_exactly_its_balance_while_the_leader_is_killed() {
    let cluster = Cluster::start(BINARY, 3, Overrides::none()).await;
    let client = cluster.client();
    let sku = stocked_sku(&client, "TEA", PRICE, ORDERS as u64).await.id;
    let buyer = create_account(&client, "buyer").await;
    let card = client.must(0, &Call::post("/gift-cards", json!({"amount": money(BALANCE)})), 201).await;

    let orders = (0..ORDERS).map(|_| Call::post("/orders", order_body(&buyer, &[(&sku, 1)]))).collect();
    let placed = settle_all(&client, orders, &Arc::default()).await;
    let numbers: Vec<String> = placed.iter().map(|answer| text(&answer.expect(201), "order_no")).collect();
    let payments: Vec<Call> = numbers.iter().map(|no| act(no, "gift-cards", json!({"code": card["code"]}))).collect();
    let answers = wave(&cluster, &payments, PAID_ORDERS / 4).await;
    cluster.wait_ready().await;

    let (accepted, rejected): (Vec<&Answer>, Vec<&Answer>) = answers.iter().partition(|answer| answer.status == 200);
    for answer in rejected {
        assert_eq!(answer.expect_problem(409, "PAYMENT_METHOD_UNAVAILABLE")["details"]["reason"], "EMPTY");
    }
    assert_eq!(accepted.len(), PAID_ORDERS + 1);
    assert_eq!(accepted.iter().map(|answer| received(&answer.json())).sum::<i64>(), BALANCE);

    let stored_card = Call::get(&format!("/gift-cards/{}", text(&card, "id"))).consistency("linearizable");
    for node in cluster.running() {
        let stored = list(&client, node, "/orders", "linearizable").await;
        for (number, answer) in numbers.iter().zip(&answers) {
            let order = stored.iter().find(|order| order["order_no"] == number.as_str()).expect("a placed order");
            assert_eq!(received(order), received(&answer.json()), "{number} on node {node}");
        }
        assert_eq!(read(&client, node, &stored_card).await["balance"], money(0), "node {node}");
    }
    wait_equal_digests(&cluster, &client, answers.iter().map(index).max().expect("answers")).await;
}
