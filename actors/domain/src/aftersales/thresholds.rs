//! Whether the units that a buyer keeps would have earned the order's discounts by themselves.
//!
//! Thresholds are those of the sale, and prices those at which the buyer has got the units. The result
//! only sends a case to a person or shows in the audit trail, and changes no amount.

use std::{ops::RangeInclusive, sync::Arc};

use super::{
    case::Aftersale,
    kept_units::{KeptUnits, UnitsFate},
    payback::first_line,
};
use crate::{
    id::PrefixedId,
    order::Order,
    pricing::{
        AppliedPromotion, Bill, BillLine, Promotion, PromotionType, RuleSet, ShippingCoverage, ThresholdMode, round,
        share_of_units,
    },
    shop::Rounding,
};

/// Units, and the amount with which they count towards a threshold.
#[derive(Clone, Copy, Default)]
struct Counted {
    units: i64,
    minor: i64,
}

/// A purchase after all its cases.
struct KeptGoods<'a> {
    order: &'a Order,
    bill: &'a Bill,
    units: &'a [KeptUnits],
}

impl Aftersale {
    /// Whether this case, together with the others of its purchase, takes that below the threshold of a
    /// discount, a quantity price or its free shipping. `units` are those of the first order and of all
    /// shipped replacements. `rules` are those of the sale.
    pub fn loses_threshold(&self, orders: &[Arc<Order>], units: &[KeptUnits], rules: &RuleSet) -> bool {
        // A replacement has no promotions of its own.
        let Some((order, bill)) = orders.last().and_then(|order| Some((order, order.bill()?))) else { return false };
        let goods = KeptGoods { order, bill, units };
        let is_cheaper = self.lines.iter().any(|line| {
            let line_id = first_line(orders, line.line_id);
            line.exchange.as_ref().is_some_and(|new| {
                let mut replacing = goods.of_line(line_id).filter(|kept| kept.fate == UnitsFate::Kept([new.sku_id; 2]));
                new.sku_id != line.sku_id && replacing.any(|kept| goods.is_cheaper(kept))
            })
        });
        // A refund of units withholds the price of gifts and free units, but knows only refunded units.
        let misses_gifts = units.iter().any(|units| units.fate != UnitsFate::Pending && !goods.is_unchanged(units));
        let loses = |(position, applied): (usize, &AppliedPromotion)| {
            // A gift that buyers may keep after a return is not meant for a cancellation.
            let is_free = !self.shipped && applied.keep.is_none() && goods.may_keep(&applied.gift_line_ids);
            (applied.kind != PromotionType::Gift || misses_gifts || is_free)
                && goods.lose_level(applied, position, rules)
        };
        (is_cheaper || self.is_large_compensation() || self.refunds_units())
            && (bill.promotions.iter().enumerate().any(loses)
                || bill.lines.iter().zip(1..).any(|(line, id)| goods.lose_quantity_price(line, id, rules))
                || goods.lose_free_shipping(orders, rules)
                || (misses_gifts && order.earns_fewer_units(|id| goods.unrefunded(id), |id| goods.unchanged(id))))
    }
}

/// Whether the units of an order that are neither refunded nor removed fall below the threshold of its
/// free shipping. `rules` are those of the sale.
pub fn has_lost_free_shipping(order: &Arc<Order>, rules: &RuleSet) -> bool {
    let Some(bill) = order.bill() else { return false };
    let kept = (1..).zip(order.lines.iter()).map(|(line_id, line)| KeptUnits {
        line_id,
        quantity: line.quantity.saturating_sub(order.unsold_quantity(line_id)),
        fate: UnitsFate::Kept([line.sku; 2]),
        price_minor: order.buyer_price_minor(line_id),
    });
    let units: Vec<KeptUnits> = kept.filter(|units| units.quantity > 0).collect();
    let goods = KeptGoods { order, bill, units: &units };
    let loses = |(position, applied): (usize, &AppliedPromotion)| {
        applied.kind == PromotionType::FreeShipping && goods.lose_level(applied, position, rules)
    };
    goods.lose_free_shipping(std::slice::from_ref(order), rules) || bill.promotions.iter().enumerate().any(loses)
}

