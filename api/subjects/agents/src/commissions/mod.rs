//! `/commissions`: what agents have earned with orders, and the review of suspicious ones.

mod view;

use agora_actors::ReadView;
use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    documents::{self, json_text},
    endpoint::{Call, Endpoint, OptionalValid, Valid, written_document},
    request::{
        checked_body::{Checked, ValidFields, apply},
        headers::Reading,
        inputs::FreeText,
        parameters,
    },
    response::{
        page::PageView,
        problem::{ApiResult, Problem},
        schema::{about, id},
        typed::Json,
    },
};
use agora_domain::{
    Document, OrderId,
    agents::{Agent, Commission, CommissionStatus, CommissionVerdict},
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
    id::PrefixedId,
    payments::SignOff,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

use self::view::CommissionView;
use crate::access::own_agent;

pub(crate) fn endpoints() -> Vec<Endpoint> {
    let review_as = |path, operation, verdict: fn(SignOff) -> CommissionVerdict| {
        let handler = move |call: Call, id: DocumentId<Commission>, Valid(given): OptionalValid<VerdictBody>| {
            review(call, id, given, verdict)
        };
        Endpoint::write(Method::POST, path, operation, handler).needs(Permission::AgentsWrite)
    };
    vec![
        Endpoint::get("/api/v2/commissions", Access::Shop, "listCommissions", list)
            .needs(Permission::AgentsRead)
            .open_to(OpenTo::Customers)
            .about("Lists commissions: the newest order first, or those of one order by level. Agents get their own.")
            .reads(&["order_no", "agent_id", "status", "flagged", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get("/api/v2/commissions/{commission_id}", Access::Shop, "getCommission", read)
            .needs(Permission::AgentsRead)
            .open_to(OpenTo::Customers)
            .about("Returns a commission."),
        review_as("/api/v2/commissions/{commission_id}/accept", "acceptCommission", CommissionVerdict::Accept)
            .about("Accepts a flagged commission, so that it is released when it is due."),
        review_as("/api/v2/commissions/{commission_id}/void", "voidCommission", CommissionVerdict::Void)
            .about("Reverses a commission permanently, also after its release. The order does not change."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "agent_id" => about(id(Agent::KIND.id_prefix), "Selects by agent."),
        "status" => parameters::statuses(&CommissionStatus::ALL.map(CommissionStatus::as_str)),
        "flagged" => parameters::switch("1 selects those that wait for a review."),
        _ => return None,
    })
}

async fn list(call: Call) -> ApiResult<Json<PageView<CommissionView>>> {
    let query = call.query()?;
    let order = call.order_in_query()?;
    let statuses = query.read_choices("status", &CommissionStatus::ALL, CommissionStatus::as_str)?;
    let to_review = query.read_switch("flagged", "those that wait for a review")?;
    let mut agent =
        query.read_given("agent_id", "the id of an agent", |text| DocumentId::<Agent>::parse_prefixed(text).ok())?;
    if call.caller.is_buyer() {
        let own = caller_as_agent(&call, &call.view(Reading::Many).await?)?;
        if let Some(other) = agent.filter(|named| own != Some(*named)) {
            return Err(Problem::not_found(Agent::KIND.name, other.to_string()));
        }
        agent = own;
    }
    let show = |view: &ReadView, document: &Document| -> ApiResult<Option<CommissionView>> {
        let commission: Commission = document.read()?;
        let is_selected = agent.is_none_or(|agent| agent == commission.agent_id)
            && (statuses.is_empty() || statuses.contains(&commission.status))
            && (!to_review || commission.awaits_review());
        is_selected.then(|| CommissionView::new(&call, view, commission, document)).transpose()
    };
    if let Some(order) = order {
        query.limit()?;
        // As fresh as the order itself, so that a client finds them right after the payment.
        return page_of_order(&call.view(Reading::One).await?, order, show);
    }
    let keys = match to_review.then_some(Commission::TO_REVIEW).or(agent.map(Commission::of_agent)) {
        Some(key) => vec![key],
        None if statuses.is_empty() => vec![ListKey::ALL],
        None => statuses.iter().map(|status| status.list()).collect(),
    };
    documents::merged_page_of::<Commission, _>(&call, &keys, true, show).await
}

/// Responds with all commissions of an order, which are at most four, by level.
fn page_of_order(
    view: &ReadView,
    order: OrderId,
    show: impl Fn(&ReadView, &Document) -> ApiResult<Option<CommissionView>>,
) -> ApiResult<Json<PageView<CommissionView>>> {
    let mut data = Vec::new();
    for level in view.order(order)?.map(|order| order.commissions()).unwrap_or_default() {
        if let Some(document) = view.document(DocumentId::<Commission>::from(level.id))? {
            data.extend(show(view, &document)?);
        }
    }
    let body = PageView { data, has_more: false, next_cursor: None, as_of_index: view.index() };
    Ok(Json::new(&body).read(view))
}

/// Returns `None` for staff and programs, who see all commissions.
fn caller_as_agent(call: &Call, view: &ReadView) -> ApiResult<Option<DocumentId<Agent>>> {
    call.caller.is_buyer().then(|| own_agent(call, view).map(|(id, _)| id)).transpose()
}

async fn read(call: Call, id: DocumentId<Commission>) -> ApiResult<Json<CommissionView>> {
    let view = call.view(Reading::One).await?;
    let own = caller_as_agent(&call, &view)?;
    let document = documents::find(&view, id)?;
    let commission: Commission = document.read()?;
    if own.is_some_and(|own| own != commission.agent_id) {
        return Err(Problem::not_found(Commission::KIND.name, id.to_string()));
    }
    let body = CommissionView::new(&call, &view, commission, &document)?;
    Ok(Json::new(&body).version(document.version).read(&view))
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CommissionReview")]
struct VerdictBody {
    note: Option<FreeText>,
}

async fn review(
    call: Call,
    id: DocumentId<Commission>,
    given: Checked<VerdictBody>,
    verdict: fn(SignOff) -> CommissionVerdict,
) -> ApiResult<Json<CommissionView>> {
    let verdict = verdict(SignOff { by: call.principal().public_name(), note: given.note.unwrap_or_default() });
    // Read before the write, because no error may follow its success. It is needed only for names.
    let view = call.view(Reading::One).await?;
    documents::find(&view, id)?;
    // The flow makes the action from the verdict.
    let operation = DocumentOperation::Perform(json_text(&verdict));
    let written = call.write(DocumentRequest::of_kind(Commission::KIND.number, Some(id.uid()), operation)).await?;
    let document = written_document(&written)?;
    let body = CommissionView::new(&call, &view, document.read()?, document)?;
    Ok(Json::new(&body).version(document.version).written(&written))
}
