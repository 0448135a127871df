//! Whether an order costs the same at another address, or with other goods.
//!
//! Both places are judged by the same rules, so a fee or a rate that has changed since the order
//! was placed does not count as a difference between them.

use super::shipping::{fee, size};
use crate::{
    address::PricedPlace,
    id::PrefixedId,
    pricing::{
        basket::Article,
        bill::{Bill, BillShipping},
        rule_set::RuleSet,
        rules::{
            place::canonical_place,
            promotion::PromotionType,
            shipping::{ShippingTemplate, ShippingZone},
        },
        tax_decision::{TaxDecision, TaxFacts},
    },
};

/// The purchased lines of an order, and its bill if it has one.
pub struct PlacedGoods<'a> {
    pub rules: &'a RuleSet,
    pub lines: &'a [(Article, u32)],
    pub bill: Option<&'a Bill>,
    /// The amount that still counts towards free shipping, without cancelled units.
    pub kept_minor: i64,
    /// A replacement pays no fee, so a place with a lower one changes no price.
    pub is_replacement: bool,
    /// Whether promotions take no more off the fee than the bill records.
    pub is_discount_fixed: bool,
    /// The facts of the order at each of the places that are compared.
    pub tax_facts: &'a [(PricedPlace<'a>, TaxFacts)],
    pub now_ms: i64,
}

impl PlacedGoods<'_> {
    /// Whether the shipping fee and all taxes are the same at two places.
    pub fn cost_the_same(&self, old: PricedPlace<'_>, new: PricedPlace<'_>) -> bool {
        let is_same_region = old.0 == new.0 && old.1.map(canonical_place) == new.1.map(canonical_place);
        let is_taxed_alike = |class: &str| self.tax_at(class, old).is_like(&self.tax_at(class, new));
        let is_shipped_alike = |(bill, shipping): (&Bill, &BillShipping)| {
            let method = self.rules.shipping_methods.get(&shipping.method);
            let template = method.and_then(|method| self.rules.shipping_templates.get(&method.template_id.uid()));
            let is_same_zone =
                template.is_none_or(|one| one.zone(old.0, old.1, old.2) == one.zone(new.0, new.1, new.2));
            if is_same_region && is_same_zone && template.is_none_or(|one| is_taxed_alike(&one.tax_class)) {
                return true;
            }

            template.is_some_and(|template| {
                let fees = |to: PricedPlace<'_>| Some(self.fees(bill, template, template.zone(to.0, to.1, to.2)?));
                let is_covered = |(new, old): (i64, i64)| new == old || (self.is_replacement && new < old);
                // Returns may have left no more than the threshold at which the order was shipped for free.
                let needed = template.zone(old.0, old.1, old.2).and_then(|zone| zone.free_over_minor);
                let needed = needed.filter(|_| self.is_replacement && shipping.fee_minor == 0);
                let stays_free = needed.zip(template.zone(new.0, new.1, new.2)).is_none_or(|(kept_minor, zone)| {
                    let [.., fee_minor] = PlacedGoods { kept_minor, ..*self }.fees(bill, template, zone);
                    fee_minor == 0
                });
                fees(new).zip(fees(old)).is_some_and(|(new, old)| new.into_iter().zip(old).all(is_covered))
                    && stays_free
                    && (self.is_replacement
                        || shipping.payable_minor == 0
                        || template.tax_like_goods == Some(true)
                        || is_taxed_alike(&template.tax_class))
            })
        };
        self.lines.iter().all(|(article, _)| is_taxed_alike(article.tax_class(&self.rules.tax)))
            && self.bill.and_then(|bill| Some((bill, bill.shipping.as_ref()?))).is_none_or(is_shipped_alike)
    }

    fn tax_at(&self, class: &str, place: PricedPlace<'_>) -> TaxDecision {
        let unknown = TaxFacts::default();
        let facts = self.tax_facts.iter().find(|(known, _)| *known == place).map_or(&unknown, |(_, facts)| facts);
        self.rules.decide_tax(class, place, facts, self.now_ms)
    }

    /// Whether the buyer would have paid a higher shipping fee for other lines.
    pub(crate) fn ship_for_less_than(
        &self,
        other: &[(Article, u32)],
        (country, region, postcode): PricedPlace<'_>,
    ) -> bool {
        let fees = self.bill.and_then(|bill| {
            let shipping = bill.shipping.as_ref()?;
            let method = self.rules.shipping_methods.get(&shipping.method)?;
            let template = self.rules.shipping_templates.get(&method.template_id.uid())?;
            let zone = template.zone(country, region, postcode)?;
            Some([self.lines, other].map(|lines| {
                let [lowest, highest, _] = PlacedGoods { lines, ..*self }.fees(bill, template, zone);
                if shipping.fee_minor == 0 { highest } else { lowest }
            }))
        });
        fees.is_some_and(|[own, other]| own < other)
    }

    /// Returns the buyer's fee in a zone for the lowest and the highest amount that can have counted
    /// towards free shipping, which the bill does not record, and for the amount that is left.
    fn fees(&self, bill: &Bill, template: &ShippingTemplate, zone: &ShippingZone) -> [i64; 3] {
        let is_card = |sku| self.lines.iter().any(|(article, _)| article.sku == sku && article.is_gift_card());
        let purchased = || bill.lines.iter().filter(|line| !line.gift && !is_card(line.sku));
        let highest: i64 = purchased().map(|line| line.total_minor).sum();
        let lowest = highest - purchased().map(|line| line.discount_minor()).sum::<i64>();
        let fee_minor = fee(zone, size(self.lines.iter(), template.by));
        let off_minor = if zone.never_free { 0 } else { self.discount_max_minor(bill) };
        [lowest, highest, self.kept_minor].map(|counted| {
            let is_free = zone.free_over_minor.is_some_and(|needed| counted >= needed);
            if is_free { 0 } else { fee_minor.saturating_sub(off_minor).max(0) }
        })
    }

    /// Returns the most that the order's promotions take off a shipping fee.
    fn discount_max_minor(&self, bill: &Bill) -> i64 {
        let applied = bill.promotions.iter().filter(|applied| applied.kind == PromotionType::FreeShipping);
        let limits = applied.map(|applied| match self.rules.promotions.get(&applied.id) {
            // A budget has paid only for the present fee.
            Some(promotion)
                if !self.is_discount_fixed && bill.shipping_minor() == 0 && promotion.budget_minor.is_none() =>
            {
                promotion.off_max_minor.unwrap_or(i64::MAX)
            }
            _ => applied.amount_minor,
        });
        limits.fold(0, i64::saturating_add)
    }
}
