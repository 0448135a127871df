//! The promotions and flash sales of an edited order, and the lines that each of them may cover.
//!
//! An offer counts once in an order. So while one that the order has is still running, added units
//! join it on the terms that the order has, unless the shop has lowered it since.

use std::{collections::BTreeSet, sync::Arc};

use super::{agreement::EditPricing, eligibility::check_terms, worksheet::line_id};
use crate::{
    id::{PrefixedId, Uid},
    order::TermsDate,
    pricing::{Article, PricingRules, Promotion, PromotionType, rule_set::ActiveOffer, rules::status::RuleWindow},
};

pub(super) struct AgreedOffer {
    pub offer: ActiveOffer,
    /// A time at which the offer had these terms.
    pub date: TermsDate,
    /// Ids of the lines that it has counted so far; `None` if the order does not have it.
    counted: Option<Vec<u32>>,
    /// Whether it is open to added units.
    is_running: bool,
}

impl AgreedOffer {
    /// A coupon that staff enter now is for the whole order, and is checked like any other.
    pub fn is_new_coupon(&self) -> bool {
        self.offer.promotion.needs_coupon && self.counted.is_none()
    }

    fn covers(&self, article: &Article) -> bool {
        let promotion = &self.offer.promotion;
        if promotion.kind == PromotionType::MemberPrice {
            return promotion.member_price_minor(article.sku).is_some();
        }
        promotion.scopes().any(|(_, scope)| promotion.has_in_scope(scope, article))
    }
}

fn find(rules: &PricingRules, id: Uid) -> Option<&ActiveOffer> {
    rules.offers.iter().find(|offer| offer.id == id)
}

impl EditPricing<'_> {
    /// Returns the offers that the order has, those of today, and those that have ended since it was
    /// placed, in order of application.
    pub fn offers(&self, closed: &[Uid]) -> Vec<AgreedOffer> {
        let agreement = self.agreement;
        let own = agreement.dates.promotions.iter();
        let mut offers: Vec<_> = own.filter_map(|&(id, date)| self.own_offer(id, date, closed.contains(&id))).collect();

        let placed = agreement.dates.order;
        let mut known: BTreeSet<Uid> = offers.iter().map(|one| one.offer.id).collect();
        for (rules, date, is_running) in
            [(self.present, agreement.today, true), (agreement.rules_at(placed), placed, false)]
        {
            for offer in &rules.offers {
                let is_offered = if offer.promotion.needs_coupon { is_running } else { self.runs_at(offer, date) };
                if is_offered && known.insert(offer.id) {
                    offers.push(AgreedOffer {
                        offer: self.with_present_limits(offer),
                        date,
                        counted: None,
                        is_running,
                    });
                }
            }
        }
        offers.sort_by(|left, right| left.offer.rank().cmp(&right.offer.rank()));
        offers
    }

    fn own_offer(&self, id: Uid, date: TermsDate, is_closed: bool) -> Option<AgreedOffer> {
        let applied = self.agreement.applied(id)?;
        let offer = self.with_present_limits(find(self.agreement.rules_at(date), id)?);
        let is_offered = |present: &ActiveOffer| {
            self.runs_at(present, self.agreement.today) && !self.was_lowered(&offer.promotion, &present.promotion)
        };
        let is_running = !is_closed
            && find(self.present, id).is_some_and(is_offered)
            && applied.coupon_code.as_ref().is_none_or(|code| self.is_valid_today(code));
        Some(AgreedOffer { offer, date, counted: Some(applied.line_ids.clone()), is_running })
    }

    /// Whether a discount that can grow with the units is smaller by now.
    fn was_lowered(&self, then: &Promotion, now: &Promotion) -> bool {
        let costs_more = |(article, _): &(Article, u32)| {
            let price = |rule: &Promotion| rule.member_price_minor(article.sku).unwrap_or(i64::MAX);
            price(now) > price(then)
        };
        let has_lower_amount = then.each == Some(true) && now.off_minor < then.off_minor;
        let has_lower_tier = then
            .tiers
            .iter()
            .zip(&now.tiers)
            .any(|(old, new)| new.off_bps < old.off_bps || new.off_minor < old.off_minor);
        now.off_bps < then.off_bps || has_lower_tier || has_lower_amount || self.basket.lines.iter().any(costs_more)
    }

    /// Budgets and total uses are shared with other orders, so they are no terms of this one.
    fn with_present_limits(&self, offer: &ActiveOffer) -> ActiveOffer {
        let set = self.present.set();
        let of_promotion = set.promotions.get(&offer.id).map(|rule| (rule.uses_max, rule.budget_minor));
        let of_sale = set.flash_sales.get(&offer.id).map(|sale| (Some(sale.quota), None));
        let own = (offer.promotion.uses_max, offer.promotion.budget_minor);
        let changed = of_promotion.or(of_sale).filter(|limits| *limits != own);
        let Some((uses_max, budget_minor)) = changed else { return offer.clone() };

        let promotion = Promotion { uses_max, budget_minor, ..Promotion::clone(&offer.promotion) };
        ActiveOffer { promotion: Arc::new(promotion), ..offer.clone() }
    }

    fn runs_at(&self, offer: &ActiveOffer, date: TermsDate) -> bool {
        check_terms(&offer.promotion, self.basket.currency, &self.buyer_at(date), date.time_ms).is_ok()
    }

    fn is_valid_today(&self, code: &str) -> bool {
        let now_ms = self.basket.now_ms;
        self.basket.coupons.iter().flat_map(|entered| &entered.found).any(|(_, coupon)| {
            let batch = self.present.set().batches.get(&coupon.batch_id.uid());
            coupon.code == code
                && coupon.check_use(self.basket.buyer.account, now_ms).is_ok()
                && batch.is_some_and(|batch| RuleWindow(batch.starts_at, batch.ends_at).check(now_ms).is_ok())
        })
    }

    /// Returns the offers for units that the order keeps of its line at a position.
    pub fn offers_for_kept(&self, offers: &[AgreedOffer], article: &Article, at: usize) -> BTreeSet<Uid> {
        let date = self.agreement.dates.lines[at];
        let sold = self.agreement.goods.get(at).map_or(article, |(sold, _)| sold);
        let was_offered = |one: &AgreedOffer| {
            let then = find(self.agreement.rules_at(date), one.offer.id).filter(|then| !then.is_flash_sale);
            then.is_some_and(|then| then.promotion == one.offer.promotion && self.runs_at(then, date))
        };
        let is_open = |one: &&AgreedOffer| match &one.counted {
            Some(ids) => ids.contains(&line_id(at)) || (one.is_running && one.covers(sold) && was_offered(one)),
            None if one.is_new_coupon() => one.covers(article),
            None => one.covers(sold) && was_offered(one),
        };
        offers.iter().filter(is_open).map(|one| one.offer.id).collect()
    }
}

pub(super) fn offers_for_added(offers: &[AgreedOffer], article: &Article) -> BTreeSet<Uid> {
    offers.iter().filter(|one| one.is_running && one.covers(article)).map(|one| one.offer.id).collect()
}
