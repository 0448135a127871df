//! Promise: a cluster can be upgraded from the last release node by node, and return to it, while
//! orders are placed. No order is lost or doubled, each release repeats the results of the other,
//! and the replicas stay equal. After the operator has finished the upgrade, the last release
//! refuses to start. Until then, nothing is written that it could not read.
//!
//! Earlier releases are built from their commits, so the test runs only on request:
//! `AGORA_UPGRADE=last` for the last release, `AGORA_UPGRADE=older` for all before it.

use std::{
    collections::BTreeSet,
    fs,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::{Duration, Instant},
};

use agora_cluster_tests::{
    check::{equal_feeds, feed, wait_equal_digests},
    client::{Call, Client},
    cluster::{Cluster, SETTLE_TIMEOUT},
    config::{ADMIN_KEY, Overrides},
    environment,
    money::Books,
    settings::scaled,
    shop::{act, create_account, fund, number, order, orders_of, place, stock, stocked_sku, text},
    turn::Turn,
};
use agora_process::released::{RELEASES, Release};
use http::Method;
use serde_json::{Value, json};

use crate::{
    BINARY,
    backup::{agora_json, path_text},
};

const UNITS: u64 = 1_000_000;
const PRICE: i64 = 100;
const FUNDS: i64 = 1_000_000_000;
/// Number of requests per stage that are repeated in the next one.
const REPEATED: usize = 10;

/// A request and the number of its order.
type Answered = (Call, String);

/// Customers who place and pay orders until they are stopped.
struct Customers {
    closed: Arc<AtomicBool>,
    paid: Arc<AtomicUsize>,
    all: Vec<tokio::task::JoinHandle<Vec<Answered>>>,
}

