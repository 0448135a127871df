//! Promise: a shop encrypts its files while it sells, and loses nothing if its nodes are killed meanwhile.
//! Then no file has a buyer's contact data or its hash, and staff still find it. Erased data leaves all files.

use std::{
    collections::BTreeSet,
    fs,
    io::Read,
    path::{Path, PathBuf},
    time::Duration,
};

use agora_cluster_tests::{
    client::{Answer, Call, Client},
    cluster::{Cluster, SETTLE_TIMEOUT},
    config::{ADMIN_KEY, BACKUP_KEY, Overrides, PEER_KEY, SHOP_KEY},
    load::Crowd,
    settings::scaled,
    shop::{act, create_account, fund, order_body, stock, stocked_sku, text},
    turn::Turn,
};
use agora_domain::{
    buyers::{Customer, Registration},
    claim::claim_id,
    document::DocumentBody,
};
use http::Method;
use serde_json::{Value, json};

use crate::{
    BINARY,
    backup::{agora, agora_json, back_up, path_text},
    keys::{NEW_PEER, configure, keys, until},
    standby::PICTURE,
};

/// Name, mailbox, street and telephone. No four letters in a row occur anywhere else, so LZ4 has to store
/// each word as it is, where a block first has it.
const WORDS: [&str; 4] = ["qzxjvkwqy", "jwqzvxkjy", "vkqxzwjqy", "13975318642"];
/// A journal of the rows begins as 64 MiB of zeros. The short tests fill less than this of it.
const JOURNAL_BYTES: u64 = 4 << 20;
/// The beginning of a photo and of its thumbnails.
const JPEG_MARK: &str = "\0\x10JFIF\0";

fn files_with_words(path: &Path) -> BTreeSet<PathBuf> {
    files_with(path, &[WORDS.as_slice(), &[JPEG_MARK]].concat())
}

/// Returns the files by which a thief can confirm that the first buyer is a customer.
fn files_with_hash(path: &Path) -> BTreeSet<PathBuf> {
    let code = Registration::Registered.code(&format!("{}1@example.com", WORDS[1]));
    let hash = claim_id(&Customer::KIND.code_realm(), &code).0.0.to_be_bytes();
    files_where(path, &|bytes| memchr::memmem::find(bytes, &hash[8..]).is_some())
}

pub fn files_with(path: &Path, words: &[&str]) -> BTreeSet<PathBuf> {
    files_where(path, &|bytes| words.iter().any(|word| memchr::memmem::find(bytes, word.as_bytes()).is_some()))
}

fn files_where(path: &Path, is_wanted: &dyn Fn(&[u8]) -> bool) -> BTreeSet<PathBuf> {
    if let Ok(entries) = fs::read_dir(path) {
        return entries.flatten().flat_map(|entry| files_where(&entry.path(), is_wanted)).collect();
    }

    let Ok(file) = fs::File::open(path) else { return BTreeSet::new() };
    let is_journal = path.extension().is_some_and(|end| end == "jnl");
    let mut bytes = Vec::new();
    file.take(if is_journal { scaled(JOURNAL_BYTES, u64::MAX) } else { u64::MAX }).read_to_end(&mut bytes).unwrap();

    is_wanted(&bytes).then(|| path.to_owned()).into_iter().collect()
}

/// Returns a customer with a cancelled order.
async fn buyer(client: &Client, sku: &str, number: u8) -> String {
    let [name, mailbox, street, phone] = WORDS;
    let customer = json!({"name": name, "email": format!("{mailbox}{number}@example.com")});
    let account = text(&client.must(0, &Call::post("/customers", customer), 201).await, "id");

    let mut order = order_body(&account, &[(sku, 1)]);
    order["address"] = json!({"name": name, "phone": phone, "country": "CN", "region": "CN-33", "line1": street});
    let placed = client.must(0, &Call::post("/orders", order), 201).await;
    client.must(0, &act(&text(&placed, "order_no"), "cancel", json!({})), 200).await;
    account
}

