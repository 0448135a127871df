//! Keeps a node with an empty disk from founding a shop again that is in its bucket.
//!
//! A new host or container has no [mark](super::peer_mark), and stopped members cannot object.

use std::{sync::mpsc, thread, time::Duration};

use agora_api::{BackupPlace, open_library};
use agora_backup::Repository;
use anyhow::ensure;

use super::peer_mark::is_empty;
use crate::{
    config::Config,
    recovery::neighbours,
    terminal::{runtime::on_one_thread, stderr},
};

/// A new shop must start even if its bucket does not respond.
const BUCKET_TIMEOUT: Duration = Duration::from_secs(5);

pub fn check(config: &Config) -> anyhow::Result<()> {
    if config.own_member().is_none() || !is_empty(&config.data_dir) || !is_in_bucket(config) {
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
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || sender.send(open_library(&backup).store().and_then(Repository::head)).is_ok());

    let Ok(Ok(head)) = receiver.recv_timeout(BUCKET_TIMEOUT) else {
        stderr::say("warning: the bucket cannot be read, so this empty node does not know whether its shop exists");
        return false;
    };
    head.is_some_and(|head| head.ends().iter().any(|end| end.lineage == config.lineage))
}
