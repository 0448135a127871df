//! The two ends of a promotion in a running process: the standby restarts, and an old node stops
//! permanently. So do a node that would be a second shop, one that a restore has left behind, and a
//! removed one.
//!
//! Each is a file in the data directory. Their names begin like the log's, so they are moved aside
//! with it when another node takes the directory over.

use std::{
    env,
    ffi::OsString,
    fs::{self, File},
    io::{self, Write},
    os::unix::process::CommandExt,
    path::Path,
    process::Command,
};

use agora_raft::Member;
use anyhow::{Context, anyhow};

use crate::{config::Config, logs, terminal::stderr};

const FENCED_FILE: &str = "log.fenced";
/// Contains the reason why the node has stopped.
const SECOND_SHOP_FILE: &str = "log.second-shop";
/// Contains the standby as a member, in JSON.
const PROMOTED_FILE: &str = "log.promoted";
const REMOVED_FILE: &str = "log.removed";
/// Contains the lineage that this restored node fences.
const SUPERSEDED_FILE: &str = "log.superseded";
const JOIN_AGAIN: &str = "run `agora cluster invite` on a host of the shop, and `agora join TOKEN --replace` here";

/// Makes the fence durable, and returns the error with which the node exits.
pub fn set(config: &Config) -> anyhow::Error {
    store(config, FENCED_FILE, "");
    fenced(config)
}

pub fn set_removed(config: &Config) -> anyhow::Error {
    store(config, REMOVED_FILE, "");
    removed(config)
}

fn removed(config: &Config) -> anyhow::Error {
    anyhow!(
        "node {} was removed from the cluster, by hand or because it stayed away: to use this host again, \
         {JOIN_AGAIN} (for a reader, with --reader)",
        config.node_id
    )
}

fn store(config: &Config, name: &str, reason: &str) {
    if let Err(error) = write(&config.data_dir, name, reason.as_bytes()) {
        tracing::error!(%error, "the fence cannot be stored: disable this node");
    }
}

/// Fences the data of a stopped node.
pub fn set_on(data_dir: &std::path::Path) -> io::Result<()> {
    match File::create_new(data_dir.join(FENCED_FILE)) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => Err(error),
        _ => File::open(data_dir)?.sync_all(),
    }
}

/// Keeps the node from serving between its next start and the next connection of a member.
pub fn set_second_shop(config: &Config, reason: &str) -> anyhow::Error {
    store(config, SECOND_SHOP_FILE, reason);
    second_shop(config, reason)
}

fn second_shop(config: &Config, reason: &str) -> anyhow::Error {
    anyhow!(
        "node {} must not run: {reason}; mount its disk, or move {} aside, as it may have orders, and add this host \
         with `agora join TOKEN --replace` (deploy/docs/nodes.md); to make this directory the shop instead, stop all \
         other nodes and delete its file {SECOND_SHOP_FILE}",
        config.node_id,
        config.data_dir.display()
    )
}

pub fn check(config: &Config) -> anyhow::Result<()> {
    if let Ok(reason) = fs::read_to_string(config.data_dir.join(SECOND_SHOP_FILE)) {
        return Err(second_shop(config, &reason));
    }
    if config.data_dir.join(REMOVED_FILE).exists() {
        return Err(removed(config));
    }
    if config.data_dir.join(FENCED_FILE).exists() { Err(fenced(config)) } else { Ok(()) }
}

fn fenced(config: &Config) -> anyhow::Error {
    anyhow!(
        "node {} is fenced: a promoted standby or a restored node is the shop now; {} may have the last orders; to \
         move it aside and use this host again, {JOIN_AGAIN}; to undo a mistaken restore instead, see \
         deploy/docs/standby.md#fencing",
        config.node_id,
        config.data_dir.display()
    )
}

/// Stores the promotion of this stopped node, and replaces the process with a new start, which
/// releases all files. It keeps its id, so no process manager is needed. Returns only after a failure.
pub fn restart_promoted(config: &Config, own: &Member) -> anyhow::Result<()> {
    write(&config.data_dir, PROMOTED_FILE, &serde_json::to_vec(own)?).context("cannot store the promotion")?;
    Err(restart(env::args_os().skip(1).collect(), &[]))
        .context("cannot restart: start this node to complete its promotion")
}

/// Replaces the process with a new start of this program. Returns only after a failure.
pub fn restart(words: Vec<OsString>, variables: &[(&str, &str)]) -> io::Error {
    logs::flush();
    stderr::flush();
    // The file of this program may have been replaced since it was started.
    let program = env::current_exe().ok().filter(|path| path.exists()).unwrap_or_else(|| "/proc/self/exe".into());
    Command::new(program).args(words).envs(variables.iter().copied()).exec()
}

/// Returns this node as a member if its promotion is stored and not completed.
pub fn pending_promotion(config: &Config) -> Option<Member> {
    serde_json::from_slice(&fs::read(config.data_dir.join(PROMOTED_FILE)).ok()?).ok()
}

/// Stores in the directory of a restored node which lineage it fences.
pub fn supersede(dir: &Path, lineage: u128) -> io::Result<()> {
    write(dir, SUPERSEDED_FILE, format!("{lineage:032x}").as_bytes())
}

pub fn superseded(config: &Config) -> Option<u128> {
    let stored = fs::read_to_string(config.data_dir.join(SUPERSEDED_FILE)).ok().filter(|_| !config.backup.is_copy)?;
    u128::from_str_radix(&stored, 16).ok()
}

fn write(dir: &Path, name: &str, content: &[u8]) -> io::Result<()> {
    let mut file = File::create(dir.join(name))?;
    file.write_all(content)?;
    file.sync_all()?;
    File::open(dir)?.sync_all()
}
