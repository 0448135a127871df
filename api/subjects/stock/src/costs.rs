//! `/stock/costs/{sku_id}`: what one unit of a SKU costs the merchant.

use agora_actors::Consistency;
use agora_api_base::{
    access::auth::Access,
    documents::{self, json_text},
    endpoint::{Call, Endpoint, written_document},
    kinds::SkuCost,
    request::{
        body::parse,
        check::Check,
        fields::required,
        headers::{self, Reading},
    },
    response::{money::GivenMoney, problem::ApiResult, reply::Reply},
};
use agora_domain::{document::DocumentOperation, people::Permission};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::sku_document::{SkuDocumentView, existing_sku, show};

const PATH: &str = "/api/v2/stock/costs/{sku_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getSkuCost", read)
            .needs(Permission::StockRead)
            .about("Returns the cost of one unit of a SKU. Before the first change, the version is 0.")
            .returns::<SkuDocumentView<SkuCost>>(),
        Endpoint::write(Method::PUT, PATH, "replaceSkuCost", put)
            .needs(Permission::StockWrite)
            .about("Sets or removes the cost of one unit of a SKU, at which the stock report values it.")
            .versioned()
            .body::<NewSkuCost>()
            .returns::<SkuDocumentView<SkuCost>>(),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("required" = ["unit_cost"]))]
struct NewSkuCost {
    #[serde(deserialize_with = "required")]
    unit_cost: Option<GivenMoney>,
}

async fn read(call: Call) -> ApiResult<Reply> {
    let view = call.view(Reading::One).await?;
    let sku = existing_sku(&call, &view)?;
    let document = view.document::<SkuCost>(SkuCost::id_of(sku).into())?;
    Ok(show(document.as_ref(), SkuCost { sku_id: sku, unit_cost: None })?.read(view.index(), view.staleness()))
}

async fn put(mut call: Call) -> ApiResult<Reply> {
    let expected = headers::if_match(&call.headers)?;
    let given: NewSkuCost = parse(&call.body().await?)?;
    let mut check = Check::default();
    let unit_cost = check.read("/unit_cost", given.unit_cost);
    let unit_cost = check.done(unit_cost)?;

    let sku_id = existing_sku(&call, &call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?)?;
    let cost = SkuCost { sku_id, unit_cost };
    let operation = DocumentOperation::Put(json_text(&cost));
    let written =
        documents::change::<SkuCost>(&call, SkuCost::id_of(sku_id).into(), Some(&expected), operation).await?;
    Ok(show(Some(written_document(&written)?), cost)?.written(written.index, written.replayed))
}
