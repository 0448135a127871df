//! `/products`: what customers see of SKUs. [`crate::product_list`] has the list of products.

use agora_actors::{Consistency, GuestPricing, ListedVariant, ReadView, Written, shown_prices, spawn_blocking};
use agora_api_base::{
    access::auth::Access,
    documents::{self, DocumentView, change, change_under, json_text, path_id, show_written},
    endpoint::{Call, Endpoint, odd_answer},
    request::{
        as_of,
        body::{Nothing, parse, parse_or_empty},
        check::Check,
        headers::{self, Expected, NO_VERSION, Reading},
        parameters,
    },
    response::{
        money::MoneyView,
        problem::{ApiResult, Problem, Success},
        reply::Reply,
        schema::{
            about, body, boolean, count, hex, id, label, list, money, object, of, one_of, or_null, string, text, time,
            whole,
        },
        time::ShopZone,
    },
    shared::{markdown, opening_stock::check_opening_stock, settings::settings_in},
};
use agora_domain::{
    Answer, Command, Document, KeyRef,
    catalogue::{
        ATTRIBUTES_MAX, DESCRIPTION_CHARS_MAX, DescriptionFormat, OPTIONS_MAX, OmittedFields, PICTURES_MAX,
        PRICE_CODE_CHARS_MAX, PRODUCT_CATEGORIES_MAX, PriceList, Product, ProductAction, ProductFields, SLUG_CHARS_MAX,
        TAGS_MAX, VARIANTS_MAX,
    },
    command::{CODE_CHARS_MAX, NAME_CHARS_MAX},
    document::{AUDIT_LEVEL, DocumentBody, DocumentId, DocumentOperation, DocumentRequest},
    id::PrefixedId,
    money::comparable_prices,
    people::Permission,
    sku::QUANTITY_UNITS_MAX,
};
use http::Method;
use serde::Serialize;
use serde_json::{Value, json};

use crate::product_bodies::{PROPERTY_CHARS_MAX, ProductBody, WEIGHT_G_MAX};

pub const PATH: &str = "/api/v2/products";
const ONE: &str = "/api/v2/products/{product_id}";

pub fn endpoints() -> Vec<Endpoint> {
    let action = |path: &'static str, operation: &'static str, action: fn() -> ProductAction| {
        Endpoint::write(Method::POST, path, operation, move |call: Call| perform(call, action())).may_take("Nothing")
    };
    vec![
        Endpoint::write(Method::POST, PATH, "createProduct", create)
            .needs(Permission::CatalogWrite)
            .about("Creates a product, and the SKUs of its variants that have a code instead of an id.")
            .takes("NewProduct")
            .makes("Product"),
        Endpoint::get(ONE, Access::Shop, "getProduct", read)
            .needs(Permission::CatalogRead)
            .for_one_account()
            .about("Returns a product by its id or its slug.")
            .reads(&["as_of"])
            .shows_past(|call, past| named(call, past.rows()).and_then(|present| crate::past::product(past, present)))
            .describes(parameter)
            .gives("Product"),
        Endpoint::write(Method::PATCH, ONE, "changeProduct", patch)
            .needs(Permission::CatalogWrite)
            .about("Changes some fields of a product, and the prices of its SKUs, if `If-Match` names its version.")
            .versioned()
            .takes("ProductPatch")
            .gives("Product"),
        action("/api/v2/products/{product_id}/publish", "publishProduct", || ProductAction::Publish)
            .needs(Permission::CatalogWrite)
            .about("Shows a product to customers. Its SKUs that were for sale before it was archived are so again.")
            .gives("Product"),
        action("/api/v2/products/{product_id}/archive", "archiveProduct", || ProductAction::Archive {
            paused_variants: Vec::new(),
        })
        .needs(Permission::CatalogWrite)
        .about("Takes a product with all its SKUs off sale.")
        .gives("Product"),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "product_id").then(|| parameters::like("longjing-green-tea", "The id or the slug of the product."))
}

