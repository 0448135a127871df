//! `/config/agents`: whether the shop works with agents, and the rules of their withdrawals.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, SentBody},
    forms::{
        Form, PatchBody, RuleWrite,
        replace::{self, ReplacedView},
    },
    request::headers::{Expected, Reading},
    response::{
        problem::{ApiResult, Code, Problem},
        schema::merge,
        typed::Json,
    },
};
use agora_domain::{agents::AgentSettings, check::CheckedRule, document::DocumentBody, people::Permission};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

const PATH: &str = "/api/v2/config/agents";

static FORM: Form<AgentSettings> = Form::new(|settings, reader| {
    reader.report(settings.withdrawals.faults());
    Ok(settings)
});

/// The fields that `show_protections` adds to a response if they are not stored.
#[derive(Serialize, JsonSchema)]
#[schemars(description = "", extend("required" = [
    "release_after_returns", "debts_set_off", "new_payees_confirmed", "unpaid_restocks_max_bps"
]))]
struct AgentProtections {}

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getAgentSettings", read)
            .needs(Permission::AgentsRead)
            .about("Returns the settings of agents and of their withdrawals."),
        Endpoint::write(Method::PATCH, PATH, "changeAgentSettings", patch)
            .needs(Permission::AgentsWrite)
            .about("Changes some settings of agents. A change of `withdrawals` or of a protection also needs `settings:write`."),
    ]
}

async fn read(call: Call) -> ApiResult<Json<ReplacedView<AgentSettings, AgentProtections>>> {
    replace::stored(&call.view(Reading::One).await?, AgentSettings::KIND.only_id(), AgentProtections {})
}

async fn patch(
    call: Call,
    expected: Expected,
    sent: SentBody<PatchBody<AgentSettings>>,
) -> ApiResult<Json<ReplacedView<AgentSettings, AgentProtections>>> {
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
        write.replace_with(&after)
    };
    let write = replace::begin(&call, AgentSettings::KIND.only_id(), expected, &sent).await?;
    replace::written(&write.submit(&call, command).await?, AgentProtections {})
}
