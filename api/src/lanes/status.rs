//! `/lanes` and the metrics of lanes.

use agora_actors::{ReadView, external::LaneStatus};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    prometheus::MetricsPage,
    request::headers::Reading,
    response::{problem::ApiResult, typed::Json},
    state::ApiState,
};
use agora_domain::people::Permission;
use schemars::JsonSchema;
use serde::Serialize;

use super::dead_letters;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/lanes", Access::Shop, "listLanes", show)
            .needs(Permission::PaymentsRead)
            .about("Returns the state of the leader's calls to each external service."),
    ]
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Lanes")]
struct LaneList {
    data: Vec<LaneView>,
}

/// The calls to one payment provider or carrier service.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Lane")]
struct LaneView {
    #[serde(flatten)]
    status: LaneStatus,
    /// The number of calls that are no longer repeated.
    dead_letters: u64,
}

fn with_dead_letters(view: &ReadView, lanes: Vec<LaneStatus>) -> ApiResult<Vec<LaneView>> {
    let letters = dead_letters::newest(view, None)?;
    let count = |lane: &str| letters.values().filter(|letter| letter.lane == lane).count() as u64;
    Ok(lanes.into_iter().map(|status| LaneView { dead_letters: count(&status.name), status }).collect())
}

async fn show(call: Call) -> ApiResult<Json<LaneList>> {
    let view = call.view(Reading::Many).await?;
    let lanes = call.api.shop.lanes(call.deadline).await?;
    let body = LaneList { data: with_dead_letters(&view, lanes)? };
    Ok(Json::new(&body).read(&view))
}

/// Writes nothing if the rows cannot be read: the other metrics are needed most at that time.
pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    const CALLS: &str = "agora_lane_calls_total";
    let Ok(view) = api.shop.read_local() else { return };
    let Ok(Ok(lanes)) = api.shop.local_lanes().map(|lanes| with_dead_letters(&view, lanes)) else { return };
    let mut gauge = |name, help, value: fn(&LaneView) -> u64| {
        page.head(name, "gauge", help);
        for lane in &lanes {
            page.sample(name, &format!("dep=\"{}\"", lane.status.name), value(lane));
        }
    };
    gauge("agora_breaker_state", "Circuit breaker of a service: 0 closed, 1 half open, 2 open.", |lane| {
        lane.status.breaker as u64
    });
    gauge("agora_lane_refuses_all", "1 while a service responds, but refuses every call.", |lane| {
        u64::from(lane.status.refuses_all)
    });
    gauge("agora_lane_calls_in_flight", "Calls of this node that are in flight.", |lane| lane.status.in_flight);
    gauge("agora_lane_calls_waiting", "Calls that are due; 0 unless this node is the leader.", |lane| {
        lane.status.waiting
    });
    gauge("agora_lane_delay_seconds", "Time for which the oldest waiting call has been due.", |lane| {
        lane.status.delay_ms / 1_000
    });
    gauge("agora_lane_dead_letters", "Calls that are no longer repeated.", |lane| lane.dead_letters);
    page.head(CALLS, "counter", "Calls of this node to external services.");
    for LaneView { status, .. } in &lanes {
        for (result, calls) in [("succeeded", status.succeeded), ("failed", status.failed)] {
            page.sample(CALLS, &format!("dep=\"{}\",result=\"{result}\"", status.name), calls);
        }
    }
}
