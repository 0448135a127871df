//! Counts the unpaid orders of visitors and the units that they hold, in the transaction that places
//! or changes such an order.
//!
//! Orders are counted whether the shop has set limits or not, so a new limit is exact at once. The holds of
//! networks are counted only under their limit, because they need rows for each SKU and promotion.

use std::collections::{BTreeMap, BTreeSet};

use agora_domain::{
    AccountId, At, Change, Entity, Kind, Order, OrderId, QuotaCommand, Uid,
    document::AUDIT_LEVEL,
    id::PrefixedId,
    order::{Cause, Part, PaymentMethod, VisitorOrder},
    people::Actor,
    pricing::Coupon,
    quota::QuotaKey,
    shop::{
        AbandonedHolds, HeldSupply, MethodObstacle, PaymentCase, SHORT_HOLD_MS, UNPAID_ORDERS_MAX,
        network_holds_too_much, too_many_unpaid,
    },
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt, Undecided},
    flows::{agents::restocks, document_grants::failed, holdings::present_limits, quotas::change_quotas},
    network::network_of,
    rules::ShopRules,
};

type UnpaidQuotas = BTreeMap<QuotaKey, u64>;

/// The unpaid orders with which a new one shares its limit.
#[derive(Clone, Copy)]
pub(super) struct UnpaidCounter {
    id: Uid,
    limit: u64,
    network: Option<Uid>,
}

impl UnpaidCounter {
    /// Returns `None` if the order is not a visitor's, or cannot be counted before an upgrade is
    /// finished. Refuses if there is no room for it. The units of restocks have a limit of their own.
    pub(super) fn of(
        checkout: &Checkout<'_>,
        rules: &ShopRules,
        account: AccountId,
        is_restock: bool,
    ) -> FlowResult<Option<Self>> {
        let (actor, address) = (checkout.requester.actor, checkout.requester.address);
        if !actor.is_buyer() || checkout.journal.feature_level() < AUDIT_LEVEL {
            return Ok(None);
        }
        let network = network_id(checkout, account);
        let is_guest = actor == Actor::Guest;
        // Anybody can give a guest's e-mail address, so it never counts by itself.
        let (id, limit) = match (address.filter(|_| is_guest), rules.checkout.unpaid_orders_per_network_max) {
            (Some(_), Some(limit)) => (network, limit.into()),
            (Some(_), None) => (Uid::hash_of(format!("{account} {network}").as_bytes()), UNPAID_ORDERS_MAX),
            (None, _) => (account.0, UNPAID_ORDERS_MAX),
        };
        let unpaid = checkout.view()?.quota_used(QuotaKey::UnpaidOrders(id))?;
        if unpaid >= limit {
            return Err(Halt::Undecided(Undecided::TooManyUnpaid(too_many_unpaid(unpaid, limit, is_guest))));
        }
        if is_restock {
            return Ok(Some(Self { id, limit, network: rules.agents.unpaid_restocks_max_bps.map(|_| account.0) }));
        }
        let counts_network = rules.checkout.abandoned_holds_max.is_some();
        Ok(Some(Self { id, limit, network: counts_network.then_some(network) }))
    }

    /// Refuses stock and promotions that the visitor's network has left unpaid too often.
    pub(super) fn check_abandoned(
        self,
        checkout: &Checkout<'_>,
        rules: &ShopRules,
        supplies: impl Iterator<Item = HeldSupply>,
    ) -> FlowResult<()> {
        let Some(network) = self.network else { return Ok(()) };
        let view = checkout.view()?;
        for supply in supplies {
            if let Some(refusal) = view.abandoned_refusal(rules, AbandonedHolds { network, supply }, checkout.now_ms)? {
                return Err(Halt::Undecided(Undecided::TooManyUnpaid(refusal)));
            }
        }
        Ok(())
    }

    pub(super) fn part(self, ttl_ms: u64) -> Part {
        Part::Visitor(VisitorOrder { counter: self.id, network: self.network, has_long_to_pay: ttl_ms > SHORT_HOLD_MS })
    }

    /// Counts the order that the transaction has placed. If orders in flight have used up a limit, the
    /// request begins again, and finds them in the rows.
    pub(super) async fn count_new(
        self,
        checkout: &Checkout<'_>,
        rules: &ShopRules,
        id: OrderId,
        decided: &mut Decided,
    ) -> FlowResult<()> {
        let order = with_changes(None, id, decided)?;
        let after = order.unpaid_quotas();
        let mut limits = unit_limits(checkout, rules, &after)?;
        limits.extend(network_limits(checkout, rules, &after)?);
        limits.extend(restocks::unpaid_limits(checkout, rules, &order)?);
        self.allow_small_order(checkout, rules, &after, &mut limits)?;
        limits.insert(QuotaKey::UnpaidOrders(self.id), self.limit);
        let full = count(checkout, id, (UnpaidQuotas::new(), after), &limits, decided).await?;
        full.map_or(Ok(()), |quota| Err(Halt::NotNow(Kind::Quota, quota.0)))
    }

