//! A small HTTP client for the commands, with one persistent connection to the first node that
//! responds.
//!
//! Every request is safe to repeat: reads change nothing, writes have an idempotency key, and
//! membership changes are idempotent. So the client sends the same request to the next node after a
//! broken connection, after a node that does not respond within its share of the deadline, and
//! after every status from 502 to 504. It only stops before the deadline if all nodes refuse
//! connections for some seconds: then none is starting, and waiting does not help.

mod download;

use std::time::Duration;

use anyhow::{Context, anyhow, ensure};
use bytes::Bytes;
use http::{Method, Request, header};
use http_body_util::{BodyExt, Full, Limited};
use hyper::client::conn::http1::SendRequest;
use hyper_util::rt::TokioIo;
use serde_json::Value;
use tokio::{
    sync::Mutex,
    time::{Instant, sleep, timeout_at},
};

pub use self::download::ResponseChunks;
use crate::http_port::HttpPort;

/// Maximum size of a response, in bytes.
const ANSWER_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Time within which a node must accept a connection and, if there are other nodes, respond to a
/// probe. It doubles with each round.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum time to wait for the response to one attempt, so that a hanging node does not use up the
/// whole deadline.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(15);
/// Maximum to which [`CONNECT_TIMEOUT`] grows.
const CONNECT_TIMEOUT_MAX: Duration = Duration::from_secs(16);
/// Time for which refused connections may mean that the nodes are starting.
const STARTING_MAX: Duration = Duration::from_secs(2);
/// Pause after a round in which all nodes were tried.
const PAUSE: Duration = Duration::from_millis(100);
/// Maximum number of endpoints of a client.
const ENDPOINTS_MAX: usize = 64;

/// The response of a node.
#[derive(Clone, Debug)]
pub struct Answer {
    pub status: u16,
    /// The body as JSON. Other text becomes a JSON string, and an empty body `Null`.
    pub body: Value,
    /// The unchanged body.
    pub raw: Bytes,
}

impl Answer {
    /// Returns the response if its status is 2xx, otherwise an error with the node's explanation.
    pub fn success(self) -> anyhow::Result<Answer> {
        if (200..300).contains(&self.status) {
            return Ok(self);
        }
        Err(anyhow!(self.complaint()))
    }

    /// Returns the field `id` of the body.
    pub fn id(&self) -> anyhow::Result<String> {
        let id = self.body.get("id").and_then(|id| id.as_str());
        id.map(str::to_owned).with_context(|| format!("the response contains no id: {}", self.body))
    }

    /// Formats an error response, such as `409 WOULD_LOSE_QUORUM: 1 of 2 voters …`.
    pub fn complaint(&self) -> String {
        let text = |key: &str| self.body.get(key).and_then(Value::as_str).filter(|text| !text.is_empty());
        let code = text("code").map(|code| format!(" {code}")).unwrap_or_default();
        let detail =
            text("detail").or_else(|| text("title")).or_else(|| self.body.as_str()).unwrap_or("no explanation");
        let trace = text("trace_id").map(|trace| format!(" (trace {trace})")).unwrap_or_default();
        format!("{}{code}: {detail}{trace}", self.status)
    }
}

/// An HTTP client for one task at a time.
pub struct Client {
    endpoints: Vec<HttpPort>,
    authorization: Option<String>,
    user_agent: Option<String>,
    open: Mutex<Open>,
    deadline: Duration,
    attempt_timeout: Duration,
    starting_max: Duration,
}

/// The endpoint in use and the connection to it.
struct Open {
    at: usize,
    connection: Option<SendRequest<Full<Bytes>>>,
}

/// One request, which may be sent several times.
struct RepeatableRequest<'a> {
    method: &'a Method,
    path: &'a str,
    key: Option<&'a str>,
    /// Value of `If-Match`.
    version: Option<&'a str>,
    content_type: &'static str,
    body: Bytes,
}

const JSON: &str = "application/json";

