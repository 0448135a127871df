//! The two ends of a promotion in a running process: the standby restarts, and an old node stops
//! permanently. So does a node that would be a second shop.
//!
//! Each is a file in the data directory. Their names begin like the log's, so they are moved aside
//! with it when another node takes the directory over.

use std::{
    env,
    fs::{self, File},
    io::{self, Write},
    os::unix::process::CommandExt,
    process::Command,
};

use agora_raft::{FENCED, Member};
use anyhow::{Context, anyhow};

use crate::{config::Config, logs, terminal::stderr};

const FENCED_FILE: &str = "log.fenced";
/// Contains the reason why the node has stopped.
const SECOND_SHOP_FILE: &str = "log.second-shop";
/// Contains the standby as a member, in JSON.
const PROMOTED_FILE: &str = "log.promoted";

/// Makes the fence durable, and returns the error with which the node exits.
pub fn set(config: &Config) -> anyhow::Error {
    if let Err(error) = write(config, FENCED_FILE, b"") {
        tracing::error!(%error, "the fence cannot be stored: disable this node");
    }
    fenced(config)
}

/// Keeps the node from serving between its next start and the next connection of a member.
pub fn set_second_shop(config: &Config, reason: &str) -> anyhow::Error {
    if let Err(error) = write(config, SECOND_SHOP_FILE, reason.as_bytes()) {
        tracing::error!(%error, "the fence cannot be stored: disable this node");
    }
    second_shop(config, reason)
}

fn second_shop(config: &Config, reason: &str) -> anyhow::Error {
    anyhow!(
        "node {} must not run: {reason}; mount its disk, or move {} aside, as it may have orders, and add this host \
         under a new id (deploy/docs/nodes.md); to make this directory the shop instead, stop all other nodes and \
         delete its file {SECOND_SHOP_FILE}",
        config.node_id,
        config.data_dir.display()
    )
}

pub fn check(config: &Config) -> anyhow::Result<()> {
    if let Ok(reason) = fs::read_to_string(config.data_dir.join(SECOND_SHOP_FILE)) {
        return Err(second_shop(config, &reason));
    }
    if config.data_dir.join(FENCED_FILE).exists() { Err(fenced(config)) } else { Ok(()) }
}

fn fenced(config: &Config) -> anyhow::Error {
    anyhow!(
        "node {} is {FENCED}; move {} aside, as it may have the last orders, and add this host under a new id",
        config.node_id,
        config.data_dir.display()
    )
}

/// Stores the promotion of this stopped node, and replaces the process with a new start, which
/// releases all files. It keeps its id, so no process manager is needed. Returns only after a failure.
pub fn restart_promoted(config: &Config, own: &Member) -> anyhow::Result<()> {
    write(config, PROMOTED_FILE, &serde_json::to_vec(own)?).context("cannot store the promotion")?;
    logs::flush();
    stderr::flush();
    // The file of this program may have been replaced since it was started.
    let program = env::current_exe().ok().filter(|path| path.exists()).unwrap_or_else(|| "/proc/self/exe".into());
    let error = Command::new(program).args(env::args_os().skip(1)).exec();
    Err(error).context("cannot restart: start this node to complete its promotion")
}

/// Returns this node as a member if its promotion is stored and not completed.
pub fn pending_promotion(config: &Config) -> Option<Member> {
    serde_json::from_slice(&fs::read(config.data_dir.join(PROMOTED_FILE)).ok()?).ok()
}

fn write(config: &Config, name: &str, content: &[u8]) -> io::Result<()> {
    let mut file = File::create(config.data_dir.join(name))?;
    file.write_all(content)?;
    file.sync_all()?;
    File::open(&config.data_dir)?.sync_all()
}
