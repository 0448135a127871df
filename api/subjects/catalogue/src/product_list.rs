//! `GET /products`: all products, also those that customers cannot see.
//!
//! The rows have lists of products by status and category, sorted by age. All other products are
//! selected from the tables.

use agora_actors::{GuestPricing, ReadView, spawn_blocking};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::{cursor::Cursor, headers::Reading, parameters, query::Query},
    response::{
        page::{CountView, CountedPageView, PageView, is_counted},
        problem::{ApiResult, Code, FieldError, Problem},
        schema::{about, id, of, one_of},
        typed::Json,
    },
};
use agora_domain::{
    ErrorText, SkuId, Uid,
    catalogue::{Category, Product, ProductStatus},
    document::{DocumentBody, DocumentId},
    id::PrefixedId,
    people::Permission,
};
use agora_views::{
    ShopTables,
    products::{ProductFilter, ProductSorting},
    skus::LOW_STOCK_UNITS,
    text::folded,
};
use serde_json::Value;

use crate::{product_view::ProductView, products::PATH};

type ProductId = DocumentId<Product>;

const STATUSES: [(&str, ProductStatus); 3] =
    [("DRAFT", ProductStatus::Draft), ("ACTIVE", ProductStatus::Active), ("ARCHIVED", ProductStatus::Archived)];

pub fn endpoints() -> Vec<Endpoint> {
    let endpoint = Endpoint::get(PATH, Access::Shop, "listProducts", list)
        .needs(Permission::CatalogRead)
        .for_one_account()
        .about("Lists products with the lowest price and the stock of their SKUs, oldest first.")
        .reads(&[
            "status",
            "status_in",
            "category_id",
            "sku_id",
            "external_id",
            "q",
            "low",
            "lacks",
            "sort",
            "count",
            "limit",
            "cursor",
        ])
        .describes(parameter);
    vec![endpoint]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "status" => about(of("ProductStatus"), "Selects by status."),
        "status_in" => parameters::statuses(&STATUSES.map(|(name, _)| name)),
        "category_id" => about(id(Category::KIND.id_prefix), "Selects a category with all below it."),
        "q" => parameters::search("A part of a title, a tag or a SKU code, or a barcode."),
        "low" => parameters::switch(&format!("1 selects products with at most {LOW_STOCK_UNITS} available units.")),
        "lacks" => about(
            one_of(&["MANUFACTURER", "CONTENT"]),
            "Selects goods without a manufacturer, or without a content although their names have a weight or volume.",
        ),
        "sort" => parameters::sorting(&["created_at", "-created_at", "-updated_at", "title"]),
        _ => return None,
    })
}

fn read_filter(query: &Query<'_>) -> ApiResult<ProductFilter> {
    let status = |text: &str| STATUSES.iter().find(|(name, _)| *name == text).map(|(_, status)| *status);
    let must_be = "DRAFT, ACTIVE or ARCHIVED";
    let one = query.read_given("status", must_be, status)?;
    let mut statuses = query.read_list(
        "status_in",
        ErrorText::new("a comma-separated list of {values}").with("values", must_be),
        status,
    )?;
    if let Some(one) = one {
        if !statuses.is_empty() && !statuses.contains(&one) {
            let message = "status must be one of status_in";
            return Err(Problem::invalid(FieldError::parameter("status", "INVALID", message)));
        }
        statuses = vec![one];
    }
    statuses.sort_unstable_by_key(|status| *status as u8);
    statuses.dedup();
    Ok(ProductFilter {
        statuses,
        category: query
            .read_given("category_id", "the id of a category", |id| DocumentId::<Category>::parse_prefixed(id).ok())?,
        sku: query.read_given("sku_id", "the id of a SKU", |id| SkuId::parse_prefixed(id).ok())?,
        text: query.search_text()?.map(|text| folded(&text)),
        is_low: query.read_switch("low", &format!("products with at most {LOW_STOCK_UNITS} available units"))?,
        lacks: query.read_given("lacks", "MANUFACTURER or CONTENT", |text| serde_json::from_value(text.into()).ok())?,
    })
}

/// The products of one page.
struct SelectedProducts {
    ids: Vec<ProductId>,
    has_more: bool,
    /// Number of products on all pages, if it is known.
    count: Option<CountView>,
}

