//! Turns the definition of a report into its endpoint, its JSON and its file.

use std::collections::{BTreeMap, BTreeSet};

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::{
        headers::Reading,
        parameters::{joined, with_default},
    },
    response::{
        problem::ApiResult,
        schema::{about, one_of},
        typed::Json,
    },
};
use agora_domain::{
    Currency,
    document::DocumentId,
    id::PrefixedId,
    people::Permission,
    pricing::{CouponBatch, Promotion},
};
use agora_facts::SalesChannel;
use agora_language::TextArea;
use schemars::JsonSchema;
use serde_json::Value;

use super::{
    figures::{StepCell, StepFigure, StepValue},
    sums::{PeriodSums, RangeSums, ReportSources, StepReader},
    views::{ComparedStepsView, StepFiguresView, StepGroupView, StepPeriodView, StepReportView},
    waiting,
};
use crate::{
    range::{self, RANGE_PARAMETERS, ReportInterval, ReportRange},
    reading::{
        FactReading, GroupKey, ReportColumn, ReportDimension, ReportTable, RowSelection, amount_text, period_cells,
        period_columns, read_facts,
    },
};

const WITH_PAST_ORDERS: [&str; 9] = joined(&RANGE_PARAMETERS, &["past_orders"]);
const PAST_ORDERS: [&str; 2] = ["exclude", "include"];

