//! The OpenAPI 3.1 document. It is built from the table of endpoints, so it is always complete.
//! `agora-api-reference` adds its introduction and serves it.

use agora_api_base::{
    access::auth::Access,
    endpoint::Endpoint,
    request::{
        headers::KEY_CHARS_MAX,
        query::{LIMIT_DEFAULT, LIMIT_MAX, SEARCH_CHARS_MAX},
    },
};
use serde_json::{Map, Value, json};

pub fn document(endpoints: &[Endpoint], schemas: &Value) -> Value {
    let mut paths: Map<String, Value> = Map::new();
    for endpoint in endpoints {
        let path = paths.entry(endpoint.path).or_insert_with(|| json!({}));
        if let Some(methods) = path.as_object_mut() {
            methods.insert(endpoint.method.as_str().to_ascii_lowercase(), operation(endpoint));
        }
    }
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Agora",
            "version": env!("CARGO_PKG_VERSION"),
            "license": {"name": "Apache-2.0", "identifier": "Apache-2.0"},
        },
        "paths": paths,
        "components": {
            "schemas": schemas,
            "responses": {
                "Problem": problem("The request failed; see `code` and `applied`. Not stored under the key."),
                "Refused": problem(
                    "The request was rejected; see `code`. Stored under the idempotency key if there is a `log_index`.",
                ),
            },
            "securitySchemes": {
                "shopKey": {
                    "type": "http",
                    "scheme": "bearer",
                    "description": "The shop's key in the configuration, or an access token or API key with the \
                        permission in `x-permission`.",
                },
                "adminKey": {
                    "type": "http",
                    "scheme": "bearer",
                    "description": "The administrator's key in the configuration, or an access token or API key with \
                        the permission in `x-permission`.",
                },
                "buyerToken": {
                    "type": "http",
                    "scheme": "bearer",
                    "description": "From `/auth/customer/login`, or a guest's token of the cart or order in the path.",
                },
                "accessToken": {"type": "http", "scheme": "bearer", "description": "From `/auth/login`."},
            },
        },
    })
}

fn problem(description: &str) -> Value {
    json!({
        "description": description,
        "content": {"application/problem+json": {"schema": reference("Problem")}},
    })
}

fn operation(endpoint: &Endpoint) -> Value {
    let mut operation = json!({
        "operationId": endpoint.operation,
        // Generators create one module for each tag.
        "tags": [tag(endpoint.path)],
        "summary": endpoint.summary,
        "parameters": parameters(endpoint),
        "responses": responses(endpoint),
        "security": match endpoint.access {
            Access::Open | Access::Public | Access::SignIn => json!([]),
            Access::Staff => json!([{"accessToken": []}]),
            Access::Customer => json!([{"buyerToken": []}]),
            Access::Visitor => json!([{}, {"shopKey": []}, {"buyerToken": []}]),
            Access::Shop if endpoint.rules.open_to.is_some() => json!([{"shopKey": []}, {"buyerToken": []}]),
            Access::Shop => json!([{"shopKey": []}]),
            Access::Admin => json!([{"adminKey": []}]),
        },
    });
    if let Some(permission) = endpoint.rules.permission {
        operation["x-permission"] = permission.as_str().into();
    }
    if let (Some(schema), Some(fields)) = (endpoint.takes, operation.as_object_mut()) {
        let content = json!({"application/json": {"schema": reference(schema)}});
        fields.insert("requestBody".to_owned(), json!({"required": !endpoint.is_body_optional, "content": content}));
    }
    if let (true, Some(fields)) = (endpoint.takes_file, operation.as_object_mut()) {
        let mut content = json!({"application/octet-stream": {"schema": {"type": "string", "format": "binary"}}});
        if let Some(schema) = endpoint.takes {
            content["application/json"] = json!({"schema": reference(schema)});
        }
        fields.insert("requestBody".to_owned(), json!({"required": true, "content": content}));
    }
    operation
}

fn tag(path: &str) -> &str {
    let outside = if path.starts_with("/api/payment/") { "payments" } else { "node" };
    path.strip_prefix("/api/v2/").and_then(|path| path.split(['/', '.']).next()).unwrap_or(outside)
}

fn reference(schema: &str) -> Value {
    json!({"$ref": format!("#/components/schemas/{schema}")})
}

