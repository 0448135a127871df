//! The state of a calculation, which begins with the unit prices.

use serde_json::json;

use super::arithmetic::scale;
use crate::{
    catalogue::{PriceCandidate, PriceQuery, price_candidates},
    document::{CodedRefusal, RefusalCode},
    id::SkuId,
    money::AMOUNT_MINOR_MAX,
    pricing::{
        basket::{Article, Availability, Basket, TierUse},
        bill::{Bill, BillLine, BillSettings},
        priced::{CouponUse, RejectedRule},
        rule_set::PricingRules,
        rules::{
            promotion::{Promotion, WHOLE_BPS},
            shipping::{ShippingTemplate, ShippingZone},
        },
        tax_basis::TaxDeduction,
        tax_decision::TaxDecision,
        terms::PromotionTerms,
    },
    quota::QuotaUse,
    rejection::Rejection,
};

/// A line is addressed by its position in the bill, from 0.
pub struct Worksheet<'a> {
    pub rules: &'a PricingRules,
    pub basket: &'a Basket,
    pub availability: &'a dyn Availability,
    /// Its taxes and payable amounts are 0 until the last step.
    pub bill: Bill,
    /// `None` without a tax policy.
    pub tax: Option<TaxSheet>,
    pub terms: PromotionTerms,
    /// The current total of each purchased line: its cost after the promotions applied so far.
    pub totals: Vec<i64>,
    /// With parallel thresholds, the totals after the automatic promotions of stage `ITEM`.
    pub item_prices: Option<Vec<i64>>,
    /// The discount that purchased items may still receive.
    pub cap_left_minor: i64,
    /// The rules of the shipping fee, once the bill has one.
    pub tariff: Option<(&'a ShippingTemplate, &'a ShippingZone)>,
    /// The rule of each promotion in the bill.
    pub applied: Vec<&'a Promotion>,
    pub rejected: Vec<RejectedRule>,
    pub quota_uses: Vec<QuotaUse>,
    pub coupons: Vec<CouponUse>,
    /// See [`crate::pricing::Priced::waived_minor`].
    pub waived_minor: i64,
}

/// The decisions of a tax policy so far.
#[derive(Default)]
pub struct TaxSheet {
    /// With `deductions`, one for each line of the bill.
    pub lines: Vec<TaxDecision>,
    pub deductions: Vec<Option<TaxDeduction>>,
    /// The tax of a fee that has a class of its own.
    pub fee: Option<TaxDecision>,
    /// The positions of the lines among whose rates any other fee is divided.
    pub shipped: Vec<usize>,
    pub fee_deduction: Option<TaxDeduction>,
}

impl<'a> Worksheet<'a> {
    pub fn new(
        rules: &'a PricingRules,
        basket: &'a Basket,
        availability: &'a dyn Availability,
    ) -> Result<Self, Rejection> {
        let keeps_basis = basket.agreed.as_ref().is_some_and(|agreed| agreed.has_tax_basis);
        let mut sheet = Self {
            rules,
            basket,
            availability,
            bill: empty_bill(rules, basket),
            tax: (rules.set().tax.policy.is_some() || keeps_basis).then(TaxSheet::default),
            terms: PromotionTerms::default(),
            totals: Vec::with_capacity(basket.lines.len()),
            item_prices: None,
            cap_left_minor: 0,
            tariff: None,
            applied: Vec::new(),
            rejected: Vec::new(),
            quota_uses: Vec::new(),
            coupons: Vec::new(),
            waived_minor: 0,
        };
        for (at, (article, quantity)) in basket.lines.iter().enumerate() {
            let agreed = basket.agreed.as_ref().map(|agreed| agreed.lines[at].billed.clone());
            let line = agreed.or_else(|| sheet.line_of(article, basket.quantity_of(article.sku)));
            let line = raised(line.ok_or_else(|| no_price(article, basket))?, *quantity, 0);
            let line = raised(sheet.with_own_price(line), *quantity, article.surcharge_minor());
            let taxed = sheet.taxed(line, article, basket.agreed.as_ref().map(|agreed| &agreed.lines[at].tax));
            sheet.totals.push(check_total(taxed.line.total_minor)?);
            sheet.add_line(taxed);
        }
        let (items, settings) = (check_total(sheet.bill.items_minor())?, sheet.bill.settings);
        let (cap, _) = scale(items, settings.max_total_discount_bps.into(), WHOLE_BPS.into());
        let payable_min = i64::from(!settings.allow_free_orders);
        sheet.cap_left_minor = cap.min(items - payable_min).max(0);
        Ok(sheet)
    }

    /// Returns a line at the lowest price that applies, or `None` if there is none in the currency.
    pub fn line_of(&self, article: &Article, quantity: u32) -> Option<BillLine> {
        let currency = self.basket.currency;
        let Article { sku, own_price, .. } = *article;
        let chosen = self.lowest_price(article, quantity, self.basket.buyer.tier_for_lists())?;
        Some(BillLine {
            sku,
            quantity,
            list_price_minor: if own_price.currency == currency { own_price.minor } else { chosen.price.minor },
            unit_price_minor: chosen.price.minor,
            price_list: chosen.price_list,
            total_minor: chosen.price.minor.saturating_mul(quantity.into()),
            discounts: Vec::new(),
            tax_rate_ppm: self.tax_rate_ppm(article.tax_class(&self.rules.set().tax)),
            tax_minor: 0,
            payable_minor: 0,
            gift: false,
        })
    }

