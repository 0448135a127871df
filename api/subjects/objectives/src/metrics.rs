//! The inputs of `deploy/monitoring/objectives.yml`, and the budgets for the built-in alerts.

use agora_api_base::{prometheus::MetricsPage, state::ApiState};

use crate::{
    board::{ServiceBoard, ServiceState, maintenance_periods},
    budgets::{budgets, work_budget},
    reliability::Reliability,
    services::{BackgroundWork, LATENCY_LIMITS_US, ShopService},
};

/// Minimum size of a budget, or of its use, that becomes a metric. One failure among the few requests of
/// a small shop is no reason for an alert.
const AMOUNT_MIN: f64 = 10.0;

pub fn write(api: &ApiState, page: &mut MetricsPage) {
    const SLOW: &str = "agora_service_slow_total";
    const TARGET: &str = "agora_objective_target_ratio";
    const REMAINING: &str = "agora_objective_budget_remaining_ratio";
    let maintenance = maintenance_periods(api);
    let board = ServiceBoard::of(api).lock();
    let labels = ShopService::ALL.map(|service| format!("service=\"{}\"", service.as_str()));
    let (own, up) = (board.own, ShopService::ALL.map(|one| u64::from(board.state(one) != ServiceState::Outage)));
    for (name, kind, help, values) in [
        ("agora_service_up", "gauge", "0 while this node sees an outage outside maintenance.", up),
        ("agora_service_requests_total", "counter", "Requests that count for objectives.", own.map(|own| own.all)),
        ("agora_service_errors_total", "counter", "Status 5xx, except 503 in maintenance.", own.map(|own| own.failed)),
        ("agora_service_timed_total", "counter", "Requests with a latency objective.", own.map(|own| own.timed)),
    ] {
        page.head(name, kind, help);
        for (service, value) in labels.iter().zip(values) {
            page.sample(name, service, value);
        }
    }
    page.head(SLOW, "counter", "Timed requests that took more than `over` seconds.");
    for (service, own) in labels.iter().zip(own) {
        for (limit_us, count) in LATENCY_LIMITS_US.into_iter().zip(own.slow) {
            page.sample(SLOW, &format!("{service},over=\"{}\"", limit_us as f64 / 1e6), count);
        }
    }
    let mut all = Vec::new();
    for (service, label) in ShopService::ALL.into_iter().zip(&labels) {
        all.extend(
            budgets(&board, service, &maintenance).map(|one| (format!("{label},objective=\"{}\"", one.name), one)),
        );
    }
    page.head(TARGET, "gauge", "Share of the time or the requests that must be good.");
    for (labels, one) in &all {
        page.sample(TARGET, labels, one.target);
    }
    // The recording rules take everything with a target for a service that can be down.
    for work in BackgroundWork::ALL {
        all.push((format!("service=\"{}\",objective=\"errors\"", work.as_str()), work_budget(&board, work)));
    }
    if let Some(latest) = board.history.releases.deployments().first() {
        let help = "Time at which the latest deployment began, since the Unix epoch.";
        page.figure("agora_deployment_timestamp_seconds", "gauge", help, latest.started_at.0 / 1_000);
    }
    // A node without a majority takes its own absence for an outage.
    if board.last.has_majority {
        page.head(REMAINING, "gauge", "Unused share of the cluster's budget for 30 days.");
        for (labels, one) in all.iter().filter(|(_, one)| one.budget.max(one.bad) >= AMOUNT_MIN) {
            page.sample(REMAINING, labels, one.budget_remaining);
        }
        write_reliability(&Reliability::of(&board, &maintenance), page);
    }
}

fn write_reliability(reliability: &Reliability, page: &mut MetricsPage) {
    page.gauge("agora_failures", "Outages of 10 seconds or more in the last 30 days.", reliability.failures as u64);

    for (name, help, seconds) in [
        ("agora_mtbf_seconds", "Mean time between the failures of 30 days.", reliability.mtbf_seconds),
        ("agora_mttr_seconds", "Mean time to recovery from the failures of 30 days.", reliability.mttr_seconds),
        ("agora_mttd_seconds", "Mean time from a failure to its first urgent alert.", reliability.mttd_seconds),
        ("agora_mtta_seconds", "Mean time from an urgent alert to its acknowledgement.", reliability.mtta_seconds),
    ] {
        if let Some(seconds) = seconds {
            page.figure(name, "gauge", help, seconds);
        }
    }
}
