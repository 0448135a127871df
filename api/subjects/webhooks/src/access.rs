//! Keeps a webhook from clients that may read less than it receives.

use agora_actors::ReadView;
use agora_api_base::{
    documents,
    endpoint::Call,
    response::problem::{ApiResult, Code, Problem},
};
use agora_domain::{Document, document::DocumentId, webhooks::Webhook};

/// Returns a webhook that a request names. Its permissions never change, so the check also holds for a
/// write that follows.
///
/// # Errors
/// 404 if it does not exist, 403 if the client lacks one of its permissions.
pub fn find(call: &Call, view: &ReadView, id: DocumentId<Webhook>) -> ApiResult<(Document, Webhook)> {
    let document = documents::find(view, id)?;
    let webhook: Webhook = document.read()?;
    if let Some(missing) = webhook.permissions.iter().find(|permission| !call.may(**permission)) {
        let detail = format!("this webhook has the permission {}, and you do not", missing.as_str());
        return Err(Problem::new(Code::Forbidden, detail));
    }
    Ok((document, webhook))
}
