//! The maximum count of a kind holds for simultaneous requests.

use std::time::Duration;

use agora_api_base::{
    documents::{json_text, own_writes::write_once},
    kinds::Import,
};
use agora_domain::{
    document::{DocumentBody, DocumentOperation, DocumentRequest, ListKey},
    people::Session,
};
use futures_util::future::join_all;
use tokio::time::Instant;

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

fn stored<T: DocumentBody>(bench: &Bench) -> Vec<T> {
    let page = bench.state.shop.read_local().unwrap().documents::<T>(ListKey::ALL, None, 200).unwrap();
    page.items.iter().map(|document| document.read().unwrap()).collect()
}

/// Submits copies of the first document of a kind at the same time, as requests would that have all
/// passed the checks of their endpoint.
async fn submit_copies<T: DocumentBody>(bench: &Bench, count: usize) {
    let body = json_text(&stored::<T>(bench)[0]);
    let submit = |_| {
        let operation = DocumentOperation::Create(body.clone());
        let create = DocumentRequest { kind: T::KIND.number, id: None, if_version: None, operation };
        let request = write_once(&bench.state, agora_domain::Command::Document(create));
        bench.state.shop.submit(request, Instant::now() + Duration::from_secs(30))
    };
    for written in join_all((0..count).map(submit)).await {
        written.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn simultaneous_imports_keep_the_limit_and_a_retry_gets_its_response() {
    let bench = Bench::without_jobs().await;
    let start = || imports::start("?currency=CNY&decimal=point", "SKU;Name;Preis\nT-1;Tee;9.90\n");
    let first = bench.write(start().key("the-first-import")).await.expect(202);

    submit_copies::<Import>(&bench, Import::OPEN_MAX + 5).await;
    assert_eq!(stored::<Import>(&bench).len(), Import::OPEN_MAX);

    assert_eq!(bench.write(start().key("the-first-import")).await.expect(202)["id"], first["id"]);
    bench.write(start()).await.problem(503, "OVERLOADED");
}

#[tokio::test(flavor = "multi_thread")]
async fn sign_ins_remove_all_sessions_beyond_the_limit() {
    const EMAIL: &str = "ada@example.com";
    let bench = Bench::start().await;
    let (_, password) = bench.staff(EMAIL, "SUPPORT").await;
    bench.sign_in(EMAIL, &password).await;
    submit_copies::<Session>(&bench, 103).await;

    let signed_in = join_all((0..3).map(|_| bench.sign_in(EMAIL, &password))).await;
    assert_eq!(stored::<Session>(&bench).len(), 100);
    for (token, _) in signed_in {
        bench.send(sign_in::with(get("/api/v2/me"), &token)).await.expect(200);
    }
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
