//! The fields of a sink that a client sets, and their checks.

use std::sync::LazyLock;

use agora_api_base::{
    documents::forms::{
        form::{FieldType, FormField, STATUSES, optional, preset, required},
        reader::{Form, RuleReader},
    },
    kinds::{Sink, WebhookStatus},
    response::problem::ApiResult,
    shared::bucket::bucket_fields,
};
use agora_api_feed::events::TypeFilter;
use agora_domain::{people::Permission, pricing::CheckedRule};
use serde_json::{Value, json};

use crate::webhooks::{INDEX_MAX, TYPES_MAX};

pub static FORM: Form<Sink> = Form::new(fields, checked).checking_changes(check_change);

static PERMISSIONS: LazyLock<Vec<&str>> = LazyLock::new(|| Permission::ALL.iter().map(|one| one.as_str()).collect());

fn broker(server: &'static str, place: FormField, auths: &'static [&'static str]) -> FieldType {
    FieldType::Object(vec![
        required("servers", FieldType::Text(server).list())
            .items(1..=Sink::SERVERS_MAX)
            .about("Each as `host:port`. They are tried in this order."),
        preset("tls", FieldType::Flag, true).about("Whether connections must be encrypted."),
        place,
        preset("auth", FieldType::Choice(auths), "NONE").about("How the shop signs in, with the sink's `secret`."),
        optional("username", FieldType::Text("shop")).about("The user to whom a password belongs."),
    ])
}

fn fields() -> Vec<FormField> {
    let prefix = preset("subject_prefix", FieldType::Text("agora"), "agora")
        .about("An event has the subject `{subject_prefix}.{type}`. A stream must store these subjects.");
    let topic = preset("topic", FieldType::Text("agora-events"), "agora").about("It receives all events.");
    vec![
        required("name", FieldType::Name),
        preset("types", FieldType::Text("order.*").list(), json!(["*"])).items(1..=TYPES_MAX),
        preset("status", FieldType::Choice(STATUSES), "ACTIVE"),
        optional("nats", broker("localhost:4222", prefix, &["NONE", "PASSWORD", "TOKEN", "JWT", "NKEY"])),
        optional("kafka", broker("localhost:9092", topic, &["NONE", "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"])),
        optional("s3", bucket_fields()),
        preset("batch_seconds", FieldType::Whole(1..=3_600), 60),
        optional("secret", FieldType::Text("the password")).about(
            "The password, token, credentials or key. It is never returned, and needed again for other servers.",
        ),
        optional("permissions", FieldType::Choice(PERMISSIONS.as_slice()).list()).fixed(),
        optional("from_index", FieldType::Whole(1..=INDEX_MAX)).fixed(),
    ]
}

#[allow(clippy::unnecessary_wraps, reason = "the signature is that of a form")]
fn checked(sink: Sink, reader: &mut RuleReader<'_>) -> ApiResult<Sink> {
    reader.report(sink.faults());
    if !(1..=TYPES_MAX).contains(&sink.types.len()) {
        reader.wrong("/types", "WRONG_LENGTH", format_args!("must have 1 to {TYPES_MAX} items"));
    } else if let Err(message) = TypeFilter::parse(&sink.types) {
        reader.wrong("/types", "INVALID", message);
    }
    Ok(sink)
}

fn check_change(after: &Sink, before: &Sink, given: &Value, reader: &mut RuleReader<'_>) {
    if before.status == WebhookStatus::Disabled && after.status != before.status {
        reader.wrong("/status", "INVALID", format_args!("is DISABLED: resume the sink"));
    }
    // Otherwise a client could have the secret sent to its own server.
    if after.secret.is_some() && given.get("secret").is_none() && !after.has_servers_of(before) {
        reader.wrong("/secret", "REQUIRED", format_args!("is required again for other servers"));
    }
}
