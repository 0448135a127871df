//! The effects of an order's step on stock, money, coupons, quotas and payments. They follow from
//! the difference between the order before and after the step.

use std::{cmp::Ordering, collections::BTreeMap};

use agora_domain::{
    Kind, Money, Order, OrderEvent, OrderStatus, QuotaCommand, Rejection, Uid,
    document::TERMS_LEVEL,
    order::{OrderRefund, Part, Settlement},
    payments::{Payment, PaymentAction},
    pricing::{Coupon, CouponAction, CouponStatus},
    quota::QuotaKey,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        coupon_claims::{claim_again, deferred_uses, take_back_coupon},
        documents::{is_changed_in, perform},
        gift_card_money,
        holdings::{present_limits, quota_amounts, take_turn},
        order_revival::{check_revivable, check_shared_limits},
        order_stock::{move_stock, reserve_again},
        quotas::{change_quota, change_quotas},
        unpaid::count_step,
        wallets::change_account,
    },
    read::ReadView,
    rulebook::RulesGrant,
};

/// Closes or confirms the payments that are open before a step and not after it, except `named`.
/// Without `after`, the step is an edit, which closes all of them.
pub(super) async fn end_attempts(
    checkout: &Checkout<'_>,
    before: &Order,
    after: Option<&Order>,
    named: Option<Uid>,
    decided: &mut Decided,
) -> FlowResult<()> {
    let (now_ms, still_open) = (checkout.now_ms, after.map(Order::open_attempts).unwrap_or_default());
    let mut ended = before.open_attempts();
    ended.retain(|attempt| !still_open.contains(attempt) && Some(attempt.payment) != named);
    for attempt in ended {
        let is_paid =
            after.is_some_and(|order| order.receipt_sources().any(|source| source.payment == attempt.payment));
        let action = if is_paid { PaymentAction::Confirm { now_ms } } else { PaymentAction::Close { now_ms } };
        Box::pin(perform::<Payment>(checkout, attempt.payment, &action, decided)).await?;
    }
    Ok(())
}

/// Adds a completed refund to its payment. A transaction can change a document only once, so a flow
/// that completes several refunds of one payment changes it first, by their sum.
pub(super) async fn count_refund(
    checkout: &Checkout<'_>,
    payment: Uid,
    amount: Money,
    decided: &mut Decided,
) -> FlowResult<()> {
    if is_changed_in(decided, payment) {
        return Ok(());
    }
    perform::<Payment>(checkout, payment, &PaymentAction::Refunded { amount_minor: amount.minor }, decided).await
}

/// With cash on delivery, the shipment comes before the payment and cannot be cancelled.
fn has_used_coupons(order: &Order) -> bool {
    order.is_paid() || order.was_shipped()
}

/// Returns the points that an order has in its buyer's quotas.
fn growth_quotas(order: &Order) -> [(QuotaKey, u64); 2] {
    let points = if order.status().is_cancelled() { 0 } else { order.growth() };
    let pending = if order.status().is_shipped() { 0 } else { points };
    [(QuotaKey::Growth(order.account), points), (QuotaKey::PendingGrowth(order.account), pending)]
}

/// Returns ids and amounts of the quotas that a step releases together with units.
fn freed_quotas(before: &Order, after: &Order, event: &OrderEvent) -> Vec<(Uid, u64)> {
    if !before.status().holds_stock() {
        // An order that was closed without a shipment can still be cancelled.
        return before.quotas_released_on_cancel(after);
    }
    let holdings = before.holdings();
    let ships = after.status() == OrderStatus::Shipped || matches!(event.parts().first(), Some(Part::Parcel(_)));
    let mut freed: Vec<_> = if ships { holdings.waiting_quotas().collect() } else { holdings.stock_quotas().collect() };
    if after.status().holds_stock() {
        let mut kept = quota_amounts(&after.holdings());
        freed.retain_mut(|(quota, amount)| {
            let kept = kept.entry(*quota).or_default();
            (*amount, *kept) = (amount.saturating_sub(*kept), kept.saturating_sub(*amount));
            *amount > 0
        });
    } else if after.status().is_cancelled() && !before.has_used_limits() {
        freed.extend(before.used_quotas());
    }
    freed.extend(before.quotas_released_on_cancel(after));
    freed
}

/// Adds the effects of a step to its transaction. The request holds a grant from the order, so it
/// never waits here: if an entity replies *not now*, the request drops its grants and retries.
pub(super) struct StepEffects<'a> {
    pub(super) checkout: &'a Checkout<'a>,
    /// The order before the step.
    pub(super) order: &'a Order,
    pub(super) decided: &'a mut Decided,
}

