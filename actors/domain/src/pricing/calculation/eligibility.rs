//! The conditions of a promotion: time, buyer, items, stacking, minimums and usage limits.

use super::worksheet::{Worksheet, line_id};
use crate::{
    catalogue::is_for_customer,
    id::{AccountId, SkuId},
    money::Currency,
    pricing::{
        basket::{Article, Buyer, TierUse},
        priced::RejectedRule,
        reason::RejectionReason,
        rule_set::ActiveOffer,
        rules::{
            promotion::{DiscountAllocation, Promotion, PromotionType},
            scope::PromotionScope,
            status::RuleWindow,
        },
    },
    quota::{QuotaKey, QuotaUse},
};

/// The first condition that a promotion fails.
pub enum Obstacle<'a> {
    Plain(RejectionReason),
    Minimum { reason: RejectionReason, needed: i64, have: i64 },
    Closed { reason: RejectionReason, by: &'a str },
    MissingGift(SkuId),
}

impl Obstacle<'_> {
    /// Each pair is a number of units and an amount.
    pub fn check_minimums(needed: (u32, i64), have: (i64, i64)) -> Result<(), Self> {
        for (reason, needed, have) in
            [(RejectionReason::MinQuantity, needed.0.into(), have.0), (RejectionReason::MinSpend, needed.1, have.1)]
        {
            if have < needed {
                return Err(Self::Minimum { reason, needed, have });
            }
        }
        Ok(())
    }
}

impl From<RejectionReason> for Obstacle<'_> {
    fn from(reason: RejectionReason) -> Self {
        Self::Plain(reason)
    }
}

impl From<Obstacle<'_>> for RejectedRule {
    fn from(obstacle: Obstacle<'_>) -> Self {
        match obstacle {
            Obstacle::Plain(reason) => reason.into(),
            Obstacle::Minimum { reason, needed, have } => {
                Self { needed: Some(needed), have: Some(have), ..reason.into() }
            }
            Obstacle::Closed { reason, by } => Self { by: Some(by.to_owned()), ..reason.into() },
            Obstacle::MissingGift(sku) => Self { sku_id: Some(sku), ..RejectionReason::GiftOutOfStock.into() },
        }
    }
}

impl Promotion {
    /// Whether one of its scopes covers an article.
    pub(crate) fn has_in_scope(&self, scope: &PromotionScope, article: &Article) -> bool {
        let mut components = article.facts.components.iter();
        scope.covers(Some(article.sku), &article.facts.categories)
            && !(self.except_components == Some(true)
                && components.any(|(sku, categories)| scope.excepts(Some(*sku), categories)))
    }
}