impl KeptGoods<'_> {
    fn of_line(&self, line_id: u32) -> impl Iterator<Item = &KeptUnits> {
        self.units.iter().filter(move |units| units.line_id == line_id)
    }

    /// Whether the buyer has units of some lines, or will have them if other cases are not granted.
    fn may_keep(&self, line_ids: &[u32]) -> bool {
        line_ids.iter().flat_map(|id| self.of_line(*id)).any(|units| units.fate != UnitsFate::Compensated)
    }

    /// Whether the buyer may keep anything for which a shipping fee is due, if only a gift.
    fn may_keep_any(&self) -> bool {
        self.units.iter().any(|units| units.fate != UnitsFate::Compensated)
    }

    fn is_cheaper(&self, units: &KeptUnits) -> bool {
        matches!(units.fate, UnitsFate::Kept(_)) && units.price_minor < self.order.buyer_price_minor(units.line_id)
    }

    fn is_unchanged(&self, units: &KeptUnits) -> bool {
        matches!(units.fate, UnitsFate::Kept(_)) && !self.is_cheaper(units)
    }

    fn unrefunded(&self, line_id: u32) -> u32 {
        self.bill.lines[line_id as usize - 1].quantity.saturating_sub(self.order.unsold_quantity(line_id))
    }

    fn unchanged(&self, line_id: u32) -> u32 {
        let units = self.of_line(line_id).filter(|units| self.is_unchanged(units));
        units.map(|units| units.quantity).sum::<u32>().min(self.unrefunded(line_id))
    }

    fn lose_level(&self, applied: &AppliedPromotion, position: usize, rules: &RuleSet) -> bool {
        let rule = rules.promotions.get(&applied.id);
        if !self.may_keep(&applied.line_ids) {
            let frees_parcel = applied.kind == PromotionType::FreeShipping
                && rule.is_none_or(|rule| rule.covers != Some(ShippingCoverage::ItsLines));
            return applied.kind == PromotionType::Gift || (frees_parcel && self.may_keep_any());
        }
        // The free units are the cheapest ones, so a cheaper unit cannot stand in for any of them.
        let unit_min_minor = match applied.kind {
            PromotionType::BuyXGetY => i64::MAX,
            PromotionType::Presale
            | PromotionType::MemberPrice
            | PromotionType::Percent
            | PromotionType::Fixed
            | PromotionType::ThresholdOff
            | PromotionType::Gift
            | PromotionType::FreeShipping => rule.and_then(|rule| rule.unit_min_minor).unwrap_or(0),
        };
        let has_threshold = matches!(applied.kind, PromotionType::ThresholdOff | PromotionType::BuyXGetY);
        self.positions(position).any(|position| {
            let [sold, kept] = self.counted(&applied.line_ids, position, unit_min_minor);
            (kept.units < sold.units || kept.minor < sold.minor)
                && rule.map_or(has_threshold, |rule| level(rule, kept) < level(rule, sold))
        })
    }

    /// Returns the numbers of promotions after which amounts may have been compared with the threshold of
    /// a rule that was applied at a position of the bill.
    fn positions(&self, position: usize) -> RangeInclusive<usize> {
        if self.bill.settings.thresholds == ThresholdMode::Parallel { 0..=position } else { position..=position }
    }

    fn purchased(&self) -> Vec<u32> {
        let goods = (1..).zip(&self.bill.lines).filter(|(id, line)| !line.gift && !self.order.is_gift_card(*id));
        goods.map(|(id, _)| id).collect()
    }

    fn lose_quantity_price(&self, line: &BillLine, line_id: u32, rules: &RuleSet) -> bool {
        let list = rules.price_lists.values().find(|list| Some(&list.code) == line.price_list.as_ref());
        let price_minor = |quantity: u32| {
            let prices = list.into_iter().flat_map(|list| &list.prices);
            let reached = prices.filter(|price| price.sku_id == line.sku && price.min_quantity <= quantity);
            reached.map(|price| price.price_minor).min().unwrap_or(i64::MAX)
        };
        let lines = if line.gift { vec![(line_id, line.quantity)] } else { self.order.lines_of(line.sku).collect() };
        let sold: u32 = lines.iter().map(|(_, units)| units).sum();
        let kept = lines.iter().map(|(id, _)| self.unchanged(*id)).sum::<u32>().max(1);
        // A list that no longer exists may have had a quantity price.
        let is_unknown = line.price_list.is_some() && list.is_none() && kept < sold;
        self.may_keep(&[line_id]) && (is_unknown || price_minor(kept) > price_minor(sold))
    }

    fn lose_free_shipping(&self, orders: &[Arc<Order>], rules: &RuleSet) -> bool {
        let bill = self.bill;
        let needed = |(country, region, postcode): (&str, Option<&str>, &str)| {
            let shipping = bill.shipping.as_ref().filter(|shipping| shipping.fee_minor == 0)?;
            let template =
                rules.shipping_templates.get(&rules.shipping_methods.get(&shipping.method)?.template_id.uid())?;
            template.zone(country, region, postcode)?.free_over_minor
        };
        // The order or a replacement may have moved to a zone with another threshold.
        let present = orders.iter().filter_map(|order| order.address()).map(|address| address.place());
        let sale = orders.iter().find(|order| order.replaces().is_none());
        let billed = sale.and_then(|sale| sale.priced_place()).unwrap_or((&bill.country, bill.region.as_deref(), ""));
        let mut thresholds = [billed].into_iter().chain(present).filter_map(needed);
        // The fee is calculated before the round of the coupons.
        let is_after_fee = |applied: &AppliedPromotion| {
            applied.coupon_code.is_some() && rules.promotions.get(&applied.id).is_none_or(|rule| !rule.goes_first)
        };
        let position = bill.promotions.iter().take_while(|applied| !is_after_fee(applied)).count();
        let purchased = self.purchased();
        let is_lost = |needed: i64| {
            let mut counted = self.positions(position).map(|position| self.counted(&purchased, position, 0));
            counted.any(|[sold, kept]| kept.minor < needed && needed <= sold.minor)
        };
        self.may_keep_any() && thresholds.any(is_lost)
    }

    /// Returns how some lines have counted for the promotion at a position of the bill, and how they
    /// count after the cases. Replacements below `unit_min_minor` add their amount, but no units.
    fn counted(&self, line_ids: &[u32], position: usize, unit_min_minor: i64) -> [Counted; 2] {
        let [mut sold, mut kept] = [Counted::default(); 2];
        for &line_id in line_ids {
            let line = &self.bill.lines[line_id as usize - 1];
            let earlier = line.discounts.iter().filter(|discount| (discount.promotion as usize) < position);
            let minor = line.total_minor - earlier.map(|discount| discount.amount_minor).sum::<i64>();
            sold.units += i64::from(line.quantity);
            sold.minor += minor;
            kept.units += i64::from(self.unchanged(line_id));
            kept.minor += share_of_units(minor, self.unchanged(line_id), line.quantity);
            for &KeptUnits { quantity, price_minor: new, .. } in
                self.of_line(line_id).filter(|one| self.is_cheaper(one))
            {
                let old_minor = share_of_units(minor, quantity, line.quantity);
                kept.units += if new < unit_min_minor { 0 } else { i64::from(quantity) };
                kept.minor += round(old_minor, new, self.order.buyer_price_minor(line_id), Rounding::HalfEven);
            }
        }
        [sold, kept]
    }
}

/// Returns a number that is higher for goods to which a promotion gives a better rate.
fn level(rule: &Promotion, Counted { units, minor }: Counted) -> i64 {
    if units < rule.min_quantity.map_or(0, i64::from) || minor < rule.min_minor.unwrap_or(0) {
        return -1;
    }
    if rule.kind == PromotionType::BuyXGetY {
        let group: i64 =
            [rule.buy_quantity, rule.get_quantity].into_iter().map(|units| i64::from(units.unwrap_or(1))).sum();
        return (units / group.max(1)).min(rule.times_max.map_or(i64::MAX, i64::from));
    }
    let times = rule.tiers.iter().map(|tier| {
        let have = if tier.min_quantity.is_some() { units } else { minor };
        let times = have / tier.threshold().max(1);
        if rule.repeat == Some(true) { times } else { times.min(1) }
    });
    times.sum()
}
