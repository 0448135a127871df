//! `/api/v2/storefront`: the catalogue of the pages as JSON, for mini programs and other front ends.
//!
//! It reads the same [`StoreRows`] as the pages, and so has their products, prices and limits.

mod bodies;
mod coupons;
mod fields;
mod home;
mod pages;
mod parameters;
mod reviews;
mod views;
mod words;

use std::{
    collections::{BTreeMap, VecDeque, btree_map::Entry},
    marker::PhantomData,
};

use agora_api_base::{
    access::{
        auth::{Access, Principal},
        permissions::OpenTo,
        shop_pass::behind_gate,
    },
    documents::json_text,
    endpoint::{Call, Endpoint},
    long_work::WorkTurn,
    request::{cursor::Cursor, headers::Reading, query::Query},
    response::{
        page::{CountView, CountedPageView, PageView, is_counted},
        problem::{ApiResult, Code, Problem},
        reply::Reply,
        tables::catch_up,
        typed::Json,
    },
    state::ApiState,
    subject::{Chapter, Subject},
    web::{serve_text, shop_address},
};
use agora_domain::{
    ErrorText, SkuId, Uid, catalogue::Category, fields::FieldOwner, id::PrefixedId, people::Permission,
    reviews::ReviewFilter, shop::ShopLanguage,
};
use agora_views::ViewExtent;
use http::{
    StatusCode,
    header::{CACHE_CONTROL, VARY},
};
use serde::Serialize;

use self::{
    bodies::{
        StorefrontCategories, StorefrontCheckout, StorefrontProduct, StorefrontProductPage, StorefrontShop,
        StorefrontVariantNames,
    },
    coupons::StorefrontCoupons,
    fields::StorefrontFields,
    home::{HomeShelves, StorefrontHome},
    pages::{StorefrontPage, StorefrontPages},
    parameters::{PAGE_PRODUCTS_MAX, parameter},
    reviews::StorefrontReviewPage,
    views::{CatalogueJson, property, variant_name},
};
use crate::{
    attribute_names::AttributeNames,
    checklist,
    finding::find,
    language,
    list_choice::ListChoice,
    own_frame::OwnFrame,
    reviews::{REVIEWS_MAX, ShownReviews},
    rows::{CategoryId, ShownProduct, StoreRows, TILES_MAX, or_standby_rows},
    tiles::TilePage,
};

/// Number of categories after which no further ones are read for one response.
const CATEGORIES_MAX: usize = 2_000;
/// Size of their descriptions after which no further ones are read, in bytes.
const DESCRIPTIONS_BYTES_MAX: usize = 1024 * 1024;
/// Maximum number of characters of an unknown slug that an error repeats.
const SLUG_SHOWN_CHARS_MAX: usize = 80;

pub const SUBJECT: Subject = Subject { chapter: CHAPTER, ..Subject::of(endpoints) };

