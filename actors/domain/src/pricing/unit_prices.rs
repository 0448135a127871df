//! The price of one unit for a guest, fast enough for a whole catalogue.
//!
//! It is the calculation of an order, given only the rules that name or cover the SKU. It ends after
//! the automatic promotions on items: a second unit would not get a discount on the order again.

use std::{cell::LazyCell, sync::Arc};

use super::{
    basket::{Article, ArticleFacts, Availability, Basket},
    bill::Bill,
    calculation::price_with,
    rule_set::{ActiveOffer, PricingRules, PromotionRound, RuleSet},
    rules::promotion::{PromotionStage, PromotionType},
};
use crate::{
    catalogue::{PriceList, PriceListStatus, PriceQuery, PriceReason, is_for_customer, price_candidates},
    id::{SkuId, Uid},
    money::Money,
    quota::QuotaKey,
    time::Timestamp,
};

/// The last turn of the promotions that the price of a unit includes.
const LAST_TURN: (PromotionRound, PromotionStage) = (PromotionRound::Automatic, PromotionStage::Item);

/// The price of one unit, and its reasons.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnitPrice {
    pub price: Money,
    pub before_promotions_minor: i64,
    /// The list that has the price before promotions.
    pub price_list: Option<Uid>,
    pub is_presale: bool,
    /// Whether a running promotion with a budget covers the SKU, even if the budget is used up.
    pub depends_on_budget: bool,
}

impl From<Money> for UnitPrice {
    fn from(price: Money) -> Self {
        Self {
            price,
            before_promotions_minor: price.minor,
            price_list: None,
            is_presale: false,
            depends_on_budget: false,
        }
    }
}

/// The rules that can apply to one unit for a guest at any time, indexed by SKU.
#[derive(Debug)]
pub struct UnitPrices {
    /// Has no price lists and no promotions.
    settings: PricingRules,
    lists: Vec<(Uid, Arc<PriceList>)>,
    /// Positions in `lists`, in ascending order of SKU.
    lists_by_sku: Vec<(SkuId, usize)>,
    /// In order of application.
    offers: Vec<ActiveOffer>,
    /// Positions in `offers`, in ascending order of SKU.
    offers_by_sku: Vec<(SkuId, usize)>,
    /// Positions of the offers that cover SKUs without naming them.
    broad_offers: Vec<usize>,
    /// The times at which a rule begins or ends, in ascending order.
    boundaries_ms: Vec<i64>,
}

impl UnitPrices {
    pub fn new(rules: &PricingRules) -> Self {
        let set = rules.set();
        let (mut lists, mut lists_by_sku, mut times) = (Vec::new(), Vec::new(), Vec::new());
        for (id, list) in &set.price_lists {
            if list.status == PriceListStatus::Active && is_for_guests(&list.customer_levels, &list.agent_tiers) {
                let of_one = list.prices.iter().filter(|price| price.min_quantity <= 1);
                lists_by_sku.extend(of_one.map(|price| (price.sku_id, lists.len())));
                times.extend([list.starts_at, list.ends_at]);
                lists.push((*id, Arc::clone(list)));
            }
        }
        let (mut offers, mut offers_by_sku, mut broad_offers) = (Vec::new(), Vec::new(), Vec::new());
        for offer in rules.offers.iter().filter(|offer| is_in_unit_price(offer)) {
            let promotion = &*offer.promotion;
            if promotion.needs_coupon || !is_for_guests(&promotion.customer_levels, &promotion.agent_tiers) {
                continue;
            }
            let in_scopes = promotion.scopes().flat_map(|(_, scope)| scope.sku_ids.iter().copied());
            let named = in_scopes.chain(promotion.prices.iter().map(|price| price.sku_id));
            offers_by_sku.extend(named.map(|sku| (sku, offers.len())));
            if promotion.kind != PromotionType::MemberPrice
                && promotion.scopes().any(|(_, scope)| scope.is_for_all() || !scope.category_ids.is_empty())
            {
                broad_offers.push(offers.len());
            }
            times.extend([promotion.starts_at, promotion.ends_at, promotion.balance_ends_at]);
            offers.push(offer.clone());
        }
        let mut boundaries_ms: Vec<i64> = times.into_iter().flatten().map(Timestamp::ms).collect();
        boundaries_ms.sort_unstable();
        lists_by_sku.sort_unstable();
        offers_by_sku.sort_unstable();
        let settings =
            PricingRules::new(RuleSet { trade: set.trade.clone(), ..RuleSet::new(set.currency, set.rounding) });
        Self { settings, lists, lists_by_sku, offers, offers_by_sku, broad_offers, boundaries_ms }
    }

