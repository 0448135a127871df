//! Replays rules, coupons and carts, and counts what orders use. No use may exceed the limit that is
//! in force at its place in the log.

use agora_history::{Op, Rule};

use super::{Counter, Selling, Use, claim_uses, promotion_uses};
use crate::model::{
    Place, Transaction, Verdict,
    trade::facts::{Cart, Coupon, CouponStatus, Discount, Line},
};

impl<'a> Selling<'a> {
    /// The terms come from the request, so a rule that is stored with others shows in its orders.
    pub fn write_rule(&mut self, id: &'a str, version: u64, transaction: &Transaction<'a, '_>) -> Verdict {
        let (id, terms) = match transaction.cause.map(|cause| cause.request) {
            Some(Op::CreateRule(terms)) => (id, terms),
            Some(Op::ChangeRule { rule, terms, .. }) => (rule.as_str(), terms),
            _ => return Err("no request changes a rule".to_owned()),
        };
        self.rules.entry(id).or_default().set(transaction.place, (version, terms));
        Ok(())
    }

    pub fn write_cart(&mut self, cart: Cart<'a>, place: Place) {
        if cart.is_open {
            self.open_carts.insert(cart.account, cart.id);
        } else {
            self.open_carts.remove(cart.account);
        }
        self.carts.entry(cart.id).or_default().set(place, cart);
    }

    pub fn write_coupon(&mut self, coupon: Coupon<'a>, place: Place) -> Verdict {
        let (id, batch) = self.batch(coupon.batch, place).ok_or("no such batch")?;
        let past = self.coupons.entry(coupon.code).or_default();
        let before = past.now();
        past.set(place, coupon);
        let available = Coupon { status: CouponStatus::Available, ..coupon };
        let more = i64::from(coupon == available) - i64::from(before == Some(available));
        self.add(Counter::Available(id, coupon.owner), more, place);
        if let CouponStatus::Locked(order) = coupon.status {
            self.locked.insert(order, coupon.code);
            if before.is_some_and(|before| before != available) {
                return Err(format!("the buyer could not use {before:?}"));
            }
        }
        if before.is_none() { self.take(&claim_uses(id, batch, coupon.owner), place) } else { Ok(()) }
    }

    pub fn count_order(
        &mut self,
        order: &'a str,
        account: &'a str,
        lines: &[Line<'a>],
        discounts: &[Discount<'a>],
        place: Place,
    ) -> Verdict {
        let mut uses: Vec<_> =
            lines.iter().filter_map(|line| self.cap_use(line.sku, account, line.quantity, place)).collect();
        for (id, promotion) in self.promotions(place) {
            if let Some((_, amount)) = discounts.iter().find(|(code, _)| *code == promotion.code) {
                uses.extend(promotion_uses(id, promotion, account, *amount));
            }
        }
        let verdict = self.take(&uses, place);
        if !uses.is_empty() {
            self.uses.insert(order, uses);
        }
        verdict
    }

    /// Returns the uses of an order that ends unpaid.
    pub fn release(&mut self, order: &str, place: Place) {
        for one in self.uses.get(order).cloned().unwrap_or_default() {
            self.add(one.counter, -one.amount, place);
        }
    }

    /// Returns the purchase limits of a paid order that is cancelled. Its promotions stay used.
    pub fn release_purchases(&mut self, order: &str, place: Place) {
        for one in self.uses.get(order).cloned().unwrap_or_default() {
            if one.reason == "PURCHASE_CAP_EXCEEDED" {
                self.add(one.counter, -one.amount, place);
            }
        }
    }

    /// Returns the use of a SKU's purchase limit, if it has one.
    pub(super) fn cap_use(&self, sku: &'a str, account: &'a str, amount: i64, place: Place) -> Option<Use<'a>> {
        let Rule::PurchaseCap(cap) = self.rule(sku, place)? else { return None };
        Some(Use {
            counter: Counter::OfCustomer(sku, account),
            amount,
            limit: Some(*cap),
            reason: "PURCHASE_CAP_EXCEEDED",
        })
    }

    fn take(&mut self, uses: &[Use<'a>], place: Place) -> Verdict {
        let verdict = self.fits(uses, place).map_err(|reason| format!("it exceeds a limit: {reason} in {uses:?}"));
        uses.iter().for_each(|one| self.add(one.counter, one.amount, place));
        verdict
    }

    fn add(&mut self, counter: Counter<'a>, amount: i64, place: Place) {
        let past = self.counters.entry(counter).or_default();
        past.set(place, past.now().unwrap_or_default() + amount);
    }
}
