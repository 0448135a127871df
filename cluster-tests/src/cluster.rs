//! Real node processes on loopback: a [`Lab`] whose failures end the test, and functions that wait
//! for a state.
//!
//! A [`Cluster`] kills its processes when it is dropped, also in a panic. If the test process
//! itself is killed, the nodes exit because their standard input is closed. Data directories are
//! removed after a successful test. After a failure they are kept, and their path is printed.

use std::{
    fs::File,
    ops::Deref,
    path::Path,
    process::{Child, ExitStatus, Stdio},
    sync::{
        Arc, Weak,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use agora_process::{NodeProgram, lab::Lab};
use rustix::process::Signal;
use serde_json::Value;

use crate::{
    client::{Answer, Call, Client, Endpoint, Reply},
    config::{ADMIN_KEY, Overrides, SHOP_KEY},
    environment,
    turn::Turn,
};

/// Time to elect a leader on a machine that is busy with other tests.
pub const SETTLE_TIMEOUT: Duration = Duration::from_secs(60);
/// Time for a node to exit after SIGTERM.
pub const STOP_TIMEOUT: Duration = Duration::from_secs(45);
const POLL: Duration = Duration::from_millis(50);

/// The nodes of one cluster. Their addresses and files are those of its [`Lab`].
pub struct Cluster {
    /// Dropped before the directory, so that no node runs without its files.
    lab: Lab,
    dir: Option<tempfile::TempDir>,
    /// A test has failed, so the data directories are kept.
    failed: AtomicBool,
    /// Returned after the nodes have stopped.
    _turn: Arc<Turn>,
}

impl Deref for Cluster {
    type Target = Lab;

    fn deref(&self) -> &Lab {
        &self.lab
    }
}

impl Cluster {
    /// Founds a cluster of `count` nodes and waits until it has a leader that all of them follow.
    ///
    /// # Panics
    /// If it does not start.
    pub async fn start(binary: &str, count: u64, overrides: Overrides) -> Cluster {
        let cluster = Cluster::prepare(binary, count, overrides);
        for id in 1..=count {
            cluster.start_node(id);
        }
        cluster.wait_ready().await;
        cluster
    }

    /// Waits for the test's [`Turn`], writes the configurations of `count` nodes and starts none.
    pub fn prepare(binary: &str, count: u64, overrides: Overrides) -> Cluster {
        Cluster::prepare_on_disks(&NodeProgram::agora(binary), count, None, overrides)
    }

    /// Like [`Self::prepare`]. With `disk_bytes`, each node has a file system of its own, which needs root.
    pub fn prepare_on_disks(
        program: &NodeProgram,
        count: u64,
        disk_bytes: Option<u64>,
        overrides: Overrides,
    ) -> Cluster {
        let turn = Turn::busy();
        let dir = tempfile::Builder::new().prefix("agora-test-").tempdir().expect("a temporary directory");
        let lab = Lab::new(program, dir.path(), count, disk_bytes, overrides);
        Cluster { lab: lab.expect("the nodes' files"), dir: Some(dir), failed: AtomicBool::new(false), _turn: turn }
    }

    /// Prepares one more node, which is not a founding member and has to be added.
    pub fn prepare_joiner(&self, id: u64) {
        self.lab.prepare_joiner(id).expect("a node's files");
    }

    /// Starts a stopped node with its current data directory.
    ///
    /// # Panics
    /// If it is running.
    pub fn start_node(&self, id: u64) {
        self.lab.start(id).expect("a node that starts");
    }

    /// Starts a stopped node with another binary, such as an earlier release.
    ///
    /// # Panics
    /// If it is running.
    pub fn start_node_with(&self, id: u64, binary: &Path) {
        self.lab.start_with(id, &NodeProgram::agora(binary)).expect("a node that starts");
    }

    /// Sends SIGKILL and waits until the process has exited.
    ///
    /// # Panics
    /// If it is not running.
    pub fn kill(&self, id: u64) {
        self.kill_all(&[id]);
    }

    /// Sends SIGKILL to several nodes, and only then waits for them.
    ///
    /// # Panics
    /// If one of them is not running.
    pub fn kill_all(&self, ids: &[u64]) {
        for id in ids {
            self.pid_of(*id);
        }
        self.lab.kill_all(ids).expect("kill -9 of own children");
    }

    /// Sends SIGTERM and returns the exit status.
    ///
    /// # Panics
    /// If it does not exit within [`STOP_TIMEOUT`].
    pub fn terminate(&self, id: u64) -> ExitStatus {
        self.signal(id, Signal::TERM);
        self.wait_exit(id, STOP_TIMEOUT).unwrap_or_else(|| {
            self.kill(id);
            panic!("node {id} did not exit within {STOP_TIMEOUT:?} of SIGTERM\n{}", self.log_tail(id))
        })
    }

    /// Pauses a node (SIGSTOP).
    pub fn pause(&self, id: u64) {
        self.signal(id, Signal::STOP);
    }

    /// Resumes a paused node (SIGCONT).
    pub fn resume(&self, id: u64) {
        self.signal(id, Signal::CONT);
    }

    fn signal(&self, id: u64, signal: Signal) {
        self.lab.signal(id, signal).expect("a signal to an own child");
    }

    fn pid_of(&self, id: u64) -> u32 {
        self.lab.pid(id).unwrap_or_else(|| panic!("node {id} is not running"))
    }

    /// Waits until a node exits by itself. Returns `None` if it still runs after `patience`.
    pub fn wait_exit(&self, id: u64, patience: Duration) -> Option<ExitStatus> {
        self.pid_of(id);
        wait_for(patience, || self.lab.left(id))
    }

    /// Fails the test if a node has exited that should run.
    ///
    /// # Panics
    /// With the end of the node's log.
    #[track_caller]
    pub fn assert_running(&self) {
        for id in self.running() {
            if let Some(status) = self.lab.left(id) {
                panic!("node {id} exited with {status}\n{}", self.log_tail(id));
            }
        }
    }

    /// Returns the ids of the running nodes.
    pub fn running(&self) -> Vec<u64> {
        self.lab.nodes().into_iter().filter(|id| self.lab.pid(*id).is_some()).collect()
    }

    /// Returns the output of all starts of a node.
    pub fn log(&self, id: u64) -> String {
        self.lab.output_since(id, 0)
    }

    /// Returns the last lines of a node's output.
    pub fn log_tail(&self, id: u64) -> String {
        let log = self.log(id);
        let lines: Vec<&str> = log.lines().collect();
        lines[lines.len().saturating_sub(25)..].join("\n")
    }

    /// Returns the resident memory of a running node in KiB: current and peak.
    pub fn memory_kib(&self, id: u64) -> (u64, u64) {
        let pid = self.pid_of(id);
        let status = std::fs::read_to_string(format!("/proc/{pid}/status")).expect("/proc of an own child");
        let field = |name: &str| -> u64 {
            let line = status.lines().find(|line| line.starts_with(name));
            let figure = line.and_then(|line| line.split_whitespace().nth(1)).and_then(|text| text.parse().ok());
            figure.unwrap_or_else(|| panic!("no {name} in /proc/{pid}/status"))
        };
        (field("VmRSS:"), field("VmHWM:"))
    }

    /// Returns a client of all nodes, with connections of its own.
    pub fn client(&self) -> Client {
        Client::new(self.endpoints(), SHOP_KEY, ADMIN_KEY)
    }

    pub fn endpoints(&self) -> Vec<Endpoint> {
        self.lab.nodes().into_iter().map(|id| (id, self.lab.http(id))).collect()
    }

    /// Waits until every running node is ready and all name the same running leader, and returns
    /// its id.
    ///
    /// # Panics
    /// If that takes longer than [`SETTLE_TIMEOUT`].
    pub async fn wait_ready(&self) -> u64 {
        let client = self.client();
        let deadline = Instant::now() + SETTLE_TIMEOUT;
        let mut seen = String::new();
        loop {
            self.assert_running();
            let running = self.running();
            let mut leaders = Vec::new();
            seen.clear();
            for id in &running {
                let ready = client.send(*id, &Call::get("/readyz").timeout(Duration::from_secs(2))).await;
                let leader = self.leader_seen_by(&client, *id).await;
                seen.push_str(&format!("node {id}: readyz {}, leader {leader:?}; ", ready.label()));
                if matches!(&ready, Reply::Answer(answer) if answer.status == 200) {
                    leaders.push(leader);
                }
            }
            if leaders.len() == running.len()
                && let Some(Some(leader)) = leaders.first()
                && running.contains(leader)
                && leaders.iter().all(|other| *other == Some(*leader))
            {
                return *leader;
            }
            assert!(Instant::now() < deadline, "no leader within {SETTLE_TIMEOUT:?}: {seen}\n{}", self.all_tails());
            tokio::time::sleep(POLL).await;
        }
    }

    /// Waits until a running node reports itself as the leader, and returns its id.
    ///
    /// # Panics
    /// If that takes longer than [`SETTLE_TIMEOUT`].
    pub async fn wait_leader(&self) -> u64 {
        let client = self.client();
        let deadline = Instant::now() + SETTLE_TIMEOUT;
        loop {
            self.assert_running();
            for id in self.running() {
                if self.leader_seen_by(&client, id).await == Some(id) {
                    return id;
                }
            }
            assert!(Instant::now() < deadline, "no leader within {SETTLE_TIMEOUT:?}\n{}", self.all_tails());
            tokio::time::sleep(POLL).await;
        }
    }

    /// Waits until a started node answers its liveness probe.
    ///
    /// # Panics
    /// If that takes longer than [`SETTLE_TIMEOUT`].
    pub async fn wait_live(&self, id: u64) {
        let client = self.client();
        let deadline = Instant::now() + SETTLE_TIMEOUT;
        while !matches!(client.send(id, &Call::get("/livez")).await, Reply::Answer(answer) if answer.status == 200) {
            self.assert_running();
            assert!(
                Instant::now() < deadline,
                "node {id} is not live within {SETTLE_TIMEOUT:?}\n{}",
                self.log_tail(id)
            );
            tokio::time::sleep(POLL).await;
        }
    }

    /// Repeats a request to one node until its response meets a condition.
    ///
    /// # Panics
    /// If that takes longer than [`SETTLE_TIMEOUT`].
    pub async fn wait_answer(&self, id: u64, call: &Call, is_met: impl Fn(&Answer) -> bool) -> Answer {
        let (client, deadline) = (self.client(), Instant::now() + SETTLE_TIMEOUT);
        loop {
            self.assert_running();
            match client.send(id, call).await {
                Reply::Answer(answer) if is_met(&answer) => return answer,
                other => assert!(Instant::now() < deadline, "node {id} stays at {other:?}\n{}", self.all_tails()),
            }
            tokio::time::sleep(POLL).await;
        }
    }

    /// Starts a new node, and adds it without a vote through node `via`. The others connect to `peer`.
    pub async fn add_learner(&self, via: u64, id: u64, peer: &str) {
        self.start_node(id);
        let body = serde_json::json!({"id": id, "peer": peer, "http": self.http(id)});
        self.wait_answer(via, &Call::post("/cluster/members", body), |answer| answer.status == 200).await;
        self.wait_ready().await;
    }

    /// Returns the leader that a node names, if it responds.
    pub async fn leader_seen_by(&self, client: &Client, id: u64) -> Option<u64> {
        self.status_of(client, id).await.and_then(|status| status["leader"].as_u64())
    }

    /// Returns the `cluster/status` of a node, if it responds.
    pub async fn status_of(&self, client: &Client, id: u64) -> Option<Value> {
        match client.send(id, &Call::get("/cluster/status").timeout(Duration::from_secs(3))).await {
            Reply::Answer(answer @ Answer { status: 200, .. }) => Some(answer.json()),
            _ => None,
        }
    }

    /// Returns a running node that is not the leader.
    pub async fn follower(&self) -> u64 {
        let leader = self.wait_ready().await;
        self.running().into_iter().find(|id| *id != leader).expect("more than one node")
    }

    /// Returns the sum of a counter or gauge over its labels, from a node's `/metrics`.
    ///
    /// # Panics
    /// If the node does not have this metric.
    pub async fn metric(&self, client: &Client, id: u64, name: &str) -> f64 {
        let answer = client.ask(id, &Call::get("/metrics")).await;
        assert_eq!(answer.status, 200, "metrics of node {id}: {}", answer.text());
        metric_in(&answer.text(), name).unwrap_or_else(|| panic!("node {id} has no metric {name}:\n{}", answer.text()))
    }

    fn all_tails(&self) -> String {
        self.lab.nodes().iter().map(|id| format!("--- log of node {id}\n{}\n", self.log_tail(*id))).collect()
    }
}

/// Returns the sum of the samples of `name` (or `name_total`) in a Prometheus text.
pub fn metric_in(text: &str, name: &str) -> Option<f64> {
    let total = format!("{name}_total");
    let samples = text.lines().filter_map(|line| {
        let (series, value) = line.rsplit_once(' ')?;
        let bare = series.split('{').next()?;
        if bare == name || bare == total { value.parse::<f64>().ok() } else { None }
    });
    samples.reduce(|sum, value| sum + value)
}

/// Waits until a child exits, without killing it.
pub fn wait_exit(child: &mut Child, patience: Duration) -> Option<ExitStatus> {
    wait_for(patience, || child.try_wait().expect("the state of an own child"))
}

fn wait_for(patience: Duration, mut left: impl FnMut() -> Option<ExitStatus>) -> Option<ExitStatus> {
    let deadline = Instant::now() + patience;
    loop {
        let status = left();
        if status.is_some() || Instant::now() > deadline {
            return status;
        }
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// A child process that is killed when it is dropped.
pub struct Killed(pub Child);

impl Killed {
    /// Starts a node with a configuration that the harness did not write. Its output goes to the
    /// file `log`.
    ///
    /// # Panics
    /// If it does not start.
    pub fn node(binary: &str, config: &Path, log: &Path) -> Killed {
        let log = File::create(log).expect("a log file");
        let child = environment::command(binary)
            .args(["start", "--exit-with-stdin", "--config"])
            .arg(config)
            .stdin(Stdio::piped())
            .stdout(log.try_clone().expect("a second handle on the log"))
            .stderr(log)
            .spawn();
        Killed(child.expect("the node starts"))
    }
}

impl Drop for Killed {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if (std::thread::panicking() || self.failed.load(Ordering::Relaxed))
            && let Some(dir) = self.dir.take()
        {
            eprintln!("data directories and logs are kept in {}", dir.keep().display());
        }
    }
}

/// A cluster shared by the tests of a file that do not harm it. The first test starts it, and the
/// last one to finish stops it. They use it one at a time, because it has the [`Turn`] of one test.
pub struct Shared {
    slot: tokio::sync::Mutex<Weak<Cluster>>,
    in_use: tokio::sync::Mutex<()>,
}

impl Shared {
    pub const fn new() -> Shared {
        Shared { slot: tokio::sync::Mutex::const_new(Weak::new()), in_use: tokio::sync::Mutex::const_new(()) }
    }

    /// Returns the running cluster when it is free, or starts one.
    pub async fn lease(&'static self, binary: &str, count: u64, overrides: Overrides) -> Lease {
        let mut slot = self.slot.lock().await;
        let cluster = match slot.upgrade() {
            Some(cluster) => cluster,
            None => Arc::new(Cluster::start(binary, count, overrides).await),
        };
        *slot = Arc::downgrade(&cluster);
        drop(slot);
        Lease { cluster, _in_use: self.in_use.lock().await }
    }
}

impl Default for Shared {
    fn default() -> Shared {
        Shared::new()
    }
}

pub struct Lease {
    cluster: Arc<Cluster>,
    _in_use: tokio::sync::MutexGuard<'static, ()>,
}

impl Deref for Lease {
    type Target = Cluster;

    fn deref(&self) -> &Cluster {
        &self.cluster
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.cluster.failed.store(true, Ordering::Relaxed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_metric_is_summed_over_its_labels() {
        let text = "# TYPE a counter\na_total{x=\"1\"} 2\na_total{x=\"2\"} 3\na_other 9\nb 4.5\n";
        assert_eq!(metric_in(text, "a"), Some(5.0));
        assert_eq!(metric_in(text, "b"), Some(4.5));
        assert_eq!(metric_in(text, "c"), None);
    }
}