/// The reason why a node has not responded.
enum Failure {
    /// The connection was refused, so nothing was sent.
    Refused(anyhow::Error),
    /// The node did not respond before the request was sent.
    Silent(anyhow::Error),
    /// The response was lost, so the request may have been executed.
    Lost(anyhow::Error),
}

impl Client {
    /// A client that tries `endpoints` in order. `key` is sent as the bearer key. `deadline` is the
    /// time limit of a request, including retries.
    pub fn new(endpoints: Vec<impl Into<HttpPort>>, key: Option<&str>, deadline: Duration) -> anyhow::Result<Client> {
        let endpoints: Vec<HttpPort> = endpoints.into_iter().map(Into::into).collect();
        ensure!(!endpoints.is_empty(), "no node addresses: give --endpoints host:port or --config n1.toml");
        ensure!(endpoints.len() <= ENDPOINTS_MAX, "{} endpoints: give at most {ENDPOINTS_MAX}", endpoints.len());
        let share = deadline / u32::try_from(endpoints.len())?;
        Ok(Client {
            endpoints,
            authorization: key.map(|key| format!("Bearer {key}")),
            user_agent: None,
            open: Mutex::new(Open { at: 0, connection: None }),
            deadline,
            attempt_timeout: share.min(ATTEMPT_TIMEOUT),
            starting_max: STARTING_MAX,
        })
    }

    /// Lets one attempt use the whole deadline, for long operations that must not be started on a
    /// second node as well.
    pub fn patient(mut self) -> Client {
        self.attempt_timeout = self.deadline;
        self
    }

    /// Sends requests to the first endpoint only, for data that belongs to one node.
    pub fn first_only(mut self) -> Client {
        self.endpoints.truncate(1);
        self
    }

    /// Retries refused connections until the deadline, for nodes that are known to be starting.
    pub fn while_starting(mut self) -> Client {
        self.starting_max = self.deadline;
        self
    }

    /// Sets the `User-Agent` of the following requests, except downloads.
    pub fn set_user_agent(&mut self, agent: String) {
        self.user_agent = Some(agent);
    }

    /// Sends one request, with retries, and returns the last response. `key` is the idempotency key
    /// of a write.
    pub async fn send(
        &self,
        method: Method,
        path: &str,
        key: Option<&str>,
        body: Option<&Value>,
    ) -> anyhow::Result<Answer> {
        let body = body.map(Value::to_string).map_or_else(Bytes::new, Bytes::from);
        self.exchange_safely(&RepeatableRequest { method: &method, path, key, version: None, content_type: JSON, body })
            .await
    }

    /// Sends a `PATCH` request for one version of a resource, such as `"v42"`, or for any with `*`.
    /// Returns the last response, whatever its status is.
    pub async fn patch(&self, path: &str, key: &str, version: &str, body: &Value) -> anyhow::Result<Answer> {
        self.change(Method::PATCH, path, key, version, body).await
    }

    /// Replaces any version of a resource. Returns an error if the status is not 2xx.
    pub async fn put(&self, path: &str, key: &str, body: &Value) -> anyhow::Result<Answer> {
        self.change(Method::PUT, path, key, "*", body).await?.success()
    }

    async fn change(
        &self,
        method: Method,
        path: &str,
        key: &str,
        version: &str,
        body: &Value,
    ) -> anyhow::Result<Answer> {
        let body = Bytes::from(body.to_string());
        self.exchange_safely(&RepeatableRequest {
            method: &method,
            path,
            key: Some(key),
            version: Some(version),
            content_type: JSON,
            body,
        })
        .await
    }

    /// Uploads a file with a `POST` request. Returns an error if the status is not 2xx.
    pub async fn upload(
        &self,
        path: &str,
        key: &str,
        content_type: &'static str,
        body: Bytes,
    ) -> anyhow::Result<Answer> {
        let call = RepeatableRequest { method: &Method::POST, path, key: Some(key), version: None, content_type, body };
        self.exchange_safely(&call).await?.success()
    }

