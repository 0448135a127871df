//! The WebSocket protocol: the handshake, pings, what a client may send, and closing.

use std::time::Duration;

use agora_api_base::{
    endpoint::Call,
    hosts::cross_origin,
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        reply::Reply,
    },
    state::ApiState,
};
use axum::{
    body::Bytes,
    extract::{
        FromRequestParts,
        ws::{CloseFrame, Message, WebSocket, WebSocketUpgrade, close_code},
    },
};
use futures_util::SinkExt;
use http::{
    HeaderName, Uri,
    header::{HOST, ORIGIN},
};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::{Instant, Interval, MissedTickBehavior, interval_at, timeout};

use super::{
    hub::stopping,
    session::{LiveSession, ResumePoint},
};
use crate::pages::from_hex;

/// Number of pings without an answer after which a client counts as gone.
const UNANSWERED_PINGS_MAX: u32 = 3;
/// Maximum number of frames from a client between two pings. The answers to its own pings would
/// otherwise pile up while it does not read.
const RECEIVED_FRAMES_MAX: u32 = 20;
/// Maximum size of a client's message, in bytes.
const MESSAGE_BYTES_MAX: usize = 1_024;
/// Size of each buffer of a socket, in bytes. The default is 128 KiB.
const BUFFER_BYTES: usize = 4 * 1_024;
/// Maximum time for the closing handshake.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum length of the reason in a close frame, in bytes (RFC 6455, 5.5).
const REASON_BYTES_MAX: usize = 123;
/// The close code that corresponds to the status 401.
const SIGNED_OUT: u16 = 4_401;

/// Checks the handshake of a request.
///
/// # Errors
/// 400 if it is none, 403 if it comes from the page of another site.
pub async fn handshake(call: &mut Call) -> ApiResult<WebSocketUpgrade> {
    if !is_own_page(call) {
        let detail =
            "the origin of the page is neither the request's host nor in http.cors_origins or /config/front-end";
        return Err(Problem::new(Code::Forbidden, detail));
    }
    let (mut parts, ()) = http::Request::new(()).into_parts();
    parts.headers = call.headers.clone();
    parts.extensions = std::mem::take(&mut call.extensions);
    let upgrade = WebSocketUpgrade::from_request_parts(&mut parts, &()).await.map_err(|_| {
        let message = "open this address with a WebSocket client; a proxy must pass on Upgrade and Connection";
        Problem::invalid(FieldError::header("Upgrade", "INVALID", message))
    })?;
    let upgrade = upgrade.read_buffer_size(BUFFER_BYTES).write_buffer_size(BUFFER_BYTES);
    Ok(upgrade.max_message_size(MESSAGE_BYTES_MAX).max_frame_size(MESSAGE_BYTES_MAX))
}

/// Browsers do not apply CORS to sockets. Ports are not compared, because proxies often omit them.
fn is_own_page(call: &Call) -> bool {
    let host = |name: HeaderName| -> Option<String> {
        Some(call.headers.get(name)?.to_str().ok()?.parse::<Uri>().ok()?.host()?.to_ascii_lowercase())
    };
    !call.headers.contains_key(ORIGIN)
        || cross_origin(&call.api, &call.headers, false).is_some_and(|page| page.allowed.is_some())
        || host(ORIGIN).is_some_and(|page| Some(page) == host(HOST))
}

pub fn accept(upgrade: WebSocketUpgrade, session: LiveSession, from: Option<ResumePoint>) -> Reply {
    Reply::file(upgrade.on_upgrade(move |socket| serve(socket, session, from)))
}

async fn serve(mut socket: WebSocket, mut session: LiveSession, from: Option<ResumePoint>) {
    let api = session.api.clone();
    let result = tokio::select! {
        result = converse(&mut socket, &mut session, from) => result,
        () = stopping(&api) => Err(Problem::new(Code::Overloaded, "the node stops: resume on another one")),
    };
    // The place is free before the client learns that it must connect again.
    drop(session);
    close(socket, result.err().map(|problem| close_frame(&problem))).await;
}

/// Completes the closing handshake. `frame` is `None` if the client has begun it.
pub async fn close(mut socket: WebSocket, frame: Option<CloseFrame>) {
    let closing = async {
        if frame.is_some() && socket.send(Message::Close(frame)).await.is_err() {
            return;
        }
        // Reading also sends the answer to a client's close frame.
        for _ in 0..RECEIVED_FRAMES_MAX {
            if !matches!(socket.recv().await, Some(Ok(_))) {
                return;
            }
        }
    };
    // A client that does not answer is disconnected.
    let _ = timeout(CLOSE_TIMEOUT, closing).await;
}

