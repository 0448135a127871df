//! A cluster of real processes for scenarios. Each node has a machine of its own, whose network,
//! power and clock can fail. Tests that do not need this use a [`Lab`](crate::lab::Lab).

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard},
    time::{Duration, Instant},
};

use agora_history::{Micros, NodeId};
use agora_scenario::cluster::{Act, BoxFuture, Cluster, HttpRequest, HttpResponse, Port, SendError};
use bytes::Bytes;
use rustix::process::Signal;
use tokio::{io::AsyncWriteExt, net::TcpStream, task::JoinSet};

use crate::{
    client::Clients,
    config::{self, ADMIN_KEY, Overrides, PEER_PORT, SHOP_KEY},
    environment,
    exits::{BugReport, Exit},
    inside::Inside,
    machine::{Common, Machine, NodeProgram},
    net::{Carried, Network},
};

/// Maximum number of client connections to one node.
const CONNECTIONS_MAX: usize = 256;
/// Maximum number of raw connections.
const RAW_CONNECTIONS_MAX: u32 = 20_000;
/// Maximum number of raw connections that are being opened at the same time.
const RAW_OPENING_MAX: usize = 64;
const RAW_CONNECT_MAX: Duration = Duration::from_secs(10);

#[derive(Clone, Debug)]
pub struct Settings {
    /// Directory for logs, configurations and disk images. Must be absolute.
    pub dir: PathBuf,
    /// Number of founding nodes.
    pub nodes: u64,
    /// Seed for lossy links.
    pub seed: u64,
    /// The program of the nodes.
    pub program: NodeProgram,
    /// The program to which [`Act::SwapBinary`] switches.
    pub other: Option<NodeProgram>,
    /// Applied after [`Settings::usual`].
    pub overrides: Overrides,
    /// Keys that `other` would reject. A node has them only while it runs `program`.
    pub new_keys: Overrides,
    pub disk_bytes: u64,
}

impl Settings {
    /// Returns settings for three nodes of this program on disks of 1 GiB.
    pub fn new(dir: impl Into<PathBuf>, program: NodeProgram) -> Settings {
        Settings {
            dir: dir.into(),
            nodes: 3,
            seed: 0,
            program,
            other: None,
            overrides: Overrides::none(),
            new_keys: Overrides::none(),
            disk_bytes: 1 << 30,
        }
    }

    /// Returns the configuration of all nodes under attack. Logs and memtables are so small that
    /// they are purged, rotated and flushed many times in a run, and the disk is small as well.
    pub fn usual() -> Overrides {
        Overrides::none()
            .set("raft", "log_bytes_max", 32 << 20)
            .set("raft", "snapshot_log_bytes", 4 << 20)
            .set("storage", "memtable_bytes", 1 << 20)
            .set("storage", "journal_bytes_max", 64 << 20)
            .set("storage", "cache_bytes", 32 << 20)
    }
}

struct Inner {
    common: Common,
    network: Network,
    machines: Mutex<BTreeMap<NodeId, Arc<Machine>>>,
    /// Removed machines, whose exits are judged too.
    retired: Mutex<Vec<Arc<Machine>>>,
    clients: Clients,
    began: Instant,
}

/// A cluster. Dropping it kills the processes and removes the machines, but keeps the files.
pub struct Processes {
    inner: Arc<Inner>,
}

impl Processes {
    /// Creates the machines and starts the nodes without waiting until they serve. Blocks for about
    /// a second.
    ///
    /// # Errors
    /// The error of the system.
    pub fn start(inside: Inside, settings: Settings) -> Result<Processes, String> {
        let processes = Processes::prepare(inside, settings)?;
        for node in processes.nodes() {
            processes.inner.start(node)?;
        }
        Ok(processes)
    }

