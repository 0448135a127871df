//! The product of a SKU. A cart or a quote needs it several times, and a view never changes, so the
//! view keeps what it has parsed.

use std::{collections::BTreeMap, sync::Arc};

use agora_domain::{
    Claim, Kind, SkuId, Uid,
    catalogue::{Product, UNLISTED_SKUS},
    id::PrefixedId,
};
use agora_storage::Result;
use parking_lot::Mutex;

use super::ReadView;
use crate::ids::claim_id;

/// Maximum number of results of each kind that one view keeps: more than the lines of an order.
const KEPT_MAX: usize = 128;

#[derive(Default)]
pub(super) struct KeptProducts {
    owners: Mutex<BTreeMap<Uid, Option<Uid>>>,
    products: Mutex<BTreeMap<Uid, Option<Arc<Product>>>>,
    categories: Mutex<BTreeMap<Uid, Vec<Uid>>>,
    listed: Mutex<BTreeMap<Uid, bool>>,
}

fn kept<T: Clone>(known: &Mutex<BTreeMap<Uid, T>>, id: Uid, read: impl FnOnce() -> Result<T>) -> Result<T> {
    if let Some(found) = known.lock().get(&id) {
        return Ok(found.clone());
    }
    let found = read()?;
    let mut known = known.lock();
    if known.len() < KEPT_MAX {
        known.insert(id, found.clone());
    }
    Ok(found)
}

impl ReadView {
    /// Returns the product that a SKU belongs to.
    ///
    /// # Errors
    /// Storage errors.
    pub fn product_with(&self, sku: SkuId) -> Result<Option<(Uid, Arc<Product>)>> {
        let owner = kept(&self.kept.owners, sku.0, || Ok(self.product_of(sku)?.map(PrefixedId::uid)))?;
        let Some(id) = owner else { return Ok(None) };
        Ok(owner.zip(kept(&self.kept.products, id, || Ok(self.content(id)?.map(Arc::new)))?))
    }

    /// Returns the categories of a product of this view, and all above them.
    pub(crate) fn categories_of(&self, id: Uid, product: &Product) -> Result<Vec<Uid>> {
        kept(&self.kept.categories, id, || self.with_ancestors(&product.all_categories()))
    }

    /// Returns whether visitors may order a SKU, if it is sellable. A removed variant is not listed.
    ///
    /// # Errors
    /// Storage errors.
    pub fn is_listed(&self, sku: SkuId) -> Result<bool> {
        kept(&self.kept.listed, sku.0, || {
            Ok(self.entity::<Claim>(Kind::Claim, claim_id(UNLISTED_SKUS, &sku.to_string()).0.0)?.is_none())
        })
    }
}
