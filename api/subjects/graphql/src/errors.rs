//! Problems as GraphQL errors.

use agora_api_base::{
    endpoint::Call,
    response::problem::{Code, Details, Problem},
};
use serde_json::{Value, json};

pub fn error_of(call: &Call, problem: &Problem) -> Value {
    let mut extensions = json!(problem.view("", call.trace, &call.language));
    if let Some(fields) = extensions.as_object_mut() {
        fields.retain(|name, _| !["type", "title", "detail", "instance"].contains(&name.as_str()));
    }
    json!({"message": problem.detail, "extensions": extensions})
}

pub fn invalid(detail: impl Into<String>) -> Box<Problem> {
    Problem::new(Code::ValidationFailed, detail.into())
}

/// `what` is the unit of the limit, such as `nodes`.
pub fn too_many(what: &str, limit: usize, advice: &str) -> Box<Problem> {
    let detail = format!("the query exceeds the limit of {limit} {what}: {advice}");
    Problem::new(Code::LimitExceeded, detail).with(Details::Limit { what: what.to_owned(), limit: limit as u64 })
}
