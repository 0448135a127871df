//! Gives orders their ids, which contain their short numbers, without a row.
//!
//! **A higher count has a higher id**, unless a return of log time lies between the two. An epoch begins
//! after its fence, with the time and the count of the last order in the rows.

use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering::SeqCst},
};

use agora_domain::{OrderId, SkuId, document::AUDIT_LEVEL, id::OrderSerial};
use agora_storage::{Error, Result, rows::Rows};
use parking_lot::Mutex;

use crate::{read::ReadView, settings::SettingsInForce};

/// The counter of a node, which it uses while it leads.
#[derive(Debug, Default)]
pub struct OrderCounter {
    settings: Arc<SettingsInForce>,
    position: Mutex<CounterPosition>,
    /// One bit for all SKUs whose ids end alike: whether the last order of one has failed.
    failing: AtomicU64,
}

#[derive(Debug, Default)]
struct CounterPosition {
    /// The latest reign that has read the rows.
    reign: u64,
    has_serials: bool,
    next: u64,
    /// The time of the last id.
    clock_ms: i64,
}

impl CounterPosition {
    /// The feature level changes only with a fence.
    fn begin(&mut self, view: &ReadView, reign: u64) -> Result<()> {
        let returns = view.time_returns()?;
        *self = Self {
            reign,
            has_serials: view.state().feature_level >= AUDIT_LEVEL,
            next: self.next.max(view.next_order_count()?),
            clock_ms: view.last_order()?.map_or(0, |last| returns.id_ms(last.0)),
        };
        Ok(())
    }

    fn count(&mut self, now_ms: i64, (start_at, prefix): (u64, usize)) -> Option<OrderId> {
        let count = self.next.max(start_at);
        self.next = count + 1;
        self.clock_ms = self.clock_ms.max(now_ms);
        OrderSerial { count, prefix }.id(self.clock_ms, self.reign)
    }
}

fn bits_of(items: &[(SkuId, u32)]) -> u64 {
    items.iter().fold(0, |bits, (sku, _)| bits | (1_u64 << (sku.0.0 % 64)))
}

impl OrderCounter {
    pub(crate) fn new(settings: Arc<SettingsInForce>) -> Self {
        Self { settings, ..Self::default() }
    }

    /// Returns the next id; `None` below feature level 8, and in a reign that is over.
    pub(crate) fn take(&self, rows: &dyn Rows, now_ms: i64, reign: u64) -> Result<Option<OrderId>> {
        let mut position = self.position.lock();
        if position.reign < reign {
            position.begin(&ReadView::of(rows)?, reign)?;
        }
        if position.reign > reign || !position.has_serials {
            return Ok(None);
        }
        let id = position.count(now_ms, self.settings.numbering());
        id.map(Some).ok_or_else(|| Error::corrupt("all order numbers are used"))
    }

    /// Whether an order of these SKUs is likely to fail, and so to waste its number.
    pub(crate) fn may_fail(&self, items: &[(SkuId, u32)]) -> bool {
        self.failing.load(SeqCst) & bits_of(items) != 0
    }

    pub(crate) fn note_failure(&self, items: &[(SkuId, u32)]) {
        self.failing.fetch_or(bits_of(items), SeqCst);
    }

    pub(crate) fn note_success(&self, items: &[(SkuId, u32)]) {
        self.failing.fetch_and(!bits_of(items), SeqCst);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// bossanova808/CommerceFriendlyOrderNumbers #4: a later order had the lower number.
    #[test]
    fn ids_sort_like_their_counts_whatever_times_the_requests_have_read() {
        let mut position = CounterPosition::default();
        let lags_ms = [0, 7, 300, 900].into_iter().cycle();
        let times_ms = (1_000..21_000).zip(lags_ms).map(|(now_ms, lag_ms)| now_ms - lag_ms);
        let mut ids = Vec::from_iter(times_ms.map(|time_ms| position.count(time_ms, (0, 0)).unwrap()));
        ids.sort_unstable();
        assert!(ids.iter().map(|id| id.serial().unwrap().count).eq(0..20_000));
    }
}
