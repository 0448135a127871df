//! Promise: a distant standby delays no write, becomes the shop only after the first region is lost,
//! and fences the old nodes. With `--nocapture`, the test prints the latencies and the time until it sells.

use std::{fs, path::Path, process::Command, time::Duration};

use agora_cluster_tests::{
    certificates::{FILES, issue, peer_tls},
    check::wait_equal_digests,
    client::{Call, Client, Verdict},
    cluster::{Cluster, SETTLE_TIMEOUT},
    settings::{long, scaled},
    shop::{create_account, money, order, stock, stocked_sku, text},
    turn::Turn,
};
use agora_process::NodeProgram;
use http::Method;
use serde_json::{Value, json};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{
        TcpListener, TcpStream,
        tcp::{OwnedReadHalf, OwnedWriteHalf},
    },
    sync::mpsc,
    time::{Instant, sleep, sleep_until},
};

use crate::{
    BINARY,
    backup::{agora_json, path_text},
};

const STANDBY: u64 = 4;
/// Delay in each direction of the voters' connections to the standby.
const DELAY: Duration = Duration::from_millis(100);
pub const PICTURE: &[u8] = include_bytes!("../../../node/src/demo/pictures/icon.webp");

fn install(cluster: &Cluster, node: u64, certificates: &[String; 3]) {
    for (name, content) in FILES.iter().zip(certificates) {
        fs::write(cluster.config_path(node).with_file_name(name), content).unwrap();
    }
}

/// Starts voters with TLS and a backup store. Returns them with their certificates.
async fn start(voters: u64, store: &Path) -> (Cluster, [String; 3]) {
    let settings = peer_tls()
        .set("backup", "store", "directory")
        .set("backup", "dir", path_text(store))
        .set("backup", "key", "0f1e2d3c4b5a69788796a5b4c3d2e1f000112233445566778899aabbccddeeff")
        .set("backup", "archive_interval_ms", 500);
    let (cluster, certificates) = (Cluster::prepare(BINARY, voters, settings), issue(&NodeProgram::agora(BINARY)));
    for node in 1..=voters {
        install(&cluster, node, &certificates);
        cluster.start_node(node);
    }
    cluster.wait_ready().await;
    wait_archived(&cluster, 1, 1).await;
    (cluster, certificates)
}

/// Starts one voter and the standby.
async fn start_pair(store: &Path) -> Cluster {
    let (cluster, certificates) = start(1, store).await;
    cluster.prepare_joiner(STANDBY);
    install(&cluster, STANDBY, &certificates);
    cluster.add_learner(1, STANDBY, &cluster.peer(STANDBY)).await;
    cluster
}

async fn wait_archived(cluster: &Cluster, node: u64, index: u64) {
    let status = Call::get("/cluster/backup-status");
    cluster.wait_answer(node, &status, |status| status.json()["archived_index"].as_u64() >= Some(index)).await;
}

/// Restores the state after an order without any backup of its lineage. The command compares the digests.
async fn restore_from_predecessor(cluster: &Cluster, node: u64, order: &Value) -> Value {
    let index = order["log_index"].as_u64().unwrap();
    wait_archived(cluster, node, index).await;
    let name = format!("lineage-{}", text(&cluster.status_of(&cluster.client(), node).await.unwrap(), "lineage"));
    let (copy, to) = (cluster.root().join(&name), index.to_string());
    let restored = agora_json(cluster, node, &["backup", "restore", &name, "--to", &to, "--into", path_text(&copy)]);
    assert_eq!(restored["index"], index);
    restored
}

/// Returns an address that leads to `target` with [`DELAY`].
async fn distant(target: String) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move {
        while let Ok((near, _)) = listener.accept().await {
            let Ok(far) = TcpStream::connect(&target).await else { continue };
            let (near, far) = (near.into_split(), far.into_split());
            delay(near.0, far.1);
            delay(far.0, near.1);
        }
    });
    address
}

