//! The unit prices that an exchange compares: those that this buyer has paid and would pay.
//!
//! They include price lists, member prices and flash sales. Other discounts belong to the order, and
//! stay with the buyer.

use std::{collections::BTreeMap, sync::Arc};

use super::payback::first_line;
use crate::{
    catalogue::{PriceQuery, is_for_customer},
    id::SkuId,
    money::Money,
    order::Order,
    pricing::{MANUAL_CODE, Promotion, PromotionType, RuleSet, RuleStatus},
};

/// The rules that give the buyer of an order a price for another SKU.
pub struct ExchangePrices {
    orders: Vec<Arc<Order>>,
    level: Option<String>,
    tier: Option<String>,
    today: SpecialPrices,
    now_ms: i64,
    at_sale: SpecialPrices,
    level_then: Option<String>,
    tier_then: Option<String>,
    earlier: EarlierPrices,
}

/// The prices of the SKUs that each line has had between the purchase and its present SKU.
type EarlierPrices = BTreeMap<(u32, SkuId), i64>;

struct SpecialPrices {
    lists: RuleSet,
    offers: Vec<Arc<Promotion>>,
}

impl SpecialPrices {
    fn lowest_minor(&self, list: Option<&String>, query: &PriceQuery<'_>) -> Option<i64> {
        let listed_minor = self.lists.lowest_price_with(list, query)?.price.minor;
        let running = self
            .offers
            .iter()
            .filter(|rule| rule.currency == query.currency && rule.window().check(query.at_ms).is_ok());
        Some(running.filter_map(|rule| rule.member_price_minor(query.sku)).fold(listed_minor, i64::min))
    }
}

impl ExchangePrices {
    /// `at_sale` has the promotions of the first order, and the lists and flash sales of its time.
    /// `tier` is the one that opens price lists.
    pub fn new(
        orders: &[Arc<Order>],
        (level, tier): (Option<String>, Option<String>),
        (today, now_ms): (RuleSet, i64),
        at_sale: RuleSet,
        (level_then, tier_then): (Option<String>, Option<String>),
    ) -> Self {
        // A replacement uses no quota, so it cannot begin to have a limited price.
        let is_restock = orders[0].restock_of().is_some();
        let is_open = |rule: &&Arc<Promotion>| {
            let has_limit = rule.uses_max.or(rule.uses_per_customer_max).is_some() || rule.budget_minor.is_some();
            let has_condition = rule.needs_coupon
                || rule.condition.is_some()
                || rule.min_minor.is_some()
                || rule.min_quantity.is_some();
            let is_for_buyer =
                is_for_customer(&rule.customer_levels, &rule.agent_tiers, level.as_deref(), tier.as_deref());
            rule.status == RuleStatus::Active && is_for_buyer && !has_limit && !has_condition && !is_restock
        };
        let open = today.promotions.values().filter(is_open).cloned().collect();

        let mut agreed: Vec<_> = at_sale.promotions.values().cloned().collect();
        let active = at_sale.flash_sales.values().filter(|sale| sale.status == RuleStatus::Active);
        agreed.extend(active.map(|sale| Arc::new(sale.as_promotion())));
        Self {
            orders: orders.to_vec(),
            level,
            tier,
            today: SpecialPrices { lists: today, offers: open },
            now_ms,
            at_sale: SpecialPrices { lists: at_sale, offers: agreed },
            level_then,
            tier_then,
            earlier: EarlierPrices::new(),
        }
    }

    /// Records that an earlier exchange has given the buyer `sku` at this price. The latest one comes first.
    pub fn add_earlier(&mut self, line_id: u32, sku: SkuId, price_minor: i64) {
        self.earlier.entry((line_id, sku)).or_insert(price_minor);
    }

