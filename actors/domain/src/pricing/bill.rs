//! A bill: what an order costs, and why.
//!
//! Orders store it, so these structs must never change. It is complete without the rules: a refund
//! needs no rule or setting that may have changed since. All amounts are in minor units of
//! [`Bill::currency`]. The id of a line is its position, from 1.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::rules::{
    promotion::{MissedBalance, PromotionType},
    trade::{TaxCalculation, ThresholdMode},
};
use crate::{
    entity::Impossible,
    id::{SkuId, Uid},
    money::{AMOUNT_MINOR_MAX, Currency, Money},
    shop::Rounding,
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bill {
    pub currency: Currency,
    /// The purchased items in the order of the request, then the gifts.
    pub lines: Vec<BillLine>,
    pub shipping: Option<BillShipping>,
    /// In order of application.
    pub promotions: Vec<AppliedPromotion>,
    pub presale: Option<BillPresale>,
    /// With the region, the place for which tax and shipping fee were calculated.
    pub country: String,
    pub region: Option<String>,
    pub settings: BillSettings,
}

/// The settings with which a bill was calculated, see [`super::TradeSettings`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BillSettings {
    pub prices_include_tax: bool,
    pub rounding: Rounding,
    pub tax_calculation: TaxCalculation,
    pub thresholds: ThresholdMode,
    pub max_total_discount_bps: u32,
    pub allow_free_orders: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BillLine {
    pub sku: SkuId,
    pub quantity: u32,
    /// The SKU's own price or, if that is in another currency, the unit price.
    pub list_price_minor: i64,
    pub unit_price_minor: i64,
    /// Code of the list that has the unit price; `None` for the SKU's own price.
    pub price_list: Option<String>,
    /// Unit price × quantity, before discounts.
    pub total_minor: i64,
    pub discounts: Vec<LineDiscount>,
    pub tax_rate_ppm: u32,
    pub tax_minor: i64,
    /// The total after discounts, including tax.
    pub payable_minor: i64,
    pub gift: bool,
}

/// The part of a promotion's amount that was allocated to a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LineDiscount {
    /// Position in [`Bill::promotions`], from 0.
    pub promotion: u32,
    pub amount_minor: i64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BillShipping {
    pub method: Uid,
    /// Name of the method.
    pub name: String,
    pub fee_minor: i64,
    pub discount_minor: i64,
    pub tax_rate_ppm: u32,
    pub tax_minor: i64,
    /// The fee after discounts, including tax.
    pub payable_minor: i64,
}

/// The part of a shipping fee that is taxed at one rate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FeePart {
    pub tax_rate_ppm: u32,
    pub tax_minor: i64,
    pub payable_minor: i64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppliedPromotion {
    /// Id of the promotion or flash sale.
    pub id: Uid,
    pub code: String,
    pub name: String,
    pub kind: PromotionType,
    pub is_flash_sale: bool,
    pub coupon_code: Option<String>,
    /// The lines that it counted, even if nothing was allocated to them.
    pub line_ids: Vec<u32>,
    pub amount_minor: i64,
    /// Whether the shop's cap on discounts reduced the amount.
    pub capped: bool,
    pub gift_line_ids: Vec<u32>,
    /// `None` without gifts, or if customers keep them in any case.
    pub keep: Option<GiftCondition>,
}

/// The least that a customer must keep of a promotion's lines to remain entitled to its gifts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline, description = "")]
pub struct GiftCondition {
    /// The minimum number of units.
    pub min_quantity: u32,
    /// The minimum amount, in minor units; null for none.
    pub min_minor: Option<i64>,
    /// The amount with which each of `line_ids` was counted, in minor units.
    pub amounts: Vec<i64>,
}

/// The two payments of a presale, which add up to the grand total.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BillPresale {
    pub deposit_minor: i64,
    pub balance_minor: i64,
    pub balance_from_ms: i64,
    /// The first instant at which the balance can no longer be paid.
    pub balance_until_ms: i64,
    pub missed: MissedBalance,
}

/// Saturates, so that [`Bill::check`] can reject any bill without an overflow.
fn sum(amounts: impl IntoIterator<Item = i64>) -> i64 {
    amounts.into_iter().fold(0, i64::saturating_add)
}

fn is_amount(minor: i64) -> bool {
    (0..=AMOUNT_MINOR_MAX).contains(&minor)
}

fn ensure(holds: bool, otherwise: &str) -> Result<(), Impossible> {
    if holds { Ok(()) } else { Err(Impossible::because(format!("in a bill, {otherwise}"))) }
}

impl BillLine {
    pub fn discount_minor(&self) -> i64 {
        sum(self.discounts.iter().map(|discount| discount.amount_minor))
    }
}

impl Bill {
    /// Returns the total of all lines before discounts, including gifts.
    pub fn items_minor(&self) -> i64 {
        sum(self.lines.iter().map(|line| line.total_minor))
    }

