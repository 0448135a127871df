//! The limits of promotions and SKUs that an order still uses after reductions and cancellations.
//!
//! Invariant: the steps of an order together never release more of a quota than it has taken.

use std::collections::BTreeMap;

use super::{Part, kept_benefits::discount_on, state::Order};
use crate::{
    id::Uid,
    pricing::{Bill, PromotionType},
    quota::QuotaKey,
    stock::units_of,
};

impl Order {
    /// Whether reductions have removed all units, as after a refused parcel.
    pub fn is_reduced_to_nothing(&self) -> bool {
        self.lines.iter().zip(1..).all(|(line, id)| self.removed_quantity(id) == line.quantity)
    }

    /// Returns ids and amounts of the quotas that the order has taken, less the share of the units that
    /// reductions have removed: nobody has paid for those.
    pub fn used_quotas(&self) -> Vec<(Uid, u64)> {
        let mut quotas = self.original_holdings().quotas;
        let Some(bill) = self.bill().filter(|_| self.reductions().next().is_some()) else { return quotas };
        if self.is_reduced_to_nothing() {
            return Vec::new();
        }
        let removed = self.removed_uses(bill);
        quotas.retain_mut(|(id, amount)| {
            *amount = amount.saturating_sub(removed.get(id).copied().unwrap_or(0));
            *amount > 0
        });
        quotas
    }

    /// Returns the share of the purchase limits that belongs to the `lost` units of each line.
    fn purchases_of(&self, bill: &Bill, lost: impl Fn(u32) -> u32) -> BTreeMap<Uid, u64> {
        let purchased = bill.lines.iter().zip(1..).filter(|(line, _)| !line.gift);
        let purchased = purchased.map(|(line, id)| (line.sku, lost(id)));
        let mut units = units_of(&self.bundles(), purchased.clone());
        // A purchase limit counts the bundles as well as their components.
        for (sku, quantity) in purchased {
            units.entry(sku).or_insert(quantity.into());
        }
        let of_sku = |(sku, units)| (QuotaKey::Purchased(sku, self.account).id(), units);
        units.into_iter().map(of_sku).collect()
    }

    fn removed_uses(&self, bill: &Bill) -> BTreeMap<Uid, u64> {
        let mut removed = self.purchases_of(bill, |id| self.removed_quantity(id));
        for (applied, position) in bill.promotions.iter().zip(0..) {
            let (mut uses, minor) = share_of_lost(bill, position, |id| self.removed_quantity(id));
            if !applied.is_flash_sale {
                let mut lines = applied.line_ids.iter().chain(&applied.gift_line_ids);
                let has_no_units = lines.all(|&id| self.removed_quantity(id) == bill.lines[id as usize - 1].quantity);
                // The rest of the order keeps its free shipping.
                uses = (has_no_units && applied.kind != PromotionType::FreeShipping).into();
            }
            removed.extend([
                (QuotaKey::Uses(applied.id).id(), uses),
                (QuotaKey::CustomerUses(applied.id, self.account).id(), uses),
                (QuotaKey::Budget(applied.id).id(), minor),
            ]);
        }
        removed
    }

    /// Returns ids and amounts of the quotas that a reduction from this order to `after` returns.
    pub fn quotas_released_by_reduction(&self, after: &Self) -> Vec<(Uid, u64)> {
        let kept: BTreeMap<Uid, u64> = after.used_quotas().into_iter().collect();
        let released = |(id, was): (Uid, u64)| (id, was.saturating_sub(kept.get(&id).copied().unwrap_or(0)));
        self.used_quotas().into_iter().map(released).filter(|(_, amount)| *amount > 0).collect()
    }

    /// Returns ids and amounts of the purchase limits that a step from this order to `after` returns,
    /// because it cancels paid units before any shipment.
    pub fn purchases_released_on_cancel(&self, after: &Self) -> Vec<(Uid, u64)> {
        let Some(bill) = self.bill().filter(|_| self.has_used_limits() && !after.was_shipped()) else {
            return Vec::new();
        };

        let was = self.cancelled_purchases(bill);
        let is = after.cancelled_purchases(bill);
        let released = |(id, used): (Uid, u64)| {
            let amount = is.get(&id)?.min(&used).saturating_sub(*was.get(&id)?);
            (amount > 0).then_some((id, amount))
        };
        after.used_quotas().into_iter().filter_map(released).collect()
    }

    /// Removed units are left out, because their reduction has released them.
    fn cancelled_purchases(&self, bill: &Bill) -> BTreeMap<Uid, u64> {
        let is_cancelled = self.status().is_cancelled();
        self.purchases_of(bill, |id| self.refunded_quantity(id) + if is_cancelled { self.units_left_of(id) } else { 0 })
    }

