//! `/reports`: live sales, and the numbers of things that wait for somebody.
//!
//! A number of tasks counts the orders or SKUs that a list with the matching filters returns. Underpriced
//! orders have no such list, so the response names them.

use std::sync::Arc;

use agora_actors::{OrderFilter, ReadView};
use agora_api_base::{
    access::auth::Access,
    config::ApiConfig,
    endpoint::{Call, Endpoint, disk_guard::disk_warning},
    kinds::{BackupChange, Enquiry, Webhook},
    parts::Part,
    recovery::RecoveryFileState,
    request::{
        headers::{self, Reading},
        parameters,
    },
    response::{
        money::MoneyView,
        problem::{ApiResult, Code, Problem},
        schema::{about, one_of},
        time::{ShopZone, Time},
        typed::Json,
    },
    shared::{prior_prices::PriorPrices, settings::settings_in},
    state::ApiState,
};
use agora_domain::{
    Currency, ErrorText, OrderStatus,
    aftersales::{Aftersale, CaseStatus, OrderRevocation, Shortfall},
    agents::{Agent, AgentStatus, BalanceAdjustment, Commission, Withdrawal, WithdrawalStatus},
    automations::AutomationRun,
    buyers::VatCheck,
    calls::DEAD_LETTERS,
    document::{DocumentBody, ListKey},
    id::PrefixedId,
    payments::{CreditStatus, Refund, RefundStatus, Reversal, WalletCredit},
    people::Permission,
    reviews::{Review, ReviewStatus},
    stock::StockShortfall,
    time::{DAY_MS, HOUR_MS, MINUTE_MS, Timestamp},
};
use agora_views::ShopTables;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;
use tokio::time::Instant;

use crate::{
    busy_figures::BusyFigures,
    facts::fact_store,
    modules::{ShopModule, modules_in_use},
    reading::{FactReading, is_too_many_rows},
    sales::{
        live::{BestSellerView, FunnelView, SalesFiguresView, SpanSales, TestSalesView},
        today::{self, SalesTodayView},
    },
    shortfalls::{ShortfallView, listed_shortfalls},
    underpriced::{UnderpricedLine, underpriced_orders},
};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/reports/live", Access::Shop, "getLiveSales", live)
            .needs(Permission::ReportsRead)
            .about("Returns orders, revenue and best sellers of a period up to now, compared with one week earlier.")
            .reads(&["span"])
            .describes(parameter),
        Endpoint::get("/api/v2/reports/tasks", Access::Shop, "getTasks", tasks)
            .needs(Permission::SettingsRead)
            .about("Returns how many orders, cases, refunds, credits, withdrawals and SKUs wait for somebody."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "span").then(|| {
        parameters::with_default(
            about(
                one_of(&ReportSpan::ALL.map(|(name, _)| name)),
                "The period, which is compared with that of a week earlier.",
            ),
            "day",
        )
    })
}

