//! Adds a new refund to a transaction, for a request of staff or for an after-sales case.

use agora_domain::{
    OrderId, Uid,
    aftersales::Aftersale,
    buyers::Customer,
    document::{AUDIT_LEVEL, CodedRefusal, DocumentId, RefusalCode},
    order::{CaseHold, RefundOrder},
    payments::{NewRefund, Refund, RefundDestination},
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{approvals, documents, order_payments, rule_checks::refuse},
};

/// Returns the sum of an order's refunds above which a second person must approve them.
pub(super) fn approval_limit(
    checkout: &Checkout<'_>,
    order: OrderId,
    to: RefundDestination,
) -> FlowResult<Option<i64>> {
    let rules = approvals::rules(checkout)?;
    // An order that is not in the rows yet has an unknown currency, so it gets the lowest limit.
    let rows = checkout.view()?;
    let Some(order) = rows.order(order)? else { return Ok(rules.settings.approval_above_minor.map(|_| 0)) };
    Ok(rows.refund_limit(&rules, &order, to)?)
}

/// Refuses the approval of a refund whose money an after-sales case or another refund has changed.
pub(super) fn outdated(checkout: &Checkout<'_>) -> Halt {
    let detail = "the amounts have changed since the refund was requested: reject it, and request it again";
    refuse(checkout, CodedRefusal::new(RefusalCode::PriceChanged, detail, &json!({})))
}

/// Adds the refund `id`. `case` is the case that it settles, with the order's hold afterwards.
pub(super) async fn add(
    checkout: &Checkout<'_>,
    id: Uid,
    request: &NewRefund,
    case: Option<(Uid, CaseHold)>,
    approval_above_minor: Option<i64>,
    decided: &mut Decided,
) -> FlowResult<Refund> {
    let (case, hold) = case.unzip();
    let command = RefundOrder { hold, ..request.for_order(id) };
    let (step, planned) =
        order_payments::refund(checkout, request.order, command, approval_above_minor, decided).await?;
    approvals::rules(checkout)?
        .settings
        .check_test_money(&step.after, &planned)
        .map_err(|why| refuse(checkout, why))?;
    let buyer = checkout.view()?.content::<Customer>(step.after.account.0)?;
    let mut refund =
        Refund::requested(request, &step.after, &planned, buyer.as_ref()).map_err(|why| refuse(checkout, why))?;
    refund.aftersale_id = case.map(|case| DocumentId::<Aftersale>::from(case).to_string());
    if checkout.journal.feature_level() < AUDIT_LEVEL {
        refund.gifts_kept.clear();
    } else {
        refund.round_payouts(id, &step.after);
    }
    if step.after.requested_refund() != Some(id) {
        refund.grant(step.coupons_returned, checkout.now_ms);
    } else {
        let view = checkout.view()?;
        if view.coupons_of_refund_minor(&approvals::rules(checkout)?, &step.after, &planned)? > 0 {
            // The approver must see why the refund waits.
            refund.coupons_returned = view.coupons_returned_by(&step.after, &planned)?;
        }
    }
    documents::create(checkout, id, &refund, decided).await?;
    Ok(refund)
}
