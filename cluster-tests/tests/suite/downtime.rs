//! Promise: the time for which all nodes are stopped counts towards the expiry of an order.

use std::time::{Duration, Instant};

use agora_cluster_tests::{
    client::Call,
    cluster::Cluster,
    config::Overrides,
    shop::{create_account, place, stocked_sku, text},
    turn::Turn,
};

use crate::BINARY;

const TIME_TO_PAY: Duration = Duration::from_secs(8);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_order_that_expired_while_all_nodes_were_stopped_gets_no_second_lifetime() {
    let _turn = Turn::idle();
    let settings = Overrides::none().set("shop", "order_ttl_ms", TIME_TO_PAY.as_millis() as i64);
    let cluster = Cluster::start(BINARY, 3, settings).await;
    let client = cluster.client();
    let (sku, account) = (stocked_sku(&client, "CUP", 100, 1).await.id, create_account(&client, "Ada").await);
    let order = place(&client, 0, &account, &[(&sku, 1)]).await;
    for node in 1..=3 {
        cluster.terminate(node);
    }
    tokio::time::sleep(TIME_TO_PAY).await;
    (1..=3).for_each(|node| cluster.start_node(node));
    let (leader, ready) = (cluster.wait_ready().await, Instant::now());
    let read = Call::get(&format!("/orders/{}", text(&order, "order_no")));
    cluster.wait_answer(leader, &read, |order| order.json()["status"] == "CANCELLED").await;
    assert!(ready.elapsed() < TIME_TO_PAY * 2 / 3, "cancelled after {:?}", ready.elapsed());
}
