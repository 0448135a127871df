//! Calculates the safety stock of dynamic policies: at once when one is set, and then every hour.

use std::{collections::BTreeMap, time::Duration};

use agora_domain::{Change, SkuId, document::ListKey, sku::LocationId, stock::SafetyPolicy};

use super::worker::{StockWorker, WorkResult};
use crate::read::PAGE_MAX;

const INTERVAL: Duration = Duration::from_secs(3_600);
const DAY_MS: i64 = 86_400_000;
/// Minimum number of days that count for a new SKU. One day alone has no deviation.
const DAYS_MIN: usize = 7;
/// Maximum number of movements that one calculation reads. If there are more, fewer days count.
const MOVEMENTS_MAX: usize = 200_000;

pub(super) async fn calculate_new(worker: StockWorker) -> WorkResult {
    loop {
        calculate_all(&worker, SafetyPolicy::UNCALCULATED).await?;
        worker.job.leader.node.stock.policies.notified().await;
    }
}

pub(super) async fn recalculate(worker: StockWorker) -> WorkResult {
    loop {
        calculate_all(&worker, SafetyPolicy::DYNAMIC).await?;
        tokio::time::sleep(INTERVAL).await;
    }
}

async fn calculate_all(worker: &StockWorker, list: ListKey) -> WorkResult {
    let mut after = None;
    loop {
        let Some(document) = worker.view()?.documents::<SafetyPolicy>(list, after, 1)?.items.pop() else {
            return Ok(());
        };
        after = Some(document.id);
        let policy: SafetyPolicy = document.read()?;
        let sales = daily_sales(worker, policy.sku_id, policy.window_days.unwrap_or_default() as usize).await?;
        let Some(sku) = worker.view()?.sku(policy.sku_id)? else { continue };
        let (levels, inputs): (Vec<_>, Vec<_>) = sales
            .iter()
            .filter_map(|(at, sales)| {
                let (level, inputs) = policy.calculate(*at, sales)?;
                Some((policy.limited(level, sales, sku.locations().at(*at).unreserved()), inputs))
            })
            .unzip();
        if policy.computed.is_none() || inputs != policy.inputs || levels != policy.locations {
            worker.perform::<SafetyPolicy>(&document, &(levels, inputs)).await?;
        }
    }
}

/// Returns the units that each location has shipped, in periods of 24 hours backwards from now.
async fn daily_sales(
    worker: &StockWorker,
    sku: SkuId,
    window_days: usize,
) -> WorkResult<BTreeMap<LocationId, Vec<u64>>> {
    let (view, now_ms) = (worker.view()?, worker.job.log_time_ms());
    let days_ago = |time_ms: i64| ((now_ms - time_ms).max(0) / DAY_MS) as usize;
    let days = (days_ago(sku.0.time_ms()) + 1).max(DAYS_MIN).min(window_days);
    let (mut sales, mut before, mut day) = (BTreeMap::<LocationId, Vec<u64>>::new(), None, 0);
    let (after, _) = view.indexes_around(now_ms - days as i64 * DAY_MS)?;
    for _ in 0..MOVEMENTS_MAX / PAGE_MAX {
        let (page, last) = worker.read(&view, move |view| view.latest_of_sku(sku, after, before, PAGE_MAX)).await?;
        for item in page.items {
            day = days_ago(item.time_ms);
            if day < days
                && let Change::Sku(_, event) = &item.fact.change
                && let Some(movement) = event.movement()
                && let shipped @ 1.. = movement.effect().shipped
            {
                sales.entry(movement.location).or_insert_with(|| vec![0; days])[day] += shipped.unsigned_abs();
            }
        }
        if day >= days || !page.more {
            return Ok(sales);
        }
        before = last;
    }
    // The oldest day that was read is incomplete.
    sales.values_mut().for_each(|sales| sales.truncate(day.max(1)));
    Ok(sales)
}
