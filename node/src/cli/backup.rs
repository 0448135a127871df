//! The options of `agora backup …`, `agora recover`, and `agora snapshot …`, an older name for some
//! backup commands.

use std::path::PathBuf;

use agora_raft::RestoreId;
use clap::{Args, Subcommand};

use super::ClusterAccess;

/// `agora backup …`.
#[derive(Debug, Subcommand)]
pub enum BackupCommand {
    /// All others are requests to a running node.
    #[command(flatten)]
    Online(OnlineCommand),
    /// Make a new cluster from a backup; run it once on each host, while all nodes are stopped
    Restore(RestoreArgs),
}

/// What a running node does with backups.
#[derive(Debug, Subcommand)]
pub enum OnlineCommand {
    /// Back up the whole shop while it runs, on the node that receives the request
    Create {
        /// Number of this cluster's newest requested backups to keep; older ones are deleted
        /// [default: all in a store, otherwise backup.keep]
        #[arg(long, value_name = "N")]
        keep: Option<u64>,
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// List the backups, the newest last
    List {
        /// List the backups in this directory instead, without a running node
        #[arg(long, value_name = "DIR")]
        dir: Option<PathBuf>,
        /// Read the store that --config names, without a running node
        #[arg(long, requires = "config", conflicts_with = "dir")]
        offline: bool,
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// Read a whole backup and compare it with its digest
    Verify {
        /// Name of a backup, `latest`, or the path of a file, which must contain a slash
        #[arg(value_name = "BACKUP")]
        backup: String,
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// Show the last good backup, archive and drill; fails while one of them fails
    Status {
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// Show or change when the cluster makes backups and drills, and how long it keeps them
    Schedule {
        /// Interval between full backups
        #[arg(long, value_name = "HOURS")]
        every_hours: Option<u64>,
        /// Hour of the shop's day from which the intervals are counted, 0 to 23
        #[arg(long, value_name = "HOUR")]
        hour: Option<u64>,
        /// Number of days in which any point can be restored
        #[arg(long, value_name = "DAYS")]
        keep_days: Option<u64>,
        /// Interval between drills; 0 for none
        #[arg(long, value_name = "DAYS")]
        drill_every_days: Option<u64>,
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// Restore the latest backup aside, and check digest, audit chain, stock, ledger and pictures
    Drill {
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// Save a backup with its pictures as one encrypted file
    Download {
        /// Name of the backup, or `latest`
        #[arg(value_name = "BACKUP")]
        backup: String,
        /// The file to write
        #[arg(long, value_name = "FILE")]
        output: PathBuf,
        /// Save it even if archived events are missing
        #[arg(long)]
        ignore_feed_archive: bool,
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// Save the file with which `agora restore` brings the shop back on an empty host
    RecoveryFile {
        /// The file to write
        #[arg(long, value_name = "FILE", default_value = "agora-recovery.txt")]
        output: PathBuf,
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// Delete a backup
    Delete {
        /// Name of the backup
        #[arg(value_name = "BACKUP")]
        backup: String,
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
}

/// `agora backup restore`.
#[derive(Debug, Default, Args)]
pub struct RestoreArgs {
    /// Name of a backup, or the path of a file, which must contain a slash [default with --to: the
    /// newest one before that point]
    #[arg(value_name = "BACKUP", required_unless_present = "to")]
    pub backup: Option<String>,
    /// Replay the archived log up to `latest`, a log index, `10m ago`, or a time with its zone such as
    /// 2026-03-01T14:05+08:00
    #[arg(long, value_name = "TIME|INDEX")]
    pub to: Option<String>,
    /// Restore to that point; without this option, --to only prints what would be lost
    #[arg(long)]
    pub yes: bool,
    /// Leave the cluster alone, and make a copy for reading in this new directory
    #[arg(long, value_name = "DIR", conflicts_with_all = ["restore_id", "skip_revocations"])]
    pub into: Option<PathBuf>,
    /// HTTP port of the copy; it also uses the next one
    #[arg(long, value_name = "PORT", default_value_t = 8091, requires = "into")]
    pub http_port: u16,
    /// Configuration file of the node on this host
    #[arg(long, value_name = "FILE")]
    pub config: PathBuf,
    /// Restore id printed on the first host: makes this node a member of the same new cluster
    #[arg(long, value_name = "ID")]
    pub restore_id: Option<RestoreId>,
    #[command(flatten)]
    pub exceptions: RestoreExceptions,
    /// Print JSON
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Debug, Default, Args)]
pub struct RestoreExceptions {
    /// Restore even if pictures in the backup are damaged
    #[arg(long)]
    pub ignore_damaged_pictures: bool,
    /// Restore even if archived events are lost, or cannot be copied to the configured store
    #[arg(long)]
    pub ignore_feed_archive: bool,
    /// Do not repeat the later revocations and erasures by these actors; `of:ID` names a key or
    /// person that they concern, and `all` repeats none
    #[arg(long, value_name = "ACTOR,...", value_delimiter = ',')]
    pub skip_revocations: Vec<String>,
    /// Restore even if nodes of the old cluster are running: they cannot join the new one, but
    /// clients may still write to them
    #[arg(long)]
    pub ignore_running: bool,
}

/// `agora recover`.
#[derive(Debug, Args)]
pub struct RecoverArgs {
    /// Configuration file of the surviving node, which must not be running
    #[arg(long, value_name = "FILE")]
    pub config: PathBuf,
    /// Make the new cluster; without this option, only print what may be missing
    #[arg(long)]
    pub yes: bool,
}

/// `agora snapshot …`.
#[derive(Debug, Subcommand)]
pub enum SnapshotCommand {
    /// Write a snapshot on the node that receives the request
    Create {
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// List the snapshots on the node that receives the request
    List {
        /// How to reach the cluster.
        #[command(flatten)]
        access: ClusterAccess,
    },
}
