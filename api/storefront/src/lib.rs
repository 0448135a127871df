//! The storefront: the pages that buyers see at `/`, rendered as HTML by every node.
//!
//! The catalogue is complete without JavaScript; buying is done by scripts that use the API.
//!
//! Pages need no key, contain only what all buyers may see, and are made from this node's rows,
//! which are at most a few seconds old. The work for a page is limited, as is the number of pages
//! that are made at the same time, so that orders are not delayed.
//!
//! | module | subject |
//! |---|---|
//! | [`visit`] | the request: address, parameters, language |
//! | [`language`], [`texts`], [`formats`] | the choice of a language, its texts, and how it writes amounts and times |
//! | [`links`] | where other addresses lead |
//! | [`rows`], [`offers`] | what pages show |
//! | [`layout`], [`tiles`], [`price`] | what pages have in common |
//! | [`lists`] with [`list_choice`], [`product`] with [`terms`], [`buying`], [`sitemap`] | the pages |
//! | [`assets`] | style sheets, scripts, typeface |

mod assets;
mod buying;
mod language;
mod layout;
mod links;
mod list_choice;
mod lists;
mod offers;
mod product;
mod rows;
mod sitemap;
mod terms;
mod texts;
mod tiles;
mod visit;

use std::{sync::Arc, time::Duration};

use agora_api_base::{
    access::auth::Principal,
    endpoint::unknown_path,
    request::query::SEARCH_CHARS_MAX,
    response::{
        problem::{ApiResult, Code, Problem},
        reply::retry_after,
        tables::catch_up,
    },
    shared::product_search::{ProductMatches, ProductSearch},
    state::ApiState,
    web,
};
use agora_domain::{Uid, catalogue::slug_of, id::PrefixedId};
use agora_views::{Closeness, ViewExtent};
use axum::{
    Router,
    body::Body,
    extract::{FromRequestParts, RawPathParams, Request},
    middleware::{Next, from_fn},
    response::Response,
    routing::any,
};
use http::{
    HeaderValue, Method, StatusCode,
    header::{ACCEPT, AUTHORIZATION, CACHE_CONTROL, CONTENT_LANGUAGE, LOCATION, RETRY_AFTER, SET_COOKIE, VARY},
};
use maud::Markup;
use tokio::{sync::Semaphore, time::Instant};

use self::{
    buying::BuyingPage,
    layout::{PageHead, ShopFrame},
    list_choice::ListChoice,
    lists::TilePage,
    product::ProductPageContent,
    rows::{CategoryLink, ProductId, StoreRows, TILES_MAX, product_path},
    visit::Visit,
};

/// Maximum number of pages that a node makes at the same time. The others wait, so that visitors leave
/// processors for orders.
const PAGES_AT_ONCE_MAX: usize = 2;
/// Maximum time that a page waits for others.
const PATIENCE: Duration = Duration::from_secs(3);
/// Number of products that are shown below another one.
const RELATED_MAX: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum StorePage {
    Home,
    Category,
    Product,
    Search,
    Buying(BuyingPage),
    Sitemap,
    Robots,
    Asset,
    /// Any other path outside `/api/`.
    Nowhere,
    /// In place of a file that cannot be read now.
    Unavailable,
}

/// Longer paths that no route has are counted under this template, too.
const ANY_PAGE: &str = "/{page}";
/// Path templates of the storefront. The metrics count requests under them.
const PAGES: [(&str, StorePage); 12] = [
    ("/", StorePage::Home),
    ("/c/{category}", StorePage::Category),
    ("/p/{slug}", StorePage::Product),
    ("/search", StorePage::Search),
    ("/cart", StorePage::Buying(BuyingPage::Cart)),
    ("/checkout", StorePage::Buying(BuyingPage::Checkout)),
    ("/o/{order_no}", StorePage::Buying(BuyingPage::Order)),
    ("/account", StorePage::Buying(BuyingPage::Account)),
    ("/sitemap.xml", StorePage::Sitemap),
    ("/robots.txt", StorePage::Robots),
    ("/assets/{*file}", StorePage::Asset),
    (ANY_PAGE, StorePage::Nowhere),
];

