//! The steps that callbacks of payment providers and of carriers have in common.

use std::time::Duration;

use agora_api_base::{
    config::ApiConfig,
    endpoint::Call,
    parts::Part,
    request::body::BodyBudget,
    response::problem::{ApiResult, Code, Problem},
};
use agora_connectors::CallbackRefusal;
use bytes::Bytes;

/// Maximum size of a callback, in bytes. Anybody can send one; genuine ones have a few KiB.
const CALLBACK_BYTES_MAX: usize = 256 * 1024;

/// The reason why a callback is not accepted.
pub struct CallbackFailure {
    /// The `result` in the metrics.
    pub label: &'static str,
    pub problem: Box<Problem>,
}

impl<E: Into<Box<Problem>>> From<E> for CallbackFailure {
    fn from(error: E) -> Self {
        let problem = error.into();
        Self { label: if problem.code == Code::NotFound { "unknown_account" } else { "unavailable" }, problem }
    }
}

pub fn refused(refusal: &CallbackRefusal) -> CallbackFailure {
    let code = match refusal {
        CallbackRefusal::Stale => Code::TimestampOutOfRange,
        _ if refusal.is_unauthenticated() => Code::SignatureInvalid,
        _ => Code::ValidationFailed,
    };
    CallbackFailure { label: refusal.label(), problem: Problem::new(code, refusal.to_string()) }
}

/// The sender may be anybody, so it learns nothing about the node's own problems.
pub fn public_reason(problem: &Problem) -> &str {
    if problem.code.status().is_server_error() { problem.code.title() } else { &problem.detail }
}

/// Callbacks need no key, so stalled ones must not take the budget of other writes.
struct CallbackBodies(BodyBudget);

impl Part for CallbackBodies {
    fn new(_: &ApiConfig) -> Self {
        Self(BodyBudget::default())
    }
}

pub async fn callback_body(call: &mut Call) -> ApiResult<Bytes> {
    let api = call.api.clone();
    let timeout = Duration::from_millis(api.config.body_timeout_ms);
    let budget = &api.part::<CallbackBodies>().0;
    let bytes = call.file(CALLBACK_BYTES_MAX, timeout, budget).await?;
    call.pace_parsing(&bytes, budget).await?;
    Ok(bytes)
}