fn responses(endpoint: &Endpoint) -> Value {
    let (status, response) = match endpoint.gives {
        Some((schema, is_new)) => {
            let content = json!({"application/json": {"schema": reference(schema)}});
            (
                if endpoint.is_accepted {
                    "202"
                } else if is_new {
                    "201"
                } else {
                    "200"
                },
                json!({"description": endpoint.summary, "content": content}),
            )
        }
        None if endpoint.gives_pdf => {
            let content = json!({"application/pdf": {"schema": {"type": "string", "format": "binary"}}});
            ("200", json!({"description": endpoint.summary, "content": content}))
        }
        None => ("200", json!({"description": endpoint.summary})),
    };
    let mut responses = Map::new();
    responses.insert(status.to_owned(), response);
    if let Some(schema) = endpoint.may_accept {
        let content = json!({"application/json": {"schema": reference(schema)}});
        responses
            .insert("202".to_owned(), json!({"description": "The request waits for approval.", "content": content}));
    }
    for status in
        refusals(endpoint).iter().copied().chain(endpoint.further_errors.iter().map(|code| code.status().as_u16()))
    {
        let name = if endpoint.is_keyed && is_stored(status) { "Refused" } else { "Problem" };
        responses.insert(status.to_string(), response_reference(name));
    }
    responses.insert("default".to_owned(), response_reference("Problem"));
    responses.into()
}

fn response_reference(name: &str) -> Value {
    json!({"$ref": format!("#/components/responses/{name}")})
}

/// Whether an error with this status may be a rejection by the shop, which is stored under the
/// idempotency key.
fn is_stored(status: u16) -> bool {
    matches!(status, 404 | 409 | 412)
}

/// Returns the statuses of an endpoint's errors. Generated clients only know the statuses that are
/// listed. `default` covers the few that every HTTP server can return: 405, 408, 413 for a head,
/// and 414.
fn refusals(endpoint: &Endpoint) -> &'static [u16] {
    match endpoint.access {
        Access::Open => &[503],
        Access::Public => &[400, 429],
        // A callback can name an unknown account or payment.
        Access::SignIn if endpoint.takes_file => &[400, 401, 404, 409, 413, 415, 429, 500, 503, 504],
        Access::SignIn => &[400, 401, 409, 413, 415, 429, 500, 503, 504],
        Access::Staff if endpoint.is_keyed => &[400, 401, 403, 409, 413, 415, 422, 429, 500, 503, 504],
        _ if endpoint.needs_version => &[400, 401, 403, 404, 409, 412, 413, 415, 422, 428, 429, 500, 503, 504],
        _ if endpoint.is_keyed => &[400, 401, 403, 404, 409, 413, 415, 422, 429, 500, 503, 504],
        _ if endpoint.method != http::Method::GET => &[400, 401, 403, 404, 409, 413, 415, 429, 500, 503, 504],
        // The outcome stored under a key may be a rejection, and a SKU may have no price.
        _ if endpoint.path.ends_with("/{key}") || endpoint.path.ends_with("/resolve") => {
            &[400, 401, 403, 404, 409, 429, 500, 503]
        }
        _ if endpoint.path.contains('{') => &[400, 401, 403, 404, 429, 500, 503],
        _ if endpoint.query.contains(&"order_no") || endpoint.query.contains(&"location_id") => {
            &[400, 401, 403, 404, 410, 429, 500, 503]
        }
        // A cursor or a position in the feed may be too old.
        _ if endpoint.query.contains(&"cursor") || endpoint.query.contains(&"after") => {
            &[400, 401, 403, 410, 429, 500, 503]
        }
        _ => &[400, 401, 403, 429, 500, 503],
    }
}

