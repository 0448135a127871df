//! Ranks the groups of a report of sales, and writes them as JSON or as a table.

use std::collections::{BTreeMap, BTreeSet};

use agora_api_base::response::{problem::ApiResult, text::Text, time::Time};
use agora_domain::{Currency, ErrorText};
use agora_facts::FactSums;
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    invoices::InvoiceComparison,
    keys::{self, GroupKeyView, KeyNamer},
    metrics::{METRICS, MetricSet, SalesMetric, SalesMetricsView},
    tally::{GroupPart, SalesCounter, SalesGroup, SalesTallies, TALLIES_MAX},
};
use crate::{
    range::{ReportRange, bounds, invalid},
    reading::{
        DrillCell, FactReading, GroupKey, KeptGroups, ReportColumn, ReportDimension, ReportHead, ReportTable,
        RowSelection, period_cells, period_columns, too_many_groups,
    },
};

/// Maximum number of rows times periods in a response in JSON.
const CELLS_MAX: usize = 20_000;
/// Length of a drill token that counts as a further cell, in bytes.
const TOKEN_BYTES_PER_CELL: usize = 512;
/// The only value of `orders_unknown`.
pub const TOO_MANY_LINES: &str = "TOO_MANY_LINES";

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ComparedSales")]
struct SalesCellView {
    /// The first instant, with the shop's offset.
    #[schemars(with = "Time")]
    from: String,
    /// The first instant after it.
    #[schemars(with = "Time")]
    to: String,
    /// The sums of this time.
    figures: SalesMetricsView,
    /// The token for `GET /reports/drill`.
    cell: String,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "SalesPeriod")]
struct SalesPeriodView {
    #[serde(flatten)]
    own: SalesCellView,
    /// Only with `compare`. Absent for a period that the earlier range lacks, such as 29 February.
    #[serde(skip_serializing_if = "Option::is_none")]
    compared: Option<SalesCellView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "SalesRow")]
pub struct SalesRowView {
    currency: Text<Currency>,
    /// One for each dimension. Empty for a total and for the rest.
    keys: Vec<GroupKeyView>,
    /// True for the sum of all rows beyond `limit`.
    rest: bool,
    #[serde(flatten)]
    whole: SalesPeriodView,
    /// Only with `interval`: every period, also those without sales.
    #[serde(skip_serializing_if = "Option::is_none")]
    periods: Option<Vec<SalesPeriodView>>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "SalesReport")]
pub struct SalesReportView {
    #[serde(flatten)]
    head: ReportHead,
    /// One for each currency, the shop's first.
    totals: Vec<SalesRowView>,
    /// The groups, by currency and in the requested order.
    rows: Vec<SalesRowView>,
    /// True if a line can be in several rows, so that they do not add up to the total.
    rows_overlap: bool,
    /// The reason why numbers of orders are null: the groups divide orders, and the range has too
    /// many lines to count them.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("enum" = [TOO_MANY_LINES]))]
    orders_unknown: Option<&'static str>,
    /// Only in the report of tax without `dim`, for a client without a scope, in a shop that has
    /// used invoices.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub invoices: Option<InvoiceComparison>,
}

pub struct SalesRequest {
    pub range: ReportRange,
    pub selection: RowSelection,
    pub dimensions: Vec<ReportDimension>,
    pub metrics: MetricSet,
    /// A position in [`METRICS`], and whether the largest figure comes first.
    pub sorting: (usize, bool),
    /// Leaves out the groups in which this figure is known to be 0.
    pub nonzero: Option<&'static SalesMetric>,
    pub namer: KeyNamer,
}

/// The sums of a request.
pub struct SummedSales<'a> {
    request: &'a SalesRequest,
    reading: &'a FactReading,
    counter: SalesCounter<'a>,
    own: SalesTallies,
    earlier: Option<SalesTallies>,
    /// The groups with keys, by currency and in the requested order. With a limit, only the first ones.
    pub ranked: Vec<SalesGroup>,
}

