//! Sums the facts and visits of a range, for each period and in total.

use std::collections::BTreeMap;

use agora_api_base::{
    response::{problem::ApiResult, time::ShopZone},
    state::ApiState,
};
use agora_domain::Currency;
use agora_facts::{FactDetail, FactError, FactKind, FactRow, FactSeries, FactSums};

use crate::{
    range::{DAY_MS, ReportInterval, bounds},
    reading::{
        FactReading, GroupKey, MergedSales, ReportDimension, RowSelection, SalesGrouping, fact_problem,
        is_too_many_rows, too_many_groups,
    },
    visits::tally::{VisitReader, VisitSums},
};

/// Maximum number of groups in all periods together.
const GROUPS_MAX: usize = 20_000;
/// Maximum number of different durations in all periods together.
const DURATIONS_MAX: usize = 2_000_000;
/// Maximum number of sales whose accounts are counted. Each takes 16 bytes.
const BUYER_SALES_MAX: u64 = 4_000_000;
/// The keys of sales that these reports distinguish.
const SALES_DIMENSIONS: [ReportDimension; 2] = [ReportDimension::CustomerType, ReportDimension::CouponBatch];

/// What a report reads, beside the steps of its range.
#[derive(Clone, Copy)]
pub struct ReportSources {
    /// Time after the range in which its cohorts are followed.
    pub follow_ms: i64,
    pub groups: Option<ReportDimension>,
    /// Selects the sales that are summed.
    pub sales: Option<fn(RowSelection) -> RowSelection>,
    /// Selects the sales whose accounts are counted.
    pub buyers: Option<fn(RowSelection) -> RowSelection>,
    pub has_visits: bool,
    pub has_durations: bool,
    /// Whether past orders count only with `past_orders=include`.
    pub omits_past_orders: bool,
}

impl ReportSources {
    pub const STEPS: Self = Self {
        follow_ms: 0,
        groups: None,
        sales: None,
        buyers: None,
        has_visits: false,
        has_durations: false,
        omits_past_orders: false,
    };
}

#[derive(Clone, Default)]
pub struct StepSums {
    /// By the rows' own time. The flag is `is_returning`, or `None` for an unknown buyer.
    pub dated: BTreeMap<(FactKind, Option<bool>, Option<Currency>), FactSums>,
    /// By the time at which the order, cart or coupon entered its cohort.
    pub followed: BTreeMap<FactKind, i64>,
    pub durations: BTreeMap<(FactKind, u32), i64>,
}

impl StepSums {
    pub fn add_dated(&mut self, row: &FactRow) {
        let keys = &row.order_keys;
        let is_returning = (!keys.is_unknown_buyer).then_some(keys.is_returning);
        self.dated.entry((row.kind, is_returning, keys.currency)).or_default().add(&row.sums);
    }

    pub fn add_followed(&mut self, row: &FactRow) {
        *self.followed.entry(row.kind).or_default() += row.sums.count;
    }
}

#[derive(Default)]
pub struct PeriodSums {
    pub from_ms: i64,
    pub to_ms: i64,
    /// Roll-ups know only the day of a cohort, so other periods have no cohort.
    pub has_whole_days: bool,
    pub all: StepSums,
    pub groups: BTreeMap<GroupKey, StepSums>,
    pub buyers: Option<i64>,
    pub visitors: Option<i64>,
    pub page_views: Option<i64>,
    /// The steps of the period's carts whose 24 hours have not passed.
    pub young: Option<BTreeMap<FactKind, i64>>,
}

impl PeriodSums {
    /// Changes the sums of the whole period and those of some groups. Returns the number of new groups.
    fn change(&mut self, keys: &[GroupKey], change: impl Fn(&mut StepSums)) -> usize {
        let before = self.groups.len();
        change(&mut self.all);
        for key in keys {
            change(self.groups.entry(key.clone()).or_default());
        }
        self.groups.len() - before
    }
}