fn delay(mut from: OwnedReadHalf, mut to: OwnedWriteHalf) {
    let (send, mut in_flight) = mpsc::channel(1_024);
    tokio::spawn(async move {
        let mut bytes = vec![0; 1 << 16];
        while let Ok(count @ 1..) = from.read(&mut bytes).await
            && send.send((Instant::now() + DELAY, bytes[..count].to_vec())).await.is_ok()
        {}
    });
    tokio::spawn(async move {
        to.as_ref().set_nodelay(true)?;
        while let Some((due, bytes)) = in_flight.recv().await {
            sleep_until(due).await;
            to.write_all(&bytes).await?;
        }
        std::io::Result::Ok(())
    });
}

/// Places orders one after the other, and returns their latencies in ascending order.
async fn measure(name: &str, client: &Client, new_order: impl Fn() -> Call) -> Vec<Duration> {
    let mut times = Vec::new();
    for turn in 0..scaled(30, 5_000) {
        let begun = Instant::now();
        client.must(turn, &new_order(), 201).await;
        times.push(begun.elapsed());
    }
    times.sort_unstable();
    println!("orders {name}: p50 {:.2?}, p99 {:.2?}", times[times.len() / 2], times[times.len() * 99 / 100]);
    times
}

/// Returns the output of `agora standby promote`, or its error.
fn promote(cluster: &Cluster, node: u64, options: &[&str]) -> Result<String, String> {
    let ended = cluster.command(node, &["standby", "promote"]).args(options).output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    if ended.status.success() { Ok(text(ended.stdout)) } else { Err(text(ended.stderr)) }
}

#[track_caller]
fn check_refused(cluster: &Cluster, node: u64, options: &[&str], reason: &str) {
    let error = promote(cluster, node, options).unwrap_err();
    assert!(error.contains(reason), "{error}");
}

/// Starts the old nodes, and offers them an order until each has exited.
async fn check_fenced(cluster: &Cluster, order: &Call) {
    let (client, deadline) = (cluster.client(), Instant::now() + SETTLE_TIMEOUT);
    // Other threads can still log after the closing message, so it need not be the last line.
    let messages = |node| cluster.log(node).matches(&format!("agora: node {node} is fenced")).count();
    let earlier = [1, 2, 3].map(|node| (node, messages(node)));
    (1..=3).for_each(|node| cluster.start_node(node));
    for (node, count) in earlier {
        while cluster.left(node).is_none() {
            assert_ne!(client.send(node, order).await.verdict(), Verdict::Applied, "an old node sells");
            assert!(Instant::now() < deadline, "{}", cluster.log_tail(node));
            sleep(Duration::from_millis(10)).await;
        }
        assert!(messages(node) > count, "{}", cluster.log_tail(node));
    }
}

