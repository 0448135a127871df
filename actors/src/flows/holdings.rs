//! Requests the stock, quotas and coupons that a quote needs, for an order.
//!
//! The quote was made from the rows, and the entities also know the transactions in flight. If one
//! refuses, or has other terms, the rows are about to change. So nothing here rejects an order: the
//! request waits for that entity and is priced again. The last buyer of a budget thus gets the same
//! result as one who arrives a moment later.

use std::{cmp::Ordering, collections::BTreeMap};

use agora_domain::{
    AccountId, Change, Kind, Order, OrderId, QuotaCommand, SkuCommand, SkuId, Uid,
    document::DocumentBody,
    id::PrefixedId,
    order::Holdings,
    pricing::{Coupon, CouponAction, CouponUse},
    quota::{QuotaKey, QuotaUse},
    sku::{LocatedUnits, MoveKind, StockHolder},
    stock::UnitsDifference,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        basket::{Held, ask_skus, sku_changes},
        coupon_claims::take_back_coupon,
        document_grants::{again_if_refused, failed},
        documents::{create, perform},
        quotas::{change_quota, change_quotas},
        units::{Demand, move_units, reserved_in},
    },
    quote::{OwnChanges, Quote},
    read::ReadView,
    rules::ShopRules,
};

/// The order for which something is requested.
pub(super) struct Holder<'a> {
    pub(super) order: OrderId,
    pub(super) account: AccountId,
    /// Empty for a new order.
    pub(super) has: &'a Holdings,
    /// The units of `has`, or of a reservation that the order has taken over.
    pub(super) reserved_at: &'a [LocatedUnits],
    /// Whether the same transaction pays the order, so that its coupons are redeemed at once.
    pub(super) is_paid: bool,
}

/// Returns the holdings of an order as if it had released them, so that it can be priced again.
pub(super) fn held_by(view: &ReadView, holdings: &Holdings) -> FlowResult<OwnChanges> {
    let mut coupons = BTreeMap::new();
    for &id in &holdings.coupons {
        let kept = view.content::<Coupon>(id)?.map(|coupon| Coupon { provisional: false, ..coupon });
        let unlocked = kept.and_then(|coupon| coupon.perform(CouponAction::Unlock).ok());
        coupons.extend(unlocked.map(|(coupon, _)| (id, coupon)));
    }
    Ok(OwnChanges {
        reserved: holdings.reserved.iter().map(|&(sku, units)| (sku, units.into())).collect(),
        quotas: quota_amounts(holdings).into_iter().map(|(id, amount)| (id, -i128::from(amount))).collect(),
        coupons,
        ..OwnChanges::default()
    })
}

/// Returns the limits that the rules now set for the quotas that an order may have used.
pub(super) fn present_limits(view: &ReadView, rules: &ShopRules, order: &Order) -> FlowResult<BTreeMap<QuotaKey, u64>> {
    let (set, holdings, buyer) = (rules.pricing.set(), order.holdings(), order.account);
    let mut limits = Vec::new();
    for id in order.bill().into_iter().flat_map(|bill| &bill.promotions).map(|applied| applied.id) {
        let quotas = [QuotaKey::Uses(id), QuotaKey::CustomerUses(id, buyer), QuotaKey::Budget(id)];
        let promotion = set
            .promotions
            .get(&id)
            .map(|rule| [rule.uses_max, rule.uses_per_customer_max, rule.budget_minor.map(i64::unsigned_abs)]);
        let sale = set.flash_sales.get(&id).map(|sale| [Some(sale.quota), sale.per_user_cap, None]);
        limits.extend(quotas.into_iter().zip(promotion.or(sale).unwrap_or_default()));
    }
    let components = holdings.awaited().chain(holdings.reserved.iter().copied()).map(|(sku, _)| sku);
    for sku in components.chain(order.lines.iter().map(|line| line.sku)) {
        let Some(policy) = rules.policies.get(&sku) else { continue };
        limits.extend([
            (QuotaKey::Purchased(sku, buyer), policy.purchase_cap_per_user),
            (QuotaKey::Presold(sku), policy.presale_quota.or(Some(0))),
        ]);
    }
    for &(sku, _) in &holdings.backordered {
        let cap = rules.policies.get(&sku).and_then(|policy| policy.backorder_cap);
        limits.push((QuotaKey::Backordered(sku), Some(view.handling_of(sku)?.backorders_max(cap))));
    }
    for &id in &holdings.coupons {
        let batch = view.content::<Coupon>(id)?.map(|coupon| coupon.batch_id.uid());
        limits.extend(batch.and_then(|id| Some((QuotaKey::Uses(id), set.batches.get(&id)?.total_max))));
    }
    Ok(limits.into_iter().filter_map(|(quota, limit)| Some((quota, limit?))).collect())
}

