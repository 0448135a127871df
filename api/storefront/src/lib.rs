//! The storefront: the pages that buyers see at `/`, rendered as HTML by every node.
//!
//! The catalogue is complete without JavaScript; buying is done by scripts that use the API.
//!
//! Pages need no key, contain only what all buyers may see, and are made from this node's rows,
//! which are at most a few seconds old. With a customer's token, the catalogue has that customer's
//! prices. The work for a page is limited, as is the number of pages that are made at the same time
//! ([`WorkTurn`]), so that orders are not delayed.
//!
//! | module | subject |
//! |---|---|
//! | [`visit`] | the request: address, parameters, language |
//! | [`language`] | the choice of a language |
//! | [`links`] | where other addresses lead |
//! | [`rows`], [`offers`], [`finding`], [`memory`] | what pages show |
//! | [`layout`], [`tiles`], [`price`], [`maintenance`] | what pages have in common |
//! | [`lists`] with [`list_choice`] and [`filters`], [`product`] with [`terms`] and [`reviews`], [`buying`], [`sitemap`], [`status`] | the pages |
//! | [`mod@page`], [`own_words`] | the merchant's pages, and the merchant's replacements for texts |
//! | [`look`] with [`theme`], [`own_frame`] with [`menus`] and [`price_note`], [`home`], [`preview`], [`look_json`] | the merchant's look |
//! | [`themes`] with [`template_calls`] | the templates of the pages |
//! | [`json`] | the same catalogue for other front ends, at `/api/v2/storefront` |
//! | [`gate`], [`checklist`] | a shop that is not open, and what it needs before it opens |
//! | [`product_feeds`] | the catalogue for Google and Meta |
//! | [`root_files`] | the files that verify the domain |
//! | [`scripts`], [`hosts`] | the merchant's scripts and CSS; the hosts of the console and of another front end |
//! | [`assets`] | style sheets, scripts, typeface |

mod assets;
mod attribute_names;
mod buying;
pub mod cdn;
mod checklist;
mod filters;
mod finding;
mod gate;
mod home;
mod hosts;
mod json;
mod language;
mod layout;
mod links;
mod list_choice;
mod lists;
mod look;
mod look_json;
mod maintenance;
mod memory;
mod menus;
mod offers;
mod own_frame;
mod own_words;
mod page;
mod preview;
mod price_note;
mod product;
mod product_facts;
mod product_feeds;
mod reviews;
mod root_files;
mod rows;
mod scripts;
mod shop_words;
mod sitemap;
mod stars;
mod status;
mod template_calls;
mod terms;
mod theme;
mod themes;
mod tiles;
mod translated_text;
mod visit;

use std::sync::Arc;

use agora_api_base::{
    access::{auth::Principal, identity::identify, shop_pass::may_enter},
    access_log::AccessEntry,
    endpoint::unknown_path,
    hosts::to_storefront,
    long_work::WorkTurn,
    request::query::SEARCH_CHARS_MAX,
    response::{
        problem::{ApiResult, Code, Problem},
        reply::write_retry_headers,
        tables::catch_up,
    },
    state::ApiState,
    subject::Subject,
    text_files, web,
};
use agora_domain::{AccountId, catalogue::slug_of, document::DocumentRules, id::PrefixedId};
use agora_views::ViewExtent;
use axum::{
    Router,
    body::Body,
    extract::{FromRequestParts, RawPathParams, Request},
    middleware::{Next, from_fn},
    response::Response,
    routing::any,
};
use http::{
    HeaderMap, HeaderValue, Method, StatusCode,
    header::{
        ACCEPT, AUTHORIZATION, CACHE_CONTROL, CONTENT_LANGUAGE, CONTENT_SECURITY_POLICY, RETRY_AFTER, SET_COOKIE, VARY,
    },
};
use maud::{Html, html};
use tokio::time::Instant;

use self::{
    buying::BuyingPage,
    finding::{find, wake_index},
    gate::Knock,
    layout::{PageHead, ShopFrame},
    list_choice::ListChoice,
    product::ProductPageContent,
    rows::{CategoryLink, ProductId, StoreRows, product_path},
    tiles::TilePage,
    visit::Visit,
};

