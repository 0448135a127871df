//! Promotions, coupons, purchase limits and carts.
//!
//! The model counts uses, budgets and purchased units itself, from orders and coupons, and ignores
//! the events of quotas. A quota that the shop fails to use or to release thus shows as an exceeded
//! limit, a false refusal or a wrong usage.

mod causes;
mod events;
mod pricing;
mod responses;

use std::collections::{BTreeMap, HashMap};

use agora_history::{Batch, Promotion, Rule};

pub(super) use self::pricing::Purchase;
use super::facts::{Cart, Coupon};
use crate::model::{Past, Place};

/// Each names the id of a rule first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Counter<'a> {
    /// Orders with a promotion, or coupons claimed from a batch.
    Uses(&'a str),
    /// The part of one account in them, or the units of a SKU that it has ordered.
    OfCustomer(&'a str, &'a str),
    /// Sum of the discounts of a promotion.
    Spent(&'a str),
    /// Coupons of a batch that an account has and can use.
    Available(&'a str, &'a str),
}

/// An amount that a request adds to a counter.
#[derive(Clone, Copy, Debug)]
struct Use<'a> {
    counter: Counter<'a>,
    amount: i64,
    limit: Option<i64>,
    /// The reason in the API when the limit would be exceeded.
    reason: &'static str,
}

#[derive(Debug, Default)]
pub(super) struct Selling<'a> {
    /// Version and terms, by id.
    rules: BTreeMap<&'a str, Past<(u64, &'a Rule)>>,
    counters: HashMap<Counter<'a>, Past<i64>>,
    /// By code.
    coupons: HashMap<&'a str, Past<Coupon<'a>>>,
    carts: HashMap<&'a str, Past<Cart<'a>>>,
    /// Id of the open cart, by account.
    open_carts: HashMap<&'a str, &'a str>,
    /// By the id of the order; only for orders to which a rule applies.
    uses: HashMap<&'a str, Vec<Use<'a>>>,
    /// Code of the coupon, by the number of its order.
    locked: HashMap<&'a str, &'a str>,
}

impl<'a> Selling<'a> {
    /// Returns whether a promotion or a purchase limit applied to an order.
    pub(super) fn applies_to(&self, order: &str) -> bool {
        self.uses.contains_key(order)
    }

    fn version(&self, rule: &str, place: Place) -> u64 {
        self.rules.get(rule).and_then(|past| past.at(place)).map_or(0, |(version, _)| version)
    }

    fn rule(&self, id: &str, place: Place) -> Option<&'a Rule> {
        Some(self.rules.get(id)?.at(place)?.1)
    }

    /// Returns the active promotions with their ids, in the order in which they are applied.
    fn promotions(&self, place: Place) -> Vec<(&'a str, &'a Promotion)> {
        let active = |id: &&'a str| match self.rule(id, place)? {
            Rule::Promotion(promotion) if !promotion.is_paused => Some((*id, promotion.as_ref())),
            _ => None,
        };
        let mut all: Vec<_> = self.rules.keys().filter_map(active).collect();
        all.sort_by_key(|&(_, promotion)| (promotion.needs_coupon, &promotion.code));
        all
    }

    /// Returns the batch with this code, and its id.
    fn batch(&self, code: &str, place: Place) -> Option<(&'a str, &'a Batch)> {
        self.rules.keys().find_map(|id| match self.rule(id, place)? {
            Rule::Batch(batch) if batch.code == code => Some((*id, batch)),
            _ => None,
        })
    }

    fn is_active(&self, batch: &Batch, place: Place) -> bool {
        self.promotions(place).iter().any(|(id, _)| *id == batch.promotion)
    }

    fn cart(&self, id: &str, place: Place) -> Option<Cart<'a>> {
        self.carts.get(id)?.at(place)
    }

    fn count(&self, counter: Counter<'a>, place: Place) -> i64 {
        self.counters.get(&counter).and_then(|past| past.at(place)).unwrap_or_default()
    }

    /// Returns the reason of the first use that would exceed its limit.
    fn fits(&self, uses: &[Use<'a>], place: Place) -> Result<(), &'static str> {
        let exceeds =
            |one: &&Use<'a>| one.limit.is_some_and(|limit| self.count(one.counter, place) + one.amount > limit);
        uses.iter().find(exceeds).map_or(Ok(()), |one| Err(one.reason))
    }
}

/// Returns the uses of a discount, in the order in which they are checked.
fn promotion_uses<'a>(id: &'a str, promotion: &Promotion, account: &'a str, amount: i64) -> [Use<'a>; 3] {
    let Promotion { uses_max, uses_per_customer_max, budget, .. } = *promotion;
    [
        Use { counter: Counter::Uses(id), amount: 1, limit: uses_max, reason: "USES_EXHAUSTED" },
        Use {
            counter: Counter::OfCustomer(id, account),
            amount: 1,
            limit: uses_per_customer_max,
            reason: "CUSTOMER_LIMIT",
        },
        Use { counter: Counter::Spent(id), amount, limit: budget, reason: "BUDGET_EXHAUSTED" },
    ]
}

/// Returns the uses of a new coupon, in the order in which they are checked.
fn claim_uses<'a>(id: &'a str, batch: &Batch, account: &'a str) -> [Use<'a>; 2] {
    let one = |counter, limit, reason| Use { counter, amount: 1, limit: Some(limit), reason };
    [
        one(Counter::OfCustomer(id, account), batch.per_customer_max, "CUSTOMER_LIMIT"),
        one(Counter::Uses(id), batch.total_max, "USES_EXHAUSTED"),
    ]
}