#[derive(Clone)]
pub struct Storefront {
    api: ApiState,
    at_once: Arc<Semaphore>,
}

impl Storefront {
    pub fn new(api: &ApiState) -> Self {
        Self { api: api.clone(), at_once: Arc::new(Semaphore::new(PAGES_AT_ONCE_MAX)) }
    }

    pub fn router(&self) -> Router {
        let mut router = Router::new();
        for (path, kind) in PAGES {
            let (shop, metrics) = (self.clone(), self.api.metrics.route("GET", path));
            let answer = move |request: Request| {
                let (shop, metrics) = (shop.clone(), Arc::clone(&metrics));
                async move {
                    let started = Instant::now();
                    let response = answer(&shop.api, shop.at_once, kind, request).await;
                    metrics.observe(response.status(), started.elapsed());
                    response
                }
            };
            router = router.route(path, any(answer));
        }
        router
    }

    /// Answers the paths that no route has: visitors with a page, programs with an error of the API.
    pub fn as_fallback_of(&self, router: Router) -> Router {
        let (shop, metrics) = (self.clone(), self.api.metrics.route("GET", ANY_PAGE));
        router.fallback(move |request: Request| {
            let (shop, metrics) = (shop.clone(), Arc::clone(&metrics));
            async move {
                if !is_of_visitor(&request) {
                    return unknown_path(shop.api, request).await;
                }
                let started = Instant::now();
                let response = answer(&shop.api, shop.at_once, StorePage::Nowhere, request).await;
                metrics.observe(response.status(), started.elapsed());
                response
            }
        })
    }

    /// Replaces the errors of routes for files by pages, if a browser would show them.
    pub fn with_error_pages(&self, files: Router) -> Router {
        let shop = self.clone();
        files.route_layer(from_fn(move |request: Request, next: Next| shop.clone().file_or_page(request, next)))
    }

    async fn file_or_page(self, request: Request, next: Next) -> Response {
        if !accepts_page(&request) {
            return next.run(request).await;
        }
        let (parts, body) = request.into_parts();
        let response = next.run(Request::from_parts(parts.clone(), body)).await;
        let kind = match response.status() {
            status if status.is_client_error() => StorePage::Nowhere,
            status if status.is_server_error() => StorePage::Unavailable,
            _ => return response,
        };
        answer(&self.api, self.at_once, kind, Request::from_parts(parts, Body::empty())).await
    }
}

/// Whether a browser will show the response as a page.
fn accepts_page(request: &Request) -> bool {
    request.headers().get(ACCEPT).and_then(|types| types.to_str().ok()).is_some_and(|types| types.contains("text/html"))
}

/// Crawlers do not always ask for HTML, so every read without a key counts too, except a monitor's.
fn is_of_visitor(request: &Request) -> bool {
    let is_read =
        matches!(*request.method(), Method::GET | Method::HEAD) && !request.headers().contains_key(AUTHORIZATION);
    let path = request.uri().path();
    !path.starts_with("/api/") && ((is_read && !path.starts_with("/metrics/")) || accepts_page(request))
}

/// What a request leads to.
enum Shown {
    Page(StatusCode, Box<PageHead>, Markup),
    /// The page has another address.
    Moved(String),
    Sitemap(String),
}