fn parameters(endpoint: &Endpoint) -> Vec<Value> {
    let mut parameters = Vec::new();
    for name in endpoint.path.split('{').skip(1).filter_map(|rest| rest.split('}').next()) {
        parameters.push(json!({"name": name, "in": "path", "required": true, "schema": {"type": "string"}}));
    }
    for name in endpoint.query {
        let schema = (endpoint.parameter)(name).unwrap_or_else(|| query_schema(name, endpoint.path));
        parameters.push(json!({"name": name, "in": "query", "schema": schema}));
    }
    let header = |name: &str, required: bool, schema: Value| json!({"name": name, "in": "header", "required": required, "schema": schema});
    if endpoint.is_keyed {
        let schema = json!({"type": "string", "minLength": 1, "maxLength": KEY_CHARS_MAX});
        parameters.push(header("Idempotency-Key", true, schema));
    }
    if endpoint.needs_version {
        let schema = json!({
            "type": "string",
            "examples": ["\"v42\""],
            "description": "The ETag of the version to change, a list of ETags, or * for any version.",
        });
        parameters.push(header("If-Match", true, schema));
    }
    if endpoint.access != Access::Open {
        let schema = json!({
            "type": "string",
            "examples": ["en", "zh-CN, en"],
            "description": "Language of `message` and `status_text`: zh or en. Default: zh.",
        });
        parameters.push(header("Accept-Language", false, schema));
    }
    if endpoint.access == Access::Shop && endpoint.method == http::Method::GET && endpoint.gives.is_some() {
        let levels = json!({"type": "string", "enum": ["linearizable", "leader", "bounded", "local"]});
        parameters.push(header("Consistency", false, levels));
        parameters.push(header("Max-Staleness", false, json!({"type": "string", "examples": ["500ms", "2s"]})));
        parameters.push(header("Min-Index", false, json!({"type": "integer", "minimum": 0})));
    }
    parameters
}

fn query_schema(name: &str, path: &str) -> Value {
    match name {
        "limit" if path.ends_with("/changes") => {
            json!({
                "type": "integer",
                "minimum": 1,
                "maximum": agora_api_feed::changes::EVENTS_MAX,
                "default": agora_api_feed::changes::EVENTS_DEFAULT,
            })
        }
        "limit" => json!({"type": "integer", "minimum": 1, "maximum": LIMIT_MAX, "default": LIMIT_DEFAULT}),
        "index" => json!({"type": "integer", "minimum": 0, "description": "A log index. Default: the latest."}),
        "after" => json!({"type": "integer", "minimum": 0, "default": 0}),
        "lineage" => json!({
            "type": "string",
            "description": "The `lineage` of the previous page. 410 if the cluster has a different history now.",
        }),
        "types" => json!({"type": "string", "description": "Event types, separated by commas. Default: all."}),
        "wait" => {
            json!({"type": "string", "examples": ["30s"], "description": "Time to wait for a change, at most 30s."})
        }
        "until" => json!({"type": "string", "enum": ["action"], "description": "Waits only for the `action`."}),
        "sort" => sort_schema(path),
        "count" => json!({
            "type": "string",
            "enum": ["estimated"],
            "description": "Adds `count`, the number of items on all pages.",
        }),
        "dry_run" => json!({"type": "boolean", "description": "Changes nothing, and ignores the idempotency key."}),
        "expand" => json!({"type": "string", "enum": ["customer"], "description": "Adds the customer's name."}),
        "q" => json!({"type": "string", "maxLength": SEARCH_CHARS_MAX, "description": search_description(path)}),
        "status_in" => json!({"type": "string", "description": "Statuses, separated by commas."}),
        "type_in" => json!({"type": "string", "description": "Types, separated by commas."}),
        "sku_id_in" => json!({"type": "string", "description": "Ids of SKUs, separated by commas."}),
        "created_gte" | "created_lt" | "created_lte" => json!({
            "type": "string",
            "examples": ["2026-11-20", "2026-11-20T08:00:00Z"],
            "description": "A time, or a date, which is a whole day in the time zone of the shop.",
        }),
        "total_gte" | "total_lte" => {
            json!({"type": "integer", "minimum": 0, "description": "An amount in minor units."})
        }
        "refunds" => json!({"type": "string", "enum": ["0", "1"], "description": "1 adds details and refunds."}),
        "reductions" => {
            json!({"type": "string", "enum": ["0", "1"], "description": "1 adds details, refunds and reductions."})
        }
        "details" => json!({"type": "string", "enum": ["0", "1"], "description": "1 adds taxes and addresses."}),
        "flagged" => json!({"type": "string", "enum": ["0", "1"], "description": "1 for those that need a check."}),
        "overdue" => {
            json!({"type": "string", "enum": ["0", "1"], "description": "1 for those whose goods are late."})
        }
        "uncollected" => json!({"type": "string", "enum": ["0", "1"], "description": "1 for shipped, unpaid orders."}),
        "low" => json!({"type": "string", "enum": ["0", "1"], "description": "1 for SKUs that are low in stock."}),
        "stocked" => json!({"type": "boolean", "description": "Only SKUs that are or were at the location."}),
        "span" => json!({"type": "string", "enum": ["hour", "day", "week", "month"], "default": "day"}),
        "kind" => json!({"type": "string", "enum": ["customer", "house"]}),
        "price_gte" | "price_lte" => {
            json!({"type": "integer", "minimum": 0, "description": "An amount in minor units."})
        }
        "available" => json!({"type": "string", "enum": ["0", "1"], "description": "1 for products in stock."}),
        "facets" => json!({
            "type": "string",
            "examples": ["category_id,tag,attribute"],
            "description": "Properties by which to count the found products.",
        }),
        "status" if path.ends_with("/products") => json!({"$ref": "#/components/schemas/ProductStatus"}),
        "status" if path.ends_with("/alerts") => reference("StockAlertStatus"),
        "status" => json!({"$ref": "#/components/schemas/OrderStatus"}),
        "hours" => json!({"type": "integer", "minimum": 0}),
        "qty" => json!({"type": "integer", "minimum": 1, "default": 1}),
        "parent_id" => json!({
            "type": "string",
            "description": "Id of the category above the listed ones, or `null` for those at the top.",
        }),
        "root_id" => {
            json!({"type": "string", "description": "Id of the category above the listed ones. Default: all."})
        }
        _ => json!({"type": "string"}),
    }
}