    /// Returns a number that changes whenever a rule begins or ends.
    pub fn period(&self, now_ms: i64) -> usize {
        self.boundaries_ms.partition_point(|boundary| *boundary <= now_ms)
    }

    /// Whether a price can depend on the categories of a SKU.
    pub fn has_promotions(&self) -> bool {
        !self.offers.is_empty()
    }

    /// Returns the quotas that can end a running promotion, each with its limit.
    pub fn limits(&self, now_ms: i64) -> Vec<(QuotaKey, u64)> {
        let mut limits = Vec::new();
        for offer in self.offers.iter().filter(|offer| offer.promotion.window().check(now_ms).is_ok()) {
            limits.extend(offer.promotion.uses_max.map(|uses| (QuotaKey::Uses(offer.id), uses)));
            limits.extend(offer.promotion.budget_minor.map(|minor| (QuotaKey::Budget(offer.id), minor.unsigned_abs())));
        }
        limits
    }

    /// Prices one unit in the currency of its own price. The guest counts as admitted to every flash
    /// sale. `facts` is called only if a list or a promotion covers the SKU.
    pub fn price(
        &self,
        (sku, own_price): (SkuId, Money),
        categories: &[Uid],
        facts: impl FnOnce() -> Arc<ArticleFacts>,
        availability: &dyn Availability,
        now_ms: i64,
    ) -> UnitPrice {
        let listed = self.list_price(sku, own_price, now_ms);
        let facts = LazyCell::new(facts);
        if listed.price_list.is_some() && facts.handling.is_gift_card {
            return own_price.into();
        }

        let covering = self.broad_offers.iter().copied().filter(|at| {
            let promotion = &self.offers[*at].promotion;
            promotion.window().check(now_ms).is_ok() && promotion.covers(None, categories)
        });
        let mut positions: Vec<usize> = positions_of(&self.offers_by_sku, sku).chain(covering).collect();
        if positions.is_empty() {
            return listed;
        }
        positions.sort_unstable();
        positions.dedup();
        let offers: Vec<ActiveOffer> = positions.into_iter().map(|at| self.offers[at].clone()).collect();
        let depends_on_budget = offers
            .iter()
            .any(|offer| offer.promotion.budget_minor.is_some() && offer.promotion.window().check(now_ms).is_ok());
        let article = Article { sku, own_price: listed.price, facts: Arc::clone(&*facts), entries: Vec::new() };
        let basket = Basket {
            admitted: offers.iter().filter(|offer| offer.has_queue).map(|offer| offer.id).collect(),
            ..Basket::new(own_price.currency, vec![(article, 1)], now_ms)
        };
        // One line with a valid price, and without shipping, is never rejected.
        let Ok(priced) = price_with(&self.settings, &offers, &basket, availability) else { return listed };
        let off_minor: i64 = priced.bill.promotions.iter().map(|applied| applied.amount_minor).sum();
        let price = Money::new(listed.price.minor - off_minor, own_price.currency);
        UnitPrice { price, is_presale: priced.bill.presale.is_some(), depends_on_budget, ..listed }
    }

    fn list_price(&self, sku: SkuId, own_price: Money, at_ms: i64) -> UnitPrice {
        let lists: Vec<&(Uid, Arc<PriceList>)> =
            positions_of(&self.lists_by_sku, sku).map(|at| &self.lists[at]).collect();
        if lists.is_empty() {
            return own_price.into();
        }
        let currency = own_price.currency;
        let query = PriceQuery { sku, own_price, currency, quantity: 1, customer_level: None, agent_tier: None, at_ms };
        let candidates = price_candidates(&query, lists.iter().map(|(_, list)| &**list));
        let Some(chosen) = candidates.iter().find(|one| one.why == PriceReason::Chosen) else {
            return own_price.into();
        };
        let list = lists.iter().find(|(_, list)| chosen.price_list.as_ref() == Some(&list.code));
        UnitPrice { price_list: list.map(|(id, _)| *id), ..UnitPrice::from(chosen.price) }
    }
}

