//! The two ends of a promotion in a running process: the standby restarts, and an old node stops
//! permanently.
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
/// Contains the standby as a member, in JSON.
const PROMOTED_FILE: &str = "log.promoted";

/// Makes the fence durable, and returns the error with which the node exits.
pub fn set(config: &Config) -> anyhow::Error {
    if let Err(error) = write(config, FENCED_FILE, b"") {
        tracing::error!(%error, "the fence cannot be stored: disable this node");
    }
    fenced(config)
}

pub fn check(config: &Config) -> anyhow::Result<()> {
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
