//! `GET /stock`: the stock of all SKUs, with their names and prices.

use agora_actors::{
    read::{PastStock, ShopPast},
    spawn_blocking,
};
use agora_api_base::{
    access::auth::Access,
    documents,
    endpoint::{Call, Endpoint},
    request::{as_of, cursor::Cursor, headers::Reading, parameters},
    response::{
        money::MoneyView,
        page::{CountView, PageView, is_counted},
        problem::{ApiResult, Code, FieldError, Problem},
        schema::{about, id, location_id, string},
        text::Text,
        time::Time,
        typed::Json,
    },
};
use agora_domain::{
    SkuId, Uid,
    catalogue::Product,
    document::DocumentId,
    id::PrefixedId,
    people::Permission,
    sku::{LocationId, SkuLocations},
    stock::Location,
};
use agora_views::{
    ShopTables,
    skus::{LOW_STOCK_UNITS, SkuEntry, SkuScope, SkuSorting},
    text::folded,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::views::{LocationStockView, SkuLocationsView};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/stock", Access::Shop, "listStock", list)
            .needs(Permission::StockRead)
            .about("Lists the stock of all SKUs, by default sorted by name.")
            .reads(&[
                "q",
                "sku_id_in",
                "product_id",
                "location_id",
                "stocked",
                "low",
                "sort",
                "count",
                "limit",
                "cursor",
                "as_of",
            ])
            .may_fail_with(&[Code::AsOfOutOfRange])
            .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "q" => parameters::search("A part of a SKU code or a SKU name, or a barcode."),
        "sku_id_in" => about(string(), "Ids of up to 200 SKUs, separated by commas."),
        "product_id" => about(id("prd_"), "Selects the SKUs of one product."),
        "location_id" => about(location_id(), "Adds `location`, the figures there."),
        "stocked" => parameters::switch("1 selects SKUs that have had a movement at `location_id`."),
        "low" => parameters::switch(&format!("1 selects counted SKUs with at most {LOW_STOCK_UNITS} available units.")),
        "sort" => parameters::sorting(&["name", "sku_code", "available", "-available"]),
        _ => return None,
    })
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "StockLevel")]
struct StockLevelView {
    sku_id: Text<SkuId>,
    sku_code: String,
    name: String,
    /// The SKU's own price.
    price: MoneyView,
    /// If false, new orders are rejected.
    sellable: bool,
    /// Present if false: orders then ignore these figures.
    #[serde(skip_serializing_if = "Option::is_none")]
    counts_stock: Option<bool>,
    /// Present if false.
    #[serde(skip_serializing_if = "Option::is_none")]
    needs_shipping: Option<bool>,
    /// Intact units, including reserved ones.
    on_hand: u64,
    /// Units that orders, reservations and transfers hold.
    reserved: u64,
    /// `on_hand` less `reserved` and the safety stock, and at least 0.
    available: u64,
    /// The version of the SKU, for `If-Match`.
    version: u64,
    updated_at: Time,
    #[serde(skip_serializing_if = "Option::is_none")]
    product_id: Option<DocumentId<Product>>,
    /// The values of its product's options, such as `100 g`.
    #[serde(skip_serializing_if = "Option::is_none")]
    options: Option<Vec<String>>,
    /// Hash of the picture of the SKU or of its product, at `/media/{hash}`.
    #[serde(skip_serializing_if = "Option::is_none")]
    picture: Option<String>,
    #[serde(flatten)]
    by_location: Option<SkuLocationsView>,
    /// The figures at the `location_id` of the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    location: Option<LocationStockView>,
}

impl StockLevelView {
    fn new(id: SkuId, sku: &SkuEntry, location: Option<LocationId>, tables: &ShopTables) -> Self {
        let product = tables.products.of_sku(id);
        let handling = product.map(|(_, variant)| variant.handling).unwrap_or_default();
        Self {
            sku_id: Text(id),
            sku_code: sku.terms.code.clone(),
            name: sku.terms.name.clone(),
            price: MoneyView::from(sku.terms.price),
            sellable: sku.terms.sellable,
            counts_stock: handling.is_uncounted.then_some(false),
            needs_shipping: handling.needs_no_shipping.then_some(false),
            on_hand: sku.on_hand_units,
            reserved: sku.reserved_units,
            available: sku.available_units(),
            version: sku.version,
            updated_at: Time(sku.updated_ms),
            product_id: product.map(|(product, _)| product.id.into()),
            options: product.map(|(_, variant)| variant.options.clone()),
            picture: product.and_then(|(product, variant)| variant.picture.clone().or_else(|| product.picture.clone())),
            by_location: sku.by_location.as_deref().map(SkuLocationsView::from),
            location: location.map(|location| LocationStockView::from(&sku.locations().at(location))),
        }
    }

    /// Returns the row with earlier terms and units, or `None` if the SKU did not exist yet.
    fn in_past(self, past: &mut ShopPast<'_>, location: Option<LocationId>) -> ApiResult<Option<Self>> {
        let Some(present) = past.rows().sku(self.sku_id.0)? else { return Ok(None) };
        let Some((sku, PastStock { level, locations })) = past.terms(&present)?.zip(past.stock(&present)?) else {
            return Ok(None);
        };
        let by_location = locations.as_ref().map(SkuLocationsView::from);
        let all = locations.unwrap_or_else(|| SkuLocations::at_default(level.on_hand, level.reserved, level.version));
        Ok(Some(Self {
            sku_code: sku.terms.code.clone(),
            name: sku.terms.name.clone(),
            price: MoneyView::from(sku.terms.price),
            sellable: sku.terms.sellable,
            on_hand: level.on_hand,
            reserved: level.reserved,
            available: level.available,
            version: sku.version,
            updated_at: Time(sku.updated_ms),
            by_location,
            location: location.map(|location| LocationStockView::from(&all.at(location))),
            ..self
        }))
    }
}

