//! Derives the schemas of events from the types of their data.
//!
//! They do not share the names of the OpenAPI document: a stored type can have the name of a different
//! view, and generated clients would get hundreds of classes that no operation uses.

use std::collections::BTreeMap;

use agora_api_base::{
    components::{DeriveSchema, SCHEMAS_PATH, SchemaSet, descriptions, references, referred_name},
    documents::remove_fields,
    request::body::Nothing,
    response::schema::merge,
};
use agora_domain::{
    agents::Commission,
    document::{DocumentBody, DocumentRules, all_kinds},
    feed_cursor::FeedCursor,
};
use schemars::JsonSchema;
use serde_json::{Map, Value, json};

use crate::events::{
    CommissionEventFields, KnownEventType, PushedEventView, PushedOrderFields, all_types, entity_schema,
};

/// The schemas of the OpenAPI document to which events refer.
const SHARED: [&str; 4] = ["Money", "OrderStatus", "PaymentMethod", "Permission"];

/// A schema, and those to which it refers.
pub struct DerivedSchema {
    pub(super) root: Value,
    pub(super) named: Map<String, Value>,
}

impl DerivedSchema {
    pub fn new(derive: DeriveSchema) -> Self {
        let mut set = SchemaSet::of_responses();
        let mut root = set.add(derive);
        let mut named = set.into_named();
        named.values_mut().chain([&mut root]).for_each(descriptions::finish);
        Self { root, named }
    }

    /// Returns the schema of the `data` of an event, which may also be one of the feed unless `is_pushed`.
    pub(super) fn of_data(event_type: &KnownEventType, is_pushed: bool) -> Self {
        let KnownEventType { name, aggregate, .. } = event_type;
        if let Some(rules) = all_kinds().find(|rules| rules.kind.name == *aggregate) {
            return Self::of_document(rules, name);
        }

        let schema = Self::new(entity_schema(aggregate, name));
        if *aggregate == "order" { schema.with(PushedOrderFields::json_schema, is_pushed) } else { schema }
    }

    fn of_document(rules: &DocumentRules, event_type: &str) -> Self {
        if event_type == rules.kind.event_type("deleted") {
            return Self::new(Nothing::json_schema).about("The object was deleted, so the event has no data.");
        }

        let text = format!("The {} after the change.", rules.kind.name.replace('_', " "));
        let schema = Self::new(rules.schema).without(rules.secrets).about(&text);
        if rules.kind.name == Commission::KIND.name {
            schema.with(CommissionEventFields::json_schema, true)
        } else {
            schema
        }
    }

    fn about(mut self, text: &str) -> Self {
        self.root["description"] = text.into();
        self
    }

    fn without(mut self, fields: &[&str]) -> Self {
        if let Ok(root) = (&mut self.root).try_into() {
            remove_fields(root, fields);
        }
        self
    }

    /// Adds the fields of another type. They are all optional unless `is_present`.
    fn with(mut self, fields: DeriveSchema, is_present: bool) -> Self {
        let Self { mut root, named } = Self::new(fields);
        self.named.extend(named);
        self.root["properties"] = merge([root["properties"].take(), self.root["properties"].take()]);

        if is_present
            && let Some((own, added)) = self.root["required"].as_array_mut().zip(root["required"].as_array_mut())
        {
            added.retain(|name| !own.contains(name));
            own.append(added);
        }
        self
    }

    /// Returns the text of a schema that needs no other document.
    pub(super) fn standalone(&self, title: &str) -> String {
        let mut definitions = Map::new();
        let mut needed = references(&self.root);
        while let Some(name) = needed.pop() {
            if definitions.insert(name.to_owned(), self.named[name].clone()).is_none() {
                needed.extend(references(&self.named[name]));
            }
        }

        let head =
            json!({"$schema": "https://json-schema.org/draft/2020-12/schema", "title": title, "$defs": definitions});
        merge([self.root.clone(), head]).to_string().replace(SCHEMAS_PATH, "#/$defs/")
    }

    /// Returns the schema for the OpenAPI document.
    pub fn inlined(&self) -> Value {
        self.inline(&self.root, &[])
    }

    /// `around` names the schemas that contain `part`. Within itself, a schema allows any value.
    fn inline(&self, part: &Value, around: &[&str]) -> Value {
        let mut keywords: Map<_, _> = match part {
            Value::Array(items) => return items.iter().map(|item| self.inline(item, around)).collect(),
            Value::Object(fields) => {
                fields.iter().map(|(name, field)| (name.clone(), self.inline(field, around))).collect()
            }
            _ => return part.clone(),
        };
        let Some(name) = referred_name(part).filter(|name| !SHARED.contains(name)) else { return keywords.into() };

        keywords.remove("$ref");
        if around.contains(&name) {
            return keywords.into();
        }
        merge([self.inline(&self.named[name], &[around, &[name]].concat()), keywords.into()])
    }
}

/// Returns the schema of the data of each type of pushed events, for the OpenAPI document.
pub fn data_schemas() -> BTreeMap<String, Value> {
    all_types().map(|one| (one.name.to_string(), DerivedSchema::of_data(&one, true).inlined())).collect()
}

/// Returns the schema of a pushed event, as a union by `type`. Types with the same data share a variant.
pub fn pushed_schema() -> Value {
    let mut schemas = data_schemas();
    // No filter selects them.
    for name in FeedCursor::KIND.event_types() {
        schemas.remove(&name);
    }

    let mut groups: Vec<(Vec<String>, Value)> = Vec::new();
    for (name, data) in schemas {
        match groups.iter_mut().find(|(_, known)| *known == data) {
            Some((names, _)) => names.push(name),
            None => groups.push((vec![name], data)),
        }
    }

    let variants = groups.iter().map(|(names, data)| {
        let fields = json!({"type": {"type": "string", "enum": names}, "data": data});
        json!({"type": "object", "properties": fields, "required": ["type", "data"]})
    });
    let common = DerivedSchema::new(PushedEventView::json_schema).without(&["type", "data"]);
    json!({"allOf": [common.inlined(), {"oneOf": variants.collect::<Value>()}]})
}
