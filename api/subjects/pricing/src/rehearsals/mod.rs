//! Starts, lists and stops the rehearsals of a flash sale, through any node.
//!
//! A request only puts a rehearsal on the [`board`] of one member. The crate `node` runs it, because
//! the copy of the shop is a process.

mod board;
pub mod report;

use std::{cmp::Reverse, sync::Arc, time::Duration};

use agora_api_base::{
    access::auth::Access,
    documents::path_id,
    endpoint::{Call, Endpoint, NoBody, OptionalValid, Valid},
    request::{
        checked_body::{ValidFields, apply},
        headers::Reading,
        inputs::Ranged,
    },
    response::{
        problem::{ApiResult, Code, Problem},
        typed::{Accepted, Json},
    },
    state::ApiState,
};
use agora_domain::{
    Uid,
    document::{AUDIT_LEVEL, DocumentId},
    id::PrefixedId,
    people::Permission,
    pricing::FlashSale,
    quota::QuotaKey,
    time::Timestamp,
};
use agora_raft::Role;
use futures_util::future::join_all;
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::time::Instant;

use self::board::RehearsalQuery;
pub use self::board::{Rehearsal, RehearsalBoard, RehearsalRequest, RehearsalStatus};

const BUYERS_MAX: i64 = 50_000;
/// Maximum number of buyers at the same time. Each has a connection.
const AT_ONCE_MAX: i64 = 1_000;
const SECONDS_MAX: i64 = 600;

const SERVICE: &str = "rehearsals";
/// Time after which a member counts as having no rehearsals.
const MEMBER_TIMEOUT: Duration = Duration::from_secs(3);

pub(crate) fn start(api: &ApiState) {
    let board = api.part::<RehearsalBoard>().clone();
    api.shop.serve_as_leader(SERVICE, Arc::new(move |query: &[u8], _: i64| board.answer(query)));
}

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, "/api/v2/flash-sales/{flash_sale_id}/rehearse", "rehearseFlashSale", rehearse)
            .needs(Permission::PromotionsWrite)
            .about("Starts a rehearsal: virtual buyers rush for the sale in a copy of the shop's rules and stock."),
        Endpoint::get("/api/v2/flash-sales/{flash_sale_id}/rehearsals", Access::Shop, "listRehearsals", list)
            .needs(Permission::PromotionsRead)
            .about("Lists the recent rehearsals of a flash sale with their reports, newest first."),
        Endpoint::write(Method::POST, "/api/v2/flash-sales/{flash_sale_id}/rehearsals/stop", "stopRehearsal", stop)
            .needs(Permission::PromotionsWrite)
            .about("Stops the running rehearsal of a flash sale, if there is one."),
    ]
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewRehearsal {
    buyers: Option<Ranged<u64, 1, BUYERS_MAX>>,
    at_once: Option<Ranged<u64, 1, AT_ONCE_MAX>>,
    seconds: Option<Ranged<u64, 1, SECONDS_MAX>>,
    units: Option<Ranged<u64, 1, BUYERS_MAX>>,
}

#[derive(Serialize, JsonSchema)]
struct RehearsalList {
    data: Vec<Rehearsal>,
}

/// Returns the sale in the path, and the units that are left of its quota.
async fn find_sale(call: &Call) -> ApiResult<(DocumentId<FlashSale>, FlashSale, u64)> {
    let (id, rows) = (path_id::<FlashSale>(call)?, call.view(Reading::One).await?);
    let sale: FlashSale = rows.content(id.uid())?.ok_or_else(|| Problem::not_found("flash_sale", id.to_string()))?;
    call.require_level(AUDIT_LEVEL)?;
    let left = sale.quota.saturating_sub(rows.quota_used(QuotaKey::Uses(id.uid()))?);
    Ok((id, sale, left))
}

async fn ask(api: &ApiState, member: u64, query: &RehearsalQuery) -> Option<Vec<Rehearsal>> {
    let query = serde_json::to_vec(query).ok()?;
    serde_json::from_slice(&api.shop.ask_member(member, SERVICE, &query, Instant::now() + MEMBER_TIMEOUT).await?).ok()
}

