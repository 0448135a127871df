//! Errors of the log as events in Sentry's envelopes: <https://develop.sentry.dev/sdk/envelopes>.
//!
//! Repetitions are counted instead of sampled, so a rare error is always reported, and a frequent one
//! does not exhaust the project's quota.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use agora_actors::spans::new_span_id;
use agora_api::telemetry::ERRORS;
use jiff::Timestamp;
use parking_lot::Mutex;
use serde_json::{Value, json};
use tracing::Metadata;

use super::{
    exporter::{Emitter, Exporter},
    masks::MaskedEvent,
};

/// Minimum time between two reports from one place in the code.
const REPEAT_INTERVAL: Duration = Duration::from_secs(60);
/// Maximum number of reports that wait. The oldest are dropped.
const QUEUED_MAX: usize = 100;

pub static TRACKER: Exporter = Exporter::new(&ERRORS, "application/x-sentry-envelope", next_envelope);
/// The newest is sent first, because it may be the panic that ends the process.
static QUEUED: Mutex<Vec<Value>> = Mutex::new(Vec::new());
/// For each place in the code, the time of its last report and the number of errors since.
static REPORTED: Mutex<BTreeMap<String, (Instant, u64)>> = Mutex::new(BTreeMap::new());

pub fn report(origin: &Metadata<'_>, event: &MaskedEvent) {
    let MaskedEvent { message, fields } = event;
    let place = || format!("{}:{}", origin.file().unwrap_or_default(), origin.line().unwrap_or_default());
    let place = fields.get("location").cloned().unwrap_or_else(place);
    let Some(repeats) = count(&place, Instant::now()) else { return };
    let name = fields.get("event").map_or("", String::as_str);
    let mut report = json!({
        "event_id": format!("{:016x}{:016x}", new_span_id(), new_span_id()),
        "timestamp": Timestamp::now().to_string(),
        "platform": "other",
        "level": if matches!(name, "panic" | "node_failed") { "fatal" } else { "error" },
        "logger": origin.target(),
        "logentry": {"formatted": message},
        "culprit": place,
        "fingerprint": [origin.target(), if name == "panic" { &place } else { message }],
        "release": concat!("agora@", env!("CARGO_PKG_VERSION")),
        "extra": fields,
    });
    report["extra"]["unreported_repeats"] = repeats.into();
    if let Some(trace) = fields.get("trace_id") {
        report["tags"] = json!({"trace_id": trace});
    }
    let mut queued = QUEUED.lock();
    if queued.len() == QUEUED_MAX {
        queued.remove(0);
        ERRORS.count_dropped(1);
    }
    queued.push(report);
}

/// Counts an error. If it is to be reported, returns the number of those before it that were not.
fn count(place: &str, now: Instant) -> Option<u64> {
    let mut reported = REPORTED.lock();
    if let Some((_, repeats)) = reported.get_mut(place).filter(|(last, _)| now < *last + REPEAT_INTERVAL) {
        *repeats += 1;
        return None;
    }
    Some(reported.insert(place.to_owned(), (now, 0)).map_or(0, |(_, repeats)| repeats))
}

fn next_envelope(emitter: &Emitter) -> Option<(Vec<u8>, u64)> {
    let mut report = QUEUED.lock().pop()?;
    report["server_name"] = format!("{}-{}", emitter.cluster, emitter.node).into();
    report["environment"] = emitter.environment.as_str().into();
    let (head, report) = (json!({"event_id": report["event_id"]}), report.to_string());
    let item = json!({"type": "event", "length": report.len()});
    Some((format!("{head}\n{item}\n{report}\n").into_bytes(), 1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_thousand_equal_errors_are_one_report_and_hide_no_other() {
        let now = Instant::now();
        assert_eq!((0..1_000).filter_map(|_| count("a.rs:1", now)).count(), 1);
        assert_eq!(count("a.rs:2", now), Some(0));
        assert_eq!(count("a.rs:1", now + REPEAT_INTERVAL), Some(999));
    }
}
