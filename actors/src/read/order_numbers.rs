//! The short numbers of orders, and the order that has one.
//!
//! The ids of orders with a serial sort like their counts, and after all others (see
//! `order_counter.rs`). So the rows of orders are their own index. After a return of log time, that
//! holds within each run of ids.

use std::ops::{Bound, RangeInclusive};

use agora_apply::schema;
use agora_domain::{
    Kind, OrderId, Uid,
    document::DocumentBody,
    shop::{FIRST_ORDER_NUMBER, OrderNumbering},
    time_returns::IdRun,
};
use agora_storage::{Error, Keyspace, Result};

use super::ReadView;

/// Numbers that are skipped for each second that a lost history may have lasted. A restore counts at
/// least a day, and so skips at least 864,000.
const LOST_ORDERS_PER_SECOND: u64 = 10;

impl ReadView {
    /// # Errors
    /// Those of [`Self::content`].
    pub fn order_numbering(&self) -> Result<OrderNumbering> {
        Ok(self.content(OrderNumbering::KIND.only_id())?.unwrap_or_default())
    }

    /// Returns the number by which people name an order, such as `TEA-1042`. For many orders, use
    /// [`Self::order_numbering`].
    ///
    /// # Errors
    /// Those of [`Self::content`].
    pub fn short_number(&self, order: OrderId) -> Result<String> {
        Ok(self.order_numbering()?.number_of(order))
    }

    /// Returns the lowest count that neither these rows nor a lost history can have given to an order.
    ///
    /// # Errors
    /// Storage errors.
    pub fn next_order_count(&self) -> Result<u64> {
        let last = self.last_order()?;
        let next = last.and_then(OrderId::serial).map_or(FIRST_ORDER_NUMBER, |serial| serial.count + 1);
        let lost_s = agora_raft::lost_seconds(last.map_or(0, |last| last.0.reign()), self.state.reign);
        Ok(next + lost_s * LOST_ORDERS_PER_SECOND)
    }

    /// Returns the order with the highest count.
    pub(crate) fn last_order(&self) -> Result<Option<OrderId>> {
        let mut lasts = Vec::new();
        for run in self.time_returns()?.runs().iter().rev() {
            let last = self.highest_order(run, run.ids.start().0..=run.ids.end().0)?;
            lasts.extend(last);
            // Two returns can postdate orders in turn, so only other runs are newer than all before them.
            if last.is_some() && run.postdated_by.is_none() {
                break;
            }
        }
        Ok(lasts.into_iter().max_by_key(|order| order.serial().map(|serial| serial.count)))
    }

    fn highest_order(&self, run: &IdRun, ids: RangeInclusive<u128>) -> Result<Option<OrderId>> {
        let returns = self.time_returns()?;
        let [from, to] = [ids.start(), ids.end()].map(|id| schema::entity(Kind::Order, *id));
        for row in self.view.scan(Keyspace::Entity, Bound::Included(&from), Bound::Included(&to), true) {
            let id = schema::tail_id(&row?.0).map(Uid).ok_or_else(|| Error::corrupt("an order's row without an id"))?;
            if returns.is_in(run, id) {
                return Ok(Some(OrderId(id)));
            }
        }
        Ok(None)
    }

    /// Returns the orders whose short number a typed text can be, with or without a prefix.
    ///
    /// # Errors
    /// Storage errors.
    pub fn orders_numbered(&self, text: &str) -> Result<Vec<OrderId>> {
        let counts = self.order_numbering()?.counts_in(text);
        counts.into_iter().filter_map(|count| self.order_counted(count).transpose()).collect()
    }

    fn order_counted(&self, count: u64) -> Result<Option<OrderId>> {
        let mut runs = self.time_returns()?.runs();
        // The range of postdated ids can contain very many new ones.
        runs.sort_by_key(|run| run.postdated_by.is_some());
        runs.iter().find_map(|run| self.order_counted_in(run, count).transpose()).transpose()
    }

    /// A binary search over the ids, so it reads at most 129 orders of the run, and each other one once.
    fn order_counted_in(&self, run: &IdRun, count: u64) -> Result<Option<OrderId>> {
        let mut low = run.ids.start().0;
        let mut high = run.ids.end().0;
        let mut probe = high;
        loop {
            let found = self.highest_order(run, low..=probe)?;
            match found.zip(found.and_then(OrderId::serial)) {
                Some((order, serial)) if serial.count == count => return Ok(Some(order)),
                Some((order, serial)) if serial.count > count => high = order.0.0 - 1,
                _ if probe == high => return Ok(None),
                _ => low = probe + 1,
            }
            if low > high {
                return Ok(None);
            }
            probe = low.midpoint(high);
        }
    }
}
