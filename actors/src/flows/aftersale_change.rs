//! One change of an after-sales case, and the refunds that it makes or follows.
//!
//! Every change first holds the orders of its case, so two changes are never decided on the same
//! units and money.

use std::sync::Arc;

use agora_domain::{
    Order, OrderCommand, OrderId, Uid,
    aftersales::{Aftersale, CaseContext, CaseFlag, Payback},
    document::{AUDIT_LEVEL, DocumentBody},
    id::PrefixedId,
    order::CaseHold,
    payments::{NewRefund, Refund, RefundAction, RefundDestination, RefundStatus},
};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{approvals, documents, order_steps::add_step, refund_creation, rule_checks::refuse},
};

pub(super) struct CaseChange<'a> {
    pub(super) checkout: &'a Checkout<'a>,
    pub(super) id: Uid,
    pub(super) case: Aftersale,
    /// `None` for a new case.
    pub(super) version: Option<u64>,
    /// The order of the case, then the one that it replaces, and so on.
    pub(super) orders: Vec<Arc<Order>>,
    pub(super) context: CaseContext,
}

/// Holds an order and all that it replaces.
pub(super) async fn hold_orders(
    checkout: &Checkout<'_>,
    order: OrderId,
    decided: &mut Decided,
) -> FlowResult<Vec<Arc<Order>>> {
    let (mut next, mut orders) = (Some(order), Vec::new());
    while let Some(id) = next {
        let order = Box::pin(add_step(checkout, id, OrderCommand::Use, decided)).await?.before;
        next = order.replaces().map(|exchange| exchange.order);
        orders.push(order);
    }
    Ok(orders)
}

impl<'a> CaseChange<'a> {
    /// Begins the change of an existing case, in a transaction that is still empty.
    pub(super) async fn begin(
        checkout: &'a Checkout<'a>,
        id: Uid,
        by: &str,
        decided: &mut Decided,
    ) -> FlowResult<Self> {
        let order = documents::read::<Aftersale>(checkout, id).await?.0.order_id;
        let orders = hold_orders(checkout, order, decided).await?;
        // The case may have changed while the request waited for the order.
        let (mut case, version) = documents::read::<Aftersale>(checkout, id).await?;
        if orders.iter().any(|order| order.has_reversed_money()) {
            case.flag(CaseFlag::PaymentReversed);
        }
        let context = checkout.view()?.case_context(&orders, by, checkout.now_ms)?;
        Ok(Self { checkout, id, case, version: Some(version), orders, context })
    }

    pub(super) async fn write(self, decided: &mut Decided) -> FlowResult<()> {
        match self.version {
            Some(version) => {
                documents::perform_on::<Aftersale>(self.checkout, self.id, version, &self.case, decided).await
            }
            None => documents::create(self.checkout, self.id, &self.case, decided).await,
        }
    }

    pub(super) async fn set_hold(&mut self, hold: CaseHold, decided: &mut Decided) -> FlowResult<()> {
        let step = Box::pin(add_step(self.checkout, self.case.order_id, OrderCommand::SetCase(hold), decided)).await?;
        self.orders[0] = step.after;
        Ok(())
    }

    /// Sets the [`Aftersale::split_holds`], which release 0.7 would not find.
    pub(super) async fn split_holds(&mut self, decided: &mut Decided) -> FlowResult<()> {
        if self.checkout.journal.feature_level() < AUDIT_LEVEL {
            return Ok(());
        }
        for (id, hold) in self.case.split_holds(&self.orders) {
            let after = Box::pin(add_step(self.checkout, id, OrderCommand::SetCase(hold), decided)).await?.after;
            self.orders.iter_mut().filter(|order| order.id == id).for_each(|order| *order = Arc::clone(&after));
        }
        Ok(())
    }

    fn paybacks(&self) -> FlowResult<Vec<Payback>> {
        self.case.paybacks(self.id, &self.orders).map_err(|why| refuse(self.checkout, why))
    }

    /// Returns the discount of the coupons that the case gives back, as far as it counts towards limits.
    pub(super) fn coupons_minor(&self) -> FlowResult<i64> {
        let (view, rules) = (self.checkout.view()?, approvals::rules(self.checkout)?);
        Ok(view.coupons_of_case_minor(&rules, self.id, &self.case, &self.orders)?)
    }