pub(super) fn quota_amounts(holdings: &Holdings) -> BTreeMap<Uid, u64> {
    let mut amounts = BTreeMap::new();
    for (id, amount) in holdings.stock_quotas().chain(holdings.quotas.iter().copied()) {
        *amounts.entry(id).or_default() += amount;
    }
    amounts
}

/// Adds the difference between what an order has and what its quote needs to a transaction. Writes
/// the codes of newly claimed coupons into the quote's bill. Returns the new holdings, and where
/// their units are reserved.
pub(super) async fn secure(
    checkout: &Checkout<'_>,
    rules: &ShopRules,
    holder: &Holder<'_>,
    quote: &mut Quote,
    decided: &mut Decided,
) -> FlowResult<(Holdings, Vec<LocatedUnits>)> {
    take_turn(checkout, holder.order, quote.shared_turn, decided).await?;
    let reserved_at = secure_stock(checkout, rules, holder, quote, decided).await?;
    let mut holdings = secure_quotas(checkout, holder, quote, decided).await?;
    for coupon in std::mem::take(&mut quote.priced.coupons) {
        holdings.coupons.push(match coupon {
            CouponUse::Stored(id) if holder.has.coupons.contains(&id) => id,
            CouponUse::Stored(id) => {
                change_coupon(checkout, id, &holder.coupon_action(), decided).await.map(|()| id)?
            }
            CouponUse::Claimed { batch } => claim_coupon(checkout, rules, holder, batch, quote, decided).await?,
        });
    }
    for &id in holder.has.coupons.iter().filter(|id| !holdings.coupons.contains(id)) {
        take_back_coupon(checkout, id, &CouponAction::Unlock, holder.order, decided)
            .await
            .map_err(|halt| again_if_refused(halt, id))?;
    }
    Ok((holdings, reserved_at))
}

/// Lets the request begin again if an order of either account with the buyer's e-mail address has used
/// their shared limits since they were read.
pub(super) async fn take_turn(
    checkout: &Checkout<'_>,
    order: OrderId,
    turn: Option<QuotaUse>,
    decided: &mut Decided,
) -> FlowResult<()> {
    let Some(QuotaUse { quota, amount, limit }) = turn else { return Ok(()) };
    let taken = change_quota(checkout, quota.id(), QuotaCommand::Count { by: order.0, amount, limit }, decided).await?;
    taken.map_err(|_| Halt::NotNow(Kind::Quota, quota.id().0))
}

async fn secure_stock(
    checkout: &Checkout<'_>,
    rules: &ShopRules,
    holder: &Holder<'_>,
    quote: &Quote,
    decided: &mut Decided,
) -> FlowResult<Vec<LocatedUnits>> {
    let order = StockHolder::Order(holder.order);
    let UnitsDifference { mut kept, surplus, missing } = UnitsDifference::of(holder.reserved_at, &quote.needs.reserved);
    let demand = Demand { address: quote.address.as_ref(), near: &kept, ..Demand::new(order, &missing) };
    // A bundle has no units of its own, but its price must not change either.
    let mut asks: BTreeMap<SkuId, SkuCommand> = quote.terms.keys().map(|sku| (*sku, SkuCommand::Use)).collect();
    asks.extend(demand.commands(checkout, rules, &quote.needs.awaited_by_others)?);
    let granted = ask_skus(checkout, &asks, &Held::of_skus(&decided.grants.skus), false).await?.granted;
    let is_as_quoted = |sku: &SkuId| {
        granted.get(sku).is_some_and(|grant| quote.terms.get(sku).is_none_or(|terms| *terms == grant.terms))
    };
    if let Some(sku) = asks.keys().find(|sku| !is_as_quoted(sku)) {
        return Err(Halt::NotNow(Kind::Sku, sku.0.0));
    }
    let first = decided.changes.len();
    decided.changes.extend(granted.values().flat_map(sku_changes));
    decided.grants.skus.extend(granted.into_values());
    if !surplus.is_empty() {
        let releases = surplus.iter().map(|units| units.moved(MoveKind::Released, order)).collect();
        Box::pin(move_units(checkout, releases, decided)).await?;
        // The feed has always listed the events of an edit by SKU.
        decided.changes[first..].sort_by_key(|change| if let Change::Sku(sku, _) = change { Some(*sku) } else { None });
    }
    kept.extend(reserved_in(&decided.changes[first..]));
    Ok(LocatedUnits::merged(kept))
}

