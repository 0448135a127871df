//! Success responses, and the headers that every response carries.
//!
//! The body is a view: an object of the domain, serialized directly to JSON. A view borrows its
//! data and contains nothing that differs between nodes or over time, so that a replayed response
//! is byte-identical. Views of writes contain the index of the entry that made the change, views of
//! reads the index of the entry that last changed the object.

use std::{borrow::Cow, time::Duration};

use agora_language::Language;
use axum::{body::Body, response::Response};
use http::{
    HeaderMap, HeaderValue, StatusCode,
    header::{
        ACCEPT_ENCODING, ALLOW, CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_TYPE, ETAG, HeaderName, LOCATION,
        RETRY_AFTER, SET_COOKIE, WWW_AUTHENTICATE, X_CONTENT_TYPE_OPTIONS,
    },
};
use serde::Serialize;

use crate::{
    request::headers::{etag, has_annotated},
    response::{
        problem::{ApiResult, Code, Details, Problem, Success},
        text::Trace,
    },
};

const X_TRACE_ID: HeaderName = HeaderName::from_static("x-trace-id");
const X_LOG_INDEX: HeaderName = HeaderName::from_static("x-log-index");
/// Lists the orders whose papers lack characters.
pub const X_UNPRINTABLE_ORDERS: HeaderName = HeaderName::from_static("x-unprintable-orders");
/// Lists the packages with fonts that some papers need and the node lacks.
pub const X_MISSING_FONTS: HeaderName = HeaderName::from_static("x-missing-fonts");
/// Counts the parcels that got the shop's label in place of their carrier's.
pub const X_REPLACED_LABELS: HeaderName = HeaderName::from_static("x-replaced-labels");
/// Names the node that answered.
pub const X_NODE: HeaderName = HeaderName::from_static("x-node");
const X_LEADER: HeaderName = HeaderName::from_static("x-leader");
const X_STALENESS_MS: HeaderName = HeaderName::from_static("x-staleness-ms");
const IDEMPOTENT_REPLAYED: HeaderName = HeaderName::from_static("idempotent-replayed");

/// Maximum number of headers in a response.
const HEADERS_MAX: usize = 12;

const JSON: HeaderValue = HeaderValue::from_static("application/json");
const PROBLEM_JSON: HeaderValue = HeaderValue::from_static("application/problem+json");

/// Returns `None` if the text has a control character. Unlike `HeaderValue::try_from`, it accepts more than ASCII, as
/// browsers do in addresses and file names.
pub fn header_value(text: &str) -> Option<HeaderValue> {
    HeaderValue::from_bytes(text.as_bytes()).ok()
}

/// A success response, before its conversion to HTTP.
#[derive(Debug)]
pub struct Reply {
    status: StatusCode,
    body: Body,
    content_type: HeaderValue,
    etag: Option<u64>,
    /// The version of the annotation in the body, or 0. It is a part of the `ETag`.
    annotation: u64,
    location: Option<String>,
    cookies: Vec<String>,
    /// Name under which a browser saves the body.
    file_name: Option<Cow<'static, str>>,
    /// Headers that replace the usual ones.
    headers: Option<Box<HeaderMap>>,
    log_index: Option<u64>,
    staleness: Option<Duration>,
    replayed: bool,
    is_written: bool,
}

impl Reply {
    pub(crate) fn json<T: Serialize>(success: Success, value: &T) -> Self {
        let mut body = Vec::with_capacity(2_048);
        // Writing to a vector cannot fail, and no view has a map with keys other than strings.
        serde_json::to_writer(&mut body, value).expect("an answer is made of text, numbers and lists");
        Self::bytes(success, body, JSON)
    }

    /// A text with its own content type, such as metrics.
    pub fn text(body: String, content_type: &'static str) -> Self {
        Self::bytes(Success::Ok, body.into_bytes(), HeaderValue::from_static(content_type))
    }

    /// 304: the client already has this version.
    pub fn not_modified(version: u64) -> Self {
        Self::bytes(Success::NotModified, Vec::new(), JSON).version(version)
    }

    /// A body that is sent while it is being made.
    pub fn stream(body: Body, content_type: &'static str) -> Self {
        Self { body, ..Self::bytes(Success::Ok, Vec::new(), HeaderValue::from_static(content_type)) }
    }

