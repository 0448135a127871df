//! An agent's balance and its entries.

use agora_actors::ReadView;
use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    documents::{self, DocumentView, path_id},
    endpoint::{Call, Endpoint},
    request::headers::Reading,
    response::{
        money::MoneyView,
        page::PageView,
        problem::{ApiResult, Problem},
        schema::{about, currency, one_of},
        text::Text,
        time::ShopZone,
        typed::Json,
    },
    shared::settings::settings_in,
};
use agora_domain::{
    Currency, Document, Money, OrderId,
    agents::{Agent, AgentBalance, BalanceCause, BalanceEntry, BalanceTotals, Withdrawal},
    document::{DocumentBody, DocumentId},
    id::PrefixedId,
    ledger::LedgerAccount,
    people::Permission,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use crate::access::visible_agent;

/// Maximum number of currencies that a balance names. ISO 4217 has fewer.
const CURRENCIES_MAX: usize = 200;

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        for_agents(Endpoint::get("/api/v2/agents/{agent_id}/balance", Access::Shop, "getAgentBalance", read))
            .about("Returns an agent's money in one currency, from pending commissions to what the agent owes.")
            .reads(&["currency"])
            .describes(parameter),
        for_agents(Endpoint::get(
            "/api/v2/agents/{agent_id}/balance/entries",
            Access::Shop,
            "listBalanceEntries",
            list,
        ))
        .about("Lists the changes of an agent's balances, newest first.")
        .reads(&["currency", "cause", "limit", "cursor"])
        .describes(list_parameter),
        for_agents(Endpoint::get("/api/v2/balance-entries/{balance_entry_id}", Access::Shop, "getBalanceEntry", entry))
            .about("Returns one change of an agent's balance."),
    ]
}

/// Opens an endpoint to those who may read all agents, and to each agent for their own data.
pub(super) fn for_agents(endpoint: Endpoint) -> Endpoint {
    endpoint.needs(Permission::AgentsRead).open_to(OpenTo::Customers)
}

pub(super) fn parameter(name: &str) -> Option<Value> {
    (name == "currency").then(|| about(currency(), "The currency of the balance. Default: that of the shop."))
}

fn list_parameter(name: &str) -> Option<Value> {
    Some(match name {
        "currency" => about(currency(), "Selects by currency."),
        "cause" => about(one_of(&BalanceCause::ALL.map(BalanceCause::as_str)), "Selects by cause."),
        _ => return None,
    })
}

/// The balance that the path and the parameter `currency` select.
pub(super) struct ChosenBalance {
    pub id: DocumentId<Agent>,
    pub agent: Agent,
    pub currency: Currency,
}

impl ChosenBalance {
    pub(super) fn read(call: &Call, view: &ReadView) -> ApiResult<Self> {
        let (id, given) = (path_id::<Agent>(call)?, given_currency(call)?);
        let currency = given.unwrap_or(call.api.shop.rules()?.pricing.set().currency);
        Ok(Self { id, agent: visible_agent(call, view, id)?, currency })
    }
}

fn given_currency(call: &Call) -> ApiResult<Option<Currency>> {
    call.query()?.read_given("currency", "three capital letters such as CNY", |text| text.parse().ok())
}

/// Returns the shop's time zone and its name.
pub(super) fn shop_zone(call: &Call, view: &ReadView) -> ApiResult<(ShopZone, String)> {
    let name = settings_in(view, &call.api.shop)?.time_zone.unwrap_or_else(|| "UTC".to_owned());
    Ok((ShopZone::named(Some(&name)), name))
}

/// Checks access to a document of an agent. The error does not reveal whose it is.
pub(super) fn owner_of<T: DocumentBody>(
    call: &Call,
    view: &ReadView,
    document: DocumentId<T>,
    agent: DocumentId<Agent>,
) -> ApiResult<Agent> {
    let agent = view.content::<Agent>(agent.uid())?.filter(|agent| call.caller.may_use(agent.customer_id));
    agent.ok_or_else(|| Problem::not_found(T::KIND.name, document.to_string()))
}

/// An agent's money in one currency.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "AgentBalance")]
struct AgentBalanceView {
    /// The agent whose money it is.
    agent_id: DocumentId<Agent>,
    currency: Text<Currency>,
    /// Commissions of orders that are paid and not completed.
    pending: MoneyView,
    /// Commissions of completed orders that wait for their release.
    frozen: MoneyView,
    /// Released money that no withdrawal has taken.
    available: MoneyView,
    /// Withdrawals that are requested and not yet paid.
    withdrawing: MoneyView,
    /// Reversed commissions that `available` could not cover. New money settles this first.
    owed: MoneyView,
    /// `available + withdrawing − owed`.
    balance: MoneyView,
    /// The sums of all entries so far.
    totals: BalanceTotals,
    /// The currencies in which the agent has entries.
    #[schemars(with = "Vec<Currency>")]
    currencies: Vec<String>,
    as_of_index: u64,
}

