//! Amounts of money in requests and responses: `{"amount": 12345, "currency": "CNY"}`, in minor
//! units.

use std::fmt;

use agora_domain::{Currency, Money, money::AMOUNT_MINOR_MAX};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    components::ReferenceTo,
    request::{
        check::{Check, check_not_zero, check_whole},
        fields::Whole,
        inputs::Unchecked,
    },
    response::{
        schema::{about, currency, whole},
        text::Text,
    },
};

/// An amount of at least `MIN` minor units in a request. If it may be negative, it must not be zero.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline, description = "", with = "ReferenceTo<Money>", extend("properties" = amount_limits(MIN)))]
pub struct GivenMoney<const MIN: i64 = 0> {
    pub amount: Whole,
    pub currency: String,
}

fn amount_limits(minor_min: i64) -> Value {
    let amount = about(whole(minor_min, AMOUNT_MINOR_MAX), "In minor units, such as 4900 for 49.00.");
    json!({"amount": amount, "currency": currency()})
}

impl<const MIN: i64> Unchecked for GivenMoney<MIN> {
    type Valid = Money;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Money> {
        let minor = if MIN < 0 {
            check_not_zero(check, format_args!("{at}/amount"), self.amount, AMOUNT_MINOR_MAX)
        } else {
            check_whole(check, format_args!("{at}/amount"), self.amount, MIN, AMOUNT_MINOR_MAX)
        };
        let currency = check.parsed(format_args!("{at}/currency"), &self.currency);
        Some(Money::new(minor?, currency?))
    }
}

/// An amount in a response: `{"amount": 12345, "currency": "CNY"}`, in minor units.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[schemars(inline, description = "", with = "ReferenceTo<Money>")]
pub struct MoneyView {
    pub amount: i64,
    pub currency: Text<Currency>,
}

impl From<Money> for MoneyView {
    fn from(money: Money) -> Self {
        Self { amount: money.minor, currency: Text(money.currency) }
    }
}
