//! The effects of an order's step on stock, money, coupons, quotas and payments. They follow from
//! the difference between the order before and after the step.

use std::{cmp::Ordering, collections::BTreeMap};

use agora_domain::{
    Kind, Order, OrderEvent, QuotaCommand, Rejection, SkuCommand, SkuId, Uid,
    order::{Holdings, OrderRefund, Part, Settlement},
    payments::{Payment, PaymentAction},
    pricing::{Coupon, CouponAction},
    quota::QuotaKey,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        basket::{Held, ask_skus, sku_changes},
        document_grants::failed,
        documents::perform,
        holdings::{present_limits, quota_amounts},
        quotas::change_quota,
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

/// With cash on delivery, the shipment comes before the payment and cannot be cancelled.
fn has_used_coupons(order: &Order) -> bool {
    order.is_paid() || order.status().is_shipped()
}

/// Returns the points that an order has in its buyer's quotas.
fn growth_quotas(order: &Order) -> [(QuotaKey, u64); 2] {
    let points = if order.status().is_cancelled() { 0 } else { order.growth() };
    let pending = if order.status().is_shipped() { 0 } else { points };
    [(QuotaKey::Growth(order.account), points), (QuotaKey::PendingGrowth(order.account), pending)]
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
        } else if event.is_cancellation() {
            self.release_holdings(before.holdings()).await?;
        } else if let Some(refund) = Part::refund_in(event.parts()) {
            Box::pin(self.return_units(refund)).await?;
        } else if after.was_shipped() && !before.was_shipped() {
            self.ship_stock().await?;
        }
        let returns_coupons = Part::refund_in(event.parts()).map_or(ends_sale, |refund| before.returns_coupons(refund));
        let coupons_returned = if returns_coupons { self.release_coupons().await? } else { Vec::new() };
        self.settle(Settlement::of_step(before, after)).await?;
        if has_used_coupons(after) && !has_used_coupons(before) && !event.is_revival() {
            self.change_coupons(before.holdings().coupons, CouponAction::Redeem).await?;
        }
        self.change_growth(after).await?;
        Ok(coupons_returned)
    }

    async fn settle(&mut self, Settlement { wallet, legs, refunded }: Settlement) -> FlowResult<()> {
        for command in wallet {
            change_account(self.checkout, self.order.account, command, self.decided).await?;
        }
        for (payment, amount) in refunded {
            let action = PaymentAction::Refunded { amount_minor: amount.minor };
            Box::pin(perform::<Payment>(self.checkout, payment, &action, self.decided)).await?;
        }
        self.decided.legs.extend(legs);
        Ok(())
    }

    async fn ship_stock(&mut self) -> FlowResult<()> {
        let (order, holdings) = (self.order.id, self.order.holdings());
        let awaited: Vec<(SkuId, u32)> = holdings.awaited().collect();
        self.move_stock(&awaited, |_, quantity| SkuCommand::ReserveAny { order, quantity, leaving: 0 }).await?;
        let quotas = holdings.waiting_quotas().collect();
        self.move_stock(&[holdings.reserved, awaited].concat(), |_, quantity| SkuCommand::Ship { order, quantity })
            .await?;
        self.release_quotas(quotas).await
    }

    async fn release_holdings(&mut self, holdings: Holdings) -> FlowResult<()> {
        let order = self.order.id;
        self.move_stock(&holdings.reserved, |_, quantity| SkuCommand::Release { order, quantity }).await?;
        let mut quotas: Vec<_> = holdings.stock_quotas().collect();
        // After a payment, limits stay used, so that buying and cancelling cannot bypass them.
        if self.order.received_minor().is_none() {
            quotas.extend(holdings.quotas);
        }
        self.release_quotas(quotas).await
    }

    async fn release_coupons(&mut self) -> FlowResult<Vec<String>> {
        let coupons = self.order.holdings().coupons;
        if coupons.is_empty() || !has_used_coupons(self.order) {
            return self.change_coupons(coupons, CouponAction::Unlock).await.map(|()| Vec::new());
        }
        self.change_coupons(coupons, CouponAction::Return).await?;
        Ok(ReadView::of(self.checkout.rows.as_ref())?.returnable_coupons(self.order)?)
    }

    async fn return_units(&mut self, refund: &OrderRefund) -> FlowResult<()> {
        if !self.order.was_shipped() {
            return self.release_holdings(self.order.holdings().split_off(&refund.units)).await;
        }
        let reason = format!("returned from order {}", self.order.id.number());
        self.move_stock(&refund.units, |_, quantity| SkuCommand::Receive { quantity, reason: reason.clone() }).await
    }

    /// Takes all that the order released when it expired, or refuses.
    async fn take_holdings_again(&mut self, after: &Order) -> FlowResult<()> {
        let (order, customer, holdings) = (after.id, after.account, after.holdings());
        // Without the lock, the order has expired since the request read it.
        let Some(RulesGrant::Use(rules)) = &self.decided.grants.rules else {
            return Err(Halt::NotNow(Kind::Order, order.0.0));
        };
        let limits = present_limits(rules, after);
        let awaited = {
            let view = ReadView::of(self.checkout.rows.as_ref())?;
            let awaited = holdings.reserved.iter().map(|&(sku, _)| Ok((sku, view.quota_used(QuotaKey::Awaited(sku))?)));
            awaited.collect::<FlowResult<BTreeMap<SkuId, u64>>>()?
        };
        self.move_stock(&holdings.reserved, |sku, quantity| SkuCommand::ReserveAny {
            order,
            quantity,
            leaving: awaited[&sku],
        })
        .await?;
        for (quota, amount) in quota_amounts(&holdings) {
            let limit = limits.get(&quota).copied().unwrap_or(u64::MAX);
            let used =
                change_quota(self.checkout, quota, QuotaCommand::Use { by: order.0, amount, limit }, self.decided)
                    .await?;
            used.map_err(|_| Halt::Refuse(Rejection::LimitExceeded { what: format!("quota {quota}"), limit }, 0))?;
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
        for ((quota, was), (_, now)) in growth_quotas(self.order).into_iter().zip(growth_quotas(after)) {
            let command = match now.cmp(&was) {
                Ordering::Equal => continue,
                Ordering::Greater => QuotaCommand::Use { by, amount: now - was, limit: u64::MAX },
                Ordering::Less => QuotaCommand::Release { by, amount: was - now },
            };
            self.change_quota(quota.id(), command).await?;
        }
        Ok(())
    }

    async fn move_stock(
        &mut self,
        units: &[(SkuId, u32)],
        command: impl Fn(SkuId, u32) -> SkuCommand,
    ) -> FlowResult<()> {
        let mut summed: BTreeMap<SkuId, u32> = BTreeMap::new();
        for (sku, quantity) in units.iter().filter(|(_, quantity)| *quantity > 0) {
            let sum = summed.entry(*sku).or_default();
            *sum =
                sum.checked_add(*quantity).ok_or_else(|| failed(format!("an order holds too many units of {sku}")))?;
        }
        let asks = summed.into_iter().map(|(sku, quantity)| (sku, command(sku, quantity))).collect();
        // No own grants are named: a command that can be refused is the first for its SKU.
        let mut answers = ask_skus(self.checkout, &asks, &Held::default(), false).await?;
        if let Some(rejection) = answers.refusal(Vec::new()) {
            return Err(Halt::Refuse(rejection, answers.decided_at));
        }
        self.decided.changes.extend(answers.granted.values().flat_map(sku_changes));
        self.decided.grants.skus.extend(answers.granted.into_values());
        Ok(())
    }

    async fn release_quotas(&mut self, quotas: Vec<(Uid, u64)>) -> FlowResult<()> {
        for (quota, amount) in quotas {
            self.change_quota(quota, QuotaCommand::Release { by: self.order.id.0, amount }).await?;
        }
        Ok(())
    }

    async fn change_quota(&mut self, quota: Uid, command: QuotaCommand) -> FlowResult<()> {
        // A release is never refused, and growth points are the only use.
        let full =
            |_| Halt::Refuse(Rejection::LimitExceeded { what: "the buyer's growth points".into(), limit: u64::MAX }, 0);
        change_quota(self.checkout, quota, command, self.decided).await?.map_err(full)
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
    /// Returns the codes of the coupons that a full refund of an order makes available again.
    ///
    /// # Errors
    /// Storage errors.
    pub fn returnable_coupons(&self, order: &Order) -> agora_storage::Result<Vec<String>> {
        let mut codes = Vec::new();
        for id in order.holdings().coupons {
            codes
                .extend(self.content::<Coupon>(id)?.filter(|coupon| coupon.return_on_refund).map(|coupon| coupon.code));
        }
        Ok(codes)
    }
}