    /// Lets a small order exceed the unpaid share, as the only one of its network.
    fn allow_small_order(
        self,
        checkout: &Checkout<'_>,
        rules: &ShopRules,
        quotas: &UnpaidQuotas,
        limits: &mut UnpaidQuotas,
    ) -> FlowResult<()> {
        let allowance = rules.for_visitors().unpaid_allowance_units();
        for (&quota, &units) in quotas.iter().filter(|(_, units)| **units <= allowance) {
            let (QuotaKey::UnpaidUnits(sku), Some(network), Some(&share)) = (quota, self.network, limits.get(&quota))
            else {
                continue;
            };
            if checkout.view()?.quota_used(quota)? + units > share {
                limits.extend([(quota, u64::MAX), (QuotaKey::NetworkUnits(network, sku), units)]);
            }
        }
        Ok(())
    }
}

/// Returns [`VisitorOrder::network`] for the request of a buyer.
pub(super) fn network_id(checkout: &Checkout<'_>, account: AccountId) -> Uid {
    checkout.requester.address.map_or(account.0, |address| Uid::hash_of(network_of(address).to_string().as_bytes()))
}

/// Counts the edit that the transaction has made. Only the shop edits orders, so there is no limit.
pub(super) async fn count_edit(checkout: &Checkout<'_>, before: &Order, decided: &mut Decided) -> FlowResult<()> {
    let after = with_changes(Some(before.clone()), before.id, decided)?;
    count_step(checkout, before, &after, decided).await
}

/// Counts a step of an order. Refuses if a visitor chooses cash on delivery beyond the unpaid share.
pub(super) async fn count_step(
    checkout: &Checkout<'_>,
    before: &Order,
    after: &Order,
    decided: &mut Decided,
) -> FlowResult<()> {
    let (was, now) = (before.unpaid_quotas(), after.unpaid_quotas());
    if was == now {
        return Ok(());
    }
    let rules = checkout.applied_rules()?;
    let is_expired = after.steps.last().is_some_and(|step| step.cause == Cause::Expired);
    // Staff cancel a false order that would hold its stock for long, instead of waiting for its expiry.
    let is_long = before.has_awaited_transit() || was.keys().any(|quota| matches!(quota, QuotaKey::UnpaidUnits(_)));
    let is_abandoned = after.status().is_cancelled() && (is_expired || is_long || checkout.requester.actor.is_buyer());
    if is_abandoned && before.restock_of().is_none() && rules.checkout.abandoned_holds_max.is_some() {
        let shares = abandoned_shares(checkout, &rules, before, is_long)?;
        count(checkout, before.id, (UnpaidQuotas::new(), shares), &UnpaidQuotas::new(), decided).await?;
    }
    let limits =
        if checkout.requester.actor.is_buyer() { unit_limits(checkout, &rules, &now)? } else { BTreeMap::new() };
    if count(checkout, before.id, (was, now), &limits, decided).await?.is_none() {
        return Ok(());
    }
    let case = PaymentCase { exceeds_unpaid_share: true, ..payment_case(&rules, before, true) };
    let refusal = rules.checkout.method_refusal(PaymentMethod::CashOnDelivery, MethodObstacle::UnpaidStock, &case);
    Err(Halt::Refuse(refusal.into(), 0))
}

/// Returns the amounts with which an order counts if it ends unpaid.
fn abandoned_shares(
    checkout: &Checkout<'_>,
    rules: &ShopRules,
    order: &Order,
    is_long: bool,
) -> FlowResult<UnpaidQuotas> {
    let (view, mut shares) = (checkout.view()?, UnpaidQuotas::new());
    let (Some(VisitorOrder { network: Some(network), .. }), holdings) = (order.visitor(), order.holdings()) else {
        return Ok(shares);
    };
    let mut add = |supply, share_bps: u64| {
        let quotas = AbandonedHolds { network, supply }.quotas(checkout.now_ms);
        for quota in quotas.into_iter().take(if is_long { 2 } else { 1 }) {
            let counted = shares.entry(quota).or_default();
            *counted = share_bps.max(*counted);
        }
    };
    for (sku, units) in holdings.units() {
        let unpaid = view.quota_used(QuotaKey::Unpaid(sku.0))?;
        let unsold = if holdings.presold.iter().any(|(presold, _)| *presold == sku) {
            let limit = rules.policies.get(&sku).and_then(|policy| policy.presale_quota).unwrap_or(0);
            AbandonedHolds::unsold(limit, view.quota_used(QuotaKey::Presold(sku))?, unpaid)
        } else {
            view.orderable_units(rules, sku, None)?.saturating_add(unpaid)
        };
        let of_network = view.quota_used(QuotaKey::NetworkUnits(network, sku))?;
        let Some(share_bps) = AbandonedHolds::stock_share_bps(units, of_network, unsold) else { continue };
        add(HeldSupply::Stock(sku), share_bps);
    }
    let mut claimed = Vec::new();
    for &id in &holdings.coupons {
        claimed.extend(
            view.content::<Coupon>(id)?.filter(|coupon| coupon.provisional).map(|coupon| coupon.batch_id.uid()),
        );
    }
    for (quota, limit) in present_limits(&view, rules, order)? {
        let (QuotaKey::Uses(rule) | QuotaKey::Budget(rule)) = quota else { continue };
        let amount = order.use_of(quota).map_or(claimed.contains(&rule).into(), |(_, amount)| amount);
        let promotion = rules.pricing.set().batches.get(&rule).map_or(rule, |batch| batch.promotion_id.uid());
        // An order that holds a coupon of a batch holds one use of its promotion.
        let counted = if promotion == rule { quota } else { QuotaKey::Uses(promotion) };
        let unpaid = view.quota_used(QuotaKey::Unpaid(counted.id()))?;
        let unsold = AbandonedHolds::unsold(limit, view.quota_used(quota)?, unpaid);
        add(HeldSupply::Promotion(promotion), AbandonedHolds::share_bps(amount, unsold));
    }
    Ok(shares)
}

