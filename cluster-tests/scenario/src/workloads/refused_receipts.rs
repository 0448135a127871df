//! W16: receipts that are refused for one of their lines, and orders that only those could fill.
//!
//! The other lines are granted and then dropped. An order in between must not get their units.

use std::time::Duration;

use agora_history::{Basket, Op};

use super::{Task, UNKNOWN_SKU};

/// More than other loads keep in stock.
const UNITS: u32 = 5_000;
/// The grants last for microseconds, so all clients send at multiples of this time.
const SEND_INTERVAL_US: u64 = 1_000_000;

pub(super) async fn run(mut task: Task) {
    while task.next().await {
        let op = if task.percent(50) { refused_receipt(&task) } else { prepare_order(&mut task).await };
        let wait_us = SEND_INTERVAL_US - task.cluster.now() % SEND_INTERVAL_US;
        tokio::time::sleep(Duration::from_micros(wait_us)).await;
        task.write(op).await;
    }
}

fn refused_receipt(task: &Task) -> Op {
    let known = task.shop.wide.iter().map(|goods| (goods.id.clone(), UNITS));
    Op::Receive { lines: known.chain([(UNKNOWN_SKU.to_owned(), 1)]).collect() }
}

async fn prepare_order(task: &mut Task) -> Op {
    let sku = task.shop.wide[task.client.id() as usize % task.shop.wide.len()].id.clone();
    let account = task.some_account();
    let basket =
        |units: u32| Basket { account: account.clone(), items: vec![(sku.clone(), units)], hold: false, coupon: None };

    // From a refusal until the next sale, orders ask their SKU twice. The second time would be too late.
    task.write(Op::Receive { lines: vec![(sku.clone(), 1)] }).await;
    task.place(basket(1)).await;
    Op::Place(basket(UNITS))
}
