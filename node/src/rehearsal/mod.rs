//! The job that runs a node's rehearsals, each in a child process.
//!
//! The child receives a [`copy`] of the shop on its standard input, and prints reports. It has no
//! environment and no key of the shop. Whichever of the two processes outlives the other removes the
//! child's directory, and so does the next start.
//!
//! The child begins with the priority of the node, because a lower one distorts its times. It gets
//! the lowest as soon as the [`guard`] notices a real buyer.

pub mod command;
mod copy;
mod guard;
pub mod stage;

use std::{
    fs, io,
    path::{Path, PathBuf},
    process::Stdio,
    sync::Arc,
    time::Duration,
};

use agora_actors::Consistency;
use agora_api::{ApiState, Rehearsal, RehearsalBoard, RehearsalStatus};
use agora_domain::Change;
use agora_raft::Role;
use agora_storage::codec;
use anyhow::{Context, bail};
use rustix::process::{Pid, setpriority_pgrp};
use serde::{Deserialize, Serialize};
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    process::{Child, Command},
    task::spawn_blocking,
    time::{Instant, MissedTickBehavior, interval, timeout},
};

use self::guard::BuyerTraffic;
use crate::config::Config;

/// Directory of the copy, in that of the node.
pub const DIR: &str = "rehearsal";
/// Maximum time that a rehearsal takes beside its rush.
const PREPARATION_MAX: Duration = Duration::from_secs(120);
const GUARD_INTERVAL: Duration = Duration::from_millis(100);
const ROOM_INTERVAL: Duration = Duration::from_millis(500);
const LOWEST_PRIORITY: i32 = 19;
/// Maximum length of the child's error message, in bytes.
const ERROR_BYTES_MAX: u64 = 2_000;
/// The keys of the configuration that the copy shares with the node, or their beginnings.
const SHARED_KEYS: [&str; 7] = [
    "node.memory_bytes",
    "node.worker_threads",
    "raft.entr",
    "shop.hosts",
    "shop.admission_max",
    "limits.sku_orders",
    "http.request_timeout",
];

/// The input of the child.
#[derive(Serialize, Deserialize)]
pub struct StagePlan {
    pub nodes: u16,
    /// The child inherits that an idle node has turned them off.
    pub may_use_huge_pages: bool,
    /// Size of the rows that the node has not written to sorted files yet.
    pub memtable_bytes: u64,
    /// Each as `section.key=value`.
    pub settings: Vec<String>,
    pub changes: Vec<Change>,
    /// A [`agora_load::rush::RushPlan`] as JSON.
    pub rush: String,
}

struct RehearsalJob {
    api: ApiState,
    board: RehearsalBoard,
    data_dir: PathBuf,
    free_bytes_min: u64,
    may_use_huge_pages: bool,
    settings: Vec<String>,
}

pub fn start(api: &ApiState, config: &Config, may_use_huge_pages: bool) {
    let shared = config.values.0.iter().filter(|value| SHARED_KEYS.iter().any(|key| value.key.starts_with(key)));
    let job = Arc::new(RehearsalJob {
        api: api.clone(),
        board: api.part::<RehearsalBoard>().clone(),
        data_dir: config.data_dir.clone(),
        free_bytes_min: config.storage.free_bytes_min,
        may_use_huge_pages,
        settings: shared.map(|value| format!("{}={}", value.key, value.revealed)).collect(),
    });
    api.shop.start_node_job("rehearsals", move || Arc::clone(&job).serve());
}

/// Returns the command line of the child.
pub fn stage_command(data_dir: &Path) -> io::Result<std::process::Command> {
    // After an upgrade, the file of this program may be that of another release.
    let running = PathBuf::from("/proc/self/exe");
    let mut command = std::process::Command::new(if running.exists() { running } else { std::env::current_exe()? });
    command.arg("rehearsal-stage").arg(data_dir).env_clear();
    Ok(command)
}

