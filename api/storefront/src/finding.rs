//! Lists from the index of products. Only those with a search text, a filter or an order cannot do without it.

use std::time::Duration;

use agora_actors::ReadView;
use agora_api_base::{
    response::problem::{ApiResult, Code, Problem},
    shared::product_search::ProductSearch,
    state::ApiState,
};
use agora_domain::{Uid, catalogue::Product, document::ListKey, id::PrefixedId};
use agora_views::{
    Closeness, ViewExtent,
    products::{ProductMatches, ProductSorting},
    sorted_page,
    sorting::row_before_page,
};

use crate::{
    filters,
    rows::{CategoryId, ProductId, StoreRows},
    tiles::TilePage,
};

/// Maximum number of variants that are priced to sort a list by a customer's own prices. A longer
/// list has the order of the guests' prices, which the index keeps.
const OWN_ORDER_VARIANTS_MAX: usize = 1_000;
/// Maximum time that a page waits for the index before it is made from the rows alone.
const INDEX_PATIENCE: Duration = Duration::from_millis(5);

pub struct FoundTiles {
    pub page: TilePage,
    /// False if the products match only a corrected text, or a part of it.
    pub is_exact: bool,
}

/// Lets the index reach the rows of a page. It is not built for a shop without products.
pub async fn wake_index(api: &ApiState, rows: &ReadView) {
    let has_products = rows.document_ids::<Product>(ListKey::ALL, None, false).next().is_some();
    if has_products {
        api.tables.reach_in(ViewExtent::Catalogue, rows.index(), INDEX_PATIENCE).await;
    }
}

/// Like [`find`] for the newest products, which come from the rows if the index is older or missing.
pub fn newest(
    api: &ApiState,
    rows: &StoreRows,
    category: Option<CategoryId>,
    search: ProductSearch,
) -> ApiResult<TilePage> {
    if rows.is_indexed() {
        return Ok(find(api, rows, category, search)?.page);
    }
    let after = search.after.map(|(id, _)| ProductId::from(id));
    let page = TilePage::of_newest(rows.newest(category, after, search.limit)?, after);
    if api.tables.read_in(ViewExtent::Catalogue, |_, _| ()).is_none() {
        return Ok(page);
    }
    with_overview(rows, page, in_index(api, &within(rows, category, search)?)?)
}

fn within(rows: &StoreRows, category: Option<CategoryId>, mut search: ProductSearch) -> ApiResult<ProductSearch> {
    let is_featured = search.sorting.0 == ProductSorting::Relevance && search.selection.text.is_empty();
    let scope = search.within.get_or_insert_default();
    scope.category = category.map(PrefixedId::uid);
    scope.fields = rows.offers.rules.fields.filters().map(|field| field.key.clone()).collect();
    scope.first = rows.product_order(category.filter(|_| is_featured))?;
    Ok(search)
}

fn with_overview(rows: &StoreRows, page: TilePage, found: ProductMatches) -> ApiResult<TilePage> {
    let mut properties = found.properties;
    filters::translate(rows, &mut properties)?;
    let previous = found.previous.map(|(last, key)| (ProductId::from(last), key));
    Ok(TilePage { previous, count: Some(found.page.count), properties, ..page })
}

/// Returns a page of products, only of a `category` and the visible ones below it if one is given.
pub fn find(
    api: &ApiState,
    rows: &StoreRows,
    category: Option<CategoryId>,
    search: ProductSearch,
) -> ApiResult<FoundTiles> {
    let search = within(rows, category, search)?;
    let found = match by_own_prices(api, rows, &search)? {
        Some(found) => found,
        None => in_index(api, &search)?,
    };
    let tiles = rows.tiles(found.page.ids.iter().copied().map(Uid))?;
    let next = found.next.map(|(last, key)| (ProductId::from(last), key));
    let page = TilePage { tiles, next, is_continued: search.after.is_some(), ..TilePage::default() };
    let is_exact = found.closeness == Closeness::Exact;
    Ok(FoundTiles { page: with_overview(rows, page, found)?, is_exact })
}

fn in_index(api: &ApiState, search: &ProductSearch) -> ApiResult<ProductMatches> {
    for variants_max in ProductSearch::chunks() {
        // Other lists share the listings, so older rules would outdate them again.
        let rules = api.shop.rules()?;
        // Builds the index of the rules while the tables are not locked.
        rules.unit_prices();
        let read =
            api.tables.read_in(ViewExtent::Catalogue, |tables, _| search.read(tables, &api.shop, &rules, variants_max));
        let read = read.ok_or_else(|| Problem::new(Code::Syncing, "the search is still being prepared"))?;
        if let Some(found) = read? {
            return Ok(found);
        }
    }
    Err(Problem::new(Code::Internal, "the last chunk has left prices outdated"))
}

/// Returns `None` if the order of the index applies.
fn by_own_prices(api: &ApiState, rows: &StoreRows, search: &ProductSearch) -> ApiResult<Option<ProductMatches>> {
    let (sorting, descending) = search.sorting;
    if sorting != ProductSorting::Price || rows.offers.customer.is_none() || !rows.offers.has_member_prices {
        return Ok(None);
    }
    let whole = ProductSearch {
        selection: search.selection.clone(),
        within: search.within.clone(),
        sorting: (ProductSorting::Created, true),
        after: None,
        limit: OWN_ORDER_VARIANTS_MAX,
        facets: Vec::new(),
    };
    let all = in_index(api, &whole)?;
    let prices = if all.page.more { None } else { rows.tile_prices(&all.page.ids, OWN_ORDER_VARIANTS_MAX)? };
    let Some(prices) = prices else { return Ok(None) };
    // As in the index, products without a price come last.
    let last_key = if descending { i64::MIN } else { i64::MAX };
    let key = |id: u128| prices.get(&id).copied().flatten().map_or(last_key, |price| price.minor);
    let after = search.after.map(|(id, known)| (known.unwrap_or_else(|| key(id.0)), id.0));
    let keys = || prices.keys().map(|id| (key(*id), *id));
    let page = sorted_page(keys(), descending, after, search.limit);
    let place = |id: u128| (Uid(id), Some(key(id)));
    let next = page.ids.last().copied().filter(|_| page.more).map(place);
    let previous = after.and_then(|last| row_before_page(keys(), descending, last, search.limit)).map(place);
    Ok(Some(ProductMatches { page, next, previous, ..all }))
}
