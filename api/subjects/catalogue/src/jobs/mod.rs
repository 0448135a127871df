//! Work of the leader: it advances the oldest running bulk change, fills categories, and records prices.

mod category_matches;
mod guest_rules;
mod price_history;
mod price_replay;

use std::time::Duration;

use agora_actors::{JobResult, WriteRequest};
use agora_api_base::{
    documents::own_writes::write_once, endpoint::disk_guard::check_room, response::problem::ApiResult, state::ApiState,
};
use agora_domain::{
    Answer, Uid,
    catalogue::{BulkAction, BulkChange, BulkResults},
    document::DocumentRequest,
    id::PrefixedId,
    people::{Actor, Requester},
};
use tokio::time::Instant;

/// Interval at which the leader searches for new bulk changes.
const SEARCH_INTERVAL: Duration = Duration::from_millis(250);
/// Maximum time for one step.
const STEP_TIMEOUT: Duration = Duration::from_secs(10);

pub fn start(api: &ApiState) {
    let state = api.clone();
    api.shop.start_steady_job("bulk changes", move |_| work(state.clone()));

    let state = api.clone();
    api.shop.start_steady_job("category matches", move |job| {
        let api = state.clone();
        async move { category_matches::follow(api, job).await.map_err(|problem| problem.detail.to_string()) }
    });

    let state = api.clone();
    api.shop.start_job("price history", move |job| {
        let api = state.clone();
        async move { price_history::record(api, job).await.map_err(|problem| problem.detail.to_string()) }
    });
}

async fn work(api: ApiState) -> JobResult {
    loop {
        api.shop.cluster().pause(SEARCH_INTERVAL).await;
        while step(&api).await.map_err(|problem| problem.detail.to_string())? {}
    }
}

/// Returns false if nothing is running.
async fn step(api: &ApiState) -> ApiResult<bool> {
    let (id, origin) = {
        let view = api.shop.read_local()?;
        let first = view.document_ids::<BulkChange>(BulkChange::RUNNING, None, false).next().transpose()?;
        let Some(id) = first else { return Ok(false) };
        (id.uid(), view.creator_of(id.uid())?)
    };
    check_room(api)?;
    // The audit trail attributes the changes to the person who has started them.
    let requester = origin.map_or(Requester::of(Actor::Shop), |origin| Requester {
        address: origin.address,
        ..Requester::of(origin.actor)
    });
    if let Answer::Refused(rejection) =
        perform(api, requester, id, &BulkAction::Advance(BulkResults::default())).await?
    {
        perform(api, requester, id, &BulkAction::Fail(rejection.to_string())).await?;
    }
    Ok(true)
}

async fn perform(api: &ApiState, requester: Requester, id: Uid, action: &BulkAction) -> ApiResult<Answer> {
    let command = DocumentRequest::perform::<BulkChange>(id, action).into();
    // An undo finds the changes by their trace.
    let request = WriteRequest { requester, trace: id.0, ..write_once(api, command) };
    // Orders have priority when too many writes are pending.
    api.shop.admit(|| request.key.hash)?;
    Ok(api.shop.submit(request, Instant::now() + STEP_TIMEOUT).await?.answer)
}
