//! The stock that an order holds, its locations, and the stock behind its lines.

use std::{collections::BTreeMap, sync::Arc};

use serde_json::json;

use super::{
    decision::status_refusal,
    goods::{LineUnits, Parcel},
    parts::{Holdings, Part},
    state::Order,
    status::OrderStatus,
};
use crate::{
    document::CodedRefusal,
    id::SkuId,
    sku::{LocatedUnits, LocationId},
    stock::{BundleComponent, SkuPolicies, SkuPolicy, units_of},
};

type UnitsByPlace = BTreeMap<(SkuId, LocationId), u32>;

struct HeldStock {
    holdings: Holdings,
    /// Maximum number of reserved units at each place. All others are at the default location.
    allocation: UnitsByPlace,
}

impl HeldStock {
    fn of(order: &Order) -> Self {
        let mut stock = Self { holdings: order.original_holdings(), allocation: UnitsByPlace::new() };
        for (step, part) in &order.parts {
            match part {
                Part::Replaced { .. } => stock.allocation.clear(),
                Part::Allocation(places) => {
                    stock.allocation.clear();
                    for units in places {
                        *stock.allocation.entry((units.sku_id, units.location_id)).or_default() += units.quantity;
                    }
                }
                Part::Refund(refund) if !order.was_shipped_by(*step) => drop(stock.holdings.split_off(&refund.units)),
                Part::Withdrawn(withdrawn) => drop(stock.holdings.split_off(&withdrawn.units)),
                Part::Reduction(reduction) => drop(stock.holdings.split_off(&reduction.units)),
                Part::Parcel(parcel) => stock.send(parcel),
                _ => {}
            }
        }
        stock
    }

    fn places(&self) -> UnitsByPlace {
        let mut places = UnitsByPlace::new();
        for &(sku, mut left) in &self.holdings.reserved {
            for (place, units) in self.allocation.iter().filter(|((allocated, _), _)| *allocated == sku) {
                places.insert(*place, left.min(*units));
                left = left.saturating_sub(*units);
            }
            *places.entry((sku, LocationId::DEFAULT)).or_default() += left;
        }
        places.retain(|_, units| *units > 0);
        places
    }

    /// Removes the units of a parcel: first those at its location, then those without stock, and
    /// last those that are reserved elsewhere.
    fn send(&mut self, parcel: &Parcel) {
        self.allocation = self.places();
        let mut missing = parcel.units.clone();
        for (sku, missing) in &mut missing {
            let reserved = self.holdings.reserved.iter_mut().find(|(reserved, _)| reserved == sku);
            if let Some(((_, reserved), here)) = reserved.zip(self.allocation.get_mut(&(*sku, parcel.location))) {
                let taken = (*here).min(*missing);
                [reserved, here, missing].into_iter().for_each(|units| *units -= taken);
            }
        }
        self.holdings.split_off(&missing);
    }
}

impl Order {
    /// Returns what the order took, without its parcels and the units that were refunded or removed
    /// unshipped.
    pub fn holdings(&self) -> Holdings {
        HeldStock::of(self).holdings
    }

    /// Returns the units that are reserved for the order now.
    pub fn reserved_at(&self) -> Vec<LocatedUnits> {
        if self.status().holds_stock() { located(HeldStock::of(self).places()) } else { Vec::new() }
    }

    /// Returns the reserved units that have left in the step to `SHIPPED`, and in no parcel.
    pub(super) fn shipped_without_parcel(&self) -> Vec<LocatedUnits> {
        self.step_to(OrderStatus::Shipped).map_or_else(Vec::new, |_| located(HeldStock::of(self).places()))
    }

