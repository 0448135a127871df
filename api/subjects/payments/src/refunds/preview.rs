//! `POST /refunds?dry_run=true`: the decision about a refund on one state of the rows, on any node.

use agora_api_base::{
    endpoint::Call,
    request::headers::Reading,
    response::{
        problem::{ApiResult, Problem},
        typed::Created,
    },
    shared::approvals::approval_rules,
};
use agora_domain::{
    OrderId, PAYMENTS_LEVEL, Uid,
    buyers::Customer,
    document::CodedRefusal,
    id::PrefixedId,
    payments::{NewRefund, Payment, Refund, RefundDestination},
};
use schemars::JsonSchema;
use serde::Serialize;

use super::views::RefundView;

/// A preview has `dry_run` and `at_index` instead of an id, a version and times.
#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
pub enum RefundOrPreview<'a> {
    Stored(&'a RefundView),
    Preview(&'a RefundPreview),
}

#[derive(Serialize, JsonSchema)]
pub struct RefundPreview {
    #[serde(flatten)]
    refund: Refund,
    order_no: String,
    dry_run: bool,
    at_index: u64,
}

pub async fn respond(call: &Call, request: &NewRefund) -> ApiResult<Created<RefundOrPreview<'static>>> {
    let (view, order_no) = (call.view(Reading::One).await?, request.order.number());
    call.require_level(PAYMENTS_LEVEL)?;
    let order = view.order(request.order)?;
    let order = order.ok_or_else(|| Problem::not_found(OrderId::KIND, order_no.as_str()))?;
    let rules = call.api.shop.rules()?;
    let buyer = view.content::<Customer>(order.account.0)?;

    let refused = |refusal: CodedRefusal| Box::new(Problem::from(&refusal));
    let planned = order.plan_refund(&request.for_order(Uid(0)), &rules.policies).map_err(refused)?;
    let approval = approval_rules(call, &view)?;
    approval.settings.check_test_money(&order, &planned).map_err(refused)?;
    for payout in planned.payouts.iter().filter(|_| request.to != RefundDestination::Original) {
        let payment = payout.payment.map_or(Ok(None), |id| view.content::<Payment>(id))?;
        payment.as_ref().map_or(Ok(()), Payment::check_no_excess).map_err(refused)?;
    }
    let mut refund = Refund::requested(request, &order, &planned, buyer.as_ref()).map_err(refused)?;
    refund.coupons_returned = view.coupons_returned_by(&order, &planned)?;
    let limit = view.limit_after_coupons(&approval, &order, &planned, request.to)?;
    let exceeds_day = match approval.refund_use(refund.amount, call.api.shop.now_ms()) {
        Some(allowance) => view.quota_used(allowance.quota)? + allowance.amount > allowance.limit,
        None => false,
    };
    if !exceeds_day && !order.needs_approval(&planned, limit) {
        view.agent_shortage(&order, &planned.units)?.map_or(Ok(()), Err).map_err(refused)?;
        refund.grant(refund.coupons_returned.clone(), call.api.shop.now_ms());
    }
    refund.scope = None;
    for payout in &mut refund.payouts {
        payout.refund_no.clear();
    }
    let preview = RefundPreview { refund, order_no, dry_run: true, at_index: view.index() };
    Ok(Created::new(&RefundOrPreview::Preview(&preview)).read(&view))
}
