//! Runs background work: on the leader during each epoch, or on every node until it stops.
//!
//! A job waits with tokio's timers and reads the shop's clocks, so it also runs in the simulation.
//!
//! Timers and lanes are no jobs. Timers watch log time on followers too, and the calls of a lane
//! outlive their epoch.

use std::{sync::Arc, time::Duration};

use agora_raft::BoxFuture;

use crate::{doubt, leader::Leader, node::ShopNode};

/// Time after which a job that has returned begins again.
const RESTART_PAUSE: Duration = Duration::from_secs(5);

/// The end of one run of a job. The text of an error is logged.
pub type JobResult = Result<(), String>;

type JobRun = BoxFuture<'static, JobResult>;

/// One run of a job of the leader, within one epoch. See [`crate::Shop::start_job`].
pub struct Job {
    pub(crate) leader: Arc<Leader>,
    pub(crate) reign: u64,
}

impl Job {
    /// Returns the current log time, in milliseconds since the Unix epoch. Unlike
    /// [`crate::Shop::now_ms`], it is never earlier than the time of an applied entry.
    pub fn log_time_ms(&self) -> i64 {
        self.leader.node.journal().log_time_ms()
    }
}

/// The behaviour of a job while the time is in doubt.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum InDoubt {
    Waits,
    Continues,
}

/// See [`crate::Shop::start_job`].
pub(crate) fn start_on_leader(
    leader: &Arc<Leader>,
    name: &'static str,
    in_doubt: InDoubt,
    work: Box<dyn Fn(Job) -> JobRun + Send>,
) {
    let leader = Arc::clone(leader);
    tokio::spawn(async move {
        let (mut stopping, mut reigns) = (leader.node.stopping(), leader.node.journal().reign_watch());
        loop {
            let current = reigns.borrow_and_update().map(|reign| reign.number);
            let heeds_doubt = current.is_some() && in_doubt == InDoubt::Waits;
            let waits = heeds_doubt && doubt::is_time_in_doubt(&leader.node);
            let run: JobRun = match current.filter(|_| !waits) {
                Some(reign) => work(Job { leader: Arc::clone(&leader), reign }),
                None => Box::pin(std::future::pending()),
            };
            tokio::select! {
                biased;
                _ = stopping.wait_for(|stop| *stop) => return,
                next = reigns.wait_for(|now| now.map(|now| now.number) != current) => if next.is_err() { return },
                () = doubt::changed(&leader.node, waits), if heeds_doubt => {}
                () = run_and_pause(name, run) => {}
            }
        }
    });
}

/// See [`crate::Shop::start_node_job`].
pub(crate) fn start_on_node(node: &ShopNode, name: &'static str, work: Box<dyn Fn() -> JobRun + Send>) {
    let mut stopping = node.stopping();
    tokio::spawn(async move {
        loop {
            let run = work();
            tokio::select! {
                biased;
                _ = stopping.wait_for(|stop| *stop) => return,
                () = run_and_pause(name, run) => {}
            }
        }
    });
}

async fn run_and_pause(name: &'static str, run: JobRun) {
    if let Err(error) = run.await {
        tracing::warn!(work = name, %error, "background work failed; beginning again");
    }
    tokio::time::sleep(RESTART_PAUSE).await;
}
