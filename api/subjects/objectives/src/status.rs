//! The status that everybody may see. Beyond the words of staff, it has no nodes, causes or numbers
//! of requests, and needs no majority.

use std::collections::BTreeMap;

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, maintenance::PublicWindow},
    response::{
        problem::ApiResult,
        time::{ShopZone, Time},
        typed::Json,
    },
    shared::settings::settings_in,
    state::ApiState,
};
use agora_domain::shop::MaintenanceWindow;
use http::header::CACHE_CONTROL;
use schemars::JsonSchema;
use serde::Serialize;

pub use crate::board::ServiceState;
use crate::{
    board::{ServiceBoard, maintenance_periods},
    history::{WINDOW_DAYS, WINDOW_MS},
    periods::PeriodSet,
    services::ShopService,
    updates::{self, PublishedUpdate},
};

/// Maximum number of outages in a response.
const OUTAGES_MAX: usize = 50;
/// Minimum length of a finished outage in the public list, in milliseconds. A request waits for an
/// election, so buyers hardly notice shorter ones.
pub(crate) const PUBLIC_OUTAGE_MS_MIN: i64 = 10_000;

pub(crate) fn endpoint() -> Endpoint {
    Endpoint::get("/api/v2/status", Access::Public, "getPublicStatus", show)
        .about("Returns the state of the shop's services, their last 30 days, and maintenance. Also during an outage.")
}

#[derive(Serialize, JsonSchema)]
pub struct PublicStatus {
    pub status: ServiceState,
    pub updated_at: Time,
    /// All services, beginning with the whole shop.
    pub services: Vec<ServiceStatus>,
    /// The latest 50 outages of 30 days, newest first. The public list omits those that ended
    /// within 10 seconds.
    pub outages: Vec<ServiceOutage>,
    /// What staff have written in the last 30 days, newest first.
    pub updates: Vec<PublishedUpdate>,
    /// The name of a window is internal.
    #[serde(skip)]
    pub maintenance: Vec<MaintenanceWindow>,
}

#[derive(Serialize, JsonSchema)]
pub struct ServiceStatus {
    pub name: ShopService,
    pub status: ServiceState,
    /// The share of the last 30 days without an outage, from 0 to 1; null if nothing was measured.
    pub availability: Option<f64>,
    /// The last 30 days, ending with today.
    pub days: Vec<ServiceDay>,
}

#[derive(Serialize, JsonSchema)]
pub struct ServiceDay {
    /// The day in the shop's time zone, such as `2026-11-20`.
    pub date: String,
    /// The worst state of the day; null before the first measurement.
    pub status: Option<ServiceState>,
    /// The length of the day's outages.
    pub down_seconds: u64,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Outage")]
pub struct ServiceOutage {
    /// The last time at which the services worked.
    pub started_at: Time,
    /// Null while the outage continues.
    pub ended_at: Option<Time>,
    /// The services that were down.
    pub services: Vec<ShopService>,
}

pub(crate) fn good_share(bad: f64, total: f64) -> Option<f64> {
    (total > 0.0).then(|| 1.0 - bad / total)
}

impl ServiceOutage {
    /// Returns the newest first.
    pub(crate) fn latest(board: &ServiceBoard, maintenance: &PeriodSet, length_ms_min: i64) -> Vec<Self> {
        let window = board.history.window(board.last.at_ms);
        let mut all: BTreeMap<(i64, Option<i64>), Vec<ShopService>> = BTreeMap::new();
        for service in ShopService::ALL {
            for period in board.history.outages(service, &window, maintenance).all() {
                let continues = period.end == window.end && board.state(service) == ServiceState::Outage;
                if continues || period.end - period.start >= length_ms_min {
                    all.entry((period.start, (!continues).then_some(period.end))).or_default().push(service);
                }
            }
        }
        let latest = all.into_iter().rev().take(OUTAGES_MAX);
        latest
            .map(|((start, end), services)| Self { started_at: Time(start), ended_at: end.map(Time), services })
            .collect()
    }
}

impl PublicStatus {
    pub fn read(api: &ApiState, time_zone: Option<&str>) -> Self {
        let (zone, periods) = (ShopZone::named(time_zone), maintenance_periods(api));
        let status = Self::of(&ServiceBoard::of(api).lock(), &periods, &zone);
        let mut maintenance = api.shop.maintenance().windows.clone();
        let since_ms = status.updated_at.0 - WINDOW_MS;
        maintenance.retain(|window| !window.is_over(since_ms));

        // The page must also work on a node that cannot read its rows.
        let rows = api.shop.read_local().ok();
        let updates = rows.and_then(|rows| updates::published(&rows, since_ms).ok()).unwrap_or_default();
        let is_disrupted = updates.first().is_some_and(|newest| newest.update.is_ongoing);
        let state = if is_disrupted { status.status.max(ServiceState::Degraded) } else { status.status };
        Self { status: state, updates, maintenance, ..status }
    }

