//! Prices an edited order on the terms on which it was placed.
//!
//! The units that it keeps have the prices and offers of their own time, and added units those of
//! today. The conditions of those offers still hold, so an order can lose a discount by falling below
//! its threshold. `agreed_lines` and `agreed_offers` prepare the input of the ordinary calculation.

use std::{cmp::Ordering, collections::BTreeMap, sync::Arc};

use super::{
    price_with,
    shipping::{PricedPlace, fee, size},
};
use crate::{
    id::{PrefixedId, SkuId, Uid},
    order::{Order, TermsDate, TermsDates},
    pricing::{
        AppliedPromotion, Article, Availability, Basket, BillLine, Buyer, Priced, PricingRules, RejectionReason,
        RuleSet, TierUse,
        basket::{AgreedBasket, AgreedShipping},
    },
    rejection::Rejection,
};

/// An order with the rules under which it was agreed.
pub struct Agreement {
    pub order: Order,
    /// The purchased lines of the order, each in the categories of its own time.
    pub goods: Vec<(Article, u32)>,
    pub dates: TermsDates,
    /// The price lists, offers and shipping fees at the index of each of the `dates`.
    pub rules: BTreeMap<u64, PricingRules>,
    /// The buyer's level and tier at each of these indexes.
    pub buyers: BTreeMap<u64, Buyer>,
    pub today: TermsDate,
}

pub(super) struct EditPricing<'a> {
    pub agreement: &'a Agreement,
    pub present: &'a PricingRules,
    /// The present rules with the settings and the shipping fees of the order.
    pub rules: &'a PricingRules,
    /// Has one line for each SKU.
    pub basket: &'a Basket,
}

impl Agreement {
    /// Returns the purchased units of a SKU.
    pub fn quantity_of(&self, sku: SkuId) -> u32 {
        self.order.purchased().filter(|(own, _)| *own == sku).map(|(_, quantity)| quantity).sum()
    }

    /// Prices the new contents of the order. Returns the dates that it has afterwards.
    ///
    /// # Errors
    /// Those of [`super::price`], and too many lines.
    pub fn price(
        &self,
        present: &PricingRules,
        mut basket: Basket,
        availability: &dyn Availability,
    ) -> Result<(Priced, TermsDates), Rejection> {
        // An agent gets either the prices of the tier or the credit, and never both.
        if basket.buyer.tier_use != TierUse::Restock {
            basket.buyer.tier_use = if self.order.has_credit() { TierUse::Credit } else { TierUse::Prices };
        }
        let rules = PricingRules::new(self.rules_for(present.set(), &basket));
        let edit = EditPricing { agreement: self, present, rules: &rules, basket: &basket };

        // If the added units exceed a limit of an offer, the earlier ones must not lose it.
        let limits = [RejectionReason::UsesExhausted, RejectionReason::CustomerLimit, RejectionReason::BudgetExhausted];
        let (priced, dates) = edit.price(&[], availability)?;
        let exhausted = priced.rejected.iter().filter(|rule| limits.contains(&rule.reason));
        let closed: Vec<Uid> = exhausted.filter_map(|rule| rule.id).filter(|id| self.applied(*id).is_some()).collect();
        if closed.is_empty() { Ok((priced, dates)) } else { edit.price(&closed, availability) }
    }

    pub(super) fn rules_at(&self, date: TermsDate) -> &PricingRules {
        &self.rules[&date.index]
    }

    pub(super) fn applied(&self, offer: Uid) -> Option<&AppliedPromotion> {
        self.order.bill()?.promotions.iter().find(|applied| applied.id == offer)
    }

    /// Returns the order's shipping method if the basket keeps it, and if it served the basket's place then.
    fn kept_method(&self, basket: &Basket) -> Option<Uid> {
        let bill = self.order.bill()?;
        let method = bill.shipping.as_ref()?.method;
        let template = self.rules_at(self.dates.shipping).set().template_of(method)?;
        template.zone(basket.country.as_ref().unwrap_or(&bill.country), basket.region.as_deref())?;
        basket.shipping_method.filter(|chosen| *chosen == method)
    }

    fn rules_for(&self, present: &RuleSet, basket: &Basket) -> RuleSet {
        let mut set = present.clone();
        let Some(bill) = self.order.bill() else { return set };
        set.rounding = bill.settings.rounding;
        set.trade.country.clone_from(&bill.country);
        set.trade.prices_include_tax = bill.settings.prices_include_tax;
        set.trade.tax_calculation = bill.settings.tax_calculation;
        set.trade.thresholds = bill.settings.thresholds;
        set.trade.max_total_discount_bps = bill.settings.max_total_discount_bps;
        set.trade.allow_free_orders = bill.settings.allow_free_orders;
        set.trade.full_discounts = false;

        if let Some(id) = self.kept_method(basket) {
            let then = self.rules_at(self.dates.shipping).set();
            let method = &then.shipping_methods[&id];
            let template = method.template_id.uid();
            set.shipping_methods.insert(id, Arc::clone(method));
            set.shipping_templates.insert(template, Arc::clone(&then.shipping_templates[&template]));
        }
        set
    }
}

