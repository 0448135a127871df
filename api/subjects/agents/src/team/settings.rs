//! `/config/agents`: whether the shop works with agents, and the rules of their withdrawals.

use agora_api_base::{
    documents::json_text,
    endpoint::{Call, Endpoint},
    forms::{
        Form, PatchBody, RuleWrite,
        replace::{self, ReplacedView},
    },
    response::{
        problem::{ApiResult, Code, Problem},
        reply::Reply,
        schema::merge,
    },
};
use agora_domain::{
    Command,
    agents::AgentSettings,
    document::{DocumentBody, DocumentOperation},
    people::Permission,
    pricing::CheckedRule,
};
use http::Method;
use schemars::JsonSchema;
use serde_json::{Value, json};

const PATH: &str = "/api/v2/config/agents";

static FORM: Form<AgentSettings> = Form::new(|settings, reader| {
    reader.report(settings.withdrawals.faults());
    Ok(settings)
});

/// The fields that `show_protections` adds to a response if they are not stored.
#[derive(JsonSchema)]
#[schemars(description = "", extend("required" = [
    "release_after_returns", "debts_set_off", "new_payees_confirmed", "unpaid_restocks_max_bps"
]))]
struct AgentProtections {}

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        replace::read::<AgentSettings>(PATH, "getAgentSettings")
            .needs(Permission::AgentsRead)
            .about("Returns the settings of agents and of their withdrawals.")
            .returns::<ReplacedView<AgentSettings, AgentProtections>>(),
        Endpoint::write(Method::PATCH, PATH, "changeAgentSettings", patch)
            .versioned()
            .needs(Permission::AgentsWrite)
            .about("Changes some settings of agents. A change of `withdrawals` or of a protection also needs `settings:write`.")
            .body::<PatchBody<AgentSettings>>()
            .returns::<ReplacedView<AgentSettings, AgentProtections>>(),
    ]
}

async fn patch(mut call: Call) -> ApiResult<Reply> {
    let may_set_rules = call.may(Permission::SettingsWrite);
    let command = |write: &RuleWrite| {
        let stored = Some(write.stored_content::<AgentSettings>()?).filter(Value::is_object);
        let before = stored.unwrap_or_else(|| json!(AgentSettings::default()));
        let after: AgentSettings = write.read(|reader| {
            if write.given == json!({}) {
                reader.wrong("", "REQUIRED", "must have at least one field");
            }
            reader.rule(&FORM, &write.given, &before)
        })?;
        // They limit those who manage agents, and decide whether test money earns.
        let switches = json!({"enabled": after.enabled, "applications_open": after.applications_open});
        if !may_set_rules && json!(after) != merge([before, switches]) {
            let detail = "changing withdrawals or a protection needs the permission settings:write";
            return Err(Problem::new(Code::Forbidden, detail));
        }
        write.request::<AgentSettings>(DocumentOperation::Put(json_text(&after))).map(Command::Document)
    };
    let written = replace::receive(&mut call, AgentSettings::KIND.only_id()).await?.submit(&call, command).await?;
    replace::show_written::<AgentSettings>(&written, ())
}
