//! What every report does: it waits for the facts, sums them on a thread for long work, and answers
//! with JSON or a file.
//!
//! ```text
//! let rows = call.view(Reading::Many).await?;
//! let range = ReportRange::read(&call, &call.query()?, &rows)?;
//! let (body, reading) = read_facts(&call, rows, range.as_of, move |reading| sum(reading, &range)).await?;
//! Ok(reading.json(&body))
//! ```

mod cell;
mod grouping;
mod known_places;
mod selection;
mod table;

use std::{ops::ControlFlow, sync::Arc, time::Duration};

use agora_actors::{ReadError, ReadView, spawn_blocking};
use agora_api_base::{
    endpoint::Call,
    request::{
        as_of,
        headers::{self, Reading},
        language::names_language,
        seal,
    },
    response::{
        download::download,
        problem::{ApiResult, Code, FieldError, Problem},
        reply::Reply,
        time::{ShopZone, Time},
        typed::Json,
    },
    shared::settings::settings_in,
    slots::{SlotPermit, WorkSlots},
    state::ApiState,
};
use agora_domain::{Currency, ErrorText, stock::SkuPolicies};
use agora_facts::{FactDetail, FactError, FactProgress, FactRow, FactScan, FactSeries, FactSieve, FactStore, FactSums};
use agora_language::Language;
use agora_storage::codec;
use agora_tables::TableFormat;
use schemars::{JsonSchema, Schema};
use serde::Serialize;
use serde_json::Value;

use self::known_places::NodePlaces;
pub use self::{
    cell::{DrillCell, StepSelection},
    grouping::{KeptGroups, MergedSales, SalesGrouping},
    selection::{GroupKey, ReportDimension, RowFilter, RowSelection},
    table::{ReportColumn, ReportTable, amount_text, period_cells, period_columns},
};
use crate::{facts::fact_store, period::CALCULATIONS, range::invalid};

/// Maximum time that a report waits for recent facts.
const PATIENCE: Duration = Duration::from_secs(5);
/// Maximum time that a report waits while the facts of the past are being built.
const BUILD_PATIENCE: Duration = Duration::from_millis(300);
/// Time after which a client may repeat a request for facts that are not ready.
const SOON: Duration = Duration::from_secs(2);
/// The code of the field error for a report that would read too many rows.
const TOO_MANY: &str = "TOO_MANY";

/// The facts up to one log index, as one caller may see them.
pub struct FactReading {
    pub store: FactStore,
    /// The present rows, for names and the tree of categories.
    pub rows: ReadView,
    pub as_of: u64,
    /// Log time of `as_of`.
    pub as_of_ms: i64,
    /// The time of the node's clock when the reading was opened.
    pub now_ms: i64,
    pub progress: FactProgress,
    pub zone: ShopZone,
    pub shop_currency: Currency,
    pub language: Arc<Language>,
    /// The caller's scope. Empty if the caller sees the whole shop.
    pub scope: RowSelection,
    policies: Arc<SkuPolicies>,
    zone_name: String,
    cell_key: [u8; 32],
    places: NodePlaces,
}

/// Waits for the facts and for one of two slots, and calls `read` on a thread for long work.
///
/// # Errors
/// 503 if the facts do not reach `as_of` or `Min-Index` in time.
pub async fn read_facts<R: Send + 'static>(
    call: &Call,
    rows: ReadView,
    as_of: Option<u64>,
    read: impl FnOnce(&FactReading) -> ApiResult<R> + Send + 'static,
) -> ApiResult<(R, FactReading)> {
    // Agents have a slot of their own, so that they cannot make the staff wait.
    const OF_AGENTS: WorkSlots = WorkSlots::new(1);
    let slots = if call.caller.is_buyer() { OF_AGENTS } else { CALCULATIONS };
    FactReading::open(call, rows, as_of, PATIENCE).await?.run(slots.take(&call.api).await, read).await
}

/// Returns the key of drill tokens. An index means nothing in another lineage, so that has another key.
/// So has each agent, because a token of the staff can select by what an agent may not know.
fn cell_key(call: &Call) -> [u8; 32] {
    let owner = if call.caller.is_buyer() { call.principal().name() } else { "".into() };
    call.api.tokens.mark(&format!("report cells{owner}"), call.api.lineage().unwrap_or(0))
}

/// Returns the cell of a token. It has no scope: that of the caller is added to every reading.
pub fn open_cell(call: &Call, token: &str) -> Option<DrillCell> {
    codec::decode(&seal::open(&cell_key(call), token)?).ok()
}

