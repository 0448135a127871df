//! Gives derived schemas the few forms that generators of clients, GraphQL and the reference read.
//!
//! - A value that may be null is `oneOf` its schema and null.
//! - An enum is a list of names, or one object with the fields of all its variants.
//! - A response allows unknown fields, because a later release may send more.
//! - A field that a response may omit is never null, unless it has `extend("nullable" = true)`.

use schemars::Schema;
use serde_json::{Map, Value, json};

use super::referred_name;

/// Keywords that describe a field, and not the values other than null.
const OF_FIELD: [&str; 6] = ["description", "x-rule", "default", "deprecated", "nullable", "readOnly"];

pub struct ShapeRules<'a> {
    pub named: &'a Map<String, Value>,
    pub is_response: bool,
}

impl ShapeRules<'_> {
    pub fn apply(&self, schema: &mut Value) {
        if *schema == true {
            *schema = json!({});
        }
        let Some(keywords) = schema.as_object_mut() else { return };

        self.clean(keywords);
        let is_nullable = take_null(keywords);
        self.apply_to_parts(keywords);
        self.join_variants(schema);

        if is_nullable {
            let mut field = Map::new();
            for keyword in OF_FIELD {
                field.extend(schema.as_object_mut().and_then(|value| value.remove_entry(keyword)));
            }
            field.insert("oneOf".to_owned(), json!([schema, {"type": "null"}]));
            *schema = field.into();
        }
    }

    fn clean(&self, keywords: &mut Map<String, Value>) {
        if let Some(Value::String(comment)) = keywords.get_mut("description") {
            *comment = comment.split("\n\n").next().unwrap_or_default().replace('\n', " ");
        }
        if let Some(only) = keywords.remove("const") {
            keywords.insert("enum".to_owned(), json!([only]));
        }
        if let Some(allows_others) = keywords.remove("unevaluatedProperties") {
            keywords.insert("additionalProperties".to_owned(), allows_others);
        }

        // The width of a number is not part of the API.
        let format = keywords.get("format").and_then(Value::as_str).unwrap_or_default();
        let is_number = ["int", "uint", "float", "double"].iter().any(|width| format.starts_with(width));
        keywords.retain(|keyword, value| match keyword.as_str() {
            "format" => !is_number,
            // JavaScript cannot represent it.
            "maximum" if *value == i64::MAX => false,
            "maximum" => !(is_number && self.is_response && (*value == u8::MAX || *value == u16::MAX)),
            "default" => !self.is_response && !value.is_null(),
            "additionalProperties" => !self.is_response || *value != false,
            _ => true,
        });
    }

    fn apply_to_parts(&self, keywords: &mut Map<String, Value>) {
        for keyword in ["items", "additionalProperties"] {
            if let Some(part) = keywords.get_mut(keyword).filter(|part| keyword == "items" || part.is_object()) {
                self.apply(part);
            }
        }

        let is_struct = keywords.get("type") == Some(&json!("object"))
            && keywords.get("additionalProperties").is_none_or(Value::is_boolean);
        if is_struct {
            keywords.entry("properties").or_insert(json!({}));
            keywords.entry("required").or_insert(json!([]));
        }

        let required = keywords.get("required").and_then(Value::as_array).cloned().unwrap_or_default();
        for (name, field) in keywords.get_mut("properties").and_then(Value::as_object_mut).into_iter().flatten() {
            if let Some(field) = field.as_object_mut() {
                let keeps_null = field.remove("nullable").is_some() || required.iter().any(|one| one == name);
                if self.is_response && !keeps_null {
                    take_null(field);
                }
            }
            self.apply(field);
        }
    }

    fn join_variants(&self, schema: &mut Value) {
        for keyword in ["allOf", "oneOf", "anyOf"] {
            let Some(variants) = schema.get_mut(keyword).and_then(Value::as_array_mut) else { continue };
            variants.iter_mut().for_each(|variant| self.apply(variant));

            let variants: Vec<Value> = variants.iter().map(|variant| self.resolved(variant)).collect();
            if variants.iter().all(|variant| variant["enum"].is_array()) {
                schema["type"] = variants[0]["type"].clone();
                variants.iter().for_each(|variant| append(&mut schema["enum"], &variant["enum"]));
            } else if variants.iter().all(|variant| variant["type"] == "object" || variant["type"].is_null()) {
                join_objects(schema, &variants, keyword == "allOf");
            } else {
                continue;
            }
            schema.as_object_mut().map(|keywords| keywords.remove(keyword));
        }
    }

    fn resolved(&self, schema: &Value) -> Value {
        let mut own = schema.clone();
        let Some(mut named) = referred_name(schema).and_then(|name| self.named.get(name)).cloned() else { return own };

        self.apply(&mut named);
        add_fields(&mut named, &own);
        append(&mut named["required"], &own["required"].take());
        named
    }
}

