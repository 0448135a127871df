//! `/stock/costs/{sku_id}`: what one unit of a SKU costs the merchant.

use agora_actors::Consistency;
use agora_api_base::{
    access::auth::Access,
    documents::write_expected,
    endpoint::{Call, Endpoint, Valid, written_document},
    kinds::SkuCost,
    request::{
        checked_body::{ValidFields, apply},
        fields::required,
        headers::{Expected, Reading},
    },
    response::{money::GivenMoney, problem::ApiResult, typed::Json},
};
use agora_domain::{document::DocumentRequest, people::Permission};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::sku_document::{SkuDocumentView, existing_sku, show};

const PATH: &str = "/api/v2/stock/costs/{sku_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getSkuCost", read)
            .needs(Permission::StockRead)
            .about("Returns the cost of one unit of a SKU. Before the first change, the version is 0."),
        Endpoint::write(Method::PUT, PATH, "replaceSkuCost", put)
            .needs(Permission::StockWrite)
            .about("Sets or removes the cost of one unit of a SKU, at which the stock report values it."),
    ]
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("required" = ["unit_cost"]))]
struct NewSkuCost {
    #[serde(deserialize_with = "required")]
    unit_cost: Option<GivenMoney>,
}

async fn read(call: Call) -> ApiResult<Json<SkuDocumentView<SkuCost>>> {
    let view = call.view(Reading::One).await?;
    let sku = existing_sku(&call, &view)?;
    let document = view.document::<SkuCost>(SkuCost::id_of(sku).into())?;
    Ok(show(document.as_ref(), SkuCost { sku_id: sku, unit_cost: None })?.read(&view))
}

async fn put(
    call: Call,
    expected: Expected,
    Valid(given): Valid<NewSkuCost>,
) -> ApiResult<Json<SkuDocumentView<SkuCost>>> {
    let sku_id = existing_sku(&call, &call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?)?;
    let cost = SkuCost { sku_id, unit_cost: given.unit_cost };
    let request = DocumentRequest::put(SkuCost::id_of(sku_id), &cost);
    let written = write_expected(&call, None, request, Some(&expected)).await?;
    Ok(show(Some(written_document(&written)?), cost)?.written(&written))
}
