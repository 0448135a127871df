//! Promise: members can change while orders are placed. A fourth node joins from a snapshot and is
//! promoted, an old one is removed, and leadership is transferred, while failed writes can always
//! be repeated. Changes that would lose the quorum are refused, ids are never reused, and a node
//! that lost its disk is not admitted under its old id. Nodes can move to other addresses, one by
//! one or all at once, and the command line finds a node that responds.

use std::{
    process::Output,
    time::{Duration, Instant},
};

use agora_cluster_tests::{
    check::{equal_feeds, wait_equal_digests},
    client::{Answer, Call, Client, Reply, Verdict},
    cluster::{Cluster, SETTLE_TIMEOUT},
    config::{ADMIN_KEY, Overrides, remove_peer_marks},
    environment,
    load::{Crowd, rush},
    ports,
    settings::scaled,
    shop::{create_account, order, order_body, stock, stocked_sku},
    turn::Turn,
};
use serde_json::{Value, json};

use crate::BINARY;

const UNITS: u64 = 1_000_000;

/// A log so short that a new node needs a snapshot.
fn short_log() -> Overrides {
    Overrides::none().set("raft", "snapshot_log_bytes", 64 << 10).set("raft", "log_bytes_max", 1 << 20)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_change_while_orders_run() {
    let cluster = Cluster::start(BINARY, 3, short_log()).await;
    let client = cluster.client();
    let sku = stocked_sku(&client, "MEMBERS", 100, UNITS).await.id;
    let account = create_account(&client, "buyer").await;
    // More than the log may keep, so that the new node needs a snapshot.
    let before = rush(&client, &order_body(&account, &[(&sku, 1)]), scaled(6_000, 60_000), 64).await;
    assert_eq!(before.refused().count(), 0);

    let crowd = Crowd::enter(&client, &account, &sku, 8, Duration::from_millis(5));
    crowd.wait_accepted(50, Duration::from_secs(60)).await;
    // A log is purged only after its rows are synced, which can take a while.
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    for node in 1..=3 {
        while cluster.metric(&client, node, "agora_raft_purged_index").await < 1.0 {
            assert!(Instant::now() < deadline, "the log of node {node} is not purged");
            crowd.wait_accepted(50, Duration::from_secs(60)).await;
        }
    }

    cluster.prepare_joiner(4);
    cluster.start_node(4);
    // Clients use the new node at once. Until it can accept orders, its responses must send them to
    // other nodes.
    client.set_endpoints(cluster.endpoints());
    let new_node = json!({"id": 4, "peer_addr": cluster.peer(4), "http_addr": cluster.http(4)});
    administer(&client, 1, &Call::post("/cluster/members", new_node.clone())).await.expect_success();
    // This request can be repeated safely.
    administer(&client, 2, &Call::post("/cluster/members", new_node)).await.expect_success();
    let status = cluster.status_of(&client, cluster.wait_leader().await).await.expect("a status");
    let there = status["applied_index"].as_u64().expect("an applied index");
    let caught_up = |member: &Value| member["applied_index"].as_u64().is_some_and(|applied| applied >= there);
    let learner = wait_member(&cluster, &client, 4, caught_up).await;
    assert_eq!(learner["role"].as_str().map(str::to_lowercase).as_deref(), Some("learner"), "{learner}");
    let installed = cluster.metric(&client, 4, "agora_snapshots_installed").await;
    assert!(installed >= 1.0, "the new node caught up without a snapshot");
    crowd.wait_accepted(50, Duration::from_secs(60)).await;

    administer(&client, 3, &Call::post("/cluster/members/4/promote", json!({}))).await.expect_success();
    administer(&client, 1, &Call::post("/cluster/members/4/promote", json!({}))).await.expect_success();
    wait_member(&cluster, &client, 4, is_voter).await;
    crowd.wait_accepted(50, Duration::from_secs(60)).await;

    let leader = cluster.wait_ready().await;
    let old = (1..=3).find(|id| *id != leader).expect("a follower");
    administer(&client, 4, &Call::delete(&format!("/cluster/members/{old}"))).await.expect_success();
    wait_removed(&cluster, &client, old).await;
    crowd.wait_accepted(50, Duration::from_secs(60)).await;

    transfer(&cluster, &client, 4).await;
    crowd.wait_accepted(50, Duration::from_secs(60)).await;
    // The old leader is removed as well, so the cluster consists of the new node and one founder.
    administer(&client, 4, &Call::delete(&format!("/cluster/members/{leader}"))).await.expect_success();
    wait_removed(&cluster, &client, leader).await;
    for removed in [old, leader] {
        retire(&cluster, removed);
    }
    client.set_endpoints(cluster.endpoints().into_iter().filter(|(id, _)| ![old, leader].contains(id)).collect());
    crowd.wait_accepted(50, Duration::from_secs(60)).await;
    let results = crowd.leave().await;

    println!("attempts: {:?}", results.attempts_by_label());
    results.assert_settled();
    // A definite refusal, or a 5xx that allows no retry, would count as refused.
    assert_eq!(results.refused().count(), 0, "a write failed permanently: {:?}", results.refused().next());
    let sold = (before.numbers().len() + results.numbers().len()) as u64;
    let mut until = 0;
    for node in cluster.running() {
        let left = stock(&client, node, &sku, "linearizable").await;
        assert_eq!((left.on_hand, left.reserved), (UNITS, sold), "on node {node}");
        let status = cluster.status_of(&client, node).await.expect("a status");
        until = until.max(status["applied_index"].as_u64().expect("an applied index"));
    }
    equal_feeds(&cluster, &client, until).await;
    wait_equal_digests(&cluster, &client, until).await;

    // An id can be used only once.
    let again = json!({"id": old, "peer_addr": cluster.peer(old), "http_addr": cluster.http(old)});
    administer(&client, 4, &Call::post("/cluster/members", again)).await.answer.expect_problem(409, "NODE_ID_REUSED");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_change_that_would_lose_the_quorum_is_refused() {
    let _turn = Turn::idle();
    let cluster = Cluster::start(BINARY, 3, Overrides::none()).await;
    let client = cluster.client();
    let leader = cluster.wait_ready().await;
    let dead = (1..=3).find(|id| *id != leader).expect("a follower");
    let other = (1..=3).find(|id| *id != leader && *id != dead).expect("another follower");
    cluster.kill(dead);
    client.set_endpoints(cluster.endpoints().into_iter().filter(|(id, _)| *id != dead).collect());
    // Two of three voters are alive. Without the live follower it would be one of two.
    let refused = administer(&client, leader, &Call::delete(&format!("/cluster/members/{other}"))).await;
    refused.answer.expect_problem(409, "WOULD_LOSE_QUORUM");
    let status = cluster.status_of(&client, leader).await.expect("a status");
    assert_eq!(voters(&status).len(), 3, "the refused removal had an effect: {status}");

    // The dead node can be removed: then two of two voters are alive.
    administer(&client, other, &Call::delete(&format!("/cluster/members/{dead}"))).await.expect_success();
    wait_removed(&cluster, &client, dead).await;
    let sku = stocked_sku(&client, "AFTER", 100, 5).await.id;
    assert_eq!(stock(&client, other, &sku, "linearizable").await.available, 5);
    // An unknown node can be neither removed nor promoted.
    let unknown = administer(&client, leader, &Call::delete("/cluster/members/77")).await.answer;
    unknown.expect_problem(404, "NOT_FOUND");
    let stranger = administer(&client, leader, &Call::post("/cluster/members/77/promote", json!({}))).await.answer;
    stranger.expect_problem(404, "NOT_FOUND");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leadership_is_transferred_on_request() {
    let cluster = Cluster::start(BINARY, 3, Overrides::none()).await;
    let client = cluster.client();
    let sku = stocked_sku(&client, "MOVES", 100, UNITS).await.id;
    let account = create_account(&client, "buyer").await;
    let crowd = Crowd::enter(&client, &account, &sku, 6, Duration::from_millis(5));
    for target in [1, 2, 3, 3, 1] {
        crowd.wait_accepted(20, Duration::from_secs(60)).await;
        let sent_at = Instant::now();
        transfer(&cluster, &client, target).await;
        crowd.wait_accepted(20, Duration::from_secs(60)).await;
        println!("leadership was transferred to {target} and 20 orders accepted in {:?}", sent_at.elapsed());
    }
    let results = crowd.leave().await;
    println!("attempts: {:?}", results.attempts_by_label());
    results.assert_settled();
    assert_eq!(results.refused().count(), 0);
    assert_eq!(stock(&client, 2, &sku, "linearizable").await.reserved, results.numbers().len() as u64);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_wiped_node_is_not_admitted_under_its_old_id() {
    let _turn = Turn::idle();
    let cluster = Cluster::start(BINARY, 3, Overrides::none()).await;
    let client = cluster.client();
    let sku = stocked_sku(&client, "WIPED", 100, 100).await.id;
    let account = create_account(&client, "buyer").await;
    let leader = cluster.wait_ready().await;
    let wiped = (1..=3).find(|id| *id != leader).expect("a follower");
    let witness = (1..=3).find(|id| *id != leader && *id != wiped).expect("another follower");
    cluster.kill(wiped);
    std::fs::remove_dir_all(cluster.data_dir(wiped)).expect("the wiped data directory");
    remove_peer_marks(&cluster.config_path(wiped)).expect("a new host");
    cluster.start_node(wiped);
    // The node may exit with a message, or stay running and be rejected, but it must not count.
    let left = cluster.wait_exit(wiped, Duration::from_secs(8));
    if let Some(status) = left {
        assert!(!status.success(), "a node that cannot work exited successfully");
    } else {
        let ready = client.send(wiped, &Call::get("/readyz").timeout(Duration::from_secs(3))).await;
        assert!(!matches!(&ready, Reply::Answer(answer) if answer.status == 200), "a node without its data is ready");
    }
    let printed = cluster.log(wiped).to_lowercase();
    assert!(
        ["id", "refuse"].iter().all(|word| printed.contains(word)),
        "the wiped node does not log why it was refused:\n{}",
        cluster.log_tail(wiped)
    );
    // The two other nodes continue.
    client.set_endpoints(cluster.endpoints().into_iter().filter(|(id, _)| *id != wiped).collect());
    let placed = client.settle(0, &order(&account, &[(&sku, 1)]), SETTLE_TIMEOUT).await;
    placed.answer().expect(201);
    // If one of them dies, the wiped node must not form a majority with the other.
    cluster.kill(witness);
    let until = Instant::now() + Duration::from_secs(6);
    while Instant::now() < until {
        let reply = client.send(leader, &order(&account, &[(&sku, 1)]).timeout(Duration::from_secs(3))).await;
        assert_ne!(reply.verdict(), Verdict::Applied, "a node without its data voted or stored an entry");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    cluster.start_node(witness);
    let placed = client.settle(0, &order(&account, &[(&sku, 1)]), SETTLE_TIMEOUT).await;
    placed.answer().expect(201);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_wiped_nodes_do_not_overwrite_the_third() {
    let _turn = Turn::idle();
    let cluster = Cluster::start(BINARY, 3, Overrides::none()).await;
    let client = cluster.client();
    let sku = stocked_sku(&client, "THIRD", 100, 100).await.id;
    let account = create_account(&client, "buyer").await;
    client.must(0, &order(&account, &[(&sku, 1)]), 201).await;
    let keeper = cluster.wait_ready().await;
    let wiped: Vec<u64> = (1..=3).filter(|id| *id != keeper).collect();
    cluster.kill_all(&[1, 2, 3]);
    for id in &wiped {
        std::fs::remove_dir_all(cluster.data_dir(*id)).expect("the wiped data directory");
        remove_peer_marks(&cluster.config_path(*id)).expect("a new host");
        cluster.start_node(*id);
    }
    // The two wiped nodes are a majority without data, and may act among themselves. But the third
    // one must not lose its data, whatever they send to it.
    tokio::time::sleep(Duration::from_secs(4)).await;
    cluster.start_node(keeper);
    let until = Instant::now() + Duration::from_secs(8);
    while Instant::now() < until {
        let local = Call::get(&format!("/skus/{sku}/stock")).consistency("local").timeout(Duration::from_secs(2));
        if let Reply::Answer(answer) = client.send(keeper, &local).await {
            assert_ne!(answer.status, 404, "the survivor lost its data: {}", answer.text());
            if answer.status == 200 {
                assert_eq!(answer.json()["reserved"], 1, "the survivor lost its data");
            }
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    let left = cluster.wait_exit(keeper, Duration::from_millis(10));
    assert!(left.is_none_or(|status| !status.success()), "the survivor exited successfully");
    let printed = (1..=3).map(|id| cluster.log(id)).collect::<String>().to_lowercase();
    assert!(printed.contains("refused"), "no node logs the problem\n{}", cluster.log_tail(keeper));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_move_while_orders_run() {
    let cluster = Cluster::start(BINARY, 3, Overrides::none()).await;
    let client = cluster.client();
    let sku = stocked_sku(&client, "MOVERS", 100, UNITS).await.id;
    let account = create_account(&client, "buyer").await;
    let crowd = Crowd::enter(&client, &account, &sku, 6, Duration::from_millis(5));
    let mut places: Vec<String> = (1..=3).map(|id| cluster.peer(id)).collect();

    // One after the other, with the leader last. Only the configuration of the moving node is
    // changed.
    for id in 1..=3 {
        crowd.wait_accepted(20, Duration::from_secs(60)).await;
        assert!(cluster.terminate(id).success());
        let place = format!("127.0.0.1:{}", ports::free());
        move_in_file(&cluster, id, &places[id as usize - 1], &place);
        places[id as usize - 1] = place;
        cluster.start_node(id);
        cluster.wait_ready().await;
    }
    crowd.wait_accepted(20, Duration::from_secs(60)).await;
    wait_places(&client, &places).await;

    // All at once. The other nodes' files still have the original addresses, which are wrong, like
    // the replicated ones.
    cluster.kill_all(&[1, 2, 3]);
    let next: Vec<String> = (1..=3).map(|_| format!("127.0.0.1:{}", ports::free())).collect();
    for id in 1..=3 {
        for (at, place) in next.iter().enumerate() {
            move_in_file(&cluster, id, &places[at], place);
            move_in_file(&cluster, id, &cluster.peer(at as u64 + 1), place);
        }
        cluster.start_node(id);
    }
    cluster.wait_ready().await;
    crowd.wait_accepted(50, Duration::from_secs(60)).await;
    wait_places(&client, &next).await;

    let results = crowd.leave().await;
    results.assert_settled();
    assert_eq!(results.refused().count(), 0, "a write failed permanently: {:?}", results.refused().next());
    let mut until = 0;
    for node in 1..=3 {
        assert_eq!(stock(&client, node, &sku, "linearizable").await.reserved, results.numbers().len() as u64);
        let status = cluster.status_of(&client, node).await.expect("a status");
        until = until.max(status["applied_index"].as_u64().expect("an applied index"));
    }
    wait_equal_digests(&cluster, &client, until).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_finds_a_node_that_responds() {
    let _turn = Turn::idle();
    let cluster = Cluster::start(BINARY, 3, Overrides::none()).await;
    let client = cluster.client();
    let leader = cluster.wait_ready().await;
    let hung = (1..=3).find(|id| *id != leader).expect("a follower");
    let other = (1..=3).find(|id| *id != leader && *id != hung).expect("another follower");
    cluster.pause(hung);
    let nodes = [hung, other, leader];
    let (to, hung_id) = (other.to_string(), hung.to_string());
    for words in [vec!["status"], vec!["members"], vec!["transfer", "--to", &to], vec!["remove", &hung_id]] {
        let sent_at = Instant::now();
        let output = agora(&cluster, &nodes, &words);
        println!("{words:?} took {:?}", sent_at.elapsed());
        assert!(output.status.success(), "{words:?}: {}", String::from_utf8_lossy(&output.stderr));
    }
    wait_removed_on(&cluster, &client, other, hung).await;
    cluster.resume(hung);

    // Refused connections are detected at once.
    cluster.kill_all(&[1, 2, 3]);
    let sent_at = Instant::now();
    let output = agora(&cluster, &nodes, &["status"]);
    let printed = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(!output.status.success() && printed.contains("Connection refused"), "{printed}");
    assert!(
        sent_at.elapsed() < Duration::from_secs(5),
        "a refused connection was reported after {:?}",
        sent_at.elapsed()
    );
}

/// Runs `agora cluster …` with these nodes in this order.
fn agora(cluster: &Cluster, nodes: &[u64], words: &[&str]) -> Output {
    let endpoints: Vec<String> = nodes.iter().map(|id| cluster.http(*id)).collect();
    let access = ["--endpoints", &endpoints.join(","), "--admin-key", ADMIN_KEY];
    environment::command(BINARY).arg("cluster").args(words).args(access).output().expect("agora")
}

/// Replaces an address in the configuration of a node.
fn move_in_file(cluster: &Cluster, id: u64, from: &str, to: &str) {
    let path = cluster.config_path(id);
    let text = std::fs::read_to_string(&path).expect("a node's configuration");
    std::fs::write(path, text.replace(&format!("\"{from}\""), &format!("\"{to}\""))).expect("a node's configuration");
}

/// Waits until every node has these peer addresses of all members.
async fn wait_places(client: &Client, places: &[String]) {
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    for node in 1..=3 {
        loop {
            let answer = client.ask(node, &Call::get("/cluster/members")).await.json();
            let seen: Vec<&str> =
                answer["members"].as_array().into_iter().flatten().filter_map(|it| it["peer"].as_str()).collect();
            if seen == places {
                break;
            }
            assert!(Instant::now() < deadline, "node {node} sees the members at {seen:?}, not at {places:?}");
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }
}

/// Waits until a node no longer lists a member.
async fn wait_removed_on(cluster: &Cluster, client: &Client, node: u64, id: u64) {
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    loop {
        let status = cluster.status_of(client, node).await.unwrap_or_default();
        let ids: Vec<u64> =
            status["members"].as_array().into_iter().flatten().filter_map(|it| it["id"].as_u64()).collect();
        if !ids.is_empty() && !ids.contains(&id) {
            return;
        }
        assert!(Instant::now() < deadline, "member {id} is still listed: {status}");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// The response to an administrative request, with the request.
struct AdminResult {
    answer: Answer,
    call: String,
}

impl AdminResult {
    #[track_caller]
    fn expect_success(&self) {
        let AdminResult { answer, call } = self;
        assert!((200..300).contains(&answer.status), "{call}: {} {}", answer.status, answer.text());
    }
}

/// Repeats an administrative request until its outcome is definite, which is safe.
async fn administer(client: &Client, node: u64, call: &Call) -> AdminResult {
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    loop {
        let reply = client.send(node, &call.clone().timeout(Duration::from_secs(40))).await;
        match reply {
            Reply::Answer(answer) if answer.status < 500 && answer.code() != "CONFIG_CHANGE_IN_PROGRESS" => {
                return AdminResult { answer, call: format!("{call:?}") };
            }
            other => assert!(Instant::now() < deadline, "no definite answer to {call:?}: {other:?}"),
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

fn voters(status: &Value) -> Vec<u64> {
    members(status).iter().filter(|member| is_voter(member)).filter_map(|member| member["id"].as_u64()).collect()
}

fn members(status: &Value) -> Vec<Value> {
    status["members"].as_array().unwrap_or_else(|| panic!("no members in {status}")).clone()
}

fn is_voter(member: &Value) -> bool {
    let role = member["role"].as_str().unwrap_or_default().to_lowercase();
    ["voter", "leader", "follower", "candidate"].contains(&role.as_str())
}

/// Waits until the member in the leader's status meets a condition, and returns it.
async fn wait_member(cluster: &Cluster, client: &Client, id: u64, wanted: impl Fn(&Value) -> bool) -> Value {
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    loop {
        let mut seen = Value::Null;
        for node in cluster.running() {
            if let Some(status) = cluster.status_of(client, node).await
                && status["leader"].as_u64() == Some(node)
            {
                seen = status;
            }
        }
        let member = seen["members"].as_array().into_iter().flatten().find(|member| member["id"] == json!(id));
        if let Some(member) = member.filter(|member| wanted(member)) {
            return member.clone();
        }
        assert!(Instant::now() < deadline, "member {id} has not reached the expected state: {seen}");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

/// Waits until none of the remaining nodes lists the member.
async fn wait_removed(cluster: &Cluster, client: &Client, id: u64) {
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    loop {
        let mut listed = Vec::new();
        for node in cluster.running().into_iter().filter(|node| *node != id) {
            let Some(status) = cluster.status_of(client, node).await else { continue };
            if status["leader"].as_u64() == Some(node) {
                listed.push(members(&status).iter().any(|member| member["id"] == json!(id)));
            }
        }
        if !listed.is_empty() && listed.iter().all(|still| !still) {
            return;
        }
        assert!(Instant::now() < deadline, "member {id} is still listed");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

/// Transfers leadership and waits for it. A transfer is refused while the target lags, and is then
/// repeated.
async fn transfer(cluster: &Cluster, client: &Client, to: u64) {
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    while cluster.leader_seen_by(client, to).await != Some(to) {
        let call = Call::post("/cluster/leader/transfer", json!({"to": to})).timeout(Duration::from_secs(20));
        // The first running node may be a removed one, which no longer reaches the others.
        let answer = client.send(to, &call).await;
        assert!(Instant::now() < deadline, "leadership was not transferred to {to}: {answer:?}");
        tokio::time::sleep(Duration::from_millis(300)).await;
    }
}

/// Stops a removed node, if it has not exited by itself.
fn retire(cluster: &Cluster, id: u64) {
    if cluster.wait_exit(id, Duration::from_millis(10)).is_none() {
        cluster.kill(id);
    }
}
