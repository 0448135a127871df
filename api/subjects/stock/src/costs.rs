//! `/stock/costs/{sku_id}`: what one unit of a SKU costs the merchant.

use agora_actors::Consistency;
use agora_api_base::{
    access::auth::Access,
    documents::{self, json_text, only_document},
    endpoint::{Call, Endpoint, written_document},
    kinds::SkuCost,
    request::{
        body::parse,
        check::Check,
        fields::required,
        headers::{self, Reading},
    },
    response::{
        money::Amount,
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{body, id, merge, money, object, of, or_null},
        time::Time,
    },
};
use agora_domain::{Document, SkuId, document::DocumentOperation, id::PrefixedId, people::Permission};
use http::Method;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::stock_control::existing_sku;

const PATH: &str = "/api/v2/stock/costs/{sku_id}";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getSkuCost", read)
            .needs(Permission::StockRead)
            .about("Returns the cost of one unit of a SKU. Before the first change, the version is 0.")
            .gives("SkuCost"),
        Endpoint::write(Method::PUT, PATH, "replaceSkuCost", put)
            .needs(Permission::StockWrite)
            .about("Sets or removes the cost of one unit of a SKU, at which the stock report values it.")
            .versioned()
            .takes("NewSkuCost")
            .gives("SkuCost"),
    ]
}

pub fn schemas() -> Value {
    json!({
        "SkuCost": only_document::schema(object([("sku_id", id(SkuId::PREFIX)), ("unit_cost", or_null(of("Money")))])),
        "NewSkuCost": body([("unit_cost", or_null(money(0)))]),
    })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewSkuCost<'a> {
    #[serde(borrow, deserialize_with = "required")]
    unit_cost: Option<Amount<'a>>,
}

async fn read(call: Call) -> ApiResult<Reply> {
    let view = call.view(Reading::One).await?;
    let sku = existing_sku(&call, &view)?;
    let document = view.document::<SkuCost>(SkuCost::id_of(sku).into())?;
    Ok(show(sku, document.as_ref())?.read(view.index(), view.staleness()))
}

async fn put(mut call: Call) -> ApiResult<Reply> {
    let expected = headers::if_match(&call.headers)?;
    let (bytes, mut check) = (call.body().await?, Check::default());
    let given = parse::<NewSkuCost<'_>>(&bytes)?.unit_cost;
    let unit_cost = given.and_then(|amount| check.money(format_args!("/unit_cost"), &amount, false));
    let unit_cost = check.done(Some(unit_cost))?;
    let sku_id = existing_sku(&call, &call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?)?;
    let operation = DocumentOperation::Put(json_text(&SkuCost { sku_id, unit_cost }));
    let written =
        documents::change::<SkuCost>(&call, SkuCost::id_of(sku_id).into(), Some(&expected), operation).await?;
    Ok(show(sku_id, Some(written_document(&written)?))?.written(written.index, written.replayed))
}

fn show(sku_id: SkuId, document: Option<&Document>) -> ApiResult<Reply> {
    let cost = document.map_or(Ok(SkuCost { sku_id, unit_cost: None }), Document::read)?;
    let (version, log_index) = document.map_or((0, 0), |document| (document.version, document.index));
    let updated_at = document.map(|document| Time(document.updated_ms));
    let metadata = json!({"version": version, "log_index": log_index, "updated_at": updated_at});
    Ok(Reply::json(Success::Ok, &merge([json!(cost), metadata])).version(version))
}