const CHAPTER: Chapter = Chapter {
    title: "Catalogue",
    tags: &[
        ("storefront", "Public catalogue", "Published products with the buyer's prices, without a key."),
        ("product-feeds", "Product feeds", "The catalogue as a file that Google and Meta fetch."),
        ("themes", "Themes", "The templates, styles and sections of the storefront."),
        ("scripts", "Scripts", "Analytics and other scripts of the storefront, which run with the buyer's consent."),
        ("words", "Words of the storefront", "Replacements for the texts that buyers read."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    let endpoints = [
        Endpoint::get("/api/v2/storefront/shop", Access::Visitor, "getStorefrontShop", shop)
            .about("Returns the shop's name, currency, languages, look and contact, and whether it takes orders."),
        Endpoint::get("/api/v2/storefront/categories", Access::Visitor, "listStorefrontCategories", categories)
            .about("Lists the categories that buyers see, each after its parent.")
            .reads(&["parent"])
            .may_fail_with(&[Code::NotFound]),
        Endpoint::get("/api/v2/storefront/products", Access::Visitor, "listStorefrontProducts", products)
            .about("Lists or searches the published products, with the buyer's prices.")
            .reads(&[
                "q",
                "category",
                "sort",
                "available",
                "filter",
                "price_gte",
                "price_lte",
                "properties",
                "limit",
                "cursor",
                "count",
            ])
            .may_fail_with(&[Code::NotFound]),
        Endpoint::get("/api/v2/storefront/products/{slug}", Access::Visitor, "getStorefrontProduct", product)
            .about("Returns a published product with its variants and the buyer's prices."),
        Endpoint::get("/api/v2/storefront/products/{slug}/reviews", Access::Visitor, "listStorefrontReviews", reviews)
            .about("Lists the published reviews of a product, ten at a time, the most recently written first.")
            .reads(&["only", "cursor"]),
        Endpoint::get("/api/v2/storefront/variants", Access::Visitor, "listStorefrontVariants", variants)
            .about("Returns the titles and named options of SKUs, for the lines of a cart or an order.")
            .reads(&["sku_ids"]),
        Endpoint::get("/api/v2/storefront/fields", Access::Visitor, "listStorefrontFields", own_fields)
            .about("Lists the own fields that buyers read or enter, in the order in which they are shown.")
            .reads(&["on"]),
        Endpoint::get("/api/v2/storefront/home", Access::Visitor, "getStorefrontHome", home_page)
            .about("Returns the sections of the home page, and the products of running flash sales."),
        Endpoint::get("/api/v2/storefront/coupons", Access::Visitor, "listStorefrontCoupons", coupons)
            .about("Lists the coupons that the buyer can claim or use, with their terms."),
        Endpoint::get("/api/v2/storefront/checkout", Access::Visitor, "getStorefrontCheckout", checkout)
            .about("Returns the ways to pay a placed order, and whether buyers can ask for a fapiao."),
    ];
    let opened = |endpoint: Endpoint| {
        endpoint.needs(Permission::CatalogRead).open_to(OpenTo::AlsoCartToken).for_one_account().describes(parameter)
    };
    let of_pages = [
        Endpoint::get("/api/v2/storefront/pages", Access::Visitor, "listStorefrontPages", written_pages)
            .about("Lists the published pages, and what buyers accept with an order."),
        Endpoint::get("/api/v2/storefront/pages/{slug}", Access::Visitor, "getStorefrontPage", written_page)
            .about("Returns a published page."),
    ];
    let of_pages = of_pages.map(|endpoint| opened(endpoint).reads(&["lang"]).describes(pages::parameter));
    let catalogue = behind_gate(Vec::from(endpoints.map(opened)));
    catalogue.into_iter().chain(of_pages).chain(words::endpoints()).chain(checklist::endpoints()).collect()
}

fn language_of_pages(call: &Call) -> ApiResult<ShopLanguage> {
    let given = call.query()?.read_given("lang", "a language such as de", |tag| call.api.languages().nearest(tag))?;
    Ok(given.unwrap_or(crate::language::accepted(&call.headers, &call.api.shop.rules()?.languages)))
}

async fn written_pages(call: Call) -> ApiResult<Json<StorefrontPages>> {
    let language = language_of_pages(&call)?;
    let only_legal = call.check_open().is_err();
    answer(&call, 0, move |_, shown| Ok(JsonText::of(&pages::all(shown, language, only_legal)?))).await
}

async fn written_page(call: Call) -> ApiResult<Json<StorefrontPage>> {
    let language = language_of_pages(&call)?;
    let slug = call.param("slug").to_owned();
    let admitted = call.check_open();
    answer(&call, 0, move |_, shown| {
        let page = pages::one(shown, &slug, language);
        let is_legal = page.as_ref().is_ok_and(|page| page.link.role.is_some());
        if !is_legal {
            admitted?;
        }
        Ok(JsonText::of(&page?))
    })
    .await
}

/// The JSON of a `T`. Like [`Json`], it outlives the rows from which the `T` borrows.
struct JsonText<T>(String, PhantomData<fn(T)>);

impl<T: Serialize> JsonText<T> {
    fn of(body: &T) -> Self {
        Self(json_text(body), PhantomData)
    }
}

/// Responds with the JSON that `make` returns for rows that contain the entry `index`.
async fn answer<T>(
    call: &Call,
    index: u64,
    make: impl FnOnce(&ApiState, &CatalogueJson<'_>) -> ApiResult<JsonText<T>> + Send + 'static,
) -> ApiResult<Json<T>> {
    let customer = if let Principal::Customer(account) = call.principal() { Some(account) } else { None };
    // Before the turn, because a client can make this wait with `Min-Index`.
    let read = call.view_from(Reading::Many, index);
    let is_strict = ["consistency", "max-staleness", "min-index"].iter().any(|name| call.headers.contains_key(*name));
    let view = if is_strict { read.await? } else { or_standby_rows(&call.api, read).await? };
    let (index, staleness) = (view.index(), view.staleness());
    let turn = WorkTurn::wait(&call.api, call.network).await?;
    let (api, headers) = (call.api.clone(), call.headers.clone());
    let made = turn.run(move || -> ApiResult<Reply> {
        let rows = StoreRows::new(&api, view, customer)?;
        let wanted = language::accepted(&headers, &rows.offers.rules.languages);
        let rows = rows.in_language(wanted)?;
        let body = make(&api, &CatalogueJson { rows: &rows, origin: shop_address(&headers).unwrap_or_default() })?;
        Ok(Reply::file(serve_text(&headers, StatusCode::OK, "application/json", body.0)))
    });
    let reply = made.await??;
    let reply = reply.read(index, staleness).with_header(VARY, "accept-encoding, accept-language, authorization");
    let is_shared = call.principal() == Principal::Anyone && call.api.shop.rules()?.opening.is_open();
    Ok(Json::unchecked(if is_shared { reply.with_header(CACHE_CONTROL, "public, max-age=5") } else { reply }))
}

fn category_in(query: &Query<'_>, name: &'static str) -> ApiResult<Option<CategoryId>> {
    query.read_given(name, "a category id such as cat_01…", |text| CategoryId::parse_prefixed(text).ok())
}

/// # Errors
/// 404 for a hidden category, as for one that does not exist.
fn check_visible(rows: &StoreRows, category: Option<CategoryId>) -> ApiResult<()> {
    let Some(id) = category else { return Ok(()) };
    rows.category_path(id)?.map(drop).ok_or_else(|| Problem::not_found("category", id.to_string()))
}

async fn shop(call: Call) -> ApiResult<Json<StorefrontShop<'static>>> {
    answer(&call, 0, |_, shown| Ok(JsonText::of(&shown.shop(&OwnFrame::read(shown.rows)?)))).await
}

async fn home_page(call: Call) -> ApiResult<Json<StorefrontHome<'static>>> {
    answer(&call, 0, |_, shown| Ok(JsonText::of(&HomeShelves::read(shown.rows)?.show(shown)?))).await
}

async fn coupons(call: Call) -> ApiResult<Json<StorefrontCoupons<'static>>> {
    answer(&call, 0, |_, shown| Ok(JsonText::of(&StorefrontCoupons::read(shown.rows)?))).await
}

