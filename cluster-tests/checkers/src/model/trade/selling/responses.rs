//! Compares responses about rules, coupons and carts with the state at one place.

use agora_history::{Answer, Op, Refusal};

use super::{Counter, Purchase, Selling, causes::changed, claim_uses};
use crate::model::{Place, trade::facts::Cart};

impl<'a> Selling<'a> {
    /// Returns whether the state at `place` is as a request wants it, and as its response shows it.
    pub fn shows(&self, request: &'a Op, answer: &'a Answer, place: Place) -> bool {
        match (request, answer) {
            (Op::CreateRule(terms), Answer::Rule { id, version })
            | (Op::ChangeRule { rule: id, terms, .. }, Answer::Rule { version, .. }) => {
                (self.version(id, place), self.rule(id, place)) == (*version, Some(terms))
            }
            (Op::ClaimCoupon { .. }, Answer::Coupon(code)) => {
                let existed = |place| self.coupons.get(code.as_str()).is_some_and(|past| past.at(place).is_some());
                existed(place) && !existed(place - 1)
            }
            (_, Answer::Cart(returned)) => {
                let cart = Cart::from(returned);
                let is_requested = match request {
                    Op::OpenCart { account } => cart.account == account,
                    Op::SetCartLine { cart: id, .. } | Op::SetCartCoupon { cart: id, .. } => cart.id == id,
                    _ => false,
                };
                is_requested
                    && cart.is_open
                    && changed(cart.clone(), request) == cart
                    && self.cart(cart.id, place) == Some(cart)
            }
            (Op::ReadUsage { promotion }, Answer::Usage { uses, spent }) => {
                [Counter::Uses(promotion), Counter::Spent(promotion)].map(|counter| self.count(counter, place))
                    == [*uses, *spent]
            }
            _ => false,
        }
    }

    /// Returns whether the refusal of a request about a rule, a coupon or a cart is true at `place`.
    /// The request began at `since` or later.
    pub fn refuses(&self, request: &'a Op, refusal: &Refusal, since: Place, place: Place) -> bool {
        let reason = refusal.reason.as_deref().unwrap_or_default();
        match (request, refusal.code.as_str()) {
            (Op::ChangeRule { rule, expected_version, .. }, "VERSION_MISMATCH") => {
                let current = self.version(rule, place);
                current != *expected_version && refusal.versions == Some((*expected_version, current))
            }
            (Op::ClaimCoupon { batch, account }, code) => {
                self.batch(batch, place).is_some_and(|(id, batch)| match code {
                    // Each limit is asked at a moment of its own, so either may be named if both are reached.
                    "COUPON_EXHAUSTED" => {
                        claim_uses(id, batch, account).iter().any(|one| self.fits(&[*one], place) == Err(reason))
                    }
                    _ => (code, reason) == ("COUPON_INVALID", "INACTIVE") && !self.is_active(batch, place),
                })
            }
            (Op::SetCartLine { cart, .. } | Op::SetCartCoupon { cart, .. }, "QUOTE_STALE") => {
                reason == "CHECKED_OUT" && self.cart(cart, place).is_some_and(|cart| !cart.is_open)
            }
            (Op::CheckOut { cart, expected_version }, "QUOTE_STALE") => {
                // Without a version, the shop expects the one that it finds when the request arrives.
                let found = expected_version.or_else(|| Some(self.cart(cart, since)?.version));
                [*expected_version, found]
                    .iter()
                    .any(|version| self.of_checkout(cart, *version, place).err() == Some(reason))
            }
            _ => false,
        }
    }

    /// Returns whether a purchase exceeds the purchase limit at `place` by the figures of a refusal.
    pub fn exceeds_cap(&self, purchase: &Purchase<'a>, refusal: &Refusal, place: Place) -> bool {
        let [named] = refusal.shortages.as_slice() else { return false };
        let line = purchase.items.get_key_value(named.sku.as_str());
        line.and_then(|(sku, units)| self.cap_use(sku, purchase.account, *units, place)).is_some_and(|one| {
            let available = (one.limit.unwrap_or_default() - self.count(one.counter, place)).max(0);
            one.amount > available && (named.requested as i64, named.available as i64) == (one.amount, available)
        })
    }
}
