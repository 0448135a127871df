//! The visits in this node's memory, their documents, and the sums of both.

use std::{
    collections::BTreeMap,
    ops::Range,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use agora_actors::ReadView;
use agora_api_base::{
    config::ApiConfig,
    documents::own_writes::write_once,
    parts::Part,
    response::{problem::ApiResult, time::ShopZone},
    state::ApiState,
};
use agora_domain::{
    Uid,
    document::DocumentRequest,
    time::{DAY_MS, Timestamp},
};
use parking_lot::Mutex;
use tokio::time::Instant;

use super::{count::VisitCount, sketch::VisitorSketch};
use crate::range::QUARTER_MS;

/// Age at which a quarter that could not be written is dropped, so that figures are final after a day.
const UNWRITTEN_MS_MAX: i64 = DAY_MS - 4 * QUARTER_MS;
const WRITER_PAUSE: Duration = Duration::from_secs(10);
/// Number of finished days whose sums are kept. Each takes 4 KiB.
const CACHED_DAYS_MAX: usize = 1_500;

#[derive(Clone, Default)]
pub struct VisitSums {
    pub page_views: i64,
    pub visitors: VisitorSketch,
    /// The log index of the newest document among them.
    index: u64,
}

impl VisitSums {
    pub fn add(&mut self, other: &Self) {
        self.page_views = self.page_views.saturating_add(other.page_views);
        self.visitors.merge(&other.visitors);
        self.index = self.index.max(other.index);
    }
}

#[derive(Clone)]
struct CountedQuarter {
    /// The id of its document, so that it is written only once.
    id: Uid,
    start_ms: i64,
    is_open: bool,
    sums: VisitSums,
}

#[derive(Default)]
pub struct VisitTally {
    /// Each stays until this node's rows have its document.
    quarters: Mutex<Vec<CountedQuarter>>,
    has_writer: AtomicBool,
    /// By the day's start and end.
    days: Mutex<BTreeMap<(i64, i64), Arc<VisitSums>>>,
}

impl Part for VisitTally {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

pub fn count_visit(api: &ApiState, visitor: &[u8; 32]) {
    let tally = api.part::<VisitTally>();
    let now_ms = api.shop.now_ms();
    let start_ms = now_ms - now_ms.rem_euclid(QUARTER_MS);
    let mut quarters = tally.quarters.lock();
    let at = quarters.iter().rposition(|one| one.is_open && one.start_ms == start_ms).unwrap_or_else(|| {
        quarters.push(CountedQuarter { id: Uid(api.new_trace()), start_ms, is_open: true, sums: VisitSums::default() });
        quarters.len() - 1
    });
    quarters[at].sums.page_views += 1;
    quarters[at].sums.visitors.add(visitor);
    drop(quarters);
    if !tally.has_writer.swap(true, Ordering::Relaxed) {
        tokio::spawn(write_until_stopped(api.clone()));
    }
}

async fn write_until_stopped(api: ApiState) {
    let mut stop = api.stop.subscribe();
    loop {
        let is_stopping = tokio::time::timeout(WRITER_PAUSE, stop.wait_for(|is_set| *is_set)).await.is_ok();
        for quarter in finished_quarters(&api, is_stopping) {
            let content = VisitCount {
                starts_at: Timestamp::clamped(quarter.start_ms),
                page_views: u32::try_from(quarter.sums.page_views).unwrap_or(u32::MAX),
                sketch: quarter.sums.visitors.to_text(),
            };
            let put = DocumentRequest::put(quarter.id, &content).if_version(0);
            let deadline = Instant::now() + WRITER_PAUSE;
            // The next round tries again.
            if api.shop.submit(write_once(&api, put.into()), deadline).await.is_err() {
                break;
            }
        }
        if is_stopping {
            return;
        }
    }
}

/// Closes the quarters that have ended, and returns those without a document.
fn finished_quarters(api: &ApiState, is_stopping: bool) -> Vec<CountedQuarter> {
    let rows = api.shop.read_local().ok();
    let now_ms = api.shop.now_ms();
    let is_written = |id: Uid| rows.as_ref().is_some_and(|rows| matches!(rows.content::<VisitCount>(id), Ok(Some(_))));
    let mut quarters = api.part::<VisitTally>().quarters.lock();
    quarters.retain(|one| now_ms - one.start_ms < UNWRITTEN_MS_MAX && (one.is_open || !is_written(one.id)));
    for one in quarters.iter_mut() {
        one.is_open &= !is_stopping && now_ms - one.start_ms < QUARTER_MS;
    }
    quarters.iter().filter(|one| !one.is_open).cloned().collect()
}

/// Sums the visits of periods. It blocks.
pub struct VisitReader<'a> {
    pub api: &'a ApiState,
    pub rows: &'a ReadView,
    pub zone: &'a ShopZone,
    /// A log index. Without it, the sums include what this node has not yet written.
    pub as_of: Option<u64>,
    /// A log time that `rows` have reached.
    pub time_ms: i64,
}

impl VisitReader<'_> {
    /// A quarter of an hour belongs to the period in which it starts.
    pub fn sums(&self, period: Range<i64>) -> ApiResult<VisitSums> {
        let (mut sums, mut from_ms) = (VisitSums::default(), period.start);
        while let Some(next_ms) = self.first_count(from_ms, period.end)? {
            let to_ms = self.zone.day_start(next_ms, 1).max(next_ms + 1).min(period.end);
            sums.add(&*self.within_day(self.zone.day_start(next_ms, 0).max(from_ms), to_ms)?);
            from_ms = to_ms;
        }
        if self.as_of.is_none() {
            let quarters = self.api.part::<VisitTally>().quarters.lock();
            let own: Vec<_> = quarters.iter().filter(|one| period.contains(&one.start_ms)).cloned().collect();
            drop(quarters);
            for quarter in own {
                if self.rows.document::<VisitCount>(quarter.id.into())?.is_none() {
                    sums.add(&quarter.sums);
                }
            }
        }
        Ok(sums)
    }

    /// Returns the start of the first written quarter, so that days without visits are skipped.
    fn first_count(&self, from_ms: i64, to_ms: i64) -> ApiResult<Option<i64>> {
        let [from, to] = [from_ms, to_ms].map(VisitCount::starting_at);
        let Some(id) = self.rows.document_ids_between::<VisitCount>(from, to).next() else { return Ok(None) };
        Ok(self.rows.content::<VisitCount>(id?)?.map(|count| count.starts_at.ms()))
    }

    fn within_day(&self, from_ms: i64, to_ms: i64) -> ApiResult<Arc<VisitSums>> {
        let (days, as_of) = (&self.api.part::<VisitTally>().days, self.as_of.unwrap_or(u64::MAX));
        let known = days.lock().get(&(from_ms, to_ms)).filter(|day| day.index <= as_of).cloned();
        if let Some(day) = known {
            return Ok(day);
        }
        let (mut sums, mut is_final) = (VisitSums::default(), to_ms + DAY_MS <= self.time_ms);
        let [from, to] = [from_ms, to_ms].map(VisitCount::starting_at);
        for id in self.rows.document_ids_between::<VisitCount>(from, to) {
            let Some(document) = self.rows.document::<VisitCount>(id?.into())? else { continue };
            if document.index > as_of {
                is_final = false;
                continue;
            }
            let count: VisitCount = document.read()?;
            sums.page_views = sums.page_views.saturating_add(count.page_views.into());
            sums.visitors.merge_text(&count.sketch);
            sums.index = sums.index.max(document.index);
        }
        let sums = Arc::new(sums);
        if is_final && to_ms - from_ms > DAY_MS / 2 {
            let mut days = days.lock();
            days.insert((from_ms, to_ms), Arc::clone(&sums));
            if days.len() > CACHED_DAYS_MAX {
                days.pop_first();
            }
        }
        Ok(sums)
    }
}
