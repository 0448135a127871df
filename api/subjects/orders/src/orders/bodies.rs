//! Request bodies of `/orders`, their schemas, and their conversion to commands.

use agora_api_base::{
    request::check::Check,
    response::{
        money::Amount,
        problem::ApiResult,
        schema::{body, boolean, money, of, one_of, text},
    },
    shared::postal_address::AddressBody,
};
use agora_domain::{
    Command, OrderId, ShippingDetails,
    command::TEXT_CHARS_MAX,
    order::{Instalment, OrderAction, OrderCorrection, PaymentMethod, PaymentRequest, Provider, StaffOrderAction},
};
use serde::Deserialize;
use serde_json::{Value, json};

use super::staff_bodies::staff_command;

pub fn schemas() -> Value {
    json!({
        "Cancellation": body([("reason?", text(TEXT_CHARS_MAX)), ("refund_deposit?", boolean())]),
        "Payment": body([
            ("provider", one_of(&["balance", "cash_on_delivery", "mock"])),
            ("expected_total?", money(0)),
            ("kind?", of("Instalment")),
        ]),
        "PaymentMethod": one_of(&PaymentMethod::ALL.map(PaymentMethod::as_str)),
        "Instalment": one_of(&["DEPOSIT", "BALANCE"]),
        "AddressChange": body([("address", of("NewAddress")), ("keep_price?", boolean())]),
        "Shipment": body(["carrier?", "tracking_no?", "note?"].map(|name| (name, text(TEXT_CHARS_MAX)))),
    })
}

/// `POST /orders/{no}/cancel`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cancellation {
    reason: Option<String>,
    /// Returns a deposit that the presale would keep. Only for staff.
    refund_deposit: Option<bool>,
}

/// `POST /orders/{no}/pay`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Payment<'a> {
    provider: String,
    #[serde(borrow)]
    expected_total: Option<Amount<'a>>,
    kind: Option<Instalment>,
}

/// `POST /orders/{no}/ship`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Shipment {
    carrier: Option<String>,
    tracking_no: Option<String>,
    note: Option<String>,
}

/// `POST /orders/{no}/address`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AddressChange {
    address: AddressBody,
    /// Accepts an address with another shipping fee or tax. Only for staff.
    keep_price: Option<bool>,
}

impl Cancellation {
    /// # Errors
    /// 400 with all errors of the body.
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        let reason = check.text(format_args!("/reason"), self.reason);
        check.done(reason.map(|reason| match self.refund_deposit {
            Some(true) => staff_command(order, StaffOrderAction::CancelWithRefund { reason }),
            _ => Command::CancelOrder { order, reason },
        }))
    }
}

impl Payment<'_> {
    /// Returns the oldest command for this payment. It never confirms cash or a bank transfer.
    ///
    /// # Errors
    /// 400 with all errors of the body.
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        let expected_total = check.expected_total("", self.expected_total);
        let action = |action| Some(Command::OrderAction { order, action });
        let command = match check.payment_method(format_args!("/provider"), &self.provider) {
            Some(PaymentMethod::Balance) if expected_total.is_none() && self.kind.is_none() => {
                Some(Command::PayOrder { order, provider: Provider::Balance })
            }
            Some(method @ (PaymentMethod::Balance | PaymentMethod::Mock)) => {
                action(OrderAction::Pay(PaymentRequest { expected_total, instalment: self.kind, ..method.into() }))
            }
            Some(PaymentMethod::CashOnDelivery) => action(OrderAction::PayOnDelivery { expected_total }),
            Some(PaymentMethod::BankTransfer) => {
                let message = format_args!("must not be bank_transfer: staff confirm a transfer with /confirm-payment");
                check.wrong(format_args!("/provider"), "INVALID", message);
                None
            }
            Some(PaymentMethod::Wechat | PaymentMethod::Alipay | PaymentMethod::Stripe) => {
                let message =
                    format_args!("must not be wechat, alipay or stripe: begin such a payment with POST /payments");
                check.wrong(format_args!("/provider"), "INVALID", message);
                None
            }
            None => None,
        };
        check.done(command)
    }
}

impl AddressChange {
    /// # Errors
    /// 400 with all errors of the body.
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        let address = check.address("/address", self.address);
        let address = Box::new(check.done(address)?);
        let action = match self.keep_price {
            Some(true) => OrderAction::Correct(OrderCorrection::ChangeAddressAtSamePrice(address)),
            _ => OrderAction::ChangeAddress(address),
        };
        Ok(Command::OrderAction { order, action })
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