    fn lowest_price(&self, article: &Article, quantity: u32, agent_tier: Option<&str>) -> Option<PriceCandidate> {
        let Basket { currency, ref buyer, now_ms, .. } = *self.basket;
        let (sku, own_price, customer_level) = (article.sku, article.own_price, buyer.level.as_deref());
        let query = PriceQuery { sku, own_price, currency, quantity, customer_level, agent_tier, at_ms: now_ms };
        // A sale would lower the value of a card. Lists only give it prices in other currencies.
        if article.is_gift_card() && own_price.currency == currency {
            return price_candidates(&query, []).pop();
        }
        self.rules.set().lowest_price(&query)
    }

    /// See [`crate::pricing::Priced::agent_prices`].
    pub fn agent_prices(&self) -> Vec<(SkuId, i64)> {
        let mut prices: Vec<(SkuId, i64)> = match &self.basket.agreed {
            Some(agreed) => agreed.lines.iter().filter_map(|line| Some((line.billed.sku, line.agent_minor?))).collect(),
            None => self.tier_prices(),
        };
        for (line, (_, minor)) in prices.iter_mut().enumerate() {
            *minor = self.deducted_minor(line, *minor + self.basket.lines[line].0.surcharge_minor());
        }
        prices
    }

    fn tier_prices(&self) -> Vec<(SkuId, i64)> {
        let buyer = &self.basket.buyer;
        let Some(tier) = buyer.agent_tier.as_deref().filter(|_| buyer.tier_use == TierUse::Credit) else {
            return Vec::new();
        };
        let of_line = |(article, _): &(Article, u32)| {
            let quantity = self.basket.quantity_of(article.sku);
            let tier_minor = self.lowest_price(article, quantity, Some(tier))?.price.minor;
            let usual_minor = self.lowest_price(article, quantity, None)?.price.minor;
            Some((article.sku, tier_minor + self.basket.markup_minor(article.sku, usual_minor)))
        };
        self.basket.lines.iter().filter_map(of_line).collect()
    }

    /// Returns the rate of the address, which a policy then replaces.
    fn tax_rate_ppm(&self, class: &str) -> u32 {
        self.rules.set().tax.rate_ppm(class, &self.bill.country, self.bill.region.as_deref(), self.basket.now_ms)
    }

    /// Returns the amount with which each purchased line counts towards thresholds.
    pub fn counted(&self) -> &[i64] {
        self.item_prices.as_ref().unwrap_or(&self.totals)
    }

    /// Returns the amount with which each purchased line counts towards the minimums of a promotion.
    pub fn counted_for(&self, promotion: &Promotion) -> &[i64] {
        if promotion.minimum_after_coupons == Some(true) { &self.totals } else { self.counted() }
    }

    pub fn counted_minor(&self, promotion: &Promotion, lines: &[usize]) -> i64 {
        lines.iter().map(|line| self.counted_for(promotion)[*line]).sum()
    }

    pub fn units(&self, lines: &[usize]) -> i64 {
        lines.iter().map(|line| i64::from(self.bill.lines[*line].quantity)).sum()
    }
}

/// Returns a line with this quantity, and with a surcharge in its prices.
fn raised(mut line: BillLine, quantity: u32, surcharge_minor: i64) -> BillLine {
    line.quantity = quantity;
    line.list_price_minor += surcharge_minor;
    line.unit_price_minor += surcharge_minor;
    line.total_minor = line.unit_price_minor.saturating_mul(quantity.into());
    line
}

fn empty_bill(rules: &PricingRules, basket: &Basket) -> Bill {
    let trade = &rules.set().trade;
    Bill {
        currency: basket.currency,
        lines: Vec::with_capacity(basket.lines.len()),
        shipping: None,
        promotions: Vec::new(),
        presale: None,
        country: basket.country.as_ref().unwrap_or(&trade.country).clone(),
        region: basket.region.clone(),
        settings: BillSettings {
            prices_include_tax: trade.prices_include_tax,
            rounding: rules.set().rounding,
            tax_calculation: trade.tax_calculation,
            thresholds: trade.thresholds,
            max_total_discount_bps: trade.max_total_discount_bps,
            allow_free_orders: trade.allow_free_orders || trade.full_discounts,
        },
    }
}

pub fn line_id(position: usize) -> u32 {
    position as u32 + 1
}

pub fn check_total(minor: i64) -> Result<i64, Rejection> {
    if (0..=AMOUNT_MINOR_MAX).contains(&minor) { Ok(minor) } else { Err(Rejection::total_too_large()) }
}

pub fn no_price(Article { sku, own_price, .. }: &Article, basket: &Basket) -> CodedRefusal {
    let detail = format!("SKU {sku} has no price in {}: order it in {}", basket.currency, own_price.currency);
    let details = json!({"sku_id": sku.to_string(), "sku_ids": [sku.to_string()], "reason": "NO_PRICE"});
    CodedRefusal::new(RefusalCode::SkuNotSellable, detail, &details)
}