pub fn schemas() -> Value {
    let texts = |schema: Value, max: usize| json!({"type": "array", "items": schema, "maxItems": max});
    let attributes = || json!({"type": "object", "additionalProperties": text(PROPERTY_CHARS_MAX)});
    let slug = || json!({"type": ["string", "null"], "minLength": 1, "maxLength": SLUG_CHARS_MAX, "examples": ["longjing-green-tea"]});
    let barcode = || or_null(label(CODE_CHARS_MAX));
    let fields = |title: &'static str| {
        body([
            (title, label(NAME_CHARS_MAX)),
            ("slug?", slug()),
            ("description?", text(DESCRIPTION_CHARS_MAX)),
            ("description_format?", of("DescriptionFormat")),
            ("status?", of("ProductStatus")),
            ("category_ids?", texts(id("cat_"), PRODUCT_CATEGORIES_MAX)),
            ("tags?", texts(label(PROPERTY_CHARS_MAX), TAGS_MAX)),
            (
                "attributes?",
                json!({"type": "object", "additionalProperties": text(PROPERTY_CHARS_MAX), "maxProperties": ATTRIBUTES_MAX}),
            ),
            ("options?", texts(label(PROPERTY_CHARS_MAX), OPTIONS_MAX)),
            ("variants?", texts(of("RequestedVariant"), VARIANTS_MAX)),
            ("media?", texts(of("ProductPicture"), PICTURES_MAX)),
            ("tax_class?", or_null(label(PRICE_CODE_CHARS_MAX))),
            ("external_id?", or_null(label(NAME_CHARS_MAX))),
            ("hidden?", boolean()),
        ])
    };
    let mut patch = fields("title?");
    patch["minProperties"] = 1.into();
    let strings = || json!({"type": "array", "items": string()});
    json!({
        "NewProduct": fields("title"),
        "ProductPatch": patch,
        "ProductStatus": one_of(&["DRAFT", "ACTIVE", "ARCHIVED"]),
        "DescriptionFormat": one_of(&["PLAIN", "MARKDOWN"]),
        "RequestedVariant": body([
            ("sku_id?", id("sku_")),
            ("code?", label(CODE_CHARS_MAX)),
            ("price?", money(0)),
            ("on_hand?", json!({"type": "integer", "minimum": 0, "maximum": QUANTITY_UNITS_MAX})),
            ("options?", or_null(texts(text(PROPERTY_CHARS_MAX), OPTIONS_MAX))),
            ("barcode?", barcode()),
            ("weight_g?", or_null(whole(0, WEIGHT_G_MAX))),
            ("picture?", or_null(hex(64))),
            ("counts_stock?", boolean()),
            ("needs_shipping?", boolean()),
            ("can_backorder?", boolean()),
            ("sellable?", boolean()),
            ("sale?", or_null(of("NewVariantSale"))),
        ]),
        "NewVariantSale": body([("price", money(0)), ("starts_at?", or_null(string())), ("ends_at?", or_null(string()))]),
        "VariantSale": object([("price", of("Money")), ("starts_at", or_null(time())), ("ends_at", or_null(time()))]),
        "ProductVariant": object([
            ("sku_id", id("sku_")),
            ("options", strings()),
            ("barcode", or_null(string())),
            ("weight_g", or_null(count())),
            ("picture", or_null(hex(64))),
            ("counts_stock?", boolean()),
            ("needs_shipping?", boolean()),
            ("can_backorder?", boolean()),
            ("sellable?", boolean()),
            ("price?", about(of("Money"), "Only with `as_of`: the price of its SKU at that time.")),
            ("sale?", of("VariantSale")),
        ]),
        "ProductPicture": body([("hash", hex(64)), ("alt?", text(PROPERTY_CHARS_MAX))]),
        "Product": documents::schema::<Product>(as_of::with_fields(object([
            ("title", string()),
            ("slug", string()),
            ("description", string()),
            ("description_format?", of("DescriptionFormat")),
            ("status", of("ProductStatus")),
            ("category_ids", json!({"type": "array", "items": id("cat_")})),
            ("tags", strings()),
            ("attributes", attributes()),
            ("options", strings()),
            ("variants", list("ProductVariant")),
            ("media", list("ProductPicture")),
            ("tax_class?", string()),
            ("external_id", or_null(string())),
            ("paused_variants?", json!({"type": "array", "items": count()})),
            ("hidden?", boolean()),
            ("available?", count()),
            ("price?", or_null(of("Money"))),
            ("current_price?", of("Money")),
            ("sale_prices?", list("SalePrice")),
            ("skus?", count()),
        ]))),
        "SalePrice": object([("sku_id", id("sku_")), ("price", of("Money")), ("price_list_id?", id("prl_")), ("price_list_name?", string()), ("has_promotion?", boolean())]),
    })
}

/// A variant that costs a guest less than its own price.
#[derive(Debug, Serialize)]
struct SalePriceView {
    sku_id: String,
    price: MoneyView,
    #[serde(skip_serializing_if = "Option::is_none")]
    price_list_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    price_list_name: Option<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    has_promotion: bool,
}

/// A product with what is known of its SKUs.
#[derive(Debug, Serialize)]
pub struct ProductView {
    #[serde(flatten)]
    document: Value,
    available: u64,
    price: Option<MoneyView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    current_price: Option<MoneyView>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    sale_prices: Vec<SalePriceView>,
    skus: usize,
}

