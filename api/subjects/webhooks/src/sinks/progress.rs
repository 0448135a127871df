//! What the leader knows about sinks in its memory, and their state as any node reports it.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use agora_actors::ReadView;
use agora_api_base::{
    config::ApiConfig,
    kinds::{Sink, WebhookStatus},
    parts::Part,
    prometheus::MetricsPage,
    response::problem::ApiResult,
    state::ApiState,
};
use agora_connectors::{OutletError, OutletFault};
use agora_domain::{Uid, document::DocumentId, feed_cursor::FeedCursor, id::PrefixedId, time::Timestamp};
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::{sync::Notify, time::Instant};

use crate::{schedule::READ_EVENTS_MAX, subscription::WebhookSubscription};

const SERVICE: &str = "sinks";
/// Maximum time for which a read waits for the leader.
const ASK_TIMEOUT: Duration = Duration::from_secs(2);
/// The pause after a failure doubles from the first to the second.
const PAUSE_MS_MIN: u64 = 250;
const PAUSE_MS_MAX: u64 = 60_000;
/// Time without a success after which staff are notified.
const NOTICE_MS: i64 = 15 * 60 * 1_000;

/// The work of one sink since this leader has started it.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct SinkRun {
    /// All selected events up to this log index are delivered.
    pub after: u64,
    /// The value of `after` at the last delivery.
    pub delivered: u64,
    pub sent_events: u64,
    pub shortened_events: u64,
    pub last_sent_at: Option<Timestamp>,
    pub failures: u64,
    /// Number of failures since the last success, and the time of the first of them.
    pub streak: Option<(u32, i64)>,
    pub last_error: Option<(OutletError, Timestamp)>,
}

impl SinkRun {
    /// Returns the pause before the next attempt.
    pub fn fail(&mut self, error: OutletError, now_ms: i64) -> Duration {
        let (count, since) = self.streak.unwrap_or((0, now_ms));
        (self.streak, self.failures) = (Some((count.saturating_add(1), since)), self.failures + 1);
        self.last_error = Some((error, Timestamp::clamped(now_ms)));
        Duration::from_millis((PAUSE_MS_MIN << count.min(16)).min(PAUSE_MS_MAX))
    }

    /// Returns the time of the first failure, if staff should know about it.
    pub fn failing_since(&self, now_ms: i64) -> Option<Timestamp> {
        self.streak.filter(|(_, since)| now_ms - since >= NOTICE_MS).map(|(_, since)| Timestamp::clamped(since))
    }
}

pub type SinkRuns = BTreeMap<Uid, SinkRun>;

#[derive(Default)]
pub struct SinkBoard {
    /// Empty unless this node is the leader.
    pub runs: Arc<Mutex<SinkRuns>>,
    /// Tells the job that a sink was created through this node.
    pub created: Notify,
    /// Tells the job to store the cursors now.
    pub store_wanted: Notify,
}

