//! `/cluster/alert-routing` and `/cluster/alert-silences`.

use agora_api_base::{
    access::auth::Access,
    documents::{
        self,
        forms::{
            form::{FieldType, FormField, SchemaPurpose, form_schema, optional, preset, required, several},
            reader::RuleReader,
            replace,
            write::RuleWrite,
        },
        json_text,
    },
    endpoint::{Call, Endpoint, written_document},
    kinds::{AlertRoute, AlertRouting, NotificationChannel},
    request::headers::Reading,
    response::{
        page,
        problem::{ApiResult, Problem, Success},
        reply::Reply,
    },
    state::ApiState,
    vault::KeyVault,
};
use agora_api_notifications::channels;
use agora_domain::{
    Command,
    command::NAME_CHARS_MAX,
    document::{DocumentBody, DocumentId, DocumentOperation, ListKey},
    id::PrefixedId,
    messages::Medium,
    people::Permission,
    pricing::RuleCheck,
    time::{DAY_MS, TimeSpan, Timestamp},
};
use http::Method;
use serde_json::{Value, json};

use crate::{
    delivery::PagerDutyClient,
    policy::lineage_text,
    rules::{LEVELS, RULE_NAMES},
    silence::AlertSilence,
};

const ROUTING: &str = "/api/v2/cluster/alert-routing";
const SILENCES: &str = "/api/v2/cluster/alert-silences";
const SILENCE: &str = "/api/v2/cluster/alert-silences/{alert_silence_id}";
/// Maximum number of routes.
const ROUTES_MAX: usize = 20;
/// Maximum number of rules in a silence.
const SILENCED_MAX: usize = 200;
const SILENCE_MS_MAX: u64 = 30 * DAY_MS.unsigned_abs();
const ROUTING_KEY_CHARS: usize = 32;

pub fn endpoints() -> Vec<Endpoint> {
    let all = [
        Endpoint::get(ROUTING, Access::Admin, "getAlertRouting", read_routing)
            .needs(Permission::ClusterRead)
            .about("Returns who receives which alerts, beyond the defaults of the channels.")
            .gives("AlertRouting"),
        Endpoint::write(Method::PUT, ROUTING, "replaceAlertRouting", put_routing)
            .needs(Permission::ClusterWrite)
            .or_needs(&[Permission::StaffWrite])
            .about("Replaces the routing of alerts, if `If-Match` names its version.")
            .versioned()
            .takes("NewAlertRouting")
            .gives("AlertRouting"),
        Endpoint::write(Method::POST, SILENCES, "createAlertSilence", create_silence)
            .needs(Permission::ClusterWrite)
            .or_needs(&[Permission::StaffWrite])
            .about("Stops the messages of some rules for a time. The end of an alert that was sent is still sent.")
            .takes("NewAlertSilence")
            .makes("AlertSilence"),
        documents::list::<AlertSilence>(SILENCES, "listAlertSilences", |_| Ok(ListKey::ALL))
            .needs(Permission::ClusterRead)
            .about("Lists the silences that have not ended, oldest first.")
            .reads(&["limit", "cursor"])
            .gives("AlertSilencePage"),
        documents::read::<AlertSilence>(SILENCE, "getAlertSilence")
            .needs(Permission::ClusterRead)
            .about("Returns a silence.")
            .gives("AlertSilence"),
        documents::delete::<AlertSilence>(SILENCE, "deleteAlertSilence")
            .needs(Permission::ClusterWrite)
            .or_needs(&[Permission::StaffWrite])
            .about("Ends a silence early."),
    ];
    all.into_iter().map(|endpoint| endpoint.requires(Access::Admin)).collect()
}

