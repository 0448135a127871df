//! Reports of sales: `/reports/sales`, its presets `/reports/hourly` and `/reports/tax`, and
//! `/reports/drill`. All sum the same facts, so they agree with each other and with the ledger.

pub mod agent;
mod agent_limits;
mod drill;
mod invoices;
mod keys;
pub mod live;
mod metrics;
mod orders;
mod report;
mod tally;
pub mod today;

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::{
        headers::Reading,
        parameters::{choices, joined, like, required, switch},
        query::{LIMIT_DEFAULT, LIMIT_MAX},
    },
    response::{
        problem::ApiResult,
        schema::{about, one_of, whole},
        typed::Json,
    },
};
use agora_domain::{ErrorText, people::Permission};
use serde_json::Value;

use self::{
    keys::{DIMENSIONS, KeyNamer},
    metrics::MetricSet,
    report::{SalesReportView, SalesRequest},
};
use crate::{
    range::{self, RANGE_PARAMETERS, ReportInterval, ReportRange, invalid},
    reading::{FactReading, ReportDimension, RowSelection, read_facts},
};

const OWN_PARAMETERS: [&str; 20] = [
    "dim",
    "metrics",
    "sort",
    "limit",
    "exclude_mock",
    "category",
    "product",
    "sku",
    "promotion",
    "coupon_batch",
    "agent",
    "provider",
    "region",
    "channel",
    "customer_type",
    "tax_rate",
    "tax_status",
    "tax_place",
    "tax_category",
    "tax_reason",
];
const PARAMETERS: [&str; 28] = joined(&RANGE_PARAMETERS, &OWN_PARAMETERS);
const HOURLY_PARAMETERS: [&str; 27] =
    joined(&["from", "to", "compare", "as_of", "currency", "format", "bom"], &OWN_PARAMETERS);

/// The defaults by which the reports differ.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SalesPreset {
    Sales,
    Hourly,
    Tax,
}

pub fn endpoints() -> Vec<Endpoint> {
    let report = |path, operation, preset| {
        Endpoint::get(path, Access::Shop, operation, move |call: Call| sales(call, preset))
            .needs(Permission::ReportsRead)
            .reads(&PARAMETERS)
            .describes(parameter)
    };
    vec![
        report("/api/v2/reports/sales", "getSalesReport", SalesPreset::Sales).about(
            "Returns the sales of a range by period and by up to two dimensions, beside those of an earlier range.",
        ),
        report("/api/v2/reports/hourly", "getHourlySalesReport", SalesPreset::Hourly)
            .reads(&HOURLY_PARAMETERS)
            .about("Returns the report of sales by hour."),
        report("/api/v2/reports/tax", "getTaxReport", SalesPreset::Tax)
            .about("Returns the sales before tax and the tax of a range, by default by rate and region."),
        Endpoint::get("/api/v2/reports/drill", Access::Shop, "drillReport", drill::drill)
            .needs(Permission::ReportsRead)
            .about("Divides a cell of a report into categories, products, SKUs or orders, which add up to it.")
            .reads(&["cell", "level", "metrics", "nonzero", "limit", "cursor", "format", "bom"])
            .describes(|name| if name == "limit" { None } else { parameter(name) }),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "dim" => choices(&DIMENSIONS.map(keys::name), "Up to two dimensions, by which the rows are grouped."),
        "metrics" => choices(&metrics::names(), "The figures. Default: all, or in the report of tax those about it."),
        "sort" => like("-net_sales", "The figure by which the rows are sorted. `-` means descending."),
        "limit" => about(
            whole(1, LIMIT_MAX as i64),
            "Maximum number of rows in a currency, before one for the rest. Default: 50, or 200 for tax.",
        ),
        "exclude_mock" => switch("Leaves out the orders that were paid with the mock."),
        "cell" => required(like("AQID", "The `cell` of a report or of a drill.")),
        "nonzero" => about(
            one_of(&metrics::names()),
            "For a cell of sales: lists only the groups or orders in which this figure is not 0.",
        ),
        "level" => about(one_of(&drill::LEVELS.map(|level| level.0)), "Default: the level below that of the cell."),
        _ => return keys::parameter(name).or_else(|| range::parameter(name)),
    })
}

async fn sales(call: Call, preset: SalesPreset) -> ApiResult<Json<SalesReportView>> {
    let query = call.query()?;
    let is_tax = preset == SalesPreset::Tax;
    let mut dimensions = query.read_choices("dim", agent_limits::dimensions_of(&call), keys::name)?;
    dimensions.dedup();
    if dimensions.len() > 2 {
        return Err(invalid("dim", "dim must be at most two dimensions"));
    }
    let is_whole_tax_report = is_tax && dimensions.is_empty();
    if is_whole_tax_report {
        dimensions = vec![ReportDimension::TaxRate, ReportDimension::Region];
    }
    let of_tax = MetricSet::named(&["net_sales", "shipping", "taxable", "tax", "total_sales"]);
    let metrics = MetricSet::read(&query, if is_tax { of_tax } else { agent_limits::metrics_of(&call) })?;
    let must_be =
        ErrorText::new("one of {values}, with or without - before it").with("values", metrics::names().join(", "));
    let sorting = query.read_given("sort", must_be, |text| {
        Some((metrics::position(text.strip_prefix('-').unwrap_or(text))?, text.starts_with('-')))
    })?;
    let (name, first, limit) = if is_tax { ("tax", "tax", LIMIT_MAX) } else { ("sales", "net_sales", LIMIT_DEFAULT) };
    let sorting = sorting.unwrap_or((metrics::position(first).unwrap_or(0), true));
    let limit = if query.get("limit").is_some() { query.limit()? } else { limit };
    let selection = keys::read_selection(&query)?;
    let rows = call.view(Reading::Many).await?;
    let range = if preset == SalesPreset::Hourly {
        ReportRange::read_by(&call, &query, &rows, Some(ReportInterval::Hour))?
    } else {
        ReportRange::read(&call, &query, &rows)?
    };
    let (as_of, format) = (range.as_of, range.format);
    let selection = RowSelection { currency: range.currency, ..selection };
    let request =
        SalesRequest { range, selection, dimensions, metrics, sorting, nonzero: None, namer: KeyNamer::of(&call) };
    let Some(format) = format else {
        let report = move |reading: &FactReading| -> ApiResult<_> {
            let mut report = request.sum_first(reading, Some(limit))?.report(limit)?;
            if is_whole_tax_report {
                report.invoices = invoices::compare(reading, &request.range)?;
            }
            Ok(reading.json(&report))
        };
        return Ok(read_facts(&call, rows, as_of, report).await?.0);
    };
    let (table, reading) = read_facts(&call, rows, as_of, move |reading| request.sum(reading)?.table(name)).await?;
    reading.file(&call, format, table).await
}
