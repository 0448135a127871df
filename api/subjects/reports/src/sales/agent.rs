//! `/me/agent/sales`: the report and the drill for an agent, of the orders in which that agent has level 1.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::{headers::Reading, parameters::choices},
    response::{
        problem::{ApiResult, Code, Details, Problem},
        schema::{about, one_of},
        typed::Json,
    },
};
use agora_domain::{
    AccountId,
    agents::{Agent, AgentStatus},
    document::DocumentBody,
    id::PrefixedId,
    people::ReportScope,
};
use serde_json::Value;

use super::{SalesPreset, agent_limits::DIMENSIONS, drill, keys, report::SalesReportView};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/me/agent/sales", Access::Customer, "getOwnAgentSales", report)
            .about("Returns the sales of the orders in which the customer is the agent of level 1.")
            .reads(&["from", "to", "interval", "compare", "currency", "dim", "limit", "product", "sku"])
            .describes(parameter)
            .may_fail_with(&[Code::NotFound]),
        Endpoint::get("/api/v2/me/agent/sales/drill", Access::Customer, "drillOwnAgentSales", divide)
            .about("Divides a cell of an agent's own sales into products, SKUs or orders.")
            .reads(&["cell", "level", "limit", "cursor"])
            .describes(|name| if name == "limit" { None } else { parameter(name) })
            .may_fail_with(&[Code::NotFound]),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    match name {
        "dim" => Some(choices(&DIMENSIONS.map(keys::name), "The dimensions by which the rows are grouped.")),
        "level" => Some(about(one_of(&["product", "sku", "orders"]), "Default: the level below that of the cell.")),
        _ => super::parameter(name),
    }
}

/// # Errors
/// 404 for a customer who is no approved agent.
async fn restricted(mut call: Call) -> ApiResult<Call> {
    let rows = call.view(Reading::One).await?;
    let agent = rows.agent_of(AccountId(call.caller.person()?))?;
    let Some((id, _)) = agent.filter(|(_, agent)| matches!(agent.status, AgentStatus::Active | AgentStatus::Inactive))
    else {
        let problem = Problem::new(Code::NotFound, "you are not an approved agent: see GET /me/agent");
        return Err(problem.with(Details::Id { kind: Agent::KIND.name, id: "me".to_owned() }));
    };
    call.restrict_reports(ReportScope { agent_ids: vec![id.uid()], ..ReportScope::default() });
    Ok(call)
}

async fn report(call: Call) -> ApiResult<Json<SalesReportView>> {
    super::sales(restricted(call).await?, SalesPreset::Sales).await
}

async fn divide(call: Call) -> ApiResult<Json<drill::DrillView>> {
    drill::drill(restricted(call).await?).await
}
