//! `/cluster/actors`: what the SKUs, orders and accounts on the leader decide, from any node.

pub mod metrics;
pub mod view;

use agora_actors::{
    ReadView,
    activity::report::{ActivityQuery, ActivityReport, SERVICE},
};
use agora_api_base::{
    access::{auth::Access, revocation},
    endpoint::{Call, Endpoint},
    request::{headers::Reading, parameters::like},
    response::{
        problem::{ApiResult, Code, Problem},
        schema::{about, one_of},
        typed::Json,
    },
};
use agora_domain::{AUDIT_LEVEL, AccountId, Kind, OrderId, SkuId, Uid, id::PrefixedId, people::Permission};
use serde_json::Value;

use self::view::{ActorActivity, BusyActors, KINDS, describe};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/cluster/actors", Access::Admin, "listActors", top)
            .needs(Permission::ClusterRead)
            .about("Returns the busiest SKUs, orders and accounts, each with its last decision.")
            .reads(&["kind", "limit"])
            .describes(parameter),
        Endpoint::get("/api/v2/cluster/actors/{actor_id}", Access::Admin, "getActor", inspect)
            .needs(Permission::ClusterRead)
            .about("Returns the state of a SKU, an order or an account, what waits for it, and its last 50 decisions.")
            .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    match name {
        "kind" => Some(about(one_of(&KINDS.map(|kind| kind.1)), "Selects one kind.")),
        "actor_id" => {
            Some(like("TEA-250", "The id of a SKU, an order or an account, a SKU's code, or an order's number."))
        }
        _ => None,
    }
}

async fn top(call: Call) -> ApiResult<Json<BusyActors>> {
    let kind = call.query()?.read_choice("kind", &KINDS, |kind| kind.1)?.map(|kind| kind.0);
    let limit = call.query()?.limit()?;
    let rows = current_rows(&call).await?;
    let report = request(&call, ActivityQuery { kind, id: None, limit }).await?;
    let data = report.entities.iter().map(|(kind, id, activity)| describe(&call, &rows, *kind, *id, activity));
    let data = data.collect::<ApiResult<Vec<_>>>()?;
    Ok(Json::new(&BusyActors { leader: report.node, kinds: report.kinds, data }))
}

async fn inspect(call: Call) -> ApiResult<Json<ActorActivity>> {
    let unknown = || Problem::new(Code::NotFound, "no SKU, order or account has this id, code or number");
    let rows = current_rows(&call).await?;
    let (kind, id) = find(&rows, call.param("actor_id").trim())?.ok_or_else(unknown)?;
    let mut report = request(&call, ActivityQuery { kind: Some(kind), id: Some(id), limit: 1 }).await?;
    let activity = report.entities.pop().map(|entity| entity.2).unwrap_or_default();
    let actor = describe(&call, &rows, kind, id, &activity)?;
    if actor.state.is_none() && activity.decisions.is_empty() {
        return Err(unknown());
    }
    Ok(Json::sorted(&actor))
}

/// Other reads of the cluster accept a key that may be revoked. These show data of the shop.
async fn current_rows(call: &Call) -> ApiResult<ReadView> {
    let rows = call.view(Reading::One).await?;
    revocation::check(&rows, call.caller.credential)?;
    call.require_level(AUDIT_LEVEL)?;
    Ok(rows)
}

async fn request(call: &Call, query: ActivityQuery) -> ApiResult<ActivityReport> {
    let query = serde_json::to_vec(&query).map_err(Problem::storage)?;
    let reply = call.api.shop.ask_leader(SERVICE, &query, call.deadline).await?;
    serde_json::from_slice(&reply).map_err(Problem::storage)
}

fn find(rows: &ReadView, text: &str) -> ApiResult<Option<(Kind, Uid)>> {
    Ok(if let Ok(id) = SkuId::parse_prefixed(text) {
        Some((Kind::Sku, id.0))
    } else if let Ok(id) = AccountId::parse_prefixed(text) {
        Some((Kind::Account, id.0))
    } else if let Some(sku) = rows.sku_by_code(text)? {
        Some((Kind::Sku, sku.id.0))
    } else {
        let numbered = rows.orders_numbered(text)?.first().copied();
        OrderId::parse_number_or_id(text).ok().or(numbered).map(|id| (Kind::Order, id.0))
    })
}
