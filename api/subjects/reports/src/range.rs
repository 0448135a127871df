//! The parameters that all reports share, read into periods of the shop's time zone.

use agora_actors::ReadView;
use agora_api_base::{
    endpoint::Call,
    request::{as_of, parameters::with_default, query::Query},
    response::{
        download::table_format,
        problem::{ApiResult, FieldError, Problem},
        schema::{about, currency, one_of},
        time::ShopZone,
    },
    shared::settings::settings_in,
};
pub use agora_domain::time::{DAY_MS, HOUR_MS};
use agora_domain::{Currency, ErrorText};
use agora_tables::TableFormat;
use serde_json::Value;

use crate::period;

pub const QUARTER_MS: i64 = 15 * 60_000;
/// Maximum length of a range, in years.
const YEARS_MAX: i32 = 30;
/// Maximum number of periods in a range. A year has up to 8,784 hours.
const PERIODS_MAX: usize = 9_000;

/// The parameters that [`ReportRange::read`] reads. An endpoint accepts these or some of them.
pub const RANGE_PARAMETERS: [&str; 8] = ["from", "to", "interval", "compare", "as_of", "currency", "format", "bom"];

/// Describes [`RANGE_PARAMETERS`].
pub fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "interval" => about(
            one_of(&ReportInterval::ALL.map(ReportInterval::name)),
            "Divides the range into periods of the shop's time zone. Weeks begin on Monday.",
        ),
        "compare" => about(
            one_of(&ReportComparison::ALL.map(ReportComparison::name)),
            "Adds the figures of the range before this one, or of the same dates a year earlier.",
        ),
        "as_of" => as_of::parameter(),
        "currency" => about(currency(), "Selects by currency. Amounts are never converted."),
        "format" => with_default(
            about(one_of(&["json", "csv", "xlsx", "ndjson"]), "Other formats than JSON are files with all rows."),
            "json",
        ),
        _ => return period::parameter(name),
    })
}

/// Returns the 400 for a parameter whose value cannot be served.
pub fn invalid(parameter: &'static str, message: impl Into<agora_domain::ErrorText>) -> Box<Problem> {
    Problem::invalid(FieldError::parameter(parameter, "INVALID", message))
}

