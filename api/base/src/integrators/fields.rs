//! The fields `external_id` and `metadata` in requests, responses and schemas.

use agora_domain::{
    annotation::{
        AnnotatedKind, Annotation, AnnotationChange, METADATA_KEY_CHARS_MAX, METADATA_KEYS_MAX,
        METADATA_VALUE_CHARS_MAX,
    },
    command::NAME_CHARS_MAX,
};
use serde_json::{Value, json};

use super::resources::RESOURCES;
use crate::{
    request::check::Check,
    response::schema::{about, body, label, object, one_of, or_null, string, text},
};

/// Checks the two fields of a request. `at` points to the object that has them.
pub fn read(
    check: &mut Check,
    at: &str,
    kind: AnnotatedKind,
    external_id: Option<Value>,
    metadata: Option<Value>,
) -> AnnotationChange {
    let mut change = AnnotationChange::none(kind);
    match external_id {
        None => {}
        Some(Value::Null) => change.external_id = Some(String::new()),
        Some(Value::String(id)) => {
            change.external_id = check.label(format_args!("{at}/external_id"), &id, NAME_CHARS_MAX);
        }
        Some(_) => check.wrong(format_args!("{at}/external_id"), "WRONG_TYPE", format_args!("must be a text or null")),
    }
    match metadata {
        None => {}
        Some(Value::Null) => change.clears_metadata = true,
        Some(Value::Object(entries)) if entries.len() > METADATA_KEYS_MAX => {
            let message = format_args!("must have at most {METADATA_KEYS_MAX} keys");
            check.wrong(format_args!("{at}/metadata"), "TOO_MANY", message);
        }
        Some(Value::Object(entries)) => {
            change.metadata =
                entries.into_iter().filter_map(|(key, value)| read_entry(check, at, key, value)).collect();
        }
        Some(_) => check.wrong(format_args!("{at}/metadata"), "WRONG_TYPE", format_args!("must be an object or null")),
    }
    change
}

fn read_entry(check: &mut Check, at: &str, key: String, value: Value) -> Option<(String, String)> {
    // `serde_json` gives a meaning to some names that begin with `$`.
    let is_plain = !key.starts_with('$') && !key.chars().any(char::is_control);
    if !is_plain || !(1..=METADATA_KEY_CHARS_MAX).contains(&key.chars().count()) {
        let message = format_args!(
            "keys must have 1 to {METADATA_KEY_CHARS_MAX} characters, no control characters, and no $ at the start"
        );
        check.wrong(format_args!("{at}/metadata"), "INVALID", message);
        return None;
    }
    let name = key.replace('~', "~0").replace('/', "~1");
    match value {
        Value::Null => Some((key, String::new())),
        Value::String(value) => {
            Some((key, check.long_text(format_args!("{at}/metadata/{name}"), value, METADATA_VALUE_CHARS_MAX)?))
        }
        _ => {
            check.wrong(format_args!("{at}/metadata/{name}"), "WRONG_TYPE", format_args!("must be a text or null"));
            None
        }
    }
}

/// Adds the fields that have a value to a resource.
pub fn show(resource: &mut Value, annotation: &Annotation) {
    if let Some(id) = &annotation.external_id {
        resource["external_id"] = json!(id);
    }
    if !annotation.metadata.is_empty() {
        resource["metadata"] = json!(annotation.metadata);
    }
}

pub fn declare(schemas: &mut Value) {
    let map = || json!({"type": "object", "additionalProperties": string()});
    let given_id = about(
        or_null(label(NAME_CHARS_MAX)),
        "Its id in another system, unique among its kind; null for none. Not for buyers.",
    );
    let given_metadata = json!({
        "type": ["object", "null"],
        "additionalProperties": or_null(text(METADATA_VALUE_CHARS_MAX)),
        "maxProperties": METADATA_KEYS_MAX,
        "description": format!(
            "Texts of your own, by keys of up to {METADATA_KEY_CHARS_MAX} characters. Other keys are kept. Null or \
             an empty text removes a key, and null for the whole removes all. Not for buyers."
        ),
    });
    let shown = |what: &str| format!("{what} For staff and programs, if there is any, except after an action.");
    for resource in &RESOURCES {
        let (request, response) = resource.creation;
        for name in [request].into_iter().chain(resource.patch) {
            schemas[name]["properties"]["metadata"] = given_metadata.clone();
            if resource.kind != AnnotatedKind::Product {
                schemas[name]["properties"]["external_id"] = given_id.clone();
            }
        }
        for name in [resource.schema, response] {
            schemas[name]["properties"]["metadata"] = about(map(), &shown("Texts that programs have stored on it."));
        }
        if resource.kind != AnnotatedKind::Product {
            for name in [resource.schema, response] {
                schemas[name]["properties"]["external_id"] = about(string(), &shown("Its id in another system."));
            }
        }
    }
    schemas["AnnotationPatch"] = body([("external_id?", given_id), ("metadata?", given_metadata)]);
    schemas["Annotation"] = object([
        ("object", about(one_of(&AnnotatedKind::ALL.map(AnnotatedKind::as_str)), "The kind of the annotated object.")),
        ("object_id", about(string(), "The id of the annotated object.")),
        ("external_id", about(or_null(string()), "Its id in another system; null for none.")),
        ("metadata", about(map(), "Texts that programs have stored on it.")),
    ]);
}