pub struct RangeSums {
    pub totals: PeriodSums,
    pub periods: Vec<PeriodSums>,
}

/// Whether a step counts for its cohort. A cart that is merged after the next day had been abandoned.
/// The scan must have an edge at each day, or a roll-up can have the time of its month.
pub fn is_in_time(row: &FactRow, zone: &ShopZone) -> bool {
    row.kind != FactKind::CartMerged || row.since_ms.is_some_and(|since| row.time_ms < zone.day_start(since, 2))
}

/// Returns one row for sales and returns that were merged by [`SALES_DIMENSIONS`].
fn row_of(sales: &MergedSales<'_>, time_ms: i64) -> FactRow {
    let mut row = FactRow { time_ms, kind: FactKind::Sale, sums: sales.sums, ..FactRow::default() };
    row.order_keys.currency = sales.currency;
    for [customer_type, batch] in sales.groups {
        row.order_keys.is_returning = *customer_type == GroupKey::Number(1);
        row.order_keys.is_unknown_buyer = *customer_type == GroupKey::Missing;
        if let GroupKey::Id(batch) = batch {
            row.line_keys.coupon_batches.push(*batch);
        }
    }
    row
}

/// One request's view of the facts.
pub struct StepReader<'a> {
    pub api: &'a ApiState,
    pub reading: &'a FactReading,
    pub sources: ReportSources,
    pub selection: RowSelection,
    /// Whether the request has `as_of`.
    pub is_past: bool,
}

