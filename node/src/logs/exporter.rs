//! Sends batches to a collector or an error tracker, on a thread that no request waits for.

use std::{
    sync::{OnceLock, mpsc as blocking},
    thread,
    time::Duration,
};

use agora_api::telemetry::OutputHealth;
use bytes::Bytes;
use http::header::{CONTENT_TYPE, RETRY_AFTER};
use parking_lot::Mutex;
use reqwest::Client;
use tokio::{sync::mpsc, time};

use crate::config::{Config, IngestAddress};

const EXPORT_INTERVAL: Duration = Duration::from_secs(1);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of attempts for one batch.
const ATTEMPTS_MAX: u64 = 3;
/// Maximum pause that a receiver can request, in seconds.
const PAUSE_S_MAX: u64 = 300;

/// The node that spans and reports come from.
#[derive(Clone)]
pub struct Emitter {
    pub node: u64,
    pub cluster: String,
    pub environment: String,
}

/// Removes queued items, and returns their body and their number.
type NextBatch = fn(&Emitter) -> Option<(Vec<u8>, u64)>;

pub struct Exporter {
    health: &'static OutputHealth,
    content_type: &'static str,
    next_batch: NextBatch,
    target: Mutex<Option<(IngestAddress, Client, Emitter)>>,
    /// Each message is dropped when everything before it is sent.
    flushes: OnceLock<mpsc::Sender<blocking::Sender<()>>>,
}

impl Exporter {
    pub const fn new(health: &'static OutputHealth, content_type: &'static str, next_batch: NextBatch) -> Self {
        Self { health, content_type, next_batch, target: Mutex::new(None), flushes: OnceLock::new() }
    }

    pub fn configure(&'static self, address: Option<&IngestAddress>, config: &Config) {
        let target = address.map(|address| {
            // A receiver without TLS is in the shop's own network, and not behind its proxy.
            let outbound =
                if address.url.scheme() == "https" { config.services.client.clone() } else { Default::default() };
            let (cluster, environment) = (config.cluster.clone(), config.telemetry.environment.clone());
            (address.clone(), outbound.get(), Emitter { node: config.node_id, cluster, environment })
        });
        let before = std::mem::replace(&mut *self.target.lock(), target);
        if before.as_ref().map(|(address, ..)| address) != address {
            self.health.recovered();
            self.flushes.get_or_init(|| self.start());
        }
    }

    pub fn is_on(&self) -> bool {
        self.target.lock().is_some()
    }

    /// Returns a channel that closes when the queued items are sent.
    pub fn flush(&self) -> blocking::Receiver<()> {
        let (sent, closed) = blocking::channel();
        if let Some(flushes) = self.flushes.get() {
            let _ = flushes.try_send(sent);
        }
        closed
    }

    fn start(&'static self) -> mpsc::Sender<blocking::Sender<()>> {
        let (sender, flushes) = mpsc::channel(16);
        let started = tokio::runtime::Builder::new_current_thread().enable_all().build().and_then(|runtime| {
            thread::Builder::new().name("agora-export".to_owned()).spawn(move || runtime.block_on(self.run(flushes)))
        });
        if let Err(error) = started {
            self.health.failed(&error.to_string(), "cannot start an exporter: restart this node");
        }
        sender
    }

    async fn run(&self, mut flushes: mpsc::Receiver<blocking::Sender<()>>) {
        loop {
            let _flush = time::timeout(EXPORT_INTERVAL, flushes.recv()).await;
            while let Some((body, count)) = self.target().and_then(|(.., emitter)| (self.next_batch)(&emitter)) {
                if !self.deliver(body.into()).await {
                    self.health.count_dropped(count);
                }
            }
            if !self.is_on() {
                self.health.recovered();
            }
        }
    }

    fn target(&self) -> Option<(IngestAddress, Client, Emitter)> {
        self.target.lock().clone()
    }

    async fn deliver(&self, body: Bytes) -> bool {
        for attempt in 1..=ATTEMPTS_MAX {
            let Some((address, client, _)) = self.target() else { break };
            let request = client.post(address.url).headers(address.headers).header(CONTENT_TYPE, self.content_type);
            let (error, pause_s) = match request.body(body.clone()).timeout(REQUEST_TIMEOUT).send().await {
                Ok(response) if response.status().is_success() => {
                    self.health.recovered();
                    return true;
                }
                Ok(response) => {
                    let wanted =
                        response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
                    // OTLP allows a retry only after these.
                    let is_temporary = matches!(response.status().as_u16(), 429 | 502..=504);
                    (format!("status {}", response.status()), is_temporary.then_some(wanted.unwrap_or(attempt)))
                }
                Err(error) => (format!("{:#}", anyhow::Error::from(error.without_url())), Some(attempt)),
            };
            self.health.failed(&error, "a receiver of telemetry fails; its data may be lost until it works again");
            let Some(pause_s) = pause_s else { break };
            time::sleep(Duration::from_secs(pause_s.clamp(1, PAUSE_S_MAX))).await;
        }
        false
    }
}
