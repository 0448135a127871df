//! The steps that callbacks of payment providers and of carriers have in common.

use std::time::Duration;

use agora_api_base::{
    config::ApiConfig,
    endpoint::Call,
    parts::Part,
    request::body::BodyBudget,
    response::{
        problem::{ApiResult, Code, Problem},
        text::Trace,
    },
};
use agora_connectors::CallbackRefusal;
use bytes::Bytes;

use crate::callback_counts::CallbackCounts;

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
    call.file(CALLBACK_BYTES_MAX, timeout, &api.part::<CallbackBodies>().0).await
}

impl CallbackCounts {
    /// Counts and logs the result of a callback.
    pub fn finish(
        &self,
        provider: &'static str,
        result: Result<&'static str, CallbackFailure>,
        trace: u128,
    ) -> ApiResult<()> {
        let (Ok(label) | Err(CallbackFailure { label, .. })) = result;
        self.add(provider, label);
        let Err(CallbackFailure { problem, .. }) = result else { return Ok(()) };
        let (trace_id, detail) = (Trace(trace), &problem.detail);
        // Anybody can cause most other failures, and could fill the log with them.
        if problem.code == Code::Internal {
            tracing::error!(%trace_id, provider, %detail, "callback failed");
        } else {
            tracing::debug!(%trace_id, provider, %detail, "callback rejected");
        }
        Err(problem)
    }
}