impl EditPricing<'_> {
    pub fn buyer_at(&self, date: TermsDate) -> Buyer {
        let present = &self.basket.buyer;
        Buyer { tier_use: present.tier_use, ..self.agreement.buyers.get(&date.index).unwrap_or(present).clone() }
    }

    /// The offers in `closed` cover only the units that have them already.
    fn price(&self, closed: &[Uid], availability: &dyn Availability) -> Result<(Priced, TermsDates), Rejection> {
        let Agreement { order, dates, today, .. } = self.agreement;
        let offers = self.offers(closed);
        let lines = self.lines(&offers)?;
        let promotions = order.bill().into_iter().flat_map(|bill| &bill.promotions);
        let billed = order.bill().into_iter().flat_map(|bill| &bill.lines);
        let agreed = AgreedBasket {
            lines: lines.clone(),
            admitted: offers.iter().filter(|one| !one.is_new_coupon()).map(|one| one.offer.id).collect(),
            coupons: promotions.filter_map(|applied| Some((applied.coupon_code.clone()?, applied.id))).collect(),
            gifts: billed.filter(|line| line.gift).map(undiscounted).collect(),
            shipping: self.shipping().unwrap_or_default(),
        };
        let basket = Basket {
            lines: lines.iter().map(|line| (line.article.clone(), line.billed.quantity)).collect(),
            agreed: Some(Arc::new(agreed)),
            ..self.basket.clone()
        };

        let active: Vec<_> = offers.iter().map(|one| one.offer.clone()).collect();
        let mut priced = price_with(self.rules, &active, &basket, availability)?;
        priced.agent_prices = lines.iter().filter_map(|line| Some((line.billed.sku, line.agent_minor?))).collect();

        let date_of = |id: Uid| offers.iter().find(|one| one.offer.id == id).map_or(*today, |one| one.date);
        let dates = TermsDates {
            order: dates.order,
            lines: lines.iter().map(|line| line.date).collect(),
            promotions: priced.bill.promotions.iter().map(|applied| (applied.id, date_of(applied.id))).collect(),
            shipping: if self.agreement.kept_method(self.basket).is_some() { dates.shipping } else { *today },
        };
        Ok((priced, dates))
    }

    /// Returns the places of the order before and after the edit.
    fn places(&self) -> [PricedPlace<'_>; 2] {
        let order = &self.agreement.order;
        let home = self.rules.set().trade.country.as_str();
        let old = order.address().map_or((home, None), |old| (old.country.as_str(), old.region.as_deref()));
        [old, (self.basket.country.as_deref().unwrap_or(home), self.basket.region.as_deref())]
    }

    /// Returns the agreed rate, unless the edit moves the order to a place that taxes a class differently.
    pub fn tax_rate_ppm(&self, class: &str, agreed_ppm: u32) -> u32 {
        let tax = &self.rules.set().tax;
        let [old, new] =
            self.places().map(|(country, region)| tax.rate_ppm(class, country, region, self.basket.now_ms));
        if old == new { agreed_ppm } else { new }
    }

    /// The fee changes only in the direction of the edit, even if products have other weights by now.
    fn shipping(&self) -> Option<AgreedShipping> {
        let template = self.rules.set().template_of(self.agreement.kept_method(self.basket)?)?;
        let shipping = self.agreement.order.bill()?.shipping.as_ref()?;
        let fee_at = |(country, region): PricedPlace<'_>, goods: &[(Article, u32)]| {
            template.zone(country, region).map(|zone| fee(zone, size(goods.iter(), template.by)))
        };
        let [old_place, new_place] = self.places();
        let new_minor = fee_at(new_place, &self.basket.lines)?;
        let fee_minor = fee_at(old_place, &self.agreement.goods).map(|old_minor| match new_minor.cmp(&old_minor) {
            Ordering::Less => new_minor.min(shipping.fee_minor),
            Ordering::Equal => shipping.fee_minor,
            Ordering::Greater => new_minor.max(shipping.fee_minor),
        });

        let is_own_fee = self.basket.manual.as_ref().is_some_and(|terms| terms.shipping_fee_minor.is_some());
        Some(AgreedShipping {
            fee_minor: fee_minor.filter(|_| shipping.fee_minor > 0 && !is_own_fee),
            tax_rate_ppm: Some(self.tax_rate_ppm(&template.tax_class, shipping.tax_rate_ppm)),
        })
    }
}

fn undiscounted(line: &BillLine) -> BillLine {
    BillLine { discounts: Vec::new(), tax_minor: 0, payable_minor: 0, ..line.clone() }
}
