//! What the leader knows about sinks in its memory, and their state as any node reports it.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{Sink, WebhookStatus},
    outlets::{self, LastOutletError, OutletHealth, stored_cursor},
    prometheus::MetricsPage,
    response::problem::ApiResult,
    state::ApiState,
};
use agora_connectors::OutletError;
use agora_domain::{Uid, document::DocumentId, id::PrefixedId, time::Timestamp};
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use crate::{schedule::READ_EVENTS_MAX, subscription::WebhookSubscription};

pub const SERVICE: &str = "sinks";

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
    #[serde(flatten)]
    pub health: OutletHealth,
}

impl SinkRun {
    /// Returns the pause before the next attempt.
    pub fn fail(&mut self, error: OutletError, now_ms: i64) -> Duration {
        self.failures += 1;
        self.health.fail(error, now_ms)
    }

    pub fn advance(&mut self, after: u64) {
        self.after = after;
        self.health.recover();
    }
}

pub type SinkRuns = BTreeMap<Uid, SinkRun>;

#[derive(Default)]
pub struct SinkBoard {
    /// Empty unless this node is the leader.
    pub runs: Mutex<SinkRuns>,
    /// Tells the job to store the cursors now.
    pub store_wanted: Notify,
}

impl SinkBoard {
    pub fn of(api: &ApiState) -> &Arc<Self> {
        api.part()
    }
}

/// Returns nothing if the leader does not reply.
pub async fn ask_leader(api: &ApiState) -> SinkRuns {
    let runs = outlets::progress::<Vec<(DocumentId<Sink>, SinkRun)>>(api, SERVICE).await;
    runs.into_iter().flatten().map(|(id, run)| (id.uid(), run)).collect()
}

pub fn consumer(id: Uid) -> String {
    DocumentId::<Sink>::from(id).to_string()
}

/// Returns the log index after which a new leader would continue.
pub fn stored_position(view: &ReadView, id: Uid, sink: &Sink) -> ApiResult<u64> {
    Ok(stored_cursor(view, &consumer(id))?.unwrap_or(0).max(sink.from_index.saturating_sub(1)))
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
    #[serde(flatten)]
    error: LastOutletError,
}

impl SinkProgress {
    /// Without the leader's `run`, the position is the stored one.
    pub fn of(api: &ApiState, view: &ReadView, id: Uid, sink: &Sink, run: Option<&SinkRun>) -> ApiResult<Self> {
        let [running, retrying, stopped, unknown] = STATES;
        let state = match run {
            _ if sink.status != WebhookStatus::Active => stopped,
            Some(run) if run.health.is_retrying() => retrying,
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
        Ok(Self {
            state,
            delivered_index: after,
            lag_entries: waiting.map_or(0, |(index, _)| (view.index() + 1).saturating_sub(index)),
            lag_ms: waiting.map_or(0, |(_, time_ms)| (api.shop.now_ms() - time_ms).max(0).unsigned_abs()),
            sent_events: run.sent_events,
            shortened_events: run.shortened_events,
            last_sent_at: run.last_sent_at,
            error: run.health.into_last_error(),
        })
    }
}

pub fn feed_positions(api: &ApiState) -> Vec<(String, u64)> {
    SinkBoard::of(api).runs.lock().iter().map(|(id, run)| (consumer(*id), run.after)).collect()
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let runs = SinkBoard::of(api).runs.lock().clone();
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

    #[test]
    fn a_run_keeps_the_format_that_other_releases_read() {
        let sent = serde_json::json!({
            "after": 9, "delivered": 8, "sent_events": 3, "shortened_events": 0, "last_sent_at": null, "failures": 2,
            "streak": [2, 7], "last_error": [{"code": "DENIED", "message": "no"}, Timestamp::clamped(257)],
        });
        let run: SinkRun = serde_json::from_str(&sent.to_string()).unwrap();
        assert_eq!(serde_json::json!(run), sent);
    }
}
