//! The price of an exchange. It compares the SKUs' own prices, so the buyer keeps any discount.

use std::{ops::RangeInclusive, sync::Arc};

use serde_json::json;

use super::{
    case::{CaseLine, ExchangeLine, short_name},
    request::CASE_LINES_MAX,
};
use crate::{
    document::{CodedRefusal, RefusalCode},
    money::{AMOUNT_MINOR_MAX, Money},
    order::Order,
    pricing::{WHOLE_PPM, round},
    shop::Rounding,
    sku::Sku,
};

/// Returns the exchange of a line's units, whose SKU is `old`, for as many of `new`. `then_minor` is
/// the own price at which the buyer has got `old`.
///
/// # Errors
/// The new SKU is not sold, or not in the order's currency.
pub fn exchange_line(
    orders: &[Arc<Order>],
    line: &CaseLine,
    (old, then_minor): (&Sku, i64),
    new: &Sku,
) -> Result<ExchangeLine, CodedRefusal> {
    let (terms, currency) = (&new.terms, line.value.currency);
    let refusal = |why: &str| {
        let detail = format!("{} {why}: choose another SKU, or return the goods", terms.code);
        CodedRefusal::new(RefusalCode::SkuNotSellable, detail, &json!({"sku_ids": [new.id.to_string()]}))
    };
    let minor = if new.id != old.id && !terms.sellable {
        return Err(refusal("is not for sale"));
    } else if terms.price == old.terms.price {
        0
    } else if terms.price.currency == currency && old.terms.price.currency == currency {
        difference_minor(orders, line, then_minor, terms.price.minor)
    } else {
        return Err(refusal(&format!("has no comparable price in {currency}")));
    };
    // The surcharges of all lines must add up to a valid total.
    if minor > AMOUNT_MINOR_MAX / CASE_LINES_MAX as i64 {
        return Err(refusal("costs too much"));
    }
    let difference = Money::new(minor, currency);
    Ok(ExchangeLine { sku_id: new.id, sku_code: terms.code.clone(), name: short_name(&terms.name), difference })
}

fn difference_minor(orders: &[Arc<Order>], line: &CaseLine, old_minor: i64, new_minor: i64) -> i64 {
    let (order, at) = (&orders[0], line.line_id as usize - 1);
    if new_minor < old_minor {
        return -round(line.value.minor, old_minor - new_minor, old_minor, Rounding::HalfEven);
    }
    let net = new_minor - old_minor;
    let tax = order
        .bill()
        .filter(|_| adds_tax(orders))
        .map_or(0, |bill| round(net, bill.lines[at].tax_rate_ppm.into(), WHOLE_PPM.into(), bill.settings.rounding));
    (net + tax).saturating_mul(line.quantity.into())
}

/// Returns the price of one unit of a line as SKUs state it. That of a replacement is its surcharge, which
/// includes tax also if the purchase adds it.
pub fn own_price_minor(order: &Order, line_id: u32, orders: &[Arc<Order>]) -> i64 {
    let minor = order.list_price_minor(line_id);
    order.bill().filter(|_| order.replaces().is_some() && adds_tax(orders)).map_or(minor, |bill| {
        let gross_ppm = i64::from(WHOLE_PPM) + i64::from(bill.lines[line_id as usize - 1].tax_rate_ppm);
        round(minor, WHOLE_PPM.into(), gross_ppm, Rounding::HalfEven)
    })
}

impl CaseLine {
    /// Returns the new prices that, after rounding, lead from the old one to this line's refund. `None` without one.
    pub fn lower_prices_minor(&self, old_minor: i64) -> Option<RangeInclusive<i64>> {
        let difference = self.exchange.as_ref().map(|exchange| exchange.difference.minor).filter(|minor| *minor < 0)?;
        let value = self.value.minor.max(1);
        let price =
            |error: i64| round(old_minor, (value + difference + error).clamp(0, value), value, Rounding::HalfEven);
        Some(price(-1)..=price(1))
    }
}

fn adds_tax(orders: &[Arc<Order>]) -> bool {
    orders.iter().filter_map(|order| order.bill()).any(|bill| !bill.settings.prices_include_tax)
}
