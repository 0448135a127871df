//! The tax that an order should have: by the present policy and classes, at the rates of the order's day.

use agora_domain::{
    Order,
    address::Address,
    buyers::{Customer, VatResult},
    order::{TaxObstacle, TaxPlan},
    pricing::{Bill, GIFT_CARD_CLASS, RateOrigin, STANDARD_TAX_CLASS},
};
use agora_storage::Result;

use super::ReadView;
use crate::rules::ShopRules;

impl ReadView {
    /// # Errors
    /// Storage errors.
    pub fn tax_plan(&self, order: &Order, rules: &ShopRules) -> Result<TaxPlan> {
        let set = rules.pricing.set();
        let chargebacks = self.chargebacks(order)?;
        // Staff may have sent the goods elsewhere at the same price.
        let place = order.address().map(Address::place).or_else(|| order.priced_place());
        let Some((bill, place)) = order.bill().zip(place).filter(|_| set.tax.policy.is_some()) else {
            return Ok(order.plan_tax_correction(None, &chargebacks));
        };

        let mut codes = Vec::new();
        for line in &bill.lines {
            codes.push(self.stored_article(line.sku)?.map(|article| article.tax_class(&set.tax).to_owned()));
        }
        for line_id in order.gift_card_lines() {
            codes[*line_id as usize - 1] = Some(GIFT_CARD_CLASS.to_owned());
        }
        let classes: Vec<&str> = codes.iter().map(|code| code.as_deref().unwrap_or(STANDARD_TAX_CLASS)).collect();

        let mut facts = self.order_tax_facts(set, order, order.created_ms())?;
        // The shop's tables are no reason to correct the rates of an app.
        let is_of_app = order.rate_origins().is_some_and(|origins| origins.tax == Some(RateOrigin::App));
        facts.given = order.tax().filter(|_| is_of_app).map(|tax| Box::new(tax.as_given(bill)));
        let sold = Bill { country: place.0.to_owned(), region: place.1.map(str::to_owned), ..bill.clone() };
        let right = set.tax_again(&sold, &classes, place, &facts, order.created_ms());
        let mut plan = order.plan_tax_correction(Some(right), &chargebacks);

        let is_within_area = place.0 != set.trade.country
            && set.tax.policy.iter().flat_map(|policy| &policy.members).any(|member| member == place.0);
        let adds_tax = plan.obstacle.is_none_or(TaxObstacle::is_doubt) && plan.difference_minor > 0;
        if adds_tax && is_within_area && self.has_unchecked_vat_id(order)? {
            plan.obstacle = Some(TaxObstacle::UncheckedVatId);
        }

        if adds_tax && self.content::<Customer>(order.account.0)?.is_some_and(|buyer| buyer.erased_at.is_some()) {
            plan.obstacle = Some(TaxObstacle::Erased);
        }
        Ok(plan)
    }

    fn has_unchecked_vat_id(&self, order: &Order) -> Result<bool> {
        let has_id = self.billing_details(order)?.vat_id.is_some();
        Ok(has_id && self.order_vat_check(order.id)?.is_none_or(|check| check.result == VatResult::Unavailable))
    }
}