impl StepEffects<'_> {
    /// Returns the codes of the redeemed coupons that the buyer can use again.
    pub(super) async fn add(&mut self, event: &OrderEvent, after: &Order) -> FlowResult<Vec<String>> {
        let before = self.order;
        let ends_sale = after.status().is_cancelled() && !before.status().is_cancelled();
        if event.is_revival() {
            Box::pin(self.take_holdings_again(after)).await?;
        } else if before.status().holds_stock() != after.status().holds_stock()
            || matches!(event.parts().first(), Some(Part::Parcel(_) | Part::Refund(_) | Part::Reduction(_)))
        {
            Box::pin(move_stock(self.checkout, (before, after), event, self.decided)).await?;
            let mut freed = freed_quotas(before, after, event);
            if self.checkout.journal.feature_level() >= TERMS_LEVEL {
                freed.extend(before.purchases_released_on_cancel(after));
            }
            self.release_quotas(freed).await?;
        }
        if matches!(event.parts().first(), Some(Part::Reduction(_))) {
            Box::pin(self.release_removed(after)).await?;
        }
        let (refund, level) = (Part::refund_in(event.parts()), self.checkout.journal.feature_level());
        let coupons_returned = if refund.map_or(ends_sale, |refund| before.returns_coupons(refund, level)) {
            Box::pin(self.release_coupons(refund.is_some_and(|refund| before.drops_free_units(refund)))).await?
        } else {
            Vec::new()
        };
        self.settle(Settlement::of_step(before, after)).await?;
        if has_used_coupons(after) && !has_used_coupons(before) && !event.is_revival() {
            self.change_coupons(before.holdings().coupons, CouponAction::Redeem).await?;
        }
        self.change_growth(after).await?;
        if after.is_of_visitor() {
            Box::pin(count_step(self.checkout, before, after, self.decided)).await?;
        }
        Ok(coupons_returned)
    }

    async fn settle(&mut self, Settlement { wallet, legs, refunded, cards }: Settlement) -> FlowResult<()> {
        for command in wallet {
            change_account(self.checkout, self.order.account, command, self.decided).await?;
        }
        for (payment, amount) in refunded {
            Box::pin(count_refund(self.checkout, payment, amount, self.decided)).await?;
        }
        if !cards.is_empty() {
            Box::pin(gift_card_money::settle(self.checkout, self.order, cards, self.decided)).await?;
        }
        self.decided.legs.extend(legs);
        Ok(())
    }

    /// Releases the limits of the units that a reduction has removed.
    async fn release_removed(&mut self, after: &Order) -> FlowResult<()> {
        self.release_quotas(self.order.quotas_released_by_reduction(after)).await?;
        // If money has arrived, its refund returns the coupons.
        if after.is_reduced_to_nothing() && !self.order.is_reduced_to_nothing() && after.received_minor().is_none() {
            self.take_back_coupons(CouponAction::Restore).await?;
        }
        Ok(())
    }

    async fn release_coupons(&mut self, drops_free_units: bool) -> FlowResult<Vec<String>> {
        let order = self.order;
        if order.holdings().coupons.is_empty() {
            return Ok(Vec::new());
        }
        let is_used = has_used_coupons(order);
        let is_sale = order.was_shipped() && !order.is_reduced_to_nothing() && !drops_free_units;
        let action = match (is_used, is_sale) {
            (false, _) => CouponAction::Unlock,
            (true, true) => CouponAction::Return,
            (true, false) if order.was_shipped() || drops_free_units => CouponAction::Restore,
            (true, false) => CouponAction::Cancel,
        };
        self.take_back_coupons(action).await?;
        let (codes, mut uses) = {
            let view = self.checkout.view()?;
            let codes = if is_used { view.returnable_coupons(order, drops_free_units)? } else { Vec::new() };
            // The refund of the last goods has released these uses already.
            (codes, if is_sale || order.has_returned_all_goods() { Vec::new() } else { deferred_uses(&view, order)? })
        };
        // Otherwise the limit of its promotion would reject the returned coupon.
        uses.extend(codes.iter().filter_map(|code| order.customer_use_of(code)));
        // An order that ends unpaid has released all its quotas already.
        if order.has_used_limits() {
            self.release_quotas(uses).await?;
        }
        Ok(codes)
    }

    async fn take_back_coupons(&mut self, action: CouponAction) -> FlowResult<()> {
        let held = self.checkout.view()?.held_coupons(self.order)?;
        for (coupon, _) in held {
            Box::pin(take_back_coupon(self.checkout, coupon, &action, self.order.id, self.decided)).await?;
        }
        Ok(())
    }

    /// Takes all that the order released when it expired, or refuses.
    async fn take_holdings_again(&mut self, after: &Order) -> FlowResult<()> {
        let (order, customer, holdings) = (after.id, after.account, after.holdings());
        // Without the lock, the order has expired since the request read it.
        let Some(RulesGrant::Use(rules)) = &self.decided.grants.rules else {
            return Err(Halt::NotNow(Kind::Order, order.0.0));
        };
        let (limits, turn) = {
            let view = self.checkout.view()?;
            let limits = present_limits(&view, rules, after)?;
            let turn = check_shared_limits(&view, rules, after, &limits)?;
            (limits.into_iter().map(|(quota, limit)| (quota.id(), limit)).collect::<BTreeMap<_, _>>(), turn)
        };
        take_turn(self.checkout, order, turn, self.decided).await?;
        check_revivable(self.checkout, after, self.decided).await?;
        reserve_again(self.checkout, after, self.decided).await?;
        for (quota, amount) in quota_amounts(&holdings) {
            let limit = limits.get(&quota).copied().unwrap_or(u64::MAX);
            let used =
                change_quota(self.checkout, quota, QuotaCommand::Use { by: order.0, amount, limit }, self.decided)
                    .await?;
            used.map_err(|_| Halt::Refuse(Rejection::LimitExceeded { what: format!("quota {quota}"), limit }, 0))?;
        }
        for &coupon in &holdings.coupons {
            claim_again(self.checkout, coupon, order, self.decided).await?;
        }
        let action = if after.is_paid() {
            CouponAction::Spend { order, customer }
        } else {
            CouponAction::Lock { order, customer }
        };
        self.change_coupons(holdings.coupons, action).await
    }

    async fn change_growth(&mut self, after: &Order) -> FlowResult<()> {
        let by = after.id.0;
        let mut commands = Vec::new();
        for ((quota, was), (_, now)) in growth_quotas(self.order).into_iter().zip(growth_quotas(after)) {
            let command = match now.cmp(&was) {
                Ordering::Equal => continue,
                Ordering::Greater => QuotaCommand::Use { by, amount: now - was, limit: u64::MAX },
                Ordering::Less => QuotaCommand::Release { by, amount: was - now },
            };
            commands.push((quota.id(), command));
        }
        self.change_quotas(&commands).await
    }

    async fn release_quotas(&mut self, quotas: Vec<(Uid, u64)>) -> FlowResult<()> {
        for (quota, amount) in quotas {
            self.change_quotas(&[(quota, QuotaCommand::Release { by: self.order.id.0, amount })]).await?;
        }
        Ok(())
    }

    async fn change_quotas(&mut self, commands: &[(Uid, QuotaCommand)]) -> FlowResult<()> {
        // A release is never refused, and growth points are the only use.
        let full =
            |_| Halt::Refuse(Rejection::LimitExceeded { what: "the buyer's growth points".into(), limit: u64::MAX }, 0);
        change_quotas(self.checkout, commands, self.decided).await?.map(full).map_or(Ok(()), Err)
    }

    async fn change_coupons(&mut self, coupons: Vec<Uid>, action: CouponAction) -> FlowResult<()> {
        for coupon in coupons {
            // Boxed, so that the flows of orders without coupons stay small.
            Box::pin(perform::<Coupon>(self.checkout, coupon, &action, self.decided)).await?;
        }
        Ok(())
    }
}

