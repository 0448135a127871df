//! What remains of an order's promotions after refunds: the gifts and free units that the buyer keeps
//! without earning them.

use super::{parts::Part, payment::OrderRefund, refund_shares::Share, state::Order};
use crate::{
    money::{AMOUNT_MINOR_MAX, Money},
    pricing::{AppliedPromotion, Bill, PromotionTerms, UnitOffer, WHOLE_PPM, round, share_of_units, spread},
};

/// Converts an amount of a line's prices. The arguments are the bill, the id of the line and the amount.
trait Valuation: Fn(&Bill, u32, i64) -> i64 + Copy {}

impl<F: Fn(&Bill, u32, i64) -> i64 + Copy> Valuation for F {}

impl Order {
    pub(super) fn promotion_terms(&self) -> Option<&PromotionTerms> {
        self.latest(|part| match part {
            Part::PromotionTerms(terms) => Some(Some(terms.as_ref())),
            // Earlier terms are those of other lines.
            Part::Replaced { .. } => Some(None),
            _ => None,
        })?
    }

    /// Returns the amount that the buyer owes for the gifts and free units among the `kept` units of each line.
    pub fn owed_for_benefits(&self, kept: impl Fn(u32) -> u32 + Copy) -> i64 {
        self.value_of_benefits(kept, with_added_tax)
    }

    /// Returns the tax in the money that is withheld from a sale in the ledger.
    pub(super) fn withheld_tax_minor(&self) -> i64 {
        let is_booked = self.promotion_terms().is_some() && self.is_paid() && !self.status().is_cancelled();
        if is_booked { self.tax_in_withheld_minor() } else { 0 }
    }

    /// Returns the withheld money of each line, in their order. The list is empty if there is none.
    pub(crate) fn withheld_by_line(&self) -> Vec<Share> {
        let Some(withheld) = self.withheld() else { return Vec::new() };
        let line_ids = || 1..=self.lines.len() as u32;
        let units = Vec::from_iter(line_ids().map(|line_id| self.units_left_of(line_id)));
        let kept = |line_id: u32| units[line_id as usize - 1];

        let divide = |minor: i64, value: fn(&Bill, u32, i64) -> i64| {
            let weight = |own: u32| {
                let of_own = move |bill: &Bill, id: u32, minor: i64| if id == own { value(bill, id, minor) } else { 0 };
                i128::from(self.value_of_benefits(kept, of_own))
            };
            spread(minor, &Vec::from_iter(line_ids().map(weight)))
        };
        let amounts = divide(withheld.minor, with_added_tax);
        let taxes = divide(self.tax_in_withheld_minor(), tax_of);
        amounts.into_iter().zip(taxes).map(|(amount_minor, tax_minor)| Share { amount_minor, tax_minor }).collect()
    }

    /// An order from before feature level 8 has no terms, and its refunds have posted all withheld money
    /// as revenue. The step that gives it terms posts the tax.
    fn tax_in_withheld_minor(&self) -> i64 {
        if self.promotion_terms().is_none() {
            return 0;
        }
        let Some((bill, withheld)) = self.bill().zip(self.withheld()) else { return 0 };
        let kept = |line_id| self.units_left_of(line_id);
        let (owed_minor, tax_minor) = (self.owed_for_benefits(kept), self.value_of_benefits(kept, tax_of));
        round(tax_minor, withheld.minor.min(owed_minor), owed_minor.max(1), bill.settings.rounding)
    }

    fn value_of_benefits(&self, kept: impl Fn(u32) -> u32 + Copy, value: impl Valuation) -> i64 {
        let Some(bill) = self.bill() else { return 0 };
        let offers = self.promotion_terms().into_iter().flat_map(|terms| &terms.unit_offers);
        let gifts = bill.promotions.iter().map(|promotion| self.owed_for_gifts(bill, promotion, kept, value));
        let units = offers.map(|(position, offer)| owed_for_units(bill, *position, offer, kept, value));
        gifts.chain(units).fold(0, i64::saturating_add).min(AMOUNT_MINOR_MAX)
    }