/// EnterpriseDB/repmgr #821: promoted beside a living primary. repmgr #42, ClusterLabs/PAF #180 and
/// canonical/postgresql-operator #1152: an old primary accepted writes. tarantool/vshard #288: reads failed
/// until the failover.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_distant_standby_becomes_the_shop_and_fences_the_old_nodes() {
    let _turn = if long() { Turn::alone() } else { Turn::idle() };
    let store = tempfile::tempdir().unwrap();
    let (cluster, certificates) = start(3, store.path()).await;
    let voters = cluster.client();
    let product = json!({"title": "Oolong", "status": "ACTIVE", "variants": [{"code": "TEA", "price": money(100)}]});
    voters.must(0, &Call::post("/products", product), 201).await;
    let (sku, account) = (stocked_sku(&voters, "CUP", 100, 100_000).await.id, create_account(&voters, "Ada").await);
    let new_order = || order(&account, &[(&sku, 1)]);
    let without = measure("without a standby", &voters, new_order).await;
    cluster.prepare_joiner(STANDBY);
    install(&cluster, STANDBY, &certificates);
    cluster.add_learner(1, STANDBY, &distant(cluster.peer(STANDBY)).await).await;
    let with = measure("with a standby 100 ms away", &voters, new_order).await;
    // Beside other tests, times mean nothing. The paused standby below shows the same.
    assert!(!long() || with[0] < without[0] + DELAY, "every order has waited for the standby");

    // A file in place of this folder makes the store fail, so only the standby gets the last writes.
    let unfinished = store.path().join("unfinished");
    let is_blocked = || fs::remove_dir_all(&unfinished).and_then(|()| fs::write(&unfinished, "")).is_ok();
    cluster.wait_answer(1, &Call::get("/livez"), |_| is_blocked()).await;
    cluster.pause(STANDBY);
    let upload = Call::keyed(Method::POST, "/files?name=icon.webp").bytes(PICTURE);
    let hash = text(&voters.must(0, &upload, 201).await, "hash");
    let last = new_order();
    let placed = voters.must(0, &last, 201).await;
    cluster.resume(STANDBY);
    let (client, sold) = (cluster.client(), (without.len() + with.len() + 1) as u64);
    assert_eq!(stock(&client, STANDBY, &sku, "linearizable").await.reserved, sold);
    let picture = Call::get(&format!("/media/{hash}")).header("cache-control", "only-if-cached");
    cluster.wait_answer(STANDBY, &picture, |answer| answer.status == 200).await;

    check_refused(&cluster, 1, &["--yes"], "not a standby");
    check_refused(&cluster, STANDBY, &["--yes", "--ignore-open-ports"], "the first region is alive");
    cluster.kill_all(&[1, 2]);
    cluster.pause(3);
    let lost = Instant::now();
    assert_eq!(stock(&client, STANDBY, &sku, "local").await.reserved, sold);
    let probe = Call::post("/cluster/standby/promote", json!({"confirm": false, "ignore_open_ports": true}));
    cluster.wait_answer(STANDBY, &probe, |answer| answer.status == 200).await;
    for path in ["/p/oolong", "/storefront/products"] {
        let page = client.ask(STANDBY, &Call::get(path)).await;
        assert!(page.status == 200 && page.text().contains("Oolong"), "{}", page.text());
    }
    let fresh = Call::get("/storefront/products").consistency("bounded");
    assert_eq!(client.ask(STANDBY, &fresh).await.status, 503);
    check_refused(&cluster, STANDBY, &["--yes"], "node 3 accepts connections");
    cluster.kill(3);
    check_refused(&cluster, STANDBY, &[], "nothing was changed");
    print!("{}", promote(&cluster, STANDBY, &["--yes"]).unwrap());
    let first = client.ask(STANDBY, &new_order()).await.expect(201);
    println!("the standby sells {:.1?} after the loss", lost.elapsed());
    assert!(text(&first, "order_no") > text(&placed, "order_no"));
    assert_eq!(client.ask(STANDBY, &last).await.expect(201)["order_no"], placed["order_no"]);
    assert_eq!(client.ask(STANDBY, &picture).await.body, PICTURE);
    check_refused(&cluster, STANDBY, &["--yes"], "not a standby");

    check_fenced(&cluster, &new_order()).await;
    fs::remove_file(unfinished).unwrap();
    assert_eq!(restore_from_predecessor(&cluster, STANDBY, &first).await["pictures"], 1);
    cluster.kill(STANDBY);
    check_fenced(&cluster, &new_order()).await;
    cluster.start_node(STANDBY);
    assert_eq!(cluster.wait_ready().await, STANDBY);
    assert_eq!(stock(&client, STANDBY, &sku, "linearizable").await.reserved, sold + 1);
    assert!(!fs::exists(cluster.data_dir(STANDBY).join("replaced-2")).unwrap(), "promoted twice");
    let trail = client.ask(STANDBY, &Call::get("/audit?topic_in=settings")).await.expect(200).to_string();
    assert_eq!(trail.matches("shop.backup_change.created").count(), 1, "{trail}");
    if long() {
        return_to_three_nodes(&cluster, &certificates, &picture, &new_order()).await;
    }
}

