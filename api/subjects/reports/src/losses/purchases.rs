//! Reads changed purchases with their cases, replacements and reversals, for the report of losses.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
    sync::Arc,
};

use agora_actors::{ReadView, ShopRules};
use agora_domain::{
    Money, Order, OrderId, SkuId,
    aftersales::{Aftersale, EndedCase, PurchaseLoss, ShippedOrder},
    payments::{Payment, Refund, Reversal},
};
use agora_storage::Result;

/// Maximum number of orders in one report of losses, including replacements.
pub const LOSS_ORDERS_MAX: usize = 10_000;

/// Returns the losses among the purchases of some orders, if they were last changed in a
/// period of log time. The flag is false if the last orders were beyond [`LOSS_ORDERS_MAX`].
pub fn losses(
    rows: &ReadView,
    changed: &[OrderId],
    period_ms: &Range<i64>,
    rules: &ShopRules,
) -> Result<(Vec<PurchaseLoss>, bool)> {
    let mut losses = Vec::new();
    let mut seen = BTreeSet::new();
    let mut read = 0;
    for id in changed {
        let Some(first) = rows.order_with_originals(*id)?.pop().filter(|first| seen.insert(first.id)) else {
            continue;
        };
        let has_sale = (1..=first.lines.len() as u32).any(|line_id| first.is_from_sale(line_id));
        let purchase = shipped_order(rows, Arc::unwrap_or_clone(first), has_sale.then_some(rules), &mut read)?;
        if read > LOSS_ORDERS_MAX {
            return Ok((losses, false));
        }
        losses.extend(PurchaseLoss::of(&purchase).filter(|loss| period_ms.contains(&loss.changed_ms)));
    }
    Ok((losses, true))
}

/// Adds the number of orders to `read`. The result lacks cases once that is beyond the limit.
/// Only a purchase from a sale needs the `rules`.
fn shipped_order(rows: &ReadView, order: Order, rules: Option<&ShopRules>, read: &mut usize) -> Result<ShippedOrder> {
    *read += 1;
    let mut cases = Vec::new();
    let mut reversals = Vec::new();
    let mut excess_minor = 0;
    for hold in order.cases().into_iter().filter(|hold| !hold.is_open) {
        if let Some(case) = rows.content::<Aftersale>(hold.case)?.filter(|_| *read <= LOSS_ORDERS_MAX) {
            cases.push(ended_case(rows, case, order.opening_index(hold.case), rules, read)?);
        }
    }
    let mut payments = BTreeSet::new();
    for mark in order.reversals() {
        reversals.extend(rows.content::<Reversal>(mark.reversal)?);
        payments.insert(mark.payment);
    }
    for payment in payments {
        excess_minor += rows.content::<Payment>(payment)?.map_or(0, |payment| payment.excess_minor);
    }
    let coupons_returned = returned_coupons(rows, &order)?;
    let cards = if order.gift_card_lines().is_empty() { Vec::new() } else { rows.gift_cards_of(order.id)? };
    let cards_lost_minor = cards.iter().map(|stored| stored.card.lost_minor).sum();
    Ok(ShippedOrder { order, cases, reversals, excess_minor, coupons_returned, cards_lost_minor })
}

/// Returns the codes of the coupons that an order has given back.
fn returned_coupons(rows: &ReadView, order: &Order) -> Result<Vec<String>> {
    let applied = order.bill().into_iter().flat_map(|bill| &bill.promotions);
    let used: Vec<String> = applied.filter_map(|applied| applied.coupon_code.clone()).collect();
    if used.is_empty() || (order.is_reduced_to_nothing() && order.refunds().next().is_none()) {
        return Ok(used);
    }
    let mut returned = Vec::new();
    for refund in order.refunds() {
        returned.extend(rows.content::<Refund>(refund.id)?.into_iter().flat_map(|refund| refund.coupons_returned));
    }
    Ok(returned)
}

fn ended_case(
    rows: &ReadView,
    case: Aftersale,
    opening_index: Option<u64>,
    rules: Option<&ShopRules>,
    read: &mut usize,
) -> Result<EndedCase> {
    let mut prices = BTreeMap::new();
    let mut contents_minor = BTreeMap::new();
    let replacement = case.replacement_order_id.map_or(Ok(None), |id| rows.order(id))?;
    let order = match replacement {
        Some(order) if order.was_shipped() => order,
        other => {
            let reversed = other.filter(|order| !order.reversals().is_empty());
            let unshipped = reversed.map(|order| shipped_order(rows, order, rules, read)).transpose()?;
            return Ok(EndedCase {
                case,
                replacement: None,
                unshipped,
                prices,
                contents_minor,
                sale_surcharges_minor: BTreeMap::new(),
            });
        }
    };
    // The buyer has paid the price of the request, so a fall before the approval must not hide a later loss.
    let price = |sku: SkuId| -> Result<Option<Money>> {
        let requested = opening_index.map_or(Ok(None), |index| rows.price_as_of(sku, index))?;
        let both = [requested, rows.price_as_of(sku, order.steps[0].index)?].into_iter().flatten();
        Ok(both.filter(|price| price.currency == order.total.currency).max_by_key(|price| price.minor))
    };
    let bundles = order.bundles();
    for (new, _) in order.lines.iter().zip(&case.lines).filter(|(new, old)| new.sku != old.sku_id) {
        prices.extend(price(new.sku)?.map(|price| (new.sku, price)));
        let mut minor = 0_i64;
        for component in bundles.get(&new.sku).into_iter().flat_map(|policy| &policy.bundle) {
            let unit_minor = price(component.sku_id)?.map_or(0, |price| price.minor);
            minor = minor.saturating_add(unit_minor.saturating_mul(component.quantity.into()));
        }
        contents_minor.insert(new.sku, minor);
    }
    Ok(EndedCase {
        sale_surcharges_minor: sale_surcharges_minor(rows, &case, &prices, rules)?,
        case,
        replacement: Some(shipped_order(rows, order, rules, read)?),
        unshipped: None,
        prices,
        contents_minor,
    })
}

fn sale_surcharges_minor(
    rows: &ReadView,
    case: &Aftersale,
    own_prices: &BTreeMap<SkuId, Money>,
    rules: Option<&ShopRules>,
) -> Result<BTreeMap<u32, i64>> {
    let mut surcharges = BTreeMap::new();
    let Some(rules) = rules else { return Ok(surcharges) };

    let orders = rows.order_with_originals(case.order_id)?;
    let prices = rows.exchange_prices(&orders, rules, orders[0].created_ms())?;
    for line in &case.lines {
        let new = line.exchange.as_ref().and_then(|exchange| own_prices.get_key_value(&exchange.sku_id));
        if let Some(new_minor) = new.and_then(|(sku, price)| prices.sale_minor(line.line_id, (*sku, *price))) {
            surcharges.insert(line.line_id, new_minor - rows.price_then_minor(&orders, line.line_id)?);
        }
    }
    Ok(surcharges)
}
