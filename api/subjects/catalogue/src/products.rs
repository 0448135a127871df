//! `/products`: what customers see of SKUs. [`crate::product_list`] has the list of products.

use agora_actors::{Consistency, GuestPricing, ReadView, Written, spawn_blocking};
use agora_api_base::{
    access::auth::Access,
    documents::{self, write_expected},
    endpoint::{Call, Endpoint, JsonBody, NoBody},
    request::{
        checked_body::{Check, valid},
        headers::{Expected, NO_VERSION, Reading},
        parameters,
    },
    response::{
        problem::{ApiResult, Problem},
        time::ShopZone,
        typed::{Created, Json, TypedReply},
    },
    shared::{opening_stock::check_opening_stock, settings::settings_in},
};
use agora_domain::{
    Command, Document, KeyRef,
    catalogue::{DescriptionFormat, OmittedFields, Product, ProductAction, ProductFields},
    document::{AUDIT_LEVEL, DocumentBody, DocumentId, DocumentRequest},
    id::PrefixedId,
    markdown,
    people::Permission,
};
use http::Method;
use serde::Serialize;
use serde_json::Value;

use crate::{
    own_fields::check_product,
    product_bodies::{NewProduct, ProductPatch},
    product_view::ProductView,
};

pub const PATH: &str = "/api/v2/products";
const ONE: &str = "/api/v2/products/{product_id}";

pub fn endpoints() -> Vec<Endpoint> {
    let action = |path: &'static str, operation: &'static str, action: fn() -> ProductAction| {
        Endpoint::write(Method::POST, path, operation, move |call: Call, id: DocumentId<Product>, _: NoBody| {
            perform(call, id, action())
        })
    };
    vec![
        Endpoint::write(Method::POST, PATH, "createProduct", create)
            .needs(Permission::CatalogWrite)
            .about("Creates a product, and the SKUs of its variants that have a code instead of an id."),
        Endpoint::get(ONE, Access::Shop, "getProduct", read)
            .needs(Permission::CatalogRead)
            .for_one_account()
            .about("Returns a product by its id or its slug.")
            .reads(&["as_of"])
            .shows_past(|call, past| named(call, past.rows()).and_then(|present| crate::past::product(past, present)))
            .describes(parameter),
        Endpoint::write(Method::PATCH, ONE, "changeProduct", patch)
            .needs(Permission::CatalogWrite)
            .about("Changes some fields of a product, and the prices of its SKUs, if `If-Match` names its version."),
        action("/api/v2/products/{product_id}/publish", "publishProduct", || ProductAction::Publish)
            .needs(Permission::CatalogWrite)
            .about("Shows a product to customers. Its SKUs that were for sale before it was archived are so again."),
        action("/api/v2/products/{product_id}/archive", "archiveProduct", || ProductAction::Archive {
            paused_variants: Vec::new(),
        })
        .needs(Permission::CatalogWrite)
        .about("Takes a product with all its SKUs off sale."),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "product_id").then(|| parameters::like("longjing-green-tea", "The id or the slug of the product."))
}

/// Responds with the product as it is stored, without the fields of a [`ProductView`] that only reads have.
pub fn shown<const STATUS: u16>(written: &Written) -> ApiResult<TypedReply<ProductView, STATUS>> {
    Ok(TypedReply::unchecked(documents::shown::<Product, STATUS>(written)?.into()))
}

pub fn created(written: &Written) -> ApiResult<Created<ProductView>> {
    Ok(shown(written)?.at(documents::location::<Product>(written, PATH)?))
}

fn shop_zone(call: &Call) -> ApiResult<ShopZone> {
    let settings = settings_in(&call.api.shop.read_local()?, &call.api.shop)?;
    Ok(ShopZone::named(settings.time_zone.as_deref()))
}

async fn create(call: Call, JsonBody(new): JsonBody<NewProduct>) -> ApiResult<Created<ProductView>> {
    // Sales need the shop's time zone, and their errors are reported before all others.
    let sales = new.0.sales(|| shop_zone(&call))?;
    let fields = ProductFields { sales, ..valid(new)? };
    check_product(&call, None, &fields).await?;
    check_opening_stock(&call, &fields).await?;
    created(&call.write(fields.creation()).await?)
}

async fn patch(
    call: Call,
    id: DocumentId<Product>,
    expected: Expected,
    JsonBody(ProductPatch(body)): JsonBody<ProductPatch>,
) -> ApiResult<Json<ProductView>> {
    let sales = body.sales(|| shop_zone(&call))?;
    let (fields, omitted) = body.into_changes(call.has_annotation())?;
    let fields = ProductFields { sales, ..fields };
    check_product(&call, Some(id.uid()), &fields).await?;
    check_opening_stock(&call, &fields).await?;
    check_kept_format(&call, id, &expected, &fields).await?;
    // The fingerprint is the same in every release, and only a leader of this one knows `omitted`.
    let key = call.key(&patch_command(id, expected.fingerprint(), &fields))?;
    let is_complete = omitted.iter().all(|omitted| *omitted == OmittedFields::default());
    let fields = if is_complete { fields } else { ProductFields { omitted, ..fields } };
    let written = if is_complete || call.require_level(AUDIT_LEVEL).is_ok() {
        write_expected(&call, Some(key), DocumentRequest::patch::<Product>(id.uid(), &fields), Some(&expected)).await?
    } else {
        merge_variants(&call, key, id, &expected, fields).await?
    };
    shown(&written)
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
        check.wrong("/description", "INVALID", advice);
    }
    Ok(check.done(Some(()))?)
}

fn patch_command(id: DocumentId<Product>, version: u64, patch: &impl Serialize) -> Command {
    DocumentRequest::patch::<Product>(id.uid(), patch).if_version(version).into()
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
        return call.write_under(key, patch_command(id, version, &Value::Null)).await;
    };
    fields.keep_omitted(&stored.read()?);
    call.write_under(key, patch_command(id, version, &fields)).await
}

async fn perform(call: Call, id: DocumentId<Product>, action: ProductAction) -> ApiResult<Json<ProductView>> {
    shown(&call.write(DocumentRequest::perform::<Product>(id.uid(), &action)).await?)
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
async fn read(call: Call) -> ApiResult<Json<ProductView>> {
    let view = call.view(Reading::One).await?;
    let document = named(&call, &view)?;
    let shop = call.api.shop.clone();
    // A product can have hundreds of variants, and the threads of requests also decide orders.
    let reply = spawn_blocking(move || -> ApiResult<Json<ProductView>> {
        let pricing = GuestPricing::new(shop.rules()?, &view, shop.now_ms())?;
        Ok(Json::new(&ProductView::read(&view, &pricing, &document)?).version(document.version).read(&view))
    });
    reply.await.map_err(Problem::storage)?
}
