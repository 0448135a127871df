//! The information that apply passes to the workers of `stock_control`.
//!
//! While alerts are on, every node keeps the latest levels of SKUs in a queue, and only the leader
//! removes them. So a new leader also knows the crossings that the previous one has not reported.

use std::{
    collections::VecDeque,
    sync::atomic::{AtomicBool, Ordering},
};

use agora_apply::{ApplyFailure, Machine};
use agora_domain::{
    Change, DocumentEvent, Sku, SkuId,
    catalogue::Product,
    document::{DocumentBody, state::parse_body},
    stock::{AlertSettings, SafetyPolicy, StockCheck},
};
use agora_storage::rows::Rows;
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::read::ReadView;

/// Maximum number of queued levels: those of a few seconds under full load.
const LEVELS_MAX: usize = 32_768;

/// The available units of a SKU after a log entry. Sorts in the order of the queue.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SeenLevel {
    pub(crate) index: u64,
    pub(crate) sku: SkuId,
    pub(crate) available: u64,
    pub(crate) is_sellable: bool,
}

impl SeenLevel {
    /// Returns `None` for a SKU without any movement, such as a new one or a bundle.
    pub(crate) fn of(sku: &Sku, index: u64) -> Option<Self> {
        (sku.stock_version > 0).then(|| Self {
            index,
            sku: sku.id,
            available: sku.available_units(),
            is_sellable: sku.terms.sellable,
        })
    }
}

#[derive(Default)]
pub(crate) struct LevelQueue {
    pub(crate) levels: VecDeque<SeenLevel>,
    /// Whether all SKUs must be read, because levels were discarded or the settings have changed.
    pub(crate) needs_sweep: bool,
    pub(crate) has_new_thresholds: bool,
}

#[derive(Default)]
pub(crate) struct StockSignals {
    alerts_are_on: AtomicBool,
    pub(crate) queue: Mutex<LevelQueue>,
    pub(crate) levels: Notify,
    pub(crate) policies: Notify,
    pub(crate) checks: Notify,
}

impl StockSignals {
    pub(crate) fn alerts_are_on(&self) -> bool {
        self.alerts_are_on.load(Ordering::Relaxed)
    }

    /// Must be called after the rows were opened or replaced by a snapshot.
    pub(crate) fn reset(&self, rows: &dyn Rows) {
        self.queue.lock().levels.clear();
        self.switch_alerts(rows);
    }

    /// Must be called after the changes are visible in the rows.
    pub(crate) fn applied(
        &self,
        machine: &mut Machine,
        rows: &dyn Rows,
        index: u64,
        changes: &[Change],
    ) -> Result<(), ApplyFailure> {
        let (mut skus, mut has_settings) = (Vec::new(), false);
        for change in changes {
            let Change::Document(id, event) = change else { continue };
            let DocumentEvent::Written { kind, body, .. } = event.as_ref() else { continue };
            has_settings |= *kind == AlertSettings::KIND.number;
            if *kind == SafetyPolicy::KIND.number {
                skus.extend(parse_body::<SafetyPolicy>(*id, body).map(|policy| policy.sku_id));
                self.policies.notify_one();
            } else if *kind == StockCheck::KIND.number {
                self.checks.notify_one();
            }
        }
        let has_thresholds = has_settings || !skus.is_empty();
        if has_thresholds {
            self.switch_alerts(rows);
        }
        if !self.alerts_are_on() {
            return Ok(());
        }
        // A product decides whether the stock of its SKUs is counted.
        let products = changes.iter().filter_map(|change| {
            let Change::Document(id, event) = change else { return None };
            let DocumentEvent::Written { kind, body, .. } = event.as_ref() else { return None };
            (*kind == Product::KIND.number).then(|| parse_body::<Product>(*id, body).ok())?
        });
        skus.extend(products.flat_map(|product| product.variants).map(|variant| variant.sku_id));
        let has_thresholds = has_thresholds || !skus.is_empty();
        skus.extend(changes.iter().filter_map(|change| if let Change::Sku(id, _) = change { Some(*id) } else { None }));
        skus.sort_unstable();
        skus.dedup();
        let mut queue = self.queue.lock();
        queue.needs_sweep |= has_settings;
        queue.has_new_thresholds |= has_thresholds;
        for id in skus {
            if queue.levels.len() == LEVELS_MAX {
                queue.levels.pop_front();
                queue.needs_sweep = true;
            }
            queue.levels.extend(machine.sku(rows, id)?.and_then(|sku| SeenLevel::of(sku, index)));
        }
        self.levels.notify_one();
        Ok(())
    }

    fn switch_alerts(&self, rows: &dyn Rows) {
        let has_thresholds = ReadView::of(rows).and_then(|view| {
            let settings: AlertSettings = view.content(AlertSettings::KIND.only_id())?.unwrap_or_default();
            Ok(settings.low_threshold.is_some() || view.latest::<SafetyPolicy>(SafetyPolicy::WITH_THRESHOLD)?.is_some())
        });
        // An unreadable threshold must not stop the node. The worker reports it.
        self.alerts_are_on.store(has_thresholds.unwrap_or(true), Ordering::Relaxed);
    }
}
