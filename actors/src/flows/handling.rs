//! How flows find goods that are not counted, need no shipping or allow backorders.

use agora_domain::{
    SkuId,
    catalogue::Handling,
    document::{CodedRefusal, RefusalCode},
};
use serde_json::json;

use crate::{
    checkout::{Checkout, FlowResult, Halt},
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

    pub(super) fn check_no_gift_card(&self, sku: SkuId) -> FlowResult<()> {
        if !self.handling_of(sku)?.is_gift_card {
            return Ok(());
        }

        let detail = format!("{sku} is a gift card, which no bundle, restock or exchange can have: order it by itself");
        let details = json!({"sku_id": sku.to_string(), "sku_ids": [sku.to_string()], "reason": "GIFT_CARD"});
        Err(Halt::Refuse(CodedRefusal::new(RefusalCode::SkuNotSellable, detail, &details).into(), 0))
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