    /// Sends a request, with retries, and returns the last response.
    async fn exchange_safely(&self, call: &RepeatableRequest<'_>) -> anyhow::Result<Answer> {
        let (begun, deadline) = (Instant::now(), Instant::now() + self.deadline);
        let mut open = self.open.lock().await;
        let mut last = None;
        let mut is_lost = false;
        let mut connect_timeout = CONNECT_TIMEOUT;
        loop {
            let (mut refused, mut failures) = (0, Vec::new());
            for _ in 0..self.endpoints.len() {
                match self.attempt(&mut open, call, connect_timeout, deadline).await {
                    Ok(answer) if !is_temporary(&answer, is_lost) => return Ok(answer),
                    Ok(answer) => last = Some(answer),
                    Err(failure) => {
                        refused += usize::from(matches!(failure, Failure::Refused(_)));
                        is_lost |= matches!(failure, Failure::Lost(_));
                        let (Failure::Refused(error) | Failure::Silent(error) | Failure::Lost(error)) = failure;
                        failures.push(format!("{error:#}"));
                    }
                }
                // Another node may know the leader, and this node may have found one by the next
                // round.
                open.connection = None;
                open.at = (open.at + 1) % self.endpoints.len();
                if Instant::now() >= deadline {
                    break;
                }
            }
            let is_down = refused == self.endpoints.len() && last.is_none() && !is_lost;
            let is_hopeless = is_down && begun.elapsed() >= self.starting_max;
            if is_hopeless || Instant::now() + PAUSE >= deadline {
                return last.with_context(|| none_answered(self.endpoints.len(), &failures));
            }
            sleep(PAUSE).await;
            connect_timeout = CONNECT_TIMEOUT_MAX.min(connect_timeout * 2);
        }
    }

    /// Sends a `GET` request. Returns an error if the status is not 2xx.
    pub async fn get(&self, path: &str) -> anyhow::Result<Answer> {
        self.send(Method::GET, path, None, None).await?.success()
    }

    /// Sends a `POST` request. Returns an error if the status is not 2xx.
    pub async fn post(&self, path: &str, key: &str, body: &Value) -> anyhow::Result<Answer> {
        self.send(Method::POST, path, Some(key), Some(body)).await?.success()
    }

    async fn attempt(
        &self,
        open: &mut Open,
        call: &RepeatableRequest<'_>,
        connect_timeout: Duration,
        deadline: Instant,
    ) -> Result<Answer, Failure> {
        let endpoint = &self.endpoints[open.at];
        if open.connection.as_ref().is_none_or(SendRequest::is_closed) {
            let limit = deadline.min(Instant::now() + connect_timeout);
            let mut connection = connect(endpoint, limit).await?;
            if self.endpoints.len() > 1 {
                // A hanging process still accepts connections. The probe detects it quickly, before
                // the request is sent.
                let probe = RepeatableRequest {
                    method: &Method::GET,
                    path: "/livez",
                    key: None,
                    version: None,
                    content_type: JSON,
                    body: Bytes::new(),
                };
                self.exchange(endpoint, &mut connection, &probe, limit).await.map_err(Failure::Silent)?;
            }
            open.connection = Some(connection);
        }
        let limit = deadline.min(Instant::now() + self.attempt_timeout);
        match open.connection.as_mut() {
            Some(connection) => self.exchange(endpoint, connection, call, limit).await.map_err(Failure::Lost),
            None => Err(Failure::Silent(anyhow!("{endpoint}: no connection"))),
        }
    }

