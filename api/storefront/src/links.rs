//! Finds the page that a link from outside means: another spelling of an address, a redirect of the
//! merchant, or an address of Shopify, WooCommerce or Magento, in this order.
//!
//! **Invariants.** A chain is followed here, so a browser is redirected once, and a loop is a missing
//! page. Only the merchant's redirects name another host; a visitor supplies nothing but parameters.

use agora_api_base::{
    kinds::{FIXED_PAGES, REDIRECT_HOPS_MAX, Redirect},
    response::problem::ApiResult,
    shared::pages::{FormerPage, name_letters},
    state::ApiState,
    web::shop_address,
};
use agora_domain::{catalogue::slug_of, id::PrefixedId, shop::WebLink};
use agora_views::{ViewExtent, text::plain_spellings};

use crate::{
    rows::{CategoryLink, StoreRows, product_path},
    visit::Visit,
};

/// Maximum number of categories that are searched for a name.
const CATEGORIES_MAX: usize = 1_000;

/// Returns the address to which a visitor is redirected, if any.
pub fn destination(api: &ApiState, visit: &Visit, rows: &StoreRows) -> ApiResult<Option<String>> {
    let shop = shop_address(&visit.headers).unwrap_or_default().to_lowercase();
    let mut link = visit.requested();
    for hop in 0..=REDIRECT_HOPS_MAX {
        let Some(next) = next_link(api, rows, &link)? else { return Ok((hop > 0).then(|| link.encoded())) };
        link = next;
        if host(&link.origin) == host(&shop) {
            link.origin.clear();
        } else if !link.origin.is_empty() {
            return Ok(Some(link.encoded()));
        }
    }
    Ok(None)
}

fn host(origin: &str) -> &str {
    origin.rsplit('/').next().unwrap_or_default()
}

/// Returns the last part of the requested path, decoded.
pub fn last_name(visit: &Visit) -> String {
    visit.requested().key(0).rsplit('/').next().unwrap_or_default().to_owned()
}

/// Whether the requested path is that of a product in another shop, for which the tables may be read.
pub fn is_former_product(visit: &Visit) -> bool {
    let key = visit.requested().key(0);
    let parts: Vec<&str> = key.split('/').skip(1).collect();
    matches!(FormerPage::of(&parts), Some(FormerPage::Product(_) | FormerPage::Either(..)))
}

fn next_link(api: &ApiState, rows: &StoreRows, link: &WebLink) -> ApiResult<Option<WebLink>> {
    let key = link.key(0);
    let parts: Vec<&str> = key.split('/').skip(1).collect();
    let own = match parts[..] {
        ["p", name] => product(rows, name)?,
        ["pages", slug] => written(rows, slug)?,
        ["c", name] => match CategoryLink::id_in(name) {
            Some(id) => rows.category_path(id)?.and_then(|path| path.last().map(CategoryLink::path)),
            None => None,
        },
        ["o", _] => link.path().split('/').rfind(|part| !part.is_empty()).map(|number| format!("/o/{number}")),
        _ => FIXED_PAGES.contains(&key.as_str()).then(|| key.clone()),
    };
    match own {
        Some(path) if path != link.path() => return Ok(Some(link.at_path(&path))),
        // The home page may have redirects for its parameters.
        Some(path) if path != "/" => return Ok(None),
        _ => {}
    }
    if let Some(target) = Redirect::follow(link, &|from: &str| rows.redirect_target(from))? {
        return Ok(Some(target));
    }
    // One redirect of a category's id serves all its names.
    if let ["c", name] = parts[..]
        && let Some(path) = CategoryLink::id_in(name).map(|id| format!("/c/{}", id.uid()))
        && rows.redirect_target(&path)?.is_some()
    {
        return Ok(Some(link.at_path(&path)));
    }
    Ok(former_page(api, rows, &parts)?.map(|path| link.at_path(&path)))
}

/// Returns the path for an address of Shopify, WooCommerce or Magento.
fn former_page(api: &ApiState, rows: &StoreRows, parts: &[&str]) -> ApiResult<Option<String>> {
    match FormerPage::of(parts) {
        Some(FormerPage::Fixed(path)) => Ok(Some(path.to_owned())),
        Some(FormerPage::Product(name)) => former_product(api, rows, name),
        Some(FormerPage::Category(parent, name)) => category(rows, parent, name),
        Some(FormerPage::Either(parent, name)) => product_or_category(api, rows, parent, name),
        Some(FormerPage::Written(slug)) => written(rows, slug),
        Some(FormerPage::Legal(role)) => {
            Ok(rows.view().pages_with(&[role])?.pop().and_then(|link| Some(link.page?.path())))
        }
        None => Ok(None),
    }
}

fn written(rows: &StoreRows, slug: &str) -> ApiResult<Option<String>> {
    Ok(rows.view().page_at(slug)?.map(|(_, page)| page.path()))
}

fn product_or_category(
    api: &ApiState,
    rows: &StoreRows,
    parent: Option<&str>,
    name: &str,
) -> ApiResult<Option<String>> {
    match former_product(api, rows, name)? {
        Some(path) => Ok(Some(path)),
        None => category(rows, parent, name),
    }
}

/// Other shops write slugs without accents and apostrophes.
fn former_product(api: &ApiState, rows: &StoreRows, name: &str) -> ApiResult<Option<String>> {
    if let Some(path) = product(rows, name)? {
        return Ok(Some(path));
    }
    let plain = slug_of(name);
    // A former slug that was imported as a redirect.
    if rows.redirect_target(&format!("/p/{plain}"))?.is_some() {
        return Ok(Some(product_path(&plain)));
    }
    let found = api.tables.read_in(ViewExtent::Catalogue, |tables, _| {
        tables.products.with_plain_slug(&plain).map(|found| found.slug.clone())
    });
    found.flatten().map_or(Ok(None), |slug| product(rows, &slug))
}

fn product(rows: &StoreRows, name: &str) -> ApiResult<Option<String>> {
    let found = match rows.product(name)? {
        Some(product) => Some(product),
        None => rows.product(&slug_of(name))?,
    };
    Ok(found.map(|product| product_path(&product.content.slug)))
}

/// Returns the path of the highest visible category with a name, preferably one below `parent`,
/// and then one with the same accents.
fn category(rows: &StoreRows, parent: Option<&str>, name: &str) -> ApiResult<Option<String>> {
    let (name, parent) = (name_letters(name), parent.map(name_letters));
    if name.is_empty() {
        return Ok(None);
    }
    let mut all: Vec<(CategoryLink, Option<String>)> =
        rows.categories_below(None)?.into_iter().map(|link| (link, None)).collect();
    let fits = |own: &str, wanted: &str| own == wanted || plain_spellings(own).iter().any(|plain| plain == wanted);
    let (mut others, mut at) = (Vec::new(), 0);
    while let Some((link, above)) = all.get(at).cloned() {
        let own = name_letters(&link.own_name);
        if fits(&own, &name) {
            let is_placed = parent.as_deref().is_none_or(|parent| above.is_some_and(|above| fits(&above, parent)));
            if is_placed && own == name {
                return Ok(Some(link.path()));
            }
            others.push(((!is_placed, own != name), link.path()));
        }
        if all.len() < CATEGORIES_MAX {
            all.extend(rows.categories_below(Some(link.id))?.into_iter().map(|link| (link, Some(own.clone()))));
        }
        at += 1;
    }
    Ok(others.into_iter().min_by_key(|(rank, _)| *rank).map(|(_, path)| path))
}
