//! A file outside the data directory that records that this node has had peers.
//!
//! Without it, a node with a new or unmounted disk looks like that of a new shop. It is written to
//! every folder that the node knows and may write. Only its name counts, so root can write it for a
//! service.

use std::{
    env,
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
    time::Duration,
};

use agora_actors::Shop;
use agora_raft::is_loopback;
use anyhow::bail;

use crate::config::Config;

pub const SUFFIX: &str = ".had-peers";
const CONTENT: &str = "While this file exists, the node founds no new shop on an empty data directory.\n";
/// Beginnings of the names of a node's files, including those of an interrupted restore or promotion.
const DATA_PREFIXES: [&str; 3] = ["log.", "rows-", "successor."];
/// Time in which a running member replaces a dead connection and connects again, in milliseconds.
const LISTEN_MS: u64 = 3_000;
/// Maximum age of a configuration that was written for this start.
const NEW_FILE_AGE_MAX: Duration = Duration::from_secs(60);

/// Refuses to start a node that would found a shop although it has had peers.
pub fn check(config: &Config) -> anyhow::Result<()> {
    let marks = paths(config).into_iter().filter(|path| path.exists());
    let marks: Vec<String> = marks.map(|path| path.display().to_string()).collect();
    if would_found(config) && !marks.is_empty() {
        bail!(
            "node {} has had peers, but its data directory {} is empty, so a new shop is refused: mount its disk, \
             join under a new id with `agora join TOKEN --replace`, or restore a backup (deploy/docs/nodes.md); to \
             start over with an empty shop, stop all other nodes and delete {}",
            config.node_id,
            config.data_dir.display(),
            marks.join(" and ")
        );
    }
    Ok(())
}

pub fn would_found(config: &Config) -> bool {
    config.own_member().is_some() && is_empty(&config.data_dir)
}

pub fn is_set(config: &Config) -> bool {
    paths(config).iter().any(|path| path.exists())
}

/// Returns how long a node without a mark listens for former peers before it founds a shop alone.
pub fn listen_ms(config: &Config) -> u64 {
    let written = fs::metadata(&config.path).and_then(|file| file.modified());
    let is_old = written.is_ok_and(|at| at.elapsed().is_ok_and(|age| age > NEW_FILE_AGE_MAX));
    if is_old || !is_loopback(&config.peer_listen.to_string()) { LISTEN_MS } else { 0 }
}

/// Writes the mark as soon as the running node has a peer.
pub fn watch(config: &Config, shop: &Shop) {
    if config.own_member().is_none() {
        return;
    }

    let paths = paths(config);
    let mut status = shop.cluster().status_watch();
    tokio::spawn(async move {
        let has_peers = status.wait_for(|status| status.applied > 0 && status.members.len() > 1).await.is_ok();
        if has_peers {
            tokio::task::spawn_blocking(move || write_all(&paths));
        }
    });
}

/// Writes the mark for the node of this file, if it is on this host. An operator can often write
/// where the service cannot.
pub fn set_by_command(file: &Path) {
    let is_here = |config: &Config| config.own_member().is_some() && !is_empty(&config.data_dir);
    if let Some(config) = Config::load_access(file).filter(is_here) {
        // The node writes its own marks, and reports if it cannot.
        let _ = write(&config.path.with_file_name(name(&config)));
    }
}

fn name(config: &Config) -> String {
    format!("n{}-{:032x}{SUFFIX}", config.node_id, config.lineage)
}

fn paths(config: &Config) -> Vec<PathBuf> {
    let name = name(config);
    let of_logs = config.telemetry.files.as_ref().map(|files| files.dir.clone());
    let of_unit = env::var_os("LOGS_DIRECTORY").and_then(|dirs| env::split_paths(&dirs).next());

    let mut paths = vec![config.path.with_file_name(&name)];
    paths.extend(
        of_logs.into_iter().chain(of_unit).filter(|dir| !dir.starts_with(&config.data_dir)).map(|dir| dir.join(&name)),
    );
    paths.dedup();
    paths
}

pub fn has_data(data_dir: &Path) -> io::Result<bool> {
    let is_data = |name: &str| DATA_PREFIXES.iter().any(|prefix| name.starts_with(prefix));
    Ok(fs::read_dir(data_dir)?.flatten().any(|entry| is_data(&entry.file_name().to_string_lossy())))
}

/// A directory that cannot be read does not count as empty: opening it reports the better error.
pub fn is_empty(data_dir: &Path) -> bool {
    has_data(data_dir).map_or_else(|error| error.kind() == io::ErrorKind::NotFound, |has_data| !has_data)
}

fn write_all(paths: &[PathBuf]) {
    let errors: Vec<io::Error> = paths.iter().filter_map(|path| write(path).err()).collect();
    if errors.len() == paths.len() {
        // This is normal in a container.
        tracing::info!(
            file = %paths[0].display(),
            error = %errors[0],
            "cannot record that this node has peers; on an empty disk, only they or a bucket keep it from founding a shop"
        );
    }
}

fn write(path: &Path) -> io::Result<()> {
    if path.exists() {
        return Ok(());
    }

    let mut file = File::create_new(path)?;
    file.write_all(CONTENT.as_bytes())?;
    file.sync_all()?;
    File::open(path.with_file_name("."))?.sync_all()
}
