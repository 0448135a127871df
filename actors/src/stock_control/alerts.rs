//! Turns the levels of SKUs into alerts, once per crossing.
//!
//! A SKU's latest alert is its stored state, and names the log index of its level. Levels up to that
//! index are skipped, so a new leader can process the same queue again. Each epoch also begins with
//! a *sweep* over all SKUs, because the queue does not survive a restart.

use std::{
    collections::{BTreeMap, btree_map::Entry},
    mem::take,
    time::Duration,
};

use agora_domain::{
    SkuId, Uid,
    catalogue::UNLIMITED_UNITS,
    document::DocumentBody,
    stock::{AlertSettings, AlertStatus, AlertType, SafetyPolicy, StockAlert},
};
use futures_util::future::join_all;

use super::worker::{StockWorker, WorkResult};
use crate::{
    read::{PAGE_MAX, ReadView},
    stock_signals::SeenLevel,
};

/// Pause between rounds, in which levels accumulate.
const INTERVAL: Duration = Duration::from_millis(50);
/// Maximum number of queued levels in one round.
const ROUND_LEVELS_MAX: usize = 1_024;
/// Approximate maximum number of SKUs whose state is cached.
const CACHED_SKUS_MAX: usize = 100_000;

struct WatchedSku {
    own_threshold: Option<u64>,
    is_uncounted: bool,
    last: AlertType,
    /// Earlier levels have been reported, or belong to an earlier policy.
    from_index: u64,
}

pub(super) async fn run(worker: StockWorker) -> WorkResult {
    let signals = &worker.job.leader.node.stock;
    signals.queue.lock().needs_sweep |= signals.alerts_are_on();
    let mut watched = BTreeMap::new();
    // The SKU after which the sweep continues.
    let mut sweep = None;
    loop {
        let (view, mut levels) = {
            let mut queue = signals.queue.lock();
            if take(&mut queue.needs_sweep) {
                sweep = Some(SkuId(Uid(0)));
            }
            if take(&mut queue.has_new_thresholds) || watched.len() > CACHED_SKUS_MAX {
                watched.clear();
            }
            // Under the lock, the view is at most one entry ahead of the queue, so that the sweep
            // skips no level.
            (worker.view()?, queue.levels.iter().take(ROUND_LEVELS_MAX).copied().collect::<Vec<_>>())
        };
        let (last, is_behind) = (levels.last().copied(), levels.len() == ROUND_LEVELS_MAX);
        if sweep.is_some() && !is_behind {
            let page = view.skus(sweep, PAGE_MAX)?;
            sweep = page.items.last().filter(|_| page.more).map(|sku| sku.id);
            // The view can have a new threshold that apply has not announced yet.
            page.items.iter().for_each(|sku| _ = watched.remove(&sku.id));
            levels.extend(page.items.iter().filter_map(|sku| SeenLevel::of(sku, view.index())));
        }
        let alerts = crossings(&view, &levels, &mut watched)?;
        drop(view);
        join_all(alerts.into_values().map(|alerts| raise(&worker, alerts)))
            .await
            .into_iter()
            .collect::<WorkResult>()?;
        signals.queue.lock().levels.retain(|level| Some(*level) > last);
        if is_behind {
            tokio::task::yield_now().await;
            continue;
        }
        tokio::time::sleep(INTERVAL).await;
        if sweep.is_none() {
            signals.levels.notified().await;
        }
    }
}

/// Writes the alerts of one SKU in turn, because each closes the previous one.
async fn raise(worker: &StockWorker, alerts: Vec<StockAlert>) -> WorkResult {
    for alert in alerts {
        worker.create(&alert).await?;
    }
    Ok(())
}

fn crossings(
    view: &ReadView,
    levels: &[SeenLevel],
    watched: &mut BTreeMap<SkuId, WatchedSku>,
) -> WorkResult<BTreeMap<SkuId, Vec<StockAlert>>> {
    let (settings, settings_index) = match view.document::<AlertSettings>(AlertSettings::KIND.only_id().into())? {
        Some(document) => (document.read()?, document.index),
        None => (AlertSettings::default(), 0),
    };
    let mut alerts = BTreeMap::<SkuId, Vec<StockAlert>>::new();
    for level in levels {
        let state = match watched.entry(level.sku) {
            Entry::Occupied(cached) => cached.into_mut(),
            Entry::Vacant(place) => place.insert(WatchedSku::load(view, level.sku)?),
        };
        let available = if state.is_uncounted { UNLIMITED_UNITS } else { level.available };
        if level.index >= state.from_index.max(settings_index)
            && let Some(threshold) = state.own_threshold.or(settings.low_threshold.filter(|_| level.is_sellable))
            && let Some(alert_type) = state.last.next(available, threshold, settings.hysteresis)
            && let Some(sku) = view.sku(level.sku)?
        {
            (state.last, state.from_index) = (alert_type, level.index + 1);
            alerts.entry(sku.id).or_default().push(StockAlert {
                sku_id: sku.id,
                sku_code: sku.terms.code.clone(),
                name: sku.terms.name.clone(),
                alert_type,
                status: if alert_type == AlertType::Back { AlertStatus::Closed } else { AlertStatus::Open },
                available: level.available,
                threshold,
                stock_index: level.index,
                acknowledged_by: None,
            });
        }
    }
    Ok(alerts)
}

impl WatchedSku {
    fn load(view: &ReadView, sku: SkuId) -> WorkResult<Self> {
        let is_uncounted = view.handling_of(sku)?.is_uncounted;
        let mut state = Self { own_threshold: None, is_uncounted, last: AlertType::Back, from_index: 0 };
        if let Some(policy) = view.document::<SafetyPolicy>(SafetyPolicy::id_of(sku).into())? {
            (state.own_threshold, state.from_index) = (policy.read::<SafetyPolicy>()?.low_threshold, policy.index);
        }
        if let Some((_, alert)) = view.latest::<StockAlert>(StockAlert::of(sku))? {
            (state.last, state.from_index) = (alert.alert_type, state.from_index.max(alert.stock_index + 1));
        }
        Ok(state)
    }
}
