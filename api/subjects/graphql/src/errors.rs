//! Problems as GraphQL errors.

use agora_api_base::{
    endpoint::Call,
    response::problem::{Code, Details, Problem},
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value, json};

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "GraphqlResponse")]
pub struct GraphResponse {
    /// Why the document was refused, or why fields are `null`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(with = "Vec<GraphError<'static>>")]
    pub errors: Vec<Value>,
    /// The selected fields. Absent if the document was refused.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<Map<String, Value>>", extend("nullable" = true))]
    pub data: Option<Value>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline, extend("additionalProperties" = true))]
struct GraphError<'a> {
    /// What is wrong, and what to change.
    message: &'a str,
    /// The `code`, `status`, `details` and `trace_id` of the problem that REST would return.
    #[schemars(with = "Map<String, Value>")]
    extensions: Value,
}

pub fn error_of(call: &Call, problem: &Problem) -> Value {
    let mut extensions = json!(problem.view("", call.trace, &call.language));
    if let Some(fields) = extensions.as_object_mut() {
        fields.retain(|name, _| !["type", "title", "detail", "instance"].contains(&name.as_str()));
    }
    json!(GraphError { message: &problem.detail, extensions })
}

pub fn invalid(detail: impl Into<String>) -> Box<Problem> {
    Problem::new(Code::ValidationFailed, detail.into())
}

/// `what` is the unit of the limit, such as `nodes`.
pub fn too_many(what: &str, limit: usize, advice: &str) -> Box<Problem> {
    let detail = format!("the query exceeds the limit of {limit} {what}: {advice}");
    Problem::new(Code::LimitExceeded, detail).with(Details::Limit { what: what.to_owned(), limit: limit as u64 })
}
