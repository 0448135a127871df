//! The three nodes that a benchmark starts itself, as child processes in a temporary directory.

use std::{
    fs,
    net::TcpListener,
    path::{Path, PathBuf},
};

use agora_api::KeyUse;
use agora_client::http_port::HttpPort;
use agora_load::outage::{NodeFault, NodeOutage};
use agora_storage::twin;
use anyhow::{Context, anyhow, bail, ensure};
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;
use tokio::{process::Command, sync::mpsc, time::timeout};

use crate::{
    config::keys::Setting,
    setup::{
        fleet::{self, Exited, Fleet, NodePlace},
        init::{self, Plan, Secrets},
    },
    terminal::stderr,
};

/// Number of nodes that a benchmark starts.
pub const NODES: u16 = 3;
/// Range of the ports for the nodes. It lies below the ports that the kernel uses for outgoing
/// connections, of which a benchmark opens many, and above those that tests give to their nodes.
const PORTS: std::ops::Range<u16> = 28_000..32_000;

/// Beginning of the warning that a starting node logs when it discards its rows as damaged.
const ROWS_DISCARDED: &str = "rows given up";

/// Three nodes in a temporary directory, which is deleted after the benchmark.
pub struct OwnCluster {
    dir: TempDir,
    places: Vec<NodePlace>,
    fleet: Fleet,
    /// Bearer key of the shop.
    pub shop_key: String,
    /// Bearer key of cluster administration.
    pub admin_key: String,
    /// Key that signs the callbacks of the mock provider.
    pub mock_key: [u8; 32],
}

impl OwnCluster {
    /// Starts the nodes with the given settings and waits until they are ready. They begin empty,
    /// or with a copy of the filled nodes in `data`. Without `program`, they run this one.
    pub async fn start(
        settings: &[Setting],
        data: Option<&Path>,
        program: Option<&Path>,
    ) -> anyhow::Result<OwnCluster> {
        let mut builder = tempfile::Builder::new();
        builder.prefix("agora-bench-");
        // The directory is created in `data`, because files can only be shared within a file
        // system.
        let dir = data.map_or_else(|| builder.tempdir(), |data| builder.tempdir_in(data));
        let dir = dir.context("cannot create a temporary directory")?;
        match (data, program) {
            (Some(data), _) => copy(data, dir.path(), settings)?,
            (None, Some(program)) => init_with(program, dir.path(), settings).await?,
            (None, None) => {
                let plan = plan(free_ports(2 * NODES)?, settings);
                init::write_files(dir.path(), &plan.drafts(&Secrets::fresh()?)?)?;
            }
        }
        let (places, config) = fleet::places(dir.path(), NODES)?;
        let mock_key = *crate::operation::keys::keyring(&config)?.keys().in_use().derived(KeyUse::MockProvider);
        let mut fleet = program.map_or_else(|| Fleet::start(&places), |program| Fleet::start_with(program, &places))?;
        if let Err(error) = fleet.ready(&places).await {
            fleet.stop().await;
            return Err(error);
        }
        let (shop_key, admin_key) = (config.shop_key.reveal().to_owned(), config.admin_key.reveal().to_owned());
        Ok(OwnCluster { dir, places, fleet, shop_key, admin_key, mock_key })
    }

    /// Returns the HTTP ports of the nodes.
    pub fn endpoints(&self) -> Vec<HttpPort> {
        self.places.iter().map(|place| place.http.clone().into()).collect()
    }

    /// Returns the process ids of the nodes, in the order of their addresses.
    pub fn pids(&self) -> Vec<u32> {
        self.fleet.pids().into_iter().map(|(_, pid)| pid).collect()
    }

    /// Resolves with an error message when a node exits, which none should.
    pub async fn broken(&mut self) -> String {
        let exited = self.fleet.next_exit().await;
        self.describe(&exited)
    }

    fn describe(&self, exited: &Exited) -> String {
        let log = self.places.iter().find(|place| place.id == exited.id).map(|place| fleet::tail(&place.log));
        format!("node {} exited ({}){}", exited.id, exited.status, log.unwrap_or_default())
    }

