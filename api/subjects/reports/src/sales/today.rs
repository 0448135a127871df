//! `today` in `/reports/live`: the sales of the shop's day, beside those of yesterday.
//!
//! A page requests it every few seconds, so it must not read all rows of a busy quarter of an hour.
//! Finished quarters have roll-ups, the open one is continued from the last request, and a part of
//! a busy one is estimated.

use std::{collections::BTreeMap, sync::Mutex, time::Duration};

use agora_actors::ReadView;
use agora_api_base::{
    config::ApiConfig,
    endpoint::Call,
    parts::Part,
    response::{problem::ApiResult, text::Text, time::Time},
    slots::WorkSlots,
};
use agora_domain::Currency;
use agora_facts::{FactDetail, FactSeries, FactSums};
use schemars::JsonSchema;
use serde::Serialize;

use super::metrics::{MetricSet, SalesMetricsView};
use crate::{
    range::{HOUR_MS, QUARTER_MS, ReportInterval},
    reading::{DrillCell, FactReading, ReportHead, RowSelection},
};

/// Number of order lines above which a quarter of an hour is busy.
const BUSY_LINES: i64 = 50_000;
/// Maximum time that the live figures wait for recent facts.
const PATIENCE: Duration = Duration::from_secs(1);

/// Live figures do not wait behind long reports.
const SLOT: WorkSlots = WorkSlots::new(1);

#[derive(Clone, Default)]
struct SumsByCurrency(BTreeMap<Currency, FactSums>);

impl SumsByCurrency {
    /// Adds a fraction of other sums.
    fn add(&mut self, other: &Self, numerator: i64, denominator: i64) {
        for (currency, mut sums) in other.0.iter().map(|(currency, sums)| (*currency, *sums)) {
            for sum in sums.fields_mut() {
                *sum = (i128::from(*sum) * i128::from(numerator) / i128::from(denominator)) as i64;
            }
            self.0.entry(currency).or_default().add(&sums);
        }
    }

    fn is_busy(&self) -> bool {
        self.0.values().any(|sums| sums.lines > BUSY_LINES)
    }
}

/// The beginning of the open quarter, a later log time, and the sums between them.
#[derive(Default)]
struct OpenQuarter(Mutex<Option<(i64, i64, SumsByCurrency)>>);

