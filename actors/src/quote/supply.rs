//! The SKUs, quotas and coupons that a purchase finds: the rows, with the changes that its own
//! transaction makes before it.

use std::{borrow::Cow, cell::RefCell, collections::BTreeMap, sync::Arc};

use agora_domain::{
    AccountId, Change, DocumentEvent, Entity, QuotaEvent, Rejection, Sku, SkuEvent, SkuId, Uid,
    buyers::Customer,
    catalogue::{Handling, UNLIMITED_UNITS},
    document::{DocumentBody, state::parse_body},
    pricing::{Agreement, Article, Coupon, RateAnswer, RateQuestion},
    quota::QuotaKey,
    sku::{LocatedUnits, LocationStock},
    stock::SkuPolicy,
};
use agora_storage::Result;

use crate::{
    items::{SkuItem, SkuItems},
    read::ReadView,
    rules::ShopRules,
};

#[derive(Debug, thiserror::Error)]
pub(crate) enum QuoteError {
    #[error(transparent)]
    Rejected(#[from] Rejection),
    #[error(transparent)]
    Storage(#[from] agora_storage::Error),
}

/// What earlier orders of a batch take, and what the order has already.
#[derive(Clone, Default)]
pub(crate) struct OwnChanges {
    /// The units of the edited order, or of the buyer's reservation.
    pub(crate) reserved: BTreeMap<SkuId, u64>,
    /// The events of earlier orders, which take their units from particular locations.
    pub(crate) sku_events: BTreeMap<SkuId, Vec<SkuEvent>>,
    /// The accounts of earlier orders.
    pub(crate) buyers: Vec<AccountId>,
    /// Negative for what an edited order has.
    pub(crate) quotas: BTreeMap<Uid, i128>,
    /// Replace the stored coupons.
    pub(crate) coupons: BTreeMap<Uid, Coupon>,
    /// The terms that an edited order keeps.
    pub(crate) agreement: Option<Arc<Agreement>>,
    /// The buyer's address, if the transaction creates the account, so that the rows lack it.
    pub(crate) new_guest_email: Option<String>,
    /// Replaces the stored buyer of the order that an automation judges.
    pub(crate) buyer: Option<Box<Customer>>,
}

impl OwnChanges {
    /// Adds units that are reserved for the buyer already.
    pub(crate) fn with_reserved(&self, reserved: &[LocatedUnits]) -> Cow<'_, Self> {
        let mut own = Cow::Borrowed(self);
        for units in reserved {
            *own.to_mut().reserved.entry(units.sku_id).or_default() += u64::from(units.quantity);
        }
        own
    }

    pub(crate) fn add(&mut self, changes: &[Change]) {
        for change in changes {
            match change {
                Change::Sku(sku, event) => self.sku_events.entry(*sku).or_default().push(event.clone()),
                Change::Quota(id, QuotaEvent::Used { amount, .. }) => {
                    *self.quotas.entry(*id).or_default() += i128::from(*amount)
                }
                Change::Document(id, event) if event.kind() == Coupon::KIND.number => {
                    if let DocumentEvent::Written { body, .. } = event.as_ref() {
                        self.coupons.extend(parse_body(*id, body).map(|coupon| (*id, coupon)));
                    }
                }
                _ => {}
            }
        }
    }
}

fn article_of(sku: &Sku, policy: Option<&SkuPolicy>, item: &dyn Fn(SkuId) -> Result<SkuItem>) -> Result<Article> {
    let mut facts = item(sku.id)?.facts;
    // A bundle without a weight of its own weighs as much as its components.
    let has_weight = facts.weight_g > 0;
    for component in policy.into_iter().flat_map(|policy| &policy.bundle) {
        let (own, facts) = (item(component.sku_id)?.facts, Arc::make_mut(&mut facts));
        if !has_weight {
            facts.weight_g = facts.weight_g.saturating_add(own.weight_g.saturating_mul(component.quantity));
        }
        facts.handling.needs_no_shipping &= own.handling.needs_no_shipping;
        facts.components.push((component.sku_id, own.categories.clone()));
    }
    Ok(Article { sku: sku.id, own_price: sku.terms.price, facts, entries: Vec::new() })
}

impl ReadView {
    /// Returns a SKU as pricing sees it, whether or not it is for sale.
    ///
    /// # Errors
    /// Storage errors.
    pub fn stored_article(&self, id: SkuId) -> Result<Option<Article>> {
        let (Some(sku), items) = (self.sku(id)?, SkuItems::default()) else { return Ok(None) };
        let policy = self.content::<SkuPolicy>(id.0)?;
        article_of(&sku, policy.as_ref(), &|sku| items.get(0, sku, || Ok(self))).map(Some)
    }
}

pub(crate) struct Supply<'a> {
    pub(super) view: &'a ReadView,
    pub(super) rules: &'a ShopRules,
    pub(super) own: &'a OwnChanges,
    item: &'a dyn Fn(SkuId) -> Result<SkuItem>,
    /// Returns the answer of an app, if it is known.
    pub(super) answer: &'a dyn Fn(RateQuestion) -> Option<RateAnswer>,
    /// A purchase needs each of its SKUs several times.
    skus: RefCell<BTreeMap<SkuId, Option<Sku>>>,
}

