//! `GET /agents/{id}/statement`: the entries of a balance in one month of the shop.
//!
//! The sums come from two entries, the last one before the month and the last one in it, so they cost
//! the same for every agent. JSON has the entries in pages, and a file is sent while it is written.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    documents,
    endpoint::{Call, Endpoint},
    request::{cursor::Cursor, headers::Reading, parameters},
    response::{
        download::{download, table_format},
        money::MoneyView,
        page::PageView,
        problem::{ApiResult, Problem},
        reply::Reply,
        schema::{about, one_of},
        text::Text,
        time::ShopZone,
        typed::Json,
    },
    shared::settings::settings_in,
};
use agora_domain::{
    Currency, Document, Money, OrderId, Uid,
    agents::{Agent, BalanceEntry, BalanceTotals},
    document::DocumentId,
    id::PrefixedId,
};
use agora_tables::{TableColumn, TableWriter};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::balances::{self, BalanceEntryView, ChosenBalance, fee_and_payout, for_agents, shop_zone};

const FORMATS: [&str; 4] = ["json", "csv", "xlsx", "ndjson"];

const COLUMNS: &[TableColumn] = &[
    TableColumn::time("time"),
    TableColumn::code("time_zone"),
    TableColumn::code("type"),
    TableColumn::number("amount"),
    TableColumn::number("change"),
    TableColumn::number("balance"),
    TableColumn::code("currency"),
    TableColumn::code("order_no"),
    TableColumn::code("document"),
    TableColumn::text("reason"),
    TableColumn::text("agent"),
    TableColumn::text("shop"),
    TableColumn::number("fee"),
    TableColumn::number("payout"),
    TableColumn::code("short_no"),
];

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        for_agents(Endpoint::get("/api/v2/agents/{agent_id}/statement", Access::Shop, "getAgentStatement", read))
            .about("Returns the sums and the entries of an agent's balance in one month, as JSON or as a file.")
            .reads(&["month", "currency", "format", "bom", "limit", "cursor"])
            .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "month" => parameters::like("2026-11", "A month in the shop's time zone. Default: the present one."),
        "format" => parameters::with_default(about(one_of(&FORMATS), "A file has all entries at once."), "json"),
        _ => return balances::parameter(name),
    })
}

struct StatementMonth {
    /// Such as `2026-11`.
    name: String,
    start_ms: i64,
    end_ms: i64,
}

impl StatementMonth {
    fn parse(name: &str, zone: &ShopZone) -> Option<Self> {
        let start_of = |name: &str| zone.period(&format!("{name}-01")).map(|(start_ms, _)| start_ms);
        let start_ms = start_of(name).filter(|_| name.len() == "2026-11".len())?;
        let end_ms = start_of(&zone.written(zone.day_start(start_ms, 31), "%Y-%m"))?;
        (end_ms > start_ms).then(|| Self { name: name.to_owned(), start_ms, end_ms })
    }
}

struct MonthlyStatement {
    of: ChosenBalance,
    month: StatementMonth,
    /// Before the month, and at its end.
    totals: [BalanceTotals; 2],
    balances_minor: [i64; 2],
}

impl MonthlyStatement {
    fn read(view: &ReadView, of: ChosenBalance, month: StatementMonth) -> ApiResult<Self> {
        let before = |time_ms| -> ApiResult<(BalanceTotals, i64)> {
            let entry = view.balance_entry_before(of.id.uid(), of.currency, time_ms)?;
            Ok(entry.map(|entry| (entry.totals, entry.balance.minor)).unwrap_or_default())
        };
        let (opening, closing) = (before(month.start_ms)?, before(month.end_ms)?);
        Ok(Self { of, month, totals: [opening.0, closing.0], balances_minor: [opening.1, closing.1] })
    }

    /// Returns the entries of the month that follow `after`, oldest first.
    fn entries<'a>(
        &self,
        view: &'a ReadView,
        after: Option<Uid>,
    ) -> impl Iterator<Item = ApiResult<(BalanceEntry, Document)>> + use<'a> {
        // Epochs begin at 1, so this id precedes all entries of its millisecond.
        let start = Uid::new(self.month.start_ms, 0, 0);
        let end_ms = self.month.end_ms;
        let list = BalanceEntry::of_balance(self.of.id.uid(), self.of.currency);
        let ids = view.document_ids::<BalanceEntry>(list, Some(after.unwrap_or(start).into()), false);
        let is_later =
            move |id: &DocumentId<_>| view.time_returns().is_ok_and(|returns| returns.id_ms(id.uid()) >= end_ms);
        ids.take_while(move |id| !id.as_ref().is_ok_and(is_later)).map(move |id| -> ApiResult<_> {
            let document = documents::find(view, id?)?;
            Ok((document.read::<BalanceEntry>()?, document))
        })
    }
}

/// `opening + released − reversed − withdrawn + adjusted = closing`. `data` has the entries, oldest first.
#[derive(Serialize, JsonSchema)]
struct AgentStatement {
    /// The agent whose money it is.
    agent_id: DocumentId<Agent>,
    /// The agent's present name.
    agent_name: String,
    /// Such as `2026-11`, in `time_zone`.
    month: String,
    time_zone: String,
    currency: Text<Currency>,
    /// The balance before the month.
    opening: MoneyView,
    /// Commissions that became available.
    released: MoneyView,
    /// Released commissions that were taken back.
    reversed: MoneyView,
    /// Withdrawals that were paid, including their fees.
    withdrawn: MoneyView,
    /// Corrections by staff, and debts that were set off; may be negative.
    adjusted: MoneyView,
    /// `available + withdrawing − owed` at the end of the month, or now.
    closing: MoneyView,
    #[serde(flatten)]
    page: PageView<BalanceEntryView>,
}