/// The fields by which a list can be sorted. The first one is the default.
fn sort_schema(path: &str) -> Value {
    let fields: &[&str] = match path.rsplit('/').next() {
        Some("customers") => &["-created_at", "created_at", "-last_order_at", "-spent"],
        Some("products") if path.contains("/search/") => &["relevance", "price", "-price", "-created_at", "title"],
        Some("products") => &["created_at", "-created_at", "-updated_at", "title"],
        Some("movements") => &["time", "-time"],
        Some("stock") => &["name", "sku_code", "available", "-available"],
        _ => &["-created_at", "created_at"],
    };
    json!({"type": "string", "enum": fields, "default": fields[0]})
}

fn search_description(path: &str) -> &'static str {
    match path.rsplit('/').next() {
        Some("orders" | "export") => {
            "The beginning or the end of an order number, or a part of a customer's name, a SKU code or a SKU name."
        }
        Some("products") if !path.contains("/search/") => "A part of a title, a tag or a SKU code.",
        Some("payments") => "A whole payment number, order number or transaction id.",
        Some("stock") => "A part of a SKU code or a SKU name.",
        Some("accounts" | "customers") => "An id, or a part of a name.",
        _ => "A part of a number, a code or a name.",
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::resources::{document, endpoints};

    #[test]
    fn every_route_is_in_the_document_once_with_a_summary_and_a_name_of_its_own() {
        let endpoints = endpoints();
        let document = document();
        let mut names = BTreeSet::new();
        for endpoint in &endpoints {
            let method = endpoint.method.as_str().to_ascii_lowercase();
            let operation = &document["paths"][endpoint.path][&method];
            assert_eq!(operation["operationId"], endpoint.operation, "{} {}", endpoint.method, endpoint.path);
            assert!(names.insert(endpoint.operation), "{} is there twice", endpoint.operation);
            assert!(endpoint.summary.ends_with('.'), "{} has no sentence about it", endpoint.operation);
        }
        let told: usize =
            document["paths"].as_object().unwrap().values().map(|path| path.as_object().unwrap().len()).sum();
        assert_eq!(told, endpoints.len());
    }

    #[test]
    fn every_reference_leads_somewhere_and_every_schema_is_used() {
        fn walk(value: &Value, found: &mut BTreeSet<String>) {
            match value {
                Value::Object(fields) => {
                    found.extend(fields.get("$ref").and_then(Value::as_str).map(str::to_owned));
                    fields.values().for_each(|value| walk(value, found));
                }
                Value::Array(items) => items.iter().for_each(|value| walk(value, found)),
                _ => {}
            }
        }
        let document = document();
        let mut found = BTreeSet::new();
        walk(&document, &mut found);
        for reference in &found {
            let pointer = reference.strip_prefix('#').unwrap();
            assert!(document.pointer(pointer).is_some(), "{reference} leads nowhere");
        }
        for name in document["components"]["schemas"].as_object().unwrap().keys() {
            assert!(found.contains(&format!("#/components/schemas/{name}")), "{name} is used nowhere");
        }
    }
}