async fn ask_all(api: &ApiState, query: &RehearsalQuery) -> Vec<Rehearsal> {
    let members = api.status().members.into_iter().filter(|member| member.failure.is_empty());
    let replies = join_all(members.map(|member| ask(api, member.id, query))).await;
    let mut all: Vec<Rehearsal> = replies.into_iter().flatten().flatten().collect();
    all.sort_by_key(|one| Reverse(one.created_at));
    all
}

/// Returns the member that runs a new rehearsal: a follower, because every real order waits for the
/// leader. All nodes choose the same one, which admits one rehearsal at a time.
fn choose_member(api: &ApiState) -> ApiResult<u64> {
    let members = api.status().members;
    if let Some(lost) = members.iter().find(|member| member.role != Role::Learner && !member.failure.is_empty()) {
        let detail = format!("node {} does not respond, so real orders need all others: repair it first", lost.id);
        return Err(Problem::new(Code::InvalidTransition, detail));
    }
    Ok(members.iter().filter(|member| member.role == Role::Follower).map(|member| member.id).min().unwrap_or(api.node))
}

async fn rehearse(call: Call, Valid(given): OptionalValid<NewRehearsal>) -> ApiResult<Accepted<Rehearsal>> {
    let buyers = given.buyers.unwrap_or(1_000);
    let at_once = given.at_once.unwrap_or(100).min(buyers);
    let seconds = given.seconds.unwrap_or(120);
    let units = given.units;
    let id = format!("rhs_{}", Uid(call.key_hash()?));
    let (flash_sale_id, sale, left) = find_sale(&call).await?;
    let request = RehearsalRequest { flash_sale_id, buyers, at_once, seconds, units };
    let mut all = ask_all(&call.api, &RehearsalQuery::List).await;
    if !all.iter().any(|one| one.id == id || one.is_running()) {
        let created_at = Timestamp::clamped(call.api.shop.now_ms());
        if sale.ends_at.is_some_and(|end| end <= created_at) {
            return Err(Problem::new(Code::InvalidTransition, "the flash sale has ended: give it a later end first"));
        }
        if left == 0 && units.is_none() {
            return Err(Problem::new(Code::InvalidTransition, "the flash sale is sold out: give `units` to rehearse"));
        }
        let node = choose_member(&call.api)?;
        let new = Rehearsal {
            id: id.clone(),
            request,
            node,
            created_at,
            status: RehearsalStatus::Running,
            error: None,
            yielded: false,
            assumptions: Vec::new(),
            report: Value::Null,
        };
        let silent =
            || Problem::new(Code::Overloaded, format!("node {node} has not responded: retry with the same key"));
        all = ask(&call.api, node, &RehearsalQuery::Start(Box::new(new))).await.ok_or_else(silent)?;
    }
    match all.iter().find(|one| one.id == id) {
        Some(own) if own.request == request => Ok(Accepted::new(own)),
        Some(_) => {
            Err(Problem::new(Code::IdempotencyKeyReused, "this key has started another rehearsal: use a new key"))
        }
        None => {
            let running =
                all.iter().find(|one| one.is_running()).map_or(flash_sale_id, |one| one.request.flash_sale_id);
            let detail = format!("a rehearsal of {running} is running: wait for it, or stop it");
            Err(Problem::new(Code::InvalidTransition, detail))
        }
    }
}

async fn reply(call: &Call, sale: DocumentId<FlashSale>, query: RehearsalQuery) -> ApiResult<Json<RehearsalList>> {
    let mut all = ask_all(&call.api, &query).await;
    all.retain(|one| one.request.flash_sale_id == sale);
    Ok(Json::new(&RehearsalList { data: all }))
}

async fn list(call: Call) -> ApiResult<Json<RehearsalList>> {
    reply(&call, find_sale(&call).await?.0, RehearsalQuery::List).await
}

/// Also works for a sale that was deleted during its rehearsal.
async fn stop(call: Call, _: NoBody, sale: DocumentId<FlashSale>) -> ApiResult<Json<RehearsalList>> {
    call.require_level(AUDIT_LEVEL)?;
    reply(&call, sale, RehearsalQuery::Stop(sale)).await
}