pub const SUBJECT: Subject = Subject {
    kinds: KINDS,
    endpoints: || {
        [
            (json::SUBJECT.endpoints)(),
            preview::endpoints(make_requested),
            themes::routes::endpoints(make_requested),
            root_files::endpoints(),
            product_feeds::routes::endpoints(),
            scripts::routes::endpoints(),
            hosts::endpoints(),
        ]
        .concat()
    },
    write_metrics: themes::serving::write_metrics,
    ..json::SUBJECT
};

static KINDS: &[DocumentRules] = &[
    DocumentRules::of::<shop_words::ShopWords>(),
    DocumentRules::of::<themes::kind::Theme>(),
    DocumentRules::of::<themes::kind::LiveTheme>(),
    DocumentRules::of::<root_files::kind::RootFiles>(),
    DocumentRules::of::<product_feeds::kind::ProductFeed>(),
];

/// Number of products that are shown below another one.
const RELATED_MAX: usize = 4;
/// Number of products that are suggested while a buyer types.
const SUGGESTED_MAX: usize = 5;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum StorePage {
    Home,
    Category,
    Product,
    Search,
    Written,
    Buying(BuyingPage),
    Sitemap,
    ProductFeed,
    Robots,
    Status,
    Asset,
    /// Any other path outside `/api/`.
    Nowhere,
    /// In place of a file that cannot be read now.
    Unavailable,
}

/// Longer paths that no route has are counted under this template, too.
const ANY_PAGE: &str = "/{page}";
/// Path templates of the storefront. The metrics count requests under them.
const PAGES: [(&str, StorePage); 21] = [
    ("/", StorePage::Home),
    ("/c/{category}", StorePage::Category),
    ("/p/{slug}", StorePage::Product),
    ("/search", StorePage::Search),
    ("/pages/{slug}", StorePage::Written),
    ("/cart", StorePage::Buying(BuyingPage::Cart)),
    ("/checkout", StorePage::Buying(BuyingPage::Checkout)),
    ("/checkout/thanks", StorePage::Buying(BuyingPage::Thanks)),
    ("/o/{order_no}", StorePage::Buying(BuyingPage::Order)),
    ("/account", StorePage::Buying(BuyingPage::Account)),
    ("/agent", StorePage::Buying(BuyingPage::Agent)),
    ("/withdraw", StorePage::Buying(BuyingPage::Withdrawal)),
    ("/gift-card", StorePage::Buying(BuyingPage::GiftCard)),
    ("/contact", StorePage::Buying(BuyingPage::Contact)),
    ("/sitemap.xml", StorePage::Sitemap),
    ("/product-feeds/{file}", StorePage::ProductFeed),
    ("/robots.txt", StorePage::Robots),
    (layout::STATUS_PATH, StorePage::Status),
    (status::SHORT_PATH, StorePage::Status),
    ("/assets/{*file}", StorePage::Asset),
    (ANY_PAGE, StorePage::Nowhere),
];

impl StorePage {
    /// The other pages have personal data, or a token in their address.
    fn has_scripts(self) -> bool {
        self.has_prices() || matches!(self, Self::Written | Self::Buying(BuyingPage::Cart | BuyingPage::Thanks))
    }

    fn has_prices(self) -> bool {
        matches!(self, Self::Home | Self::Category | Self::Product | Self::Search)
    }
}

#[derive(Clone)]
pub struct Storefront {
    api: ApiState,
}

impl Storefront {
    pub fn new(api: &ApiState) -> Self {
        Self { api: api.clone() }
    }

