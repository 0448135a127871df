//! Makes the schemas of a form's requests from the derived schema of its struct.

use std::{marker::PhantomData, sync::OnceLock};

use agora_domain::{
    form::{FormMark, name_released_languages},
    json_error::{JsonError, JsonFault},
};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::{Value, json};

use crate::components::{DeriveSchema, SchemaSet};

/// Maximum number of items in any list. Each may cost a read.
pub(super) const LIST_ITEMS_MAX: usize = 1_000;

/// The keyword that lists the fields of an object in the order of its struct.
pub(super) const ORDER_KEYWORD: &str = "x-order";

/// The body that creates or replaces a `T`.
#[derive(JsonSchema)]
#[schemars(rename = "New{T}", description = "", schema_with = "published::<T, false>")]
pub struct NewBody<T: JsonSchema>(PhantomData<T>);

/// The body that changes some fields of a `T`.
#[derive(JsonSchema)]
#[schemars(rename = "{T}Patch", description = "", schema_with = "published::<T, true>")]
pub struct PatchBody<T: JsonSchema>(PhantomData<T>);

/// A [`NewBody`] under the name of `T`, for a struct that is only a request.
#[derive(JsonSchema)]
#[schemars(rename = "{T}", description = "", schema_with = "published::<T, false>")]
pub struct FormBody<T: JsonSchema>(PhantomData<T>);

fn published<T: JsonSchema, const IS_PATCH: bool>(_: &mut SchemaGenerator) -> Schema {
    of_request(T::json_schema, IS_PATCH)
}

fn of_request(derive: DeriveSchema, is_patch: bool) -> Schema {
    let mut schema = SchemaSet::of_forms().add(derive);
    adapt(&mut schema, is_patch);
    schema.try_into().expect("the schema of a struct is an object")
}

/// Returns the schema of the values other than null.
pub(super) fn not_null(schema: &Value) -> &Value {
    schema.pointer("/oneOf/0").unwrap_or(schema)
}

pub(super) fn texts(list: &Value) -> Vec<&str> {
    list.as_array().into_iter().flatten().filter_map(Value::as_str).collect()
}

fn adapt(schema: &mut Value, is_patch: bool) {
    if let Some(value) = schema.pointer_mut("/oneOf/0") {
        adapt(value, is_patch);
    } else if let Some(items) = schema.get_mut("items") {
        // A patch replaces a list as a whole.
        adapt(items, false);
        if schema["maxItems"].is_null() {
            schema["maxItems"] = LIST_ITEMS_MAX.into();
        }
    } else if schema["additionalProperties"].is_object() {
        adapt(&mut schema["additionalProperties"], is_patch);
        if FormMark::ByLanguage.is_on(schema) {
            adapt_languages(schema);
        }
    } else if schema["properties"].is_object() {
        adapt_fields(schema, is_patch);
    } else if schema["format"] == "date-time" {
        let day = if FormMark::End.is_on(schema) { "last" } else { "first" };
        schema["x-rule"] = format!("A time, or a date in the time zone of the shop: the {day} day.").into();
        remove(schema, "format");
        FormMark::TimeOrDate.put_on(schema.try_into().expect("the schema of a time is an object"));
    }
}

fn adapt_fields(object: &mut Value, is_patch: bool) {
    let mut required = object["required"].as_array().cloned().unwrap_or_default();
    for (name, field) in object["properties"].as_object_mut().into_iter().flatten() {
        adapt(field, is_patch);

        let name = json!(name);
        let has = |mark: FormMark| mark.is_on(not_null(field));
        if field.get("default").is_some() || has(FormMark::CodeByDefault) || has(FormMark::ShopCurrencyByDefault) {
            required.retain(|other| *other != name);
        } else if !required.contains(&name) {
            if has(FormMark::Mandatory) {
                required.push(name);
            } else {
                allow_null(field);
            }
        }

        if is_patch {
            remove(field, "default");
        }
    }

    object["required"] = if is_patch { json!([]) } else { required.into() };
    object["additionalProperties"] = false.into();
}

fn adapt_languages(map: &mut Value) {
    let texts = &mut map["additionalProperties"];
    texts["description"] = "The texts in this language.".into();
    allow_null(texts);

    name_released_languages(map.try_into().expect("the schema of a map is an object"));
}

fn allow_null(schema: &mut Value) {
    if schema.get("oneOf").is_none() {
        *schema = json!({"oneOf": [schema, {"type": "null"}]});
    }
}

fn remove(schema: &mut Value, keyword: &str) {
    schema.as_object_mut().map(|keywords| keywords.remove(keyword));
}

/// Returns the error of parsing a text as the struct of a form.
type Probe<'a> = &'a dyn Fn(&str) -> Option<JsonError>;

/// Returns the schema of [`NewBody`], with the order of all fields.
pub(super) fn for_reader<'a>(cache: &'a OnceLock<Value>, derive: DeriveSchema, probe: Probe<'_>) -> &'a Value {
    cache.get_or_init(|| {
        let mut schema = of_request(derive, false).to_value();
        add_order(&mut schema, probe);
        schema
    })
}

/// The fields of a schema are sorted by name, but errors are reported in the order of the struct.
/// Serde lists the fields in that order when it rejects an unknown one. If it lists none, the
/// required fields come first.
fn add_order(schema: &mut Value, probe: Probe<'_>) {
    if let Some(value) = schema.pointer_mut("/oneOf/0") {
        return add_order(value, probe);
    }
    if let Some(items) = schema.get_mut("items") {
        return add_order(items, &|item| probe(&format!("[{item}]")));
    }
    if let Some(items) = schema.get_mut("additionalProperties").filter(|items| items.is_object()) {
        return add_order(items, &|item| probe(&format!(r#"{{"en":{item}}}"#)));
    }

    let Some(Value::Object(fields)) = schema.get_mut("properties") else { return };
    for (name, field) in fields.iter_mut() {
        add_order(field, &|value| probe(&format!(r#"{{"{name}":{value}}}"#)));
    }

    let mut names: Vec<String> = fields.keys().cloned().collect();
    let mut declared = match probe(r#"{"":0}"#).map(|error| error.fault()) {
        Some(JsonFault::UnknownField { known }) => known.to_vec(),
        Some(JsonFault::MissingField(name)) => vec![name],
        _ => Vec::new(),
    };
    declared.extend(texts(&schema["required"]));
    names.sort_by_key(|name| declared.iter().position(|one| one == name).unwrap_or(usize::MAX));
    schema[ORDER_KEYWORD] = names.into();
}

#[cfg(test)]
mod tests {
    use agora_domain::pricing::ShippingTemplate;

    use super::*;
    use crate::forms::Form;

    #[test]
    fn fields_are_read_in_the_order_of_their_struct_at_any_depth() {
        let form = Form::<ShippingTemplate>::plain();
        let template = form.schema();
        let zone = &template["properties"]["zones"]["items"];

        assert_eq!(texts(&template[ORDER_KEYWORD])[..5], ["code", "by", "currency", "tax_class", "zones"]);
        assert_eq!(texts(&zone[ORDER_KEYWORD])[..4], ["regions", "first", "first_fee_minor", "step"]);
    }
}
