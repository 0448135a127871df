//! The settings of one node with their defaults and limits, and the engine's settings derived from
//! them.
//!
//! The election timing follows from the engine's arithmetic: a follower becomes a candidate after
//! it has received nothing for `election_max_ms` plus a random time between `election_min_ms` and
//! `election_max_ms`. The leader's lease is `election_max_ms`, too. With the defaults (heartbeats
//! every 100 ms, 300–500 ms), the next election begins 0.8–1.0 s after a leader has crashed.

use std::sync::Arc;
use std::time::Duration;

use agora_storage::rows::Rows;
use openraft::{SnapshotPolicy, StepDownPolicy};
use serde::{Deserialize, Serialize};

use crate::error::StartError;

/// Fills empty rows with the newest state of a lineage that is kept elsewhere. It may block for long.
pub type SpareRows = Arc<dyn Fn(u128, Arc<dyn Rows>) -> Result<(), String> + Send + Sync>;

/// Maximum of `entries_in_flight_max`. More than a few entries in flight make batches smaller
/// without a gain.
pub const ENTRIES_IN_FLIGHT_MAX: usize = 64;
/// Maximum number of transactions in one entry.
pub const ENTRY_COUNT_MAX: usize = 65_536;
/// Maximum size of one entry; leaves room for headers below the frame limits of log and network.
pub const ENTRY_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Maximum number of transactions queued in the journal.
pub const QUEUE_COUNT_MAX: usize = 1_000_000;
/// Minimum of `log_bytes_max`: so small that a test can watch the log being purged within seconds.
pub const LOG_BYTES_MIN: u64 = 64 * 1024;

/// A node of the cluster, as named by an operator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// Node id, from 1; never reused in the life of a cluster.
    pub id: u64,
    /// Address of the peer port, for other nodes.
    pub peer_addr: String,
    /// Address of the HTTP port, for clients.
    pub http_addr: String,
}

/// How a node starts.
#[derive(Clone, Debug)]
pub enum Boot {
    /// The directory already contains a node, which continues from its state.
    Existing,
    /// A new cluster: all founding members start with the same list and the same lineage.
    Create {
        /// The cluster's identity, a random number chosen once when the cluster is created.
        lineage: u128,
        /// All founding voters, including this node.
        members: Vec<Member>,
    },
    /// An empty directory: the node waits until the leader adds it, and adopts the lineage of the
    /// first peer that connects.
    Join,
}

/// Settings of one node.
#[derive(Clone)]
pub struct RaftConfig {
    /// This node's id, from 1.
    pub node_id: u64,
    /// Name of the cluster; peers with another name are rejected.
    pub cluster: String,
    /// Address to listen on for peers, `host:port`; port 0 selects a free one.
    pub listen: String,
    /// Address for clients; reported to the other nodes.
    pub http_advertise: String,
    /// Secret shared by all nodes of the cluster; both ends of each connection prove that they know
    /// it.
    pub peer_secret: [u8; 32],
    /// A second secret that is accepted, and tried if a peer rejects the first.
    pub next_peer_secret: Option<[u8; 32]>,
    /// Version of the program; reported to the other nodes.
    pub version: String,
    /// Other members named in the configuration file, read at every start. They tell where to
    /// connect to members that have moved (see `addresses`), and which nodes to ask for a snapshot
    /// when the rows are lost and the log no longer names the members.
    pub seeds: Vec<Member>,

    /// Interval between heartbeats, in milliseconds.
    pub heartbeat_ms: u64,
    /// Minimum of the random part of the election timeout, in milliseconds.
    pub election_min_ms: u64,
    /// Maximum of the random part, and also the fixed part of the election timeout and the leader's
    /// lease, in milliseconds.
    pub election_max_ms: u64,

    /// Maximum number of transactions in one entry.
    pub entry_count_max: usize,
    /// Maximum size of the transactions in one entry, in bytes.
    pub entry_bytes_max: usize,
    /// Maximum number of entries in flight.
    pub entries_in_flight_max: usize,
    /// Maximum number of transactions that wait to be proposed.
    pub queue_count_max: usize,
    /// Maximum size of the transactions that wait to be proposed, in bytes.
    pub queue_bytes_max: usize,

