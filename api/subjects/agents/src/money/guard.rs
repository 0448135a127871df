//! `/withdrawals/guard`: whether payouts are stopped after a restore, and how an owner resumes them.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, Valid, written_document},
    paused::PausedWork,
    request::{
        checked_body::{ValidFields, apply},
        headers::Reading,
    },
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
};
use agora_domain::{
    agents::PayoutGuard,
    document::{DocumentBody, DocumentRequest},
    people::{Actor, Permission},
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::inputs::NonBlankText;

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/withdrawals/guard", Access::Shop, "getPayoutGuard", read)
            .needs(Permission::AgentsRead)
            .about("Returns whether payouts are stopped, because the shop was restored from a backup."),
        Endpoint::write(Method::POST, "/api/v2/withdrawals/guard/resume", "resumePayouts", resume)
            .needs(Permission::WithdrawalsApprove)
            .about("Confirms that the payouts since the backup were compared, and resumes payouts. Only for owners."),
    ]
}

pub(crate) fn paused(view: &ReadView, lineage: u128) -> ApiResult<Vec<PausedWork>> {
    let advice =
        "an owner must compare the payouts since the backup with the bank, and confirm it at /console/#/withdrawals";
    let is_held = view.are_payouts_held(lineage)?;
    Ok(Vec::from_iter(is_held.then(|| PausedWork::to_review::<PayoutGuard>("Payouts to agents", advice))))
}

fn lineage(call: &Call) -> ApiResult<u128> {
    call.api.lineage().ok_or_else(|| Problem::new(Code::Syncing, "this node has not joined its cluster"))
}

pub(super) fn is_held(call: &Call, view: &ReadView) -> ApiResult<bool> {
    Ok(view.are_payouts_held(lineage(call)?)?)
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "PayoutGuard")]
struct PayoutGuardView<'a> {
    #[serde(flatten)]
    guard: &'a PayoutGuard,
    /// Whether no withdrawal is approved or sent until an owner resumes payouts.
    is_held: bool,
    /// The log index of this read or write.
    log_index: u64,
}

fn show(guard: &PayoutGuard, lineage: u128, log_index: u64) -> Json<PayoutGuardView<'static>> {
    Json::new(&PayoutGuardView { guard, is_held: guard.holds(lineage), log_index })
}

async fn read(call: Call) -> ApiResult<Json<PayoutGuardView<'static>>> {
    let view = call.view(Reading::One).await?;
    let guard: PayoutGuard = view.content(PayoutGuard::KIND.only_id())?.unwrap_or_default();
    Ok(show(&guard, lineage(&call)?, view.index()).read(&view))
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct PayoutResumption {
    note: NonBlankText,
}

async fn resume(call: Call, Valid(given): Valid<PayoutResumption>) -> ApiResult<Json<PayoutGuardView<'static>>> {
    let requester = call.requester();
    let lineage = lineage(&call)?;
    // The shop's key counts as an owner, because it can appoint owners.
    if !requester.is_owner() && requester.actor != Actor::Shop {
        return Err(Problem::new(Code::Forbidden, "only an owner can resume payouts after a restore"));
    }
    let resumed_by = Some(requester.actor.to_string());
    let guard = PayoutGuard { resumed_by, note: Some(given.note), ..PayoutGuard::allowing(lineage) };
    let written = call.write(DocumentRequest::patch::<PayoutGuard>(PayoutGuard::KIND.only_id(), &guard)).await?;
    let guard: PayoutGuard = written_document(&written)?.read()?;
    Ok(show(&guard, lineage, written.index).written(&written))
}
