//! The job of every node that copies its former store into the bucket.

use std::time::Duration;

use agora_actors::JobResult;
use agora_api_base::state::ApiState;
use agora_backup::{ArchiveError, LiveShop, Result, StoreMove};
use agora_domain::document::TERMS_LEVEL;
use tokio::time::sleep;

use super::{
    opened::OpenedStore,
    state::{BackupTask, BackupWorker, blocking, interval, opened},
};

/// Maximum interval between two steps of a move.
const STEP_INTERVAL: Duration = Duration::from_secs(3);

pub async fn follow_moves(api: ApiState) -> JobResult {
    let store = opened(&api);
    if store.bucket().is_none() {
        return std::future::pending().await;
    }

    loop {
        // The turn keeps the leader's first round from overtaking it. That round reports a failure.
        if store.left.lock().is_some() {
            let _ = blocking(&api, BackupTask::Archiving, leave).await;
        }

        let failure = blocking(&api, BackupTask::Moving, step).await.err().map(|problem| problem.detail.into_owned());
        let is_under_way = failure.is_none() && !store.overview.lock().moves.is_empty();
        store.report.lock().move_failure = failure;
        sleep(if is_under_way { STEP_INTERVAL.min(interval(&api)) } else { interval(&api) }).await;
    }
}

/// A leader of release 0.8 would ignore the notes, and delete what is copied in part.
fn may_move(api: &ApiState) -> bool {
    api.shop.cluster().journal().feature_level() >= TERMS_LEVEL
}

pub fn note_move(node: &BackupWorker, from: &OpenedStore, to: &OpenedStore) -> Result<()> {
    let dir = from.config.dir.clone().unwrap_or_default();
    let begun = StoreMove::new(from.bucket(), node.api.node, dir, node.now_ms());
    to.library.store()?.begin_move(from.library.store().ok(), &begun)
}

/// Links the bucket to the store that this node has left for it, once.
pub fn leave(node: &BackupWorker) -> Result<()> {
    let Some(left) = node.store.left.lock().clone().filter(|_| may_move(&node.api)) else { return Ok(()) };
    let bucket = node.library().store()?;
    node.store.archiver.lock().require_usable(bucket, node)?;

    note_move(node, &left, &node.store)?;
    if let Ok(former) = left.library.store()
        && node.api.leader() == Some(node.api.node)
    {
        bucket.continue_archive(former, node)?;
    }

    *node.store.left.lock() = None;
    node.read_overview().map(drop)
}

fn step(node: &BackupWorker) -> Result<()> {
    let bucket = node.library().store()?;
    if !may_move(&node.api) {
        return Ok(());
    }

    if node.store.overview.lock().moves.is_empty() {
        // The directory may be anybody's or unreadable, and the other jobs report the bucket.
        let noted = bucket.note_uncopied_directory(node.api.node, node);
        if let Err(error) = noted.and_then(|()| bucket.expire_former_directory(node, &|| node.pace())) {
            tracing::debug!(%error, "the former directory of backups stays as it is");
        }
        return Ok(());
    }

    let status = node.api.status();
    let is_leader = node.api.leader() == Some(status.node);
    let mut result = Ok(());
    for pending in bucket.moves()? {
        let is_removed = pending.node().is_some_and(|id| status.members.iter().all(|member| member.id != id));
        if is_leader && is_removed {
            explained(&pending, bucket.end_move(&pending, node))?;
            tracing::warn!(
                member = pending.node(),
                "a node was removed before it had copied its backups to the bucket"
            );
        } else if pending.node().map_or(is_leader, |id| id == status.node) {
            result = result.and(explained(&pending, bucket.advance_move(&pending, node, &|| node.pace())));
        }
    }
    node.read_overview().and(result)
}

fn explained(pending: &StoreMove, result: Result<()>) -> Result<()> {
    match result {
        Ok(()) | Err(ArchiveError::Predecessor) => Ok(()),
        Err(error) => Err(ArchiveError::Failed(format!(
            "{error}; if the former store is lost, delete {} in the bucket",
            pending.name()
        ))),
    }
}
