//! What a node knows about webhooks in its memory, and the queries by which other nodes reach that of
//! the leader.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{ParkedDelivery, Webhook},
    outlets::log_time_ms,
    prometheus::MetricsPage,
    response::problem::{ApiResult, Problem},
    service_record::ServiceRecord,
    state::ApiState,
};
use agora_domain::{EventId, Uid, document::DocumentId, id::PrefixedId};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::{
    sync::Notify,
    time::{Instant, timeout_at},
};

use crate::{
    attempt::{WebhookAttempt, WebhookAttemptResult},
    schedule::{DeliverySchedule, WebhookProgress},
};

/// Maximum number of attempts that are kept of one webhook.
const ATTEMPTS_MAX: usize = 1_000;
pub const SERVICE: &str = "webhooks";

/// The schedule of a webhook, which its worker, its calls and the job share.
pub struct SharedSchedule {
    pub schedule: Mutex<DeliverySchedule>,
    /// Tells the worker that somebody else has changed the schedule.
    pub changed: Notify,
}

/// Empty unless this node is the leader.
#[derive(Default)]
pub struct WebhookBoard {
    pub schedules: Mutex<BTreeMap<Uid, Arc<SharedSchedule>>>,
    /// Newest first.
    pub attempts: Mutex<BTreeMap<Uid, VecDeque<WebhookAttempt>>>,
    /// Tells the job that a request waits for the progress to be stored.
    pub store_wanted: Notify,
    succeeded: AtomicU64,
    failed: AtomicU64,
}

#[derive(Serialize, Deserialize)]
pub enum BoardQuery {
    /// Lists the attempts whose numbers are below `before`.
    Attempts { before: u64, result: Option<WebhookAttemptResult>, limit: usize },
    /// Adds an attempt that a person has made, and returns it with its number. `delivered` is the parked
    /// event that it has delivered.
    Record { attempt: Box<WebhookAttempt>, delivered: Option<(DocumentId<ParkedDelivery>, EventId)> },
    /// Lets the job store the progress now.
    Store,
}

#[derive(Serialize, Deserialize)]
pub struct BoardReply {
    pub attempts: Vec<WebhookAttempt>,
    pub progress: Option<WebhookProgress>,
    /// Log index of the last event that was handled, or 0.
    pub previous_index: u64,
}

impl WebhookBoard {
    pub fn of(api: &ApiState) -> &Arc<Self> {
        api.part()
    }

    /// Returns the number that the attempt has got.
    pub fn record(&self, webhook: Uid, attempt: WebhookAttempt) -> u64 {
        let counter = if attempt.error.is_none() { &self.succeeded } else { &self.failed };
        counter.fetch_add(1, Ordering::Relaxed);
        let mut all = self.attempts.lock();
        let log = all.entry(webhook).or_default();
        let number = log.front().map_or(0, |newest| newest.number) + 1;
        log.truncate(ATTEMPTS_MAX - 1);
        log.push_front(WebhookAttempt { number, ..attempt });
        number
    }

    pub fn reply(&self, webhook: Uid, query: BoardQuery, now: i64) -> BoardReply {
        let shared = self.schedules.lock().get(&webhook).cloned();
        let is_store = matches!(query, BoardQuery::Store);
        let attempts = match query {
            BoardQuery::Attempts { before, result, limit } => {
                let all = self.attempts.lock();
                let older = all.get(&webhook).into_iter().flatten().filter(|attempt| attempt.number < before);
                older
                    .filter(|attempt| result.is_none_or(|wanted| attempt.result == wanted))
                    .take(limit)
                    .cloned()
                    .collect()
            }
            BoardQuery::Record { attempt, delivered } => {
                if let Some((shared, (delivery, event))) = shared.as_ref().zip(delivered) {
                    shared.schedule.lock().redelivered(delivery.uid(), event);
                    shared.changed.notify_one();
                    self.store_wanted.notify_one();
                }
                let number = self.record(webhook, (*attempt).clone());
                vec![WebhookAttempt { number, ..*attempt }]
            }
            BoardQuery::Store => Vec::new(),
        };
        let schedule = shared.as_ref().map(|shared| shared.schedule.lock());
        let progress = schedule.as_ref().map(|schedule| schedule.progress(now));
        let previous_index = schedule.map_or(0, |schedule| schedule.previous_index());
        if is_store {
            self.store_wanted.notify_one();
        }
        BoardReply { attempts, progress, previous_index }
    }
}

/// # Errors
/// 503 if the leader does not reply.
pub async fn ask_leader(api: &ApiState, webhook: DocumentId<Webhook>, query: BoardQuery) -> ApiResult<BoardReply> {
    let request = serde_json::to_vec(&(webhook, query)).map_err(Problem::storage)?;
    let deadline = Instant::now() + Duration::from_millis(api.config.read_timeout_ms);
    serde_json::from_slice(&api.shop.ask_leader(SERVICE, &request, deadline).await?).map_err(Problem::storage)
}

/// Waits until this node has what the leader's job was asked to store. Returns false if that takes too long.
pub async fn wait_stored(api: &ApiState, is_stored: impl Fn(&ReadView) -> ApiResult<bool>) -> ApiResult<bool> {
    let deadline = Instant::now() + Duration::from_millis(api.config.read_timeout_ms);
    let mut applied = api.shop.feed_wake();
    while Instant::now() < deadline {
        if is_stored(&api.shop.read_local()?)? {
            return Ok(true);
        }
        if !matches!(timeout_at(deadline, applied.changed()).await, Ok(Ok(()))) {
            break;
        }
    }
    Ok(false)
}

pub fn feed_positions(api: &ApiState) -> Vec<(String, u64)> {
    let schedules = WebhookBoard::of(api).schedules.lock().clone();
    let now = log_time_ms(api);
    let positions = schedules.into_iter().map(|(id, shared)| {
        let progress = shared.schedule.lock().progress(now);
        (DocumentId::<Webhook>::from(id).to_string(), progress.delivered_index)
    });
    positions.collect()
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    const ATTEMPTS: &str = "agora_webhook_attempts_total";
    const LAG: &str = "agora_webhook_lag_seconds";
    let (running, now) = (WebhookBoard::of(api), log_time_ms(api));
    page.head(ATTEMPTS, "counter", "Calls to the receivers of webhooks while this node was the leader.");
    for (result, calls) in [("succeeded", &running.succeeded), ("failed", &running.failed)] {
        page.sample(ATTEMPTS, &format!("result=\"{result}\""), calls.load(Ordering::Relaxed));
    }
    let dead = api.part::<ServiceRecord>().dead_events.load(Ordering::Relaxed);
    page.counter("agora_webhook_dead_total", "Events that webhooks no longer retry.", dead);
    let schedules = running.schedules.lock().clone();
    if !schedules.is_empty() {
        page.head(LAG, "gauge", "Age of a webhook's oldest event that is neither delivered nor parked.");
    }
    for (id, shared) in schedules {
        let lag_ms = shared.schedule.lock().progress(now).lag_ms;
        page.sample(LAG, &format!("webhook=\"{}\"", DocumentId::<Webhook>::from(id)), lag_ms / 1_000);
    }
}
