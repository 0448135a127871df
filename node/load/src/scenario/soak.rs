//! `agora bench soak`: checkouts at a steady rate for hours or weeks, beside the work of staff and
//! a fault every few minutes.

use std::{cell::Cell, rc::Rc, time::Duration};

use anyhow::{Context, ensure};
use futures_util::future::{join, join_all};
use tokio::{
    sync::oneshot,
    time::{Instant, sleep},
};

use super::{
    Prepared,
    chores::{Chore, check_books, check_still_paid},
    guests,
    storefront::{BenchShop, UNITS},
};
use crate::{
    args::SoakArgs,
    engine::{Shared, wait},
    ground::Ground,
    outage::{NodeFault, NodeOutage, OutageSender},
    report::{PeriodFigures, Report},
};

/// Number of periods without `--period`.
pub const PERIODS: u64 = 60;
/// The length of the run divided by this is the maximum interval of a chore.
const CHORE_PARTS: u32 = 9;
const OUTAGE_MAX: Duration = Duration::from_secs(10);
/// Time after a node's return in which the guests who have waited must be served.
const RECOVERY_TIMEOUT: Duration = Duration::from_mins(5);
/// Time in which the last responses of a failing node arrive.
const LAST_RESPONSES: Duration = Duration::from_millis(100);
/// Maximum number of attempts to find the leader, whose metrics may time out under load.
const LEADER_ATTEMPTS: usize = 5;
/// This node is never killed, because a restart would hide a leak of memory.
const SPARED_NODE: usize = 0;

pub struct Soak {
    pub shop: Rc<BenchShop>,
    outages: OutageSender,
    rate: f64,
    fault_interval: Duration,
    /// Number of faults that have begun.
    faults: Cell<usize>,
    /// Number of chores that were done, in the order of [`Chore::ALL`].
    done: [Cell<u64>; Chore::ALL.len()],
}

pub async fn prepare(args: &SoakArgs, ground: &Ground) -> anyhow::Result<(Prepared, Soak)> {
    ground.require_empty_shop()?;
    let outages = ground.outages.clone().context("a soak needs nodes that the benchmark starts")?;
    let rate = ground.load.rate.context("a soak needs --rate")?;
    // Every order has two products, and half of the stock is the margin for chance.
    let skus_min = (4.0 * rate * ground.load.seconds as f64 / UNITS as f64).ceil();
    ensure!(args.guests.skus as f64 >= skus_min, "the products would sell out: give --skus {skus_min} or more");

    let (prepared, shop) = guests::soak(&args.guests, ground).await?;
    let fault_interval = Duration::from_secs(args.fault_every);
    Ok((prepared, Soak { shop, outages, rate, fault_interval, faults: Cell::new(0), done: Default::default() }))
}

/// Returns the node and the kind of a fault. Leader and followers take turns, and so do kills and
/// pauses.
fn choose_fault(round: usize, leader: usize, nodes: usize) -> (usize, NodeFault) {
    let node = if round.is_multiple_of(2) { leader } else { (leader + 1 + round / 2 % (nodes - 1)) % nodes };
    let fault = if node == SPARED_NODE || round % 3 == 2 { NodeFault::Pause } else { NodeFault::Kill };
    (node, fault)
}

impl Soak {
    /// Causes faults and does the chores until the run ends, and finishes those that have begun
    /// unless it is cut short.
    pub async fn work(&self, shared: &Shared, ground: &Ground) {
        let length = Duration::from_secs(ground.load.seconds);
        let end = Instant::now() + length;
        // Returns false at the end of the run.
        let rest = async |pause: Duration| {
            let is_over = || Instant::now() >= end || shared.is_done();
            wait(Instant::now() + pause.min(length), is_over).await;
            !is_over()
        };

        let faults = async {
            while rest(self.fault_interval).await {
                self.cause_fault(shared, ground).await;
            }
        };
        let chores = Chore::ALL.into_iter().zip(&self.done).map(async |(chore, done)| {
            let mut round = 0;
            while rest(chore.interval(self.rate).min(length / CHORE_PARTS)).await {
                match chore.run(round, &self.shop, ground).await {
                    Ok(is_done) => done.update(|count| count + u64::from(is_done)),
                    // A chore retries its requests, so its errors count also during a fault.
                    Err(error) => fail(shared, &format!("{}: {error:#}", chore.plural())),
                }
                round += 1;
            }
        });
        tokio::select! {
            _ = join(faults, join_all(chores)) => {}
            () = self.outages.closed() => {}
        }
    }