impl Part for OpenQuarter {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

impl OpenQuarter {
    fn sum(&self, reading: &FactReading, from_ms: i64) -> ApiResult<SumsByCurrency> {
        let known = self.0.lock().ok().and_then(|known| known.clone()).filter(|known| known.0 == from_ms);
        let (_, known_ms, mut sums) = known.unwrap_or((from_ms, from_ms, SumsByCurrency::default()));
        // Log time never goes back, so the rows before that of the reading are complete.
        let end_ms = from_ms + QUARTER_MS;
        let complete_ms = reading.as_of_ms.clamp(known_ms, end_ms - 1);
        if known_ms < complete_ms {
            sums.add(&total(&scan(reading, &[known_ms, complete_ms])?), 1, 1);
        }
        if let Ok(mut known) = self.0.lock() {
            *known = sums.is_busy().then(|| (from_ms, complete_ms, sums.clone()));
        }
        sums.add(&total(&scan(reading, &[complete_ms, end_ms])?), 1, 1);
        Ok(sums)
    }
}

fn scan(reading: &FactReading, edges: &[i64]) -> ApiResult<Vec<SumsByCurrency>> {
    let mut periods = vec![SumsByCurrency::default(); edges.len().saturating_sub(1)];
    reading.scan(FactSeries::Sales, edges, FactDetail::Totals, &RowSelection::default(), &mut |period, row| {
        if let Some((sums, currency)) = periods.get_mut(period).zip(row.order_keys.currency) {
            sums.0.entry(currency).or_default().add(&row.sums);
        }
        Ok(())
    })?;
    Ok(periods)
}

fn total(periods: &[SumsByCurrency]) -> SumsByCurrency {
    let mut total = SumsByCurrency::default();
    for sums in periods {
        total.add(sums, 1, 1);
    }
    total
}

/// The shop's day, with the figures of `GET /reports/sales`.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "SalesToday")]
pub struct SalesTodayView {
    #[serde(flatten)]
    head: ReportHead,
    /// True if the shop was so busy that a part of a quarter of an hour in `yesterday` or
    /// `last_hour` is estimated.
    estimated: bool,
    /// One for each currency, the shop's first.
    totals: Vec<TodayTotalView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct TodayTotalView {
    currency: Text<Currency>,
    /// Those of today.
    figures: SalesMetricsView,
    /// The token for `GET /reports/drill`.
    cell: String,
    /// Those of yesterday, up to the same time of day.
    yesterday: SalesMetricsView,
    /// Those of the last 60 minutes.
    last_hour: SalesMetricsView,
    /// The hours of today that have begun.
    hours: Vec<SalesHourView>,
    /// All hours of yesterday.
    hours_yesterday: Vec<SalesHourView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct SalesHourView {
    /// The beginning of the hour, with the shop's offset.
    #[schemars(with = "Time")]
    from: String,
    /// Orders, net sales and total sales.
    figures: SalesMetricsView,
}

fn sum_today(reading: &FactReading, open: &OpenQuarter, now_ms: i64) -> ApiResult<SalesTodayView> {
    let zone = &reading.zone;
    let [first_ms, from_ms, to_ms] = [-1, 0, 1].map(|days| zone.day_start(now_ms, days));
    let quarter_of = |time_ms: i64| usize::try_from((time_ms - first_ms) / QUARTER_MS).unwrap_or(0);
    let start_of = |quarter: usize| first_ms + quarter as i64 * QUARTER_MS;
    let mut quarters = scan(reading, &(0..=quarter_of(now_ms)).map(start_of).collect::<Vec<_>>())?;
    quarters.push(open.sum(reading, start_of(quarter_of(now_ms)))?);
    let between = |from_ms: i64, to_ms: i64| {
        total(quarters.get(quarter_of(from_ms)..quarter_of(to_ms).min(quarters.len())).unwrap_or_default())
    };
    let mut estimated = false;
    // Adds or subtracts the part of a quarter that is before a time.
    let mut add_part = |sums: &mut SumsByCurrency, time_ms: i64, sign: i64| -> ApiResult<()> {
        let start_ms = start_of(quarter_of(time_ms));
        if let Some(whole) = quarters.get(quarter_of(time_ms)).filter(|whole| whole.is_busy()) {
            sums.add(whole, sign * (time_ms - start_ms), QUARTER_MS);
            estimated = true;
        } else if start_ms < time_ms {
            sums.add(&total(&scan(reading, &[start_ms, time_ms])?), sign, 1);
        }
        Ok(())
    };
    let same_time_ms = zone.shifted(now_ms, 0, -1).max(first_ms).min(from_ms);
    let (mut yesterday, mut last_hour) = (between(first_ms, same_time_ms), between(now_ms - HOUR_MS, to_ms));
    add_part(&mut yesterday, same_time_ms, 1)?;
    add_part(&mut last_hour, now_ms - HOUR_MS, -1)?;

    let (all, of_hours) = (between(first_ms, to_ms), MetricSet::named(&["orders", "net_sales", "total_sales"]));
    let others = all.0.keys().copied().filter(|currency| *currency != reading.shop_currency);
    let totals = [reading.shop_currency].into_iter().chain(others).map(|currency| {
        let view = |sums: &SumsByCurrency, metrics| {
            let sums = sums.0.get(&currency).copied().unwrap_or_default();
            SalesMetricsView { sums, currency, has_orders: true, metrics }
        };
        let hours = |from_ms: i64, to_ms: i64| -> Vec<SalesHourView> {
            let edges = ReportInterval::Hour.edges(zone, from_ms, to_ms);
            let hour = |hour: &[i64]| SalesHourView {
                from: reading.time_text(hour[0]),
                figures: view(&between(hour[0], hour[1]), of_hours),
            };
            edges.windows(2).filter(|hour| hour[0] <= now_ms).map(hour).collect()
        };
        let selection = RowSelection { currency: Some(currency), ..RowSelection::default() };
        TodayTotalView {
            currency: Text(currency),
            figures: view(&between(from_ms, to_ms), MetricSet::ALL),
            cell: reading.seal(&DrillCell { from_ms, to_ms, as_of: reading.as_of, selection, steps: None }),
            yesterday: view(&yesterday, MetricSet::ALL),
            last_hour: view(&last_hour, MetricSet::ALL),
            hours: hours(from_ms, to_ms),
            hours_yesterday: hours(first_ms, from_ms),
        }
    });
    Ok(SalesTodayView { head: reading.head(from_ms, to_ms), estimated, totals: totals.collect() })
}

/// Returns today's sales, and what `more` reads of the same facts. It is for callers without a scope,
/// because all share the sums of the open quarter.
pub async fn read<R: Send + 'static>(
    call: &Call,
    rows: ReadView,
    more: impl FnOnce(&FactReading) -> ApiResult<R> + Send + 'static,
) -> ApiResult<(SalesTodayView, R)> {
    let (reading, api) = (FactReading::open(call, rows, None, PATIENCE).await?, call.api.clone());
    let sum = move |reading: &FactReading| -> ApiResult<(SalesTodayView, R)> {
        Ok((sum_today(reading, api.part::<OpenQuarter>(), api.shop.now_ms().max(reading.as_of_ms))?, more(reading)?))
    };
    Ok(reading.run(SLOT.take(&call.api).await, sum).await?.0)
}
