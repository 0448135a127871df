//! Promise: every event reaches its webhook, unchanged and in order per object, although leaders are
//! killed, the receiver is down for a while and another one hangs. Deliveries hardly write to the log,
//! and an idle shop writes nothing.

use std::{
    collections::BTreeSet,
    net::Ipv4Addr,
    time::{Duration, Instant},
};

use agora_cluster_tests::{
    check::feed,
    client::{Call, Client},
    cluster::{Cluster, SETTLE_TIMEOUT},
    settings::{long, scaled},
    shop::{act, create_account, fund, number, order_body, place, read, stocked_sku, text},
};
use agora_fake_providers::{FakeReceiver, ReceiverMode};
use agora_history::FeedEvent;
use agora_process::receivers::Receivers;
use serde_json::{Value, json};

use crate::BINARY;

const SKUS: usize = 25;
/// Each order has two events that the webhook selects.
const ORDERS_PER_BATCH: usize = 50;
/// Longer than the interval at which the leader stores the positions of webhooks.
const IDLE: Duration = Duration::from_secs(6);
const POLL: Duration = Duration::from_millis(20);

async fn wait_until(what: &str, mut is_true: impl FnMut() -> bool) {
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    while !is_true() {
        assert!(Instant::now() < deadline, "not in time: {what}");
        tokio::time::sleep(POLL).await;
    }
}

async fn place_batches(client: &Client, batch: &Value) {
    for turn in 0..scaled(8, 334) {
        client.must(turn, &Call::post("/orders/batch", batch.clone()), 200).await;
    }
}

async fn kill_leader(cluster: &Cluster) {
    let leader = cluster.wait_ready().await;
    cluster.kill(leader);
    cluster.wait_leader().await;
    cluster.start_node(leader);
}

async fn applied(cluster: &Cluster, client: &Client) -> u64 {
    let leader = cluster.wait_ready().await;
    number(&cluster.status_of(client, leader).await.expect("the leader answers"), "applied_index")
}

async fn events(client: &Client, after: u64, until: u64) -> Vec<FeedEvent> {
    let all = feed(client, 1, after, until).await.into_iter();
    all.map(|event| serde_json::from_value(event).expect("an event")).collect()
}

/// Waits until the log has not grown for [`IDLE`], and returns its last index.
async fn wait_idle(cluster: &Cluster, client: &Client) -> u64 {
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    let (mut index, mut since) = (0, Instant::now());
    while since.elapsed() < IDLE {
        let now = applied(cluster, client).await;
        if now != index {
            assert!(Instant::now() < deadline, "an idle shop writes: {:?}", events(client, index, now).await);
            (index, since) = (now, Instant::now());
        }
        tokio::time::sleep(10 * POLL).await;
    }
    index
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_event_arrives_in_order_while_leaders_and_receivers_fail() {
    let cluster = Cluster::start(BINARY, 3, Receivers::overrides()).await;
    let client = cluster.client();
    let mut receivers = Receivers::start(Ipv4Addr::LOCALHOST);
    let mut ids = Vec::new();
    for (path, body) in receivers.subscriptions() {
        ids.push(text(&client.must(0, &Call::post(path, body), 201).await, "id"));
    }
    let hanging = FakeReceiver::start(Ipv4Addr::LOCALHOST, ReceiverMode::Hanging);
    let stuck = client.must(0, &Call::post("/webhooks", json!({"url": hanging.url(), "types": ["*"]})), 201).await;
    let account = create_account(&client, "buyer").await;
    fund(&client, &account, 100).await;
    let mut skus = Vec::new();
    for code in 0..SKUS {
        skus.push(stocked_sku(&client, &format!("HOOK-{code}"), 100, 100_000).await.id);
    }
    let orders: Vec<Value> = (0..ORDERS_PER_BATCH).map(|at| order_body(&account, &[(&skus[at % SKUS], 1)])).collect();
    let batch = json!({"orders": orders});
    let began = Instant::now();

    tokio::join!(place_batches(&client, &batch), async {
        wait_until("a delivery", || receivers.collect()).await;
        kill_leader(&cluster).await;
    });
    receivers.webhook.set_mode(ReceiverMode::Down);
    place_batches(&client, &batch).await;
    wait_until("an outage", || receivers.webhook.missed() >= 5).await;
    receivers.collect();
    receivers.webhook.set_mode(ReceiverMode::Accepting);
    // The short version leaves it to the next leader, instead of waiting for the end of the pause.
    if long() {
        wait_until("the end of the outage", || receivers.collect()).await;
    }
    tokio::join!(place_batches(&client, &batch), kill_leader(&cluster));
    let paid = text(&place(&client, 0, &account, &[(&skus[0], 1)]).await, "order_no");
    client.must(0, &act(&paid, "pay", json!({"provider": "balance"})), 200).await;
    wait_until("both mails", || {
        receivers.collect();
        receivers.mails.iter().map(|(_, recipient)| recipient).collect::<BTreeSet<_>>().len() == 2
    })
    .await;

    let all = events(&client, 0, applied(&cluster, &client).await).await;
    for verdict in receivers.judge(&all).await {
        assert!(verdict.findings.is_empty(), "{verdict:#?}");
    }
    let (took, deliveries) = (began.elapsed(), receivers.bodies.len());
    assert!(deliveries >= scaled(2_400, 100_000), "{deliveries} deliveries");
    assert!(hanging.missed() > 0, "the receiver that hangs was never called");

    let attempts = Call::get(&format!("/webhooks/{}/deliveries?result=SUCCEEDED", ids[0]));
    // A late election empties the leader's list of attempts, so each round causes a new delivery.
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    loop {
        place(&client, 0, &account, &[(&skus[0], 1)]).await;
        wait_until("a new delivery", || receivers.collect()).await;
        let page = read(&client, cluster.follower().await, &attempts).await;
        if page["data"][0]["response"]["status"] == 200 {
            break;
        }
        assert!(Instant::now() < deadline, "a follower shows no attempt: {page}");
    }

    // Its failures would go on.
    let remove = Call::delete(&format!("/webhooks/{}", text(&stuck, "id"))).header("if-match", "*");
    let removed = client.settle(0, &remove, SETTLE_TIMEOUT).await;
    assert!(removed.answer().status < 300, "{}", removed.answer().text());
    let last = wait_idle(&cluster, &client).await;
    let later = events(&client, all[all.len() - 1].index, last).await;
    let is_own = |event: &&FeedEvent| ["feed_cursor", "webhook", "parked_delivery"].contains(&event.aggregate.as_str());
    let entries = all.iter().chain(&later).filter(is_own).map(|event| event.index).collect::<BTreeSet<_>>().len();
    let distinct = receivers.bodies.iter().collect::<BTreeSet<_>>().len();
    println!(
        "{distinct} events in {took:.1?}, {} repeated, {} refused in the outage; {entries} of {last} log entries for them",
        deliveries - distinct,
        receivers.webhook.missed(),
    );
    assert!(entries < 1_000, "the deliveries added {entries} log entries");
    cluster.assert_running();
}
