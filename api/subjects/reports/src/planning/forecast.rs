//! `GET /reports/forecast`: the next seven days of the shop, a category, a product or a SKU.

use std::sync::{Mutex, PoisonError};

use agora_actors::{ReadView, ShopRules};
use agora_api_base::{
    access::auth::Access,
    config::ApiConfig,
    documents,
    endpoint::{Call, Endpoint},
    parts::Part,
    prometheus::MetricsPage,
    request::{as_of, headers::Reading},
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        text::Text,
        typed::Json,
    },
    state::ApiState,
};
use agora_domain::{
    Currency, Sku,
    catalogue::{Category, Product},
    document::DocumentId,
    id::PrefixedId,
    people::Permission,
};
use agora_facts::forecast::{
    DemandModel, Estimate, ForecastErrors, TESTED_WEEKS_MAX, WEEK_DAYS, WINDOW_DAYS, WeekForecast, has_regular_sales,
};
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    demand::{self, SoldUnits, WantedGoods, is_stock_in_scope},
    shelves::ShelfReader,
};
use crate::{
    range::{ReportRange, invalid},
    reading::{FactReading, ReportColumn, ReportHead, ReportTable, amount_text, read_facts},
};

/// Each tested week has a full window before it.
const HISTORY_DAYS: usize = WINDOW_DAYS + TESTED_WEEKS_MAX * WEEK_DAYS;
const DATE_PATTERN: &str = "^[0-9]{4}-[0-9]{2}-[0-9]{2}$";
const TOO_FEW_DAYS: &str = "TOO_FEW_DAYS";

pub fn endpoint() -> Endpoint {
    Endpoint::get("/api/v2/reports/forecast", Access::Shop, "getForecast", report)
        .needs(Permission::ReportsRead)
        .about("Forecasts the sales of today and the next six days, with a range and the measured error.")
        .reads(&["category_id", "product_id", "sku_id", "as_of", "format", "bom"])
        .describes(demand::parameter)
        .may_fail_with(&[Code::NotFound])
}

