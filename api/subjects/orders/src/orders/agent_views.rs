//! The agents of an order, as staff see them.

use agora_actors::ReadView;
use agora_api_base::response::problem::ApiResult;
use agora_domain::{Order, agents::Agent, document::DocumentId, order::OrderAgents};
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub struct OrderAgentView {
    /// The distance from the buyer; 0 for the credit of an agent's own purchase.
    level: u32,
    /// The agent at this level when the order was placed.
    agent_id: DocumentId<Agent>,
    name: String,
    /// In hundredths of a per cent; 0 at level 0, and for an agent who was not active.
    rate_bps: u32,
}

/// Returns the agents of an order with their present names.
///
/// # Errors
/// Storage errors.
pub fn agent_views(order: &Order, rows: &ReadView) -> ApiResult<Vec<OrderAgentView>> {
    let mut views = Vec::new();
    for (level, one) in order.agents().into_iter().flat_map(OrderAgents::numbered) {
        let name = rows.content::<Agent>(one.agent)?.map(|agent| agent.name).unwrap_or_default();
        views.push(OrderAgentView { level, agent_id: one.agent.into(), name, rate_bps: one.rate_bps });
    }
    Ok(views)
}