fn language_of(call: &Call, has_own_files: bool) -> ApiResult<Arc<Language>> {
    let is_file = call.query()?.given("format").is_some_and(|format| format != "json");
    if is_file && has_own_files && !names_language(&call.headers) {
        return Ok(Arc::clone(call.api.languages().get(call.api.shop.rules()?.languages.own)));
    }
    Ok(Arc::clone(&call.language))
}

fn not_ready() -> Box<Problem> {
    Problem::new(Code::Syncing, "this node is still preparing its lists and reports: repeat the request").after(SOON)
}

pub fn fact_problem(error: FactError) -> Box<Problem> {
    match error {
        FactError::TooManyRows { limit } => {
            let message = ErrorText::new("this report would read more than {max} rows: choose a shorter range");
            Problem::invalid(FieldError::parameter("from", TOO_MANY, message.with("max", limit)))
        }
        FactError::Unreadable(_) => not_ready(),
        FactError::Unwritable(_, text) => Problem::storage(text),
    }
}

/// Returns whether [`FactReading::scan`] has failed because of the number of rows.
pub fn is_too_many_rows(problem: &Problem) -> bool {
    problem.errors.iter().any(|error| error.code == TOO_MANY)
}

impl FactReading {
    /// Waits until the facts have reached the rows and `as_of`, but no longer than `patience`.
    pub async fn open(call: &Call, rows: ReadView, as_of: Option<u64>, patience: Duration) -> ApiResult<Self> {
        let min_index = headers::freshness(&call.headers, Reading::Many)?.min_index.unwrap_or(0);
        let store = fact_store(&call.api).clone();
        let is_building = store.progress().is_some_and(|progress| !progress.is_built);
        let wanted = as_of.unwrap_or(rows.index());
        let patience = if is_building { BUILD_PATIENCE } else { patience };
        // A report of the past also needs the latest changes of products.
        let progress = store.reach(wanted.max(rows.index()), patience).await;
        if as_of.is_some() && progress.index < wanted {
            return Err(not_ready());
        }
        if as_of.is_none() && progress.index < min_index {
            return Err(ReadError::MinIndexNotReached { applied: progress.index }.into());
        }
        let index = as_of.unwrap_or(progress.index);
        let has_own_files = settings_in(&rows, &call.api.shop)?.files_in_own_language == Some(true);
        Ok(Self {
            as_of: index,
            as_of_ms: if as_of.is_some() { as_of::log_time(&rows, index)? } else { progress.time_ms },
            language: language_of(call, has_own_files)?,
            scope: call.report_scope().map(RowSelection::of_scope).unwrap_or_default(),
            cell_key: cell_key(call),
            ..Self::of_shop(&call.api, rows, progress)?
        })
    }

    /// Returns the reading of a job. It sees the whole shop, and no client can open its drill tokens.
    pub fn of_shop(api: &ApiState, rows: ReadView, progress: FactProgress) -> ApiResult<Self> {
        let settings = settings_in(&rows, &api.shop)?;
        let rules = api.shop.rules()?;
        let language = Arc::clone(api.languages().get(rules.languages.own));
        Ok(Self {
            store: fact_store(api).clone(),
            as_of: progress.index,
            now_ms: api.shop.now_ms(),
            as_of_ms: progress.time_ms,
            progress,
            zone: ShopZone::named(settings.time_zone.as_deref()),
            shop_currency: settings.currency.unwrap_or(Currency::CNY),
            language,
            scope: RowSelection::default(),
            policies: Arc::clone(&rules.policies),
            zone_name: settings.time_zone.unwrap_or_else(|| "UTC".to_owned()),
            cell_key: [0; 32],
            places: api.part::<NodePlaces>().clone(),
            rows,
        })
    }

