//! `agora webhooks` between a node and a developer's server.

use std::{
    fs,
    io::{BufRead, BufReader, Read, Write},
    net::{TcpListener, TcpStream},
    process::Command,
    sync::mpsc::{Receiver, channel},
    thread,
    time::Duration,
};

use agora_connectors::WebhookSecret;
use rustix::process::Signal;
use serde_json::{Value, json};

use crate::machine::{self, Client, Machine, Process, wait_for};

const CREATED: &str = "catalog.sku.created";

/// Starts a server that responds with `statuses`. Returns its address, and the head and body of each request.
fn server(statuses: &'static [u16]) -> (String, Receiver<(String, String)>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (address, (sender, requests)) = (listener.local_addr().unwrap().to_string(), channel());
    thread::spawn(move || {
        for status in statuses {
            let (stream, _) = listener.accept().unwrap();
            let (head, body) = read_request(&stream);
            sender.send((head, String::from_utf8(body).unwrap())).unwrap();
            write!(&stream, "HTTP/1.1 {status} Any\r\nconnection: close\r\ncontent-length: 0\r\n\r\n").unwrap();
        }
    });
    (address, requests)
}

pub fn read_request(stream: &TcpStream) -> (String, Vec<u8>) {
    let mut reader = BufReader::new(stream);
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        assert!(reader.read_line(&mut head).unwrap() > 0);
    }
    let mut body = vec![0; header(&head, "content-length").parse().unwrap()];
    reader.read_exact(&mut body).unwrap();
    (head, body)
}

pub fn header<'a>(head: &'a str, name: &str) -> &'a str {
    head.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": ")).expect(name)
}

#[track_caller]
fn verified(requests: &Receiver<(String, String)>, secret: &WebhookSecret) -> Value {
    let (head, body) = requests.recv_timeout(Duration::from_secs(60)).unwrap();
    let (id, time) = (header(&head, "webhook-id"), header(&head, "webhook-timestamp").parse().unwrap());
    assert_eq!(header(&head, "webhook-signature"), secret.sign(id, time, body.as_bytes()));
    serde_json::from_str(&body).unwrap()
}

fn webhooks(machine: &Machine, words: &[&str]) -> Command {
    let mut command = machine::agora(&[], &["webhooks"]);
    command.args(words).args(["--json", "--config"]).arg(&machine.config);
    command
}

fn create_category(machine: &Machine, client: &Client) {
    let body = json!({"name": "Tea"}).to_string();
    assert_eq!(client.request("POST", "/api/v2/categories", Some(&machine.shop_key), &body).unwrap().0, 201);
}

#[test]
fn listen_forwards_signed_events_across_a_restart_and_test_repeats_one() {
    let machine = Machine::new();
    let mut node = Process::start(&mut machine.start(&[]));
    let client = machine.wait_ready(&mut node);
    let (address, requests) = server(&[500, 200, 200, 400]);
    let printed = tempfile::NamedTempFile::new().unwrap();
    let lines = |count: usize| -> Vec<Value> {
        let read = || fs::read_to_string(printed.path()).unwrap();
        wait_for("lines of output", || read().matches('\n').count() >= count);
        read().lines().take(count).map(|line| serde_json::from_str(line).unwrap()).collect()
    };
    let types = format!("{CREATED},catalog.category.*");
    let mut command = webhooks(&machine, &["listen", "--forward", &address, "--types", &types]);
    let listen = Process::start(command.stdout(printed.reopen().unwrap()));
    let secret = WebhookSecret::parse(lines(1)[0]["secret"].as_str().unwrap()).unwrap();

    assert_eq!(machine.create_sku(&client), Some(201));
    let first = verified(&requests, &secret);
    assert_eq!((&first["type"], &first["previous_id"]), (&json!(CREATED), &Value::Null));

    listen.signal(Signal::STOP);
    drop(node);
    let mut node = Process::start(&mut machine.start(&[]));
    create_category(&machine, &machine.wait_ready(&mut node));
    listen.signal(Signal::CONT);
    let second = verified(&requests, &secret);
    assert_eq!((&second["type"], &second["previous_id"]), (&json!("catalog.category.created"), &first["id"]));
    let attempts = lines(3);
    assert_eq!((&attempts[1]["result"], &attempts[2]["response"]["status"]), (&json!("FAILED"), &json!(200)));
    assert!(listen.stop(Signal::INT).success());

    for (name, event_type, field, value, code) in [
        (CREATED, CREATED, "/data", &first["data"], 0),
        ("order.created", "order.order.created", "/data/lines/0/total/amount", &json!(4_900), 1),
    ] {
        let sent = webhooks(&machine, &["test", name, "--forward", &address]).output().unwrap();
        assert_eq!(sent.status.code(), Some(code), "{}", String::from_utf8_lossy(&sent.stderr));
        let event = verified(&requests, &secret);
        assert_eq!(
            (&event["type"], event.pointer(field), &event["test"]),
            (&json!(event_type), Some(value), &json!(true))
        );
    }

    for (words, code, message) in [
        (&["listen", "--forward", &address, "--types", "order.payed"][..], 1, "order.payed is no event type"),
        (&["listen", "--forward", &address, "--shop-key", "wrong"], 1, "401"),
        (&["listen", "--forward", "ftp://127.0.0.1/"], 1, "must begin with https:// or http://"),
        (&["listen", "--forward", &address, "--types", "a&b"], 2, "only letters"),
        (&["test", "order.*", "--forward", &address], 1, "not the full name"),
        (&["test", CREATED], 2, "--forward"),
    ] {
        let failed = webhooks(&machine, words).output().unwrap();
        let stderr = String::from_utf8_lossy(&failed.stderr);
        assert!(failed.status.code() == Some(code) && stderr.contains(message), "{words:?}: {stderr}");
    }
}
