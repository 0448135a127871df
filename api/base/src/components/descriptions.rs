//! Completes the descriptions of fields, so that each sentence is written once.
//!
//! A field without a doc comment takes the text of the same field in the response of its endpoint,
//! or else that in `common_fields.txt`. The `x-rule` of its type, such as the range of a duration,
//! follows the text.

use std::collections::BTreeSet;

use agora_domain::form::MARKS_KEYWORD;
use serde_json::Value;

use super::referred_name;

/// The beginning of a text that marks its field as deprecated.
const DEPRECATED: &str = "Deprecated: ";

/// The names of a response's schema and of the request's that takes its texts.
type NamePair = (String, String);

pub(super) fn complete(schemas: &mut Value, mut pending: Vec<NamePair>) {
    let mut seen = BTreeSet::new();
    while let Some(pair) = pending.pop() {
        let response = schemas[&pair.0].clone();
        if let Some(request) = schemas.get_mut(&pair.1).filter(|_| seen.insert(pair)) {
            copy_missing(&response, request, &mut pending);
        }
    }

    for schema in schemas.as_object_mut().into_iter().flat_map(|schemas| schemas.values_mut()) {
        finish(schema);
    }
}

/// Copies the texts that the fields of `to` lack. Named schemas that both refer to go to `pending`.
pub(super) fn copy_missing(from: &Value, to: &mut Value, pending: &mut Vec<NamePair>) {
    let from = from.pointer("/oneOf/0").unwrap_or(from);
    if let Some(value) = to.pointer_mut("/oneOf/0") {
        return copy_missing(from, value, pending);
    }
    if let Some(items) = to.get_mut("items") {
        return copy_missing(&from["items"], items, pending);
    }
    if let Some((from, to)) = referred_name(from).zip(referred_name(to)) {
        return pending.push((from.to_owned(), to.to_owned()));
    }

    for (name, field) in to.get_mut("properties").and_then(Value::as_object_mut).into_iter().flatten() {
        let same = &from["properties"][name];
        if let Some(text) = same.get("description").filter(|_| field.get("description").is_none()) {
            field["description"] = text.clone();
        }
        copy_missing(same, field, pending);
    }
}

/// Adds the common texts, and the rules of types.
pub fn finish(schema: &mut Value) {
    visit_fields(schema, "", &mut |path, field| {
        let name = path.rsplit('.').next().unwrap_or(path);
        match field["description"].as_str() {
            Some(text) if text.starts_with(DEPRECATED) => field["deprecated"] = true.into(),
            Some(_) => {}
            None => common_text(name).into_iter().for_each(|text| field["description"] = text.into()),
        }
    });
    append_rules(schema);
}

fn common_text(name: &str) -> Option<&'static str> {
    let mut entries = include_str!("common_fields.txt").lines().filter_map(|line| line.split_once(": "));
    entries.find(|(names, _)| names.split(", ").any(|one| one == name)).map(|(_, text)| text)
}

fn append_rules(schema: &mut Value) {
    match schema {
        Value::Array(parts) => parts.iter_mut().for_each(append_rules),
        Value::Object(keywords) => {
            keywords.remove(MARKS_KEYWORD);
            keywords.values_mut().for_each(append_rules);
            if let Some(Value::String(rule)) = keywords.remove("x-rule") {
                let text = schema["description"].as_str().unwrap_or_default();
                schema["description"] = format!("{text} {rule}").trim_start().into();
            }
        }
        _ => {}
    }
}

/// Calls `visit` with the path and the schema of each field, without following references.
pub fn visit_fields(schema: &mut Value, path: &str, visit: &mut dyn FnMut(&str, &mut Value)) {
    if schema.get("$ref").is_some() {
        return;
    }
    for (name, field) in schema.get_mut("properties").and_then(Value::as_object_mut).into_iter().flatten() {
        let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
        visit(&path, field);
        visit_fields(field, &path, visit);
    }
    for option in schema.get_mut("oneOf").and_then(Value::as_array_mut).into_iter().flatten() {
        visit_fields(option, path, visit);
    }
    if let Some(items) = schema.get_mut("items") {
        visit_fields(items, path, visit);
    }
}
