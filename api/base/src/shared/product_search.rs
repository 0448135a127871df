//! The search for products that the API and the storefront share, with up-to-date listings.

use std::{collections::BTreeSet, sync::Arc};

use agora_actors::{GuestPricing, Shop, ShopRules};
use agora_domain::Uid;
use agora_views::{
    Closeness, ShopTables, SortedPage,
    products::{Facet, FacetCounts, ProductQuery, ProductSorting},
};

use crate::{request::cursor::now_ms, response::problem::ApiResult};

/// Number of variants that are priced before the tables are released for their follower and other lists.
const CHUNK_VARIANTS: usize = 2_000;
/// Maximum number of chunks for one request. The last one takes all that is left.
const CHUNKS_MAX: usize = 500;

/// The page that a request selects.
pub struct ProductSearch {
    pub selection: ProductQuery,
    /// Categories of which a product must have one. Those below them do not count.
    pub within: Option<BTreeSet<Uid>>,
    pub sorting: (ProductSorting, bool),
    pub after: Option<(Uid, Option<i64>)>,
    pub limit: usize,
    pub facets: Vec<Facet>,
}

pub struct ProductMatches {
    pub page: SortedPage,
    pub facets: Vec<FacetCounts>,
    /// The last product if more follow, and its key in a list by price.
    pub next: Option<(Uid, Option<i64>)>,
    pub closeness: Closeness,
}

impl ProductSearch {
    /// Returns `variants_max` for each call of [`Self::read`].
    pub fn chunks() -> impl Iterator<Item = usize> {
        std::iter::repeat_n(CHUNK_VARIANTS, CHUNKS_MAX - 1).chain([usize::MAX])
    }

    /// Returns `None` if listings may still be outdated after `variants_max` variants were priced.
    /// Refreshes only the listings that decide which products are on the page.
    ///
    /// # Errors
    /// Storage errors.
    pub fn read(
        &self,
        tables: &ShopTables,
        shop: &Shop,
        rules: &Arc<ShopRules>,
        variants_max: usize,
    ) -> ApiResult<Option<ProductMatches>> {
        let products = &tables.products;
        let (sorting, descending) = self.sorting;
        let is_by_price = sorting == ProductSorting::Price;
        if self.selection.needs_listings(sorting) {
            let rows = shop.read_local()?;
            let pricing = || GuestPricing::new(Arc::clone(rules), &rows, now_ms());
            if is_by_price && let Some((id, None)) = self.after {
                products.refresh_listings(&[id.0], &tables.skus, &rows, pricing()?)?;
            }
            if !products.refresh_all_listings(variants_max, &tables.skus, &rows, pricing()?)? {
                return Ok(None);
            }
        }
        let within = self.within.as_ref();
        let (page, facets, closeness) =
            products.search_within(within, &self.selection, self.sorting, self.after, self.limit, &self.facets);
        let last = page.ids.last().filter(|_| page.more).and_then(|id| products.get(Uid(*id)));
        let next = last.map(|last| (last.id, is_by_price.then(|| last.price_key(descending))));
        Ok(Some(ProductMatches { page, facets, next, closeness }))
    }
}
