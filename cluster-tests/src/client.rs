//! The HTTP client of a careful integrator.
//!
//! Every write carries an idempotency key, and every attempt has one of four verdicts: *applied*
//! (2xx), *rejected* (4xx), *retry* (definitely no effect, but a retry may succeed) or *unknown*
//! (the connection was closed, the response was a 504, or it did not come in time). An unknown
//! attempt is repeated under the same key on another node until the outcome is definite. Every
//! response of every test is checked for the promise that a 5xx says whether the request was
//! applied.
//!
//! It sends through [`agora_process::client`] and keeps no history. Attacks use
//! `agora_scenario::client`, which does.

use std::{
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use agora_process::client::Clients;
use agora_scenario::cluster::SendError;
use bytes::Bytes;
use http::{HeaderMap, Method, Request};
use serde_json::Value;
use tokio::sync::Semaphore;

/// Time after which the outcome of an attempt is unknown.
pub const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(15);
/// Idle connections kept per node and client.
const IDLE_CONNECTIONS_MAX: usize = 64;
pub const API: &str = "/api/v2";

/// A node's number and HTTP address (`127.0.0.1:8081`).
pub type Endpoint = (u64, String);

/// Returns a key that no other request of this test run uses.
pub fn fresh_key() -> String {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    format!("key-{}-{}", std::process::id(), NEXT.fetch_add(1, Ordering::Relaxed))
}

/// The API key that a request presents.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Auth {
    Shop,
    Admin,
    Nobody,
}

/// A request, which can be sent several times.
#[derive(Clone, Debug)]
pub struct Call {
    method: Method,
    path: String,
    headers: Vec<(String, String)>,
    body: Bytes,
    auth: Auth,
    timeout: Duration,
}

impl Call {
    /// Creates a request; `path` begins after `/api/v2` unless it is a probe, a picture or a product's page.
    pub fn new(method: Method, path: &str) -> Call {
        let bare =
            ["/livez", "/readyz", "/healthz", "/metrics", "/media/", "/p/"].iter().any(|probe| path.starts_with(probe));
        let admin = path.starts_with("/cluster") || path.starts_with("/metrics");
        Call {
            method,
            path: if bare { path.to_owned() } else { format!("{API}{path}") },
            headers: Vec::new(),
            body: Bytes::new(),
            auth: if admin { Auth::Admin } else { Auth::Shop },
            timeout: ATTEMPT_TIMEOUT,
        }
    }

    /// Creates a request with an idempotency key of its own.
    pub fn keyed(method: Method, path: &str) -> Call {
        Call::new(method, path).header("idempotency-key", &fresh_key())
    }

    pub fn get(path: &str) -> Call {
        Call::new(Method::GET, path)
    }

    /// Creates a POST request with a key of its own.
    pub fn post(path: &str, body: Value) -> Call {
        Call::post_with_key(path, &fresh_key(), body)
    }

    pub fn post_with_key(path: &str, key: &str, body: Value) -> Call {
        Call::new(Method::POST, path).header("idempotency-key", key).json(&body)
    }

    /// Creates a PATCH request with a key of its own.
    pub fn patch(path: &str, version: u64, body: Value) -> Call {
        Call::keyed(Method::PATCH, path).header("if-match", &format!("\"v{version}\"")).json(&body)
    }

    /// Creates a DELETE request with a key of its own.
    pub fn delete(path: &str) -> Call {
        Call::keyed(Method::DELETE, path)
    }

    /// Adds a header.
    pub fn header(mut self, name: &str, value: &str) -> Call {
        self.headers.push((name.to_owned(), value.to_owned()));
        self
    }

    /// Sets a JSON body.
    pub fn json(self, body: &Value) -> Call {
        self.header("content-type", "application/json").bytes(body.to_string())
    }

    pub fn bytes(mut self, body: impl Into<Bytes>) -> Call {
        self.body = body.into();
        self
    }

    /// Replaces the API key that the path implies.
    pub fn auth(mut self, auth: Auth) -> Call {
        self.auth = auth;
        self
    }

    /// Presents the token of a buyer instead of an API key.
    pub fn bearer(self, token: &str) -> Call {
        self.auth(Auth::Nobody).header("authorization", &format!("Bearer {token}"))
    }

    /// Sets the consistency level of a read.
    pub fn consistency(self, level: &str) -> Call {
        self.header("consistency", level)
    }

    /// Sets the minimum index of a read.
    pub fn min_index(self, index: u64) -> Call {
        self.header("min-index", &index.to_string())
    }

    /// Sets the time after which an attempt is abandoned.
    pub fn timeout(mut self, timeout: Duration) -> Call {
        self.timeout = timeout;
        self
    }

    /// Returns the idempotency key, if there is one.
    pub fn key(&self) -> Option<&str> {
        self.headers.iter().find(|(name, _)| name == "idempotency-key").map(|(_, value)| value.as_str())
    }
}

