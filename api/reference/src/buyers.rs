//! The part of the OpenAPI document that a storefront needs.

use serde_json::{Map, Value, json};

pub fn for_buyers(mut document: Value) -> Value {
    if let Some(paths) = document["paths"].as_object_mut() {
        paths.retain(|_, methods| {
            let Some(methods) = methods.as_object_mut() else { return false };
            methods.retain(|_, operation| is_for_buyers(operation));
            !methods.is_empty()
        });
    }

    let all = document["components"]["schemas"].take();
    let mut used = Map::new();
    let mut unread = vec![document.to_string()];
    while let Some(text) = unread.pop() {
        for name in text.split("\"#/components/schemas/").skip(1).filter_map(|rest| rest.split('"').next()) {
            if !used.contains_key(name) {
                used.insert(name.to_owned(), all[name].clone());
                unread.push(all[name].to_string());
            }
        }
    }
    document["components"]["schemas"] = used.into();
    document
}

fn is_for_buyers(operation: &Value) -> bool {
    let is_for_operators = matches!(operation["tags"][0].as_str(), Some("node" | "cluster" | "callbacks"));
    let keys = operation["security"].as_array();
    !is_for_operators && keys.is_some_and(|keys| keys.is_empty() || keys.contains(&json!({"buyerToken": []})))
}