    /// Creates the machines without starting the nodes.
    ///
    /// # Errors
    /// The error of the system.
    pub fn prepare(inside: Inside, settings: Settings) -> Result<Processes, String> {
        let dir = std::path::absolute(&settings.dir).map_err(|error| error.to_string())?;
        std::fs::create_dir_all(&dir).map_err(|error| format!("{}: {error}", dir.display()))?;
        environment::raise_open_files();
        let common = Common {
            dir,
            founders: settings.nodes,
            lineage: 0x0a60_7a00_0000_0000_u128 << 64 | u128::from(settings.seed | 1),
            programs: [Some(settings.program), settings.other].into_iter().flatten().collect(),
            overrides: Settings::usual().and(&settings.overrides),
            new_keys: settings.new_keys,
            disk_bytes: settings.disk_bytes,
        };
        let inner = Inner {
            common,
            network: Network::new(inside, settings.seed)?,
            machines: Mutex::default(),
            retired: Mutex::default(),
            clients: Clients::new(CONNECTIONS_MAX, CONNECTIONS_MAX),
            began: Instant::now(),
        };
        let processes = Processes { inner: Arc::new(inner) };
        for node in 1..=settings.nodes {
            processes.inner.provision(node)?;
        }
        Ok(processes)
    }

    pub fn dir(&self) -> &Path {
        &self.inner.common.dir
    }

    /// Returns a node's machine, for actions that are not in [`Act`].
    ///
    /// # Errors
    /// If there is no such node.
    pub fn machine(&self, node: NodeId) -> Result<Arc<Machine>, String> {
        self.inner.machine(node)
    }

    /// Returns all unexpected exits, including those of removed nodes.
    pub fn exits(&self) -> Vec<Exit> {
        self.inner.ever().iter().flat_map(|machine| machine.exits(self.inner.began)).collect()
    }

    /// Returns the bugs reported in the logs of all nodes, including removed ones. Reads the whole
    /// logs.
    pub fn bug_reports(&self) -> Vec<BugReport> {
        self.inner.ever().iter().flat_map(|machine| machine.bug_reports()).collect()
    }

    /// Returns the counters of packets between the machines.
    pub fn carried(&self) -> Carried {
        self.inner.network.carried()
    }

    /// Returns the used share of a node's disk, from 0 to 1.
    pub fn disk_used(&self, node: NodeId) -> f64 {
        let Ok(machine) = self.machine(node) else { return 0.0 };
        match rustix::fs::statvfs(machine.volume().root()) {
            Ok(disk) if disk.f_blocks > 0 => 1.0 - disk.f_bavail as f64 / disk.f_blocks as f64,
            _ => 0.0,
        }
    }
}

impl Drop for Processes {
    fn drop(&mut self) {
        let machines = self.inner.all();
        for machine in machines.values() {
            machine.lock().kill();
        }
        for (node, machine) in machines {
            machine.lock().reap();
            // Anything that cannot be removed now disappears with the namespaces.
            let _ = machine.volume().unmount();
            let _ = self.inner.network.remove(node);
        }
    }
}

