//! Stock control: alerts, safety stock, stock checks, and the proof that a SKU's stock adds up.

mod alerts;
mod checks;
mod proof;
mod safety;

use agora_actors::ReadView;
use agora_api_base::{endpoint::Endpoint, prometheus::MetricsPage};
use agora_domain::stock::{CheckStatus, StockAlert, StockCheck};

/// Maximum number of open alerts that are counted for the metrics.
const COUNTED_ALERTS_MAX: usize = 10_000;

pub fn endpoints() -> Vec<Endpoint> {
    [alerts::endpoints(), safety::endpoints(), checks::endpoints(), proof::endpoints()].concat()
}

pub fn write_metrics(view: &ReadView, page: &mut MetricsPage) {
    let open = view.document_ids::<StockAlert>(StockAlert::OPEN, None, false).take(COUNTED_ALERTS_MAX).count();
    page.gauge("agora_stock_alerts_open", "Alerts of low or empty stock that are not acknowledged.", open as u64);
    let Ok(latest) = view.latest::<StockCheck>(StockCheck::FINISHED) else { return };
    let (started_s, differences) = latest.map_or((0, 0), |(id, check)| {
        let repaired = if check.status == CheckStatus::Repaired { check.repairable().count() } else { 0 };
        (id.time_ms().unsigned_abs() / 1_000, check.result.diff_count - repaired as u64)
    });
    page.gauge("agora_integrity_diffs", "Unrepaired differences of the latest stock check; must be 0.", differences);
    page.gauge(
        "agora_stock_check_timestamp_seconds",
        "Start of the latest finished stock check; 0 if none.",
        started_s,
    );
}
