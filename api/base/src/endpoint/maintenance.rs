//! Which writes are refused with 503 during maintenance.
//!
//! As with the [disk guard](super::disk_guard), a refusal writes nothing, and a decided key keeps its
//! answer. Whatever has a deadline continues, so no timer has to stop.

use std::{collections::BTreeMap, time::Duration};

use agora_actors::Consistency;
use agora_domain::{shop::MaintenanceWindow, time::Timestamp};
use agora_raft::BoxFuture;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{Endpoint, replay::is_decided};
use crate::{
    access::auth::{Caller, Principal},
    response::problem::{ApiResult, Code, Details, Problem},
    state::ApiState,
};

/// Maximum of `Retry-After`, because maintenance may end early.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(60);

/// Whether maintenance refuses this client's new writes to an endpoint now.
pub(super) fn applies(api: &ApiState, endpoint: &Endpoint, caller: &Caller) -> bool {
    let is_below = |start: &str| endpoint.path.starts_with(start);
    let continues = || {
        !endpoint.needs_disk_space()
            || matches!(caller.principal, Principal::Staff(_))
            || is_below("/api/v2/stock/reservations/{")
            || is_below("/api/v2/paused-work/")
            || caller.is_buyer() && (is_below("/api/v2/orders/{") || is_below("/api/v2/aftersales"))
    };
    api.shop.is_in_maintenance() && !continues()
}

/// Refuses a request unless an outcome is stored under one of its keys.
pub(super) fn admit_replay(api: &ApiState, key_hashes: Vec<u128>) -> BoxFuture<'_, ApiResult<()>> {
    Box::pin(async move {
        let is_replay = is_decided(api, key_hashes, Consistency::Linearizable).await?;
        // After that read, this node knows whether the window was ended.
        let plan = api.shop.maintenance();
        let now_ms = api.shop.now_ms();
        let Some(window) = plan.active(now_ms).filter(|_| !is_replay) else { return Ok(()) };
        let left = u64::try_from(window.ends_at.ms() - now_ms).map_or(RETRY_AFTER_MAX, Duration::from_millis);
        let detail = format!(
            "maintenance, expected to end at {} ({}): the request had no effect, repeat it under the same key",
            window.ends_at, window.reason
        );
        let problem = Problem::new(Code::Maintenance, detail).with(Details::Coded(json!(PublicWindow::from(window))));
        Err(problem.after(left.min(RETRY_AFTER_MAX)))
    })
}

/// The part of a maintenance window that everybody may know.
#[derive(Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "MaintenanceNotice")]
pub struct PublicWindow {
    /// Plain text that buyers see.
    pub reason: String,
    /// The reason in other languages, by their tags, such as `de`.
    pub translations: BTreeMap<String, String>,
    /// From when the writes of buyers and programs are refused.
    pub starts_at: Timestamp,
    /// The expected end, and the real one of a past window.
    pub ends_at: Timestamp,
}

impl From<&MaintenanceWindow> for PublicWindow {
    fn from(window: &MaintenanceWindow) -> Self {
        let MaintenanceWindow { reason, translations, starts_at, ends_at, .. } = window.clone();
        Self { reason, translations, starts_at, ends_at }
    }
}
