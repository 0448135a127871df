//! The access log, log files, traces and error reports of real nodes.

use std::{
    fs,
    io::Write,
    net::TcpListener,
    sync::mpsc::{Receiver, channel},
    thread,
    time::Instant,
};

use opentelemetry_proto::tonic::{
    collector::trace::v1::ExportTraceServiceRequest, common::v1::any_value::Value::StringValue, trace::v1::Span,
};
use prost::Message;
use rustix::process::Signal;
use serde_json::{Value, json};

use crate::{
    machine::{Client, Machine, Process, free_ports, wait_for},
    webhooks::{header, read_request},
};

const TRACE: u128 = 0x4bf9_2f35_77b3_4da6_a3ce_929d_0e0e_4736;
const CALLER: u64 = 0xf0_67aa_0ba9_02b7;

type Requests = Receiver<(String, Vec<u8>)>;

/// Starts a server that responds 503 to its first `refused` requests. Returns the others.
fn receiver(port: u16, refused: usize) -> Requests {
    let (listener, (sender, requests)) = (TcpListener::bind(("127.0.0.1", port)).unwrap(), channel());
    thread::spawn(move || {
        for (at, stream) in listener.incoming().map(Result::unwrap).enumerate() {
            let request = read_request(&stream);
            let status = if at >= refused && sender.send(request).is_ok() { 200 } else { 503 };
            let _ = write!(&stream, "HTTP/1.1 {status} Any\r\nconnection: close\r\ncontent-length: 0\r\n\r\n");
        }
    });
    requests
}

/// Returns the spans that have arrived, each with its node.
fn spans(requests: &Requests) -> Vec<(u64, Span)> {
    let mut spans = Vec::new();
    for (head, body) in requests.try_iter() {
        assert!(head.starts_with("POST /v1/traces "), "{head}");
        assert_eq!((header(&head, "content-type"), header(&head, "x-key")), ("application/x-protobuf", "a b"));
        for batch in ExportTraceServiceRequest::decode(body.as_slice()).unwrap().resource_spans {
            let node = batch.resource.unwrap().attributes.into_iter().find(|pair| pair.key == "service.instance.id");
            let Some(StringValue(node)) = node.unwrap().value.unwrap().value else { panic!("no node") };
            let of_node = batch.scope_spans.into_iter().flat_map(|scope| scope.spans);
            spans.extend(of_node.map(|span| (node.parse::<u64>().unwrap(), span)));
        }
    }
    spans
}

/// Replaces sections of the configuration.
fn configure(machine: &Machine, sections: &str) {
    machine.edit(|table| table.extend(sections.parse::<toml::Table>().unwrap()));
}

fn traces(port: u16, one_in: u64) -> String {
    format!("traces = {{ url = 'http://127.0.0.1:{port}', headers = 'x-key=a%20b', sample_one_in = {one_in} }}")
}

fn start(sections: &str) -> (Machine, Process, Client) {
    let machine = Machine::new();
    configure(&machine, sections);
    let mut node = Process::start(&mut machine.start(&[]));
    let client = machine.wait_ready(&mut node);
    (machine, node, client)
}

fn admin_key(machine: &Machine) -> String {
    let table: toml::Table = fs::read_to_string(&machine.config).unwrap().parse().unwrap();
    table["keys"]["admin"].as_str().unwrap().to_owned()
}

fn as_admin(machine: &Machine, client: &Client, path: &str) -> String {
    client.request("GET", path, Some(&admin_key(machine)), "").unwrap().1
}

#[track_caller]
fn wait_failing(machine: &Machine, client: &Client, output: &str, value: u8) {
    let sample = format!("agora_telemetry_failing{{output=\"{output}\"}} {value}");
    wait_for(&sample, || as_admin(machine, client, "/metrics").contains(&sample));
}

fn access_lines(log: &str) -> Vec<Value> {
    let lines = log.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    lines.filter(|line| line["target"] == "access").collect()
}

