//! `/schemas/events`: the JSON Schema of the `data` of each event type.

mod derived;
pub mod samples;

use std::{collections::BTreeMap, sync::OnceLock};

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    long_work::made_once,
    request::parameters,
    response::{
        problem::{ApiResult, Code, Problem},
        reply::Reply,
        schema::about,
        typed::Json,
    },
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

pub use self::derived::{DerivedSchema, data_schemas, pushed_schema};
use crate::events::{DATA_VERSION, KnownEventType, aliases, all_types, without_alias};

const LIST_PATH: &str = "/api/v2/schemas/events";

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(LIST_PATH, Access::Public, "listEventTypes", list_types)
            .about("Lists all event types, with the addresses of their schemas."),
        Endpoint::get("/api/v2/schemas/events/{type}/{version}", Access::Public, "getEventSchema", show)
            .about("Returns the JSON Schema of the `data` of an event type.")
            .describes(parameter)
            .may_fail_with(&[Code::NotFound]),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    match name {
        "type" => Some(parameters::like("order.order.paid", "The `type` of an event, or its alias.")),
        "version" => Some(about(json!({"type": "integer", "examples": [DATA_VERSION]}), "The `version` of an event.")),
        _ => None,
    }
}

#[derive(Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "EventType")]
pub struct EventTypeView {
    /// Such as `order.order.paid`.
    #[serde(rename = "type")]
    pub kind: String,
    /// The version of the format of `data`.
    version: u32,
    /// The kind of the object that has changed.
    aggregate: String,
    /// Other names that filters accept.
    pub aliases: Vec<String>,
    /// True if the filter `*` omits it.
    bookkeeping: bool,
    /// The path of the JSON Schema of `data`.
    #[schemars(extend("examples" = ["/api/v2/schemas/events/order.order.paid/1"]))]
    schema_url: String,
}

#[derive(Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "EventTypes")]
pub struct EventTypesView {
    pub data: Vec<EventTypeView>,
}

/// A JSON Schema of draft 2020-12 that needs no other document.
#[derive(JsonSchema)]
#[schemars(rename = "EventSchema", extend("type" = "object", "additionalProperties" = true))]
struct EventSchemaView(String);

async fn list_types(_: Call) -> ApiResult<Json<EventTypesView>> {
    static TEXT: OnceLock<String> = OnceLock::new();
    let text = made_once(&TEXT, || described_types().to_string()).await?;
    Ok(Json::unchecked(Reply::text(text.clone(), "application/json")))
}

fn described_types() -> Value {
    let mut types: Vec<_> = all_types().collect();
    types.sort_by(|one, other| one.name.cmp(&other.name));
    let describe = types.iter().map(|one| {
        let aliases: Vec<_> =
            aliases().filter(|(_, name)| *name == one.name).map(|(alias, _)| alias.to_owned()).collect();
        EventTypeView {
            kind: one.name.to_string(),
            version: DATA_VERSION,
            aggregate: one.aggregate.to_owned(),
            aliases,
            bookkeeping: one.is_bookkeeping,
            schema_url: format!("{LIST_PATH}/{}/{DATA_VERSION}", one.name),
        }
    });
    json!(EventTypesView { data: describe.collect() })
}

async fn show(call: Call) -> ApiResult<Json<EventSchemaView>> {
    static TEXTS: OnceLock<BTreeMap<String, EventSchemaView>> = OnceLock::new();
    let texts = made_once(&TEXTS, || {
        let schema = |one: &KnownEventType| EventSchemaView(DerivedSchema::of_data(one, false).standalone(&one.name));
        all_types().map(|one| (one.name.to_string(), schema(&one))).collect()
    });
    let texts = texts.await?;
    let (name, version) = (call.param("type"), call.param("version"));
    let text = texts.get(without_alias(name)).filter(|_| version == DATA_VERSION.to_string());
    let EventSchemaView(text) = text.ok_or_else(|| Problem::not_found("event schema", format!("{name}/{version}")))?;
    Ok(Json::unchecked(Reply::text(text.clone(), "application/json")))
}
