//! The leader's job that uploads the facts of each finished hour.
//!
//! A file has the rows of consecutive log entries, so an hour is one of log time: a past order is in the
//! hour of its import. No later entry belongs in a file, and the feed alone decides where files begin.
//! So every leader writes the same files under the same names, and no row is in two of them.

use std::{ops::RangeInclusive, time::Duration};

use agora_actors::{Job, ReadView};
use agora_api_base::{
    documents::{
        json_text,
        own_writes::{accepted, write_once},
    },
    response::{
        problem::{ApiResult, Problem},
        time::ShopZone,
    },
    state::ApiState,
};
use agora_connectors::{OutletError, OutletFault};
use agora_domain::{
    Command, Uid,
    bucket::BucketTarget,
    document::{DocumentBody, DocumentOperation, DocumentRequest},
    feed_cursor::FeedCursor,
    time::{MINUTE_MS, Timestamp},
};
use agora_facts::{FactError, FactSeries, write_categories, write_products};
use agora_media::bucket::BucketWriter;
use tokio::time::{Instant, sleep};

use super::{
    board::{self, ClearedBucket, UploadBoard, UploadRun, clearance},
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
/// Maximum time that the job waits for the facts, and for the write of its cursor.
const PATIENCE: Duration = Duration::from_secs(10);
/// The pause after a failure doubles from the first to the second.
const PAUSE_MS_MIN: i64 = 250;
const PAUSE_MS_MAX: i64 = 60_000;
/// Time without a success after which staff are notified.
const NOTICE_MS: i64 = 15 * MINUTE_MS;

const SERIES: [(&str, FactSeries); 2] = [("facts", FactSeries::Sales), ("steps", FactSeries::Steps)];
const CATALOGUE: [(&str, CatalogueWriter); 2] = [("products", write_products), ("categories", write_categories)];

pub fn start(api: &ApiState) {
    board::serve(api);
    let state = api.clone();
    api.shop.start_job("report-export", move |job| {
        let api = state.clone();
        async move { run(&api, &job).await.map_err(|problem| problem.detail.to_string()) }
    });
}

/// Empties the board when the job ends, so that a former leader has no metrics.
struct UploadLease<'a>(&'a UploadBoard);

impl Drop for UploadLease<'_> {
    fn drop(&mut self) {
        *self.0.run.lock() = UploadRun::default();
    }
}

/// Begins again whenever the settings change.
async fn run(api: &ApiState, job: &Job) -> ApiResult<()> {
    let board = api.part::<UploadBoard>();
    let _lease = UploadLease(board);
    let (mut changes, mut known) = (api.shop.watch_document(ReportExport::KIND.only_id()), ReportExport::default());
    loop {
        let export = stored_export(&local_rows(api)?)?;
        let is_reported = export.failing_since.is_some();
        // The job's own notices keep its counts.
        let settings = ReportExport { failing_since: None, ..export };
        if settings != known {
            *board.run.lock() = UploadRun::default();
            known = settings;
        }
        tokio::select! {
            biased;
            () = changes.changed() => {}
            () = follow(api, job, is_reported) => {}
        }
    }
}

/// `is_reported` says whether the document has `failing_since`.
async fn follow(api: &ApiState, job: &Job, is_reported: bool) {
    let run = &api.part::<UploadBoard>().run;
    loop {
        let until_ms = hour_of(job.log_time_ms() - SETTLING_MS);
        let result = upload_facts(api, until_ms).await;
        let (now_ms, next_hour_in_ms) = (api.shop.wall_ms(), until_ms + HOUR_MS + SETTLING_MS - job.log_time_ms());
        let (mut pause_ms, notice) = match result {
            Ok(is_done) => {
                run.lock().streak = None;
                (if is_done { next_hour_in_ms } else { 0 }, is_reported.then_some(ReportExportAction::Recover))
            }
            Err(UploadFailure(error)) => {
                let (pause_ms, notice) = note_failure(&mut run.lock(), error, now_ms);
                (pause_ms.min(next_hour_in_ms), notice.filter(|_| !is_reported))
            }
        };
        if let Some(action) = notice {
            let (id, operation) = (Some(ReportExport::KIND.only_id()), DocumentOperation::Perform(json_text(&action)));
            let request = DocumentRequest { kind: ReportExport::KIND.number, id, if_version: None, operation };
            if store(api, request).await.is_err() {
                pause_ms = pause_ms.min(PAUSE_MS_MAX);
            }
        }
        sleep(Duration::from_millis(pause_ms.max(0).unsigned_abs())).await;
    }
}

