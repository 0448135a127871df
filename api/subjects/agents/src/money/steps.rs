//! The steps of a withdrawal: its review, and the result of its payout.

use agora_actors::Consistency;
use agora_api_base::{
    access::{identity, permissions::OpenTo},
    documents::{self, path_id, show_written},
    endpoint::{Call, Endpoint, written_document},
    request::{
        body::{Nothing, parse, parse_or_empty},
        check::Check,
    },
    response::{
        problem::{ApiResult, Code, Problem, Success},
        reply::Reply,
        schema::{body, filled_text, text},
    },
    shared::approvals::approval_rules,
};
use agora_domain::{
    Command,
    agents::{Withdrawal, WithdrawalStep},
    command::TEXT_CHARS_MAX,
    id::PrefixedId,
    people::Permission,
};
use http::Method;
use serde::Deserialize;
use serde_json::{Value, json};

use super::balances::owner_of;

type ReadStep = fn(&[u8]) -> ApiResult<WithdrawalStep>;

pub(super) fn endpoints() -> Vec<Endpoint> {
    let step = |path, operation, read: ReadStep| {
        let endpoint = Endpoint::write(Method::POST, path, operation, move |call| take_step(call, read));
        endpoint.needs(Permission::WithdrawalsApprove).may_take("Nothing").gives("Withdrawal")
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
        .may_take("PayoutReason"),
        Endpoint::write(Method::POST, "/api/v2/withdrawals/{withdrawal_id}/mark-paid", "markWithdrawalPaid", |call| {
            take_step(call, read_receipt)
        })
        .needs(Permission::WithdrawalsApprove)
        .about("Records that the payee has received the `payout` of an approved withdrawal.")
        .takes("PayoutReceipt")
        .gives("Withdrawal"),
        step("/api/v2/withdrawals/{withdrawal_id}/mark-failed", "markWithdrawalFailed", |body| {
            read_reason(body).map(|reason| WithdrawalStep::MarkFailed { reason })
        })
        .about("Records that no money was paid for an approved withdrawal, and returns its amount to the balance.")
        .may_take("PayoutReason"),
        step("/api/v2/withdrawals/{withdrawal_id}/retry", "retryWithdrawal", |body| {
            parse_or_empty::<Nothing>(body).map(|_| WithdrawalStep::Retry)
        })
        .about("Takes the amount of a failed withdrawal again and pays it, or repeats the call to the provider now."),
    ]
}

pub(super) fn schemas() -> Value {
    json!({
        "PayoutReason": body([("reason?", text(TEXT_CHARS_MAX))]),
        "PayoutReceipt": body([("reference", filled_text(TEXT_CHARS_MAX))]),
    })
}

/// Checks a text that must not be blank.
pub(super) fn filled(check: &mut Check, at: &str, text: String) -> Option<String> {
    if text.trim().is_empty() {
        check.wrong(format_args!("{at}"), "REQUIRED", format_args!("must not be blank"));
    }
    check.text(format_args!("{at}"), Some(text))
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct PayoutReason {
    reason: Option<String>,
}

pub(super) fn read_reason(body: &[u8]) -> ApiResult<String> {
    let mut check = Check::default();
    let reason = check.text(format_args!("/reason"), parse_or_empty::<PayoutReason>(body)?.reason);
    check.done(reason)
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PayoutReceipt {
    reference: String,
}

fn read_receipt(body: &[u8]) -> ApiResult<WithdrawalStep> {
    let mut check = Check::default();
    let reference = filled(&mut check, "/reference", parse::<PayoutReceipt>(body)?.reference);
    check.done(reference.map(|reference| WithdrawalStep::MarkPaid { reference }))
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
    show_written::<Withdrawal>(&written, written_document(&written)?, Success::Ok)
}
