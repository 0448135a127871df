//! Rejects approvals of one's own requests before they are submitted. The leader refuses them too,
//! but a stored refusal cannot have the status 403.

use agora_actors::{Consistency, ReadView};
use agora_domain::payments::{ApprovalRules, own_request};

use crate::{
    access::identity,
    endpoint::Call,
    response::problem::{ApiResult, Code, Problem},
};

/// # Errors
/// 500 for storage errors.
pub fn approval_rules(call: &Call, view: &ReadView) -> ApiResult<ApprovalRules> {
    let rules = call.api.shop.rules()?;
    view.approval_rules(&rules, call.requester()).map_err(Problem::storage)
}

/// Returns the rules by which the response to a write offers an approval. Call it before the write,
/// which must not fail after it was applied.
///
/// # Errors
/// 500 for storage errors.
pub async fn local_approval_rules(call: &Call) -> ApiResult<ApprovalRules> {
    approval_rules(call, &identity::read(&call.api, Consistency::Local, None).await?)
}

/// The error for the person who has requested `what`.
pub fn own_approval(what: &str) -> Box<Problem> {
    Problem::new(Code::FourEyesRequired, own_request(what).detail)
}