    /// Refunds the case. If that needs a second person, only the largest refund is requested, and its
    /// approval makes the others. So a rejection never leaves a case half paid.
    pub(super) async fn pay(&mut self, decided: &mut Decided) -> FlowResult<()> {
        let mut paybacks = self.paybacks()?;
        let sum: i64 = paybacks.iter().map(|payback| payback.order.refunded_minor() + payback.amount_minor).sum();
        let coupons_minor = self.coupons_minor()?;
        let is_above = refund_creation::approval_limit(self.checkout, self.case.order_id, RefundDestination::Original)?
            .is_some_and(|limit| sum.saturating_add(coupons_minor) > limit);
        let exceeds_day =
            !is_above && !approvals::take_refund(self.checkout, self.id, self.case.amount, decided).await?;
        let needs_approval = exceeds_day || (is_above && (self.case.amount.minor > 0 || coupons_minor > 0));
        if needs_approval {
            paybacks = paybacks
                .into_iter()
                .max_by_key(|payback| {
                    (payback.amount_minor, payback.scope.is_some(), payback.order.replaces().is_none())
                })
                .into_iter()
                .collect();
        }
        self.add_refunds(paybacks, needs_approval, decided).await
    }

    async fn add_refunds(
        &mut self,
        paybacks: Vec<Payback>,
        needs_approval: bool,
        decided: &mut Decided,
    ) -> FlowResult<()> {
        let checkout = self.checkout;
        for Payback { order, hold, scope, .. } in paybacks {
            let Some(scope) = scope else {
                Box::pin(add_step(checkout, order.id, OrderCommand::SetCase(hold), decided)).await?;
                continue;
            };
            let request = NewRefund {
                order: order.id,
                scope,
                to: RefundDestination::Original,
                restock: false,
                reason: self.case.reason.clone(),
                expected_amount: None,
                by: self.context.by.clone(),
            };
            // Even a refund of nothing is above this limit.
            let (id, limit) = (checkout.ids.next(checkout.now_ms, checkout.reign), needs_approval.then_some(-1));
            let refund =
                Box::pin(refund_creation::add(checkout, id, &request, Some((self.id, hold)), limit, decided)).await?;
            self.case.record_refund(id, &refund);
        }
        self.case.follow_refunds(&self.context);
        Ok(())
    }

    /// Makes the refunds that have waited for the approval of `requested`. Returns the hold that its
    /// own order has afterwards.
    pub(super) async fn pay_others(&mut self, requested: &Refund, decided: &mut Decided) -> FlowResult<CaseHold> {
        self.review_level()?;
        let mut paybacks = self.paybacks()?;
        let is_requested =
            |payback: &Payback| payback.order.id == requested.order_id && payback.scope == requested.scope;
        let at = paybacks.iter().position(is_requested).ok_or_else(|| refund_creation::outdated(self.checkout))?;
        let own = paybacks.remove(at);
        self.add_refunds(paybacks, false, decided).await?;
        Ok(own.hold)
    }

    /// The buyer keeps a level while the refund waits, and may have used it since the last step.
    fn review_level(&mut self) -> FlowResult<()> {
        let (view, rules) = (self.checkout.view()?, self.checkout.applied_rules()?);
        Ok(view.review_level(&mut self.case, &self.orders, rules.pricing.set())?)
    }

    pub(super) async fn retry_refunds(&mut self, decided: &mut Decided) -> FlowResult<()> {
        let (checkout, retry) = (self.checkout, RefundAction::Retry { now_ms: self.checkout.now_ms });
        for failed in self.case.refunds.clone().into_iter().filter(|refund| refund.status == RefundStatus::Failed) {
            let id = failed.id.uid();
            let (refund, version) = documents::read::<Refund>(checkout, id).await?;
            self.case.record_refund(id, &refund.perform(retry.clone()).map_err(|why| refuse(checkout, why))?.0);
            documents::perform_on::<Refund>(checkout, id, version, &retry, decided).await?;
        }
        self.case.follow_refunds(&self.context);
        Ok(())
    }
}
