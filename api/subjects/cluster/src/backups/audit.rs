//! Records deleted backups and changes of their schedule in the audit trail.

use std::time::Duration;

use agora_api_base::{
    documents::{json_text, write_unkeyed},
    endpoint::Call,
    response::{
        problem::{ApiResult, Problem},
        reply::Reply,
    },
};
use agora_domain::{AUDIT_LEVEL, document::DocumentOperation, shop::BackupChange};
use tokio::time::timeout;

/// Maximum time that a response waits for a record.
const RECORD_TIMEOUT: Duration = Duration::from_secs(3);
/// Maximum number of names in one record, so that it fits into a document.
const NAMES_MAX: usize = 200;

/// Runs a handler to its end, so that a client cannot avoid the record by disconnecting.
pub async fn to_the_end(handler: impl Future<Output = ApiResult<Reply>> + Send + 'static) -> ApiResult<Reply> {
    tokio::spawn(handler).await.map_err(Problem::storage)?
}

/// Backups must be manageable while the cluster accepts no writes, so a missing record is only logged.
pub async fn record(call: &Call, change: BackupChange) {
    let write = write_unkeyed::<BackupChange>(call, None, None, DocumentOperation::Create(json_text(&change)));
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
