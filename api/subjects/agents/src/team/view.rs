//! An agent in a response.

use agora_actors::{ReadView, Written};
use agora_api_base::{
    documents::{self, DocumentView},
    endpoint::{Call, written_document},
    response::{
        money::MoneyView,
        problem::ApiResult,
        schema::{id, one_of},
        typed::{Created, Json, TypedReply},
    },
    shared::settings::settings_in,
};
use agora_domain::{
    Document,
    agents::{Agent, AgentStatus},
    buyers::Customer,
    document::{DocumentBody, DocumentId, ListKey},
    id::PrefixedId,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

/// Maximum number of documents that are counted for an item of a list.
pub(super) const LISTED_COUNT_MAX: usize = 1_000;
/// Maximum number of documents that are counted for a single agent.
const SINGLE_COUNT_MAX: usize = 100_000;

pub(super) const STATUSES: [AgentStatus; 4] =
    [AgentStatus::Applied, AgentStatus::Rejected, AgentStatus::Active, AgentStatus::Inactive];

pub(super) fn agent_id() -> Value {
    id(Agent::KIND.id_prefix)
}

pub(super) fn status() -> Value {
    one_of(&STATUSES.map(AgentStatus::as_str))
}

/// A number of people, counted up to a limit.
#[derive(Serialize, JsonSchema)]
pub(super) struct Headcount {
    /// The number, or the limit.
    value: usize,
    /// False if there are more than `value`.
    exact: bool,
}

impl Headcount {
    pub(super) fn of<T: DocumentBody>(rows: &ReadView, key: ListKey, count_max: usize) -> ApiResult<Self> {
        let mut ids = rows.document_ids::<T>(key, None, false).take(count_max + 1);
        let found = ids.try_fold(0_usize, |found, id| id.map(|_| found + 1))?;
        Ok(Self { value: found.min(count_max), exact: found <= count_max })
    }
}

pub(super) fn name_of(rows: &ReadView, id: Option<DocumentId<Agent>>) -> ApiResult<Option<String>> {
    let Some(id) = id else { return Ok(None) };
    Ok(rows.content::<Agent>(id.uid())?.map(|agent| agent.name))
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Agent")]
pub(super) struct AgentView {
    #[serde(flatten)]
    stored: DocumentView<Agent>,
    /// Null unless the agent is active. Without `public_url` in the settings, it is only a path.
    invite_link: Option<String>,
    // `None` in the response to a write, which a retry must get unchanged.
    #[serde(flatten)]
    relations: Option<AgentRelations>,
}

#[derive(Serialize, JsonSchema)]
struct AgentRelations {
    /// Absent in the response to a write.
    #[schemars(extend("nullable" = true))]
    parent_name: Option<String>,
    /// The tier in the language of a buyer. Absent without a tier, and in the response to a write.
    #[serde(skip_serializing_if = "Option::is_none")]
    tier_name: Option<String>,
    /// The approved agents directly below. Absent in the response to a write.
    team: Headcount,
    /// The bound customers. Absent in the response to a write.
    buyers: Headcount,
    /// What the agent can withdraw, in the shop's currency. Absent in the response to a write.
    available: MoneyView,
    /// The agent's debt after refunds, in the shop's currency. Absent in the response to a write.
    owed: MoneyView,
}

impl AgentView {
    fn new(call: &Call, rows: &ReadView, mut agent: Agent, document: &Document, index: u64) -> ApiResult<Self> {
        if call.caller.is_buyer() {
            agent.changed_by.clear();
            if agent.status != AgentStatus::Rejected {
                agent.reason.clear();
            }
        }
        let origin = settings_in(rows, &call.api.shop)?.public_url.unwrap_or_default();
        let rules = call.api.shop.rules()?;
        let invite_link =
            agent.is_active().then(|| rules.web.address(&origin, &format!("/?invite={}", agent.invite_code)));
        Ok(Self { stored: DocumentView::with(agent, document, index), invite_link, relations: None })
    }

    pub(super) fn read(call: &Call, rows: &ReadView, document: &Document, count_max: usize) -> ApiResult<Self> {
        let (id, agent) = (DocumentId::<Agent>::from(document.id), document.read::<Agent>()?);
        let balance = rows.agent_balance(id.uid(), call.api.shop.rules()?.pricing.set().currency)?;
        let relations = Some(AgentRelations {
            parent_name: name_of(rows, agent.parent_id)?,
            tier_name: agent.tier.as_deref().map(|tier| call.shown_name(tier)).transpose()?,
            team: Headcount::of::<Agent>(rows, Agent::team_of(id), count_max)?,
            buyers: Headcount::of::<Customer>(rows, Customer::referred_by(id), count_max)?,
            available: balance.money(balance.available_minor).into(),
            owed: balance.money(balance.owed_minor).into(),
        });
        Ok(Self { relations, ..Self::new(call, rows, agent, document, document.index)? })
    }
}

/// The counts and the money change without a new version, so there is no 304.
pub(super) fn show_read(call: &Call, rows: &ReadView, id: DocumentId<Agent>) -> ApiResult<Json<AgentView>> {
    let document = documents::find(rows, id)?;
    let body = AgentView::read(call, rows, &document, SINGLE_COUNT_MAX)?;
    Ok(Json::new(&body).version(document.version).read(rows))
}

pub(super) fn show_written<const STATUS: u16>(
    call: &Call,
    written: &Written,
) -> ApiResult<TypedReply<AgentView, STATUS>> {
    let (rows, document) = (call.api.shop.read_local()?, written_document(written)?);
    let body = AgentView::new(call, &rows, document.read()?, document, written.index)?;
    Ok(TypedReply::new(&body).version(document.version).written(written))
}

/// Responds with 201 and the address of the agent.
pub(super) fn show_created(call: &Call, written: &Written) -> ApiResult<Created<AgentView>> {
    Ok(show_written(call, written)?.at(documents::location::<Agent>(written, "/api/v2/agents")?))
}