impl StepReader<'_> {
    /// Returns the time up to which the cohorts of a range are followed.
    pub fn followed_until(&self, to_ms: i64) -> i64 {
        let last_ms = to_ms.saturating_add(self.sources.follow_ms).min(self.reading.as_of_ms);
        if self.sources.follow_ms == 0 { to_ms } else { self.reading.zone.day_start(last_ms, 1).max(to_ms) }
    }

    pub fn sum(&self, edges: &[i64]) -> ApiResult<RangeSums> {
        let zone = &self.reading.zone;
        let period = |(from_ms, to_ms): (i64, i64)| PeriodSums {
            from_ms,
            to_ms,
            has_whole_days: [from_ms, to_ms].into_iter().all(|edge| zone.day_start(edge, 0) == edge),
            ..PeriodSums::default()
        };
        let periods = edges.windows(2).map(|pair| period(bounds(pair))).collect();
        let mut sums = RangeSums { totals: period(bounds(edges)), periods };
        self.add_facts(edges, &mut sums)?;
        self.count_buyers(edges, &mut sums)?;
        if self.sources.has_visits && self.reading.scope.is_empty() {
            self.add_visits(&mut sums)?;
            self.add_young_carts(edges, &mut sums)?;
        }
        Ok(sums)
    }

    fn group_keys(&self, row: &FactRow) -> Vec<GroupKey> {
        let is_attempt = (FactKind::AttemptCaptured..=FactKind::AttemptClosed).contains(&row.kind);
        match self.sources.groups {
            Some(ReportDimension::CouponBatch) => {
                row.line_keys.coupon_batches.iter().copied().map(GroupKey::Id).collect()
            }
            Some(_) if is_attempt || row.kind == FactKind::Paid => {
                row.order_keys.provider.iter().cloned().map(GroupKey::Code).collect()
            }
            _ => Vec::new(),
        }
    }

    fn add_facts(&self, edges: &[i64], sums: &mut RangeSums) -> ApiResult<()> {
        let RangeSums { totals, periods } = sums;
        let (reading, sources) = (self.reading, self.sources);
        let (mut followed_edges, until_ms) = (edges.to_vec(), self.followed_until(totals.to_ms));
        followed_edges.push(until_ms);
        if let Some(first_ms) = reading.progress.first_ms.filter(|_| sources.has_visits) {
            let from_ms = reading.zone.day_start(first_ms, 0).max(totals.from_ms).min(until_ms);
            followed_edges.extend(ReportInterval::Day.edges(&reading.zone, from_ms, until_ms));
        }
        followed_edges.sort_unstable();
        followed_edges.dedup();
        let period_of = |time_ms: i64| edges.partition_point(|edge| *edge <= time_ms).checked_sub(1);
        let (mut groups, mut durations) = (0, 0);
        let mut visit = |_: usize, row: &FactRow| -> ApiResult<()> {
            let (keys, count) = (self.group_keys(row), row.sums.count);
            if let Some(at) = period_of(row.time_ms)
                && let Some(period) = periods.get_mut(at)
            {
                let add = |sums: &mut StepSums| {
                    sums.add_dated(row);
                    if let Some(minutes) = row.minutes.filter(|_| sources.has_durations) {
                        *sums.durations.entry((row.kind, minutes)).or_default() += count;
                    }
                };
                let known = period.all.durations.len();
                groups += period.change(&keys, add);
                durations += period.all.durations.len() - known;
                totals.change(&keys, add);
            }
            if let Some(at) = row.since_ms.filter(|_| is_in_time(row, &reading.zone)).and_then(period_of)
                && let Some(period) = periods.get_mut(at)
            {
                let add = |sums: &mut StepSums| sums.add_followed(row);
                groups += period.change(&keys, add);
                totals.change(&keys, add);
            }
            match (groups > GROUPS_MAX, durations > DURATIONS_MAX) {
                (true, _) => Err(too_many_groups(GROUPS_MAX)),
                (_, true) => Err(too_many_groups(DURATIONS_MAX)),
                _ => Ok(()),
            }
        };
        let has_batches = sources.groups == Some(ReportDimension::CouponBatch);
        let detail = if has_batches { FactDetail::Keys } else { FactDetail::Totals };
        if !reading.filter(&self.selection).divides_orders() {
            reading.scan(FactSeries::Steps, &followed_edges, detail, &self.selection, &mut visit)?;
        }
        let Some(select) = sources.sales else { return Ok(()) };
        let filter = &mut reading.filter(&select(self.selection.clone()));
        let dimensions = if has_batches { &SALES_DIMENSIONS } else { &SALES_DIMENSIONS[..1] };
        let grouping = SalesGrouping { reading, filter, dimensions };
        grouping.merge(edges, None, &mut |sales| visit(sales.period, &row_of(sales, edges[sales.period])))
    }

    /// Roll-ups know only the day of a cart, so this reads single rows. If they are too many, the periods
    /// that can have young carts have no count.
    fn add_young_carts(&self, edges: &[i64], sums: &mut RangeSums) -> ApiResult<()> {
        let reading = self.reading;
        // Carts also age while the log has no new entries.
        let wall_ms = self.api.shop.now_ms().saturating_sub_unsigned(reading.progress.lag_ms);
        let now_ms = if self.is_past { reading.as_of_ms } else { reading.as_of_ms.max(wall_ms) };
        let (first_ms, end_ms) = ((now_ms - DAY_MS).max(sums.totals.from_ms), reading.as_of_ms + 1);
        let (mut young, mut all) = (vec![BTreeMap::<FactKind, i64>::new(); sums.periods.len()], BTreeMap::new());
        let mut visit = |_: usize, row: &FactRow| -> ApiResult<()> {
            let since_ms = row.since_ms.filter(|since| *since >= first_ms && is_in_time(row, &reading.zone));
            let at = since_ms.and_then(|since| edges.partition_point(|edge| *edge <= since).checked_sub(1));
            if let Some(counts) = at.and_then(|at| young.get_mut(at)) {
                *counts.entry(row.kind).or_default() += row.sums.count;
                *all.entry(row.kind).or_insert(0_i64) += row.sums.count;
            }
            Ok(())
        };
        let scanned = if first_ms < end_ms.min(sums.totals.to_ms) {
            reading.scan(FactSeries::Steps, &[first_ms, end_ms], FactDetail::Rows, &self.selection, &mut visit)
        } else {
            Ok(())
        };
        let is_complete = match scanned {
            Err(problem) if is_too_many_rows(&problem) => false,
            other => other.map(|()| true)?,
        };
        for (period, counts) in sums.periods.iter_mut().zip(young).chain([(&mut sums.totals, all)]) {
            period.young = (is_complete || period.to_ms <= first_ms).then_some(counts);
        }
        Ok(())
    }

    /// Counts each account once. No roll-up can do that, so a range with too many sales has no count.
    pub fn count_buyers(&self, edges: &[i64], sums: &mut RangeSums) -> ApiResult<()> {
        let Some(select) = self.sources.buyers else { return Ok(()) };
        let selection = &select(self.selection.clone());
        if self.reading.filter(selection).divides_orders() {
            return Ok(());
        }
        let mut orders = 0u64;
        self.reading.scan(FactSeries::Sales, edges, FactDetail::Totals, selection, &mut |_, row| {
            orders = orders.saturating_add(row.sums.count.unsigned_abs());
            Ok(())
        })?;
        if orders > BUYER_SALES_MAX {
            return Ok(());
        }
        // A digest of the account, the period, and 1, or -1 for a past order that was removed.
        let mut sales: Vec<(u64, u32, i32)> = Vec::with_capacity(orders as usize);
        let scanned = self.reading.scan(FactSeries::Sales, edges, FactDetail::Rows, selection, &mut |at, row| {
            if let Some(account) = row.account.filter(|_| row.kind == FactKind::Sale && row.sums.count != 0) {
                sales.push((
                    GroupKey::digest_of(&[GroupKey::Id(account.0)]),
                    at as u32,
                    row.sums.count.signum() as i32,
                ));
            }
            // Removed past orders have rows, but are in no roll-up's count.
            if sales.len() as u64 > BUYER_SALES_MAX {
                return Err(fact_problem(FactError::TooManyRows { limit: BUYER_SALES_MAX }));
            }
            Ok(())
        });
        match scanned {
            Err(problem) if is_too_many_rows(&problem) => return Ok(()),
            other => other?,
        }
        sales.sort_unstable();
        let has_bought = |sales: &&[(u64, u32, i32)]| sales.iter().map(|sale| sale.2).sum::<i32>() > 0;
        let mut counts = vec![0; sums.periods.len()];
        for own in sales.chunk_by(|a, b| (a.0, a.1) == (b.0, b.1)).filter(has_bought) {
            if let Some(count) = counts.get_mut(own[0].1 as usize) {
                *count += 1;
            }
        }
        for (period, count) in sums.periods.iter_mut().zip(counts) {
            period.buyers = Some(count);
        }
        sums.totals.buyers = Some(sales.chunk_by(|a, b| a.0 == b.0).filter(has_bought).count() as i64);
        Ok(())
    }

    pub fn add_visits(&self, sums: &mut RangeSums) -> ApiResult<()> {
        let FactReading { rows, zone, as_of, as_of_ms, .. } = self.reading;
        let as_of = self.is_past.then_some(*as_of);
        // The facts can be ahead of the rows.
        let time_ms = if self.reading.as_of <= rows.index() { *as_of_ms } else { 0 };
        let (reader, mut all) = (VisitReader { api: self.api, rows, zone, as_of, time_ms }, VisitSums::default());
        let note = |period: &mut PeriodSums, visits: &VisitSums| {
            period.visitors = Some(visits.visitors.estimate().min(visits.page_views));
            period.page_views = Some(visits.page_views);
        };
        for period in &mut sums.periods {
            let visits = reader.sums(period.from_ms..period.to_ms)?;
            note(period, &visits);
            all.add(&visits);
        }
        note(&mut sums.totals, &all);
        Ok(())
    }
}
