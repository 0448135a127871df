//! Sinks, with a fake bucket on loopback. api/clients/check-sinks.sh tests the brokers.

use std::{collections::BTreeSet, time::Duration};

use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    kinds::{Sink, SinkAction},
};
use agora_domain::{
    Command,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest},
    id::PrefixedId,
    time::Timestamp,
};
use agora_fake_providers::FakeBucket;
use tokio::time::{Instant, sleep};

use super::{sign_in::with, *};

const SINKS: &str = "/api/v2/sinks";
const SKUS: &str = "catalog.sku.created";
const SECRET: &str = "the-secret-of-the-bucket";
/// Only a test that fails waits this long.
const PATIENCE: Duration = Duration::from_secs(60);

async fn start() -> (Bench, FakeBucket) {
    let config = ApiConfig { webhooks_reach_private_networks: true, ..ApiConfig::default() };
    (Bench::with(config).await, FakeBucket::start("lake", true))
}

fn new_sink(bucket: &FakeBucket, others: Value) -> Ask {
    let s3 = json!({"endpoint": bucket.url(), "bucket": "lake", "prefix": "agora/", "key_id": "shop"});
    let mut body = json!({"name": "Lake", "types": [SKUS], "s3": s3, "secret": SECRET, "batch_seconds": 1});
    body.as_object_mut().unwrap().extend(others.as_object().unwrap().clone());
    post(SINKS, body)
}

/// Returns the path of the new sink.
async fn create(bench: &Bench, request: Ask) -> String {
    format!("{SINKS}/{}", text(&bench.write(request).await.expect(201)["id"]))
}

fn action(path: &str, name: &str) -> Ask {
    post(&format!("{path}/{name}"), json!({}))
}

fn change(path: &str, body: Value) -> Ask {
    ask(Method::PATCH, path).json(&body).header("if-match", "*")
}

/// Polls, because the progress changes without a log entry.
async fn awaited(bench: &Bench, path: &str, is_done: impl Fn(&Value) -> bool) -> Value {
    let deadline = Instant::now() + PATIENCE;
    loop {
        let read = bench.send(get(path)).await.json();
        if is_done(&read) {
            return read;
        }
        assert!(Instant::now() < deadline, "{read}");
        sleep(Duration::from_millis(10)).await;
    }
}

async fn caught_up(bench: &Bench, path: &str) -> Value {
    awaited(bench, path, |sink| sink["progress"]["lag_entries"] == 0 && sink["progress"]["state"] == "RUNNING").await;
    // The first read can combine a newer cursor with older counts.
    bench.send(get(path)).await.expect(200)
}

async fn store(bench: &Bench, path: &str, operation: DocumentOperation) {
    let id = Some(DocumentId::<Sink>::parse_prefixed(&path[SINKS.len() + 1..]).unwrap().uid());
    let command = Command::Document(DocumentRequest { kind: Sink::KIND.number, id, if_version: None, operation });
    let written = bench.state.shop.submit(write_once(&bench.state, command), Instant::now() + PATIENCE).await;
    accepted(written.unwrap()).unwrap();
}

/// Returns the events in the order of the files' names, without duplicates.
fn stored(bucket: &FakeBucket) -> Vec<Value> {
    let (mut objects, mut seen) = (Vec::from_iter(bucket.objects()), BTreeSet::new());
    objects.sort_by_key(|(path, _)| path.rsplit('/').next().map(str::to_owned));
    let events =
        objects.iter().flat_map(|(_, object)| object.lines()).map(|line| serde_json::from_str::<Value>(line).unwrap());
    events.filter(|event| seen.insert(text(&event["id"]))).collect()
}

fn objects_of(events: &[Value]) -> Vec<String> {
    events.iter().map(|event| text(&event["aggregate_id"])).collect()
}

/// debezium #7945: a position within a transaction lost its other events. kafka-connect-storage-cloud
/// #253 and #800: a shorter object replaced a longer one with the same first offset.
#[tokio::test(flavor = "multi_thread")]
async fn the_whole_history_arrives_and_equals_the_feed() {
    let (bench, bucket) = start().await;
    let (sku, account) = (bench.sku("A", 300, 5).await, bench.account(1_000).await);
    bench.place(&account, &[(&sku, 1)]).await.expect(201);
    let path = create(&bench, new_sink(&bucket, json!({"types": ["*"], "from_index": 1}))).await;
    let sink = caught_up(&bench, &path).await;
    let feed = bench.send(get("/api/v2/changes?types=*&limit=1000")).await.expect(200);
    let (feed, events) = (feed["data"].as_array().unwrap(), stored(&bucket));
    assert_eq!((events.len(), &sink["progress"]["sent_events"]), (feed.len(), &json!(feed.len())));
    for (event, expected) in events.iter().zip(feed) {
        assert!(["id", "type", "aggregate_id", "aggregate_version"].iter().all(|name| event[name] == expected[name]));
    }
    assert!(events.iter().any(|event| event["data"]["grand_total"].is_object()));
    let [first, last] = [&feed[0], &feed[feed.len() - 1]].map(|event| event["index"].as_u64().unwrap());
    let name = bucket.objects().into_keys().next().unwrap();
    assert!(name.starts_with(&format!("/lake/agora/{}/date", text(&sink["id"]))), "{name}");
    assert!(name.ends_with(&format!("/{first:020}-{last:020}.ndjson")), "{name}");

    let metrics = String::from_utf8(bench.send(get("/metrics")).await.body.to_vec()).unwrap();
    let id = text(&sink["id"]);
    assert!(metrics.contains(&format!("agora_sink_events_total{{sink=\"{id}\"}} {}\n", feed.len())), "{metrics}");
    assert!(metrics.contains(&format!("agora_feed_lag_entries{{consumer=\"{id}\"}}")), "{metrics}");
    let all = bench.send(get("/api/v2/changes?limit=1000")).await.expect(200);
    assert!(sink.get("secret").is_none() && !all.to_string().contains(SECRET));
}

