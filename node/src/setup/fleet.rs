//! Several nodes on this machine as child processes, for `agora dev` and `agora bench`.
//!
//! The children are ordinary nodes, `agora start --config …`, each with a log file. Killing one is
//! therefore a real failure, and it can be restarted by hand. Their standard input is a pipe that
//! this process holds: however this process exits, the pipe closes and they shut down. Each child
//! has its own process group, so that Ctrl-C reaches only this process, which then stops the
//! children in order.

use std::{
    fs::{self, OpenOptions},
    net::TcpListener,
    path::{Path, PathBuf},
    process::{ExitStatus, Stdio},
    time::Duration,
};

use agora_client::Client;
use anyhow::{Context, bail, ensure};
use http::Method;
use tokio::{
    process::{Child, ChildStdin, Command},
    sync::{mpsc, oneshot},
    time::{Instant, sleep, timeout},
};

use crate::{
    config::{Address, Config},
    terminal::stderr,
};

/// Time within which every node of a cluster must be ready.
pub const READY_TIMEOUT: Duration = Duration::from_secs(60);
/// Timeout of one readiness probe. Between two probes, the fleet checks whether a node has exited.
const PROBE_TIMEOUT: Duration = Duration::from_millis(500);
/// Time that a node has to shut down before it is killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(20);
/// Size in bytes above which a log file is renamed when its node starts. One old file is kept.
const LOG_FILE_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// Maximum number of log lines shown when a node fails to start.
const TAIL_LINES_MAX: usize = 5;

/// The files and addresses of one node, running or not.
#[derive(Clone, Debug)]
pub struct NodePlace {
    pub id: u64,
    pub config: PathBuf,
    /// File that receives the node's standard output and standard error.
    pub log: PathBuf,
    pub http: Address,
    pub peer: Address,
}

/// Reads the nodes of a fleet from the files `n1.toml` … in `dir`. Also returns the configuration
/// of the first node, whose keys are the same on all nodes.
pub fn places(dir: &Path, nodes: u16) -> anyhow::Result<(Vec<NodePlace>, Config)> {
    let mut places = Vec::new();
    let mut first = None;
    for id in 1..=u64::from(nodes) {
        let path = dir.join(format!("n{id}.toml"));
        let config = Config::load(&path)?;
        places.push(NodePlace {
            id,
            log: dir.join(format!("n{id}.log")),
            http: config.http.listen.clone(),
            peer: config.peer_listen.clone(),
            config: path,
        });
        first.get_or_insert(config);
    }
    let first = first.context("a fleet has at least one node")?;
    Ok((places, first))
}

/// Returns an error that names all ports that are in use. `hint` says how to choose others.
pub fn check_ports(places: &[NodePlace], hint: &str) -> anyhow::Result<()> {
    let addresses = places.iter().flat_map(|place| [&place.http, &place.peer]);
    let taken: Vec<String> = addresses
        .filter(|address| TcpListener::bind(address.to_string()).is_err())
        .map(|address| address.to_string())
        .collect();
    ensure!(
        taken.is_empty(),
        "cannot listen on {}: something else does, perhaps an earlier run; {hint}",
        taken.join(", ")
    );
    Ok(())
}

/// The exit of a node's process.
#[derive(Debug)]
pub struct Exited {
    pub id: u64,
    /// Exit code or signal, for a message.
    pub status: String,
}

/// A running child process, with the channels that stop it.
struct RunningNode {
    id: u64,
    pid: u32,
    stdin: Option<ChildStdin>,
    kill: Option<oneshot::Sender<()>>,
    done: oneshot::Receiver<()>,
}

/// The running child processes.
pub struct Fleet {
    pub program: PathBuf,
    running: Vec<RunningNode>,
    exit_sender: mpsc::Sender<Exited>,
    exits: mpsc::Receiver<Exited>,
}

impl Fleet {
    /// Starts a child process for every node, without waiting until they are ready.
    pub fn start(places: &[NodePlace]) -> anyhow::Result<Fleet> {
        Fleet::start_with(&std::env::current_exe().context("cannot find the path of this program")?, places)
    }

    /// Starts the nodes with the given `agora` program.
    pub fn start_with(program: &Path, places: &[NodePlace]) -> anyhow::Result<Fleet> {
        let (exit_sender, exits) = mpsc::channel(places.len().max(1));
        let mut fleet = Fleet { program: program.to_owned(), running: Vec::new(), exit_sender, exits };
        for place in places {
            fleet.start_node(place)?;
        }
        Ok(fleet)
    }

    /// Starts a node that is not running, and returns its process id.
    pub fn start_node(&mut self, place: &NodePlace) -> anyhow::Result<u32> {
        let node = spawn(&self.program, place, self.exit_sender.clone())?;
        Ok(self.running.push_mut(node).pid)
    }

    /// Returns pairs of node id and process id.
    pub fn pids(&self) -> Vec<(u64, u32)> {
        self.running.iter().map(|child| (child.id, child.pid)).collect()
    }

