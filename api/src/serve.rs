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
//! All ports share the limit and the drain. The public ones also close and drain for a [`failover`].

use std::{
    io,
    net::SocketAddr,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use agora_api_base::{
    access::limits::AddressRange,
    https::{EncryptedStream, HANDSHAKE, TlsServer},
    state::ApiState,
};
use agora_api_cluster::{configuration::ProxyFault, failover};
use agora_raft::{CountedStream, NetStream};
use axum::middleware::from_fn;
use futures_util::{
    StreamExt,
    future::BoxFuture,
    stream::{poll_fn, select_all},
};
use http::Request;
use hyper::{body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::{rt::TokioIo, service::TowerToHyperService};
use tokio::{
    net::{TcpListener, TcpSocket, TcpStream},
    sync::{Semaphore, watch},
};

use crate::{
    http2::Http2Server,
    proxy::{self, RemoteEnd},
    resources::router,
    scheme,
    stream::{Broken, ClientStream, HEAD_BYTES_MAX, HEADERS_MAX, Progress, Timeouts},
    unread,
};

/// Pause after a failed accept, for example because the process has no file descriptors left.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);
/// Pause after the public ports could not be opened again, because another program has taken one.
const OPEN_PAUSE: Duration = Duration::from_secs(5);

/// The phases of a shutdown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Open,
    /// Requests in progress may finish.
    Draining,
    /// All connections are closed.
    Over,
}

/// The sockets of `http.listen` and of `http.public`.
pub struct HttpListeners {
    pub own: TcpListener,
    pub public: Vec<TcpListener>,
}

impl HttpListeners {
    /// Maximum number of connections that the kernel queues until the node accepts them.
    pub const BACKLOG_MAX: u32 = 4_096;

    /// Takes a port, which refuses connections until the socket listens.
    pub fn bind(at: SocketAddr) -> io::Result<TcpSocket> {
        let socket = if at.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
        // A node that is restarted at once must not wait until the kernel forgets the old connections.
        socket.set_reuseaddr(true)?;
        socket.bind(at)?;
        Ok(socket)
    }
}

impl From<TcpListener> for HttpListeners {
    fn from(own: TcpListener) -> Self {
        Self { own, public: Vec::new() }
    }
}

/// What the clients of a port are served, depending on how they connect.
#[derive(Clone)]
struct Services {
    plain: TowerToHyperService<axum::Router>,
    /// Replaces `plain` for clients on a loopback address.
    local_plain: Option<TowerToHyperService<axum::Router>>,
    encrypted: TowerToHyperService<axum::Router>,
    http2: Arc<Http2Server>,
    tls: Option<Arc<dyn TlsServer>>,
    /// Whether `limits.proxy_protocol` applies. Beside public ports, it does not apply to the node's
    /// own, so that commands and nodes can share a host with the balancer.
    is_for_balancers: bool,
}

impl Services {
    /// Returns those of the node's own port, and those of the public ones.
    fn new(state: &ApiState) -> [Arc<Self>; 2] {
        let config = &state.config;
        let api = router(state.clone());
        let plain = match &config.https {
            Some(https) if !https.accepts_plain() => scheme::explanation(state),
            _ => api.clone(),
        };
        let encrypted = TowerToHyperService::new(api.clone().layer(from_fn(scheme::mark)));
        let accepts_local_plain = config.https.as_ref().is_some_and(|https| https.accepts_local_plain());

        let own = Self {
            plain: TowerToHyperService::new(plain),
            local_plain: accepts_local_plain.then(|| TowerToHyperService::new(api.clone())),
            http2: Http2Server::new(state, encrypted.clone()),
            encrypted: TowerToHyperService::new(api.clone().layer(from_fn(scheme::mark_inner))),
            tls: config.https.clone().map(|https| https as Arc<dyn TlsServer>),
            is_for_balancers: config.public_addresses.is_empty(),
        };
        let public = Self {
            plain: TowerToHyperService::new(scheme::redirection(state, api)),
            local_plain: None,
            encrypted,
            tls: config.public_tls.clone(),
            is_for_balancers: true,
            ..own.clone()
        };
        [own, public].map(Arc::new)
    }

    fn plain_for(&self, stream: &TcpStream) -> TowerToHyperService<axum::Router> {
        let is_local = || stream.peer_addr().is_ok_and(|from| from.ip().to_canonical().is_loopback());
        self.local_plain.as_ref().filter(|_| is_local()).unwrap_or(&self.plain).clone()
    }
}

/// The node's own port, or all its public ones.
struct PortGroup {
    state: ApiState,
    services: Arc<Services>,
    /// The places for connections, which all groups share.
    room: Arc<Semaphore>,
    phase: watch::Sender<Phase>,
}

impl PortGroup {
    /// Serves new connections. Dropping the future closes the ports, and leaves their connections open.
    async fn accept(&self, listeners: Vec<TcpListener>) {
        let of_port = |listener: TcpListener| poll_fn(move |cx| listener.poll_accept(cx).map(Some));
        let mut arrivals = select_all(listeners.into_iter().map(of_port));
        while let Some(accepted) = arrivals.next().await {
            match accepted {
                Ok((stream, _)) => self.admit(stream),
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a connection");
                    tokio::time::sleep(ACCEPT_PAUSE).await;
                }
            }
        }
    }

    fn admit(&self, stream: TcpStream) {
        let state = self.state.clone();
        let Ok(slot) = Arc::clone(&self.room).try_acquire_owned() else {
            state.metrics.connections_refused.fetch_add(1, Ordering::Relaxed);
            return;
        };

        let services = Arc::clone(&self.services);
        let phase = self.phase.subscribe();
        tokio::spawn(async move {
            state.metrics.connections.fetch_add(1, Ordering::Relaxed);
            if connection(stream, state.clone(), services, phase).await.is_err() {
                state.metrics.connections_broken.fetch_add(1, Ordering::Relaxed);
            }
            state.metrics.connections.fetch_sub(1, Ordering::Relaxed);
            drop(slot);
        });
    }

    /// Serves new connections, except while the node leaves its buyers to the others. Never returns.
    async fn accept_buyers(&self, mut listeners: Vec<TcpListener>) {
        if listeners.is_empty() {
            return std::future::pending().await;
        }

        let addresses = Vec::from_iter(listeners.iter().flat_map(TcpListener::local_addr));
        loop {
            tokio::select! {
                () = self.accept(listeners) => {}
                () = failover::await_closing(&self.state) => {}
            }
            tracing::warn!(event = "public_ports_closed", "this node cannot sell; sending buyers to the other hosts");
            // Browsers would keep using the connections that they have.
            self.phase.send_replace(Phase::Draining);

            listeners = self.open_again(&addresses).await;
            self.phase.send_replace(Phase::Open);
            tracing::info!(event = "public_ports_opened", "this node accepts buyers again");
        }
    }

    async fn open_again(&self, addresses: &[SocketAddr]) -> Vec<TcpListener> {
        loop {
            failover::await_opening(&self.state).await;
            match addresses.iter().map(|at| HttpListeners::bind(*at)?.listen(HttpListeners::BACKLOG_MAX)).collect() {
                Ok(listeners) => return listeners,
                Err::<_, io::Error>(error) => tracing::error!(%error, "cannot open the public ports; trying again"),
            }
            tokio::time::sleep(OPEN_PAUSE).await;
        }
    }
}