pub fn close_frame(problem: &Problem) -> CloseFrame {
    let code = match problem.code.status().as_u16() {
        400 => close_code::POLICY,
        401 => SIGNED_OUT,
        _ => close_code::AGAIN,
    };
    let reason: String = problem.detail.chars().filter(char::is_ascii).take(REASON_BYTES_MAX).collect();
    CloseFrame { code, reason: reason.into() }
}

/// Finds a client that is gone or sends too much.
pub struct LivePings {
    pub interval: Interval,
    unanswered: u32,
    received: u32,
}

impl LivePings {
    pub fn new(api: &ApiState) -> Self {
        let pause = Duration::from_millis(api.config.ping_interval_ms);
        let mut interval = interval_at(Instant::now() + pause, pause);
        interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
        Self { interval, unanswered: 0, received: 0 }
    }

    /// Counts a frame of the client, and returns their number since the last ping.
    pub fn count_received(&mut self) -> u32 {
        (self.unanswered, self.received) = (0, self.received + 1);
        self.received
    }

    /// # Errors
    /// The client is gone.
    pub async fn send(&mut self, socket: &mut WebSocket) -> ApiResult<()> {
        if self.unanswered == UNANSWERED_PINGS_MAX {
            return Err(Problem::new(Code::Overloaded, "the client does not answer pings"));
        }
        (self.unanswered, self.received) = (self.unanswered + 1, 0);
        socket.send(Message::Ping(Bytes::new())).await.map_err(lost)
    }
}

/// Runs until the client closes the socket, or returns the reason to close it.
async fn converse(socket: &mut WebSocket, session: &mut LiveSession, from: Option<ResumePoint>) -> ApiResult<()> {
    let (mut pings, mut has_resumed) = (LivePings::new(&session.api), false);
    let mut frames = session.begin(from).await?;
    loop {
        if !frames.is_empty() {
            session.check()?;
            session.subscription.count_frames(frames.len());
            send(socket, frames).await?;
        }
        frames = tokio::select! {
            news = session.subscription.next(session.after) => session.take(news?)?,
            message = socket.recv() => {
                let received = pings.count_received();
                match message {
                    None | Some(Ok(Message::Close(_))) => return Ok(()),
                    _ if received > RECEIVED_FRAMES_MAX => return Err(invalid("the client sends too many frames")),
                    Some(Ok(Message::Ping(_) | Message::Pong(_))) => Vec::new(),
                    Some(Ok(Message::Text(text))) if !has_resumed => {
                        has_resumed = true;
                        let from = resume_point(text.as_str()).ok_or_else(unexpected)?;
                        session.resume(from).await?
                    }
                    Some(Ok(Message::Text(_) | Message::Binary(_)) | Err(_)) => return Err(unexpected()),
                }
            }
            _ = pings.interval.tick() => {
                session.check()?;
                pings.send(socket).await?;
                // Scripts of pages cannot see pings.
                let heartbeat = json!({"event": "heartbeat", "resume_after": session.after});
                if session.is_status_only { Vec::new() } else { vec![heartbeat] }
            }
        };
    }
}

async fn send(socket: &mut WebSocket, frames: Vec<Value>) -> ApiResult<()> {
    for frame in frames {
        socket.feed(Message::Text(frame.to_string().into())).await.map_err(lost)?;
    }
    socket.flush().await.map_err(lost)
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ResumeMessage {
    resume_after: u64,
    lineage: Option<String>,
}

fn resume_point(text: &str) -> Option<ResumePoint> {
    let message: ResumeMessage = serde_json::from_str(text).ok()?;
    let lineage = match message.lineage {
        Some(text) => Some(from_hex(&text)?),
        None => None,
    };
    Some(ResumePoint { after: message.resume_after, lineage })
}

fn invalid(detail: &'static str) -> Box<Problem> {
    Problem::new(Code::ValidationFailed, detail)
}

fn unexpected() -> Box<Problem> {
    invalid("a client may only send {\"resume_after\":N}, optionally with lineage, and only once")
}

pub fn lost(error: axum::Error) -> Box<Problem> {
    Problem::new(Code::Overloaded, error.to_string())
}
