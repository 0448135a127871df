//! A shop of one node, which no peer can help: the source of its spare rows, and the advice that fits it.

use std::{sync::Arc, thread};

use agora_api::{BackupPlace, open_library};
use agora_backup::{BackupSource, RestoreTarget};
use agora_raft::{SpareRows, StartError};
use agora_storage::{Error as StorageError, Rows};
use anyhow::{anyhow, ensure};

use super::peer_mark::is_alone;
use crate::config::Config;

pub fn spare_rows(config: &Config) -> Option<SpareRows> {
    let backup = Some(config.backup.clone()).filter(|backup| backup.place != BackupPlace::Node && !backup.is_copy)?;
    let replay = move |lineage: u128, rows: Arc<dyn Rows>| -> anyhow::Result<()> {
        let point = open_library(&backup).store()?.plan(None, RestoreTarget::Latest)?;
        ensure!(point.header.lineage == lineage, "the newest one belongs to another history of the shop");
        BackupSource::Point(Box::new(point)).replay(rows, &|| Ok(()))?;
        Ok(())
    };

    Some(Arc::new(move |lineage, rows| {
        // The client of a bucket cannot block a thread that has a runtime.
        let replayed = thread::scope(|scope| scope.spawn(|| replay(lineage, rows)).join());
        replayed.map_err(|_| "its replay has panicked".to_owned())?.map_err(|error| format!("{error:#}"))
    }))
}

/// Returns the command that replaces this node's data with a backup.
pub fn restore_command(config: &Config) -> String {
    let source = if config.backup.place == BackupPlace::Node { "FILE" } else { "--to latest" };
    command(config, &format!("backup restore {source}"))
}

fn command(config: &Config, words: &str) -> String {
    let user = if config.is_service() { "sudo -u agora " } else { "" };
    format!("{user}agora {words} --config {}", config.path.display())
}

enum LoneDamage {
    Log(String),
    Rows(String),
}

/// Returns the damage of the log or the rows, without the advice for a member of a cluster.
fn damage(error: &anyhow::Error) -> Option<LoneDamage> {
    match (error.downcast_ref::<StartError>(), error.downcast_ref::<StorageError>()) {
        (Some(StartError::Storage(StorageError::LogLost(what))), _) | (_, Some(StorageError::LogLost(what))) => {
            Some(LoneDamage::Log(what.clone()))
        }
        (Some(StartError::RowsLost { reason, .. }), _) => {
            Some(LoneDamage::Rows(format!("the rows are damaged: {reason}")))
        }
        _ => None,
    }
}

/// Gives the error of a start the advice for a node that is alone.
pub fn advise_restore(config: &Config, error: anyhow::Error) -> anyhow::Error {
    let (what, cure) = match damage(&error).filter(|_| is_alone(config)) {
        Some(LoneDamage::Log(what)) => (what, command(config, "recover")),
        Some(LoneDamage::Rows(what)) => (what, restore_command(config)),
        None => return error,
    };
    anyhow!(
        "the shop cannot start, and cannot repair its data: {what}; leave {} as it is, and run `{cure}`, which keeps \
         the damaged files and names the time up to which the shop comes back",
        config.data_dir.display()
    )
}

/// Gives the error of a command for a stopped node the advice for a node that is alone.
pub fn advise_start(config: &Config, error: anyhow::Error) -> anyhow::Error {
    match damage(&error).filter(|_| is_alone(config)) {
        Some(LoneDamage::Log(what)) => anyhow!("{what}; {}", start_or(&command(config, "recover"))),
        Some(LoneDamage::Rows(what)) => anyhow!("{what}; {}", start_again(config)),
        None => error,
    }
}

pub fn start_again(config: &Config) -> String {
    start_or(&restore_command(config))
}

fn start_or(cure: &str) -> String {
    format!("start the node, which repairs itself if it can; if it has tried that, run `{cure}`")
}
