//! Promise: the data of an older release opens completely, and every resource reads as before. Its
//! open cases can be completed and its orders refunded once the upgrade is finished, which
//! `agora dev` does by itself. Its reports equal its ledger, before and after that. Its customers
//! can be erased, and its files encrypted.
//!
//! `fixtures/released/` has a folder for each release, named after its commit, with two clusters of
//! three nodes. `stopped` was shut down, `killed` was not. The `.tar.gz` contains their configurations
//! and data directories. The `.json` file contains the paths of some resources and the responses of
//! that release.

use std::{
    fs,
    net::TcpListener,
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, Instant},
};

use agora_cluster_tests::{
    client::{API, Answer, Call, Client, Reply},
    cluster::{Killed, SETTLE_TIMEOUT},
    config::Overrides,
    dev::Dev,
    shop::{act, fund, list, money, read},
    turn::Turn,
};
use agora_process::reports::{ALL_SALES, BOOKED};
use http::Method;
use rustix::process::Signal;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::{
    BINARY,
    encryption::{files_with, is_encrypted},
    keys::until,
};

const NODES: [u64; 3] = [1, 2, 3];
/// Release 0.8, the last one without encryption.
const LAST_PLAIN_FIXTURE: &str = "524dfca/killed";
/// The first port of every fixture.
const HTTP_PORT: u16 = 27_081;
/// The process that listens on this port may use those of the fixtures.
const GUARD_PORT: u16 = HTTP_PORT - 1;
/// Maximum time to wait for the same test in another checkout.
const GUARD_TIMEOUT: Duration = Duration::from_secs(600);
/// Interval of the timer, longer than all timeouts of a fixture together. Unpaid orders, open cases
/// and shipments of the fixtures are overdue sooner or later, and must stay as they were recorded.
const TIMER_TICK_MS: i64 = 3_600_000;

/// The nodes of an unpacked fixture, with their original addresses and configurations, which a
/// `Cluster` would replace.
struct Released {
    _nodes: [Killed; 3],
    client: Client,
    folder: TempDir,
}

impl Released {
    fn start(archive: &Path) -> Released {
        let folder = tempfile::Builder::new().prefix("agora-released-").tempdir().expect("a temporary directory");
        unpack(archive, folder.path());
        let mut nodes = Vec::new();
        let mut config = toml::Table::new();
        for node in NODES {
            let path = folder.path().join(format!("n{node}.toml"));
            config = fs::read_to_string(&path).expect("a configuration").parse().expect("TOML");
            Overrides::none().set("shop", "timer_tick_ms", TIMER_TICK_MS).apply(&mut config);
            fs::write(&path, toml::to_string(&config).expect("TOML")).expect("a configuration");
            nodes.push((node, text(&config["http"]["listen"])));
        }
        let client = Client::new(nodes, &text(&config["keys"]["shop"]), &text(&config["keys"]["admin"]));
        let config = |node| folder.path().join(format!("n{node}.toml"));
        let started = NODES.map(|node| Killed::node(BINARY, &config(node), &log_path(folder.path(), node)));
        Released { _nodes: started, client, folder }
    }