/// Uploads a photo for a paid order, and returns the request that reads it.
async fn case_photo(client: &Client) -> Call {
    let sku = stocked_sku(client, "CUP", 100, 1).await.id;
    let account = create_account(client, "photographer").await;
    fund(client, &account, 100).await;
    let order = client.must(0, &Call::post("/orders", order_body(&account, &[(&sku, 1)])), 201).await;
    let number = text(&order, "order_no");
    client.must(0, &act(&number, "pay", json!({"provider": "balance"})), 200).await;

    let upload = Call::keyed(Method::POST, &format!("/aftersales/photos?order_no={number}")).bytes(PICTURE);
    Call::get(&text(&client.must(0, &upload, 201).await, "url"))
}

fn is_photo(answer: &Answer) -> bool {
    String::from_utf8_lossy(&answer.body).contains(JPEG_MARK)
}

async fn assert_found(cluster: &Cluster, account: &str) {
    let [name, mailbox, _, phone] = WORDS;
    for node in cluster.running() {
        for path in [
            format!("/customers?q={name}"),
            format!("/customers?q={mailbox}1@example.com"),
            format!("/orders?q={phone}"),
        ] {
            cluster.wait_answer(node, &Call::get(&path), |answer| answer.text().contains(account)).await;
        }
    }
}

pub fn is_encrypted(keyring: Value) -> bool {
    keyring["nodes"].as_array().is_some_and(|nodes| nodes.iter().all(|node| node["disk"]["status"] == "ENCRYPTED"))
}

async fn assert_encrypted(cluster: &Cluster, account: &str) {
    until("all nodes are encrypted", async || keys(cluster, &["list"]).await.is_ok_and(is_encrypted)).await;

    assert_found(cluster, account).await;
    assert_eq!(files_with_words(cluster.root()), BTreeSet::new());
    assert_eq!(files_with_hash(cluster.root()), BTreeSet::new());
}

fn set_peer_keys(cluster: &Cluster, nodes: &[u64], peer: &str, next: &str) {
    configure(
        cluster,
        nodes,
        &format!("shop = '{SHOP_KEY}'\nadmin = '{ADMIN_KEY}'\npeer = '{peer}'\nnext_peer = '{next}'"),
    );
}

fn with_backup_key() -> Overrides {
    Overrides::none().set("backup", "key", BACKUP_KEY)
}

/// tikv/tikv#7881: an encrypted node crashed when it received a snapshot.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shop_is_encrypted_while_it_sells_and_its_nodes_are_killed() {
    let _turn = Turn::busy();
    let cluster = Cluster::start(BINARY, 3, with_backup_key().set("storage", "encrypt", false)).await;
    let client = cluster.client();
    let sku = stocked_sku(&client, "TEA", 100, 1_000_000).await.id;
    let account = buyer(&client, &sku, 1).await;
    let photo = case_photo(&client).await;
    assert_found(&cluster, &account).await;
    let is_in = |part: &str| files_with_words(cluster.root()).iter().any(|path| path_text(path).contains(part));
    until("the scan finds plain data", async || ["/log.", "/rows-", "/views/", "/media/"].into_iter().all(is_in)).await;
    assert_ne!(files_with_hash(cluster.root()), BTreeSet::new());

    let crowd = Crowd::enter(&client, &create_account(&client, "crowd").await, &sku, 4, Duration::from_millis(20));
    assert!(keys(&cluster, &["encrypt"]).await.is_err());
    keys(&cluster, &["encrypt", "--yes"]).await.unwrap();
    for round in 0..scaled(2_usize, 60) {
        keys(&cluster, &["cipher", ["aes-gcm", "sm4-gcm"][round % 2]]).await.unwrap();
        let is_rewriting = |keyring: Value| keyring["nodes"][round % 3]["disk"]["rewritten_percent"].is_number();
        let is_over = |keyring: &Value| keyring["nodes"][round % 3]["disk"]["status"] == "ENCRYPTED";
        until("a rewrite", async || {
            keys(&cluster, &["list"]).await.is_ok_and(|all| is_over(&all) || is_rewriting(all))
        })
        .await;
        tokio::time::sleep(Duration::from_millis(40 * round as u64)).await;

        cluster.kill_all(&[1, 2, 3]);
        (1..=3).for_each(|node| cluster.start_node(node));
        cluster.wait_ready().await;
        until("all nodes respond", async || keys(&cluster, &["reload"]).await.is_ok()).await;
    }
    assert_encrypted(&cluster, &account).await;
    let orders = crowd.leave().await;
    assert_eq!(stock(&client, 1, &sku, "linearizable").await.reserved, orders.accepted().count() as u64);

    cluster.prepare_joiner(4);
    cluster.add_learner(1, 4, &cluster.peer(4)).await;
    buyer(&client, &sku, 2).await;
    for node in 1..=4 {
        cluster.wait_answer(node, &photo, is_photo).await;
    }
    assert_encrypted(&cluster, &account).await;

    cluster.kill_all(&[1, 2, 3, 4]);
    for node in 1..=4 {
        agora_json(&cluster, node, &["verify"]);
        assert!(!cluster.log(node).contains("rows given up"));
    }
    let (has_recovered, printed) = agora(&cluster, 1, &["recover", "--yes"]);
    assert!(has_recovered, "{printed}");
    cluster.start_node(1);
    assert_encrypted(&cluster, &account).await;
}

