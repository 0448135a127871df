//! `/shortfalls`: benefits that orders keep although their reason was taken back.

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView, json_text},
    endpoint::{Call, Endpoint, OptionalValid, Valid, written_document},
    request::{
        checked_body::{ValidFields, apply},
        headers::Reading,
        inputs::{FreeText, Ranged},
        parameters,
    },
    response::{
        page::PageView,
        problem::{ApiResult, Code},
        schema::about,
        typed::Json,
    },
};
use agora_domain::{
    Document, OrderId,
    aftersales::{Shortfall, ShortfallStatus},
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
    id::PrefixedId,
    payments::SignOff,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/shortfalls", Access::Shop, "listShortfalls", list)
            .needs(Permission::OrdersRead)
            .about("Lists shortfalls, the newest first.")
            .reads(&["order_no", "origin_order_no", "status", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get("/api/v2/shortfalls/{shortfall_id}", Access::Shop, "getShortfall", read)
            .needs(Permission::OrdersRead)
            .about("Returns a shortfall."),
        Endpoint::write(Method::POST, "/api/v2/shortfalls/{shortfall_id}/accept", "acceptShortfall", accept)
            .needs(Permission::RefundsWrite)
            .may_fail_with(&[Code::InvalidTransition, Code::LimitExceeded, Code::VersionMismatch])
            .about(
                "Lets the buyer keep the benefit, and ends its hold. It counts towards the limits of manual orders.",
            ),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "origin_order_no" => about(json!({"type": "string"}), "Selects those from an order's rewards and gift cards."),
        "status" => parameters::statuses(&ShortfallStatus::ALL.map(ShortfallStatus::as_str)),
        _ => return None,
    })
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Shortfall")]
struct ShortfallView {
    #[serde(flatten)]
    document: DocumentView<Shortfall>,
    order_no: String,
    /// The number of the order in `origin_order_id`.
    origin_order_no: Option<String>,
}

impl ShortfallView {
    fn new(shortfall: Shortfall, document: &Document) -> Self {
        Self {
            order_no: shortfall.order_id.number(),
            origin_order_no: shortfall.origin_order_id.map(OrderId::number),
            document: DocumentView::with(shortfall, document, document.index),
        }
    }
}

async fn list(call: Call) -> ApiResult<Json<PageView<ShortfallView>>> {
    let query = call.query()?;
    let order = call.order_in_query()?;
    let named = query.given("origin_order_no").map_or(Ok(None), |text| call.order_named(text))?;
    let origin = query.read_given("origin_order_no", "the number of an order", |_| named)?;
    let statuses = query.read_choices("status", &ShortfallStatus::ALL, ShortfallStatus::as_str)?;

    let open = (statuses == [ShortfallStatus::Open]).then_some(Shortfall::OPEN);
    let key = order.map(Shortfall::of_order).or(origin.map(Shortfall::of_origin)).or(open).unwrap_or(ListKey::ALL);
    let show = |_: &ReadView, document: &Document| -> ApiResult<Option<ShortfallView>> {
        let shortfall: Shortfall = document.read()?;
        let is_selected = (origin.is_none() || origin == shortfall.origin_order_id)
            && (statuses.is_empty() || statuses.contains(&shortfall.status));
        Ok(is_selected.then(|| ShortfallView::new(shortfall, document)))
    };
    documents::sorted_page_of::<Shortfall, _>(&call, key, true, show).await
}

async fn read(call: Call, id: DocumentId<Shortfall>) -> ApiResult<Json<ShortfallView>> {
    let view = call.view(Reading::One).await?;
    let document = documents::find(&view, id)?;
    Ok(Json::new(&ShortfallView::new(document.read()?, &document)).version(document.version).read(&view))
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ShortfallAcceptance")]
struct AcceptBody {
    note: Option<FreeText>,
    /// The version whose amount the caller has seen.
    expected_version: Option<Ranged<u64, 1, { i64::MAX }>>,
}

async fn accept(
    call: Call,
    id: DocumentId<Shortfall>,
    Valid(given): OptionalValid<AcceptBody>,
) -> ApiResult<Json<ShortfallView>> {
    let review = SignOff { by: call.principal().public_name(), note: given.note.unwrap_or_default() };
    // The flow makes the action from the review.
    let operation = DocumentOperation::Perform(json_text(&review));
    let request = DocumentRequest::of_kind(Shortfall::KIND.number, Some(id.uid()), operation);

    let written = call.write(request.if_version(given.expected_version)).await?;
    let document = written_document(&written)?;
    Ok(Json::new(&ShortfallView::new(document.read()?, document)).version(document.version).written(&written))
}
