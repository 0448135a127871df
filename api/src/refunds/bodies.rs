//! Bodies of the requests for refunds, and their schemas.

use agora_domain::{
    Money, OrderId,
    command::{CODE_CHARS_MAX, TEXT_CHARS_MAX},
    money::AMOUNT_MINOR_MAX,
    order::RefundScope,
    payments::{ManualPayout, NewRefund, RefundDestination},
    sku::QUANTITY_UNITS_MAX,
};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    check::Check,
    fields::{Object, Whole},
    items::ITEMS_MAX,
    money::Amount,
    problem::ApiResult,
    schema::{body, boolean, label, of, string, text},
};

pub fn schemas() -> Value {
    let up_to = |max: u32| json!({"type": "integer", "minimum": 1, "maximum": max});
    let mut new = body([
        ("order_no", string()),
        ("lines?", json!({"type": "array", "items": of("ReturnedLine"), "maxItems": ITEMS_MAX})),
        ("shipping?", boolean()),
        ("amount?", of("Money")),
        ("all?", boolean()),
        ("to?", of("RefundDestination")),
        ("restock?", boolean()),
        ("reason?", text(TEXT_CHARS_MAX)),
        ("expected_amount?", of("Money")),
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
        ]),
    })
}

/// `POST /refunds`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RefundBody<'a> {
    order_no: String,
    lines: Option<Vec<Object<ReturnedLine>>>,
    shipping: Option<bool>,
    #[serde(borrow)]
    amount: Option<Object<Amount<'a>>>,
    all: Option<bool>,
    to: Option<RefundDestination>,
    restock: Option<bool>,
    reason: Option<String>,
    #[serde(borrow)]
    expected_amount: Option<Object<Amount<'a>>>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ReturnedLine {
    line_id: Whole,
    quantity: Whole,
}

impl RefundBody<'_> {
    pub fn into_request(self, by: String) -> ApiResult<NewRefund> {
        let mut check = Check::default();
        let order = OrderId::parse_number_or_id(&self.order_no).ok();
        if order.is_none() {
            check.wrong(format_args!("/order_no"), "INVALID", format_args!("must be the number of an order"));
        }
        let (scope, restock) = (self.scope(&mut check), self.restock == Some(true));
        if restock && self.amount.is_some() {
            check.wrong(format_args!("/restock"), "INVALID", format_args!("needs lines: an amount returns no units"));
        }
        let expected_amount =
            self.expected_amount.and_then(|Object(given)| check.money(format_args!("/expected_amount"), &given, false));
        let reason = check.text(format_args!("/reason"), self.reason);
        let ((order, scope), reason) = check.done(order.zip(scope).zip(reason))?;
        Ok(NewRefund { order, scope, to: self.to.unwrap_or_default(), restock, reason, expected_amount, by })
    }

    fn scope(&self, check: &mut Check) -> Option<RefundScope> {
        let (lines, shipping) = (self.lines.as_deref().unwrap_or_default(), self.shipping == Some(true));
        let code = match (shipping || !lines.is_empty(), &self.amount, self.all == Some(true)) {
            (true, None, false) => return Some(RefundScope::Units { lines: units(check, lines), shipping }),
            (false, Some(Object(given)), false) => {
                let minor = check.whole(format_args!("/amount/amount"), given.amount, 1, AMOUNT_MINOR_MAX);
                let currency = check.currency(format_args!("/amount/currency"), &given.currency);
                return Some(RefundScope::Amount(Money::new(minor?, currency?)));
            }
            (false, None, true) => return Some(RefundScope::Rest),
            (false, None, false) => "REQUIRED",
            _ => "INVALID",
        };
        check.wrong(format_args!(""), code, format_args!("must have exactly one of: lines or shipping, amount, all"));
        None
    }
}

/// Returns the ids and quantities of the valid lines.
fn units(check: &mut Check, lines: &[Object<ReturnedLine>]) -> Vec<(u32, u32)> {
    if lines.len() > ITEMS_MAX {
        let count = lines.len();
        check.wrong(
            format_args!("/lines"),
            "TOO_MANY",
            format_args!("must have at most {ITEMS_MAX} lines, has {count}"),
        );
        return Vec::new();
    }
    let units = lines.iter().enumerate().filter_map(|(row, Object(line))| {
        let line_id = check.whole(format_args!("/lines/{row}/line_id"), line.line_id, 1, ITEMS_MAX as i64);
        let quantity = check.whole(format_args!("/lines/{row}/quantity"), line.quantity, 1, QUANTITY_UNITS_MAX.into());
        Some((line_id? as u32, quantity? as u32))
    });
    units.collect()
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
pub struct PayoutConfirmation {
    refund_no: Option<String>,
    provider: Option<String>,
    reference: Option<String>,
}

impl PayoutConfirmation {
    pub fn into_payout(self) -> ApiResult<ManualPayout> {
        let mut check = Check::default();
        let refund_no = self.refund_no.and_then(|text| check.label(format_args!("/refund_no"), &text, CODE_CHARS_MAX));
        let method = self.provider.and_then(|text| check.payment_method(format_args!("/provider"), &text));
        let reference = check.text(format_args!("/reference"), self.reference);
        Ok(ManualPayout { refund_no, method, reference: check.done(reference)? })
    }
}
