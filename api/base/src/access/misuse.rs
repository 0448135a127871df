//! Counts the signs of a stolen or misused account, for each member of staff and each key.
//!
//! The counts are gauges over a sliding window, because a rate in Prometheus misses the first value
//! of a new series. They only raise alerts, and reject nothing.

use std::collections::BTreeMap;

use agora_domain::{Order, Uid, time::DAY_MS};
use parking_lot::Mutex;

use super::auth::Principal;
use crate::{config::ApiConfig, parts::Part, prometheus::MetricsPage, state::ApiState};

/// Maximum number of clients for each sign. The one with the lowest count is dropped first.
const CLIENTS_MAX: usize = 100;
/// Maximum count of one client, which is above the threshold of every alert.
const COUNT_MAX: usize = 2_000;
/// Age up to which reading all orders is the daily work of an ERP, in milliseconds.
const CURRENT_FOR_PROGRAMS_MS: i64 = 30 * DAY_MS;
/// Age up to which reading all orders is the daily work of a warehouse, in milliseconds.
const CURRENT_FOR_STAFF_MS: i64 = 3 * DAY_MS;

struct MisuseSign {
    metric: &'static str,
    help: &'static str,
    window_ms: i64,
}

const DENIED: MisuseSign = MisuseSign {
    metric: "agora_access_denied_requests",
    help: "Requests of the last 10 minutes without the permission, or with an unknown key.",
    window_ms: 600_000,
};
const UNKNOWN_BROWSER: MisuseSign = MisuseSign {
    metric: "agora_access_unknown_browsers",
    help: "Sign-ins of staff in the last 10 minutes with an unknown browser from an unknown network.",
    window_ms: 600_000,
};
const BUYER_READ: MisuseSign = MisuseSign {
    metric: "agora_access_buyers_read",
    help: "Different buyers whose data was read or exported in the last hour, up to 2,000.",
    window_ms: 3_600_000,
};

/// By client, the latest time of each occurrence.
#[derive(Default)]
struct RecentSigns(BTreeMap<String, BTreeMap<u128, i64>>);

impl RecentSigns {
    fn add(&mut self, client: String, occurrence: u128, now_ms: i64) {
        let needs_room = self.0.len() >= CLIENTS_MAX && !self.0.contains_key(&client);
        if needs_room && let Some(lowest) = self.0.keys().min_by_key(|name| self.0[*name].len()).cloned() {
            self.0.remove(&lowest);
        }

        let times = self.0.entry(client).or_default();
        times.insert(occurrence, now_ms);
        if times.len() > COUNT_MAX {
            times.pop_first();
        }
    }

    fn expire(&mut self, now_ms: i64, window_ms: i64) {
        self.0.retain(|_, times| {
            times.retain(|_, at_ms| (now_ms - *at_ms).abs() < window_ms);
            !times.is_empty()
        });
    }
}

#[derive(Default)]
struct SignsByMetric(Mutex<BTreeMap<&'static str, RecentSigns>>);

impl Part for SignsByMetric {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

/// The client of a request. An export keeps it after the request's handler has returned.
pub struct WatchedClient {
    api: ApiState,
    principal: Principal,
}

impl WatchedClient {
    pub fn new(api: &ApiState, principal: Principal) -> Self {
        Self { api: api.clone(), principal }
    }

    pub(crate) fn count_denial(&self) {
        self.count(&DENIED, self.api.new_trace());
    }

    pub fn count_unknown_browser(&self) {
        self.count(&UNKNOWN_BROWSER, self.api.new_trace());
    }

    /// Counts each id once, so that a page which reloads itself raises no alert.
    pub fn count_buyer(&self, id: Uid) {
        if self.principal != Principal::Anyone {
            self.count(&BUYER_READ, id.0);
        }
    }

    pub fn count_buyer_of_old_order(&self, order: &Order) {
        self.count_if_old(order.account.0, order.created_ms());
    }

    /// Counts a buyer unless their data, which was written at `at_ms`, belongs to the client's daily work.
    pub fn count_if_old(&self, id: Uid, at_ms: i64) {
        let is_staff = matches!(self.principal, Principal::Staff(_));
        let current_ms = if is_staff { CURRENT_FOR_STAFF_MS } else { CURRENT_FOR_PROGRAMS_MS };
        if self.api.shop.now_ms() - at_ms > current_ms {
            self.count_buyer(id);
        }
    }

    fn count(&self, sign: &MisuseSign, occurrence: u128) {
        if matches!(self.principal, Principal::Customer(_) | Principal::GuestCart(_) | Principal::GuestOrder(_)) {
            return;
        }

        let client = self.principal.public_name();
        let mut signs = self.api.part::<SignsByMetric>().0.lock();
        signs.entry(sign.metric).or_default().add(client, occurrence, self.api.shop.now_ms());
    }
}

pub(crate) fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let mut signs = api.part::<SignsByMetric>().0.lock();
    for sign in [DENIED, UNKNOWN_BROWSER, BUYER_READ] {
        let recent = signs.entry(sign.metric).or_default();
        recent.expire(api.shop.now_ms(), sign.window_ms);

        page.head(sign.metric, "gauge", sign.help);
        for (client, times) in &recent.0 {
            page.sample(sign.metric, &format!("actor=\"{client}\""), times.len());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_clients_do_not_displace_the_busiest_until_its_window_ends() {
        let mut recent = RecentSigns::default();
        for buyer in 0..3_000 {
            recent.add("busy".to_owned(), buyer, 0);
        }
        for key in 0..300 {
            recent.add(format!("key {key}"), 1, 5);
        }

        recent.expire(9, 10);
        assert_eq!(recent.0.len(), CLIENTS_MAX);
        assert_eq!(recent.0["busy"].len(), COUNT_MAX);

        recent.expire(10, 10);
        assert!(!recent.0.contains_key("busy"));
    }
}
