//! Records restores, deleted backups and changes of their schedule in the audit trail.

use std::time::Duration;

use agora_actors::{JobResult, WriteRequest};
use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    endpoint::Call,
    kinds::BackupChange,
    response::problem::{ApiResult, Problem},
    state::ApiState,
};
use agora_backup::LineageOrigin;
use agora_domain::{
    AUDIT_LEVEL, Command,
    document::DocumentRequest,
    people::{Actor, Requester},
    time::Timestamp,
};
use tokio::time::{Instant, timeout};

/// Maximum time that a response waits for a record.
const RECORD_TIMEOUT: Duration = Duration::from_secs(3);
/// Maximum number of names in one record, so that it fits into a document.
const NAMES_MAX: usize = 200;

/// Runs a handler to its end, so that a client cannot avoid the record by disconnecting.
pub async fn to_the_end<R: Send + 'static>(
    handler: impl Future<Output = ApiResult<R>> + Send + 'static,
) -> ApiResult<R> {
    tokio::spawn(handler).await.map_err(Problem::storage)?
}

/// Backups must be manageable while the cluster accepts no writes, so a missing record is only logged.
pub async fn record(call: &Call, change: BackupChange) {
    let write = call.write_once(DocumentRequest::create(&change));
    if call.require_level(AUDIT_LEVEL).is_err() || !matches!(timeout(RECORD_TIMEOUT, write).await, Ok(Ok(_))) {
        let actor = call.requester().actor;
        tracing::warn!(event = "backup_change_not_recorded", %actor, ?change, "a change may have no audit record");
    }
}

pub async fn record_deleted(call: &Call, names: &[String]) {
    for names in names.chunks(NAMES_MAX) {
        record(call, BackupChange { deleted_backups: names.to_vec(), ..BackupChange::default() }).await;
    }
}

/// Records once that this lineage continues another.
pub async fn record_restore(api: ApiState) -> JobResult {
    if api.shop.cluster().journal().feature_level() < AUDIT_LEVEL {
        return Ok(());
    }
    if let Some(origin) = LineageOrigin::load(&api.config.backups.data_dir) {
        write_restore(&api, &origin).await.map_err(|problem| problem.detail.to_string())?;
    }
    // A job that returns begins again.
    std::future::pending().await
}

async fn write_restore(api: &ApiState, origin: &LineageOrigin) -> ApiResult<()> {
    let latest = api.shop.read_local()?.latest::<BackupChange>(BackupChange::RESTORES)?;
    if latest.is_some_and(|(id, _)| id.reign() >= origin.reign) {
        return Ok(());
    }
    let change =
        BackupChange { restored_state_at: Some(Timestamp::clamped(origin.last_ms)), ..BackupChange::default() };
    let request = DocumentRequest::create(&change);
    // The operator has done it. The trail lists the shop's own writes only on request.
    let write = WriteRequest { requester: Requester::of(Actor::Shop), ..write_once(api, Command::Document(request)) };
    accepted(api.shop.submit(write, Instant::now() + RECORD_TIMEOUT).await?).map(drop)
}
