//! `/skus/{sku_id}/policy`: purchase limits, backorders, presale quotas and bundles.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    forms::{
        Form, NewBody, RuleReader,
        replace::{self, ReplacedView},
    },
    request::headers::Reading,
    response::{
        problem::{ApiResult, FieldError, Problem},
        reply::Reply,
    },
};
use agora_domain::{
    SkuId,
    id::PrefixedId,
    people::Permission,
    stock::{BUNDLE_COMPONENTS_MAX, SkuPolicy},
};
use http::Method;

const PATH: &str = "/api/v2/skus/{sku_id}/policy";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getSkuPolicy", read)
            .needs(Permission::CatalogRead)
            .about("Returns the limits of a SKU and its components. Before the first change, the version is 0.")
            .returns::<ReplacedView<SkuPolicy>>(),
        Endpoint::write(Method::PUT, PATH, "replaceSkuPolicy", put)
            .needs(Permission::CatalogWrite)
            .about("Replaces the limits of a SKU and its components, if `If-Match` names their version.")
            .versioned()
            .body::<NewBody<SkuPolicy>>()
            .returns::<ReplacedView<SkuPolicy>>(),
    ]
}

static FORM: Form<SkuPolicy> = Form::new(checked);

fn checked(policy: SkuPolicy, reader: &mut RuleReader<'_>) -> ApiResult<SkuPolicy> {
    let count = policy.bundle.len();
    if count > BUNDLE_COMPONENTS_MAX {
        reader.wrong("/bundle", "TOO_MANY", format_args!("must have at most {BUNDLE_COMPONENTS_MAX}, has {count}"));
    }
    for (row, component) in policy.bundle.iter().enumerate() {
        if policy.bundle[..row].iter().any(|earlier| earlier.sku_id == component.sku_id) {
            reader.wrong(format_args!("/bundle/{row}/sku_id"), "DUPLICATE", "is listed twice: add the quantities");
        }
    }
    for (at, limit) in [("/backorder_cap", policy.backorder_cap), ("/presale_quota", policy.presale_quota)] {
        if count > 0 && limit.is_some() {
            reader.wrong(at, "INVALID", "does not apply to a bundle, which has no stock: set it on the components");
        }
    }
    Ok(policy)
}

async fn read(call: Call) -> ApiResult<Reply> {
    let sku: SkuId = call.id("sku_id")?;
    let rows = call.view(Reading::One).await?;
    rows.sku(sku)?.ok_or_else(|| Problem::not_found(SkuId::KIND, sku.to_string()))?;
    replace::show_stored::<SkuPolicy>(&rows, sku.0, ())
}

async fn put(call: Call) -> ApiResult<Reply> {
    let sku: SkuId = call.id("sku_id")?;
    let accept = move |policy: &SkuPolicy| {
        let Some(row) = policy.bundle.iter().position(|component| component.sku_id == sku) else { return Ok(()) };
        Err(Problem::invalid(FieldError::body(format!("/bundle/{row}/sku_id"), "INVALID", "is the bundle itself")))
    };
    replace::put(&FORM, call, sku.0, accept).await
}