    async fn cause_fault(&self, shared: &Shared, ground: &Ground) {
        let Some(leader) = find_leader(ground).await else { return fail(shared, "no node leads between two faults") };
        let round = self.faults.replace(self.faults.get() + 1);
        let (node, fault) = choose_fault(round, leader, ground.cluster.endpoints.len());
        let role = if node == leader { "the leader" } else { "a follower" };
        let verb = if fault == NodeFault::Kill { "killing" } else { "pausing" };
        ground.console.progress(&format!("fault {}: {verb} node {}, {role}", round + 1, node + 1));

        shared.record(|recorder| recorder.is_faulty = true);
        let (back, pid) = oneshot::channel();
        let outage = NodeOutage { node, fault, length: OUTAGE_MAX.min(self.fault_interval / 4), back };
        // Either fails only if the run is cut short.
        let Ok(()) = self.outages.send(outage).await else { return };
        sleep(LAST_RESPONSES).await;
        let paid = self.shop.recently_paid.take().into_iter().map(|(order_no, _)| order_no);
        let Ok(pid) = pid.await else { return };
        ground.pids.borrow_mut()[node] = pid;

        let returned = Instant::now();
        shared.reconnect();
        wait(returned + RECOVERY_TIMEOUT, || shared.has_caught_up_with(returned) || shared.is_done()).await;
        shared.record(|recorder| recorder.is_faulty = false);
        if returned.elapsed() >= RECOVERY_TIMEOUT {
            fail(shared, "guests still queue long after a fault: lower --rate");
        }
        if let Err(error) = check_still_paid(paid, ground).await {
            fail(shared, &format!("an order that was paid before fault {}: {error:#}", round + 1));
        }
    }

    /// Checks the books, and returns the lines for the report.
    pub async fn verify(
        &self,
        shared: &Shared,
        periods: &[PeriodFigures],
        ground: &Ground,
    ) -> anyhow::Result<Vec<(String, String)>> {
        ground.console.progress("checking the books …");
        let mut remarks = self.shop.verify(ground).await?;
        let mut remark = |name: &str, value: String| remarks.push((name.to_owned(), value));
        remark("books", format!("agree for {} orders", check_books(ground).await?));
        for (chore, done) in Chore::ALL.into_iter().zip(&self.done) {
            remark(chore.plural(), done.get().to_string());
        }

        remark("faults", self.faults.get().to_string());
        remark("errors during faults", shared.look(|recorder| recorder.fault_errors.to_string()));
        remark("checkouts during faults", shared.look(|recorder| recorder.fault_sessions.summary()));
        remark("drift of memory", drift(periods.iter().map(|period| period.memory_bytes.map(|bytes| bytes as f64))));
        remark("drift of p99", drift(periods.iter().map(|period| period.latency.p99_ms)));
        Ok(remarks)
    }
}

async fn find_leader(ground: &Ground) -> Option<usize> {
    for _ in 0..LEADER_ATTEMPTS {
        if let Some(leader) = ground.read().await.leader() {
            return Some(leader);
        }
        sleep(Duration::from_secs(1)).await;
    }
    None
}

fn fail(shared: &Shared, error: &str) {
    shared.record(|recorder| recorder.fail_regardless(&format!("{:.0}: {error}", jiff::Timestamp::now())));
}

/// Returns an error if the report has any error or rejected request.
pub fn judge(report: &Report) -> anyhow::Result<()> {
    let failed = report.errors + report.refused;
    ensure!(failed == 0, "the soak has failed: {failed} errors or refusals that no fault excuses");
    Ok(())
}

/// Compares the median of the last quarter with that of the second. In the first, caches fill.
fn drift(values: impl Iterator<Item = Option<f64>>) -> String {
    let values: Vec<f64> = values.flatten().collect();
    let quarter = values.len() / 4;
    if quarter == 0 {
        return "not available".to_owned();
    }

    let median = |start: usize| {
        let mut part = values[start..start + quarter].to_vec();
        part.sort_by(f64::total_cmp);
        part[quarter / 2]
    };
    format!("{:+.1} %", (median(values.len() - quarter) / median(quarter) - 1.0) * 100.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// scylladb/scylla-cluster-tests#10593: restarts hid leaks. #6567: the faults ran out before
    /// the load.
    #[test]
    fn one_node_is_never_killed_and_all_other_faults_recur() {
        for leader in 0..3 {
            let faults: Vec<_> = (100_000..100_012).map(|round| choose_fault(round, leader, 3)).collect();
            for node in 0..3 {
                assert!(faults.contains(&(node, NodeFault::Pause)), "{faults:?}");
                assert_eq!(faults.contains(&(node, NodeFault::Kill)), node != SPARED_NODE, "{faults:?}");
            }
        }
    }

    #[test]
    fn one_error_or_refusal_fails_a_soak() {
        let passes = |errors, refused| judge(&Report { errors, refused, ..crate::report::tests::report() }).is_ok();
        assert!(passes(0, 0) && !passes(1, 0) && !passes(0, 1));
    }

    #[test]
    fn drift_ignores_the_first_quarter_and_a_single_peak() {
        let of = |values: &[f64]| drift(values.iter().copied().map(Some));
        assert_eq!(of(&[1.0, 5.0, 8.0, 10.0, 10.0, 10.0, 10.0, 10.0, 10.0, 11.0, 90.0, 11.0]), "+10.0 %");
        assert_eq!(of(&[1.0, 2.0, 3.0]), "not available");
    }
}
