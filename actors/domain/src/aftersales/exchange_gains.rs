//! Whether an exchange gives the buyer a SKU on better terms than an order for it would have had.
//!
//! Like those of `thresholds`, the results come from the present rules and change no amount.

use std::{collections::BTreeMap, sync::Arc};

use super::{
    case::Aftersale,
    kept_units::{KeptUnits, UnitsFate},
    payback::first_line,
};
use crate::{
    id::{PrefixedId, SkuId},
    order::Order,
    pricing::{Article, Bill, BillLine, FlashSale, LineDiscount, PlacedGoods, PromotionType, RuleSet, RuleStatus},
};

impl Aftersale {
    /// Whether a new SKU would not have got a discount or a special price of the purchased one.
    pub fn moves_discount(&self, orders: &[Arc<Order>], articles: &BTreeMap<SkuId, Article>, rules: &RuleSet) -> bool {
        let Some((first, bill)) = orders.last().and_then(|order| Some((order, order.bill()?))) else { return false };
        self.lines.iter().any(|line| {
            let sold = &bill.lines[first_line(orders, line.line_id) as usize - 1];
            let new = line.exchange.as_ref().map(|new| new.sku_id).filter(|new| ![line.sku_id, sold.sku].contains(new));
            let pair = articles.get(&sold.sku).zip(new.and_then(|new| articles.get(&new)));
            pair.is_some_and(|pair| lacks_discount(bill, sold, pair, rules, first.id.uid().time_ms()))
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
        let weight_g = |sku: SkuId| articles.get(&sku).map_or(0, |article| article.facts.weight_g);
        let mut lines = self.lines.iter();
        let is_heavier =
            lines.any(|line| line.exchange.as_ref().is_some_and(|new| weight_g(new.sku_id) > weight_g(line.sku_id)));
        let Some(bill) = orders.last().and_then(|first| first.bill()).filter(|_| is_heavier) else { return false };
        let goods_of = |sku: SkuId, quantity: u32| articles.get(&sku).map(|article| (article.clone(), quantity));
        let (mut sold, mut exchanged) = (Vec::new(), Vec::new());
        for (line, line_id) in bill.lines.iter().zip(1_u32..).filter(|(line, _)| !line.gift) {
            let mut rest = line.quantity;
            for kept in units.iter().filter(|kept| kept.line_id == line_id) {
                let UnitsFate::Kept(sku) = kept.fate else { continue };
                // An exchange for lighter units does not count, because the buyer may withdraw it.
                if weight_g(sku) > weight_g(line.sku) {
                    rest = rest.saturating_sub(kept.quantity);
                    exchanged.extend(goods_of(sku, kept.quantity));
                }
            }
            exchanged.extend(goods_of(line.sku, rest));
            sold.extend(goods_of(line.sku, line.quantity));
        }
        let goods =
            PlacedGoods { rules, lines: &sold, bill: Some(bill), kept_minor: 0, is_replacement: true, now_ms: 0 };
        let present = orders[0].address().map(|address| (address.country.as_str(), address.region.as_deref()));
        goods.ship_for_less_than(&exchanged, present.unwrap_or((bill.country.as_str(), bill.region.as_deref())))
    }
}

fn lacks_discount(
    bill: &Bill,
    line: &BillLine,
    (old, new): (&Article, &Article),
    rules: &RuleSet,
    placed_ms: i64,
) -> bool {
    let surcharge_minor = (new.own_price.minor - line.list_price_minor).max(0);
    let exceeds = |price: Option<i64>, old_minor: i64| price.is_none_or(|minor| minor > old_minor + surcharge_minor);
    let list = rules.price_lists.values().find(|list| Some(&list.code) == line.price_list.as_ref());
    let lacks_list_price = list.is_some_and(|list| {
        let reached = list.prices.iter().filter(|price| price.sku_id == new.sku && price.min_quantity <= line.quantity);
        exceeds(reached.map(|price| price.price_minor).min(), line.unit_price_minor)
    });
    let was_on_sale = |sale: &FlashSale| {
        (sale.sku_id, sale.status) == (new.sku, RuleStatus::Active)
            && sale.starts_at.is_none_or(|start| start.ms() <= placed_ms)
            && sale.ends_at.is_none_or(|end| placed_ms < end.ms())
    };
    let is_lacking = |discount: &LineDiscount| {
        let applied = &bill.promotions[discount.promotion as usize];
        let old_minor = line.unit_price_minor - discount.amount_minor / i64::from(line.quantity.max(1));
        if applied.is_flash_sale {
            // Each size has a flash sale of its own.
            let sales = rules.flash_sales.values().filter(|sale| was_on_sale(sale));
            return exceeds(sales.map(|sale| sale.price_minor).min(), old_minor);
        }
        let Some(rule) = rules.promotions.get(&applied.id) else { return false };
        if rule.kind == PromotionType::MemberPrice {
            return exceeds(rule.member_price_minor(new.sku), old_minor);
        }
        let mut scopes = [&rule.scope].into_iter().chain(&rule.get_scope);
        scopes.any(|scope| rule.has_in_scope(scope, old) && !rule.has_in_scope(scope, new))
    };
    lacks_list_price || line.discounts.iter().any(is_lacking)
}