impl ProductView {
    /// # Errors
    /// 500 when the product or a SKU cannot be read.
    pub fn read(view: &ReadView, pricing: &GuestPricing, document: &Document) -> ApiResult<Self> {
        let product: Product = document.read()?;
        let categories = pricing.categories(view, &product)?;
        let (mut available, mut own_prices, mut for_sale, mut sale_prices) =
            (0_u64, Vec::new(), Vec::new(), Vec::new());
        for variant in &product.variants {
            let Some(sku) = view.sku(variant.sku_id)? else { continue };
            let offer = pricing.offer(view, &ListedVariant::new(variant, &sku), &categories)?;
            available = available.saturating_add(sku.available_units());
            own_prices.push(sku.terms.price);
            for_sale.extend(offer.is_for_sale.then_some((offer.unit.price, offer.units)));
            if offer.unit.price != sku.terms.price {
                sale_prices.push(SalePriceView {
                    sku_id: sku.id.to_string(),
                    price: offer.unit.price.into(),
                    price_list_id: offer.unit.price_list.map(|id| DocumentId::<PriceList>::from(id).to_string()),
                    price_list_name: offer
                        .unit
                        .price_list
                        .and_then(|id| pricing.price_list_name(id))
                        .map(str::to_owned),
                    has_promotion: offer.unit.price.minor < offer.unit.before_promotions_minor,
                });
            }
        }
        let price = comparable_prices(own_prices, None).first().copied();
        let current_price = shown_prices(&for_sale, Some(pricing.currency())).first().copied();
        let mut shown = json!(DocumentView::<Product>::new(document, document.index)?);
        // Clients send variants back as they have read them, which must work during an upgrade.
        if view.state().feature_level >= AUDIT_LEVEL {
            add_switches(&mut shown, view, pricing, &product)?;
        }
        Ok(Self {
            document: shown,
            available,
            price: price.map(MoneyView::from),
            current_price: current_price.filter(|_| current_price != price).map(MoneyView::from),
            sale_prices,
            skus: product.variants.len(),
        })
    }
}

/// Adds the switches that have their default, which is not stored, those of the SKUs, and the sales.
fn add_switches(shown: &mut Value, view: &ReadView, pricing: &GuestPricing, product: &Product) -> ApiResult<()> {
    shown["hidden"] = product.hidden.into();
    for (at, variant) in product.variants.iter().enumerate() {
        let is_on_sale = view.sku(variant.sku_id)?.is_some_and(|sku| sku.terms.sellable);
        let shown = &mut shown["variants"][at];
        shown["counts_stock"] = variant.counts_stock().into();
        shown["needs_shipping"] = variant.needs_shipping().into();
        shown["can_backorder"] = variant.can_backorder().into();
        shown["sellable"] = (is_on_sale || product.paused_skus().any(|sku| sku == variant.sku_id)).into();
        if let Some(sale) = pricing.sale_of(variant.sku_id) {
            shown["sale"] = json!(sale);
        }
    }
    Ok(())
}

fn show(written: &Written, success: Success) -> ApiResult<(Reply, DocumentId<Product>)> {
    let Answer::Document(document) = &written.answer else { return Err(odd_answer(written)) };
    Ok((show_written::<Product>(written, document, success)?, document.id.into()))
}

fn shop_zone(call: &Call) -> ApiResult<ShopZone> {
    let settings = settings_in(&call.api.shop.read_local()?, &call.api.shop)?;
    Ok(ShopZone::named(settings.time_zone.as_deref()))
}

async fn create(mut call: Call) -> ApiResult<Reply> {
    let body = call.body().await?;
    let body = parse::<ProductBody>(&body)?;
    let sales = body.sales(|| shop_zone(&call))?;
    let fields = ProductFields { sales, ..body.into_new()? };
    check_opening_stock(&call, &fields).await?;
    let operation = DocumentOperation::Create(json_text(&fields));
    let request = DocumentRequest { kind: Product::KIND.number, id: None, if_version: None, operation };
    let written = call.write(Command::Document(request)).await?;
    let (reply, id) = show(&written, Success::Created)?;
    Ok(reply.at(format!("{PATH}/{id}")))
}