pub fn remove_copy(data_dir: &Path) -> io::Result<()> {
    match fs::remove_dir_all(data_dir.join(DIR)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

impl RehearsalJob {
    async fn serve(self: Arc<Self>) -> Result<(), String> {
        self.clean().await;
        loop {
            let rehearsal = self.board.next().await;
            tracing::info!(id = rehearsal.id, flash_sale = %rehearsal.request.flash_sale_id, "rehearsal started");
            let (status, error) = match self.run(&rehearsal).await {
                Ok(status) => (status, None),
                Err(error) => (RehearsalStatus::Failed, Some(format!("{error:#}"))),
            };
            self.clean().await;
            tracing::info!(id = rehearsal.id, ?status, error, "rehearsal ended");
            self.board.update(&rehearsal.id, |one| (one.status, one.error) = (status, error));
        }
    }

    async fn clean(&self) {
        let data_dir = self.data_dir.clone();
        if let Ok(Err(error)) = spawn_blocking(move || remove_copy(&data_dir)).await {
            tracing::warn!(%error, "the directory of a rehearsal cannot be removed; the next one tries again");
        }
    }

    /// Returns the number of voters on this host. More nodes would compete for processors that the
    /// real ones do not share.
    fn nodes(&self) -> u16 {
        let members = self.api.status().members;
        let host = |address: &str| address.rsplit_once(':').map(|(host, _)| host.to_owned());
        let own = members.iter().find(|member| member.id == self.api.node).and_then(|member| host(&member.peer_addr));
        members.iter().filter(|member| member.role != Role::Learner && host(&member.peer_addr) == own).count().max(1)
            as u16
    }

    async fn input(&self, rehearsal: &Rehearsal) -> anyhow::Result<Vec<u8>> {
        let (shop, request) = (self.api.shop.clone(), rehearsal.request);
        let rows = shop.read(Consistency::Linearizable, None, Instant::now() + Duration::from_secs(10)).await?;
        let copying = move || copy::of(&rows, &*shop.rules()?, &shop.default_settings(), request, shop.now_ms());
        let copy::ShopCopy { changes, assumptions, rush } = spawn_blocking(copying).await??;
        self.board.update(&rehearsal.id, |one| one.assumptions = assumptions.into_iter().map(str::to_owned).collect());
        let (settings, rush) = (self.settings.clone(), serde_json::to_string(&rush)?);
        let plan = codec::encode(&StagePlan {
            nodes: self.nodes(),
            may_use_huge_pages: self.may_use_huge_pages,
            memtable_bytes: self.api.shop.cluster().rows().stats().memtable_bytes,
            settings,
            changes,
            rush,
        });
        Ok([&(plan.len() as u64).to_be_bytes()[..], &plan].concat())
    }

    async fn run(&self, rehearsal: &Rehearsal) -> anyhow::Result<RehearsalStatus> {
        let input = self.input(rehearsal).await?;
        let mut command = Command::from(stage_command(&self.data_dir)?);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).process_group(0);
        let mut child = command.spawn().context("cannot start the process of the copy")?;
        let limit = PREPARATION_MAX + Duration::from_secs(rehearsal.request.seconds);
        let result = timeout(limit, self.supervise(&rehearsal.id, &mut child, &input)).await;
        // This fails if it has exited.
        let _ = child.kill().await;
        result.with_context(|| format!("not finished within {limit:?}: try fewer buyers"))?
    }

    async fn supervise(&self, id: &str, child: &mut Child, input: &[u8]) -> anyhow::Result<RehearsalStatus> {
        let group = child.id().and_then(|pid| Pid::from_raw(pid.cast_signed())).context("no process id")?;
        let (mut stdin, stdout) = child.stdin.take().zip(child.stdout.take()).context("no pipes")?;
        let before = BuyerTraffic::of(&self.api);
        // This fails if the child has exited, whose own error is reported below.
        let _ = stdin.write_all(input).await;
        let (mut lines, mut guard, mut room) =
            (BufReader::new(stdout).lines(), interval(GUARD_INTERVAL), interval(ROOM_INTERVAL));
        [&mut guard, &mut room].into_iter().for_each(|ticks| ticks.set_missed_tick_behavior(MissedTickBehavior::Delay));
        loop {
            tokio::select! {
                line = lines.next_line() => {
                    let Some(line) = line? else { break };
                    let report = serde_json::from_str(&line)?;
                    self.board.update(id, |one| one.report = report);
                }
                _ = guard.tick() => {
                    let traffic = BuyerTraffic::of(&self.api);
                    let yields = traffic.has_buyers_since(before);
                    if traffic.is_slow_since(before) || yields && setpriority_pgrp(Some(group), LOWEST_PRIORITY).is_err() {
                        return Ok(RehearsalStatus::ShopBusy);
                    }
                    if !self.board.update(id, |one| one.yielded = yields) {
                        return Ok(RehearsalStatus::Stopped);
                    }
                }
                _ = room.tick() => {
                    let (dir, free_bytes_min) = (self.data_dir.join(DIR), self.free_bytes_min);
                    let has_room = move || guard::has_room(&dir, free_bytes_min) && guard::has_memory(Path::new("/"));
                    if !spawn_blocking(has_room).await? {
                        return Ok(RehearsalStatus::NoRoom);
                    }
                }
            }
        }
        let (status, mut error) = (child.wait().await?, Vec::new());
        if status.success() {
            return Ok(RehearsalStatus::Finished);
        }
        child.stderr.take().context("no pipe")?.take(ERROR_BYTES_MAX).read_to_end(&mut error).await?;
        bail!("the process of the copy has exited ({status}) {}", String::from_utf8_lossy(&error).trim())
    }
}
