//! Bodies of the requests to an order that only staff may send.

use std::fmt;

use agora_api_base::{
    request::{
        checked_body::{Check, Checked, Unchecked, ValidFields, apply},
        inputs::{FreeText, Label, Plain},
    },
    response::money::GivenMoney,
};
use agora_domain::{
    Command, ErrorText, OrderId,
    order::{
        Instalment, ORDER_TAG_CHARS_MAX, ORDER_TAGS_MAX, OrderAction, OrderCorrection, PaymentMethod, PaymentRequest,
        StaffNote, StaffOrderAction,
    },
};
use schemars::JsonSchema;
use serde::Deserialize;

pub fn staff_command(order: OrderId, action: StaffOrderAction) -> Command {
    Command::OrderAction { order, action: OrderAction::Staff(action) }
}

/// Returns a note without its author; `None` for a blank text.
fn note(text: String) -> Option<StaffNote> {
    (!text.trim().is_empty()).then(|| StaffNote { text, author: String::new() })
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PaymentConfirmation {
    #[schemars(extend("enum" = Vec::from_iter(PaymentMethod::every().filter(|method| method.is_manual()))))]
    provider: ConfirmedMethod,
    /// The money that has arrived. Default: all of `amount_due`.
    amount: Option<GivenMoney<1>>,
    expected_total: Option<GivenMoney>,
    /// For a presale: the instalment, so that a repeated deposit does not pay the balance.
    kind: Option<Plain<Instalment>>,
    /// Such as the number of a bank statement. The same method and reference count once.
    reference: Option<FreeText>,
    /// Confirms that this money pays several orders. Without it, a shop that is set up rejects a
    /// reference that another order has.
    shared: Option<bool>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline, description = "")]
struct ConfirmedMethod(String);

impl Unchecked for ConfirmedMethod {
    type Valid = PaymentMethod;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<PaymentMethod> {
        let method = check.payment_method(at, &self.0)?;
        let message = "must be cash_on_delivery, bank_transfer or manual_N; use /pay or /payments for others";
        check.require(method.is_manual(), at, message);
        Some(method)
    }
}

pub fn confirm_payment(order: OrderId, given: Checked<PaymentConfirmation>) -> Command {
    let payment = PaymentRequest {
        method: given.provider,
        expected_total: given.expected_total,
        instalment: given.kind,
        reference: given.reference.unwrap_or_default(),
    };
    let action = match given.amount {
        amount if given.shared == Some(true) => {
            OrderAction::Correct(OrderCorrection::ReceiveShared(Box::new(payment), amount))
        }
        Some(amount) => OrderAction::Correct(OrderCorrection::Receive(Box::new(payment), amount)),
        None => OrderAction::Pay(payment),
    };
    Command::OrderAction { order, action }
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RefundConfirmation {
    /// Such as the number of a bank statement. The buyer sees it.
    reference: Option<FreeText>,
}

pub fn confirm_refund(order: OrderId, given: Checked<RefundConfirmation>) -> Command {
    staff_command(order, StaffOrderAction::ConfirmRefund { reference: given.reference.unwrap_or_default() })
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HoldReason {
    /// Hidden from the buyer.
    reason: Option<FreeText>,
}

pub fn hold(order: OrderId, given: Checked<HoldReason>) -> Command {
    staff_command(order, StaffOrderAction::Hold(given.reason.and_then(note)))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewStaffNote {
    #[schemars(length(min = 1))]
    text: FreeText,
}

impl Unchecked for NewStaffNote {
    type Valid = StaffOrderAction;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<StaffOrderAction> {
        let note = note(check.read(format_args!("{at}/text"), self.text)?);
        if note.is_none() {
            check.wrong(format_args!("{at}/text"), "REQUIRED", "must not be blank");
        }
        note.map(StaffOrderAction::Note)
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OrderTags {
    /// Replace all tags of the order.
    #[schemars(length(max = ORDER_TAGS_MAX))]
    tags: Vec<Label<ORDER_TAG_CHARS_MAX>>,
}

impl Unchecked for OrderTags {
    type Valid = StaffOrderAction;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<StaffOrderAction> {
        if self.tags.len() > ORDER_TAGS_MAX {
            let message = ErrorText::new("must have at most {max} tags, has {count}")
                .with("max", ORDER_TAGS_MAX)
                .with("count", self.tags.len());
            check.wrong(format_args!("{at}/tags"), "TOO_MANY", message);
        }
        let mut tags = Vec::new();
        for (row, tag) in self.tags.into_iter().enumerate().take(ORDER_TAGS_MAX) {
            let tag = check.read(format_args!("{at}/tags/{row}"), tag).filter(|tag| !tags.contains(tag));
            tags.extend(tag);
        }
        Some(StaffOrderAction::Tag(tags))
    }
}