/// `from` and `to` are those of the seven days that are forecast.
#[derive(Serialize, JsonSchema)]
struct ForecastReport {
    #[serde(flatten)]
    head: ReportHead,
    /// That of the SKU, product or category; null for the whole shop.
    name: Option<String>,
    /// The units sold per day, with bundles as their components.
    units: ForecastSeriesView,
    /// For the whole shop, one series per currency, in minor units.
    net_sales: Vec<ForecastSeriesView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ForecastSeries")]
struct ForecastSeriesView {
    #[serde(skip_serializing_if = "Option::is_none")]
    currency: Option<Text<Currency>>,
    /// Up to 140 days, from the first known one until yesterday.
    history: Vec<ForecastPastDay>,
    /// The days of `history` that are not left out.
    known_days: usize,
    /// The reason why there is none: fewer than 14 days are known, or the whole shop had sales on
    /// fewer than one in 14 of its last 56 days.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("enum" = [TOO_FEW_DAYS]))]
    no_forecast: Option<&'static str>,
    /// Today and the next six days; empty without a forecast.
    days: Vec<ForecastDay>,
    /// The sum of the seven days. Its range is narrower than the sum of theirs.
    #[serde(skip_serializing_if = "Option::is_none")]
    total: Option<EstimateView>,
    /// The number of past weeks that were forecast from the days before them, at most 12.
    tested_weeks: usize,
    /// That of the totals of the tested weeks.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<ForecastErrorView>,
    /// The error that repeating the week before would have had.
    #[serde(skip_serializing_if = "Option::is_none")]
    baseline_error: Option<ForecastErrorView>,
}

#[derive(Serialize, JsonSchema)]
struct ForecastPastDay {
    /// A day in the shop's time zone.
    #[schemars(pattern(DATE_PATTERN))]
    date: String,
    /// Null for a day that is left out, because the goods were out of stock. A scope by region or
    /// agent keeps all days.
    actual: Option<f64>,
}

#[derive(Serialize, JsonSchema)]
struct ForecastDay {
    /// A day in the shop's time zone.
    #[schemars(pattern(DATE_PATTERN))]
    date: String,
    #[serde(flatten)]
    estimate: EstimateView,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct EstimateView {
    /// The forecast.
    expected: f64,
    /// A range that is meant to hold four of five outcomes.
    low: f64,
    /// A range that is meant to hold four of five outcomes.
    high: f64,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ForecastError")]
struct ForecastErrorView {
    /// The sum of the absolute errors, divided by the sum of the sales. Null without sales.
    wape: Option<f64>,
    /// The mean relative error of the weeks with sales. Null without any.
    mape: Option<f64>,
}

/// The latest forecast of the whole shop's units on this node.
struct LatestForecast(Mutex<Option<WeekForecast>>);

impl Part for LatestForecast {
    fn new(_: &ApiConfig) -> Self {
        Self(Mutex::new(None))
    }
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let latest = api.part::<LatestForecast>().0.lock().unwrap_or_else(PoisonError::into_inner).clone();
    let Some(latest) = latest else { return };
    for (name, help, value) in [
        ("agora_forecast_units", "Units that the shop is expected to sell in seven days.", Some(latest.total.expected)),
        ("agora_forecast_wape_ratio", "WAPE of the forecast of the shop's weekly units.", latest.errors.wape()),
        ("agora_forecast_mape_ratio", "MAPE of the forecast of the shop's weekly units.", latest.errors.mape()),
    ] {
        if let Some(value) = value {
            page.head(name, "gauge", help);
            page.sample(name, "", value);
        }
    }
}

struct ForecastSeries {
    /// `None` for units.
    currency: Option<Currency>,
    past: Vec<Option<f64>>,
    forecast: Option<WeekForecast>,
}

impl ForecastSeries {
    /// `dates` has those of the past and of the forecast.
    fn history<'a>(&'a self, dates: &'a [String]) -> impl Iterator<Item = (&'a String, Option<f64>)> {
        dates.iter().zip(self.past.iter().copied()).skip_while(|(_, actual)| actual.is_none())
    }

    fn days<'a>(&'a self, dates: &'a [String]) -> impl Iterator<Item = (&'a String, Estimate)> {
        dates.iter().skip(self.past.len()).zip(self.forecast.iter().flat_map(|forecast| forecast.days))
    }

    /// Amounts are whole minor units.
    fn rounded(&self, value: f64) -> f64 {
        if self.currency.is_some() { value.round() } else { (value * 100.0).round() / 100.0 }
    }

    fn view(&self, dates: &[String]) -> ForecastSeriesView {
        let estimate = |Estimate { expected, low, high }| EstimateView {
            expected: self.rounded(expected),
            low: self.rounded(low),
            high: self.rounded(high),
        };
        let errors = |errors: &ForecastErrors| ForecastErrorView { wape: errors.wape(), mape: errors.mape() };
        let days = self.days(dates).map(|(date, day)| ForecastDay { date: date.clone(), estimate: estimate(day) });
        let forecast = self.forecast.as_ref();

        ForecastSeriesView {
            currency: self.currency.map(Text),
            history: self.history(dates).map(|(date, actual)| ForecastPastDay { date: date.clone(), actual }).collect(),
            known_days: self.past.iter().flatten().count(),
            no_forecast: forecast.is_none().then_some(TOO_FEW_DAYS),
            days: days.collect(),
            total: forecast.map(|forecast| estimate(forecast.total)),
            tested_weeks: forecast.map_or(0, |forecast| forecast.tested_weeks),
            error: forecast.map(|forecast| errors(&forecast.errors)),
            baseline_error: forecast.map(|forecast| errors(&forecast.baseline_errors)),
        }
    }

