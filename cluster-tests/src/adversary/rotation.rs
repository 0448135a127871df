//! Changes the peer key, the certificates and their CA under load. Each step of the key races with
//! the death of the leader, and the backup store fails meanwhile.
//!
//! Afterwards every acknowledged order exists once, a session from before is valid, and a drill
//! restores the last order from the store.

use std::{collections::BTreeSet, fs, time::Duration};

use agora_fake_providers::FakeBucket;
use agora_process::NodeProgram;
use serde_json::{Value, json};

use crate::{
    certificates::{issue, peer_tls},
    check::wait_equal_digests,
    client::{Answer, Call},
    cluster::{Cluster, SETTLE_TIMEOUT},
    config::{Overrides, PEER_KEY},
    load::Crowd,
    shop::{create_account, number, orders_of, stocked_sku, text},
};

const NEXT_KEY: &str = "00112233445566778899aabbccddeeff102132435465768798a9bacbdcedfe0f";
const BACKUP_KEY: &str = "102132435465768798a9bacbdcedfe0f00112233445566778899aabbccddeeff";

fn settings(bucket: &FakeBucket) -> Overrides {
    let file = |name: &str| toml::Table::from_iter([("file".to_owned(), toml::Value::from(name))]);
    peer_tls()
        .set("keys", "peer", file("secret"))
        .set("keys", "next_peer", file("next-secret"))
        .set("backup", "store", "s3")
        .set("backup", "endpoint", bucket.url())
        .set("backup", "addressing", "path")
        .set("backup", "bucket", "backups")
        .set("backup", "key_id", "shop")
        .set("backup", "secret", "secret-of-the-fake-bucket")
        .set("backup", "key", BACKUP_KEY)
        .set("backup", "archive_interval_ms", 1_000)
}

/// Writes files beside the configuration of every node.
fn install(cluster: &Cluster, files: &[(&str, &str)]) {
    for node in cluster.nodes() {
        for (name, content) in files {
            fs::write(cluster.config_path(node).with_file_name(name), content).expect("a node's file");
        }
    }
}

/// Installs files, and waits until every node has logged `event` for them.
async fn reload(cluster: &Cluster, files: &[(&str, &str)], event: &str) {
    let logged = [1, 2, 3].map(|node| (node, cluster.output_bytes(node)));
    install(cluster, files);
    for (node, since) in logged {
        cluster.wait_answer(node, &Call::get("/livez"), |_| cluster.output_since(node, since).contains(event)).await;
    }
}

fn is_ok(answer: &Answer) -> bool {
    answer.status == 200
}

/// Kills the leader during a step of the keyring, starts it again, and repeats the step.
async fn step(cluster: &Cluster, crowd: &Crowd, name: &str, body: Value) -> Value {
    let (leader, client) = (cluster.wait_ready().await, cluster.client());
    let (follower, call) = (leader % 3 + 1, Call::post(&format!("/cluster/keys/{name}"), body));
    let delay = Duration::from_millis(4 << (crowd.accepted() % 8));
    let kill = async {
        tokio::time::sleep(delay).await;
        cluster.kill(leader);
    };
    let (first, ()) = tokio::join!(client.send(follower, &call), kill);
    println!("{name}: leader killed after {delay:?}; the request got {}", first.label());
    crowd.wait_accepted(30, SETTLE_TIMEOUT).await;
    cluster.start_node(leader);
    cluster.wait_answer(follower, &call, is_ok).await.json()
}

/// # Panics
/// If a promise is broken.
pub async fn attack(program: NodeProgram) {
    let bucket = FakeBucket::start("backups", true);
    let cluster = Cluster::prepare_on_disks(&program, 3, None, settings(&bucket));
    let ([old_ca, old_certificate, old_key], [ca, certificate, key]) = (issue(&program), issue(&program));
    install(&cluster, &[("ca.crt", &old_ca), ("node.crt", &old_certificate), ("node.key", &old_key)]);
    install(&cluster, &[("secret", PEER_KEY), ("next-secret", "")]);
    (1..=3).for_each(|node| cluster.start_node(node));
    cluster.wait_ready().await;
    let client = cluster.client();
    let (sku, account) = (stocked_sku(&client, "CUP", 100, 1_000_000).await.id, create_account(&client, "Ada").await);
    let staff = Call::post("/staff", json!({"email": "ada@example.com", "name": "Ada", "role": "OWNER"}));
    let staff = client.must(0, &staff, 201).await;
    let sign_in = Call::post("/auth/login", json!({"email": staff["email"], "password": staff["password"]}));
    let token = text(&client.must(0, &sign_in, 200).await, "access_token");
    let backups = Call::get("/cluster/backup-status");
    cluster.wait_answer(1, &backups, |status| status.json()["archived_index"].is_u64()).await;
    let crowd = Crowd::enter(&client, &account, &sku, 6, Duration::from_millis(50));

    bucket.set_down(true);
    let both = format!("{old_ca}{ca}");
    reload(&cluster, &[("ca.crt", &both), ("next-secret", NEXT_KEY)], "certificates_reloaded").await;
    let keyring = step(&cluster, &crowd, "install", json!({})).await;

    bucket.set_down(false);
    bucket.deny(Some("state"));
    reload(&cluster, &[("node.crt", &certificate)], "certificates_refused").await;
    reload(&cluster, &[("node.key", &key)], "certificates_reloaded").await;
    step(&cluster, &crowd, "use", json!({"key_id": keyring["keys"][1]["key_id"]})).await;

    bucket.deny(Some("log"));
    reload(&cluster, &[("ca.crt", &ca), ("secret", NEXT_KEY), ("next-secret", "")], "certificates_reloaded").await;
    step(&cluster, &crowd, "retire", json!({"key_id": keyring["keys"][0]["key_id"]})).await;
    cluster.wait_answer(1, &backups, |status| status.json()["failures"][0].is_object()).await;

    cluster.kill_all(&[1, 2, 3]);
    bucket.deny(None);
    (1..=3).for_each(|node| cluster.start_node(node));
    crowd.wait_accepted(30, SETTLE_TIMEOUT).await;
    let orders = crowd.leave().await;
    orders.assert_only_201_and_shortage();
    let stored = orders_of(&client, cluster.wait_ready().await, &account).await;
    assert_eq!(orders.numbers(), stored.iter().map(|order| text(order, "order_no")).collect::<BTreeSet<_>>());
    let last = orders.accepted().filter_map(|order| order.answer().index()).max().expect("orders");
    wait_equal_digests(&cluster, &client, last).await;
    cluster.wait_answer(1, &Call::get("/me").bearer(&token), is_ok).await;
    cluster.wait_answer(1, &backups, |status| status.json()["archived_index"].as_u64() >= Some(last)).await;
    let drill = client.must(0, &Call::post("/cluster/backup-drills", json!({})).timeout(SETTLE_TIMEOUT), 200).await;
    assert!(drill["ok"] == true && number(&drill, "index") >= last, "{drill}");
    println!("exactly the {} acknowledged orders exist, and the drill has restored them", stored.len());
}
