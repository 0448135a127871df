//! The stock that a bill needs: bundles, backorders, presales and purchase limits.
//!
//! The demand of all lines is added up per SKU before it is checked, because a SKU can be in an
//! order by itself, in several bundles and as a gift.

use std::{cell::Cell, collections::BTreeMap, sync::Arc};

use agora_domain::{
    AccountId, Rejection, SkuId, Uid,
    address::Address,
    catalogue::{Handling, UNLIMITED_UNITS},
    document::{CodedRefusal, RefusalCode},
    pricing::{Article, ArticleFacts, Availability, Basket, Bill},
    quota::{QuotaKey, QuotaUse},
    rejection::Shortage,
    shop::{AbandonedHolds, HeldSupply},
    sku::QUANTITY_UNITS_MAX,
    stock::units_of,
};
use agora_storage::{Error, Result};
use serde_json::json;

use super::{
    judge::{Judge, JudgedCart},
    supply::{OwnChanges, QuoteError, Supply},
};
use crate::{
    items::{SkuItem, SkuItems},
    read::ReadView,
    rules::ShopRules,
};

type UnitsBySku = BTreeMap<SkuId, u64>;

#[derive(Default)]
pub(crate) struct StockNeeds {
    /// In ascending order of SKU.
    pub(crate) reserved: Vec<(SkuId, u32)>,
    /// Units that the reservations must leave.
    pub(crate) awaited_by_others: UnitsBySku,
    /// Backorders, presales and purchase limits.
    pub(crate) quotas: Vec<QuotaUse>,
}

#[derive(Default)]
pub(super) struct StockCheck {
    pub(super) needs: StockNeeds,
    pub(super) shortages: Vec<Shortage>,
    pub(super) exceeded: Vec<CodedRefusal>,
}

pub(super) fn check(
    supply: &Supply<'_>,
    bill: &Bill,
    buyer: Option<AccountId>,
    is_restock: bool,
) -> std::result::Result<StockCheck, QuoteError> {
    let lines = |gift| bill.lines.iter().filter(move |line| line.gift == gift).map(|line| (line.sku, line.quantity));
    let policies = &supply.rules.policies;
    let purchased = units_of(&supply.rules.policies, lines(false));
    let mut from_stock = units_of(&supply.rules.policies, lines(true));
    let mut check = StockCheck::default();
    for (&sku, &amount) in &purchased {
        if amount > u64::from(QUANTITY_UNITS_MAX) {
            return Err(Rejection::too_many_units(sku).into());
        }
        let is_presold = bill.presale.is_some() && !supply.handling(sku)?.is_uncounted;
        match policies.get(&sku).and_then(|policy| policy.presale_quota).filter(|_| is_presold) {
            Some(limit) => check.use_quota(supply, sku, QuotaUse { quota: QuotaKey::Presold(sku), amount, limit })?,
            None => *from_stock.entry(sku).or_default() += amount,
        }
    }
    for (sku, requested) in from_stock {
        if !supply.handling(sku)?.is_uncounted {
            check.reserve(supply, sku, requested)?;
        }
    }
    // Limits per customer are meant for consumers.
    if is_restock {
        return Ok(check);
    }
    // A limit counts the bundles as well as their components.
    let bundles = units_of(&BTreeMap::new(), lines(false).filter(|(sku, _)| !purchased.contains_key(sku)));
    for (sku, amount) in bundles.into_iter().chain(purchased.iter().map(|(sku, amount)| (*sku, *amount))) {
        if let Some(limit) = policies.get(&sku).and_then(|policy| policy.purchase_cap_per_user) {
            let quota = QuotaKey::Purchased(sku, buyer.unwrap_or(AccountId::NOBODY));
            check.use_quota(supply, sku, QuotaUse { quota, amount, limit })?;
        }
    }
    Ok(check)
}

impl StockCheck {
    fn reserve(&mut self, supply: &Supply<'_>, sku: SkuId, requested: u64) -> std::result::Result<(), QuoteError> {
        let in_stock = requested.min(supply.free_units(sku)?);
        if in_stock > 0 {
            self.needs.awaited_by_others.insert(sku, supply.awaited_units(sku)?);
            self.needs.reserved.push((sku, u32::try_from(in_stock).map_err(|_| Rejection::too_many_units(sku))?));
        }
        if in_stock < requested {
            let (amount, (limit, left)) = (requested - in_stock, backorders(supply, sku)?);
            if amount > left {
                self.shortages.push(Shortage { sku, requested, available: in_stock + left });
            }
            self.needs.quotas.push(QuotaUse { quota: QuotaKey::Backordered(sku), amount, limit });
        }
        Ok(())
    }

