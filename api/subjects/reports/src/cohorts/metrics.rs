//! The metrics that come from facts. A scrape shows the last totals, and renews them in the background.

use std::{collections::BTreeMap, ops::ControlFlow, time::Duration};

use agora_api_base::{
    config::ApiConfig, parts::Part, prometheus::MetricsPage, response::time::ShopZone, shared::settings::settings_in,
    state::ApiState,
};
use agora_domain::Currency;
use agora_facts::{FactDetail, FactKind, FactProgress, FactRow, FactScan, FactSeries, SalesChannel};
use parking_lot::Mutex;
use tokio::time::Instant;

use super::{definitions::CARTS_FINAL_MS, sums::is_in_time};
use crate::{facts::fact_store, range::ReportInterval};

/// Minimum time between two renewals.
const PAUSE: Duration = Duration::from_secs(10);
/// Ratio of the pause to the time of a renewal, which grows with the rows that have no roll-up yet.
const REST_RATIO: u32 = 100;
/// Maximum length of that pause.
const REST_MAX: Duration = Duration::from_secs(60);

#[derive(Clone, Default)]
struct BusinessTotals {
    gmv_minor: BTreeMap<Currency, i64>,
    registrations: i64,
    abandoned: i64,
}

impl BusinessTotals {
    fn add(&mut self, row: &FactRow) {
        if row.kind == FactKind::Registered {
            self.registrations += row.sums.count;
        } else if let (FactKind::Placed, Some(currency)) = (row.kind, row.order_keys.currency) {
            let gmv = self.gmv_minor.entry(currency).or_default();
            *gmv = gmv.saturating_add(row.sums.amount);
        }
    }
}

#[derive(Clone, Default)]
struct BusinessProgress {
    /// The totals of the days that are final, and the end of these days.
    settled: Option<(BusinessTotals, i64)>,
    shown: Option<BusinessTotals>,
    is_renewing: bool,
    due: Option<Instant>,
}

struct BusinessMetrics(Mutex<BusinessProgress>);

impl Part for BusinessMetrics {
    fn new(_: &ApiConfig) -> Self {
        Self(Mutex::default())
    }
}

/// Returns the totals of the final days with their end, and those of all days. Reads only the days that
/// `known` lacks.
fn renew(
    api: &ApiState,
    facts: &FactProgress,
    known: Option<(BusinessTotals, i64)>,
) -> Option<((BusinessTotals, i64), BusinessTotals)> {
    let settings = settings_in(&api.shop.read_local().ok()?, &api.shop).ok()?;
    let zone = ShopZone::named(settings.time_zone.as_deref());
    let final_ms = zone.day_start(facts.time_ms - CARTS_FINAL_MS, 0);
    let first_ms = zone.day_start(facts.first_ms.unwrap_or(final_ms).min(final_ms), 0);
    let (mut settled, from_ms) = known.unwrap_or((BusinessTotals::default(), first_ms));
    let (final_ms, mut shown) = (final_ms.max(from_ms), settled.clone());
    let mut edges = ReportInterval::Day.edges(&zone, from_ms, zone.day_start(facts.time_ms, 1).max(final_ms));
    edges.push(final_ms);
    edges.sort_unstable();
    edges.dedup();
    let scan = FactScan { series: FactSeries::Steps, edges: &edges, as_of: facts.index, detail: FactDetail::Totals };
    let scanned = fact_store(api).scan(&scan, &mut |_, row| {
        if row.order_keys.channel != SalesChannel::Imported {
            shown.add(row);
            if row.time_ms < final_ms {
                settled.add(row);
            }
        }
        let is_final = row.since_ms.is_some_and(|since| (from_ms..final_ms).contains(&since));
        settled.abandoned += match row.kind {
            FactKind::CartBegun if is_final => row.sums.count,
            FactKind::CartCheckedOut | FactKind::CartMerged if is_final && is_in_time(row, &zone) => -row.sums.count,
            _ => 0,
        };
        ControlFlow::Continue(())
    });
    shown.abandoned = settled.abandoned;
    scanned.ok().map(|()| ((settled, final_ms), shown))
}

/// Writes nothing until a report has made this node derive its facts.
pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let Some(facts) = fact_store(api).progress().filter(|facts| facts.is_built) else { return };
    let mut progress = api.part::<BusinessMetrics>().0.lock();
    if !progress.is_renewing && progress.due.is_none_or(|due| Instant::now() >= due) {
        progress.is_renewing = true;
        let (api, known) = (api.clone(), progress.settled.clone());
        tokio::task::spawn_blocking(move || {
            let began = std::time::Instant::now();
            let renewed = renew(&api, &facts, known);
            let mut progress = api.part::<BusinessMetrics>().0.lock();
            progress.is_renewing = false;
            progress.due = Some(Instant::now() + PAUSE.max(REST_MAX.min(began.elapsed() * REST_RATIO)));
            if let Some((settled, shown)) = renewed {
                progress.settled = Some(settled);
                progress.shown = Some(shown);
            }
        });
    }
    let Some(totals) = &progress.shown else { return };
    page.head("agora_gmv_minor_total", "counter", "Grand totals of all placed orders, in minor units.");
    for (currency, minor) in &totals.gmv_minor {
        page.sample("agora_gmv_minor_total", &format!("currency=\"{currency}\""), minor);
    }
    for (name, help, value) in [
        ("agora_registrations_total", "Sign-ups of customers.", totals.registrations),
        ("agora_cart_abandoned_total", "Carts of final days that were not checked out in time.", totals.abandoned),
    ] {
        page.counter(name, help, u64::try_from(value).unwrap_or(0));
    }
}
