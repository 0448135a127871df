//! Reads withdrawals. Only these responses can contain a whole account, and only for those who pay
//! or confirm it.

use std::collections::BTreeMap;

use agora_actors::{ReadView, Written};
use agora_api_base::{
    access::auth::{Access, Principal},
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint, written_document},
    request::{headers::Reading, parameters},
    response::{
        money::MoneyView,
        page::PageView,
        problem::{ApiResult, Code, Problem},
        schema::{about, id, one_of},
        typed::{Json, TypedReply},
    },
    vault::KeyVault,
};
use agora_domain::{
    Document,
    agents::{Agent, AgentStatus, PayeeAccount, Withdrawal, WithdrawalChannel, WithdrawalStatus},
    calls::{CallAttempts, DEAD_LETTERS},
    document::{DocumentId, ListKey},
    id::PrefixedId,
    people::Permission,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::{
    balances::{for_agents, owner_of},
    guard::is_held,
    origins::OriginsView,
};
use crate::access::{own_agent, visible_agent};

pub(super) const PATH: &str = "/api/v2/withdrawals";
/// The names of the orders of the list, each with whether the newest withdrawal is first.
const SORTINGS: [(&str, bool); 2] = [("-created_at", true), ("created_at", false)];

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        for_agents(Endpoint::get(PATH, Access::Shop, "listWithdrawals", list))
            .about("Lists withdrawals, newest first. Agents see their own.")
            .reads(&["status", "status_in", "agent_id", "channel", "stuck", "sort", "limit", "cursor"])
            .describes(parameter)
            .may_fail_with(&[Code::NotFound]),
        for_agents(Endpoint::get("/api/v2/withdrawals/{withdrawal_id}", Access::Shop, "getWithdrawal", read))
            .about("Returns a withdrawal."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    let statuses = WithdrawalStatus::ALL.map(WithdrawalStatus::as_str);
    Some(match name {
        "status" => about(one_of(&statuses), "Selects by one status."),
        "status_in" => parameters::statuses(&statuses),
        "agent_id" => about(id("agt_"), "Selects by agent."),
        "channel" => about(one_of(&WithdrawalChannel::ALL.map(WithdrawalChannel::as_str)), "Selects by channel."),
        "stuck" => parameters::switch("Selects payouts whose calls to the provider are no longer repeated."),
        "sort" => parameters::sorting(&SORTINGS.map(|(name, _)| name)),
        _ => return None,
    })
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Withdrawal")]
pub(super) struct WithdrawalView {
    #[serde(flatten)]
    withdrawal: DocumentView<Withdrawal>,
    #[serde(flatten)]
    payee: Option<PayeeView>,
    #[serde(flatten)]
    origins: OriginsView,
}

#[derive(Serialize, JsonSchema)]
struct PayeeView {
    /// The agent's present name. Responses to writes omit it.
    agent_name: String,
    /// The agent's present status. Responses to writes omit it.
    agent_status: AgentStatus,
    /// While this is above 0, the withdrawal cannot be approved. Responses to writes omit it.
    agent_owed: MoneyView,
    /// True in reads with `withdrawals:approve`, if staff pay by hand and neither a restore nor a debt since
    /// the approval stops the payout. Also for an agent who must confirm it.
    is_account_whole: bool,
    /// The parameters with which the payee confirms the transfer in WeChat. Only the agent receives them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    action: BTreeMap<String, String>,
}

pub(super) fn show_written<const STATUS: u16>(written: &Written) -> ApiResult<TypedReply<WithdrawalView, STATUS>> {
    let document = written_document(written)?;
    let withdrawal = DocumentView::new(document, written.index)?;
    let body = WithdrawalView { withdrawal, payee: None, origins: OriginsView::default() };
    Ok(TypedReply::new(&body).version(document.version).written(written))
}

fn show(call: &Call, view: &ReadView, mut withdrawal: Withdrawal, document: &Document) -> ApiResult<WithdrawalView> {
    let agent = owner_of::<Withdrawal>(call, view, document.id.into(), withdrawal.agent_id)?;
    let balance = view.agent_balance(withdrawal.agent_id.uid(), withdrawal.amount.currency)?;
    // The missing number stops payouts by hand: after a restore, and if the agent has come to owe money.
    let has_late_debt = withdrawal.status == WithdrawalStatus::Approved && balance.owed_minor > 0;
    let pays = call.may(Permission::WithdrawalsApprove)
        && withdrawal.channel.is_manual()
        && !has_late_debt
        && !is_held(call, view)?;
    let confirms = call.caller.is_buyer() && withdrawal.awaits_agent();
    let encrypted = withdrawal.encrypted_account.as_deref().filter(|_| pays || confirms);
    let fields = encrypted.and_then(|text| KeyVault::new(&call.api.config.keyring).decrypt(text));
    let whole = fields.and_then(|fields| PayeeAccount::from_fields(fields.0));
    let is_account_whole = whole.is_some();
    withdrawal.account = whole.or(withdrawal.account);
    let mut action = BTreeMap::new();
    if call.caller.is_buyer() {
        withdrawal.reason = withdrawal.reason_for_agent().map(str::to_owned);
        (action, withdrawal.calls) = (std::mem::take(&mut withdrawal.action), CallAttempts::default());
    }
    Ok(WithdrawalView {
        withdrawal: DocumentView::with(withdrawal, document, document.index),
        payee: Some(PayeeView {
            agent_name: agent.name,
            agent_status: agent.status,
            agent_owed: balance.money(balance.owed_minor).into(),
            is_account_whole,
            action,
        }),
        origins: OriginsView::default(),
    })
}

async fn read(call: Call, id: DocumentId<Withdrawal>) -> ApiResult<Json<WithdrawalView>> {
    let view = call.view(Reading::One).await?;
    let document = documents::find(&view, id)?;
    let withdrawal: Withdrawal = document.read()?;
    let mut body = show(&call, &view, withdrawal.clone(), &document)?;
    let index = view.index();
    let staleness = view.staleness();

    let caller = call.caller;
    let can_be_stopped = matches!(withdrawal.status, WithdrawalStatus::Requested | WithdrawalStatus::Approved);
    if can_be_stopped && !caller.is_buyer() && caller.account.is_none() {
        let search = move || OriginsView::of(&view, caller, &withdrawal);
        body.origins = call.api.shop.run_blocking(search).await.map_err(Problem::storage)??;
    }
    Ok(Json::new(&body).read_at(index, staleness))
}

async fn list(call: Call) -> ApiResult<Json<PageView<WithdrawalView>>> {
    let query = call.query()?;
    let name = query.name_among("status_in", "status")?;
    let statuses = query.read_choices(name, &WithdrawalStatus::ALL, WithdrawalStatus::as_str)?;
    let channel = query.read_choice("channel", &WithdrawalChannel::ALL, WithdrawalChannel::as_str)?;
    let (is_stuck, newest_first) = (query.read_switch("stuck", "stuck payouts")?, query.read_sorting(SORTINGS)?);
    let mut agent =
        query.read_given("agent_id", "the id of an agent", |id| DocumentId::<Agent>::parse_prefixed(id).ok())?;
    if let Principal::Customer(_) = call.principal() {
        let view = call.view(Reading::Many).await?;
        agent = Some(match agent {
            Some(id) => visible_agent(&call, &view, id).map(|_| id)?,
            None => own_agent(&call, &view)?.0,
        });
    }
    let keys = match agent {
        Some(agent) => vec![Withdrawal::of_agent(agent.uid())],
        None if is_stuck => vec![DEAD_LETTERS],
        None if statuses.is_empty() => vec![ListKey::ALL],
        None => statuses.iter().map(|status| status.list()).collect(),
    };
    documents::merged_page_of::<Withdrawal, _>(&call, &keys, newest_first, |view, document| {
        let withdrawal: Withdrawal = document.read()?;
        let is_selected = (statuses.is_empty() || statuses.contains(&withdrawal.status))
            && channel.is_none_or(|channel| channel == withdrawal.channel)
            && (!is_stuck || withdrawal.calls.is_dead());
        is_selected.then(|| show(&call, view, withdrawal, document)).transpose()
    })
    .await
}
