//! The steps of a withdrawal: its review, and the result of its payout.

use agora_actors::Consistency;
use agora_api_base::{
    access::{identity, permissions::OpenTo},
    documents::{self, path_id},
    endpoint::{Call, Endpoint},
    request::{
        body::{Nothing, parse, parse_or_empty},
        check::Check,
        inputs::FreeText,
    },
    response::{
        problem::{ApiResult, Code, Problem, Success},
        reply::Reply,
    },
    shared::approvals::approval_rules,
};
use agora_domain::{
    Command,
    agents::{Withdrawal, WithdrawalStep},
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

type ReadStep = fn(&[u8]) -> ApiResult<WithdrawalStep>;

pub(super) fn endpoints() -> Vec<Endpoint> {
    let step = |path, operation, read: ReadStep| {
        let endpoint = Endpoint::write(Method::POST, path, operation, move |call| take_step(call, read));
        endpoint.needs(Permission::WithdrawalsApprove).optional_body::<Nothing>().returns::<WithdrawalView>()
    };
    vec![
        step("/api/v2/withdrawals/{withdrawal_id}/cancel", "cancelWithdrawal", |body| {
            parse_or_empty::<Nothing>(body).map(|_| WithdrawalStep::Cancel)
        })
        .needs(Permission::AgentsWrite)
        .open_to(OpenTo::Customers)
        .about("Cancels a withdrawal that is not approved yet, and returns its amount to the balance."),
        step("/api/v2/withdrawals/{withdrawal_id}/confirm-account", "confirmWithdrawalAccount", |body| {
            parse_or_empty::<Nothing>(body).map(|_| WithdrawalStep::ConfirmAccount)
        })
        .open_to(OpenTo::Customers)
        .about("Confirms that an account which somebody else has entered is the agent's. For the agent and owners."),
        step("/api/v2/withdrawals/{withdrawal_id}/approve", "approveWithdrawal", |body| {
            parse_or_empty::<Nothing>(body).map(|_| WithdrawalStep::Approve)
        })
        .about("Approves a withdrawal that another person has requested. The last approval starts the payout."),
        step("/api/v2/withdrawals/{withdrawal_id}/reject", "rejectWithdrawal", |body| {
            read_reason(body).map(|reason| WithdrawalStep::Reject { reason })
        })
        .about("Rejects a withdrawal whose money has not been sent, and returns its amount to the balance.")
        .optional_body::<PayoutReason>(),
        Endpoint::write(Method::POST, "/api/v2/withdrawals/{withdrawal_id}/mark-paid", "markWithdrawalPaid", |call| {
            take_step(call, read_receipt)
        })
        .needs(Permission::WithdrawalsApprove)
        .about("Records that the payee has received the `payout` of an approved withdrawal.")
        .body::<PayoutReceipt>()
        .returns::<WithdrawalView>(),
        step("/api/v2/withdrawals/{withdrawal_id}/mark-failed", "markWithdrawalFailed", |body| {
            read_reason(body).map(|reason| WithdrawalStep::MarkFailed { reason })
        })
        .about("Records that no money was paid for an approved withdrawal, and returns its amount to the balance.")
        .optional_body::<PayoutReason>(),
        step("/api/v2/withdrawals/{withdrawal_id}/retry", "retryWithdrawal", |body| {
            parse_or_empty::<Nothing>(body).map(|_| WithdrawalStep::Retry)
        })
        .about("Takes the amount of a failed withdrawal again and pays it, or repeats the call to the provider now."),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct PayoutReason {
    /// Why it is rejected, or has failed.
    reason: Option<FreeText>,
}

pub(super) fn read_reason(body: &[u8]) -> ApiResult<String> {
    let mut check = Check::default();
    let reason = check.read("/reason", parse_or_empty::<PayoutReason>(body)?.reason.unwrap_or_default());
    Ok(check.done(reason)?)
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct PayoutReceipt {
    reference: NonBlankText,
}

fn read_receipt(body: &[u8]) -> ApiResult<WithdrawalStep> {
    let mut check = Check::default();
    let reference = check.read("/reference", parse::<PayoutReceipt>(body)?.reference);
    Ok(check.done(reference.map(|reference| WithdrawalStep::MarkPaid { reference }))?)
}

async fn take_step(mut call: Call, read: ReadStep) -> ApiResult<Reply> {
    let id = path_id::<Withdrawal>(&call)?;
    let step = read(&call.body().await?)?;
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
    let written = call.write(Command::Document(Withdrawal::request(id.uid(), &step))).await?;
    show_written(&written, Success::Ok)
}
