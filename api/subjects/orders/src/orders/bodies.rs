//! Request bodies of `/orders`, and their conversion to commands.

use std::fmt;

use agora_api_base::{
    request::{
        checked_body::{Check, Checked, Unchecked, ValidFields, apply},
        inputs::{FreeText, Plain},
    },
    response::money::GivenMoney,
    shared::postal_address::AddressBody,
};
use agora_domain::{
    Command, ErrorText, OrderId, ShippingDetails,
    command::TEXT_CHARS_MAX,
    order::{Instalment, OrderAction, OrderCorrection, PaymentMethod, PaymentRequest, Provider, StaffOrderAction},
};
use schemars::JsonSchema;
use serde::Deserialize;

use super::staff_bodies::staff_command;

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Cancellation {
    /// The buyer sees it.
    reason: Option<FreeText>,
    /// Returns a deposit that the presale would keep. Only for staff.
    refund_deposit: Option<bool>,
}

#[apply(ValidFields)]
#[errors_first(expected_total)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Payment {
    #[schemars(extend("enum" = ["balance", "cash_on_delivery", "mock"]))]
    provider: DirectMethod,
    expected_total: Option<GivenMoney>,
    /// For a presale: the instalment, so that a repeated deposit does not pay the balance.
    kind: Option<Plain<Instalment>>,
}

/// A method that needs neither a provider nor a confirmation by staff.
#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "")]
struct DirectMethod(String);

impl Unchecked for DirectMethod {
    type Valid = PaymentMethod;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<PaymentMethod> {
        let method = check.payment_method(at, &self.0)?;
        let message = match method {
            PaymentMethod::Balance | PaymentMethod::Mock | PaymentMethod::CashOnDelivery => return Some(method),
            PaymentMethod::BankTransfer | PaymentMethod::Manual(_) => {
                ErrorText::new("must not be {name}: staff confirm a transfer with /confirm-payment")
                    .with("name", method.as_str())
            }
            _ => ErrorText::new("must not be {name}: begin such a payment with POST /payments")
                .with("name", method.as_str()),
        };
        check.wrong(at, "INVALID", message);
        None
    }
}

/// Ships all that is left of an order, without a parcel. `POST /shipments` creates a tracked one.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Shipment {
    /// The name of the carrier, as free text.
    carrier: Option<FreeText>,
    /// It is neither checked nor tracked.
    tracking_no: Option<FreeText>,
    /// It is shown in the order's history.
    note: Option<FreeText>,
}

impl Unchecked for Shipment {
    type Valid = ShippingDetails;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<ShippingDetails> {
        let mut text =
            |name: &str, given: Option<FreeText>| check.value(format_args!("{at}/{name}"), given).unwrap_or_default();
        let details = ShippingDetails {
            carrier: text("carrier", self.carrier),
            tracking_no: text("tracking_no", self.tracking_no),
            note: text("note", self.note),
        };
        // The order's history also shows the details as one text, which has the same maximum length
        // as every text.
        check.long_text(format_args!("{at}/note"), details.text(), TEXT_CHARS_MAX);
        Some(details)
    }
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AddressChange {
    /// It must have the same shipping fee and tax rates, unless `keep_price` is true.
    address: AddressBody,
    /// Accepts another fee or tax, and leaves all amounts as they are. Only for staff.
    keep_price: Option<bool>,
}

pub fn cancel(order: OrderId, given: Checked<Cancellation>) -> Command {
    let reason = given.reason.unwrap_or_default();
    match given.refund_deposit {
        Some(true) => staff_command(order, StaffOrderAction::CancelWithRefund { reason }),
        _ => Command::CancelOrder { order, reason },
    }
}

/// Returns the oldest command for this payment. It never confirms cash or a bank transfer.
pub fn pay(order: OrderId, given: Checked<Payment>) -> Command {
    let expected_total = given.expected_total;
    let action = match given.provider {
        PaymentMethod::Balance if expected_total.is_none() && given.kind.is_none() => {
            return Command::PayOrder { order, provider: Provider::Balance };
        }
        PaymentMethod::CashOnDelivery => OrderAction::PayOnDelivery { expected_total },
        method => OrderAction::Pay(PaymentRequest { expected_total, instalment: given.kind, ..method.into() }),
    };
    Command::OrderAction { order, action }
}

pub fn change_address(order: OrderId, given: Checked<AddressChange>) -> Command {
    let address = Box::new(given.address);
    let action = match given.keep_price {
        Some(true) => OrderAction::Correct(OrderCorrection::ChangeAddressAtSamePrice(address)),
        _ => OrderAction::ChangeAddress(address),
    };
    Command::OrderAction { order, action }
}
