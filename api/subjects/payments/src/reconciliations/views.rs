//! Reconciliations in responses.

use agora_actors::{ReadView, Written};
use agora_api_base::{
    documents::{self, DocumentView, path_id},
    endpoint::{Call, written_document},
    response::{problem::ApiResult, typed::TypedReply},
};
use agora_domain::{Document, payments::Reconciliation};
use schemars::JsonSchema;
use serde::Serialize;

pub const STATUSES: [&str; 7] =
    ["RUNNING", "AWAITING_FILE", "FAILED", "DIFFERENCES", "MATCHED", "CLOSED", "UNCONFIRMED"];

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Reconciliation")]
pub struct ReconciliationView {
    #[serde(flatten)]
    document: DocumentView<Reconciliation>,
    /// Whether `close` would succeed now.
    can_close: bool,
    /// Whether the result does not prove equal books, as for a day that has not ended.
    provisional: bool,
}

impl ReconciliationView {
    pub fn new(call: &Call, document: &Document, log_index: u64) -> ApiResult<Self> {
        let body: Reconciliation = document.read()?;
        Ok(Self {
            can_close: body.obstacle_to_closing(&call.principal().public_name()).is_none(),
            provisional: body.is_provisional(),
            document: DocumentView::with(body, document, log_index),
        })
    }
}

/// Returns the reconciliation that the path names.
pub fn find(call: &Call, view: &ReadView) -> ApiResult<Document> {
    documents::find(view, path_id::<Reconciliation>(call)?)
}

pub fn show_written<const STATUS: u16>(
    call: &Call,
    written: &Written,
) -> ApiResult<TypedReply<ReconciliationView, STATUS>> {
    let document = written_document(written)?;
    let reply = TypedReply::new(&ReconciliationView::new(call, document, written.index)?);
    Ok(reply.version(document.version).written(written))
}