async fn answer(api: &ApiState, at_once: Arc<Semaphore>, kind: StorePage, request: Request) -> Response {
    // A browser may still send a form of the former shop.
    if !accepts_page(&request)
        && let Some(refusal) = web::refuse_writing(request.method(), "the pages of the shop can only be read\n")
    {
        return refusal;
    }
    if kind == StorePage::Asset {
        let file = assets::serve(&request);
        if file.status() != StatusCode::NOT_FOUND || !accepts_page(&request) {
            return file;
        }
    }
    let (mut parts, _) = request.into_parts();
    let name = match RawPathParams::from_request_parts(&mut parts, &()).await {
        Ok(params) => params.iter().next().map(|(_, value)| value.to_owned()).unwrap_or_default(),
        // No page has a name that is not UTF-8.
        Err(_) => String::new(),
    };
    let counted = api.limits.count(Principal::Anyone, &parts.headers, &parts.extensions);
    // If the rules cannot be read, the page that says so is in English.
    let visit = Visit::new(parts, api.shop.rules().map(|rules| rules.languages.clone()).unwrap_or_default());
    if kind == StorePage::Robots {
        return web::serve_text(&visit.headers, StatusCode::OK, "text/plain; charset=utf-8", sitemap::robots(&visit));
    }
    if visit.address_bytes() > api.config.uri_bytes_max {
        let problem = Problem::new(Code::UriTooLong, "the address of a page of the shop is too long");
        return failed(api, &visit, &problem);
    }
    if let Err(problem) = counted {
        return failed(api, &visit, &problem);
    }
    if kind == StorePage::Search
        || (kind == StorePage::Category && !ListChoice::of(&visit, "").is_plain())
        || (kind == StorePage::Nowhere && links::is_former_product(&visit))
    {
        catch_up(api, ViewExtent::Catalogue, api.status().applied, 0).await;
    }
    let Ok(Ok(permit)) = tokio::time::timeout(PATIENCE, at_once.acquire_owned()).await else {
        return failed(api, &visit, &Problem::new(Code::Overloaded, "too many pages are being made"));
    };
    let rows = match StoreRows::recent_view(api).await {
        Ok(rows) => rows,
        Err(problem) => return failed(api, &visit, &problem),
    };
    let shared = api.clone();
    let made = tokio::task::spawn_blocking(move || {
        // Held until the page is made, also if the client has gone.
        let _permit = permit;
        let response = StoreRows::new(&shared, rows).and_then(|rows| make(&shared, kind, &name, &visit, &rows));
        response.unwrap_or_else(|problem| failed(&shared, &visit, &problem))
    });
    made.await.unwrap_or_else(|error| {
        tracing::error!(%error, "a page of the storefront failed");
        web::respond(StatusCode::INTERNAL_SERVER_ERROR, "this page failed: try again later\n".into())
    })
}

fn make(api: &ApiState, kind: StorePage, name: &str, visit: &Visit, rows: &StoreRows) -> ApiResult<Response> {
    let shop = ShopFrame::read(rows)?;
    let after = visit.parameter("after").and_then(|id| ProductId::parse_prefixed(&id).ok());
    let shown = match kind {
        StorePage::Home => {
            page(lists::home(visit, &shop, &TilePage::of_newest(rows.newest(None, after, TILES_MAX)?, after)))
        }
        StorePage::Category => category(api, visit, &shop, rows, name, after)?,
        StorePage::Product => product(visit, &shop, rows, name)?,
        StorePage::Search => search(api, visit, &shop, rows, after)?,
        StorePage::Buying(which) => page(buying::page(visit, which, rows)?),
        StorePage::Sitemap => Shown::Sitemap(sitemap::sitemap(visit, rows, after)?),
        StorePage::Unavailable => return Err(Problem::new(Code::Overloaded, "the file cannot be read now")),
        StorePage::Robots | StorePage::Asset | StorePage::Nowhere => {
            missing(visit, &shop, rows, &links::last_name(visit))?
        }
    };
    let is_missing = matches!(&shown, Shown::Page(status, ..) if *status == StatusCode::NOT_FOUND);
    if (is_missing || kind == StorePage::Home)
        && let Some(address) = links::destination(api, visit, rows)?
    {
        return Ok(moved(&address));
    }
    Ok(match shown {
        Shown::Page(status, head, main) => respond(visit, status, layout::page(visit, &shop, &head, &main)),
        Shown::Moved(address) => moved(&address),
        Shown::Sitemap(text) => cached(web::serve_text(&visit.headers, StatusCode::OK, "application/xml", text)),
    })
}

