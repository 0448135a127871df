//! Removes from the content of a document the personal data that its kind declares.

use agora_domain::{
    annotation::Annotation,
    buyers::Customer,
    document::{DocumentBody, DocumentRules, PersonalData},
};
use serde_json::Value;

pub fn personal_data(kind: u16) -> Option<&'static PersonalData> {
    DocumentRules::find(kind)?.kind.personal_data
}

pub fn redact(kind: u16, content: &mut Value) {
    let Some(personal) = personal_data(kind) else { return };
    change(content, personal.texts, erase_text);
    change(content, personal.emptied, empty);
    change(content, personal.nulls, |value| *value = Value::Null);
    change(content, personal.addresses, |address| {
        change(address, "name company phone city district line1 line2 postal_code", empty);
    });
    // Staff type the reference of a payout by hand. That of a provider is needed to reconcile.
    for payout in content.get_mut("payouts").and_then(Value::as_array_mut).into_iter().flatten() {
        if payout["by_hand"] == true || payout["payment_id"].is_null() {
            change(payout, "provider_ref", erase_text);
        }
    }
    // Other systems often know a customer by the e-mail address.
    if kind == Annotation::KIND.number && content["object"] == "customer" {
        content["external_id"] = Value::Null;
    }
}

fn erase_text(value: &mut Value) {
    if value.as_str().is_some_and(|text| !text.is_empty()) {
        *value = Customer::ERASED_NAME.into();
    }
}

fn empty(value: &mut Value) {
    match value {
        Value::String(text) => text.clear(),
        Value::Array(items) => items.clear(),
        Value::Object(fields) => fields.clear(),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

fn change(content: &mut Value, paths: &str, edit: fn(&mut Value)) {
    for path in paths.split_whitespace() {
        let (outer, inner) = path.split_once("/*/").unwrap_or((path, ""));
        match content.pointer_mut(&format!("/{outer}")) {
            Some(Value::Array(items)) if !inner.is_empty() => {
                for item in items {
                    change(item, inner, edit);
                }
            }
            Some(value) => edit(value),
            None => {}
        }
    }
}
