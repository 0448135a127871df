//! `/sitemap.xml` and `/robots.txt`, for search engines.
//!
//! A shop with many products has several sitemaps, and the first address lists them. Each begins after
//! the last product of the one before. A page is listed with the addresses that it names as its
//! alternates, each of which is its own canonical address.

use agora_api_base::response::problem::ApiResult;
use agora_domain::Uid;
use maud::{Html, html};

use crate::{
    rows::{ProductId, StoreRows},
    visit::Visit,
};

/// Number of products in one sitemap.
const PRODUCTS_MAX: usize = 1_000;
/// Maximum number of sitemaps. Older products are only found through the pages of their categories.
const SITEMAPS_MAX: usize = 50;

const XML: Html = Html::from_already_escaped_const("<?xml version=\"1.0\" encoding=\"UTF-8\"?>");
const NAMESPACE: &str = "http://www.sitemaps.org/schemas/sitemap/0.9";

/// Returns the rules for crawlers. Searches, orders and filters would give them addresses without end.
pub fn robots(visit: &Visit) -> String {
    let sitemap = visit.complete("/sitemap.xml", &[], None);
    let views = ["sort", "available", "filter", "price_min", "price_max", "reviews", "picture"];
    let views = views.map(|name| format!("Disallow: /*?*{name}=\n")).concat();
    format!("User-agent: *\nDisallow: /api/\nDisallow: /console\nDisallow: /search\n{views}\nSitemap: {sitemap}\n")
}

/// An id that is higher than those of all products: the first sitemap begins after it.
fn highest() -> ProductId {
    Uid(u128::MAX).into()
}

/// Returns the sitemap after the product `after`, or else a list of sitemaps if one is not enough.
pub fn sitemap(visit: &Visit, rows: &StoreRows, after: Option<ProductId>) -> ApiResult<String> {
    if let Some(after) = after {
        return urls(visit, rows, &rows.product_ids(Some(after), PRODUCTS_MAX)?, after == highest());
    }
    let ids = rows.product_ids(None, PRODUCTS_MAX * SITEMAPS_MAX)?;
    if ids.len() <= PRODUCTS_MAX {
        return urls(visit, rows, &ids, true);
    }
    let ends = ids.chunks(PRODUCTS_MAX).filter_map(|part| part.last().copied());
    let starts = [highest()].into_iter().chain(ends).take(ids.len().div_ceil(PRODUCTS_MAX));
    let list = html! {
        (XML)
        sitemapindex xmlns=(NAMESPACE) {
            @for start in starts {
                sitemap { loc { (visit.complete("/sitemap.xml", &[("after", &start.to_string())], None)) } }
            }
        }
    };
    Ok(list.into_string())
}

/// Returns a sitemap of some products. The first one also has the home page, the categories and the
/// merchant's pages.
fn urls(visit: &Visit, rows: &StoreRows, ids: &[ProductId], is_first: bool) -> ApiResult<String> {
    let categories = if is_first { rows.categories_below(None)? } else { Vec::new() };
    let pages = if is_first { rows.view().published_pages()? } else { Vec::new() };
    let mut products = Vec::with_capacity(ids.len());
    for id in ids {
        products.extend(rows.product_address(*id)?);
    }
    let url = |path: &str, changed_ms: Option<i64>| {
        let day = changed_ms.and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
        html! {
            @for version in visit.versions() {
                url {
                    loc { (visit.complete(path, &[], version)) }
                    @if let Some(day) = day { lastmod { (day.strftime("%Y-%m-%d")) } }
                }
            }
        }
    };
    let list = html! {
        (XML)
        urlset xmlns=(NAMESPACE) {
            @if is_first { (url("/", None)) }
            @for category in &categories { (url(&category.path(), None)) }
            @for (_, page) in &pages { (url(&page.path(), None)) }
            @for (path, changed_ms) in &products { (url(path, Some(*changed_ms))) }
        }
    };
    Ok(list.into_string())
}
