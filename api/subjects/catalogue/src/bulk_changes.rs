//! `/bulk-changes`: one change of many products. [`crate::jobs`] makes it.

use agora_actors::{Consistency, ReadError, ReadView};
use agora_api_base::{
    access::{auth::Access, identity::read},
    documents::{
        self, DocumentView, change,
        forms::{
            form::{SchemaPurpose, form_schema},
            write::RuleWrite,
        },
        json_text, path_id, show_written,
    },
    endpoint::{Call, Endpoint, written_document},
    request::{
        body::{Nothing, parse_or_empty},
        headers::Reading,
    },
    response::{
        money::MoneyView,
        page,
        problem::{ApiResult, FieldError, Problem, Success},
        reply::Reply,
        schema::{count, id, list, object, of, one_of, or_null, string},
        tables::catch_up,
    },
};
use agora_domain::{
    AUDIT_LEVEL, Command, Document, Sku, Uid,
    catalogue::{
        BULK_PRODUCTS_MAX, BulkAction, BulkChange, BulkFailure, BulkResults, ImportPart, Product, ProductEdit,
        ProductFields, RequestedSku, VariantSale,
    },
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest, ListKey},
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
use serde_json::{Value, json};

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
            .about("Returns what a bulk change would do now, with examples. Changes nothing.")
            .takes("NewBulkChange")
            .gives("BulkPreview"),
        Endpoint::write(Method::POST, PATH, "startBulkChange", start)
            .needs(Permission::CatalogWrite)
            .about("Starts to change the selected products. Each is changed once, also if the leader changes.")
            .takes("NewBulkChange")
            .accepts("BulkChange"),
        Endpoint::get(PATH, Access::Shop, "listBulkChanges", list_all)
            .needs(Permission::CatalogRead)
            .about("Lists bulk changes, newest first.")
            .reads(&["limit", "cursor"])
            .gives("BulkChangePage"),
        documents::read::<BulkChange>("/api/v2/bulk-changes/{bulk_change_id}", "getBulkChange")
            .needs(Permission::CatalogRead)
            .about("Returns the progress of a bulk change, and the first products that have failed.")
            .gives("BulkChange"),
        Endpoint::get(
            "/api/v2/bulk-changes/{bulk_change_id}/failures",
            Access::Shop,
            "listBulkFailures",
            list_failures,
        )
        .needs(Permission::CatalogRead)
        .about("Lists all products that have failed in a bulk change. They are kept for 30 days.")
        .reads(&["limit", "cursor"])
        .gives("BulkFailurePage"),
        Endpoint::write(Method::POST, "/api/v2/bulk-changes/{bulk_change_id}/cancel", "cancelBulkChange", cancel)
            .needs(Permission::CatalogWrite)
            .about("Stops a bulk change, unless it has ended. Products that were changed stay so.")
            .may_take("Nothing")
            .gives("BulkChange"),
    ]
}

pub fn schemas() -> Value {
    let strings = |item: Value| json!({"type": "array", "items": item});
    let sale = || or_null(of("VariantSale"));
    json!({
        "NewBulkChange": form_schema(&bulk_form::fields(), SchemaPurpose::New),
        "BulkChange": documents::schema::<BulkChange>(object([
            ("change", form_schema(&bulk_form::edit_fields(), SchemaPurpose::Response)),
            ("status", one_of(&["RUNNING", "COMPLETED", "CANCELLED", "FAILED"])),
            ("total", count()),
            ("results", of("BulkResults")),
            ("error", or_null(string())),
        ])),
        "BulkChangePage": page::schema("BulkChange"),
        "BulkResults": object([("changed", count()), ("unchanged", count()), ("failed", count()), ("failures", list("BulkFailure"))]),
        "BulkFailure": object([("product_id", id("prd_")), ("title", string()), ("code", string()), ("message", string())]),
        "BulkFailurePage": page::schema("BulkFailure"),
        "BulkPreview": object([("total", count()), ("results", of("BulkResults")), ("on_sale", count()), ("examples", list("BulkExample"))]),
        "BulkExample": object([
            ("product_id", id("prd_")),
            ("title", string()),
            ("before", of("BulkValues")),
            ("after", of("BulkValues")),
        ]),
        "BulkValues": object([
            ("status", of("ProductStatus")),
            ("category_ids", strings(id("cat_"))),
            ("tags", strings(string())),
            ("tax_class", or_null(string())),
            ("variants", list("BulkVariant")),
        ]),
        "BulkVariant": object([("sku_code", string()), ("price", of("Money")), ("sale", sale())]),
    })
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
        let count = page.count;
        let detail =
            format!("the filter selects {count} products, but at most {BULK_PRODUCTS_MAX} are possible: narrow it");
        return Err(Problem::invalid(FieldError::body("/filter", "TOO_MANY", detail)));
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
        let detail = format!("the failures of {id} are no longer kept: select the products in another way");
        return Err(Problem::invalid(FieldError::body("/failed_in", "INVALID", detail)));
    }
    Ok(products)
}

