//! Refunds in responses.

use agora_actors::ReadView;
use agora_api_base::{
    documents::DocumentView,
    endpoint::Call,
    response::{money::MoneyView, problem::ApiResult, schema::one_of},
};
use agora_domain::{
    Document,
    payments::{ApprovalRules, Payout, Refund, RefundStatus},
};
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Refund")]
pub struct RefundView {
    #[serde(flatten)]
    document: DocumentView<Refund>,
    order_no: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    short_no: Option<String>,
    /// The steps that it waits for, regardless of the client's permissions. Those that need another
    /// person are left out.
    #[schemars(extend("items" = one_of(&["approve", "reject", "retry", "confirm"])))]
    allowed_actions: Vec<&'static str>,
    /// True if the client has recorded the payment, so that another person must `confirm` its refund.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    own_receipt: bool,
    /// True if it is `FAILED` only because the money of a reversal has come back, and no provider
    /// has refused it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unsent: bool,
    /// What the buyer has yet to get, after all set-offs. Absent if no payout is open.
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
