//! Whether the units that a buyer keeps would have earned the order's discounts by themselves.
//!
//! A bill does not record thresholds, so they come from the present rules. The result only sends a
//! case to a person and changes no amount.

use std::{collections::BTreeMap, sync::Arc};

use super::{case::Aftersale, payback::first_line};
use crate::{
    id::PrefixedId,
    money::Money,
    order::Order,
    pricing::{AppliedPromotion, Bill, Promotion, PromotionType, RuleSet, round, share_of_units},
    shop::Rounding,
};

/// Units, and the amount with which they count towards a threshold.
#[derive(Clone, Copy, Default)]
struct Counted {
    units: i64,
    minor: i64,
}

/// The units that a case takes from a line of the purchase.
#[derive(Clone, Copy, Default)]
struct LostUnits {
    quantity: u32,
    /// The lower price of the units that replace them.
    new_price_minor: Option<i64>,
}

/// A purchase after a case.
struct KeptGoods<'a> {
    order: &'a Order,
    bill: &'a Bill,
    /// By line id.
    lost: BTreeMap<u32, LostUnits>,
}

impl Aftersale {
    /// Whether this case takes the purchase below the threshold of one of its discounts or of its free
    /// shipping. Gifts count only in an exchange or a compensation, because a refund of units withholds
    /// their price. `new_prices` has those of an exchange by line id, if they differ from the old SKU's.
    pub fn loses_threshold(&self, orders: &[Arc<Order>], new_prices: &BTreeMap<u32, Money>, rules: &RuleSet) -> bool {
        // A replacement has no promotions of its own.
        let Some((order, bill)) = orders.last().and_then(|order| Some((order, order.bill()?))) else { return false };
        // One cent less than the whole value must not avoid the review.
        let value_minor: i64 = self.lines.iter().map(|line| line.value.minor).sum();
        let is_mostly_refunded = self.agreed_amount.is_some_and(|amount| amount.minor > value_minor / 2);
        let lost = self.lines.iter().filter_map(|line| {
            let line_id = first_line(orders, line.line_id);
            let new_price_minor = new_prices.get(&line.line_id).map(|price| price.minor);
            let is_cheaper = new_price_minor.is_some_and(|new| new < bill.lines[line_id as usize - 1].list_price_minor);
            (is_cheaper || is_mostly_refunded || self.refunds_units())
                .then_some((line_id, LostUnits { quantity: line.quantity, new_price_minor }))
        });
        let goods = KeptGoods { order, bill, lost: lost.collect() };
        let keeps_units = !self.refunds_units();
        let loses = |(position, applied): (usize, &AppliedPromotion)| {
            (keeps_units || applied.kind != PromotionType::Gift) && goods.lose_level(applied, position, rules)
        };
        !goods.lost.is_empty()
            && (bill.promotions.iter().enumerate().any(loses)
                || goods.lose_free_shipping(rules)
                || (keeps_units && order.earns_fewer_units(|id| goods.before(id), |id| goods.unchanged(id))))
    }
}

impl KeptGoods<'_> {
    /// Returns the units of a line that the buyer has before the case.
    fn before(&self, line_id: u32) -> u32 {
        self.bill.lines[line_id as usize - 1].quantity.saturating_sub(self.order.unsold_quantity(line_id))
    }

    fn unchanged(&self, line_id: u32) -> u32 {
        self.before(line_id).saturating_sub(self.lost.get(&line_id).map_or(0, |lost| lost.quantity))
    }

    fn lose_level(&self, applied: &AppliedPromotion, position: usize, rules: &RuleSet) -> bool {
        let rule = rules.promotions.get(&applied.id);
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
        let [sold, kept] = self.counted(&applied.line_ids, position, unit_min_minor);
        let has_threshold = matches!(applied.kind, PromotionType::ThresholdOff | PromotionType::BuyXGetY);
        if kept.minor.max(kept.units) == 0 {
            return applied.kind == PromotionType::Gift;
        }
        (kept.units < sold.units || kept.minor < sold.minor)
            && rule.map_or(has_threshold, |rule| level(rule, kept) < level(rule, sold))
    }

    fn lose_free_shipping(&self, rules: &RuleSet) -> bool {
        let bill = self.bill;
        let needed = || {
            let shipping = bill.shipping.as_ref().filter(|shipping| shipping.fee_minor == 0)?;
            let template =
                rules.shipping_templates.get(&rules.shipping_methods.get(&shipping.method)?.template_id.uid())?;
            template.zone(&bill.country, bill.region.as_deref())?.free_over_minor
        };
        let purchased: Vec<u32> = (1..).zip(&bill.lines).filter(|(_, line)| !line.gift).map(|(id, _)| id).collect();
        let [sold, kept] = self.counted(&purchased, 0, 0);
        kept.units > 0 && needed().is_some_and(|needed| kept.minor < needed && needed <= sold.minor)
    }

    /// Returns how some lines have counted for the promotion at a position of the bill, and how they
    /// count after the case. Replacements below `unit_min_minor` add their amount, but no units.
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
            if let Some(&LostUnits { quantity, new_price_minor: Some(new) }) = self.lost.get(&line_id) {
                let old_minor = share_of_units(minor, quantity, line.quantity);
                kept.units += if new < unit_min_minor { 0 } else { i64::from(quantity) };
                kept.minor += round(old_minor, new, line.list_price_minor, Rounding::HalfEven);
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