fn page((head, main): (PageHead, Markup)) -> Shown {
    Shown::Page(StatusCode::OK, Box::new(head), main)
}

fn category(
    api: &ApiState,
    visit: &Visit,
    shop: &ShopFrame,
    rows: &StoreRows,
    name: &str,
    after: Option<ProductId>,
) -> ApiResult<Shown> {
    let Some(id) = CategoryLink::id_in(name) else { return missing(visit, shop, rows, name) };
    let Some(path) = rows.category_path(id)? else { return missing(visit, shop, rows, "") };
    let address = path.last().map(CategoryLink::path).unwrap_or_default();
    if address != format!("/c/{}", visit::encoded(name)) {
        return Ok(Shown::Moved(visit.requested().at_path(&address).encoded()));
    }
    let below = rows.categories_below(Some(id))?;
    let choice = ListChoice::of(visit, "");
    let tiles = if choice.is_plain() {
        TilePage::of_newest(rows.newest(Some(id), after, TILES_MAX)?, after)
    } else {
        let within = Some(rows.subtree(id)?.into_iter().map(PrefixedId::uid).collect());
        find(api, rows, &ProductSearch { within, ..choice.search(visit, after) })?.0
    };
    Ok(page(lists::category(visit, shop, &path, &below, choice, &tiles)))
}

fn product(visit: &Visit, shop: &ShopFrame, rows: &StoreRows, name: &str) -> ApiResult<Shown> {
    let Some(product) = rows.product(name)? else {
        let is_id = ProductId::parse_prefixed(name).is_ok();
        return missing(visit, shop, rows, if is_id { "" } else { name });
    };
    if product.content.slug != name {
        return Ok(Shown::Moved(visit.requested().at_path(&product_path(&product.content.slug)).encoded()));
    }
    let mut categories = Vec::new();
    for id in &product.content.category_ids {
        if let Some(path) = rows.category_path(*id)? {
            categories = path;
            break;
        }
    }
    let related = match categories.last() {
        Some(category) => rows.newest(Some(category.id), None, RELATED_MAX + 1)?.0,
        None => Vec::new(),
    };
    let related: Vec<_> = related.into_iter().filter(|tile| tile.id != product.id).take(RELATED_MAX).collect();
    let view = ProductPageContent {
        product: &product,
        categories: &categories,
        related: &related,
        rules: &rows.offers.rules,
        announces_stock: rows.announces_stock,
    };
    Ok(page(product::product_page(visit, shop, &view)))
}

fn search(
    api: &ApiState,
    visit: &Visit,
    shop: &ShopFrame,
    rows: &StoreRows,
    after: Option<ProductId>,
) -> ApiResult<Shown> {
    let text: String = visit.parameter("q").unwrap_or_default().trim().chars().take(SEARCH_CHARS_MAX).collect();
    let choice = ListChoice::of(visit, &text);
    let (tiles, found) = find(api, rows, &choice.search(visit, after))?;
    Ok(page(lists::search(visit, shop, choice, found.page.count, found.closeness == Closeness::Exact, &tiles)))
}

fn find(api: &ApiState, rows: &StoreRows, search: &ProductSearch) -> ApiResult<(TilePage, ProductMatches)> {
    for variants_max in ProductSearch::chunks() {
        // Other lists share the listings, so older rules would outdate them again.
        let rules = api.shop.rules()?;
        // Builds the index of the rules while the tables are not locked.
        rules.unit_prices();
        let read =
            api.tables.read_in(ViewExtent::Catalogue, |tables, _| search.read(tables, &api.shop, &rules, variants_max));
        let read = read.ok_or_else(|| Problem::new(Code::Syncing, "the search is still being prepared"))?;
        if let Some(found) = read? {
            let tiles = rows.tiles(found.page.ids.iter().copied().map(Uid))?;
            let next = found.next.map(|(last, price)| (ProductId::from(last), price));
            return Ok((TilePage { tiles, next, is_continued: search.after.is_some() }, found));
        }
    }
    Err(Problem::new(Code::Internal, "the last chunk has left prices outdated"))
}

