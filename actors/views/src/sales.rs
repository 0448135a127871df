//! Sales of any period, calculated from the table of orders.
//!
//! Everything counts for the time at which the order was placed, also if it was paid or cancelled
//! later. So a figure of the past can still change, and always equals the list of orders that it
//! links to. Test orders are counted separately.

use std::cmp::Reverse;

use agora_domain::{Currency, SkuId};

use crate::{
    id_hash::{IdMap, IdSet},
    orders::{IS_TEST, OrderEntry, OrderTable, first_id_at},
    paged::TablePass,
};

/// Key figures of a period. Money is that of orders in one currency.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SalesFigures {
    /// Orders that were neither cancelled nor refunded in full.
    pub orders: u64,
    /// Customers who placed them.
    pub customers: u64,
    /// Total of the paid orders that were not cancelled, less refunds.
    pub revenue_minor: i64,
    /// Number of orders that make up the revenue.
    pub paid_orders: u64,
    /// Units in these orders.
    pub units: u64,
    /// All orders, also cancelled ones.
    pub placed: u64,
    /// Orders that were paid, also if they were cancelled afterwards.
    pub paid: u64,
    pub shipped: u64,
}

/// Units of a SKU that were sold in a period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BestSeller {
    pub sku: SkuId,
    pub units: u64,
    pub revenue_minor: i64,
}

impl OrderTable {
    fn placed_between(&self, from_ms: i64, until_ms: i64) -> TablePass<'_, OrderEntry> {
        self.orders.pass(first_id_at(from_ms)..first_id_at(until_ms))
    }

    /// Returns the number of test orders that were not cancelled, and their money in one currency.
    pub fn test_sales(&self, from_ms: i64, until_ms: i64, currency: Currency) -> (u64, i64) {
        let paid = self.placed_between(from_ms, until_ms).marked(IS_TEST).select(|_, order| {
            let paid_minor = if order.was_paid && order.currency == currency { order.net_minor } else { 0 };
            (!order.is_cancelled()).then_some(paid_minor)
        });
        paid.fold((0, 0), |(count, minor), paid_minor| (count.saturating_add(1), minor.saturating_add(paid_minor)))
    }

    /// Returns the number of orders that were not cancelled, for each step. `steps` are the times at
    /// which the steps begin, in ascending order, and the end of the last one.
    pub fn orders_per_step(&self, steps: &[i64]) -> Vec<u64> {
        let mut counts = vec![0_u64; steps.len().saturating_sub(1)];
        let [first, .., last] = steps else { return counts };
        let times = self.placed_between(*first, *last).select(|_, order| {
            (!order.is_test && !order.is_cancelled() && !order.is_replacement).then(|| order.id.0.time_ms())
        });
        for time_ms in times {
            let begun = steps.partition_point(|step| *step <= time_ms);
            if let Some(count) = begun.checked_sub(1).and_then(|step| counts.get_mut(step)) {
                *count = count.saturating_add(1);
            }
        }
        counts
    }

    /// Returns the key figures of the orders that were placed from `from_ms` and before `until_ms`.
    pub fn sales(&self, from_ms: i64, until_ms: i64, currency: Currency) -> SalesFigures {
        let mut sales = SalesFigures::default();
        let mut customers = IdSet::default();
        let add = |sum: &mut u64, more: u64| *sum = sum.saturating_add(more);
        let mut placed = self.placed_between(from_ms, until_ms);
        while let Some((_, order)) = placed.advance() {
            if order.is_test {
                continue;
            }
            let is_revenue = order.was_paid && !order.is_cancelled() && order.currency == currency;
            if is_revenue {
                sales.revenue_minor = sales.revenue_minor.saturating_add(order.net_minor);
            }
            if order.is_replacement {
                continue;
            }
            add(&mut sales.placed, 1);
            add(&mut sales.paid, order.was_paid.into());
            add(&mut sales.shipped, order.was_shipped.into());
            if order.is_cancelled() {
                continue;
            }
            add(&mut sales.orders, 1);
            customers.insert(order.account);
            if is_revenue {
                add(&mut sales.paid_orders, 1);
                add(&mut sales.units, order.lines.iter().map(|line| u64::from(line.quantity)).sum());
            }
        }
        sales.customers = customers.len() as u64;
        sales
    }

    /// Returns the SKUs of which most units were sold, the best first.
    pub fn best_sellers(&self, from_ms: i64, until_ms: i64, currency: Currency, limit: usize) -> Vec<BestSeller> {
        let mut sold: IdMap<SkuId, (u64, i64)> = IdMap::default();
        let mut placed = self.placed_between(from_ms, until_ms);
        while let Some((_, order)) = placed.advance() {
            if order.is_test {
                continue;
            }
            if !order.was_paid || order.is_cancelled() || order.currency != currency || order.is_replacement {
                continue;
            }
            for line in &order.lines {
                let (units, revenue_minor) = sold.entry(line.sku).or_default();
                *units = units.saturating_add(line.quantity.into());
                *revenue_minor = revenue_minor.saturating_add(line.total_minor);
            }
        }
        let mut sold: Vec<BestSeller> =
            sold.into_iter().map(|(sku, (units, revenue_minor))| BestSeller { sku, units, revenue_minor }).collect();
        sold.retain(|one| one.units > 0);
        sold.sort_unstable_by_key(|one| Reverse((one.units, one.revenue_minor, one.sku)));
        sold.truncate(limit);
        sold
    }
}

