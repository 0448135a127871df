//! `/callbacks/carriers/{carrier}`: verifies tracking events and records them, on any node.
//!
//! Invariants: nothing is written for a forged or repeated callback, and a callback is accepted only
//! when its events are committed.

use agora_actors::Consistency;
use agora_api_base::{
    endpoint::{Call, Endpoint},
    prometheus::MetricsPage,
    response::{
        problem::{ApiResult, Code, Problem},
        reply::Reply,
        schema::{about, one_of},
    },
    state::ApiState,
};
use agora_api_providers::{
    callback_counts::CallbackMetric,
    callback_steps::{CallbackFailure, callback_body, public_reason, refused},
    registry::ProviderRegistry,
};
use agora_connectors::{CarrierNotice, kuaidi100_reply};
use agora_domain::{
    document::AUDIT_LEVEL,
    fulfilment::{CarrierResult, CarrierService, Shipment},
    people::Actor,
};
use serde_json::Value;

use super::tracking::track;

const SENDER: CarrierService = CarrierService::Kuaidi100;
const CALLBACKS: CallbackMetric =
    CallbackMetric { name: "agora_carrier_callbacks_total", help: "Callbacks of tracking services." };

pub fn endpoint() -> Endpoint {
    Endpoint::callback("/api/v2/callbacks/carriers/{carrier}", "receiveCallbackOfCarrier", respond)
        .about("Receives signed tracking events from `kuaidi100`.")
        .describes(parameter)
}

fn parameter(name: &str) -> Option<Value> {
    (name == "carrier").then(|| about(one_of(&[SENDER.as_str()]), "The service that sends the callback."))
}

async fn respond(mut call: Call) -> ApiResult<Reply> {
    if call.param("carrier") != SENDER.as_str() {
        return Err(Problem::new(Code::NotFound, "only kuaidi100 sends callbacks: the shop queries other services"));
    }
    let body = callback_body(&mut call).await?;
    call.act_as(Actor::Provider);
    let result = process(&call, &body).await;
    let problem = CALLBACKS.finish(&call.api, SENDER.as_str(), result, call.trace).err();
    let text = kuaidi100_reply(problem.as_deref().map(public_reason));
    Ok(Reply::text(text, "application/json").failed_with(problem.map(|problem| problem.code)))
}

/// Returns the `result` in the metrics.
async fn process(call: &Call, body: &[u8]) -> Result<&'static str, CallbackFailure> {
    let shop = &call.api.shop;
    let client = call.api.part::<ProviderRegistry>().carrier(&shop.read_local()?, SENDER)?;
    let client = client.ok_or_else(|| Problem::new(Code::NotFound, "the shop has no active account at kuaidi100"))?;
    let CarrierNotice { carrier, tracking_no, events, is_aborted } =
        client.verify_callback(body).map_err(|refusal| refused(&refusal))?;
    let view = shop.read(Consistency::Linearizable, None, call.deadline).await?;
    let document = view.document_by_code::<Shipment>(&tracking_no.claim_name(&carrier))?;
    drop(view);
    // Staff have corrected the number. After a rejection, the callback would be repeated.
    let Some(document) = document else { return Ok("ignored") };
    let before = document.read::<Shipment>()?.tracking;
    // Until the upgrade is finished, the daily query alone continues after an aborted subscription.
    let is_aborted = is_aborted && call.require_level(AUDIT_LEVEL).is_ok();
    let result = if is_aborted { CarrierResult::Aborted(events) } else { CarrierResult::Pushed(events) };
    let (report, mut after) = (before.report(result), before.clone());
    after.record(report.clone(), document.id, shop.now_ms());
    if after == before {
        return Ok("repeated");
    }
    call.write_once(track(document.id, report)).await?;
    Ok("accepted")
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    CALLBACKS.write(api, page);
}
