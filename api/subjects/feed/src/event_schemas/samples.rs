//! Invented events, for a shop that has none of a type yet. They are derived from the schemas.

use agora_api_base::{components::referred_name, response::time::Time};
use agora_domain::document::all_kinds;
use schemars::JsonSchema;
use serde_json::{Map, Value, json};

use super::DerivedSchema;
use crate::events::{DATA_VERSION, EventView, all_types};

/// The part of all ids after their prefix. It dates from 1970, so no object has it.
const UID: &str = "00000000000000000000000001";
/// Depth from which lists are empty. That ends schemas that contain themselves.
const DEPTH_MAX: usize = 4;
/// Optional fields that a sample has too, because receivers find their own records by them.
const USUAL: [&str; 4] = ["order_id", "order_no", "user_id", "grand_total"];

struct EventSampler<'a> {
    named: &'a Map<String, Value>,
    /// The status that the last part of the type names, such as `PAID`.
    status: String,
    now_ms: i64,
}

/// Returns an invented event, or `None` if the type is unknown.
pub fn sample_event(event_type: &str, now_ms: i64) -> Option<Value> {
    let known = all_types().find(|one| one.name == event_type)?;
    let aggregate = known.aggregate;
    let prefix = match aggregate {
        "order" => "ord_",
        "sku" => "sku_",
        "account" => "acc_",
        _ => all_kinds().find(|rules| rules.kind.name == aggregate).map_or("", |rules| rules.kind.id_prefix),
    };

    let data = DerivedSchema::of_data(&known, false);
    let sampler = EventSampler { named: &data.named, status: event_type.rsplit('.').next()?.to_uppercase(), now_ms };
    let mut event = sampler.value("", &DerivedSchema::new(EventView::json_schema).inlined(), 0);
    event["type"] = event_type.into();
    event["version"] = DATA_VERSION.into();
    event["aggregate"] = aggregate.into();
    event["aggregate_id"] = format!("{prefix}{UID}").into();
    event["data"] = sampler.value("", &data.root, 0);
    Some(event)
}

impl EventSampler<'_> {
    fn value(&self, name: &str, schema: &Value, depth: usize) -> Value {
        if let Some(target) = referred_name(schema) {
            return self.value(name, &self.named[target], depth);
        }
        if let Some(options) = schema["oneOf"].as_array().or(schema["anyOf"].as_array()) {
            let is_null = usual_text(name).is_none() && options.iter().any(|option| option["type"] == "null");
            return options.first().filter(|_| !is_null).map_or(Value::Null, |first| self.value(name, first, depth));
        }
        if let Some(values) = schema["enum"].as_array() {
            let named = values.iter().find(|value| value.as_str() == Some(self.status.as_str()));
            return named.or(values.first()).cloned().unwrap_or_default();
        }
        if let Some(example) = schema["examples"].get(0) {
            return example.clone();
        }
        match schema["type"].as_str() {
            Some("object") => self.object(schema, depth),
            Some("array") if depth < DEPTH_MAX => json!([self.value(name, &schema["items"], depth + 1)]),
            Some("array") => json!([]),
            Some("string") => self.text(name, schema),
            Some("integer" | "number") => {
                let usual: i64 = if name == "amount" || name.ends_with("_minor") { 4_900 } else { 1 };
                let at_least = usual.max(schema["minimum"].as_i64().unwrap_or(usual));
                at_least.min(schema["maximum"].as_i64().unwrap_or(at_least)).into()
            }
            Some("boolean") => false.into(),
            // The field can have any value.
            Some(_) | None => Value::Null,
        }
    }

    fn object(&self, schema: &Value, depth: usize) -> Value {
        let required = schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let usual = USUAL.into_iter().filter(|name| schema["properties"].get(*name).is_some());
        let field = |name: &str| (name.to_owned(), self.value(name, &schema["properties"][name], depth + 1));
        let mut fields: Map<_, _> = required.map(field).collect();
        fields.extend(usual.map(field));
        fields.into()
    }

    fn text(&self, name: &str, schema: &Value) -> Value {
        if schema["format"] == "date-time" {
            return json!(Time(self.now_ms));
        }
        let text = match schema["pattern"].as_str().map(|pattern| pattern.trim_matches(['^', '$'])) {
            None => usual_text(name).unwrap_or("example").to_owned(),
            Some("[A-Z]{3}") => "CNY".to_owned(),
            Some("[A-Z]{2}") => "CN".to_owned(),
            Some("[0-9a-f]{32}") => "0".repeat(32),
            Some("[0-9a-f]{64}") => "0".repeat(64),
            Some(pattern) if pattern.starts_with("wx") => "wx0000000000000000".to_owned(),
            Some(pattern) if pattern.starts_with("(default|") => "default".to_owned(),
            Some(pattern) => match pattern.split_once("[0-7]") {
                Some((prefix, _)) => format!("{}{UID}", prefix.trim_matches(['(', ')', '?'])),
                None => "EXAMPLE".to_owned(),
            },
        };
        text.into()
    }
}

fn usual_text(name: &str) -> Option<&'static str> {
    match name {
        "name" | "title" => Some("Example"),
        "email" => Some("ada@example.com"),
        "sku_code" | "code" => Some("EXAMPLE"),
        "order_no" => Some(UID),
        _ => None,
    }
}
