//! The lines of an edited order, which the ordinary calculation then prices.
//!
//! Added units join a line of their SKU if they have the same values and terms, and are otherwise a line of their
//! own. A lower quantity removes the latest units first, so it undoes an earlier addition.

use std::sync::Arc;

use super::{
    agreed_offers::{AgreedOffer, offers_for_added},
    agreement::EditPricing,
    arithmetic::round,
    price_with,
    worksheet::{line_id, no_price},
};
use crate::{
    catalogue::{PriceCandidate, PriceQuery},
    document::CodedRefusal,
    fields::values_of,
    money::Money,
    order::LINES_MAX,
    pricing::{
        Article, Availability, Basket, BillLine, Priced, TaxDeduction, TierUse, WHOLE_PPM,
        basket::{AgreedBasket, AgreedLine},
    },
    rejection::Rejection,
};

impl AgreedLine {
    fn has_terms_of(&self, other: &Self) -> bool {
        let prices = |line: &Self| (line.billed.unit_price_minor, line.billed.tax_rate_ppm, line.agent_minor);
        let tax = |line: &Self| (line.tax.basis.reason, line.tax.deducted_ppm);
        self.billed.sku == other.billed.sku
            && self.article.entries == other.article.entries
            && tax(self) == tax(other)
            && prices(self) == prices(other)
            && self.offers == other.offers
    }

    pub(super) fn add(&mut self, units: u32) {
        self.billed.quantity += units;
        self.billed.total_minor = self.billed.unit_price_minor.saturating_mul(self.billed.quantity.into());
    }
}

/// Returns a line without units.
fn empty_line(article: &Article, list_price_minor: i64, unit: (i64, Option<String>), tax_rate_ppm: u32) -> BillLine {
    let (unit_price_minor, price_list) = unit;
    BillLine {
        sku: article.sku,
        quantity: 0,
        list_price_minor,
        unit_price_minor,
        price_list,
        total_minor: 0,
        discounts: Vec::new(),
        tax_rate_ppm,
        tax_minor: 0,
        payable_minor: 0,
        gift: false,
    }
}

