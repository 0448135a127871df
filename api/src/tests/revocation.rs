//! Promise: a deleted key or an ended session stops at once, on every node.

use std::time::Duration;

use agora_actors::{WriteError, WriteRequest};
use agora_api_base::access::identity::identify;
use agora_domain::{AccountKind, Command, KeyRef, people::Requester};
use tokio::time::{Instant, sleep};

use super::{
    media::two_nodes,
    sign_in::{cookie, with, with_cookie},
    *,
};

fn new_key(permissions: &[&str]) -> Ask {
    post("/api/v2/api-keys", json!({"name": "till", "permissions": permissions}))
}

fn deletion(key: &Value) -> Ask {
    ask(Method::DELETE, &format!("/api/v2/api-keys/{}", text(&key["id"]))).header("if-match", "*")
}

/// Returns the leader and the follower of a new cluster.
pub async fn leader_and_follower(dir: &std::path::Path) -> (Bench, Bench) {
    by_role(two_nodes(dir).await).await
}

/// Waits for the election, and returns the leader first.
pub async fn by_role([first, second]: [Bench; 2]) -> (Bench, Bench) {
    let begun = Instant::now();
    let account = post("/api/v2/accounts", json!({"name": "Ada", "kind": "customer"})).key("first");
    while second.write_through(account.clone()).await.status != 201 {
        assert!(begun.elapsed() < Duration::from_secs(60), "the cluster has no leader");
        sleep(Duration::from_millis(100)).await;
    }
    if second.state.leader() == Some(1) { (first, second) } else { (second, first) }
}

impl Bench {
    /// Returns the sender of a request that this node admits now.
    async fn admitted(&self, token: &str) -> Requester {
        let headers = HeaderMap::from_iter([(http::header::AUTHORIZATION, format!("Bearer {token}").parse().unwrap())]);
        let caller = identify(&self.state, &headers).await.unwrap();
        Requester { credential: caller.credential, ..Requester::of(caller.principal.actor()) }
    }

