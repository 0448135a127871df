//! What webhooks and alerts report to the objectives and the checklist, which import neither.

use std::{
    collections::BTreeMap,
    sync::atomic::{AtomicBool, AtomicU64},
};

use parking_lot::Mutex;

use crate::{config::ApiConfig, parts::Part};

/// The time at which each alert began, with that of its acknowledgement.
pub type AlertTimes = BTreeMap<i64, Option<i64>>;

#[derive(Default)]
pub struct ServiceRecord {
    /// Events that receivers have accepted since the start of the process.
    pub delivered_events: AtomicU64,
    /// Events that are no longer retried.
    pub dead_events: AtomicU64,
    /// The active alerts of the levels P1 and P2.
    pub urgent_alerts: Mutex<AlertTimes>,
    /// Whether the alert `HeartbeatFailing` is active.
    pub is_heartbeat_failing: AtomicBool,
}

impl Part for ServiceRecord {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}
