//! Flows of refunds. The order's step moves money, stock and coupons; the refund's document and
//! its after-sales case change in the same transaction.
//!
//! The order's grant comes first, but the document determines the order's step. So a flow reads the
//! document, lets the order decide, and begins again if the document has changed in between.

use agora_domain::{
    Money, OrderCommand, Uid,
    aftersales::{Aftersale, SYSTEM},
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId},
    id::PrefixedId,
    ledger::{self, LedgerAccount, Leg},
    order::{PaymentMethod, disputed},
    payments::{NewRefund, Payment, Payout, PayoutStatus, Refund, RefundAction, RefundCause, RefundRequest, Reversal},
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        aftersale_change::CaseChange,
        approvals,
        document_grants::{again_if_refused, failed},
        documents::{perform_on, read},
        order_effects::count_refund,
        order_payments,
        order_steps::add_step,
        refund_creation::{self, approval_limit},
        rule_checks::refuse,
    },
};

pub(super) async fn request(checkout: &Checkout<'_>, request: &RefundRequest) -> FlowResult<Decided> {
    let now_ms = checkout.now_ms;
    let (id, action) = match request.clone() {
        RefundRequest::Create(request) => return create(checkout, &request).await,
        RefundRequest::Approve { refund, by } => {
            let may_approve_own = approvals::rules(checkout)?.may_approve_own();
            (refund, RefundAction::Approve { by, may_approve_own, coupons_returned: Vec::new(), now_ms })
        }
        RefundRequest::Reject { refund, by, reason } => (refund, RefundAction::Reject { by, reason }),
        RefundRequest::Retry { refund } => (refund, RefundAction::Retry { now_ms }),
        RefundRequest::Redeliver { refund } => (refund, RefundAction::Redeliver { now_ms }),
        RefundRequest::Confirm { refund, payout } => {
            let marks_method = checkout.journal.feature_level() >= AUDIT_LEVEL;
            (refund, RefundAction::Confirm { payout: *payout, marks_method, now_ms })
        }
        RefundRequest::Report { refund_no, report } => {
            let unknown = || refuse(checkout, CodedRefusal::not_found("payout", &refund_no));
            (Refund::id_of(&refund_no).ok_or_else(unknown)?, RefundAction::Report { refund_no, report, now_ms })
        }
    };
    if matches!(action, RefundAction::Retry { .. } | RefundAction::Confirm { .. }) {
        approvals::check_won_payout(checkout, id)?;
    }
    step(checkout, id, action).await
}

async fn create(checkout: &Checkout<'_>, request: &NewRefund) -> FlowResult<Decided> {
    let id = checkout.ids.next(checkout.now_ms, checkout.reign);
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    let limit = limit_of(checkout, id, request, &mut decided).await?;
    refund_creation::add(checkout, id, request, None, limit, &mut decided).await?;
    Ok(decided)
}

/// Returns the sum of the order's refunds above which the new one needs approval.
pub(super) async fn limit_of(
    checkout: &Checkout<'_>,
    id: Uid,
    request: &NewRefund,
    decided: &mut Decided,
) -> FlowResult<Option<i64>> {
    let stored = checkout.view()?.order(request.order)?;
    let rules = approvals::rules(checkout)?;
    let has_coupons = stored.is_some_and(|order| !order.holdings().coupons.is_empty());
    if has_coupons || rules.daily_refund_limit().is_some() {
        // Without the grant, two refunds at once would each leave the last units to the other.
        let order = Box::pin(add_step(checkout, request.order, OrderCommand::Use, decided)).await?.before;
        let planned = order.plan_refund(&request.for_order(id), &checkout.applied_rules()?.policies);
        if let Ok(planned) = planned {
            let limit = checkout.view()?.limit_after_coupons(&rules, &order, &planned, request.to)?;
            let amount = Money::new(planned.amount_minor(), order.total.currency);
            let exceeds_day = !order.needs_approval(&planned, limit)
                && !approvals::take_refund(checkout, id, amount, decided).await?;
            return Ok(if exceeds_day { Some(0) } else { limit });
        }
    }
    approval_limit(checkout, request.order, request.to)
}

async fn step(checkout: &Checkout<'_>, id: Uid, mut action: RefundAction) -> FlowResult<Decided> {
    let (refund, version) = read(checkout, id).await?;
    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    if let Err(halt) = add_effects(checkout, id, &refund, &mut action, &mut decided).await {
        drop(decided);
        // The order refuses an approval that another request has just carried out.
        let is_outdated = read::<Refund>(checkout, id).await?.1 != version;
        return Err(if is_outdated { again_if_refused(halt, id) } else { halt });
    }
    perform_on::<Refund>(checkout, id, version, &action, &mut decided).await?;
    Ok(decided)
}

/// Adds an action with its effects to a transaction that holds the refund's order.
pub(super) async fn add_action(
    checkout: &Checkout<'_>,
    id: Uid,
    (refund, version): (&Refund, u64),
    mut action: RefundAction,
    decided: &mut Decided,
) -> FlowResult<()> {
    Box::pin(add_effects(checkout, id, refund, &mut action, decided)).await?;
    perform_on::<Refund>(checkout, id, version, &action, decided).await
}