    pub fn router(&self) -> Router {
        let mut router = Router::new();
        for (path, kind) in PAGES {
            let (shop, metrics) = (self.clone(), self.api.metrics.route("GET", path));
            let answer = move |request: Request| {
                let (shop, metrics) = (shop.clone(), Arc::clone(&metrics));
                async move {
                    let started = Instant::now();
                    let entry = AccessEntry::begin(&shop.api, path, &request);
                    let response = answer(&shop.api, kind, request).await;
                    entry.end(response.status());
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
                let entry = AccessEntry::begin(&shop.api, ANY_PAGE, &request);
                let response = answer(&shop.api, StorePage::Nowhere, request).await;
                entry.end(response.status());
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
        answer(&self.api, kind, Request::from_parts(parts, Body::empty())).await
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
    Page(StatusCode, Box<PageHead>, Html),
    /// The page has another address.
    Moved(String),
    Sitemap(String),
}

async fn answer(api: &ApiState, kind: StorePage, request: Request) -> Response {
    // A browser may still send a form of the former shop.
    if !accepts_page(&request)
        && let Some(refusal) = web::refuse_writing(request.method(), "the pages of the shop can only be read\n")
    {
        return refusal;
    }
    // The console's preview of a look needs the built-in files.
    let is_built_in_file = kind == StorePage::Asset
        && !accepts_page(&request)
        && !request.uri().path().starts_with(themes::compiled::ASSETS_BASE);
    if !is_built_in_file && let Some(moved) = to_storefront(api, &request) {
        return moved;
    }
    if kind == StorePage::Asset {
        if request.uri().path().starts_with(themes::compiled::ASSETS_BASE) {
            let (parts, _) = request.into_parts();
            let network = api.limits.client_network(&parts.headers, &parts.extensions);
            let path = parts.uri.path().to_owned();
            return Box::pin(themes::serving::asset(api.clone(), path, parts.headers, network)).await;
        }
        let file = text_files::serve(api, &request)
            .or_else(|| scripts::serve(api, &request))
            .unwrap_or_else(|| assets::serve(&request));
        if file.status() != StatusCode::NOT_FOUND || !accepts_page(&request) {
            return file;
        }
    }
    let (mut parts, body) = request.into_parts();
    let form = (parts.method == Method::POST).then_some(body);
    let network = api.limits.client_network(&parts.headers, &parts.extensions);
    let name = match RawPathParams::from_request_parts(&mut parts, &()).await {
        Ok(params) => params.iter().next().map(|(_, value)| value.to_owned()).unwrap_or_default(),
        // No page has a name that is not UTF-8.
        Err(_) => String::new(),
    };
    let counted = api.limits.count(Principal::Anyone, &parts.headers, &parts.extensions);
    // If the rules cannot be read, the page that says so is in English.
    let offered = api.shop.rules().map(|rules| rules.languages.clone()).unwrap_or_default();
    let mut visit = Visit::new(parts, offered, api.languages());
    visit.cdn = cdn::origin(api);
    if kind.has_scripts() {
        visit.scripts = scripts::active(api, &visit.headers);
    }
    if kind == StorePage::Robots {
        let is_closed = api.shop.rules().is_ok_and(|rules| !rules.opening.is_open());
        let robots = if is_closed { gate::CLOSED_ROBOTS.to_owned() } else { sitemap::robots(&visit) };
        let response = web::serve_text(&visit.headers, StatusCode::OK, "text/plain; charset=utf-8", robots);
        return if is_closed { gate::uncached(response) } else { response };
    }
    if visit.address_bytes() > api.config.uri_bytes_max {
        let problem = Problem::new(Code::UriTooLong, "the address of a page of the shop is too long");
        return failed(api, &visit, &problem);
    }
    if let Err(problem) = counted {
        return failed(api, &visit, &problem);
    }
    if kind == StorePage::Status && !status::is_taken(api, &visit) {
        return respond(&visit, StatusCode::OK, Box::pin(status::page(api, &visit, network)).await);
    }
    if let Some(file) = root_files::serve(api, &visit).await.transpose() {
        return file.map_or_else(|problem| failed(api, &visit, &problem), cached);
    }
    if kind == StorePage::ProductFeed
        && let Some(feed) = Box::pin(product_feeds::file::serve(api, &visit, &name, network)).await.transpose()
    {
        return feed.unwrap_or_else(|problem| failed(api, &visit, &problem));
    }
    if let Some(redirect) = themes::serving::switch_preview(api, &visit) {
        return redirect;
    }
    let is_wrong = match gate::knock(api, &visit, form, network).await {
        Ok(Knock::Admitted(response)) => return *response,
        Ok(knock) => matches!(knock, Knock::WrongPassword),
        Err(problem) => return failed(api, &visit, &problem),
    };
    let currency = api.shop.rules().map_or(ListChoice::PLAIN.currency, |rules| rules.pricing.set().currency);
    if kind == StorePage::Search
        || (kind == StorePage::Category && !ListChoice::of(&visit, "", true, currency).is_plain())
        || (kind == StorePage::Nowhere && links::is_former_product(&visit))
    {
        catch_up(api, ViewExtent::Catalogue, api.status().applied, 0).await;
    }
    let prepared = async {
        let customer = if kind.has_prices() { customer_of(api, &visit.headers).await? } else { None };
        let rows = StoreRows::recent_view(api).await?;
        wake_index(api, &rows).await;
        ApiResult::Ok((customer, WorkTurn::wait(api, network).await?, rows))
    };
    let (customer, turn, rows) = match prepared.await {
        Ok(prepared) => prepared,
        Err(problem) => return failed(api, &visit, &problem),
    };
    let shared = api.clone();
    let made = turn.run(move || {
        let response = StoreRows::new(&shared, rows, customer)
            .and_then(|rows| rows.in_language(visit.language))
            .and_then(|rows| {
                let make = |visit: &Visit| make_or_gate(&shared, kind, &name, visit, &rows, is_wrong);
                themes::serving::with_theme(&mut visit, &rows, &make)
            });
        response.unwrap_or_else(|problem| failed(&shared, &visit, &problem))
    });
    made.await.unwrap_or_else(|problem| {
        tracing::error!(error = %problem.detail, "a page of the storefront failed");
        web::respond(StatusCode::INTERNAL_SERVER_ERROR, "this page failed: try again later\n".into())
    })
}

/// Makes a page, or the gate in its place. `is_wrong` says that the request has a wrong password.
fn make_or_gate(
    api: &ApiState,
    kind: StorePage,
    name: &str,
    visit: &Visit,
    rows: &StoreRows,
    is_wrong: bool,
) -> ApiResult<Response> {
    let is_unused = match kind {
        StorePage::Buying(BuyingPage::Withdrawal) => rows.view().last_withdrawal_right(&rows.offers.rules)?.is_none(),
        StorePage::Buying(BuyingPage::GiftCard) => !rows.view().has_gift_cards(),
        StorePage::Buying(BuyingPage::Contact) => rows.look.as_ref().is_none_or(|look| !look.content.contact.form),
        _ => false,
    };
    let kind = if is_unused { StorePage::Nowhere } else { kind };

    let opening = &rows.offers.rules.opening;
    if opening.is_open() {
        return make(api, kind, name, visit, rows);
    }
    if may_enter(api, opening, &visit.headers) {
        return make(api, kind, name, visit, rows).map(gate::uncached);
    }
    // Buyers keep their orders, accounts and rights, but these pages must not show the catalogue.
    own_words::load(api, visit, Some(rows))?;
    let shop = gate::frame(rows)?;
    let shown = match kind {
        StorePage::Buying(
            which @ (BuyingPage::Order
            | BuyingPage::Thanks
            | BuyingPage::Account
            | BuyingPage::Agent
            | BuyingPage::Contact
            | BuyingPage::GiftCard
            | BuyingPage::Withdrawal),
        ) => {
            let (head, main) = buying::page(visit, which, rows)?;
            Some((head, maud::html! { (main) (own_words::for_scripts(visit)) (page::legal_data(visit, rows)?) }))
        }
        StorePage::Written => match rows.view().page_at(name)?.filter(|(_, written)| written.role.is_some()) {
            // Mails that were sent earlier have its former address.
            Some((_, legal)) if legal.slug != name => {
                return Ok(gate::uncached(moved(&visit.link(&legal.path(), &[]))));
            }
            Some(_) => page::written_page(api, visit, &shop, rows, name)?,
            None => None,
        },
        _ => None,
    };
    let is_found = shown.is_some() || (kind == StorePage::Home && !is_wrong);
    let (head, main) = shown.unwrap_or_else(|| gate::page(visit, opening, is_wrong));
    // By this mark, the style sheet hides the search and the other ways to what is closed.
    let main = maud::html! { (main) span #closed hidden {} };
    let status = if is_found { StatusCode::OK } else { StatusCode::FORBIDDEN };
    Ok(gate::uncached(respond(visit, status, layout::page(visit, &shop, &head, &main))))
}

/// Returns the customer whose token a request has. Other credentials are ignored, because they may be
/// those of a proxy.
///
/// # Errors
/// 401 if the token has expired, so that the script renews it.
async fn customer_of(api: &ApiState, headers: &HeaderMap) -> ApiResult<Option<AccountId>> {
    if !headers.contains_key(AUTHORIZATION) {
        return Ok(None);
    }
    match identify(api, headers).await.map(|caller| caller.principal) {
        Ok(Principal::Customer(account)) => Ok(Some(account)),
        Err(problem) if problem.code == Code::TokenExpired => Err(problem),
        _ => Ok(None),
    }
}

fn make(api: &ApiState, kind: StorePage, name: &str, visit: &Visit, rows: &StoreRows) -> ApiResult<Response> {
    own_words::load(api, visit, Some(rows))?;
    let opening = &rows.offers.rules.opening;
    // The preview of a look has no pass, and shows the shop as it will open.
    let is_behind_gate = !opening.is_open() && may_enter(api, opening, &visit.headers);
    let shop = ShopFrame { is_behind_gate, ..ShopFrame::read(rows)? };
    let after = visit.parameter("after").and_then(|id| ProductId::parse_prefixed(&id).ok());
    let shown = match kind {
        StorePage::Home => page(home::page(api, visit, &shop, rows, after)?),
        StorePage::Category => category(api, visit, &shop, rows, name, after)?,
        StorePage::Product => product(visit, &shop, rows, name)?,
        StorePage::Search => search(api, visit, &shop, rows, after)?,
        StorePage::Buying(which) => page(buying::page(visit, which, rows)?),
        StorePage::Written => match page::written_page(api, visit, &shop, rows, name)? {
            Some(written) => page(written),
            None => missing(visit, &shop, rows, name)?,
        },
        StorePage::Sitemap => Shown::Sitemap(sitemap::sitemap(visit, rows, after)?),
        StorePage::Unavailable => return Err(Problem::new(Code::Overloaded, "the file cannot be read now")),
        StorePage::ProductFeed | StorePage::Robots | StorePage::Status | StorePage::Asset | StorePage::Nowhere => {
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
        Shown::Page(status, mut head, main) => {
            head.scripts = scripts::loader(visit, rows)?;
            head.has_member_prices = kind.has_prices() && rows.offers.has_member_prices;
            let main = match kind {
                StorePage::Buying(_) => {
                    html! { (main) (own_words::for_scripts(visit)) (page::legal_data(visit, rows)?) }
                }
                StorePage::Product => html! { (main) (own_words::for_scripts(visit)) },
                _ => main,
            };
            let mut response = respond(visit, status, layout::page(visit, &shop, &head, &main));
            if rows.offers.customer.is_some() {
                response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("private, no-store"));
            }
            response
        }
        Shown::Moved(address) => moved(&address),
        Shown::Sitemap(text) => cached(web::serve_text(&visit.headers, StatusCode::OK, "application/xml", text)),
    })
}

/// Makes a page for a request that has not passed the router.
fn make_requested(api: &ApiState, visit: &Visit, rows: &StoreRows) -> ApiResult<Response> {
    let path = visit.requested().key(0);
    let fits = |template: &str| template.split_once('{').map_or(template == path, |(start, _)| path.starts_with(start));
    let kind = PAGES.into_iter().find(|(template, _)| fits(template)).map_or(StorePage::Nowhere, |(_, kind)| kind);
    make(api, kind, &links::last_name(visit), visit, rows)
}

fn page((head, main): (PageHead, Html)) -> Shown {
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
    let has_own_order = !rows.product_order(Some(id))?.is_empty();
    let choice = ListChoice::of(visit, "", has_own_order, rows.offers.pricing.currency());
    let search = choice.search(visit, after);
    let tiles = if choice.is_plain() {
        finding::newest(api, rows, Some(id), search)?
    } else {
        find(api, rows, Some(id), search)?.page
    };
    Ok(page(lists::category(visit, shop, &path, &below, &choice, &tiles)))
}

fn product(visit: &Visit, shop: &ShopFrame, rows: &StoreRows, name: &str) -> ApiResult<Shown> {
    let Some(mut product) = rows.product(name)? else {
        let is_id = ProductId::parse_prefixed(name).is_ok();
        return missing(visit, shop, rows, if is_id { "" } else { name });
    };
    if product.content.slug != name {
        return Ok(Shown::Moved(visit.requested().at_path(&product_path(&product.content.slug)).encoded()));
    }
    // A flash sale decides which variant is shown first.
    let sales = &rows.offers.rules.pricing.set().flash_sales;
    rows.explain(&mut product, |sku| sales.values().any(|sale| sale.sku_id == sku))?;
    let chosen = product::chosen_variant(visit, &product).map(|variant| variant.sku_id);
    rows.explain(&mut product, |sku| Some(sku) == chosen)?;
    let categories = rows.breadcrumbs(&product.content)?;
    let related = match categories.last() {
        Some(category) => rows.newest(Some(category.id), None, RELATED_MAX + 1)?.0,
        None => Vec::new(),
    };
    let related: Vec<_> = related.into_iter().filter(|tile| tile.id != product.id).take(RELATED_MAX).collect();
    let is_sold_out = product::chosen_variant(visit, &product).is_some_and(|variant| variant.available_units == 0);
    let reviews = reviews::ShownReviews::of_visit(visit, rows, product.id)?;
    let view = ProductPageContent {
        product: &product,
        categories: &categories,
        related: &related,
        reviews: reviews.as_ref(),
        rules: &rows.offers.rules,
        announces_stock: is_sold_out && rows.announces_stock()?,
        gross_price: product_feeds::gross_prices::on_page(rows, product::chosen_variant(visit, &product))?,
        asked_fields: &buying::asked_fields(rows, product::chosen_variant(visit, &product))?,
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
    let choice = ListChoice::of(visit, &text, false, rows.offers.pricing.currency());
    if visit.parameter("suggest").is_some() {
        let found = find(api, rows, None, choice.search_after(None, SUGGESTED_MAX))?;
        return Ok(page(lists::suggestions(visit, shop, &text, &found.page)));
    }

    let found = find(api, rows, None, choice.search(visit, after))?;
    Ok(page(lists::search(visit, shop, &choice, found.is_exact, &found.page)))
}

/// `name` is the last part of the address.
fn missing(visit: &Visit, shop: &ShopFrame, rows: &StoreRows, name: &str) -> ApiResult<Shown> {
    let text: String = slug_of(name).replace('-', " ");
    let (tiles, _) = rows.newest(None, None, RELATED_MAX)?;
    let tiles = TilePage { tiles, ..TilePage::default() };
    let (head, main) = lists::missing(visit, shop, Some(text.as_str()).filter(|text| !text.is_empty()), &tiles);
    Ok(Shown::Page(StatusCode::NOT_FOUND, Box::new(head), main))
}

/// Returns an error page. Reads no rows.
fn failed(api: &ApiState, visit: &Visit, problem: &Problem) -> Response {
    // Only reading rows can fail.
    let _ = own_words::load(api, visit, None);
    let status = problem.code.status();
    let (title, advice) = match status {
        StatusCode::URI_TOO_LONG => (visit.say("This address is too long"), visit.say("Search for fewer words.")),
        StatusCode::TOO_MANY_REQUESTS => {
            (visit.say("Too many pages in a short time"), visit.say("Please wait a moment, then load this page again."))
        }
        StatusCode::INTERNAL_SERVER_ERROR => {
            (visit.say("Something went wrong"), visit.say("This is our fault. Please try again later."))
        }
        _ => (visit.say("The shop is busy"), visit.say("Please load this page again in a moment.")),
    };
    if status == StatusCode::INTERNAL_SERVER_ERROR {
        tracing::error!(detail = %problem.detail, "a page of the storefront failed");
    }
    let shop = ShopFrame::plain(api);
    let (head, main) = lists::failure(title, advice);
    let mut response = respond(visit, status, layout::page(visit, &shop, &head, &main));
    let headers = response.headers_mut();
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    if status == StatusCode::SERVICE_UNAVAILABLE {
        headers.insert(RETRY_AFTER, HeaderValue::from_static("5"));
    } else {
        write_retry_headers(problem, headers);
    }
    response
}

fn respond(visit: &Visit, status: StatusCode, page: String) -> Response {
    let page = if let Some(origin) = &visit.cdn { cdn::move_pictures(&page, origin) } else { page };
    let mut response = cached(web::serve_text(&visit.headers, status, "text/html; charset=utf-8", page));
    let headers = response.headers_mut();
    headers.insert(CONTENT_SECURITY_POLICY, web::storefront_policy(visit.cdn.as_deref(), visit.path() == "/agent"));
    scripts::widen_policy(visit, headers);
    headers.insert(CONTENT_LANGUAGE, HeaderValue::from_str(visit.language.tag()).expect("a tag is ASCII"));
    headers.insert(VARY, HeaderValue::from_static("accept-encoding, accept-language, authorization, cookie"));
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
    cached(web::redirect(StatusCode::MOVED_PERMANENTLY, address))
}
