//! `GET /reports/drill`: the next level below a cell. Each level adds up to the cell.

use agora_api_base::{
    access::auth::Caller,
    endpoint::Call,
    request::{cursor::Cursor, headers::Reading},
    response::{problem::ApiResult, typed::Json},
};
use agora_domain::{ErrorText, Uid};
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    agent_limits,
    keys::KeyNamer,
    metrics::{self, METRICS, MetricSet},
    orders::{self, DrilledOrderView, StepPosition},
    report::{SalesRequest, SalesRowView, TOO_MANY_LINES},
};
use crate::{
    range::{ReportRange, file_format, invalid},
    reading::{DrillCell, FactReading, GroupKey, ReportDimension, ReportHead, is_too_many_rows, open_cell, read_facts},
};

/// The name of a level, and the dimension of its groups.
type DrillLevel = (&'static str, Option<ReportDimension>);

const ORDERS: DrillLevel = ("orders", None);
pub const LEVELS: [DrillLevel; 4] = [
    ("category", Some(ReportDimension::Category)),
    ("product", Some(ReportDimension::Product)),
    ("sku", Some(ReportDimension::Sku)),
    ORDERS,
];

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ReportDrill")]
pub struct DrillView {
    #[serde(flatten)]
    head: ReportHead,
    /// What the cell was divided into.
    #[schemars(extend("enum" = LEVELS.map(|level| level.0)))]
    level: &'static str,
    /// One for each currency, the shop's first. In a drill it is the cell itself, unless that is
    /// one of steps or too large to sum again.
    totals: Vec<SalesRowView>,
    /// The groups, by currency and in the requested order.
    rows: Vec<SalesRowView>,
    /// At the level `orders`: one item for each step of an order, the newest first.
    orders: Vec<DrilledOrderView>,
    /// The reason why numbers of orders are null: the groups divide orders, and the range has too
    /// many lines to count them.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("enum" = [TOO_MANY_LINES]))]
    orders_unknown: Option<&'static str>,
    has_more: bool,
    next_cursor: Option<String>,
}

/// Returns the level below the deepest one of which the cell has a key.
fn next_level(cell: &DrillCell, levels: &[DrillLevel]) -> DrillLevel {
    let keys = &cell.selection.exactly;
    if cell.steps.is_some() || keys.iter().any(|(_, key)| *key == GroupKey::Shipping) {
        return ORDERS;
    }
    let deepest = levels.iter().rposition(|level| keys.iter().any(|(dimension, _)| Some(*dimension) == level.1));
    levels.get(deepest.map_or(0, |at| at + 1)).copied().unwrap_or(ORDERS)
}

/// Returns a page, and the position after it. That of a group has only its number.
fn page(
    reading: &FactReading,
    (cell, request): (&DrillCell, &SalesRequest),
    caller: Caller,
    level: DrillLevel,
    after: Option<StepPosition>,
    limit: usize,
) -> ApiResult<(DrillView, Option<StepPosition>)> {
    let mut view = DrillView {
        head: reading.head(cell.from_ms, cell.to_ms),
        level: level.0,
        totals: Vec::new(),
        rows: Vec::new(),
        orders: Vec::new(),
        orders_unknown: None,
        has_more: false,
        next_cursor: None,
    };
    let mut next = None;
    match cell.steps.is_none().then(|| request.sum(reading)) {
        Some(Ok(summed)) => {
            let skipped = after.map_or(0, |after| usize::try_from(after.1).unwrap_or(usize::MAX));
            let groups = summed.ranked.iter().skip(skipped).take(limit);
            view.rows = groups.map(|group| summed.row(group)).collect::<ApiResult<_>>()?;
            (view.totals, view.orders_unknown) = (summed.totals()?, summed.orders_unknown());
            let end = skipped.saturating_add(limit);
            next = (end < summed.ranked.len()).then_some((0, end as u64, Uid(0)));
        }
        // Orders are listed also if their total would read too many rows.
        Some(Err(problem)) if level != ORDERS || !is_too_many_rows(&problem) => return Err(problem),
        Some(Err(_)) | None => {}
    }
    if level == ORDERS {
        (view.orders, next) = orders::page(reading, cell, request, caller, after, limit)?;
    }
    Ok((view, next))
}

pub async fn drill(call: Call) -> ApiResult<Json<DrillView>> {
    let query = call.query()?;
    let token = query.given("cell").unwrap_or_default();
    let cell =
        open_cell(&call, token).ok_or_else(|| invalid("cell", "cell must be the cell of a report of this shop"))?;
    let mut levels = LEVELS.to_vec();
    levels.retain(|level| level.1.is_none_or(|dimension| agent_limits::dimensions_of(&call).contains(&dimension)));
    let level = query.read_choice("level", &levels, |level| level.0)?.unwrap_or_else(|| next_level(&cell, &levels));
    if cell.steps.is_some() && level != ORDERS {
        return Err(invalid("level", "level must be orders for a cell that is not one of sales"));
    }
    let nonzero = query.read_given(
        "nonzero",
        ErrorText::new("one of {values}").with("values", metrics::names().join(", ")),
        metrics::position,
    )?;
    let sorted_by = nonzero.filter(|at| !METRICS[*at].needs_orders()).or_else(|| metrics::position("net_sales"));
    let (list, limit, format) =
        (format!("drill {} {nonzero:?} {token}", level.0), query.limit()?, file_format(&query)?);
    let cursor = query.given("cursor").map(|text| call.api.cursors.open_ranked(&list, text)).transpose()?;
    let after = cursor.map(|(cursor, time_ms)| (time_ms.unwrap_or(0), cursor.index, Uid(cursor.after)));
    let (edges, as_of) = (vec![cell.from_ms, cell.to_ms], Some(cell.as_of));
    let request = SalesRequest {
        range: ReportRange { interval: None, edges, compared: None, as_of, currency: None, format },
        selection: cell.selection.clone(),
        dimensions: level.1.into_iter().collect(),
        metrics: MetricSet::read(&query, agent_limits::metrics_of(&call))?,
        sorting: (sorted_by.unwrap_or(0), true),
        nonzero: nonzero.filter(|_| cell.steps.is_none()).map(|at| &METRICS[at]),
        namer: KeyNamer::of(&call),
    };
    let rows = call.view_from(Reading::Many, cell.as_of).await?;
    if let Some(format) = format {
        let table = move |reading: &FactReading| {
            if level == ORDERS { orders::table(reading, &cell, &request) } else { request.sum(reading)?.table("sales") }
        };
        let (table, reading) = read_facts(&call, rows, as_of, table).await?;
        return reading.file(&call, format, table).await;
    }
    let caller = call.caller;
    let read = move |reading: &FactReading| page(reading, (&cell, &request), caller, level, after, limit);
    let ((view, next), reading) = read_facts(&call, rows, as_of, read).await?;
    let next_cursor = next.map(|(time_ms, index, order)| {
        call.api.cursors.seal_ranked(&list, Cursor { after: order.0, index }, Some(time_ms))
    });
    Ok(reading.json(&DrillView { has_more: next_cursor.is_some(), next_cursor, ..view }))
}