impl EditPricing<'_> {
    pub fn lines(&self, offers: &[AgreedOffer]) -> Result<Vec<AgreedLine>, CodedRefusal> {
        let mut lines: Vec<AgreedLine> = Vec::new();
        let order = &self.agreement.order;
        let mut unclaimed = Vec::from_iter(order.purchased());
        for (article, wanted) in &self.basket.lines {
            let quantity = self.basket.quantity_of(article.sku);
            let values = values_of(&article.entries);
            let mut missing = *wanted;
            for (at, (sku, units)) in unclaimed.iter_mut().enumerate() {
                if *sku == article.sku && missing.min(*units) > 0 && values_of(order.line_fields(at)) == values {
                    let mut kept = self.kept_line(offers, article, quantity, at);
                    kept.add(missing.min(*units));
                    *units -= kept.billed.quantity;
                    missing -= kept.billed.quantity;
                    lines.push(kept);
                }
            }
            if missing == 0 {
                continue;
            }

            let mut added = self.added_line(offers, article, quantity).ok_or_else(|| no_price(article, self.basket))?;
            added.add(missing);
            match lines.last_mut().filter(|last| last.has_terms_of(&added)) {
                Some(last) => last.add(missing),
                None => lines.push(added),
            }
        }
        if lines.len() > LINES_MAX {
            return Err(CodedRefusal::limit("the lines of the order", LINES_MAX));
        }
        Ok(lines)
    }

    pub fn price_lines(
        &self,
        offers: &[AgreedOffer],
        lines: &[AgreedLine],
        availability: &dyn Availability,
    ) -> Result<Priced, Rejection> {
        let order = &self.agreement.order;
        let promotions = order.bill().into_iter().flat_map(|bill| &bill.promotions);
        let billed = order.bill().into_iter().flat_map(|bill| &bill.lines);
        let gifts = billed.enumerate().filter(|(_, line)| line.gift);
        let agreed = AgreedBasket {
            lines: lines.to_vec(),
            admitted: offers.iter().filter(|one| !one.is_new_coupon()).map(|one| one.offer.id).collect(),
            coupons: promotions.filter_map(|applied| Some((applied.coupon_code.clone()?, applied.id))).collect(),
            gifts: gifts.map(|(at, line)| undiscounted(line, order.tax_deduction(at))).collect(),
            has_tax_basis: order.tax().is_some(),
            shipping: self.shipping().unwrap_or_default(),
        };
        let basket = Basket {
            lines: lines.iter().map(|line| (line.article.clone(), line.billed.quantity)).collect(),
            agreed: Some(Arc::new(agreed)),
            ..self.basket.clone()
        };

        let active: Vec<_> = offers.iter().map(|one| one.offer.clone()).collect();
        price_with(self.rules, &active, &basket, availability)
    }

    fn query(&self, article: &Article, quantity: u32) -> PriceQuery<'_> {
        PriceQuery {
            sku: article.sku,
            own_price: article.own_price,
            currency: self.basket.currency,
            quantity,
            customer_level: self.basket.buyer.level.as_deref(),
            agent_tier: self.basket.buyer.tier_for_lists(),
            at_ms: self.basket.now_ms,
        }
    }

    /// Returns the line at a position of the order, whose SKU now has `quantity` units in all lines. Its
    /// price changes only if the lists of its time had another one for that quantity.
    pub fn kept_line(&self, offers: &[AgreedOffer], article: &Article, quantity: u32, at: usize) -> AgreedLine {
        let order = &self.agreement.order;
        let date = self.agreement.dates.lines[at];
        let sold = order.bill().map(|bill| &bill.lines[at]);
        let list = sold.and_then(|line| line.price_list.as_ref());
        let deduction = order.tax_deduction(at);
        let list_minor = deduction.map_or(order.list_price_minor(line_id(at)), |stated| stated.list_price_minor);
        let sold_minor = deduction.map_or(order.lines[at].unit_price.minor, |stated| stated.price_minor);
        let surcharge_minor = order.field_surcharge_minor(line_id(at));
        let [list_minor, sold_minor] = [list_minor, sold_minor].map(|minor| minor - surcharge_minor);
        let own_price = Money::new(list_minor, article.own_price.currency);
        let buyer = self.buyer_at(date);
        let customer_level = buyer.level.as_deref();
        let price_then = |quantity: u32, agent_tier: Option<&str>| -> Option<PriceCandidate> {
            let query = PriceQuery {
                own_price,
                customer_level,
                agent_tier,
                at_ms: date.time_ms,
                ..self.query(article, quantity)
            };
            self.agreement.rules_at(date).set().lowest_price_with(list, &query)
        };
        let other_price = |tier: Option<&str>| {
            let before = price_then(self.agreement.quantity_of(article.sku), tier)?;
            price_then(quantity, tier).filter(|after| after.price != before.price)
        };

        // The calculation applies a manual price again, and needs the ordinary one to know what it waives.
        let is_manual = self.basket.manual.iter().flat_map(|terms| &terms.unit_prices).any(|own| own.0 == article.sku);
        let listed =
            if is_manual { price_then(quantity, buyer.tier_for_lists()) } else { other_price(buyer.tier_for_lists()) };
        let unit = listed.map_or((sold_minor, list.cloned()), |one| (one.price.minor, one.price_list));
        let sold_ppm = sold.map_or(0, |line| line.tax_rate_ppm);
        let tax = self.kept_tax(article.tax_class(&self.rules.set().tax), sold_ppm, order.line_tax(at), deduction);
        let markup_minor = self.basket.markup_minor(article.sku, unit.0);
        let of_tier = |agreed: Money| {
            let agreed_minor = deduction.map_or(agreed.minor, |deduction| deduction.gross_minor(agreed.minor));
            other_price(buyer.agent_tier.as_deref())
                .map_or(agreed_minor - surcharge_minor, |one| one.price.minor + markup_minor)
        };
        let list_minor = if own_price.currency == self.basket.currency { list_minor } else { unit.0 };
        AgreedLine {
            article: Article {
                entries: order.line_fields(at).to_vec(),
                ..self.agreement.goods.get(at).map_or(article, |(sold, _)| sold).clone()
            },
            billed: empty_line(article, list_minor, unit, tax.rate_ppm),
            tax,
            agent_minor: order.agent_price(line_id(at)).map(of_tier),
            offers: self.offers_for_kept(offers, article, at),
            date,
        }
    }

    /// Returns a line on today's terms, or `None` if the SKU has no price in the currency.
    fn added_line(&self, offers: &[AgreedOffer], article: &Article, quantity: u32) -> Option<AgreedLine> {
        let set = self.rules.set();
        let basket = self.basket;
        let query = self.query(article, quantity);
        let chosen = set.lowest_price(&query)?;
        let of_tier = set.lowest_price(&PriceQuery { agent_tier: basket.buyer.agent_tier.as_deref(), ..query })?;
        let tax = self.present_tax(article.tax_class(&self.rules.set().tax));
        let tax_rate_ppm = tax.rate_ppm;

        // The shop may have changed between prices with and without tax.
        let scale = |has_tax: bool| i64::from(WHOLE_PPM) + if has_tax { i64::from(tax_rate_ppm) } else { 0 };
        let [to, from] = [set, self.present.set()].map(|rules| scale(rules.trade.prices_include_tax));
        let billed_minor = |price: Money| round(price.minor, to, from, set.rounding);
        let list_price = if article.own_price.currency == basket.currency { article.own_price } else { chosen.price };
        let unit = (billed_minor(chosen.price), chosen.price_list);
        let agent_minor = billed_minor(of_tier.price) + basket.markup_minor(article.sku, unit.0);

        let mut added = article.clone();
        for entry in &mut added.entries {
            entry.surcharge_minor = billed_minor(Money::new(entry.surcharge_minor, basket.currency));
        }
        Some(AgreedLine {
            article: added,
            billed: empty_line(article, billed_minor(list_price), unit, tax_rate_ppm),
            tax,
            agent_minor: (basket.buyer.tier_use == TierUse::Credit).then_some(agent_minor),
            offers: offers_for_added(offers, article),
            date: self.agreement.today,
        })
    }
}

/// Returns a line without its discounts, and with the prices that it had before a deduction of the home tax.
fn undiscounted(line: &BillLine, deduction: Option<TaxDeduction>) -> BillLine {
    let mut line = BillLine { discounts: Vec::new(), tax_minor: 0, payable_minor: 0, ..line.clone() };
    if let Some(stated) = deduction {
        line.list_price_minor = stated.list_price_minor;
        line.unit_price_minor = stated.price_minor;
        line.total_minor = stated.price_minor.saturating_mul(line.quantity.into());
    }
    line
}
