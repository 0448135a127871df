//! Building blocks for the schemas of the OpenAPI document. Each resource defines its own schemas.
//! Tests of the router compare the responses of a real shop with them, so they always match.

use agora_domain::money::AMOUNT_MINOR_MAX;
use serde_json::{Map, Value, json};

/// Merges groups of schemas into one.
pub fn merge(groups: impl IntoIterator<Item = Value>) -> Value {
    let mut all = Map::new();
    for group in groups {
        if let Value::Object(group) = group {
            all.extend(group);
        }
    }
    Value::Object(all)
}

/// Merges the schemas of several resources.
///
/// # Panics
/// Two of them have the same name.
pub fn union(groups: impl IntoIterator<Item = Value>) -> Value {
    let mut all = Map::new();
    for group in groups {
        for (name, schema) in group.as_object().into_iter().flatten() {
            assert!(all.insert(name.clone(), schema.clone()).is_none(), "the schema {name} is defined twice");
        }
    }
    Value::Object(all)
}

pub fn of(name: &str) -> Value {
    json!({"$ref": format!("#/components/schemas/{name}")})
}

pub fn list(name: &str) -> Value {
    json!({"type": "array", "items": of(name)})
}

pub fn list_of(items: Value, min: usize, max: usize) -> Value {
    json!({"type": "array", "items": items, "minItems": min, "maxItems": max})
}

/// An object in a response. All fields are required unless their name ends in `?`. A later release
/// may send more fields, which clients ignore.
pub fn object<'a>(fields: impl IntoIterator<Item = (&'a str, Value)>) -> Value {
    let mut fields = fields.into_iter();
    object_of(&mut || fields.next())
}

fn object_of<'a>(next_field: &mut dyn FnMut() -> Option<(&'a str, Value)>) -> Value {
    let mut properties = Map::new();
    let mut required = Vec::new();
    while let Some((name, schema)) = next_field() {
        match name.strip_suffix('?') {
            Some(name) => {
                properties.insert(name.to_owned(), schema);
            }
            None => {
                required.push(name.to_owned());
                properties.insert(name.to_owned(), schema);
            }
        }
    }
    json!({"type": "object", "properties": properties, "required": required})
}

/// An object whose fields depend on a code or type next to it. Without `additionalProperties`, some
/// generators assume that an object without named fields is always empty.
pub fn open_object<const N: usize>(fields: [(&str, Value); N]) -> Value {
    let mut schema = object(fields);
    schema["additionalProperties"] = true.into();
    schema
}

/// An object in a request. Unknown fields are rejected.
pub fn body<const N: usize>(fields: [(&str, Value); N]) -> Value {
    let mut schema = object(fields);
    schema["additionalProperties"] = false.into();
    schema
}

pub fn or_null(schema: Value) -> Value {
    json!({"oneOf": [schema, {"type": "null"}]})
}

/// Returns the schema with a description.
pub fn about(mut schema: Value, description: &str) -> Value {
    schema["description"] = description.into();
    schema
}

pub fn string() -> Value {
    json!({"type": "string"})
}

pub fn text(chars_max: usize) -> Value {
    json!({"type": "string", "maxLength": chars_max})
}

/// A text that must not be empty.
pub fn filled_text(chars_max: usize) -> Value {
    json!({"type": "string", "minLength": 1, "maxLength": chars_max})
}

/// A name or a code, with the rules of [`crate::request::check`].
pub fn label(chars_max: usize) -> Value {
    json!({
        "type": "string",
        "minLength": 1,
        "maxLength": chars_max,
        "description": "Without control characters, and without leading or trailing spaces.",
    })
}

/// A code that consists of capital letters, digits, `-` and `_`.
pub fn code(chars_max: usize) -> Value {
    json!({"type": "string", "pattern": "^[A-Z0-9_-]+$", "minLength": 1, "maxLength": chars_max})
}

pub fn boolean() -> Value {
    json!({"type": "boolean"})
}

/// A BCP 47 tag. Merchants add languages, so it is no enumeration.
pub fn language() -> Value {
    json!({"type": "string", "examples": ["en"]})
}

pub fn integer() -> Value {
    json!({"type": "integer"})
}

pub fn whole(min: i64, max: i64) -> Value {
    json!({"type": "integer", "minimum": min, "maximum": max})
}

pub fn maybe_whole(min: i64, max: i64) -> Value {
    json!({"type": ["integer", "null"], "minimum": min, "maximum": max})
}

/// `Money` in a request, with the smallest amount that it accepts.
pub fn money(minor_min: i64) -> Value {
    let mut schema = of("Money");
    schema["properties"] = json!({
        "amount": about(whole(minor_min, AMOUNT_MINOR_MAX), "In minor units, such as 4900 for 49.00."),
        "currency": currency(),
    });
    schema
}

pub fn currency() -> Value {
    json!({"type": "string", "pattern": "^[A-Z]{3}$"})
}

pub fn count() -> Value {
    json!({"type": "integer", "minimum": 0})
}

pub fn maybe_count() -> Value {
    json!({"type": ["integer", "null"], "minimum": 0})
}

pub fn time() -> Value {
    json!({"type": "string", "format": "date-time"})
}

pub fn one_of(names: &[&str]) -> Value {
    json!({"type": "string", "enum": names})
}

pub fn id(prefix: &str) -> Value {
    json!({"type": "string", "pattern": format!("^{prefix}[0-7][0-9a-hjkmnp-tv-z]{{25}}$")})
}

/// The number or the id of an order in a request.
pub fn order_no() -> Value {
    id("(ord_)?")
}

pub fn location_id() -> Value {
    json!({"type": "string", "pattern": "^(default|loc_[0-7][0-9a-hjkmnp-tv-z]{25})$"})
}

pub fn hex(digits: usize) -> Value {
    json!({"type": "string", "pattern": format!("^[0-9a-f]{{{digits}}}$")})
}