/// Serves the API until `shutdown` resolves, then drains the connections.
///
/// # Panics
/// When `connections_max` is 0 or more than a semaphore can hold.
pub fn serve(listeners: HttpListeners, state: ApiState, shutdown: BoxFuture<'static, ()>) -> BoxFuture<'static, ()> {
    // An `async fn` would be compiled in the caller's crate, which is less optimised.
    Box::pin(accept(listeners, state, shutdown))
}

async fn accept(listeners: HttpListeners, state: ApiState, shutdown: BoxFuture<'static, ()>) {
    let connections_max = state.config.connections_max;
    assert!(connections_max > 0, "connections_max is 0: nobody could connect");
    let room = Arc::new(Semaphore::new(connections_max));
    let [own, public] = Services::new(&state).map(|services| PortGroup {
        state: state.clone(),
        services,
        room: Arc::clone(&room),
        phase: watch::Sender::new(Phase::Open),
    });
    let enter = |phase: Phase| {
        own.phase.send_replace(phase);
        public.phase.send_replace(phase);
    };

    tokio::select! {
        () = own.accept(vec![listeners.own]) => {}
        () = public.accept_buyers(listeners.public) => {}
        () = shutdown => {}
    }

    state.stop.send_replace(true);
    enter(Phase::Draining);
    let all = u32::try_from(connections_max).unwrap_or(u32::MAX);
    let drain = Duration::from_millis(state.config.drain_timeout_ms);
    if tokio::time::timeout(drain, room.acquire_many(all)).await.is_err() {
        tracing::warn!(
            open = connections_max - room.available_permits(),
            "connections were cut after the drain timeout"
        );
        enter(Phase::Over);
    }
}

/// Handles one connection. A connection that has not sent anything yet only takes the memory of
/// this future, so it is kept small: everything that requests need is boxed, and allocated when the
/// first byte arrives.
async fn connection(
    mut stream: TcpStream,
    state: ApiState,
    services: Arc<Services>,
    mut phase: watch::Receiver<Phase>,
) -> Result<(), Broken> {
    // Responses are written whole, so waiting for more data would only delay them.
    stream.set_nodelay(true)?;
    let head_timeout = Duration::from_millis(state.config.header_timeout_ms);
    let (remote, first) = tokio::select! {
        begun = tokio::time::timeout(head_timeout, begin(&mut stream, &state, &services)) => begun.map_err(|_| Broken)??,
        _ = phase.wait_for(|phase| *phase != Phase::Open) => return Ok(()),
    };
    let progress = Progress::new();
    if first == HANDSHAKE && services.tls.is_some() {
        return Box::pin(encrypted(stream, state, progress, remote, services, phase)).await;
    }
    let service = services.plain_for(&stream);
    let stream = CountedStream::new(stream, &state.metrics.traffic);
    let stream = ClientStream::new(stream, progress.clone(), Timeouts::of(&state.config));
    Box::pin(talk(stream, progress, remote, state, service, phase)).await
}

/// Waits for the client's first byte, and returns it unread. A balancer's header precedes it.
async fn begin(stream: &mut TcpStream, state: &ApiState, services: &Services) -> Result<(RemoteEnd, u8), Broken> {
    let mut first = [0; 6];
    // Tokio assumes that a new stream is readable until a read fails, so only `peek` shows whether
    // data has arrived.
    let has_data = stream.peek(&mut first).await? > 0;
    let address = stream.peer_addr()?.ip().to_canonical();

    let is_balancer = AddressRange::any_contains(&state.limits.config().proxy_protocol, address);
    if has_data && is_balancer && services.is_for_balancers {
        let remote = Box::pin(RemoteEnd::behind(state, address, stream)).await?;
        stream.peek(&mut first).await?;
        return Ok((remote, first[0]));
    }

    if proxy::begins_header(first) {
        ProxyFault::UnexpectedHeader.notice(state, address);
        return Err(Broken);
    }
    Ok((RemoteEnd::at(state, address), first[0]))
}

/// Handles a connection whose client has begun a TLS handshake.
async fn encrypted(
    stream: TcpStream,
    state: ApiState,
    progress: Progress,
    remote: RemoteEnd,
    services: Arc<Services>,
    mut phase: watch::Receiver<Phase>,
) -> Result<(), Broken> {
    let timeouts = Timeouts::of(&state.config);
    let tls = services.tls.as_ref().ok_or(Broken)?;
    let EncryptedStream { stream, is_http2 } = tokio::select! {
        // The time for the first head is running since the first byte.
        stream = tokio::time::timeout(timeouts.head, tls.accept(stream)) => stream.map_err(|_| Broken)??,
        _ = phase.wait_for(|phase| *phase != Phase::Open) => return Ok(()),
    };
    if is_http2 {
        let stop = async move { drop(phase.wait_for(|phase| *phase != Phase::Open).await) };
        return Box::pin(Arc::clone(&services.http2).talk(stream, progress, remote, stop)).await;
    }
    let stream = CountedStream::new(stream, &state.metrics.traffic);
    let stream = ClientStream::new(stream, progress.clone(), timeouts);
    talk(stream, progress, remote, state, services.encrypted.clone(), phase).await
}

/// Serves a connection until it is closed, also if a WebSocket takes it over.
async fn talk(
    mut stream: ClientStream<impl NetStream>,
    progress: Progress,
    remote: RemoteEnd,
    state: ApiState,
    service: TowerToHyperService<axum::Router>,
    mut phase: watch::Receiver<Phase>,
) -> Result<(), Broken> {
    let dropped = stream.dropped();
    // Boxed, so that a WebSocket does not keep the memory that requests need.
    Box::pin(answer_requests(stream, progress, remote, state, service, &mut phase)).await?;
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
    remote: RemoteEnd,
    state: ApiState,
    service: TowerToHyperService<axum::Router>,
    phase: &mut watch::Receiver<Phase>,
) -> Result<(), Broken> {
    let answer = service_fn(move |mut request: Request<Incoming>| {
        remote.mark(&state, &mut request);
        unread::answer(service.clone(), request, progress.clone(), state.config.body_bytes_max)
    });
    let serving = http1::Builder::new()
        // `ClientStream` enforces the timeouts instead.
        .header_read_timeout(None::<Duration>)
        .max_headers(HEADERS_MAX)
        .max_buf_size(HEAD_BYTES_MAX as usize)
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
        let [services, _] = Services::new(&bench.state);
        let (_phase, seen) = watch::channel(Phase::Open);
        let bytes = size_of_val(&connection(stream, bench.state.clone(), services, seen));
        assert!(bytes < 2_048, "{bytes} bytes");
    }
}
