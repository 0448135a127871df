//! The steps that an order takes for its payments and refunds.
//!
//! Each function adds the step with all its effects to a transaction. The caller then changes the
//! payment or refund that it has named.

use std::sync::Arc;

use agora_domain::{
    OrderCommand, OrderId, Uid,
    ledger::{self, LedgerAccount},
    order::{CapturedPayment, OrderRefund, PaidOut, PaymentMethod, PaymentRequest, RefundOrder},
    payments::Payment,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        document_grants::failed,
        order_revival::lock_if_expired,
        order_steps::{OrderStep, add_step, levels_for},
        rule_checks::refuse,
    },
};

/// The use that an order has for the money of a payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Captured {
    InTime,
    /// The order had expired, and has taken its stock, quotas and coupons again.
    Late,
    /// The money is posted as a debt, and the caller must refund it.
    Surplus,
}

pub(super) async fn open_attempt(
    checkout: &Checkout<'_>,
    order: OrderId,
    payment: Uid,
    request: PaymentRequest,
    decided: &mut Decided,
) -> FlowResult<OrderStep> {
    let (now_ms, levels) = (checkout.now_ms, levels_for(checkout, order)?);
    add_step(checkout, order, OrderCommand::OpenAttempt { payment, request, now_ms, levels }, decided).await
}

pub(super) async fn end_attempt(
    checkout: &Checkout<'_>,
    order: OrderId,
    payment: Uid,
    decided: &mut Decided,
) -> FlowResult<OrderStep> {
    add_step(checkout, order, OrderCommand::EndAttempt { payment }, decided).await
}

/// Posts money that a provider has collected. It is never refused.
pub(super) async fn capture(
    checkout: &Checkout<'_>,
    order: OrderId,
    captured: CapturedPayment,
    decided: &mut Decided,
) -> FlowResult<Captured> {
    lock_if_expired(checkout, order, decided).await?;
    let command = OrderCommand::Capture { captured, now_ms: checkout.now_ms, levels: levels_for(checkout, order)? };
    match add_step(checkout, order, command, decided).await {
        Ok(step) if step.before.status().is_cancelled() => Ok(Captured::Late),
        Ok(_) => Ok(Captured::InTime),
        Err(Halt::Refuse(..)) => {
            *decided = Decided::nothing(decided.outcome.clone(), 0);
            Box::pin(end_attempt(checkout, order, captured.payment, decided)).await?;
            let provider = LedgerAccount::ProviderClearing(captured.method);
            decided.legs.extend(ledger::transfer(provider, LedgerAccount::RefundClearing, captured.amount));
            Ok(Captured::Surplus)
        }
        Err(halt) => Err(halt),
    }
}

/// Refunds an order or, above the limit, only records the request. An approval repeats the request
/// without a limit.
pub(super) async fn refund(
    checkout: &Checkout<'_>,
    order: OrderId,
    request: RefundOrder,
    approval_above_minor: Option<i64>,
    decided: &mut Decided,
) -> FlowResult<(OrderStep, OrderRefund)> {
    let rules = checkout.applied_rules()?;
    let policies = Arc::clone(&rules.policies);
    let command = OrderCommand::Refund { request: Box::new(request.clone()), policies, approval_above_minor };
    let step = add_step(checkout, order, command, decided).await?;
    let recorded = step.after.refunds().find(|refund| refund.id == request.id).cloned();
    let refund = recorded.map_or_else(|| step.after.plan_refund(&request, &rules.policies), Ok);
    let refund = refund.map_err(|refusal| failed(refusal.detail))?;
    for payment in refund.payouts.iter().filter(|_| request.to.is_some()).filter_map(|payout| payout.payment) {
        let payment = checkout.view()?.content::<Payment>(payment)?;
        payment.as_ref().map_or(Ok(()), Payment::check_no_excess).map_err(|why| refuse(checkout, why))?;
    }
    Ok((step, refund))
}

pub(super) async fn reject_refund(
    checkout: &Checkout<'_>,
    order: OrderId,
    refund: Uid,
    decided: &mut Decided,
) -> FlowResult<OrderStep> {
    add_step(checkout, order, OrderCommand::RejectRefund { refund }, decided).await
}

/// Posts that the payout at a position, from 0, has reached the buyer.
pub(super) async fn pay_out(
    checkout: &Checkout<'_>,
    order: OrderId,
    refund: Uid,
    payout: u32,
    by: PaymentMethod,
    decided: &mut Decided,
) -> FlowResult<OrderStep> {
    add_step(checkout, order, OrderCommand::PayOut(PaidOut { refund, payout, by }), decided).await
}