/// The numbers of things that wait for a person. Most are absent while they are 0.
/// Those that the client may not read are always absent.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Tasks")]
struct TasksView {
    /// Orders that are `PAID`, `CONFIRMED` or `PARTIALLY_SHIPPED`, without replacements.
    #[serde(skip_serializing_if = "Option::is_none")]
    to_ship: Option<u64>,
    /// When the oldest of them became ready to ship.
    #[serde(skip_serializing_if = "Option::is_none")]
    to_ship_since: Option<Time>,
    /// Orders to ship that were placed while a SKU's own price was below half of its present price,
    /// or below a fifth of that of a day ago.
    #[serde(skip_serializing_if = "Option::is_none")]
    underpriced: Option<usize>,
    /// The first 50 of them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    underpriced_orders: Vec<UnderpricedOrderView>,
    /// `low` if a node is short of disk space, `full` while new writes are refused for that reason.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("enum" = ["low", "full"]))]
    disk_space: Option<&'static str>,
    /// Present while deadlines, payouts and invoices wait, because the shop's time and its clocks differ.
    #[serde(skip_serializing_if = "Option::is_none")]
    time_in_doubt: Option<bool>,
    /// Present during a maintenance window.
    #[serde(skip_serializing_if = "Option::is_none")]
    in_maintenance: Option<bool>,
    /// Present on a copy from a backup, which is only read.
    #[serde(skip_serializing_if = "Option::is_none")]
    is_copy: Option<bool>,
    /// For a day after a restore or a promotion, the time after which changes are missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    restored_state_at: Option<Timestamp>,
    /// The number of items in `/paused-work`, if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    paused_work: Option<usize>,
    /// Present until a new recovery file is saved, after a change that outdates the last one.
    #[serde(skip_serializing_if = "Option::is_none")]
    recovery_file_outdated: Option<bool>,
    /// Present if changes of prices have not been recorded for ten minutes, so that sales lack prior prices.
    #[serde(skip_serializing_if = "Option::is_none")]
    prior_prices_stalled: Option<bool>,
    /// Orders that are `CREATED` or `PAYING`.
    #[serde(skip_serializing_if = "Option::is_none")]
    unpaid: Option<u64>,
    /// Shipped orders that wait for their cash.
    #[serde(skip_serializing_if = "Option::is_none")]
    uncollected: Option<u64>,
    /// Orders that are `ON_HOLD`.
    #[serde(skip_serializing_if = "Option::is_none")]
    on_hold: Option<u64>,
    /// Orders that are `REFUNDING`.
    #[serde(skip_serializing_if = "Option::is_none")]
    to_refund: Option<u64>,
    /// Cases that are `REQUESTED`.
    #[serde(skip_serializing_if = "Option::is_none")]
    aftersales_to_review: Option<u64>,
    /// Cases that are `RECEIVED`.
    #[serde(skip_serializing_if = "Option::is_none")]
    aftersales_to_inspect: Option<u64>,
    /// Cases whose parcel is late.
    #[serde(skip_serializing_if = "Option::is_none")]
    aftersales_overdue: Option<u64>,
    /// Inspected exchanges whose surcharge is not paid.
    #[serde(skip_serializing_if = "Option::is_none")]
    aftersales_unpaid: Option<u64>,
    /// Withdrawals of consumers that wait for staff.
    #[serde(skip_serializing_if = "Option::is_none")]
    revocations_open: Option<u64>,
    /// Benefits that orders keep although their reason was taken back.
    #[serde(skip_serializing_if = "Option::is_none")]
    shortfalls_open: Option<u64>,
    /// Messages from the contact form that wait for staff.
    #[serde(skip_serializing_if = "Option::is_none")]
    enquiries_open: Option<u64>,
    /// Runs of automations that have failed, and wait for staff.
    #[serde(skip_serializing_if = "Option::is_none")]
    automation_runs_failed: Option<u64>,
    /// Reviews that wait to be published or rejected.
    #[serde(skip_serializing_if = "Option::is_none")]
    reviews_to_moderate: Option<u64>,
    /// Cases of withdrawals whose time to refund is over, or ends within two days.
    #[serde(skip_serializing_if = "Option::is_none")]
    revocations_to_refund: Option<u64>,
    /// Disputes and refunds at a provider that nobody has reviewed.
    #[serde(skip_serializing_if = "Option::is_none")]
    reversals_to_review: Option<u64>,
    /// Those in `GET /vat-checks`.
    #[serde(skip_serializing_if = "Option::is_none")]
    vat_checks_to_review: Option<u64>,
    /// Those that are `REQUESTED`.
    #[serde(skip_serializing_if = "Option::is_none")]
    refunds_to_approve: Option<u64>,
    /// Refunds that wait until staff pay cash or a transfer, as in `GET /refunds?to_pay=1`.
    #[serde(skip_serializing_if = "Option::is_none")]
    refunds_to_pay: Option<u64>,
    /// Those that are `REQUESTED`.
    #[serde(skip_serializing_if = "Option::is_none")]
    credits_to_approve: Option<u64>,
    /// Agents that are `APPLIED`.
    #[serde(skip_serializing_if = "Option::is_none")]
    agents_to_approve: Option<u64>,
    /// Agents in `GET /agents?owing=1`.
    #[serde(skip_serializing_if = "Option::is_none")]
    agents_owing: Option<usize>,
    /// Commissions in `GET /commissions?flagged=1`.
    #[serde(skip_serializing_if = "Option::is_none")]
    commissions_to_review: Option<u64>,
    /// Those that are `REQUESTED`.
    #[serde(skip_serializing_if = "Option::is_none")]
    withdrawals_to_approve: Option<u64>,
    /// Withdrawals that are `APPROVED`, and wait until staff send the money.
    #[serde(skip_serializing_if = "Option::is_none")]
    withdrawals_to_pay: Option<u64>,
    /// Withdrawals in `GET /withdrawals?stuck=1`.
    #[serde(skip_serializing_if = "Option::is_none")]
    withdrawals_stuck: Option<u64>,
    /// Corrections of agents' balances that are `REQUESTED`.
    #[serde(skip_serializing_if = "Option::is_none")]
    adjustments_to_approve: Option<u64>,
    /// Present while payouts to agents wait for an owner after a restore.
    #[serde(skip_serializing_if = "Option::is_none")]
    payouts_held: Option<bool>,
    /// Webhooks that have `failing_since` or are `DISABLED`.
    #[serde(skip_serializing_if = "Option::is_none")]
    webhooks_failing: Option<u64>,
    /// SKUs in `GET /stock?low=1`.
    #[serde(skip_serializing_if = "Option::is_none")]
    low_stock: Option<usize>,
    /// SKUs with imported units that do not exist, and that an undo could not take back yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    short_stock: Option<u64>,
    /// Those of the first 50 SKUs.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    stock_shortfalls: Vec<ShortfallView>,
    /// The optional parts of the shop that are on, or have data.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    modules: Vec<ShopModule>,
    as_of_index: u64,
}

