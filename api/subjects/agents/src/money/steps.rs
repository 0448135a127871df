//! The steps of a withdrawal: its review, and the result of its payout.

use agora_actors::Consistency;
use agora_api_base::{
    access::{identity, permissions::OpenTo},
    documents,
    endpoint::{Call, Endpoint, NoBody, OptionalValid, Valid},
    request::{
        checked_body::{ValidFields, apply},
        inputs::FreeText,
    },
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
    shared::approvals::approval_rules,
};
use agora_domain::{
    agents::{Withdrawal, WithdrawalStep},
    document::DocumentId,
    id::PrefixedId,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    balances::owner_of,
    withdrawals::{WithdrawalView, show_written},
};
use crate::inputs::NonBlankText;

pub(super) fn endpoints() -> Vec<Endpoint> {
    let step = |path, operation, step: WithdrawalStep| {
        let handler = move |call: Call, id: DocumentId<Withdrawal>, _: NoBody| take_step(call, id, step.clone());
        Endpoint::write(Method::POST, path, operation, handler).needs(Permission::WithdrawalsApprove)
    };
    vec![
        step("/api/v2/withdrawals/{withdrawal_id}/cancel", "cancelWithdrawal", WithdrawalStep::Cancel)
            .needs(Permission::AgentsWrite)
            .open_to(OpenTo::Customers)
            .about("Cancels a withdrawal that is not approved yet, and returns its amount to the balance."),
        step(
            "/api/v2/withdrawals/{withdrawal_id}/confirm-account",
            "confirmWithdrawalAccount",
            WithdrawalStep::ConfirmAccount,
        )
        .open_to(OpenTo::Customers)
        .about("Confirms that an account which somebody else has entered is the agent's. For the agent and owners."),
        step("/api/v2/withdrawals/{withdrawal_id}/approve", "approveWithdrawal", WithdrawalStep::Approve)
            .about("Approves a withdrawal that another person has requested. The last approval starts the payout."),
        Endpoint::write(Method::POST, "/api/v2/withdrawals/{withdrawal_id}/reject", "rejectWithdrawal", reject)
            .needs(Permission::WithdrawalsApprove)
            .about("Rejects a withdrawal whose money has not been sent, and returns its amount to the balance."),
        Endpoint::write(Method::POST, "/api/v2/withdrawals/{withdrawal_id}/mark-paid", "markWithdrawalPaid", mark_paid)
            .needs(Permission::WithdrawalsApprove)
            .about("Records that the payee has received the `payout` of an approved withdrawal."),
        Endpoint::write(
            Method::POST,
            "/api/v2/withdrawals/{withdrawal_id}/mark-failed",
            "markWithdrawalFailed",
            mark_failed,
        )
        .needs(Permission::WithdrawalsApprove)
        .about("Records that no money was paid for an approved withdrawal, and returns its amount to the balance."),
        step("/api/v2/withdrawals/{withdrawal_id}/retry", "retryWithdrawal", WithdrawalStep::Retry).about(
            "Takes the amount of a failed withdrawal again and pays it, or repeats the call to the provider now.",
        ),
    ]
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct PayoutReason {
    /// Why it is rejected, or has failed.
    pub(super) reason: Option<FreeText>,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct PayoutReceipt {
    reference: NonBlankText,
}

async fn reject(
    call: Call,
    id: DocumentId<Withdrawal>,
    Valid(given): OptionalValid<PayoutReason>,
) -> ApiResult<Json<WithdrawalView>> {
    take_step(call, id, WithdrawalStep::Reject { reason: given.reason.unwrap_or_default() }).await
}

async fn mark_failed(
    call: Call,
    id: DocumentId<Withdrawal>,
    Valid(given): OptionalValid<PayoutReason>,
) -> ApiResult<Json<WithdrawalView>> {
    take_step(call, id, WithdrawalStep::MarkFailed { reason: given.reason.unwrap_or_default() }).await
}

async fn mark_paid(
    call: Call,
    id: DocumentId<Withdrawal>,
    Valid(given): Valid<PayoutReceipt>,
) -> ApiResult<Json<WithdrawalView>> {
    take_step(call, id, WithdrawalStep::MarkPaid { reference: given.reference }).await
}

async fn take_step(call: Call, id: DocumentId<Withdrawal>, step: WithdrawalStep) -> ApiResult<Json<WithdrawalView>> {
    if call.caller.is_buyer() || step == WithdrawalStep::Approve {
        let view = identity::read(&call.api, Consistency::Linearizable, None).await?;
        let withdrawal: Withdrawal = documents::find(&view, id)?.read()?;
        owner_of(&call, &view, id, withdrawal.agent_id)?;
        // The leader refuses this too, but a stored refusal cannot have the status 403.
        if step == WithdrawalStep::Approve && !call.is_retry(&view)? {
            let (by, rules) = (call.requester().actor.to_string(), approval_rules(&call, &view)?);
            if let Some(detail) = withdrawal.reviewer_fault(&by, rules.may_approve_own(), rules.works_alone) {
                return Err(Problem::new(Code::FourEyesRequired, detail));
            }
        }
    }
    show_written(&call.write(Withdrawal::request(id.uid(), &step)).await?)
}
