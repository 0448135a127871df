//! Request bodies of `/orders`, their schemas, and their conversion to commands.

use std::fmt;

use agora_domain::{Command, OrderId, ShippingDetails, command::TEXT_CHARS_MAX, order::Provider};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    check::Check,
    problem::ApiResult,
    schema::{body, one_of, string, text},
};

pub fn schemas() -> Value {
    json!({
        "Cancellation": body([("reason?", text(TEXT_CHARS_MAX))]),
        "Payment": body([("provider", one_of(&["balance"]))]),
        "Shipment": body([("carrier?", string()), ("tracking_no?", string()), ("note?", text(TEXT_CHARS_MAX))]),
    })
}

/// `POST /orders/{no}/cancel`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cancellation {
    reason: Option<String>,
}

/// `POST /orders/{no}/pay`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Payment {
    provider: String,
}

/// `POST /orders/{no}/ship`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Shipment {
    carrier: Option<String>,
    tracking_no: Option<String>,
    note: Option<String>,
}

impl Check {
    fn provider(&mut self, at: fmt::Arguments<'_>, text: &str) -> Option<Provider> {
        if text.eq_ignore_ascii_case("balance") {
            return Some(Provider::Balance);
        }
        self.wrong(at, "INVALID", format_args!("the only payment provider is balance"));
        None
    }
}

impl Cancellation {
    /// # Errors
    /// 400 with all errors of the body.
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        let reason = check.text(format_args!("/reason"), self.reason);
        check.done(reason.map(|reason| Command::CancelOrder { order, reason }))
    }
}

impl Payment {
    /// # Errors
    /// 400 with all errors of the body.
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        let provider = check.provider(format_args!("/provider"), &self.provider);
        check.done(provider.map(|provider| Command::PayOrder { order, provider }))
    }
}

impl Shipment {
    /// # Errors
    /// 400 with all errors of the body.
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        let mut text = |at: &str, given| check.text(format_args!("{at}"), given).unwrap_or_default();
        let details = ShippingDetails {
            carrier: text("/carrier", self.carrier),
            tracking_no: text("/tracking_no", self.tracking_no),
            note: text("/note", self.note),
        };
        // The order's history also shows the details as one text, which has the same maximum length
        // as every text.
        check.text(format_args!("/note"), Some(details.text()));
        check.done(Some(Command::ship(order, details)))
    }
}