/// Begins the change of the after-sales case that has made a refund.
async fn begin_case<'a>(
    checkout: &'a Checkout<'a>,
    case: &str,
    action: &RefundAction,
    decided: &mut Decided,
) -> FlowResult<CaseChange<'a>> {
    let case = DocumentId::<Aftersale>::parse_prefixed(case).map_err(|error| failed(error.to_string()))?;
    let by = if let RefundAction::Approve { by, .. } | RefundAction::Reject { by, .. } = action { by } else { SYSTEM };
    CaseChange::begin(checkout, case.uid(), by, decided).await
}

/// Adds what an action changes outside the refund. An approval receives the returned coupons.
async fn add_effects(
    checkout: &Checkout<'_>,
    id: Uid,
    before: &Refund,
    action: &mut RefundAction,
    decided: &mut Decided,
) -> FlowResult<()> {
    let (after, _) = before.clone().perform(action.clone()).map_err(|refusal| refuse(checkout, refusal))?;
    let mut case = match &before.aftersale_id {
        Some(case) if after.status != before.status => {
            Some(Box::pin(begin_case(checkout, case, action, decided)).await?)
        }
        _ => None,
    };
    let moved =
        before.payouts.iter().zip(&after.payouts).position(|(was, is)| is.has_succeeded() != was.has_succeeded());
    match (action, before.for_order(id), moved) {
        (RefundAction::Approve { coupons_returned, .. }, Some(mut requested), _) => {
            if let Some(change) = &mut case {
                requested.hold = Some(Box::pin(change.pay_others(before, decided)).await?);
            }
            let (step, planned) = order_payments::refund(checkout, before.order_id, requested, None, decided).await?;
            let promised = before.payouts.iter().map(|payout| (payout.provider, payout.amount));
            if !promised.eq(planned.payouts.iter().map(|payout| (payout.method, payout.amount))) {
                return Err(refund_creation::outdated(checkout));
            }
            *coupons_returned = step.coupons_returned;
        }
        (RefundAction::Reject { .. }, Some(_), _) => {
            order_payments::reject_refund(checkout, before.order_id, id, decided).await?;
        }
        (RefundAction::Confirm { payout, .. }, _, Some(at)) => {
            if before.payouts[at].provider.is_manual() {
                approvals::check_refund_payout(checkout, id, before)?;
            }
            let by = before.payouts[at].manual_method(payout.method);
            if by.is_manual() {
                super::rule_checks::check_own_method(checkout, by)?;
            }
            Box::pin(check_hand_payment(checkout, &before.payouts[at], by)).await?;
            pay_out(checkout, id, before, at, by, decided).await?;
        }
        (_, _, Some(at)) if before.payouts[at].has_succeeded() => {
            let bounced = &before.payouts[at];
            let provider = LedgerAccount::ProviderClearing(bounced.provider);
            decided.legs.extend(ledger::transfer(provider, LedgerAccount::RefundClearing, bounced.amount));
            decided.legs.extend(bounced.rounding_legs().chain(bounced.set_off_legs(provider)).map(Leg::reversed));
        }
        (_, _, Some(at)) => pay_out(checkout, id, before, at, before.payouts[at].provider, decided).await?,
        (_, _, None) => {}
    }
    let Some(mut change) = case else { return Ok(()) };
    change.case.record_refund(id, &after);
    change.case.follow_refunds(&change.context);
    Box::pin(change.write(decided)).await
}

/// Refuses to pay by hand what the buyer has, or may get, through a reversal.
async fn check_hand_payment(checkout: &Checkout<'_>, payout: &Payout, by: PaymentMethod) -> FlowResult<()> {
    let Some(id) = payout.payment_id else { return Ok(()) };
    let (payment, _) = read::<Payment>(checkout, id.uid()).await?;
    for id in payment.reversal_ids.iter().filter(|_| by != payout.provider) {
        if read::<Reversal>(checkout, id.uid()).await?.0.blocks_refunds() {
            return Err(refuse(checkout, disputed(id.uid())));
        }
    }
    // A retry lowers a failed payout by the excess.
    let checked = if payout.status == PayoutStatus::Failed { payment.check_no_excess() } else { Ok(()) };
    checked.map_err(|why| refuse(checkout, why))
}

/// Posts that the payout at a position has reached the buyer.
async fn pay_out(
    checkout: &Checkout<'_>,
    id: Uid,
    refund: &Refund,
    position: usize,
    by: PaymentMethod,
    decided: &mut Decided,
) -> FlowResult<()> {
    let payout = &refund.payouts[position];
    if by == payout.provider {
        decided.legs.extend(payout.rounding_legs());
    }
    let account = by.payout_account(refund.customer_id);
    decided.legs.extend(payout.set_off_legs(account));
    if refund.cause != RefundCause::Surplus && !payout.bounced {
        return order_payments::pay_out(checkout, refund.order_id, id, position as u32, by, decided).await.map(drop);
    }
    decided.legs.extend(ledger::transfer(LedgerAccount::RefundClearing, account, payout.amount));
    let Some(payment) = payout.payment_id.filter(|_| !payout.bounced) else { return Ok(()) };
    count_refund(checkout, payment.uid(), payout.amount, decided).await
}