/// An order to check before it is shipped.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "UnderpricedOrder")]
struct UnderpricedOrderView {
    order_no: String,
    /// The name of its first line with a suspect price.
    name: String,
    /// The SKU's own price when the order was placed.
    price: MoneyView,
    /// Its price now, or a day ago.
    usual_price: MoneyView,
}

impl From<UnderpricedLine> for UnderpricedOrderView {
    fn from(UnderpricedLine { order, name, price, usual_price }: UnderpricedLine) -> Self {
        Self { order_no: order.number(), name, price: price.into(), usual_price: usual_price.into() }
    }
}

/// Maximum number of orders with a suspect price that the tasks name.
const UNDERPRICED_LISTED_MAX: usize = 50;
/// Maximum number of orders of a status that are read to find the oldest that is no replacement.
const OLDEST_READS_MAX: usize = 50;
/// Number of waiting documents at which counting stops.
const COUNTED_MAX: usize = 10_000;

/// Returns the length of a list; `None` if it is empty, or the caller may not read it.
fn waiting<T: DocumentBody>(rows: &ReadView, list: ListKey, may_read: bool) -> ApiResult<Option<u64>> {
    if !may_read {
        return Ok(None);
    }
    let mut ids = rows.document_ids::<T>(list, None, false).take(COUNTED_MAX);
    let count = ids.try_fold(0, |count, id| id.map(|_| count + 1))?;
    Ok((count > 0).then_some(count))
}

fn refunds_to_pay(rows: &ReadView) -> ApiResult<Option<u64>> {
    let mut count = 0;
    for id in rows.document_ids::<Refund>(Refund::with_status(RefundStatus::Approved), None, false).take(COUNTED_MAX) {
        let refund = rows.content::<Refund>(PrefixedId::uid(id?))?;
        count += u64::from(refund.as_ref().is_some_and(Refund::awaits_payout_by_hand));
    }
    Ok((count > 0).then_some(count))
}

/// The tasks that no list counts. Every page of the console polls them, so a large shop keeps them for a while.
struct SearchedTasks {
    agents_owing: usize,
    underpriced: Vec<UnderpricedLine>,
}

impl Part for BusyFigures<SearchedTasks> {
    fn new(_: &ApiConfig) -> Self {
        Self::empty()
    }
}

impl SearchedTasks {
    /// Cost of reading one row, in summed orders. The tasks are kept a second for each 200 rows.
    const ROW_COST: u64 = 250;
    /// Number of rows from which they are kept no longer.
    const ROWS_MAX: u64 = 2_000;

