//! Promise: with two of three nodes dead, new writes get 503 `NO_QUORUM` with `applied:false`,
//! linearizable reads are refused, bounded reads are refused or marked as stale, and local reads
//! still succeed. When a majority returns, writes succeed again, and every write with an unknown
//! outcome has happened once or never. `agora cluster status` fails without a quorum, but addresses
//! can be corrected.

use std::{
    process::Output,
    time::{Duration, Instant},
};

use agora_cluster_tests::{
    client::{Attempt, Call, Client, Reply, Verdict, fresh_key},
    cluster::{Cluster, SETTLE_TIMEOUT},
    config::{ADMIN_KEY, Overrides},
    environment, ports,
    shop::{create_account, order_body, place, stock, stocked_sku, text},
    turn::Turn,
};

use crate::BINARY;

/// Time for which writes are sent after the kill.
const WATCHED: Duration = Duration::from_secs(8);
/// Maximum time until a busy machine detects the lost majority. The goal of 2 s is printed, not
/// asserted.
const NOTICE_BOUND: Duration = Duration::from_secs(6);
const UNITS: u64 = 10_000;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn writes_are_rejected_without_a_majority() {
    let _turn = Turn::idle();
    let cluster = Cluster::start(BINARY, 3, Overrides::none().set("http", "request_timeout_ms", 4_000)).await;
    let client = cluster.client();
    let sku = stocked_sku(&client, "QUORUM", 300, UNITS).await.id;
    let account = create_account(&client, "buyer").await;
    let first = place(&client, 0, &account, &[(&sku, 1)]).await;
    let mut keys = Vec::new();

    // In one round the leader survives, in the other a follower. They detect the loss in different
    // ways.
    for leader_survives in [true, false] {
        let leader = cluster.wait_ready().await;
        let follower = cluster.follower().await;
        let survivor = if leader_survives { leader } else { follower };
        let dead: Vec<u64> = cluster.running().into_iter().filter(|id| *id != survivor).collect();
        let before = stock(&client, survivor, &sku, "linearizable").await;

        let killed = Instant::now();
        cluster.kill_all(&dead);
        let attempts = refused_writes(&client, survivor, &account, &sku, killed).await;
        keys.extend(attempts);

        let order = format!("/orders/{}", text(&first, "order_no"));
        let local = client.ask(survivor, &Call::get(&order).consistency("local")).await;
        assert_eq!(local.expect(200)["order_no"], first["order_no"]);
        assert!(local.header("x-staleness-ms").is_some() || local.header("x-log-index").is_some());
        let seen = stock(&client, survivor, &sku, "local").await;
        assert!(seen.reserved >= before.reserved, "a local read lacks acknowledged orders");

        let exact = client.ask(survivor, &Call::get(&order).consistency("linearizable")).await;
        assert!(
            exact.status == 503 || exact.status == 504,
            "a linearizable read succeeded without a majority: {}",
            exact.text()
        );

        // After more than the bound, the rows must not be returned as fresh.
        tokio::time::sleep(Duration::from_millis(1_500).saturating_sub(killed.elapsed())).await;
        let call = Call::get(&order).consistency("bounded").header("max-staleness", "500ms");
        let bounded = client.ask(survivor, &call).await;
        match bounded.status {
            503 => assert_eq!(bounded.code(), "STALE_READ", "{}", bounded.text()),
            _ => {
                bounded.expect(200);
                let staleness_ms: u64 =
                    bounded.header("x-staleness-ms").and_then(|text| text.parse().ok()).unwrap_or(0);
                assert!(staleness_ms > 500, "a bounded read reported {staleness_ms} ms for older rows");
            }
        }

        cluster.start_node(dead[0]);
        cluster.wait_ready().await;
        place(&client, 0, &account, &[(&sku, 1)]).await;
        cluster.start_node(dead[1]);
        cluster.wait_ready().await;
    }

    let mut happened = 0;
    for (turn, (key, attempt)) in keys.iter().enumerate() {
        let call = Call::post_with_key("/orders", key, order_body(&account, &[(&sku, 1)]));
        let settled = client.settle(turn, &call, Duration::from_secs(60)).await;
        assert_eq!(settled.verdict, Verdict::Applied, "{key} can be placed now: {:?}", settled.attempts.last());
        if attempt.reply.verdict() == Verdict::Retry {
            assert!(!settled.answer().replayed(), "{key} was reported as not applied, but had been applied");
        }
        happened += 1;
    }
    // The first order, one in each recovery, and each key once.
    for node in cluster.running() {
        let left = stock(&client, node, &sku, "linearizable").await;
        assert_eq!((left.on_hand, left.reserved), (UNITS, 3 + happened), "on node {node}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_command_line_reports_a_lost_quorum_and_corrects_addresses_without_one() {
    let _turn = Turn::idle();
    let cluster = Cluster::start(BINARY, 3, Overrides::none()).await;
    let client = cluster.client();
    assert!(agora(&cluster, &["status"]).status.success());
    // Two nodes move, and no configuration file contains their new addresses, as for nodes that
    // joined later.
    cluster.kill_all(&[1, 2, 3]);
    let first = change_peer_port(&cluster, 1);
    let second = change_peer_port(&cluster, 2);
    cluster.start_node(1);
    cluster.start_node(2);
    for id in [1, 2] {
        cluster.wait_live(id).await;
    }
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    loop {
        let output = agora(&cluster, &["status"]);
        let table = String::from_utf8_lossy(&output.stdout).into_owned();
        if table.contains("NO QUORUM") {
            assert_eq!(output.status.code(), Some(1), "{table}");
            let printed = String::from_utf8_lossy(&output.stderr).into_owned();
            assert!(printed.contains("no quorum: 1 of 3 voters answer, 2 are needed"), "{printed}");
            break;
        }
        assert!(Instant::now() < deadline, "a lost quorum is not reported: {table}");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }

    for (id, place) in [("1", &first), ("2", &second)] {
        let output = agora(&cluster, &["address", id, "--peer", place]);
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        println!("{}", String::from_utf8_lossy(&output.stdout));
    }
    cluster.wait_ready().await;
    stocked_sku(&client, "MOVED", 100, 1).await;
    // The third node was not corrected. It gets the address from the membership.
    cluster.start_node(3);
    cluster.wait_ready().await;
    let output = agora(&cluster, &["members"]);
    let table = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(table.contains(&first) && table.contains(&second), "{table}");
    assert!(agora(&cluster, &["status"]).status.success());
}

/// Gives a node another peer port, which is only in its own `peer.listen`.
fn change_peer_port(cluster: &Cluster, id: u64) -> String {
    let (path, place) = (cluster.config_path(id), format!("127.0.0.1:{}", ports::free()));
    let mut table: toml::Table = std::fs::read_to_string(&path).expect("a configuration").parse().expect("TOML");
    table["peer"]["listen"] = place.clone().into();
    std::fs::write(path, toml::to_string(&table).expect("TOML")).expect("a configuration");
    place
}

/// Runs `agora cluster …` with all nodes.
fn agora(cluster: &Cluster, words: &[&str]) -> Output {
    let endpoints: Vec<String> = (1..=3).map(|id| cluster.http(id)).collect();
    let access = ["--endpoints", &endpoints.join(","), "--admin-key", ADMIN_KEY];
    environment::command(BINARY).arg("cluster").args(words).args(access).output().expect("agora")
}

/// Sends a write to the survivor every 100 ms without waiting for the responses. Returns all keys
/// with the results.
///
/// At some point every write must get `NO_QUORUM`. Earlier ones may still be in flight and end as
/// unknown.
async fn refused_writes(
    client: &Client,
    survivor: u64,
    account: &str,
    sku: &str,
    killed: Instant,
) -> Vec<(String, Attempt)> {
    let mut in_flight = Vec::new();
    while killed.elapsed() < WATCHED {
        let (client, body) = (client.clone(), order_body(account, &[(sku, 1)]));
        in_flight.push(tokio::spawn(async move {
            let key = fresh_key();
            let call = Call::post_with_key("/orders", &key, body);
            let invoked = Instant::now();
            let reply = client.send(survivor, &call).await;
            (key, Attempt { node: survivor, invoked, returned: Instant::now(), reply })
        }));
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    let mut tried = Vec::new();
    let (mut last_unknown, mut rejected) = (Duration::ZERO, 0);
    for write in in_flight {
        let (key, attempt) = write.await.expect("a write that does not panic");
        let sent_after = attempt.invoked - killed;
        match &attempt.reply {
            Reply::Answer(answer) if answer.status == 503 => {
                let body = answer.expect_problem(503, &answer.code());
                assert_eq!((&body["applied"], &body["retryable"]), (&false.into(), &true.into()), "{body}");
                if answer.code() == "NO_QUORUM" {
                    rejected += 1;
                } else {
                    // Before the loss is detected, a node may still wait for a leader.
                    last_unknown = sent_after;
                }
            }
            Reply::Answer(answer) => {
                assert_eq!(answer.status, 504, "{}", answer.text());
                last_unknown = sent_after;
            }
            other => panic!("node {survivor} is running, but did not respond: {other:?}"),
        }
        tried.push((key, attempt));
    }
    println!(
        "the last write with another result than NO_QUORUM was sent {last_unknown:?} after the kill; {} in total",
        tried.len()
    );
    assert!(last_unknown < NOTICE_BOUND, "not only NO_QUORUM after {NOTICE_BOUND:?}");
    assert!(rejected >= 10, "only {rejected} writes got NO_QUORUM");
    tried
}
