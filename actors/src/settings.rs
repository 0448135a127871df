//! The general settings that decisions need, in the memory of every node.
//!
//! They are updated when an entry is applied, before any client receives its answer. So an order
//! that a client places after a change is decided by the new settings, and reading them costs an
//! order neither a message nor a row.

use std::sync::{
    Arc, OnceLock,
    atomic::{AtomicI64, AtomicU64, AtomicUsize, Ordering},
};

use agora_apply::schema;
use agora_domain::{
    Change, Document, DocumentEvent, OrderId,
    document::{
        DocumentBody,
        state::{UnreadableBody, parse_body},
    },
    id::OrderSerial,
    shop::{GeneralSettings, MaintenancePlan, MaintenanceWindow, OrderNumbering},
};
use agora_storage::rows::Rows;
use parking_lot::RwLock;

/// The settings as of the last applied entry.
#[derive(Debug, Default)]
pub struct SettingsInForce {
    /// Time after which an unpaid order expires, in milliseconds; 0 if it was not set.
    order_ttl_ms: AtomicU64,
    start_at: AtomicU64,
    prefix_place: AtomicUsize,
    prefixes: [OnceLock<String>; OrderSerial::PREFIXES_MAX],
    maintenance: RwLock<Arc<MaintenancePlan>>,
    /// The end of the last maintenance window; 0 without any.
    maintenance_until_ms: AtomicI64,
}

impl SettingsInForce {
    /// Returns the time after which an unpaid order expires, if it was set.
    pub(crate) fn order_ttl_ms(&self) -> Option<u64> {
        Some(self.order_ttl_ms.load(Ordering::Relaxed)).filter(|ttl_ms| *ttl_ms > 0)
    }

    /// Returns the lowest count of a new order, and the place of its prefix.
    pub(crate) fn numbering(&self) -> (u64, usize) {
        (self.start_at.load(Ordering::Relaxed), self.prefix_place.load(Ordering::Acquire))
    }

    pub(crate) fn short_no(&self, order: OrderId) -> Option<String> {
        let serial = order.serial()?;
        let Some(at) = serial.prefix.checked_sub(1) else { return Some(serial.text(None)) };
        self.prefixes.get(at)?.get().map(|prefix| serial.text(Some(prefix)))
    }

    pub(crate) fn maintenance(&self) -> Arc<MaintenancePlan> {
        Arc::clone(&self.maintenance.read())
    }

    /// Takes a lock only while a window is planned or active.
    pub(crate) fn is_in_maintenance(&self, now_ms: i64) -> bool {
        now_ms < self.maintenance_until_ms.load(Ordering::Relaxed) && self.maintenance.read().active(now_ms).is_some()
    }

    /// Reads the settings from the rows, for example after a snapshot was installed.
    ///
    /// # Errors
    /// Storage errors.
    pub(crate) fn load(&self, rows: &dyn Rows) -> agora_storage::Result<()> {
        let document: Option<Document> = schema::load(rows, GeneralSettings::KIND.only_id().0)?;
        self.set(document.as_ref().map_or(Ok(GeneralSettings::default()), Document::read));
        let document: Option<Document> = schema::load(rows, OrderNumbering::KIND.only_id().0)?;
        self.set_numbering(document.as_ref().map_or(Ok(OrderNumbering::default()), Document::read));
        let document: Option<Document> = schema::load(rows, MaintenancePlan::KIND.only_id().0)?;
        self.set_maintenance(document.as_ref().map_or(Ok(MaintenancePlan::default()), Document::read));
        Ok(())
    }

    /// Updates the settings after an entry was applied.
    pub(crate) fn applied(&self, changes: &[Change]) {
        for change in changes {
            if let Change::Document(id, event) = change
                && let DocumentEvent::Written { kind, body, .. } = event.as_ref()
            {
                if *kind == GeneralSettings::KIND.number {
                    self.set(parse_body(*id, body));
                } else if *kind == OrderNumbering::KIND.number {
                    self.set_numbering(parse_body(*id, body));
                } else if *kind == MaintenancePlan::KIND.number {
                    self.set_maintenance(parse_body(*id, body));
                }
            }
        }
    }

    fn set_maintenance(&self, plan: Result<MaintenancePlan, UnreadableBody>) {
        match plan {
            Ok(plan) => {
                let until_ms = plan.windows.iter().map(MaintenanceWindow::until_ms).max().unwrap_or(0);
                *self.maintenance.write() = Arc::new(plan);
                self.maintenance_until_ms.store(until_ms, Ordering::Relaxed);
            }
            Err(error) => tracing::error!(%error, "cannot read the maintenance windows; keeping the previous ones"),
        }
    }

    fn set_numbering(&self, numbering: Result<OrderNumbering, UnreadableBody>) {
        match numbering {
            Ok(numbering) => {
                for (known, prefix) in self.prefixes.iter().zip(&numbering.prefixes) {
                    known.get_or_init(|| prefix.clone());
                }
                self.start_at.store(numbering.start_at, Ordering::Relaxed);
                self.prefix_place.store(numbering.prefix_place(), Ordering::Release);
            }
            Err(error) => tracing::error!(%error, "cannot read the numbering of orders; keeping the previous one"),
        }
    }

    fn set(&self, settings: Result<GeneralSettings, UnreadableBody>) {
        match settings {
            Ok(settings) => {
                let ttl_ms = settings.normal_order_overtime.map_or(0, |overtime| overtime.ms);
                self.order_ttl_ms.store(ttl_ms, Ordering::Relaxed);
            }
            Err(error) => tracing::error!(%error, "cannot read the settings of the shop; keeping the previous ones"),
        }
    }
}
