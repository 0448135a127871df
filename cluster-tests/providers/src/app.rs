//! An app whose answers the test chooses.

use std::{
    collections::BTreeMap,
    net::Ipv4Addr,
    sync::Arc,
    thread,
    time::{Duration, UNIX_EPOCH},
};

use base64::{Engine, prelude::BASE64_STANDARD};
use parking_lot::Mutex;
use ring::hmac;
use serde_json::{Value, json};

use crate::{
    protocol::{Callback, Request, header, response, text},
    server::Server,
};

type Answerer = Box<dyn FnMut(&Value) -> (u16, Value) + Send>;

pub struct FakeApp {
    server: Server,
    state: Arc<Mutex<AppState>>,
}

#[derive(Default)]
struct AppState {
    answers: BTreeMap<String, Answerer>,
    calls: Vec<Value>,
    key: Option<hmac::Key>,
    delay: Duration,
}

impl AppState {
    fn signature(&self, id: &str, time: &str, body: &str) -> Option<String> {
        let tag = hmac::sign(self.key.as_ref()?, format!("{id}.{time}.{body}").as_bytes());
        Some(format!("v1,{}", BASE64_STANDARD.encode(tag)))
    }

    fn respond(&mut self, request: &Request) -> (u16, Value) {
        let [id, time, given] =
            ["webhook-id", "webhook-timestamp", "webhook-signature"].map(|name| header(request, name));
        if self.signature(id, time, request.body()).is_some_and(|expected| given.split(' ').all(|one| one != expected))
        {
            return (401, json!({"message": "wrong signature"}));
        }

        let call: Value = request.body().parse().unwrap_or_default();
        let answer = self.answers.get_mut(text(&call["type"])).map(|answer| answer(&call["data"]));
        self.calls.push(call);
        answer.unwrap_or_else(|| (404, json!({"message": "unknown type"})))
    }
}

impl FakeApp {
    pub fn start() -> Self {
        Self::start_on(Ipv4Addr::LOCALHOST)
    }

    /// Listens on an address of this machine.
    pub fn start_on(host: Ipv4Addr) -> Self {
        let state = Arc::<Mutex<AppState>>::default();
        let shared = Arc::clone(&state);
        let server = Server::start_on(host, move |request| {
            let delay = shared.lock().delay;
            let (status, body) = shared.lock().respond(&request);
            thread::sleep(delay);
            Some(response(status, "application/json", body.to_string()))
        });
        Self { server, state }
    }

    pub fn url(&self) -> String {
        format!("{}/agora", self.server.url)
    }

    /// Without a secret, it accepts any signature.
    pub fn set_secret(&self, secret: &str) {
        let key = BASE64_STANDARD.decode(secret.trim_start_matches("whsec_")).expect("a secret in base64");
        self.state.lock().key = Some(hmac::Key::new(hmac::HMAC_SHA256, &key));
    }

    /// Sets the function from the `data` of a call to the status and the body of its response.
    pub fn answer(&self, call_type: &str, answer: impl FnMut(&Value) -> (u16, Value) + Send + 'static) {
        self.state.lock().answers.insert(call_type.to_owned(), Box::new(answer));
    }

    /// Blocks the whole server before each response.
    pub fn delay(&self, delay: Duration) {
        self.state.lock().delay = delay;
    }

    /// Returns the `data` of all calls of a type.
    pub fn calls(&self, call_type: &str) -> Vec<Value> {
        let state = self.state.lock();
        state.calls.iter().filter(|call| call["type"] == call_type).map(|call| call["data"].clone()).collect()
    }

    pub fn callback(&self, body: &Value) -> Callback {
        let body = body.to_string();
        let time = UNIX_EPOCH.elapsed().expect("a time after 1970").as_secs().to_string();
        let signature = self.state.lock().signature("news", &time, &body).expect("a secret");

        let headers =
            vec![("webhook-id", "news".to_owned()), ("webhook-timestamp", time), ("webhook-signature", signature)];
        Callback::new("application/json", headers, body)
    }
}
