//! Decides from the metrics of a node whether it fails too many requests, or is too slow.
//!
//! Reads and writes are judged apart: many pages that work must not hide that every order fails.

use std::{collections::VecDeque, time::Duration};

use agora_api::prometheus::samples;
use anyhow::ensure;

/// The route of the writes with which an upgrade probes a node.
pub const PROBE_ROUTE: &str = "/api/v2/orders/{order_no}/cancel";
/// Period over which shares are computed.
const WINDOW: Duration = Duration::from_secs(300);
/// Fewer failed or slow requests than this are chance, however quiet the shop is.
const BAD_MIN: f64 = 3.0;
/// Share of requests that may exceed the latency, which makes it the 95th percentile.
const SLOW_PERCENT_MAX: f64 = 5.0;
/// Parts of the routes that monitor and administer a node.
const IGNORED: [&str; 5] = ["/livez", "/readyz", "/healthz", "/metrics", "/cluster/"];
/// Parts of the routes that wait for an event, a provider, a large file or tables that are being built.
const WAITING: [&str; 9] =
    ["/changes", "/payment", "/import", "/export", "/files", "/reports", "/graphql", "/bulk", "pdf"];
const BUCKET: &str = "http_request_duration_seconds_bucket";
const COUNT: &str = "http_request_duration_seconds_count";

#[derive(Clone, Copy, Debug, Default)]
pub struct RequestCounts {
    pub all: f64,
    pub failed: f64,
    pub slow: f64,
}

#[derive(Clone, Copy)]
pub struct RollbackThresholds {
    pub errors_percent: f64,
    pub latency_ms: u32,
}

impl RollbackThresholds {
    pub fn check(self, name: &str, RequestCounts { all, failed, slow }: RequestCounts) -> anyhow::Result<()> {
        let RollbackThresholds { errors_percent, latency_ms } = self;
        let is_within = |bad: f64, percent: f64| bad < BAD_MIN || bad * 100.0 <= all * percent;
        ensure!(is_within(failed, errors_percent), "{failed} of {all} {name} failed, more than {errors_percent} %");
        ensure!(is_within(slow, SLOW_PERCENT_MAX), "{slow} of {all} {name} took longer than {latency_ms} ms");
        Ok(())
    }
}

/// The counters of one node at one time.
#[derive(Default)]
struct TrafficReading {
    /// Reads and writes of clients.
    classes: [RequestCounts; 2],
    /// The failed reads and writes that have the status 503.
    unavailable: [f64; 2],
    /// Requests of all routes.
    total: f64,
    /// Responses with 503 that are intended: during maintenance, and for features that the end of the
    /// upgrade unlocks. Their counter has neither method nor route.
    intended: f64,
}

impl TrafficReading {
    fn of(page: &str, latency_ms: u32) -> TrafficReading {
        let is_enough = |bound: &&str| bound.parse::<f64>().is_ok_and(|seconds| seconds >= f64::from(latency_ms) / 1e3);
        let bound = samples(page).filter(|one| one.name == BUCKET).filter_map(|one| one.label("le")).find(is_enough);
        let mut reading = TrafficReading::default();
        for sample in samples(page) {
            let label = |name: &str| sample.label(name).unwrap_or_default();
            match sample.name {
                COUNT => reading.total += sample.value,
                BUCKET if sample.label("le") == bound => {}
                "agora_http_errors_total" if matches!(label("code"), "UPGRADING" | "MAINTENANCE") => {
                    reading.intended += sample.value;
                    continue;
                }
                _ => continue,
            }
            let (route, status) = (label("route"), label("status_code"));
            let is_probe = route == PROBE_ROUTE && matches!(status, "404" | "503" | "504");
            if is_probe || IGNORED.iter().any(|part| route.contains(part)) {
                continue;
            }
            let is_write = matches!(label("method"), "POST" | "PUT" | "PATCH" | "DELETE");
            let counts = &mut reading.classes[usize::from(is_write)];
            let timed = if WAITING.iter().any(|part| route.contains(part)) { 0.0 } else { sample.value };
            if sample.name == COUNT {
                counts.all += sample.value;
                counts.failed += if status.starts_with('5') { sample.value } else { 0.0 };
                counts.slow += timed;
                reading.unavailable[usize::from(is_write)] += if status == "503" { sample.value } else { 0.0 };
            } else {
                counts.slow -= timed;
            }
        }
        reading
    }
}

/// The recent readings of one node, each with the time since the step began.
#[derive(Default)]
pub struct TrafficWindow(VecDeque<(Duration, TrafficReading)>);

