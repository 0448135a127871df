//! The JSON view of a SKU. Problems contain it too, when another request has changed the SKU.

use std::sync::Arc;

use agora_domain::{Sku, SkuId, SkuTerms};
use serde::{Serialize, Serializer};
use serde_json::Value;

use crate::response::{
    money::MoneyView,
    schema::{boolean, count, id, object, of, string, time},
    text::Text,
    time::Time,
};

pub fn schema() -> Value {
    object([
        ("id", id("sku_")),
        ("sku_code", string()),
        ("name", string()),
        ("price", of("Money")),
        ("sellable", boolean()),
        ("listed?", boolean()),
        ("version", count()),
        ("log_index", count()),
        ("created_at", time()),
        ("updated_at", time()),
    ])
}

/// A SKU without its stock. Stock is a separate resource with its own version, so that the `ETag`
/// of each covers exactly what the response shows.
#[derive(Clone, Debug, Serialize)]
pub struct SkuView {
    id: Text<SkuId>,
    #[serde(flatten)]
    terms: TermsView,
    /// A stored response does not contain it, so a write shows it only if the request determines it.
    #[serde(skip_serializing_if = "Option::is_none")]
    listed: Option<bool>,
    version: u64,
    log_index: u64,
    created_at: Time,
    updated_at: Time,
}

#[derive(Clone, Debug)]
struct TermsView(Arc<SkuTerms>);

impl Serialize for TermsView {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        #[derive(Serialize)]
        struct View<'a> {
            sku_code: &'a str,
            name: &'a str,
            price: MoneyView,
            sellable: bool,
        }
        let SkuTerms { code, name, price, sellable } = &*self.0;
        View { sku_code: code, name, price: MoneyView::from(*price), sellable: *sellable }.serialize(serializer)
    }
}

impl SkuView {
    /// `log_index` is the index of the write's entry, or for a read, of the entry that last changed
    /// the SKU.
    pub fn new(sku: &Sku, log_index: u64) -> Self {
        Self {
            id: Text(sku.id),
            terms: TermsView(Arc::clone(&sku.terms)),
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
