//! The result of pricing: the bill, its explanation, and what an order must reserve to get it.

use schemars::JsonSchema;
use serde::Serialize;

use super::{
    bill::{Bill, FeePart},
    reason::RejectionReason,
    tax_basis::{OrderTax, TaxFlag},
    terms::PromotionTerms,
};
use crate::{
    fields::FieldEntry,
    id::{SkuId, Uid},
    json_text::optional_id,
    money::Money,
    quota::QuotaUse,
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Priced {
    pub bill: Bill,
    /// The values of the lines, up to the last line that has any.
    pub fields: Vec<Vec<FieldEntry>>,
    /// Empty unless the shipping fee has several rates.
    pub fee_parts: Vec<FeePart>,
    /// `None` without a tax policy.
    pub tax: Option<OrderTax>,
    pub terms: PromotionTerms,
    /// Invalid coupon codes in the order given, then promotions in order of application.
    pub rejected: Vec<RejectedRule>,
    /// The quotas of the applied promotions, in order of application. Claims are not included.
    pub quota_uses: Vec<QuotaUse>,
    /// One for each applied promotion that has a coupon, in the same order. A simulation has none
    /// for the code of a promotion.
    pub coupons: Vec<CouponUse>,
    pub has_flash_sale: bool,
    /// The tier's unit price of each purchased SKU, in minor units. Empty unless the buyer has a tier
    /// with [`super::TierUse::Credit`].
    pub agent_prices: Vec<(SkuId, i64)>,
    /// The amount that [`super::ManualTerms`] take off goods and shipping.
    pub waived_minor: i64,
    /// The ids of the lines that sell gift cards.
    pub gift_card_lines: Vec<u32>,
}

impl Priced {
    pub(super) fn is_above_maximum(&self) -> bool {
        self.tax.as_ref().is_some_and(|tax| tax.flags.contains(&TaxFlag::AboveMaximum))
    }

    /// Returns the total without the gift cards in it. In a presale, it is at most the deposit.
    pub fn payable_by_cards(&self) -> Money {
        let bill = &self.bill;
        let cards_minor: i64 = self.gift_card_lines.iter().map(|id| bill.lines[*id as usize - 1].payable_minor).sum();
        let deposit_minor = bill.presale.as_ref().map_or(i64::MAX, |presale| presale.deposit_minor);
        Money::new((bill.grand_total().minor - cards_minor).min(deposit_minor), bill.currency)
    }

    /// Returns the one of [`Self::agent_prices`] for a line, counted from 0. Gifts follow the
    /// purchased lines, and have none.
    pub fn agent_price(&self, position: usize) -> Option<Money> {
        self.agent_prices.get(position).map(|(_, minor)| Money::new(*minor, self.bill.currency))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CouponUse {
    Stored(Uid),
    /// The order has to claim the coupon. Until then, the bill has the code of the batch.
    Claimed {
        batch: Uid,
    },
}

/// A promotion or coupon that does not apply, as the API returns it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(description = "")]
pub struct RejectedRule {
    /// Id of the promotion or flash sale.
    #[serde(skip)]
    pub id: Option<Uid>,
    #[serde(skip)]
    pub name: Option<String>,
    /// The code of the promotion; null if the coupon itself is invalid.
    pub code: Option<String>,
    /// As the buyer has entered it, in upper case; null for an automatic promotion.
    pub coupon_code: Option<String>,
    /// The first check that has failed, such as `MIN_SPEND`.
    pub reason: RejectionReason,
    /// The minimum that was missed, in units or minor units.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub needed: Option<i64>,
    /// What counts towards `needed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub have: Option<i64>,
    /// The code of the promotion with which it cannot be combined.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// The gift that is out of stock.
    #[serde(with = "optional_id", skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<SkuId>")]
    pub sku_id: Option<SkuId>,
}

impl From<RejectionReason> for RejectedRule {
    fn from(reason: RejectionReason) -> Self {
        Self {
            id: None,
            name: None,
            code: None,
            coupon_code: None,
            reason,
            needed: None,
            have: None,
            by: None,
            sku_id: None,
        }
    }
}