    fn read(api: &ApiState, rows: &ReadView, min_index: u64, to_ship: u64) -> ApiResult<Arc<Self>> {
        let busy = api.part::<BusyFigures<Self>>();
        let period = ("tasks", None, api.shop.rules()?.pricing.set().currency);
        if let Some((kept, _)) = busy.get(period, min_index, Instant::now()) {
            return Ok(kept);
        }

        let mut debts = rows.agent_debts(None)?;
        debts.dedup_by_key(|debt| debt.agent_id);
        let found = Self { agents_owing: debts.len(), underpriced: underpriced_orders(rows, api.shop.now_ms())? };

        let agents = waiting::<Agent>(rows, ListKey::ALL, true)?.unwrap_or(0);
        let cost = (to_ship + agents).min(Self::ROWS_MAX) * Self::ROW_COST;
        Ok(busy.keep(period, (found, rows.index()), cost).0)
    }
}

async fn tasks(call: Call) -> ApiResult<Json<TasksView>> {
    let rows = call.view(Reading::Many).await?;
    let (has_orders, has_stock) = (call.may(Permission::OrdersRead), call.may(Permission::StockRead));
    let read = move |tables: &ShopTables| {
        let count = |status| has_orders.then(|| tables.orders.count_of(status));
        let to_ship = tables.orders.count_to_ship();
        let rare = [OrderStatus::OnHold, OrderStatus::Refunding].map(|status| count(status).filter(|count| *count > 0));
        let unpaid: Option<u64> = [OrderStatus::Created, OrderStatus::Paying].into_iter().map(count).sum();
        let uncollected = Some(tables.orders.count_uncollected()).filter(|count| has_orders && *count > 0);
        (to_ship, [unpaid, uncollected], rare, has_stock.then(|| tables.low_count()))
    };
    let ((to_ship, [unpaid, uncollected], [on_hold, to_refund], low_stock), as_of_index) =
        call.tables(rows.index(), read).await?;
    let has_agents = call.may(Permission::AgentsRead);
    let min_index = headers::freshness(&call.headers, Reading::Many)?.min_index.unwrap_or(0);
    let api = call.api.clone();
    let search = move || SearchedTasks::read(&api, &rows, min_index, to_ship).map(|found| (rows, found));
    let (rows, found) = call.api.shop.run_blocking(search).await.map_err(Problem::storage)??;
    let underpriced: &[UnderpricedLine] = if has_orders { &found.underpriced } else { &[] };
    let to_ship = has_orders.then_some(to_ship);

    let mut since_ms = Vec::new();
    for status in OrderStatus::TO_SHIP {
        let oldest = OrderFilter { account: None, status: Some(status) };
        let oldest = rows.orders(oldest, None, false, OLDEST_READS_MAX)?.0.items;
        let oldest = oldest.into_iter().find(|order| order.replaces().is_none());
        since_ms.extend(oldest.and_then(|order| order.shippable_since_ms()));
    }
    let to_ship_since = since_ms.into_iter().min().filter(|_| to_ship > Some(0)).map(Time);
    let cases = |status| waiting::<Aftersale>(&rows, Aftersale::with_status(status), has_orders);
    let (aftersales_to_review, aftersales_to_inspect) = (cases(CaseStatus::Requested)?, cases(CaseStatus::Received)?);
    let (has_payments, has_customers) = (call.may(Permission::PaymentsRead), call.may(Permission::CustomersRead));
    let lineage = call.api.lineage().filter(|_| has_agents);
    let restore = rows
        .latest::<BackupChange>(BackupChange::RESTORES)?
        .filter(|(id, _)| call.api.shop.now_ms() < id.time_ms() + DAY_MS);
    let body = TasksView {
        to_ship,
        to_ship_since,
        underpriced: Some(underpriced.len()).filter(|count| *count > 0),
        underpriced_orders: underpriced.iter().take(UNDERPRICED_LISTED_MAX).cloned().map(Into::into).collect(),
        disk_space: disk_warning(&call.api),
        time_in_doubt: call.api.shop.is_time_in_doubt().then_some(true),
        in_maintenance: call.api.shop.is_in_maintenance().then_some(true),
        is_copy: call.api.config.backups.is_copy.then_some(true),
        restored_state_at: restore.and_then(|(_, restore)| restore.restored_state_at),
        recovery_file_outdated: RecoveryFileState::read(&call.api, &rows)?.is_outdated().then_some(true),
        prior_prices_stalled: PriorPrices::are_stalled(&rows, call.api.shop.now_ms())?.then_some(true),
        paused_work: Some(call.api.paused_work(&rows)?.len()).filter(|count| *count > 0),
        unpaid,
        uncollected,
        on_hold,
        to_refund,
        aftersales_to_review,
        aftersales_to_inspect,
        aftersales_overdue: if has_orders { rows.overdue_cases(call.api.shop.now_ms())? } else { None },
        aftersales_unpaid: if has_orders { rows.unpaid_exchanges()? } else { None },
        revocations_to_refund: if has_orders { rows.due_revocation_refunds(call.api.shop.now_ms())? } else { None },
        enquiries_open: waiting::<Enquiry>(&rows, Enquiry::OPEN, call.may(Permission::CustomersRead))?,
        revocations_open: waiting::<OrderRevocation>(&rows, OrderRevocation::OPEN, has_orders)?,
        shortfalls_open: waiting::<Shortfall>(&rows, Shortfall::OPEN, has_orders)?,
        automation_runs_failed: waiting::<AutomationRun>(&rows, AutomationRun::FAILED, has_orders)?,
        reviews_to_moderate: waiting::<Review>(
            &rows,
            Review::with_status(ReviewStatus::Pending),
            call.may(Permission::CatalogRead),
        )?,
        reversals_to_review: waiting::<Reversal>(&rows, Reversal::TO_REVIEW, has_payments)?,
        vat_checks_to_review: waiting::<VatCheck>(&rows, VatCheck::TO_REVIEW, has_orders)?,
        refunds_to_approve: waiting::<Refund>(&rows, Refund::with_status(RefundStatus::Requested), has_payments)?,
        refunds_to_pay: if has_payments { refunds_to_pay(&rows)? } else { None },
        credits_to_approve: waiting::<WalletCredit>(&rows, CreditStatus::Requested.list(), has_customers)?,
        agents_to_approve: waiting::<Agent>(&rows, Agent::with_status(AgentStatus::Applied), has_agents)?,
        agents_owing: (has_agents && found.agents_owing > 0).then_some(found.agents_owing),
        commissions_to_review: waiting::<Commission>(&rows, Commission::TO_REVIEW, has_agents)?,
        withdrawals_to_approve: waiting::<Withdrawal>(&rows, WithdrawalStatus::Requested.list(), has_agents)?,
        withdrawals_to_pay: waiting::<Withdrawal>(&rows, WithdrawalStatus::Approved.list(), has_agents)?,
        withdrawals_stuck: waiting::<Withdrawal>(&rows, DEAD_LETTERS, has_agents)?,
        adjustments_to_approve: waiting::<BalanceAdjustment>(&rows, CreditStatus::Requested.list(), has_agents)?,
        payouts_held: lineage.map(|lineage| rows.are_payouts_held(lineage)).transpose()?.filter(|is_held| *is_held),
        webhooks_failing: waiting::<Webhook>(&rows, Webhook::IN_TROUBLE, call.may(Permission::WebhooksRead))?,
        low_stock,
        short_stock: waiting::<StockShortfall>(&rows, StockShortfall::OPEN, has_stock)?,
        stock_shortfalls: if has_stock { listed_shortfalls(&rows)? } else { Vec::new() },
        modules: modules_in_use(&rows, call.api.shop.rules()?.as_ref())?,
        as_of_index,
    };
    Ok(Json::new(&body).read_at(as_of_index, rows.staleness()))
}