    /// Calls `read` on a thread for long work, which keeps the slot.
    pub async fn run<R: Send + 'static>(
        self,
        permit: SlotPermit,
        read: impl FnOnce(&Self) -> ApiResult<R> + Send + 'static,
    ) -> ApiResult<(R, Self)> {
        let calculation = spawn_blocking(move || {
            let _permit = permit;
            read(&self).map(|result| (result, self))
        });
        calculation.await.map_err(Problem::storage)?
    }

    /// Visits the rows that are in `selection` and in the caller's scope, with the number of their
    /// period. They have at least `detail`. An error of `visit` stops the scan.
    ///
    /// A step has no SKU, so none is in a scope by category.
    pub fn scan(
        &self,
        series: FactSeries,
        edges: &[i64],
        detail: FactDetail,
        selection: &RowSelection,
        visit: &mut dyn FnMut(usize, &FactRow) -> ApiResult<()>,
    ) -> ApiResult<()> {
        let mut filter = self.filter(selection);
        self.scan_about(series, edges, filter.detail(detail), selection, &mut |period, row| {
            if filter.accepts(row)? { visit(period, row) } else { Ok(()) }
        })
    }

    /// Returns the filter of `selection` together with the caller's scope.
    pub fn filter(&self, selection: &RowSelection) -> RowFilter<'_> {
        RowFilter::new(&self.rows, self.places.at(&self.store, self.rows.index()), selection.and(&self.scope))
    }

    /// Visits rows whatever the caller's scope is. The reader applies [`Self::filter`] itself.
    pub fn scan_all(
        &self,
        series: FactSeries,
        edges: &[i64],
        detail: FactDetail,
        visit: &mut dyn FnMut(usize, &FactRow) -> ApiResult<()>,
    ) -> ApiResult<()> {
        self.scan_sifted(&FactScan { series, edges, as_of: self.as_of, detail }, None, visit)
    }

    /// Visits at least all rows of the orders that have any in `selection` and in the caller's scope.
    /// The reader applies [`Self::filter`] itself, which `detail` must serve.
    ///
    /// For a selection from stock, the row of a bundle keeps its amounts, and its units follow in one row
    /// for each component. No amount is rounded, so roll-ups agree.
    pub fn scan_about(
        &self,
        series: FactSeries,
        edges: &[i64],
        detail: FactDetail,
        selection: &RowSelection,
        visit: &mut dyn FnMut(usize, &FactRow) -> ApiResult<()>,
    ) -> ApiResult<()> {
        let selection = selection.and(&self.scope);
        let sieve: FactSieve<'_> = &|region, agent| selection.admits(region, agent);
        let sieve = selection.dimensions().any(ReportDimension::is_sifted).then_some(sieve);
        let scan = FactScan { series, edges, as_of: self.as_of, detail };
        if !selection.is_from_stock {
            return self.scan_sifted(&scan, sieve, visit);
        }
        self.scan_sifted(&scan, sieve, &mut |period, row| {
            let policy = row.sku.and_then(|sku| self.policies.get(&sku)).filter(|policy| !policy.bundle.is_empty());
            let Some(policy) = policy else { return visit(period, row) };
            visit(period, &FactRow { sums: FactSums { units: 0, returned_units: 0, ..row.sums }, ..row.clone() })?;
            for part in &policy.bundle {
                let [units, returned_units] =
                    [row.sums.units, row.sums.returned_units].map(|units| units.saturating_mul(part.quantity.into()));
                let sums = FactSums { units, returned_units, ..FactSums::default() };
                visit(period, &FactRow { sku: Some(part.sku_id), sums, ..row.clone() })?;
            }
            Ok(())
        })
    }

    fn scan_sifted(
        &self,
        scan: &FactScan<'_>,
        sieve: Option<FactSieve<'_>>,
        visit: &mut dyn FnMut(usize, &FactRow) -> ApiResult<()>,
    ) -> ApiResult<()> {
        let mut result = Ok(());
        let scanned = self.store.scan_sifted(scan, sieve, &mut |period, row| {
            let Err(problem) = visit(period, row) else { return ControlFlow::Continue(()) };
            result = Err(problem);
            ControlFlow::Break(())
        });
        scanned.map_err(fact_problem).and(result)
    }

    /// Rejects a mistyped currency. One that ISO 4217 no longer lists is valid if the shop has orders in it.
    pub fn check_currency(&self, currency: Option<Currency>) -> ApiResult<()> {
        let Some(currency) = currency.filter(|it| !it.is_iso() && *it != self.shop_currency) else { return Ok(()) };
        let (edges, mut is_used) = ([0, self.as_of_ms.max(0) + 1], !self.progress.is_built);
        self.scan_all(FactSeries::Steps, &edges, FactDetail::Totals, &mut |_, row| {
            is_used |= row.order_keys.currency == Some(currency);
            Ok(())
        })?;
        if is_used {
            return Ok(());
        }
        let message = ErrorText::new("{currency} is no currency of ISO 4217 or of an order: the shop's is {own}");
        Err(invalid("currency", message.with("currency", currency).with("own", self.shop_currency)))
    }

    /// Returns the drill token of a cell.
    pub fn seal(&self, cell: &DrillCell) -> String {
        seal::seal(&self.cell_key, codec::encode(cell))
    }

    /// Writes a time in RFC 3339 with the shop's offset, so that a repeated hour can be recognised.
    pub fn time_text(&self, time_ms: i64) -> String {
        let pattern = if time_ms % 1_000 == 0 { "%Y-%m-%dT%H:%M:%S%:z" } else { "%Y-%m-%dT%H:%M:%S%.3f%:z" };
        self.zone.written(time_ms, pattern)
    }

    /// Returns the head of a report. For a cohort, clear `is_final` while it can change.
    pub fn head(&self, from_ms: i64, to_ms: i64) -> ReportHead {
        ReportHead {
            from: self.time_text(from_ms),
            to: self.time_text(to_ms),
            time_zone: self.zone_name.clone(),
            as_of_index: self.as_of,
            lag_ms: self.progress.lag_ms,
            complete_from: self.progress.first_ms.map(Time),
            is_final: self.progress.is_built && self.as_of_ms >= to_ms,
            building: !self.progress.is_built,
            events_lost: self.has_lost_events(),
            scoped: !self.scope.is_empty(),
        }
    }

    fn has_lost_events(&self) -> bool {
        self.rows.has_lost(0..=self.as_of).unwrap_or(true)
    }

    pub fn json<T: Serialize>(&self, body: &T) -> Json<T> {
        Json::new(body).read_at(self.as_of, self.rows.staleness())
    }

    /// Sends a table as a file instead of the report `T`, and records that in the audit trail.
    ///
    /// # Errors
    /// 503 while the facts are being built, because a file cannot say that it is incomplete.
    pub async fn file<T>(self, call: &Call, format: TableFormat, table: ReportTable) -> ApiResult<Json<T>> {
        self.send_table(call, format, table).await.map(Json::unchecked)
    }

    async fn send_table(self, call: &Call, format: TableFormat, table: ReportTable) -> ApiResult<Reply> {
        if !self.progress.is_built {
            return Err(not_ready());
        }
        let warning = if self.has_lost_events() { "-may-be-incomplete" } else { "" };
        let (language, name) = (self.language, format!("{}{warning}", table.name));
        download(call, self.rows, &name, format, move |_, output| table.write(output, format, &language)).await
    }
}

