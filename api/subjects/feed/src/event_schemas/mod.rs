//! `/schemas/events`: the JSON Schema of the `data` of each event type.
//!
//! These schemas are built from those of the OpenAPI document, and are not part of it: generated
//! clients would get hundreds of classes that no operation uses.

mod documents;
mod entities;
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
        schema::{about, boolean, count, list, object, open_object, string},
    },
};
use agora_domain::document::all_kinds;
use serde_json::{Map, Value, json};

use crate::events::{DATA_VERSION, aliases, all_types, without_alias};

const LIST_PATH: &str = "/api/v2/schemas/events";
/// The beginning of a reference in the OpenAPI document.
const COMPONENTS: &str = "#/components/schemas/";

/// `components` builds the schemas of the OpenAPI document. It is a parameter because they belong to
/// all subjects, and this crate does not know them.
pub fn endpoints(components: fn() -> Value) -> Vec<Endpoint> {
    let handler = move |call| show(call, components);
    vec![
        Endpoint::get(LIST_PATH, Access::Public, "listEventTypes", list_types)
            .about("Lists all event types, with the addresses of their schemas.")
            .gives("EventTypes"),
        Endpoint::get("/api/v2/schemas/events/{type}/{version}", Access::Public, "getEventSchema", handler)
            .about("Returns the JSON Schema of the `data` of an event type.")
            .describes(parameter)
            .may_fail_with(&[Code::NotFound])
            .gives("EventSchema"),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    match name {
        "type" => Some(parameters::like("order.order.paid", "The `type` of an event, or its alias.")),
        "version" => Some(about(json!({"type": "integer", "examples": [DATA_VERSION]}), "The `version` of an event.")),
        _ => None,
    }
}

pub(crate) fn schemas() -> Value {
    json!({
        "EventType": object([
            ("type", string()),
            ("version", count()),
            ("aggregate", string()),
            ("aliases", json!({"type": "array", "items": string()})),
            ("bookkeeping", boolean()),
            ("schema_url", json!({"type": "string", "examples": ["/api/v2/schemas/events/order.order.paid/1"]})),
        ]),
        "EventTypes": object([("data", list("EventType"))]),
        "EventSchema": open_object([]),
    })
}

/// Returns the schema of the data of each event type. References lead into the OpenAPI document,
/// whose schemas are `components`.
pub fn data_schemas(components: &Value) -> BTreeMap<String, Value> {
    all_types().map(|one| (one.name.to_string(), data_schema(one.aggregate, &one.name, components))).collect()
}

fn data_schema(aggregate: &str, event_type: &str, components: &Value) -> Value {
    match all_kinds().find(|rules| rules.kind.name == aggregate) {
        Some(rules) => documents::schema(rules, event_type, components),
        None => entities::schema(aggregate, event_type, components),
    }
}

async fn list_types(_: Call) -> ApiResult<Reply> {
    static TEXT: OnceLock<String> = OnceLock::new();
    let text = made_once(&TEXT, || described_types().to_string()).await?;
    Ok(Reply::text(text.clone(), "application/json"))
}

fn described_types() -> Value {
    let mut types: Vec<_> = all_types().collect();
    types.sort_by(|one, other| one.name.cmp(&other.name));
    let describe = types.iter().map(|one| {
        let aliases: Vec<_> = aliases().filter(|(_, name)| *name == one.name).map(|(alias, _)| alias).collect();
        json!({
            "type": one.name,
            "version": DATA_VERSION,
            "aggregate": one.aggregate,
            "aliases": aliases,
            "bookkeeping": one.is_bookkeeping,
            "schema_url": format!("{LIST_PATH}/{}/{DATA_VERSION}", one.name),
        })
    });
    json!({"data": describe.collect::<Value>()})
}

async fn show(call: Call, components: fn() -> Value) -> ApiResult<Reply> {
    static TEXTS: OnceLock<BTreeMap<String, String>> = OnceLock::new();
    let texts = made_once(&TEXTS, move || {
        let components = components();
        let text = |(name, schema): (String, Value)| {
            let text = standalone(&name, schema, &components).to_string();
            (name, text)
        };
        data_schemas(&components).into_iter().map(text).collect()
    });
    let texts = texts.await?;
    let (name, version) = (call.param("type"), call.param("version"));
    let text = texts.get(without_alias(name)).filter(|_| version == DATA_VERSION.to_string());
    let text = text.ok_or_else(|| Problem::not_found("event schema", format!("{name}/{version}")))?;
    Ok(Reply::text(text.clone(), "application/json"))
}

/// Returns a schema that contains all those to which it refers.
fn standalone(name: &str, mut schema: Value, components: &Value) -> Value {
    let (mut definitions, mut needed) = (Map::new(), Vec::new());
    redirect_references(&mut schema, &mut needed);
    while let Some(name) = needed.pop() {
        if !definitions.contains_key(&name) {
            let mut definition = components[&name].clone();
            redirect_references(&mut definition, &mut needed);
            definitions.insert(name, definition);
        }
    }
    schema["$schema"] = "https://json-schema.org/draft/2020-12/schema".into();
    schema["title"] = name.into();
    schema["$defs"] = definitions.into();
    schema
}

/// Points the references in a schema to `$defs`, and adds their names to `needed`.
fn redirect_references(schema: &mut Value, needed: &mut Vec<String>) {
    match schema {
        Value::String(text) => {
            if let Some(name) = text.strip_prefix(COMPONENTS).map(str::to_owned) {
                *text = format!("#/$defs/{name}");
                needed.push(name);
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| redirect_references(item, needed)),
        Value::Object(fields) => fields.values_mut().for_each(|field| redirect_references(field, needed)),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}