impl Inner {
    fn table(&self) -> MutexGuard<'_, BTreeMap<NodeId, Arc<Machine>>> {
        self.machines.lock().unwrap()
    }

    fn all(&self) -> BTreeMap<NodeId, Arc<Machine>> {
        self.table().clone()
    }

    /// Includes removed machines.
    fn ever(&self) -> Vec<Arc<Machine>> {
        let retired = self.retired.lock().unwrap().clone();
        retired.into_iter().chain(self.all().into_values()).collect()
    }

    fn machine(&self, node: NodeId) -> Result<Arc<Machine>, String> {
        self.table().get(&node).cloned().ok_or_else(|| format!("no node {node}"))
    }

    fn some(&self, nodes: &BTreeSet<NodeId>) -> Result<Vec<Arc<Machine>>, String> {
        nodes.iter().map(|node| self.machine(*node)).collect()
    }

    fn provision(&self, node: NodeId) -> Result<(), String> {
        if self.table().contains_key(&node) {
            return Err(format!("node {node} exists"));
        }
        self.network.add(node)?;
        let machine = Machine::create(&self.common, node)?;
        self.table().insert(node, Arc::new(machine));
        Ok(())
    }

    fn start(&self, node: NodeId) -> Result<(), String> {
        self.machine(node)?.start(&self.common, &self.network)
    }

    fn retire(&self, node: NodeId) -> Result<(), String> {
        let machine = self.machine(node)?;
        let mut state = machine.lock();
        state.kill();
        state.reap();
        drop(state);
        machine.volume().unmount()?;
        std::fs::remove_file(machine.volume().image()).map_err(|error| error.to_string())?;
        self.network.remove(node)?;
        self.clients.forget(&config::addresses(node).1);
        let retired = self.table().remove(&node);
        self.retired.lock().unwrap().extend(retired);
        Ok(())
    }

    fn kill(&self, nodes: &BTreeSet<NodeId>) -> Result<(), String> {
        let machines = self.some(nodes)?;
        let mut states: Vec<_> = machines.iter().map(|machine| machine.lock()).collect();
        for state in &mut states {
            state.kill();
        }
        for state in &mut states {
            state.reap();
        }
        Ok(())
    }

    /// Cuts the power of all at the same moment. They are disconnected first, so that nothing they
    /// send afterwards counts.
    fn power_loss(&self, nodes: &BTreeSet<NodeId>) -> Result<(), String> {
        let machines = self.some(nodes)?;
        let mut states: Vec<_> = machines.iter().map(|machine| machine.lock()).collect();
        for state in &mut states {
            state.expect_power_loss();
        }
        self.network.power_off(&nodes.iter().copied().collect::<Vec<_>>());
        for machine in &machines {
            machine.volume().power_off()?;
        }
        for state in &mut states {
            state.kill();
        }
        for (state, machine) in states.iter_mut().zip(&machines) {
            state.reap();
            state.set_dark();
            machine.volume().power_on()?;
        }
        for node in nodes {
            self.clients.forget(&config::addresses(*node).1);
        }
        Ok(())
    }

    /// Performs the actions that block.
    fn act(&self, act: Act) -> Result<(), String> {
        match act {
            Act::SetLinks { from, to, link } => {
                self.network.set_links(&from, &to, link);
                Ok(())
            }
            Act::SetClientLinks { nodes, link } => {
                self.network.set_client_links(&nodes, link);
                Ok(())
            }
            Act::BlockPeerPorts { from, to } => {
                self.network.block_port(&from, &to, PEER_PORT);
                Ok(())
            }
            Act::ResetConnections { nodes } => self.network.reset_connections(&nodes),
            Act::HealNetwork => {
                self.network.heal();
                Ok(())
            }
            Act::Kill(nodes) => self.kill(&nodes),
            Act::PowerLoss(nodes) => self.power_loss(&nodes),
            Act::Stop(node) => self.machine(node)?.stop(),
            Act::Start(node) => self.start(node),
            Act::Pause(node) => self.machine(node)?.signal(&[Signal::STOP]),
            Act::Resume(node) => self.machine(node)?.signal(&[Signal::CONT]),
            Act::ClockOffset { node, ms } => self.machine(node)?.set_clock(ms),
            Act::BreakDisk { node, fault } => self.machine(node)?.break_disk(fault),
            Act::MendDisk(node) => self.machine(node)?.mend_disk(),
            Act::CrashAt { node, call, n } => self.machine(node)?.crash_at(call, n),
            Act::Corrupt { node, part, damage } => self.machine(node)?.corrupt(part, damage).map(drop),
            Act::KeepDirectory(node) => self.machine(node)?.keep(),
            Act::RestoreDirectory(node) => self.machine(node)?.restore(),
            Act::Wipe(node) => self.machine(node)?.wipe(),
            Act::Refound(node) => self.machine(node)?.refound(&self.common),
            Act::Provision(node) => self.provision(node).and_then(|()| self.start(node)),
            Act::Retire(node) => self.retire(node),
            Act::SwapBinary(node) if self.common.programs.len() > 1 => {
                self.machine(node)?.swap_program(&self.common);
                Ok(())
            }
            other => Err(format!("{other:?} is not supported here")),
        }
    }
}