    /// Causes the requested outages, until a node exits by itself or does not become ready again.
    pub async fn supervise(&mut self, mut outages: mpsc::Receiver<NodeOutage>) -> anyhow::Error {
        loop {
            let outage = tokio::select! {
                broken = self.broken() => return anyhow!(broken),
                Some(outage) = outages.recv() => outage,
            };
            match self.interrupt(&outage).await {
                // The run may have ended meanwhile.
                Ok(pid) => _ = outage.back.send(pid),
                Err(error) => return error,
            }
        }
    }

    /// Returns the process id that the node has afterwards.
    async fn interrupt(&mut self, outage: &NodeOutage) -> anyhow::Result<u32> {
        let place = self.places[outage.node].clone();
        let (_, mut pid) = self.fleet.pids().into_iter().find(|(id, _)| *id == place.id).context("a node is gone")?;
        let process = Pid::from_raw(pid.try_into()?).context("a node has no process id")?;
        let paused = match outage.fault {
            NodeFault::Pause => Some(PausedProcess::new(process)?),
            NodeFault::Kill => {
                kill_process(process, Signal::KILL)?;
                let exited = self.fleet.next_exit().await;
                ensure!(exited.id == place.id, self.describe(&exited));
                None
            }
        };
        if let Ok(broken) = timeout(outage.length, self.broken()).await {
            bail!(broken);
        }

        match paused {
            Some(paused) => drop(paused),
            None => pid = self.fleet.start_node(&place)?,
        }
        self.fleet.ready(&self.places).await?;

        // A node rebuilds lost rows by itself, so only its log shows the loss.
        let log = fs::read(&place.log).with_context(|| format!("cannot read {}", place.log.display()))?;
        ensure!(!String::from_utf8_lossy(&log).contains(ROWS_DISCARDED), "node {} has lost its rows", place.id);
        Ok(pid)
    }

    /// Stops the nodes, and checks that the rows of each match its digest.
    pub async fn verify_rows(&mut self) -> anyhow::Result<()> {
        self.fleet.stop().await;
        for place in &self.places {
            let mut command = Command::new(&self.fleet.program);
            let output = command.args(["verify", "--config"]).arg(&place.config).kill_on_drop(true).output().await?;
            let error = String::from_utf8_lossy(&output.stderr);
            ensure!(output.status.success(), "`agora verify` has failed on node {}: {}", place.id, error.trim());
        }
        Ok(())
    }

    /// Copies the logs into a directory that is not deleted after the run.
    pub fn keep_logs(&self) -> std::io::Result<PathBuf> {
        let dir = tempfile::Builder::new().prefix("agora-logs-").tempdir()?;
        for place in &self.places {
            fs::copy(&place.log, dir.path().join(format!("n{}.log", place.id)))?;
        }
        Ok(dir.keep())
    }

    /// Stops the nodes and deletes their directory.
    pub async fn stop(mut self) {
        self.fleet.stop().await;
        if let Err(error) = self.dir.close() {
            stderr::say(&format!("agora: cannot remove the temporary directory: {error}"));
        }
    }
}

/// The process continues when this is dropped, also if the run is interrupted.
struct PausedProcess(Pid);

impl PausedProcess {
    fn new(process: Pid) -> std::io::Result<Self> {
        kill_process(process, Signal::STOP)?;
        Ok(Self(process))
    }
}

impl Drop for PausedProcess {
    fn drop(&mut self) {
        // This fails only if it has exited, which the fleet reports.
        let _ = kill_process(self.0, Signal::CONT);
    }
}

/// Returns a plan for three nodes on consecutive ports from `port` on, with the given settings.
pub fn plan(port: u16, settings: &[Setting]) -> Plan {
    let mut plan = Plan::new(NODES);
    plan.cluster = "bench".to_owned();
    plan.http_port = port;
    plan.peer_port = port + NODES;
    plan.header = "One node of a benchmark.".to_owned();
    plan.changed = vec![("log", "format", "text".into()), ("log", "level", "warn".into())];
    plan.changed.splice(..0, settings.iter().cloned());
    plan
}

