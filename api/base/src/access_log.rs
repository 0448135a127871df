//! The line of a request in the access log, and its span.
//!
//! Both have the route's template instead of the path, and no query, header, address or account, so
//! they contain no personal data. A request with neither costs a few comparisons.

use std::{
    sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    time::{SystemTime, UNIX_EPOCH},
};

use agora_actors::spans::{IS_EXPORTING, OpenSpan, SpanRef, SpanRole, SpanValue, new_span_id};
use axum::extract::Request;
use http::StatusCode;
use tokio::time::Instant;
use tracing::{dispatcher, subscriber::NoSubscriber};

use crate::{
    request::headers,
    response::{problem::Code, text::Trace},
    state::ApiState,
};

/// Maximum number of lines per second for refused requests, for failed ones, and for slow ones.
const LINES_PER_SECOND_MAX: u64 = 10;
/// Maximum number of drawn traces per second, and of those that clients request.
const TRACES_PER_SECOND_MAX: u64 = 50;
/// The status that nginx logs if the client leaves before the response.
const CLIENT_LEFT: u16 = 499;
const METHODS: [&str; 7] = ["POST", "GET", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"];

static LOGS_NOTABLE: AtomicBool = AtomicBool::new(false);
static LOGS_ALL: AtomicBool = AtomicBool::new(false);
static SLOW_MS: AtomicU64 = AtomicU64::new(u64::MAX);
static SAMPLE_ONE_IN: AtomicU64 = AtomicU64::new(0);

static REFUSED: SecondCount = SecondCount::new();
static FAILED: SecondCount = SecondCount::new();
static SLOW: SecondCount = SecondCount::new();
static DRAWN: SecondCount = SecondCount::new();
static REQUESTED: SecondCount = SecondCount::new();

/// Selects the requests that are logged and traced.
#[derive(Clone, Copy, Debug)]
pub struct RequestSampling {
    /// Whether refused, failed, slow and traced requests are logged.
    pub logs_notable: bool,
    pub logs_all: bool,
    pub slow_ms: u64,
    /// With 0, only requests with a sampled `traceparent` are traced.
    pub trace_one_in: u64,
}

impl RequestSampling {
    /// Takes effect for the whole process, like the level of the log.
    pub fn apply(self) {
        LOGS_NOTABLE.store(self.logs_notable, Relaxed);
        LOGS_ALL.store(self.logs_all, Relaxed);
        SLOW_MS.store(self.slow_ms, Relaxed);
        SAMPLE_ONE_IN.store(self.trace_one_in, Relaxed);
    }
}

struct SecondCount {
    second: AtomicU64,
    count: AtomicU64,
}

impl SecondCount {
    const fn new() -> Self {
        Self { second: AtomicU64::new(0), count: AtomicU64::new(0) }
    }

    fn admits(&self, count_max: u64) -> bool {
        let second = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |time| time.as_secs());
        if self.second.swap(second, Relaxed) != second {
            self.count.store(0, Relaxed);
        }
        self.count.fetch_add(1, Relaxed) < count_max
    }
}

/// A request in progress. It is logged when it is dropped, so also if its client leaves.
pub struct AccessEntry {
    pub trace: u128,
    pub span: OpenSpan,
    pub code: Option<Code>,
    method: &'static str,
    route: &'static str,
    status: u16,
    started: Instant,
    is_long_poll: bool,
}

impl AccessEntry {
    pub fn begin(api: &ApiState, route: &'static str, request: &Request) -> Self {
        let trace = headers::trace_parent(request.headers()).unwrap_or_else(|| api.new_trace());
        let method = METHODS.into_iter().find(|known| *known == request.method().as_str()).unwrap_or("_OTHER");
        let parent = if IS_EXPORTING.load(Relaxed) && !is_probe(route) { sample(trace, request) } else { None };
        let span = OpenSpan::under(parent, [method, route], SpanRole::Server);
        let is_long_poll = method == "GET" && request.uri().query().is_some_and(|query| query.contains("wait="));
        Self { trace, span, code: None, method, route, status: CLIENT_LEFT, started: Instant::now(), is_long_poll }
    }

    pub fn end(mut self, status: StatusCode) {
        self.status = status.as_u16();
    }

    fn is_notable(&self) -> bool {
        let count = match self.status {
            500.. => &FAILED,
            400..=499 if self.status != CLIENT_LEFT => &REFUSED,
            _ if !self.is_long_poll && self.started.elapsed().as_millis() >= u128::from(SLOW_MS.load(Relaxed)) => &SLOW,
            _ => return false,
        };
        !is_probe(self.route) && count.admits(LINES_PER_SECOND_MAX)
    }
}

impl Drop for AccessEntry {
    fn drop(&mut self) {
        let (traced, code) = (self.span.reference(), self.code.map(Code::as_str));
        if traced.is_some() {
            self.span.set("http.request.method", SpanValue::Text(self.method));
            self.span.set("http.route", SpanValue::Text(self.route));
            self.span.set("http.response.status_code", SpanValue::Number(self.status.into()));
            if let Some(code) = code {
                self.span.set("agora.code", SpanValue::Text(code));
            }
            self.span.set_error(code.or(Some("failed")).filter(|_| self.status >= 500));
        }
        if LOGS_ALL.load(Relaxed) || LOGS_NOTABLE.load(Relaxed) && (traced.is_some() || self.is_notable()) {
            let span_id = format!("{:016x}", traced.map_or_else(new_span_id, |span| span.id));
            tracing::info!(
                target: "access",
                method = self.method,
                route = self.route,
                status = self.status,
                code,
                duration_ms = self.started.elapsed().as_micros() as f64 / 1e3,
                trace_id = %Trace(self.trace),
                span_id = %span_id,
                sampled = traced.is_some(),
                "request"
            );
        }
    }
}

fn is_probe(route: &str) -> bool {
    matches!(route, "/livez" | "/readyz" | "/healthz" | "/metrics")
}

/// Returns the parent of a request's span if the request is to be traced. A caller that does not
/// sample cannot prevent it, because some proxies add such a `traceparent` to every request.
fn sample(trace: u128, request: &Request) -> Option<SpanRef> {
    let is_drawn = (trace as u64).checked_rem(SAMPLE_ONE_IN.load(Relaxed)) == Some(0);
    let caller = headers::sampled_parent(request.headers());
    let is_traced =
        is_drawn && DRAWN.admits(TRACES_PER_SECOND_MAX) || caller.is_some() && REQUESTED.admits(TRACES_PER_SECOND_MAX);
    // The smoke test mutes the thread of its branch, whose orders would look like real ones.
    let is_muted = || dispatcher::get_default(|log| log.is::<NoSubscriber>());
    (is_traced && !is_muted()).then_some(SpanRef { trace, id: caller.unwrap_or(0) })
}