    /// Returns the discounts on all lines, without those on shipping.
    pub fn discount_minor(&self) -> i64 {
        sum(self.lines.iter().map(BillLine::discount_minor))
    }

    /// Returns the shipping fee after its discounts.
    pub fn shipping_minor(&self) -> i64 {
        self.shipping.as_ref().map_or(0, |shipping| shipping.fee_minor.saturating_sub(shipping.discount_minor))
    }

    pub fn tax_minor(&self) -> i64 {
        let shipping = self.shipping.as_ref().map(|shipping| shipping.tax_minor);
        sum(self.lines.iter().map(|line| line.tax_minor).chain(shipping))
    }

    pub fn grand_total(&self) -> Money {
        let shipping = self.shipping.as_ref().map(|shipping| shipping.payable_minor);
        Money::new(sum(self.lines.iter().map(|line| line.payable_minor).chain(shipping)), self.currency)
    }

    /// Returns the first payment: the deposit of a presale, otherwise the grand total.
    pub fn due_first(&self) -> Money {
        self.presale.map_or_else(|| self.grand_total(), |presale| Money::new(presale.deposit_minor, self.currency))
    }

    /// Returns whether no rule has affected it, so that an order does not have to store it.
    pub fn is_plain(&self) -> bool {
        self.promotions.is_empty()
            && self.shipping.is_none()
            && self.lines.iter().all(|line| line.price_list.is_none() && line.tax_rate_ppm == 0)
    }

    /// Whether its prices may understate some units: a gift has the price 0, or a price list has priced a
    /// SKU of another currency. In the SKU's currency, a list applies only below the SKU's own price.
    pub fn may_lack_prices(&self) -> bool {
        let is_foreign = |line: &BillLine| line.price_list.is_some() && line.unit_price_minor == line.list_price_minor;
        self.lines.iter().any(|line| is_foreign(line) || (line.gift && line.list_price_minor == 0))
    }

    /// Checks that all amounts are in range and add up. Apply calls it, so it must keep accepting
    /// exactly the same bills.
    ///
    /// # Errors
    /// No correct calculation has this result.
    pub fn check(&self) -> Result<(), Impossible> {
        let mut allocated = vec![0i64; self.promotions.len()];
        for line in &self.lines {
            let total = line.unit_price_minor.checked_mul(line.quantity.into());
            ensure(total == Some(line.total_minor), "a total is not price times quantity")?;
            self.check_payable(line.total_minor, line.discount_minor(), line.tax_minor, line.payable_minor)?;
            ensure(!line.gift || line.payable_minor == 0, "a gift is not free")?;
            for discount in &line.discounts {
                let at = discount.promotion as usize;
                ensure(at < allocated.len() && discount.amount_minor > 0, "a discount has no promotion or amount")?;
                allocated[at] = allocated[at].saturating_add(discount.amount_minor);
            }
        }
        if let Some(BillShipping { fee_minor, discount_minor, tax_minor, payable_minor, .. }) = self.shipping {
            self.check_payable(fee_minor, discount_minor, tax_minor, payable_minor)?;
        }
        self.check_promotions(&allocated)?;
        let grand_total = self.grand_total().minor;
        ensure(is_amount(grand_total) && is_amount(self.items_minor()), "the total is out of range")?;
        let payments = self.presale.map_or([grand_total, 0], |presale| [presale.deposit_minor, presale.balance_minor]);
        ensure(payments.into_iter().all(is_amount) && sum(payments) == grand_total, "the payments do not add up")
    }

    fn check_payable(&self, total: i64, discount: i64, tax: i64, payable: i64) -> Result<(), Impossible> {
        ensure([total, discount, tax, payable].into_iter().all(is_amount), "an amount is out of range")?;
        let added_tax = if self.settings.prices_include_tax { 0 } else { tax };
        ensure(tax <= payable && total - discount + added_tax == payable, "a payable amount does not add up")
    }

    /// `allocated` has the sum of each promotion's discounts on lines.
    fn check_promotions(&self, allocated: &[i64]) -> Result<(), Impossible> {
        let is_on_shipping = |promotion: &&AppliedPromotion| promotion.kind == PromotionType::FreeShipping;
        for (promotion, allocated) in self.promotions.iter().zip(allocated) {
            let on_lines = if is_on_shipping(&promotion) { 0 } else { promotion.amount_minor };
            ensure(is_amount(promotion.amount_minor) && *allocated == on_lines, "a promotion does not add up")?;
            let mut ids = promotion.line_ids.iter().chain(&promotion.gift_line_ids);
            ensure(ids.all(|id| (1..=self.lines.len()).contains(&(*id as usize))), "a promotion names a missing line")?;
        }
        let promised = sum(self.promotions.iter().filter(is_on_shipping).map(|promotion| promotion.amount_minor));
        let given = self.shipping.as_ref().map_or(0, |shipping| shipping.discount_minor);
        ensure(promised == given, "the discounts on shipping do not add up")
    }
}
