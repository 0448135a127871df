//! Refunds in responses, and their schemas.

use agora_actors::ReadView;
use agora_api_base::{
    documents::{self, DocumentView},
    endpoint::Call,
    response::{
        money::MoneyView,
        page,
        problem::ApiResult,
        schema::{boolean, count, id, integer, list, object, of, one_of, or_null, string, time},
    },
};
use agora_domain::{
    Document,
    payments::{ApprovalRules, Payout, Refund, RefundStatus},
};
use serde::Serialize;
use serde_json::{Value, json};

pub fn schemas() -> Value {
    let (money, maybe_text) = (|| of("Money"), || or_null(string()));
    let content = object([
        ("order_no", string()),
        ("short_no?", string()),
        ("order_id", id("ord_")),
        ("customer_id", id("acc_")),
        ("cause", one_of(&["REQUEST", "CANCELLATION", "SURPLUS", "EXTERNAL", "CHARGEBACK"])),
        ("status", json!({"type": "string", "enum": RefundStatus::ALL})),
        ("amount", money()),
        ("tax", money()),
        ("lines", list("RefundedLine")),
        ("shipping", object([("amount", money()), ("tax", money())])),
        ("withheld", money()),
        ("left", money()),
        ("coupons_returned", json!({"type": "array", "items": string()})),
        ("reason", string()),
        ("restock", boolean()),
        ("to", of("RefundDestination")),
        ("requested_by", maybe_text()),
        ("reviewed_by", maybe_text()),
        ("rejection", maybe_text()),
        ("payouts", list("Payout")),
        ("calls", object([("count", count()), ("last_error?", string()), ("next_at?", time())])),
        ("needs_check?", boolean()),
        ("own_receipt?", boolean()),
        ("unsent?", boolean()),
        ("to_pay?", money()),
        ("aftersale_id?", id("afs_")),
        ("gifts_kept?", list("LineUnits")),
        ("allowed_actions?", json!({"type": "array", "items": one_of(&["approve", "reject", "retry", "confirm"])})),
    ]);
    json!({
        "Refund": documents::schema::<Refund>(content.clone()),
        "RefundOrPreview": documents::preview_schema::<Refund>(&content),
        "RefundPage": page::schema("Refund"),
        "RefundDestination": one_of(&["ORIGINAL", "WALLET"]),
        "RefundedLine": object([("line_id", count()), ("quantity", count()), ("amount", money()), ("tax", money())]),
        "Payout": object([
            ("refund_no", string()),
            ("provider", of("PaymentMethod")),
            ("payment_id", or_null(id("pay_"))),
            ("amount", money()),
            ("status", one_of(&["PENDING", "PROCESSING", "SUCCEEDED", "FAILED", "ABNORMAL"])),
            ("provider_ref", maybe_text()),
            ("succeeded_at", or_null(time())),
            ("failure", maybe_text()),
            ("retries", count()),
            ("by_hand", boolean()),
            ("bounced?", boolean()),
            ("rounding_minor?", integer()),
            ("keeps_number?", boolean()),
            ("unsettled?", count()),
            ("set_off_minor?", integer()),
            ("debt_minor?", integer()),
            ("deferred?", boolean()),
            ("pinned?", boolean()),
            ("paid_otherwise?", boolean()),
        ]),
    })
}

#[derive(Serialize)]
pub struct RefundView {
    #[serde(flatten)]
    document: DocumentView<Refund>,
    order_no: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    short_no: Option<String>,
    /// The steps that the refund waits for, regardless of the caller's permissions. A requester who
    /// needs a second person is not offered the step that this person must take.
    allowed_actions: Vec<&'static str>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    own_receipt: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unsent: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    to_pay: Option<MoneyView>,
}

impl RefundView {
    pub fn new(
        call: &Call,
        view: &ReadView,
        rules: &ApprovalRules,
        refund: Refund,
        document: &Document,
        log_index: u64,
    ) -> ApiResult<Self> {
        let is_own = || refund.requested_by == Some(call.principal().public_name());
        let steps: &[&'static str] = match refund.status {
            RefundStatus::Requested if is_own() && !rules.may_approve_own() => &["reject"],
            RefundStatus::Requested => &["approve", "reject"],
            RefundStatus::Rejected | RefundStatus::Succeeded => &[],
            RefundStatus::Failed => &["retry", "confirm"],
            _ if refund.calls.is_dead() => &["retry", "confirm"],
            _ if refund.payouts.iter().any(Payout::awaits_staff) => &["confirm"],
            _ => &[],
        };
        let own_receipt = steps.contains(&"confirm")
            && refund.payouts.iter().any(|payout| payout.provider.is_manual() && payout.awaits_staff())
            && view.is_own_receipt(rules, document.id, &refund)?;
        let allowed_actions = steps.iter().copied().filter(|step| !(own_receipt && *step == "confirm")).collect();
        let (order_no, unsent) = (refund.order_id.number(), refund.is_unsent());
        Ok(Self {
            short_no: call.api.shop.short_no(refund.order_id),
            to_pay: refund.to_pay().map(MoneyView::from),
            document: DocumentView::with(refund, document, log_index),
            order_no,
            allowed_actions,
            own_receipt,
            unsent,
        })
    }
}