/// debezium-examples #35: the connector stopped at an outage. seatunnel #9133: a later object replaced
/// an earlier one. singer #508: a failed upload was lost at a restart.
#[tokio::test(flavor = "multi_thread")]
async fn an_outage_and_a_new_epoch_lose_nothing() {
    let (bench, bucket) = start().await;
    bench.sku("EARLIER", 300, 0).await;
    let path = create(&bench, new_sink(&bucket, json!({}))).await;
    let mut skus = vec![bench.sku("A", 300, 0).await];
    caught_up(&bench, &path).await;
    bucket.set_down(true);
    skus.push(bench.sku("B", 300, 0).await);
    let failing = awaited(&bench, &path, |sink| sink["progress"]["state"] == "RETRYING").await;
    assert!(text(&failing["progress"]["last_error"]).contains("check that it runs"), "{failing}");
    assert_eq!(failing["progress"]["last_error_code"], "UNREACHABLE");
    assert!(failing["status"] == "ACTIVE" && failing["progress"]["lag_entries"].as_u64() > Some(0), "{failing}");
    skus.push(bench.sku("C", 300, 0).await);

    bench.state.shop.cluster().journal().end_reign("the test ends it");
    awaited(&bench, &path, |sink| sink["progress"]["sent_events"] == 0 && sink["progress"]["state"] != "UNKNOWN").await;
    bucket.set_down(false);
    caught_up(&bench, &path).await;
    assert_eq!(objects_of(&stored(&bucket)), skus);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_lag_of_a_sink_needs_no_archive() {
    let (bench, bucket) = start().await;
    create(&bench, new_sink(&bucket, json!({"status": "PAUSED"}))).await;
    bench.sku("A", 300, 0).await;
    bench.archive_feed().await.fail();
    let listed = bench.send(get(SINKS)).await.expect(200);
    assert!(listed["data"][0]["progress"]["lag_entries"].as_u64() > Some(0), "{listed}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_paused_sink_shows_its_lag_and_a_failing_one_recovers() {
    let (bench, bucket) = start().await;
    let path = create(&bench, new_sink(&bucket, json!({"status": "PAUSED"}))).await;
    let sku = bench.sku("A", 300, 0).await;
    assert_eq!(
        bench.send(action(&path, "check")).await.expect(200),
        json!({"works": true, "error": null, "error_code": null})
    );
    let listed = bench.send(get(SINKS)).await.expect(200);
    let progress = &listed["data"][0]["progress"];
    assert!(progress["state"] == "STOPPED" && progress["lag_entries"].as_u64() > Some(0), "{progress}");
    assert!(stored(&bucket).is_empty());
    bench.write(change(&path, json!({"status": "ACTIVE"}))).await.expect(200);
    caught_up(&bench, &path).await;
    assert_eq!(objects_of(&stored(&bucket)), [sku]);

    // The worker does this after 15 minutes.
    let fail = SinkAction::Fail { since: Timestamp::clamped(bench.state.shop.wall_ms()) };
    store(&bench, &path, DocumentOperation::Perform(json!(fail).to_string())).await;
    awaited(&bench, &path, |sink| sink["failing_since"].is_null()).await;

    bench.write(change(&path, json!({"s3": {"bucket": "other"}}))).await.expect(200);
    let checked = bench.send(action(&path, "check")).await.expect(200);
    assert!(text(&checked["error"]).starts_with("the bucket does not exist"), "{checked}");
    assert_eq!(checked["error_code"], "MISSING");
    bench.write(ask(Method::DELETE, &path).header("if-match", "*")).await.expect(200);
    bench.send(get(&path)).await.expect(404);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restored_shop_contacts_no_sink_until_it_is_resumed() {
    let (bench, bucket) = start().await;
    let path = create(&bench, new_sink(&bucket, json!({}))).await;
    store(&bench, &path, DocumentOperation::Patch(json!({"lineage": "f".repeat(32)}).to_string())).await;
    assert_eq!(awaited(&bench, &path, |sink| sink["status"] == "DISABLED").await["disabled_reason"], "RESTORED");
    let sku = bench.sku("A", 300, 0).await;
    assert_eq!(bench.send(action(&path, "check")).await.expect(200)["works"], false);
    bench.write(change(&path, json!({"status": "ACTIVE"}))).await.expect(400);
    assert!(bucket.objects().is_empty());
    bench.write(action(&path, "resume")).await.expect(200);
    caught_up(&bench, &path).await;
    let events = stored(&bucket);
    assert_eq!((&events[0]["type"], &events[1]["aggregate_id"]), (&json!("cluster.history.changed"), &json!(sku)));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sink_has_no_more_than_its_creators_permissions_and_stops_with_its_key() {
    let (bench, bucket) = start().await;
    let (_, password) = bench.staff("owner@example.com", "OWNER").await;
    let (owner, _) = bench.sign_in("owner@example.com", &password).await;
    let key = json!({"name": "ERP", "permissions": ["webhooks:read", "webhooks:write", "stock:read"]});
    let key = bench.write(with(post("/api/v2/api-keys", key), &owner)).await.expect(201);
    let (secret, wider) = (text(&key["secret"]), create(&bench, new_sink(&bucket, json!({"status": "PAUSED"}))).await);
    for request in [
        get(&wider),
        change(&wider, json!({"name": "Mine"})),
        action(&wider, "resume"),
        action(&wider, "check"),
        ask(Method::DELETE, &wider).header("if-match", "*"),
        new_sink(&bucket, json!({"permissions": ["orders:read"]})),
    ] {
        bench.write(with(request, &secret)).await.problem(403, "FORBIDDEN");
    }
    assert_eq!(bench.send(with(get(SINKS), &secret)).await.expect(200)["data"], json!([]));

    bench.sku("A", 300, 5).await;
    let own = create(&bench, with(new_sink(&bucket, json!({"types": ["*"], "from_index": 1})), &secret)).await;
    caught_up(&bench, &own).await;
    let events = stored(&bucket);
    assert!(!events.is_empty() && events.iter().all(|event| text(&event["type"]).starts_with("inventory.")));
    let revoke = ask(Method::DELETE, &format!("/api/v2/api-keys/{}", text(&key["id"]))).header("if-match", "*");
    bench.write(with(revoke, &owner)).await.expect(200);
    assert_eq!(awaited(&bench, &own, |sink| sink["status"] == "DISABLED").await["disabled_reason"], "ACCESS_LOST");
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_sinks_and_private_addresses_are_refused_with_their_reason() {
    let (bench, bucket) = (Bench::start().await, FakeBucket::start("lake", true));
    let port = bucket.url().rsplit(':').next().unwrap();
    let (server, endpoint) = (format!("localhost:{port}"), format!("http://localhost:{port}"));
    let s3 = |bucket: &str| json!({"endpoint": endpoint, "bucket": bucket, "key_id": "shop"});
    let kafka = json!({"servers": [server], "topic": "events", "auth": "PLAIN", "username": "shop"});
    for (fields, pointer) in [
        (json!({}), "/s3/endpoint"),
        (json!({"s3": null}), ""),
        (json!({"kafka": kafka}), ""),
        (json!({"s3": s3("a/b")}), "/s3/bucket"),
        (json!({"secret": null}), "/secret"),
        (json!({"secret": " "}), "/secret"),
        (json!({"types": ["shop.feed_cursor.*"]}), "/types"),
        (json!({"s3": null, "nats": {"servers": ["localhost"]}}), "/nats/servers/0"),
        (json!({"s3": null, "nats": {"servers": [server], "subject_prefix": "$JS.API"}}), "/nats/subject_prefix"),
        (json!({"s3": null, "nats": {"servers": [server], "auth": "PASSWORD"}}), "/nats/username"),
    ] {
        assert_eq!(bench.write(new_sink(&bucket, fields)).await.expect(400)["errors"][0]["pointer"], pointer);
    }
    let mut path = String::new();
    for fields in [
        json!({"s3": s3("lake")}),
        json!({"s3": null, "nats": {"servers": [server]}}),
        json!({"s3": null, "kafka": kafka}),
    ] {
        path = create(&bench, new_sink(&bucket, fields)).await;
        let checked = bench.send(action(&path, "check")).await.expect(200);
        assert!(text(&checked["error"]).contains("localhost is in a private network"), "{checked}");
        assert_eq!(checked["error_code"], "BAD_ADDRESS");
    }
    assert!(bucket.objects().is_empty());
    let without_tls = bench.write(change(&path, json!({"kafka": {"tls": false}}))).await.expect(400);
    assert_eq!(without_tls["errors"][0]["pointer"], "/secret");
    bench.write(change(&path, json!({"kafka": {"tls": false}, "secret": "again"}))).await.expect(200);
}