    /// Waits until every node is ready. Returns an error as soon as one exits before that.
    pub async fn ready(&mut self, places: &[NodePlace]) -> anyhow::Result<()> {
        let deadline = Instant::now() + READY_TIMEOUT;
        for place in places {
            let client = Client::new(vec![place.http.clone()], None, PROBE_TIMEOUT)?;
            loop {
                let last = match client.send(Method::GET, "/readyz", None, None).await {
                    Ok(answer) if answer.status == 200 => break,
                    Ok(answer) => format!("/readyz returned {}", answer.body),
                    Err(error) => format!("{error:#}"),
                };
                if let Ok(exited) = self.exits.try_recv() {
                    let log = places.iter().find(|place| place.id == exited.id).map(|place| place.log.as_path());
                    bail!(
                        "node {} exited before it was ready ({}){}",
                        exited.id,
                        exited.status,
                        log.map(tail).unwrap_or_default()
                    );
                }
                if Instant::now() >= deadline {
                    bail!("node {} is not ready after {READY_TIMEOUT:?}: {last}{}", place.id, tail(&place.log));
                }
                sleep(Duration::from_millis(25)).await;
            }
        }
        Ok(())
    }

    /// Waits until a child exits. Never resolves if none is left.
    pub async fn next_exit(&mut self) -> Exited {
        let exited = self.exits.recv().await.expect("the fleet has a sender");
        self.running.retain(|child| child.id != exited.id);
        exited
    }

    /// Stops all children at once by closing their standard input, and kills those that do not stop
    /// within [`STOP_TIMEOUT`].
    pub async fn stop(&mut self) {
        for child in &mut self.running {
            child.stdin = None;
        }
        let deadline = Instant::now() + STOP_TIMEOUT;
        for mut child in self.running.drain(..) {
            let left = deadline.saturating_duration_since(Instant::now());
            if timeout(left, &mut child.done).await.is_err() {
                stderr::say(&format!(
                    "agora: node {} (pid {}) did not stop within {STOP_TIMEOUT:?}; killing it",
                    child.id, child.pid
                ));
                if let Some(kill) = child.kill.take() {
                    // The receiver is dropped only if the child has exited at this very moment.
                    let _ = kill.send(());
                }
                let _ = child.done.await;
            }
        }
    }
}

fn spawn(program: &Path, place: &NodePlace, exits: mpsc::Sender<Exited>) -> anyhow::Result<RunningNode> {
    let log = log_file(&place.log)?;
    let mut child = Command::new(program)
        .arg("start")
        .arg("--config")
        .arg(&place.config)
        .arg("--exit-with-stdin")
        .env(crate::config::operation::TRUSTS_CLOCKS, "1")
        .stdin(Stdio::piped())
        .stdout(log.try_clone().context("cannot share the log file")?)
        .stderr(log)
        .process_group(0)
        .kill_on_drop(true)
        .spawn()
        .with_context(|| format!("cannot start {}", program.display()))?;
    let pid = child.id().context("the child has no process id")?;
    let stdin = child.stdin.take();
    let (kill, killed) = oneshot::channel();
    let (finished, done) = oneshot::channel();
    let id = place.id;
    tokio::spawn(async move {
        let status = watch(&mut child, killed).await;
        // The receivers are dropped if the fleet no longer exists.
        let _ = exits.send(Exited { id, status }).await;
        let _ = finished.send(());
    });
    Ok(RunningNode { id, pid, stdin, kill: Some(kill), done })
}

async fn watch(child: &mut Child, killed: oneshot::Receiver<()>) -> String {
    let ended = tokio::select! {
        ended = child.wait() => ended,
        Ok(()) = killed => match child.kill().await {
            Ok(()) => child.wait().await,
            Err(error) => Err(error),
        },
    };
    match ended {
        Ok(status) => describe(status),
        Err(error) => format!("cannot wait for it: {error}"),
    }
}

fn describe(status: ExitStatus) -> String {
    use std::os::unix::process::ExitStatusExt;
    match (status.code(), status.signal()) {
        (Some(code), _) => format!("exit code {code}"),
        (None, Some(signal)) => format!("signal {signal}"),
        (None, None) => "unknown status".to_owned(),
    }
}

/// Opens a log file for appending, after renaming a large one.
fn log_file(path: &Path) -> anyhow::Result<fs::File> {
    if fs::metadata(path).is_ok_and(|meta| meta.len() > LOG_FILE_BYTES_MAX) {
        fs::rename(path, path.with_extension("log.old"))
            .with_context(|| format!("cannot rename {}", path.display()))?;
    }
    OpenOptions::new().create(true).append(true).open(path).with_context(|| format!("cannot open {}", path.display()))
}

/// Returns the last lines of a log file, for an error message.
pub fn tail(path: &Path) -> String {
    let text = fs::read_to_string(path).unwrap_or_default();
    let lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
    let from = lines.len().saturating_sub(TAIL_LINES_MAX);
    let mut out = format!("; last lines of {}:", path.display());
    for line in &lines[from..] {
        out.push_str("\n  ");
        out.push_str(line);
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_taken_port_is_named() {
        let holder = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = holder.local_addr().unwrap().port();
        let other = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
        let place = NodePlace {
            id: 1,
            config: PathBuf::new(),
            log: PathBuf::new(),
            http: Address::new("127.0.0.1", port).unwrap(),
            peer: Address::new("127.0.0.1", other).unwrap(),
        };
        let error = check_ports(&[place], "choose --http-port").unwrap_err().to_string();
        assert_eq!(
            error,
            format!(
                "cannot listen on 127.0.0.1:{port}: something else does, perhaps an earlier run; choose --http-port"
            )
        );
    }

    #[test]
    fn the_tail_of_a_log_is_short() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("n1.log");
        fs::write(&path, "1\n2\n3\n\n4\n5\n6\n7\n").unwrap();
        assert_eq!(tail(&path), format!("; last lines of {}:\n  3\n  4\n  5\n  6\n  7", path.display()));
    }
}
