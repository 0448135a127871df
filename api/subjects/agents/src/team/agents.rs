//! `/agents`: how staff appoint, approve, change and move agents.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{auth::Access, identity, permissions::OpenTo},
    documents,
    endpoint::{Call, Endpoint, NoBody, Valid},
    request::{
        check::Check,
        checked_body::{CheckedRule, ValidFields, apply},
        fields::required,
        headers::{Expected, Reading},
        inputs::{FreeText, GivenId, Label, Omittable, Plain, UpperCode},
        parameters,
    },
    response::{
        page::PageView,
        problem::ApiResult,
        schema::{about, code},
        typed::{Created, Json},
    },
};
use agora_domain::{
    AccountId, Command, Document, Uid,
    agents::{Agent, AgentAction, AgentEdit, AgentStatus, NewAgent, TeamRequest},
    catalogue::PRICE_CODE_CHARS_MAX,
    command::NAME_CHARS_MAX,
    document::{DocumentId, DocumentRequest, ListKey},
    id::PrefixedId,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

use super::view::{AgentView, LISTED_COUNT_MAX, STATUSES, show_created, show_read, show_written, status};
use crate::{
    access::visible_agent,
    inputs::{GivenAgent, NonBlankText},
};

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, "/api/v2/agents", "createAgent", create)
            .needs(Permission::AgentsWrite)
            .about("Makes an account an active agent."),
        Endpoint::get("/api/v2/agents", Access::Shop, "listAgents", list)
            .needs(Permission::AgentsRead)
            .about("Lists agents and applications, by default the newest first.")
            .reads(&["status", "tier", "parent_id", "owing", "q", "sort", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get("/api/v2/agents/{agent_id}", Access::Shop, "getAgent", read)
            .needs(Permission::AgentsRead)
            .open_to(OpenTo::Customers)
            .about("Returns an agent with the numbers of team members and buyers."),
        Endpoint::write(Method::PATCH, "/api/v2/agents/{agent_id}", "changeAgent", patch)
            .needs(Permission::AgentsWrite)
            .about("Changes an agent's name, tier or status. `ACTIVE` also approves an application."),
        Endpoint::write(Method::POST, "/api/v2/agents/{agent_id}/reject", "rejectAgent", reject)
            .needs(Permission::AgentsWrite)
            .about("Rejects an application. The customer sees the reason, and may apply again."),
        Endpoint::write(Method::POST, "/api/v2/agents/{agent_id}/move", "moveAgent", move_agent)
            .needs(Permission::AgentsWrite)
            .about("Moves an agent with team and buyers below another one. Placed orders keep their agents."),
        Endpoint::write(Method::POST, "/api/v2/agents/{agent_id}/rotate-code", "rotateInviteCode", rotate_code)
            .needs(Permission::AgentsWrite)
            .open_to(OpenTo::Customers)
            .about("Replaces an agent's invite code. Earlier links stop working, and buyers stay bound."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "status" => about(status(), "Selects by status."),
        "tier" => about(code(PRICE_CODE_CHARS_MAX), "Selects by tier."),
        "parent_id" => parameters::like("none", "Selects those directly below this agent, or with `none` the top."),
        "owing" => parameters::switch("Selects those who owe money in any currency."),
        "q" => parameters::search("A part of a name, an invite code, or the id of an agent or its account."),
        "sort" => parameters::sorting(&["-created_at", "created_at"]),
        _ => return None,
    })
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NewAgent")]
struct NewAgentBody {
    customer_id: GivenId<AccountId>,
    /// Default: the name of the customer.
    name: Option<Label<NAME_CHARS_MAX>>,
    tier: Option<UpperCode<PRICE_CODE_CHARS_MAX>>,
    /// An active or inactive agent, or null for none. Default: the customer's referrer.
    #[serde(default)]
    parent_id: Omittable<Option<GivenAgent>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
enum AgentSwitch {
    Active,
    Inactive,
}

#[apply(ValidFields)]
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct AgentPatch {
    name: Omittable<Label<NAME_CHARS_MAX>>,
    tier: Omittable<Option<UpperCode<PRICE_CODE_CHARS_MAX>>>,
    /// `ACTIVE` also approves an application. An `INACTIVE` agent earns nothing on new orders.
    status: Omittable<Plain<AgentSwitch>>,
    reason: Option<FreeText>,
}

impl CheckedRule for AgentPatch {
    fn check_rules(&self, check: &mut Check) {
        if self.name.is_missing() && self.tier.is_missing() && self.status.is_missing() {
            check.wrong("", "REQUIRED", "must have at least one of name, tier and status");
        }
    }
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct AgentRejection {
    /// The applicant sees it.
    reason: NonBlankText,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("required" = ["parent_id"]))]
struct AgentMove {
    #[serde(deserialize_with = "required")]
    parent_id: Option<GivenAgent>,
    reason: Option<FreeText>,
}

pub(super) fn team_command(request: TeamRequest) -> Command {
    Command::Team(Box::new(request))
}

/// Returns an invite code that is the same for every retry of the request.
pub(super) fn new_code(call: &Call, subject: Uid) -> ApiResult<String> {
    Ok(Agent::new_code(&call.secret("invite code", &subject.to_string())?))
}

async fn create(call: Call, Valid(given): Valid<NewAgentBody>) -> ApiResult<Created<AgentView>> {
    let account = given.customer_id;
    let is_at_top = matches!(given.parent_id, Some(None));
    let parent = given.parent_id.flatten().map(PrefixedId::uid);
    let (invite_code, by) = (new_code(&call, account.0)?, call.principal().public_name());
    let agent = NewAgent { account, name: given.name, invite_code, parent, by };
    show_created(&call, &call.write(team_command(TeamRequest::Appoint { agent, tier: given.tier, is_at_top })).await?)
}

async fn list(call: Call) -> ApiResult<Json<PageView<AgentView>>> {
    let query = call.query()?;
    let status = query.read_choice("status", &STATUSES, AgentStatus::as_str)?;
    let parent = query.read_given("parent_id", "none, or an agent id such as agt_01…", |text| match text {
        "none" => Some(None),
        _ => DocumentId::<Agent>::parse_prefixed(text).ok().map(Some),
    })?;
    let (tier, sought) = (query.given("tier"), query.search_text()?.map(|text| text.trim().to_lowercase()));
    let newest_first = query.read_sorting([("-created_at", true), ("created_at", false)])?;
    let is_owing = query.read_switch("owing", "agents with debts")?;
    let key = parent.map(Agent::below).or(tier.map(Agent::in_tier)).or(status.map(Agent::with_status));
    let show = |rows: &ReadView, document: &Document| {
        let agent: Agent = document.read()?;
        let is_selected = status.is_none_or(|status| agent.status == status)
            && (tier.is_none() || agent.tier.as_deref() == tier)
            && sought.as_deref().is_none_or(|sought| is_found(document.id.into(), &agent, sought))
            && !(is_owing && rows.agent_debts(Some(document.id))?.is_empty());
        is_selected.then(|| AgentView::read(&call, rows, document, LISTED_COUNT_MAX)).transpose()
    };
    documents::sorted_page_of::<Agent, _>(&call, key.unwrap_or(ListKey::ALL), newest_first, show).await
}

/// `sought` is in lower case.
fn is_found(id: DocumentId<Agent>, agent: &Agent, sought: &str) -> bool {
    agent.name.to_lowercase().contains(sought)
        || agent.invite_code == Agent::normal_code(sought)
        || id.to_string() == sought
        || agent.customer_id.to_string() == sought
}

async fn read(call: Call, id: DocumentId<Agent>) -> ApiResult<Json<AgentView>> {
    let rows = call.view(Reading::One).await?;
    visible_agent(&call, &rows, id)?;
    show_read(&call, &rows, id)
}

async fn patch(
    call: Call,
    id: DocumentId<Agent>,
    expected: Expected,
    Valid(given): Valid<AgentPatch>,
) -> ApiResult<Json<AgentView>> {
    let tier = given.tier.map(Option::unwrap_or_default);
    let status = given.status.map(|status| match status {
        AgentSwitch::Active => AgentStatus::Active,
        AgentSwitch::Inactive => AgentStatus::Inactive,
    });
    let reason = given.reason.unwrap_or_default();
    let edit = AgentEdit { name: given.name, tier, status, by: call.principal().public_name(), reason };
    let command = |if_version| team_command(TeamRequest::Edit { agent: id.uid(), if_version, edit: edit.clone() });
    // The fingerprint contains the header, because a retry may find a newer version.
    let key = call.key(&command(Some(expected.fingerprint())))?;
    let if_version = match &expected {
        Expected::Any => None,
        Expected::Version(version) => Some(*version),
        Expected::OneOf(_) => {
            let rows = identity::read(&call.api, Consistency::Linearizable, None).await?;
            Some(expected.choose(documents::find(&rows, id)?.version))
        }
    };
    show_written(&call, &call.write_under(key, command(if_version)).await?)
}

async fn reject(call: Call, id: DocumentId<Agent>, Valid(given): Valid<AgentRejection>) -> ApiResult<Json<AgentView>> {
    let (status, by) = (Some(AgentStatus::Rejected), call.principal().public_name());
    let edit = AgentEdit { name: None, tier: None, status, by, reason: given.reason };
    let written = call.write(team_command(TeamRequest::Edit { agent: id.uid(), if_version: None, edit })).await?;
    show_written(&call, &written)
}

async fn move_agent(call: Call, id: DocumentId<Agent>, Valid(given): Valid<AgentMove>) -> ApiResult<Json<AgentView>> {
    let parent = given.parent_id.map(PrefixedId::uid);
    let reason = given.reason.unwrap_or_default();
    let request = TeamRequest::Move { agent: id.uid(), parent, by: call.principal().public_name(), reason };
    show_written(&call, &call.write(team_command(request)).await?)
}

async fn rotate_code(call: Call, id: DocumentId<Agent>, _: NoBody) -> ApiResult<Json<AgentView>> {
    let rows = identity::read(&call.api, Consistency::Linearizable, None).await?;
    visible_agent(&call, &rows, id)?;
    drop(rows);
    let action = AgentAction::RotateCode { invite_code: new_code(&call, id.uid())? };
    show_written(&call, &call.write(DocumentRequest::perform::<Agent>(id.uid(), &action)).await?)
}