async fn read(call: Call) -> ApiResult<Json<AgentBalanceView>> {
    let view = call.view(Reading::One).await?;
    let ChosenBalance { id, currency, .. } = ChosenBalance::read(&call, &view)?;
    let balance = view.agent_balance(id.uid(), currency)?;
    let money = |minor| MoneyView::from(Money::new(minor, currency));
    let booked = |account| -> ApiResult<_> {
        Ok(money(i64::try_from(view.ledger_credit_minor(account, currency)?).unwrap_or(i64::MAX)))
    };
    let mut currencies = Vec::new();
    for other in view.document_ids::<AgentBalance>(AgentBalance::of_agent(id.uid()), None, false).take(CURRENCIES_MAX) {
        currencies.extend(view.content::<AgentBalance>(other?.uid())?.map(|other| other.currency.to_string()));
    }
    currencies.sort_unstable();
    let body = AgentBalanceView {
        agent_id: id,
        currency: Text(currency),
        pending: booked(LedgerAccount::CommissionPending(id.uid()))?,
        frozen: booked(LedgerAccount::CommissionFrozen(id.uid()))?,
        available: money(balance.available_minor),
        withdrawing: money(balance.withdrawing_minor),
        owed: money(balance.owed_minor),
        balance: money(balance.total_minor()),
        totals: balance.totals,
        currencies,
        as_of_index: view.index(),
    };
    Ok(Json::new(&body).read(&view))
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "BalanceEntry")]
pub(super) struct BalanceEntryView {
    #[serde(flatten)]
    entry: DocumentView<BalanceEntry>,
    #[serde(skip_serializing_if = "Option::is_none")]
    order_no: Option<String>,
    /// For `WITHDRAWN`: the part of the amount that the shop has kept.
    #[serde(skip_serializing_if = "Option::is_none")]
    fee: Option<MoneyView>,
    /// For `WITHDRAWN`: the part of the amount that the payee has received.
    #[serde(skip_serializing_if = "Option::is_none")]
    payout: Option<MoneyView>,
}

/// Returns the fee and the payout of the withdrawal that an entry has paid.
pub(super) fn fee_and_payout(view: &ReadView, entry: &BalanceEntry) -> ApiResult<[Option<Money>; 2]> {
    let Some(id) = entry.withdrawal_id.filter(|_| entry.cause == BalanceCause::Withdrawn) else { return Ok([None; 2]) };
    Ok(view.content::<Withdrawal>(id.uid())?.map_or([None; 2], |paid| [Some(paid.fee), Some(paid.payout)]))
}

impl BalanceEntryView {
    pub(super) fn new(view: &ReadView, entry: BalanceEntry, document: &Document) -> ApiResult<Self> {
        let order_no = entry.order_id.map(OrderId::number);
        let [fee, payout] = fee_and_payout(view, &entry)?.map(|part| part.map(MoneyView::from));
        Ok(Self { entry: DocumentView::with(entry, document, document.index), order_no, fee, payout })
    }
}

async fn list(call: Call, id: DocumentId<Agent>) -> ApiResult<Json<PageView<BalanceEntryView>>> {
    let currency = given_currency(&call)?;
    let cause = call.query()?.read_choice("cause", &BalanceCause::ALL, BalanceCause::as_str)?;
    visible_agent(&call, &call.view(Reading::Many).await?, id)?;
    let key =
        currency.map_or(BalanceEntry::of_agent(id.uid()), |currency| BalanceEntry::of_balance(id.uid(), currency));
    documents::sorted_page_of::<BalanceEntry, _>(&call, key, true, |view, document| {
        let entry: BalanceEntry = document.read()?;
        cause.is_none_or(|cause| cause == entry.cause).then(|| BalanceEntryView::new(view, entry, document)).transpose()
    })
    .await
}

async fn entry(call: Call, id: DocumentId<BalanceEntry>) -> ApiResult<Json<BalanceEntryView>> {
    let view = call.view(Reading::One).await?;
    let document = documents::find(&view, id)?;
    let entry: BalanceEntry = document.read()?;
    owner_of(&call, &view, id, entry.agent_id)?;
    Ok(Json::new(&BalanceEntryView::new(&view, entry, &document)?).read(&view))
}