impl TrafficWindow {
    /// Adds a page of metrics. Returns an error if the counters have begun again.
    pub fn add(&mut self, at: Duration, page: &str, latency_ms: u32) -> anyhow::Result<()> {
        let reading = TrafficReading::of(page, latency_ms);
        ensure!(reading.total > 0.0, "it does not report {COUNT}");
        ensure!(self.0.back().is_none_or(|(_, last)| reading.total >= last.total), "it has restarted");
        self.0.retain(|(then, _)| *then + WINDOW >= at);
        self.0.push_back((at, reading));
        Ok(())
    }

    /// Returns the reads and the writes within the window.
    pub fn requests(&self) -> [RequestCounts; 2] {
        let (Some((_, first)), Some((_, last))) = (self.0.front(), self.0.back()) else { return Default::default() };
        let mut intended = last.intended - first.intended;
        std::array::from_fn(|class| {
            let forgiven = intended.min(last.unavailable[class] - first.unavailable[class]);
            intended -= forgiven;
            let (first, last) = (first.classes[class], last.classes[class]);
            let failed = last.failed - first.failed;
            RequestCounts { all: last.all - first.all, failed: failed - forgiven, slow: last.slow - first.slow }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DEFAULTS: RollbackThresholds = RollbackThresholds { errors_percent: 5.0, latency_ms: 3_000 };

    fn series(method: &str, route: &str, status: u16, fast: u32, slow: u32) -> String {
        let (labels, all) = (format!("method=\"{method}\",route=\"{route}\",status_code=\"{status}\""), fast + slow);
        let buckets = [("2", 0), ("3", fast), ("+Inf", all)]
            .map(|(bound, count)| format!("{BUCKET}{{{labels},le=\"{bound}\"}} {count}\n"));
        format!("{}{COUNT}{{{labels}}} {all}\n", buckets.concat())
    }

    fn orders(fast: u32, slow: u32, failed: u32) -> String {
        series("POST", "/api/v2/orders", 201, fast, slow) + &series("POST", "/api/v2/orders", 500, failed, 0)
    }

    /// Judges pages that are read 200 seconds apart, after a first one without clients.
    fn verdict(pages: &[String]) -> String {
        let judge = || -> anyhow::Result<()> {
            let mut window = TrafficWindow::default();
            window.add(Duration::ZERO, &series("GET", "/livez", 200, 1, 0), 3_000)?;
            for (number, page) in (1..).zip(pages) {
                window.add(Duration::from_secs(200 * number), page, 3_000)?;
            }
            window.requests().into_iter().try_for_each(|counts| DEFAULTS.check("requests", counts))
        };
        judge().map_or_else(|error| error.to_string(), |()| "ok".to_owned())
    }

    #[test]
    fn more_than_five_percent_of_failed_or_slow_requests_are_too_many() {
        assert_eq!(verdict(&[orders(90, 5, 5)]), "ok");
        assert_eq!(verdict(&[orders(94, 0, 6)]), "6 of 100 requests failed, more than 5 %");
        assert_eq!(verdict(&[orders(94, 6, 0)]), "6 of 100 requests took longer than 3000 ms");
        assert_eq!(verdict(&[orders(1, 2, 2)]), "ok");
    }

    #[test]
    fn neither_pages_nor_probes_nor_the_past_hide_failing_orders() {
        let others = series("GET", "/", 200, 9_000, 0) + &series("POST", PROBE_ROUTE, 404, 300, 0);
        assert!(verdict(&[others + &orders(0, 0, 4)]).starts_with("4 of 4 "));
        assert!(verdict(&[orders(9_000, 0, 0), orders(9_000, 0, 4)]).starts_with("4 of 4 "));
    }

    #[test]
    fn long_polls_health_checks_refusals_and_locked_features_are_no_fault() {
        let page = [
            series("GET", "/api/v2/changes", 200, 0, 50),
            series("GET", "/api/v2/reports/sales", 200, 0, 50),
            series("GET", "/readyz", 503, 50, 0),
            series("POST", "/api/v2/orders", 409, 50, 0),
            series("POST", "/api/v2/imports", 503, 50, 0),
            "agora_http_errors_total{code=\"UPGRADING\"} 50\n".to_owned(),
        ];
        assert_eq!(verdict(&[page.concat()]), "ok");
    }

    #[test]
    fn a_console_that_requests_locked_features_does_not_hide_failing_orders() {
        let locked = series("GET", "/api/v2/cluster/alert-routing", 503, 50, 0);
        let page = locked + "agora_http_errors_total{code=\"UPGRADING\"} 50\n" + &orders(0, 0, 4);
        assert!(verdict(&[page]).starts_with("4 of 4 "));
    }

    #[test]
    fn counters_that_begin_again_or_are_missing_are_no_success() {
        assert_eq!(verdict(&[orders(50, 0, 0), orders(9, 0, 0)]), "it has restarted");
        assert!(TrafficWindow::default().add(Duration::ZERO, "", 3_000).is_err());
    }
}
