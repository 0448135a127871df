//! The OpenAPI document describes every field and parameter whose name does not say it all.

use std::collections::BTreeSet;

use agora_api_base::response::descriptions::{described, visit_fields};
use serde_json::{Value, json};

use crate::resources::document;

/// The names of fields that need no description, together with their type.
const SELF_EXPLANATORY: &str = include_str!("self_explanatory.txt");

#[test]
fn every_field_has_a_description_or_a_name_that_says_it_all() {
    let names: BTreeSet<&str> = SELF_EXPLANATORY.split_whitespace().collect();
    let (mut document, mut bare) = (document(), Vec::new());
    for (schema_name, schema) in document["components"]["schemas"].as_object_mut().unwrap() {
        visit_fields(schema, "", &mut |path, field| {
            let is_described = field.get("description").or(field.pointer("/oneOf/0/description")).is_some();
            if !is_described && !names.contains(path.rsplit('.').next().unwrap()) {
                bare.push(format!("{schema_name}.{path}"));
            }
        });
    }
    assert!(bare.is_empty(), "describe these fields in the descriptions.txt of their subject: {bare:?}");
}

#[test]
fn every_parameter_has_a_schema_and_a_description() {
    let (document, mut bare) = (document(), Vec::new());
    for operation in document["paths"].as_object().unwrap().values().flat_map(|path| path.as_object().unwrap().values())
    {
        for parameter in operation["parameters"].as_array().unwrap() {
            let shared = parameter["$ref"].as_str().and_then(|reference| document.pointer(&reference[1..]));
            let parameter = shared.unwrap_or(parameter);
            if !parameter["description"].is_string() || !parameter["schema"].is_object() {
                bare.push(format!("{} of {}", parameter["name"], operation["operationId"]));
            }
        }
    }
    assert!(bare.is_empty(), "describe these parameters with Endpoint::describes: {}", bare.join(", "));
}

fn parcel() -> Value {
    let line = json!({"properties": {"qty": {"description": "From 1."}}});
    json!({"Parcel": {"properties": {"lines": {"items": line}}}})
}

#[test]
fn a_text_reaches_a_nested_field_and_can_deprecate_it() {
    let schemas = described(parcel(), "Parcel: A box.\n  lines.qty: Deprecated: use `quantity`.");
    assert_eq!(schemas["Parcel"]["description"], "A box.");
    assert_eq!(
        schemas["Parcel"]["properties"]["lines"]["items"]["properties"]["qty"],
        json!({"description": "Deprecated: use `quantity`. From 1.", "deprecated": true})
    );
}

#[test]
#[should_panic(expected = "lines.weight")]
fn a_text_without_a_field_is_rejected() {
    described(parcel(), "Parcel\n  lines.qty, lines.weight: In grams.");
}