impl<'a> Supply<'a> {
    pub(crate) fn new(
        view: &'a ReadView,
        rules: &'a ShopRules,
        own: &'a OwnChanges,
        item: &'a dyn Fn(SkuId) -> Result<SkuItem>,
    ) -> Self {
        Self { view, rules, own, item, answer: &|_| None, skus: RefCell::default() }
    }

    pub(crate) fn answering<'b>(&'b self, answer: &'b dyn Fn(RateQuestion) -> Option<RateAnswer>) -> Supply<'b> {
        Supply { answer, ..Supply::new(self.view, self.rules, self.own, self.item) }
    }

    /// Calls `read` with the supply in a view, on any node.
    pub(crate) fn of_view<T>(view: &ReadView, rules: &ShopRules, read: impl FnOnce(&Supply<'_>) -> T) -> T {
        Supply::of_view_with(view, rules, &OwnChanges::default(), read)
    }

    pub(crate) fn of_view_with<T>(
        view: &ReadView,
        rules: &ShopRules,
        own: &OwnChanges,
        read: impl FnOnce(&Supply<'_>) -> T,
    ) -> T {
        let items = SkuItems::default();
        read(&Supply::new(view, rules, own, &|sku| items.get(0, sku, || Ok(view))))
    }

    /// Calls `read` with this supply and the buyer's own reservation for some items.
    pub(crate) fn for_buyer<T>(
        &self,
        buyer: Option<AccountId>,
        items: &[(SkuId, u32)],
        read: impl FnOnce(&Supply<'_>) -> T,
    ) -> Result<T> {
        let held = buyer.map_or(Ok(None), |buyer| self.view.reservation_for(buyer, items, &self.rules.policies))?;
        let Some(held) = held else { return Ok(read(self)) };
        let own = self.own.with_reserved(&held.reservation.units);
        Ok(read(&Supply::new(self.view, self.rules, &own, self.item).answering(self.answer)))
    }

    pub(super) fn item(&self, sku: SkuId) -> Result<SkuItem> {
        (self.item)(sku)
    }

    pub(super) fn handling(&self, sku: SkuId) -> Result<Handling> {
        Ok(self.item(sku)?.facts.handling)
    }

    /// Whether a SKU or one of its components needs shipping.
    pub(super) fn needs_shipping(&self, sku: SkuId) -> Result<bool> {
        let components = self.rules.policies.get(&sku).into_iter().flat_map(|policy| &policy.bundle);
        for part in [sku].into_iter().chain(components.map(|component| component.sku_id)) {
            if !self.handling(part)?.needs_no_shipping {
                return Ok(true);
            }
        }
        Ok(false)
    }

    pub(super) fn sku(&self, id: SkuId) -> Result<Option<Sku>> {
        if let Some(known) = self.skus.borrow().get(&id) {
            return Ok(known.clone());
        }
        let mut sku = self.view.sku(id)?;
        if let Some((sku, events)) = sku.as_mut().zip(self.own.sku_events.get(&id)) {
            events.iter().for_each(|event| sku.take(event));
        }
        self.skus.borrow_mut().insert(id, sku.clone());
        Ok(sku)
    }

    pub(super) fn article(&self, sku: &Sku) -> Result<Article> {
        article_of(sku, self.rules.policies.get(&sku.id).map(Arc::as_ref), self.item)
    }

    /// Returns the articles of an order's lines, whether or not they are still for sale.
    pub(crate) fn sold_articles(&self, items: impl Iterator<Item = (SkuId, u32)>) -> Result<Vec<(Article, u32)>> {
        let mut lines = Vec::new();
        for (id, quantity) in items {
            lines.extend(self.sku(id)?.map(|sku| self.article(&sku)).transpose()?.map(|article| (article, quantity)));
        }
        Ok(lines)
    }

    /// Returns the article of each line. A rejection lists all SKUs that cannot be ordered.
    pub(super) fn articles(
        &self,
        items: &[(SkuId, u32)],
        for_visitor: bool,
    ) -> std::result::Result<Vec<(Article, u32)>, QuoteError> {
        let (mut lines, mut missing, mut unsellable) = (Vec::new(), Vec::new(), Vec::new());
        for &(id, quantity) in items {
            let is_sold = self.own.agreement.as_ref().is_some_and(|agreed| quantity <= agreed.quantity_of(id));
            match self.sku(id)? {
                None => missing.push(id),
                Some(sku) if !is_sold && !self.view.is_for_sale(&sku, for_visitor)? => unsellable.push(id),
                Some(sku) => lines.push((self.article(&sku)?, quantity)),
            }
        }
        missing.sort_unstable();
        unsellable.sort_unstable();
        if !missing.is_empty() {
            Err(Rejection::SkusNotFound(missing).into())
        } else if !unsellable.is_empty() {
            Err(Rejection::NotSellable(unsellable).into())
        } else {
            Ok(lines)
        }
    }

    /// Returns a coupon as the transaction has left it.
    pub(super) fn coupon(&self, id: Uid) -> Result<Option<Coupon>> {
        match self.own.coupons.get(&id) {
            Some(own) => Ok(Some(own.clone())),
            None => self.view.content::<Coupon>(id)?.map(|coupon| self.view.revoked_if_unearned(coupon)).transpose(),
        }
    }

    pub(super) fn used(&self, quota: QuotaKey) -> Result<u64> {
        let own = if self.own.quotas.is_empty() { None } else { self.own.quotas.get(&quota.id()) };
        Ok(clamp(i128::from(self.view.quota_used(quota)?) + own.unwrap_or(&0)))
    }

    /// Returns the amount that an edited order has of a quota. It keeps that under any limit.
    pub(super) fn held(&self, quota: QuotaKey) -> u64 {
        let own = self.own.agreement.as_ref().and_then(|_| self.own.quotas.get(&quota.id()));
        own.map_or(0, |amount| clamp(-amount))
    }

    /// Returns the units that other orders wait for.
    pub(super) fn awaited_units(&self, sku: SkuId) -> Result<u64> {
        // Policies are never removed, and a variant remembers that it has allowed backorders.
        if self.rules.policies.contains_key(&sku) || self.handling(sku)?.can_backorder.is_some() {
            self.used(QuotaKey::Awaited(sku))
        } else {
            Ok(0)
        }
    }

    /// Returns the units that can be reserved. A delivery belongs to the orders that wait for it.
    pub(super) fn free_units(&self, sku: SkuId) -> Result<u64> {
        let Some(stock) = self.sku(sku)? else { return Ok(0) };
        if self.handling(sku)?.is_uncounted {
            return Ok(UNLIMITED_UNITS);
        }
        let mut free = stock.available_units().saturating_sub(self.awaited_units(sku)?);
        if !self.rules.stock.allow_split {
            free = free.min(stock.locations().iter().map(LocationStock::available).max().unwrap_or(0));
        }
        Ok(free + self.own.reserved.get(&sku).unwrap_or(&0))
    }
}

fn clamp(amount: i128) -> u64 {
    u64::try_from(amount.max(0)).unwrap_or(u64::MAX)
}
