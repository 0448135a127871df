//! The record of what a smoke test has done.

use agora_api_base::response::problem::{ApiResult, Code, Problem};
use serde_json::{Value, json};
use tokio::time::Instant;

pub const LIVE: &str = "live";
pub const BRANCH: &str = "branch";

pub struct SmokeSteps {
    pub steps: Vec<Value>,
    pub passed: bool,
    since: Instant,
}

impl SmokeSteps {
    pub fn begin() -> Self {
        Self { steps: Vec::new(), passed: true, since: Instant::now() }
    }

    /// Adds a step with what it has proven, or with its error. Returns whether it has passed.
    pub fn add(&mut self, name: &str, place: &str, result: ApiResult<String>) -> bool {
        let (passed, duration_ms) = (result.is_ok(), self.since.elapsed().as_millis());
        let detail = result.unwrap_or_else(|problem| problem.detail.to_string());
        self.steps
            .push(json!({"name": name, "on": place, "passed": passed, "detail": detail, "duration_ms": duration_ms}));
        self.passed &= passed;
        self.since = Instant::now();
        passed
    }
}

/// Fails a step unless something is true.
pub fn require(is_true: bool, otherwise: &str) -> ApiResult<()> {
    if is_true { Ok(()) } else { Err(Problem::new(Code::Internal, otherwise.to_owned())) }
}