    async fn exchange(
        &self,
        endpoint: &HttpPort,
        connection: &mut SendRequest<Full<Bytes>>,
        call: &RepeatableRequest<'_>,
        limit: Instant,
    ) -> anyhow::Result<Answer> {
        let mut request =
            Request::builder().method(call.method).uri(call.path).header(header::HOST, endpoint.to_string());
        if let Some(authorization) = &self.authorization {
            request = request.header(header::AUTHORIZATION, authorization);
        }
        if let Some(agent) = &self.user_agent {
            request = request.header(header::USER_AGENT, agent);
        }
        if let Some(key) = call.key {
            request = request.header("Idempotency-Key", key);
        }
        if let Some(version) = call.version {
            request = request.header(header::IF_MATCH, version);
        }
        if !call.body.is_empty() {
            request = request.header(header::CONTENT_TYPE, call.content_type);
        }
        let request = request.body(Full::new(call.body.clone())).context("request")?;
        let exchange = async {
            connection.ready().await?;
            let response = connection.send_request(request).await?;
            let (head, body) = response.into_parts();
            let body = Limited::new(body, ANSWER_BYTES_MAX).collect().await.map_err(|error| anyhow!(error))?.to_bytes();
            anyhow::Ok((head, body))
        };
        let (head, body) = timeout_at(limit, exchange)
            .await
            .map_err(|_| anyhow!("{endpoint}: no response in time"))?
            .with_context(|| format!("{endpoint}: connection lost"))?;
        let value = match serde_json::from_slice(&body) {
            Ok(value) => value,
            Err(_) if body.is_empty() => Value::Null,
            Err(_) => Value::String(String::from_utf8_lossy(&body).into_owned()),
        };
        Ok(Answer { status: head.status.as_u16(), body: value, raw: body })
    }
}

/// Returns whether a retry may have another result. `is_lost` means that the response to an earlier
/// attempt was lost. A membership change in progress may then be the one from that attempt.
fn is_temporary(answer: &Answer, is_lost: bool) -> bool {
    let is_own_change = || answer.body.get("code").is_some_and(|code| code == "CONFIG_CHANGE_IN_PROGRESS");
    (502..=504).contains(&answer.status) || is_lost && is_own_change()
}

fn none_answered(endpoints: usize, failures: &[String]) -> String {
    match endpoints {
        1 => failures.join("; "),
        _ => format!("none of {endpoints} nodes responded: {}", failures.join("; ")),
    }
}

async fn connect(endpoint: &HttpPort, limit: Instant) -> Result<SendRequest<Full<Bytes>>, Failure> {
    let stream = match timeout_at(limit, endpoint.connect()).await {
        Ok(Ok(stream)) => stream,
        Ok(Err(error)) => return Err(Failure::Refused(anyhow!("{endpoint}: cannot connect: {error}"))),
        Err(_) => return Err(Failure::Silent(anyhow!("{endpoint}: no connection in time"))),
    };
    let opened = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await;
    let (sender, connection) = opened.map_err(|error| Failure::Silent(error.into()))?;
    // The task ends when the sender is dropped or the node closes the connection. Its error is
    // returned by the sender.
    tokio::spawn(connection);
    Ok(sender)
}

#[cfg(test)]
mod tests {
    use tokio::{
        io::{AsyncReadExt, AsyncWriteExt},
        net::TcpListener,
    };

    use super::*;
    use crate::address::Address;