/// Returns the requested format of a file, or `None` for JSON.
pub fn file_format(query: &Query<'_>) -> ApiResult<Option<TableFormat>> {
    query.given("format").filter(|name| *name != "json").map(|_| table_format(query)).transpose()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReportInterval {
    Hour,
    Day,
    Week,
    Month,
}

impl ReportInterval {
    pub const ALL: [Self; 4] = [Self::Hour, Self::Day, Self::Week, Self::Month];

    pub fn name(self) -> &'static str {
        match self {
            Self::Hour => "hour",
            Self::Day => "day",
            Self::Week => "week",
            Self::Month => "month",
        }
    }

    /// Returns the beginning of the next period.
    fn after(self, zone: &ShopZone, time_ms: i64) -> i64 {
        let local = |time_ms: i64| time_ms + zone.offset_ms(time_ms);
        match self {
            Self::Hour => {
                let next = time_ms + HOUR_MS - local(time_ms).rem_euclid(HOUR_MS);
                // On Lord Howe Island, clocks change by half an hour.
                next + (-local(next)).rem_euclid(HOUR_MS)
            }
            Self::Day => zone.day_start(time_ms, 1),
            Self::Week => {
                // The Unix epoch began on a Thursday.
                let since_monday = (local(time_ms).div_euclid(DAY_MS) + 3).rem_euclid(7);
                zone.day_start(time_ms, 7 - since_monday as i32)
            }
            Self::Month => zone.month_start(time_ms, 1),
        }
    }

    /// Returns the edges of the periods, of which the first and the last can be partial. Stops after
    /// more than [`PERIODS_MAX`].
    pub fn edges(self, zone: &ShopZone, from_ms: i64, to_ms: i64) -> Vec<i64> {
        let next = |last: &i64| Some(self.after(zone, *last)).filter(|next| last < next && *next < to_ms);
        std::iter::successors(Some(from_ms), next).take(PERIODS_MAX + 1).chain([to_ms]).collect()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReportComparison {
    Previous,
    Year,
}

impl ReportComparison {
    pub const ALL: [Self; 2] = [Self::Previous, Self::Year];

    pub fn name(self) -> &'static str {
        match self {
            Self::Previous => "previous_period",
            Self::Year => "previous_year",
        }
    }

    /// Returns the months and days by which the compared range is earlier, unless the range is not
    /// one of whole days.
    fn distance(self, zone: &ShopZone, from_ms: i64, to_ms: i64) -> Option<(i32, i32)> {
        if self == Self::Year {
            return Some((12, 0));
        }
        if zone.month_start(from_ms, 0) == from_ms && zone.month_start(to_ms, 0) == to_ms {
            let months = (1..=12 * YEARS_MAX).find(|months| zone.month_start(from_ms, *months) == to_ms)?;
            return Some((months, 0));
        }
        let days = i32::try_from((to_ms - from_ms + DAY_MS / 2) / DAY_MS).ok()?;
        (zone.day_start(from_ms, 0) == from_ms && zone.day_start(from_ms, days) == to_ms).then_some((0, days))
    }
}

/// The earlier range with which a report is compared.
#[derive(Clone, Debug)]
pub struct ComparedRange {
    /// At least two ascending times. The total is the sum of all these periods.
    pub edges: Vec<i64>,
    /// For each period of the report, the number of its period here. 30 March has none in February.
    pub counterparts: Vec<Option<usize>>,
}

impl ComparedRange {
    fn new(zone: &ShopZone, own: &[i64], interval: Option<ReportInterval>, comparison: ReportComparison) -> Self {
        let (from_ms, to_ms) = bounds(own);
        let distance = comparison.distance(zone, from_ms, to_ms);
        let mut latest = i64::MIN;
        let moved = own.iter().map(|edge| {
            let moved = distance.map_or(edge - (to_ms - from_ms), |(months, days)| zone.shifted(*edge, -months, -days));
            latest = latest.max(moved);
            latest
        });
        let moved: Vec<i64> = moved.collect();
        let (first, end) = bounds(&moved);
        let mut edges = moved.clone();
        // A day or an hour that only the earlier range has is not added to its neighbour.
        if let (Some(interval @ (ReportInterval::Hour | ReportInterval::Day)), Some(_)) = (interval, distance) {
            edges.extend(interval.edges(zone, first, end));
        }
        edges.sort_unstable();
        edges.dedup();
        if edges.len() == 1 {
            // The total of a 29 February is compared with that of the 28th.
            edges.insert(0, first - (to_ms - from_ms));
        }
        let counterpart = |pair: &[i64]| edges.binary_search(&pair[0]).ok().filter(|_| pair[0] < pair[1]);
        Self { counterparts: moved.windows(2).map(counterpart).collect(), edges }
    }
}

/// Returns the first and the last of some edges.
pub fn bounds(edges: &[i64]) -> (i64, i64) {
    (edges.first().copied().unwrap_or(0), edges.last().copied().unwrap_or(0))
}

#[derive(Clone, Debug)]
pub struct ReportRange {
    pub interval: Option<ReportInterval>,
    /// At least two ascending times. Period `n` is `edges[n]..edges[n + 1]`.
    pub edges: Vec<i64>,
    pub compared: Option<ComparedRange>,
    /// The log index that `as_of` stands for.
    pub as_of: Option<u64>,
    /// The only currency that the caller wants.
    pub currency: Option<Currency>,
    /// `None` for JSON.
    pub format: Option<TableFormat>,
}

impl ReportRange {
    /// Reads [`RANGE_PARAMETERS`].
    pub fn read(call: &Call, query: &Query<'_>, rows: &ReadView) -> ApiResult<Self> {
        let interval = query.read_choice("interval", &ReportInterval::ALL, ReportInterval::name)?;
        Self::read_by(call, query, rows, interval)
    }

    /// Reads the range of a report whose interval is fixed.
    pub fn read_by(
        call: &Call,
        query: &Query<'_>,
        rows: &ReadView,
        interval: Option<ReportInterval>,
    ) -> ApiResult<Self> {
        let zone = ShopZone::named(settings_in(rows, &call.api.shop)?.time_zone.as_deref());
        if query.given("from").and_then(|text| zone.period(text)).is_some_and(|(first_ms, _)| first_ms < 0) {
            let message = ErrorText::new("a report covers at most {max} years, from 1970 on: choose a later from");
            return Err(invalid("from", message.with("max", YEARS_MAX)));
        }
        let range = period::read(call, query, rows)?;
        if range.is_empty() && query.given("to").is_none() {
            return Err(invalid("from", "from is after today, where a range without to ends: send to as well"));
        }
        if range.is_empty() {
            return Err(invalid("to", "to must be after from"));
        }
        if range.end - range.start > i64::from(YEARS_MAX) * 366 * DAY_MS {
            let message = ErrorText::new("a report covers at most {max} years: choose a later from");
            return Err(invalid("from", message.with("max", YEARS_MAX)));
        }
        let whole = || vec![range.start, range.end];
        let edges = interval.map_or_else(whole, |interval| interval.edges(&zone, range.start, range.end));
        if edges.len() - 1 > PERIODS_MAX {
            let message = ErrorText::new("a report has at most {max} periods: use a longer interval");
            return Err(invalid("interval", message.with("max", PERIODS_MAX)));
        }
        let comparison = query.read_choice("compare", &ReportComparison::ALL, ReportComparison::name)?;
        Ok(Self {
            interval,
            compared: comparison.map(|comparison| ComparedRange::new(&zone, &edges, interval, comparison)),
            edges,
            as_of: as_of::read(call, rows, &zone)?.map(|as_of| as_of.index),
            currency: query.read_given("currency", "a code of three letters, such as USD", |text| {
                text.to_ascii_uppercase().parse().ok()
            })?,
            format: file_format(query)?,
        })
    }

    /// Returns the first instant of the range, and the first one after it.
    pub fn bounds(&self) -> (i64, i64) {
        bounds(&self.edges)
    }
}