    /// Returns ids and amounts of the promotions' quotas that a step from this order to `after` returns,
    /// because it cancels paid units before any shipment. The uses per customer stay.
    pub fn quotas_released_on_cancel(&self, after: &Self) -> Vec<(Uid, u64)> {
        let (Some(bill), Some(terms)) = (self.bill(), self.promotion_terms()) else { return Vec::new() };
        if !self.has_used_limits() || after.was_shipped() {
            return Vec::new();
        }
        let mut released = Vec::new();
        for &position in &terms.released_on_cancel {
            let id = bill.promotions[position as usize].id;
            let [was, is] = [self, after].map(|order| order.promotion_usage(bill, position));
            for (quota, amount) in [(QuotaKey::Uses(id), was.0 - is.0), (QuotaKey::Budget(id), was.1 - is.1)] {
                if amount > 0 && self.use_of(quota).is_some() {
                    released.push((quota.id(), amount));
                }
            }
        }
        released
    }

    /// Returns the uses and the discount of a promotion without the refunded and the removed units.
    fn promotion_usage(&self, bill: &Bill, position: u32) -> (u64, u64) {
        if self.status().is_cancelled() {
            return (0, 0);
        }
        let promotion = &bill.promotions[position as usize];
        let units: u64 = promotion.line_ids.iter().map(|&id| u64::from(bill.lines[id as usize - 1].quantity)).sum();
        let (lost_units, lost_minor) = share_of_lost(bill, position, |id| self.unsold_quantity(id));
        let uses = if promotion.is_flash_sale { units - lost_units } else { 1 };
        (uses, promotion.amount_minor.unsigned_abs().saturating_sub(lost_minor))
    }

    /// Returns the discount that a promotion has given to this order. Only the discounts in the
    /// promotion's own currency have a quota.
    pub fn spent_by_promotion_minor(&self, promotion: Uid) -> u64 {
        let Some(bill) = self.bill() else { return 0 };
        let Some((applied, position)) = bill.promotions.iter().zip(0_u32..).find(|(one, _)| one.id == promotion) else {
            return 0;
        };
        if self.is_reduced_to_nothing() || (self.status().is_cancelled() && !self.has_used_limits()) {
            return 0;
        }
        let is_released = self.promotion_terms().is_some_and(|terms| terms.released_on_cancel.contains(&position));
        if is_released && !self.was_shipped() {
            return self.promotion_usage(bill, position).1;
        }
        let (_, removed_minor) = share_of_lost(bill, position, |id| self.removed_quantity(id));
        applied.amount_minor.unsigned_abs().saturating_sub(removed_minor)
    }

    /// Returns each promotion whose budget the order has used, with the least and the most that it can
    /// still hold, in minor units. They differ where that depends on the sequence of the order's steps,
    /// or on the release that has decided them.
    pub fn budget_ranges(&self) -> Vec<(Uid, u64, u64)> {
        let Some(bill) = self.bill().filter(|bill| !bill.promotions.is_empty()) else { return Vec::new() };
        let (quotas, is_cancelled) = (self.original_holdings().quotas, self.status().is_cancelled());
        if is_cancelled && !self.was_shipped() && self.receipts().next().is_none() {
            return Vec::new();
        }
        let may_hold_nothing = is_cancelled
            || self.is_reduced_to_nothing()
            || self.parts.iter().any(|(_, part)| matches!(part, Part::RefundUndone(_)));
        let mut ranges = Vec::new();
        for (applied, position) in bill.promotions.iter().zip(0_u32..) {
            let quota = QuotaKey::Budget(applied.id).id();
            let Some(&(_, taken)) = quotas.iter().find(|(id, _)| *id == quota) else { continue };
            let is_released = self.promotion_terms().is_some_and(|terms| terms.released_on_cancel.contains(&position));
            let least = if may_hold_nothing {
                0
            } else if is_released || self.reductions().next().is_some() {
                self.promotion_usage(bill, position).1.min(taken)
            } else {
                taken
            };
            ranges.push((applied.id, least, taken));
        }
        ranges
    }

    /// Returns id and amount of a quota, if it is among [`Self::used_quotas`].
    pub fn use_of(&self, quota: QuotaKey) -> Option<(Uid, u64)> {
        let wanted = quota.id();
        self.used_quotas().into_iter().find(|(id, _)| *id == wanted)
    }

    /// Returns id and amount of the buyer's use of the promotion that a coupon has activated.
    pub fn customer_use_of(&self, coupon_code: &str) -> Option<(Uid, u64)> {
        let mut promotions = self.bill()?.promotions.iter();
        let promotion = promotions.find(|promotion| promotion.coupon_code.as_deref() == Some(coupon_code))?;
        self.use_of(QuotaKey::CustomerUses(promotion.id, self.account))
    }
}

/// Returns the units and the discount of a promotion that belong to the `lost` units of each line.
fn share_of_lost(bill: &Bill, position: u32, lost: impl Fn(u32) -> u32) -> (u64, u64) {
    let sold = |id: u32| bill.lines[id as usize - 1].quantity;
    let units = bill.promotions[position as usize].line_ids.iter().map(|&id| u64::from(lost(id))).sum();
    let minor = discount_on(bill, position, sold) - discount_on(bill, position, |id| sold(id) - lost(id));
    (units, minor.unsigned_abs())
}