    /// Returns the stock behind units of existing lines.
    ///
    /// # Errors
    /// The order is older than feature level 7, and the components of its bundles have changed.
    pub fn stock_of(&self, lines: &[LineUnits], policies: &SkuPolicies) -> Result<Vec<(SkuId, u32)>, CodedRefusal> {
        let (recorded, taken) = (self.bundles(), self.original_holdings().units());
        let sold = self.lines.iter().map(|line| (line.sku, line.quantity));
        let named = lines.iter().map(|line| (self.lines[line.line_id as usize - 1].sku, line.quantity));
        // Goods that were not counted at the time of the order are not among its holdings.
        let counted = |mut units: BTreeMap<SkuId, u64>| {
            units.retain(|sku, _| taken.contains_key(sku));
            units
        };
        if counted(units_of(&recorded, sold.clone())) == taken {
            return Ok(listed(counted(units_of(&recorded, named))));
        }
        // Older orders have only the sum of their components, so bundles must still give that sum.
        let units = if units_of(policies, sold.clone()) == taken {
            units_of(policies, named)
        } else if named.clone().eq(sold) {
            taken
        } else if named.clone().all(|(sku, _)| taken.contains_key(&sku)) {
            units_of(&recorded, named)
        } else {
            let reason = "has a bundle whose components have changed since: include all units, or refund an amount";
            return Err(status_refusal(self, reason, json!({})));
        };
        Ok(listed(units))
    }

    /// Returns the stock behind unshipped units. The last ones take all that the order holds.
    pub(super) fn unshipped_stock_of(
        &self,
        lines: &[LineUnits],
        policies: &SkuPolicies,
    ) -> Result<Vec<(SkuId, u32)>, CodedRefusal> {
        if lines == self.unshipped_lines() {
            Ok(listed(self.holdings().units()))
        } else {
            self.stock_of(lines, policies)
        }
    }

    /// Returns the components that its bundles had at the time of the order.
    pub fn bundles(&self) -> SkuPolicies {
        let recorded = self.latest(|part| match part {
            Part::Bundles(components) => Some(components.as_slice()),
            Part::Replaced { .. } => Some([].as_slice()),
            _ => None,
        });
        let mut bundles = SkuPolicies::new();
        for &(bundle, sku_id, quantity) in recorded.unwrap_or_default() {
            let policy: &mut SkuPolicy = Arc::make_mut(bundles.entry(bundle).or_default());
            policy.bundle.push(BundleComponent { sku_id, quantity });
        }
        bundles
    }

    /// Divides the units that can be shipped into one parcel for each location. Units that no single
    /// location has reserved, such as backorders, are in a further one. Uncounted goods are in the first.
    pub fn proposed_parcels(&self, policies: &SkuPolicies) -> Vec<(LocationId, Vec<LineUnits>)> {
        let mut places = HeldStock::of(self).places();
        let first = places.keys().next().map_or(LocationId::DEFAULT, |(_, location)| *location);
        let mut parcels: BTreeMap<LocationId, _> = places.keys().map(|(_, location)| (*location, Vec::new())).collect();
        let mut rest = self.shippable_lines();
        for line in &mut rest {
            let Ok(each) = self.stock_of(&[LineUnits { quantity: 1, ..*line }], policies) else { continue };
            for (location, lines) in &mut parcels {
                let fitting = each.iter().map(|(sku, each)| places.get(&(*sku, *location)).unwrap_or(&0) / each);
                let quantity = fitting.min().unwrap_or(u32::MAX).min(line.quantity);
                for (sku, each) in &each {
                    places.entry((*sku, *location)).and_modify(|units| *units -= each * quantity);
                }
                lines.extend((quantity > 0).then_some(LineUnits { quantity, ..*line }));
                line.quantity -= quantity;
            }
        }
        rest.retain(|line| line.quantity > 0);
        parcels.into_iter().chain([(first, rest)]).filter(|(_, lines)| !lines.is_empty()).collect()
    }

    /// Returns the units that a parcel can take now.
    pub(super) fn shippable_lines(&self) -> Vec<LineUnits> {
        let lines = OrderStatus::TO_SHIP.contains(&self.status()).then(|| self.line_progress());
        LineUnits::list(lines.iter().flatten().map(|line| line.free(false)))
    }
}

fn located(places: UnitsByPlace) -> Vec<LocatedUnits> {
    places.into_iter().map(|((sku_id, location_id), quantity)| LocatedUnits { sku_id, location_id, quantity }).collect()
}

fn listed(units: BTreeMap<SkuId, u64>) -> Vec<(SkuId, u32)> {
    units.into_iter().map(|(sku, units)| (sku, u32::try_from(units).unwrap_or(u32::MAX))).collect()
}
