//! The people below an agent: the team and the buyers.
//!
//! Agents see their team only down to the last level that pays them, and cannot identify buyers.

use std::collections::VecDeque;

use agora_actors::ReadView;
use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    documents,
    endpoint::{Call, Endpoint},
    request::{headers::Reading, parameters},
    response::{
        page::PageView,
        problem::{ApiResult, Problem},
        schema::{about, whole},
        text::Text,
        time::Time,
        typed::Json,
    },
};
use agora_domain::{
    AccountId, Document, ErrorText,
    agents::{Agent, AgentStatus},
    buyers::Customer,
    document::{DocumentBody, DocumentId},
    id::PrefixedId,
    people::Permission,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::view::{Headcount, LISTED_COUNT_MAX, agent_id};
use crate::access::visible_agent;

const DEPTH_DEFAULT: usize = 3;
/// Maximum number of levels in one response.
const DEPTH_MAX: usize = 10;
/// Maximum number of members in one tree.
const TREE_MEMBERS_MAX: usize = 500;

pub(super) fn endpoints() -> Vec<Endpoint> {
    let endpoints = [
        Endpoint::get("/api/v2/agents/{agent_id}/tree", Access::Shop, "getAgentTree", tree)
            .about("Returns up to 500 agents below one, level by level.")
            .reads(&["depth"]),
        Endpoint::get("/api/v2/agents/{agent_id}/team", Access::Shop, "listAgentTeam", team)
            .about("Lists the agents directly below one, or below a member of its team, the newest first.")
            .reads(&["parent_id", "limit", "cursor"]),
        Endpoint::get("/api/v2/agents/{agent_id}/buyers", Access::Shop, "listAgentBuyers", buyers)
            .about("Lists the customers who are bound to an agent, the newest accounts first.")
            .reads(&["limit", "cursor"]),
    ];
    let open = |endpoint: Endpoint| endpoint.needs(Permission::AgentsRead).open_to(OpenTo::Customers);
    endpoints.map(|endpoint| open(endpoint).describes(parameter)).into()
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "depth" => {
            let depth = about(whole(1, DEPTH_MAX as i64), "Number of levels. Agents get at most the paid ones.");
            parameters::with_default(depth, DEPTH_DEFAULT)
        }
        "parent_id" => about(agent_id(), "A member of the team, whose own team is listed."),
        _ => return None,
    })
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "TeamMember")]
struct TeamMemberView {
    id: DocumentId<Agent>,
    name: String,
    /// Any code. Price lists, promotions and commission rates can name it.
    tier: Option<String>,
    /// The tier in the language of a buyer. Absent without a tier.
    #[serde(skip_serializing_if = "Option::is_none")]
    tier_name: Option<String>,
    status: AgentStatus,
    /// The agent directly above; null at the top.
    parent_id: Option<DocumentId<Agent>>,
    /// 1 for those directly below the agent in the path.
    level: usize,
    /// The approved agents directly below. Null if the client may not see them.
    team: Option<Headcount>,
    /// The bound customers.
    buyers: Headcount,
    created_at: Time,
}

impl TeamMemberView {
    fn new(call: &Call, rows: &ReadView, document: &Document, level: usize, visible_levels: usize) -> ApiResult<Self> {
        let id = DocumentId::<Agent>::from(document.id);
        let Agent { name, tier, status, parent_id, .. } = document.read::<Agent>()?;
        let team = || Headcount::of::<Agent>(rows, Agent::team_of(id), LISTED_COUNT_MAX);
        let team = (level < visible_levels).then(team).transpose()?;
        let buyers = Headcount::of::<Customer>(rows, Customer::referred_by(id), LISTED_COUNT_MAX)?;
        let tier_name = tier.as_deref().map(|tier| call.shown_name(tier)).transpose()?;
        Ok(Self {
            id,
            name,
            tier,
            tier_name,
            status,
            parent_id,
            level,
            team,
            buyers,
            created_at: Time(document.created_ms),
        })
    }
}

/// Returns how many levels below an agent the client may see.
fn visible_levels(call: &Call) -> ApiResult<usize> {
    Ok(if call.caller.is_buyer() { call.api.shop.rules()?.commission.levels.len() } else { usize::MAX })
}