#[test]
fn a_payment_is_one_trace_from_a_follower_through_the_leader_to_the_provider() {
    let (machines, port) = (Machine::cluster(2), free_ports(1));
    let requests = receiver(port, 0);
    machines.iter().for_each(|machine| configure(machine, &traces(port, 0)));
    let mut nodes = [0, 1].map(|at| Process::start(&mut machines[at].start(&[])));
    let clients = [0, 1].map(|at| machines[at].wait_ready(&mut nodes[at]));
    let send = |at: usize, method: &str, path: &str, headers: &str, body: &str| {
        let (path, mut answer) = (format!("/api/v2{path}"), (0, String::new()));
        let headers = format!("authorization: Bearer {}\r\n{headers}", machines[at].shop_key);
        wait_for(&path, || {
            answer = clients[at].request_with(method, &path, &headers, body).unwrap();
            answer.0 < 500
        });
        assert!(answer.0 < 300, "{path}: {answer:?}");
        serde_json::from_str::<Value>(&answer.1).unwrap()
    };
    let post = |path: &str, body: Value| send(0, "POST", path, "", &body.to_string());
    let version = format!("if-match: \"v{}\"\r\n", send(0, "GET", "/config/checkout", "", "")["version"]);
    send(0, "PATCH", "/config/checkout", &version, r#"{"payment_methods": ["mock"]}"#);
    // For this amount the mock fails at first, so the trace must follow the repetitions.
    let price = json!({"amount": 1_009, "currency": "CNY"});
    let sku = post("/skus", json!({"sku_code": "A", "name": "a", "price": price}));
    let buyer = post("/accounts", json!({"name": "buyer", "kind": "customer"}));
    let items = json!([{"sku_id": sku["id"], "quantity": 1}]);
    post("/stock/receive", json!({"lines": items, "reason": "delivery"}));
    let order = post("/orders", json!({"user_id": buyer["id"], "items": items, "payment_provider": "mock"}));

    let at = usize::from(as_admin(&machines[0], &clients[0], "/healthz").contains("\"leader\":1"));
    let (follower, leader) = (1 + at as u64, 2 - at as u64);
    let payment = json!({"order_no": order["order_no"], "provider": "mock"}).to_string();
    send(at, "POST", "/payments", &format!("traceparent: 00-{TRACE:032x}-{CALLER:016x}-01\r\n"), &payment);
    let request = (follower, "POST /api/v2/payments");
    let (forward, serve) = ((follower, "forward"), (leader, "serve"));
    let mut edges = vec![(request, forward), (forward, serve)];
    edges.extend(["decide", "commit", "call mock", "commit result"].map(|name| (serve, (leader, name))));
    let mut all: Vec<(u64, Span)> = Vec::new();
    let named = |all: &[(u64, Span)], (node, name): (u64, &str)| -> Vec<Span> {
        all.iter().filter(|(at, span)| *at == node && span.name == name).map(|(_, span)| span.clone()).collect()
    };
    for (parent, child) in edges {
        wait_for(&format!("{child:?} below {parent:?}"), || {
            all.extend(spans(&requests));
            let parents: Vec<_> = named(&all, parent).into_iter().map(|span| span.span_id).collect();
            named(&all, child).iter().any(|span| parents.contains(&span.parent_span_id))
        });
    }
    wait_for("the call that succeeds", || {
        all.extend(spans(&requests));
        named(&all, (leader, "call mock")).iter().any(|call| call.status.is_none())
    });
    for (_, span) in &all {
        assert_eq!(span.trace_id, TRACE.to_be_bytes(), "only one request is sampled");
        assert!(span.start_time_unix_nano < span.end_time_unix_nano, "{span:?}");
    }
    let root = named(&all, request).remove(0);
    assert_eq!(root.parent_span_id, CALLER.to_be_bytes());
    let span_id = u64::from_be_bytes(root.span_id.try_into().unwrap());
    let ids = format!(r#""trace_id":"{TRACE:032x}","span_id":"{span_id:016x}""#);
    wait_for("the ids in the access log", || machines[at].log().contains(&ids));
}

#[test]
fn the_requests_in_the_branch_of_a_smoke_test_are_not_traced() {
    let port = free_ports(1);
    let (requests, (machine, node, client)) = (receiver(port, 0), start(&traces(port, 1)));
    let mut test = String::new();
    wait_for("the buyer's steps", || {
        test = client.request("POST", "/api/v2/cluster/smoke", Some(&admin_key(&machine)), "{}").unwrap().1;
        test.contains("sign-in")
    });
    assert!(node.stop(Signal::INT).success());
    let mut roots = Vec::from_iter(spans(&requests).into_iter().map(|(_, span)| span.name));
    roots.retain(|name| name.starts_with("POST"));
    roots.dedup();
    assert_eq!(roots, ["POST /api/v2/cluster/smoke"], "{test}");
}

/// apache/maka #4821: every failed export was logged. fullsend-ai/fullsend #5545: the last spans
/// were lost at the exit.
#[test]
fn a_collector_that_is_down_is_reported_once_and_used_when_it_returns() {
    let port = free_ports(1);
    let (machine, node, client) = start(&traces(port, 1));
    assert_eq!(machine.create_sku(&client), Some(201));
    wait_failing(&machine, &client, "traces", 1);
    let requests = receiver(port, 1);
    assert_eq!(machine.create_sku(&client), Some(201));
    wait_failing(&machine, &client, "traces", 0);
    client.request("GET", "/api/v2/orders", None, "");
    assert!(node.stop(Signal::INT).success());
    let (_, last) = spans(&requests).pop().unwrap();
    assert_eq!((last.name.as_str(), last.parent_span_id.len()), ("GET /api/v2/orders", 0));
    assert_eq!(["telemetry_failed", "telemetry_resumed"].map(|event| machine.log().matches(event).count()), [1, 1]);
}

/// open-telemetry/opentelemetry-python #2024: the application hung with its collector.
#[test]
fn a_collector_that_never_responds_delays_neither_requests_nor_the_stop() {
    let collector = TcpListener::bind("127.0.0.1:0").unwrap();
    let (machine, node, client) = start(&traces(collector.local_addr().unwrap().port(), 1));
    client.request("GET", "/api/v2/orders", None, "");
    collector.set_nonblocking(true).unwrap();
    let mut held = Vec::new();
    wait_for("an export", || collector.accept().map(|connection| held.push(connection)).is_ok());
    let begun = Instant::now();
    (0..20).for_each(|_| assert_eq!(machine.create_sku(&client), Some(201)));
    assert!(node.stop(Signal::INT).success());
    // The attempts for two batches take 42 s.
    assert!(begun.elapsed().as_secs() < 30);
}

/// mdg-labs/pipewatch #167: tokens in queries reached the access log.
#[test]
fn the_access_log_has_routes_without_personal_data_and_is_bounded_unless_it_has_all() {
    let (machine, node, client) = start("log = { slow_ms = 600000 }");
    assert_eq!(machine.create_sku(&client), Some(201));
    let refuse = || client.request("GET", "/api/v2/skus/private?token=private", Some("private"), "").unwrap().1;
    let (begun, first) = (Instant::now(), serde_json::from_str::<Value>(&refuse()).unwrap());
    (0..99).for_each(|_| drop(refuse()));
    let lines_max = 10 * (begun.elapsed().as_secs() as usize + 2);
    let latest = as_admin(&machine, &client, "/api/v2/cluster/log");
    assert!(latest.contains("node started") && latest.contains("status=401") && !latest.contains("127.0"), "{latest}");

    configure(&machine, "log = { access = 'all', dir = '.', level = 'warn,access=info' }");
    node.signal(Signal::HUP);
    let file = || fs::read_to_string(machine.config.with_file_name("agora-1.log")).unwrap_or_default();
    wait_for("the reload", || client.request("GET", "/livez", None, "").is_some() && file().contains("/livez"));
    (0..100).for_each(|_| drop(refuse()));
    assert!(node.stop(Signal::INT).success());
    let lines = access_lines(&machine.log());
    assert!(lines.len() <= lines_max, "{} lines", lines.len());
    assert_eq!(
        ["trace_id", "code", "status"].map(|name| &lines[0][name]),
        ["trace_id", "code", "status"].map(|name| &first[name])
    );
    assert_eq!(file().matches("/api/v2/skus/{").count(), 100);
    assert!(!file().contains("stopped"), "the level is reloaded");
    assert!(!(file() + &machine.log() + &latest).contains("private"));
}

#[test]
fn with_a_full_log_directory_a_node_works_and_logs_to_standard_error_until_there_is_room() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("agora-1.log");
    std::os::unix::fs::symlink("/dev/full", &file).unwrap();
    let (machine, node, client) = start(&format!("log = {{ dir = '{}' }}", dir.path().display()));
    assert_eq!(machine.create_sku(&client), Some(201));
    wait_for("the line", || machine.log().contains("node started"));
    wait_failing(&machine, &client, "log", 1);
    fs::remove_file(&file).unwrap();
    wait_failing(&machine, &client, "log", 0);
    assert!(node.stop(Signal::INT).success());
    assert_eq!(machine.log().matches("No space left").count(), 1, "{}", machine.log());
    assert!(fs::read_to_string(file).unwrap().contains("stopped"));
}

#[test]
fn the_error_that_ends_a_node_reaches_the_tracker() {
    let (machine, port) = (Machine::new(), free_ports(1));
    let (requests, _taken) = (receiver(port, 0), TcpListener::bind(&machine.http).unwrap());
    configure(&machine, &format!("errors = {{ dsn = 'http://abc@127.0.0.1:{port}/7', environment = 'trial' }}"));
    assert_eq!(Process::start(&mut machine.start(&[])).wait().code(), Some(1));
    let (head, body) = requests.try_recv().unwrap();
    assert!(head.starts_with("POST /api/7/envelope/ ") && header(&head, "x-sentry-auth").ends_with("sentry_key=abc"));
    let lines: Vec<&str> = str::from_utf8(&body).unwrap().lines().collect();
    let [envelope, item, event] = [0, 1, 2].map(|at| serde_json::from_str::<Value>(lines[at]).unwrap());
    assert_eq!(item, json!({"type": "event", "length": lines[2].len()}));
    assert!(envelope["event_id"] == event["event_id"] && event["environment"] == "trial", "{event}");
    assert!(event["extra"]["error"].as_str().unwrap().starts_with("cannot listen on ***"), "{event}");
}