    /// A file that is the same for all clients, with its own status and headers.
    pub fn file(response: Response) -> Self {
        let (parts, body) = response.into_parts();
        let headers = Some(Box::new(parts.headers));
        Self { status: parts.status, body, headers, ..Self::bytes(Success::Ok, Vec::new(), JSON) }
    }

    fn bytes(success: Success, body: Vec<u8>, content_type: HeaderValue) -> Self {
        Self {
            status: success.status(),
            body: body.into(),
            content_type,
            etag: None,
            annotation: 0,
            location: None,
            cookies: Vec::new(),
            file_name: None,
            headers: None,
            log_index: None,
            staleness: None,
            replayed: false,
            is_written: false,
        }
    }

    /// Sets the status of an error, for a client that requires a body in its own format.
    pub fn failed_with(mut self, code: Option<Code>) -> Self {
        self.status = code.map_or(self.status, Code::status);
        self
    }

    /// Removes the body and returns it, so that it can be extended.
    ///
    /// # Errors
    /// 500 if it is a stream that fails.
    pub async fn take_body(&mut self) -> ApiResult<bytes::Bytes> {
        axum::body::to_bytes(std::mem::take(&mut self.body), usize::MAX).await.map_err(Problem::storage)
    }

    pub fn with_body(self, body: impl Into<Body>) -> Self {
        Self { body: body.into(), ..self }
    }

    /// Whether the body is JSON that a handler has made.
    pub fn is_json(&self) -> bool {
        self.content_type == "application/json" && self.headers.is_none() && !self.is_not_modified()
    }

    pub(crate) fn is_not_modified(&self) -> bool {
        self.status == Success::NotModified.status()
    }

    pub(crate) fn annotated(self, annotation: u64) -> Self {
        Self { annotation, ..self }
    }

    /// Whether `If-None-Match` names the whole `ETag` of this response.
    pub(crate) fn is_known(&self, headers: &HeaderMap) -> bool {
        self.etag.is_some_and(|version| has_annotated(headers, version, self.annotation))
    }

    pub(crate) fn into_not_modified(self) -> Self {
        Self { status: Success::NotModified.status(), body: Body::empty(), ..self }
    }

    pub fn log_index(&self) -> Option<u64> {
        self.log_index
    }

    /// Adds the header `ETag`.
    pub fn version(mut self, version: u64) -> Self {
        self.etag = Some(version);
        self
    }

    /// Adds the header `Location`.
    pub fn at(mut self, location: String) -> Self {
        self.location = Some(location);
        self
    }

    /// Adds a header `Set-Cookie`. The response is then not stored by any cache.
    pub fn cookie(mut self, cookie: String) -> Self {
        self.cookies.push(cookie);
        self
    }

    /// Adds a header, unless its value is empty or invalid.
    pub fn with_header(mut self, name: HeaderName, value: &str) -> Self {
        if let Some(value) = header_value(value).filter(|value| !value.is_empty()) {
            self.headers.get_or_insert_default().insert(name, value);
        }
        self
    }

    /// Makes browsers save the body as a file.
    pub fn saved_as(mut self, file_name: impl Into<Cow<'static, str>>) -> Self {
        self.file_name = Some(file_name.into());
        self
    }

    /// Adds the header `X-Log-Index` and, if the outcome was already stored under the idempotency
    /// key, `Idempotent-Replayed`.
    pub fn written(mut self, index: u64, replayed: bool) -> Self {
        self.log_index = Some(index);
        self.replayed = replayed;
        self.is_written = true;
        self
    }

    /// Adds the header `X-Log-Index` and, if the staleness is known, `X-Staleness-Ms`.
    pub fn read(mut self, index: u64, staleness: Option<Duration>) -> Self {
        self.log_index = Some(index);
        self.staleness = staleness;
        self
    }

    /// Whether this is the response to a write.
    pub fn is_written(&self) -> bool {
        self.is_written
    }

    /// Whether the rows of this response contain every write that was acknowledged before the request.
    pub fn is_fresh(&self) -> bool {
        self.staleness == Some(Duration::ZERO)
    }
}

/// Values for the headers that every response carries.
pub struct Marks {
    pub trace: u128,
    /// The node that handled the request.
    pub node: u64,
    /// The leader, as far as this node knows.
    pub leader: Option<u64>,
}

