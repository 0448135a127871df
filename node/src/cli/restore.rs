//! The options of `agora restore`.

use std::path::PathBuf;

use clap::Args;

use super::backup::RestoreExceptions;

#[derive(Debug, Args)]
pub struct RestoreFileArgs {
    /// The recovery file, from the console or from `agora backup recovery-file`
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// Further matches of a pattern, which are refused
    #[arg(hide = true)]
    pub other_files: Vec<PathBuf>,
    /// A log index, `10m ago`, or a time with its zone such as 2026-03-01T14:05+08:00
    #[arg(long, value_name = "POINT", default_value = "latest")]
    pub to: String,
    /// Replace the data of this host's shop, after all its nodes are stopped; the old files are kept
    #[arg(long)]
    pub replace: bool,
    /// Confirm --replace, or that the shop has stopped more than an hour ago
    #[arg(long)]
    pub yes: bool,
    /// Change a setting, such as backup.key_id=ID or backup.dir=DIR; backup.secret=- reads standard input
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub settings: Vec<String>,
    /// Run the shop in this directory, as `agora run` does [default: the service; without systemd, agora-shop]
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
    /// HTTP port of a new node, which also uses the following port
    #[arg(long, value_name = "PORT", default_value_t = 8081)]
    pub http_port: u16,
    /// Replay from this backup [default: the newest one before the point]
    #[arg(long, value_name = "BACKUP")]
    pub from: Option<String>,
    /// Restore from a store that the shop has left, and lose all that came later
    #[arg(long)]
    pub ignore_newer_store: bool,
    #[command(flatten)]
    pub exceptions: RestoreExceptions,
}
