//! What the leader knows about the uploads in its memory, and whether they may run.

use std::sync::Arc;

use agora_actors::ReadView;
use agora_api_base::{
    kinds::WebhookFault,
    outlets::{OutletAccess, OutletHealth, obstacle},
    prometheus::MetricsPage,
    response::problem::ApiResult,
    state::ApiState,
};
use agora_domain::{Uid, bucket::BucketTarget, people::Permission, time::Timestamp};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use super::report_export::ReportExport;

pub const SERVICE: &str = "report-export";

pub const STATES: [&str; 8] =
    ["OFF", "PAUSED", "RESTORED", "ACCESS_LOST", "SECRET_UNREADABLE", "RUNNING", "RETRYING", "UNKNOWN"];

/// The work since this leader has begun, or since the settings last changed.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct UploadRun {
    pub uploaded_until: Option<Timestamp>,
    pub uploaded_files: u64,
    pub last_upload_at: Option<Timestamp>,
    #[serde(flatten)]
    pub health: OutletHealth,
    /// The document without `failing_since`, because the job's own notices keep its counts.
    #[serde(skip)]
    pub settings: ReportExport,
    /// The last time at which no file was missing.
    #[serde(skip)]
    pub succeeded_ms: Option<i64>,
    /// A cursor's name, and the log index up to which no file is missing. Hours without rows move only this.
    #[serde(skip)]
    pub checked: (String, u64),
    /// The day in UTC on which the catalogue was last read.
    #[serde(skip)]
    pub catalogue_day: Option<i64>,
    /// The hashes of the uploaded products and categories.
    #[serde(skip)]
    pub catalogue_hashes: [Option<Uid>; 2],
}

/// Empty unless this node is the leader.
#[derive(Default)]
pub struct UploadBoard(pub Mutex<Option<UploadRun>>);

/// Keeps no change after the job has ended, so that a former leader has no metrics.
pub fn with_run<T>(api: &ApiState, change: impl FnOnce(&mut UploadRun) -> T) -> T {
    change(api.part::<Arc<UploadBoard>>().0.lock().as_mut().unwrap_or(&mut UploadRun::default()))
}

/// A bucket to which the shop may upload.
pub struct ClearedBucket {
    pub target: BucketTarget,
    pub secret: String,
    pub lineage: String,
}

pub const MANAGER_NEEDS: [Permission; 3] = [Permission::WebhooksWrite, Permission::OrdersRead, Permission::CatalogRead];

/// Returns the bucket, or the state in which nothing may be uploaded.
pub fn clearance(
    api: &ApiState,
    rows: &ReadView,
    export: ReportExport,
) -> ApiResult<Result<ClearedBucket, &'static str>> {
    let Some(target) = export.s3 else { return Ok(Err("OFF")) };
    let lineage = export.lineage.unwrap_or_default();
    match obstacle(api, rows, &lineage, &export.managed_by.unwrap_or_default(), &MANAGER_NEEDS)? {
        Some(WebhookFault::Restored) => return Ok(Err("RESTORED")),
        _ if export.paused => return Ok(Err("PAUSED")),
        Some(_) => return Ok(Err("ACCESS_LOST")),
        None => {}
    }
    let secret = export.secret.and_then(|sealed| api.part::<OutletAccess>().unseal(&sealed));
    Ok(secret.map(|secret| ClearedBucket { target, secret, lineage }).ok_or("SECRET_UNREADABLE"))
}

/// Writes nothing on other nodes than the leader, without a bucket, or during a pause.
pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let (is_retrying, succeeded_ms) = with_run(api, |run| (run.health.is_retrying(), run.succeeded_ms));
    if is_retrying || succeeded_ms.is_some() {
        let help = "1 if the last attempt to upload the Parquet files has failed.";
        page.gauge("agora_report_export_failing", help, u64::from(is_retrying));
    }
    if let Some(ms) = succeeded_ms {
        let help = "The last time at which the bucket had all Parquet files that were due.";
        page.gauge("agora_report_export_success_timestamp_seconds", help, ms.unsigned_abs() / 1_000);
    }
}
