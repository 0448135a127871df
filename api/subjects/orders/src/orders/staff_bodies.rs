//! Bodies of the requests to an order that only staff may send, and their schemas.

use agora_api_base::{
    request::check::Check,
    response::{
        money::Amount,
        problem::ApiResult,
        schema::{body, boolean, filled_text, label, money, of, one_of, text},
    },
};
use agora_domain::{
    Command, OrderId,
    command::TEXT_CHARS_MAX,
    order::{Instalment, OrderAction, OrderCorrection, PaymentRequest, StaffNote, StaffOrderAction},
};
use serde::Deserialize;
use serde_json::{Value, json};

/// Maximum number of tags of one order.
const TAGS_MAX: usize = 20;
/// Maximum number of characters in a tag.
const TAG_CHARS_MAX: usize = 40;

pub fn schemas() -> Value {
    json!({
        "PaymentConfirmation": body([
            ("provider", one_of(&["cash_on_delivery", "bank_transfer"])),
            ("amount?", money(1)),
            ("expected_total?", money(0)),
            ("kind?", of("Instalment")),
            ("reference?", text(TEXT_CHARS_MAX)),
            ("shared?", boolean()),
        ]),
        "RefundConfirmation": body([("reference?", text(TEXT_CHARS_MAX))]),
        "HoldReason": body([("reason?", text(TEXT_CHARS_MAX))]),
        "NewStaffNote": body([("text", filled_text(TEXT_CHARS_MAX))]),
        "OrderTags": body([("tags", json!({"type": "array", "items": label(TAG_CHARS_MAX), "maxItems": TAGS_MAX}))]),
    })
}

pub fn staff_command(order: OrderId, action: StaffOrderAction) -> Command {
    Command::OrderAction { order, action: OrderAction::Staff(action) }
}

/// Returns a note without its author; `None` for a blank text.
fn note(text: String) -> Option<StaffNote> {
    (!text.trim().is_empty()).then(|| StaffNote { text, author: String::new() })
}

/// `POST /orders/{no}/confirm-payment`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PaymentConfirmation<'a> {
    provider: String,
    #[serde(borrow)]
    amount: Option<Amount<'a>>,
    #[serde(borrow)]
    expected_total: Option<Amount<'a>>,
    kind: Option<Instalment>,
    reference: Option<String>,
    shared: Option<bool>,
}

impl PaymentConfirmation<'_> {
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        let method = check.payment_method(format_args!("/provider"), &self.provider);
        if method.is_some_and(|method| !method.is_manual()) {
            check.wrong(
                format_args!("/provider"),
                "INVALID",
                format_args!("must be cash_on_delivery or bank_transfer; use /pay or /payments for other methods"),
            );
        }
        let amount = self.amount.and_then(|given| check.refund_amount(&given));
        let expected_total = check.expected_total("", self.expected_total);
        let reference = check.text(format_args!("/reference"), self.reference);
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

/// `POST /orders/{no}/confirm-refund`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RefundConfirmation {
    reference: Option<String>,
}

impl RefundConfirmation {
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        let reference = check.text(format_args!("/reference"), self.reference);
        Ok(staff_command(order, StaffOrderAction::ConfirmRefund { reference: check.done(reference)? }))
    }
}

/// `POST /orders/{no}/hold`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HoldReason {
    reason: Option<String>,
}

impl HoldReason {
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        let reason = check.text(format_args!("/reason"), self.reason);
        Ok(staff_command(order, StaffOrderAction::Hold(note(check.done(reason)?))))
    }
}

/// `POST /orders/{no}/notes`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewStaffNote {
    text: String,
}

impl NewStaffNote {
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        let note = check.text(format_args!("/text"), Some(self.text)).map(note);
        if note == Some(None) {
            check.wrong(format_args!("/text"), "REQUIRED", format_args!("must not be blank"));
        }
        Ok(staff_command(order, StaffOrderAction::Note(check.done(note.flatten())?)))
    }
}

/// `POST /orders/{no}/tags`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OrderTags {
    tags: Vec<String>,
}

impl OrderTags {
    pub fn into_command(self, order: OrderId) -> ApiResult<Command> {
        let mut check = Check::default();
        if self.tags.len() > TAGS_MAX {
            check.wrong(
                format_args!("/tags"),
                "TOO_MANY",
                format_args!("must have at most {TAGS_MAX} tags, has {}", self.tags.len()),
            );
        }
        let mut tags = Vec::new();
        for (row, tag) in self.tags.iter().enumerate().take(TAGS_MAX) {
            let tag = check.label(format_args!("/tags/{row}"), tag, TAG_CHARS_MAX).filter(|tag| !tags.contains(tag));
            tags.extend(tag);
        }
        check.done(Some(staff_command(order, StaffOrderAction::Tag(tags))))
    }
}