/// Returns the pause before the next attempt, and the notice if the failures have lasted long enough.
fn note_failure(run: &mut UploadRun, error: OutletError, now_ms: i64) -> (i64, Option<ReportExportAction>) {
    let (count, since_ms) = run.streak.unwrap_or((0, now_ms));
    if count == 0 {
        let error = error.message.as_str();
        tracing::warn!(error, "cannot upload the files of the reports; trying again");
    }
    run.streak = Some((count.saturating_add(1), since_ms));
    run.last_error = Some((error, Timestamp::clamped(now_ms)));
    let notice = ReportExportAction::Fail { since: Timestamp::clamped(since_ms) };
    ((PAUSE_MS_MIN << count.min(16)).min(PAUSE_MS_MAX), (now_ms - since_ms >= NOTICE_MS).then_some(notice))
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

fn stored_position(rows: &ReadView, consumer: &str) -> ApiResult<u64> {
    Ok(rows.content::<FeedCursor>(FeedCursor::id_of(consumer))?.map_or(0, |cursor| cursor.after))
}

async fn store(api: &ApiState, request: DocumentRequest) -> ApiResult<()> {
    accepted(api.shop.submit(write_once(api, Command::Document(request)), Instant::now() + PATIENCE).await?)?;
    Ok(())
}

/// Uploads the hours that begin before `until_ms`, and the catalogue once a day. Returns false if some are left.
///
/// # Errors
/// The facts cannot be read, the bucket fails, or the shop has stopped the uploads. The next call continues
/// after the last stored cursor.
pub async fn upload_facts(api: &ApiState, until_ms: i64) -> Result<bool, UploadFailure> {
    let (board, rows) = (api.part::<UploadBoard>(), local_rows(api)?);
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
    let stored = stored_position(&rows, &consumer)?;
    drop(rows);
    let writer = BucketWriter::new(&target, &secret, &board.client)
        .map_err(|refusal| UploadFailure(OutletFault::BadAddress.error(refusal)))?;
    let folder = UploadFolder { api, writer, lineage };

    let (of, checked) = board.run.lock().checked.clone();
    let mut after = if of == consumer { stored.max(checked) } else { stored };
    for _ in 0..PARTS_MAX {
        let next = next_part(&local_rows(api)?, after)?.filter(|(hour_ms, _)| *hour_ms < until_ms);
        let complete_ms = next.as_ref().map_or(until_ms, |(hour_ms, _)| *hour_ms);
        board.run.lock().uploaded_until = Some(Timestamp::clamped(complete_ms));
        let Some((hour_ms, indexes)) = next else {
            // The catalogue is last, so that its failure delays no facts.
            folder.upload_catalogue(until_ms.div_euclid(DAY_MS)).await?;
            board.run.lock().succeeded_ms = Some(api.shop.wall_ms());
            return Ok(true);
        };
        after = *indexes.end();
        // The cursor is an event too. If an hour without rows stored it, an idle shop would write every hour.
        if folder.upload_part(hour_ms, indexes).await? {
            store(api, FeedCursor::new(consumer.clone(), after).put(None)).await?;
        }
        board.run.lock().checked = (consumer.clone(), after);
    }
    Ok(false)
}

/// Returns the hour and the log indexes of the next file.
fn next_part(rows: &ReadView, after: u64) -> ApiResult<Option<(i64, RangeInclusive<u64>)>> {
    let Some(first) = rows.feed(after, 1)?.into_iter().next() else { return Ok(None) };
    let hour_ms = hour_of(first.time_ms);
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
        let mut run = self.api.part::<UploadBoard>().run.lock();
        run.uploaded_files += 1;
        run.last_upload_at = Some(Timestamp::clamped(self.api.shop.wall_ms()));
        Ok(())
    }

    /// Replaces the products and the categories if they have changed, unless that was done on this day.
    async fn upload_catalogue(&self, day: i64) -> Result<(), UploadFailure> {
        let run = &self.api.part::<UploadBoard>().run;
        let UploadRun { catalogue_day, catalogue_hashes, .. } = run.lock().clone();
        if catalogue_day == Some(day) {
            return Ok(());
        }
        for (at, (name, write)) in CATALOGUE.into_iter().enumerate() {
            let rows = local_rows(self.api)?;
            let (_, bytes) = self.encode(move |bytes| write(&rows, bytes)).await?;
            let hash = Some(Uid::hash_of(&bytes));
            if hash != catalogue_hashes[at] {
                self.put(&format!("{name}/{name}"), bytes).await?;
                run.lock().catalogue_hashes[at] = hash;
            }
        }
        run.lock().catalogue_day = Some(day);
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_and_a_quarter_of_an_hour_of_failures_is_reported() {
        let mut run = UploadRun::default();
        let mut fail = |now_ms: i64| note_failure(&mut run, OutletFault::Denied.error("denied"), now_ms);
        let notice = ReportExportAction::Fail { since: Timestamp::clamped(7) };
        assert_eq!(fail(7), (250, None));
        assert_eq!(fail(NOTICE_MS + 6), (500, None));
        assert_eq!(fail(NOTICE_MS + 7), (1_000, Some(notice)));
    }
}