    /// A node that responds to every request with `status`.
    async fn node(status: &'static str) -> Address {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string().parse().unwrap();
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                tokio::spawn(async move {
                    let mut buffer = [0_u8; 4096];
                    while stream.read(&mut buffer).await.is_ok_and(|read| read > 0) {
                        let answer = format!("HTTP/1.1 {status}\r\ncontent-length: 8\r\n\r\n{{\"a\": 1}}");
                        stream.write_all(answer.as_bytes()).await.unwrap();
                    }
                });
            }
        });
        address
    }

    #[tokio::test]
    async fn the_next_node_is_tried_after_a_retryable_response_or_a_refused_connection() {
        let endpoints = vec![closed_address().await, node("503 Service Unavailable").await, node("201 Created").await];
        let client = Client::new(endpoints.clone(), Some("key"), Duration::from_secs(5)).unwrap();
        for _ in 0..2 {
            assert_eq!(client.post("/x", "k", &Value::Null).await.unwrap().body["a"], 1);
        }
        let client = Client::new(endpoints[..2].to_vec(), None, Duration::from_millis(300)).unwrap();
        let failed = client.get("/x").await.unwrap_err().to_string();
        assert!(failed.starts_with("503"), "{failed}");
    }

    /// An address on which nothing listens.
    async fn closed_address() -> Address {
        TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap().to_string().parse().unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_that_hangs_costs_a_small_part_of_the_deadline() {
        // While a blocking task runs, the paused clock does not jump to the next timer.
        let (_running, ended) = std::sync::mpsc::channel::<()>();
        tokio::task::spawn_blocking(move || ended.recv_timeout(Duration::from_secs(60)));

        // The kernel accepts connections even if the process hangs.
        let hanging = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoints = vec![hanging.local_addr().unwrap().to_string().parse().unwrap(), node("200 OK").await];
        for method in [Method::GET, Method::DELETE] {
            let client = Client::new(endpoints.clone(), None, Duration::from_secs(10)).unwrap();
            let started = Instant::now();
            let hang = async {
                let (mut stream, _) = hanging.accept().await.unwrap();
                stream.read_u8().await.unwrap();
                tokio::time::advance(Duration::from_secs(2)).await;
                stream
            };

            let (answer, _open) = tokio::join!(client.send(method, "/x", None, None), hang);
            assert_eq!(answer.unwrap().status, 200);
            assert!(started.elapsed() < Duration::from_secs(3), "{:?}", started.elapsed());
        }
    }

    #[tokio::test]
    async fn refused_connections_are_reported_within_seconds() {
        for endpoints in
            [vec![closed_address().await], vec![closed_address().await, closed_address().await, closed_address().await]]
        {
            let client = Client::new(endpoints.clone(), None, Duration::from_secs(60)).unwrap();
            let started = Instant::now();
            let failed = client.get("/x").await.unwrap_err().to_string();
            assert!(started.elapsed() < Duration::from_secs(5), "{:?}", started.elapsed());
            for endpoint in &endpoints {
                assert!(failed.contains(&format!("{endpoint}: cannot connect: Connection refused")), "{failed}");
            }
        }
    }

    #[test]
    fn a_change_in_progress_may_come_from_an_attempt_with_a_lost_response() {
        let body = serde_json::json!({"code": "CONFIG_CHANGE_IN_PROGRESS"});
        let answer = Answer { status: 409, body, raw: Bytes::new() };
        assert!(is_temporary(&answer, true) && !is_temporary(&answer, false));
    }

    #[tokio::test]
    async fn long_operations_are_sent_to_one_node_only() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoint: Address = listener.local_addr().unwrap().to_string().parse().unwrap();
        tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            let _ = stream.read(&mut [0_u8; 4096]).await.unwrap();
            sleep(Duration::from_millis(200)).await;
            stream.write_all(b"HTTP/1.1 201 Created\r\ncontent-length: 2\r\n\r\n{}").await.unwrap();
            std::future::pending::<()>().await;
        });
        let mut client = Client::new(vec![endpoint], None, Duration::from_secs(10)).unwrap();
        client.attempt_timeout = Duration::from_millis(20);
        let client = client.patient();
        assert_eq!(client.post("/x", "k", &Value::Null).await.unwrap().status, 201);
    }

    #[test]
    fn a_problem_becomes_one_line() {
        let body = serde_json::json!({"code": "WOULD_LOSE_QUORUM", "detail": "1 of 2 voters", "trace_id": "ab"});
        let answer = Answer { status: 409, body, raw: Bytes::new() };
        assert_eq!(answer.complaint(), "409 WOULD_LOSE_QUORUM: 1 of 2 voters (trace ab)");
        assert!(answer.success().is_err());
    }
}
