//! `/reversals`: refunds that were made at a provider, and disputes. Each is a task until a person
//! has reviewed it.

mod recording;

use agora_actors::Written;
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint, OptionalValid, Valid, written_document},
    request::{
        checked_body::{ValidFields, apply},
        headers::Reading,
        inputs::FreeText,
        parameters,
    },
    response::{page::PageView, problem::ApiResult, typed::Json},
};
use agora_domain::{
    Command, Document,
    document::{DocumentId, ListKey},
    id::PrefixedId,
    payments::{Reversal, ReversalRequest, ReversalStatus, SignOff},
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub use self::recording::{query_reversals, record_capture, record_reversals};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/reversals", Access::Shop, "listReversals", list)
            .needs(Permission::PaymentsRead)
            .about("Lists disputes and refunds that were made at a provider, the newest first.")
            .reads(&["order_no", "status_in", "flagged", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get("/api/v2/reversals/{reversal_id}", Access::Shop, "getReversal", read)
            .needs(Permission::PaymentsRead)
            .about("Returns a dispute, or a refund that was made at a provider."),
        Endpoint::write(Method::POST, "/api/v2/reversals/{reversal_id}/review", "reviewReversal", review)
            .needs(Permission::PaymentsWrite)
            .about("Removes a reversal from the tasks until its status changes. Moves no money."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "status_in" => parameters::statuses(&ReversalStatus::ALL.map(ReversalStatus::as_str)),
        "flagged" => parameters::switch("1 selects those without a review."),
        _ => return None,
    })
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Reversal")]
pub struct ReversalView {
    #[serde(flatten)]
    document: DocumentView<Reversal>,
    order_no: String,
    /// Whether refunds of the order get 409 `PAYMENT_DISPUTED`.
    blocks_refunds: bool,
}

impl ReversalView {
    fn new(reversal: Reversal, document: &Document, log_index: u64) -> Self {
        let (order_no, blocks_refunds) = (reversal.order_id.number(), reversal.blocks_refunds());
        Self { document: DocumentView::with(reversal, document, log_index), order_no, blocks_refunds }
    }
}

pub fn show_reversal(written: &Written) -> ApiResult<Json<ReversalView>> {
    let document = written_document(written)?;
    let view = ReversalView::new(document.read()?, document, written.index);
    Ok(Json::new(&view).version(document.version).written(written))
}

async fn list(call: Call) -> ApiResult<Json<PageView<ReversalView>>> {
    let query = call.query()?;
    let statuses = query.read_choices("status_in", &ReversalStatus::ALL, ReversalStatus::as_str)?;
    let to_review = query.read_switch("flagged", "those that wait for a review")?;
    let all = if to_review { Reversal::TO_REVIEW } else { ListKey::ALL };
    let key = call.order_in_query()?.map_or(all, Reversal::of_order);
    documents::sorted_page_of::<Reversal, _>(&call, key, true, |_, document| {
        let reversal: Reversal = document.read()?;
        let is_selected =
            (statuses.is_empty() || statuses.contains(&reversal.status)) && (!to_review || reversal.review.is_none());
        Ok(is_selected.then(|| ReversalView::new(reversal, document, document.index)))
    })
    .await
}

async fn read(call: Call, id: DocumentId<Reversal>) -> ApiResult<Json<ReversalView>> {
    let view = call.view(Reading::One).await?;
    let document = documents::find(&view, id)?;
    let body = ReversalView::new(document.read()?, &document, document.index);
    Ok(Json::new(&body).version(document.version).read(&view))
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ReversalReview")]
struct ReviewBody {
    note: Option<FreeText>,
}

async fn review(
    call: Call,
    id: DocumentId<Reversal>,
    Valid(given): OptionalValid<ReviewBody>,
) -> ApiResult<Json<ReversalView>> {
    let review = SignOff { by: call.principal().public_name(), note: given.note.unwrap_or_default() };
    let request = ReversalRequest::Review { reversal: id.uid(), review };
    show_reversal(&call.write(Command::Reversal(Box::new(request))).await?)
}