impl Part for SinkBoard {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

/// Lets this node answer [`ask_leader`].
pub fn serve(api: &ApiState) {
    let runs = Arc::clone(&api.part::<SinkBoard>().runs);
    let service = move |_: &[u8], _: i64| {
        let runs = runs.lock().clone().into_iter().map(|(id, run)| (DocumentId::<Sink>::from(id), run));
        serde_json::to_vec(&Vec::from_iter(runs)).ok()
    };
    api.shop.serve_as_leader(SERVICE, Arc::new(service));
}

/// Returns nothing if the leader does not reply.
pub async fn ask_leader(api: &ApiState) -> SinkRuns {
    let reply = api.shop.ask_leader(SERVICE, &[], Instant::now() + ASK_TIMEOUT).await.ok();
    let runs = reply.and_then(|reply| serde_json::from_slice::<Vec<(DocumentId<Sink>, SinkRun)>>(&reply).ok());
    runs.into_iter().flatten().map(|(id, run)| (id.uid(), run)).collect()
}

pub fn consumer(id: Uid) -> String {
    DocumentId::<Sink>::from(id).to_string()
}

/// Returns the log index after which a new leader would continue.
pub fn stored_position(view: &ReadView, id: Uid, sink: &Sink) -> ApiResult<u64> {
    let cursor = view.content::<FeedCursor>(FeedCursor::id_of(&consumer(id)))?;
    Ok(cursor.map_or(0, |cursor| cursor.after).max(sink.from_index.saturating_sub(1)))
}

pub fn subscription(api: &ApiState, sink: &Sink) -> ApiResult<WebhookSubscription> {
    WebhookSubscription::of(api, &sink.types, &sink.permissions, &sink.managed_by)
}

const STATES: [&str; 4] = ["RUNNING", "RETRYING", "STOPPED", "UNKNOWN"];

/// Counts and errors are in the leader's memory, so they begin again with each leader.
#[derive(Serialize, JsonSchema)]
pub struct SinkProgress {
    /// `RETRYING` after a failure, `STOPPED` unless the sink is `ACTIVE`, and `UNKNOWN` until the leader has
    /// started it or while the leader does not reply.
    #[schemars(extend("enum" = STATES))]
    state: &'static str,
    /// Log index up to which all its events are delivered.
    delivered_index: u64,
    /// Log entries from its oldest waiting event to the end of the feed; 0 if none waits.
    lag_entries: u64,
    /// Age of that event.
    lag_ms: u64,
    /// Events that were delivered.
    sent_events: u64,
    /// Events that were delivered without their data, because the broker has rejected their size.
    shortened_events: u64,
    /// The time of the last delivery.
    last_sent_at: Option<Timestamp>,
    /// Why the last failed attempt has failed, and what to do. It remains after a success.
    last_error: Option<String>,
    /// The kind of that failure.
    last_error_code: Option<OutletFault>,
    /// The time of that attempt.
    last_error_at: Option<Timestamp>,
}

impl SinkProgress {
    /// Without the leader's `run`, the position is the stored one.
    pub fn of(api: &ApiState, view: &ReadView, id: Uid, sink: &Sink, run: Option<&SinkRun>) -> ApiResult<Self> {
        let [running, retrying, stopped, unknown] = STATES;
        let state = match run {
            _ if sink.status != WebhookStatus::Active => stopped,
            Some(run) if run.streak.is_some() => retrying,
            Some(_) => running,
            None => unknown,
        };
        let run = run.cloned().unwrap_or_default();
        let after = run.after.max(stored_position(view, id, sink)?);
        let waiting = if let Some(segment) = view.segment_after(after)? {
            Some((segment.first.max(after + 1), segment.last_ms))
        } else {
            // Behind a full page of other events, the next selected one is not searched.
            let page = view.feed_page(after, READ_EVENTS_MAX)?;
            let wanted = subscription(api, sink)?;
            let next = page.items.iter().find(|item| wanted.selects(item)).or(page.items.last().filter(|_| page.more));
            next.map(|item| (item.index, item.time_ms))
        };
        let (error, last_error_at) = run.last_error.unzip();
        let (last_error_code, last_error) = error.map(|error| (error.code, error.message)).unzip();
        Ok(Self {
            state,
            delivered_index: after,
            lag_entries: waiting.map_or(0, |(index, _)| (view.index() + 1).saturating_sub(index)),
            lag_ms: waiting.map_or(0, |(_, time_ms)| (api.shop.wall_ms() - time_ms).max(0).unsigned_abs()),
            sent_events: run.sent_events,
            shortened_events: run.shortened_events,
            last_sent_at: run.last_sent_at,
            last_error,
            last_error_code,
            last_error_at,
        })
    }
}

pub fn feed_positions(api: &ApiState) -> Vec<(String, u64)> {
    api.part::<SinkBoard>().runs.lock().iter().map(|(id, run)| (consumer(*id), run.after)).collect()
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let runs = api.part::<SinkBoard>().runs.lock().clone();
    let figures = |(id, run): (&Uid, &SinkRun)| {
        let view = api.shop.read_local().ok()?;
        let lag_ms = SinkProgress::of(api, &view, *id, &view.content::<Sink>(*id).ok()??, Some(run)).ok()?.lag_ms;
        let label = format!("sink=\"{}\"", consumer(*id));
        Some((label, [run.sent_events, run.shortened_events, run.failures, lag_ms / 1_000]))
    };
    let sinks: Vec<_> = runs.iter().filter_map(figures).collect();
    let metrics = [
        ("agora_sink_events_total", "counter", "Events that a sink has delivered since this node leads."),
        ("agora_sink_shortened_total", "counter", "Events that were sent without data, because of their size."),
        ("agora_sink_failures_total", "counter", "Failed attempts to send a batch."),
        ("agora_sink_lag_seconds", "gauge", "Age of a sink's oldest event that is not delivered."),
    ];
    for (place, (name, kind, help)) in metrics.into_iter().enumerate().filter(|_| !sinks.is_empty()) {
        page.head(name, kind, help);
        for (label, values) in &sinks {
            page.sample(name, label, values[place]);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// debezium-examples #35: after an outage, the connector had to be restarted by hand.
    #[test]
    fn an_outage_of_a_week_is_probed_every_minute_and_reported_after_fifteen_minutes() {
        let (mut run, mut now_ms) = (SinkRun::default(), 0);
        while now_ms < 7 * 24 * 3_600_000 {
            let pause = run.fail(OutletFault::Unreachable.error("down"), now_ms);
            assert!((Duration::from_millis(250)..=Duration::from_secs(60)).contains(&pause));
            assert_eq!(run.failing_since(now_ms), (now_ms >= 900_000).then(|| Timestamp::clamped(0)));
            now_ms += i64::try_from(pause.as_millis()).unwrap();
        }
        assert!(run.failures < 10_100);
    }
}