impl<'a> Worksheet<'a> {
    /// Returns the lines to which a promotion applies: at least one, in ascending order.
    pub fn eligible_lines(&self, offer: &ActiveOffer) -> Result<Vec<usize>, Obstacle<'a>> {
        let promotion = &*offer.promotion;
        if self.basket.agreed.as_ref().is_none_or(|agreed| !agreed.admitted.contains(&offer.id)) {
            check_terms(promotion, self.basket.currency, &self.basket.buyer, self.basket.now_ms)?;
        }
        let lines = self.open_lines(offer)?;
        let (min_quantity, min_minor) = match promotion.tiers.first() {
            Some(lowest) => (lowest.min_quantity, lowest.min_minor),
            // Its minimums depend on the units that it discounts.
            None if promotion.allocation == Some(DiscountAllocation::GetLines) => return Ok(lines),
            None => (promotion.min_quantity, promotion.min_minor),
        };
        let have = (self.units(&lines), self.counted_minor(promotion, &lines));
        Obstacle::check_minimums((min_quantity.unwrap_or(0), min_minor.unwrap_or(0)), have)?;
        Ok(lines)
    }

    fn open_lines(&self, offer: &ActiveOffer) -> Result<Vec<usize>, Obstacle<'a>> {
        let promotion = &*offer.promotion;
        let selected = promotion.condition.as_ref().map(|own| self.availability.selects(own, self.basket, &self.bill));
        if selected.as_ref().is_some_and(|lines| !lines.contains(&true)) {
            return Err(RejectionReason::Condition.into());
        }

        let is_offered = |line: &usize| {
            self.basket.agreed.as_ref().is_none_or(|agreed| agreed.lines[*line].offers.contains(&offer.id))
                && selected.as_ref().is_none_or(|lines| lines[*line])
                && !self.basket.lines[*line].0.is_gift_card()
        };
        let (mut open, mut first_closed) = (Vec::new(), None);
        for line in (0..self.basket.lines.len()).filter(is_offered) {
            if self.counts_as_bought(promotion, line) || self.can_be_got(promotion, line) {
                match self.closed_by(line, promotion) {
                    None => open.push(line),
                    closed => first_closed = first_closed.or(closed),
                }
            }
        }
        if open.is_empty() { Err(first_closed.unwrap_or(RejectionReason::NoMatchingItem.into())) } else { Ok(open) }
    }

    pub fn counts_as_bought(&self, promotion: &Promotion, line: usize) -> bool {
        let is_covered = match promotion.kind {
            PromotionType::MemberPrice => promotion.member_price_minor(self.bill.lines[line].sku).is_some(),
            PromotionType::Presale
            | PromotionType::Percent
            | PromotionType::Fixed
            | PromotionType::BuyXGetY
            | PromotionType::ThresholdOff
            | PromotionType::Gift
            | PromotionType::FreeShipping => self.is_in_scope(promotion, &promotion.scope, line),
        };
        let unit_minor = || self.counted_for(promotion)[line] / self.units(&[line]).max(1);
        is_covered && promotion.unit_min_minor.is_none_or(|least| unit_minor() >= least)
    }

    /// Returns whether the units of a line can be the Y of "buy X, get Y".
    pub fn can_be_got(&self, promotion: &Promotion, line: usize) -> bool {
        promotion.kind == PromotionType::BuyXGetY
            && self.is_in_scope(promotion, promotion.get_scope.as_ref().unwrap_or(&promotion.scope), line)
    }

    fn is_in_scope(&self, promotion: &Promotion, scope: &PromotionScope, line: usize) -> bool {
        // An edit has chosen the lines, whose products may be in other categories by now.
        let is_chosen = self.basket.agreed.is_some() && promotion.get_scope.is_none();
        is_chosen || promotion.has_in_scope(scope, &self.basket.lines[line].0)
    }

    /// Finds the first promotion on a line with which `next` cannot be combined.
    fn closed_by(&self, line: usize, next: &Promotion) -> Option<Obstacle<'a>> {
        self.applied.iter().zip(&self.bill.promotions).find_map(|(&earlier, applied)| {
            let reason = incompatibility(earlier, next)?;
            let has_line = applied.line_ids.binary_search(&line_id(line)).is_ok();
            has_line.then_some(Obstacle::Closed { reason, by: &earlier.code })
        })
    }

    /// Checks limits, budget and queue. If all allow the offer, records the quotas that it uses.
    pub fn use_quotas(
        &mut self,
        offer: &ActiveOffer,
        lines: &[usize],
        amount_minor: i64,
    ) -> Result<(), RejectionReason> {
        let (id, promotion) = (offer.id, &*offer.promotion);
        let uses = if offer.is_flash_sale { self.units(lines).unsigned_abs() } else { 1 };
        let own = QuotaKey::CustomerUses(id, self.basket.buyer.account.unwrap_or(AccountId::NOBODY));
        // Without a limit, counting would cost one row for every customer.
        let own_uses = if promotion.uses_per_customer_max.is_some() { uses } else { 0 };
        // Amounts in different currencies cannot be added.
        let is_spending_counted = !offer.is_flash_sale && promotion.currency == self.basket.currency;
        let spent = if is_spending_counted { amount_minor.unsigned_abs() } else { 0 };
        let budget = promotion.budget_minor.map(i64::unsigned_abs);
        let quotas = [
            (QuotaKey::Uses(id), uses, promotion.uses_max, RejectionReason::UsesExhausted),
            (own, own_uses, promotion.uses_per_customer_max, RejectionReason::CustomerLimit),
            (QuotaKey::Budget(id), spent, budget, RejectionReason::BudgetExhausted),
        ];
        for (quota, amount, limit, reason) in quotas {
            let is_exceeded = limit.is_some_and(|limit| amount > limit.saturating_sub(self.availability.used(quota)));
            if is_exceeded && amount > self.availability.held(quota) {
                return Err(reason);
            }
        }
        if offer.has_queue && !self.basket.admitted.contains(&id) {
            return Err(RejectionReason::QueueRequired);
        }
        let needed =
            quotas.map(|(quota, amount, limit, _)| QuotaUse { quota, amount, limit: limit.unwrap_or(u64::MAX) });
        self.quota_uses.extend(needed.into_iter().filter(|needed| needed.amount > 0));
        Ok(())
    }
}

pub fn check_terms(
    promotion: &Promotion,
    currency: Currency,
    buyer: &Buyer,
    now_ms: i64,
) -> Result<(), RejectionReason> {
    promotion.window().check(now_ms)?;
    // A deposit whose balance can no longer be paid would be lost at once.
    RuleWindow(None, promotion.balance_ends_at).check(now_ms)?;
    if promotion.currency != currency && promotion.has_amounts() {
        return Err(RejectionReason::WrongCurrency);
    }
    let (level, tier) = (buyer.level.as_deref(), buyer.agent_tier.as_deref());
    if !is_for_customer(&promotion.customer_levels, &promotion.agent_tiers, level, tier) {
        return Err(RejectionReason::WrongCustomer);
    }
    let names_tier = || buyer.agent_tier.as_ref().is_some_and(|tier| promotion.agent_tiers.contains(tier));
    if buyer.tier_use == TierUse::Restock && (promotion.needs_coupon || !names_tier()) {
        return Err(RejectionReason::WrongCustomer);
    }
    Ok(())
}

/// Returns the reason why two promotions cannot share a line.
fn incompatibility(earlier: &Promotion, next: &Promotion) -> Option<RejectionReason> {
    if earlier.exclusive || next.exclusive {
        return Some(RejectionReason::Exclusive);
    }
    let are_presales = earlier.kind == PromotionType::Presale && next.kind == PromotionType::Presale;
    let share_group = next.stack_group.is_some() && next.stack_group == earlier.stack_group;
    (are_presales || share_group).then_some(RejectionReason::StackGroup)
}
