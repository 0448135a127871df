//! The leader's job that uploads the facts of each finished hour.
//!
//! A file has the rows of consecutive log entries, so an hour is one of log time: a past order is in the
//! hour of its import. No later entry belongs in a file, and the feed alone decides where files begin.
//! So every leader writes the same files under the same names, and no row is in two of them.

use std::{collections::BTreeSet, ops::RangeInclusive, sync::Arc, time::Duration};

use agora_actors::{BoxFuture, ReadView};
use agora_api_base::{
    documents::own_writes::accepted,
    outlets::{self, Outlet, OutletAccess, OutletWorker, log_time_ms, stored_cursor},
    response::{
        problem::{ApiResult, Problem},
        time::ShopZone,
    },
    state::ApiState,
};
use agora_connectors::{OutletError, OutletFault};
use agora_domain::{
    Document, Uid,
    bucket::BucketTarget,
    document::{DocumentBody, DocumentRequest},
    feed_cursor::FeedCursor,
    time::Timestamp,
};
use agora_facts::{FactError, FactSeries, write_categories, write_products};
use agora_media::bucket::BucketWriter;
use tokio::time::sleep;

use super::{
    board::{ClearedBucket, SERVICE, UploadBoard, UploadRun, clearance, with_run},
    download::CatalogueWriter,
    report_export::{ReportExport, ReportExportAction},
};
use crate::{
    facts::fact_store,
    range::{DAY_MS, HOUR_MS},
};

/// Time after the end of an hour in which its last entries are applied.
const SETTLING_MS: i64 = 60_000;
/// Maximum number of log entries in a file, which is held in memory. Changing it would put rows into two files.
const ENTRIES_MAX: u64 = 10_000;
/// Maximum number of hours, or parts of them, after which the job checks again that it may upload.
const PARTS_MAX: usize = 100;
/// Maximum time that the job waits for the facts.
const PATIENCE: Duration = Duration::from_secs(10);

const SERIES: [(&str, FactSeries); 2] = [("facts", FactSeries::Sales), ("steps", FactSeries::Steps)];
const CATALOGUE: [(&str, CatalogueWriter); 2] = [("products", write_products), ("categories", write_categories)];

pub fn start(api: &ApiState) {
    outlets::start(api, SERVICE, &ReportExport::KIND, api.part::<Arc<UploadBoard>>().clone());
}

/// The worker stores its cursor itself, after each file.
impl Outlet for UploadBoard {
    fn load(&self, api: &ApiState, _: &ReadView, _: &Document) -> ApiResult<Box<dyn OutletWorker>> {
        self.0.lock().get_or_insert_default();
        Ok(Box::new(UploadWorker(api.clone())))
    }

    fn retain(&self, ids: &BTreeSet<Uid>) {
        self.0.lock().take_if(|_| ids.is_empty());
    }

    fn answer(&self, _: &[u8], _: i64) -> Option<Vec<u8>> {
        serde_json::to_vec(&self.0.lock().clone().unwrap_or_default()).ok()
    }
}

struct UploadWorker(ApiState);

impl OutletWorker for UploadWorker {
    fn deliver<'a>(&'a mut self, document: &'a Document) -> BoxFuture<'a, ApiResult<DocumentRequest>> {
        Box::pin(async move {
            let mut settings: ReportExport = document.read()?;
            let is_reported = settings.failing_since.take().is_some();
            with_run(&self.0, |run| {
                if run.settings != settings {
                    *run = UploadRun { settings, ..UploadRun::default() };
                }
            });
            Ok(DocumentRequest::perform::<ReportExport>(document.id, &follow(&self.0, is_reported).await))
        })
    }
}

