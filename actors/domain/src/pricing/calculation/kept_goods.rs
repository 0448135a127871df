//! Prices the goods that a buyer keeps of an order, as if they had been ordered alone on its terms.
//!
//! The result is compared with their share of the bill. Money that was refunded without units, such as a
//! compensation, is no part of the comparison.

use std::collections::BTreeMap;

use super::{
    agreed_offers::AgreedOffer,
    agreement::{Agreement, EditPricing},
    arithmetic::{round, share_of_units},
};
use crate::{
    id::{SkuId, Uid},
    money::Money,
    order::Order,
    pricing::{
        Article, Availability, Basket, Bill, EnteredCoupon, PricingRules, PromotionType, WHOLE_PPM, basket::AgreedLine,
    },
    shop::Rounding,
};

/// Units of one line of an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeptLine {
    pub line_id: u32,
    pub quantity: u32,
    /// The [`Order::buyer_price_minor`], or the lower price of the SKU for which they were exchanged.
    pub price_minor: i64,
}

impl KeptLine {
    /// Returns the part of an amount of the whole line that is for these units.
    pub fn share_of(&self, order: &Order, minor: i64) -> i64 {
        self.at_own_price(order, share_of_units(minor, self.quantity, order.lines[self.at()].quantity))
    }

    /// Converts an amount at the price of the line.
    pub fn at_own_price(&self, order: &Order, minor: i64) -> i64 {
        if !self.is_cheaper(order) {
            return minor;
        }
        round(minor, self.price_minor, order.buyer_price_minor(self.line_id), Rounding::HalfEven)
    }

    /// Returns the position of the line, from 0.
    pub fn at(&self) -> usize {
        self.line_id as usize - 1
    }

    pub fn is_gift(&self, order: &Order) -> bool {
        order.bill().is_some_and(|bill| bill.lines[self.at()].gift)
    }

    fn is_cheaper(&self, order: &Order) -> bool {
        self.price_minor < order.buyer_price_minor(self.line_id)
    }
}

impl Order {
    /// Returns all units as they were ordered.
    pub fn sold_lines(&self) -> Vec<KeptLine> {
        self.lines_less(|_| 0)
    }

    /// Returns the units that are neither cancelled, refunded nor removed.
    pub fn kept_lines(&self) -> Vec<KeptLine> {
        if self.status().is_cancelled() { Vec::new() } else { self.lines_less(|id| self.unsold_quantity(id)) }
    }

    fn lines_less(&self, gone: impl Fn(u32) -> u32) -> Vec<KeptLine> {
        let lines = self.lines.iter().zip(1..).map(|(line, line_id)| KeptLine {
            line_id,
            quantity: line.quantity - gone(line_id),
            price_minor: self.buyer_price_minor(line_id),
        });
        lines.filter(|line| line.quantity > 0).collect()
    }
}

/// The amounts by which kept goods would have cost more than their share of the bill. Each can be negative.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PriceGap {
    /// With tax. It includes gifts that are no longer earned.
    pub goods_minor: i64,
    /// With tax.
    pub shipping_minor: i64,
    /// As the shop states its fees, which may be without tax.
    pub stated_shipping_minor: i64,
}

impl PriceGap {
    pub fn total_minor(self) -> i64 {
        self.goods_minor.saturating_add(self.shipping_minor)
    }
}

