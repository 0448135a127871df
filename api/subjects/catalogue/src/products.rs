//! `/products`: what customers see of SKUs. [`crate::product_list`] has the list of products.

use agora_actors::{Consistency, GuestPricing, ReadView, Written, spawn_blocking};
use agora_api_base::{
    access::auth::Access,
    documents::{change, change_under, json_text, path_id, show_written},
    endpoint::{Call, Endpoint, odd_answer},
    request::{
        body::{Nothing, parse, parse_or_empty},
        check::Check,
        headers::{self, Expected, NO_VERSION, Reading},
        parameters,
    },
    response::{
        problem::{ApiResult, Problem, Success},
        reply::Reply,
        time::ShopZone,
    },
    shared::{opening_stock::check_opening_stock, settings::settings_in},
};
use agora_domain::{
    Answer, Command, Document, KeyRef,
    catalogue::{DescriptionFormat, OmittedFields, Product, ProductAction, ProductFields},
    document::{AUDIT_LEVEL, DocumentBody, DocumentId, DocumentOperation, DocumentRequest},
    id::PrefixedId,
    markdown,
    people::Permission,
};
use http::Method;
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
        Endpoint::write(Method::POST, path, operation, move |call: Call| perform(call, action()))
            .optional_body::<Nothing>()
    };
    vec![
        Endpoint::write(Method::POST, PATH, "createProduct", create)
            .needs(Permission::CatalogWrite)
            .about("Creates a product, and the SKUs of its variants that have a code instead of an id.")
            .body::<NewProduct>()
            .creates::<ProductView>(),
        Endpoint::get(ONE, Access::Shop, "getProduct", read)
            .needs(Permission::CatalogRead)
            .for_one_account()
            .about("Returns a product by its id or its slug.")
            .reads(&["as_of"])
            .shows_past(|call, past| named(call, past.rows()).and_then(|present| crate::past::product(past, present)))
            .describes(parameter)
            .returns::<ProductView>(),
        Endpoint::write(Method::PATCH, ONE, "changeProduct", patch)
            .needs(Permission::CatalogWrite)
            .about("Changes some fields of a product, and the prices of its SKUs, if `If-Match` names its version.")
            .versioned()
            .body::<ProductPatch>()
            .returns::<ProductView>(),
        action("/api/v2/products/{product_id}/publish", "publishProduct", || ProductAction::Publish)
            .needs(Permission::CatalogWrite)
            .about("Shows a product to customers. Its SKUs that were for sale before it was archived are so again.")
            .returns::<ProductView>(),
        action("/api/v2/products/{product_id}/archive", "archiveProduct", || ProductAction::Archive {
            paused_variants: Vec::new(),
        })
        .needs(Permission::CatalogWrite)
        .about("Takes a product with all its SKUs off sale.")
        .returns::<ProductView>(),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "product_id").then(|| parameters::like("longjing-green-tea", "The id or the slug of the product."))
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
    let NewProduct(body) = parse(&call.body().await?)?;
    let sales = body.sales(|| shop_zone(&call))?;
    let fields = ProductFields { sales, ..body.into_new()? };
    check_product(&call, None, &fields).await?;
    check_opening_stock(&call, &fields).await?;
    let operation = DocumentOperation::Create(json_text(&fields));
    let request = DocumentRequest { kind: Product::KIND.number, id: None, if_version: None, operation };
    let written = call.write(Command::Document(request)).await?;
    let (reply, id) = show(&written, Success::Created)?;
    Ok(reply.at(format!("{PATH}/{id}")))
}

async fn patch(mut call: Call) -> ApiResult<Reply> {
    let (id, expected) = (path_id::<Product>(&call)?, headers::if_match(&call.headers)?);
    let ProductPatch(body) = parse(&call.body().await?)?;
    let sales = body.sales(|| shop_zone(&call))?;
    let (fields, omitted) = body.into_changes(call.has_annotation())?;
    let fields = ProductFields { sales, ..fields };
    check_product(&call, Some(id.uid()), &fields).await?;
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
        check.wrong("/description", "INVALID", format_args!("{advice}"));
    }
    Ok(check.done(Some(()))?)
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
