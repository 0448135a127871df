//! The HTTP server: an accept loop that many, slow or silent clients cannot block.
//!
//! Every connection has a timeout for each thing it may wait for: its first byte, a request's head,
//! a request's body, the client reading the response, and the next request. A connection that has
//! not sent anything yet takes a task and no buffers, so ten thousand of them cost little. New
//! connections beyond the limit are closed at once. When the node stops, no new connections are
//! accepted, idle ones are closed, and requests in progress may finish until the drain timeout.
//!
//! A connection that becomes a WebSocket keeps its place among the connections until it is closed, so
//! the limit and the drain include it.
//!
//! With HTTPS, all of this holds as well. The handshake and the first request share one timeout.

use std::{
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use agora_api_base::{access::limits::PeerAddress, config::ApiConfig, https::HANDSHAKE, state::ApiState};
use agora_raft::NetStream;
use axum::middleware::from_fn;
use futures_util::future::BoxFuture;
use http::Request;
use hyper::{body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::{rt::TokioIo, service::TowerToHyperService};
use tokio::{
    net::{TcpListener, TcpStream},
    sync::{Semaphore, watch},
};

use crate::{
    resources::router,
    scheme,
    stream::{ClientStream, Progress, Timeouts},
    unread,
};

/// Maximum number of headers of one request.
const HEADERS_MAX: usize = 100;
/// Maximum size of one request's head and of a connection's read buffer, in bytes.
const HEAD_BYTES_MAX: usize = 64 * 1_024;
/// Pause after a failed accept, for example because the process has no file descriptors left.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// The phases of a shutdown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Open,
    /// Requests in progress may finish.
    Draining,
    /// All connections are closed.
    Over,
}

/// What clients are served, depending on how they connect.
struct Services {
    plain: TowerToHyperService<axum::Router>,
    encrypted: TowerToHyperService<axum::Router>,
}

impl Services {
    fn new(state: &ApiState) -> Self {
        let api = router(state.clone());
        let plain = match &state.config.https {
            Some(https) if !https.accepts_plain() => scheme::explanation(state),
            _ => api.clone(),
        };
        Self {
            plain: TowerToHyperService::new(plain),
            encrypted: TowerToHyperService::new(api.layer(from_fn(scheme::mark))),
        }
    }
}

/// Serves the API until `shutdown` resolves, then drains the connections.
///
/// # Panics
/// When `connections_max` is 0 or more than a semaphore can hold.
pub fn serve(listener: TcpListener, state: ApiState, shutdown: BoxFuture<'static, ()>) -> BoxFuture<'static, ()> {
    // An `async fn` would be compiled in the caller's crate, which is less optimised.
    Box::pin(accept(listener, state, shutdown))
}

async fn accept(listener: TcpListener, state: ApiState, mut shutdown: BoxFuture<'static, ()>) {
    let connections_max = state.config.connections_max;
    assert!(connections_max > 0, "connections_max is 0: nobody could connect");
    let room = Arc::new(Semaphore::new(connections_max));
    let phase = watch::Sender::new(Phase::Open);
    let services = Arc::new(Services::new(&state));
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            () = &mut shutdown => break,
        };
        let stream = match accepted {
            Ok((stream, _)) => stream,
            Err(error) => {
                tracing::warn!(%error, "cannot accept a connection");
                tokio::time::sleep(ACCEPT_PAUSE).await;
                continue;
            }
        };
        let Ok(slot) = Arc::clone(&room).try_acquire_owned() else {
            state.metrics.connections_refused.fetch_add(1, Ordering::Relaxed);
            continue;
        };
        let (state, services, phase) = (state.clone(), Arc::clone(&services), phase.subscribe());
        tokio::spawn(async move {
            state.metrics.connections.fetch_add(1, Ordering::Relaxed);
            if connection(stream, state.clone(), services, phase).await.is_err() {
                state.metrics.connections_broken.fetch_add(1, Ordering::Relaxed);
            }
            state.metrics.connections.fetch_sub(1, Ordering::Relaxed);
            drop(slot);
        });
    }
    drop(listener);
    state.stop.send_replace(true);
    phase.send_replace(Phase::Draining);
    let all = u32::try_from(connections_max).unwrap_or(u32::MAX);
    let drain = Duration::from_millis(state.config.drain_timeout_ms);
    if tokio::time::timeout(drain, room.acquire_many(all)).await.is_err() {
        tracing::warn!(
            open = connections_max - room.available_permits(),
            "connections were cut after the drain timeout"
        );
        phase.send_replace(Phase::Over);
    }
}

/// A connection that was closed by an error, a timeout or the end of the drain.
struct Broken;