pub fn schemas() -> Value {
    let mut all = replace::schemas::<AlertRouting>("AlertRouting", &routing_fields());
    let stored = silence_fields(required("ends_at", FieldType::End));
    all["NewAlertRouting"] = form_schema(&new_routing_fields(), SchemaPurpose::New);
    all["AlertSilence"] = documents::schema::<AlertSilence>(form_schema(&stored, SchemaPurpose::Response));
    all["NewAlertSilence"] = form_schema(&new_silence_fields(), SchemaPurpose::New);
    all["AlertSilencePage"] = page::schema("AlertSilence");
    all
}

fn routing_fields() -> Vec<FormField> {
    let route = |mut fields: Vec<FormField>| {
        fields.push(preset("level", FieldType::Choice(LEVELS), "P2"));
        fields.push(preset("after_minutes", FieldType::Whole(0..=24 * 60), 0));
        FieldType::Object(fields)
    };
    let channel = required("channel_id", FieldType::document::<NotificationChannel>());
    let recipient = optional("recipient", FieldType::Text("oncall@example.com"));
    vec![
        several("routes", route(vec![channel, recipient])).items(0..=ROUTES_MAX),
        several("disabled_rules", FieldType::Choice(RULE_NAMES.as_slice())),
        optional("pagerduty", route(vec![required("url", FieldType::Text("https://events.pagerduty.com/v2/enqueue"))])),
    ]
}

fn new_routing_fields() -> Vec<FormField> {
    [routing_fields(), vec![optional("routing_key", FieldType::Text("the 32 characters from PagerDuty"))]].concat()
}

fn silence_fields(end: FormField) -> Vec<FormField> {
    vec![
        required("rules", FieldType::Choice(RULE_NAMES.as_slice()).list()).items(1..=SILENCED_MAX),
        optional("label", FieldType::Text("node=2")),
        required("reason", FieldType::Name),
        end,
    ]
}

fn new_silence_fields() -> Vec<FormField> {
    silence_fields(preset("duration", FieldType::Duration, "1h"))
}

/// Removes a field that is not stored, and returns its text.
fn take(content: &mut Value, name: &str) -> Option<String> {
    Some(content.as_object_mut()?.remove(name)?.as_str()?.trim().to_owned())
}

async fn read_routing(call: Call) -> ApiResult<Reply> {
    replace::show_stored::<AlertRouting>(&call.view(Reading::One).await?, AlertRouting::KIND.only_id(), json!({}))
}

async fn put_routing(mut call: Call) -> ApiResult<Reply> {
    let write = replace::receive(&mut call, AlertRouting::KIND.only_id()).await?;
    let command = |write: &RuleWrite| -> ApiResult<Command> {
        let routing = write.read(|reader| routing(&call.api, reader, &write.given))?;
        write.request::<AlertRouting>(DocumentOperation::Put(json_text(&routing))).map(Command::Document)
    };
    let written = write.submit(&call, command).await?;
    replace::show_written::<AlertRouting>(&written, json!({}))
}

fn routing(api: &ApiState, reader: &mut RuleReader<'_>, given: &Value) -> ApiResult<Option<AlertRouting>> {
    let mut content = reader.object("", &new_routing_fields(), given, &Value::Null)?;
    if reader.check.has_errors() {
        return Ok(None);
    }
    let mut key = take(&mut content, "routing_key");
    let mut new = AlertRouting::parse(&content.to_string()).map_err(Problem::storage)?;
    let mut check = RuleCheck::default();
    check.list("/routes", &new.routes, ROUTES_MAX);
    for (at, route) in new.routes.iter_mut().take(ROUTES_MAX).enumerate() {
        check_route(reader, at, route)?;
    }
    if let Some(route) = &new.pagerduty {
        let rules = api.part::<PagerDutyClient>().0.rules();
        match rules.check_url(&route.url) {
            Ok(url) if url.scheme() == "https" || rules.private_networks => {}
            Ok(_) => check.add("/pagerduty/url", "INVALID", "must begin with https://"),
            Err(reason) => check.add("/pagerduty/url", "INVALID", reason),
        }
        let is_key = |key: &str| key.len() == ROUTING_KEY_CHARS && key.bytes().all(|byte| byte.is_ascii_alphanumeric());
        let message = "must be the 32 letters and digits of an integration key for the Events API v2";
        check.require(key.as_deref().is_none_or(is_key), "/routing_key", message);
        KeyVault::new(&api.config.keyring).conceal(&mut key);
        let old: AlertRouting = reader.rows.content(AlertRouting::KIND.only_id())?.unwrap_or_default();
        let is_same_service = old.pagerduty.is_some_and(|before| before.url == route.url);
        new.encrypted_routing_key = key.or(old.encrypted_routing_key.filter(|_| is_same_service));
        if new.encrypted_routing_key.is_none() {
            check.add("/routing_key", "REQUIRED", "is required for a new address of PagerDuty");
        }
    } else {
        check.require(key.is_none(), "/routing_key", "needs `pagerduty`");
    }
    reader.report(check.0);
    Ok(Some(AlertRouting { lineage: lineage_text(api), ..new }))
}