    fn use_quota(&mut self, supply: &Supply<'_>, sku: SkuId, needed: QuotaUse) -> Result<()> {
        let QuotaUse { quota, amount, limit } = needed;
        let available = limit.saturating_sub(supply.used_with_shared(quota)?).max(supply.held(quota));
        if amount > available {
            let (code, what) = match quota {
                QuotaKey::Presold(_) => (RefusalCode::PresaleQuotaExceeded, "in presales"),
                _ => (RefusalCode::PurchaseCapExceeded, "per customer"),
            };
            let detail = format!("{sku} has a limit of {limit} {what}: requested {amount}, available {available}");
            let details =
                json!({"sku_id": sku.to_string(), "limit": limit, "requested": amount, "available": available});
            self.exceeded.push(CodedRefusal::new(code, detail, &details));
        }
        self.needs.quotas.push(needed);
        Ok(())
    }
}

/// Returns the limit of a SKU's backorders, and the units that are left of it.
fn backorders(supply: &Supply<'_>, sku: SkuId) -> Result<(u64, u64)> {
    let cap = supply.rules.policies.get(&sku).and_then(|policy| policy.backorder_cap);
    let limit = supply.handling(sku)?.backorders_max(cap);
    let held = supply.held(QuotaKey::Backordered(sku));
    if limit == 0 {
        return Ok((0, held));
    }
    Ok((limit, limit.saturating_sub(supply.used(QuotaKey::Backordered(sku))?).max(held)))
}

/// Returns how many units of a SKU or bundle can be made from the `units` of its components.
fn complete_units(rules: &ShopRules, sku: SkuId, units: impl Fn(SkuId) -> Result<u64>) -> Result<u64> {
    let mut components = units_of(&rules.policies, [(sku, 1)]).into_iter();
    components.try_fold(u64::MAX, |least, (component, each)| Ok(least.min(units(component)? / each.max(1))))
}

pub(super) struct OrderableUnits {
    /// [`UNLIMITED_UNITS`] if there is no limit.
    pub(super) units: u64,
    /// Whether an order of one unit would wait for stock.
    pub(super) is_awaited: bool,
}

/// Returns the units of a SKU or bundle that [`check`] allows, apart from purchase limits.
fn orderable(supply: &Supply<'_>, sku: SkuId, is_presale: bool) -> Result<OrderableUnits> {
    let policies = &supply.rules.policies;
    let mut whole = OrderableUnits { units: UNLIMITED_UNITS, is_awaited: false };
    for (part, each) in units_of(&supply.rules.policies, [(sku, 1)]) {
        if supply.handling(part)?.is_uncounted {
            continue;
        }
        let free = supply.free_units(part)?;
        whole.is_awaited |= free < each;
        let units = match policies.get(&part).and_then(|policy| policy.presale_quota).filter(|_| is_presale) {
            Some(limit) => limit.saturating_sub(supply.used(QuotaKey::Presold(part))?),
            None => match backorders(supply, part)? {
                (UNLIMITED_UNITS, _) => continue,
                (_, left) => free.saturating_add(left),
            },
        };
        whole.units = whole.units.min(units / each.max(1));
    }
    Ok(whole)
}

impl ReadView {
    /// Returns the units of a SKU or bundle that can be ordered, including backorders and the
    /// buyer's own reservation.
    ///
    /// # Errors
    /// Storage errors.
    pub fn orderable_units(&self, rules: &ShopRules, sku: SkuId, buyer: Option<AccountId>) -> Result<u64> {
        let units = |supply: &Supply<'_>| orderable(supply, sku, false).map(|whole| whole.units);
        Supply::of_view(self, rules, |supply| supply.for_buyer(buyer, &[(sku, 1)], units))?
    }
}

/// Returns the units of a SKU or bundle that [`check`] allows all guests together. The `handling` of
/// the SKU is given, so that its product is not read again.
pub(super) fn orderable_by_guest(
    view: &ReadView,
    rules: &ShopRules,
    sku: SkuId,
    handling: Handling,
    is_presale: bool,
) -> Result<OrderableUnits> {
    let facts = Arc::new(ArticleFacts { handling, ..ArticleFacts::default() });
    let known = SkuItem { facts, ..SkuItem::default() };
    let components = SkuItems::default();
    let own = OwnChanges::default();
    let item = |id: SkuId| if id == sku { Ok(known.clone()) } else { components.get(0, id, || Ok(view)) };
    let supply = Supply::new(view, rules, &own, &item);
    let exceeds_cap = |id: SkuId, units: u64| {
        rules.policies.get(&id).and_then(|policy| policy.purchase_cap_per_user).is_some_and(|cap| cap < units)
    };
    let mut whole = orderable(&supply, sku, is_presale)?;
    if exceeds_cap(sku, 1)
        || units_of(&rules.policies, [(sku, 1)]).into_iter().any(|(part, each)| exceeds_cap(part, each))
    {
        whole.units = 0;
    }
    Ok(whole)
}

