//! `/bulk-changes`: one change of many products. [`crate::jobs`] makes it.

use agora_actors::{Consistency, ReadError, ReadView};
use agora_api_base::{
    access::{auth::Access, identity::read},
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint, Later, NoBody, SentBody},
    forms::{FormBody, RuleWrite},
    request::headers::Reading,
    response::{
        money::MoneyView,
        page::PageView,
        problem::{ApiResult, FieldError, Problem},
        tables::catch_up,
        typed::{Accepted, Json},
    },
};
use agora_domain::{
    AUDIT_LEVEL, Command, Document, ErrorText, Sku, Uid,
    catalogue::{
        BULK_PRODUCTS_MAX, BulkAction, BulkChange, BulkFailure, BulkResults, Category, ImportPart, Manufacturer,
        Product, ProductEdit, ProductFields, ProductStatus, RequestedSku, VariantSale,
    },
    document::{DocumentId, DocumentRequest, ListKey},
    id::PrefixedId,
    money::Money,
    people::Permission,
    pricing::RuleSet,
};
use agora_views::{
    ShopTables, ViewExtent,
    products::{ProductFilter, ProductSorting},
    text::folded,
};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

use crate::bulk_form::{self, BulkBody};

const PATH: &str = "/api/v2/bulk-changes";
/// Maximum number of products that a preview shows, and of the variants of each.
const EXAMPLES_MAX: usize = 10;
/// Number of times that a filter waits for the tables, about a second each.
const CATCH_UP_ROUNDS: usize = 5;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::POST, "/api/v2/bulk-changes/preview", "previewBulkChange", preview)
            .needs(Permission::CatalogWrite)
            .requires(Access::Shop)
            .about("Returns what a bulk change would do now, with examples. Changes nothing."),
        Endpoint::write(Method::POST, PATH, "startBulkChange", start)
            .needs(Permission::CatalogWrite)
            .about("Starts to change the selected products. Each is changed once, also if the leader changes."),
        Endpoint::get(PATH, Access::Shop, "listBulkChanges", list_all)
            .needs(Permission::CatalogRead)
            .about("Lists bulk changes, newest first.")
            .reads(&["limit", "cursor"]),
        documents::read::<BulkChange>("/api/v2/bulk-changes/{bulk_change_id}", "getBulkChange")
            .needs(Permission::CatalogRead)
            .about("Returns the progress of a bulk change, and the first products that have failed."),
        Endpoint::get(
            "/api/v2/bulk-changes/{bulk_change_id}/failures",
            Access::Shop,
            "listBulkFailures",
            list_failures,
        )
        .needs(Permission::CatalogRead)
        .about("Lists all products that have failed in a bulk change. They are kept for 30 days.")
        .reads(&["limit", "cursor"]),
        Endpoint::write(Method::POST, "/api/v2/bulk-changes/{bulk_change_id}/cancel", "cancelBulkChange", cancel)
            .needs(Permission::CatalogWrite)
            .about("Stops a bulk change, unless it has ended. Products that were changed stay so."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct BulkPreview {
    /// The number of selected products.
    total: usize,
    /// Their sum is the number of products that are done.
    results: BulkResults,
    /// The number of products that would keep a running or planned sale while their usual price
    /// changes.
    on_sale: u64,
    /// The first 10 products that would change.
    examples: Vec<BulkExample>,
}

#[derive(Serialize, JsonSchema)]
struct BulkExample {
    product_id: DocumentId<Product>,
    title: String,
    /// The product as it is.
    before: BulkValues,
    /// The product as it would be.
    after: BulkValues,
}

#[derive(Serialize, JsonSchema)]
struct BulkValues {
    status: ProductStatus,
    category_ids: Vec<DocumentId<Category>>,
    tags: Vec<String>,
    /// Null for the standard class.
    tax_class: Option<String>,
    /// Absent without a manufacturer.
    #[serde(skip_serializing_if = "Option::is_none")]
    manufacturer_id: Option<DocumentId<Manufacturer>>,
    /// The first 10.
    variants: Vec<BulkVariant>,
}

#[derive(Serialize, JsonSchema)]
struct BulkVariant {
    sku_code: String,
    price: MoneyView,
    /// Its sale, if one is running or planned.
    sale: Option<VariantSale>,
}

/// Returns the change and its products.
async fn select(call: &Call, body: ApiResult<BulkBody>) -> ApiResult<(ProductEdit, Vec<Uid>)> {
    let BulkBody { product_ids, filter, failed_in, change } = body?;
    if let Some(bulk) = failed_in {
        let rows = read(&call.api, Consistency::Linearizable, None).await?;
        let products = call.api.shop.run_blocking(move || failed_products(&rows, bulk));
        return Ok((change, products.await.map_err(Problem::storage)??));
    }

    let Some(filter) = filter else { return Ok((change, product_ids.into_iter().map(PrefixedId::uid).collect())) };
    let filter = ProductFilter {
        statuses: filter.status_in,
        category: filter.category_id,
        text: filter.q.map(|text| folded(&text)),
        is_low: filter.low,
        lacks: filter.lacks,
        ..ProductFilter::default()
    };
    let index = read(&call.api, Consistency::Linearizable, None).await?.index();
    // Older tables would select other products than the client has seen.
    let mut applied = 0;
    for _ in 0..CATCH_UP_ROUNDS {
        applied = catch_up(&call.api, ViewExtent::Whole, index, index).await;
        if applied >= index {
            break;
        }
    }
    if applied < index {
        return Err(ReadError::MinIndexNotReached { applied }.into());
    }
    let matching = move |tables: &ShopTables| {
        tables.products.page(&filter, (ProductSorting::Created, false), None, BULK_PRODUCTS_MAX, &tables.skus)
    };
    let (page, _) = call.tables(index, matching).await?;
    if page.more {
        let message = ErrorText::new("the filter selects {count} products, but at most {max} are possible: narrow it")
            .with("count", page.count)
            .with("max", BULK_PRODUCTS_MAX);
        return Err(Problem::invalid(FieldError::body("/filter", "TOO_MANY", message)));
    }
    Ok((change, page.ids.into_iter().map(Uid).collect()))
}

fn failure_in(part: &Document) -> ApiResult<BulkFailure> {
    let ImportPart { data, .. } = part.read()?;
    serde_json::from_str(&data).map_err(Problem::storage)
}

fn failed_products(rows: &ReadView, id: DocumentId<BulkChange>) -> ApiResult<Vec<Uid>> {
    let bulk: BulkChange = documents::find(rows, id)?.read()?;
    let mut products = Vec::new();
    for part in rows.document_ids::<ImportPart>(ImportPart::of(id.uid()), None, false) {
        products.push(failure_in(&documents::find(rows, part?)?)?.product_id.uid());
    }

    if products.len() < bulk.results.failed {
        let message = ErrorText::new("the failures of {id} are no longer kept: select the products in another way");
        return Err(Problem::invalid(FieldError::body("/failed_in", "INVALID", message.with("id", id))));
    }
    Ok(products)
}

async fn list_failures(call: Call, id: DocumentId<BulkChange>) -> ApiResult<Json<PageView<BulkFailure>>> {
    documents::find(&call.view(Reading::One).await?, id)?;
    documents::page_of::<ImportPart, _>(&call, ImportPart::of(id.uid()), |_, part| failure_in(part).map(Some)).await
}

fn body_of(call: &Call, write: &RuleWrite) -> ApiResult<BulkBody> {
    let rules = call.api.shop.rules()?;
    write.read(|reader| bulk_form::read(reader, &write.given, rules.pricing.set()))
}

async fn start(
    mut call: Call,
    sent: Later<SentBody<FormBody<BulkBody>>>,
) -> ApiResult<Accepted<DocumentView<BulkChange>>> {
    call.require_level(AUDIT_LEVEL)?;
    let sent = sent.receive(&mut call).await?;
    let write = RuleWrite::new(&call, &sent).await?;
    let body = body_of(&call, &write);
    // A retry gets the stored answer, even if its body is no longer valid.
    let selected = select(&call, body).await;
    let command = |_: &RuleWrite| -> ApiResult<Command> {
        let (edit, products) = selected?;
        let (bulk, parts) = BulkChange::new(edit, &products, Uid(call.api.new_trace()), call.api.shop.now_ms());
        let parts = parts.iter().map(DocumentRequest::create);
        Ok(Command::Documents([DocumentRequest::create(&bulk)].into_iter().chain(parts).collect()))
    };
    let written = write.submit(&call, command).await?;
    Ok(documents::shown(&written)?.at(documents::location::<BulkChange>(&written, PATH)?))
}

async fn list_all(call: Call) -> ApiResult<Json<PageView<DocumentView<BulkChange>>>> {
    documents::sorted_page_of::<BulkChange, _>(&call, ListKey::ALL, true, |_, document| {
        DocumentView::<BulkChange>::new(document, document.index).map(Some)
    })
    .await
}

async fn cancel(call: Call, id: DocumentId<BulkChange>, _: NoBody) -> ApiResult<Json<DocumentView<BulkChange>>> {
    documents::shown(&call.write(DocumentRequest::perform::<BulkChange>(id.uid(), &BulkAction::Cancel)).await?)
}

async fn preview(call: Call, sent: SentBody<FormBody<BulkBody>>) -> ApiResult<Json<BulkPreview>> {
    let write = RuleWrite::new(&call, &sent).await?;
    let body = body_of(&call, &write);
    drop(write);
    let (edit, products) = select(&call, body).await?;
    let shop = &call.api.shop;
    let rows = shop.read_local()?;
    let rules = shop.rules()?;
    let now_ms = shop.now_ms();
    let (index, staleness) = (rows.index(), rows.staleness());
    let rehearsal = shop.run_blocking(move || rehearse(&rows, rules.pricing.set(), &edit, &products, now_ms));
    Ok(Json::new(&rehearsal.await.map_err(Problem::storage)??).read_at(index, staleness))
}

fn rehearse(
    rows: &ReadView,
    rules: &RuleSet,
    edit: &ProductEdit,
    products: &[Uid],
    now_ms: i64,
) -> ApiResult<BulkPreview> {
    let (mut results, mut examples, mut on_sale) = (BulkResults::default(), Vec::new(), 0_u64);
    for id in products.iter().copied().map(DocumentId::<Product>::from) {
        let product: Product = documents::find(rows, id)?.read()?;
        let skus = rows.skus_of(&product)?;
        match edit.plan(&product, &skus, rules, now_ms) {
            Ok(fields) if fields == ProductFields::default() => results.unchanged += 1,
            Ok(fields) => {
                results.changed += 1;
                let keeps_sale = |(at, sku): (usize, &Sku)| {
                    new_price(&fields, at).is_some() && VariantSale::of(&rules.price_lists, sku.id, now_ms).is_some()
                };
                on_sale += u64::from(!edit.changes_sales() && skus.iter().enumerate().any(keeps_sale));
                if examples.len() < EXAMPLES_MAX {
                    let [before, after] = [&ProductFields::default(), &fields]
                        .map(|fields| values(&product, &skus, fields, rules, now_ms));
                    examples.push(BulkExample { product_id: id, title: product.title, before, after });
                }
            }
            Err(refusal) => results.add_failure(BulkFailure::new(id.uid(), product.title, refusal)),
        }
    }
    Ok(BulkPreview { total: products.len(), results, on_sale, examples })
}

fn new_price(fields: &ProductFields, at: usize) -> Option<Money> {
    let RequestedSku::Existing { price, .. } = &fields.variants.as_ref()?.get(at)?.sku else { return None };
    *price
}

/// Returns what a bulk change can change of a product, after `fields` were set.
fn values(product: &Product, skus: &[Sku], fields: &ProductFields, rules: &RuleSet, now_ms: i64) -> BulkValues {
    let variant = |(at, sku): (usize, &Sku)| {
        let price = new_price(fields, at).unwrap_or(sku.terms.price);
        let new_sale = fields.sales.iter().find(|(of, _)| *of == at).map(|(_, sale)| *sale);
        let sale = new_sale.unwrap_or_else(|| VariantSale::of(&rules.price_lists, sku.id, now_ms));
        BulkVariant { sku_code: sku.terms.code.clone(), price: price.into(), sale }
    };
    BulkValues {
        status: fields.status.unwrap_or(product.status),
        category_ids: fields.category_ids.as_ref().unwrap_or(&product.category_ids).clone(),
        tags: fields.tags.as_ref().unwrap_or(&product.tags).clone(),
        tax_class: fields.tax_class.as_ref().or(product.tax_class.as_ref()).filter(|class| !class.is_empty()).cloned(),
        manufacturer_id: fields.manufacturer_id.unwrap_or(product.manufacturer_id),
        variants: skus.iter().enumerate().take(EXAMPLES_MAX).map(variant).collect(),
    }
}
