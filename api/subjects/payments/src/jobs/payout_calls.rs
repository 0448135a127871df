//! Turns withdrawals that are due into transfers at their provider. They share the lane of its payments.

use std::sync::Arc;

use agora_actors::external::{CallFailure, CallRefusal, CallResult};
use agora_api_base::{
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
    vault::KeyVault,
};
use agora_api_providers::registry::ProviderRegistry;
use agora_connectors::{PaymentProvider, ProviderError, ProviderTransfer};
use agora_domain::{
    Command, Document,
    agents::{PayeeAccount, PayoutReport, Withdrawal},
    id::PrefixedId,
    order::PaymentMethod,
    payments::ProviderAccount,
};

pub(super) async fn call_for_withdrawal(
    api: &ApiState,
    document: &Document,
    now_ms: i64,
) -> Result<CallResult, CallFailure> {
    let single = |message: String| CallFailure::single(message);
    let withdrawal: Withdrawal = document.read().map_err(|error| single(error.to_string()))?;
    let report = match prepare(api, &withdrawal).map_err(|problem| single(problem.detail.into_owned()))? {
        None => PayoutReport::Postponed,
        Some((provider, transfer)) => provider.transfer(&transfer, now_ms).await.map_err(|error| CallFailure {
            is_outage: matches!(error, ProviderError::Unavailable(_)),
            ..CallFailure::single(error)
        })?,
    };

    let command = Command::Document(Withdrawal::report(document.id, &withdrawal.payout_no, report.clone()));
    Ok(match report {
        PayoutReport::Postponed => CallResult::Skipped(command),
        PayoutReport::Failed { reason } => {
            let party = withdrawal.agent_id.uid();
            CallResult::Refused(CallRefusal { reason, cause: None, party, command: Some(command), can_wait: false })
        }
        _ => CallResult::Answered(command),
    })
}

pub(super) fn failed_withdrawal(document: &Document, failure: CallFailure, now_ms: i64) -> Option<Command> {
    let withdrawal: Withdrawal = document.read().ok()?;
    let counts = !failure.is_outage || withdrawal.calls.counts_outage(now_ms);
    let report = PayoutReport::CallFailed { error: failure.message };
    counts.then(|| Command::Document(Withdrawal::report(document.id, &withdrawal.payout_no, report)))
}

/// Returns `None` while payouts are stopped after a restore, or the time is in doubt.
fn prepare(api: &ApiState, withdrawal: &Withdrawal) -> ApiResult<Option<(Arc<dyn PaymentProvider>, ProviderTransfer)>> {
    let view = api.shop.read_local()?;
    if api.shop.is_time_in_doubt() || api.lineage().map_or(Ok(true), |lineage| view.are_payouts_held(lineage))? {
        return Ok(None);
    }
    let account_id = withdrawal.provider_account_id.map(PrefixedId::uid);
    let provider = api.part::<ProviderRegistry>().get(&view, PaymentMethod::Wechat, account_id)?;
    let account = account_id.map_or(Ok(None), |id| view.content::<ProviderAccount>(id))?;
    let fields =
        withdrawal.encrypted_account.as_ref().and_then(|text| KeyVault::new(&api.config.keyring).decrypt(text));
    let payee = fields.and_then(|fields| PayeeAccount::from_fields(fields.0)).ok_or_else(|| {
        Problem::new(Code::ProviderUnavailable, "cannot read the payee's account: restore the previous keys.peer")
    })?;
    let transfer = ProviderTransfer {
        payout_no: withdrawal.payout_no.clone(),
        amount: withdrawal.payout,
        payee,
        scene: account.and_then(|account| account.options.transfer_scene).unwrap_or_default(),
        // The reference remains if a person has marked the transfer as failed, and then repeats it.
        is_accepted: withdrawal.is_accepted || withdrawal.reference.is_some(),
        has_action: !withdrawal.action.is_empty(),
    };
    Ok(Some((provider, transfer)))
}
