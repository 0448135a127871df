//! A web server that gives every request the same response, as a witness of the time or a monitor does.

use std::{sync::Arc, time::Duration};

use axum::{Router, extract::State, serve};
use http::{HeaderName, Method, StatusCode, Uri, header::DATE};
use parking_lot::Mutex;
use tokio::{net::TcpListener, task::JoinHandle, time::sleep};

#[derive(Default)]
pub struct StandInState {
    pub status: StatusCode,
    pub body: &'static str,
    /// Difference between its clock and the real one, in milliseconds.
    pub ahead_ms: i64,
    /// The method and address of each request.
    pub requests: Vec<String>,
}

pub struct StandIn {
    pub url: String,
    pub state: Arc<Mutex<StandInState>>,
    server: JoinHandle<()>,
}

impl StandIn {
    pub async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let state = Arc::<Mutex<StandInState>>::default();
        let router = Router::new().fallback(respond).with_state(Arc::clone(&state));
        Self { url, state, server: tokio::spawn(async move { serve(listener, router).await.unwrap() }) }
    }
}

impl Drop for StandIn {
    fn drop(&mut self) {
        self.server.abort();
    }
}

async fn respond(
    State(state): State<Arc<Mutex<StandInState>>>,
    method: Method,
    uri: Uri,
) -> (StatusCode, [(HeaderName, String); 1], &'static str) {
    let mut state = state.lock();
    state.requests.push(format!("{method} {uri}"));
    let now = jiff::Timestamp::now() + jiff::SignedDuration::from_millis(state.ahead_ms);
    (state.status, [(DATE, now.strftime("%a, %d %b %Y %T GMT").to_string())], state.body)
}

pub async fn eventually(what: &str, is_so: impl Fn() -> bool) {
    for _ in 0..3_000 {
        if is_so() {
            return;
        }
        sleep(Duration::from_millis(10)).await;
    }
    panic!("waited in vain for {what}");
}
