//! `/agents/tiers`: the tiers in use. A tier is not stored: it is a code that agents, price lists and rates share.

use std::collections::BTreeMap;

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::headers::Reading,
    response::{problem::ApiResult, typed::Json},
};
use agora_domain::{
    agents::{Agent, CommissionSettings},
    catalogue::{PriceList, PriceListStatus},
    document::{DocumentBody, DocumentId, ListKey},
    people::Permission,
};
use schemars::JsonSchema;
use serde::Serialize;

use super::view::Headcount;

/// Maximum number of tiers in the response.
const TIERS_MAX: usize = 200;
/// Maximum number of agents that are counted for one tier.
const TIER_COUNT_MAX: usize = 10_000;

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/agents/tiers", Access::Shop, "listAgentTiers", list)
            .needs(Permission::AgentsRead)
            .about("Lists the tiers that agents, price lists or commission rates name, by their code."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct AgentTiers {
    data: Vec<AgentTier>,
    /// False if there are more than 200 tiers.
    is_complete: bool,
    as_of_index: u64,
}

#[derive(Serialize, JsonSchema)]
struct AgentTier {
    /// Any code. Price lists, promotions and commission rates can name it.
    tier: String,
    /// The agents and applicants in the tier.
    agents: Headcount,
    /// The price lists that name the tier.
    price_lists: Vec<TierPriceList>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct TierPriceList {
    id: DocumentId<PriceList>,
    name: String,
    status: PriceListStatus,
}

async fn list(call: Call) -> ApiResult<Json<AgentTiers>> {
    let (rows, rules) = (call.view(Reading::Many).await?, call.api.shop.rules()?);
    let mut tiers: BTreeMap<String, Vec<TierPriceList>> = BTreeMap::new();
    // The first agent of each list names its tier.
    let [mut from, to] = Agent::TIERS;
    for _ in 0..=TIERS_MAX {
        let Some(first) = rows.document_ids_between::<Agent>(from, to).next().transpose()? else { break };
        let Some(tier) = rows.content::<Agent>(first)?.and_then(|agent| agent.tier) else { break };
        from = ListKey { value: Agent::in_tier(&tier).value.saturating_add(1), ..from };
        tiers.insert(tier, Vec::new());
    }
    for (id, list) in &rules.pricing.set().price_lists {
        for tier in &list.agent_tiers {
            let shown = TierPriceList { id: (*id).into(), name: list.name.clone(), status: list.status };
            tiers.entry(tier.clone()).or_default().push(shown);
        }
    }
    let rates = rows.content::<CommissionSettings>(CommissionSettings::KIND.only_id())?.unwrap_or_default();
    for tier in rates.levels.into_iter().flat_map(|level| level.tier_rates.into_keys()) {
        tiers.entry(tier).or_default();
    }
    let (is_complete, mut data) = (tiers.len() <= TIERS_MAX, Vec::new());
    for (tier, price_lists) in tiers.into_iter().take(TIERS_MAX) {
        let agents = Headcount::of::<Agent>(&rows, Agent::in_tier(&tier), TIER_COUNT_MAX)?;
        data.push(AgentTier { tier, agents, price_lists });
    }
    let body = AgentTiers { data, is_complete, as_of_index: rows.index() };
    Ok(Json::new(&body).read(&rows))
}