impl Agreement {
    /// Returns `None` if the goods cannot be priced. `coupons` are those of the order, and `without` has the
    /// promotions that it no longer earns for other reasons than its goods.
    pub fn price_gap(
        &self,
        present: &PricingRules,
        kept: &[KeptLine],
        without: &[Uid],
        coupons: Vec<EnteredCoupon>,
        availability: &dyn Availability,
    ) -> Option<PriceGap> {
        let order = &self.order;
        let bill = order.bill()?;
        let (gifts, purchased): (Vec<KeptLine>, Vec<KeptLine>) = kept.iter().partition(|line| line.is_gift(order));
        let basket = self.kept_basket(bill, &purchased, coupons)?;
        let rules = PricingRules::new(self.rules_for(present.set(), &basket));
        let edit = EditPricing { agreement: self, present, rules: &rules, basket: &basket };

        let mut offers = edit.offers(&[]);
        offers.retain(|one| !without.contains(&one.offer.id));
        let lines = purchased.iter().map(|line| edit.line_of_kept(&offers, line, &purchased));
        let lines = lines.collect::<Option<Vec<AgreedLine>>>()?;
        let alone =
            if lines.is_empty() { None } else { Some(edit.price_lines(&offers, &lines, availability).ok()?.bill) };

        let mut goods_minor = self.unearned_gifts_minor(bill, &gifts, alone.as_ref(), without);
        for ((line, agreed), new) in purchased.iter().zip(&lines).zip(alone.iter().flat_map(|alone| &alone.lines)) {
            let old = &bill.lines[line.at()];
            let more_minor = new.payable_minor - line.share_of(order, old.payable_minor);
            let credit_minor = edit.lost_credit_minor(line, agreed).map(|lost| with_tax(bill, old.tax_rate_ppm, lost));
            goods_minor += credit_minor.map_or(more_minor, |lost| lost.max(more_minor));
        }

        let fee_minor = match &alone {
            Some(alone) => alone.shipping_minor(),
            None => edit.gift_parcel_minor(bill, &gifts, availability),
        };
        let stated_shipping_minor = self.fee_gap_minor(bill, fee_minor);
        let shipping_minor = taxed_fee_gap_minor(bill, alone.as_ref(), stated_shipping_minor);
        Some(PriceGap { goods_minor, shipping_minor, stated_shipping_minor })
    }

    fn kept_basket(&self, bill: &Bill, purchased: &[KeptLine], coupons: Vec<EnteredCoupon>) -> Option<Basket> {
        let order = &self.order;
        let goods = |line: &KeptLine| Some((self.goods.get(line.at())?.0.clone(), line.quantity));
        let lines = purchased.iter().map(goods).collect::<Option<Vec<(Article, u32)>>>()?;

        let mut buyer = self.buyers.get(&self.dates.order.index)?.clone();
        buyer.tier_use = self.tier_use(order.restock_of().is_some());
        let address = order.address();
        Some(Basket {
            buyer,
            coupons,
            country: address.map(|address| address.country.clone()),
            region: address.and_then(|address| address.region.clone()),
            postcode: address.map(|address| address.postal_code.clone()).unwrap_or_default(),
            tax: self.tax_facts.clone(),
            // The fee of an addition is for its place in another order's parcel.
            shipping_method: bill.shipping.as_ref().filter(|_| order.adds_to().is_none()).map(|fee| fee.method),
            admitted: bill.promotions.iter().map(|applied| applied.id).collect(),
            manual: order.manual_terms().map(|(terms, _)| terms.clone()),
            ..Basket::new(bill.currency, lines, self.dates.order.time_ms)
        })
    }

    /// A gift with `gift_is_kept` is lost only before its shipment.
    fn unearned_gifts_minor(&self, bill: &Bill, gifts: &[KeptLine], alone: Option<&Bill>, without: &[Uid]) -> i64 {
        let mut earned = BTreeMap::<SkuId, u32>::new();
        for line in alone.into_iter().flat_map(|alone| &alone.lines).filter(|line| line.gift) {
            *earned.entry(line.sku).or_default() += line.quantity;
        }

        let mut sum_minor = 0_i64;
        for gift in gifts {
            let sold = &bill.lines[gift.at()];
            let earned = earned.entry(sold.sku).or_default();
            let mut unearned = gift.quantity.saturating_sub(*earned);
            *earned = earned.saturating_sub(gift.quantity);

            let promotion = bill.promotions.iter().find(|one| one.gift_line_ids.contains(&gift.line_id));
            if promotion.is_some_and(|one| one.keep.is_none() && !without.contains(&one.id)) {
                unearned = unearned.min(self.order.line_progress()[gift.at()].unshipped);
            }
            let value_minor = self.order.gift_value_minor(gift.line_id).saturating_mul(unearned.into());
            sum_minor = sum_minor.saturating_add(with_tax(bill, sold.tax_rate_ppm, value_minor));
        }
        sum_minor
    }

    /// A lower fee makes up for a lost discount only while the buyer still pays the old one.
    fn fee_gap_minor(&self, bill: &Bill, fee_minor: i64) -> i64 {
        let order = &self.order;
        let mut shares = order.refunds().map(|one| &one.shares).chain(order.reductions().map(|one| &one.shares));
        let is_returned = shares.any(|shares| shares.shipping.amount_minor > 0);
        let gap_minor = fee_minor - bill.shipping_minor();
        match (order.adds_to(), is_returned || fee_minor == 0) {
            (Some(_), _) => 0,
            (None, true) => gap_minor.max(0),
            (None, false) => gap_minor,
        }
    }
}

