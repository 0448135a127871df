//! Corrections of agents' balances, and their approval.

use agora_actors::Consistency;
use agora_api_base::{
    access::{auth::Access, identity},
    documents::{self, DocumentView, json_text, path_id, show_written},
    endpoint::{Call, Endpoint, written_document},
    request::{
        body::{Nothing, parse, parse_or_empty},
        check::Check,
        parameters,
    },
    response::{
        money::GivenMoney,
        page::PageView,
        problem::{ApiResult, Success},
        reply::Reply,
    },
    shared::approvals::{approval_rules, own_approval},
};
use agora_domain::{
    Command,
    agents::{Agent, BalanceAdjustment},
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
    id::PrefixedId,
    money::AMOUNT_MINOR_MAX,
    payments::{CreditReview, CreditStatus},
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::steps::{PayoutReason, read_reason};
use crate::inputs::NonBlankText;

const PATH: &str = "/api/v2/balance-adjustments";

pub(super) fn endpoints() -> Vec<Endpoint> {
    let step = |path, operation, read: fn(&[u8], String) -> ApiResult<CreditReview>| {
        let endpoint = Endpoint::write(Method::POST, path, operation, move |call| review(call, read));
        endpoint.needs(Permission::WithdrawalsApprove).returns::<BalanceAdjustmentView>()
    };
    vec![
        Endpoint::write(Method::POST, "/api/v2/agents/{agent_id}/adjust", "adjustAgentBalance", adjust)
            .needs(Permission::AgentsWrite)
            .about("Adds an amount to an agent's balance, or deducts it if it is negative.")
            .body::<NewBalanceAdjustment>()
            .returns::<BalanceAdjustmentView>()
            .or_pending::<BalanceAdjustmentView>(),
        Endpoint::get(PATH, Access::Shop, "listBalanceAdjustments", list)
            .needs(Permission::AgentsRead)
            .about("Lists the corrections of agents' balances, newest first.")
            .reads(&["status_in", "limit", "cursor"])
            .describes(parameter)
            .returns::<PageView<BalanceAdjustmentView>>(),
        documents::read::<BalanceAdjustment>(
            "/api/v2/balance-adjustments/{balance_adjustment_id}",
            "getBalanceAdjustment",
        )
        .needs(Permission::AgentsRead)
        .about("Returns a correction of an agent's balance.")
        .returns::<BalanceAdjustmentView>(),
        step("/api/v2/balance-adjustments/{balance_adjustment_id}/approve", "approveBalanceAdjustment", approval)
            .about("Approves a credit that another person has requested, and adds it to the agent's balance.")
            .optional_body::<Nothing>(),
        step("/api/v2/balance-adjustments/{balance_adjustment_id}/reject", "rejectBalanceAdjustment", rejection)
            .about("Rejects a credit to an agent that waits for approval.")
            .optional_body::<PayoutReason>(),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "status_in").then(|| parameters::statuses(&CreditStatus::ALL.map(CreditStatus::as_str)))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewBalanceAdjustment {
    amount: GivenMoney<{ -AMOUNT_MINOR_MAX }>,
    reason: NonBlankText,
}

async fn adjust(mut call: Call) -> ApiResult<Reply> {
    let agent_id = path_id::<Agent>(&call)?;
    let given: NewBalanceAdjustment = parse(&call.body().await?)?;
    let mut check = Check::default();
    let amount = check.read("/amount", given.amount);
    let reason = check.value("/reason", given.reason);
    let amount = check.done(amount)?;

    let adjustment = BalanceAdjustment {
        agent_id,
        amount,
        reason,
        status: CreditStatus::Requested,
        requested_by: call.requester().actor.to_string(),
        reviewed_by: None,
        rejection: None,
    };
    let operation = DocumentOperation::Create(json_text(&adjustment));
    let request = DocumentRequest { kind: BalanceAdjustment::KIND.number, id: None, if_version: None, operation };
    let written = call.write(Command::Document(request)).await?;
    let document = written_document(&written)?;
    if document.read::<BalanceAdjustment>()?.status == CreditStatus::Approved {
        return show_written::<BalanceAdjustment>(&written, document, Success::Ok);
    }
    let location = format!("{PATH}/{}", DocumentId::<BalanceAdjustment>::from(document.id));
    Ok(show_written::<BalanceAdjustment>(&written, document, Success::Accepted)?.at(location))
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

async fn list(call: Call) -> ApiResult<Reply> {
    let statuses = call.query()?.read_choices("status_in", &CreditStatus::ALL, CreditStatus::as_str)?;
    let keys = if statuses.is_empty() { vec![ListKey::ALL] } else { statuses.iter().map(|one| one.list()).collect() };
    documents::merged_page::<BalanceAdjustment, _>(&call, &keys, true, |view, document| {
        let adjustment: BalanceAdjustment = document.read()?;
        let agent_name = view.content::<Agent>(adjustment.agent_id.uid())?.map(|agent| agent.name).unwrap_or_default();
        let adjustment = DocumentView::with(adjustment, document, document.index);
        Ok(Some(BalanceAdjustmentView { adjustment, agent_name: Some(agent_name) }))
    })
    .await
}

fn approval(body: &[u8], by: String) -> ApiResult<CreditReview> {
    parse_or_empty::<Nothing>(body).map(|_| CreditReview::Approve { by })
}

fn rejection(body: &[u8], by: String) -> ApiResult<CreditReview> {
    read_reason(body).map(|reason| CreditReview::Reject { by, reason })
}

async fn review(mut call: Call, read: fn(&[u8], String) -> ApiResult<CreditReview>) -> ApiResult<Reply> {
    let id = path_id::<BalanceAdjustment>(&call)?;
    let review = read(&call.body().await?, call.requester().actor.to_string())?;
    if let CreditReview::Approve { by } = &review {
        let view = identity::read(&call.api, Consistency::Linearizable, None).await?;
        let is_own =
            |waiting: BalanceAdjustment| waiting.status == CreditStatus::Requested && waiting.requested_by == *by;
        if view.content::<BalanceAdjustment>(id.uid())?.is_some_and(is_own)
            && !approval_rules(&call, &view)?.may_approve_own()
        {
            return Err(own_approval("credit"));
        }
    }
    let written = documents::change(&call, id, None, DocumentOperation::Perform(json_text(&review))).await?;
    show_written::<BalanceAdjustment>(&written, written_document(&written)?, Success::Ok)
}