/// Returns the new holdings, without coupons.
async fn secure_quotas(
    checkout: &Checkout<'_>,
    holder: &Holder<'_>,
    quote: &Quote,
    decided: &mut Decided,
) -> FlowResult<Holdings> {
    let mut holdings = Holdings { reserved: quote.needs.reserved.clone(), ..Holdings::default() };
    let mut limits = BTreeMap::new();
    for &QuotaUse { quota, amount, limit } in quote.priced.quota_uses.iter().chain(&quote.needs.quotas) {
        let (id, units) = (quota.id(), || u32::try_from(amount).map_err(|error| failed(error.to_string())));
        limits.insert(id, limit);
        match quota {
            QuotaKey::Backordered(sku) => holdings.backordered.push((sku, units()?)),
            QuotaKey::Presold(sku) => holdings.presold.push((sku, units()?)),
            _ => holdings.quotas.push((id, amount)),
        }
    }

    let amounts = before_and_after(quota_amounts(holder.has), quota_amounts(&holdings));
    let resize = |(id, amounts)| holder.resize_quota(id, amounts, limits.get(&id).copied().unwrap_or(u64::MAX));
    let commands: Vec<_> = amounts.into_iter().filter_map(resize).collect();
    hold_quotas(checkout, &commands, decided).await?;
    Ok(holdings)
}

fn before_and_after<K: Ord, V: Default>(
    before: impl IntoIterator<Item = (K, V)>,
    after: impl IntoIterator<Item = (K, V)>,
) -> BTreeMap<K, (V, V)> {
    let mut both: BTreeMap<K, (V, V)> = before.into_iter().map(|(key, amount)| (key, (amount, V::default()))).collect();
    after.into_iter().for_each(|(key, amount)| both.entry(key).or_default().1 = amount);
    both
}

async fn hold_quotas(
    checkout: &Checkout<'_>,
    commands: &[(Uid, QuotaCommand)],
    decided: &mut Decided,
) -> FlowResult<()> {
    let full = change_quotas(checkout, commands, decided).await?;
    full.map_or(Ok(()), |id| Err(Halt::NotNow(Kind::Quota, id.0)))
}

impl Holder<'_> {
    fn resize_quota(&self, id: Uid, (before, after): (u64, u64), limit: u64) -> Option<(Uid, QuotaCommand)> {
        let by = self.order.0;
        let amount = before.abs_diff(after);
        match after.cmp(&before) {
            Ordering::Greater => Some((id, QuotaCommand::Use { by, amount, limit })),
            Ordering::Less => Some((id, QuotaCommand::Release { by, amount })),
            Ordering::Equal => None,
        }
    }

    fn coupon_action(&self) -> CouponAction {
        let (order, customer) = (self.order, self.account);
        if self.is_paid { CouponAction::Spend { order, customer } } else { CouponAction::Lock { order, customer } }
    }
}

async fn change_coupon(
    checkout: &Checkout<'_>,
    id: Uid,
    action: &CouponAction,
    decided: &mut Decided,
) -> FlowResult<()> {
    perform::<Coupon>(checkout, id, action, decided).await.map_err(|halt| again_if_refused(halt, id))
}

async fn claim_coupon(
    checkout: &Checkout<'_>,
    rules: &ShopRules,
    holder: &Holder<'_>,
    batch_id: Uid,
    quote: &mut Quote,
    decided: &mut Decided,
) -> FlowResult<Uid> {
    let unknown = || failed(format!("a bill claims a coupon of {batch_id} that it does not use"));
    let batch = rules.pricing.set().batches.get(&batch_id).ok_or_else(unknown)?;
    let mut promotions = quote.priced.bill.promotions.iter_mut();
    let promotion =
        promotions.find(|promotion| promotion.coupon_code.as_ref() == Some(&batch.code)).ok_or_else(unknown)?;
    for QuotaUse { quota, amount, limit } in batch.claim_uses(batch_id, holder.account) {
        hold_quotas(checkout, holder.resize_quota(quota.id(), (0, amount), limit).as_slice(), decided).await?;
    }
    let id = checkout.ids.next(checkout.now_ms, checkout.reign);
    let code = Coupon::claimed_code(&batch.code, id);
    promotion.coupon_code = Some(code.clone());
    let coupon = Coupon::claimed(batch_id, batch, &promotion.code, code, Some(holder.account), checkout.now_ms);
    let provisional = rules.pricing.set().trade.release_claimed_coupons && checkout.requester.actor.is_buyer();
    let coupon = Coupon { provisional, ..coupon };
    let (coupon, _) = coupon.perform(holder.coupon_action()).map_err(|refusal| failed(refusal.detail))?;
    // If the code is taken, the next attempt has another one.
    create(checkout, id, &coupon, decided).await.map_err(|halt| again_if_refused(halt, id))?;
    Ok(id)
}
