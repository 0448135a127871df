//! The endpoints of alerts. `deploy/tests/alerts.py` has real faults.

use agora_fake_providers::FakeMessageServices;

use super::{
    mailbox::Mailbox,
    provider_bench::{pass_minutes, pausable_world},
    stand_in::{StandIn, eventually},
    *,
};

const ROUTING: &str = "/api/v2/cluster/alert-routing";
const SILENCES: &str = "/api/v2/cluster/alert-silences";
const KEY: &str = "0123456789abcdefABCDEF0123456789";

fn route(body: Value) -> Ask {
    ask(Method::PUT, ROUTING).json(&body).header("if-match", "*")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_test_alert_reaches_every_receiver_and_reports_those_that_fail() {
    let (bench, mut mailbox, fake) =
        (Bench::with(Mailbox::config()).await, Mailbox::start(), FakeMessageServices::start());
    mailbox.connect(&bench).await;
    let sms = json!({"service": "WEBHOOK", "name": "SMS", "scenes": [], "settings": fake.settings("WEBHOOK")});
    let sms = bench.write(post("/api/v2/notification-channels", sms)).await.expect(201);
    let routes = json!([{"channel_id": sms["id"], "recipient": "138 0000 0000", "after_minutes": 15}]);
    // This path accepts any JSON.
    let body = json!({"routes": routes, "pagerduty": fake.settings("SLACK"), "routing_key": format!(" {KEY}\n")});
    let stored = bench.write(route(body)).await.expect(200);
    assert!(!stored.to_string().contains("routing_key"), "{stored}");
    bench.write(route(stored)).await.expect(200);

    let test = || post("/api/v2/cluster/alerts/test", json!({}));
    let errors = |got: Got| -> Vec<bool> {
        got.expect(200)["receivers"].as_array().unwrap().iter().map(|one| one["last_error"].is_string()).collect()
    };
    assert_eq!(errors(bench.send(test()).await), [false; 3]);
    assert!(mailbox.next_mail().await.text.contains("/console/#/alerts/Test"));
    let accepted = fake.deliveries().accepted.clone();
    assert!(accepted.iter().any(|one| one["to"] == "13800000000" && text(&one["text"]).contains("[P2]")));
    assert!(accepted.iter().any(|one| one["routing_key"] == KEY && one["payload"]["severity"] == "error"));

    let moved = json!({"url": format!("{}/elsewhere", fake.url())});
    bench.write(route(json!({"pagerduty": moved}))).await.expect(400);
    bench.write(route(json!({"pagerduty": moved, "routing_key": KEY}))).await.expect(200);
    assert_eq!(errors(bench.send(test()).await), [false, true]);
}

#[tokio::test(flavor = "multi_thread")]
async fn bad_routings_and_silences_are_rejected_and_a_silence_ends_by_itself() {
    let bench = Bench::start().await;
    let silence = |name: &str, value: Value| {
        let mut body = json!({"rules": ["NodeLost"], "reason": "New disk"});
        body[name] = value;
        post(SILENCES, body)
    };
    for (request, pointer) in [
        (route(json!({"pagerduty": {"url": "https://127.0.0.1/"}, "routing_key": KEY})), "/pagerduty/url"),
        (route(json!({"routing_key": KEY})), "/routing_key"),
        (route(json!({"heartbeat_url": "hc.example/1234"})), "/heartbeat_url"),
        (route(json!({"heartbeat_url": "http://hc.example/1234"})), "/heartbeat_url"),
        (route(json!({"heartbeat_url": "https://127.0.0.1/1234"})), "/heartbeat_url"),
        (route(json!({"routes": [{"channel_id": "mail"}]})), "/routes/0/channel_id"),
        (silence("rules", json!(["nodelost"])), "/rules/0"),
        (silence("duration", json!("31d")), "/duration"),
        (silence("label", json!("node 2")), "/label"),
    ] {
        assert_eq!(bench.write(request).await.expect(400)["errors"][0]["pointer"], pointer);
    }
    bench.send(post("/api/v2/cluster/alerts/NodeLost/acknowledge", json!({}))).await.expect(404);
    let first = bench.write(silence("duration", json!("1s")).key("once")).await.expect(201);
    assert_eq!(bench.write(silence("duration", json!("1s")).key("once")).await.expect(201), first);
    bench.until(SILENCES, |page| page["data"] == json!([])).await;
}

#[tokio::test(start_paused = true)]
async fn a_node_verifies_its_audit_chain_when_the_next_night_has_come() {
    let bench = Bench::in_world(Mailbox::config(), pausable_world()).await;
    assert!(!bench.state.metrics_page().contains("agora_chain_ok"));
    // These zones are 25 hours apart.
    for zone in ["Pacific/Pago_Pago", "Pacific/Kiritimati"] {
        let change = ask(Method::PATCH, "/api/v2/settings").json(&json!({"time_zone": zone}));
        bench.write(change.header("if-match", "*")).await.expect(200);
        pass_minutes(2).await;
    }
    assert!(bench.state.metrics_page().contains("\nagora_chain_ok 1\n"));
}

/// louislam/uptime-kuma#2045 and #1747: a call at the very end of the monitor's interval came too late.
/// bdd/runitor#66: Healthchecks responds with 200 even to a call that it ignores.
#[tokio::test(flavor = "multi_thread")]
async fn the_heartbeat_is_sent_as_given_stays_secret_and_reports_a_monitor_that_ignores_it() {
    let bench = Bench::with(Mailbox::config()).await;
    let monitor = StandIn::start().await;
    let is_failing = || bench.state.metrics_page().contains("\nagora_heartbeat_failing 1\n");
    let lacks_heartbeat = |checklist: &Value| {
        checklist["steps"]
            .as_array()
            .unwrap()
            .iter()
            .any(|step| step["code"] == "HEARTBEAT" && step["is_done"] == false)
    };
    let is_listed = async || lacks_heartbeat(&bench.send(get("/api/v2/setup/checklist")).await.expect(200));
    assert!(is_listed().await);

    let path = "/api/push/secret?status=up&msg=OK&ping=";
    let stored = bench.write(route(json!({"heartbeat_url": format!(" {}{path}\n", monitor.url)}))).await.expect(200);
    eventually("the first call", || monitor.state.lock().requests.contains(&format!("GET {path}"))).await;
    assert_eq!(stored["heartbeat_host"], "127.0.0.1");
    let changes = bench.send(get("/api/v2/changes?limit=100")).await.expect(200);
    assert!(!format!("{stored} {changes}").contains("secret") && !is_listed().await && !is_failing());

    // A program that does not know the heartbeat keeps it, and each change of the routing sends one.
    let responses = [(200, "OK (not found)", true), (200, "OK", false), (404, "", true), (200, "OK", false)];
    for (at, (status, body, fails)) in responses.into_iter().enumerate() {
        monitor.state.lock().status = http::StatusCode::from_u16(status).unwrap();
        monitor.state.lock().body = body;
        bench.write(route(json!({"disabled_rules": vec!["DiskLow"; (at + 1) % 2]}))).await.expect(200);
        eventually(body, || is_failing() == fails).await;
    }
    assert_eq!(bench.write(route(stored)).await.expect(200)["heartbeat_host"], "127.0.0.1");

    let dir = tempfile::tempdir().unwrap();
    crate::start_alerts(&bench.state, dir.path().join("alerts.json"));
    monitor.state.lock().status = http::StatusCode::NOT_FOUND;
    bench.write(route(json!({"disabled_rules": ["DiskLow"]}))).await.expect(200);
    bench.until("/api/v2/setup/checklist", lacks_heartbeat).await;

    assert!(bench.write(route(json!({"heartbeat_url": ""}))).await.expect(200)["heartbeat_host"].is_null());
    assert!(is_listed().await);
}