    /// Returns the value of a promotion's kept gifts, or 0 if the kept lines still meet its condition.
    fn owed_for_gifts(
        &self,
        bill: &Bill,
        promotion: &AppliedPromotion,
        kept: impl Fn(u32) -> u32,
        value: impl Valuation,
    ) -> i64 {
        let Some(keep) = &promotion.keep else { return 0 };
        let (mut units, mut minor) = (0, 0);
        for (&line_id, counted) in promotion.line_ids.iter().zip(&keep.amounts) {
            units += u64::from(kept(line_id));
            minor += kept_share(*counted, kept(line_id), self.lines[line_id as usize - 1].quantity);
        }
        if units >= keep.min_quantity.max(1).into() && minor >= keep.min_minor.unwrap_or(0) {
            return 0;
        }
        let values = promotion
            .gift_line_ids
            .iter()
            .map(|&id| value(bill, id, self.gift_value_minor(id).saturating_mul(kept(id).into())));
        values.fold(0, i64::saturating_add)
    }

    /// Returns the value of one unit of a gift, whose line must exist.
    pub fn gift_value_minor(&self, line_id: u32) -> i64 {
        let stated = self.promotion_terms().and_then(|terms| terms.gift_value_minor(line_id));
        stated.unwrap_or(self.lines[line_id as usize - 1].unit_price.minor)
    }

    /// Returns the price of one unit of a line before any discount. The line must exist.
    pub fn list_price_minor(&self, line_id: u32) -> i64 {
        let at = line_id as usize - 1;
        self.bill().map_or(self.lines[at].unit_price.minor, |bill| bill.lines[at].list_price_minor)
    }

    /// Returns the [`Self::list_price_minor`], or the value of a gift if that is more.
    pub fn unit_worth_minor(&self, line_id: u32) -> i64 {
        self.list_price_minor(line_id).max(self.gift_value_minor(line_id))
    }

    /// Returns the discount that some coupons have given.
    pub fn coupon_discount(&self, codes: &[String]) -> Money {
        let applied = self.bill().into_iter().flat_map(|bill| &bill.promotions);
        let of_codes = applied.filter(|applied| applied.coupon_code.as_ref().is_some_and(|code| codes.contains(code)));
        let with_gifts = |applied: &AppliedPromotion| {
            let worth =
                |&id: &u32| self.unit_worth_minor(id).saturating_mul(self.lines[id as usize - 1].quantity.into());
            applied.gift_line_ids.iter().map(worth).fold(0, i64::saturating_add).max(applied.amount_minor)
        };
        Money::new(of_codes.map(with_gifts).fold(0, i64::saturating_add), self.total.currency)
    }

    /// Whether a refund that [returns coupons](Self::returns_coupons) also cancels unshipped units which it does
    /// not name, and which a coupon has made free.
    pub fn drops_free_units(&self, refund: &OrderRefund) -> bool {
        let Some(bill) = self.bill() else { return false };
        let named = refund.lines();
        self.free_lines().any(|id| {
            let line = &bill.lines[id as usize - 1];
            let refunded = named.iter().find(|units| units.line_id == id).map_or(0, |units| units.quantity);
            let by_coupon =
                line.discounts.iter().any(|one| bill.promotions[one.promotion as usize].coupon_code.is_some());
            by_coupon && self.unsold_quantity(id) + refunded < line.quantity
        })
    }

    /// Whether the buyer has units that a promotion has made free. They outlast a refund of all money.
    pub fn keeps_free_units(&self) -> bool {
        self.free_lines().any(|id| self.line_progress()[id as usize - 1].kept > 0)
    }

