//! `/agents/{id}/stock`: the units that an agent has, their movements, and counts.

use agora_actors::ReadView;
use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    documents::{self, DocumentView, sorted_page_of},
    endpoint::{Call, Endpoint, Valid, written_document},
    request::{
        checked_body::{ValidFields, apply},
        inputs::{FreeText, GivenId, Ranged},
        parameters,
        query::Query,
    },
    response::{
        page::PageView,
        problem::{ApiResult, Code},
        schema::{about, one_of},
        typed::Json,
    },
};
use agora_domain::{
    Command, Document, SkuId,
    agents::{AgentCount, AgentMoveKind, AgentMovement, AgentStock, AgentStockRequest},
    id::PrefixedId,
    people::Permission,
    sku::ON_HAND_UNITS_MAX,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::owner::{agent_to_change, agent_to_read};

const UNITS_MAX: i64 = ON_HAND_UNITS_MAX.cast_signed();

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/agents/{agent_id}/stock", Access::Shop, "listAgentStock", list)
            .needs(Permission::AgentsRead)
            .open_to(OpenTo::Customers)
            .about("Lists the units that an agent has of each SKU.")
            .reads(&["sku_id", "in_stock", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get("/api/v2/agents/{agent_id}/stock/movements", Access::Shop, "listAgentMovements", movements)
            .needs(Permission::AgentsRead)
            .open_to(OpenTo::Customers)
            .about("Lists the movements of an agent's stock, newest first.")
            .reads(&["sku_id", "type", "limit", "cursor"])
            .describes(parameter),
        Endpoint::write(Method::POST, "/api/v2/agents/{agent_id}/stock/set", "countAgentStock", set)
            .needs(Permission::AgentsWrite)
            .open_to(OpenTo::Customers)
            .about("Records how many units of a SKU an agent has counted.")
            .may_fail_with(&[Code::VersionMismatch]),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "in_stock" => parameters::switch("Selects the SKUs with available units."),
        "type" => about(one_of(&AgentMoveKind::ALL.map(AgentMoveKind::as_str)), "Selects by type."),
        _ => return None,
    })
}

#[derive(Serialize, JsonSchema)]
struct StockedSkuView {
    /// The present code of the SKU. Absent in the response to a count.
    sku_code: String,
    /// The present name of the SKU. Absent in the response to a count.
    name: String,
}

impl StockedSkuView {
    fn of(call: &Call, view: &ReadView, sku: SkuId) -> ApiResult<Option<Self>> {
        let Some(terms) = view.sku(sku)?.map(|sku| sku.terms) else { return Ok(None) };
        Ok(Some(Self { sku_code: terms.code.clone(), name: call.shown_sku_name(view, sku, &terms.name)? }))
    }
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "AgentStock")]
struct AgentStockView {
    #[serde(flatten)]
    stock: DocumentView<AgentStock>,
    /// `on_hand` less `reserved`.
    available: i64,
    #[serde(flatten)]
    sku: Option<StockedSkuView>,
}

impl AgentStockView {
    fn new(stock: AgentStock, document: &Document, sku: Option<StockedSkuView>, log_index: u64) -> Self {
        Self { available: stock.available(), stock: DocumentView::with(stock, document, log_index), sku }
    }
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "AgentMovement")]
struct AgentMovementView {
    #[serde(flatten)]
    movement: DocumentView<AgentMovement>,
    #[serde(flatten)]
    #[schemars(with = "StockedSkuView")]
    sku: Option<StockedSkuView>,
}

fn selected_sku(query: &Query<'_>) -> ApiResult<Option<SkuId>> {
    query.read_given("sku_id", "the id of a SKU", |text| SkuId::parse_prefixed(text).ok())
}

async fn list(call: Call) -> ApiResult<Json<PageView<AgentStockView>>> {
    let query = call.query()?;
    let (sku, in_stock) = (selected_sku(&query)?, query.read_switch("in_stock", "SKUs with available units")?);
    let (agent, _) = agent_to_read(&call).await?;
    documents::page_of::<AgentStock, _>(&call, AgentStock::list(agent, sku), |view, document| {
        let stock: AgentStock = document.read()?;
        if in_stock && stock.available() == 0 {
            return Ok(None);
        }
        let sku = StockedSkuView::of(&call, view, stock.sku_id)?;
        Ok(Some(AgentStockView::new(stock, document, sku, document.index)))
    })
    .await
}

async fn movements(call: Call) -> ApiResult<Json<PageView<AgentMovementView>>> {
    let query = call.query()?;
    let (sku, kind) = (selected_sku(&query)?, query.read_choice("type", &AgentMoveKind::ALL, AgentMoveKind::as_str)?);
    let (agent, _) = agent_to_read(&call).await?;
    sorted_page_of::<AgentMovement, _>(&call, AgentStock::list(agent, sku), true, |view, document| {
        let movement: AgentMovement = document.read()?;
        if kind.is_some_and(|kind| kind != movement.kind) {
            return Ok(None);
        }
        let sku = StockedSkuView::of(&call, view, movement.sku_id)?;
        Ok(Some(AgentMovementView { movement: DocumentView::with(movement, document, document.index), sku }))
    })
    .await
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "AgentStockCount")]
struct AgentCountBody {
    sku_id: GivenId<SkuId>,
    /// The counted units, including those in open deliveries.
    quantity: Ranged<i64, 0, UNITS_MAX>,
    /// The units on hand that the client has seen. Any other number is rejected with 412 `VERSION_MISMATCH`.
    expected_quantity: Option<Ranged<i64, 0, UNITS_MAX>>,
    reason: Option<FreeText>,
}

async fn set(call: Call, Valid(given): Valid<AgentCountBody>) -> ApiResult<Json<AgentStockView>> {
    let agent = agent_to_change(&call).await?.0.uid();
    let count = AgentCount {
        agent,
        sku: given.sku_id,
        quantity: given.quantity,
        expected_quantity: given.expected_quantity,
        reason: given.reason.unwrap_or_default(),
    };
    let written = call.write(Command::AgentStock(Box::new(AgentStockRequest::Count(count)))).await?;
    let document = written_document(&written)?;
    // A retry gets the same bytes, so the response has no name, which may change.
    let stock = AgentStockView::new(document.read()?, document, None, written.index);
    Ok(Json::new(&stock).version(document.version).written(&written))
}
