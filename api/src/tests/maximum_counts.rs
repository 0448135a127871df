//! The maximum count of a kind holds for simultaneous requests.

use futures_util::future::join_all;

use super::*;

/// Lets twelve requests compete for the last place. The bench refuses private addresses, so nothing
/// connects to those in the bodies.
async fn check(path: &str, count_max: usize, body: Value) {
    let bench = Bench::start().await;
    let create = post(path, body);
    for _ in 1..count_max {
        bench.write(create.clone()).await.expect(201);
    }

    let competitor = |at: usize| bench.send(create.clone().key(&format!("competitor-for-a-place-{at}")));
    let responses = join_all((0..12).map(competitor)).await;
    let winner = responses.iter().position(|got| got.status == 201).expect("one request gets the place");
    for (_, loser) in responses.iter().enumerate().filter(|(at, _)| *at != winner) {
        assert_eq!(loser.problem(409, "LIMIT_EXCEEDED")["details"]["limit"], count_max);
    }

    let id = text(&responses[winner].json()["id"]);
    assert_eq!(competitor(winner).await.expect(201)["id"], id, "a retry gets its stored response");

    bench.write(ask(Method::DELETE, &format!("{path}/{id}")).header("if-match", "*")).await.expect(200);
    bench.write(create.clone()).await.expect(201);
}

#[tokio::test]
async fn one_request_gets_the_last_silence() {
    check("/api/v2/cluster/alert-silences", 100, json!({"rules": ["NodeLost"], "reason": "New disk"})).await;
}

#[tokio::test]
async fn one_request_gets_the_last_webhook() {
    check("/api/v2/webhooks", 50, json!({"url": "http://localhost:21699/hook", "types": ["order.*"]})).await;
}

#[tokio::test]
async fn one_request_gets_the_last_sink() {
    let sink = json!({"name": "NATS", "status": "PAUSED", "nats": {"servers": ["localhost:21699"]}});
    check("/api/v2/sinks", 20, sink).await;
}

#[tokio::test]
async fn one_request_gets_the_last_channel() {
    let channel = json!({"service": "SLACK", "name": "Chat", "settings": {"url": "https://localhost:21699/a"}});
    check("/api/v2/notification-channels", 50, channel).await;
}

#[tokio::test]
async fn one_request_gets_the_last_identity_provider() {
    let provider =
        json!({"name": "Office", "issuer": "https://localhost:21699", "client_id": "a", "client_secret": "0"});
    check("/api/v2/identity-providers", 10, provider).await;
}

/// The leader would store its refusal, and repeat it under the same key.
#[tokio::test]
async fn during_an_upgrade_the_receiving_node_counts() {
    const PATH: &str = "/api/v2/sinks";
    let bench = Bench::at_level(agora_domain::AUDIT_LEVEL).await;
    let sink = json!({"name": "NATS", "status": "PAUSED", "nats": {"servers": ["localhost:21699"]}});
    let create = |at: usize| bench.send(post(PATH, sink.clone()).key(&format!("request-for-a-place-{at}")));
    for at in 0..20 {
        create(at).await.expect(201);
    }
    create(20).await.problem(409, "LIMIT_EXCEEDED");

    let retried = text(&create(0).await.expect(201)["id"]);
    bench.write(ask(Method::DELETE, &format!("{PATH}/{retried}")).header("if-match", "*")).await.expect(200);
    create(20).await.expect(201);
}
