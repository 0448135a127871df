//! Applies the terms of a manual order, and adds up what they waive.
//!
//! A higher price does not offset a lower one, because its line can be removed or refunded later.

use super::{
    arithmetic::{allocate, percentage},
    worksheet::{Worksheet, line_id},
};
use crate::{
    id::Uid,
    pricing::{
        bill::{AppliedPromotion, BillLine, LineDiscount},
        manual::MANUAL_CODE,
        rules::promotion::{Promotion, PromotionType},
    },
};

impl Worksheet<'_> {
    /// Whether the terms rule out a promotion that has no coupon.
    pub fn excludes(&self, promotion: &Promotion) -> bool {
        self.basket.manual.as_ref().is_some_and(|terms| {
            !terms.automatic_promotions
                || (terms.shipping_fee_minor.is_some() && promotion.kind == PromotionType::FreeShipping)
        })
    }

    pub fn with_own_price(&mut self, line: BillLine) -> BillLine {
        let own = self.basket.manual.as_ref().and_then(|terms| terms.unit_prices.iter().find(|own| own.0 == line.sku));
        let Some(&(_, own_minor)) = own else { return line };
        let total_minor = own_minor.saturating_mul(line.quantity.into());
        self.waive(line.total_minor - total_minor);
        BillLine {
            list_price_minor: line.list_price_minor.max(own_minor),
            unit_price_minor: own_minor,
            price_list: (own_minor < line.list_price_minor).then(|| MANUAL_CODE.to_owned()),
            total_minor,
            ..line
        }
    }

    pub fn own_fee_or(&mut self, fee_minor: i64) -> i64 {
        let own_minor = self.basket.manual.as_ref().and_then(|terms| terms.shipping_fee_minor).unwrap_or(fee_minor);
        self.waive(fee_minor - own_minor);
        own_minor
    }

    /// The discount is a promotion of the bill, so tax, refunds and commissions follow it.
    pub fn add_own_discount(&mut self) {
        let basket = self.basket;
        let Some(discount) = basket.manual.as_ref().and_then(|terms| terms.discount.as_ref()) else { return };
        let totals = basket.without_gift_cards(&self.totals);
        let left_minor: i64 = totals.iter().sum();
        let (kind, wanted_minor) = match discount.off_bps {
            Some(bps) => (PromotionType::Percent, percentage(left_minor, bps, self.bill.settings.rounding)),
            None => (PromotionType::Fixed, discount.off_minor.unwrap_or(0)),
        };
        let (amount_minor, promotion) = (wanted_minor.min(left_minor), self.bill.promotions.len() as u32);
        if amount_minor <= 0 {
            return;
        }
        for (line, part) in allocate(amount_minor, &totals).into_iter().enumerate() {
            self.totals[line] -= part;
            self.bill.lines[line]
                .discounts
                .extend((part > 0).then_some(LineDiscount { promotion, amount_minor: part }));
        }
        self.waive(amount_minor);
        self.bill.promotions.push(AppliedPromotion {
            id: Uid(0),
            code: MANUAL_CODE.to_owned(),
            name: discount.reason.clone(),
            kind,
            is_flash_sale: false,
            coupon_code: None,
            line_ids: (0..self.totals.len()).map(line_id).collect(),
            amount_minor,
            capped: amount_minor < wanted_minor,
            gift_line_ids: Vec::new(),
            keep: None,
        });
    }

    fn waive(&mut self, minor: i64) {
        self.waived_minor = self.waived_minor.saturating_add(minor.max(0));
    }
}