/// Returns the first of `count` consecutive free ports.
pub fn free_ports(count: u16) -> anyhow::Result<u16> {
    let mut random = [0_u8; 2];
    getrandom::fill(&mut random).map_err(|error| anyhow::anyhow!("no random bytes: {error}"))?;
    let span = PORTS.end - PORTS.start - count;
    let start = u16::from_le_bytes(random) % span;
    let step = usize::from(count);
    let bases = (0..span).step_by(step).map(|at| PORTS.start + (start + at) % span);
    let is_free = |base: &u16| (*base..*base + count).all(|port| TcpListener::bind(("127.0.0.1", port)).is_ok());
    bases
        .into_iter()
        .find(is_free)
        .with_context(|| format!("no {count} free ports in a row from {} to {}", PORTS.start, PORTS.end))
}

/// Lets another program write the configuration, because an earlier release rejects newer keys.
async fn init_with(program: &Path, dir: &Path, settings: &[Setting]) -> anyhow::Result<()> {
    let (mut plan, mut command) = (plan(free_ports(2 * NODES)?, settings), Command::new(program));
    command.args(["init", "--cluster", &plan.cluster, "--dir"]).arg(dir).kill_on_drop(true);
    command.args(["--http-port", &plan.http_port.to_string(), "--peer-port", &plan.peer_port.to_string()]);
    let advice = || format!("--program {}: give the path of an agora program", program.display());
    let output = timeout(fleet::READY_TIMEOUT, command.output()).await.with_context(advice)?.with_context(advice)?;
    ensure!(output.status.success(), "{}; `init` has failed: {}", advice(), String::from_utf8_lossy(&output.stderr));
    // In a plan, the first value of a key counts.
    plan.changed.reverse();
    (1..=NODES).try_for_each(|id| change(&dir.join(format!("n{id}.toml")), &plan.changed)).with_context(advice)
}

/// Changes settings in a configuration file.
fn change(file: &Path, settings: &[Setting]) -> anyhow::Result<()> {
    let text = fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
    let mut table: toml::Table = text.parse().with_context(|| format!("cannot parse {}", file.display()))?;
    for (section, key, value) in settings {
        let section = table.entry(*section).or_insert_with(|| toml::Table::new().into()).as_table_mut();
        section
            .with_context(|| format!("{}: a section is no table", file.display()))?
            .insert((*key).to_owned(), value.clone());
    }
    fs::write(file, table.to_string()).with_context(|| format!("cannot write {}", file.display()))
}

/// Copies three filled nodes to `to` and changes the given settings. The copy shares the sorted
/// files of the original and is deleted after the run, so that every run begins with the same shop.
fn copy(from: &Path, to: &Path, settings: &[Setting]) -> anyhow::Result<()> {
    for id in 1..=NODES {
        let name = format!("n{id}.toml");
        let (old, new) = (from.join(&name), to.join(&name));
        // Copying keeps the file mode, which protects the secrets in the file.
        fs::copy(&old, &new).with_context(|| format!("cannot copy {}", old.display()))?;
        change(&new, settings)?;
    }
    fs::create_dir(to.join("data")).with_context(|| format!("cannot write into {}", to.display()))?;
    for id in 1..=NODES {
        let data = format!("data/n{id}");
        twin::copy_dir(&from.join(&data), &to.join(&data))
            .with_context(|| format!("cannot copy node {id}; if the nodes of this shop are running, stop them"))?;
    }
    let (places, _) = fleet::places(to, NODES)?;
    fleet::check_ports(
        &places,
        "a shop made by `agora bench fill` always uses the same ports: wait, or stop the program that uses them",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn free_ports_are_in_range_and_free() {
        let base = free_ports(6).unwrap();
        assert!(PORTS.contains(&base) && PORTS.contains(&(base + 5)));
    }
}