/// The outcome of one attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The request took effect.
    Applied,
    /// The request did not take effect and will not.
    Rejected,
    /// The request did not take effect; a retry may succeed.
    Retry,
    /// Only a repetition under the same key can determine the outcome.
    Unknown,
}

#[derive(Clone, Debug)]
pub struct Answer {
    pub node: u64,
    pub status: u16,
    pub headers: HeaderMap,
    pub body: Bytes,
}

impl Answer {
    /// Returns a header as text.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).and_then(|value| value.to_str().ok())
    }

    /// Returns the body as JSON, or `Null` if it is none.
    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or(Value::Null)
    }

    /// Returns the problem's `code`, or an empty string.
    pub fn code(&self) -> String {
        self.json()["code"].as_str().unwrap_or_default().to_owned()
    }

    /// `X-Log-Index`, or `log_index` of the body.
    pub fn index(&self) -> Option<u64> {
        let header = self.header("x-log-index").and_then(|text| text.parse().ok());
        header.or_else(|| self.json()["log_index"].as_u64())
    }

    /// Returns whether this is the stored result of an earlier attempt.
    pub fn replayed(&self) -> bool {
        self.header("idempotent-replayed") == Some("true")
    }

    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }

    /// Checks the status and returns the JSON.
    ///
    /// # Panics
    /// If the status is another.
    #[track_caller]
    pub fn expect(&self, status: u16) -> Value {
        assert_eq!(self.status, status, "node {} answered {} instead: {}", self.node, self.status, self.text());
        self.json()
    }

    /// Checks that this is a problem with the status and code, and returns the JSON.
    ///
    /// # Panics
    /// If the status, the code or the content type is another.
    #[track_caller]
    pub fn expect_problem(&self, status: u16, code: &str) -> Value {
        let body = self.expect(status);
        assert_eq!(self.code(), code, "wrong code: {}", self.text());
        let kind = self.header("content-type").unwrap_or_default();
        assert!(kind.starts_with("application/problem+json"), "content type of {status} {code} is {kind:?}");
        body
    }

    /// Returns the outcome that this response to a write reports.
    ///
    /// # Panics
    /// If a 5xx does not say whether the request was applied, or a 504 claims to know.
    #[track_caller]
    pub fn verdict(&self) -> Verdict {
        let code = self.code();
        let applied = &self.json()["applied"];
        match self.status {
            200..300 => Verdict::Applied,
            // The first request under the key is in flight, and its result counts.
            409 if code == "IDEMPOTENCY_IN_FLIGHT" => Verdict::Unknown,
            408 | 425 | 429 => Verdict::Retry,
            400..500 => Verdict::Rejected,
            _ => {
                assert!(!code.is_empty(), "a {} without a code: {}", self.status, self.text());
                assert!(self.status != 504 || applied == "unknown", "a 504 that claims to know: {}", self.text());
                // 500 is reserved for bugs, which a valid load must not trigger.
                assert!(self.status != 500, "internal error: {}", self.text());
                match applied {
                    Value::Bool(false) => Verdict::Retry,
                    Value::String(word) if word == "unknown" => Verdict::Unknown,
                    other => panic!("a {} that says applied: {other}: {}", self.status, self.text()),
                }
            }
        }
    }
}

/// The result of one attempt on the connection.
#[derive(Clone, Debug)]
pub enum Reply {
    Answer(Answer),
    /// No byte of the request was sent.
    NotSent(String),
    /// The request may have arrived, but there was no response.
    Lost(String),
}

impl Reply {
    #[track_caller]
    pub fn verdict(&self) -> Verdict {
        match self {
            Reply::Answer(answer) => answer.verdict(),
            Reply::NotSent(_) => Verdict::Retry,
            Reply::Lost(_) => Verdict::Unknown,
        }
    }

    ///
    /// # Panics
    /// If there was no response.
    #[track_caller]
    pub fn answer(self) -> Answer {
        match self {
            Reply::Answer(answer) => answer,
            other => panic!("no answer: {other:?}"),
        }
    }

    /// Returns a short name for messages and counts: `201`, `503 NO_QUORUM`, `lost`.
    pub fn label(&self) -> String {
        match self {
            Reply::Answer(answer) if answer.status < 300 => answer.status.to_string(),
            Reply::Answer(answer) => format!("{} {}", answer.status, answer.code()),
            Reply::NotSent(_) => "not sent".to_owned(),
            Reply::Lost(_) => "lost".to_owned(),
        }
    }
}

#[derive(Clone, Debug)]
pub struct Attempt {
    pub node: u64,
    pub invoked: Instant,
    /// When the response arrived or the attempt failed.
    pub returned: Instant,
    pub reply: Reply,
}

/// A write that was repeated under its key until its outcome was definite or time ran out.
#[derive(Clone, Debug)]
pub struct Settled {
    pub key: String,
    pub attempts: Vec<Attempt>,
    pub verdict: Verdict,
}

