//! The amount that each type of promotion gives.

use super::{
    arithmetic::{allocate, percentage},
    eligibility::Obstacle,
    tax_sheet::TaxedLine,
    worksheet::Worksheet,
};
use crate::pricing::{
    reason::RejectionReason,
    rules::promotion::{DiscountAllocation, Promotion, PromotionType, WHOLE_BPS},
};

pub enum Benefit {
    /// A discount for each line of the promotion.
    Items {
        parts: Vec<i64>,
        capped: bool,
    },
    /// New lines, still without their discounts.
    Gifts(Vec<TaxedLine>),
    Shipping {
        off_minor: i64,
    },
}

impl Benefit {
    pub fn amount_minor(&self) -> i64 {
        match self {
            Self::Items { parts, .. } => parts.iter().sum(),
            Self::Gifts(lines) => lines.iter().map(|gift| gift.line.total_minor).fold(0, i64::saturating_add),
            Self::Shipping { off_minor } => *off_minor,
        }
    }
}

impl<'a> Worksheet<'a> {
    pub fn benefit(&self, promotion: &Promotion, lines: &[usize]) -> Result<Benefit, Obstacle<'a>> {
        // Each returns an amount and the weights by which it is allocated.
        let on_all_lines = |amount: i64| (amount, lines.iter().map(|line| self.totals[*line]).collect());
        let by_line = |discount: &dyn Fn(usize) -> i64| {
            let weights: Vec<i64> = lines.iter().map(|line| discount(*line).clamp(0, self.totals[*line])).collect();
            (weights.iter().sum(), weights)
        };
        let for_units = |line: usize, minor: i64| minor.saturating_mul(self.units(&[line]));
        let off_minor = promotion.off_minor.unwrap_or(0);
        let (amount, weights) = match promotion.kind {
            PromotionType::Gift => return self.gifts(promotion).map(Benefit::Gifts),
            PromotionType::FreeShipping => {
                return Ok(Benefit::Shipping { off_minor: self.free_shipping(promotion, lines)? });
            }
            PromotionType::Presale => {
                let gain = promotion.worth_minor.unwrap_or(0).saturating_sub(promotion.deposit_minor.unwrap_or(0));
                by_line(&|line| for_units(line, gain))
            }
            PromotionType::MemberPrice => by_line(&|line| {
                let price = promotion.member_price_minor(self.bill.lines[line].sku);
                let price =
                    price.map(|price| self.deducted_minor(line, price + self.basket.lines[line].0.surcharge_minor()));
                price.map_or(0, |price| self.totals[line].saturating_sub(for_units(line, price)))
            }),
            PromotionType::Fixed if promotion.each == Some(true) => by_line(&|line| for_units(line, off_minor)),
            PromotionType::Fixed => on_all_lines(off_minor),
            PromotionType::Percent => on_all_lines(self.percentage_off(promotion.off_bps, lines)),
            PromotionType::ThresholdOff => on_all_lines(self.tier_off(promotion, lines)),
            PromotionType::BuyXGetY => {
                let costs = self.unit_offer(promotion, lines).costs()?;
                let bps = promotion.get_off_bps.unwrap_or(WHOLE_BPS);
                let amount = percentage(costs.iter().sum(), bps, self.bill.settings.rounding);
                match promotion.allocation {
                    Some(DiscountAllocation::GetLines) => (amount, costs),
                    Some(DiscountAllocation::Spread) | None => on_all_lines(amount),
                }
            }
        };
        let wanted = amount.min(promotion.off_max_minor.unwrap_or(i64::MAX)).clamp(0, weights.iter().sum());
        let given = wanted.min(self.cap_left_minor);
        // A presale splits the payment even without a discount.
        if given == 0 && promotion.kind != PromotionType::Presale {
            return Err(if wanted == 0 { RejectionReason::NoEffect } else { RejectionReason::DiscountCap }.into());
        }
        Ok(Benefit::Items { parts: allocate(given, &weights), capped: given < wanted })
    }

    fn percentage_off(&self, bps: Option<u32>, lines: &[usize]) -> i64 {
        percentage(lines.iter().map(|line| self.totals[*line]).sum(), bps.unwrap_or(0), self.bill.settings.rounding)
    }

    /// Returns the discount of the highest tier that the lines reach.
    fn tier_off(&self, promotion: &Promotion, lines: &[usize]) -> i64 {
        let is_by_units = promotion.tiers.iter().any(|tier| tier.min_quantity.is_some());
        let have = if is_by_units { self.units(lines) } else { self.counted_minor(promotion, lines) };
        let Some(tier) = promotion.tiers.iter().rfind(|tier| tier.threshold() <= have) else { return 0 };
        let times = if promotion.repeat == Some(true) { have / tier.threshold().max(1) } else { 1 };
        tier.off_minor.map_or_else(|| self.percentage_off(tier.off_bps, lines), |off| off.saturating_mul(times))
    }
}
