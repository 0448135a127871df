//! Bodies of the requests to an order that only staff may send.

use agora_api_base::{
    request::{
        check::Check,
        inputs::{FreeText, Label},
    },
    response::{money::GivenMoney, problem::ApiResult},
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

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PaymentConfirmation {
    #[schemars(extend("enum" = Vec::from_iter(PaymentMethod::every().filter(|method| method.is_manual()))))]
    provider: String,
    /// The money that has arrived. Default: all of `amount_due`.
    amount: Option<GivenMoney<1>>,
    expected_total: Option<GivenMoney>,
    /// For a presale: the instalment, so that a repeated deposit does not pay the balance.
    kind: Option<Instalment>,
    /// Such as the number of a bank statement. The same method and reference count once.
    reference: Option<FreeText>,
    /// Confirms that this money pays several orders. Without it, a shop that is set up rejects a
    /// reference that another order has.
    shared: Option<bool>,
}

impl PaymentConfirmation {
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        let method = check.payment_method(format_args!("/provider"), &self.provider);
        if method.is_some_and(|method| !method.is_manual()) {
            check.wrong(
                "/provider",
                "INVALID",
                "must be cash_on_delivery, bank_transfer or manual_N; use /pay or /payments for others",
            );
        }
        let amount = check.value("/amount", self.amount);
        let expected_total = check.value("/expected_total", self.expected_total);
        let reference = check.read("/reference", self.reference.unwrap_or_default());
        let (method, reference) = check.done(method.zip(reference))?;
        let payment = PaymentRequest { method, expected_total, instalment: self.kind, reference };
        let action = match amount {
            _ if self.shared == Some(true) => {
                OrderAction::Correct(OrderCorrection::ReceiveShared(Box::new(payment), amount))
            }
            Some(amount) => OrderAction::Correct(OrderCorrection::Receive(Box::new(payment), amount)),
            None => OrderAction::Pay(payment),
        };
        Ok(Command::OrderAction { order, action })
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RefundConfirmation {
    /// Such as the number of a bank statement. The buyer sees it.
    reference: Option<FreeText>,
}

impl RefundConfirmation {
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        let reference = check.read("/reference", self.reference.unwrap_or_default());
        Ok(staff_command(order, StaffOrderAction::ConfirmRefund { reference: check.done(reference)? }))
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HoldReason {
    /// Hidden from the buyer.
    reason: Option<FreeText>,
}

impl HoldReason {
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        let reason = check.read("/reason", self.reason.unwrap_or_default());
        Ok(staff_command(order, StaffOrderAction::Hold(note(check.done(reason)?))))
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewStaffNote {
    #[schemars(length(min = 1))]
    text: FreeText,
}

impl NewStaffNote {
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        let note = check.read("/text", self.text).map(note);
        if note == Some(None) {
            check.wrong("/text", "REQUIRED", "must not be blank");
        }
        Ok(staff_command(order, StaffOrderAction::Note(check.done(note.flatten())?)))
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OrderTags {
    /// Replace all tags of the order.
    #[schemars(length(max = ORDER_TAGS_MAX))]
    tags: Vec<Label<ORDER_TAG_CHARS_MAX>>,
}

impl OrderTags {
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        if self.tags.len() > ORDER_TAGS_MAX {
            let message = ErrorText::new("must have at most {max} tags, has {count}")
                .with("max", ORDER_TAGS_MAX)
                .with("count", self.tags.len());
            check.wrong("/tags", "TOO_MANY", message);
        }
        let mut tags = Vec::new();
        for (row, tag) in self.tags.into_iter().enumerate().take(ORDER_TAGS_MAX) {
            let tag = check.read(format_args!("/tags/{row}"), tag).filter(|tag| !tags.contains(tag));
            tags.extend(tag);
        }
        Ok(check.done(Some(staff_command(order, StaffOrderAction::Tag(tags))))?)
    }
}
