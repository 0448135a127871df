//! The schemas of the OpenAPI document. They are derived from the types that endpoints name.
//!
//! A type derives `JsonSchema`, and the first paragraph of a doc comment is its description.
//! [`shapes`] gives all schemas one form, and [`descriptions`] completes their texts.

pub mod descriptions;
pub mod endpoints;
mod shapes;

use std::{borrow::Cow, collections::BTreeSet};

use schemars::{JsonSchema, Schema, SchemaGenerator, generate::SchemaSettings};
use serde_json::{Map, Value};

use self::shapes::{ShapeRules, add_fields};
pub use self::shapes::{alias, require};

/// The beginning of a reference to a named schema.
pub const SCHEMAS_PATH: &str = "#/components/schemas/";

/// `JsonSchema::json_schema` of a type.
pub type DeriveSchema = fn(&mut SchemaGenerator) -> Schema;

/// The type of a request or a response.
#[derive(Clone)]
pub struct BodyType {
    pub name: Cow<'static, str>,
    reference: DeriveSchema,
}

impl BodyType {
    pub fn of<T: JsonSchema>() -> Self {
        Self { name: T::schema_name(), reference: SchemaGenerator::subschema_for::<T> }
    }
}

/// For `#[schemars(with = …)]` on a type, which would otherwise copy the schema of `T`.
#[derive(JsonSchema)]
#[schemars(inline, description = "")]
pub struct ReferenceTo<T>(pub T);

/// Collects the named schemas of requests, or those of responses and events.
pub struct SchemaSet {
    generator: SchemaGenerator,
    /// Further fields, with the name of the schema that gets them.
    additions: Vec<(String, Value)>,
    used: BTreeSet<String>,
}

impl SchemaSet {
    pub fn of_requests() -> Self {
        Self::new(SchemaSettings::draft2020_12().for_deserialize())
    }

    /// Returns a set for requests whose schemas refer to no others.
    pub(crate) fn of_forms() -> Self {
        Self::new(SchemaSettings::draft2020_12().for_deserialize().with(|settings| settings.inline_subschemas = true))
    }

    pub fn of_responses() -> Self {
        Self::new(SchemaSettings::draft2020_12().for_serialize())
    }

    fn new(mut settings: SchemaSettings) -> Self {
        settings.definitions_path = SCHEMAS_PATH.into();
        Self { generator: settings.into_generator(), additions: Vec::new(), used: BTreeSet::new() }
    }

    /// Returns a schema, and keeps those to which it refers.
    pub fn add(&mut self, derive: DeriveSchema) -> Value {
        let schema = derive(&mut self.generator).to_value();
        self.shaped(schema)
    }

    fn shaped(&mut self, mut schema: Value) -> Value {
        let is_response = self.generator.contract().is_serialize();
        ShapeRules { named: self.generator.definitions(), is_response }.apply(&mut schema);
        self.used.extend(references(&schema).into_iter().map(str::to_owned));
        schema
    }

    fn add_body(&mut self, body: Option<&BodyType>, further_fields: &[DeriveSchema]) {
        let Some(body) = body else { return };
        self.add(body.reference);
        for derive in further_fields {
            let fields = self.add(*derive);
            self.additions.push((body.name.to_string(), fields));
        }
    }

    pub fn into_named(mut self) -> Map<String, Value> {
        let mut named = Map::new();
        while let Some(name) = self.used.pop_first() {
            let derived = self.generator.definitions().get(&name).filter(|_| !named.contains_key(&name));
            if let Some(derived) = derived.cloned() {
                named.insert(name, self.shaped(derived));
            }
        }

        for (name, fields) in &self.additions {
            if let Some(schema) = named.get_mut(name) {
                add_fields(schema, fields);
            }
        }
        named
    }
}

/// Returns the name to which a schema refers.
pub fn referred_name(schema: &Value) -> Option<&str> {
    schema["$ref"].as_str()?.strip_prefix(SCHEMAS_PATH)
}

/// Returns the names to which a schema and its parts refer.
pub fn references(schema: &Value) -> Vec<&str> {
    match schema {
        Value::Object(parts) => parts.values().flat_map(references).chain(referred_name(schema)).collect(),
        Value::Array(parts) => parts.iter().flat_map(references).collect(),
        _ => Vec::new(),
    }
}