impl SalesRequest {
    /// Sums every group.
    pub fn sum<'a>(&'a self, reading: &'a FactReading) -> ApiResult<SummedSales<'a>> {
        self.sum_first(reading, None)
    }

    /// Returns the sums of the range and of the compared one, unless there are too many groups.
    fn sum_ranges(
        &self,
        counter: &mut SalesCounter<'_>,
        kept: Option<&KeptGroups>,
    ) -> ApiResult<Option<(SalesTallies, Option<SalesTallies>)>> {
        let Some(own) = counter.sum(&self.range.edges, kept)? else { return Ok(None) };
        let Some(compared) = &self.range.compared else { return Ok(Some((own, None))) };
        Ok(counter.sum(&compared.edges, kept)?.map(|earlier| (own, Some(earlier))))
    }

    /// Sums every group if that is possible, and otherwise the first `limit` ones and the rest.
    /// A selection from stock cannot have a limit: see [`crate::reading::SalesGrouping`].
    pub fn sum_first<'a>(&'a self, reading: &'a FactReading, limit: Option<usize>) -> ApiResult<SummedSales<'a>> {
        reading.check_currency(self.range.currency)?;
        let (metric, is_descending) = (&METRICS[self.sorting.0], self.sorting.1);
        let wants_orders =
            self.metrics.needs_orders() || metric.needs_orders() || self.nonzero.is_some_and(SalesMetric::needs_orders);
        let mut counter = SalesCounter::new(reading, &self.selection, &self.dimensions, wants_orders);
        let signed = |value: i64| if is_descending { value.saturating_neg() } else { value };
        let mut summed = self.sum_ranges(&mut counter, None)?;
        if let Some(limit) = limit.filter(|_| summed.is_none() && !metric.needs_orders()) {
            let first = counter.rank(&self.range.edges, &|sums| signed(metric.of(sums, true).unwrap_or(0)), limit)?;
            summed = self.sum_ranges(&mut counter, Some(&first))?;
        }
        let (own, earlier) = summed.ok_or_else(|| too_many_groups(TALLIES_MAX))?;
        if metric.needs_orders() && !own.counts_all() && !self.dimensions.is_empty() {
            return Err(invalid(
                "sort",
                "the range has too many orders to count them by group: sort by another figure",
            ));
        }
        // A group that has sold only in the compared range is listed with zeros.
        let only_earlier = earlier.iter().flat_map(|it| it.groups.keys()).filter(|it| !own.groups.contains_key(*it));
        let groups = own.groups.keys().chain(only_earlier).filter(|group| group.1 != GroupPart::Total);
        let nonzero = self.nonzero.filter(|it| own.counts_all() || !it.needs_orders());
        let sort_keys = groups.filter_map(|group| {
            let sums = own.sums(group, None);
            let values = [metric.of(&sums, true).unwrap_or(0), sums.total_sales()];
            let is_rest = group.1 == GroupPart::Rest;
            let is_listed = nonzero.is_none_or(|it| !it.is_zero(&sums));
            is_listed.then_some((group.0 != reading.shop_currency, group.0, is_rest, values.map(signed), group))
        });
        let mut sort_keys: Vec<_> = sort_keys.collect();
        sort_keys.sort_unstable();

        // One more group shows that there is a rest.
        let count = limit.map_or(usize::MAX, |limit| limit + 1);
        let of_currencies = sort_keys.chunk_by(|one, next| one.1 == next.1);
        let ranked = of_currencies.flat_map(|keys| keys.iter().take(count)).map(|&(.., group)| group.clone()).collect();
        Ok(SummedSales { request: self, reading, counter, own, earlier, ranked })
    }
}

