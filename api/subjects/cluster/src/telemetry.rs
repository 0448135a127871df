//! The latest log lines of this process, and the state of its log, traces and error reports.

use std::{
    collections::VecDeque,
    sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
};

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    prometheus::MetricsPage,
    response::{problem::ApiResult, typed::Json},
};
use agora_domain::people::Permission;
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::Serialize;

/// Maximum number of kept lines of frequent events, and of the others.
const LINES_MAX: usize = 1_000;

static LINES: Mutex<[VecDeque<String>; 2]> = Mutex::new([VecDeque::new(), VecDeque::new()]);

pub static LOG: OutputHealth = OutputHealth::new("log");
pub static TRACES: OutputHealth = OutputHealth::new("traces");
pub static ERRORS: OutputHealth = OutputHealth::new("errors");

pub struct OutputHealth {
    name: &'static str,
    is_failing: AtomicBool,
    dropped: AtomicU64,
}

impl OutputHealth {
    const fn new(name: &'static str) -> Self {
        Self { name, is_failing: AtomicBool::new(false), dropped: AtomicU64::new(0) }
    }

    /// Logs only the first failure of an outage.
    pub fn failed(&self, error: &str, consequence: &str) {
        if !self.is_failing.swap(true, Relaxed) {
            tracing::warn!(event = "telemetry_failed", output = self.name, error, "{consequence}");
        }
    }

    pub fn recovered(&self) {
        if self.is_failing.swap(false, Relaxed) {
            tracing::info!(event = "telemetry_resumed", output = self.name, "an output no longer fails");
        }
    }

    pub fn count_dropped(&self, count: u64) {
        self.dropped.fetch_add(count, Relaxed);
    }
}

/// Keeps a line, which begins with its time. Frequent events cannot displace the others.
pub fn keep_line(line: String, is_frequent: bool) {
    let lines = &mut LINES.lock()[usize::from(is_frequent)];
    if lines.len() == LINES_MAX {
        lines.pop_front();
    }
    lines.push_back(line);
}

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/cluster/log", Access::Admin, "getNodeLog", show)
            .needs(Permission::ClusterRead)
            .about("Returns the latest log lines of the node that responds, with personal data and secrets masked."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct NodeLog {
    /// The id of the node that responds.
    node: u64,
    /// Lines since the node's start, oldest first.
    #[schemars(length(min = 0, max = 2 * LINES_MAX))]
    lines: Vec<String>,
}

async fn show(call: Call) -> ApiResult<Json<NodeLog>> {
    let mut lines: Vec<String> = LINES.lock().iter().flatten().cloned().collect();
    lines.sort();
    Ok(Json::new(&NodeLog { node: call.api.node, lines }))
}

pub(crate) fn write_metrics(page: &mut MetricsPage) {
    const FAILING: &str = "agora_telemetry_failing";
    const DROPPED: &str = "agora_telemetry_dropped_total";
    let outputs = [&LOG, &TRACES, &ERRORS].map(|output| (format!("output=\"{}\"", output.name), output));
    page.head(FAILING, "gauge", "1 if the last write to the log file, the collector or the error tracker failed.");
    for (labels, output) in &outputs {
        page.sample(FAILING, labels, u8::from(output.is_failing.load(Relaxed)));
    }
    page.head(DROPPED, "counter", "Log lines, spans and error reports that were lost.");
    for (labels, output) in &outputs {
        page.sample(DROPPED, labels, output.dropped.load(Relaxed));
    }
}