    /// Maximum size of the log on disk, in bytes; beyond it, the oldest applied entries are purged.
    /// Up to twice as much is kept while a peer needs the entries to catch up.
    pub log_bytes_max: u64,
    /// Age from which entries are purged whatever the size of the log, in milliseconds.
    pub log_age_ms_max: u64,
    /// Size of the log cache in memory, in bytes. It saves replication and apply from reading the
    /// disk.
    pub log_cache_bytes_max: usize,
    /// Size of new log entries after which the rows are synced, in bytes, so that older entries can
    /// be purged.
    pub snapshot_log_bytes: u64,
    /// Time after which the rows are synced anyway, in milliseconds, if anything was applied.
    pub snapshot_age_ms: u64,
    /// Free bytes below which the disk counts as full; 0 turns the disk guard off.
    pub free_bytes_min: u64,
    /// Free bytes below which the node warns. At least twice `free_bytes_min` is used.
    pub free_bytes_warning: u64,

    /// Number of entries after which a checkpoint is proposed.
    pub checkpoint_entries: u64,
    /// Time after which a checkpoint is proposed, in milliseconds, if anything was applied since
    /// the last one.
    pub checkpoint_ms: u64,

    /// Time after which a leader transfers leadership because its log or apply thread makes no
    /// progress although work is pending, in milliseconds.
    pub stall_hand_over_ms: u64,
    /// Time after which the process exits because its log, apply or flush thread makes no progress
    /// although work is pending, in milliseconds.
    pub stall_exit_ms: u64,
    /// Maximum difference between a node's clock and the median of the voters' clocks, in
    /// milliseconds.
    pub clock_skew_max_ms: i64,
    /// Whether log time follows the voters' clocks over any distance, without evidence.
    pub trusts_clocks: bool,
    /// Time after which a leader ends its term if no successor was elected, in milliseconds.
    pub transfer_timeout_ms: u64,
    /// Time for which a start waits for a peer's snapshot when the rows are lost, in milliseconds.
    /// A node that cannot use what is left of them waits a fifth longer.
    pub rebuild_timeout_ms: u64,
    /// Replaces the rows of a cluster's only member, if its log cannot.
    pub spare_rows: Option<SpareRows>,
    /// Time for which the only founding member listens for former peers before it creates the
    /// cluster, in milliseconds.
    pub founder_listen_ms: u64,
    /// The lineage that the restore of this node has ended. Its nodes are fenced when they connect.
    pub superseded: Option<u128>,
}

impl Default for RaftConfig {
    fn default() -> RaftConfig {
        RaftConfig {
            node_id: 0,
            cluster: String::new(),
            listen: "127.0.0.1:0".to_owned(),
            http_advertise: String::new(),
            peer_secret: [0; 32],
            next_peer_secret: None,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            seeds: Vec::new(),
            heartbeat_ms: 100,
            election_min_ms: 300,
            election_max_ms: 500,
            entry_count_max: 4096,
            entry_bytes_max: 1024 * 1024,
            entries_in_flight_max: 2,
            queue_count_max: 32_768,
            queue_bytes_max: 64 * 1024 * 1024,
            log_bytes_max: 256 * 1024 * 1024,
            log_age_ms_max: 7 * 24 * 3_600_000,
            log_cache_bytes_max: 32 * 1024 * 1024,
            snapshot_log_bytes: 64 * 1024 * 1024,
            snapshot_age_ms: 60_000,
            free_bytes_min: 256 * 1024 * 1024,
            free_bytes_warning: 2 * 1024 * 1024 * 1024,
            checkpoint_entries: 10_000,
            checkpoint_ms: 1_000,
            stall_hand_over_ms: 500,
            stall_exit_ms: 10_000,
            clock_skew_max_ms: 1_000,
            trusts_clocks: false,
            transfer_timeout_ms: 3_000,
            rebuild_timeout_ms: 30_000,
            spare_rows: None,
            founder_listen_ms: 0,
            superseded: None,
        }
    }
}

