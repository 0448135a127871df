//! A shop grows from one node to three by invitations, and replaces its first one.

use std::{
    fs::{self, File},
    net::TcpListener,
    path::PathBuf,
};

use serde_json::json;

use crate::{
    growth::run,
    machine::{Client, Machine, Process, agora, free_ports, wait_for},
};

/// A folder and two ports.
struct Host {
    dir: PathBuf,
    port: u16,
}

impl Host {
    fn beside(first: &Machine, name: &str) -> Self {
        Self { dir: first.config.with_file_name(name), port: free_ports(2) }
    }

    fn invite(&self) -> String {
        let ready = || Client::connect(&format!("127.0.0.1:{}", self.port))?.request("GET", "/readyz", None, "");
        wait_for("a leader", || ready().is_some_and(|(status, _)| status == 200));

        let done = agora(&[], &["cluster", "invite", "--config"]).arg(self.dir.join("shop.toml")).output().unwrap();
        token_in(&String::from_utf8([done.stdout, done.stderr].concat()).unwrap())
    }

    fn start(&self, words: &[&str]) -> Process {
        let log = File::create(self.dir.with_extension("log")).unwrap();
        let mut command = agora(&[], &["join", "--http-port", &self.port.to_string(), "--dir"]);
        Process::start(command.arg(&self.dir).args(words).stdout(log.try_clone().unwrap()).stderr(log))
    }

    fn log(&self) -> String {
        fs::read_to_string(self.dir.with_extension("log")).unwrap()
    }

    #[track_caller]
    fn join(&self, words: &[&str], expected: &str) -> Process {
        let mut node = self.start(words);
        wait_for(expected, || self.log().contains("has joined:") || node.0.try_wait().unwrap().is_some());
        assert!(self.log().contains(expected), "{}", self.log());
        node
    }

    #[track_caller]
    fn refused(&self, words: &[&str], expected: &str) {
        assert_eq!(self.join(words, expected).wait().code(), Some(1));
    }
}

#[track_caller]
fn token_in(text: &str) -> String {
    text.split_whitespace().find(|word| word.starts_with("agora1-")).expect(text).to_owned()
}

/// Changes the digit that many places before the checksum, and makes that fit again.
fn with_other_digit(token: &str, places: usize) -> String {
    let mut body = token[..token.len() - 8].to_owned();
    let at = body.len() - places;
    body.replace_range(at..=at, if &body[at..=at] == "0" { "1" } else { "0" });
    format!("{body}{:.8}", blake3::hash(body.as_bytes()).to_string())
}

fn give_ca_key(first: &Machine) {
    let words = ["certificate", "--new-ca", "--ca-key", "ca.key", "--hosts", "unused", "--out", "unused"];
    assert!(agora(&[], &words).current_dir(first.config.with_file_name("")).output().unwrap().status.success());
    first.edit(|table| table["tls"]["ca_key"] = "ca.key".into());
}

#[test]
fn invited_hosts_join_once_and_replace_a_dead_one() {
    let first = Machine::new();
    assert!(run(&first, "cluster invite").contains("agora service install"));
    give_ca_key(&first);
    let mut founder = Process::start(&mut first.start(&[]));
    let client = first.wait_ready(&mut founder);
    assert_eq!(first.create_sku(&client), Some(201));

    let token = token_in(&run(&first, "cluster invite"));
    let secret = &token[token.len() - 72..][..32];
    let second = Host::beside(&first, "second");
    second.refused(&[&token[..60]], "incomplete");
    second.refused(&[&with_other_digit(&token, 1)], "nothing was sent");
    second.refused(&[&with_other_digit(&token, 40)], "the token is unknown");
    assert!(!second.dir.exists());

    for (release, expected) in [("0.1", "this host 0.1: install"), (env!("CARGO_PKG_VERSION"), "with TLS")] {
        let body = json!({
            "step": "TAKE", "secret": secret, "nonce": "n", "release": release, "peer": "a:1", "http": "a:2",
            "is_reader": false,
        });
        let (_, refusal) = client.request("POST", "/api/v2/cluster/join", None, &body.to_string()).unwrap();
        assert!(refusal.contains(expected), "{refusal}");
    }

    // canonical/microk8s#4513: an attempt that failed used the token up.
    let busy = TcpListener::bind(("127.0.0.1", second.port)).unwrap();
    second.refused(&[&token], "with the same token");
    drop(busy);
    let third = Host::beside(&first, "third");
    third.refused(&[&token], "already used");
    drop(second.join(&[&token], "add a third host"));

    // zodern/meteor-up#993: a repeated join was refused, because the node was a member already.
    let next = token_in(&run(&first, "cluster invite"));
    second.refused(&[&next], "already has a shop");
    second.refused(&[&token, "--reader"], "has joined without --reader");
    let _second = second.join(&[&token], "node 2 has joined");
    let _third = third.join(&[&next], "one of 3 voters");
    third.refused(&[&third.invite(), "--replace"], "is running");

    let client = first.wait_ready(&mut founder);
    let (_, events) = client.request("GET", "/api/v2/changes?limit=100", Some(&first.shop_key), "").unwrap();
    assert!(events.contains("shop.node_invitation.changed"), "{events}");
    for text in [events, first.log(), second.log()] {
        assert!(!text.contains(secret) && !text.contains(&first.shop_key));
    }

    // canonical/cluster-api-k8s#192: a replacement failed at the address of the former node.
    drop(founder);
    let port = first.http.rsplit_once(':').unwrap().1.parse().unwrap();
    let emptied = Host { port, ..Host::beside(&first, "emptied") };
    fs::create_dir(&emptied.dir).unwrap();
    fs::copy(&first.config, emptied.dir.join("shop.toml")).unwrap();
    let _fourth = emptied.join(&[&third.invite()], "node 4 has joined: it is one of 3 voters");

    let skus = || Client::connect(&first.http)?.request("GET", "/api/v2/skus", Some(&first.shop_key), "");
    wait_for("the shop's data", || skus().is_some_and(|(_, body)| body.contains("A-1")));
}