impl PricingRules {
    /// Whether an active price list or promotion is only for some levels or tiers.
    pub fn have_member_prices(&self) -> bool {
        let mut lists = self.set().price_lists.values().filter(|list| list.status == PriceListStatus::Active);
        let mut promotions = self.offers.iter().map(|offer| &offer.promotion).filter(|one| !one.needs_coupon);
        lists.any(|list| !is_for_guests(&list.customer_levels, &list.agent_tiers))
            || promotions.any(|one| !is_for_guests(&one.customer_levels, &one.agent_tiers))
    }

    /// Returns the price that [`UnitPrices::price`] stands for, from any buyer's bill for one unit.
    pub fn unit_price_in(&self, bill: &Bill) -> Option<Money> {
        let line = bill.lines.first()?;
        let is_included = |id: Uid| self.offers.iter().any(|offer| offer.id == id && is_in_unit_price(offer));
        let included = line
            .discounts
            .iter()
            .filter(|part| bill.promotions.get(part.promotion as usize).is_some_and(|applied| is_included(applied.id)));
        let off_minor: i64 = included.map(|part| part.amount_minor).sum();
        Some(Money::new(line.unit_price_minor - off_minor, bill.currency))
    }
}

/// Only a cart can tell whether a condition is true.
fn is_in_unit_price(offer: &ActiveOffer) -> bool {
    offer.turn <= LAST_TURN && offer.promotion.condition.is_none()
}

fn is_for_guests(levels: &[String], tiers: &[String]) -> bool {
    is_for_customer(levels, tiers, None, None)
}

fn positions_of(index: &[(SkuId, usize)], sku: SkuId) -> impl Iterator<Item = usize> {
    let first = index.partition_point(|(other, _)| *other < sku);
    index[first..].iter().take_while(move |(other, _)| *other == sku).map(|(_, at)| *at)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{catalogue::ListPrice, money::Currency, pricing::Promotion, shop::Rounding};

    struct Unused;

    impl Availability for Unused {
        fn used(&self, _: QuotaKey) -> u64 {
            0
        }

        fn gift(&self, _: SkuId, _: &[(SkuId, u32)]) -> Option<(Article, u64)> {
            None
        }
    }

    #[test]
    fn price_and_period_change_at_the_instant_at_which_a_rule_begins_or_ends() {
        let (sku, currency) = (SkuId(Uid(1)), Currency::CNY);
        let list = PriceList {
            code: "SALE".into(),
            name: "Sale".into(),
            currency,
            customer_levels: Vec::new(),
            agent_tiers: Vec::new(),
            starts_at: Timestamp::from_ms(10),
            ends_at: Timestamp::from_ms(30),
            status: PriceListStatus::Active,
            prices: vec![ListPrice { sku_id: sku, min_quantity: 1, price_minor: 800 }],
        };
        let half = Promotion {
            off_bps: Some(5_000),
            starts_at: Timestamp::from_ms(20),
            ends_at: Timestamp::from_ms(40),
            budget_minor: Some(10_000),
            ..Promotion::new("HALF", PromotionType::Percent, currency)
        };
        let mut set = RuleSet::new(currency, Rounding::HalfEven);
        set.price_lists.insert(Uid(2), Arc::new(list));
        set.promotions.insert(Uid(3), Arc::new(half));
        let prices = UnitPrices::new(&PricingRules::new(set));
        let at = |now_ms: i64| {
            let unit = prices.price((sku, Money::new(1_000, currency)), &[], Arc::default, &Unused, now_ms);
            assert_eq!(unit.depends_on_budget, (20..40).contains(&now_ms));
            (prices.period(now_ms), unit.price.minor)
        };
        assert_eq!(
            [9, 10, 19, 20, 29, 30, 39, 40].map(at),
            [(0, 1_000), (1, 800), (1, 800), (2, 400), (2, 400), (3, 500), (3, 500), (4, 1_000)]
        );
    }
}