pub struct StepReport {
    pub path: &'static str,
    pub operation: &'static str,
    pub about: &'static str,
    pub file_name: &'static str,
    /// The schemas of the response and of the figures of a period.
    pub schemas: [&'static str; 2],
    pub sources: ReportSources,
    pub figures: &'static [StepFigure],
    /// The field and the column of the groups, and how many of the first figures they have.
    pub groups: Option<(&'static str, ReportColumn, usize)>,
    /// Whether the cohort of a period that has ended can no longer change.
    pub is_settled: fn(&StepCell<'_>) -> bool,
}

/// The name of each group, and the code of a batch if the caller may read it.
type GroupNames = BTreeMap<GroupKey, (String, Option<String>)>;

fn parameter(name: &str) -> Option<Value> {
    if name != "past_orders" {
        return range::parameter(name);
    }
    let text = "Whether imported orders count. They often lack their later stages, and have no attempts.";
    Some(with_default(about(one_of(&PAST_ORDERS), text), "exclude"))
}

fn whole_period<'a>(reader: &'a StepReader<'a>, period: &'a PeriodSums) -> StepCell<'a> {
    StepCell { reader, period, sums: &period.all, group: None }
}

fn id_text(key: &GroupKey) -> String {
    match key {
        GroupKey::Id(id) => DocumentId::<CouponBatch>::from(*id).to_string(),
        GroupKey::Code(code) => code.to_string(),
        _ => String::new(),
    }
}

fn group_name(reading: &FactReading, key: &GroupKey, sees_codes: bool) -> ApiResult<(String, Option<String>)> {
    if let GroupKey::Id(id) = key
        && let Some(batch) = reading.rows.content::<CouponBatch>(*id)?
        && let Some(promotion) = reading.rows.content::<Promotion>(batch.promotion_id.uid())?
    {
        return Ok((promotion.name, sees_codes.then_some(batch.code)));
    }
    Ok((id_text(key), None))
}

impl StepReport {
    /// `S` is the schema of its view, with the figures of this report.
    pub fn endpoint<S: JsonSchema + 'static>(&'static self) -> Endpoint {
        let parameters: &'static [&'static str] =
            if self.sources.omits_past_orders { &WITH_PAST_ORDERS } else { &RANGE_PARAMETERS };
        let handler =
            move |call: Call| async move { self.answer(call).await.map(|json| Json::<S>::unchecked(json.into())) };
        Endpoint::get(self.path, Access::Shop, self.operation, handler)
            .needs(Permission::ReportsRead)
            .about(self.about)
            .reads(parameters)
            .describes(parameter)
    }

    async fn answer(&'static self, call: Call) -> ApiResult<Json<Option<StepReportView>>> {
        let rows = call.view(Reading::Many).await?;
        let range = ReportRange::read(&call, &call.query()?, &rows)?;
        let (api, format, sees_codes) = (call.api.clone(), range.format, call.may(Permission::PromotionsRead));
        let (as_of, interval) = (range.as_of, range.interval);
        let past_orders = call.query()?.read_choice("past_orders", &PAST_ORDERS, |name| name)?;
        let mut selection = RowSelection { currency: range.currency, ..RowSelection::default() };
        if self.sources.omits_past_orders && past_orders != Some("include") {
            let own = [SalesChannel::Cart, SalesChannel::Api, SalesChannel::Manual, SalesChannel::Restock];
            let keys = own.map(|channel| GroupKey::Number(channel as u32));
            selection.within.push((ReportDimension::Channel, keys.to_vec()));
        }
        let read = move |reading: &FactReading| -> ApiResult<(Option<StepReportView>, Vec<Vec<String>>)> {
            reading.check_currency(range.currency)?;
            let reader = StepReader { api: &api, reading, sources: self.sources, selection, is_past: as_of.is_some() };
            let own = reader.sum(&range.edges)?;
            let earlier = range.compared.as_ref().map(|compared| reader.sum(&compared.edges)).transpose()?;
            let both = || [&own].into_iter().chain(&earlier);
            let mut names = GroupNames::new();
            for key in both().flat_map(|sums| sums.totals.groups.keys()) {
                names.insert(key.clone(), group_name(reading, key, sees_codes)?);
            }
            if format.is_none() {
                return Ok((Some(self.view(&reader, &range, &own, earlier.as_ref(), &names)?), Vec::new()));
            }
            let periods = both().flat_map(|sums| &sums.periods);
            Ok((None, periods.flat_map(|period| self.period_rows(&reader, interval, period, &names)).collect()))
        };
        let ((body, table_rows), reading) = read_facts(&call, rows, as_of, read).await?;
        let Some(format) = format else { return Ok(reading.json(&body)) };
        let mut columns = period_columns(interval);
        columns.extend(self.groups.map(|(_, column, _)| column));
        columns.extend(self.has_amounts().then_some(ReportColumn::CURRENCY));
        columns.extend(self.figures.iter().map(|figure| figure.column));
        reading.file(&call, format, ReportTable::new(self.file_name, columns, table_rows)).await
    }

    fn has_amounts(&self) -> bool {
        self.figures.iter().any(StepFigure::is_amount)
    }

    fn view(
        &self,
        reader: &StepReader<'_>,
        range: &ReportRange,
        own: &RangeSums,
        earlier: Option<&RangeSums>,
        names: &GroupNames,
    ) -> ApiResult<StepReportView> {
        let reading = reader.reading;
        let show = |period: &PeriodSums| self.period_view(reader, period, names);
        let totals = show(&own.totals);
        let mut head = reading.head(own.totals.from_ms, own.totals.to_ms);
        head.is_final = totals.is_final;

        let shown = if range.interval.is_some() { own.periods.len() } else { 0 };
        let compared = range.compared.as_ref().zip(earlier).map(|(compared, earlier)| ComparedStepsView {
            totals: show(&earlier.totals),
            periods: compared.counterparts.iter().take(shown).map(|at| earlier.periods.get((*at)?).map(show)).collect(),
        });

        let has_waiting = self.sources.has_durations && !reader.is_past && reading.scope.is_empty();
        Ok(StepReportView {
            head,
            totals,
            periods: own.periods.iter().take(shown).map(show).collect(),
            compared,
            waiting: has_waiting.then(|| waiting::read(&reading.rows, range.currency, reading.now_ms)).transpose()?,
        })
    }

    fn period_view(&self, reader: &StepReader<'_>, period: &PeriodSums, names: &GroupNames) -> StepPeriodView {
        let groups = self.groups.map(|(field, _, shared)| {
            let groups = period.groups.iter().map(|(key, sums)| {
                let cell = StepCell { reader, period, sums, group: Some(key) };
                let figures = StepFiguresView::new(&cell, &self.figures[..shared]);
                let (name, code) = names.get(key).cloned().unwrap_or_default();
                StepGroupView { id: id_text(key), name, code, figures }
            });
            (field, groups.collect())
        });

        let cell = whole_period(reader, period);
        let reading = reader.reading;
        StepPeriodView {
            from: reading.time_text(period.from_ms),
            to: reading.time_text(period.to_ms),
            is_final: reading.progress.is_built && reading.as_of_ms >= period.to_ms && (self.is_settled)(&cell),
            figures: StepFiguresView::new(&cell, self.figures),
            groups: groups.into_iter().collect(),
        }
    }

    fn period_rows(
        &self,
        reader: &StepReader<'_>,
        interval: Option<ReportInterval>,
        period: &PeriodSums,
        names: &GroupNames,
    ) -> Vec<Vec<String>> {
        let all = reader.reading.language.text(TextArea::Reports, "All");
        let times = period_cells(&reader.reading.zone, interval, period.from_ms, period.to_ms);
        let mut rows = self.cell_rows(&whole_period(reader, period), &times, all, self.figures);
        let shared = self.groups.map_or(0, |(.., shared)| shared);
        for (key, sums) in &period.groups {
            let (name, code) = names.get(key).cloned().unwrap_or_default();
            let cell = StepCell { reader, period, sums, group: Some(key) };
            rows.extend(self.cell_rows(&cell, &times, &code.unwrap_or(name), &self.figures[..shared]));
        }
        rows
    }

    /// Returns one row for each currency. Only the first has the figures that are no amounts.
    fn cell_rows(
        &self,
        cell: &StepCell<'_>,
        times: &[String],
        group: &str,
        figures: &[StepFigure],
    ) -> Vec<Vec<String>> {
        let reading = cell.reader.reading;
        let values: Vec<_> = figures.iter().map(|figure| cell.value(figure.measure)).collect();
        let mut currencies = BTreeSet::<Currency>::new();
        for value in &values {
            if let Some(StepValue::Amounts(amounts)) = value {
                currencies.extend(amounts.keys());
            }
        }
        if currencies.is_empty() {
            currencies.insert(cell.reader.selection.currency.unwrap_or(reading.shop_currency));
        }
        let row = |(at, currency): (usize, Currency)| {
            let mut row = times.to_vec();
            row.extend(self.groups.map(|_| group.to_owned()));
            row.extend(self.has_amounts().then(|| currency.to_string()));
            row.extend(values.iter().map(|value| match value {
                Some(StepValue::Amounts(amounts)) => {
                    amount_text(amounts.get(&currency).copied().unwrap_or(0), currency)
                }
                Some(StepValue::Number(Some(number))) if at == 0 => number.to_string(),
                Some(StepValue::Ratio(ratio)) if at == 0 => ratio.text(),
                _ => String::new(),
            }));
            row
        };
        currencies.into_iter().enumerate().map(row).collect()
    }
}
