//! The price of an exchange. It compares unit prices, so the buyer keeps any discount.

use std::sync::Arc;

use serde_json::json;

use super::{
    case::{CaseLine, ExchangeLine, short_name},
    exchange_prices::ExchangePrices,
    payback::first_line,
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
/// the price at which the buyer has got `old`.
///
/// # Errors
/// The new SKU is not sold, or not in the order's currency, or it is cheaper than units whose discount
/// is withheld.
pub fn exchange_line(
    orders: &[Arc<Order>],
    line: &CaseLine,
    (old, then_minor): (&Sku, i64),
    new: &Sku,
    prices: &ExchangePrices,
) -> Result<ExchangeLine, CodedRefusal> {
    let (terms, currency) = (&new.terms, line.value.currency);
    let refusal = |why: &str| {
        let detail = format!("{} {why}: choose another SKU, or return the goods", terms.code);
        CodedRefusal::new(RefusalCode::SkuNotSellable, detail, &json!({"sku_ids": [new.id.to_string()]}))
    };
    if new.id != old.id && !terms.sellable {
        return Err(refusal("is not for sale"));
    }
    let new_minor = prices.new_minor(line.line_id, then_minor, (old.id, old.terms.price), (new.id, terms.price));
    let new_minor = new_minor.ok_or_else(|| refusal(&format!("has no comparable price in {currency}")))?;

    // An order pays out withheld money only for returned units, so the buyer would lose the difference.
    let is_withheld = orders[orders.len() - 1].withholds_discount_of(first_line(orders, line.line_id));
    if is_withheld && new_minor < then_minor {
        return Err(refusal("costs less, and only a return pays out the money that is withheld for these units"));
    }

    let minor = difference_minor(orders, line, then_minor, new_minor);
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

impl CaseLine {
    /// Returns the price at which the buyer gets the new SKU, given that of the old one. A free exchange
    /// keeps the old price.
    ///
    /// `requested_minor` is the new SKU's own price at the request. It only undoes the rounding of a refund,
    /// because the buyer may have had another price.
    pub fn new_price_minor(&self, orders: &[Arc<Order>], old_minor: i64, requested_minor: i64) -> i64 {
        let difference = self.exchange.as_ref().map_or(0, |exchange| exchange.difference.minor);
        if difference < 0 {
            let first = &orders[orders.len() - 1];
            let requested_minor = requested_minor + first.field_surcharge_minor(first_line(orders, self.line_id));
            let value = self.value.minor.max(1);
            let price =
                |error: i64| round(old_minor, (value + difference + error).clamp(0, value), value, Rounding::HalfEven);
            return if (price(-1)..=price(1)).contains(&requested_minor) { requested_minor } else { price(0) };
        }
        let bill = orders[0].bill().filter(|_| adds_tax(orders));
        let tax_ppm = bill.map_or(0, |bill| bill.lines[self.line_id as usize - 1].tax_rate_ppm);
        let gross_ppm = i64::from(WHOLE_PPM) + i64::from(tax_ppm);
        old_minor + round(difference / i64::from(self.quantity), WHOLE_PPM.into(), gross_ppm, Rounding::HalfEven)
    }
}

fn adds_tax(orders: &[Arc<Order>]) -> bool {
    orders.iter().filter_map(|order| order.bill()).any(|bill| !bill.settings.prices_include_tax)
}
