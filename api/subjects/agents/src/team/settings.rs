//! `/config/agents`: whether the shop works with agents, and the rules of their withdrawals.

use agora_api_base::{
    access::auth::Access,
    documents::{
        forms::{
            form::{FieldType, FormField, SchemaPurpose, flag, form_schema, optional, preset},
            reader::Form,
            replace,
            write::RuleWrite,
        },
        json_text,
    },
    endpoint::{Call, Endpoint},
    request::headers::Reading,
    response::{
        problem::{ApiResult, Code, Problem},
        reply::Reply,
        schema::merge,
    },
};
use agora_domain::{
    Command,
    agents::{AgentSettings, WITHDRAWAL_FEE_BPS_MAX, WithdrawalRules},
    document::{DocumentBody, DocumentOperation},
    people::Permission,
    pricing::CheckedRule,
};
use http::Method;
use serde_json::{Value, json};

const PATH: &str = "/api/v2/config/agents";
const CHANNELS: &[&str] = &["wallet", "bank_transfer", "wechat", "alipay", "mock"];

static FORM: Form<AgentSettings> = Form::new(fields, |settings, reader| {
    reader.report(settings.withdrawals.faults());
    Ok(settings)
});

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getAgentSettings", read)
            .needs(Permission::AgentsRead)
            .about("Returns the settings of agents and of their withdrawals.")
            .gives("AgentSettings"),
        Endpoint::write(Method::PATCH, PATH, "changeAgentSettings", patch)
            .versioned()
            .needs(Permission::AgentsWrite)
            .about("Changes some settings of agents. A change of `withdrawals` or of a protection also needs `settings:write`.")
            .takes("AgentSettingsPatch")
            .gives("AgentSettings"),
    ]
}

pub(super) fn schemas() -> Value {
    let response = replace::schemas::<AgentSettings>("AgentSettings", &fields())["AgentSettings"].take();
    json!({"AgentSettings": response, "AgentSettingsPatch": form_schema(&fields(), SchemaPurpose::Patch)})
}

fn fields() -> Vec<FormField> {
    let amount = |name, description| optional(name, FieldType::PRICE).about(description);
    let withdrawals = vec![
        preset("channels", FieldType::Choice(CHANNELS).list(), json!(WithdrawalRules::default().channels))
            .items(0..=CHANNELS.len())
            .about("The ways in which agents can be paid."),
        preset("fee_bps", FieldType::Whole(0..=WITHDRAWAL_FEE_BPS_MAX.into()), 0)
            .about("The fee in basis points, rounded down. The payee receives the rest."),
        amount("approval_above_minor", "A larger withdrawal needs a second reviewer. Null for none."),
        amount("daily_limit_minor", "The largest sum that one agent can request in a day. Null for no limit."),
        amount("max_minor", "The largest withdrawal. Null for no limit."),
        amount("min_minor", "The smallest withdrawal. Null for no limit."),
    ];
    vec![
        flag("enabled"),
        flag("applications_open"),
        flag("release_after_returns").about("Whether a commission stays frozen while its buyer can return goods."),
        flag("debts_set_off")
            .about("Whether a debt is taken from the agent's own refunds, and from withdrawals to the wallet."),
        flag("new_payees_confirmed")
            .about("Whether an agent must confirm a new account that somebody else has entered."),
        optional("unpaid_restocks_max_bps", FieldType::Whole(1..=10_000))
            .about("The share of a SKU's stock that the unpaid restocks of all agents may hold. Null for no limit."),
        preset("withdrawals", FieldType::Object(withdrawals), json!({}))
            .about("The rules of withdrawals. Amounts are in minor units of the shop's currency."),
    ]
}

async fn read(call: Call) -> ApiResult<Reply> {
    let rows = call.view(Reading::One).await?;
    replace::show_stored::<AgentSettings>(&rows, AgentSettings::KIND.only_id(), json!({}))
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
    replace::show_written::<AgentSettings>(&written, json!({}))
}