    async fn wait_ready(&self) {
        let deadline = Instant::now() + SETTLE_TIMEOUT;
        for node in NODES {
            while !matches!(self.client.send(node, &Call::get("/readyz")).await, Reply::Answer(got) if got.status == 200)
            {
                assert!(Instant::now() < deadline, "node {node} is not ready:\n{}", self.log(node));
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        }
    }

    /// Reads from a node until it has a leader and responds.
    async fn read(&self, node: u64, path: &str) -> Answer {
        let deadline = Instant::now() + SETTLE_TIMEOUT;
        loop {
            let answer = self.client.ask(node, &Call::get(path)).await;
            if answer.status != 503 || Instant::now() > deadline {
                return answer;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    /// Repeats the request until the leader knows the release of every member.
    async fn finish_upgrade(&self) {
        let (finish, deadline) = (Call::post("/cluster/upgrade/finish", json!({})), Instant::now() + SETTLE_TIMEOUT);
        for node in NODES.into_iter().cycle() {
            let answer = self.client.ask(node, &finish).await;
            if answer.status == 200 {
                return;
            }
            assert!(Instant::now() < deadline, "the upgrade cannot be finished: {}", answer.text());
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    async fn encrypt(&self) {
        let plain_files = || files_with(self.folder.path(), &["李雷", "buyer@example.com", "1 Tea Road"]);
        assert!(!plain_files().is_empty());

        self.client.must(1, &Call::post("/cluster/keys/encrypt", json!({})), 200).await;
        until("all nodes are encrypted", async || is_encrypted(self.read(1, "/cluster/keys").await.json())).await;
        assert_eq!(plain_files().first(), None);
    }

    fn log(&self, node: u64) -> String {
        fs::read_to_string(log_path(self.folder.path(), node)).unwrap_or_default()
    }
}

fn unpack(archive: &Path, into: &Path) {
    let mut tar = Command::new("tar");
    let unpacked =
        tar.args(["--strip-components=1", "--no-same-owner", "-xzf"]).arg(archive).arg("-C").arg(into).status();
    assert!(unpacked.expect("tar is installed").success(), "{} cannot be unpacked", archive.display());
}

/// Checks the audit chain and the books.
fn audit(config: &Path, options: &[&str]) {
    for check in ["verify", "books"] {
        let run = Command::new(BINARY).args(["audit", check, "--config"]).arg(config).args(options).output();
        assert!(run.as_ref().is_ok_and(|run| run.status.success()), "{check} {options:?}: {run:?}");
    }
}

fn log_path(folder: &Path, node: u64) -> PathBuf {
    folder.join(format!("n{node}.log"))
}

fn text(value: &toml::Value) -> String {
    value.as_str().expect("text").to_owned()
}

/// Checks that every recorded field exists with its value. New fields are allowed.
#[track_caller]
fn assert_unchanged(at: &str, recorded: &Value, now: &Value) {
    match (recorded, now) {
        (Value::Object(fields), Value::Object(now)) => {
            for (name, value) in fields {
                let now = now.get(name).unwrap_or_else(|| panic!("{at}/{name} is missing"));
                match name.as_str() {
                    // These name the read, not what was read. Every start adds entries to the log.
                    "as_of_index" | "head_index" => {
                        assert!(now.as_u64() >= value.as_u64(), "{at}/{name}: {now}, was {value}")
                    }
                    "next_cursor" => assert_eq!(now.is_null(), value.is_null(), "{at}/{name}"),
                    _ => assert_unchanged(&format!("{at}/{name}"), value, now),
                }
            }
        }
        (Value::Array(items), Value::Array(now)) if items.len() == now.len() => {
            for (number, (item, now)) in items.iter().zip(now).enumerate() {
                assert_unchanged(&format!("{at}/{number}"), item, now);
            }
        }
        _ => assert_eq!(recorded, now, "{at}"),
    }
}

fn responses(fixture: &Path) -> Value {
    let recorded = fs::read_to_string(fixture.with_extension("json")).expect("what the release answered");
    serde_json::from_str(&recorded).expect("JSON")
}

/// Opens a cluster, compares every resource on every node, and then cancels and refunds orders.
async fn reads_as_before(fixture: &Path) {
    let recorded = responses(fixture);
    let cluster = Released::start(&fixture.with_extension("tar.gz"));
    cluster.wait_ready().await;
    for (name, path) in recorded["reads"].as_object().expect("paths by name") {
        let path = path.as_str().and_then(|path| path.strip_prefix(API)).expect("a path of the API");
        let Value::Object(before) = &recorded["bodies"][name] else { panic!("{name} has no answer") };
        for node in NODES {
            let now = cluster.read(node, path).await;
            assert_eq!(before["status"], now.status, "{path}: {}", now.text());
            assert_unchanged(path, &before["body"], &now.json());
        }
    }
    assert_reports_equal_the_ledger(&cluster.client).await;
    let open = recorded["bodies"]["get order open"]["body"]["order_no"].as_str().expect("an order number");
    let cancel = Call::post(&format!("/orders/{open}/cancel"), json!({}));
    let cancelled = cluster.client.must(0, &cancel, 200).await;
    assert_eq!((&cancelled["status"], &cancelled["version"]), (&json!("CANCELLED"), &json!(2)));
    cluster.finish_upgrade().await;
    complete_cases(&cluster.client).await;
    if fixture.ends_with(LAST_PLAIN_FIXTURE) {
        cluster.encrypt().await;
    }
    refund_all_orders(&cluster.client).await;
    let config = cluster.folder.path().join("n2.toml");
    audit(&config, &[]);
    if fixture.ends_with("stopped") {
        erase_all_customers(&cluster.client).await;
    }
    assert_reports_equal_the_ledger(&cluster.client).await;
    drop(cluster._nodes);
    audit(&config, &["--stopped"]);
}

/// Settles what is open, erases every customer, and searches the feed and the lists of each node.
async fn erase_all_customers(client: &Client) {
    let has_data = async |node| {
        let mut all = String::new();
        for path in ["/changes?after=0&limit=1000", "/orders?limit=200", "/accounts?limit=200"] {
            all += &read(client, node, &Call::get(path).consistency("linearizable")).await.to_string();
        }
        ["李雷", "\"Buyer\"", "buyer@example.com", r#""line1":"1 Tea Road"#, "changed my mind"]
            .into_iter()
            .find(|mark| all.contains(mark))
    };
    assert!(has_data(1).await.is_some());
    for order in list(client, 1, "/orders", "linearizable").await {
        // Each order accepts at most some of these.
        for step in ["cancel", "confirm-refund", "confirm-receipt", "close"] {
            client.ask(1, &act(order["order_no"].as_str().expect("an order number"), step, json!({}))).await;
        }
    }
    for agent in list(client, 1, "/agents", "linearizable").await {
        let change = Call::keyed(Method::PATCH, &format!("/agents/{}", agent["id"].as_str().expect("an id")));
        client.must(1, &change.header("if-match", "*").json(&json!({"status": "INACTIVE"})), 200).await;
    }
    for account in list(client, 1, "/accounts", "linearizable").await.iter().filter(|one| one["kind"] == "customer") {
        let id = account["id"].as_str().expect("an id");
        if let Some(minor @ 1..) = account["wallets"][0]["available"]["amount"].as_i64() {
            fund(client, id, -minor).await;
        }
        client.must(1, &Call::post(&format!("/customers/{id}/erase"), json!({})), 202).await;
    }
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    while list(client, 1, "/erasures", "linearizable").await.iter().any(|one| one["status"] == "RUNNING") {
        assert!(Instant::now() < deadline, "an erasure is not completed");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    for node in NODES {
        assert_eq!(has_data(node).await, None, "node {node}");
    }
}

/// The index is fixed, so the report waits for all facts.
async fn assert_reports_equal_the_ledger(client: &Client) {
    let ledger = read(client, 1, &Call::get("/ledger/trial-balance").consistency("linearizable")).await;
    let index = ledger["as_of_index"].as_u64().expect("an index");
    let report = read(client, 1, &Call::get(&format!("{ALL_SALES}&as_of={index}")).min_index(index)).await;
    for (figure, account) in BOOKED {
        let row = ledger["accounts"].as_array().expect("accounts").iter().find(|row| row["account"] == account);
        let booked = row.map_or(0, |row| -row["balance"].as_i64().expect("a balance"));
        assert_eq!(report["totals"][0]["figures"][figure]["amount"], booked, "{figure}: {ledger}");
    }
}

/// Completes the open returns, and returns the replacement of every exchange.
async fn complete_cases(client: &Client) {
    for mut case in list(client, 1, "/aftersales", "linearizable").await {
        let step = |case: &Value, step: &str, body: Value| {
            Call::post(&format!("/aftersales/{}/{step}", case["id"].as_str().expect("an id")), body)
        };
        if let Some(replacement) = case["replacement_order_no"].as_str() {
            let lines = json!([{"line_id": 1, "quantity": 1}]);
            let again = json!({
                "order_no": replacement, "type": "RETURN_REFUND", "lines": lines, "reason": "no better", "ignore_window": true,
            });
            case = client.must(0, &Call::post("/aftersales", again), 201).await;
            case = client.must(1, &step(&case, "approve", json!({})), 200).await;
        }
        if case["status"] == "AWAITING_RETURN" {
            client.must(0, &step(&case, "receive", json!({})), 200).await;
            client.must(1, &step(&case, "inspect", json!({"disposition": "GOOD"})), 200).await;
            case = client.must(2, &step(&case, "refund", json!({})), 200).await;
        }
        assert_eq!(case["status"], "REFUNDED", "{case}");
    }
}

/// Starts `agora dev` on a fixture, as if that release's `agora dev` had left it without an owner.
async fn dev_continues(fixture: &Path) {
    let folder = tempfile::tempdir().expect("a temporary directory");
    let data = folder.path().join("data");
    fs::create_dir(&data).expect("a directory");
    unpack(&fixture.with_extension("tar.gz"), &data);
    let order = &responses(fixture)["bodies"]["get order open"]["body"];
    // Only the fixtures of release 0.1 were made by `agora dev`, and have these files.
    for (name, content) in [
        ("agora-dev.json", json!({"nodes": NODES.len(), "http_port": HTTP_PORT})),
        ("demo.json", json!({"account": order["user_id"], "skus": []})),
    ] {
        if !data.join(name).exists() {
            fs::write(data.join(name), content.to_string()).expect("a file");
        }
    }
    let dev = Dev::start(BINARY, &data, HTTP_PORT, &[]);
    let client = dev.client();
    let sign_in = Call::post("/auth/login", dev.ready["owner"].clone());
    client.must(0, &sign_in, 200).await;
    for node in NODES {
        let kept = Call::get(&format!("/orders/{}", order["order_no"].as_str().expect("an order number")));
        assert_eq!(read(&client, node, &kept.consistency("linearizable")).await["id"], order["id"]);
        assert_eq!(read(&client, node, &Call::get("/cluster/upgrade")).await["finished"], true);
    }
    dev.stop(Signal::TERM);
}

/// Refunds every paid order, first one unit and then the rest. Afterwards the shop has earned nothing
/// and owes nothing but the wallets and gift cards.
async fn refund_all_orders(client: &Client) {
    let orders = list(client, 1, "/orders", "linearizable").await;
    assert!(orders.iter().any(|order| order["payment_status"] == "PAID"), "no order is paid");
    for order in orders {
        let number = order["order_no"].as_str().expect("an order number");
        if order["status"] == "REFUNDING" {
            client.must(0, &act(number, "confirm-refund", json!({})), 200).await;
        } else if order["payment_status"] == "PAID" && order["totals"]["grand_total"]["amount"] != 0 {
            let total = order["totals"]["grand_total"]["amount"].as_i64().expect("a total");
            let earlier = order["refunded"]["amount"].as_i64().unwrap_or(0);
            let unit = json!({"order_no": number, "lines": [{"line_id": 1, "quantity": 1}]});
            let left = total - earlier - refund(client, unit).await;
            if left != 0 {
                assert_eq!(refund(client, json!({"order_no": number, "all": true})).await, left, "{order}");
            }
            client.must(0, &Call::post("/refunds", json!({"order_no": number, "amount": money(1)})), 409).await;
        }
    }
    let has_gift_card = !list(client, 1, "/gift-cards", "linearizable").await.is_empty();
    for node in NODES {
        let ledger = read(client, node, &Call::get("/ledger/trial-balance").consistency("linearizable")).await;
        let accounts = ledger["accounts"].as_array().expect("accounts").iter();
        let open: Vec<_> = accounts.filter(|row| row["balance"] != 0).map(|row| &row["account"]).collect();
        let cards = ["gift_card_funding", "gift_cards"].into_iter().filter(|_| has_gift_card);
        let owed = Vec::from_iter(["customer_wallets"].into_iter().chain(cards).chain(["wallet_funding"]));
        assert_eq!(open, owed, "{ledger}");
        assert_eq!(ledger["balanced"], true);
    }
}

/// Makes a refund, confirms it if staff have to pay it, and returns its amount once it is paid.
async fn refund(client: &Client, request: Value) -> i64 {
    let mut refund = client.must(0, &Call::post("/refunds", request), 201).await;
    let path = format!("/refunds/{}", refund["id"].as_str().expect("an id"));
    if matches!(refund["payouts"][0]["provider"].as_str(), Some("cash_on_delivery" | "bank_transfer")) {
        refund = client.must(1, &Call::post(&format!("{path}/confirm"), json!({})), 200).await;
    }
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    while refund["status"] != "SUCCEEDED" {
        assert!(Instant::now() < deadline, "{refund}");
        tokio::time::sleep(Duration::from_millis(50)).await;
        refund = read(client, 1, &Call::get(&path)).await;
    }
    refund["amount"]["amount"].as_i64().expect("an amount")
}

/// Waits until no other run of this test uses the ports of the fixtures.
async fn reserve_ports() -> TcpListener {
    let deadline = Instant::now() + GUARD_TIMEOUT;
    loop {
        match TcpListener::bind(("127.0.0.1", GUARD_PORT)) {
            Ok(guard) => return guard,
            Err(error) => assert!(Instant::now() < deadline, "port {GUARD_PORT} is not free: {error}"),
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

/// A single test, because the nodes of all fixtures have the same addresses.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn released_data_opens_and_reads_as_before() {
    let _turn = Turn::idle();
    let _ports = reserve_ports().await;
    let releases = Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures/released");
    let entries = fs::read_dir(releases).expect("fixtures").map(|entry| entry.expect("an entry").path());
    for release in entries.filter(|path| path.is_dir()) {
        for name in ["stopped", "killed"] {
            println!("{}: {name}", release.display());
            reads_as_before(&release.join(name)).await;
        }
        dev_continues(&release.join("stopped")).await;
    }
}
