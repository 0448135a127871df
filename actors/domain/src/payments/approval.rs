//! Who may give money away alone, and how much.
//!
//! Limits are amounts in the shop's currency. There are no exchange rates, so with `four_eyes` an
//! amount in another currency exceeds every limit.

use serde_json::json;

use super::{refund_request::RefundDestination, refund_settings::RefundSettings};
use crate::{
    document::{CodedRefusal, RefusalCode},
    id::Uid,
    json_text::money_object,
    money::{Currency, Money},
    people::{Actor, Requester},
    quota::{QuotaKey, QuotaUse},
};

const DAY_MS: i64 = 24 * 60 * 60 * 1_000;

/// The settings that apply to one request.
#[derive(Clone, Debug)]
pub struct ApprovalRules {
    pub settings: RefundSettings,
    pub shop_currency: Currency,
    pub requester: Requester,
    /// Whether the requester is an owner, and no other member of staff could approve.
    pub works_alone: bool,
}

impl ApprovalRules {
    /// The shop's key counts as an owner, because it can appoint owners.
    pub fn is_owner(&self) -> bool {
        self.requester.is_owner() || self.requester.actor == Actor::Shop
    }

    /// Whether the requester may approve their own refund, credit or repair.
    pub fn may_approve_own(&self) -> bool {
        self.works_alone || (self.settings.four_eyes && self.is_owner())
    }

    /// Whether the requester may approve an after-sales case that they have opened.
    pub fn may_approve_own_case(&self) -> bool {
        !self.settings.four_eyes || self.is_owner()
    }

    /// Whether the requester is a member of staff who needs a second person. Programs are not, because
    /// they act for buyers.
    pub fn needs_second_person(&self) -> bool {
        self.settings.four_eyes && matches!(self.requester.actor, Actor::Staff(_)) && !self.is_owner()
    }

    /// Returns the name of the requester in documents, if they need a second person.
    pub fn supervised_name(&self) -> Option<String> {
        self.needs_second_person().then(|| self.requester.actor.to_string())
    }

    /// Returns a limit as it applies to amounts in a currency.
    pub fn limit_in(&self, limit_minor: i64, currency: Currency) -> i64 {
        if self.settings.four_eyes && currency != self.shop_currency { 0 } else { limit_minor }
    }

    /// Returns the sum of an order's refunds above which they need approval. Staff can record a
    /// payment that never came, so a refund to a wallet or a gift card is a credit and needs a second person.
    pub fn refund_limit(&self, currency: Currency, to: RefundDestination) -> Option<i64> {
        if to != RefundDestination::Original && self.needs_second_person() {
            return Some(0);
        }
        self.settings.approval_above_minor.map(|limit| self.limit_in(limit, currency))
    }

    /// Checks the amount that a manual order waives. Only owners may exceed what can be refunded
    /// without approval.
    ///
    /// # Errors
    /// The amount is above that limit.
    pub fn check_waived(&self, waived: Money) -> Result<(), CodedRefusal> {
        let limit = self.refund_limit(waived.currency, RefundDestination::Original);
        let Some(max_minor) = limit.filter(|limit| waived.minor > *limit && !self.is_owner()) else { return Ok(()) };
        let max = Money::new(max_minor, waived.currency);
        let detail =
            format!("the order waives {waived}, and your limit is {max}: waive less, or let an owner place it");
        let details =
            json!({"reason": "WAIVED", "waived": money_object::value(waived), "max": money_object::value(max)});
        Err(CodedRefusal::new(RefusalCode::LimitExceeded, detail, &details))
    }

    /// Returns what a change of a wallet takes from the requester's daily allowance. `None` if it
    /// needs no approval at all.
    pub fn credit_use(&self, amount: Money, now_ms: i64) -> Option<QuotaUse> {
        let limit = self.settings.wallet_approval_above_minor.or(self.needs_second_person().then_some(0))?;
        (amount.minor > 0).then(|| self.daily_use(QuotaKey::Credited, amount, limit, now_ms))
    }

    /// Returns what the gift cards of an order take from that allowance, if the requester records its payment.
    pub fn card_sale_use(&self, amount: Money, now_ms: i64) -> Option<QuotaUse> {
        let is_limited_key = self.settings.card_sales_limited && matches!(self.requester.actor, Actor::Key(_));
        let limit = self.settings.wallet_approval_above_minor.unwrap_or(0);
        let is_counted = amount.minor > 0 && (is_limited_key || self.needs_second_person());
        is_counted.then(|| self.daily_use(QuotaKey::Credited, amount, limit, now_ms))
    }

    /// Returns the sum that the requester refunds alone in a day. Programs have no such limit, because they
    /// act for all buyers.
    pub fn daily_refund_limit(&self) -> Option<i64> {
        let is_limited = matches!(self.requester.actor, Actor::Staff(_)) && !self.is_owner();
        self.settings.refunds_daily_limit_minor.filter(|_| is_limited)
    }

    /// Returns what a refund without approval takes from the requester's daily allowance.
    pub fn refund_use(&self, amount: Money, now_ms: i64) -> Option<QuotaUse> {
        let limit = self.daily_refund_limit()?;
        (amount.minor > 0).then(|| self.daily_use(QuotaKey::Refunded, amount, limit, now_ms))
    }

    /// Returns what an amount takes from a daily allowance of the requester. The limit is part of the
    /// key, so that uses in flight never have different limits.
    pub fn daily_use(&self, key: fn(Uid, Uid) -> QuotaKey, amount: Money, limit_minor: i64, now_ms: i64) -> QuotaUse {
        let limit = if amount.currency == self.shop_currency { limit_minor.unsigned_abs() } else { 0 };
        let person = Uid::hash_of(self.requester.actor.to_string().as_bytes());
        let day_and_limit = Uid(u128::from((now_ms / DAY_MS).unsigned_abs()) << 64 | u128::from(limit));
        QuotaUse { quota: key(person, day_and_limit), amount: amount.minor.unsigned_abs(), limit }
    }
}

/// The refusal of an approval by the person who has requested `what`.
pub fn own_request(what: &str) -> CodedRefusal {
    let detail = format!("you requested this {what}: another person must approve it");
    CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({}))
}
