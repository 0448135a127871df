//! The product and the category of each SKU, which a node remembers between reports.
//!
//! Reading them takes longer than summing a year. The store of facts tells which products have changed.

use std::sync::Arc;

use agora_api_base::{config::ApiConfig, parts::Part};
use agora_domain::{SkuId, Uid};
use agora_facts::FactStore;
use agora_views::id_hash::IdMap;
use parking_lot::Mutex;

/// Maximum number of SKUs that are remembered, by the node and by each reader. They take about 50 MB.
const SKUS_MAX: usize = 450_000;

#[derive(Clone)]
pub struct SkuPlace {
    /// Its present product, or else the one from which it was removed.
    pub product: Option<Uid>,
    pub is_variant: bool,
    /// The product's first.
    pub category: Option<Uid>,
    pub other_categories: Option<Arc<[Uid]>>,
    pub counts_stock: bool,
}

#[derive(Default)]
struct RememberedPlaces {
    /// The places are right at this log index, or at a later one.
    index: u64,
    places: Arc<IdMap<SkuId, SkuPlace>>,
}

#[derive(Clone)]
pub struct NodePlaces(Arc<Mutex<RememberedPlaces>>);

impl Part for NodePlaces {
    fn new(_: &ApiConfig) -> Self {
        Self(Arc::default())
    }
}

/// Returns whether a place is still right. `changed` is `None` if the changes are unknown.
fn has_stayed(place: &SkuPlace, changed: Option<&[Uid]>) -> bool {
    // Any product can have received a SKU that had none.
    let product = place.product.filter(|_| place.is_variant);
    changed.is_some_and(|ids| product.map_or(ids.is_empty(), |product| ids.binary_search(&product).is_err()))
}

impl NodePlaces {
    /// Returns the places for a reader of the rows at `index`.
    pub fn at(&self, store: &FactStore, index: u64) -> KnownPlaces {
        let (mut node, mut earlier) = (self.0.lock(), Arc::default());
        // A store that is behind the rows does not know all changes.
        if store.changed_products(index).is_some() {
            let changed = store.changed_products(node.index);
            if changed.as_ref().is_none_or(|ids| !ids.is_empty()) {
                Arc::make_mut(&mut node.places).retain(|_, place| has_stayed(place, changed.as_deref()));
            }
            node.index = node.index.max(index);
            earlier = Arc::clone(&node.places);
        }
        KnownPlaces { node: self.clone(), store: store.clone(), index, earlier, added: IdMap::default() }
    }
}

/// The places that one reader knows. The node receives the added ones when it is dropped.
pub struct KnownPlaces {
    node: NodePlaces,
    store: FactStore,
    index: u64,
    earlier: Arc<IdMap<SkuId, SkuPlace>>,
    added: IdMap<SkuId, SkuPlace>,
}

impl KnownPlaces {
    pub fn get(&self, sku: SkuId) -> Option<SkuPlace> {
        self.earlier.get(&sku).or_else(|| self.added.get(&sku)).cloned()
    }

    pub fn add(&mut self, sku: SkuId, place: SkuPlace) {
        if self.added.len() < SKUS_MAX {
            self.added.insert(sku, place);
        }
    }
}

impl Drop for KnownPlaces {
    fn drop(&mut self) {
        if self.added.is_empty() {
            return;
        }
        // A map that is still shared would be copied.
        self.earlier = Arc::default();
        let mut node = self.node.0.lock();
        let changed = self.store.changed_products(self.index);
        let places = Arc::make_mut(&mut node.places);
        let room = SKUS_MAX.saturating_sub(places.len());
        places.extend(self.added.drain().filter(|(_, place)| has_stayed(place, changed.as_deref())).take(room));
    }
}
