//! The calculation: unit prices, promotions, the shipping fee, and tax, in this order.
//!
//! The total of the items is checked against [`crate::money::AMOUNT_MINOR_MAX`] first, so sums of
//! lines cannot overflow. Products are calculated in 128 bits or saturate.

mod agreed_lines;
mod agreed_offers;
mod agreement;
mod arithmetic;
mod buy_x_get_y;
mod coupons;
mod discounts;
mod eligibility;
mod gifts;
mod kept_goods;
mod manual;
mod other_place;
mod promotions;
mod shipping;
mod tax;
mod tax_sheet;
mod worksheet;

pub use self::agreement::Agreement;
pub use self::arithmetic::spread;
pub(crate) use self::arithmetic::{allocate, round, share_of_units};
pub use self::kept_goods::{KeptLine, PriceGap};
pub use self::other_place::PlacedGoods;
pub(crate) use self::tax::mean_rate_ppm;
use self::worksheet::{Worksheet, check_total, line_id};
use super::{
    basket::{Availability, Basket},
    priced::Priced,
    rule_set::{ActiveOffer, PricingRules, PromotionRound::Automatic},
    rules::{promotion::PromotionStage, trade::ThresholdMode},
};
use crate::rejection::Rejection;

/// Prices a basket. A coupon that does not apply is no error: it is listed in the result.
///
/// # Errors
/// A SKU has no price in the currency, a presale is mixed with other items, the shipping method does
/// not deliver to the address, or the total is too large.
pub fn price(rules: &PricingRules, basket: &Basket, availability: &dyn Availability) -> Result<Priced, Rejection> {
    let priced = price_with(rules, &rules.offers, basket, availability)?;
    if !priced.is_above_maximum() {
        return Ok(priced);
    }

    let mut export = basket.clone();
    export.tax.is_above_maximum = true;
    price_with(rules, &rules.offers, &export, availability)
}

/// Prices a basket with these `offers`, which are in order of application, instead of those of the rules.
pub(super) fn price_with(
    rules: &PricingRules,
    offers: &[ActiveOffer],
    basket: &Basket,
    availability: &dyn Availability,
) -> Result<Priced, Rejection> {
    let mut sheet = Worksheet::new(rules, basket, availability)?;
    let coupons = sheet.accept_coupons();
    let end_of = |stage| offers.partition_point(|offer| offer.turn <= (Automatic, stage));
    let (after_items, after_gifts) = (end_of(PromotionStage::Item), end_of(PromotionStage::Gift));

    sheet.apply_all(&offers[..after_items], &coupons)?;
    if sheet.bill.settings.thresholds == ThresholdMode::Parallel {
        sheet.item_prices = Some(sheet.totals.clone());
    }
    sheet.apply_all(&offers[after_items..after_gifts], &coupons)?;
    sheet.add_shipping()?;
    sheet.apply_all(&offers[after_gifts..], &coupons)?;
    sheet.add_own_discount();
    let agent_prices = sheet.agent_prices();
    let decided = sheet.tax.take().map(|tax| tax.finish(&mut sheet.bill, &sheet.totals, &basket.tax));
    let (fee_parts, tax) = decided.unzip();
    let fee_parts = fee_parts.unwrap_or_else(|| sheet.add_tax());

    let Worksheet { mut bill, terms, rejected, quota_uses, coupons, waived_minor, .. } = sheet;
    // Gifts have been added since the first check.
    check_total(bill.items_minor())?;
    let grand_total = check_total(bill.grand_total().minor)?;
    if let Some(presale) = &mut bill.presale {
        presale.deposit_minor = presale.deposit_minor.min(grand_total);
        presale.balance_minor = grand_total - presale.deposit_minor;
    }
    let has_flash_sale = bill.promotions.iter().any(|promotion| promotion.is_flash_sale);
    // A line that an edit keeps has its tax, even if its SKU has become a gift card since.
    let is_card = |at: &usize| basket.lines[*at].0.is_gift_card() && bill.lines[*at].tax_minor == 0;
    let gift_card_lines = (0..basket.lines.len()).filter(is_card).map(line_id).collect();
    Ok(Priced {
        bill,
        fields: basket.entries(),
        fee_parts,
        tax,
        terms,
        rejected,
        quota_uses,
        coupons,
        has_flash_sale,
        agent_prices,
        waived_minor,
        gift_card_lines,
    })
}