/// Uploads until staff need a notice. `is_reported` says whether the document has `failing_since`.
async fn follow(api: &ApiState, is_reported: bool) -> ReportExportAction {
    loop {
        let until_ms = hour_of(log_time_ms(api) - SETTLING_MS);
        let result = upload_facts(api, until_ms).await;
        let next_hour_in_ms = until_ms + HOUR_MS + SETTLING_MS - log_time_ms(api);
        let next_hour_in = Duration::from_millis(next_hour_in_ms.max(0).unsigned_abs());

        let pause = match result {
            Ok(is_done) => {
                with_run(api, |run| run.health.recover());
                if is_reported {
                    return ReportExportAction::Recover;
                }
                if is_done { next_hour_in } else { Duration::ZERO }
            }
            Err(UploadFailure(error)) => {
                if !with_run(api, |run| run.health.is_retrying()) {
                    let error = error.message.as_str();
                    tracing::warn!(error, "cannot upload the files of the reports; trying again");
                }
                let now_ms = api.shop.now_ms();
                let pause = with_run(api, |run| run.health.fail(error, now_ms));
                if !is_reported && let Some(since) = with_run(api, |run| run.health.failing_since(now_ms)) {
                    return ReportExportAction::Fail { since };
                }
                pause.min(next_hour_in)
            }
        };
        sleep(pause).await;
    }
}

fn hour_of(time_ms: i64) -> i64 {
    time_ms - time_ms.rem_euclid(HOUR_MS)
}

#[derive(Debug)]
pub struct UploadFailure(OutletError);

impl From<Box<Problem>> for UploadFailure {
    fn from(problem: Box<Problem>) -> Self {
        failed(problem.detail)
    }
}

fn failed(reason: impl ToString) -> UploadFailure {
    UploadFailure(OutletFault::Internal.error(reason.to_string()))
}

fn local_rows(api: &ApiState) -> ApiResult<ReadView> {
    Ok(api.shop.read_local()?)
}

fn stored_export(rows: &ReadView) -> ApiResult<ReportExport> {
    Ok(rows.content::<ReportExport>(ReportExport::KIND.only_id())?.unwrap_or_default())
}

/// Uploads the hours that begin before `until_ms`, and the catalogue once a day. Returns false if some are left.
///
/// # Errors
/// The facts cannot be read, the bucket fails, or the shop has stopped the uploads. The next call continues
/// after the last stored cursor.
pub async fn upload_facts(api: &ApiState, until_ms: i64) -> Result<bool, UploadFailure> {
    let rows = local_rows(api)?;
    let export = stored_export(&rows)?;
    if export.s3.is_none() || export.paused {
        return Ok(true);
    }
    let ClearedBucket { target, secret, lineage } = clearance(api, &rows, export)?.map_err(|state| {
        UploadFailure(
            OutletFault::Stopped.error(format!("the uploads have stopped: save the settings again ({state})")),
        )
    })?;
    let BucketTarget { endpoint, bucket, prefix, .. } = &target;
    // Each folder has its own cursor, so a new one receives the whole history.
    let consumer =
        format!("report-export:{}", Uid::hash_of(format!("{endpoint} {bucket} {prefix}{lineage}").as_bytes()));
    let stored = stored_cursor(&rows, &consumer)?.unwrap_or(0);
    drop(rows);
    let writer = BucketWriter::new(&target, &secret, &api.part::<OutletAccess>().client)
        .map_err(|refusal| UploadFailure(OutletFault::BadAddress.error(refusal)))?;
    let folder = UploadFolder { api, writer, lineage };

    let (of, checked) = with_run(api, |run| run.checked.clone());
    let mut after = if of == consumer { stored.max(checked) } else { stored };
    for _ in 0..PARTS_MAX {
        let next = next_part(&local_rows(api)?, after)?.filter(|(hour_ms, _)| *hour_ms < until_ms);
        let complete_ms = next.as_ref().map_or(until_ms, |(hour_ms, _)| *hour_ms);
        with_run(api, |run| run.uploaded_until = Some(Timestamp::clamped(complete_ms)));
        let Some((hour_ms, indexes)) = next else {
            // The catalogue is last, so that its failure delays no facts.
            folder.upload_catalogue(until_ms.div_euclid(DAY_MS)).await?;
            with_run(api, |run| run.succeeded_ms = Some(api.shop.now_ms()));
            return Ok(true);
        };
        after = *indexes.end();
        // The cursor is an event too. If an hour without rows stored it, an idle shop would write every hour.
        if folder.upload_part(hour_ms, indexes).await? {
            let cursor = FeedCursor::new(consumer.clone(), after).put(None);
            accepted(outlets::submit(api, cursor.into()).await?)?;
        }
        with_run(api, |run| run.checked = (consumer.clone(), after));
    }
    Ok(false)
}

