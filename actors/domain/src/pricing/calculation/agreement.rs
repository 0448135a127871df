//! Prices an edited order on the terms on which it was placed.
//!
//! The units that it keeps have the prices and offers of their own time, and added units those of
//! today. The conditions of those offers still hold, so an order can lose a discount by falling below
//! its threshold. `agreed_lines` and `agreed_offers` prepare the input of the ordinary calculation.

use std::{cmp::Ordering, collections::BTreeMap, sync::Arc};

use super::shipping::{fee, size};
use crate::{
    address::{Address, PricedPlace},
    id::{PrefixedId, SkuId, Uid},
    order::{Order, TermsDate, TermsDates},
    pricing::{
        AppliedPromotion, Article, Availability, Basket, Buyer, Priced, PricingRules, RejectionReason, RuleSet,
        TaxBasis, TaxDecision, TaxDeduction, TaxFacts, TierUse, basket::AgreedShipping,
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
    /// The facts at the address that the order has before the edit.
    pub tax_facts: TaxFacts,
    pub today: TermsDate,
}

pub(super) struct EditPricing<'a> {
    pub agreement: &'a Agreement,
    pub present: &'a PricingRules,
    /// The present rules with the settings and the shipping fees of the order.
    pub rules: &'a PricingRules,
    /// Has one line for each item of the request.
    pub basket: &'a Basket,
}

impl Agreement {
    /// Returns the purchased units of a SKU.
    pub fn quantity_of(&self, sku: SkuId) -> u32 {
        self.order.quantity_of(sku)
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
        basket.buyer.tier_use = self.tier_use(basket.buyer.tier_use == TierUse::Restock);
        let rules = PricingRules::new(self.rules_for(present.set(), &basket));
        let price = |basket: &Basket| {
            EditPricing { agreement: self, present, rules: &rules, basket }.price_within_limits(availability)
        };

        basket.tax.is_above_maximum = false;
        let (priced, dates) = price(&basket)?;
        basket.tax.is_above_maximum = priced.is_above_maximum();
        if basket.tax.is_above_maximum { price(&basket) } else { Ok((priced, dates)) }
    }

    /// An agent gets either the prices of the tier or the credit, and never both.
    pub(super) fn tier_use(&self, is_restock: bool) -> TierUse {
        match (is_restock, self.order.has_credit()) {
            (true, _) => TierUse::Restock,
            (false, true) => TierUse::Credit,
            (false, false) => TierUse::Prices,
        }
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
        template.zone(basket.country.as_ref().unwrap_or(&bill.country), basket.region.as_deref(), &basket.postcode)?;
        basket.shipping_method.filter(|chosen| *chosen == method)
    }

    pub(super) fn rules_for(&self, present: &RuleSet, basket: &Basket) -> RuleSet {
        let mut set = present.clone();
        let Some(bill) = self.order.bill() else { return set };
        set.rounding = bill.settings.rounding;
        // A policy compares the buyer's country with that of the shop.
        if set.tax.policy.is_none() {
            set.trade.country.clone_from(&bill.country);
        }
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

    /// If the added units exceed a limit of an offer, the earlier ones must not lose it.
    fn price_within_limits(&self, availability: &dyn Availability) -> Result<(Priced, TermsDates), Rejection> {
        let limits = [RejectionReason::UsesExhausted, RejectionReason::CustomerLimit, RejectionReason::BudgetExhausted];
        let (priced, dates) = self.price(&[], availability)?;
        let exhausted = priced.rejected.iter().filter(|rule| limits.contains(&rule.reason)).filter_map(|rule| rule.id);
        let closed: Vec<Uid> = exhausted.filter(|id| self.agreement.applied(*id).is_some()).collect();
        if closed.is_empty() { Ok((priced, dates)) } else { self.price(&closed, availability) }
    }

    /// The offers in `closed` cover only the units that have them already.
    fn price(&self, closed: &[Uid], availability: &dyn Availability) -> Result<(Priced, TermsDates), Rejection> {
        let Agreement { dates, today, .. } = self.agreement;
        let offers = self.offers(closed);
        let lines = self.lines(&offers)?;
        let priced = self.price_lines(&offers, &lines, availability)?;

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
    pub fn places(&self) -> [PricedPlace<'_>; 2] {
        let order = &self.agreement.order;
        let home = self.rules.set().trade.country.as_str();
        let basket = self.basket;
        let old = order.address().map_or((home, None, ""), Address::place);
        [old, (basket.country.as_deref().unwrap_or(home), basket.region.as_deref(), basket.postcode.as_str())]
    }

    pub fn present_tax(&self, class: &str) -> TaxDecision {
        self.rules.set().decide_tax(class, self.places()[1], &self.basket.tax, self.basket.now_ms)
    }

    /// Returns the agreed tax, unless the edit moves the order to a place that taxes a class differently.
    pub fn kept_tax(
        &self,
        class: &str,
        rate_ppm: u32,
        basis: TaxBasis,
        deduction: Option<TaxDeduction>,
    ) -> TaxDecision {
        let old = self.rules.set().decide_tax(class, self.places()[0], &self.agreement.tax_facts, self.basket.now_ms);
        let new = self.present_tax(class);
        if !old.is_like(&new) {
            return new;
        }

        let basis = TaxBasis { components: basis.split(0), ..basis };
        TaxDecision { rate_ppm, basis, deducted_ppm: deduction.map_or(0, |one| one.rate_ppm), ..new }
    }

    /// The fee changes only in the direction of the edit, even if products have other weights by now.
    pub fn shipping(&self) -> Option<AgreedShipping> {
        let template = self.rules.set().template_of(self.agreement.kept_method(self.basket)?)?;
        let order = &self.agreement.order;
        let shipping = order.bill()?.shipping.as_ref()?;
        let deduction = order.tax().and_then(|tax| tax.fee_deduction);
        let agreed_minor = deduction.map_or(shipping.fee_minor, |stated| stated.price_minor);
        let fee_at = |(country, region, postcode): PricedPlace<'_>, goods: &[(Article, u32)]| {
            template.zone(country, region, postcode).map(|zone| fee(zone, size(goods.iter(), template.by)))
        };
        let [old_place, new_place] = self.places();
        let new_minor = fee_at(new_place, &self.basket.lines)?;
        let fee_minor = fee_at(old_place, &self.agreement.goods).map(|old_minor| match new_minor.cmp(&old_minor) {
            Ordering::Less => new_minor.min(agreed_minor),
            Ordering::Equal => agreed_minor,
            Ordering::Greater => new_minor.max(agreed_minor),
        });

        let is_own_fee = self.basket.manual.as_ref().is_some_and(|terms| terms.shipping_fee_minor.is_some());
        let rate_ppm = shipping.tax_rate_ppm;
        Some(AgreedShipping {
            fee_minor: fee_minor.filter(|_| shipping.fee_minor > 0 && !is_own_fee),
            tax: Some(self.kept_tax(&template.tax_class, rate_ppm, order.fee_tax(rate_ppm), deduction)),
        })
    }
}
