//! Bodies of the requests for refunds, and their schemas.

use agora_api_base::{
    request::check::Check,
    response::{
        money::Amount,
        problem::ApiResult,
        schema::{body, boolean, label, money, of, order_no, text},
    },
    shared::{items::ITEMS_MAX, order_lines::LineUnitsBody},
};
use agora_domain::{
    Money,
    command::{CODE_CHARS_MAX, TEXT_CHARS_MAX},
    order::RefundScope,
    payments::{ManualPayout, NewRefund, RefundDestination},
    sku::QUANTITY_UNITS_MAX,
};
use serde::Deserialize;
use serde_json::{Value, json};

pub fn schemas() -> Value {
    let up_to = |max: u32| json!({"type": "integer", "minimum": 1, "maximum": max});
    let mut new = body([
        ("order_no", order_no()),
        ("lines?", json!({"type": "array", "items": of("ReturnedLine"), "maxItems": ITEMS_MAX})),
        ("shipping?", boolean()),
        ("amount?", money(1)),
        ("all?", boolean()),
        ("to?", of("RefundDestination")),
        ("restock?", boolean()),
        ("reason?", text(TEXT_CHARS_MAX)),
        ("expected_amount?", money(0)),
    ]);
    new["description"] = "Has `lines`, `shipping` or both; or `amount`; or `all` for everything that is left.".into();
    json!({
        "NewRefund": new,
        "ReturnedLine": body([("line_id", up_to(ITEMS_MAX as u32)), ("quantity", up_to(QUANTITY_UNITS_MAX))]),
        "RefundRejection": body([("reason?", text(TEXT_CHARS_MAX))]),
        "PayoutConfirmation": body([
            ("refund_no?", label(CODE_CHARS_MAX)),
            ("provider?", of("PaymentMethod")),
            ("reference?", text(TEXT_CHARS_MAX)),
            ("amount?", money(0)),
        ]),
    })
}

/// `POST /refunds`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RefundBody<'a> {
    order_no: String,
    lines: Option<Vec<LineUnitsBody>>,
    shipping: Option<bool>,
    #[serde(borrow)]
    amount: Option<Amount<'a>>,
    all: Option<bool>,
    to: Option<RefundDestination>,
    restock: Option<bool>,
    reason: Option<String>,
    #[serde(borrow)]
    expected_amount: Option<Amount<'a>>,
}

impl RefundBody<'_> {
    pub fn into_request(self, by: String) -> ApiResult<NewRefund> {
        let mut check = Check::default();
        let order = check.order_no(format_args!("/order_no"), &self.order_no);
        let (scope, restock) = (self.scope(&mut check), self.restock == Some(true));
        if restock && self.amount.is_some() {
            check.wrong(format_args!("/restock"), "INVALID", format_args!("needs lines: an amount returns no units"));
        }
        let expected_amount =
            self.expected_amount.and_then(|given| check.money(format_args!("/expected_amount"), &given, false));
        let reason = check.text(format_args!("/reason"), self.reason);
        let ((order, scope), reason) = check.done(order.zip(scope).zip(reason))?;
        Ok(NewRefund { order, scope, to: self.to.unwrap_or_default(), restock, reason, expected_amount, by })
    }

    fn scope(&self, check: &mut Check) -> Option<RefundScope> {
        let (lines, shipping) = (self.lines.as_deref().unwrap_or_default(), self.shipping == Some(true));
        let code = match (shipping || !lines.is_empty(), &self.amount, self.all == Some(true)) {
            (true, None, false) => {
                return Some(RefundScope::Units { lines: check.line_units(format_args!("/lines"), lines), shipping });
            }
            (false, Some(given), false) => return check.refund_amount(given).map(RefundScope::Amount),
            (false, None, true) => return Some(RefundScope::Rest),
            (false, None, false) => "REQUIRED",
            _ => "INVALID",
        };
        check.wrong(format_args!(""), code, format_args!("must have exactly one of: lines or shipping, amount, all"));
        None
    }
}

/// `POST /refunds/{id}/reject`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RefundRejection {
    reason: Option<String>,
}

impl RefundRejection {
    pub fn into_reason(self) -> ApiResult<String> {
        let mut check = Check::default();
        let reason = check.text(format_args!("/reason"), self.reason);
        check.done(reason)
    }
}

/// `POST /refunds/{id}/confirm`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PayoutConfirmation<'a> {
    refund_no: Option<String>,
    provider: Option<String>,
    reference: Option<String>,
    #[serde(borrow)]
    amount: Option<Amount<'a>>,
}

impl PayoutConfirmation<'_> {
    /// Returns the payout, and the amount that was paid.
    pub fn into_payout(self) -> ApiResult<(ManualPayout, Option<Money>)> {
        let mut check = Check::default();
        let refund_no = self.refund_no.and_then(|text| check.label(format_args!("/refund_no"), &text, CODE_CHARS_MAX));
        let method = self.provider.and_then(|text| check.payment_method(format_args!("/provider"), &text));
        let reference = check.text(format_args!("/reference"), self.reference);
        let paid = self.amount.and_then(|given| check.money(format_args!("/amount"), &given, false));
        Ok((ManualPayout { refund_no, method, reference: check.done(reference)? }, paid))
    }
}