    /// Returns the price at which the buyer gets `new` for units of `old` that have cost `then_minor`, or
    /// `None` if it has none in the order's currency. Each SKU comes with its own price.
    pub fn new_minor(&self, line_id: u32, then_minor: i64, old: (SkuId, Money), new: (SkuId, Money)) -> Option<i64> {
        let first = self.orders.last()?;
        let sold = first_line(&self.orders, line_id);
        let sold_minor = first.buyer_price_minor(sold);
        if new.0 == old.0 {
            return Some(then_minor);
        }
        // The way back undoes the earlier exchanges, whatever the prices are by now.
        if new.0 == first.lines[sold as usize - 1].sku {
            return Some(sold_minor);
        }

        let [old_minor, new_minor] =
            [old, new].map(|sku| self.deducted_minor(sold, self.today.lowest_minor(None, &self.query(sku))?));
        let cost_the_same = old_minor.zip(new_minor).map_or(old.1 == new.1, |(old, new)| old == new);
        let sale_minor = self.sale_minor(line_id, new);
        let lowest_minor = new_minor.into_iter().chain(sale_minor).min();
        // The refund for giving a SKU back is due again, even if the other one has become as dear since.
        let earlier_minor = self.earlier.get(&(line_id, new.0)).copied().min(lowest_minor);
        let then_minor = then_minor.max(earlier_minor.unwrap_or(0));
        // Waiting for the end of a sale does not extend it to another SKU.
        if cost_the_same && sale_minor > self.sale_minor(line_id, old) {
            return lowest_minor.max(Some(then_minor));
        }
        if cost_the_same {
            // A low price that an earlier exchange has refunded does not pass to another SKU after its end.
            return Some(lowest_minor.map_or(then_minor, |minor| minor.min(sold_minor).max(then_minor)));
        }
        lowest_minor
    }

    /// Returns the price of a SKU in the sale in which a line was bought, even if that has ended.
    pub fn sale_minor(&self, line_id: u32, new: (SkuId, Money)) -> Option<i64> {
        let first = self.orders.last()?;
        let line_id = first_line(&self.orders, line_id);
        let at = line_id as usize - 1;
        let line = &first.bill()?.lines[at];
        if first.buyer_price_minor(line_id) == line.list_price_minor {
            return None;
        }
        let query = PriceQuery {
            quantity: first.quantity_of(line.sku).max(line.quantity),
            customer_level: self.level_then.as_deref(),
            agent_tier: self.tier_then.as_deref(),
            at_ms: first.terms_dates().lines.get(at)?.time_ms,
            ..self.query(new)
        };
        self.deducted_minor(line_id, self.at_sale.lowest_minor(line.price_list.as_ref(), &query)?)
    }

    /// Returns a price as a line of the first order has it: with the surcharges of its values, which the
    /// replacement keeps, and without the home tax if that was taken out.
    fn deducted_minor(&self, line_id: u32, price_minor: i64) -> Option<i64> {
        let price_minor = price_minor + self.orders.last()?.field_surcharge_minor(line_id);
        let deduction = self.orders.last()?.tax_deduction(line_id as usize - 1);
        Some(deduction.map_or(price_minor, |deduction| deduction.net_minor(price_minor)))
    }

    fn query(&self, (sku, own_price): (SkuId, Money)) -> PriceQuery<'_> {
        PriceQuery {
            sku,
            own_price,
            currency: self.orders[0].total.currency,
            quantity: 1,
            customer_level: self.level.as_deref(),
            agent_tier: self.tier.as_deref(),
            at_ms: self.now_ms,
        }
    }
}

impl Order {
    /// Whether the buyer has got a line, which must exist, for another price than its SKU's own.
    pub fn is_from_sale(&self, line_id: u32) -> bool {
        self.buyer_price_minor(line_id) != self.list_price_minor(line_id)
    }

    /// Returns the price at which the buyer has got a unit of a line, which must exist. A price that
    /// staff have set counts as a discount.
    pub fn buyer_price_minor(&self, line_id: u32) -> i64 {
        let Some(bill) = self.bill() else { return self.list_price_minor(line_id) };
        let line = &bill.lines[line_id as usize - 1];
        if line.price_list.as_deref() == Some(MANUAL_CODE) {
            return line.list_price_minor;
        }
        let special = line
            .discounts
            .iter()
            .filter(|one| bill.promotions[one.promotion as usize].kind == PromotionType::MemberPrice);
        line.unit_price_minor - special.map(|one| one.amount_minor).sum::<i64>() / i64::from(line.quantity.max(1))
    }
}
