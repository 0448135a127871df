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

/// Maximum number of SKUs for which one view keeps each result. When there are more, all are removed.
const SKUS_MAX: usize = 32;

pub struct SkuProduct {
    pub id: Uid,
    pub product: Product,
    /// Its categories and all above them.
    pub categories: Vec<Uid>,
}

#[derive(Default)]
pub(super) struct KeptProducts {
    products: Mutex<BTreeMap<SkuId, Option<Arc<SkuProduct>>>>,
    listed: Mutex<BTreeMap<SkuId, bool>>,
}

fn kept<T: Clone>(known: &Mutex<BTreeMap<SkuId, T>>, sku: SkuId, read: impl FnOnce() -> Result<T>) -> Result<T> {
    if let Some(found) = known.lock().get(&sku) {
        return Ok(found.clone());
    }
    let found = read()?;
    let mut known = known.lock();
    if known.len() >= SKUS_MAX {
        known.clear();
    }
    known.insert(sku, found.clone());
    Ok(found)
}

impl ReadView {
    /// Returns the product that a SKU belongs to.
    ///
    /// # Errors
    /// Storage errors.
    pub fn product_with(&self, sku: SkuId) -> Result<Option<Arc<SkuProduct>>> {
        kept(&self.kept.products, sku, || {
            let Some(id) = self.product_of(sku)?.map(PrefixedId::uid) else { return Ok(None) };
            let Some(product) = self.content::<Product>(id)? else { return Ok(None) };
            let categories = self.with_ancestors(&product.category_ids)?;
            Ok(Some(Arc::new(SkuProduct { id, product, categories })))
        })
    }

    /// Returns whether visitors may order a SKU, if it is sellable. A removed variant is not listed.
    ///
    /// # Errors
    /// Storage errors.
    pub fn is_listed(&self, sku: SkuId) -> Result<bool> {
        kept(&self.kept.listed, sku, || {
            Ok(self.entity::<Claim>(Kind::Claim, claim_id(UNLISTED_SKUS, &sku.to_string()).0.0)?.is_none())
        })
    }
}