async fn list_failures(call: Call) -> ApiResult<Reply> {
    let id = path_id::<BulkChange>(&call)?;
    documents::find(&call.view(Reading::One).await?, id)?;
    documents::page::<ImportPart, _>(&call, ImportPart::of(id.uid()), |_, part| failure_in(part).map(Some)).await
}

fn body_of(call: &Call, write: &RuleWrite) -> ApiResult<BulkBody> {
    let rules = call.api.shop.rules()?;
    write.read(|reader| bulk_form::read(reader, &write.given, rules.pricing.set()))
}

async fn start(mut call: Call) -> ApiResult<Reply> {
    call.require_level(AUDIT_LEVEL)?;
    let write = RuleWrite::receive(&mut call, None).await?;
    let body = body_of(&call, &write);
    // A retry gets the stored answer, even if its body is no longer valid.
    let selected = select(&call, body).await;
    let command = |_: &RuleWrite| -> ApiResult<Command> {
        let (edit, products) = selected?;
        let (bulk, parts) = BulkChange::new(edit, &products, Uid(call.api.new_trace()), call.api.shop.wall_ms());
        let create = |kind: u16, content: String| DocumentRequest {
            kind,
            id: None,
            if_version: None,
            operation: DocumentOperation::Create(content),
        };
        let parts = parts.iter().map(|part| create(ImportPart::KIND.number, json_text(part)));
        Ok(Command::Documents([create(BulkChange::KIND.number, json_text(&bulk))].into_iter().chain(parts).collect()))
    };
    let written = write.submit(&call, command).await?;
    let document = written_document(&written)?;
    let location = format!("{PATH}/{}", DocumentId::<BulkChange>::from(document.id));
    Ok(show_written::<BulkChange>(&written, document, Success::Accepted)?.at(location))
}

async fn list_all(call: Call) -> ApiResult<Reply> {
    documents::sorted_page::<BulkChange, _>(&call, ListKey::ALL, true, |_, document| {
        DocumentView::<BulkChange>::new(document, document.index).map(Some)
    })
    .await
}

async fn cancel(mut call: Call) -> ApiResult<Reply> {
    let id = path_id::<BulkChange>(&call)?;
    let Nothing {} = parse_or_empty(&call.body().await?)?;
    let written = change(&call, id, None, DocumentOperation::Perform(json_text(&BulkAction::Cancel))).await?;
    show_written::<BulkChange>(&written, written_document(&written)?, Success::Ok)
}

async fn preview(mut call: Call) -> ApiResult<Reply> {
    let write = RuleWrite::receive(&mut call, None).await?;
    let body = body_of(&call, &write);
    drop(write);
    let (edit, products) = select(&call, body).await?;
    let shop = &call.api.shop;
    let (rows, rules, now_ms) = (shop.read_local()?, shop.rules()?, shop.wall_ms());
    let (index, staleness) = (rows.index(), rows.staleness());
    let rehearsal = shop.run_blocking(move || rehearse(&rows, rules.pricing.set(), &edit, &products, now_ms));
    Ok(Reply::json(Success::Ok, &rehearsal.await.map_err(Problem::storage)??).read(index, staleness))
}

fn rehearse(rows: &ReadView, rules: &RuleSet, edit: &ProductEdit, products: &[Uid], now_ms: i64) -> ApiResult<Value> {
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
                    examples.push(json!({"product_id": id, "title": product.title, "before": before, "after": after}));
                }
            }
            Err(refusal) => results.add_failure(BulkFailure::new(id.uid(), product.title, refusal)),
        }
    }
    Ok(json!({"total": products.len(), "results": results, "on_sale": on_sale, "examples": examples}))
}

fn new_price(fields: &ProductFields, at: usize) -> Option<Money> {
    let RequestedSku::Existing { price, .. } = &fields.variants.as_ref()?.get(at)?.sku else { return None };
    *price
}

/// Returns what a bulk change can change of a product, after `fields` were set.
fn values(product: &Product, skus: &[Sku], fields: &ProductFields, rules: &RuleSet, now_ms: i64) -> Value {
    let variant = |(at, sku): (usize, &Sku)| {
        let price = new_price(fields, at).unwrap_or(sku.terms.price);
        let new_sale = fields.sales.iter().find(|(of, _)| *of == at).map(|(_, sale)| *sale);
        let sale = new_sale.unwrap_or_else(|| VariantSale::of(&rules.price_lists, sku.id, now_ms));
        json!({"sku_code": sku.terms.code, "price": MoneyView::from(price), "sale": sale})
    };
    let variants: Vec<Value> = skus.iter().enumerate().take(EXAMPLES_MAX).map(variant).collect();
    json!({
        "status": fields.status.unwrap_or(product.status),
        "category_ids": fields.category_ids.as_ref().unwrap_or(&product.category_ids),
        "tags": fields.tags.as_ref().unwrap_or(&product.tags),
        "tax_class": fields.tax_class.as_ref().or(product.tax_class.as_ref()).filter(|class| !class.is_empty()),
        "variants": variants,
    })
}
