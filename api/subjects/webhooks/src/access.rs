//! Keeps a webhook or a sink from clients that may read less than it receives.

use agora_actors::ReadView;
use agora_api_base::{
    documents,
    endpoint::Call,
    kinds::Webhook,
    response::problem::{ApiResult, Code, Problem},
};
use agora_domain::{
    Document,
    document::{DocumentBody, DocumentId},
    people::Permission,
};

/// Returns a webhook that a request names. Its permissions never change, so the check also holds for a
/// write that follows.
///
/// # Errors
/// 404 if it does not exist, 403 if the client lacks one of its permissions.
pub fn find(call: &Call, view: &ReadView, id: DocumentId<Webhook>) -> ApiResult<(Document, Webhook)> {
    let document = documents::find(view, id)?;
    let webhook: Webhook = document.read()?;
    check_within(call, Webhook::KIND.name, &webhook.permissions)?;
    Ok((document, webhook))
}

/// # Errors
/// 403 if the client lacks one of the permissions of a webhook or a sink.
pub fn check_within(call: &Call, kind: &str, permissions: &[Permission]) -> ApiResult<()> {
    let Some(missing) = permissions.iter().find(|permission| !call.may(**permission)) else { return Ok(()) };
    Err(Problem::new(Code::Forbidden, format!("this {kind} has the permission {}, and you do not", missing.as_str())))
}

/// Returns the permissions of a new webhook or sink: the client's read permissions, or the wanted ones of them.
///
/// # Errors
/// 403 if the client lacks a wanted one.
pub fn granted(call: &Call, kind: &str, wanted: Option<&[Permission]>) -> ApiResult<Vec<Permission>> {
    if let Some(missing) = wanted.into_iter().flatten().find(|permission| !call.may(**permission)) {
        let detail = format!("you do not have the permission {}, so a {kind} cannot have it", missing.as_str());
        return Err(Problem::new(Code::Forbidden, detail));
    }
    let readable = call.caller.permissions.iter().filter(|one| one.as_str().ends_with(":read"));
    Ok(readable.filter(|one| wanted.is_none_or(|wanted| wanted.contains(one))).collect())
}
