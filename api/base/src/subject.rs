//! What a subject adds to the API.

use serde_json::Value;

use crate::{endpoint::Endpoint, prometheus::MetricsPage, state::ApiState};

/// Each crate in `subjects/` exports one, and `resources.rs` of `agora-api` lists them.
pub struct Subject {
    pub endpoints: fn() -> Vec<Endpoint>,
    pub schemas: fn() -> Value,
    /// Starts its lanes and jobs.
    pub start: fn(&ApiState),
    pub write_metrics: fn(&ApiState, &mut MetricsPage),
}

impl Subject {
    /// Returns a subject without jobs and metrics.
    pub const fn new(endpoints: fn() -> Vec<Endpoint>, schemas: fn() -> Value) -> Self {
        Self { endpoints, schemas, start: |_| {}, write_metrics: |_, _| {} }
    }
}
