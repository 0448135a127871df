//! Three nodes that speak nothing but TLS, to clients and to each other.

use std::{
    fs::{self, File},
    path::PathBuf,
    process::Stdio,
};

use rustix::process::Signal;
use serde_json::Value;
use tempfile::TempDir;

use crate::machine::{Client, Process, agora, free_ports, wait_for};

/// The files and the processes of three nodes.
struct Cluster {
    dir: TempDir,
    http_port: u16,
    running: [Option<Process>; 3],
}

impl Cluster {
    fn start() -> Cluster {
        let (dir, http_port) = (tempfile::tempdir().unwrap(), free_ports(6));
        let mut cluster = Cluster { dir, http_port, running: [None, None, None] };
        let (http, peer) = (http_port.to_string(), (http_port + 3).to_string());
        cluster.run(&["init", "--tls", "--http-port", &http, "--peer-port", &peer, "--dir", &cluster.path("")]);
        (1..=3).for_each(|id| cluster.start_node(id));
        cluster
    }

    fn path(&self, name: &str) -> String {
        self.dir.path().join(name).to_str().unwrap().to_owned()
    }

    fn start_node(&mut self, id: usize) {
        let log = File::options().create(true).append(true).open(self.path(&format!("n{id}.log"))).unwrap();
        let mut command = agora(&[], &["start", "--config", &self.path(&format!("n{id}.toml"))]);
        self.running[id - 1] = Some(Process::start(command.stdout(Stdio::null()).stderr(log)));
    }

    /// Runs a command that succeeds. Returns its output.
    #[track_caller]
    fn run(&self, words: &[&str]) -> String {
        let output = agora(&[], words).output().unwrap();
        assert!(output.status.success(), "{words:?}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap()
    }

    /// Returns the leader, and the number of healthy nodes.
    fn status(&self, config: &str) -> Option<(usize, usize)> {
        let output = agora(&[], &["cluster", "status", "--json", "--config", config]).output().unwrap();
        let status: Value = serde_json::from_slice(&output.stdout).ok()?;
        let healthy = status["members"].as_array()?.iter().filter(|member| member["health"] == "ok").count();
        Some((status["leader"].as_u64()? as usize, healthy))
    }

    /// Places orders on some nodes.
    #[track_caller]
    fn order(&self, ids: &[usize]) {
        let table: toml::Table = fs::read_to_string(self.path("n1.toml")).unwrap().parse().unwrap();
        let key = |name: &str| table["keys"][name].as_str().unwrap().to_owned();
        let nodes = ids.iter().map(|id| format!("https://localhost:{}", self.http_port as usize + id - 1));
        let nodes = nodes.collect::<Vec<_>>().join(",");
        let load = ["--orders", "6", "--connections", "2", "--skus", "2", "--accounts", "1", "--lines", "1"];
        let access = ["--endpoints", &nodes, "--shop-key", &key("shop"), "--admin-key", &key("admin")];
        let figures =
            self.run(&[&["bench", "orders", "--json", "--ca", &self.path("ca.crt")], &load[..], &access].concat());
        let figures: Value = serde_json::from_str(&figures).unwrap();
        assert!(figures["errors"] == 0 && figures["per_second"].as_f64() > Some(0.0), "{figures}");
    }
}

#[test]
fn nodes_with_tls_survive_a_dead_leader_and_reject_a_node_of_another_ca() {
    let mut cluster = Cluster::start();
    let mut leader = 0;
    wait_for("three healthy nodes", || {
        let status = cluster.status(&cluster.path("n1.toml"));
        leader = status.map_or(0, |(leader, _)| leader);
        status.is_some_and(|(_, healthy)| healthy == 3)
    });
    cluster.order(&[1, 2, 3]);
    let plain = Client::connect(&format!("127.0.0.1:{}", cluster.http_port)).unwrap();
    let (status, explanation) = plain.request("GET", "/readyz", None, "").unwrap();
    assert!(status == 400 && explanation.contains("use https://"), "{explanation}");

    cluster.running[leader - 1].take().unwrap().stop(Signal::KILL);
    let others: Vec<usize> = (1..=3).filter(|id| *id != leader).collect();
    cluster.order(&others);

    // The dead node returns with certificates of another CA.
    let other = cluster.path("other");
    cluster.run(&["init", "--tls", "--dir", &other]);
    let config = PathBuf::from(cluster.path(&format!("n{leader}.toml")));
    let mut table: toml::Table = fs::read_to_string(&config).unwrap().parse().unwrap();
    for (key, file) in [("ca", "ca.crt"), ("peer_certificate", "n1.crt"), ("peer_key", "n1.key")] {
        table["tls"][key] = format!("other/{file}").into();
    }
    fs::write(&config, table.to_string()).unwrap();
    cluster.start_node(leader);
    let healthy_one = cluster.path(&format!("n{}.toml", others[0]));
    wait_for("the others to reject it", || {
        let log = |id: &usize| fs::read_to_string(cluster.path(&format!("n{id}.log"))).unwrap();
        others.iter().any(|id| log(id).contains("not signed by a CA that is trusted here"))
    });
    assert_eq!(cluster.status(&healthy_one).unwrap().1, 2);

    // It receives the right ones while it runs.
    let out = cluster.path("new");
    cluster.run(&["certificate", "--ca-key", &cluster.path("ca.key"), "--hosts", "127.0.0.1", "--out", &out]);
    for (from, to) in [("new.crt", "other/n1.crt"), ("new.key", "other/n1.key"), ("ca.crt", "other/ca.crt")] {
        fs::copy(cluster.path(from), cluster.path(to)).unwrap();
    }
    wait_for("the node to return", || cluster.status(&healthy_one).is_some_and(|(_, healthy)| healthy == 3));
    cluster.order(&[leader]);
}
