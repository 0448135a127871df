//! The failures of 30 days: how often they came, how fast they were detected, acknowledged and mended, and
//! which deployments they followed.

use agora_domain::time::MINUTE_MS;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{board::ServiceBoard, periods::PeriodSet, services::ShopService, status::PUBLIC_OUTAGE_MS_MIN};

/// Time for which all services must work before another outage is a new failure, in milliseconds. An alert
/// within this time of a failure is about it.
const RECOVERY_MS: i64 = MINUTE_MS;
/// Time after its last node in which a failure counts against a deployment, in milliseconds.
const WATCH_MS: i64 = 15 * MINUTE_MS;

#[derive(Debug, Default, PartialEq, Serialize, JsonSchema)]
pub struct Reliability {
    /// Outages of any service that lasted 10 seconds or more. Those within a minute of each other are one.
    pub failures: usize,
    /// Those during which an alert of the level P1 or P2 began. A node that is down raises none.
    pub detected_failures: usize,
    /// Mean time between failures: the time without one, divided by their number. Null without a failure.
    pub mtbf_seconds: Option<f64>,
    /// Mean time to recovery, of the failures that began and ended in the measured time. Null without one.
    pub mttr_seconds: Option<f64>,
    /// Mean time to detect: from a detected failure to its first alert. Null without one.
    pub mttd_seconds: Option<f64>,
    /// Mean time to acknowledge, of the alerts of the levels P1 and P2 that somebody has acknowledged. Null without one.
    pub mtta_seconds: Option<f64>,
}

#[derive(Debug, PartialEq, Serialize, JsonSchema)]
#[schemars(inline)]
pub struct DeploymentRates {
    /// Changes to a newer release.
    pub count: usize,
    /// The share of them that were not undone, and had no failure up to 15 minutes after their last node. Null without one.
    pub successful: Option<f64>,
    /// The share of them that a rollback has followed. Null without one.
    pub undone: Option<f64>,
}

fn failures(board: &ServiceBoard, maintenance: &PeriodSet) -> PeriodSet {
    let window = board.history.window(board.last.at_ms);
    let mut outages = PeriodSet::default();
    for service in ShopService::ALL {
        outages.merge(&board.history.outages(service, &window, maintenance));
    }

    let mut failures = PeriodSet::default();
    for outage in outages.all().iter().filter(|outage| outage.end - outage.start >= PUBLIC_OUTAGE_MS_MIN) {
        let relapsed = failures.all().last().filter(|last| outage.start - last.end < RECOVERY_MS);
        let start = relapsed.map_or(outage.start, |last| last.start);
        failures.add(start..outage.end);
    }
    failures
}

impl Reliability {
    pub fn of(board: &ServiceBoard, maintenance: &PeriodSet) -> Self {
        let window = board.history.window(board.last.at_ms);
        let failures = failures(board, maintenance);
        let working_ms = window.end - window.start - failures.ms_within(&window);
        let recovered = failures.all().iter().filter(|one| window.start < one.start && one.end < window.end);

        let alerts = &board.history.alerts;
        let detections_ms = Vec::from_iter(failures.all().iter().filter_map(|one| {
            let (first_ms, _) = alerts.range(one.start - RECOVERY_MS..one.end + RECOVERY_MS).next()?;
            Some((first_ms - one.start).max(0))
        }));
        let acknowledgements_ms = alerts.iter().filter_map(|(since_ms, at_ms)| Some(((*at_ms)? - since_ms).max(0)));
        Self {
            failures: failures.all().len(),
            detected_failures: detections_ms.len(),
            mtbf_seconds: divided(working_ms as f64 / 1e3, failures.all().len()),
            mttr_seconds: mean_seconds(recovered.map(|one| one.end - one.start)),
            mttd_seconds: mean_seconds(detections_ms),
            mtta_seconds: mean_seconds(acknowledgements_ms),
        }
    }
}

impl DeploymentRates {
    pub fn of(board: &ServiceBoard, maintenance: &PeriodSet) -> Self {
        let window = board.history.window(board.last.at_ms);
        let failures = failures(board, maintenance);
        let (mut count, mut successful, mut undone) = (0, 0, 0);
        let mut is_undone = false;
        for one in board.history.releases.deployments().iter().take_while(|one| one.started_at.0 >= window.start) {
            if one.previous_version.is_some() && !one.is_rollback {
                // The restart of a lone node begins before it runs the new release.
                let watched = one.started_at.0 + 1..one.updated_at.0 + WATCH_MS;
                let has_failed = failures.all().iter().any(|failure| watched.contains(&failure.start));
                count += 1;
                successful += usize::from(!is_undone && !has_failed);
                undone += usize::from(is_undone);
            }
            is_undone = one.is_rollback;
        }
        Self { count, successful: divided(successful as f64, count), undone: divided(undone as f64, count) }
    }
}

fn mean_seconds(times_ms: impl IntoIterator<Item = i64>) -> Option<f64> {
    let (total_ms, count) = times_ms.into_iter().fold((0, 0), |(total_ms, count), ms| (total_ms + ms, count + 1));
    divided(total_ms as f64 / 1e3, count)
}

fn divided(total: f64, count: usize) -> Option<f64> {
    (count > 0).then(|| total / count as f64)
}
