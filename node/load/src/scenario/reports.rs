//! `agora bench reports`: the load of `agora bench pay`, while one client watches the leader's live figures.

use std::{cell::RefCell, rc::Rc, time::Duration};

use agora_client::Client;
use anyhow::{Context, ensure};
use tokio::{
    task::{JoinHandle, spawn_local},
    time::{Instant, sleep, sleep_until},
};

use crate::{engine::wait, ground::Ground, histogram::Histogram};

/// As in the console.
const INTERVAL: Duration = Duration::from_secs(2);
const ASK_TIMEOUT: Duration = Duration::from_secs(30);
/// Time in which the node must have read the history of a filled shop.
const BUILD_TIMEOUT: Duration = Duration::from_secs(3_600);

pub struct LiveWatcher {
    /// Returns only if it fails.
    task: JoinHandle<anyhow::Result<()>>,
    /// The lag of the figures when they arrive, and the time of their requests.
    delays: Rc<RefCell<[Histogram; 2]>>,
}

impl LiveWatcher {
    /// Waits until the figures are complete, and begins to watch them.
    pub async fn start(ground: &Ground) -> anyhow::Result<Self> {
        let (cluster, leader) = (&ground.cluster, ground.read().await.leader());
        let node = leader.context("no node reports that it is the leader: give the admin key")?;
        let client = Client::new(vec![cluster.endpoints[node].clone()], Some(&cluster.shop_key), ASK_TIMEOUT)?;
        let begun = Instant::now();
        while lag_ms(&client).await?.is_none() {
            ensure!(begun.elapsed() < BUILD_TIMEOUT, "the node is still building its figures");
            sleep(INTERVAL).await;
        }
        let delays = Rc::default();
        Ok(Self { task: spawn_local(watch(client, Rc::clone(&delays))), delays })
    }

    /// Returns the lines for the report, after the load.
    pub async fn remarks(self) -> anyhow::Result<Vec<(String, String)>> {
        // A short run can end before the first response.
        wait(Instant::now() + ASK_TIMEOUT, || self.delays.borrow()[0].count() > 0 || self.task.is_finished()).await;
        self.task.abort();
        if let Ok(result) = self.task.await {
            result.context("cannot watch the live figures")?;
        }
        let [lag, request] = self.delays.borrow().each_ref().map(Histogram::summary);
        Ok(vec![("lag of live figures".to_owned(), lag), ("their request".to_owned(), request)])
    }
}

/// Returns `None` while the figures are missing or incomplete.
async fn lag_ms(client: &Client) -> anyhow::Result<Option<u64>> {
    let live = client.get("/api/v2/reports/live").await?.body;
    Ok(live["today"]["lag_ms"].as_u64().filter(|_| live["today"]["building"] == false))
}

async fn watch(client: Client, delays: Rc<RefCell<[Histogram; 2]>>) -> anyhow::Result<()> {
    loop {
        let start = Instant::now();
        let behind_ms = lag_ms(&client).await?.context("a response without today's figures")?;
        let request_us = u64::try_from(start.elapsed().as_micros())?;
        // The node states its lag at some time during the request, so the sum is an upper bound.
        delays.borrow_mut()[0].record(behind_ms.saturating_mul(1_000).saturating_add(request_us));
        delays.borrow_mut()[1].record(request_us);
        sleep_until(start + INTERVAL).await;
    }
}
