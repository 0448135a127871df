//! `/stock/demand`: how many people wait for each SKU.

use std::cmp::Reverse;

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    kinds::RestockRequest,
    request::headers::Reading,
    response::{
        problem::{ApiResult, Problem},
        schema::{about, id},
        text::Text,
        time::Time,
        typed::Json,
    },
};
use agora_domain::{SkuId, id::PrefixedId, people::Permission};
use schemars::JsonSchema;
use serde::Serialize;

use super::rows::next_awaited;

/// Maximum number of SKUs that are compared.
const SKUS_MAX: usize = 20_000;
/// Maximum number of requests that are counted, over all SKUs.
const REQUESTS_MAX: usize = 1_000_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/stock/demand", Access::Shop, "listStockDemand", most_wanted)
            .needs(Permission::StockRead)
            .about("Lists the SKUs for which people have requested an e-mail, the most wanted first.")
            .reads(&["sku_id", "limit"])
            .describes(|name| (name == "sku_id").then(|| about(id(SkuId::PREFIX), "Selects one SKU."))),
    ]
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "StockDemand")]
struct StockDemandView {
    sku_id: Text<SkuId>,
    sku_code: String,
    name: String,
    /// Number of addresses that wait for an e-mail.
    waiting: usize,
    /// Time of the oldest request that waits.
    since: Time,
}

#[derive(Serialize, JsonSchema)]
struct StockDemandList {
    data: Vec<StockDemandView>,
    /// False if there are too many requests to count them all.
    is_exact: bool,
    as_of_index: u64,
}

async fn most_wanted(call: Call) -> ApiResult<Json<StockDemandList>> {
    let query = call.query()?;
    let only = query.read_given("sku_id", "the id of a SKU", |text| SkuId::parse_prefixed(text).ok())?;
    let limit = query.limit()?;
    let view = call.view(Reading::One).await?;
    let (index, staleness) = (view.index(), view.staleness());
    let body = call.api.shop.run_blocking(move || ranking(&view, only, limit)).await.map_err(Problem::storage)??;
    Ok(Json::new(&body).read_at(index, staleness))
}

fn ranking(view: &ReadView, only: Option<SkuId>, limit: usize) -> ApiResult<StockDemandList> {
    let (mut ranked, mut left) = (Vec::new(), REQUESTS_MAX);
    let mut next = if only.is_some() { only } else { next_awaited(view, None)? };
    while let Some(sku) = next.filter(|_| ranked.len() < SKUS_MAX && left > 0) {
        let mut ids = view.document_ids::<RestockRequest>(RestockRequest::waiting_for(sku), None, false).take(left);
        if let Some(oldest) = ids.next().transpose()? {
            let waiting = ids.try_fold(1, |waiting: usize, id| id.map(|_| waiting + 1))?;
            ranked.push((Reverse(waiting), oldest.uid().time_ms(), sku));
            left -= waiting;
        }
        next = if only.is_some() { None } else { next_awaited(view, Some(sku))? };
    }
    ranked.sort_unstable();
    let mut data = Vec::new();
    for (Reverse(waiting), since_ms, id) in ranked.into_iter().take(limit) {
        let Some(sku) = view.sku(id)? else { continue };
        data.push(StockDemandView {
            sku_id: Text(id),
            sku_code: sku.terms.code.clone(),
            name: sku.terms.name.clone(),
            waiting,
            since: Time(since_ms),
        });
    }
    Ok(StockDemandList { data, is_exact: next.is_none() && left > 0, as_of_index: view.index() })
}