/// Returns the hour and the log indexes of the next file.
fn next_part(rows: &ReadView, after: u64) -> ApiResult<Option<(i64, RangeInclusive<u64>)>> {
    let Some(first) = rows.feed(after, 1)?.into_iter().next() else { return Ok(None) };
    let hour_ms = hour_of(rows.time_returns()?.entry_ms(first.index, first.time_ms));
    let last = rows.index_at(hour_ms + HOUR_MS - 1)?.clamp(first.index, first.index + ENTRIES_MAX - 1);
    Ok(Some((hour_ms, first.index..=last)))
}

struct UploadFolder<'a> {
    api: &'a ApiState,
    writer: BucketWriter,
    lineage: String,
}

impl UploadFolder<'_> {
    /// Returns the number of rows of a file, and its bytes.
    async fn encode(
        &self,
        write: impl FnOnce(&mut Vec<u8>) -> Result<u64, FactError> + Send + 'static,
    ) -> Result<(u64, Vec<u8>), UploadFailure> {
        let encoding = self.api.shop.run_blocking(move || {
            let mut bytes = Vec::new();
            write(&mut bytes).map(|count| (count, bytes))
        });
        encoding.await.map_err(failed)?.map_err(failed)
    }

    async fn put(&self, name: &str, bytes: Vec<u8>) -> Result<(), UploadFailure> {
        self.writer.put(&format!("{}/{name}.parquet", self.lineage), bytes).await.map_err(UploadFailure)?;
        with_run(self.api, |run| {
            run.uploaded_files += 1;
            run.last_upload_at = Some(Timestamp::clamped(self.api.shop.now_ms()));
        });
        Ok(())
    }

    /// Replaces the products and the categories if they have changed, unless that was done on this day.
    async fn upload_catalogue(&self, day: i64) -> Result<(), UploadFailure> {
        let UploadRun { catalogue_day, catalogue_hashes, .. } = with_run(self.api, |run| run.clone());
        if catalogue_day == Some(day) {
            return Ok(());
        }
        for (at, (name, write)) in CATALOGUE.into_iter().enumerate() {
            let rows = local_rows(self.api)?;
            let (_, bytes) = self.encode(move |bytes| write(&rows, bytes)).await?;
            let hash = Some(Uid::hash_of(&bytes));
            if hash != catalogue_hashes[at] {
                self.put(&format!("{name}/{name}"), bytes).await?;
                with_run(self.api, |run| run.catalogue_hashes[at] = hash);
            }
        }
        with_run(self.api, |run| run.catalogue_day = Some(day));
        Ok(())
    }

    /// Returns whether the entries had rows.
    async fn upload_part(&self, hour_ms: i64, indexes: RangeInclusive<u64>) -> Result<bool, UploadFailure> {
        let (store, mut has_rows) = (fact_store(self.api), false);
        if store.reach(*indexes.end(), PATIENCE).await.index < *indexes.end() {
            return Err(failed("the leader is still reading the shop's history: the uploads follow"));
        }
        let hour = ShopZone::named(None).written(hour_ms, "date=%Y-%m-%d/hour=%H");
        for (name, series) in SERIES {
            let (store, own) = (store.clone(), indexes.clone());
            let encoding = self.encode(move |bytes| store.write_parquet(series, i64::MIN..i64::MAX, own, true, bytes));
            let (count, bytes) = encoding.await?;
            if count > 0 {
                self.put(&format!("{name}/{hour}/{:020}", indexes.start()), bytes).await?;
                has_rows = true;
            }
        }
        Ok(has_rows)
    }
}
