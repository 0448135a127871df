//! Submits the actions of staff on a customer.

use agora_actors::{Consistency, Written};
use agora_api_base::{
    access::identity,
    endpoint::Call,
    response::problem::{ApiResult, Code, Problem},
};
use agora_domain::{
    AccountId, Command,
    buyers::{Customer, CustomerAction},
    document::DocumentRequest,
    id::PrefixedId,
};

/// Gives an account without a [`Customer`] an empty one.
pub async fn ensure_customer(call: &Call, id: AccountId) -> ApiResult<()> {
    let rows = identity::read(&call.api, Consistency::Linearizable, None).await?;
    rows.account(id)?.ok_or_else(|| Problem::not_found(AccountId::KIND, id.to_string()))?;
    if rows.document::<Customer>(id.0.into())?.is_none() {
        match call.write_once(DocumentRequest::put(id.0, &Customer::of_account(id)).if_version(0)).await {
            Err(problem) if problem.code != Code::VersionMismatch => return Err(problem),
            _ => {}
        }
    }
    Ok(())
}

/// The fingerprint contains only `requested`, because the action of a retry may have another time.
pub async fn perform(
    call: &Call,
    id: AccountId,
    requested: &CustomerAction,
    action: &CustomerAction,
) -> ApiResult<Written> {
    ensure_customer(call, id).await?;
    let command = |action: &CustomerAction| Command::from(DocumentRequest::perform::<Customer>(id.0, action));
    call.write_under(call.key(&command(requested))?, command(action)).await
}