impl EditPricing<'_> {
    /// Returns `None` if the line may have had a quantity price from a list that no longer exists.
    fn line_of_kept(&self, offers: &[AgreedOffer], line: &KeptLine, purchased: &[KeptLine]) -> Option<AgreedLine> {
        let Agreement { order, goods, dates, .. } = self.agreement;
        let (article, _) = goods.get(line.at())?;
        let is_cheaper = line.is_cheaper(order);

        // Exchanged units count towards no quantity, and cannot stand in for a free unit.
        let alike = purchased.iter().filter(|one| order.lines[one.at()].sku == article.sku && !one.is_cheaper(order));
        let sold_units = order.quantity_of(article.sku);
        let units = if is_cheaper { sold_units } else { alike.map(|one| one.quantity).sum() };

        let lists = &self.agreement.rules_at(dates.lines[line.at()]).set().price_lists;
        let code = order.bill()?.lines[line.at()].price_list.as_ref();
        if units < sold_units && code.is_some_and(|code| lists.values().all(|list| list.code != *code)) {
            return None;
        }

        let mut kept = self.kept_line(offers, article, units, line.at());
        if is_cheaper {
            let surcharge_minor = kept.article.surcharge_minor();
            let unit_minor = line.at_own_price(order, kept.billed.unit_price_minor + surcharge_minor);
            kept.billed.unit_price_minor = (unit_minor - surcharge_minor).max(0);
            for free_units in offers.iter().filter(|one| one.offer.promotion.kind == PromotionType::BuyXGetY) {
                kept.offers.remove(&free_units.offer.id);
            }
        }
        kept.add(line.quantity);
        Some(kept)
    }

    /// Returns the credit that an agent keeps for a quantity which the units no longer reach.
    fn lost_credit_minor(&self, line: &KeptLine, kept: &AgreedLine) -> Option<i64> {
        let kept_minor = kept.agent_minor?;
        let sold_units = self.agreement.quantity_of(kept.article.sku);
        let sold_minor = self.kept_line(&[], &kept.article, sold_units, line.at()).agent_minor?;
        (kept_minor > sold_minor).then(|| (kept_minor - sold_minor).saturating_mul(line.quantity.into()))
    }

    /// Returns the fee for gifts that travel without purchased goods.
    fn gift_parcel_minor(&self, bill: &Bill, gifts: &[KeptLine], availability: &dyn Availability) -> i64 {
        let article = |gift: &KeptLine| Some((availability.gift(bill.lines[gift.at()].sku, &[])?.0, gift.quantity));
        let parcel = Vec::from_iter(gifts.iter().filter_map(article).filter(|(article, _)| article.needs_shipping()));
        if parcel.is_empty() {
            return 0;
        }

        let nothing = Money::new(0, bill.currency);
        let [place, _] = self.places();
        self.rules.set().delivery_fee_minor(self.basket.shipping_method, &parcel, nothing, place).unwrap_or(0)
    }
}

/// Another fee has the rate of the kept goods, if its tax follows them.
fn taxed_fee_gap_minor(bill: &Bill, alone: Option<&Bill>, stated_minor: i64) -> i64 {
    if stated_minor == 0 {
        return 0;
    }

    let rate_of = |bill: &Bill| bill.shipping.as_ref().map(|fee| fee.tax_rate_ppm);
    let old_ppm = rate_of(bill).unwrap_or(0);
    let new_ppm = alone.and_then(rate_of).unwrap_or(old_ppm);
    let old_minor = bill.shipping_minor();
    with_tax(bill, new_ppm, old_minor + stated_minor) - with_tax(bill, old_ppm, old_minor)
}

fn with_tax(bill: &Bill, rate_ppm: u32, minor: i64) -> i64 {
    let added_ppm = if bill.settings.prices_include_tax { 0 } else { rate_ppm };
    let tax_minor = round(minor.saturating_abs(), added_ppm.into(), WHOLE_PPM.into(), bill.settings.rounding);
    minor.saturating_add(tax_minor * minor.signum())
}
