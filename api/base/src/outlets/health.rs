//! The failures of an outlet that retries one batch until it is delivered.

use std::time::Duration;

use agora_connectors::{OutletError, OutletFault};
use agora_domain::{
    Backoff,
    time::{MINUTE_MS, Timestamp},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const PAUSE: Backoff<Duration> = Backoff { first: Duration::from_millis(250), max: Duration::from_secs(60) };
/// Time without a success after which staff are notified.
const NOTICE_MS: i64 = 15 * MINUTE_MS;

/// Sent between nodes, flattened into the progress of an outlet.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct OutletHealth {
    /// Number of failures since the last success, and the time of the first of them.
    streak: Option<(u32, i64)>,
    last_error: Option<(OutletError, Timestamp)>,
}

// Flattened into views, which would inherit a doc comment.
#[derive(Serialize, JsonSchema)]
pub struct LastOutletError {
    /// Why the last failed attempt has failed, and what to do. It remains after a success.
    last_error: Option<String>,
    /// The kind of that failure.
    last_error_code: Option<OutletFault>,
    /// The time of that attempt.
    last_error_at: Option<Timestamp>,
}

impl OutletHealth {
    /// Counts a failed attempt, and returns the pause before the next one.
    pub fn fail(&mut self, error: OutletError, now_ms: i64) -> Duration {
        let (count, since_ms) = self.streak.unwrap_or((0, now_ms));
        self.streak = Some((count.saturating_add(1), since_ms));
        self.note_error(error, now_ms);
        PAUSE.nth(count)
    }

    /// Shows an error without counting it as a failed attempt.
    pub fn note_error(&mut self, error: OutletError, now_ms: i64) {
        self.last_error = Some((error, Timestamp::clamped(now_ms)));
    }

    pub fn recover(&mut self) {
        self.streak = None;
    }

    pub fn is_retrying(&self) -> bool {
        self.streak.is_some()
    }

    /// Returns the time of the first failure, if staff should know about it.
    pub fn failing_since(&self, now_ms: i64) -> Option<Timestamp> {
        self.streak.filter(|(_, since)| now_ms - since >= NOTICE_MS).map(|(_, since)| Timestamp::clamped(since))
    }

    pub fn into_last_error(self) -> LastOutletError {
        let (error, last_error_at) = self.last_error.unzip();
        let (last_error_code, last_error) = error.map(|error| (error.code, error.message)).unzip();
        LastOutletError { last_error, last_error_code, last_error_at }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// debezium-examples #35: after an outage, the connector had to be restarted by hand.
    #[test]
    fn an_outage_of_a_week_is_probed_every_minute_and_reported_after_fifteen_minutes() {
        let mut health = OutletHealth::default();
        let mut now_ms = 0;
        let mut pauses_ms = Vec::new();
        while now_ms < 7 * 24 * 3_600_000 {
            let pause_ms = health.fail(OutletFault::Unreachable.error("down"), now_ms).as_millis();
            assert_eq!(health.failing_since(now_ms), (now_ms >= 900_000).then(|| Timestamp::clamped(0)));
            now_ms += i64::try_from(pause_ms).unwrap();
            pauses_ms.push(pause_ms);
        }

        assert_eq!(pauses_ms[..8], [250, 500, 1_000, 2_000, 4_000, 8_000, 16_000, 32_000]);
        assert!(pauses_ms[8..].iter().all(|pause_ms| *pause_ms == 60_000));
    }

    #[test]
    fn a_quarter_of_an_hour_counts_from_the_first_failure() {
        let mut health = OutletHealth::default();
        health.fail(OutletFault::Denied.error("denied"), 7);
        assert_eq!(health.failing_since(NOTICE_MS + 6), None);
        assert_eq!(health.failing_since(NOTICE_MS + 7), Some(Timestamp::clamped(7)));
    }
}