impl RaftConfig {
    /// Rejects values that cannot work. The error contains the value and says what to change.
    pub(crate) fn validate(&self) -> Result<(), StartError> {
        let refuse = |message: String| Err(StartError::Config(message));
        if self.node_id == 0 {
            return refuse("node_id is 0: ids start at 1".to_owned());
        }
        if self.cluster.is_empty() || self.cluster.len() > 128 {
            return refuse(format!("cluster name of {} bytes: give it 1 to 128", self.cluster.len()));
        }
        if self.heartbeat_ms == 0
            || self.election_min_ms < 2 * self.heartbeat_ms
            || self.election_max_ms <= self.election_min_ms
        {
            return refuse(format!(
                "heartbeat_ms {} / election_min_ms {} / election_max_ms {}: the election time must be at least twice the heartbeat, and max above min",
                self.heartbeat_ms, self.election_min_ms, self.election_max_ms
            ));
        }
        if self.entries_in_flight_max == 0 || self.entries_in_flight_max > ENTRIES_IN_FLIGHT_MAX {
            return refuse(format!(
                "entries_in_flight_max {}: give 1 to {ENTRIES_IN_FLIGHT_MAX}",
                self.entries_in_flight_max
            ));
        }
        if self.entry_count_max == 0 || self.entry_count_max > ENTRY_COUNT_MAX {
            return refuse(format!("entry_count_max {}: give 1 to {ENTRY_COUNT_MAX}", self.entry_count_max));
        }
        if self.entry_bytes_max == 0 || self.entry_bytes_max > ENTRY_BYTES_MAX {
            return refuse(format!("entry_bytes_max {}: give 1 to {ENTRY_BYTES_MAX}", self.entry_bytes_max));
        }
        if self.queue_count_max == 0
            || self.queue_count_max > QUEUE_COUNT_MAX
            || self.queue_bytes_max < self.entry_bytes_max
        {
            return refuse(format!(
                "queue_count_max {} / queue_bytes_max {}: give 1 to {QUEUE_COUNT_MAX}, and bytes for at least one entry",
                self.queue_count_max, self.queue_bytes_max
            ));
        }
        if self.log_bytes_max < LOG_BYTES_MIN
            || self.snapshot_log_bytes == 0
            || self.snapshot_log_bytes > self.log_bytes_max
        {
            return refuse(format!(
                "log_bytes_max {} / snapshot_log_bytes {}: give at least {LOG_BYTES_MIN}, and the second below the first",
                self.log_bytes_max, self.snapshot_log_bytes
            ));
        }
        Ok(())
    }

    /// Returns the engine's settings. Those not listed here keep the engine's default.
    pub(crate) fn engine(&self) -> Result<openraft::Config, StartError> {
        let config = openraft::Config {
            cluster_name: self.cluster.clone(),
            heartbeat_interval: self.heartbeat_ms,
            election_timeout_min: self.election_min_ms,
            election_timeout_max: self.election_max_ms,
            enable_pre_vote: Some(true),
            // A restarted leader becomes a candidate like every other node; see openraft issue
            // 1511.
            enable_leader_restore: Some(false),
            // The rows are durable without snapshots. This crate decides when they are synced and
            // how much log is kept.
            snapshot_policy: SnapshotPolicy::Never,
            max_in_snapshot_log_to_keep: u64::MAX / 2,
            max_payload_entries: 1024,
            // Entries are sent to the followers while the leader still writes them to its own disk.
            broadcast_submitted_on_append: Some(true),
            backoff: Some("50ms 100ms 200ms ...500ms".to_owned()),
            removed_leader_step_down: StepDownPolicy::After(150),
            // Timeout of an entire snapshot transfer; the transport has shorter ones for each step.
            install_snapshot_timeout: Duration::from_secs(3600).as_millis() as u64,
            ..openraft::Config::default()
        };
        config.validate().map_err(|error| StartError::Config(error.to_string()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn valid() -> RaftConfig {
        RaftConfig { node_id: 1, cluster: "c".to_owned(), ..RaftConfig::default() }
    }

    #[test]
    fn defaults_are_valid_for_us_and_for_the_engine() {
        valid().validate().unwrap();
        let engine = valid().engine().unwrap();
        assert_eq!((engine.enable_pre_vote, engine.enable_leader_restore), (Some(true), Some(false)));
        assert_eq!(engine.allow_log_reversion, None, "a follower that lost its log must never be counted");
    }

    #[test]
    fn impossible_values_are_refused_with_what_to_do() {
        let refused: [fn(&mut RaftConfig); 6] = [
            |c| c.node_id = 0,
            |c| c.cluster.clear(),
            |c| c.election_min_ms = 100,
            |c| c.entries_in_flight_max = 0,
            |c| c.entry_bytes_max = usize::MAX,
            |c| c.log_bytes_max = 1,
        ];
        for spoil in refused {
            let mut config = valid();
            spoil(&mut config);
            assert!(config.validate().is_err());
        }
    }
}
