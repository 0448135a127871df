//! Backups of a running node. They are written, listed, verified and deleted on a separate thread,
//! with one block in memory at a time.

use std::io::{self, Write};
use std::sync::Arc;

use agora_storage::backup::{self, Backup, BackupTarget, backup_name};
use agora_storage::snapshot::{SnapshotHeader, SnapshotStats};
use tokio::sync::oneshot;

use crate::apply::Apply;
use crate::core::Core;
use crate::node::RaftNode;
use crate::snapshot::{BackupWork, CHUNK_BYTES, Source, Template};
use crate::world::{BoxFuture, Exec};

/// The reason why a backup was not written, read or deleted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BackupError {
    /// There is no backup with this name.
    #[error("{0}")]
    Missing(String),
    /// The node writes only one backup at a time, and verifies only one at a time.
    #[error("this node is already {0} a backup: try again when that is done")]
    Busy(&'static str),
    /// The backup is damaged.
    #[error("{0}")]
    Damaged(String),
    /// The target or the node failed.
    #[error("{0}")]
    Failed(String),
}

impl From<agora_storage::Error> for BackupError {
    fn from(error: agora_storage::Error) -> BackupError {
        match error {
            agora_storage::Error::Missing(what) => BackupError::Missing(what),
            agora_storage::Error::Corrupt(what) => BackupError::Damaged(what),
            other => BackupError::Failed(other.to_string()),
        }
    }
}

fn failed(error: impl std::fmt::Display) -> BackupError {
    BackupError::Failed(error.to_string())
}

impl<A: Apply> RaftNode<A> {
    /// Returns this node's own disk as a target, for nodes without a configured one.
    pub fn own_backups(&self) -> Arc<dyn BackupTarget> {
        Arc::new(self.core().world.disk.clone())
    }

    /// Writes a backup of this node's rows, then deletes older ones of this lineage, so that `keep`
    /// remain. Returns the backup and the names of the deleted ones.
    ///
    /// # Errors
    /// See [`BackupError`]. Backups are deleted only after a success.
    pub async fn create_backup(
        &self,
        target: Arc<dyn BackupTarget>,
        keep: usize,
    ) -> Result<(Backup, Vec<String>), BackupError> {
        create(self.core(), target, keep).await
    }

    /// Returns the backups of a target, the newest last.
    ///
    /// # Errors
    /// See [`BackupError`].
    pub async fn backups(&self, target: Arc<dyn BackupTarget>) -> Result<Vec<Backup>, BackupError> {
        list(self.core(), target).await
    }

    /// Reads a whole backup and compares its rows with their digest.
    ///
    /// # Errors
    /// See [`BackupError`].
    pub async fn verify_backup(
        &self,
        target: Arc<dyn BackupTarget>,
        name: String,
    ) -> Result<(SnapshotHeader, SnapshotStats), BackupError> {
        verify(self.core(), target, name).await
    }

    /// Deletes a backup.
    ///
    /// # Errors
    /// See [`BackupError`].
    pub async fn delete_backup(&self, target: Arc<dyn BackupTarget>, name: String) -> Result<(), BackupError> {
        delete(self.core(), target, name).await
    }
}

/// Boxed, and not generic like [`RaftNode`], so that only this crate compiles the work.
type BackupFuture<'a, T> = BoxFuture<'a, Result<T, BackupError>>;

fn create(core: &Core, target: Arc<dyn BackupTarget>, keep: usize) -> BackupFuture<'_, (Backup, Vec<String>)> {
    Box::pin(async move {
        let slot = core.template.begin_backup(BackupWork::Writing).ok_or(BackupError::Busy("writing"))?;
        let (generation, rows) = core.apply.rows().current();
        core.syncer.sync(generation, rows).await.map_err(failed)?;
        let source = Source::open(core.apply.rows(), &core.template).map_err(failed)?;
        if source.header().index == 0 {
            return Err(failed("there is nothing to back up: no entry has been applied yet"));
        }
        let made = run(core.world.exec, move || {
            let _slot = slot;
            write(&*target, &source, keep)
        })
        .await?;
        core.counters.snapshots_built.one();
        Ok(made)
    })
}

fn list(core: &Core, target: Arc<dyn BackupTarget>) -> BackupFuture<'_, Vec<Backup>> {
    Box::pin(run(core.world.exec, move || Ok(backup::list_backups(&*target)?)))
}

fn verify(
    core: &Core,
    target: Arc<dyn BackupTarget>,
    name: String,
) -> BackupFuture<'_, (SnapshotHeader, SnapshotStats)> {
    Box::pin(async move {
        let slot = core.template.begin_backup(BackupWork::Verifying).ok_or(BackupError::Busy("verifying"))?;
        run(core.world.exec, move || {
            let _slot = slot;
            Ok(backup::verify_backup(&*target, &name)?)
        })
        .await
    })
}

fn delete(core: &Core, target: Arc<dyn BackupTarget>, name: String) -> BackupFuture<'_, ()> {
    Box::pin(run(core.world.exec, move || Ok(target.delete(&name)?)))
}

fn write(target: &dyn BackupTarget, source: &Source, keep: usize) -> Result<(Backup, Vec<String>), BackupError> {
    let header = source.header();
    let name = backup_name(header);
    let existing = backup::list_backups(target)?;
    let same_name = existing.iter().find(|known| known.name == name).and_then(|known| known.header.as_ref().ok());
    if same_name.is_some_and(|known| known.lineage != header.lineage) {
        return Err(failed(format!(
            "the directory contains backup {name} of another cluster: use a separate directory for each cluster"
        )));
    }
    let mut out = io::BufWriter::with_capacity(CHUNK_BYTES, target.create(&name)?);
    source.write(&mut out)?;
    out.flush().map_err(failed)?;
    out.into_inner().map_err(failed)?.finish()?;
    let backups = backup::list_backups(target)?;
    let made = backups.iter().find(|backup| backup.name == name).cloned();
    let made =
        made.ok_or_else(|| failed(format!("backup {name} was written, but is missing in the backup directory")))?;
    let mut deleted = Vec::new();
    for old in backup::surplus(&backups, header.lineage, keep.max(1)) {
        match target.delete(&old) {
            Ok(()) => deleted.push(old),
            // The next backup tries again.
            Err(error) => tracing::warn!(backup = old, %error, "old backup not deleted"),
        }
    }
    tracing::info!(backup = made.name, bytes = made.bytes, deleted = deleted.len(), "backup written");
    Ok((made, deleted))
}

/// Runs blocking work on a separate thread, which completes it even if the caller no longer waits.
async fn run<T: Send + 'static>(
    exec: Exec,
    work: impl FnOnce() -> Result<T, BackupError> + Send + 'static,
) -> Result<T, BackupError> {
    if exec == Exec::Inline {
        return work();
    }
    let (done, wait) = oneshot::channel();
    let thread = std::thread::Builder::new().name("agora-backup".to_owned());
    thread.spawn(move || drop(done.send(work()))).map_err(failed)?;
    wait.await.map_err(failed)?
}

impl Template {
    /// Reserves this node's only slot for one kind of work with backups. Returns `None` if it is in
    /// use.
    fn begin_backup(self: &Arc<Self>, work: BackupWork) -> Option<BackupSlot> {
        self.making.lock().backup_work.insert(work).then(|| BackupSlot { template: self.clone(), work })
    }
}

/// Frees the slot when it is dropped, whatever the result of the work was.
struct BackupSlot {
    template: Arc<Template>,
    work: BackupWork,
}

impl Drop for BackupSlot {
    fn drop(&mut self) {
        self.template.making.lock().backup_work.remove(&self.work);
    }
}
