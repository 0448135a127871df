//! The schemas of parameters and headers. Those of bodies are derived, see [`crate::components`].

use agora_domain::id::{ID_PATTERN, id_pattern};
use serde_json::{Map, Value, json};

/// Merges the fields of objects. Later ones replace earlier ones.
pub fn merge(groups: impl IntoIterator<Item = Value>) -> Value {
    let mut all = Map::new();
    for group in groups {
        if let Value::Object(group) = group {
            all.extend(group);
        }
    }
    Value::Object(all)
}

pub fn of(name: &str) -> Value {
    json!({"$ref": format!("#/components/schemas/{name}")})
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

pub fn whole(min: i64, max: i64) -> Value {
    json!({"type": "integer", "minimum": min, "maximum": max})
}

pub fn currency() -> Value {
    json!({"type": "string", "pattern": agora_domain::Currency::PATTERN})
}

pub fn count() -> Value {
    json!({"type": "integer", "minimum": 0})
}

pub fn time() -> Value {
    json!({"type": "string", "format": "date-time"})
}

pub fn one_of(names: &[&str]) -> Value {
    json!({"type": "string", "enum": names})
}

pub fn id(prefix: &str) -> Value {
    json!({"type": "string", "pattern": id_pattern(prefix)})
}

/// The number or the id of an order in a request.
pub fn order_no() -> Value {
    id("(ord_)?")
}

pub fn location_id() -> Value {
    json!({"type": "string", "pattern": format!("^(default|loc_{ID_PATTERN})$")})
}

pub fn hex(digits: usize) -> Value {
    json!({"type": "string", "pattern": format!("^[0-9a-f]{{{digits}}}$")})
}
