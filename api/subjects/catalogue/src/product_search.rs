//! `GET /search/products`: the products that customers can see, by text, category, price and stock.

use std::sync::Arc;

use agora_actors::{GuestPricing, Shop, ShopRules, spawn_blocking};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::{cursor::Cursor, headers::Reading, parameters},
    response::{
        money::MoneyView,
        page::{CountView, CountedPageView, PageView, is_counted},
        problem::{ApiResult, Code, Problem},
        schema::{about, id},
        text::Text,
        typed::Json,
    },
    shared::product_search::ProductSearch,
};
use agora_domain::{
    ErrorText, Uid,
    catalogue::{Category, Product},
    document::{AUDIT_LEVEL, DocumentBody, DocumentId},
    id::PrefixedId,
    money::AMOUNT_MINOR_MAX,
    people::Permission,
};
use agora_views::{
    Closeness, ShopTables, ViewExtent,
    products::{Facet, FacetCounts, ProductEntry, ProductMatches, ProductQuery, ProductSorting},
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

const FACETS: [(&str, Facet); 3] =
    [("category_id", Facet::Category), ("tag", Facet::Tag), ("attribute", Facet::Attributes)];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/search/products", Access::Shop, "searchProducts", search)
            .needs(Permission::CatalogRead)
            .for_one_account()
            .about("Finds active products by words, codes or barcodes, the best matches first.")
            .reads(&[
                "q",
                "category",
                "price_gte",
                "price_lte",
                "available",
                "facets",
                "sort",
                "count",
                "limit",
                "cursor",
            ])
            .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "q" => parameters::search("Words or their beginnings, a SKU code or a barcode."),
        "category" => about(id(Category::KIND.id_prefix), "Selects a category with all below it."),
        "price_gte" => parameters::amount("Minimum `price`, in minor units."),
        "price_lte" => parameters::amount("Maximum `price`, in minor units."),
        "available" => parameters::switch("1 selects products that can be ordered."),
        "facets" => parameters::choices(&FACETS.map(|(name, _)| name), "Counts the found products by properties."),
        "sort" => parameters::sorting(&["relevance", "price", "-price", "-created_at", "title"]),
        _ => return None,
    })
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "FoundProducts")]
struct FoundProductsView {
    #[serde(flatten)]
    page: CountedPageView<FoundProductView>,
    /// Present with the parameter `facets`.
    #[serde(skip_serializing_if = "Option::is_none")]
    facets: Option<Vec<FacetView>>,
    /// Present if nothing matches `q` exactly. The products then match with a typing error
    /// (`corrected`), or have only some of the words (`partial`).
    #[serde(rename = "match", skip_serializing_if = "Option::is_none")]
    #[schemars(extend("enum" = ["corrected", "partial"]))]
    second_try: Option<&'static str>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "FoundProduct")]
struct FoundProductView {
    #[schemars(with = "DocumentId<Product>")]
    id: String,
    title: String,
    /// Its unique name in addresses of the storefront.
    slug: String,
    category_ids: Vec<Text<DocumentId<Category>>>,
    tags: Vec<String>,
    /// Hash of the first picture, which is at `/media/{hash}`.
    #[serde(skip_serializing_if = "Option::is_none")]
    picture: Option<String>,
    /// The lowest price that a guest pays now for one unit that can be ordered. If it is sold out,
    /// that of a variant for sale; null without any.
    price: Option<MoneyView>,
    /// The units that can be ordered of all its variants, including backorders and presales. A
    /// variant without a limit counts with its stock.
    available: u64,
    /// True if a variant can be ordered without a limit, because it is not counted or allows any
    /// number of backorders.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    always_available: bool,
    /// The number of its SKUs.
    skus: usize,
}

impl From<&ProductEntry> for FoundProductView {
    fn from(product: &ProductEntry) -> Self {
        let listing = product.listing();
        Self {
            id: product.id_text(),
            title: product.title.clone(),
            slug: product.slug.clone(),
            category_ids: product.category_ids.iter().map(|id| Text((*id).into())).collect(),
            tags: product.tags.clone(),
            picture: product.picture.clone(),
            price: listing.price.map(MoneyView::from),
            available: listing.units,
            always_available: listing.is_unlimited,
            skus: product.variants.len(),
        }
    }
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Facet")]
struct FacetView {
    /// The property by which the found products are counted.
    #[schemars(extend("enum" = FACETS.map(|(name, _)| name)))]
    name: &'static str,
    /// The name of the attribute, if `name` is `attribute`.
    #[serde(skip_serializing_if = "Option::is_none")]
    attribute: Option<String>,
    /// The values that occur.
    values: Vec<FacetValueView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct FacetValueView {
    /// A category's id, a tag, or a value of the attribute.
    value: String,
    /// The number of found products with this value.
    count: u64,
}

impl From<FacetCounts> for FacetView {
    fn from(counts: FacetCounts) -> Self {
        let name = FACETS.iter().find(|(_, facet)| *facet == counts.facet).map_or("", |(name, _)| *name);
        let values = counts.values.into_iter().map(|(value, count)| FacetValueView { value, count });
        Self { name, attribute: counts.attribute, values: values.collect() }
    }
}

struct FoundPage {
    data: Vec<FoundProductView>,
    matches: ProductMatches,
}

/// Returns the page and the log index of the tables.
async fn run(search: ProductSearch, call: &Call) -> ApiResult<(FoundPage, u64)> {
    let search = Arc::new(search);
    for variants_max in ProductSearch::chunks() {
        let shop = call.api.shop.clone();
        let prepare = move || -> ApiResult<(Shop, Arc<ShopRules>)> {
            let rules = shop.rules()?;
            // Builds the index of the rules while the tables are not locked.
            rules.unit_prices();
            Ok((shop, rules))
        };
        let (shop, rules) = spawn_blocking(prepare).await.map_err(Problem::storage)??;
        let search = Arc::clone(&search);
        let read = move |tables: &ShopTables| -> ApiResult<Option<FoundPage>> {
            let Some(matches) = search.read(tables, &shop, &rules, variants_max)? else { return Ok(None) };
            let (products, ids) = (&tables.products, &matches.page.ids);
            if !search.selection.needs_listings(search.sorting.0) {
                let rows = shop.read_local()?;
                let pricing = GuestPricing::new(rules, &rows, shop.now_ms())?;
                products.refresh_listings(ids, &tables.skus, &rows, pricing)?;
            }
            let data = ids.iter().filter_map(|id| products.get(Uid(*id))).map(FoundProductView::from).collect();
            Ok(Some(FoundPage { data, matches }))
        };
        let (found, index) = call.tables_in(ViewExtent::Catalogue, 0, read).await?;
        if let Some(found) = found? {
            return Ok((found, index));
        }
    }
    Err(Problem::new(Code::Internal, "the last chunk has left prices outdated"))
}

async fn search(call: Call) -> ApiResult<Json<FoundProductsView>> {
    let query = call.query()?;
    let (limit, is_counted) = (query.limit()?, is_counted(&query)?);
    let category = query.read_given("category", "a category id such as cat_01…", |text| {
        DocumentId::<Category>::parse_prefixed(text).ok().map(|category| category.uid())
    })?;
    let amount = |name| {
        query.read_given(name, "an amount in minor units, such as 4900 for 49.00", |text| {
            text.parse().ok().filter(|minor: &i64| (0..=AMOUNT_MINOR_MAX).contains(minor))
        })
    };
    let price_minor = amount("price_gte")?.unwrap_or(i64::MIN)..=amount("price_lte")?.unwrap_or(i64::MAX);
    let is_available = query.read_switch("available", "available products")?;
    let names = FACETS.map(|(name, _)| name).join(", ");
    let facets = query.read_list(
        "facets",
        ErrorText::new("a comma-separated list of {values}").with("values", names),
        |text| FACETS.iter().find(|(name, _)| *name == text).map(|(_, facet)| *facet),
    )?;
    let sorting = query.read_sorting([
        ("relevance", (ProductSorting::Relevance, true)),
        ("price", (ProductSorting::Price, false)),
        ("-price", (ProductSorting::Price, true)),
        ("-created_at", (ProductSorting::Created, true)),
        ("title", (ProductSorting::Title, false)),
    ])?;
    let text = query.search_text()?.unwrap_or_default();
    let selection = ProductQuery { text, category, price_minor, is_available };
    let name = format!("products {selection:?} {sorting:?}");
    let cursor = query.get("cursor").filter(|text| !text.is_empty());
    let cursor = cursor.map(|text| call.api.cursors.open_ranked(&name, text)).transpose()?;
    let rows = call.view_from(Reading::Many, cursor.map_or(0, |(cursor, _)| cursor.index)).await?;
    let after = cursor.map(|(cursor, key)| (Uid(cursor.after), key));
    let (has_facets, is_upgraded) = (!facets.is_empty(), rows.state().feature_level >= AUDIT_LEVEL);
    let (FoundPage { data, matches }, index) =
        run(ProductSearch { selection, within: None, sorting, after, limit, facets }, &call).await?;
    let ProductMatches { page: found, facets, next, closeness, .. } = matches;
    let page = PageView {
        data,
        has_more: next.is_some(),
        next_cursor: next.map(|(Uid(after), key)| {
            call.api.cursors.seal_ranked(&name, Cursor { after, index }, key.filter(|_| is_upgraded))
        }),
        as_of_index: index,
    };
    let count = is_counted.then_some(CountView { value: found.count as u64, exact: true });
    let second_try = match closeness {
        Closeness::Exact => None,
        Closeness::Corrected => Some("corrected"),
        Closeness::Partial => Some("partial"),
    };
    let body = FoundProductsView {
        page: CountedPageView { page, count },
        facets: has_facets.then(|| facets.into_iter().map(FacetView::from).collect()),
        second_try,
    };
    Ok(Json::new(&body).read_at(index, rows.staleness()))
}
