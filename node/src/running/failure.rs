//! What follows when a node fails: it returns by itself if a new start can help, and leaves its reason for
//! `agora doctor`.

use std::{env, fs, io, net::TcpStream, thread, time::Duration};

use agora_actors::Shop;
use agora_raft::Health;

use super::{fence, peer_mark, reload::RunningConfig};
use crate::{cli::StartArgs, config::Config, explain, terminal::stderr};

/// Contains the reason why the node has last stopped, until it has started again.
const REASON_FILE: &str = "stopped.txt";
/// Free space below which a node cannot be expected to open its files, in bytes.
const ROOM_BYTES_MIN: u64 = 8 * 1024 * 1024;
const ROOM_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// The variable that is set for a start that follows a full disk.
const WAS_FULL: &str = "AGORA_DISK_WAS_FULL";
/// Pause before such a start, which may find too little room again.
const FULL_DISK_PAUSE: Duration = Duration::from_secs(5);
/// The variable in which a process passes on how often it has restarted because of damaged rows.
const REPAIRS: &str = "AGORA_REPAIRS";
/// Maximum number of those restarts. A disk that needs more will not get better.
const REPAIRS_MAX: u32 = 3;

/// The reason why a node that is alone stops in order to start again.
#[derive(Debug, thiserror::Error)]
#[error("the rows are damaged ({0}); starting again, to rebuild them")]
pub struct DamagedRows(String);

impl DamagedRows {
    pub fn of(config: &Config, shop: &Shop) -> Option<Self> {
        let damage = shop.cluster().rows().damage()?;
        (peer_mark::is_alone(config) && repairs() < REPAIRS_MAX).then_some(Self(damage))
    }

    /// Returns once the running node has found damage that a new start may repair.
    pub async fn found(config: &Config, shop: &Shop) -> Self {
        let mut statuses = shop.cluster().status_watch();
        // The shop, which is borrowed, has the sender.
        let _ = statuses.wait_for(|status| status.health == Health::Damaged && status.members.len() == 1).await;
        match Self::of(config, shop) {
            Some(damaged) => damaged,
            None => std::future::pending().await,
        }
    }
}

/// The reason why a node whose cache has lacked the shop's domain stops in order to start again.
#[derive(Debug, thiserror::Error)]
#[error("the shop's domain is known again; starting again, to open the public ports")]
pub struct LostSettings;

impl LostSettings {
    /// Returns once the cache has the domain again. The heartbeat would continue while no buyer can connect.
    pub async fn found(config: &Config, running: &RunningConfig) -> Self {
        if !config.has_lost_domain {
            return std::future::pending().await;
        }

        running.public_changed.notified().await;
        Self
    }
}

fn repairs() -> u32 {
    env::var(REPAIRS).ok().and_then(|count| count.parse().ok()).unwrap_or(0)
}

/// Other nodes are left to their own supervisor. systemd would give up after five starts.
fn waits_for_room(config: &Config) -> bool {
    peer_mark::is_alone(config) || config.is_service()
}

pub fn lack_of_room(config: &Config) -> Option<String> {
    let volume = rustix::fs::statvfs(&config.data_dir).ok()?;
    let is_full = volume.f_bavail.saturating_mul(volume.f_frsize) < ROOM_BYTES_MIN;
    is_full.then(|| format!("the disk of {} is full: free some space", config.data_dir.display()))
}

/// Blocks until the disk has room for a start. The process has no port open meanwhile.
pub fn wait_for_room(config: &Config) {
    if env::var_os(WAS_FULL).is_some() {
        thread::sleep(FULL_DISK_PAUSE);
    }

    let Some(lack) = lack_of_room(config).filter(|_| waits_for_room(config)) else { return };
    stderr::say(&format!("agora: {lack}; the node then starts by itself"));
    while lack_of_room(config).is_some() {
        thread::sleep(ROOM_CHECK_INTERVAL);
    }
}

/// Replaces the process with a new start if that can help. Otherwise returns the error with which it exits.
pub fn handle(config: &Config, args: &StartArgs, error: anyhow::Error) -> anyhow::Error {
    // The command of this process may have been a restore, which must not be repeated.
    let mut words = vec!["start".into(), "--config".into(), args.config.clone().into_os_string()];
    words.extend(args.exit_with_stdin.then(|| "--exit-with-stdin".into()));

    let is_full = |cause: &io::Error| cause.kind() == io::ErrorKind::StorageFull;
    let met_full_disk = error.chain().filter_map(|cause| cause.downcast_ref()).any(is_full);
    if (met_full_disk || lack_of_room(config).is_some()) && waits_for_room(config) {
        stderr::say(&format!("agora: {}; starting again when the disk has room", explain(&error)));
        return error.context(fence::restart(words, &[(WAS_FULL, "1")]));
    }

    if error.is::<DamagedRows>() {
        stderr::say(&format!("agora: {error}"));
        return error.context(fence::restart(words, &[(REPAIRS, &(repairs() + 1).to_string())]));
    }

    if error.is::<LostSettings>() {
        stderr::say(&format!("agora: {error}"));
        return error.context(fence::restart(words, &[]));
    }

    // A second process must not speak for the one that runs.
    let is_second = matches!(error.downcast_ref(), Some(agora_storage::Error::Locked { .. }));
    if !is_second && !peer_mark::is_empty(&config.data_dir) {
        // The same text goes to standard error.
        let _ = fs::write(config.data_dir.join(REASON_FILE), explain(&error));
    }
    error
}

pub fn forget_reason(config: &Config) {
    // There is none after an ordinary stop.
    let _ = fs::remove_file(config.data_dir.join(REASON_FILE));
}

/// Returns why the node of this host does not run, as far as its files tell.
pub fn reason(config: &Config) -> Option<String> {
    let refusal = || fence::check(config).and_then(|()| peer_mark::check(config)).err().map(|error| explain(&error));
    let noted = || fs::read_to_string(config.data_dir.join(REASON_FILE)).ok();
    lack_of_room(config).or_else(refusal).or_else(noted)
}

/// Returns the advice for a node without peers that does not run, and has left no reason.
pub fn ended_from_outside(config: &Config) -> Option<String> {
    let refusal = TcpStream::connect(config.http.listen.to_string()).err()?;
    let is_down = refusal.kind() == io::ErrorKind::ConnectionRefused && peer_mark::is_alone(config);
    let start = if config.is_service() {
        "sudo systemctl restart agora".to_owned()
    } else {
        format!("agora start --config {}", config.path.display())
    };
    is_down.then(|| format!("unless it is still starting, it was stopped or killed: run `{start}`"))
}
