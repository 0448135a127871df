//! The SKUs, quotas and coupons that a purchase finds: the rows, with the changes that its own
//! transaction makes before it.

use std::{cell::RefCell, collections::BTreeMap, sync::Arc};

use agora_domain::{
    Change, DocumentEvent, QuotaEvent, Rejection, Sku, SkuEvent, SkuId, Uid,
    document::{DocumentBody, state::parse_body},
    pricing::{Article, Coupon},
    quota::QuotaKey,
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

/// What earlier orders of a batch take or, as negative amounts, what an edited order has already.
#[derive(Default)]
pub(crate) struct OwnChanges {
    pub(crate) units: BTreeMap<SkuId, i128>,
    pub(crate) quotas: BTreeMap<Uid, i128>,
    /// Replace the stored coupons.
    pub(crate) coupons: BTreeMap<Uid, Coupon>,
}

impl OwnChanges {
    pub(crate) fn add(&mut self, changes: &[Change]) {
        for change in changes {
            match change {
                Change::Sku(sku, SkuEvent::Reserved { quantity, .. }) => {
                    *self.units.entry(*sku).or_default() += i128::from(*quantity)
                }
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

pub(crate) struct Supply<'a> {
    pub(super) view: &'a ReadView,
    pub(super) rules: &'a ShopRules,
    pub(super) own: &'a OwnChanges,
    item: &'a dyn Fn(SkuId) -> Result<SkuItem>,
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
        Self { view, rules, own, item, skus: RefCell::default() }
    }

    /// Calls `read` with the supply in a view, on any node.
    pub(crate) fn of_view<T>(view: &ReadView, rules: &ShopRules, read: impl FnOnce(&Supply<'_>) -> T) -> T {
        let items = SkuItems::default();
        read(&Supply::new(view, rules, &OwnChanges::default(), &|sku| items.get(0, sku, || Ok(view))))
    }

    pub(super) fn item(&self, sku: SkuId) -> Result<SkuItem> {
        (self.item)(sku)
    }

    pub(super) fn sku(&self, id: SkuId) -> Result<Option<Sku>> {
        if let Some(known) = self.skus.borrow().get(&id) {
            return Ok(known.clone());
        }
        let sku = self.view.sku(id)?;
        self.skus.borrow_mut().insert(id, sku.clone());
        Ok(sku)
    }

    pub(super) fn article(&self, sku: &Sku) -> Result<Article> {
        let mut facts = self.item(sku.id)?.facts;
        // A bundle without a weight of its own weighs as much as its components.
        if let Some(policy) = self.rules.policies.get(&sku.id).filter(|_| facts.weight_g == 0) {
            for component in &policy.bundle {
                let added_g = self.item(component.sku_id)?.facts.weight_g.saturating_mul(component.quantity);
                Arc::make_mut(&mut facts).weight_g = facts.weight_g.saturating_add(added_g);
            }
        }
        Ok(Article { sku: sku.id, own_price: sku.terms.price, facts })
    }

    /// Returns the article of each line. A rejection lists all SKUs that cannot be ordered.
    pub(super) fn articles(&self, items: &[(SkuId, u32)]) -> std::result::Result<Vec<(Article, u32)>, QuoteError> {
        let (mut lines, mut missing, mut unsellable) = (Vec::new(), Vec::new(), Vec::new());
        for &(id, quantity) in items {
            match self.sku(id)? {
                None => missing.push(id),
                Some(sku) if !sku.terms.sellable => unsellable.push(id),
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

    pub(super) fn used(&self, quota: QuotaKey) -> Result<u64> {
        let own = if self.own.quotas.is_empty() { None } else { self.own.quotas.get(&quota.id()) };
        Ok(clamp(i128::from(self.view.quota_used(quota)?) + own.unwrap_or(&0)))
    }

    /// Returns the units that other orders wait for.
    pub(super) fn awaited_units(&self, sku: SkuId) -> Result<u64> {
        // Policies are never removed, so a SKU without one has never been sold without stock.
        if self.rules.policies.contains_key(&sku) { self.used(QuotaKey::Awaited(sku)) } else { Ok(0) }
    }

    /// Returns the units that can be reserved. A delivery belongs to the orders that wait for it.
    pub(super) fn free_units(&self, sku: SkuId) -> Result<u64> {
        let available = self.sku(sku)?.map_or(0, |sku| sku.available_units());
        let owed = self.awaited_units(sku)?;
        Ok(clamp(i128::from(available.saturating_sub(owed)) - self.own.units.get(&sku).unwrap_or(&0)))
    }
}

fn clamp(amount: i128) -> u64 {
    u64::try_from(amount.max(0)).unwrap_or(u64::MAX)
}