async fn read(call: Call) -> ApiResult<Json<AgentStatement>> {
    let query = call.query()?;
    let is_json = query.read_choice("format", &FORMATS, |name| name)?.is_none_or(|format| format == "json");
    let [month, currency] = ["month", "currency"].map(|name| query.given(name).unwrap_or_default());
    let list = format!("statement {} {month} {currency}", call.param("agent_id"));
    let (limit, cursor) = (query.limit()?, call.cursor(&query, &list)?);
    let view = call.view_from(Reading::One, cursor.map_or(0, |cursor| cursor.index)).await?;
    let (zone, zone_name) = shop_zone(&call, &view)?;
    let month = query.read_given("month", "a month such as 2026-11", |name| StatementMonth::parse(name, &zone))?;
    let month = month.or_else(|| StatementMonth::parse(&zone.written(call.api.shop.now_ms(), "%Y-%m"), &zone));
    let month = month.ok_or_else(|| Problem::storage("the clock of this node shows no valid month"))?;
    let statement = MonthlyStatement::read(&view, ChosenBalance::read(&call, &view)?, month)?;
    if !is_json {
        return send_file(&call, view, statement, (zone, zone_name)).await.map(Json::unchecked);
    }
    let (mut data, mut last, mut has_more) = (Vec::new(), None, false);
    for entry in statement.entries(&view, cursor.map(|cursor| Uid(cursor.after))) {
        has_more = data.len() == limit;
        if has_more {
            break;
        }
        let (entry, document) = entry?;
        last = Some(document.id);
        data.push(BalanceEntryView::new(&view, entry, &document)?);
    }
    let next = last.filter(|_| has_more).map(|last| Cursor { after: last.0, index: view.index() });
    let next_cursor = next.map(|next| call.api.cursors.seal(&list, next));

    let MonthlyStatement { of, month, totals: [before, after], balances_minor } = statement;
    let money = |minor| MoneyView::from(Money::new(minor, of.currency));
    let body = AgentStatement {
        agent_id: of.id,
        agent_name: of.agent.name,
        month: month.name,
        time_zone: zone_name,
        currency: Text(of.currency),
        opening: money(balances_minor[0]),
        released: money(after.released_minor - before.released_minor),
        reversed: money(after.reversed_minor - before.reversed_minor),
        withdrawn: money(after.withdrawn_minor - before.withdrawn_minor),
        adjusted: money(after.adjusted_minor.saturating_sub(before.adjusted_minor)),
        closing: money(balances_minor[1]),
        page: PageView { data, has_more, next_cursor, as_of_index: view.index() },
    };
    Ok(Json::new(&body).read(&view))
}

/// Sends the entries between a row for the opening and one for the closing balance.
async fn send_file(
    call: &Call,
    view: ReadView,
    statement: MonthlyStatement,
    (zone, zone_name): (ShopZone, String),
) -> ApiResult<Reply> {
    let format = table_format(&call.query()?)?;
    let name = format!("statement-{}-{}", statement.of.id, statement.month.name);
    let shop_name = settings_in(&view, &call.api.shop)?.name.unwrap_or_default();
    let numbering = view.order_numbering()?;
    download(call, view, &name, format, move |view, output| {
        let row = |time_ms: i64, kind: &str, balance: Money, entry: Option<BalanceEntry>| -> ApiResult<_> {
            let parts = entry.as_ref().map_or(Ok([None; 2]), |entry| fee_and_payout(view, entry))?;
            let [fee, payout] = parts.map(|part| part.map(|part| part.major().to_string()).unwrap_or_default());
            let cell = |read: fn(&BalanceEntry) -> Option<String>| entry.as_ref().and_then(read).unwrap_or_default();
            Ok([
                zone.local_text(time_ms),
                zone_name.clone(),
                kind.to_owned(),
                cell(|entry| Some(entry.amount.major().to_string())),
                cell(|entry| Some(entry.change.major().to_string())),
                balance.major().to_string(),
                balance.currency.to_string(),
                cell(|entry| entry.order_id.map(OrderId::number)),
                cell(source_of),
                cell(|entry| entry.reason.clone()),
                statement.of.agent.name.clone(),
                shop_name.clone(),
                fee,
                payout,
                entry.as_ref().and_then(|entry| entry.order_id).map(|id| numbering.number_of(id)).unwrap_or_default(),
            ])
        };
        let [opening, closing] = statement.balances_minor.map(|minor| Money::new(minor, statement.of.currency));
        let mut file = TableWriter::begin(output, format, "Statement", COLUMNS)?;
        file.row(&row(statement.month.start_ms, "OPENING", opening, None)?)?;
        for entry in statement.entries(view, None) {
            let (entry, _) = entry?;
            file.row(&row(entry.booked_at.ms(), entry.cause.as_str(), entry.balance, Some(entry))?)?;
        }
        file.row(&row(statement.month.end_ms - 1, "CLOSING", closing, None)?)?;
        file.finish()
    })
    .await
}

fn source_of(entry: &BalanceEntry) -> Option<String> {
    let commission = entry.commission_id.map(|id| id.to_string());
    commission.or(entry.withdrawal_id.map(|id| id.to_string())).or(entry.adjustment_id.map(|id| id.to_string()))
}
