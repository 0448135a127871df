//! The part of a delivery's fee that its order has not charged. The real delivery and the billed one
//! are both valued by the present rules, so a later change of a fee is no difference between them.

use std::sync::Arc;

use agora_actors::{ReadView, ShopRules};
use agora_domain::{
    Money, Order,
    address::Address,
    pricing::{KeptLine, RuleSet},
};
use agora_storage::Result;

/// Returns the fee for an order's destination and contents, less the fee for those that were
/// billed. A replacement travels on the fee of the first order. The amount is 0 if no method
/// charges for the destination, so that the fee is unknown.
pub fn waived_shipping(rows: &ReadView, order: &Order, rules: &RuleSet) -> Result<Option<Money>> {
    if rules.shipping_methods.is_empty() {
        return Ok(None);
    }
    let originals = order.replaces().map_or(Ok(Vec::new()), |case| rows.order_with_originals(case.order))?;
    let sale = originals.last().map_or(order, Arc::as_ref);
    let currency = sale.total.currency;
    let home = (rules.trade.country.as_str(), None, "");
    let place = order.address().map_or(home, Address::place);
    let contents = rows.purchased_articles(order, true, |_| 0)?;
    if !contents.is_empty() && contents.iter().all(|(article, _)| !article.needs_shipping()) {
        return Ok(rows.gift_parcel_minor(order, rules)?.map(|minor| Money::new(minor, currency)));
    }
    let Some((bill, shipping)) = sale.bill().and_then(|bill| Some((bill, bill.shipping.as_ref()?))) else {
        let minor = rules.delivery_fee_minor(None, &contents, sale.total, place).unwrap_or(0);
        return Ok(Some(Money::new(minor, currency)));
    };
    let billed_place = sale.priced_place().unwrap_or(home);
    let goods_minor = bill.lines.iter().filter(|line| !line.gift).map(|line| line.total_minor).sum();
    // An order that has paid a fee had not reached the amount for free shipping.
    let goods = Money::new(if shipping.fee_minor == 0 { goods_minor } else { 0 }, currency);
    let real = rules.delivery_fee_minor(Some(shipping.method), &contents, goods, place);
    let waived = if shipping.fee_minor == 0 && rules.is_pick_up(shipping.method, billed_place) {
        real.filter(|minor| *minor > 0 && order.was_shipped() && order.address().is_some())
    } else if let Some(real) = real {
        let stated = rows.purchased_articles(sale, false, |_| 0)?;
        let billed = rules.delivery_fee_minor(Some(shipping.method), &stated, goods, billed_place);
        Some(real.saturating_sub(billed.unwrap_or(shipping.fee_minor))).filter(|minor| *minor > 0)
    } else {
        (place.0 != billed_place.0).then_some(0)
    };
    Ok(waived.map(|minor| Money::new(minor, currency)))
}

/// Returns the fee that the rest of an order would have cost at the sale, if the refund or removal
/// that has led to `version` has taken it below the threshold of its free shipping.
pub fn lost_free_shipping(rows: &ReadView, order: &Order, version: u64, rules: &ShopRules) -> Result<Option<Money>> {
    let kept = order.kept_lines();
    let earlier = order.clone().at_version(version - 1).kept_lines();
    let has_lost_units = kept != earlier && kept != order.sold_lines() && !kept.is_empty();
    if !has_lost_units || order.bill().is_none_or(|bill| bill.shipping.is_none()) {
        return Ok(None);
    }

    let lost = |kept: &[KeptLine]| -> Result<i64> {
        Ok(rows.price_gap(rules, order, kept)?.map_or(0, |gap| gap.stated_shipping_minor))
    };
    let minor = lost(&kept)?;
    Ok((minor > 0 && lost(&earlier)? <= 0).then(|| Money::new(minor, order.total.currency)))
}