async fn patch(mut call: Call) -> ApiResult<Reply> {
    let (id, expected) = (path_id::<Product>(&call)?, headers::if_match(&call.headers)?);
    let body = call.body().await?;
    let body = parse::<ProductBody>(&body)?;
    let sales = body.sales(|| shop_zone(&call))?;
    let (fields, omitted) = body.into_changes(call.has_annotation())?;
    let fields = ProductFields { sales, ..fields };
    check_opening_stock(&call, &fields).await?;
    check_kept_format(&call, id, &expected, &fields).await?;
    // The fingerprint is the same in every release, and only a leader of this one knows `omitted`.
    let key = call.key(&patch_command(id, expected.fingerprint(), json_text(&fields)))?;
    let is_complete = omitted.iter().all(|omitted| *omitted == OmittedFields::default());
    let fields = if is_complete { fields } else { ProductFields { omitted, ..fields } };
    let written = if is_complete || call.require_level(AUDIT_LEVEL).is_ok() {
        change_under(&call, Some(key), id, Some(&expected), DocumentOperation::Patch(json_text(&fields))).await?
    } else {
        merge_variants(&call, key, id, &expected, fields).await?
    };
    Ok(show(&written, Success::Ok)?.0)
}

/// Checks a description that is Markdown only because the stored one is.
async fn check_kept_format(
    call: &Call,
    id: DocumentId<Product>,
    expected: &Expected,
    fields: &ProductFields,
) -> ApiResult<()> {
    let text = fields.description.as_deref().filter(|_| fields.description_format.is_none());
    let Some(Err(advice)) = text.map(markdown::check) else { return Ok(()) };
    let stored = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?.document(id);
    // With another version, the leader refuses the patch, or has the response to an earlier attempt.
    let Some(stored) = stored?.filter(|stored| stored.version == expected.choose(stored.version)) else {
        return Ok(());
    };
    let mut check = Check::default();
    if stored.read::<Product>()?.description_format == DescriptionFormat::Markdown {
        check.wrong(format_args!("/description"), "INVALID", format_args!("{advice}"));
    }
    check.done(Some(()))
}

fn patch_command(id: DocumentId<Product>, version: u64, patch: String) -> Command {
    let (kind, operation) = (Product::KIND.number, DocumentOperation::Patch(patch));
    Command::Document(DocumentRequest { kind, id: Some(id.uid()), if_version: Some(version), operation })
}

/// Submits a change with omitted fields before the upgrade is finished. The leader receives complete
/// variants, which a leader of every release reads alike, for exactly the version that was read here.
async fn merge_variants(
    call: &Call,
    key: KeyRef,
    id: DocumentId<Product>,
    expected: &Expected,
    mut fields: ProductFields,
) -> ApiResult<Written> {
    let stored = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?.document(id);
    let stored = stored?;
    let version = expected.choose(stored.as_ref().map_or(NO_VERSION, |stored| stored.version));
    let Some(stored) = stored.filter(|stored| stored.version == version) else {
        // The leader refuses it with 404 or 412, or has the response to an earlier attempt. If the
        // product reaches the version in between, the invalid patch fails and can be retried.
        return call.write_under(key, patch_command(id, version, "null".to_owned())).await;
    };
    fields.keep_omitted(&stored.read()?);
    call.write_under(key, patch_command(id, version, json_text(&fields))).await
}

async fn perform(mut call: Call, action: ProductAction) -> ApiResult<Reply> {
    let id = path_id::<Product>(&call)?;
    let Nothing {} = parse_or_empty(&call.body().await?)?;
    let written = change::<Product>(&call, id, None, DocumentOperation::Perform(json_text(&action))).await?;
    Ok(show(&written, Success::Ok)?.0)
}

/// Returns the product whose id or slug is in the path.
fn named(call: &Call, view: &ReadView) -> ApiResult<Document> {
    let name = call.param("product_id");
    let document = match DocumentId::<Product>::parse_prefixed(name) {
        Ok(id) => view.document(id),
        Err(_) => view.document_by_code::<Product>(name),
    };
    let missing = || Problem::not_found(Product::KIND.name, name.chars().take(80).collect::<String>());
    document?.ok_or_else(missing)
}

/// The response depends on the stock, too, so it is never `304 Not Modified`.
async fn read(call: Call) -> ApiResult<Reply> {
    let view = call.view(Reading::One).await?;
    let document = named(&call, &view)?;
    let shop = call.api.shop.clone();
    // A product can have hundreds of variants, and the threads of requests also decide orders.
    let reply = spawn_blocking(move || -> ApiResult<Reply> {
        let pricing = GuestPricing::new(shop.rules()?, &view, shop.wall_ms())?;
        let reply = Reply::json(Success::Ok, &ProductView::read(&view, &pricing, &document)?).version(document.version);
        Ok(reply.read(view.index(), view.staleness()))
    });
    reply.await.map_err(Problem::storage)?
}