/// Whether a visitor's order would exceed the unpaid share if it held its units for long.
pub(super) fn would_exceed_share(checkout: &Checkout<'_>, order: &Order) -> FlowResult<bool> {
    let (rules, counted) = (checkout.applied_rules()?, order.unpaid_quotas());
    if counted.is_empty() || order.restock_of().is_some() || rules.checkout.unpaid_share_max_bps.is_none() {
        return Ok(false);
    }
    let view = checkout.view()?;
    for (sku, units) in order.holdings().units() {
        let quota = QuotaKey::UnpaidUnits(sku);
        if !counted.contains_key(&quota)
            && view.quota_used(quota)? + units > view.unpaid_units_max(&rules, sku, checkout.handling_of(sku)?)?
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the facts of a placed order. [`count_step`] checks its share of the stock.
pub(super) fn payment_case<'a>(rules: &ShopRules, order: &'a Order, is_visitor: bool) -> PaymentCase<'a> {
    let shop_currency = rules.pricing.set().currency;
    PaymentCase {
        total: order.total,
        due: order.amount_due(),
        bill: order.bill(),
        shop_currency,
        is_shop_set_up: rules.is_set_up,
        is_visitor: is_visitor && order.restock_of().is_none(),
        exceeds_unpaid_share: false,
        carrier_collects: false,
        broken_rules: &[],
    }
}

fn with_changes(mut order: Option<Order>, id: OrderId, decided: &Decided) -> FlowResult<Order> {
    for change in &decided.changes {
        if let Change::Order(changed, event) = change
            && *changed == id
        {
            Order::evolve(&mut order, event, At::default()).map_err(|error| failed(error.to_string()))?;
        }
    }
    order.ok_or_else(|| failed(format!("{id} is counted before it is placed")))
}

fn unit_limits(checkout: &Checkout<'_>, rules: &ShopRules, quotas: &UnpaidQuotas) -> FlowResult<UnpaidQuotas> {
    let mut limits = BTreeMap::new();
    for quota in quotas.keys().filter(|_| rules.checkout.unpaid_share_max_bps.is_some()) {
        if let QuotaKey::UnpaidUnits(sku) = *quota {
            limits.insert(*quota, checkout.view()?.unpaid_units_max(rules, sku, checkout.handling_of(sku)?)?);
        }
    }
    Ok(limits)
}

/// Refuses a new order if its network holds more than the unpaid share already. Its own units may
/// exceed the share, so that one buyer can order a whole stock.
fn network_limits(checkout: &Checkout<'_>, rules: &ShopRules, quotas: &UnpaidQuotas) -> FlowResult<UnpaidQuotas> {
    let mut limits = BTreeMap::new();
    for (&quota, &units) in quotas {
        let QuotaKey::NetworkUnits(_, sku) = quota else { continue };
        let view = checkout.view()?;
        let share = view.unpaid_units_max(rules, sku, checkout.handling_of(sku)?)?;
        if view.quota_used(quota)? > share {
            return Err(Halt::Undecided(Undecided::TooManyUnpaid(network_holds_too_much(sku))));
        }
        limits.insert(quota, share.saturating_add(units));
    }
    Ok(limits)
}

/// Books the difference between two states of an order. Returns the first quota that has no room.
async fn count(
    checkout: &Checkout<'_>,
    order: OrderId,
    (before, after): (UnpaidQuotas, UnpaidQuotas),
    limits: &UnpaidQuotas,
    decided: &mut Decided,
) -> FlowResult<Option<Uid>> {
    let quotas: BTreeSet<QuotaKey> = before.keys().chain(after.keys()).copied().collect();
    let mut commands = Vec::new();
    for quota in quotas {
        let [was, now] = [&before, &after].map(|amounts| amounts.get(&quota).copied().unwrap_or(0));
        let (by, amount, limit) = (order.0, was.abs_diff(now), limits.get(&quota).copied().unwrap_or(u64::MAX));
        let command =
            if now > was { QuotaCommand::Count { by, amount, limit } } else { QuotaCommand::Release { by, amount } };
        if amount > 0 {
            commands.push((quota.id(), command));
        }
    }

    change_quotas(checkout, &commands, decided).await
}
