//! `buyers_today` in `/reports/live`: visitors, conversion, open carts, payment success and registrations.
//!
//! A page requests it every few seconds, so the steps and the buyers are continued from the last request.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use agora_api_base::{
    config::ApiConfig, endpoint::Call, parts::Part, request::headers::Reading, response::problem::ApiResult,
    slots::WorkSlots, state::ApiState,
};
use agora_domain::{AccountId, Uid};
use agora_facts::{FactDetail, FactKind, FactSeries};
use parking_lot::Mutex;
use schemars::{Schema, SchemaGenerator, json_schema};
use serde_json::Value;

use super::{
    definitions::{TODAY, VISITOR_SOURCES, from_carts},
    figures::{StepCell, with_figures},
    sums::{PeriodSums, RangeSums, StepReader, StepSums},
};
use crate::{
    range::HOUR_MS,
    reading::{FactReading, RowSelection},
    visits::sketch::VisitorSketch,
};

/// Maximum number of buyers that are counted exactly.
const EXACT_BUYERS_MAX: usize = 100_000;
/// Maximum time that the figures wait for recent facts.
const PATIENCE: Duration = Duration::from_secs(1);

/// Live figures do not wait behind long reports.
const SLOT: WorkSlots = WorkSlots::new(1);

/// What earlier requests have summed of a day.
#[derive(Clone, Default)]
struct SummedDay {
    edges: [i64; 2],
    /// The steps before `steps_until_ms`.
    steps: StepSums,
    steps_until_ms: i64,
    /// Has at least the buyers before `buyers_until_ms`. Copies of the day share it.
    buyers: Arc<Mutex<DistinctBuyers>>,
    buyers_until_ms: i64,
}

/// Counts each account once, in limited memory.
#[derive(Default)]
struct DistinctBuyers {
    first: BTreeSet<AccountId>,
    /// The accounts that `first` has no room for.
    further: VisitorSketch,
}

impl DistinctBuyers {
    fn add(&mut self, account: AccountId) {
        if self.first.len() < EXACT_BUYERS_MAX {
            self.first.insert(account);
        } else if !self.first.contains(&account) {
            let mut hash = [0; 32];
            hash[..16].copy_from_slice(&Uid::hash_of(&account.0.0.to_le_bytes()).0.to_le_bytes());
            self.further.add(&hash);
        }
    }

    fn count(&self) -> i64 {
        self.first.len() as i64 + self.further.estimate()
    }
}

struct KnownDay(Mutex<SummedDay>);

impl Part for KnownDay {
    fn new(_: &ApiConfig) -> Self {
        Self(Mutex::default())
    }
}

impl SummedDay {
    /// Reads an hour at a time, because a whole day can have too many rows for one scan.
    fn count_buyers(&mut self, reading: &FactReading) -> ApiResult<i64> {
        let selection = from_carts(RowSelection::default());
        loop {
            let hour_ms = Some(self.buyers_until_ms + HOUR_MS).filter(|end_ms| *end_ms < self.steps_until_ms);
            let edges = [self.buyers_until_ms, hour_ms.unwrap_or(self.edges[1])];
            reading.scan(FactSeries::Sales, &edges, FactDetail::Rows, &selection, &mut |_, row| {
                if let Some(account) = row.account.filter(|_| row.kind == FactKind::Sale && row.sums.count > 0) {
                    self.buyers.lock().add(account);
                }
                Ok(())
            })?;
            self.buyers_until_ms = hour_ms.unwrap_or(self.steps_until_ms);
            if hour_ms.is_none() {
                return Ok(self.buyers.lock().count());
            }
        }
    }

    fn add_steps(&mut self, reading: &FactReading, until_ms: i64) -> ApiResult<()> {
        let (edges, selection) = ([self.steps_until_ms, until_ms], RowSelection::default());
        reading.scan(FactSeries::Steps, &edges, FactDetail::Totals, &selection, &mut |_, row| {
            self.steps.add_dated(row);
            if row.since_ms >= Some(self.edges[0]) {
                self.steps.add_followed(row);
            }
            Ok(())
        })?;
        self.steps_until_ms = until_ms;
        Ok(())
    }
}

pub fn today_schema(generator: &mut SchemaGenerator) -> Schema {
    with_figures(json_schema!({"type": "object"}), &TODAY, generator)
}

fn sum_today(api: &ApiState, reading: &FactReading) -> ApiResult<Value> {
    let now_ms = api.shop.now_ms();
    let edges @ [from_ms, to_ms] = [0, 1].map(|days| reading.zone.day_start(now_ms, days));
    let known = &api.part::<KnownDay>().0;
    let mut day = known.lock().clone();
    if day.edges != edges {
        day = SummedDay { edges, steps_until_ms: from_ms, buyers_until_ms: from_ms, ..SummedDay::default() };
    }
    // Log time never goes back, so the rows before that of the reading are complete.
    day.add_steps(reading, reading.as_of_ms.min(to_ms).max(day.steps_until_ms))?;

    let (sources, selection) = (VISITOR_SOURCES, RowSelection::default());
    let reader = StepReader { api, reading, sources, selection, is_past: false };
    let totals = PeriodSums {
        from_ms,
        to_ms,
        has_whole_days: true,
        buyers: Some(day.count_buyers(reading)?),
        ..PeriodSums::default()
    };
    let mut sums = RangeSums { totals, periods: vec![PeriodSums { from_ms, to_ms, ..PeriodSums::default() }] };
    known.lock().clone_from(&day);

    day.add_steps(reading, to_ms)?;
    reader.add_visits(&mut sums)?;
    sums.totals.young = Some(day.steps.followed.clone());
    let cell = StepCell { reader: &reader, period: &sums.totals, sums: &day.steps, group: None };
    Ok(TODAY.iter().filter_map(|figure| Some((figure.column.name, cell.value(figure.measure)?.to_json()))).collect())
}

/// Returns `None` for a caller with a scope, and while the facts are not ready.
pub async fn buyers_today(call: &Call) -> Option<Value> {
    if call.report_scope().is_some() {
        return None;
    }
    let (rows, api) = (call.view(Reading::Many).await.ok()?, call.api.clone());
    let reading = FactReading::open(call, rows, None, PATIENCE).await.ok().filter(|it| it.progress.is_built)?;
    let sum = move |reading: &FactReading| sum_today(&api, reading);
    Some(reading.run(SLOT.take(&call.api).await, sum).await.ok()?.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buyers_count_once_and_are_estimated_beyond_the_limit() {
        let mut buyers = DistinctBuyers::default();
        for (accounts, error_max) in [(3, 0), (100_000, 0), (130_000, 1_500), (130_000, 1_500)] {
            (0..accounts).for_each(|id| buyers.add(AccountId(Uid(id))));
            assert!(buyers.count().abs_diff(accounts as i64) <= error_max, "{}", buyers.count());
        }
        assert_eq!(buyers.first.len(), EXACT_BUYERS_MAX);
    }
}