/// The period of a report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ReportSpan {
    /// The last 60 minutes, by minute.
    Hour,
    /// Today, by 20 minutes.
    Day,
    /// Today and the six days before, by three hours.
    Week,
    /// Today and the 29 days before, by day.
    Month,
}

impl ReportSpan {
    const ALL: [(&'static str, Self); 4] =
        [("hour", Self::Hour), ("day", Self::Day), ("week", Self::Week), ("month", Self::Month)];

    fn step_ms(self) -> i64 {
        match self {
            Self::Hour => MINUTE_MS,
            Self::Day => 20 * MINUTE_MS,
            Self::Week => 3 * HOUR_MS,
            Self::Month => DAY_MS,
        }
    }

    /// Returns the beginning of each step, and the end of the last one. With `days_back`, the period
    /// begins so many days earlier, at the same local time.
    fn steps(self, zone: &ShopZone, now_ms: i64, days_back: i32) -> Vec<i64> {
        let day = |days: i32| zone.day_start(now_ms, days - days_back);
        let even = |from: i64, until: i64| -> Vec<i64> {
            let count = (until - from + self.step_ms() - 1) / self.step_ms();
            (0..=count).map(|step| from + step * self.step_ms()).collect()
        };
        match self {
            Self::Hour => {
                let since_midnight = now_ms - now_ms.rem_euclid(MINUTE_MS) - zone.day_start(now_ms, 0);
                let end = day(0) + since_midnight + MINUTE_MS;
                even(end - HOUR_MS, end)
            }
            Self::Day => even(day(0), day(1)),
            Self::Week => even(day(-6), day(1)),
            // Days on which the clocks change are longer or shorter.
            Self::Month => (-29..=1).map(day).collect(),
        }
    }
}

struct LiveSales {
    own: SpanSales,
    /// Those of one week earlier.
    earlier: SpanSales,
    funnel: FunnelView,
    is_complete: bool,
}

impl Part for BusyFigures<LiveSales> {
    fn new(_: &ApiConfig) -> Self {
        Self::empty()
    }
}

impl LiveSales {
    fn unknown(steps: &[i64], earlier: &[i64]) -> Self {
        let [own, earlier] = [steps, earlier].map(SpanSales::unknown);
        Self { own, earlier, funnel: FunnelView::default(), is_complete: false }
    }

    fn read(reading: &FactReading, steps: &[i64], earlier: &[i64], now_ms: i64) -> ApiResult<Self> {
        let own = SpanSales::read(reading, steps, i64::MAX)?;
        let earlier = SpanSales::read(reading, earlier, earlier[0] + (now_ms - steps[0]))?;
        let (funnel, has_all_steps) = FunnelView::read(reading, steps)?;
        Ok(Self { is_complete: own.is_complete && earlier.is_complete && has_all_steps, own, earlier, funnel })
    }
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "LiveSales")]
struct LiveReportView<'a> {
    /// The period.
    #[schemars(extend("enum" = ReportSpan::ALL.map(|(name, _)| name)))]
    span: &'static str,
    /// The length of a step, in seconds.
    #[schemars(range(min = 0))]
    step_s: i64,
    /// The beginning of each step, in seconds since the Unix epoch.
    #[schemars(inner(range(min = 0)))]
    at: Vec<i64>,
    /// The sold orders of each step; null for steps in the future.
    #[schemars(inner(range(min = 0)))]
    now: Vec<Option<i64>>,
    /// The orders in each step one week earlier.
    #[schemars(inner(range(min = 0)))]
    before: &'a [i64],
    /// Those of the period.
    figures: SalesFiguresView,
    /// Those of one week earlier, up to the same time of day.
    earlier: SalesFiguresView,
    /// The SKUs that have sold best.
    best: Vec<BestSellerView>,
    /// How far the orders of the period have come.
    funnel: &'a FunnelView,
    /// The part of `figures` that was paid with test keys or the mock.
    #[serde(skip_serializing_if = "Option::is_none")]
    test: Option<TestSalesView>,
    /// False while this node is reading the shop's history, or if a period has more than 4 million
    /// lines or steps. Figures are then too low.
    complete: bool,
    /// Figures of today, whatever `span` is. Above 100,000 a day, the buyers in `conversion` are
    /// estimated.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(schema_with = "crate::cohorts::today_schema")]
    buyers_today: Option<Value>,
    /// The sales of the day, whatever `span` is. Absent while this node cannot read them.
    #[serde(skip_serializing_if = "Option::is_none")]
    today: Option<SalesTodayView>,
    as_of_index: u64,
}

