//! `/skus/{sku_id}/policy`: purchase limits, backorders, presale quotas and bundles.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, SentBody},
    forms::{
        Form, NewBody, RuleReader,
        replace::{self, ReplacedView},
    },
    request::headers::{Expected, Reading},
    response::{
        problem::{ApiResult, FieldError, Problem},
        typed::Json,
    },
};
use agora_domain::{
    ErrorText, SkuId,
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
            .about("Returns the limits of a SKU and its components. Before the first change, the version is 0."),
        Endpoint::write(Method::PUT, PATH, "replaceSkuPolicy", put)
            .needs(Permission::CatalogWrite)
            .about("Replaces the limits of a SKU and its components, if `If-Match` names their version."),
    ]
}

static FORM: Form<SkuPolicy> = Form::new(checked);

fn checked(policy: SkuPolicy, reader: &mut RuleReader<'_>) -> ApiResult<SkuPolicy> {
    let count = policy.bundle.len();
    if count > BUNDLE_COMPONENTS_MAX {
        let message = ErrorText::new("must have at most {max}, has {count}")
            .with("max", BUNDLE_COMPONENTS_MAX)
            .with("count", count);
        reader.wrong("/bundle", "TOO_MANY", message);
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

async fn read(call: Call, sku: SkuId) -> ApiResult<Json<ReplacedView<SkuPolicy>>> {
    let rows = call.view(Reading::One).await?;
    rows.sku(sku)?.ok_or_else(|| Problem::not_found(SkuId::KIND, sku.to_string()))?;
    replace::stored(&rows, sku.0, ())
}

async fn put(
    call: Call,
    sku: SkuId,
    expected: Expected,
    sent: SentBody<NewBody<SkuPolicy>>,
) -> ApiResult<Json<ReplacedView<SkuPolicy>>> {
    let accept = move |policy: &SkuPolicy| {
        let Some(row) = policy.bundle.iter().position(|component| component.sku_id == sku) else { return Ok(()) };
        Err(Problem::invalid(FieldError::body(format!("/bundle/{row}/sku_id"), "INVALID", "is the bundle itself")))
    };
    let write = replace::begin(&call, sku.0, expected, &sent).await?;
    replace::finish(&FORM, &call, write, accept).await
}