fn check_route(reader: &mut RuleReader<'_>, at: usize, route: &mut AlertRoute) -> ApiResult<()> {
    let Ok(id) = DocumentId::<NotificationChannel>::parse_prefixed(&route.channel_id) else { return Ok(()) };
    let channel: NotificationChannel = documents::find(reader.rows, id)?.read()?;
    route.channel_id = id.to_string();
    let pointer = format!("/routes/{at}/recipient");
    match (channel.medium, route.recipient.take()) {
        (Medium::Wechat, _) => reader.wrong(format!("/routes/{at}/channel_id"), "INVALID", "reaches only buyers"),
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

async fn create_silence(mut call: Call) -> ApiResult<Reply> {
    let write = RuleWrite::receive(&mut call, None).await?;
    let now_ms = call.api.shop.wall_ms();
    let command = |write: &RuleWrite| -> ApiResult<Command> {
        let silence = write.read(|reader| silence(reader, &write.given, now_ms))?;
        write.request::<AlertSilence>(DocumentOperation::Create(json_text(&silence))).map(Command::Document)
    };
    let written = write.submit(&call, command).await?;
    let document = written_document(&written)?;
    let location = format!("{SILENCES}/{}", DocumentId::<AlertSilence>::from(document.id));
    Ok(documents::show_written::<AlertSilence>(&written, document, Success::Created)?.at(location))
}

fn silence(reader: &mut RuleReader<'_>, given: &Value, now_ms: i64) -> ApiResult<Option<AlertSilence>> {
    let mut content = reader.object("", &new_silence_fields(), given, &Value::Null)?;
    if reader.check.has_errors() {
        return Ok(None);
    }
    let ms = take(&mut content, "duration").and_then(|text| text.parse::<TimeSpan>().ok()).map_or(0, |span| span.ms);
    content["ends_at"] = json!(Timestamp::clamped(now_ms.saturating_add_unsigned(ms)));
    let new = AlertSilence::parse(&content.to_string()).map_err(Problem::storage)?;
    let mut check = RuleCheck::default();
    check.require((1_000..=SILENCE_MS_MAX).contains(&ms), "/duration", "must be a duration from 1s to 30d");
    check.require(!new.rules.is_empty(), "/rules", "must name at least one rule");
    check.list("/rules", &new.rules, SILENCED_MAX);
    check.line("/reason", &new.reason, NAME_CHARS_MAX);
    let is_word = |word: &str| !word.is_empty() && word.len() <= NAME_CHARS_MAX && !word.contains([' ', '"', ',']);
    let is_label = |label: &str| label.split_once('=').is_some_and(|(name, value)| is_word(name) && is_word(value));
    check.require(new.label.as_deref().is_none_or(is_label), "/label", "must be one label, such as node=2");
    reader.report(check.0);
    Ok(Some(new))
}