    /// Submits a write that was admitted earlier, as a node does whose rows lag behind.
    async fn submit_as(&self, requester: Requester) -> Result<(), WriteError> {
        let command = Command::CreateAccount { name: "Late".into(), kind: AccountKind::Customer };
        let key = KeyRef { hash: self.state.new_trace(), fingerprint: 1 };
        let request = WriteRequest { key, trace: 1, command, requester };
        self.state.shop.submit(request, Instant::now() + Duration::from_secs(30)).await.map(drop)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_leader_rejects_a_write_that_was_admitted_before_the_revocation() {
    let bench = Bench::start().await;
    let check = async |token: &str, revocation: Ask| {
        let requester = bench.admitted(token).await;
        assert_eq!(bench.submit_as(requester).await, Ok(()));
        bench.write(revocation.clone()).await.expect(200);
        assert_eq!(bench.submit_as(requester).await, Err(WriteError::Revoked), "{revocation:?}");
    };
    let key = bench.write(new_key(&["customers:write"])).await.expect(201);
    check(&text(&key["secret"]), deletion(&key)).await;

    let (id, password) = bench.staff("ada@example.com", "MANAGER").await;
    let (token, got) = bench.sign_in("ada@example.com", &password).await;
    check(&token, with_cookie("/api/v2/auth/logout", &cookie(&got))).await;
    let (token, _) = bench.sign_in("ada@example.com", &password).await;
    check(&token, patch(&format!("/api/v2/staff/{id}"), 1, json!({"role": "SUPPORT"}))).await;
    check(&token, patch(&format!("/api/v2/staff/{id}"), 2, json!({"status": "DISABLED"}))).await;

    let customer = json!({"email": "bo@example.com", "password": "a long password", "name": "Bo"});
    let customer = bench.send(post("/api/v2/auth/register", customer).without("authorization")).await.expect(201);
    let token = text(&customer["access_token"]);
    let reset = format!("/api/v2/customers/{}/reset-password", bench.admitted(&token).await.actor);
    check(&token, post(&reset, json!({}))).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deleted_key_neither_writes_nor_reads_through_a_follower() {
    let home = tempfile::tempdir().unwrap();
    let (leader, follower) = leader_and_follower(home.path()).await;
    let accounts = get("/api/v2/accounts").header("consistency", "linearizable");
    let account = text(&leader.write_through(accounts).await.expect(200)["data"][0]["id"]);
    let credit = post(&format!("/api/v2/wallets/{account}/adjust"), json!({"amount": money(100), "reason": "gift"}));
    for round in 0..20 {
        let new = new_key(&["wallets:write", "customers:read"]).key(&round.to_string());
        let key = leader.write_through(new).await.expect(201);
        let secret = text(&key["secret"]);
        let written = follower.write_through(with(credit.clone(), &secret).key("before")).await;
        written.expect(200);
        // The leader has received the actor with the write.
        let after = written.header("x-log-index").unwrap().parse::<u64>().unwrap() - 1;
        let feed = get(&format!("/api/v2/changes?after={after}")).header("consistency", "linearizable");
        let feed = leader.write_through(feed).await.expect(200);
        assert_eq!(feed["data"][0]["actor"], key["id"]);

        let requester = follower.admitted(&secret).await;
        leader.write_through(deletion(&key).key(&round.to_string())).await.expect(200);
        let (write, list) = tokio::join!(
            follower.write_through(with(credit.clone(), &secret).key("after")),
            follower.write_through(with(get("/api/v2/accounts"), &secret)),
        );
        assert_eq!((write.status, list.status), (401, 401), "round {round}");
        assert_eq!(follower.submit_as(requester).await, Err(WriteError::Revoked));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_is_cut_off_stops_accepting_keys_except_for_its_status_once_the_shop_is_set_up() {
    for (is_set_up, status) in [(false, 200), (true, 503)] {
        let home = tempfile::tempdir().unwrap();
        let (leader, follower) = leader_and_follower(home.path()).await;
        if is_set_up {
            let setup = json!({"country": "CN", "currency": "CNY", "time_zone": "Asia/Shanghai"});
            leader.write_through(post("/api/v2/setup", setup).key("setup")).await.expect(200);
        }
        let key = leader.write_through(new_key(&["customers:read", "cluster:read"]).key("key")).await.expect(201);
        let (secret, local) = (text(&key["secret"]), get("/api/v2/accounts").header("consistency", "local"));
        follower.write_through(with(local.clone(), &secret)).await.expect(200);
        leader.state.shop.cluster().kill().await;
        sleep(Duration::from_millis(1_100)).await;
        follower.write_through(with(local.clone(), &secret)).await.expect(status);
        follower.write_through(with(get("/api/v2/cluster/status"), &secret)).await.expect(200);
        // The keys of the configuration cannot be revoked.
        follower.write_through(local).await.expect(200);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_long_poll_ends_when_its_key_is_deleted() {
    let bench = Bench::start().await;
    let key = bench.write(new_key(&["changes:read", "stock:read"])).await.expect(201);
    let poll = get("/api/v2/changes?types=inventory.stock.received&wait=30s");
    let begun = Instant::now();
    let (polled, _) = tokio::join!(bench.send(with(poll, &text(&key["secret"]))), async {
        sleep(Duration::from_millis(300)).await;
        bench.write(deletion(&key)).await.expect(200)
    });
    polled.problem(401, "UNAUTHENTICATED");
    assert!(begun.elapsed() < Duration::from_secs(20), "ended after {:?}", begun.elapsed());
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_ends_with_an_error_when_its_key_is_deleted() {
    let bench = Bench::start().await;
    // More than the parts that may wait for a client.
    for number in 0..80 {
        let variants = json!([{"code": format!("T-{number}"), "price": money(100), "options": []}]);
        let product =
            json!({"title": format!("Tea {number}"), "description": "茶".repeat(5_000), "variants": variants});
        bench.write(post("/api/v2/products", product)).await.expect(201);
    }
    let key = bench.write(new_key(&["catalog:read"])).await.expect(201);
    let request = Request::get("/api/v2/exports/products")
        .header("authorization", format!("Bearer {}", text(&key["secret"])))
        .header("host", "shop.example");
    let response = bench.router.clone().oneshot(request.body(Body::empty()).unwrap()).await.unwrap();
    assert_eq!(response.status(), 200);
    bench.write(deletion(&key)).await.expect(200);
    let error = response.into_body().collect().await.map(drop).unwrap_err();
    assert!(error.to_string().contains("the key was deleted"), "{error}");
}
