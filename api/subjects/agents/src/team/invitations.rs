//! How customers come to an agent or become one: invite codes, referrers and applications.

use agora_actors::{Consistency, ReadView, Written};
use agora_api_base::{
    access::{auth::Access, identity},
    endpoint::{Call, Endpoint, JsonBody, Later, OptionalValid, Valid, written_document},
    request::{
        as_sent::SentRequest,
        checked_body::{ValidFields, apply},
        fields::required,
        headers::Reading,
        inputs::{FreeText, Label, Plain},
        parameters,
    },
    response::{
        problem::{ApiResult, Code},
        text::Text,
        typed::{Created, Json},
    },
};
use agora_domain::{
    AccountId,
    agents::{Agent, NewAgent, TeamRequest},
    buyers::Customer,
    command::NAME_CHARS_MAX,
    document::DocumentId,
    id::PrefixedId,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{
    agents::{new_code, team_command},
    view::{AgentView, name_of, show_created, show_read},
};
use crate::{access::own_agent, inputs::GivenAgent};

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/agents/invitation", Access::Public, "checkInviteCode", check_code)
            .about("Returns whether an invite code is valid and whose it is, and whether customers may apply.")
            .reads(&["invite_code"])
            .describes(|name| (name == "invite_code").then(|| parameters::like("7K9ZQ2M4XD", "In any case.")))
            .may_fail_with(&[Code::StaleRead]),
        Endpoint::get("/api/v2/me/agent", Access::Customer, "getOwnAgent", read_own)
            .about("Returns the customer's own agent or application.")
            .may_fail_with(&[Code::NotFound]),
        Endpoint::write(Method::POST, "/api/v2/me/agent", "applyAsAgent", apply)
            .requires(Access::Customer)
            .about("Applies to become an agent, also after a rejection. The inviting agent becomes the parent."),
        Endpoint::get("/api/v2/me/referrer", Access::Customer, "getOwnReferrer", read_referrer)
            .about("Returns the agent to whom the customer is bound."),
        Endpoint::write(Method::POST, "/api/v2/me/referrer", "acceptInviteCode", bind)
            .requires(Access::Customer)
            .about("Binds the customer to the agent with an invite code. Only staff can change that."),
        Endpoint::write(Method::PUT, "/api/v2/customers/{account_id}/referrer", "setCustomerReferrer", rebind)
            .needs(Permission::AgentsWrite)
            .about("Binds a customer to another agent, or to none. Placed orders keep their agents."),
    ]
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct AgentApplication {
    /// Default: the name of the customer.
    name: Option<Label<NAME_CHARS_MAX>>,
    application: Option<FreeText>,
    /// The code of the parent. It counts only for a customer without a referrer.
    invite_code: Option<Plain<String>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewReferrer {
    /// The code of an active agent, in any case.
    invite_code: String,
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("required" = ["referrer_id"]))]
struct ReferrerChange {
    #[serde(deserialize_with = "required")]
    referrer_id: Option<GivenAgent>,
}

#[derive(Serialize, JsonSchema)]
struct AgentInvitation {
    /// Whether the code is that of an active agent.
    is_valid: bool,
    /// Null unless the code is valid.
    agent_name: Option<String>,
    /// Whether customers may apply to become agents.
    applications_open: bool,
}

async fn check_code(call: Call) -> ApiResult<Json<AgentInvitation>> {
    let code = call.query()?.given("invite_code").map(str::to_owned);
    let name = match code {
        Some(code) => call.inviter(&code).await?.map(|(_, agent)| agent.name),
        None => None,
    };
    let applications_open = call.api.shop.rules()?.agents.applications_open;
    Ok(Json::new(&AgentInvitation { is_valid: name.is_some(), agent_name: name, applications_open }))
}

async fn read_own(call: Call) -> ApiResult<Json<AgentView>> {
    let rows = call.view(Reading::One).await?;
    show_read(&call, &rows, own_agent(&call, &rows)?.0)
}

