//! Amounts of money in requests and responses: `{"amount": 12345, "currency": "CNY"}`, in minor
//! units.

use std::borrow::Cow;

use agora_domain::{Currency, Money, money::AMOUNT_MINOR_MAX};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    request::fields::Whole,
    response::{schema::body, text::Text},
};

/// The schema of an amount in requests and responses.
pub fn schemas() -> Value {
    let amount = json!({"type": "integer", "minimum": -AMOUNT_MINOR_MAX, "maximum": AMOUNT_MINOR_MAX});
    json!({
        "Money": body([("amount", amount), ("currency", json!({"type": "string", "pattern": "^[A-Z]{3}$"}))]),
    })
}

/// An amount in a request: `{"amount": 12345, "currency": "CNY"}`, in minor units.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Amount<'a> {
    pub amount: Whole,
    #[serde(borrow)]
    pub currency: Cow<'a, str>,
}

/// An amount in a response: `{"amount": 12345, "currency": "CNY"}`, in minor units.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct MoneyView {
    amount: i64,
    currency: Text<Currency>,
}

impl From<Money> for MoneyView {
    fn from(money: Money) -> Self {
        Self { amount: money.minor, currency: Text(money.currency) }
    }
}
