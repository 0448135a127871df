//! The channels, limits and fee of withdrawals: the field `withdrawals` of `/config/agents`.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    check::{Check, CheckedRule},
    document::{CodedRefusal, RefusalCode},
    form,
    id::AccountId,
    json_text::money_object,
    ledger::LedgerAccount,
    money::{Currency, Money},
    payment_method::PaymentMethod,
};

/// Highest fee in basis points. It leaves the payee at least one minor unit.
pub const WITHDRAWAL_FEE_BPS_MAX: u32 = 9_999;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub enum WithdrawalChannel {
    Wallet,
    BankTransfer,
    Wechat,
    Alipay,
    /// Pays no money. For demonstrations and tests.
    Mock,
}

impl WithdrawalChannel {
    pub const ALL: [Self; 5] = [Self::Wallet, Self::BankTransfer, Self::Wechat, Self::Alipay, Self::Mock];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        if self == Self::Wallet { "wallet" } else { self.method().as_str() }
    }

    /// Whether staff send the money themselves, and then mark the withdrawal as paid.
    pub fn is_manual(self) -> bool {
        matches!(self, Self::BankTransfer | Self::Alipay)
    }

    /// Returns the lane of the calls that pay out, if the channel needs any.
    pub fn lane(self) -> Option<u16> {
        self.method().lane().filter(|_| self == Self::Wechat)
    }

    /// Whether the money goes to an account outside the shop.
    pub fn has_payee(self) -> bool {
        self.is_manual() || self.lane().is_some()
    }

    /// Returns the account that a payout credits.
    pub fn payout_account(self, customer: AccountId) -> LedgerAccount {
        self.method().payout_account(customer)
    }

    fn method(self) -> PaymentMethod {
        match self {
            Self::Wallet => PaymentMethod::Balance,
            Self::BankTransfer => PaymentMethod::BankTransfer,
            Self::Wechat => PaymentMethod::Wechat,
            Self::Alipay => PaymentMethod::Alipay,
            Self::Mock => PaymentMethod::Mock,
        }
    }
}

/// Amounts are in minor units of the shop's currency, and `None` means no limit. There are no exchange
/// rates, so a withdrawal in another currency is not limited, but needs two reviewers if any upper
/// limit is set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(inline)]
pub struct WithdrawalRules {
    /// The ways in which agents can be paid.
    #[schemars(length(max = WithdrawalChannel::ALL.len()))]
    pub channels: Vec<WithdrawalChannel>,
    /// The smallest withdrawal. Null for no limit.
    #[schemars(transform = form::price)]
    pub min_minor: Option<i64>,
    /// The largest withdrawal. Null for no limit.
    #[schemars(transform = form::price)]
    pub max_minor: Option<i64>,
    /// The largest sum that one agent can request in a day of the shop. Null for no limit.
    #[schemars(transform = form::price)]
    pub daily_limit_minor: Option<i64>,
    /// The fee in basis points, rounded down. The payee receives the rest.
    #[schemars(range(min = 0, max = WITHDRAWAL_FEE_BPS_MAX))]
    pub fee_bps: u32,
    /// A larger withdrawal needs a second reviewer. Null for none.
    #[schemars(transform = form::price)]
    pub approval_above_minor: Option<i64>,
}

impl Default for WithdrawalRules {
    fn default() -> Self {
        Self {
            channels: vec![WithdrawalChannel::Wallet, WithdrawalChannel::BankTransfer],
            min_minor: None,
            max_minor: None,
            daily_limit_minor: None,
            fee_bps: 0,
            approval_above_minor: None,
        }
    }
}

impl WithdrawalRules {
    pub fn fee(&self, amount: Money) -> Money {
        Money::new((i128::from(amount.minor) * i128::from(self.fee_bps) / 10_000) as i64, amount.currency)
    }

    /// Returns the smallest amount whose payout reaches a positive value, both in minor units.
    pub fn amount_minor_for(&self, payout_minor: i64) -> i64 {
        (payout_minor - 1) * 10_000 / (10_000 - i64::from(self.fee_bps.min(WITHDRAWAL_FEE_BPS_MAX))) + 1
    }

    /// Returns the number of different people who must approve a withdrawal.
    pub fn approvals_required(&self, amount: Money, shop_currency: Currency) -> u8 {
        let needs_second = if amount.currency == shop_currency {
            self.approval_above_minor.is_some_and(|limit| amount.minor > limit)
        } else {
            self.approval_above_minor.or(self.max_minor).or(self.daily_limit_minor).is_some()
        };
        1 + u8::from(needs_second)
    }