async fn checkout(call: Call) -> ApiResult<Json<StorefrontCheckout<'static>>> {
    answer(&call, 0, |_, shown| {
        let offered = shown.rows.offers.rules.checkout.payment_methods.iter().map(|method| method.as_str());
        Ok(JsonText::of(&StorefrontCheckout {
            payment_methods: shown.rows.instant_payment_methods()?,
            later_payment_methods: offered
                .filter(|name| matches!(*name, "bank_transfer" | "cash_on_delivery"))
                .collect(),
            bank_details: &shown.rows.offers.rules.checkout.bank_details,
            collects_fapiao: shown.rows.billing_offer()?.is_some_and(|offer| offer.contains("fapiao")),
            takes_gift_cards: shown.rows.view().has_gift_cards(),
            shipping_app_ids: shown.rows.offers.rules.shipping_app_ids().collect(),
        }))
    })
    .await
}

async fn own_fields(call: Call) -> ApiResult<Json<StorefrontFields<'static>>> {
    let on = call.query()?.read_choice("on", &FieldOwner::ALL, FieldOwner::as_str)?;
    answer(&call, 0, move |_, shown| Ok(JsonText::of(&StorefrontFields::new(shown.rows, on)))).await
}

async fn categories(call: Call) -> ApiResult<Json<StorefrontCategories>> {
    let root = category_in(&call.query()?, "parent")?;
    answer(&call, 0, move |_, shown| {
        check_visible(shown.rows, root)?;
        let (mut data, mut parents) = (Vec::new(), VecDeque::from([root]));
        let mut bytes = 0;
        while data.len() < CATEGORIES_MAX && bytes < DESCRIPTIONS_BYTES_MAX {
            let Some(parent) = parents.pop_front() else { break };
            for link in shown.rows.categories_below(parent)? {
                parents.push_back(Some(link.id));
                bytes += link.description.len();
                data.push(shown.category(&link, parent));
            }
        }
        Ok(JsonText::of(&StorefrontCategories { data, is_complete: parents.is_empty() }))
    })
    .await
}