impl SummedSales<'_> {
    /// Returns the total of each currency with sales, and always that of the shop or of the filter.
    fn total_groups(&self) -> Vec<SalesGroup> {
        let first = self.request.selection.currency.unwrap_or(self.reading.shop_currency);
        let sold = self.earlier.iter().chain([&self.own]).flat_map(|it| it.groups.keys()).map(|group| group.0);
        let others: BTreeSet<Currency> = sold.filter(|currency| *currency != first).collect();
        [first].into_iter().chain(others).map(|currency| (currency, GroupPart::Total)).collect()
    }

    pub fn totals(&self) -> ApiResult<Vec<SalesRowView>> {
        self.total_groups().iter().map(|group| self.row(group)).collect()
    }

    /// Returns why some numbers of orders are null.
    pub fn orders_unknown(&self) -> Option<&'static str> {
        let is_known = self.earlier.iter().chain([&self.own]).all(SalesTallies::counts_all);
        (!is_known && self.request.metrics.needs_orders()).then_some(TOO_MANY_LINES)
    }

    fn keys(&self, group: &SalesGroup) -> ApiResult<Vec<GroupKeyView>> {
        let GroupPart::Keys(keys) = &group.1 else { return Ok(Vec::new()) };
        let keys = self.request.dimensions.iter().zip(keys);
        keys.map(|(dimension, key)| self.request.namer.view(self.reading, *dimension, key)).collect()
    }

    fn selection(&self, group: &SalesGroup) -> RowSelection {
        let dimensions = &self.request.dimensions;
        let mut selection = RowSelection { currency: Some(group.0), ..self.request.selection.clone() };
        match &group.1 {
            GroupPart::Total => {}
            GroupPart::Keys(keys) => selection.exactly.extend(dimensions.iter().copied().zip(keys.iter().cloned())),
            GroupPart::Rest => {
                let listed = self.ranked.iter().filter_map(|listed| match listed {
                    (currency, GroupPart::Keys(keys)) if *currency == group.0 => Some(GroupKey::digest_of(keys)),
                    _ => None,
                });
                let mut listed: Vec<u64> = listed.collect();
                listed.sort_unstable();
                selection.rest = Some((dimensions.clone(), listed));
            }
        }
        selection
    }

    /// Returns the times and the figures of a period or of the whole range, and the compared ones.
    fn figures(&self, group: &SalesGroup, period: Option<usize>) -> (TimedFigures, Option<TimedFigures>) {
        let of = |tallies: &SalesTallies, edges: &[i64], period: Option<usize>| {
            let times = bounds(period.map_or(edges, |period| edges.get(period..period + 2).unwrap_or_default()));
            let (sums, has_orders) = (tallies.sums(group, period), tallies.counts(&group.1));
            (times, SalesMetricsView { sums, currency: group.0, has_orders, metrics: self.request.metrics })
        };
        let range = &self.request.range;
        let compared = range.compared.as_ref().zip(self.earlier.as_ref()).and_then(|(range, tallies)| {
            let period = match period {
                Some(period) => Some((*range.counterparts.get(period)?)?),
                None => None,
            };
            Some(of(tallies, &range.edges, period))
        });
        (of(&self.own, &range.edges, period), compared)
    }

    fn periods(&self) -> Option<std::ops::Range<usize>> {
        self.request.range.interval.map(|_| 0..self.request.range.edges.len() - 1)
    }

    pub fn row(&self, group: &SalesGroup) -> ApiResult<SalesRowView> {
        let (reading, selection) = (self.reading, self.selection(group));
        let view = |((from_ms, to_ms), figures): TimedFigures| {
            let cell = DrillCell { from_ms, to_ms, as_of: reading.as_of, selection: selection.clone(), steps: None };
            let (from, to) = (reading.time_text(from_ms), reading.time_text(to_ms));
            SalesCellView { from, to, figures, cell: reading.seal(&cell) }
        };
        let cell = |period: Option<usize>| {
            let (own, compared) = self.figures(group, period);
            SalesPeriodView { own: view(own), compared: compared.map(view) }
        };
        Ok(SalesRowView {
            currency: Text(group.0),
            keys: self.keys(group)?,
            rest: group.1 == GroupPart::Rest,
            whole: cell(None),
            periods: self.periods().map(|periods| periods.map(|period| cell(Some(period))).collect()),
        })
    }

    /// Returns the report with up to `limit` groups in each currency, and a row for the rest.
    pub fn report(mut self, limit: usize) -> ApiResult<SalesReportView> {
        let (request, mut counts) = (self.request, BTreeMap::<Currency, usize>::new());
        let listed = self.ranked.iter().filter_map(|group| {
            let count = counts.entry(group.0).or_default();
            *count += 1;
            (*count <= limit + 1).then(|| if *count <= limit { group.clone() } else { (group.0, GroupPart::Rest) })
        });
        let listed: Vec<SalesGroup> = listed.collect();
        let cell = DrillCell { from_ms: 0, to_ms: 0, as_of: 0, selection: request.selection.clone(), steps: None };
        let weight = 1 + self.reading.seal(&cell).len() / TOKEN_BYTES_PER_CELL;
        if (listed.len() + self.total_groups().len()) * (request.range.edges.len() - 1) * weight > CELLS_MAX {
            let message =
                ErrorText::new("a report has at most {max} cells: use a longer interval, a lower limit or a file");
            return Err(invalid("interval", message.with("max", CELLS_MAX)));
        }
        let kept: BTreeSet<SalesGroup> = listed.iter().cloned().collect();
        self.ranked = listed;
        self.own = self.counter.fold(self.own, &request.range.edges, &kept)?;
        if let (Some(tallies), Some(range)) = (self.earlier.take(), &request.range.compared) {
            self.earlier = Some(self.counter.fold(tallies, &range.edges, &kept)?);
        }
        let (from_ms, to_ms) = request.range.bounds();
        Ok(SalesReportView {
            head: self.reading.head(from_ms, to_ms),
            totals: self.totals()?,
            rows: self.ranked.iter().map(|group| self.row(group)).collect::<ApiResult<_>>()?,
            rows_overlap: request.dimensions.iter().any(|dimension| dimension.overlaps()),
            orders_unknown: self.orders_unknown(),
            invoices: None,
        })
    }

    /// Returns all groups, without totals, so that a spreadsheet can sum a column. The compared
    /// figures are rows of their own.
    pub fn table(&self, name: &'static str) -> ApiResult<ReportTable> {
        if !self.earlier.iter().chain([&self.own]).all(|tallies| tallies.has_periods) {
            return Err(too_many_groups(TALLIES_MAX));
        }
        let (request, zone) = (self.request, self.reading.zone.clone());
        let is_grouped = !request.dimensions.is_empty();
        let groups = if is_grouped { self.ranked.clone() } else { self.total_groups() };
        let names: Vec<_> = groups.iter().map(|group| self.keys(group)).collect::<ApiResult<_>>()?;
        let mut sides = vec![(&self.own, &request.range.edges)];
        sides.extend(self.earlier.as_ref().zip(request.range.compared.as_ref().map(|range| &range.edges)));
        let mut lines = Vec::new();
        for (tallies, edges) in sides {
            for (period, times) in edges.windows(2).enumerate() {
                for (at, group) in groups.iter().enumerate() {
                    let (sums, has_orders) = (tallies.sums(group, Some(period)), tallies.counts(&group.1));
                    if !is_grouped || sums != FactSums::default() {
                        let figures =
                            SalesMetricsView { sums, currency: group.0, has_orders, metrics: request.metrics };
                        lines.push((bounds(times), at, figures));
                    }
                }
            }
        }
        let interval = request.range.interval;
        let mut columns = period_columns(interval);
        columns.extend(request.dimensions.iter().copied().flat_map(keys::columns));
        columns.push(ReportColumn::CURRENCY);
        columns.extend(request.metrics.iter().map(|metric| metric.column));
        let rows = lines.into_iter().map(move |((from_ms, to_ms), at, figures)| {
            let mut cells = period_cells(&zone, interval, from_ms, to_ms);
            cells.extend(names[at].iter().flat_map(GroupKeyView::cells));
            cells.push(figures.currency.to_string());
            cells.extend(figures.cells());
            cells
        });
        Ok(ReportTable::new(name, columns, rows))
    }
}

type TimedFigures = ((i64, i64), SalesMetricsView);
