//! Flows for the steps of a placed order. The order decides the step; its effects on stock, money,
//! coupons and quotas follow from the difference between the order before and after it.

use std::{cmp::Ordering, collections::BTreeMap};

use agora_apply::schema;
use agora_domain::{
    At, Change, Order, OrderCommand, OrderId, QuotaCommand, Rejection, SELLING_LEVEL, ShippingDetails, SkuCommand,
    SkuId, Uid,
    buyers::CustomerLevels,
    order::{OrderAction, PaymentMethod, PaymentRequest, Settlement},
    pricing::{Coupon, CouponAction},
    quota::QuotaKey,
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt, granted},
    flows::{
        basket::{Held, ask_skus, sku_changes},
        document_grants::failed,
        documents::perform,
        quotas::change_quota,
        wallets::change_account,
    },
    refusals,
};

pub(super) async fn request(checkout: &Checkout<'_>, order: OrderId, action: &OrderAction) -> FlowResult<Decided> {
    let command = match action.clone() {
        OrderAction::Pay(payment) => return pay(checkout, order, payment).await,
        OrderAction::PayOnDelivery { expected_total } => OrderCommand::PayOnDelivery { expected_total },
        OrderAction::ChangeAddress(address) => {
            let rules = checkout.applied_rules()?;
            let rules = rules.pricing.set();
            OrderCommand::ChangeAddress {
                address,
                home_country: rules.trade.country.clone(),
                has_tax_rates: rules.tax.classes.iter().any(|class| !class.rates.is_empty()),
            }
        }
        OrderAction::ProcessDue => OrderCommand::ProcessDue { now_ms: checkout.now_ms },
        OrderAction::Staff(action) => OrderCommand::Staff(action),
    };
    move_order(checkout, order, command).await
}

pub(super) async fn pay(checkout: &Checkout<'_>, order: OrderId, payment: PaymentRequest) -> FlowResult<Decided> {
    let rules = checkout.applied_rules()?;
    // A unit of another currency may be worth far less. The currency of an order never changes.
    let is_in_shop_currency = |order: Order| order.total.currency == rules.pricing.set().currency;
    let earns_growth =
        !rules.levels.is_empty() && schema::load(checkout.rows.as_ref(), order.0.0)?.is_some_and(is_in_shop_currency);
    let levels = if earns_growth { rules.levels.clone() } else { CustomerLevels::default() };
    move_order(checkout, order, OrderCommand::Pay { payment, now_ms: checkout.now_ms, levels }).await
}

pub(super) async fn ship(checkout: &Checkout<'_>, order: OrderId, details: ShippingDetails) -> FlowResult<Decided> {
    let rules = checkout.applied_rules()?;
    let closes_plain = rules.checkout.finish_overtime.is_some();
    let overtimes = (checkout.journal.feature_level() >= SELLING_LEVEL).then(|| rules.checkout.overtimes());
    move_order(checkout, order, OrderCommand::Ship { details, overtimes, closes_plain }).await
}

/// Decides one step of an order, together with all its effects.
pub(super) async fn move_order(checkout: &Checkout<'_>, id: OrderId, command: OrderCommand) -> FlowResult<Decided> {
    let chosen = match &command {
        // Money that staff have received counts whatever the shop offers by now.
        OrderCommand::Pay { payment, .. } => Some(payment.method).filter(|method| !method.is_manual()),
        OrderCommand::PayOnDelivery { .. } => Some(PaymentMethod::CashOnDelivery),
        _ => None,
    };
    let asked = checkout.hosts.orders.ask(checkout.reign, id.0.0, command, Vec::new(), true);
    let moving = granted(id.0.0, asked, |refusal| refusals::order(id, refusal)).await?;
    let mut decided = Decided::nothing(Outcome::Order(id), 0);
    if let [event] = moving.events.as_slice() {
        let before = moving.terms.as_ref();
        chosen.map_or(Ok(()), |method| check_offered(checkout, before, method))?;
        let mut after = before.clone();
        after.advance(event, At::default()).map_err(|error| failed(error.to_string()))?;
        decided.changes.push(Change::Order(id, event.clone()));
        let mut effects = StepEffects { checkout, order: before, decided: &mut decided };
        if event.is_cancellation() {
            effects.release_holdings().await?;
        } else if after.status().is_shipped() && !before.status().is_shipped() {
            effects.ship_stock().await?;
        }
        effects.settle(Settlement::of_step(before, &after)).await?;
        if has_used_coupons(&after) && !has_used_coupons(before) {
            effects.change_coupons(before.holdings().coupons, CouponAction::Redeem).await?;
        }
        effects.change_growth(&after).await?;
    }
    decided.grants.orders.push(moving);
    Ok(decided)
}

fn check_offered(checkout: &Checkout<'_>, order: &Order, method: PaymentMethod) -> FlowResult<()> {
    // Money that the wallet already holds for the order can always be spent on it.
    if method == PaymentMethod::Balance && order.held {
        return Ok(());
    }
    checkout
        .applied_rules()?
        .checkout
        .check_method(method, order.total, order.bill())
        .map_err(|refusal| Halt::Refuse(refusal.into(), 0))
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
struct StepEffects<'a> {
    checkout: &'a Checkout<'a>,
    /// The order before the step.
    order: &'a Order,
    decided: &'a mut Decided,
}

impl StepEffects<'_> {
    async fn settle(&mut self, Settlement { wallet, legs }: Settlement) -> FlowResult<()> {
        for command in wallet {
            change_account(self.checkout, self.order.account, command, self.decided).await?;
        }
        self.decided.legs = legs;
        Ok(())
    }

    async fn ship_stock(&mut self) -> FlowResult<()> {
        let (order, holdings) = (self.order.id, self.order.holdings());
        let awaited: Vec<(SkuId, u32)> = holdings.awaited().collect();
        self.move_stock(&awaited, |quantity| SkuCommand::ReserveAny { order, quantity, leaving: 0 }).await?;
        let quotas = holdings.waiting_quotas().collect();
        self.move_stock(&[holdings.reserved, awaited].concat(), |quantity| SkuCommand::Ship { order, quantity })
            .await?;
        self.release_quotas(quotas).await
    }

    async fn release_holdings(&mut self) -> FlowResult<()> {
        let (order, holdings) = (self.order.id, self.order.holdings());
        self.move_stock(&holdings.reserved, |quantity| SkuCommand::Release { order, quantity }).await?;
        let mut quotas: Vec<_> = holdings.stock_quotas().collect();
        // After a payment, limits stay used, so that buying and cancelling cannot bypass them.
        if self.order.received_minor().is_none() {
            quotas.extend(holdings.quotas);
        }
        self.release_quotas(quotas).await?;
        let action = if has_used_coupons(self.order) { CouponAction::Return } else { CouponAction::Unlock };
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

    async fn move_stock(&mut self, units: &[(SkuId, u32)], command: impl Fn(u32) -> SkuCommand) -> FlowResult<()> {
        let mut summed: BTreeMap<SkuId, u32> = BTreeMap::new();
        for (sku, quantity) in units.iter().filter(|(_, quantity)| *quantity > 0) {
            let sum = summed.entry(*sku).or_default();
            *sum =
                sum.checked_add(*quantity).ok_or_else(|| failed(format!("an order holds too many units of {sku}")))?;
        }
        let asks = summed.into_iter().map(|(sku, quantity)| (sku, command(quantity))).collect();
        // No own grants are named: only a reservation can be refused, and it is requested first.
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
