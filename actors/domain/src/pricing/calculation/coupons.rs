//! From the codes that a buyer entered to the promotions that they activate.

use super::worksheet::Worksheet;
use crate::{
    id::{PrefixedId, Uid},
    pricing::{
        basket::EnteredCoupon,
        priced::{CouponUse, RejectedRule},
        reason::RejectionReason,
        rules::{
            coupon_batch::CouponBatch,
            promotion::PromotionType,
            status::{RuleStatus, RuleWindow},
        },
    },
    quota::QuotaUse,
};

/// A valid coupon. Its promotion may still be rejected.
pub struct AcceptedCoupon<'a> {
    pub promotion: Uid,
    pub entered_code: &'a str,
    /// The code of the individual coupon, if that exists yet.
    pub code: &'a str,
    /// `None` for the code of a promotion in a simulation.
    pub usage: Option<CouponUse>,
    /// The use of its batch's total, if the claim has left that to the order.
    pub deferred: Option<QuotaUse>,
}

impl<'a> Worksheet<'a> {
    /// Returns the valid coupons, at most one for each promotion, and rejects the others.
    pub fn accept_coupons(&mut self) -> Vec<AcceptedCoupon<'a>> {
        let mut accepted = Vec::new();
        for entered in &self.basket.coupons {
            match self.accept_coupon(entered, &accepted) {
                Ok(coupon) => accepted.push(coupon),
                Err(reason) => {
                    self.rejected.push(RejectedRule { coupon_code: Some(entered.code.clone()), ..reason.into() })
                }
            }
        }
        accepted
    }

    fn accept_coupon(
        &self,
        entered: &'a EnteredCoupon,
        earlier: &[AcceptedCoupon<'a>],
    ) -> Result<AcceptedCoupon<'a>, RejectionReason> {
        let held = self.held_coupon(entered);
        let is_new = held.is_none();
        let mut coupon = held.map_or_else(|| self.find_coupon(entered), Ok)?;
        coupon.deferred = self.deferred_use(entered, coupon.usage);
        if is_new && coupon.deferred.is_some_and(|needed| self.availability.used(needed.quota) >= needed.limit) {
            return Err(RejectionReason::UsesExhausted);
        }
        let promotion = self.rules.set().promotions.get(&coupon.promotion);
        if is_new
            && !promotion.is_some_and(|promotion| promotion.status == RuleStatus::Active && promotion.needs_coupon)
        {
            return Err(RejectionReason::Inactive);
        }
        if earlier.iter().any(|other| other.promotion == coupon.promotion) {
            return Err(RejectionReason::CouponRepeated);
        }
        let counts = |coupon: &AcceptedCoupon<'_>| {
            let promotion = self.rules.set().promotions.get(&coupon.promotion);
            promotion.is_some_and(|promotion| promotion.kind != PromotionType::FreeShipping)
        };
        let is_reached = |max| earlier.iter().filter(|other| counts(other)).count() >= max as usize;
        if self.basket.coupons_max.is_some_and(is_reached) && counts(&coupon) {
            return Err(RejectionReason::CouponLimit);
        }
        Ok(coupon)
    }

    /// Returns a coupon that an edited order has already, and which stays valid for it.
    fn held_coupon(&self, entered: &'a EnteredCoupon) -> Option<AcceptedCoupon<'a>> {
        let held = &self.basket.agreed.as_ref()?.coupons;
        entered.found.iter().find_map(|(id, coupon)| {
            Some(AcceptedCoupon {
                promotion: *held.get(&coupon.code)?,
                entered_code: &entered.code,
                code: &coupon.code,
                usage: Some(CouponUse::Stored(*id)),
                deferred: None,
            })
        })
    }

    fn deferred_use(&self, entered: &EnteredCoupon, usage: Option<CouponUse>) -> Option<QuotaUse> {
        let Some(CouponUse::Stored(used)) = usage else { return None };
        let (_, coupon) = entered.found.iter().find(|(id, coupon)| *id == used && coupon.deferred)?;
        let batch = coupon.batch_id.uid();
        Some(self.rules.set().batches.get(&batch)?.total_use(batch))
    }

    fn find_coupon(&self, entered: &'a EnteredCoupon) -> Result<AcceptedCoupon<'a>, RejectionReason> {
        let (set, code) = (self.rules.set(), entered.code.as_str());
        let accepted = |promotion, usage| AcceptedCoupon { promotion, entered_code: code, code, usage, deferred: None };
        if let Some((id, coupon)) = entered.found.iter().find(|(_, coupon)| coupon.code == code) {
            coupon.check_use(self.basket.buyer.account, self.basket.now_ms)?;
            let batch = set.batches.get(&coupon.batch_id.uid()).ok_or(RejectionReason::Inactive)?;
            // The window of the batch may have been shortened since the claim.
            RuleWindow(batch.starts_at, batch.ends_at).check(self.basket.now_ms)?;
            self.check_shared_limit(coupon.batch_id.uid(), batch)?;
            return Ok(accepted(batch.promotion_id.uid(), Some(CouponUse::Stored(*id))));
        }
        match self.rules.batch(code) {
            Some((id, batch)) if batch.public => {
                let (code, usage) = self.coupon_of_batch(entered, id, batch)?;
                Ok(AcceptedCoupon { code, ..accepted(batch.promotion_id.uid(), Some(usage)) })
            }
            None if self.basket.is_simulation => {
                let named =
                    set.promotions.iter().find(|(_, promotion)| promotion.needs_coupon && promotion.code == code);
                named.map(|(id, _)| accepted(*id, None)).ok_or(RejectionReason::Unknown)
            }
            _ => Err(RejectionReason::Unknown),
        }
    }

    /// The limit of a public batch is checked at each use, because both accounts of an e-mail address
    /// can hold a coupon.
    fn check_shared_limit(&self, id: Uid, batch: &CouponBatch) -> Result<(), RejectionReason> {
        match batch.per_customer_max {
            Some(limit) if batch.public && self.availability.coupons_shared(id) >= limit.max(1) => {
                Err(RejectionReason::CustomerLimit)
            }
            _ => Ok(()),
        }
    }

    /// Chooses the buyer's coupon that expires first, or a new one. Deferred ones come last, because
    /// their batch may be used up.
    fn coupon_of_batch(
        &self,
        entered: &'a EnteredCoupon,
        id: Uid,
        batch: &CouponBatch,
    ) -> Result<(&'a str, CouponUse), RejectionReason> {
        let (buyer, now_ms) = (self.basket.buyer.account, self.basket.now_ms);
        RuleWindow(batch.starts_at, batch.ends_at).check(now_ms)?;
        self.check_shared_limit(id, batch)?;
        let usable = entered.found.iter().filter(|(_, coupon)| coupon.check_use(buyer, now_ms).is_ok());
        if let Some((id, coupon)) =
            usable.min_by_key(|(id, coupon)| (coupon.deferred, coupon.ends_at.is_none(), coupon.ends_at, *id))
        {
            return Ok((&coupon.code, CouponUse::Stored(*id)));
        }
        batch.check_claim(id, buyer, now_ms, |quota| self.availability.used(quota))?;
        Ok((&entered.code, CouponUse::Claimed { batch: id }))
    }
}