#[cfg(test)]
mod tests {
    use agora_domain::{AccountId, OrderId, OrderStatus, Uid};

    use super::*;
    use crate::orders::OrderedUnits;

    const MINUTE_MS: i64 = 60_000;

    fn table() -> OrderTable {
        let mut table = OrderTable::default();
        let orders = [
            (0, 1, 100, OrderStatus::Created, false),
            (1, 1, 200, OrderStatus::Paid, true),
            (1, 2, 300, OrderStatus::Cancelled, true),
            (3, 2, 400, OrderStatus::Completed, true),
            (9, 3, 500, OrderStatus::Paid, true),
        ];
        for (number, (minute, account, total_minor, status, was_paid)) in (1..).zip(orders) {
            let line = OrderedUnits { sku: SkuId(Uid(number % 2)), quantity: 2, total_minor };
            table.insert(OrderEntry {
                id: OrderId(Uid::new(minute * MINUTE_MS + 5, 1, number as u64)),
                account: AccountId(Uid(account)),
                total_minor,
                net_minor: total_minor,
                saved_minor: 0,
                recipient: crate::contacts::ContactEntry::default(),
                tracking_no: None,
                has_reversal: false,
                needs_valuation: false,
                currency: Currency::CNY,
                status,
                was_paid,
                was_shipped: status.is_shipped(),
                changed_ms: 0,
                is_replacement: false,
                is_test: false,
                lines: vec![line],
                tags: Vec::new(),
            });
        }
        table
    }

    #[test]
    fn figures_are_those_of_the_period() {
        let sales = table().sales(0, 5 * MINUTE_MS, Currency::CNY);
        let expected = SalesFigures {
            orders: 3,
            customers: 2,
            revenue_minor: 600,
            paid_orders: 2,
            units: 4,
            placed: 4,
            paid: 3,
            shipped: 1,
        };
        assert_eq!(sales, expected);
        assert_eq!(table().sales(20 * MINUTE_MS, 30 * MINUTE_MS, Currency::CNY), SalesFigures::default());
    }

    #[test]
    fn steps_add_up_to_the_number_of_orders() {
        let steps = [0, 1, 2, 4].map(|minute| minute * MINUTE_MS);
        assert_eq!(table().orders_per_step(&steps), [1, 1, 1]);
        assert_eq!(table().orders_per_step(&steps[..1]), [0_u64; 0]);
    }

    #[test]
    fn best_sellers_are_paid_and_sorted_by_units() {
        let best = table().best_sellers(0, 10 * MINUTE_MS, Currency::CNY, 5);
        let sold = |sku, units, revenue_minor| BestSeller { sku: SkuId(Uid(sku)), units, revenue_minor };
        assert_eq!(best, [sold(0, 4, 600), sold(1, 2, 500)]);
    }
}
