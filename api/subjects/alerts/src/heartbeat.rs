//! The leader's heartbeat. A shop that is down cannot send an alert, but another service notices its silence.

use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use agora_actors::JobResult;
use agora_api_base::{
    config::ApiConfig, kinds::AlertRouting, parts::Part, prometheus::MetricsPage, state::ApiState, vault::KeyVault,
};
use agora_connectors::send_heartbeat;
use agora_domain::document::DocumentBody;
use tokio::time::{Instant, timeout, timeout_at};

use crate::{delivery::MonitorClient, policy::lineage_text};

/// Uptime Kuma expects a call every minute by default, and Healthchecks accepts five in that time.
const INTERVAL: Duration = Duration::from_secs(20);
const CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// Number of failed calls in a row that are not reported, except after a change of the routing.
const TOLERATED: u32 = 2;

/// Whether the calls fail.
struct HeartbeatFailure(AtomicBool);

impl Part for HeartbeatFailure {
    fn new(_: &ApiConfig) -> Self {
        Self(AtomicBool::new(false))
    }
}

pub fn start(api: &ApiState) {
    let state = api.clone();
    api.shop.start_steady_job("heartbeat", move |_| beat(state.clone()));
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let is_leader = api.shop.cluster().journal().reign().is_some();
    let is_failing = is_leader && api.part::<HeartbeatFailure>().0.load(Ordering::Relaxed);
    page.gauge("agora_heartbeat_failing", "1 on a leader whose heartbeats are not accepted.", is_failing.into());
}

async fn beat(api: ApiState) -> JobResult {
    let mut changes = api.shop.watch_document(AlertRouting::KIND.only_id());
    let mut tolerated = TOLERATED;
    loop {
        let stored = api.shop.read_local().map_err(|error| error.to_string())?.content(AlertRouting::KIND.only_id());
        let routing: AlertRouting = stored.map_err(|error| error.to_string())?.unwrap_or_default();
        // A restored copy must not vouch for a shop that is down.
        let Some(encrypted) = routing.encrypted_heartbeat_url.filter(|_| routing.lineage == lineage_text(&api)) else {
            note(&api, Ok(()));
            changes.changed().await;
            tolerated = 0;
            continue;
        };

        let next = Instant::now() + INTERVAL;
        if takes_orders(&api) {
            match call(&api, encrypted).await {
                Err(_) if tolerated > 0 => tolerated -= 1,
                result => {
                    tolerated = if result.is_ok() { TOLERATED } else { 0 };
                    note(&api, result);
                }
            }
        }
        // An owner who has mistyped the address must see that at once.
        if timeout_at(next, changes.changed()).await.is_ok() {
            tolerated = 0;
        }
    }
}

fn takes_orders(api: &ApiState) -> bool {
    let cluster = api.shop.cluster();
    cluster.journal().quorum_fresh() && !cluster.is_disk_guarded()
}

async fn call(api: &ApiState, encrypted: String) -> Result<(), String> {
    let mut address = Some(encrypted);
    KeyVault::new(&api.config.keyring).reveal(&mut address);
    let address = address.ok_or("cannot read the address: enter it again")?;

    let sent = timeout(CALL_TIMEOUT, send_heartbeat(&api.part::<MonitorClient>().0, &address)).await;
    sent.map_err(|_| "the service did not respond in time")?
}

fn note(api: &ApiState, result: Result<(), String>) {
    let was_failing = api.part::<HeartbeatFailure>().0.swap(result.is_err(), Ordering::Relaxed);
    if let Err(reason) = result
        && !was_failing
    {
        tracing::warn!(reason, "the heartbeat was not accepted; trying again");
    }
}