impl ReadView {
    /// Returns the codes of the coupons that an order's next refund makes available again.
    ///
    /// # Errors
    /// Storage errors.
    pub fn coupons_returned_by(&self, order: &Order, refund: &OrderRefund) -> agora_storage::Result<Vec<String>> {
        if !order.returns_coupons(refund, self.state().feature_level) {
            return Ok(Vec::new());
        }
        self.returnable_coupons(order, order.drops_free_units(refund))
    }

    /// Returns the codes of an order's coupons with `return_on_refund` or, with `restores_all`, of all.
    fn returnable_coupons(&self, order: &Order, restores_all: bool) -> agora_storage::Result<Vec<String>> {
        let held = self.held_coupons(order)?.into_iter().map(|(_, coupon)| coupon);
        Ok(held.filter(|coupon| coupon.return_on_refund || restores_all).map(|coupon| coupon.code).collect())
    }

    /// Returns the coupons that an order has not given back yet. Another order may have the others by now.
    fn held_coupons(&self, order: &Order) -> agora_storage::Result<Vec<(Uid, Coupon)>> {
        let mut held = Vec::new();
        for id in order.holdings().coupons {
            let is_held =
                |coupon: &Coupon| coupon.status != CouponStatus::Released && coupon.order_no == Some(order.id.number());
            held.extend(self.content::<Coupon>(id)?.filter(is_held).map(|coupon| (id, coupon)));
        }
        Ok(held)
    }
}