#[derive(Serialize, JsonSchema)]
struct AgentTree {
    data: Vec<TeamMemberView>,
    /// The number of levels that were read.
    depth: usize,
    /// False if these levels have more agents than the response.
    is_complete: bool,
    as_of_index: u64,
}

async fn tree(call: Call, top: DocumentId<Agent>) -> ApiResult<Json<AgentTree>> {
    let must_be = ErrorText::new("a whole number from 1 to {max}").with("max", DEPTH_MAX);
    let valid = |text: &str| text.parse::<usize>().ok().filter(|depth| (1..=DEPTH_MAX).contains(depth));
    let depth = call.query()?.read_given("depth", must_be, valid)?.unwrap_or(DEPTH_DEFAULT);
    let rows = call.view(Reading::Many).await?;
    visible_agent(&call, &rows, top)?;
    let visible = visible_levels(&call)?;
    let (depth, mut data, mut is_complete) = (depth.min(visible), Vec::new(), true);
    let mut parents = VecDeque::from([(top, 1)]);
    while let Some((parent, level)) = parents.pop_front().filter(|(_, level)| is_complete && *level <= depth) {
        for id in rows.document_ids::<Agent>(Agent::team_of(parent), None, false) {
            is_complete = data.len() < TREE_MEMBERS_MAX;
            if !is_complete {
                break;
            }
            let id = id?;
            data.push(TeamMemberView::new(&call, &rows, &documents::find(&rows, id)?, level, visible)?);
            parents.push_back((id, level + 1));
        }
    }
    let body = AgentTree { data, depth, is_complete, as_of_index: rows.index() };
    Ok(Json::new(&body).read(&rows))
}

async fn team(call: Call, top: DocumentId<Agent>) -> ApiResult<Json<PageView<TeamMemberView>>> {
    let valid = |text: &str| DocumentId::<Agent>::parse_prefixed(text).ok();
    let parent = call.query()?.read_given("parent_id", "an agent id such as agt_01…", valid)?.unwrap_or(top);
    let rows = call.view(Reading::One).await?;
    visible_agent(&call, &rows, top)?;
    let visible = visible_levels(&call)?;
    let level = level_below(&rows, top, parent, visible.min(DEPTH_MAX))?;
    drop(rows);
    let show =
        |rows: &ReadView, document: &Document| TeamMemberView::new(&call, rows, document, level, visible).map(Some);
    documents::sorted_page_of::<Agent, _>(&call, Agent::team_of(parent), true, show).await
}

/// Returns the level that the team of `parent` has below `top`.
///
/// # Errors
/// 404 if it has none up to `level_max`.
fn level_below(
    rows: &ReadView,
    top: DocumentId<Agent>,
    parent: DocumentId<Agent>,
    level_max: usize,
) -> ApiResult<usize> {
    let mut ancestor = parent;
    for level in 1..=level_max {
        if ancestor == top {
            return Ok(level);
        }
        let Some(above) = rows.content::<Agent>(ancestor.uid())?.and_then(|agent| agent.parent_id) else { break };
        ancestor = above;
    }
    Err(Problem::not_found(Agent::KIND.name, parent.to_string()))
}

#[derive(Serialize, JsonSchema)]
struct AgentBuyer {
    /// Only for clients with `customers:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    customer_id: Option<Text<AccountId>>,
    /// Without `customers:read`, only its first character.
    name: String,
    /// When the customer was created, which may be before the invitation.
    created_at: Time,
}

async fn buyers(call: Call, id: DocumentId<Agent>) -> ApiResult<Json<PageView<AgentBuyer>>> {
    let rows = call.view(Reading::One).await?;
    visible_agent(&call, &rows, id)?;
    drop(rows);
    let may_identify = call.may(Permission::CustomersRead);
    let show = |rows: &ReadView, document: &Document| -> ApiResult<Option<AgentBuyer>> {
        let account = document.read::<Customer>()?.account_id;
        let name = rows.customer_name(account)?.unwrap_or_default();
        Ok(Some(AgentBuyer {
            customer_id: may_identify.then_some(Text(account)),
            name: if may_identify { name } else { format!("{name:.1}***") },
            created_at: Time(document.created_ms),
        }))
    };
    documents::sorted_page_of::<Customer, _>(&call, Customer::referred_by(id), true, show).await
}
