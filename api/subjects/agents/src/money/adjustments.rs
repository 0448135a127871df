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
        money::Amount,
        page,
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{body, filled_text, id, object, of, one_of, or_null, string},
    },
    shared::approvals::{approval_rules, own_approval},
};
use agora_domain::{
    Command,
    agents::{Agent, BalanceAdjustment},
    command::TEXT_CHARS_MAX,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
    id::PrefixedId,
    payments::{CreditReview, CreditStatus},
    people::Permission,
};
use http::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::steps::{filled, read_reason};

const PATH: &str = "/api/v2/balance-adjustments";

pub(super) fn endpoints() -> Vec<Endpoint> {
    let step = |path, operation, read: fn(&[u8], String) -> ApiResult<CreditReview>| {
        let endpoint = Endpoint::write(Method::POST, path, operation, move |call| review(call, read));
        endpoint.needs(Permission::WithdrawalsApprove).gives("BalanceAdjustment")
    };
    vec![
        Endpoint::write(Method::POST, "/api/v2/agents/{agent_id}/adjust", "adjustAgentBalance", adjust)
            .needs(Permission::AgentsWrite)
            .about("Adds an amount to an agent's balance, or deducts it if it is negative.")
            .takes("NewBalanceAdjustment")
            .gives("BalanceAdjustment")
            .may_accept("BalanceAdjustment"),
        Endpoint::get(PATH, Access::Shop, "listBalanceAdjustments", list)
            .needs(Permission::AgentsRead)
            .about("Lists the corrections of agents' balances, newest first.")
            .reads(&["status_in", "limit", "cursor"])
            .describes(parameter)
            .gives("BalanceAdjustmentPage"),
        documents::read::<BalanceAdjustment>(
            "/api/v2/balance-adjustments/{balance_adjustment_id}",
            "getBalanceAdjustment",
        )
        .needs(Permission::AgentsRead)
        .about("Returns a correction of an agent's balance.")
        .gives("BalanceAdjustment"),
        step("/api/v2/balance-adjustments/{balance_adjustment_id}/approve", "approveBalanceAdjustment", approval)
            .about("Approves a credit that another person has requested, and adds it to the agent's balance.")
            .may_take("Nothing"),
        step("/api/v2/balance-adjustments/{balance_adjustment_id}/reject", "rejectBalanceAdjustment", rejection)
            .about("Rejects a credit to an agent that waits for approval.")
            .may_take("PayoutReason"),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "status_in").then(|| parameters::statuses(&CreditStatus::ALL.map(CreditStatus::as_str)))
}

pub(super) fn schemas() -> Value {
    json!({
        "NewBalanceAdjustment": body([("amount", of("Money")), ("reason", filled_text(TEXT_CHARS_MAX))]),
        "BalanceAdjustment": documents::schema::<BalanceAdjustment>(object([
            ("agent_id", id("agt_")),
            ("agent_name?", string()),
            ("amount", of("Money")),
            ("reason", string()),
            ("status", one_of(&CreditStatus::ALL.map(CreditStatus::as_str))),
            ("requested_by", string()),
            ("reviewed_by", or_null(string())),
            ("rejection", or_null(string())),
        ])),
        "BalanceAdjustmentPage": page::schema("BalanceAdjustment"),
    })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewBalanceAdjustment<'a> {
    #[serde(borrow)]
    amount: Amount<'a>,
    reason: String,
}

async fn adjust(mut call: Call) -> ApiResult<Reply> {
    let agent_id = path_id::<Agent>(&call)?;
    let body = call.body().await?;
    let (amount, reason) = {
        let (given, mut check) = (parse::<NewBalanceAdjustment>(&body)?, Check::default());
        let amount = check.money(format_args!("/amount"), &given.amount, true);
        let reason = filled(&mut check, "/reason", given.reason);
        check.done(amount.zip(reason))?
    };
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

#[derive(Serialize)]
struct ListedAdjustment {
    #[serde(flatten)]
    adjustment: DocumentView<BalanceAdjustment>,
    agent_name: String,
}

async fn list(call: Call) -> ApiResult<Reply> {
    let statuses = call.query()?.read_choices("status_in", &CreditStatus::ALL, CreditStatus::as_str)?;
    let keys = if statuses.is_empty() { vec![ListKey::ALL] } else { statuses.iter().map(|one| one.list()).collect() };
    documents::merged_page::<BalanceAdjustment, _>(&call, &keys, true, |view, document| {
        let adjustment: BalanceAdjustment = document.read()?;
        let agent_name = view.content::<Agent>(adjustment.agent_id.uid())?.map(|agent| agent.name).unwrap_or_default();
        Ok(Some(ListedAdjustment { adjustment: DocumentView::with(adjustment, document, document.index), agent_name }))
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