/// States that a response always has a field which its stored struct may omit, and never as null.
pub fn require(schema: &mut Schema, name: &str) {
    if let Some(Value::Object(field)) = schema.pointer_mut(&format!("/properties/{name}")) {
        take_null(field);
    }
    append(schema.ensure_object().entry("required").or_insert(Value::Null), &json!([name]));
}

/// Describes a `#[serde(alias)]`, which derived schemas omit. A request may have either name, so neither is required.
pub fn alias(older: &'static str, name: &'static str) -> impl FnMut(&mut Schema) {
    move |schema| {
        let mut object = Value::Object(std::mem::take(schema.ensure_object()));
        let mut field = object["properties"][name].clone();
        let text = field["description"].as_str().unwrap_or_default().to_owned();
        field["description"] = format!("Deprecated: use `{name}`.").into();
        object["properties"][older] = field;

        if items(&object["required"]).contains(&json!(name)) {
            object["required"] = items(&object["required"]).iter().filter(|one| *one != name).cloned().collect();
            object["properties"][name]["description"] = format!("{text} Required, unless `{older}` is given.").into();
        }
        *schema = Schema::try_from(object).expect("an object is a schema");
    }
}

/// Removes null from the allowed values, and returns whether it was one.
fn take_null(keywords: &mut Map<String, Value>) -> bool {
    let mut was_allowed = false;
    for keyword in ["type", "anyOf", "oneOf", "enum"] {
        let Some(Value::Array(options)) = keywords.get_mut(keyword) else { continue };
        let is_null = |option: &Value| option.is_null() || option == "null" || option["type"] == "null";
        let Some(null_at) = options.iter().position(is_null) else { continue };

        was_allowed = true;
        options.remove(null_at);
        match options.clone().as_slice() {
            [only] if keyword == "type" => keywords[keyword] = only.clone(),
            [Value::Object(only)] => {
                keywords.remove(keyword);
                for (name, value) in only {
                    keywords.entry(name).or_insert_with(|| value.clone());
                }
            }
            _ => {}
        }
    }
    was_allowed
}

fn join_objects(schema: &mut Value, variants: &[Value], are_all_present: bool) {
    schema["type"] = "object".into();
    if variants.iter().all(|variant| variant["additionalProperties"] == false) {
        schema["additionalProperties"] = false.into();
    }

    let is_required =
        |name: &&Value| are_all_present || variants.iter().all(|variant| items(&variant["required"]).contains(name));
    for variant in variants {
        add_fields(schema, variant);
        append(&mut schema["required"], &items(&variant["required"]).iter().filter(is_required).cloned().collect());
    }
}

/// Adds the fields of another object as optional ones. A field of both gets the choices of both.
pub fn add_fields(schema: &mut Value, other: &Value) {
    for (name, field) in other["properties"].as_object().into_iter().flatten() {
        let known = &mut schema["properties"][name];
        if known.is_null() {
            *known = field.clone();
        } else if let Some(choices) = known.get_mut("enum") {
            append(choices, &field["enum"]);
        }
    }
}

/// Appends the items that a list does not have yet.
fn append(list: &mut Value, more: &Value) {
    let known = items(list);
    *list = known.iter().chain(items(more).iter().filter(|item| !known.contains(item))).cloned().collect();
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}