impl Settled {
    /// Returns the response to the last attempt.
    ///
    /// # Panics
    /// If there was no definite outcome before the deadline.
    #[track_caller]
    pub fn answer(&self) -> &Answer {
        match self.attempts.last().map(|attempt| &attempt.reply) {
            Some(Reply::Answer(answer)) => answer,
            other => panic!("{} was not settled: {other:?}", self.key),
        }
    }

    pub fn invoked(&self) -> Instant {
        self.attempts[0].invoked
    }

    pub fn returned(&self) -> Instant {
        self.attempts[self.attempts.len() - 1].returned
    }
}

/// A client that knows all nodes. Clones share connections.
#[derive(Clone)]
pub struct Client {
    shared: Arc<Shared>,
}

struct Shared {
    endpoints: Mutex<Vec<Endpoint>>,
    shop_key: String,
    admin_key: String,
    connections: Clients,
}

impl Client {
    pub fn new(endpoints: Vec<Endpoint>, shop_key: &str, admin_key: &str) -> Client {
        Client {
            shared: Arc::new(Shared {
                endpoints: Mutex::new(endpoints),
                shop_key: shop_key.to_owned(),
                admin_key: admin_key.to_owned(),
                // Tests limit the number of connections themselves.
                connections: Clients::new(Semaphore::MAX_PERMITS, IDLE_CONNECTIONS_MAX),
            }),
        }
    }

    /// Returns the ids of the nodes in the order in which they are tried.
    pub fn nodes(&self) -> Vec<u64> {
        self.shared.endpoints.lock().unwrap().iter().map(|(id, _)| *id).collect()
    }

    pub fn set_endpoints(&self, endpoints: Vec<Endpoint>) {
        *self.shared.endpoints.lock().unwrap() = endpoints;
    }

    /// Sends a request to one node, once.
    pub async fn send(&self, node: u64, call: &Call) -> Reply {
        let address = {
            let endpoints = self.shared.endpoints.lock().unwrap();
            endpoints.iter().find(|(id, _)| *id == node).map(|(_, address)| address.clone())
        };
        let Some(address) = address else { return Reply::NotSent(format!("no endpoint for node {node}")) };
        let request = match self.request(&address, call) {
            Ok(request) => request,
            Err(error) => panic!("{} {} is no request: {error}", call.method, call.path),
        };
        match self.shared.connections.send(&address, request, call.timeout).await {
            Ok(answer) => {
                let (head, body) = answer.into_parts();
                Reply::Answer(Answer { node, status: head.status.as_u16(), headers: head.headers, body })
            }
            Err(SendError::NotSent(why)) => Reply::NotSent(why),
            Err(SendError::Lost(why)) => Reply::Lost(why),
            Err(SendError::TimedOut) => Reply::Lost(format!("no answer within {:?}", call.timeout)),
        }
    }

    /// Sends a request and expects a response.
    ///
    /// # Panics
    /// If there is no response.
    pub async fn ask(&self, node: u64, call: &Call) -> Answer {
        match self.send(node, call).await {
            Reply::Answer(answer) => answer,
            other => panic!("node {node} did not answer {} {}: {other:?}", call.method, call.path),
        }
    }

    /// Sends a write and repeats it under the same key, on all nodes in turn from the `first`-th
    /// on, until the outcome is definite or `patience` is over.
    pub async fn settle(&self, first: usize, call: &Call, patience: Duration) -> Settled {
        let key = call.key().expect("only a request with a key can be repeated").to_owned();
        let deadline = Instant::now() + patience;
        let mut attempts = Vec::new();
        loop {
            let nodes = self.nodes();
            let node = nodes[(first + attempts.len()) % nodes.len()];
            let invoked = Instant::now();
            let reply = self.send(node, call).await;
            let verdict = reply.verdict();
            attempts.push(Attempt { node, invoked, returned: Instant::now(), reply });
            if matches!(verdict, Verdict::Applied | Verdict::Rejected) || Instant::now() > deadline {
                return Settled { key, attempts, verdict };
            }
            // A stopped node refuses connections at once, so pause after each round.
            let round = attempts.len() / nodes.len();
            tokio::time::sleep(Duration::from_millis((10 << round.min(4)) as u64)).await;
        }
    }

    /// Settles a write that must succeed with this status, and returns its body.
    ///
    /// # Panics
    /// If the result is another.
    pub async fn must(&self, first: usize, call: &Call, status: u16) -> Value {
        let settled = self.settle(first, call, Duration::from_secs(60)).await;
        settled.answer().expect(status)
    }

    fn request(&self, address: &str, call: &Call) -> Result<Request<Bytes>, http::Error> {
        let mut request = Request::builder().method(call.method.clone()).uri(&call.path).header("host", address);
        let bearer = match call.auth {
            Auth::Shop => Some(&self.shared.shop_key),
            Auth::Admin => Some(&self.shared.admin_key),
            Auth::Nobody => None,
        };
        if let Some(key) = bearer {
            request = request.header("authorization", format!("Bearer {key}"));
        }
        for (name, value) in &call.headers {
            request = request.header(name, value);
        }
        request.body(call.body.clone())
    }
}
