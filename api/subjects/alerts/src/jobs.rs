//! The two jobs of every node. Only `sample` touches the disk, so a disk that hangs does not stop `watch`.

use std::{
    collections::HashMap,
    fs,
    path::{Path, PathBuf},
    sync::{Arc, LazyLock, atomic::Ordering},
    time::Duration,
};

use agora_actors::{BoxFuture, JobResult};
use agora_api_base::{
    prometheus::{MetricSample, MetricsPage},
    service_record::ServiceRecord,
    state::ApiState,
};
use agora_domain::AUDIT_LEVEL;
use tokio::{
    task::JoinHandle,
    time::{Instant, sleep},
};

use crate::{
    board::{QUIET, SharedBoard, board_of},
    delivery::deliver,
    notices::AlertNotices,
    policy::AlertPolicy,
    promql::{Promql, SeriesLabels, is_selected, read_page},
    rules::RULES,
    signals::{members, write_from_memory},
};

const SERVICE: &str = "alerts";
const TICK: Duration = Duration::from_secs(1);
/// Tick of a dormant node. Two of them must be less than the time for which a report counts.
const DORMANT_TICK: Duration = Duration::from_secs(2);
/// Interval between two readings of all metrics.
const SAMPLE_INTERVAL: Duration = Duration::from_secs(4);
/// That of a dormant node while no rule is met. With two ticks, a P1 is still sent within 15 seconds.
const DORMANT_SAMPLE_INTERVAL: Duration = Duration::from_secs(8);
/// Maximum time by which the last report delays the stop of a node.
const STOP_TIMEOUT: Duration = Duration::from_millis(500);

/// The selectors of all rules, by metric.
static SELECTORS: LazyLock<HashMap<&str, Vec<SeriesLabels>>> = LazyLock::new(|| {
    let mut all = HashMap::<&str, Vec<SeriesLabels>>::new();
    for (name, labels) in RULES.iter().flat_map(|rule| Promql::parse(rule.condition).selectors()) {
        all.entry(name).or_default().push(labels);
    }
    all
});

/// Starts the evaluator. `file` keeps the notices across a restart; without it, alerts are only sent again.
///
/// The process calls this, not the subject: it reads the real host, which a simulation must not.
pub fn start_alerts(api: &ApiState, file: PathBuf) {
    if api.config.backups.is_copy {
        return;
    }
    let stored = fs::read(&file).ok().and_then(|bytes| serde_json::from_slice::<AlertNotices>(&bytes).ok());
    board_of(api).start(api.node, stored.unwrap_or_default(), api.shop.wall_ms());
    let board = Arc::clone(&api.part::<SharedBoard>().0);
    let receive = move |report: &[u8], _: i64| -> Option<Vec<u8>> {
        let report = serde_json::from_slice(report).ok()?;
        board.lock().receive(report);
        Some(Vec::new())
    };
    api.shop.serve_as_leader(SERVICE, Arc::new(receive));
    let state = api.clone();
    api.shop.start_node_job("alert samples", move || sample(state.clone(), file.clone()));
    let state = api.clone();
    api.shop.start_node_job("alerts", move || watch(state.clone()));
}

/// Notifies the other nodes that this one stops on purpose, so that they raise no alert for a while.
pub fn announce_stop(api: &ApiState) -> BoxFuture<'_, ()> {
    Box::pin(async move {
        board_of(api).stop();
        for call in send_report(api, STOP_TIMEOUT) {
            let _ = call.await;
        }
    })
}

async fn sample(api: ApiState, file: PathBuf) -> JobResult {
    let mut stored = board_of(&api).notices().clone();
    loop {
        let (state, file) = (api.clone(), file.clone());
        let work = move || {
            refresh_policy(&state);
            let values = read_page(&state.selected_metrics(is_used), &is_used);
            board_of(&state).set_values(values);
            let notices = board_of(&state).notices().clone();
            if notices != stored && store(&file, &notices).is_ok() { notices } else { stored }
        };
        stored = api.shop.run_blocking(work).await.map_err(|error| error.to_string())?;
        sleep(SAMPLE_INTERVAL).await;
        // A rule must not fire because one old value has met it for long enough.
        if api.shop.cluster().is_dormant() && !board_of(&api).meets_a_rule() {
            api.shop.cluster().pause_up_to(Duration::ZERO, DORMANT_SAMPLE_INTERVAL).await;
        }
    }
}

pub fn is_used(sample: &MetricSample<'_>) -> bool {
    sample.name == QUIET
        || SELECTORS.get(sample.name).into_iter().flatten().any(|labels| is_selected(labels, |name| sample.label(name)))
}

/// Returns the policy in the rows, or the last one if they cannot be read.
pub fn refresh_policy(api: &ApiState) -> Arc<AlertPolicy> {
    if let Ok(policy) = AlertPolicy::read(api) {
        board_of(api).policy = Some(Arc::new(policy));
    }
    board_of(api).policy.clone().unwrap_or_default()
}

fn store(file: &Path, notices: &AlertNotices) -> std::io::Result<()> {
    let draft = file.with_extension("new");
    fs::write(&draft, serde_json::to_vec(notices)?)?;
    fs::rename(draft, file)
}

async fn watch(api: ApiState) -> JobResult {
    loop {
        api.shop.cluster().pause_up_to(TICK, DORMANT_TICK).await;
        tick(&api);
        send_report(&api, 2 * TICK);
    }
}

fn tick(api: &ApiState) {
    let (status, mut page) = (api.status(), MetricsPage::only(|_| true));
    let ids: Vec<u64> = members(&status).iter().map(|member| member.id).collect();
    // The next sample has these metrics too, and a failure of a member wakes the node.
    if !api.shop.cluster().is_dormant() {
        write_from_memory(api, &status, &mut page);
    }
    let mut board = board_of(api);
    // Before the first sample, the counters would seem to begin at zero.
    if ids.is_empty() || !board.has_values() {
        return;
    }
    board.update_values(read_page(&page.0, &|_| true));
    for (id, news) in board.tick(&ids, api.shop.wall_ms()) {
        let (api, policy) = (api.clone(), board.policy.clone().unwrap_or_default());
        tokio::spawn(async move {
            let error = deliver(&api, &policy, &id, &news).await.err();
            board_of(&api).finish(&id, &news, error, api.shop.wall_ms());
            send_report(&api, 2 * TICK);
        });
    }

    let record = api.part::<ServiceRecord>();
    *record.urgent_alerts.lock() = board.urgent_times();
    record.is_heartbeat_failing.store(board.is_active("HeartbeatFailing"), Ordering::Relaxed);
}

/// Sends this node's report to the members that it reaches and that can read it.
pub fn send_report(api: &ApiState, timeout: Duration) -> Vec<JoinHandle<()>> {
    let (status, deadline) = (api.status(), Instant::now() + timeout);
    let report = serde_json::to_vec(board_of(api).report()).unwrap_or_default();
    let mut calls = Vec::new();
    for member in members(&status) {
        if member.id != api.node && member.is_reached() && member.feature_level >= AUDIT_LEVEL {
            let (api, id, report) = (api.clone(), member.id, report.clone());
            calls.push(tokio::spawn(async move {
                api.shop.ask_member(id, SERVICE, &report, deadline).await;
            }));
        }
    }
    calls
}
