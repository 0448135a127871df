//! Fills small ext4 file systems under load: a standby's, a leader's, a majority's, all.
//!
//! No node may exit, only a full majority may refuse orders, and everything must resume without an
//! operator. N8 covers the disk that is full to its last byte at once.

use std::{
    fs::{self, File},
    path::PathBuf,
    time::Duration,
};

use agora_process::NodeProgram;
use rustix::fs::{FallocateFlags, fallocate, statvfs};
use serde_json::json;

use crate::{
    check::wait_equal_digests,
    client::Call,
    cluster::{Cluster, SETTLE_TIMEOUT},
    config::Overrides,
    load::Crowd,
    shop::{act, create_account, fund, order, orders_of, stock, stocked_sku, text},
};

const DISK_BYTES: u64 = 768 << 20;
/// Free space that the default settings call full, and exhausted.
const FULL_BYTES: u64 = 200 << 20;
const EXHAUSTED_BYTES: u64 = 24 << 20;
const STANDBY: u64 = 4;

fn filler(cluster: &Cluster, node: u64) -> PathBuf {
    cluster.data_dir(node).with_file_name("filler")
}

fn leave_free(cluster: &Cluster, node: u64, bytes: u64) {
    let disk = statvfs(cluster.data_dir(node)).expect("the size of a disk");
    assert!(disk.f_blocks * disk.f_frsize <= DISK_BYTES, "node {node} has no disk of its own");
    let file = File::create_new(filler(cluster, node)).expect("a new file");
    fallocate(file, FallocateFlags::empty(), 0, disk.f_bavail * disk.f_frsize - bytes).expect("free space");
}

async fn wait_guard(cluster: &Cluster, is_on: bool) {
    for node in cluster.running() {
        cluster.wait_answer(node, &Call::get("/cluster/status"), |status| status.json()["disk_guard"] == is_on).await;
    }
}

/// # Panics
/// If a promise is broken.
pub async fn attack(program: NodeProgram) {
    let cluster = Cluster::prepare_on_disks(&program, 3, Some(DISK_BYTES), Overrides::none());
    (1..=3).for_each(|node| cluster.start_node(node));
    let client = cluster.client();
    cluster.prepare_joiner(STANDBY);
    cluster.add_learner(1, STANDBY, &cluster.peer(STANDBY)).await;
    let (sku, account) = (stocked_sku(&client, "CUP", 100, 1_000_000).await.id, create_account(&client, "Ada").await);
    fund(&client, &account, 100).await;
    let (early, late) = (order(&account, &[(&sku, 1)]), order(&account, &[(&sku, 1)]));
    let unpaid = text(&client.must(0, &early, 201).await, "order_no");
    let crowd = Crowd::enter(&client, &account, &sku, 6, Duration::from_millis(20));
    let (status, ready) = (Call::get("/cluster/status"), Call::get("/readyz"));

    let first = cluster.wait_ready().await;
    let (second, third) = (first % 3 + 1, (first + 1) % 3 + 1);
    for node in [STANDBY, first] {
        leave_free(&cluster, node, EXHAUSTED_BYTES);
        cluster.wait_answer(node, &ready, |answer| answer.status == 503 && answer.text().contains("disk")).await;
        cluster
            .wait_answer(second, &status, |status| {
                status.json()["members"][node as usize - 1]["lag"].as_u64() > Some(200)
            })
            .await;
        println!("node {node} has run out of space: it takes no entries, and the others sell");
    }

    cluster.kill(third);
    wait_guard(&cluster, true).await;
    cluster.wait_answer(second, &late, |answer| answer.status == 507).await;
    cluster.start_node(third);
    wait_guard(&cluster, false).await;
    crowd.wait_accepted(30, SETTLE_TIMEOUT).await;
    println!("while node {third} was down, node {first} completed the majority, and orders were refused");

    for node in [second, third] {
        leave_free(&cluster, node, FULL_BYTES);
        wait_guard(&cluster, true).await;
        cluster.wait_answer(node, &ready, |answer| answer.status == 200).await;
        let refused = cluster.wait_answer(node, &late, |answer| answer.status != 503).await;
        assert_eq!(refused.expect_problem(507, "DISK_GUARD")["applied"], false);
        assert!(cluster.wait_answer(node, &early, |answer| answer.status != 503).await.replayed());
        assert!(stock(&client, node, &sku, "linearizable").await.reserved > 0);
    }
    cluster
        .wait_answer(second, &act(&unpaid, "pay", json!({"provider": "balance"})), |answer| answer.status == 200)
        .await;
    println!("all disks are full: orders get 507; reads, replays and payments work");

    for node in cluster.running() {
        fs::remove_file(filler(&cluster, node)).expect("the filler");
    }
    cluster.wait_ready().await;
    crowd.wait_accepted(30, SETTLE_TIMEOUT).await;
    let orders = crowd.leave().await;
    orders.assert_only_201_and_shortage();
    let last = cluster.wait_answer(first, &late, |answer| answer.status == 201).await;
    assert!(!last.replayed(), "an order was applied after a 507");
    let mut promised = orders.numbers();
    promised.extend([unpaid, text(&last.json(), "order_no")]);
    let stored = orders_of(&client, first, &account).await;
    assert_eq!(promised, stored.iter().map(|order| text(order, "order_no")).collect());
    wait_equal_digests(&cluster, &cluster.client(), last.index().expect("the index of a write")).await;
    println!("resumed: exactly the {} acknowledged orders exist; {:?}", promised.len(), orders.attempts_by_label());
}
