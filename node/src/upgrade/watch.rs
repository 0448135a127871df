//! Watches the cluster during one step of an upgrade.
//!
//! All nodes are judged, because a faulty leader shows in the responses of its followers.

use std::time::Duration;

use anyhow::{Context, ensure};
use futures_util::future::{join, join_all};
use tokio::time::{Instant, sleep};

use super::{
    nodes::NodeClients,
    progress::RolloutNode,
    thresholds::{RequestCounts, RollbackThresholds, TrafficWindow},
};

const INTERVAL: Duration = Duration::from_secs(1);
/// Time before shares are judged, so that the first few requests do not decide alone.
const SETTLE: Duration = Duration::from_secs(5);
/// Time for which a node may be silent or not ready. An election takes less.
const ABSENCE_MAX: Duration = Duration::from_secs(5);
/// Maximum number of attempts to make the new release lead.
const TRANSFERS_MAX: u32 = 4;

pub struct StepWatch<'a> {
    pub clients: &'a NodeClients,
    pub nodes: &'a [RolloutNode],
    pub thresholds: RollbackThresholds,
    pub period: Duration,
}

impl StepWatch<'_> {
    /// Watches for the period, and keeps node `id` the leader if it `leads`. Returns what this node has
    /// served, or why the release must go back.
    pub async fn run(&self, id: u64, leads: bool) -> anyhow::Result<String> {
        let ids: Vec<u64> = self.nodes.iter().filter(|node| node.votes || node.id == id).map(|node| node.id).collect();
        let begun = Instant::now();
        let mut seen: Vec<(TrafficWindow, Instant)> = ids.iter().map(|_| (TrafficWindow::default(), begun)).collect();
        let (mut probes, mut transfers, mut rounds) = (RequestCounts::default(), 0, 0);
        loop {
            let is_led = !leads || self.keep_leader(id, &mut transfers).await?;
            let pages = join_all(ids.iter().map(|id| self.metrics(*id)));
            let (is_served, pages) = join(self.probe(id, &mut probes), pages).await;
            let is_clear = is_led && is_served && pages.iter().all(Result::is_ok);
            let (at, mut summary) = (begun.elapsed(), String::new());
            for ((node, page), (window, ready_at)) in ids.iter().zip(pages).zip(&mut seen) {
                let judged = match page {
                    Ok(page) => {
                        *ready_at = Instant::now();
                        self.judge(window, at, &page)
                    }
                    Err(error) if ready_at.elapsed() > ABSENCE_MAX => Err(error),
                    Err(_) => Ok(()),
                };
                judged.with_context(|| format!("node {node}"))?;
                if *node == id {
                    let [reads, writes] = window.requests();
                    let failed = reads.failed + writes.failed;
                    summary = format!("{} reads and {} writes of clients, {failed} failed", reads.all, writes.all);
                }
            }
            self.thresholds.check("probes", probes)?;
            // A step never ends on a doubt, or before counters were read twice.
            rounds += u32::from(is_clear);
            if is_clear && rounds > 1 && at >= self.period {
                return Ok(summary);
            }
            ensure!(at < self.period + ABSENCE_MAX * 12, "the nodes are never all ready at once");
            sleep(INTERVAL).await;
        }
    }

    fn judge(&self, window: &mut TrafficWindow, at: Duration, page: &str) -> anyhow::Result<()> {
        window.add(at, page, self.thresholds.latency_ms)?;
        if at >= SETTLE.min(self.period) {
            let [reads, writes] = window.requests();
            self.thresholds.check("reads", reads)?;
            self.thresholds.check("writes", writes)?;
        }
        Ok(())
    }

    async fn metrics(&self, id: u64) -> anyhow::Result<String> {
        self.clients.get(id, "/readyz").await?;
        Ok(self.clients.get(id, "/metrics").await?.as_str().unwrap_or_default().to_owned())
    }

    /// Counts one probe, and returns whether it succeeded in time.
    async fn probe(&self, id: u64, probes: &mut RequestCounts) -> bool {
        let sent = Instant::now();
        let has_failed = self.clients.probe(id).await.is_err();
        let is_slow = sent.elapsed() > Duration::from_millis(self.thresholds.latency_ms.into());
        probes.all += 1.0;
        probes.failed += f64::from(has_failed);
        probes.slow += f64::from(is_slow);
        !has_failed && !is_slow
    }

    /// Returns whether the node leads, after a transfer if one is needed.
    async fn keep_leader(&self, id: u64, transfers: &mut u32) -> anyhow::Result<bool> {
        let Ok(status) = self.clients.status(id).await else { return Ok(false) };
        if status.leader == Some(id) {
            return Ok(true);
        }
        ensure!(*transfers < TRANSFERS_MAX, "it does not lead after {TRANSFERS_MAX} transfers");
        *transfers += 1;
        Ok(self.clients.make_leader(id).await.is_ok())
    }
}