#[derive(Serialize, JsonSchema)]
struct StockLevelPage {
    #[serde(flatten)]
    page: PageView<StockLevelView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    count: Option<CountView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    as_of_time: Option<Time>,
}

async fn list(call: Call) -> ApiResult<Json<StockLevelPage>> {
    let query = call.query()?;
    let (limit, is_counted) = (query.limit()?, is_counted(&query)?);
    let mut ids = query.read_list("sku_id_in", "a comma-separated list of SKU ids such as sku_01…", |text| {
        SkuId::parse_prefixed(text).ok()
    })?;
    ids.sort_unstable();
    let is_low = query.read_switch("low", &format!("SKUs with at most {LOW_STOCK_UNITS} available units"))?;
    let product = query.read_given("product_id", "a product id such as prd_01…", |text| {
        text.strip_prefix("prd_").and_then(|id| id.parse::<Uid>().ok())
    })?;
    let sorting = query.read_sorting([
        ("name", (SkuSorting::Name, false)),
        ("sku_code", (SkuSorting::Code, false)),
        ("available", (SkuSorting::Available, false)),
        ("-available", (SkuSorting::Available, true)),
    ])?;
    let text = query.search_text()?.map(|text| folded(&text));
    let location = query.location()?;
    let stocked_at =
        query.read_switch("stocked", "SKUs that are or were at the location")?.then(|| location.unwrap_or_default());
    let mut name = format!("stock {text:?} {ids:?} {product:?} {is_low} {sorting:?}");
    name.extend(stocked_at.map(|location| format!(" at {location}")));
    let is_past = query.given("as_of").is_some();
    if is_past && (is_low || is_counted || stocked_at.is_some() || sorting.0 == SkuSorting::Available) {
        let message = "as_of cannot be combined with low, stocked, count or sorting by available units";
        return Err(Problem::invalid(FieldError::parameter("as_of", "INVALID", message)));
    }
    name.extend(query.given("as_of").map(|text| format!(" as of {text}")));
    let cursor = call.cursor(&query, &name)?;
    let reading = if is_past { Reading::One } else { Reading::Many };
    let rows = call.view_from(reading, cursor.map_or(0, |cursor| cursor.index)).await?;
    let at = as_of::requested(&call, &rows)?;
    if let Some(id) = location.and_then(LocationId::document) {
        documents::find::<Location>(&rows, id.into())?;
    }
    let after = cursor.map(|cursor| SkuId(Uid(cursor.after)));
    let read = move |tables: &ShopTables| {
        let scanned = text.as_deref().map(|text| tables.products.skus_with_barcode(text)).unwrap_or_default();
        let matches = |id: SkuId, sku: &SkuEntry| {
            (!is_low || tables.is_low(id, sku))
                && (ids.is_empty() || ids.binary_search(&id).is_ok())
                && product
                    .is_none_or(|wanted| tables.products.of_sku(id).is_some_and(|(product, _)| product.id == wanted))
                && text.as_ref().is_none_or(|text| sku.contains(text) || scanned.contains(&id))
                && stocked_at.is_none_or(|location| sku.locations().at(location).version > 0)
        };
        let scope = match product.map(|id| tables.products.get(id)) {
            Some(found) => SkuScope::Ids(found.iter().flat_map(|one| &one.variants).map(|one| one.sku).collect()),
            None if !ids.is_empty() => SkuScope::Ids(ids.iter().copied().collect()),
            None if is_low => SkuScope::FewUnits,
            None => SkuScope::All,
        };
        let page = tables.skus.page(scope, &matches, sorting, after, limit);
        let found = page.ids.iter().map(|id| SkuId(Uid(*id)));
        let data: Vec<_> = found
            .filter_map(|id| tables.skus.get(id).map(|sku| StockLevelView::new(id, &sku, location, tables)))
            .collect();
        (data, page.ids.last().copied().filter(|_| page.more), page.count)
    };
    let ((data, next, count), index) = call.tables(rows.index(), read).await?;
    let mut page = PageView {
        data,
        has_more: next.is_some(),
        next_cursor: next.map(|after| call.api.cursors.seal(&name, Cursor { after, index })),
        as_of_index: index,
    };
    if let Some(at) = at {
        let respond = move || -> ApiResult<_> {
            let mut past = rows.past(at.index)?;
            let earlier = page.data.into_iter().filter_map(|row| row.in_past(&mut past, location).transpose());
            page.data = earlier.collect::<ApiResult<_>>()?;
            page.as_of_index = at.index;
            let body = StockLevelPage { page, count: None, as_of_time: Some(Time(at.time_ms)) };
            Ok(Json::new(&body).read_at(index, rows.staleness()))
        };
        return spawn_blocking(respond).await.map_err(Problem::storage)?;
    }
    let count = is_counted.then_some(CountView { value: count as u64, exact: true });
    Ok(Json::new(&StockLevelPage { page, count, as_of_time: None }).read_at(index, rows.staleness()))
}
