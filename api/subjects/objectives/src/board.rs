//! Turns a node's observations of itself into history and into the current state of each service.

use std::{collections::VecDeque, sync::Arc, time::Duration};

use agora_api_base::{config::ApiConfig, parts::Part, state::ApiState};
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    history::{RequestTally, ServiceHistory},
    periods::PeriodSet,
    services::{BackgroundWork, ByService, ByWork, ShopService},
};

/// Maximum time between two observations. A node that takes longer has not served meanwhile.
const STALL_MAX: Duration = Duration::from_secs(5);
/// Number of observations whose requests decide the state of a service.
const RECENT_MAX: usize = 30;
/// Minimum number of recent errors that change the state of a service.
const ERRORS_MIN: u64 = 10;
/// Time for which a measurement counts as current, in milliseconds. It is longer than the interval of
/// the exchange between nodes.
const CURRENT_MS: i64 = 15_000;

/// From the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ServiceState {
    Operational,
    Degraded,
    Maintenance,
    Outage,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct SelfObservation {
    pub at_ms: i64,
    /// Monotonic time since the previous observation.
    pub elapsed: Duration,
    /// False until an upgrade from 0.7 is finished: the time in which that release serves would be a gap.
    pub is_recorded: bool,
    /// Whether the clock has recently started or jumped. A wrong date must not delete the history.
    pub doubts_clock: bool,
    pub has_majority: bool,
    pub is_healthy: bool,
    pub in_maintenance: bool,
    /// Whether there was maintenance at any time since the previous observation.
    pub had_maintenance: bool,
    pub disks_are_full: bool,
    pub provider_is_down: bool,
    /// Responses since the start of the process, except those with status 503.
    pub answered: ByService<RequestTally>,
    /// Responses with status 503, which maintenance causes too.
    pub unavailable: ByService<RequestTally>,
    /// Work that has succeeded or was given up since the start of the process.
    pub work: ByWork<RequestTally>,
}

impl SelfObservation {
    fn serves(&self) -> bool {
        self.has_majority && self.is_healthy
    }
}

#[derive(Default)]
pub struct ServiceBoard {
    pub history: ServiceHistory,
    /// Requests of this process that count for the objectives.
    pub own: ByService<RequestTally>,
    pub last: SelfObservation,
    /// The latest values of `own`, since the node last could not serve.
    recent: VecDeque<ByService<RequestTally>>,
}

#[derive(Default)]
struct SharedBoard(Arc<Mutex<ServiceBoard>>);

impl Part for SharedBoard {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

impl ServiceBoard {
    pub fn of(api: &ApiState) -> &Arc<Mutex<Self>> {
        &api.part::<SharedBoard>().0
    }

    pub fn observe(&mut self, process: &str, mut now: SelfObservation) {
        // Lanes that cannot be read count as 0, and must not count again afterwards.
        now.work = std::array::from_fn(|at| now.work[at].max(self.last.work[at]));
        let last = std::mem::replace(&mut self.last, now);
        for (at, service) in ShopService::ALL.into_iter().enumerate() {
            let mut new = now.answered[at].minus(last.answered[at]);
            if !now.had_maintenance && !last.in_maintenance {
                new = new.plus(now.unavailable[at].minus(last.unavailable[at]));
            }
            self.own[at] = self.own[at].plus(new);
            self.history.count(process, now.at_ms, service, new);
        }
        for (at, work) in BackgroundWork::ALL.into_iter().enumerate() {
            self.history.count_work(process, now.at_ms, work, now.work[at].minus(last.work[at]));
        }
        if !now.serves() || now.elapsed > STALL_MAX {
            self.recent.clear();
            return;
        }
        if self.recent.len() > RECENT_MAX {
            self.recent.pop_front();
        }
        self.recent.push_back(self.own);
        let period = last.at_ms..now.at_ms;
        if now.is_recorded {
            self.history.serving.add(period.clone());
        }
        for (at, service) in ShopService::ALL.into_iter().enumerate() {
            let recent = self.own[at].minus(self.recent[0][at]);
            let failed_percent = if recent.failed < ERRORS_MIN { 0 } else { recent.failed * 100 / recent.all };
            if failed_percent >= 50 || (now.disks_are_full && service.needs_new_writes()) {
                self.history.failing[at].add(period.clone());
            } else if failed_percent >= 5 || (now.provider_is_down && service == ShopService::Payments) {
                self.history.degraded[at].add(period.clone());
            }
        }
        self.history.trim((!now.doubts_clock).then_some(now.at_ms));
    }

    pub fn state(&self, service: ShopService) -> ServiceState {
        let Self { history, last, .. } = self;
        let is_current = |periods: &PeriodSet| periods.ms_within(&(last.at_ms - CURRENT_MS..last.at_ms)) > 0;
        let is_served = last.serves() || (last.has_majority && is_current(&history.serving));
        let is_down = !is_served || is_current(&history.failing[service as usize]);
        if last.in_maintenance && (is_down || service.needs_new_writes()) {
            ServiceState::Maintenance
        } else if is_down {
            ServiceState::Outage
        } else if is_current(&history.degraded[service as usize]) {
            ServiceState::Degraded
        } else {
            ServiceState::Operational
        }
    }
}

/// Returns the time of maintenance up to now, also that in which no node ran.
pub fn maintenance_periods(api: &ApiState) -> PeriodSet {
    let mut periods = ServiceBoard::of(api).lock().history.maintenance.clone();
    for window in &api.shop.maintenance().windows {
        periods.add(window.starts_at.ms()..window.until_ms().min(api.shop.wall_ms()));
    }
    periods
}