impl Marks {
    fn put(&self, response: &mut Response, log_index: Option<u64>, replayed: bool) {
        let headers = response.headers_mut();
        if let Ok(trace) = HeaderValue::try_from(Trace(self.trace).to_string()) {
            headers.insert(X_TRACE_ID, trace);
        }
        headers.insert(X_NODE, HeaderValue::from(self.node));
        if let Some(leader) = self.leader {
            headers.insert(X_LEADER, HeaderValue::from(leader));
        }
        if let Some(index) = log_index {
            headers.insert(X_LOG_INDEX, HeaderValue::from(index));
        }
        if replayed {
            headers.insert(IDEMPOTENT_REPLAYED, HeaderValue::from_static("true"));
        }
        // Prices and stock change at any time, so a cache must revalidate them before each use.
        headers.insert(CACHE_CONTROL, HeaderValue::from_static("private, no-cache"));
        headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    }
}

/// Creates a response with room for all its headers, so that the header map is never reallocated.
fn response(status: StatusCode, body: Body) -> Response {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    *response.headers_mut() = HeaderMap::with_capacity(HEADERS_MAX);
    response
}

/// Converts a success response to HTTP.
pub fn respond(reply: Reply, marks: &Marks) -> Response {
    let mut response = response(reply.status, reply.body);
    let headers = response.headers_mut();
    if reply.status != Success::NotModified.status() {
        headers.insert(CONTENT_TYPE, reply.content_type);
    }
    if let Some(version) = reply.etag {
        headers.insert(ETAG, etag(version, reply.annotation));
    }
    if let Some(location) = reply.location.as_deref().and_then(header_value) {
        headers.insert(LOCATION, location);
    }
    let disposition = reply.file_name.and_then(|name| header_value(&format!("attachment; filename=\"{name}\"")));
    if let Some(disposition) = disposition {
        headers.insert(CONTENT_DISPOSITION, disposition);
    }
    if let Some(staleness) = reply.staleness {
        let staleness_ms = u64::try_from(staleness.as_millis()).unwrap_or(u64::MAX);
        headers.insert(X_STALENESS_MS, HeaderValue::from(staleness_ms));
    }
    marks.put(&mut response, reply.log_index, reply.replayed);
    if let Some(own) = reply.headers {
        response.headers_mut().extend(*own);
    }
    for cookie in reply.cookies.iter().filter_map(|cookie| header_value(cookie)) {
        response.headers_mut().append(SET_COOKIE, cookie);
        response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    }
    response
}

/// Returns whole seconds, rounded up, so that the client does not return too early.
fn retry_after(delay: Duration) -> HeaderValue {
    HeaderValue::from(u64::try_from(delay.as_millis().div_ceil(1_000)).unwrap_or(u64::MAX).max(1))
}

/// Converts a problem to HTTP.
pub fn refuse(problem: &Problem, instance: &str, language: &Language, marks: &Marks) -> Response {
    let mut response = response(problem.code.status(), problem.body(instance, marks.trace, language).into());
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, PROBLEM_JSON);
    write_retry_headers(problem, headers);
    if let Some(allow) = problem.allow.as_deref().and_then(|allow| HeaderValue::try_from(allow).ok()) {
        headers.insert(ALLOW, allow);
    }
    if let Some(encoding) = problem.accept_encoding {
        headers.insert(ACCEPT_ENCODING, HeaderValue::from_static(encoding));
    }
    if let Some(version) = problem.etag {
        headers.insert(ETAG, etag(version, 0));
    }
    if problem.code.status() == StatusCode::UNAUTHORIZED {
        headers.insert(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
    }
    marks.put(&mut response, problem.log_index, problem.replayed);
    response
}

/// Writes `Retry-After`, and the `RateLimit-*` headers of a limit that was reached.
pub fn write_retry_headers(problem: &Problem, headers: &mut HeaderMap) {
    let Some(delay) = problem.retry_after.map(retry_after) else { return };
    if let (Code::RateLimited, Some(Details::Coded(details))) = (problem.code, problem.details.as_deref())
        && let Some(limit) = details["limit"].as_u64()
    {
        headers.insert("ratelimit-limit", HeaderValue::from(limit));
        headers.insert("ratelimit-remaining", HeaderValue::from_static("0"));
        headers.insert("ratelimit-reset", delay.clone());
    }
    headers.insert(RETRY_AFTER, delay);
}
