//! Request bodies of `/orders`, and their conversion to commands.

use agora_api_base::{
    request::{check::Check, inputs::FreeText},
    response::{money::GivenMoney, problem::ApiResult},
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

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Cancellation {
    /// The buyer sees it.
    reason: Option<FreeText>,
    /// Returns a deposit that the presale would keep. Only for staff.
    refund_deposit: Option<bool>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Payment {
    #[schemars(extend("enum" = ["balance", "cash_on_delivery", "mock"]))]
    provider: String,
    expected_total: Option<GivenMoney>,
    /// For a presale: the instalment, so that a repeated deposit does not pay the balance.
    kind: Option<Instalment>,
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

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AddressChange {
    /// It must have the same shipping fee and tax rates, unless `keep_price` is true.
    address: AddressBody,
    /// Accepts another fee or tax, and leaves all amounts as they are. Only for staff.
    keep_price: Option<bool>,
}

impl Cancellation {
    /// # Errors
    /// 400 with all errors of the body.
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        let reason = check.read("/reason", self.reason.unwrap_or_default());
        Ok(check.done(reason.map(|reason| match self.refund_deposit {
            Some(true) => staff_command(order, StaffOrderAction::CancelWithRefund { reason }),
            _ => Command::CancelOrder { order, reason },
        }))?)
    }
}

impl Payment {
    /// Returns the oldest command for this payment. It never confirms cash or a bank transfer.
    ///
    /// # Errors
    /// 400 with all errors of the body.
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        let expected_total = check.value("/expected_total", self.expected_total);
        let action = |action| Some(Command::OrderAction { order, action });
        let command = match check.payment_method(format_args!("/provider"), &self.provider) {
            Some(PaymentMethod::Balance) if expected_total.is_none() && self.kind.is_none() => {
                Some(Command::PayOrder { order, provider: Provider::Balance })
            }
            Some(method @ (PaymentMethod::Balance | PaymentMethod::Mock)) => {
                action(OrderAction::Pay(PaymentRequest { expected_total, instalment: self.kind, ..method.into() }))
            }
            Some(PaymentMethod::CashOnDelivery) => action(OrderAction::PayOnDelivery { expected_total }),
            Some(method @ (PaymentMethod::BankTransfer | PaymentMethod::Manual(_))) => {
                let message = ErrorText::new("must not be {name}: staff confirm a transfer with /confirm-payment");
                check.wrong("/provider", "INVALID", message.with("name", method.as_str()));
                None
            }
            Some(method) => {
                let message = ErrorText::new("must not be {name}: begin such a payment with POST /payments");
                check.wrong("/provider", "INVALID", message.with("name", method.as_str()));
                None
            }
            None => None,
        };
        Ok(check.done(command)?)
    }
}

impl AddressChange {
    /// # Errors
    /// 400 with all errors of the body.
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        let address = check.read("/address", self.address);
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
        let mut text = |at: &str, given: Option<FreeText>| check.value(at, given).unwrap_or_default();
        let details = ShippingDetails {
            carrier: text("/carrier", self.carrier),
            tracking_no: text("/tracking_no", self.tracking_no),
            note: text("/note", self.note),
        };
        // The order's history also shows the details as one text, which has the same maximum length
        // as every text.
        check.long_text(format_args!("/note"), details.text(), TEXT_CHARS_MAX);
        Ok(check.done(Some(Command::ship(order, details)))?)
    }
}
