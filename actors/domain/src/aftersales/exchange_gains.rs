//! Whether an exchange may give the buyer a SKU on better terms than an order for it would have had.
//!
//! Like those of `thresholds`, the results come from the rules of the sale and change no amount.

use std::{collections::BTreeMap, sync::Arc};

use super::{
    case::Aftersale,
    kept_units::{KeptUnits, UnitsFate},
    payback::first_line,
};
use crate::{
    address::Address,
    id::SkuId,
    order::Order,
    pricing::{Article, Bill, PlacedGoods, Promotion, PromotionType, RuleSet},
};

impl Aftersale {
    /// Whether a new SKU takes over a benefit of the purchased one that it may not have got itself.
    pub fn moves_discount(&self, orders: &[Arc<Order>], articles: &BTreeMap<SkuId, Article>, rules: &RuleSet) -> bool {
        let Some((first, bill)) = orders.last().and_then(|first| Some((first, first.bill()?))) else { return false };
        self.lines.iter().any(|line| {
            let line_id = first_line(orders, line.line_id);
            let sold = bill.lines[line_id as usize - 1].sku;
            let new = line.exchange.as_ref().map(|new| new.sku_id).filter(|new| ![line.sku_id, sold].contains(new));
            let pair = articles.get(&sold).zip(new.and_then(|new| articles.get(&new)));
            let at = line_id as usize - 1;
            let stated_minor =
                first.tax_deduction(at).map_or(bill.lines[at].unit_price_minor, |stated| stated.price_minor);
            let listed_minor = stated_minor - first.field_surcharge_minor(line_id);
            pair.is_some_and(|pair| !are_treated_alike(bill, line_id, listed_minor, pair, rules))
        })
    }

    /// Whether this case, together with the other exchanges of its purchase, makes the goods so heavy
    /// that their shipping fee would have been higher.
    pub fn avoids_shipping_fee(
        &self,
        orders: &[Arc<Order>],
        units: &[KeptUnits],
        articles: &BTreeMap<SkuId, Article>,
        rules: &RuleSet,
    ) -> bool {
        // A fee by quantity also counts goods without a weight.
        let load = |sku: SkuId| articles.get(&sku).map_or((false, 0), |one| (one.needs_shipping(), one.facts.weight_g));
        let mut lines = self.lines.iter();
        let is_heavier =
            lines.any(|line| line.exchange.as_ref().is_some_and(|new| load(new.sku_id) > load(line.sku_id)));
        let Some(bill) = orders.last().and_then(|first| first.bill()).filter(|_| is_heavier) else { return false };
        let goods_of = |sku: SkuId, quantity: u32| articles.get(&sku).map(|article| (article.clone(), quantity));
        let (mut sold, mut exchanged) = (Vec::new(), Vec::new());
        for (line, line_id) in bill.lines.iter().zip(1_u32..).filter(|(line, _)| !line.gift) {
            let mut rest = line.quantity;
            for kept in units.iter().filter(|kept| kept.line_id == line_id) {
                let UnitsFate::Kept([held, new]) = kept.fate else { continue };
                let sku = if load(new) > load(held) { new } else { held };
                if load(sku) > load(line.sku) {
                    rest = rest.saturating_sub(kept.quantity);
                    exchanged.extend(goods_of(sku, kept.quantity));
                }
            }
            exchanged.extend(goods_of(line.sku, rest));
            sold.extend(goods_of(line.sku, line.quantity));
        }
        let goods = PlacedGoods {
            rules,
            lines: &sold,
            bill: Some(bill),
            kept_minor: 0,
            is_replacement: true,
            is_discount_fixed: false,
            tax_facts: &[],
            now_ms: 0,
        };
        let place = orders[0].address().map(Address::place).or_else(|| orders.last()?.priced_place());
        place.is_some_and(|place| goods.ship_for_less_than(&exchanged, place))
    }
}

/// Whether every rule that has priced or counted a line plainly gives the same to another SKU, in any
/// quantity. A rule that is not listed here as harmless needs a person.
fn are_treated_alike(
    bill: &Bill,
    line_id: u32,
    listed_minor: i64,
    (old, new): (&Article, &Article),
    rules: &RuleSet,
) -> bool {
    let line = &bill.lines[line_id as usize - 1];
    let has_unit_price = |code: &String, sku: SkuId| {
        let mut prices = rules.price_lists.values().filter(|list| list.code == *code).flat_map(|list| &list.prices);
        prices.any(|price| (price.sku_id, price.min_quantity, price.price_minor) == (sku, 1, listed_minor))
    };
    let is_alike = |rule: &Promotion| match rule.kind {
        _ if rule.condition.as_ref().is_some_and(|condition| condition.contains("line.")) => false,
        // Each SKU has a limit of its own.
        PromotionType::Presale => false,
        PromotionType::MemberPrice => {
            let price_minor = rule.member_price_minor(old.sku);
            price_minor.is_some() && price_minor == rule.member_price_minor(new.sku)
        }
        PromotionType::Percent
        | PromotionType::Fixed
        | PromotionType::BuyXGetY
        | PromotionType::ThresholdOff
        | PromotionType::Gift
        | PromotionType::FreeShipping => {
            rule.scopes().any(|(_, scope)| rule.has_in_scope(scope, old))
                && rule.scopes().all(|(_, scope)| rule.has_in_scope(scope, old) == rule.has_in_scope(scope, new))
        }
    };
    let is_listed_alike = |code: &String| has_unit_price(code, old.sku) && has_unit_price(code, new.sku);
    let mut applied = bill.promotions.iter().filter(|applied| applied.line_ids.contains(&line_id));
    // A flash sale is not among the promotions, and its quota is for one SKU.
    line.price_list.as_ref().is_none_or(is_listed_alike)
        && applied.all(|applied| rules.promotions.get(&applied.id).is_some_and(|rule| is_alike(rule)))
}