/// Answers the questions of the pricing function, which knows no storage errors.
pub(super) struct StoredAvailability<'a> {
    supply: &'a Supply<'a>,
    judge: &'a Judge<'a>,
    address: Option<&'a Address>,
    buyer: Option<AccountId>,
    purchased: UnitsBySku,
    /// The buyer's uses of promotions in a simulation.
    uses: Option<&'a BTreeMap<Uid, u64>>,
    network: Option<Uid>,
    now_ms: i64,
    error: Cell<Option<Error>>,
}

impl<'a> StoredAvailability<'a> {
    pub(super) fn new(
        judge: &'a Judge<'a>,
        address: Option<&'a Address>,
        buyer: Option<AccountId>,
        purchased: UnitsBySku,
        uses: Option<&'a BTreeMap<Uid, u64>>,
        network: Option<Uid>,
        now_ms: i64,
    ) -> Self {
        Self { supply: judge.supply, judge, address, buyer, purchased, uses, network, now_ms, error: Cell::new(None) }
    }

    /// Returns an error if any answer was wrong because a row could not be read.
    pub(super) fn finish(self) -> Result<()> {
        self.error.into_inner().map_or(self.judge.finish(), Err)
    }

    /// Buyers cannot decline a gift, so one that their network may not hold counts as sold out.
    fn giftable_units(&self, sku: SkuId) -> Result<u64> {
        let Some(network) = self.network else { return self.supply.free_units(sku) };
        let holds = AbandonedHolds { network, supply: HeldSupply::Stock(sku) };
        let refusal = self.supply.view.abandoned_refusal(self.supply.rules, holds, self.now_ms)?;
        if refusal.is_some() { Ok(0) } else { self.supply.free_units(sku) }
    }

    /// Whether an edited order has this gift already.
    fn is_promised(&self, sku: SkuId) -> bool {
        let agreed = self.supply.own.agreement.iter().filter_map(|agreed| agreed.order.bill());
        agreed.flat_map(|bill| &bill.lines).any(|line| line.gift && line.sku == sku)
    }

    fn read<T>(&self, result: Result<T>) -> Option<T> {
        result.map_err(|error| self.error.set(Some(error))).ok()
    }
}

impl Availability for StoredAvailability<'_> {
    fn used(&self, quota: QuotaKey) -> u64 {
        let simulated = match (quota, self.uses) {
            (QuotaKey::CustomerUses(rule, _), Some(uses)) => uses.get(&rule).copied(),
            _ => None,
        };
        simulated.or_else(|| self.read(self.supply.used_with_shared(quota))).unwrap_or(0)
    }

    fn held(&self, quota: QuotaKey) -> u64 {
        self.supply.held(quota)
    }

    fn coupons_shared(&self, batch: Uid) -> u64 {
        self.buyer.and_then(|buyer| self.read(self.supply.coupons_shared(buyer, batch))).unwrap_or(0)
    }

    fn selects(&self, condition: &str, basket: &Basket, bill: &Bill) -> Vec<bool> {
        let cart = JudgedCart::of_bill(bill, &|at| basket.lines[at].0.entries.as_slice(), self.address);
        self.judge.selects(&self.supply.rules.conditions.get(condition), &cart)
    }

    fn bars_gift(&self, sku: SkuId, basket: &Basket, bill: &Bill) -> bool {
        if self.supply.rules.conditions.is_empty() || self.is_promised(sku) {
            return false;
        }

        let mut cart = JudgedCart::of_bill(bill, &|at| basket.lines[at].0.entries.as_slice(), self.address);
        cart.method = basket.shipping_method;
        // The cart must show the gifts that its order will have.
        cart.is_final = self.address.is_some();
        self.judge.bars_gift(sku, &cart)
    }

    fn gift(&self, sku: SkuId, earlier: &[(SkuId, u32)]) -> Option<(Article, u64)> {
        let is_promised = self.is_promised(sku);
        let gift = self.read(self.supply.sku(sku))?.filter(|sku| sku.terms.sellable || is_promised)?;
        let given = units_of(&self.supply.rules.policies, earlier.iter().copied());
        let taken = |sku: SkuId| self.purchased.get(&sku).unwrap_or(&0) + given.get(&sku).unwrap_or(&0);
        let left = |sku| Ok(self.giftable_units(sku)?.saturating_sub(taken(sku)));
        self.read(self.supply.article(&gift)).zip(self.read(complete_units(self.supply.rules, sku, left)))
    }
}
