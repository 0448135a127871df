//! `POST /reconciliations/{id}/file`. The node that receives the file compares it, so only the result
//! enters the log.

use std::time::Duration;

use agora_api_base::{
    endpoint::Call,
    request::body::BodyBudget,
    response::{
        problem::{ApiResult, Code, Problem},
        time::{ShopZone, time_zone_name},
        typed::Json,
    },
    slots::WorkSlots,
};
use agora_domain::{
    Command,
    payments::{Reconciliation, ReconciliationRequest, StatementSource},
};

use super::{
    comparer::{Comparer, deadline, latest_view},
    views::{ReconciliationView, find, show_written},
};

const FILE_BYTES_MAX: usize = 64 * 1_024 * 1_024;
/// Maximum time for receiving a file, and for waiting until there is room for it.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(300);
/// Uploads that may be in memory at the same time.
const UPLOADS: WorkSlots = WorkSlots::new(2);

pub async fn upload(mut call: Call) -> ApiResult<Json<ReconciliationView>> {
    let zone = call.query()?.read_given("time_zone", "a time zone such as Europe/Berlin", time_zone_name)?;
    let document = find(&call, &latest_view(&call.api).await?)?;
    let Reconciliation { period, .. } = document.read()?;
    if period.date.is_none() {
        return Err(Problem::new(Code::InvalidTransition, "a window has no file: start a reconciliation with a date"));
    }
    let permit = tokio::time::timeout(UPLOAD_TIMEOUT, UPLOADS.take(&call.api)).await;
    let permit =
        permit.map_err(|_| Problem::new(Code::Overloaded, "other files are being compared: repeat the request"))?;
    let file = call.file(FILE_BYTES_MAX, UPLOAD_TIMEOUT, &BodyBudget::default()).await?;
    let content = format!("{} {} {zone:?}", document.id, blake3::hash(&file));
    let (comparer, zone) = (Comparer::new(&call.api, period), zone.map(|name| ShopZone::named(Some(&name))));
    // The task keeps the permit if the client disconnects.
    let work = tokio::spawn(async move {
        let _permit = permit;
        comparer.compare_file(file, zone, StatementSource::Upload).await
    });
    let comparison = Box::new(work.await.map_err(Problem::storage)??);
    let command =
        Command::Reconciliation(ReconciliationRequest::Record { id: document.id, if_version: None, comparison });
    call.deadline = deadline(&call.api);
    let key = call.key_of_content(content.as_bytes())?;
    show_written(&call, &call.write_under(key, command).await?)
}