/// percona/postgres#161: data was unreadable after a change of the key and a restart. tikv/tikv#7485: an
/// encrypted node failed after a restore.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_encrypted_node_changes_its_key_refuses_the_old_one_and_is_restored() {
    let cluster = Cluster::start(BINARY, 1, with_backup_key().set("storage", "encrypt", true)).await;
    let client = cluster.client();
    let account = buyer(&client, &stocked_sku(&client, "TEA", 100, 10).await.id, 1).await;
    let photo = case_photo(&client).await;
    let backup = back_up(&cluster);
    assert_encrypted(&cluster, &account).await;
    assert!(!cluster.log(1).contains("rewriting"), "a new node never has plain files");
    assert!(agora(&cluster, 1, &["keys", "list"]).1.contains("also has keys.peer and backup.key"));

    set_peer_keys(&cluster, &[1], PEER_KEY, NEW_PEER);
    let new_id = text(&keys(&cluster, &["install"]).await.unwrap()["keys"][1], "key_id");
    keys(&cluster, &["use", &new_id]).await.unwrap();
    cluster.kill(1);
    set_peer_keys(&cluster, &[1], NEW_PEER, "");
    cluster.start_node(1);
    until("a new data key", async || cluster.log(1).contains("files rewritten")).await;
    assert_encrypted(&cluster, &account).await;

    cluster.kill(1);
    set_peer_keys(&cluster, &[1], PEER_KEY, "");
    cluster.start_node(1);
    assert!(!cluster.wait_exit(1, SETTLE_TIMEOUT).unwrap().success());
    assert!(cluster.log(1).contains(&format!("encrypted under peer key {new_id}")));

    fs::remove_dir_all(cluster.data_dir(1).join("media")).unwrap();
    let (is_restored, printed) = agora(&cluster, 1, &["backup", "restore", path_text(&backup)]);
    assert!(is_restored, "{printed}");
    assert_eq!(files_with_words(cluster.root()), BTreeSet::new());
    cluster.start_node(1);
    assert_encrypted(&cluster, &account).await;
    cluster.wait_answer(1, &photo, is_photo).await;
    until("the old node's files are named", async || agora(&cluster, 1, &["keys", "list"]).1.contains("replaced-1"))
        .await;
}

/// The nodes are plain, because a scan would prove nothing otherwise.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn erased_data_leaves_the_files_of_idle_nodes_and_of_one_that_was_down() {
    let cluster = Cluster::start(BINARY, 3, Overrides::none().set("storage", "rewrite_after_ms", 500)).await;
    let client = cluster.client();
    let account = buyer(&client, &stocked_sku(&client, "TEA", 100, 10).await.id, 1).await;
    let has_data = |node: u64| !files_with_words(&cluster.data_dir(node)).is_empty();
    until("all nodes have the data", async || (1..=3).all(has_data)).await;

    cluster.kill(3);
    client.must(0, &Call::post(&format!("/customers/{account}/erase"), json!({})), 202).await;
    until("the running nodes have lost it", async || !has_data(1) && !has_data(2)).await;

    cluster.start_node(3);
    until("no file has it", async || files_with_words(cluster.root()).is_empty()).await;
}
