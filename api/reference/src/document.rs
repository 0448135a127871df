//! `/api/v2/openapi.json`, and the parts of the document that are about no single operation.

use std::sync::OnceLock;

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    long_work::made_once,
    response::{
        problem::{ApiResult, Code},
        reply::Reply,
    },
    subject::Subject,
    web::{EmbeddedFile, prepare_file, serve_file},
};
use http::HeaderValue;
use serde_json::{Value, json};

use crate::buyers::for_buyers;

/// `document` builds the document. It is a parameter because the document describes all subjects,
/// and this crate does not know them.
pub fn endpoints(document: fn() -> Value) -> Vec<Endpoint> {
    let audience = |name: &str| {
        let description = "`buyers` selects what a storefront needs: the operations that require no key.";
        (name == "audience").then(|| json!({"type": "string", "enum": ["buyers"], "description": description}))
    };
    let handler = move |call| show(call, document);
    vec![
        Endpoint::get("/api/v2/openapi.json", Access::Public, "getOpenApi", handler)
            .about("Returns this document.")
            .reads(&["audience"])
            .describes(audience),
    ]
}

async fn show(call: Call, document: fn() -> Value) -> ApiResult<Reply> {
    static FILE: OnceLock<(EmbeddedFile, HeaderValue)> = OnceLock::new();
    static BUYERS_FILE: OnceLock<(EmbeddedFile, HeaderValue)> = OnceLock::new();
    let is_for_buyers = call.query()?.read("audience", "buyers", |text| (text == "buyers").then_some(()))?.is_some();

    let make = move || {
        let shown = if is_for_buyers { for_buyers(document()) } else { document() };
        prepare_file("openapi.json", shown.to_string())
    };
    let (file, tag) = made_once(if is_for_buyers { &BUYERS_FILE } else { &FILE }, make).await?;
    Ok(Reply::file(serve_file(&call.headers, file, tag)))
}

/// Adds the introduction, the tags in their groups, the error codes and an example of an error.
pub fn complete(mut document: Value, subjects: &[Subject]) -> Value {
    let mut groups: Vec<(&str, Vec<&str>)> = Vec::new();
    let mut tags = Vec::new();
    for chapter in subjects.iter().map(|subject| &subject.chapter) {
        for &(name, title, description) in chapter.tags {
            tags.push(json!({"name": name, "x-displayName": title, "description": description}));
            match groups.iter_mut().find(|(known, _)| *known == chapter.title) {
                Some((_, names)) => names.push(name),
                None => groups.push((chapter.title, vec![name])),
            }
        }
    }
    document["info"]["description"] = include_str!("introduction.txt").trim_end().into();
    document["tags"] = tags.into();
    document["x-tagGroups"] = groups.iter().map(|(name, tags)| json!({"name": name, "tags": tags})).collect();
    document["x-error-codes"] = Code::ALL.into_iter().map(describe).collect();
    document["components"]["responses"]["Refused"]["content"]["application/problem+json"]["example"] = shortage();
    document
}

fn describe(code: Code) -> Value {
    json!({"code": code.as_str(), "status": code.status().as_u16(), "title": code.title(), "retryable": code.retryable()})
}

fn shortage() -> Value {
    let sku = "sku_01marbb4vj0000000100000028";
    json!({
        "type": "https://agora.dev/errors/INVENTORY_SHORTAGE",
        "title": "Not enough stock",
        "status": 409,
        "detail": format!("not enough stock of {sku}: requested 5, available 3"),
        "instance": "/api/v2/orders",
        "code": "INVENTORY_SHORTAGE",
        "message": "Not enough stock",
        "details": {
            "shortages": [{"sku_id": sku, "requested": 5, "available": 3, "location_id": null}],
            "invalid_coupons": [],
        },
        "trace_id": "7ab67f4ccf82dfe69e2505029a2c91fc",
        "log_index": 285,
        "applied": false,
        "retryable": false,
    })
}