async fn live(call: Call) -> ApiResult<Json<LiveReportView<'static>>> {
    if call.report_scope().is_some() {
        return Err(Problem::new(Code::Forbidden, "the live figures are those of the whole shop: use /reports/hourly"));
    }
    let names = ReportSpan::ALL.map(|(name, _)| name).join(", ");
    let span = call.query()?.read_given("span", ErrorText::new("one of {values}").with("values", names), |text| {
        ReportSpan::ALL.into_iter().find(|(name, _)| *name == text)
    })?;
    let (span_name, span) = span.unwrap_or(("day", ReportSpan::Day));
    let rows = call.view(Reading::Many).await?;
    let settings = settings_in(&rows, &call.api.shop)?;
    let zone = ShopZone::named(settings.time_zone.as_deref());
    let currency = settings.currency.unwrap_or(Currency::CNY);
    let now_ms = call.api.shop.now_ms() / 1_000 * 1_000;
    let (steps, earlier) = (span.steps(&zone, now_ms, 0), span.steps(&zone, now_ms, 7));
    let period = (span_name, steps.first().copied(), currency);
    let buyers_today = crate::cohorts::buyers_today(&call).await;
    let min_index = headers::freshness(&call.headers, Reading::Many)?.min_index.unwrap_or(0);
    let staleness = rows.staleness();
    let unknown = (Arc::new(LiveSales::unknown(&steps, &earlier)), rows.index());

    let api = call.api.clone();
    let edges = steps.clone();
    let sum = move |reading: &FactReading| -> ApiResult<(Arc<LiveSales>, u64)> {
        let busy = api.part::<BusyFigures<LiveSales>>();
        if let Some(kept) = busy.get(period, min_index, Instant::now()) {
            return Ok(kept);
        }
        let sales = LiveSales::read(reading, &edges, &earlier, now_ms)?;
        let orders = sales.funnel.placed + sales.earlier.orders.iter().sum::<i64>();
        Ok(busy.keep(period, (sales, reading.as_of), orders.unsigned_abs()))
    };
    // The first page of the console must open while the facts are being built.
    let is_built = fact_store(&call.api).progress().is_some_and(|progress| progress.is_built);
    let (today, sales) = match today::read(&call, rows, sum).await {
        Err(problem) if is_built && !is_too_many_rows(&problem) => return Err(problem),
        read => read.ok().unzip(),
    };
    let (sales, as_of_index) = sales.unwrap_or(unknown);

    let named = Arc::clone(&sales);
    let (best, _) = call.tables(0, move |tables: &ShopTables| named.own.best_sellers(tables, currency)).await?;
    let counted = || steps.iter().zip(&sales.own.orders);
    let body = LiveReportView {
        span: span_name,
        step_s: span.step_ms() / 1_000,
        at: counted().map(|(step, _)| step / 1_000).collect(),
        now: counted().map(|(step, count)| (*step <= now_ms).then_some(*count)).collect(),
        before: &sales.earlier.orders,
        figures: sales.own.figures(currency),
        earlier: sales.earlier.figures(currency),
        best,
        funnel: &sales.funnel,
        test: sales.own.test(currency),
        complete: sales.is_complete,
        buyers_today,
        today,
        as_of_index,
    };
    Ok(Json::new(&body).read_at(as_of_index, staleness))
}

