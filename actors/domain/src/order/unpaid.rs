//! The quotas in which a visitor's order counts until it is substantially paid, shipped or cancelled.
//!
//! The amounts follow from statuses and parts alone, never from times or settings. So the difference
//! that each step books leaves nothing behind.

use std::collections::BTreeMap;

use super::{
    parts::{Part, VisitorOrder},
    state::Order,
    status::OrderStatus,
};
use crate::quota::QuotaKey;

impl Order {
    pub fn is_of_visitor(&self) -> bool {
        self.visitor().is_some()
    }

    pub fn visitor(&self) -> Option<VisitorOrder> {
        self.latest(|part| if let Part::Visitor(visitor) = part { Some(*visitor) } else { None })
    }

    pub fn unpaid_quotas(&self) -> BTreeMap<QuotaKey, u64> {
        let is_unpaid = || self.status().holds_stock() && !self.was_shipped() && !self.is_substantially_paid();
        let Some(visitor) = self.visitor().filter(|_| is_unpaid()) else { return BTreeMap::new() };
        let mut quotas = BTreeMap::from([(QuotaKey::UnpaidOrders(visitor.counter), 1)]);
        if self.restock_of().is_some() {
            let counted = self.holdings().reserved.into_iter().filter(|_| visitor.network.is_some());
            quotas.extend(counted.map(|(sku, units)| (QuotaKey::UnpaidRestocks(sku), u64::from(units))));
            return quotas;
        }
        if let Some(network) = visitor.network {
            for (sku, units) in self.holdings().units() {
                quotas.extend([(QuotaKey::NetworkUnits(network, sku), units), (QuotaKey::Unpaid(sku.0), units)]);
            }
            let promotions = self.bill().into_iter().flat_map(|bill| &bill.promotions);
            let limits = promotions.flat_map(|applied| [QuotaKey::Uses(applied.id), QuotaKey::Budget(applied.id)]);
            let uses = limits.filter_map(|quota| self.use_of(quota));
            quotas.extend(uses.map(|(id, amount)| (QuotaKey::Unpaid(id), amount)));
        }
        if visitor.has_long_to_pay
            || self.step_to(OrderStatus::Confirmed).is_some()
            || self.transit_until_ms().is_some()
            || self.rest_by_transfer_until_ms().is_some()
        {
            quotas.extend(self.holdings().units().into_iter().map(|(sku, units)| (QuotaKey::UnpaidUnits(sku), units)));
        }
        quotas
    }
}
