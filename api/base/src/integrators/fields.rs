//! The fields `external_id` and `metadata` in requests and responses.

use std::collections::BTreeMap;

use agora_domain::{
    ErrorText,
    annotation::{
        AnnotatedKind, Annotation, AnnotationChange, METADATA_KEY_CHARS_MAX, METADATA_KEYS_MAX,
        METADATA_VALUE_CHARS_MAX,
    },
    command::NAME_CHARS_MAX,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::request::{
    check::Check,
    inputs::{FreeText, Label, Omittable},
};

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AnnotationPatch {
    /// Its id in another system, unique among its kind; null for none. Not for buyers.
    #[schemars(with = "Option<Label<NAME_CHARS_MAX>>")]
    pub external_id: Omittable<Value>,
    /// Texts of your own. Other keys are kept. Null or an empty text removes a key, and null for the
    /// whole removes all. Not for buyers.
    #[schemars(with = "Option<BTreeMap<String, Option<FreeText<METADATA_VALUE_CHARS_MAX>>>>")]
    #[schemars(extend("maxProperties" = METADATA_KEYS_MAX))]
    #[schemars(extend("x-rule" = format!("A key has up to {METADATA_KEY_CHARS_MAX} characters.")))]
    pub metadata: Omittable<Value>,
}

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
        Some(_) => check.wrong(format_args!("{at}/external_id"), "WRONG_TYPE", "must be a text or null"),
    }
    match metadata {
        None => {}
        Some(Value::Null) => change.clears_metadata = true,
        Some(Value::Object(entries)) if entries.len() > METADATA_KEYS_MAX => {
            let message = ErrorText::new("must have at most {max} keys").with("max", METADATA_KEYS_MAX);
            check.wrong(format_args!("{at}/metadata"), "TOO_MANY", message);
        }
        Some(Value::Object(entries)) => {
            change.metadata =
                entries.into_iter().filter_map(|(key, value)| read_entry(check, at, key, value)).collect();
        }
        Some(_) => check.wrong(format_args!("{at}/metadata"), "WRONG_TYPE", "must be an object or null"),
    }
    change
}

fn read_entry(check: &mut Check, at: &str, key: String, value: Value) -> Option<(String, String)> {
    // `serde_json` gives a meaning to some names that begin with `$`.
    let is_plain = !key.starts_with('$') && !key.chars().any(char::is_control);
    if !is_plain || !(1..=METADATA_KEY_CHARS_MAX).contains(&key.chars().count()) {
        let message =
            ErrorText::new("keys must have 1 to {max} characters, no control characters, and no $ at the start")
                .with("max", METADATA_KEY_CHARS_MAX);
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
            check.wrong(format_args!("{at}/metadata/{name}"), "WRONG_TYPE", "must be a text or null");
            None
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct ShownAnnotation<'a> {
    /// Its id in another system. For staff and programs, if there is any, except after an action.
    #[serde(skip_serializing_if = "Option::is_none")]
    external_id: Option<&'a str>,
    /// Texts that programs have stored on it. For staff and programs, if there is any, except after
    /// an action.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    metadata: &'a BTreeMap<String, String>,
}

/// Adds the fields that have a value to a resource.
pub fn show(resource: &mut Value, annotation: &Annotation) {
    let shown = ShownAnnotation { external_id: annotation.external_id.as_deref(), metadata: &annotation.metadata };
    if let (Value::Object(resource), Value::Object(shown)) = (resource, json!(shown)) {
        resource.extend(shown);
    }
}
