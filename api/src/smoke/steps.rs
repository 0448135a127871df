//! The record of what a smoke test has done.

use agora_api_base::response::problem::{ApiResult, Code, Problem};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

pub const LIVE: &str = "live";
pub const BRANCH: &str = "branch";

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct SmokeTest {
    /// The tested node, which is the one that responds.
    pub node: u64,
    /// Whether all steps have passed.
    pub passed: bool,
    /// Those that depend on a failed one are missing.
    pub steps: Vec<SmokeStep>,
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct SmokeStep {
    pub name: String,
    /// The live shop, or a branch of it in the node's memory.
    #[schemars(extend("enum" = [LIVE, BRANCH]))]
    pub on: String,
    /// Whether it had the expected result.
    pub passed: bool,
    /// What it has proven, or why it has failed.
    pub detail: String,
    /// The time that it took.
    ///
    /// A command omits it for a test that it could not request.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "u64", !skip_serializing_if)]
    pub duration_ms: Option<u64>,
}

pub struct SmokeSteps {
    pub steps: Vec<SmokeStep>,
    pub passed: bool,
    since: Instant,
}

impl SmokeSteps {
    pub fn begin() -> Self {
        Self { steps: Vec::new(), passed: true, since: Instant::now() }
    }

    /// Adds a step with what it has proven, or with its error. Returns whether it has passed.
    pub fn add(&mut self, name: &str, place: &str, result: ApiResult<String>) -> bool {
        let passed = result.is_ok();
        let duration_ms = Some(self.since.elapsed().as_millis() as u64);
        let detail = result.unwrap_or_else(|problem| problem.detail.to_string());
        self.steps.push(SmokeStep { name: name.to_owned(), on: place.to_owned(), passed, detail, duration_ms });
        self.passed &= passed;
        self.since = Instant::now();
        passed
    }
}

/// Fails a step unless something is true.
pub fn require(is_true: bool, otherwise: &str) -> ApiResult<()> {
    if is_true { Ok(()) } else { Err(Problem::new(Code::Internal, otherwise.to_owned())) }
}