    fn lines(&self, dates: &[String]) -> Vec<Vec<String>> {
        let text = |value: f64| match self.currency {
            Some(currency) => amount_text(value.round() as i64, currency),
            None => self.rounded(value).to_string(),
        };
        let past = self.history(dates).map(|(date, actual)| (date, [actual, None, None, None]));
        let days =
            self.days(dates).map(|(date, day)| (date, [None, Some(day.expected), Some(day.low), Some(day.high)]));
        let currency = self.currency.map(|currency| currency.to_string()).unwrap_or_default();
        let lines = past.chain(days).map(|(date, values)| {
            let values = values.map(|value| value.map(text).unwrap_or_default());
            [date.clone(), currency.clone()].into_iter().chain(values).collect::<Vec<_>>()
        });
        lines.collect()
    }
}

/// Refuses goods that a scope by category does not include. Their forecast would be a false 0, and
/// would show their name and their age.
fn require_goods_in_scope(call: &Call, rows: &ReadView, goods: WantedGoods) -> ApiResult<()> {
    let scope = call.report_scope().map(|scope| &scope.category_ids).filter(|ids| !ids.is_empty());
    let Some(scope) = scope.filter(|_| !goods.selection().is_empty()) else { return Ok(()) };
    let product = match goods.sku {
        Some(sku) => rows.product_of(sku)?.or(rows.former_product_of(sku)?).map(PrefixedId::uid),
        None => goods.product.map(PrefixedId::uid),
    };
    let product = product.map_or(Ok(None), |id| rows.content::<Product>(id))?;
    let chosen = goods.category.filter(|_| goods.sku.is_none() && goods.product.is_none());
    let categories = product.as_ref().map_or_else(|| Vec::from_iter(chosen), Product::all_categories);
    let is_below = rows.with_ancestors(&categories)?.iter().any(|id| scope.contains(id));
    // A category above the scope has the sales of the scope.
    let above = rows.with_ancestors(&scope.iter().map(|id| DocumentId::<Category>::from(*id)).collect::<Vec<_>>())?;
    if is_below || chosen.is_some_and(|id| above.contains(&id.uid())) {
        return Ok(());
    }
    Err(Problem::new(Code::Forbidden, "these goods are in no category of your report scope"))
}

/// Returns the name of the goods, and their SKUs if the days without stock are to be left out.
fn find_goods(reading: &FactReading, rules: &ShopRules, goods: WantedGoods) -> ApiResult<(Option<String>, Vec<Sku>)> {
    let rows = &reading.rows;
    let is_bundle = |sku: &Sku| rules.policies.get(&sku.id).is_some_and(|policy| !policy.bundle.is_empty());
    let of_skus = |parameter: &'static str, name: String, skus: Vec<Sku>| {
        if skus.iter().all(is_bundle) {
            return Err(invalid(parameter, "a bundle counts as its components: choose one of them"));
        }
        Ok((Some(name), skus))
    };
    if let Some(id) = goods.sku {
        let sku = rows.sku(id)?.ok_or_else(|| Problem::not_found("SKU", id.to_string()))?;
        return of_skus("sku_id", sku.terms.name.clone(), vec![sku]);
    }
    if let Some(id) = goods.product {
        let product: Product = documents::find(rows, id)?.read()?;
        return of_skus("product_id", product.title.clone(), rows.skus_of(&product)?);
    }
    let Some(id) = goods.category else { return Ok((None, Vec::new())) };
    Ok((Some(documents::find(rows, id)?.read::<Category>()?.name), Vec::new()))
}

/// Returns the units of some SKUs. A day is left out if it is for all of them, and `shows_stock`.
fn units_of(
    reading: &FactReading,
    rules: &ShopRules,
    sold: &SoldUnits,
    skus: &[Sku],
    shows_stock: bool,
) -> ApiResult<Vec<Option<f64>>> {
    let (mut stock, mut sums) =
        (ShelfReader::new(&reading.rows, rules), vec![None; sold.edges.len().saturating_sub(1)]);
    for sku in skus {
        let mut series = sold.sku_series(sku);
        if shows_stock {
            stock.leave_out_empty_days(sku, &sold.edges, &mut series)?;
        }
        for (sum, units) in sums.iter_mut().zip(series) {
            *sum = units.map(|units| units + Option::unwrap_or(*sum, 0.0)).or(*sum);
        }
    }
    Ok(sums)
}