/// Handles one connection. A connection that has not sent anything yet only takes the memory of
/// this future, so it is kept small: everything that requests need is boxed, and allocated when the
/// first byte arrives.
async fn connection(
    stream: TcpStream,
    state: ApiState,
    services: Arc<Services>,
    mut phase: watch::Receiver<Phase>,
) -> Result<(), Broken> {
    // Responses are written whole, so waiting for more data would only delay them.
    stream.set_nodelay(true).map_err(|_| Broken)?;
    let head_timeout = Duration::from_millis(state.config.header_timeout_ms);
    let mut first = [0; 1];
    tokio::select! {
        // Tokio assumes that a new stream is readable until a read fails, so only `peek` shows
        // whether data has arrived.
        peeked = tokio::time::timeout(head_timeout, stream.peek(&mut first)) => {
            peeked.map_err(|_| Broken)?.map_err(|_| Broken)?;
        }
        _ = phase.wait_for(|phase| *phase != Phase::Open) => return Ok(()),
    }
    let peer = PeerAddress(stream.peer_addr().map_err(|_| Broken)?.ip());
    let progress = Progress::new();
    if first[0] == HANDSHAKE && state.config.https.is_some() {
        return Box::pin(encrypted(stream, state, progress, peer, services, phase)).await;
    }
    let stream = ClientStream::new(stream, progress.clone(), timeouts(&state.config));
    Box::pin(talk(stream, progress, peer, state.config.body_bytes_max, services.plain.clone(), phase)).await
}

/// Handles a connection whose client has begun a TLS handshake.
async fn encrypted(
    stream: TcpStream,
    state: ApiState,
    progress: Progress,
    peer: PeerAddress,
    services: Arc<Services>,
    mut phase: watch::Receiver<Phase>,
) -> Result<(), Broken> {
    let config = &state.config;
    let https = config.https.as_ref().ok_or(Broken)?;
    let stream = tokio::select! {
        // The time for the first head is running since the first byte.
        stream = tokio::time::timeout(Duration::from_millis(config.header_timeout_ms), https.accept(stream)) => {
            stream.map_err(|_| Broken)?.map_err(|_| Broken)?
        }
        _ = phase.wait_for(|phase| *phase != Phase::Open) => return Ok(()),
    };
    let stream = ClientStream::new(stream, progress.clone(), timeouts(config));
    talk(stream, progress, peer, config.body_bytes_max, services.encrypted.clone(), phase).await
}

fn timeouts(config: &ApiConfig) -> Timeouts {
    Timeouts {
        head: Duration::from_millis(config.header_timeout_ms),
        idle: Duration::from_millis(config.idle_timeout_ms),
        write: Duration::from_millis(config.write_timeout_ms),
        // A rejected body has as much time to arrive as an accepted one.
        discard: Duration::from_millis(config.body_timeout_ms),
    }
}

/// Serves a connection until it is closed, also if a WebSocket takes it over.
async fn talk(
    mut stream: ClientStream<impl NetStream>,
    progress: Progress,
    peer: PeerAddress,
    body_bytes_max: usize,
    service: TowerToHyperService<axum::Router>,
    mut phase: watch::Receiver<Phase>,
) -> Result<(), Broken> {
    let dropped = stream.dropped();
    // Boxed, so that a WebSocket does not keep the memory that requests need.
    Box::pin(answer_requests(stream, progress, peer, body_bytes_max, service, &mut phase)).await?;
    tokio::select! {
        biased;
        _ = dropped => Ok(()),
        _ = phase.wait_for(|phase| *phase == Phase::Over) => Err(Broken),
    }
}

/// Handles requests until the client closes or upgrades the connection, or the node stops.
async fn answer_requests(
    stream: ClientStream<impl NetStream>,
    progress: Progress,
    peer: PeerAddress,
    body_bytes_max: usize,
    service: TowerToHyperService<axum::Router>,
    phase: &mut watch::Receiver<Phase>,
) -> Result<(), Broken> {
    let answer = service_fn(move |mut request: Request<Incoming>| {
        request.extensions_mut().insert(peer);
        unread::answer(service.clone(), request, progress.clone(), body_bytes_max)
    });
    let serving = http1::Builder::new()
        // `ClientStream` enforces the timeouts instead.
        .header_read_timeout(None::<Duration>)
        .max_headers(HEADERS_MAX)
        .max_buf_size(HEAD_BYTES_MAX)
        .serve_connection(TokioIo::new(stream), answer)
        .with_upgrades();
    let mut serving = std::pin::pin!(serving);
    tokio::select! {
        done = &mut serving => return done.map_err(|_| Broken),
        _ = phase.wait_for(|phase| *phase != Phase::Open) => serving.as_mut().graceful_shutdown(),
    }
    tokio::select! {
        done = &mut serving => done.map_err(|_| Broken),
        _ = phase.wait_for(|phase| *phase == Phase::Over) => Err(Broken),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_silent_connection_is_held_by_less_than_two_kilobytes() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let stream = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let bench = crate::tests::Bench::start().await;
        let services = Arc::new(Services::new(&bench.state));
        let (_phase, seen) = watch::channel(Phase::Open);
        let bytes = size_of_val(&connection(stream, bench.state.clone(), services, seen));
        assert!(bytes < 2_048, "{bytes} bytes");
    }
}