    /// # Errors
    /// The shop does not offer the channel.
    pub fn check_channel(&self, channel: WithdrawalChannel) -> Result<(), CodedRefusal> {
        if self.channels.contains(&channel) {
            return Ok(());
        }
        let detail = format!("the shop offers no withdrawals by {}: choose another channel", channel.as_str());
        let details = json!({"channel": channel, "channels": self.channels});
        Err(CodedRefusal::new(RefusalCode::PaymentMethodUnavailable, detail, &details))
    }

    /// Checks an amount in the shop's currency. `today_minor` is what the agent has requested today.
    ///
    /// # Errors
    /// The amount is below the minimum or above a limit.
    pub fn check_amount(&self, amount: Money, today_minor: i64) -> Result<(), CodedRefusal> {
        let (money, value) = (|minor| Money::new(minor, amount.currency), money_object::value);
        if let Some(min) = self.min_minor.map(money).filter(|min| amount.minor < min.minor) {
            let detail = format!("the smallest withdrawal is {min}, requested {amount}");
            let details = json!({"requested": value(amount), "min": value(min)});
            return Err(CodedRefusal::new(RefusalCode::WithdrawalBelowMin, detail, &details));
        }
        if let Some(max) = self.max_minor.map(money).filter(|max| amount.minor > max.minor) {
            let detail = format!("the largest withdrawal is {max}, requested {amount}");
            let details = json!({"reason": "MAX", "requested": value(amount), "max": value(max)});
            return Err(CodedRefusal::new(RefusalCode::WithdrawalLimit, detail, &details));
        }
        if let Some(left) = self.left_today_minor(today_minor).map(money).filter(|left| amount.minor > left.minor) {
            let detail = format!("the daily limit leaves {left} for today, requested {amount}");
            let details = json!({"reason": "DAILY", "requested": value(amount), "max": value(left)});
            return Err(CodedRefusal::new(RefusalCode::WithdrawalLimit, detail, &details));
        }
        Ok(())
    }

    pub fn left_today_minor(&self, today_minor: i64) -> Option<i64> {
        self.daily_limit_minor.map(|limit| (limit - today_minor).max(0))
    }
}

/// The pointers are those in `/config/agents`, such as `/withdrawals/fee_bps`.
impl CheckedRule for WithdrawalRules {
    fn check_rules(&self, check: &mut Check) {
        let mut seen = BTreeSet::new();
        for (at, channel) in check.list("/withdrawals/channels", &self.channels, WithdrawalChannel::ALL.len()) {
            check.unique(format_args!("/withdrawals/channels/{at}"), *channel, &mut seen);
        }
        check.amount("/withdrawals/min_minor", self.min_minor, 0);
        // A limit below the minimum would permit no withdrawal at all.
        let min_minor = self.min_minor.unwrap_or(0).max(0);
        check.amount("/withdrawals/max_minor", self.max_minor, min_minor);
        check.amount("/withdrawals/daily_limit_minor", self.daily_limit_minor, min_minor);
        check.range("/withdrawals/fee_bps", Some(self.fee_bps), 0, WITHDRAWAL_FEE_BPS_MAX);
        check.amount("/withdrawals/approval_above_minor", self.approval_above_minor, 0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_currency_needs_two_reviewers_once_there_is_a_limit() {
        let dollar = Money::new(1, "USD".parse().unwrap());
        assert_eq!(WithdrawalRules::default().approvals_required(dollar, Currency::CNY), 1);
        let limited = WithdrawalRules { max_minor: Some(100), ..WithdrawalRules::default() };
        assert_eq!(limited.approvals_required(dollar, Currency::CNY), 2);
    }

    /// github.com/getdokan/dokan/issues/1331: a negative minimum let vendors credit themselves.
    #[test]
    fn limits_are_not_negative_and_the_fee_leaves_something() {
        let rules = WithdrawalRules { min_minor: Some(-1), fee_bps: 10_000, ..WithdrawalRules::default() };
        let pointers: Vec<String> = rules.faults().into_iter().map(|fault| fault.pointer).collect();
        assert_eq!(pointers, ["/withdrawals/min_minor", "/withdrawals/fee_bps"]);
        let highest = WithdrawalRules { fee_bps: WITHDRAWAL_FEE_BPS_MAX, ..WithdrawalRules::default() };
        assert_eq!(highest.fee(Money::new(1, Currency::CNY)).minor, 0);
    }
}
