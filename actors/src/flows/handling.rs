//! How flows find goods that are not counted, need no shipping or allow backorders.

use agora_domain::{SkuId, catalogue::Handling};

use crate::{
    checkout::{Checkout, FlowResult},
    read::ReadView,
};

impl Checkout<'_> {
    pub(super) fn handling_of(&self, sku: SkuId) -> FlowResult<Handling> {
        Ok(self.hosts.items.get(self.reign, sku, || ReadView::of(self.rows.as_ref()))?.facts.handling)
    }

    /// Whether a plain order cannot contain one of the items. Also true if a row cannot be read: the
    /// quote then reports the error.
    pub(super) fn has_own_handling(&self, items: &[(SkuId, u32)]) -> bool {
        items.iter().any(|(sku, _)| self.handling_of(*sku).ok() != Some(Handling::default()))
    }

    /// Removes the goods whose stock is not counted.
    pub(super) fn counted(&self, units: Vec<(SkuId, u32)>) -> FlowResult<Vec<(SkuId, u32)>> {
        let mut counted = Vec::with_capacity(units.len());
        for (sku, quantity) in units {
            if !self.handling_of(sku)?.is_uncounted {
                counted.push((sku, quantity));
            }
        }
        Ok(counted)
    }
}
