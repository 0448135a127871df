//! `agora config`, the production profile, and the warning of load balancers before a stop.

use std::fs;

use rustix::process::Signal;
use serde_json::{Value, json};

use crate::{
    machine::{Client, Machine, Process, agora, wait_for},
    process::stop_ignoring_sighup,
};

fn set(machine: &Machine, key: &str, value: impl Into<toml::Value>) {
    let (section, name) = key.split_once('.').unwrap();
    machine.edit(|file| drop(file[section].as_table_mut().unwrap().insert(name.to_owned(), value.into())));
}

#[track_caller]
fn config(machine: &Machine, words: &[&str], exit_code: i32) -> Value {
    let mut command = agora(&[], &[&["config"][..], words, &["--json", "--config"]].concat());
    let output = command.arg(&machine.config).env("DB_PASSWORD", "former").output().unwrap();
    assert_eq!(output.status.code(), Some(exit_code), "{output:?}");
    serde_json::from_slice(&output.stdout).unwrap()
}

#[test]
fn production_lists_all_weak_settings_and_starts_nothing() {
    let machine = Machine::new();
    set(&machine, "keys.shop", "changeme-changeme-changeme-123456789");
    set(&machine, "notifications.preview", true);
    assert!(config(&machine, &["check"], 0).to_string().contains("DB_PASSWORD (environment) is not needed"));
    set(&machine, "http.cors_origins", "*");
    set(&machine, "http.lisen", "");
    let checked = config(&machine, &["check", "--profile", "production"], 78).to_string();
    assert_eq!(Process::start(machine.start(&[]).env("AGORA_PROFILE", "production")).wait().code(), Some(78));
    for report in [checked, machine.log()] {
        for part in ["keys.shop is a sample", "notifications.preview", "http.cors_origins", "did you mean http.listen"]
        {
            assert!(report.contains(part) && !report.contains("changeme"), "{part}: {report}");
        }
    }
    assert!(!machine.config.with_file_name("data").exists());
}

/// Kozea/Radicale#1326: a server with a certificate did not start, and nothing said why.
#[test]
fn a_check_reads_the_certificates() {
    let machine = Machine::new();
    set(&machine, "tls.http_certificate", "absent.crt");
    set(&machine, "tls.http_key", "absent.key");
    assert!(config(&machine, &["check"], 78).to_string().contains("absent.crt"));
}

/// cea-hpc/robinhood#60: SIGHUP was logged and changed nothing. elastic/logstash#5129: a broken file
/// ended the process. nspcc-dev/neofs-node#4113: only the log showed that a reload had failed.
#[test]
fn a_reload_applies_a_whole_file_or_nothing() {
    stop_ignoring_sighup();
    let machine = Machine::new();
    let original = fs::read_to_string(&machine.config).unwrap();
    let admin_key = original.parse::<toml::Table>().unwrap()["keys"]["admin"].as_str().unwrap().to_owned();
    let mut node = Process::start(&mut machine.start(&["setsid"]));
    let client = machine.wait_ready(&mut node);
    let twice = || [(); 2].map(|()| client.request("GET", "/api/v2/skus", Some(&machine.shop_key), "").unwrap().0);
    let metrics = || client.request("GET", "/metrics", Some(&admin_key), "").unwrap().1;

    set(&machine, "limits.endpoints", "GET /api/v2/skus = 1");
    set(&machine, "node.worker_threads", "many");
    node.signal(Signal::HUP);
    wait_for("the refusal", || machine.log().contains("config_reload_failed"));
    let (status, refusal) = client.request("POST", "/api/v2/cluster/config/reload", Some(&admin_key), "").unwrap();
    assert!(status == 400 && refusal.contains("node.worker_threads"), "{refusal}");
    assert!(metrics().contains("\nagora_config_reload_failed 1"));
    assert_eq!(twice(), [200, 200]);

    set(&machine, "node.worker_threads", 3);
    node.signal(Signal::HUP);
    wait_for("the reload", || metrics().contains("\nagora_config_reload_failed 0"));
    let again = config(&machine, &["reload"], 0);
    assert_eq!((&again["applied"], &again["needs_restart"]), (&json!([]), &json!(["node.worker_threads"])));
    assert_eq!(twice(), [200, 429]);
    let running = config(&machine, &["show", "--running", "--changed"], 0)["values"].to_string();
    assert!(running.contains("skus = 1") && !running.contains("worker_threads") && !running.contains(&admin_key));

    fs::write(&machine.config, original.replace("endpoints = \"\"\n", "")).unwrap();
    let undone = config(&machine, &["reload"], 0);
    assert_eq!((&undone["applied"], &undone["needs_restart"]), (&json!(["limits.endpoints"]), &json!([])));
    assert_eq!(twice(), [200, 200]);
}

/// oauth2-proxy/oauth2-proxy#3066: the port closed at once. kubernetes/kubernetes#88911: the probe
/// failed only after the delay.
#[test]
fn a_stopping_node_is_not_ready_and_serves_until_a_second_signal() {
    let machine = Machine::new();
    set(&machine, "http.stop_delay_ms", 120_000);
    let mut node = Process::start(&mut machine.start(&[]));
    let client = machine.wait_ready(&mut node);
    node.signal(Signal::TERM);
    wait_for("the probe to fail", || {
        let (status, body) = client.request("GET", "/readyz", None, "").unwrap();
        status == 503 && body.contains("the node is stopping")
    });
    assert_eq!(machine.create_sku(&Client::connect(&machine.http).unwrap()), Some(201));
    assert_eq!(node.stop(Signal::TERM).code(), Some(0));
}
