//! The search for products that the API and the storefront share, with up-to-date listings.

use std::sync::Arc;

use agora_actors::{GuestPricing, Shop, ShopRules};
use agora_domain::Uid;
use agora_views::{
    ShopTables,
    products::{Facet, ListScope, ProductMatches, ProductQuery, ProductSorting},
};

use crate::response::problem::ApiResult;

/// Number of variants that are priced before the tables are released for their follower and other lists.
const CHUNK_VARIANTS: usize = 2_000;
/// Maximum number of chunks for one request. The last one takes all that is left.
const CHUNKS_MAX: usize = 500;

/// The page that a request selects.
pub struct ProductSearch {
    pub selection: ProductQuery,
    pub within: Option<ListScope>,
    pub sorting: (ProductSorting, bool),
    pub after: Option<(Uid, Option<i64>)>,
    pub limit: usize,
    pub facets: Vec<Facet>,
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
        let (sorting, _) = self.sorting;
        if self.selection.needs_listings(sorting) {
            let rows = shop.read_local()?;
            let pricing = || GuestPricing::new(Arc::clone(rules), &rows, shop.now_ms());
            if sorting == ProductSorting::Price
                && let Some((id, None)) = self.after
            {
                products.refresh_listings(&[id.0], &tables.skus, &rows, pricing()?)?;
            }
            if !products.refresh_all_listings(variants_max, &tables.skus, &rows, pricing()?)? {
                return Ok(None);
            }
        }
        let within = self.within.as_ref();
        Ok(Some(products.search_within(within, &self.selection, self.sorting, self.after, self.limit, &self.facets)))
    }
}