impl Cluster for Processes {
    fn harness(&self) -> &'static str {
        "processes"
    }

    fn nodes(&self) -> Vec<NodeId> {
        self.inner.table().keys().copied().collect()
    }

    fn is_up(&self, node: NodeId) -> bool {
        self.inner.machine(node).is_ok_and(|machine| machine.is_up())
    }

    fn now(&self) -> Micros {
        Micros::try_from(self.inner.began.elapsed().as_micros()).unwrap_or(Micros::MAX)
    }

    fn send(
        &self,
        node: NodeId,
        request: HttpRequest,
        deadline: Duration,
    ) -> BoxFuture<'_, Result<HttpResponse, SendError>> {
        Box::pin(async move {
            let (_, address) = config::addresses(node);
            let request = request.to_address(&address).map_err(|error| SendError::NotSent(error.to_string()))?;
            self.inner.clients.send(&address, request, deadline).await.map(HttpResponse::from)
        })
    }

    fn addresses(&self, node: NodeId) -> (String, String) {
        config::addresses(node)
    }

    fn keys(&self) -> (String, String) {
        (SHOP_KEY.to_owned(), ADMIN_KEY.to_owned())
    }

    fn supports(&self, act: &Act) -> bool {
        match act {
            Act::SwapBinary(_) => self.inner.common.programs.len() > 1,
            _ => true,
        }
    }

    fn act(&self, act: Act) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(async move {
            if let Act::RawConnections { node, port, count, bytes, hold_ms } = act {
                return raw_connections(node, port, count, bytes, Duration::from_millis(hold_ms)).await;
            }
            let inner = self.inner.clone();
            let done = tokio::task::spawn_blocking(move || inner.act(act)).await;
            done.unwrap_or_else(|error| Err(error.to_string()))
        })
    }

    fn evidence(&self) -> String {
        let carried = self.carried();
        let nodes: String = self.inner.ever().iter().map(|machine| machine.evidence()).collect();
        format!("packets: {carried:?}\n{nodes}")
    }
}

async fn raw_connections(node: NodeId, port: Port, count: u32, bytes: Bytes, hold: Duration) -> Result<(), String> {
    if count > RAW_CONNECTIONS_MAX {
        return Err(format!("{count} connections, at most {RAW_CONNECTIONS_MAX}"));
    }
    let (peer, http) = config::addresses(node);
    let address = match port {
        Port::Http => http,
        Port::Peer => peer,
    };
    let mut opening = JoinSet::new();
    let mut open = Vec::new();
    for number in 0..=count {
        // The last iteration waits for all connections.
        while opening.len() >= if number == count { 1 } else { RAW_OPENING_MAX } {
            match opening.join_next().await {
                Some(Ok(Ok(stream))) => open.push(stream),
                Some(Ok(Err(error))) => return Err(error),
                Some(Err(error)) => return Err(error.to_string()),
                None => break,
            }
        }
        if number < count {
            let (address, bytes) = (address.clone(), bytes.clone());
            opening.spawn(async move { open_raw(&address, &bytes).await });
        }
    }
    tokio::spawn(async move {
        tokio::time::sleep(hold).await;
        drop(open);
    });
    Ok(())
}

async fn open_raw(address: &str, bytes: &Bytes) -> Result<TcpStream, String> {
    let connect = tokio::time::timeout(RAW_CONNECT_MAX, TcpStream::connect(address)).await;
    let mut stream = connect.map_err(|_| format!("no connection to {address}"))?.map_err(|error| error.to_string())?;
    // The node may close the connection, which is a valid response.
    let _ = stream.write_all(bytes).await;
    Ok(stream)
}
