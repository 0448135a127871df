//! A rush of virtual buyers for a flash sale. A rehearsal runs it on a copy of a shop.
//!
//! A fixed number of buyers act at once, without pauses. When one has finished, the next begins.

mod buyer;
mod plan;
mod tally;

use std::{cell::RefCell, convert::Infallible, time::Duration};

use agora_client::Client;
use anyhow::anyhow;
use futures_util::future::{join_all, try_join_all};
use serde_json::Value;
use tokio::time::{Instant, sleep};

pub use self::plan::RushPlan;
use self::{
    buyer::RushBuyer,
    tally::{Miss, RushTally},
};
use crate::ground::Cluster;

const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);
const ACTORS: &str = "/api/v2/cluster/actors?limit=10";

/// Returns the report. `progress` receives a preliminary one every second.
pub async fn run(plan: &RushPlan, cluster: &Cluster, progress: &dyn Fn(Value)) -> anyhow::Result<Value> {
    let admin = Client::new(cluster.endpoints.clone(), cluster.admin_key.as_deref(), Duration::from_secs(10))?;
    let tally = RefCell::new(RushTally::default());
    let mut buyers: Vec<_> = (0..plan.at_once as usize).map(|at| RushBuyer::new(plan, &tally, cluster, at)).collect();
    let customers = prepare(plan, &mut buyers).await;
    let customers = customers.map_err(|miss| anyhow!("cannot create the buyers: {}: {}", miss.code, miss.detail))?;
    tally.take();
    let (begun, numbers) = (Instant::now(), RefCell::new(0..plan.buyers as u32));
    let next = || numbers.borrow_mut().next();
    let buying = join_all(buyers.iter_mut().map(async |buyer| {
        while let Some(number) = next() {
            let result = buyer.buy(number, customers.get(number as usize), begun).await;
            tally.borrow_mut().finished(result);
        }
    }));
    let report = async || {
        let duration = begun.elapsed();
        // An overloaded leader may not respond. The report then has the actor of an earlier second.
        if let Ok(actors) = admin.get(ACTORS).await {
            tally.borrow_mut().observed(&actors.body);
        }
        tally.borrow().report(plan.units, &plan.currency, duration)
    };
    let watch = async || -> Infallible {
        loop {
            sleep(PROGRESS_INTERVAL).await;
            progress(report().await);
        }
    };
    tokio::select! {
        _ = buying => {}
        _ = watch() => {}
        () = sleep(Duration::from_millis(plan.duration_ms_max)) => {}
    }
    Ok(report().await)
}

/// Opens the connections and warms the nodes up, as visitors do before a sale. Returns the ids of new customers.
async fn prepare(plan: &RushPlan, buyers: &mut [RushBuyer<'_>]) -> Result<Vec<Value>, Miss> {
    let each = if plan.has_customers { plan.buyers.div_ceil(plan.at_once) + 1 } else { 0 };
    let made = try_join_all(buyers.iter_mut().map(async |buyer| {
        let mut customers = Vec::new();
        for _ in 0..each {
            customers.push(buyer.create_customer().await?);
        }
        // The buyers meet the same rejection, and the report shows it.
        let _ = buyer.fill_cart(customers.pop().as_ref()).await;
        Ok::<_, Miss>(customers)
    }));
    Ok(made.await?.concat())
}