async fn report(call: Call) -> ApiResult<Json<ForecastReport>> {
    let rows = call.view(Reading::Many).await?;
    let query = call.query()?;
    let (goods, ReportRange { as_of, format, .. }) =
        (WantedGoods::read(&query)?, ReportRange::read(&call, &query, &rows)?);
    let (rules, is_shop) = (call.api.shop.rules()?, goods.selection().is_empty());
    require_goods_in_scope(&call, &rows, goods)?;
    let (requested, shows_stock) = (as_of::requested(&call, &rows)?, is_stock_in_scope(&call));
    if let Some(at) = requested
        && rows.time_at(at.index)?.is_none()
    {
        let message =
            "as_of is before the shop's first change, so there is nothing to forecast from: choose a later one";
        return Err(Problem::invalid(FieldError::parameter("as_of", "OUT_OF_RANGE", message)));
    }
    let now_ms = requested.map_or_else(|| call.api.shop.now_ms(), |at| at.time_ms);
    let stand_in = if call.may(Permission::CatalogRead) { None } else { goods.unpublished_id(&rows)? };
    let calculate = move |reading: &FactReading| -> ApiResult<_> {
        let (name, skus) = find_goods(reading, &rules, goods)?;
        let sold = SoldUnits::read_days(reading, &rules.policies, goods, now_ms, HISTORY_DAYS)?;
        let shop = sold.shop_series();
        let has_enough_sales = !is_shop
            || has_regular_sales(&shop)
            || sold.net_sales.values().any(|minor| has_regular_sales(&sold.series(minor)));
        let forecast = |currency: Option<Currency>, past: Vec<Option<f64>>| ForecastSeries {
            currency,
            forecast: DemandModel::CHOSEN.forecast(&past, &shop).filter(|_| has_enough_sales),
            past,
        };
        let units = if skus.is_empty() {
            sold.sum(sold.by_sku.values().flatten())
        } else {
            units_of(reading, &rules, &sold, &skus, shows_stock)?
        };
        let amounts = sold.net_sales.iter().filter(|_| is_shop);
        let amounts: Vec<_> = amounts.map(|(currency, minor)| forecast(Some(*currency), sold.series(minor))).collect();
        Ok((stand_in.or(name), forecast(None, units), amounts))
    };
    let ((name, units, amounts), reading) = read_facts(&call, rows, as_of, calculate).await?;
    if is_shop && as_of.is_none() && reading.scope.is_empty() && reading.progress.is_built {
        let latest = &call.api.part::<LatestForecast>().0;
        latest.lock().unwrap_or_else(PoisonError::into_inner).clone_from(&units.forecast);
    }

    let day_start = |day: i32| reading.zone.day_start(now_ms, day);
    let days = -(units.past.len() as i32)..WEEK_DAYS as i32;
    let dates: Vec<String> = days.map(|day| reading.zone.written(day_start(day), "%Y-%m-%d")).collect();
    let head = reading.head(day_start(0), day_start(WEEK_DAYS as i32));
    if let Some(format) = format {
        let columns = vec![
            ReportColumn::text("date", "Date"),
            ReportColumn::CURRENCY,
            ReportColumn::number("actual", "Sold"),
            ReportColumn::number("expected", "Forecast"),
            ReportColumn::number("low", "Lower bound"),
            ReportColumn::number("high", "Upper bound"),
        ];
        let lines: Vec<_> = [&units].into_iter().chain(&amounts).flat_map(|series| series.lines(&dates)).collect();
        return reading.file(&call, format, ReportTable::new("forecast", columns, lines)).await;
    }
    let net_sales = amounts.iter().map(|series| series.view(&dates)).collect();
    Ok(reading.json(&ForecastReport { head, name, units: units.view(&dates), net_sales }))
}