/// Returns the 400 for a report with more groups than `groups_max`.
pub fn too_many_groups(groups_max: usize) -> Box<Problem> {
    let message = ErrorText::new("this report would have more than {max} cells: choose a shorter range, or filter it");
    invalid("from", message.with("max", groups_max))
}

/// The fields with which every report begins. Flatten it into the response.
#[derive(Serialize, JsonSchema)]
#[schemars(description = "")]
pub struct ReportHead {
    /// The first instant of the range, with the shop's offset.
    #[schemars(with = "Time")]
    from: String,
    /// The first instant after the range.
    #[schemars(with = "Time")]
    to: String,
    /// The shop's time zone, in which days begin.
    time_zone: String,
    as_of_index: u64,
    /// The time by which this node's figures are behind the shop.
    lag_ms: u64,
    /// The time of the shop's earliest figure; null without any.
    complete_from: Option<Time>,
    /// Whether only imports of past orders can still change the figures.
    #[serde(rename = "final")]
    pub is_final: bool,
    /// True while this node is reading the shop's history. Figures are incomplete.
    building: bool,
    /// True if archived events are lost. Figures of their time may be incomplete.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    events_lost: bool,
    /// Whether the caller's `report_scope` restricts the figures.
    scoped: bool,
}

/// Declares a field that a table of figures defines. It may be absent, and also null if `field` allows that.
pub fn declare_field(object: &mut Schema, name: &str, mut field: Schema, description: &str) {
    field.insert("description".to_owned(), description.into());
    field.insert("nullable".to_owned(), true.into());
    object.ensure_object().entry("properties").or_insert(Value::Null)[name] = field.into();
}

/// A quotient with its terms.
#[derive(Clone, Copy, Serialize, JsonSchema)]
#[schemars(rename = "Ratio")]
pub struct RatioView {
    /// The dividend. An amount is in minor units.
    numerator: i64,
    /// The divisor.
    denominator: i64,
    /// The quotient; null if the divisor is 0.
    pub value: Option<f64>,
}

impl RatioView {
    pub fn new(numerator: i64, denominator: i64) -> Self {
        Self { numerator, denominator, value: (denominator != 0).then(|| numerator as f64 / denominator as f64) }
    }

    /// Returns the value for a file, with four decimals, or an empty text.
    pub fn text(self) -> String {
        self.value.map(|value| format!("{value:.4}")).unwrap_or_default()
    }
}