impl Customers {
    fn enter(client: &Client, account: &str, sku: &str, count: usize) -> Customers {
        let (closed, paid) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicUsize::new(0)));
        let customer = |first: usize| {
            let (client, account, sku) = (client.clone(), account.to_owned(), sku.to_owned());
            let (closed, paid) = (Arc::clone(&closed), Arc::clone(&paid));
            tokio::spawn(async move {
                let mut answered = Vec::new();
                while !closed.load(Ordering::Relaxed) {
                    let ordering = order(&account, &[(&sku, 1)]);
                    let order_no = text(&client.must(first + answered.len(), &ordering, 201).await, "order_no");
                    let paying = act(&order_no, "pay", json!({"provider": "balance"}));
                    client.must(first + answered.len() + 1, &paying, 200).await;
                    answered.push((ordering, order_no));
                    paid.fetch_add(1, Ordering::Relaxed);
                    tokio::time::sleep(Duration::from_millis(5)).await;
                }
                answered
            })
        };
        let all = (0..count).map(customer).collect();
        Customers { closed, paid, all }
    }

    /// Waits until more orders were placed and paid.
    async fn served(&self, more: usize) {
        let (goal, deadline) = (self.paid.load(Ordering::Relaxed) + more, Instant::now() + SETTLE_TIMEOUT);
        while self.paid.load(Ordering::Relaxed) < goal {
            assert!(Instant::now() < deadline, "no orders are accepted");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    async fn leave(self) -> Vec<Answered> {
        self.closed.store(true, Ordering::Relaxed);
        let mut answered = Vec::new();
        for customer in self.all {
            answered.extend(customer.await.expect("a customer who was served"));
        }
        answered
    }
}

async fn applied(cluster: &Cluster, client: &Client) -> u64 {
    let leader = cluster.wait_ready().await;
    number(&cluster.status_of(client, leader).await.expect("the leader answers"), "applied_index")
}

/// Restarts a node with another binary, and waits until its digest was compared with the others.
async fn replace(cluster: &Cluster, client: &Client, node: u64, binary: &Path) {
    let left = cluster.terminate(node);
    assert!(left.success(), "node {node} exited with {left}\n{}", cluster.log_tail(node));
    cluster.start_node_with(node, binary);
    let until = applied(cluster, client).await;
    wait_equal_digests(cluster, client, until).await;
}

/// Restarts all nodes with another binary under load, the leader last.
async fn replace_all(cluster: &Cluster, client: &Client, binary: &Path, customers: &Customers) {
    let leader = cluster.wait_ready().await;
    for node in (1..=3).filter(|node| *node != leader).chain([leader]) {
        replace(cluster, client, node, binary).await;
        customers.served(scaled(20, 500)).await;
    }
}

/// Repeats requests from the other release on every node. Each must return the first result.
async fn repeat(client: &Client, answered: &[Answered]) {
    for (at, (call, order_no)) in answered.iter().rev().take(REPEATED).enumerate() {
        let again = client.settle(at, call, SETTLE_TIMEOUT).await;
        assert_eq!(text(&again.answer().expect(201), "order_no"), *order_no);
        assert!(again.answer().replayed(), "a repeated request was treated as a new one");
    }
}

/// Returns requests that create something which a release of this feature level cannot read, each
/// with the status that it gets after the upgrade.
async fn new_requests(client: &Client, level: u32, account: &str) -> Vec<(Call, u16)> {
    let sku = stocked_sku(client, "NEW", PRICE, 5).await.id;
    let unpaid = text(&place(client, 0, account, &[(&sku, 1)]).await, "order_no");
    let paid = text(&place(client, 0, account, &[(&sku, 1)]).await, "order_no");
    let to_ship = text(&place(client, 0, account, &[(&sku, 2)]).await, "order_no");
    for order_no in [&paid, &to_ship] {
        client.must(0, &act(order_no, "pay", json!({"provider": "balance"})), 200).await;
    }
    let (unit, line) = (json!([{"sku_id": sku, "quantity": 1}]), json!([{"line_id": 1, "quantity": 1}]));
    let case = json!({"order_no": to_ship, "type": "RETURN_REFUND", "lines": line, "reason": "too small"});
    let promotion = json!({"code": "NEW", "type": "FIXED", "off_minor": 1, "needs_coupon": true});
    // Neither makes a call: the test has no such event, and the channel is disabled.
    let webhook = json!({"url": "https://erp.invalid/agora", "types": ["payment.reversal.disputed"]});
    let server = json!({"host": "smtp.invalid", "from_address": "shop@example.com"});
    let channel = json!({"service": "SMTP", "name": "Mail", "status": "DISABLED", "settings": server});
    let template = json!({"scene": "order.shipped", "medium": "EMAIL", "language": "en", "subject": "Sent", "body": "It is on its way."});
    let spare = stocked_sku(client, "SPARE", PRICE, 2).await.id;
    let order = |id: &str| json!({"user_id": account, "items": [{"sku_id": spare, "quantity": 1}], "external_id": id});
    let annotation = json!({"metadata": {"channel": "phone"}});
    let (rates, applications) =
        (json!({"levels": [{"level": 1, "rate_bps": 800}]}), json!({"applications_open": true}));
    let files = json!({"files": [{"name": "verify.txt", "text": "proof"}]});
    let set_off = json!({"debts_set_off": true});
    let others = [
        (9, Call::keyed(Method::PUT, "/config/root-files").header("if-match", "*").json(&files), 200),
        (9, Call::keyed(Method::PATCH, "/config/agents").header("if-match", "*").json(&set_off), 200),
        (8, Call::post("/orders/batch", json!({"orders": [order("SO-2")]})), 200),
        (8, Call::keyed(Method::PATCH, &format!("/orders/{paid}/annotation")).json(&annotation), 200),
        (8, Call::keyed(Method::PUT, "/config/commission").header("if-match", "*").json(&rates), 200),
        (8, Call::keyed(Method::PATCH, "/config/agents").header("if-match", "*").json(&applications), 200),
        // The shop has no active channel, so it gets as far as `MAIL_UNAVAILABLE`.
        (8, Call::post("/stock/requests", json!({"sku_id": spare, "email": "ada@example.com"})), 409),
    ];
    let by_level = [
        (5, Call::post("/promotions", promotion)),
        (5, Call::post("/carts", json!({"user_id": account}))),
        (6, Call::post("/payments", json!({"order_no": unpaid, "provider": "balance"}))),
        (6, Call::post("/refunds", json!({"order_no": paid, "all": true}))),
        (6, Call::post("/api-keys", json!({"name": "Books", "permissions": ["payments:read"]}))),
        (7, Call::post("/stock/reservations", json!({"owner": "till", "lines": unit}))),
        (7, Call::post("/stock/transfers", json!({"to_location_id": "default", "lines": unit}))),
        (7, Call::post("/shipments", json!({"order_no": to_ship, "lines": line, "carrier": "mule"}))),
        (7, Call::post("/aftersales", case)),
        (7, Call::post("/locations", json!({"code": "NEW", "name": "New", "priority": 1}))),
        (7, Call::post("/api-keys", json!({"name": "Returns", "permissions": ["aftersales:write"]}))),
        (8, Call::post("/api-keys", json!({"name": "Auditor", "permissions": ["audit:read"]}))),
        (8, Call::post("/api-keys", json!({"name": "Hooks", "permissions": ["webhooks:read", "webhooks:write"]}))),
        (
            8,
            Call::post(
                "/api-keys",
                json!({"name": "Mail", "permissions": ["notifications:read", "notifications:write"]}),
            ),
        ),
        (8, Call::post("/webhooks", webhook)),
        (8, Call::post("/notification-channels", channel)),
        (8, Call::post("/notification-templates", template)),
        (8, Call::post("/orders", order("SO-1"))),
        (8, Call::post("/api-keys", json!({"name": "Agents", "permissions": ["agents:read", "withdrawals:approve"]}))),
        (8, Call::post("/agents", json!({"customer_id": create_account(client, "agent").await}))),
    ];
    let all = by_level.into_iter().map(|(required, call)| (required, call, 201)).chain(others);
    all.filter(|(required, ..)| *required > level).map(|(_, call, status)| (call, status)).collect()
}

/// Checks that a node of this release asks to finish the upgrade first, whichever release leads.
async fn rejects_new_requests(client: &Client, node: u64, calls: &[(Call, u16)]) {
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    for (call, _) in calls {
        loop {
            let answer = client.ask(node, call).await;
            // A leader may be missing for a moment.
            assert!(answer.status >= 503 && Instant::now() < deadline, "{}", answer.text());
            if answer.code() == "UPGRADING" {
                break;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }
}

/// Runs `agora cluster upgrade` with all nodes. Returns whether it succeeded, and its output.
fn upgrade(cluster: &Cluster, options: &[&str]) -> (bool, String) {
    let endpoints: Vec<String> = cluster.endpoints().into_iter().map(|(_, address)| address).collect();
    let output = environment::command(BINARY)
        .args(["cluster", "upgrade", "--endpoints", &endpoints.join(","), "--admin-key", ADMIN_KEY])
        .args(options)
        .output()
        .expect("agora runs");
    let printed = format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    (output.status.success(), printed)
}

/// A single test, because two clusters at once would delay each other.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_is_upgraded_from_earlier_releases_and_downgraded_under_load() {
    let (older, last) = RELEASES.split_at(RELEASES.len() - 1);
    let releases = match std::env::var("AGORA_UPGRADE").as_deref() {
        Ok("last") => last,
        Ok("older") => older,
        Ok(other) => panic!("AGORA_UPGRADE is {other:?}: give `last` or `older`"),
        Err(_) => return println!("skipped: set AGORA_UPGRADE to `last` or `older`"),
    };
    let _turn = Turn::alone();
    for release in releases {
        let binary = release.binary().unwrap_or_else(|error| panic!("{error}"));
        upgrade_and_downgrade(*release, &binary).await;
        restore_its_backup(&binary).await;
    }
}

/// Restores a backup that an earlier release has written onto an empty disk, and sells.
async fn restore_its_backup(release: &Path) {
    let cluster = Cluster::prepare(BINARY, 1, Overrides::none());
    cluster.start_node_with(1, release);
    cluster.wait_ready().await;
    let client = cluster.client();
    let (sku, account) = (stocked_sku(&client, "KEPT", PRICE, 9).await.id, create_account(&client, "customer").await);
    let ordering = order(&account, &[(&sku, 2)]);
    let order_no = text(&client.must(0, &ordering, 201).await, "order_no");
    let name = text(&client.must(0, &Call::post("/cluster/snapshots", json!({})), 201).await, "name");
    cluster.kill(1);
    let file = cluster.root().join(&name);
    fs::rename(cluster.data_dir(1).join("snapshots").join(name), &file).expect("the backup");
    fs::remove_dir_all(cluster.data_dir(1)).expect("a lost disk");
    agora_json(&cluster, 1, &["backup", "restore", path_text(&file)]);
    cluster.start_node(1);
    cluster.wait_ready().await;
    repeat(&client, &[(ordering, order_no)]).await;
    place(&client, 0, &account, &[(&sku, 1)]).await;
    assert_eq!(stock(&client, 1, &sku, "linearizable").await.reserved, 3);
    agora_json(&cluster, 1, &["audit", "verify"]);
}

async fn upgrade_and_downgrade(release: Release, last: &Path) {
    let this = Path::new(BINARY);
    let Release { version, level, advice, .. } = release;
    let cluster = Cluster::prepare(BINARY, 3, Overrides::none());
    for node in 1..=3 {
        cluster.start_node_with(node, last);
    }
    cluster.wait_ready().await;
    let client = cluster.client();
    let sku = stocked_sku(&client, "UPGRADED", PRICE, UNITS).await.id;
    let account = create_account(&client, "customer").await;
    fund(&client, &account, FUNDS).await;
    let other = create_account(&client, "other customer").await;
    fund(&client, &other, FUNDS).await;
    let new = new_requests(&client, level, &other).await;
    let mut orders = Vec::new();

    // Upgrade, return to the last release, and upgrade again. Each stage repeats requests of the
    // previous one.
    for (stage, binary) in [this, last, this].into_iter().enumerate() {
        let customers = Customers::enter(&client, &account, &sku, 4);
        customers.served(REPEATED).await;
        if stage == 0 {
            let follower = cluster.follower().await;
            replace(&cluster, &client, follower, binary).await;
            rejects_new_requests(&client, follower, &new).await;
            let (finished, printed) = upgrade(&cluster, &["--finish"]);
            let reason = format!("runs release {version}, which supports feature level {level}");
            assert!(!finished && printed.contains(&reason), "{printed}");
        }
        replace_all(&cluster, &client, binary, &customers).await;
        repeat(&client, &orders).await;
        orders.extend(customers.leave().await);
    }

    rejects_new_requests(&client, cluster.wait_ready().await, &new).await;
    let (_, printed) = upgrade(&cluster, &[]);
    assert!(
        printed.contains(&format!("feature level {level} is in force")) && printed.contains("every member is ready"),
        "{printed}"
    );
    let customers = Customers::enter(&client, &account, &sku, 4);
    for _ in 0..2 {
        let (finished, printed) = upgrade(&cluster, &["--finish"]);
        assert!(finished && printed.contains("there is no unfinished upgrade"), "{printed}");
    }
    for (call, status) in &new {
        client.must(0, call, *status).await;
    }
    customers.served(20).await;

    // The last release stops by itself and says why. This release continues with its directory.
    let node = cluster.follower().await;
    cluster.terminate(node);
    let before = cluster.log(node).len();
    cluster.start_node_with(node, last);
    let left = cluster.wait_exit(node, SETTLE_TIMEOUT);
    let printed = cluster.log(node)[before..].to_owned();
    assert!(left.is_some_and(|left| left.code() == Some(1)), "it exited with {left:?}: {printed}");
    let refuses_segments = printed.contains("has format 2, this release reads up to 1");
    assert!(printed.contains(advice) || refuses_segments, "{printed}");
    cluster.start_node(node);
    cluster.wait_ready().await;
    repeat(&client, &orders).await;
    orders.extend(customers.leave().await);

    let until = applied(&cluster, &client).await;
    wait_equal_digests(&cluster, &client, until).await;
    let results: BTreeSet<&String> = orders.iter().map(|(_, order_no)| order_no).collect();
    assert_eq!(results.len(), orders.len(), "an order number was given twice");
    let kept: Vec<Value> = orders_of(&client, node, &account).await;
    let kept: BTreeSet<String> = kept.iter().map(|order| text(order, "order_no")).collect();
    assert_eq!(kept.iter().collect::<BTreeSet<_>>(), results, "orders were lost or doubled");
    let sold = orders.len() as u64;
    assert_eq!(stock(&client, node, &sku, "linearizable").await.reserved, sold);
    equal_feeds(&cluster, &client, until).await;
    let books = Books::of_feed(&feed(&client, node, 0, until).await);
    let purse = books.purses[&(account, "CNY".to_owned())];
    assert_eq!((purse.balance, purse.held), (i128::from(FUNDS) - i128::from(PRICE) * i128::from(sold), 0));
}