/// Returns a page of the list that the rows have of these products, if there is one.
fn listed(
    rows: &ReadView,
    filter: &ProductFilter,
    (sorting, newest_first): (ProductSorting, bool),
    after: Option<ProductId>,
    limit: usize,
) -> ApiResult<Option<SelectedProducts>> {
    let ProductFilter { statuses, category, sku, text, is_low, lacks } = filter;
    if sorting != ProductSorting::Created || text.is_some() || *is_low || lacks.is_some() || statuses.len() > 1 {
        return Ok(None);
    }
    let ids: Box<dyn Iterator<Item = _>> = match (sku, category) {
        (Some(sku), None) if statuses.is_empty() => Box::new(rows.product_of(*sku).transpose().into_iter()),
        (Some(_), _) => return Ok(None),
        (None, Some(category))
            if rows.document_ids::<Category>(Category::below(Some(*category)), None, false).next().is_some() =>
        {
            return Ok(None);
        }
        // The list for all statuses has only the products that name the category.
        (None, Some(_))
            if statuses.is_empty() && rows.document_ids::<Product>(Product::MATCHED, None, false).next().is_some() =>
        {
            return Ok(None);
        }
        (None, category) => {
            let key = Product::listed(statuses.first().copied(), *category);
            Box::new(rows.document_ids::<Product>(key, after, newest_first))
        }
    };
    let mut ids = ids.take(limit.saturating_add(1)).collect::<Result<Vec<_>, _>>()?;
    let has_more = ids.len() > limit;
    ids.truncate(limit);
    Ok(Some(SelectedProducts { ids, has_more, count: None }))
}

/// Selects a page from the tables. `None` if the last product of the previous page has changed since
/// `cursor` was made, and may have another place in the list.
fn select(
    tables: &ShopTables,
    filter: &ProductFilter,
    sorting: (ProductSorting, bool),
    cursor: Option<Cursor>,
    limit: usize,
) -> Option<SelectedProducts> {
    let after = cursor.map(|cursor| Uid(cursor.after));
    let last = after.and_then(|id| tables.products.get(id));
    let is_in_place = |cursor: Cursor| last.is_some_and(|product| product.index <= cursor.index);
    if sorting.0 != ProductSorting::Created && !cursor.is_none_or(is_in_place) {
        return None;
    }
    let page = tables.products.page(filter, sorting, after, limit, &tables.skus);
    Some(SelectedProducts {
        ids: page.ids.into_iter().map(|id| Uid(id).into()).collect(),
        has_more: page.more,
        count: Some(CountView { value: page.count as u64, exact: true }),
    })
}

/// Without `lacks`, the name is that of release 0.8, whose cursors must stay valid during an upgrade.
fn cursor_name(filter: &ProductFilter, sorting: &str) -> String {
    let ProductFilter { statuses, category, sku, text, is_low, lacks } = filter;
    let fields =
        format!("statuses: {statuses:?}, category: {category:?}, sku: {sku:?}, text: {text:?}, is_low: {is_low}");
    let gap = lacks.as_ref().map(|gap| format!(" {gap:?}")).unwrap_or_default();
    format!("products ProductFilter {{ {fields} }} {sorting}{gap}")
}

async fn list(call: Call) -> ApiResult<Json<CountedPageView<ProductView>>> {
    let query = call.query()?;
    let (limit, is_counted, filter) = (query.limit()?, is_counted(&query)?, read_filter(&query)?);
    // The texts are part of the cursors that the previous release has made.
    let (sorting, sorting_name) = query.read_sorting([
        ("created_at", ((ProductSorting::Created, false), "Created { newest_first: false }")),
        ("-created_at", ((ProductSorting::Created, true), "Created { newest_first: true }")),
        ("-updated_at", ((ProductSorting::LastChanged, true), "LastChanged")),
        ("title", ((ProductSorting::Title, false), "Title")),
    ])?;
    let name = cursor_name(&filter, sorting_name);
    let cursor = call.cursor(&query, &name)?;
    let rows = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let (index, staleness) = (rows.index(), rows.staleness());
    let after = cursor.map(|cursor| Uid(cursor.after).into());
    let listed = if is_counted { None } else { listed(&rows, &filter, sorting, after, limit)? };
    let (selected, rows, index) = match listed {
        Some(selected) => (selected, rows, index),
        None => {
            let read = move |tables: &ShopTables| select(tables, &filter, sorting, cursor, limit);
            let (selected, index) = call.tables(index, read).await?;
            let selected = selected.ok_or_else(|| {
                let detail = "the last product of the previous page was changed: start again without a cursor";
                Problem::new(Code::CursorExpired, detail)
            })?;
            // The rows must not be older than the tables, or the newest products would be missing.
            (selected, call.api.shop.read_local()?, index)
        }
    };

    // A page can have thousands of SKUs, and the threads of requests also decide orders.
    let api = call.api.clone();
    let page = spawn_blocking(move || {
        let next = selected.ids.last().filter(|_| selected.has_more).map(|id| id.uid().0);
        let mut data = Vec::with_capacity(selected.ids.len());
        let pricing = GuestPricing::new(api.shop.rules()?, &rows, api.shop.now_ms())?;
        for id in selected.ids {
            let document = rows.document(id)?;
            data.extend(document.map(|document| ProductView::read(&rows, &pricing, &document)).transpose()?);
        }
        let page = PageView {
            data,
            has_more: selected.has_more,
            next_cursor: next.map(|after| api.cursors.seal(&name, Cursor { after, index })),
            as_of_index: index,
        };
        let body = CountedPageView { page, count: selected.count.filter(|_| is_counted) };
        ApiResult::Ok(Json::new(&body))
    });
    Ok(page.await.map_err(Problem::storage)??.read_at(index, staleness))
}
