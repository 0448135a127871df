//! A server that receives webhooks, and keeps the bodies that it has accepted.

use std::{net::Ipv4Addr, sync::Arc};

use parking_lot::Mutex;

use crate::{protocol::response, server::Server};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReceiverMode {
    Accepting,
    /// Responds with 502, like a proxy without its application.
    Down,
    /// Never responds.
    Hanging,
}

pub struct FakeReceiver {
    server: Server,
    state: Arc<Mutex<ReceiverState>>,
}

struct ReceiverState {
    mode: ReceiverMode,
    accepted: Vec<String>,
    missed: u64,
}

impl FakeReceiver {
    /// Listens on an address of this machine.
    pub fn start(host: Ipv4Addr, mode: ReceiverMode) -> Self {
        let state = Arc::new(Mutex::new(ReceiverState { mode, accepted: Vec::new(), missed: 0 }));
        let shared = Arc::clone(&state);
        let server = Server::start_on(host, move |request| {
            let mut state = shared.lock();
            if state.mode == ReceiverMode::Accepting {
                state.accepted.push(request.into_body());
                return Some(response(200, "text/plain", "ok"));
            }
            state.missed += 1;
            (state.mode == ReceiverMode::Down).then(|| response(502, "text/plain", "down"))
        });
        Self { server, state }
    }

    pub fn url(&self) -> String {
        format!("{}/events", self.server.url)
    }

    pub fn set_mode(&self, mode: ReceiverMode) {
        self.state.lock().mode = mode;
    }

    /// Returns the bodies that it has accepted since the last call, in the order of their arrival.
    pub fn take_accepted(&self) -> Vec<String> {
        std::mem::take(&mut self.state.lock().accepted)
    }

    /// Returns the number of requests that it has not accepted.
    pub fn missed(&self) -> u64 {
        self.state.lock().missed
    }
}
