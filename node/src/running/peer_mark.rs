//! Files outside the data directory that record that this node has had peers, or a shop of its own.
//!
//! Without them, a node with a new or unmounted disk looks like that of a new shop. Each is written to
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
use agora_raft::{Status, is_loopback};
use anyhow::bail;

use super::later_voters;
use crate::config::Config;

pub const SUFFIX: &str = ".had-peers";
const SHOP_SUFFIX: &str = ".had-shop";
const SERVICE_LOGS: &str = "/var/log/agora";
const CONTENT: &str = "While this file exists, the node founds no new shop on an empty data directory.\n";
/// Beginnings of the names of a node's files, including those of an interrupted restore or promotion.
const DATA_PREFIXES: [&str; 3] = ["log.", "rows-", "successor."];
/// Time in which a running member replaces a dead connection and connects again, in milliseconds.
const LISTEN_MS: u64 = 3_000;
/// Maximum age of a configuration that was written for this start.
const NEW_FILE_AGE_MAX: Duration = Duration::from_secs(60);

/// Refuses to start a node that would found a shop although it has had one.
pub fn check(config: &Config) -> anyhow::Result<()> {
    let marks = [SUFFIX, SHOP_SUFFIX].into_iter().flat_map(|suffix| paths(config, suffix)).filter(|path| path.exists());
    let marks: Vec<String> = marks.map(|path| path.display().to_string()).collect();
    if !would_found(config) || marks.is_empty() {
        return Ok(());
    }

    if is_set(config) {
        bail!(
            "node {} has had peers, but its data directory {} is empty, so a new shop is refused: mount its disk, \
             join under a new id with `agora join TOKEN --replace`, or restore a backup (deploy/docs/nodes.md); to \
             start over with an empty shop, stop all other nodes and delete {}",
            config.node_id,
            config.data_dir.display(),
            marks.join(" and ")
        );
    }
    bail!(
        "this host has had a shop, but its data directory {} is empty, so a new shop is refused: mount its disk or put \
         the directory back; if it is lost, run `agora restore FILE --replace` with the recovery file; to start over \
         with an empty shop, delete {}",
        config.data_dir.display(),
        marks.join(" and ")
    )
}

pub fn would_found(config: &Config) -> bool {
    config.own_member().is_some() && is_empty(&config.data_dir)
}

/// Whether the files of this host show no other node. Unlike the log, they can be read after any damage.
pub fn is_alone(config: &Config) -> bool {
    let is_only_founder = config.members.len() == 1 && config.own_member().is_some();
    is_only_founder && !is_set(config) && later_voters::read(config).is_empty()
}

pub fn is_set(config: &Config) -> bool {
    paths(config, SUFFIX).iter().any(|path| path.exists())
}

/// Returns how long a node without a mark listens for former peers before it founds a shop alone.
pub fn listen_ms(config: &Config) -> u64 {
    let written = fs::metadata(&config.path).and_then(|file| file.modified());
    let is_old = written.is_ok_and(|at| at.elapsed().is_ok_and(|age| age > NEW_FILE_AGE_MAX));
    if is_old || !is_loopback(&config.peer_listen.to_string()) { LISTEN_MS } else { 0 }
}

/// Writes the marks as soon as they are true of the running node. Only a node of `agora run`, of the service or of
/// the production profile is marked for its shop, because developers reset the others by deleting their data.
pub fn watch(config: &Config, shop: &Shop, is_run: bool) {
    if config.own_member().is_none() {
        return;
    }

    write_when(shop, paths(config, SUFFIX), |status| status.members.len() > 1);
    let is_real = is_run || config.is_service() || config.operation.is_production;
    if is_real && config.members.len() == 1 {
        write_when(shop, paths(config, SHOP_SUFFIX), |_| true);
    }
}

fn write_when(shop: &Shop, paths: Vec<PathBuf>, is_due: fn(&Status) -> bool) {
    let mut status = shop.cluster().status_watch();
    tokio::spawn(async move {
        let is_marked = status.wait_for(|status| status.applied > 0 && is_due(status)).await.is_ok();
        if is_marked {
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
        let _ = write(&config.path.with_file_name(name(&config, SUFFIX)));
    }
}

fn name(config: &Config, suffix: &str) -> String {
    format!("n{}-{:032x}{suffix}", config.node_id, config.lineage)
}

fn paths(config: &Config, suffix: &str) -> Vec<PathBuf> {
    let name = name(config, suffix);
    let of_logs = config.telemetry.files.as_ref().map(|files| files.dir.clone());
    let of_unit = env::var_os("LOGS_DIRECTORY").and_then(|dirs| env::split_paths(&dirs).next());
    // A command under `sudo` lacks the unit's variable.
    let of_unit = of_unit.or_else(|| config.is_service().then(|| SERVICE_LOGS.into()));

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
            "cannot record that this node has a shop; on an empty disk, only peers or a bucket keep it from founding a shop"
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
