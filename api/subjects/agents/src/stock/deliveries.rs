//! `/agents/{id}/deliveries`: the sales that an agent delivers from the agent's own stock.

use agora_actors::ReadView;
use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    documents::{self, DocumentView, path_id, sorted_page_of},
    endpoint::{Call, Endpoint, NoBody, OptionalValid, Valid, written_document},
    request::{
        checked_body::{ValidFields, apply},
        headers::Reading,
        inputs::{FreeText, Label},
    },
    response::{
        page::PageView,
        problem::{ApiResult, Problem},
        schema::{about, one_of},
        typed::{Created, Json, TypedReply},
    },
    shared::{items::GivenItems, postal_address::AddressBody},
};
use agora_domain::{
    Command, Document,
    address::Address,
    agents::{Agent, AgentDelivery, AgentDeliveryStatus, AgentDeliveryStep, AgentStockRequest, NewAgentDelivery},
    command::CODE_CHARS_MAX,
    document::{DocumentBody, DocumentId},
    id::PrefixedId,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::owner::{agent_to_change, agent_to_read};
use crate::access::visible_agent;

const PATH: &str = "/api/v2/agents/{agent_id}/deliveries";
const ONE: &str = "/api/v2/agents/{agent_id}/deliveries/{agent_delivery_id}";
const SHIP: &str = "/api/v2/agents/{agent_id}/deliveries/{agent_delivery_id}/ship";
const CANCEL: &str = "/api/v2/agents/{agent_id}/deliveries/{agent_delivery_id}/cancel";

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "createAgentDelivery", create)
            .needs(Permission::AgentsWrite)
            .open_to(OpenTo::Customers)
            .about("Records an agent's own sale, and reserves its units in the agent's stock."),
        Endpoint::get(PATH, Access::Shop, "listAgentDeliveries", list)
            .needs(Permission::AgentsRead)
            .open_to(OpenTo::Customers)
            .about("Lists an agent's deliveries, newest first.")
            .reads(&["status", "limit", "cursor"])
            .describes(|name| (name == "status").then(|| about(statuses(), "Selects by status."))),
        Endpoint::get(ONE, Access::Shop, "getAgentDelivery", read)
            .needs(Permission::AgentsRead)
            .open_to(OpenTo::Customers)
            .about("Returns a delivery of an agent."),
        Endpoint::write(Method::POST, SHIP, "shipAgentDelivery", ship)
            .needs(Permission::AgentsWrite)
            .open_to(OpenTo::Customers)
            .about("Deducts the reserved units of a delivery from the agent's stock."),
        Endpoint::write(Method::POST, CANCEL, "cancelAgentDelivery", cancel)
            .needs(Permission::AgentsWrite)
            .open_to(OpenTo::Customers)
            .about("Cancels a delivery that has not been shipped, and releases its units."),
    ]
}

fn statuses() -> Value {
    one_of(&AgentDeliveryStatus::ALL.map(AgentDeliveryStatus::as_str))
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "AgentDelivery")]
struct AgentDeliveryView {
    #[serde(flatten)]
    delivery: DocumentView<AgentDelivery>,
    /// The agent's own buyer. Events do not contain it.
    recipient: Option<Address>,
}

impl AgentDeliveryView {
    /// Without `view`, the names stay as they are stored, so that a retry gets the same response.
    fn new(call: &Call, view: Option<&ReadView>, document: &Document, log_index: u64) -> ApiResult<Self> {
        let mut delivery: AgentDelivery = document.read()?;
        if let Some(view) = view {
            for line in &mut delivery.lines {
                line.name = call.shown_sku_name(view, line.sku_id, &line.name)?;
            }
        }

        let recipient = delivery.recipient.take().map(|address| call.caller.shown_order_address(address));
        Ok(Self { delivery: DocumentView::with(delivery, document, log_index), recipient })
    }
}

/// A sale that an agent delivers from the agent's own stock. It moves no money.
#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NewAgentDelivery")]
struct AgentDeliveryBody {
    /// The SKUs that the agent has sold.
    items: GivenItems,
    recipient: Option<AddressBody>,
    carrier: Option<Label<CODE_CHARS_MAX>>,
    tracking_no: Option<Label<CODE_CHARS_MAX>>,
    note: Option<FreeText>,
}

/// A field that is omitted keeps the value that the delivery has.
#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "AgentDeliveryShipment")]
struct AgentShipmentBody {
    carrier: Option<Label<CODE_CHARS_MAX>>,
    tracking_no: Option<Label<CODE_CHARS_MAX>>,
}

async fn create(call: Call, Valid(given): Valid<AgentDeliveryBody>) -> ApiResult<Created<AgentDeliveryView>> {
    let (agent, _) = agent_to_change(&call).await?;
    let new = NewAgentDelivery {
        agent: agent.uid(),
        items: given.items,
        recipient: given.recipient,
        carrier: given.carrier,
        tracking_no: given.tracking_no,
        note: given.note.unwrap_or_default(),
    };
    let (id, reply) = write(&call, AgentStockRequest::Deliver(Box::new(new))).await?;
    Ok(reply.at(format!("/api/v2/agents/{agent}/deliveries/{id}")))
}

async fn ship(call: Call, Valid(given): OptionalValid<AgentShipmentBody>) -> ApiResult<Json<AgentDeliveryView>> {
    finish(&call, AgentDeliveryStep::Ship { carrier: given.carrier, tracking_no: given.tracking_no }).await
}

async fn cancel(call: Call, _: NoBody) -> ApiResult<Json<AgentDeliveryView>> {
    finish(&call, AgentDeliveryStep::Cancel).await
}

async fn finish(call: &Call, step: AgentDeliveryStep) -> ApiResult<Json<AgentDeliveryView>> {
    let agent = agent_to_change(call).await?.0.uid();
    let delivery = path_id::<AgentDelivery>(call)?.uid();
    Ok(write(call, AgentStockRequest::Step { agent, delivery, step }).await?.1)
}

async fn write<const STATUS: u16>(
    call: &Call,
    request: AgentStockRequest,
) -> ApiResult<(DocumentId<AgentDelivery>, TypedReply<AgentDeliveryView, STATUS>)> {
    let written = call.write(Command::AgentStock(Box::new(request))).await?;
    let document = written_document(&written)?;
    let reply = TypedReply::new(&AgentDeliveryView::new(call, None, document, written.index)?);
    Ok((document.id.into(), reply.version(document.version).written(&written)))
}

async fn list(call: Call) -> ApiResult<Json<PageView<AgentDeliveryView>>> {
    let status = call.query()?.read_choice("status", &AgentDeliveryStatus::ALL, AgentDeliveryStatus::as_str)?;
    let (agent, _) = agent_to_read(&call).await?;
    sorted_page_of::<AgentDelivery, _>(&call, AgentDelivery::of_agent(agent, status), true, |view, document| {
        AgentDeliveryView::new(&call, Some(view), document, document.index).map(Some)
    })
    .await
}

async fn read(
    call: Call,
    agent: DocumentId<Agent>,
    id: DocumentId<AgentDelivery>,
) -> ApiResult<Json<AgentDeliveryView>> {
    let view = call.view(Reading::One).await?;
    visible_agent(&call, &view, agent)?;
    let document = documents::find(&view, id)?;
    if document.read::<AgentDelivery>()?.agent_id != agent {
        return Err(Problem::not_found(AgentDelivery::KIND.name, id.to_string()));
    }
    let reply = Json::new(&AgentDeliveryView::new(&call, Some(&view), &document, document.index)?);
    Ok(reply.version(document.version).read(&view))
}