async fn return_to_three_nodes(cluster: &Cluster, certificates: &[String; 3], picture: &Call, order: &Call) {
    for node in 5..=7 {
        cluster.prepare_joiner(node);
        install(cluster, node, certificates);
        cluster.add_learner(STANDBY, node, &cluster.peer(node)).await;
        cluster.wait_answer(node, picture, |answer| answer.status == 200).await;
    }
    let votes = (5..=7).map(|node| Call::post(&format!("/cluster/members/{node}/promote"), json!({})));
    for change in votes.chain([Call::delete("/cluster/members/4")]) {
        cluster.wait_answer(5, &change, |answer| answer.status == 200).await;
    }
    cluster.kill(STANDBY);
    let placed = cluster.wait_answer(6, order, |answer| answer.status == 201).await;
    wait_equal_digests(cluster, &cluster.client(), placed.index().unwrap()).await;
}

/// opensearch-project/OpenSearch #10658: a partition left two primaries with one remote store.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_region_that_is_cut_off_is_fenced_through_the_store() {
    let (_turn, store) = (Turn::idle(), tempfile::tempdir().unwrap());
    let cluster = start_pair(store.path()).await;
    let client = cluster.client();
    let (sku, account) = (stocked_sku(&client, "CUP", 100, 9).await.id, create_account(&client, "Ada").await);
    let place = async |node| {
        cluster.wait_answer(node, &order(&account, &[(&sku, 1)]), |answer| answer.status == 201).await.json()
    };
    assert_eq!(stock(&client, STANDBY, &sku, "linearizable").await.reserved, 0);

    // With another CA, no connection succeeds in either direction.
    cluster.terminate(STANDBY);
    install(&cluster, STANDBY, &issue(&NodeProgram::agora(BINARY)));
    cluster.start_node(STANDBY);
    place(1).await;
    let probe = Call::post("/cluster/standby/promote", json!({"confirm": false, "ignore_open_ports": true}));
    cluster.wait_answer(STANDBY, &probe, |answer| answer.text().contains("still writes to the backup store")).await;
    promote(&cluster, STANDBY, &["--yes", "--ignore-open-ports", "--cut-off"]).unwrap();
    assert!(cluster.wait_exit(1, SETTLE_TIMEOUT).is_some() && cluster.log(1).contains("is fenced"));
    restore_from_predecessor(&cluster, STANDBY, &place(STANDBY).await).await;

    cluster.kill(STANDBY);
    agora_json(&cluster, 1, &["backup", "restore", "--to", "latest", "--yes"]);
    cluster.start_node(1);
    restore_from_predecessor(&cluster, 1, &place(1).await).await;
    assert_eq!(stock(&client, 1, &sku, "linearizable").await.reserved, 2);
    cluster.wait_answer(1, &Call::get("/reports/tasks"), |tasks| tasks.json()["restored_state_at"].is_string()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_promoted_copy_of_the_standby_fences_nobody() {
    let (_turn, store) = (Turn::idle(), tempfile::tempdir().unwrap());
    let cluster = start_pair(store.path()).await;
    cluster.terminate(STANDBY);
    cluster.kill(1);
    let (data, original) = (cluster.data_dir(STANDBY), cluster.root().join("original"));
    assert!(Command::new("cp").arg("-a").args([&data, &original]).status().unwrap().success());
    cluster.start_node(STANDBY);
    let probe = Call::post("/cluster/standby/promote", json!({"confirm": false}));
    cluster.wait_answer(STANDBY, &probe, |answer| answer.status == 200).await;
    promote(&cluster, STANDBY, &["--yes"]).unwrap();
    wait_archived(&cluster, STANDBY, 1).await;
    cluster.kill(STANDBY);
    fs::remove_dir_all(&data).and_then(|()| fs::rename(original, &data)).unwrap();
    for node in [STANDBY, 1] {
        cluster.start_node(node);
        cluster.wait_live(node).await;
    }
    // A voter that starts late finds the notice void already.
    let is_ignored = || [1, STANDBY].into_iter().any(|node| cluster.log(node).contains("was promoted; ignoring it"));
    cluster.wait_answer(1, &Call::get("/readyz"), |answer| answer.status == 200 && is_ignored()).await;
    create_account(&cluster.client(), "Ada").await;
}
