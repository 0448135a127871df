//! Corrections of agents' balances, and their approval.

use agora_actors::{Consistency, Written};
use agora_api_base::{
    access::{auth::Access, identity},
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint, NoBody, OptionalValid, Valid, written_document},
    request::{
        checked_body::{ValidFields, apply},
        headers::{self, Reading},
        parameters,
    },
    response::{
        money::GivenMoney,
        page::PageView,
        problem::ApiResult,
        typed::{Json, OrPending, TypedReply},
    },
    shared::approvals::{approval_rules, own_approval},
};
use agora_domain::{
    Document,
    agents::{Agent, BalanceAdjustment},
    document::{DocumentId, DocumentRequest, ListKey},
    id::PrefixedId,
    money::AMOUNT_MINOR_MAX,
    payments::{CreditReview, CreditStatus},
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::steps::PayoutReason;
use crate::inputs::NonBlankText;

const PATH: &str = "/api/v2/balance-adjustments";

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, "/api/v2/agents/{agent_id}/adjust", "adjustAgentBalance", adjust)
            .needs(Permission::AgentsWrite)
            .about("Adds an amount to an agent's balance, or deducts it if it is negative."),
        Endpoint::get(PATH, Access::Shop, "listBalanceAdjustments", list)
            .needs(Permission::AgentsRead)
            .about("Lists the corrections of agents' balances, newest first.")
            .reads(&["status_in", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get(
            "/api/v2/balance-adjustments/{balance_adjustment_id}",
            Access::Shop,
            "getBalanceAdjustment",
            read,
        )
        .needs(Permission::AgentsRead)
        .about("Returns a correction of an agent's balance."),
        Endpoint::write(
            Method::POST,
            "/api/v2/balance-adjustments/{balance_adjustment_id}/approve",
            "approveBalanceAdjustment",
            approve,
        )
        .needs(Permission::WithdrawalsApprove)
        .about("Approves a credit that another person has requested, and adds it to the agent's balance."),
        Endpoint::write(
            Method::POST,
            "/api/v2/balance-adjustments/{balance_adjustment_id}/reject",
            "rejectBalanceAdjustment",
            reject,
        )
        .needs(Permission::WithdrawalsApprove)
        .about("Rejects a credit to an agent that waits for approval."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "status_in").then(|| parameters::statuses(&CreditStatus::ALL.map(CreditStatus::as_str)))
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewBalanceAdjustment {
    amount: GivenMoney<{ -AMOUNT_MINOR_MAX }>,
    reason: NonBlankText,
}

async fn adjust(
    call: Call,
    agent_id: DocumentId<Agent>,
    Valid(given): Valid<NewBalanceAdjustment>,
) -> ApiResult<OrPending<Json<BalanceAdjustmentView>, BalanceAdjustmentView>> {
    let adjustment = BalanceAdjustment {
        agent_id,
        amount: given.amount,
        reason: given.reason,
        status: CreditStatus::Requested,
        requested_by: call.requester().actor.to_string(),
        reviewed_by: None,
        rejection: None,
    };
    let written = call.write(DocumentRequest::create(&adjustment)).await?;
    if written_document(&written)?.read::<BalanceAdjustment>()?.status == CreditStatus::Approved {
        return show_written(&written).map(OrPending::Done);
    }
    Ok(OrPending::Pending(show_written(&written)?.at(documents::location::<BalanceAdjustment>(&written, PATH)?)))
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "BalanceAdjustment")]
struct BalanceAdjustmentView {
    #[serde(flatten)]
    adjustment: DocumentView<BalanceAdjustment>,
    /// The agent's present name. Only in the list.
    #[serde(skip_serializing_if = "Option::is_none")]
    agent_name: Option<String>,
}

fn show<const STATUS: u16>(
    document: &Document,
    log_index: u64,
) -> ApiResult<TypedReply<BalanceAdjustmentView, STATUS>> {
    let body = BalanceAdjustmentView { adjustment: DocumentView::new(document, log_index)?, agent_name: None };
    Ok(TypedReply::new(&body).version(document.version))
}

fn show_written<const STATUS: u16>(written: &Written) -> ApiResult<TypedReply<BalanceAdjustmentView, STATUS>> {
    Ok(show(written_document(written)?, written.index)?.written(written))
}

async fn read(call: Call, id: DocumentId<BalanceAdjustment>) -> ApiResult<Json<BalanceAdjustmentView>> {
    let view = call.view(Reading::One).await?;
    let document = documents::find(&view, id)?;
    if headers::has_already(&call.headers, document.version) {
        return Ok(Json::not_modified(document.version).read(&view));
    }
    Ok(show(&document, document.index)?.read(&view))
}

async fn list(call: Call) -> ApiResult<Json<PageView<BalanceAdjustmentView>>> {
    let statuses = call.query()?.read_choices("status_in", &CreditStatus::ALL, CreditStatus::as_str)?;
    let keys = if statuses.is_empty() { vec![ListKey::ALL] } else { statuses.iter().map(|one| one.list()).collect() };
    documents::merged_page_of::<BalanceAdjustment, _>(&call, &keys, true, |view, document| {
        let adjustment: BalanceAdjustment = document.read()?;
        let agent_name = view.content::<Agent>(adjustment.agent_id.uid())?.map(|agent| agent.name).unwrap_or_default();
        let adjustment = DocumentView::with(adjustment, document, document.index);
        Ok(Some(BalanceAdjustmentView { adjustment, agent_name: Some(agent_name) }))
    })
    .await
}

async fn approve(call: Call, id: DocumentId<BalanceAdjustment>, _: NoBody) -> ApiResult<Json<BalanceAdjustmentView>> {
    let by = call.requester().actor.to_string();
    let view = identity::read(&call.api, Consistency::Linearizable, None).await?;
    let is_own = |waiting: BalanceAdjustment| waiting.status == CreditStatus::Requested && waiting.requested_by == by;
    if view.content::<BalanceAdjustment>(id.uid())?.is_some_and(is_own)
        && !approval_rules(&call, &view)?.may_approve_own()
    {
        return Err(own_approval("credit"));
    }
    drop(view);

    let review = CreditReview::Approve { by };
    show_written(&call.write(DocumentRequest::perform::<BalanceAdjustment>(id.uid(), &review)).await?)
}

async fn reject(
    call: Call,
    id: DocumentId<BalanceAdjustment>,
    Valid(given): OptionalValid<PayoutReason>,
) -> ApiResult<Json<BalanceAdjustmentView>> {
    let reason = given.reason.unwrap_or_default();
    let review = CreditReview::Reject { by: call.requester().actor.to_string(), reason };
    show_written(&call.write(DocumentRequest::perform::<BalanceAdjustment>(id.uid(), &review)).await?)
}