    pub(crate) fn of(board: &ServiceBoard, maintenance: &PeriodSet, zone: &ShopZone) -> Self {
        let window = board.history.window(board.last.at_ms);
        let day = |number: i32| {
            let start = zone.day_start(window.end, number);
            (zone.written(start, "%Y-%m-%d"), start..zone.day_start(window.end, number + 1))
        };
        let days: Vec<_> = (1 - WINDOW_DAYS..=0).map(day).collect();
        let services = ShopService::ALL.map(|name| {
            let outages = board.history.outages(name, &window, maintenance);
            let days = days.iter().map(|(date, day)| {
                let down_ms = outages.ms_within(day);
                let state = if down_ms >= PUBLIC_OUTAGE_MS_MIN {
                    ServiceState::Outage
                } else if name.needs_new_writes() && maintenance.ms_within(day) > 0 {
                    ServiceState::Maintenance
                } else if down_ms > 0 || board.history.degraded[name as usize].ms_within(day) > 0 {
                    ServiceState::Degraded
                } else {
                    ServiceState::Operational
                };
                let status = (day.end > window.start).then_some(state);
                ServiceDay { date: date.clone(), status, down_seconds: down_ms.unsigned_abs().div_ceil(1_000) }
            });
            let availability = good_share(outages.ms_within(&window) as f64, (window.end - window.start) as f64);
            ServiceStatus { name, status: board.state(name), availability, days: days.collect() }
        });
        Self {
            status: services.iter().map(|service| service.status).fold(ServiceState::Operational, Ord::max),
            updated_at: Time(window.end),
            services: services.into(),
            outages: ServiceOutage::latest(board, maintenance, PUBLIC_OUTAGE_MS_MIN),
            updates: Vec::new(),
            maintenance: Vec::new(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "PublicStatus")]
struct PublicStatusView {
    #[serde(flatten)]
    status: PublicStatus,
    /// Planned and active maintenance, and that of the last 30 days, by start.
    maintenance: Vec<StatusMaintenance>,
}

#[derive(Serialize, JsonSchema)]
struct StatusMaintenance {
    #[schemars(extend("enum" = ["planned", "active", "completed"]))]
    status: &'static str,
    #[serde(flatten)]
    notice: PublicWindow,
}

async fn show(call: Call) -> ApiResult<Json<PublicStatusView>> {
    let shop = &call.api.shop;
    let time_zone = shop.read_local().ok().and_then(|rows| settings_in(&rows, shop).ok()?.time_zone);
    let (status, now_ms) = (PublicStatus::read(&call.api, time_zone.as_deref()), shop.wall_ms());
    let public = |window: &MaintenanceWindow| {
        let unfinished = if window.is_active(now_ms) { "active" } else { "planned" };
        let phase = if window.is_over(now_ms) { "completed" } else { unfinished };
        StatusMaintenance { status: phase, notice: window.into() }
    };
    let body = PublicStatusView { maintenance: status.maintenance.iter().map(public).collect(), status };
    Ok(Json::new(&body).with_header(CACHE_CONTROL, "public, max-age=5"))
}
