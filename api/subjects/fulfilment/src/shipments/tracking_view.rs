//! The tracking of a shipment in responses.

use agora_api_base::{
    access::auth::Caller,
    response::schema::{boolean, id, list, object, of, one_of, or_null, string, time},
};
use agora_domain::{
    Uid,
    document::DocumentId,
    fulfilment::{
        CarrierCode, CarrierService, ReplacedWaybill, Shipment, Tracking, TrackingEvent, TrackingNo, TrackingStatus,
    },
    time::Timestamp,
};
use serde::Serialize;
use serde_json::{Value, json};

pub fn schemas() -> Value {
    json!({
        "Tracking": object([
            ("shipment_id", id("shp_")),
            ("carrier", string()),
            ("tracking_no", or_null(string())),
            ("status", of("TrackingStatus")),
            ("delivered_at", or_null(time())),
            ("events", list("TrackingEvent")),
            ("service", or_null(of("CarrierService"))),
            ("next_call_at", or_null(time())),
            ("last_error", or_null(string())),
            ("lacks_callbacks?", boolean()),
            ("replaced_waybill?", of("ReplacedWaybill")),
        ]),
        "ReplacedWaybill": object([
            ("tracking_no", string()),
            ("status", one_of(&["CANCELLING", "CANCELLED", "FAILED"])),
            ("last_error", or_null(string())),
        ]),
        "TrackingEvent": object([
            ("at", time()),
            ("status", of("TrackingStatus")),
            ("code", string()),
            ("description", string()),
            ("place", string()),
        ]),
        "TrackingStatus": one_of(&TrackingStatus::ALL.map(TrackingStatus::as_str)),
    })
}

#[derive(Serialize)]
pub struct TrackingView {
    shipment_id: DocumentId<Shipment>,
    carrier: CarrierCode,
    tracking_no: Option<TrackingNo>,
    status: TrackingStatus,
    delivered_at: Option<Timestamp>,
    events: Vec<TrackingEvent>,
    service: Option<CarrierService>,
    next_call_at: Option<Timestamp>,
    /// Hidden from buyers, because it can reveal the state of the shop's account.
    last_error: Option<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    lacks_callbacks: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    replaced_waybill: Option<Value>,
}

fn waybill_view(ReplacedWaybill { tracking_no, calls }: &ReplacedWaybill) -> Value {
    let status = match calls.next_at {
        Some(_) => "CANCELLING",
        None if calls.is_dead() => "FAILED",
        None => "CANCELLED",
    };
    json!({"tracking_no": tracking_no, "status": status, "last_error": calls.last_error})
}

impl TrackingView {
    pub fn new(shipment: Uid, tracking: Tracking, caller: Caller) -> Self {
        Self {
            shipment_id: shipment.into(),
            delivered_at: tracking.delivered_at(),
            carrier: tracking.carrier,
            tracking_no: tracking.tracking_no,
            status: tracking.status,
            events: tracking.events,
            service: tracking.service,
            next_call_at: tracking.calls.next_at,
            last_error: tracking.calls.last_error.filter(|_| caller.account.is_none()),
            lacks_callbacks: tracking.lacks_callbacks && caller.account.is_none(),
            replaced_waybill: tracking
                .replaced_waybill
                .as_deref()
                .filter(|_| caller.account.is_none())
                .map(waybill_view),
        }
    }
}
