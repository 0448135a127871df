//! Calculates the discounts of an order.
//!
//! Prices and rules are those at the order's place in the log. The counters may be those of an
//! earlier moment of the request: a use that a cancellation returns meanwhile need not go to it.
//! [`super::events`] checks the limits at the order's own place.

use std::collections::BTreeMap;

use agora_history::Basket;

use super::{Counter, Selling, claim_uses, promotion_uses};
use crate::model::{
    Place, Window,
    trade::{
        causes::summed,
        facts::{CouponStatus, Discount},
    },
};

const WHOLE_BPS: i64 = 10_000;

/// The contents of a basket or a cart.
pub struct Purchase<'a> {
    pub account: &'a str,
    pub items: BTreeMap<&'a str, i64>,
    pub coupon: Option<&'a str>,
    pub hold: bool,
}

impl<'a> From<&'a Basket> for Purchase<'a> {
    fn from(basket: &'a Basket) -> Self {
        Purchase {
            account: &basket.account,
            items: summed(&basket.items),
            coupon: basket.coupon.as_deref(),
            hold: basket.hold,
        }
    }
}

/// Rounds half to even.
fn percent_of(total: i64, bps: i64) -> i64 {
    let (whole, rest) = (total * bps / WHOLE_BPS, total * bps % WHOLE_BPS);
    whole + i64::from(2 * rest + whole % 2 > WHOLE_BPS)
}

impl<'a> Selling<'a> {
    /// Checks the discounts of an order that follows the window, and whose lines cost `total`.
    pub fn check_discounts(
        &self,
        purchase: &Purchase<'a>,
        total: i64,
        given: &[Discount<'a>],
        window: Window,
    ) -> Result<(), String> {
        let at = |counted| self.discounts(purchase, total, window.to, counted);
        if window.any(|counted| at(counted).is_ok_and(|due| due == given)) {
            return Ok(());
        }
        Err(format!("the rules in force give {:?}", at(window.to)))
    }

    /// Returns the discounts by the rules at `place` and the counters at `counted`, or the reason
    /// why the coupon is invalid.
    pub fn discounts(
        &self,
        purchase: &Purchase<'a>,
        mut total: i64,
        place: Place,
        counted: Place,
    ) -> Result<Vec<Discount<'a>>, &'static str> {
        let activated =
            purchase.coupon.map(|code| self.activated(code, purchase.account, place, counted)).transpose()?;
        let mut discounts = Vec::new();
        for (id, promotion) in self.promotions(place) {
            if promotion.needs_coupon && activated != Some(id) {
                continue;
            }
            let amount = if promotion.is_percent { percent_of(total, promotion.off) } else { promotion.off };
            let verdict = if !promotion.skus.iter().any(|sku| purchase.items.contains_key(sku.as_str())) {
                Err("NO_MATCHING_ITEM")
            } else if promotion.total_min.is_some_and(|least| total < least) {
                Err("MIN_SPEND")
            } else {
                self.fits(&promotion_uses(id, promotion, purchase.account, amount), counted)
            };
            match verdict {
                Ok(()) => {
                    total -= amount;
                    discounts.push((promotion.code.as_str(), amount));
                }
                Err(reason) if promotion.needs_coupon => return Err(reason),
                Err(_) => {}
            }
        }
        Ok(discounts)
    }

    /// Returns the id of the promotion that the code of a coupon or a batch activates.
    fn activated(&self, code: &str, account: &'a str, place: Place, counted: Place) -> Result<&'a str, &'static str> {
        let coupon = self.coupons.get(code).and_then(|past| past.at(counted)).filter(|coupon| coupon.owner == account);
        let (id, batch) = self.batch(coupon.map_or(code, |coupon| coupon.batch), place).ok_or("UNKNOWN")?;
        match coupon.map(|coupon| coupon.status) {
            Some(CouponStatus::Locked(_)) => return Err("COUPON_LOCKED"),
            Some(CouponStatus::Redeemed(_)) => return Err("COUPON_REDEEMED"),
            None if self.count(Counter::Available(id, account), counted) == 0 => {
                self.fits(&claim_uses(id, batch, account), counted)?;
            }
            Some(CouponStatus::Available) | None => {}
        }
        if self.is_active(batch, place) { Ok(&batch.promotion) } else { Err("INACTIVE") }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_half_is_rounded_to_the_even_number() {
        assert_eq!([14, 15, 16, 24, 25, 26].map(|total| percent_of(total, 1_000)), [1, 2, 2, 2, 2, 3]);
    }
}
