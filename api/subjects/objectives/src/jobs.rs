//! The work of every node: it observes itself, reads the histories of the others, and saves its own.

use std::{
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use agora_actors::{
    JobResult,
    external::{BreakerState, LaneStatus},
};
use agora_api_base::{service_record::ServiceRecord, state::ApiState};
use agora_domain::{AUDIT_LEVEL, order::PaymentMethod};
use agora_raft::{Health, Role};
use tokio::time::{Instant, timeout};

use crate::{
    board::{SelfObservation, ServiceBoard},
    history::{RequestTally, ServiceHistory},
    services::{ByWork, LATENCY_LIMITS_US, ShopService, is_timed},
};

const PEER_SERVICE: &str = "objectives";
const OBSERVE_INTERVAL: Duration = Duration::from_secs(1);
/// Interval between two observations of a dormant node, well below the time after which it counts as stalled.
const DORMANT_OBSERVE_INTERVAL: Duration = Duration::from_secs(2);
/// Interval until a starting node has a majority, so that it stops showing an outage when it is ready.
const START_INTERVAL: Duration = Duration::from_millis(100);
/// Interval between two exchanges, and the time that a crash can lose.
const EXCHANGE_INTERVAL: Duration = Duration::from_secs(10);
/// The query of a dormant node, which needs only what decides the status. Earlier releases reply with everything.
const DISRUPTIONS_QUERY: &[u8] = b"disruptions";
/// Maximum time for one member's reply.
const REPLY_TIMEOUT: Duration = Duration::from_secs(1);
/// Time for which the clock may be wrong after a start, or after a jump that is longer than this.
const CLOCK_DOUBT: Duration = Duration::from_secs(3_600);

pub fn start(api: &ApiState) {
    if let Some(path) = file_path(api)
        && let Err(error) = fs::read(&path).and_then(|bytes| merge(api, &bytes))
        && error.kind() != io::ErrorKind::NotFound
    {
        tracing::warn!(path = %path.display(), %error, "cannot read the history of the objectives; using that of the other nodes");
    }
    let board = Arc::clone(ServiceBoard::of(api));
    board.lock().last = observation(api, Duration::ZERO);
    let reply = move |query: &[u8], _: i64| {
        let history = &board.lock().history;
        let json = if query == DISRUPTIONS_QUERY {
            serde_json::to_vec(&history.disruptions())
        } else {
            serde_json::to_vec(history)
        };
        json.ok()
    };
    api.shop.serve_as_leader(PEER_SERVICE, Arc::new(reply));
    let (observer, keeper) = (api.clone(), api.clone());
    api.shop.start_node_job("objectives", move || observe(observer.clone()));
    api.shop.start_node_job("history of the objectives", move || keep(keeper.clone()));
}

async fn observe(api: ApiState) -> JobResult {
    let process = format!("{}-{}", api.node, api.shop.wall_ms());
    let (mut previous, mut steady_since) = (Instant::now(), Instant::now());
    let mut has_joined = false;
    loop {
        let interval = if has_joined { OBSERVE_INTERVAL } else { START_INTERVAL };
        api.shop.cluster().pause_up_to(interval, DORMANT_OBSERVE_INTERVAL).await;
        let mut now = observation(&api, previous.elapsed());
        previous = Instant::now();
        let last = ServiceBoard::of(&api).lock().last;
        if Duration::from_millis(now.at_ms.abs_diff(last.at_ms)) > CLOCK_DOUBT {
            steady_since = previous;
        }
        now.doubts_clock = steady_since.elapsed() < CLOCK_DOUBT;
        // Otherwise the node's own absence would appear as an outage until the next exchange.
        if now.has_majority && !last.has_majority {
            exchange(&api).await;
        }
        has_joined |= now.has_majority;
        if now.has_majority {
            record_releases(&api, now.at_ms);
        }
        record(&api, &process, now);
    }
}

fn record(api: &ApiState, process: &str, now: SelfObservation) {
    let (plan, mut board) = (api.shop.maintenance(), ServiceBoard::of(api).lock());
    // Without a majority, the plan may be out of date.
    for window in plan.windows.iter().filter(|window| now.has_majority && window.is_over(now.at_ms)) {
        board.history.maintenance.add(window.starts_at.ms()..window.ends_at.ms());
    }
    board.history.merge_alerts(&api.part::<ServiceRecord>().urgent_alerts.lock());
    board.observe(process, now);
}

fn record_releases(api: &ApiState, at_ms: i64) {
    let members = api.status().members;
    let mut board = ServiceBoard::of(api).lock();

    for voter in members.iter().filter(|member| member.role != Role::Learner && member.is_reached()) {
        board.history.releases.observe(voter.id, &voter.version, at_ms);
    }
}

fn observation(api: &ApiState, elapsed: Duration) -> SelfObservation {
    let (status, cluster, at_ms) = (api.status(), api.shop.cluster(), api.shop.wall_ms());
    let lanes = api.shop.local_lanes().unwrap_or_default();
    let mut now = SelfObservation {
        at_ms,
        elapsed,
        is_recorded: cluster.journal().feature_level() >= AUDIT_LEVEL,
        has_majority: status.reaches_leader() && status.voters_reached() >= status.quorum(),
        is_healthy: status.health == Health::Ok && !status.disks.is_paused && cluster.serves_from().is_none(),
        in_maintenance: api.shop.maintenance().active(at_ms).is_some(),
        disks_are_full: status.disks.is_guarded,
        provider_is_down: status.role == Role::Leader && is_provider_down(&lanes),
        work: finished_work(api, &lanes),
        ..SelfObservation::default()
    };
    api.metrics.count_responses(LATENCY_LIMITS_US, &mut |method, route, status, all, slow| {
        // A flood of requests that are rejected at once must not enlarge the budgets.
        let Some(service) = ShopService::of_route(route).filter(|_| status != 429) else { return };
        let new = match status {
            500.. => RequestTally { all, failed: all, ..RequestTally::default() },
            _ if is_timed(method, route) => RequestTally { all, failed: 0, timed: all, slow },
            _ => RequestTally { all, ..RequestTally::default() },
        };
        let sums = if status == 503 { &mut now.unavailable } else { &mut now.answered };
        for (sum, one) in sums.iter_mut().zip(ShopService::ALL) {
            if one == service || one == ShopService::Shop {
                *sum = sum.plus(new);
            }
        }
    });
    // Read after the responses, so that it includes the cause of each.
    let (from_ms, to_ms) = (at_ms - (elapsed + OBSERVE_INTERVAL).as_millis() as i64, api.shop.wall_ms());
    now.had_maintenance =
        api.shop.maintenance().windows.iter().any(|one| one.starts_at.ms() <= to_ms && !one.is_over(from_ms));
    now
}

fn finished_work(api: &ApiState, lanes: &[LaneStatus]) -> ByWork<RequestTally> {
    let tally = |good: u64, failed: u64| RequestTally { all: good + failed, failed, ..RequestTally::default() };
    let jobs = lanes.iter().map(|lane| tally(lane.succeeded, lane.given_up));
    let record = api.part::<ServiceRecord>();
    let events = tally(record.delivered_events.load(Ordering::Relaxed), record.dead_events.load(Ordering::Relaxed));
    [jobs.fold(RequestTally::default(), RequestTally::plus), events]
}

fn is_provider_down(lanes: &[LaneStatus]) -> bool {
    let takes_payments = |lane: &str| PaymentMethod::named(lane).is_some();
    lanes.iter().any(|lane| matches!(lane.breaker, BreakerState::Open) && takes_payments(&lane.name))
}

/// Merges the histories of the members that this node reaches.
pub async fn exchange(api: &ApiState) {
    ask_members(api, &[]).await;
}

async fn ask_members(api: &ApiState, query: &[u8]) {
    if api.shop.cluster().journal().feature_level() < AUDIT_LEVEL {
        return;
    }
    for member in api.status().members {
        if member.id != api.node
            && member.is_reached()
            && let Some(reply) =
                api.shop.ask_member(member.id, PEER_SERVICE, query, Instant::now() + REPLY_TIMEOUT).await
            && let Err(error) = merge(api, &reply)
        {
            tracing::debug!(member = member.id, %error, "cannot read a member's history of the objectives");
        }
    }
}

fn merge(api: &ApiState, json: &[u8]) -> io::Result<()> {
    let other: ServiceHistory = serde_json::from_slice(json)?;
    ServiceBoard::of(api).lock().history.merge(other);
    Ok(())
}

async fn keep(api: ApiState) -> JobResult {
    let (mut stop, mut has_failed) = (api.stop.subscribe(), false);
    loop {
        let is_stopping = timeout(EXCHANGE_INTERVAL, stop.changed()).await.is_ok();
        if !is_stopping {
            let query = if api.shop.cluster().is_dormant() { DISRUPTIONS_QUERY } else { &[] };
            ask_members(&api, query).await;
        }
        let Some(path) = file_path(&api) else { continue };
        let history = ServiceBoard::of(&api).lock().history.clone();
        let saved = api.shop.run_blocking(move || save(&path, &history)).await.map_err(|error| error.to_string())?;
        if !has_failed && let Err(error) = &saved {
            tracing::warn!(%error, "cannot save the history of the objectives; keeping it in memory");
        }
        has_failed = saved.is_err();
    }
}

/// Returns `None` for a node whose disk is simulated.
fn file_path(api: &ApiState) -> Option<PathBuf> {
    let dir = &api.config.backups.data_dir;
    (!dir.as_os_str().is_empty()).then(|| dir.join("objectives.json"))
}

fn save(path: &Path, history: &ServiceHistory) -> io::Result<()> {
    let new = path.with_extension("new");
    let mut file = File::create(&new)?;
    file.write_all(&serde_json::to_vec(history)?)?;
    file.sync_all()?;
    fs::rename(new, path)
}