/// `name` is the last part of the address.
fn missing(visit: &Visit, shop: &ShopFrame, rows: &StoreRows, name: &str) -> ApiResult<Shown> {
    let text: String = slug_of(name).replace('-', " ");
    let (tiles, _) = rows.newest(None, None, RELATED_MAX)?;
    let tiles = TilePage { tiles, next: None, is_continued: false };
    let (head, main) = lists::missing(visit, shop, Some(text.as_str()).filter(|text| !text.is_empty()), &tiles);
    Ok(Shown::Page(StatusCode::NOT_FOUND, Box::new(head), main))
}

/// Returns an error page. Reads no rows.
fn failed(api: &ApiState, visit: &Visit, problem: &Problem) -> Response {
    let status = problem.code.status();
    let (title, advice) = match status {
        StatusCode::URI_TOO_LONG => (
            visit.say("This address is too long", "地址过长"),
            visit.say("Search for fewer words.", "请缩短搜索内容。"),
        ),
        StatusCode::TOO_MANY_REQUESTS => (
            visit.say("Too many pages in a short time", "访问过于频繁"),
            visit.say("Please wait a moment, then load this page again.", "请稍候片刻，再刷新页面。"),
        ),
        StatusCode::INTERNAL_SERVER_ERROR => (
            visit.say("Something went wrong", "出错了"),
            visit.say("This is our fault. Please try again later.", "这是我们的问题，请稍后再试。"),
        ),
        _ => (
            visit.say("The shop is busy", "商店暂时繁忙"),
            visit.say("Please load this page again in a moment.", "请稍后刷新页面。"),
        ),
    };
    if status == StatusCode::INTERNAL_SERVER_ERROR {
        tracing::error!(detail = %problem.detail, "a page of the storefront failed");
    }
    let settings = api.shop.default_settings();
    let shop = ShopFrame {
        name: settings.name.unwrap_or_default(),
        currency: settings.currency,
        time_zone: None,
        takes_orders: false,
        categories: Vec::new(),
    };
    let (head, main) = lists::failure(title, advice);
    let mut response = respond(visit, status, layout::page(visit, &shop, &head, &main));
    let headers = response.headers_mut();
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    if status == StatusCode::SERVICE_UNAVAILABLE {
        headers.insert(RETRY_AFTER, HeaderValue::from_static("5"));
    } else if let Some(delay) = problem.retry_after {
        headers.insert(RETRY_AFTER, retry_after(delay));
    }
    response
}

fn respond(visit: &Visit, status: StatusCode, page: String) -> Response {
    let mut response = cached(web::serve_text(&visit.headers, status, "text/html; charset=utf-8", page));
    let headers = response.headers_mut();
    headers.insert(CONTENT_LANGUAGE, HeaderValue::from_static(visit.language.tag()));
    headers.insert(VARY, HeaderValue::from_static("accept-encoding, accept-language, cookie"));
    if let Some(cookie) = visit.new_cookie().and_then(|cookie| HeaderValue::try_from(cookie).ok()) {
        headers.insert(SET_COOKIE, cookie);
        headers.insert(CACHE_CONTROL, HeaderValue::from_static("private, no-cache"));
    }
    response
}

/// Lets browsers and proxies use a response again for a few seconds, then ask whether it has changed.
fn cached(mut response: Response) -> Response {
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("public, max-age=5"));
    response
}

/// Redirects to the current address. A category may get its old name back, so this is not kept for
/// long.
fn moved(address: &str) -> Response {
    let mut response = cached(web::respond(StatusCode::MOVED_PERMANENTLY, "this page has another address\n".into()));
    if let Ok(address) = HeaderValue::try_from(address) {
        response.headers_mut().insert(LOCATION, address);
    }
    response
}