/// A retry gets its stored answer, even if its invite code is no longer valid.
async fn find_sent(call: &Call, sent: &Value) -> ApiResult<SentRequest> {
    SentRequest::find(call, &identity::read(&call.api, Consistency::Linearizable, None).await?, None, sent)
}

async fn apply(mut call: Call, body: Later<OptionalValid<AgentApplication>>) -> ApiResult<Created<AgentView>> {
    let account = AccountId(call.caller.person()?);
    let Valid(given) = body.receive(&mut call).await?;
    let as_sent = json!({"name": given.name, "application": given.application, "invite_code": given.invite_code});
    let sent = find_sent(&call, &as_sent).await?;
    if let Some(written) = sent.answer()? {
        return show_created(&call, &written);
    }
    let parent = match given.invite_code.filter(|code| !code.trim().is_empty()) {
        Some(code) => Some(call.check_invite_code(&code).await?.uid()),
        None => None,
    };
    let (invite_code, by) = (new_code(&call, account.0)?, account.to_string());
    let agent = NewAgent { account, name: given.name, invite_code, parent, by };
    let request = TeamRequest::Apply { agent, application: given.application.unwrap_or_default() };
    show_created(&call, &call.write_under(sent.key, team_command(request)).await?)
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Referrer")]
struct ReferrerView {
    customer_id: Text<AccountId>,
    /// The agent to whom the customer is bound; null for none.
    referrer_id: Option<DocumentId<Agent>>,
    /// The name of that agent.
    referrer_name: Option<String>,
}

fn referrer_view(
    rows: &ReadView,
    account: AccountId,
    referrer: Option<DocumentId<Agent>>,
) -> ApiResult<Json<ReferrerView>> {
    let name = name_of(rows, referrer)?;
    let body = ReferrerView { customer_id: Text(account), referrer_id: referrer, referrer_name: name };
    Ok(Json::new(&body))
}

async fn read_referrer(call: Call) -> ApiResult<Json<ReferrerView>> {
    let account = AccountId(call.caller.person()?);
    let rows = call.view(Reading::One).await?;
    let referrer = rows.content::<Customer>(account.0)?.and_then(|customer| customer.referrer_id);
    Ok(referrer_view(&rows, account, referrer)?.read(&rows))
}

fn show_bound(call: &Call, written: &Written) -> ApiResult<Json<ReferrerView>> {
    let (rows, customer) = (call.api.shop.read_local()?, written_document(written)?.read::<Customer>()?);
    Ok(referrer_view(&rows, customer.account_id, customer.referrer_id)?.written(written))
}

async fn bind(mut call: Call, body: Later<JsonBody<NewReferrer>>) -> ApiResult<Json<ReferrerView>> {
    let account = AccountId(call.caller.person()?);
    let JsonBody(NewReferrer { invite_code }) = body.receive(&mut call).await?;
    let as_sent = json!({"invite_code": invite_code});
    let sent = find_sent(&call, &as_sent).await?;
    let written = if let Some(written) = sent.answer()? {
        written
    } else {
        let referrer = call.check_invite_code(&invite_code).await?.uid();
        call.write_under(sent.key, team_command(TeamRequest::Bind { account, referrer })).await?
    };
    show_bound(&call, &written)
}

async fn rebind(mut call: Call, body: Later<Valid<ReferrerChange>>) -> ApiResult<Json<ReferrerView>> {
    let account = call.account_id()?;
    let referrer = body.receive(&mut call).await?.0.referrer_id.map(PrefixedId::uid);
    // The response names the agent, which this node may not have applied yet.
    identity::read(&call.api, Consistency::Linearizable, None).await?;
    let request = TeamRequest::Rebind { account, referrer, by: call.principal().public_name() };
    show_bound(&call, &call.write(team_command(request)).await?)
}