async fn products(call: Call) -> ApiResult<Json<StorefrontProductPage<'static>>> {
    let query = call.query()?;
    let (category, is_counted) = (category_in(&query, "category")?, is_counted(&query)?);
    let limit = query.read(
        "limit",
        ErrorText::new("a whole number from 1 to {max}").with("max", PAGE_PRODUCTS_MAX),
        |text| text.parse::<usize>().ok().filter(|limit| (1..=PAGE_PRODUCTS_MAX).contains(limit)),
    )?;
    let limit = limit.unwrap_or(TILES_MAX);
    let text = query.search_text()?.unwrap_or_default();
    let stored = match category {
        Some(id) => call.api.shop.read_local()?.content::<Category>(id.uid())?,
        None => None,
    };
    let has_own_order = stored.is_some_and(|category| !category.product_order.is_empty());
    let choice = ListChoice::of_query(&query, text.trim(), has_own_order)?;
    fields::check_filters(&query, &call.api.shop.rules()?.fields)?;
    let list = format!("storefront {:?} {:?}", category.map(|id| id.to_string()), choice.parameters());
    let cursor = query.given("cursor").map(|text| call.api.cursors.open_ranked(&list, text)).transpose()?;
    let has_properties = query.read_switch("properties", "the values to filter by")?;
    let mut search = choice.search_after(cursor.map(|(cursor, key)| (Uid(cursor.after), key)), limit);
    search.within.get_or_insert_default().is_browsed = has_properties;
    let needs_index = is_counted || has_properties || !choice.is_plain();
    if needs_index {
        catch_up(&call.api, ViewExtent::Catalogue, call.api.status().applied, 0).await;
    }
    answer(&call, cursor.map_or(0, |(cursor, _)| cursor.index), move |api, shown| {
        let rows = shown.rows;
        check_visible(rows, category)?;
        let (page, is_exact) = if needs_index {
            let found = find(api, rows, category, search)?;
            (found.page, found.is_exact)
        } else {
            let after = search.after.map(|(id, _)| id.into());
            (TilePage::of_newest(rows.newest(category, after, limit)?, after), true)
        };
        let next_cursor = page.next.map(|(last, key)| {
            api.cursors.seal_ranked(&list, Cursor { after: last.uid().0, index: rows.index() }, key)
        });
        let data = page.tiles.iter().map(|tile| shown.tile(tile)).collect();
        let names = has_properties.then(|| AttributeNames::of_rows(shown.rows)).transpose()?;
        let properties = names.map(|names| page.properties.iter().map(|values| property(&names, values)).collect());
        let count = page.count.filter(|_| is_counted);
        let page = PageView { data, has_more: next_cursor.is_some(), next_cursor, as_of_index: rows.index() };
        let count = count.map(|count| CountView { value: count as u64, exact: true });
        Ok(JsonText::of(&StorefrontProductPage {
            page: CountedPageView { page, count },
            is_exact_match: is_exact,
            properties,
        }))
    })
    .await
}

fn product_at(rows: &StoreRows, slug: &str) -> ApiResult<ShownProduct> {
    let missing = || Problem::not_found("product", slug.chars().take(SLUG_SHOWN_CHARS_MAX).collect::<String>());
    rows.product(slug)?.ok_or_else(missing)
}

async fn product(call: Call) -> ApiResult<Json<StorefrontProduct<'static>>> {
    let slug = call.param("slug").to_owned();
    answer(&call, 0, move |_, shown| {
        let mut product = product_at(shown.rows, &slug)?;
        shown.rows.explain(&mut product, |_| true)?;
        Ok(JsonText::of(&shown.product(&product)?))
    })
    .await
}

async fn reviews(call: Call) -> ApiResult<Json<StorefrontReviewPage>> {
    let query = call.query()?;
    let slug = call.param("slug").to_owned();
    let filter = query.read_given("only", "one of all, pictures, 1, 2, 3, 4, 5", ReviewFilter::parse)?;
    let filter = filter.unwrap_or(ReviewFilter::All);
    let list = format!("reviews {slug} {}", filter.name());
    let cursor = call.cursor(&query, &list)?;
    let skipped = cursor.map_or(0, |cursor| cursor.after as usize);

    answer(&call, cursor.map_or(0, |cursor| cursor.index), move |api, shown| {
        let found = ShownReviews::read(shown.rows, product_at(shown.rows, &slug)?.id, filter, skipped)?;
        let next = Cursor { after: (skipped + REVIEWS_MAX) as u128, index: shown.rows.index() };
        let next_cursor = found.as_ref().filter(|found| found.has_more).map(|_| api.cursors.seal(&list, next));
        Ok(JsonText::of(&StorefrontReviewPage::new(shown, found, next_cursor)))
    })
    .await
}

async fn variants(call: Call) -> ApiResult<Json<StorefrontVariantNames>> {
    let skus =
        call.query()?.read_list("sku_ids", "a list of ids such as sku_01…", |id| SkuId::parse_prefixed(id).ok())?;
    answer(&call, 0, move |_, shown| {
        let (mut products, mut data) = (BTreeMap::new(), Vec::new());
        for sku in skus {
            let Some(id) = shown.rows.view().product_of(sku)? else { continue };
            let product = match products.entry(id.uid()) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(place) => place.insert(shown.rows.content(id)?),
            };
            let Some(product) = product.as_ref() else { continue };
            let duties = &shown.rows.offers.rules.consumer;
            let Some(mut name) = variant_name(product, sku, duties) else { continue };

            if duties.prior_price_days.is_some()
                && let Some(mut offered) = shown.rows.product(&product.slug)?
            {
                shown.rows.explain(&mut offered, |one| one == sku)?;
                let variant = offered.variants.into_iter().find(|variant| variant.sku_id == sku);
                name.unannounced_promotions = variant.map(|variant| variant.offer.unannounced).unwrap_or_default();
            }
            data.push(name);
        }
        Ok(JsonText::of(&StorefrontVariantNames { data }))
    })
    .await
}
