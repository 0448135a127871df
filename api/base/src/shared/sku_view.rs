//! The JSON view of a SKU. Problems contain it too, when another request has changed the SKU.

use agora_domain::{Sku, SkuId};
use schemars::JsonSchema;
use serde::Serialize;

use crate::response::{money::MoneyView, text::Text, time::Time};

/// A SKU without its stock. Stock is a separate resource with its own version, so that the `ETag`
/// of each covers exactly what the response shows.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[schemars(rename = "Sku")]
pub struct SkuView {
    id: Text<SkuId>,
    /// The merchant's own code, unique in the shop.
    sku_code: String,
    name: String,
    /// Its own price for one unit, before price lists and promotions.
    price: MoneyView,
    /// If false, new orders are rejected. A new SKU is sellable by default.
    sellable: bool,
    /// If false, customers and guests cannot order it. A write returns it only if the request
    /// determines it.
    ///
    /// A stored response does not contain it.
    #[serde(skip_serializing_if = "Option::is_none")]
    listed: Option<bool>,
    version: u64,
    log_index: u64,
    created_at: Time,
    updated_at: Time,
}

impl SkuView {
    /// `log_index` is the index of the write's entry, or for a read, of the entry that last changed
    /// the SKU.
    pub fn new(sku: &Sku, log_index: u64) -> Self {
        Self {
            id: Text(sku.id),
            sku_code: sku.terms.code.clone(),
            name: sku.terms.name.clone(),
            price: sku.terms.price.into(),
            sellable: sku.terms.sellable,
            listed: None,
            version: sku.version,
            log_index,
            created_at: Time(sku.created_ms),
            updated_at: Time(sku.updated_ms),
        }
    }

    pub fn listed(self, listed: Option<bool>) -> Self {
        Self { listed, ..self }
    }
}
