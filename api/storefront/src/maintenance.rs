//! The notice of maintenance on every page. The catalogue stays readable, also for search engines.

use agora_api_base::state::ApiState;
use agora_domain::shop::MaintenanceWindow;
use maud::{Html, html};

use crate::visit::Visit;

/// Time before its start from which a window is shown, in milliseconds.
const ANNOUNCED_MS: i64 = 24 * 3_600_000;

pub struct MaintenanceNotice {
    window: MaintenanceWindow,
    now_ms: i64,
}

impl MaintenanceNotice {
    /// Reads no rows.
    pub fn current(api: &ApiState) -> Option<Self> {
        let plan = api.shop.maintenance();
        let now_ms = api.shop.now_ms();
        let next = plan.planned(now_ms).next().filter(|next| next.starts_at.ms() - now_ms <= ANNOUNCED_MS);
        Some(Self { window: plan.active(now_ms).or(next)?.clone(), now_ms })
    }

    pub fn markup(&self, visit: &Visit, zone: Option<&str>, takes_orders: bool) -> Html {
        let (start_ms, end_ms) = (self.window.starts_at.ms(), self.window.ends_at.ms());
        let [start, end] = [start_ms, end_ms].map(|time_ms| visit.time(zone, time_ms));
        let headline = if self.now_ms < start_ms {
            visit.fill("Planned maintenance: no new orders from {start} to {end}.", &[("start", &start), ("end", &end)])
        } else if self.now_ms < end_ms {
            visit.fill("Maintenance: no new orders until about {end}.", &[("end", &end)])
        } else {
            visit.say("Maintenance is taking longer than expected: no new orders yet.").to_owned()
        };
        html! {
            div #maintenance.gate-notice role="status" {
                p {
                    strong { (headline) }
                    // The page of an outage must not promise this.
                    @if takes_orders { " " (visit.say("You can still pay for existing orders.")) }
                }
                p dir="auto" { (self.window.reason_in(visit.language.tag())) }
            }
        }
    }
}