#[cfg(test)]
mod tests {
    use super::*;
    use agora_api_base::response::time::timestamp;

    #[test]
    fn periods_begin_and_end_in_the_time_zone_of_the_shop() {
        let ms = |text: &str| timestamp(text).unwrap().ms();
        let zone = ShopZone::named(Some("Asia/Shanghai"));
        let now_ms = ms("2026-11-20T10:30:20+08:00");
        let check = |span: ReportSpan, days_back, count: usize, from: &str, end: &str| {
            let steps = span.steps(&zone, now_ms, days_back);
            assert_eq!((steps.len() - 1, steps[0], steps[count]), (count, ms(from), ms(end)), "{span:?}");
        };
        check(ReportSpan::Hour, 0, 60, "2026-11-20T09:31:00+08:00", "2026-11-20T10:31:00+08:00");
        check(ReportSpan::Hour, 7, 60, "2026-11-13T09:31:00+08:00", "2026-11-13T10:31:00+08:00");
        check(ReportSpan::Day, 0, 72, "2026-11-20T00:00:00+08:00", "2026-11-21T00:00:00+08:00");
        check(ReportSpan::Day, 7, 72, "2026-11-13T00:00:00+08:00", "2026-11-14T00:00:00+08:00");
        check(ReportSpan::Week, 0, 56, "2026-11-14T00:00:00+08:00", "2026-11-21T00:00:00+08:00");
        check(ReportSpan::Month, 0, 30, "2026-10-22T00:00:00+08:00", "2026-11-21T00:00:00+08:00");
    }
}
