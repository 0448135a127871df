//! The measurements of all nodes.
//!
//! **Invariant.** Merging is commutative and idempotent, so nodes agree in whatever order and however
//! often they exchange their histories. Only time in which the shop served is recorded, so an outage
//! needs no running node to be counted.

use std::{collections::BTreeMap, ops::IndexMut};

use agora_api_base::service_record::AlertTimes;
use agora_domain::time::DAY_MS;
use serde::{Deserialize, Serialize};

use crate::{
    deployments::ReleaseHistory,
    periods::{Interval, PERIODS_MAX, PeriodSet},
    services::{BackgroundWork, ByService, ByWork, ShopService},
};

pub const WINDOW_DAYS: i32 = 30;
pub const WINDOW_MS: i64 = WINDOW_DAYS as i64 * DAY_MS;
/// Maximum number of processes whose requests are kept for one day. The least busy are dropped first.
pub const PROCESSES_MAX: usize = 64;
/// Maximum number of days with requests, including those of a wrong clock.
const DAYS_MAX: usize = 40;
/// Maximum time by which another node's measurements may be ahead, in milliseconds.
const AHEAD_MS_MAX: i64 = 10_000;

/// The counts only grow, so the later of two values of one process is the greater one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RequestTally {
    pub all: u64,
    pub failed: u64,
    /// Requests that have a latency objective and have not failed.
    pub timed: u64,
    /// Timed requests above each of `LATENCY_LIMITS_US`.
    pub slow: [u64; 2],
}

impl RequestTally {
    pub fn plus(self, other: Self) -> Self {
        self.combine(other, u64::saturating_add)
    }

    pub fn minus(self, other: Self) -> Self {
        self.combine(other, u64::saturating_sub)
    }

    fn combine(self, other: Self, with: fn(u64, u64) -> u64) -> Self {
        Self {
            all: with(self.all, other.all),
            failed: with(self.failed, other.failed),
            timed: with(self.timed, other.timed),
            slow: [0, 1].map(|limit| with(self.slow[limit], other.slow[limit])),
        }
    }
}

/// An array of tallies by day in UTC, then by process. A node that has lost its file therefore overwrites nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct DailyTallies<T>(BTreeMap<i64, BTreeMap<String, T>>);

impl<T: Copy + Default + Ord + IndexMut<usize, Output = RequestTally>> DailyTallies<T> {
    fn count(&mut self, process: &str, now_ms: i64, position: usize, new: RequestTally) {
        if new.all > 0 {
            let own = self.0.entry(now_ms / DAY_MS).or_default().entry(process.to_owned()).or_default();
            own[position] = own[position].plus(new);
        }
    }

    fn merge(&mut self, other: Self) {
        for (day, processes) in other.0 {
            for (process, counts) in processes {
                let known = self.0.entry(day).or_default().entry(process).or_default();
                *known = counts.max(*known);
            }
        }
    }

    fn trim(&mut self, kept: &Interval) {
        self.0.retain(|day, _| (kept.start / DAY_MS..=kept.end / DAY_MS).contains(day));
        while self.0.len() > DAYS_MAX {
            self.0.pop_first();
        }
        for processes in self.0.values_mut().filter(|processes| processes.len() > PROCESSES_MAX) {
            let mut all = Vec::from_iter(std::mem::take(processes));
            all.sort_by_key(|(_, counts)| *counts);
            processes.extend(all.into_iter().rev().take(PROCESSES_MAX));
        }
    }

    /// Returns the sum of all days that `window` touches.
    fn sum(&self, position: usize, window: &Interval) -> RequestTally {
        let days = self.0.range(window.start / DAY_MS..=window.end / DAY_MS);
        let counts = days.flat_map(|(_, processes)| processes.values()).map(|counts| counts[position]);
        counts.fold(RequestTally::default(), RequestTally::plus)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServiceHistory {
    /// Time in which at least one node could serve.
    pub serving: PeriodSet,
    /// Time in which a service was down at a node that could serve.
    pub failing: ByService<PeriodSet>,
    pub degraded: ByService<PeriodSet>,
    /// Completed maintenance, which the plan forgets when it is full or a name is used again.
    pub maintenance: PeriodSet,
    /// Release 0.8 does not send it.
    #[serde(default)]
    pub releases: ReleaseHistory,
    requests: DailyTallies<ByService<RequestTally>>,
    /// Release 0.9 sends neither this nor the alerts.
    #[serde(default)]
    work: DailyTallies<ByWork<RequestTally>>,
    /// Those of the levels P1 and P2.
    #[serde(default)]
    pub alerts: AlertTimes,
}

impl ServiceHistory {
    pub fn count(&mut self, process: &str, now_ms: i64, service: ShopService, new: RequestTally) {
        self.requests.count(process, now_ms, service as usize, new);
    }

    pub fn count_work(&mut self, process: &str, now_ms: i64, work: BackgroundWork, new: RequestTally) {
        self.work.count(process, now_ms, work as usize, new);
    }

    /// The first acknowledgement of an alert counts.
    pub fn merge_alerts(&mut self, other: &AlertTimes) {
        for (since_ms, acknowledged_ms) in other {
            let known = self.alerts.entry(*since_ms).or_default();
            *known = known.iter().chain(acknowledged_ms).copied().min();
        }
    }

    /// Returns a history with only the times in which a service has failed or was degraded.
    pub fn disruptions(&self) -> Self {
        Self { failing: self.failing.clone(), degraded: self.degraded.clone(), ..Self::default() }
    }

    pub fn merge(&mut self, other: Self) {
        self.serving.merge(&other.serving);
        self.maintenance.merge(&other.maintenance);
        self.releases.merge(other.releases);
        for at in 0..ShopService::ALL.len() {
            self.failing[at].merge(&other.failing[at]);
            self.degraded[at].merge(&other.degraded[at]);
        }
        self.requests.merge(other.requests);
        self.work.merge(other.work);
        self.merge_alerts(&other.alerts);
    }

    /// Without the time, only the limits of size apply.
    pub fn trim(&mut self, now_ms: Option<i64>) {
        let kept = now_ms.map_or(0..i64::MAX, |now_ms| now_ms - WINDOW_MS..now_ms + AHEAD_MS_MAX);
        for periods in
            self.failing.iter_mut().chain(&mut self.degraded).chain([&mut self.serving, &mut self.maintenance])
        {
            periods.trim(&kept);
        }
        self.releases.trim(kept.end);
        self.requests.trim(&kept);
        self.work.trim(&kept);
        self.alerts.retain(|since_ms, _| kept.contains(since_ms));
        while self.alerts.len() > PERIODS_MAX {
            self.alerts.pop_first();
        }
    }

    /// Returns the last 30 days, as far as they were measured.
    pub fn window(&self, now_ms: i64) -> Interval {
        self.serving.all().first().map_or(now_ms, |first| first.start.clamp(now_ms - WINDOW_MS, now_ms))..now_ms
    }

    pub fn outages(&self, service: ShopService, window: &Interval, maintenance: &PeriodSet) -> PeriodSet {
        let mut down = self.serving.gaps(window);
        down.merge(&self.failing[service as usize]);
        let mut good = down.gaps(window);
        good.merge(maintenance);
        good.gaps(window)
    }

    pub fn requests(&self, service: ShopService, window: &Interval) -> RequestTally {
        self.requests.sum(service as usize, window)
    }

    pub fn work(&self, work: BackgroundWork, window: &Interval) -> RequestTally {
        self.work.sum(work as usize, window)
    }
}
