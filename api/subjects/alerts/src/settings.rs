//! `/cluster/alert-routing` and `/cluster/alert-silences`.

use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint, SentBody, written_document},
    forms::{
        Form, FormBody, RuleReader, RuleWrite,
        replace::{self, ReplacedView},
        without_faults,
    },
    kinds::{AlertRoute, AlertRouting, NotificationChannel, PagerDutyRoute},
    request::headers::{Expected, Reading},
    response::{
        problem::ApiResult,
        typed::{Created, Json},
    },
    state::ApiState,
    vault::KeyVault,
};
use agora_api_notifications::channels;
use agora_domain::{
    Command, ErrorText,
    check::{Check, CheckedRule},
    command::NAME_CHARS_MAX,
    document::{DocumentBody, DocumentId, DocumentRequest, ListKey},
    form,
    id::PrefixedId,
    messages::Medium,
    people::Permission,
    time::{DAY_MS, TimeSpan, Timestamp},
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{delivery::MonitorClient, policy::lineage_text, rules::RULE_NAMES, silence::AlertSilence};

const ROUTING: &str = "/api/v2/cluster/alert-routing";
const SILENCES: &str = "/api/v2/cluster/alert-silences";
const SILENCE: &str = "/api/v2/cluster/alert-silences/{alert_silence_id}";
const SILENCE_MS_MAX: u64 = 30 * DAY_MS.unsigned_abs();
const ROUTING_KEY_CHARS: usize = 32;
const HEARTBEAT_URL_CHARS_MAX: usize = 500;

pub fn endpoints() -> Vec<Endpoint> {
    let all = [
        Endpoint::get(ROUTING, Access::Admin, "getAlertRouting", read_routing)
            .needs(Permission::ClusterRead)
            .about("Returns who receives which alerts, beyond the defaults of the channels."),
        Endpoint::write(Method::PUT, ROUTING, "replaceAlertRouting", put_routing)
            .needs(Permission::ClusterWrite)
            .or_needs(&[Permission::StaffWrite])
            .about("Replaces the routing of alerts, if `If-Match` names its version."),
        Endpoint::write(Method::POST, SILENCES, "createAlertSilence", create_silence)
            .needs(Permission::ClusterWrite)
            .or_needs(&[Permission::StaffWrite])
            .about("Stops the messages of some rules for a time. The end of an alert that was sent is still sent."),
        documents::list::<AlertSilence>(SILENCES, "listAlertSilences", |_| Ok(ListKey::ALL))
            .needs(Permission::ClusterRead)
            .about("Lists the silences that have not ended, oldest first."),
        documents::read::<AlertSilence>(SILENCE, "getAlertSilence")
            .needs(Permission::ClusterRead)
            .about("Returns a silence."),
        documents::delete::<AlertSilence>(SILENCE, "deleteAlertSilence")
            .needs(Permission::ClusterWrite)
            .or_needs(&[Permission::StaffWrite])
            .about("Ends a silence early."),
    ];
    all.into_iter().map(|endpoint| endpoint.requires(Access::Admin)).collect()
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct NewAlertRouting {
    #[schemars(length(min = 0, max = AlertRouting::ROUTES_MAX))]
    routes: Vec<AlertRoute>,
    #[schemars(transform = form::choice(&RULE_NAMES))]
    disabled_rules: Vec<String>,
    pagerduty: Option<PagerDutyRoute>,
    /// The integration key at PagerDuty. It is never returned, and is kept as long as
    /// `pagerduty.url` stays the same.
    #[schemars(transform = form::example("the 32 characters from PagerDuty"))]
    routing_key: Option<String>,
    /// The address that the shop calls every 20 seconds while it can take orders. It is never returned.
    /// Without it, the stored one stays; an empty text removes that.
    #[schemars(transform = form::example("https://hc-ping.com/your-check"))]
    heartbeat_url: Option<String>,
}

// Repeats a stored field, because only this crate knows the names of the rules.
#[derive(Serialize, JsonSchema)]
struct DisabledRules {
    /// Rules that never raise an alert.
    #[schemars(transform = form::choice(&RULE_NAMES))]
    disabled_rules: Vec<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewAlertSilence {
    #[schemars(length(min = 1, max = AlertSilence::RULES_MAX), transform = form::choice(&RULE_NAMES))]
    rules: Vec<String>,
    #[schemars(transform = form::example("node=2"))]
    label: Option<String>,
    #[schemars(transform = form::name)]
    reason: String,
    /// At most 30 days.
    #[schemars(transform = form::duration, transform = form::preset("1h"))]
    duration: String,
}

impl NewAlertSilence {
    /// Returns 0 for an invalid duration.
    fn duration_ms(&self) -> u64 {
        self.duration.parse::<TimeSpan>().map_or(0, |span| span.ms)
    }
}

impl CheckedRule for NewAlertSilence {
    fn check_rules(&self, check: &mut Check) {
        let message = ErrorText::new("must be a duration from {min} to {max}").with("min", "1s").with("max", "30d");
        check.require((1_000..=SILENCE_MS_MAX).contains(&self.duration_ms()), "/duration", message);
        check.require(!self.rules.is_empty(), "/rules", "must name at least one rule");
        check.list("/rules", &self.rules, AlertSilence::RULES_MAX);
        check.line("/reason", &self.reason, NAME_CHARS_MAX);

        let is_word = |word: &str| !word.is_empty() && word.len() <= NAME_CHARS_MAX && !word.contains([' ', '"', ',']);
        let is_label = |label: &str| label.split_once('=').is_some_and(|(name, value)| is_word(name) && is_word(value));
        check.require(self.label.as_deref().is_none_or(is_label), "/label", "must be one label, such as node=2");
    }
}

static ROUTING_FORM: Form<NewAlertRouting> = Form::plain();
static SILENCE_FORM: Form<NewAlertSilence> = Form::new(without_faults);

async fn read_routing(call: Call) -> ApiResult<Json<ReplacedView<AlertRouting, DisabledRules>>> {
    let rows = call.view(Reading::One).await?;
    let id = AlertRouting::KIND.only_id();
    let AlertRouting { disabled_rules, .. } = rows.content(id)?.unwrap_or_default();
    replace::stored(&rows, id, DisabledRules { disabled_rules })
}

async fn put_routing(
    call: Call,
    expected: Expected,
    sent: SentBody<FormBody<NewAlertRouting>>,
) -> ApiResult<Json<ReplacedView<AlertRouting, DisabledRules>>> {
    let mut write = replace::begin(&call, AlertRouting::KIND.only_id(), expected, &sent).await?;
    // A client may send back what it has read.
    if let Value::Object(fields) = &mut write.given {
        fields.remove("heartbeat_host");
    }
    let command = |write: &RuleWrite| -> ApiResult<Command> {
        let routing = write.read(|reader| routing(&call.api, reader, &write.given))?;
        write.replace_with(&routing)
    };
    let written = write.submit(&call, command).await?;
    let AlertRouting { disabled_rules, .. } = written_document(&written)?.read()?;
    replace::written(&written, DisabledRules { disabled_rules })
}

fn routing(api: &ApiState, reader: &mut RuleReader<'_>, given: &Value) -> ApiResult<Option<AlertRouting>> {
    let Some(given) = reader.rule(&ROUTING_FORM, given, &Value::Null)? else { return Ok(None) };
    let NewAlertRouting { routes, disabled_rules, pagerduty, routing_key, heartbeat_url } = given;
    let old: AlertRouting = reader.rows.content(AlertRouting::KIND.only_id())?.unwrap_or_default();
    let mut key = routing_key.map(|key| key.trim().to_owned());
    let mut new = AlertRouting { routes, disabled_rules, pagerduty, ..AlertRouting::default() };

    let mut check = Check::default();
    check.list("/routes", &new.routes, AlertRouting::ROUTES_MAX);
    for (at, route) in new.routes.iter_mut().take(AlertRouting::ROUTES_MAX).enumerate() {
        check_route(reader, at, route)?;
    }
    if let Some(route) = &new.pagerduty {
        checked_host(api, &mut check, "/pagerduty/url", &route.url);
        let is_key = |key: &str| key.len() == ROUTING_KEY_CHARS && key.bytes().all(|byte| byte.is_ascii_alphanumeric());
        let message = "must be the 32 letters and digits of an integration key for the Events API v2";
        check.require(key.as_deref().is_none_or(is_key), "/routing_key", message);
        KeyVault::new(&api.config.keyring).conceal(&mut key);
        let is_same_service = old.pagerduty.is_some_and(|before| before.url == route.url);
        new.encrypted_routing_key = key.or(old.encrypted_routing_key.filter(|_| is_same_service));
        if new.encrypted_routing_key.is_none() {
            check.wrong("/routing_key", "REQUIRED", "is required for a new address of PagerDuty");
        }
    } else {
        check.require(key.is_none(), "/routing_key", "needs `pagerduty`");
    }

    match heartbeat_url.as_deref().map(str::trim) {
        None => {
            new.heartbeat_host = old.heartbeat_host;
            new.encrypted_heartbeat_url = old.encrypted_heartbeat_url;
        }
        Some("") => {}
        Some(url) => {
            check.line("/heartbeat_url", url, HEARTBEAT_URL_CHARS_MAX);
            new.heartbeat_host = checked_host(api, &mut check, "/heartbeat_url", url);
            new.encrypted_heartbeat_url = Some(url.to_owned());
            KeyVault::new(&api.config.keyring).conceal(&mut new.encrypted_heartbeat_url);
        }
    }

    reader.report(check.faults);
    Ok(Some(AlertRouting { lineage: lineage_text(api), ..new }))
}

/// Returns the host of an address that a node may call.
fn checked_host(api: &ApiState, check: &mut Check, pointer: &str, address: &str) -> Option<String> {
    let rules = api.part::<MonitorClient>().0.rules();
    match rules.check_url(address) {
        Ok(url) if url.scheme() == "https" || rules.private_networks => return url.host_str().map(str::to_owned),
        Ok(_) => check.wrong(pointer, "INVALID", "must begin with https://"),
        Err(reason) => check.wrong(pointer, "INVALID", reason),
    }
    None
}

fn check_route(reader: &mut RuleReader<'_>, at: usize, route: &mut AlertRoute) -> ApiResult<()> {
    let Ok(id) = DocumentId::<NotificationChannel>::parse_prefixed(&route.channel_id) else { return Ok(()) };
    let channel: NotificationChannel = documents::find(reader.rows, id)?.read()?;
    route.channel_id = id.to_string();
    let pointer = format!("/routes/{at}/recipient");
    match (channel.medium, route.recipient.take()) {
        (Medium::Wechat | Medium::Alipay, _) => {
            reader.wrong(format!("/routes/{at}/channel_id"), "INVALID", "reaches only buyers")
        }
        (Medium::Email | Medium::Sms, Some(text)) => {
            route.recipient = channels::recipient(reader.check, &pointer, channel.medium, &text);
        }
        (Medium::Email | Medium::Sms, None) if channel.staff_recipients.is_empty() => {
            reader.wrong(pointer, "REQUIRED", "is required, because the channel has no recipients for staff");
        }
        (_, Some(_)) => reader.wrong(pointer, "INVALID", "is only for EMAIL and SMS"),
        (_, None) => {}
    }
    Ok(())
}

async fn create_silence(
    call: Call,
    sent: SentBody<FormBody<NewAlertSilence>>,
) -> ApiResult<Created<DocumentView<AlertSilence>>> {
    let write = RuleWrite::new(&call, &sent).await?;
    let now_ms = call.api.shop.wall_ms();
    let command = |write: &RuleWrite| -> ApiResult<Command> {
        let given = write.content(&SILENCE_FORM)?;
        let ends_at = Timestamp::clamped(now_ms.saturating_add_unsigned(given.duration_ms()));
        let silence = AlertSilence { rules: given.rules, label: given.label, reason: given.reason, ends_at };
        Ok(DocumentRequest::create(&silence).into())
    };
    documents::created(&write.submit(&call, command).await?, SILENCES)
}
