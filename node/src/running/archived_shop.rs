//! Keeps a node with an empty disk from founding a shop again that is in its bucket.
//!
//! A new host or container has no [mark](super::peer_mark), and stopped members cannot object.

use agora_api::{BackupPlace, open_library};
use agora_backup::Repository;
use anyhow::ensure;

use super::peer_mark::would_found;
use crate::{
    config::Config,
    recovery::{neighbours, store_probe::with_timeout},
    terminal::{runtime::on_one_thread, stderr},
};

pub fn check(config: &Config) -> anyhow::Result<()> {
    if !would_found(config) || !is_in_bucket(config) {
        return Ok(());
    }

    // A running member knows whether this node only starts late.
    let others = on_one_thread(async { Ok(neighbours::running(config, &neighbours::members(config), &[]).await) })?;
    ensure!(
        others.iter().any(|other| other.last_log() != Some(0)),
        "the bucket has backups of this shop, but the data directory {} is empty, so a new shop is refused: mount its \
         disk, start the nodes that have data, or restore a backup (deploy/docs/nodes.md); to start over with an empty \
         shop, choose another backup.prefix",
        config.data_dir.display()
    );
    Ok(())
}

fn is_in_bucket(config: &Config) -> bool {
    if !matches!(config.backup.place, BackupPlace::Bucket(_)) {
        return false;
    }

    let backup = config.backup.clone();
    // A new shop must start even if its bucket does not respond.
    let Some(Ok(head)) = with_timeout(move || open_library(&backup).store().and_then(Repository::head)) else {
        stderr::say("warning: the bucket cannot be read, so this empty node does not know whether its shop exists");
        return false;
    };
    head.is_some_and(|head| head.ends().iter().any(|end| end.lineage == config.lineage))
}