    /// Whether a line can be exchanged: after a refund of all money, only one that was free.
    pub fn can_exchange(&self, line_id: u32) -> bool {
        let is_refunded = self.status().is_cancelled() && self.replaces().is_none();
        self.is_paid() && (!is_refunded || self.free_lines().any(|id| id == line_id))
    }

    /// Returns the purchased lines that discounts have made free.
    fn free_lines(&self) -> impl Iterator<Item = u32> {
        let lines = self.bill().into_iter().flat_map(|bill| &bill.lines).zip(1..);
        lines.filter(|(line, _)| !line.gift && line.payable_minor == 0 && !line.discounts.is_empty()).map(|(_, id)| id)
    }

    /// Whether a refund has withheld the discount that an offer of free units gave on a line.
    pub(crate) fn withholds_discount_of(&self, line_id: u32) -> bool {
        let Some((bill, terms)) = self.bill().zip(self.promotion_terms()) else { return false };
        let kept = |id: u32| bill.lines[id as usize - 1].quantity.saturating_sub(self.unsold_quantity(id));
        let discounts = &bill.lines[line_id as usize - 1].discounts;
        self.withheld().is_some()
            && terms.unit_offers.iter().any(|(position, offer)| {
                discounts.iter().any(|discount| discount.promotion == *position)
                    && owed_for_units(bill, *position, offer, kept, with_added_tax) > 0
            })
    }
}

/// Returns the value of the discount on the kept units of an offer, less the part that they still earn.
fn owed_for_units(
    bill: &Bill,
    position: u32,
    offer: &UnitOffer,
    kept: impl Fn(u32) -> u32,
    value: impl Valuation,
) -> i64 {
    let promotion = &bill.promotions[position as usize];
    let earned = offer.earned_minor(promotion.amount_minor, promotion.line_ids.iter().map(|id| kept(*id)));
    let discount = discount_on(bill, position, &kept);
    let whole = discounts_on(bill, position, kept).map(|(line_id, minor)| value(bill, line_id, minor)).sum();
    round(whole, (discount - earned).max(0), discount.max(1), bill.settings.rounding)
}

/// Returns what the buyer would have paid for an amount of a line's prices.
fn with_added_tax(bill: &Bill, line_id: u32, minor: i64) -> i64 {
    minor.min(AMOUNT_MINOR_MAX) + if bill.settings.prices_include_tax { 0 } else { tax_of(bill, line_id, minor) }
}

/// Returns the tax that an amount of a line's prices includes, or that is added to it.
fn tax_of(bill: &Bill, line_id: u32, minor: i64) -> i64 {
    let (whole, rate) = (i64::from(WHOLE_PPM), i64::from(bill.lines[line_id as usize - 1].tax_rate_ppm));
    let (minor, rounding) = (minor.min(AMOUNT_MINOR_MAX), bill.settings.rounding);
    if bill.settings.prices_include_tax {
        minor - round(minor, whole, whole + rate, rounding)
    } else {
        round(minor, rate, whole, rounding)
    }
}

/// Returns the discount that a promotion has given on the `kept` units of all lines.
pub(super) fn discount_on(bill: &Bill, position: u32, kept: impl Fn(u32) -> u32) -> i64 {
    discounts_on(bill, position, kept).map(|(_, minor)| minor).sum()
}

/// Returns the ids of the lines that a promotion has discounted, each with the discount on its `kept` units.
fn discounts_on(bill: &Bill, position: u32, kept: impl Fn(u32) -> u32) -> impl Iterator<Item = (u32, i64)> {
    bill.lines.iter().zip(1..).filter_map(move |(line, line_id)| {
        let discount = line.discounts.iter().find(|discount| discount.promotion == position)?;
        Some((line_id, kept_share(discount.amount_minor, kept(line_id), line.quantity)))
    })
}

/// Returns an amount of a line less the share of its returned units.
fn kept_share(amount_minor: i64, kept: u32, sold: u32) -> i64 {
    amount_minor - share_of_units(amount_minor, sold - kept, sold)
}
