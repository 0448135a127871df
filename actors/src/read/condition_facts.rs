//! The product and the customer that conditions see, now or when an order was placed, and what a return leaves of it.

use std::sync::Arc;

use agora_domain::{
    AccountId, Order, SkuId,
    aftersales::{KeptUnits, UnitsFate},
    buyers::Customer,
    catalogue::Product,
    id::PrefixedId,
    pricing::{BillLine, RuleSet},
};
use agora_storage::Result;

use super::ReadView;
use crate::conditions::{ConditionPlace, Datum, Doubt, Expression, GoodsFacts, VariableSource, stored_variables};

impl ReadView {
    /// # Errors
    /// Storage errors.
    pub fn goods_facts(&self, sku: SkuId) -> Result<Arc<GoodsFacts>> {
        let Some((id, product)) = self.product_with(sku)? else { return Ok(GoodsFacts::without_product(sku)) };
        Ok(GoodsFacts::of_sku(sku, &product, self.categories_of(id, &product)?))
    }

    pub(crate) fn goods_as_of(&self, sku: SkuId, index: u64) -> Result<Arc<GoodsFacts>> {
        let product = self.product_of(sku)?.map_or(Ok(None), |id| self.known_as_of::<Product>(id.uid(), index))?;
        let Some(product) = product else { return self.goods_facts(sku) };
        Ok(GoodsFacts::of_sku(sku, &product, self.categories_as_of(sku, index)?))
    }

    /// Whether the sums of the `kept` units miss the condition of a promotion or the shipping method in
    /// `rules`, which are those of the sale.
    pub(super) fn loses_condition(&self, order: &Order, kept: &[KeptUnits], rules: &RuleSet) -> Result<bool> {
        let of_methods = rules.shipping_methods.values().flat_map(|method| &method.condition);
        let sources = Vec::from_iter(rules.promotions.values().flat_map(|rule| &rule.condition).chain(of_methods));
        let Some(bill) = order.bill().filter(|_| !sources.is_empty()) else { return Ok(false) };

        let purchased = bill.lines.iter().zip(1..).filter(|(line, _)| !line.gift);
        let sold = Vec::from_iter(purchased.map(|(line, id)| {
            let units = if order.is_gift_card(id) { 0 } else { line.quantity.into() };
            SummedLine { line, units, less_minor: 0 }
        }));
        let mut left = Vec::new();
        let kept_goods = kept.iter().filter(|units| !order.is_gift_card(units.line_id));
        for units in kept_goods.filter(|units| matches!(units.fate, UnitsFate::Kept(_))) {
            let Some(bought) = sold.get(units.line_id as usize - 1) else { continue };
            let less_minor = (order.buyer_price_minor(units.line_id) - units.price_minor).max(0);
            left.push(SummedLine { line: bought.line, units: units.quantity.into(), less_minor });
        }

        let variables = stored_variables(&self.own_fields()?);
        let parse = |source: &String| Expression::parse(source, ConditionPlace::CheckoutRule, &variables).ok();
        Ok(sources.into_iter().filter_map(parse).any(|condition| {
            left.iter().any(|SummedLine { line, .. }| {
                truth_by_sums(&condition, &left, line.sku) < truth_by_sums(&condition, &sold, line.sku)
            })
        }))
    }

    /// Returns `None` for a guest, because anybody can order with a guest's e-mail address.
    pub(crate) fn proven_customer(&self, account: AccountId, index: Option<u64>) -> Result<Option<Customer>> {
        let customer = match index.map_or(Ok(None), |index| self.known_as_of::<Customer>(account.0, index))? {
            Some(earlier) => earlier,
            None => self.content(account.0)?.unwrap_or_else(|| Customer::of_account(account)),
        };
        Ok(Some(customer).filter(|customer| !customer.is_guest()))
    }
}

struct SummedLine<'a> {
    line: &'a BillLine,
    units: i64,
    /// The amount by which an exchange has made each unit cheaper.
    less_minor: i64,
}

/// Returns 1 if the sums alone make a condition true, -1 if they make it false, and otherwise 0.
fn truth_by_sums(condition: &Expression, lines: &[SummedLine<'_>], sku: SkuId) -> i8 {
    let amount = |of_line: fn(&BillLine) -> i64| -> i64 {
        lines
            .iter()
            .map(|one| (of_line(one.line) / i64::from(one.line.quantity.max(1)) - one.less_minor) * one.units)
            .sum()
    };
    let value = condition.evaluate(&|variable| {
        Ok(Datum::Integer(match variable.source {
            VariableSource::Units => lines.iter().map(|one| one.units).sum(),
            VariableSource::Quantity => lines.iter().filter(|one| one.line.sku == sku).map(|one| one.units).sum(),
            VariableSource::Subtotal => amount(|line| line.total_minor),
            // Rounding each unit up keeps an order that has just met a minimum above it.
            VariableSource::Discounted => {
                amount(|line| line.total_minor - line.discount_minor() + i64::from(line.quantity) - 1)
            }
            _ => return Err(Doubt::Waiting),
        }))
    });
    value.map_or(0, |value| if value.is_true() { 1 } else { -1 })
}
