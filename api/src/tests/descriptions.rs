//! The OpenAPI document describes every field and parameter whose name does not say it all.

use std::collections::BTreeSet;

use agora_api_base::{
    components::{self, descriptions::visit_fields},
    endpoint::{Call, Endpoint, SentBody},
    request::inputs::Label,
    response::typed::Created,
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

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
    assert!(bare.is_empty(), "give these fields a doc comment: {bare:?}");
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

#[test]
fn no_description_is_written_for_rust() {
    let text = serde_json::to_string_pretty(&document()).unwrap();
    let is_for_rust =
        |line: &&str| ["`None`", "`Some(", "`Self::", "`crate::", "`] ", "`]."].iter().any(|mark| line.contains(mark));
    let lines: BTreeSet<&str> = text.lines().filter(is_for_rust).map(str::trim).collect();
    assert!(lines.is_empty(), "the first paragraph of a doc comment is published: {lines:#?}");
}

/// `schemars` appends a number to the name of the second type.
#[test]
fn no_two_types_have_the_same_schema_name() {
    let document = document();
    let schemas = document["components"]["schemas"].as_object().unwrap();
    let repeated = Vec::from_iter(schemas.keys().filter(|name| name.ends_with('2')));
    assert!(repeated.is_empty(), "rename or inline these types: {repeated:?}");
}

#[test]
fn a_request_takes_the_first_paragraph_of_its_response_and_adds_its_rule() {
    #[derive(Serialize, JsonSchema)]
    struct Crate {
        /// Deprecated: use
        /// `name`.
        ///
        /// A remark for developers.
        title: String,
    }
    #[derive(Serialize, JsonSchema)]
    struct NewCrate {
        #[schemars(with = "Label<9>")]
        title: String,
    }

    let create = |_: Call, _: SentBody<NewCrate>| async { Ok(Created::<Crate>::not_modified(1)) };
    let schemas = components::endpoints::schemas(&[Endpoint::write(Method::POST, "/", "create", create)]);

    let text = "Deprecated: use `name`. Without control characters, and without leading or trailing spaces.";
    assert_eq!(
        schemas["NewCrate"]["properties"]["title"],
        json!({"type": "string", "minLength": 1, "maxLength": 9, "description": text, "deprecated": true})
    );
}
