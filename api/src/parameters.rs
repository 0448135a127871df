//! The parameters and headers of operations in the OpenAPI document.

use agora_api_base::{
    access::auth::Access,
    endpoint::Endpoint,
    request::{
        headers::KEY_CHARS_MAX,
        parameters::{REQUIRED, common_in_path, common_in_query, like},
    },
    response::schema::{about, count, hex, one_of},
};
use http::Method;
use serde_json::{Map, Value, json};

/// Returns the parameters of an operation. One that nothing describes has no schema, which fails a
/// test.
pub fn of(endpoint: &Endpoint) -> Vec<Value> {
    let described = |name: &str, place: &str, common: fn(&str) -> Option<Value>| {
        parameter(name, place, (endpoint.parameter)(name).or_else(|| common(name)).unwrap_or_default())
    };
    let in_path = endpoint.path.split('{').skip(1).filter_map(|rest| rest.split('}').next());
    let in_path = in_path.map(|name| described(name, "path", common_in_path));
    let in_query = endpoint.query.iter().map(|name| described(name, "query", common_in_query));
    let is_read =
        endpoint.access == Access::Shop && endpoint.method == Method::GET && endpoint.response_name().is_some();
    let headers = [
        ("Idempotency-Key", endpoint.is_keyed),
        ("If-Match", endpoint.needs_version),
        ("Accept-Language", endpoint.access != Access::Open),
        ("Consistency", is_read),
        ("Max-Staleness", is_read),
        ("Min-Index", is_read),
    ];
    let headers = headers.into_iter().filter(|(_, applies)| *applies).map(|(name, _)| shared("parameters", name));
    let of_cart = (endpoint.operation == "openCart").then(cart_consistency);
    in_path.chain(in_query).chain(headers).chain(of_cart).collect()
}

fn cart_consistency() -> Value {
    let description = "With `bounded`, a buyer accepts data that is up to 100 ms old for `lines` and \
                       `cheapest_shipping`, which is faster. Default: `linearizable`.";
    parameter("Consistency", "header", about(one_of(&["linearizable", "bounded"]), description))
}

/// Moves the description from the schema to the parameter, where generators expect it.
fn parameter(name: &str, place: &str, mut schema: Value) -> Value {
    let mut take = |key: &str| schema.as_object_mut().and_then(|schema| schema.remove(key));
    let (description, is_required) = (take("description"), take(REQUIRED).is_some() || place == "path");
    let mut parameter = json!({"name": name, "in": place, "description": description, "schema": schema});
    if is_required {
        parameter["required"] = true.into();
    }
    parameter
}

fn shared(section: &str, name: &str) -> Value {
    json!({"$ref": format!("#/components/{section}/{name}")})
}

/// `components.parameters`
pub fn request_headers() -> Map<String, Value> {
    let key = about(
        json!({"type": "string", "minLength": 1, "maxLength": KEY_CHARS_MAX}),
        "Printable ASCII, such as a UUID. Repeating a request with the same key has no second effect. \
         `X-Idempotency-Key` is accepted too.",
    );
    let consistency = about(
        one_of(&["linearizable", "leader", "bounded", "local"]),
        "How current the data must be. Default: `linearizable` for a resource, `bounded` for a list.",
    );
    let headers = [
        ("Idempotency-Key", true, key),
        (
            "If-Match",
            true,
            like("\"v42\"", "The ETag of the version to change, a list of ETags, or * for any version."),
        ),
        ("Accept-Language", false, like("en", "Language of `message` and `status_text`. Default: zh-CN.")),
        ("Consistency", false, consistency),
        ("Max-Staleness", false, like("500ms", "Maximum age of the data of a `bounded` read, up to 1h. Default: 2s.")),
        ("Min-Index", false, about(count(), "The `X-Log-Index` of a write that the response must include.")),
    ];
    let header = |(name, is_required, schema): (&str, bool, Value)| {
        let mut header = parameter(name, "header", schema);
        header["required"] = is_required.into();
        (name.to_owned(), header)
    };
    headers.into_iter().map(header).collect()
}

/// `components.headers`
pub fn response_headers() -> Value {
    let header = |schema: Value, description: &str| json!({"description": description, "schema": schema});
    let tag = json!({"type": "string", "examples": ["\"v42\""]});
    json!({
        "ETag": header(tag, "The version of the resource, for `If-Match` and `If-None-Match`."),
        "Idempotent-Replayed": header(one_of(&["true"]), "Present if the response was stored under the key."),
        "Retry-After": header(count(), "Seconds to wait before the request is repeated."),
        "X-Log-Index": header(count(), "Log index of the write, or of the data that was read. For `Min-Index`."),
        "X-Trace-Id": header(hex(32), "Identifies the request in the logs and in the change feed."),
    })
}

/// Returns the headers of a successful response. `is_versioned`: changes at its path need `If-Match`.
pub fn headers_of_success(endpoint: &Endpoint, is_versioned: bool) -> Value {
    headers(&[
        ("ETag", is_versioned && endpoint.method != Method::DELETE),
        ("Idempotent-Replayed", endpoint.is_keyed),
        ("X-Log-Index", endpoint.is_keyed || (endpoint.access == Access::Shop && endpoint.response_name().is_some())),
        ("X-Trace-Id", true),
    ])
}

pub fn headers_of_problem() -> Value {
    headers(&[("Retry-After", true), ("X-Trace-Id", true)])
}

fn headers(names: &[(&str, bool)]) -> Value {
    names.iter().filter(|(_, applies)| *applies).map(|(name, _)| (*name, shared("headers", name))).collect()
}
