//! `/shipments/{shipment_id}/tracking`, `/events` and `/void`.

use agora_actors::{Consistency, Written};
use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    documents,
    endpoint::{Call, Endpoint, JsonBody, OptionalValid, Valid, written_document},
    request::{
        check::Check,
        checked_body::{ValidFields, apply},
        headers::Reading,
        inputs::{FreeText, GivenTime},
    },
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
};
use agora_domain::{
    Command, Document, Uid,
    document::DocumentId,
    fulfilment::{CarrierService, Shipment, ShipmentRequest, Tracking, TrackingEvent, TrackingReport, TrackingStatus},
    id::PrefixedId,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::shipments::{TrackingView, own_shipment};

const PATH: &str = "/api/v2/shipments/{shipment_id}/tracking";
/// Time by which a client's clock may be ahead, in milliseconds.
const CLOCK_TOLERANCE_MS: i64 = 5 * 60_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getTracking", read)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::AlsoOrderToken)
            .for_one_account()
            .about("Returns the status of a parcel and its events, oldest first."),
        Endpoint::write(Method::POST, PATH, "refreshTracking", refresh)
            .needs(Permission::ShipmentsWrite)
            .about("Makes the next call to the parcel's tracking service now. Its result follows."),
        Endpoint::write(Method::POST, "/api/v2/shipments/{shipment_id}/events", "addTrackingEvent", add_event)
            .needs(Permission::ShipmentsWrite)
            .about("Adds a tracking event by hand. The delivery of its last parcel delivers the order."),
        Endpoint::write(Method::POST, "/api/v2/shipments/{shipment_id}/void", "voidTracking", void)
            .needs(Permission::ShipmentsWrite)
            .about("Records that a parcel has not left: frees its number, cancels its waybill, keeps its order open."),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewTrackingEvent {
    /// The status of the parcel after the event.
    status: TrackingStatus,
    /// Not in the future. Default: now.
    at: Option<GivenTime>,
    description: Option<FreeText<{ TrackingEvent::DESCRIPTION_CHARS_MAX }>>,
    /// Where it has happened, as free text.
    place: Option<FreeText<{ TrackingEvent::PLACE_CHARS_MAX }>>,
}

impl NewTrackingEvent {
    fn check(self, earliest_ms: Option<i64>, now_ms: i64) -> ApiResult<TrackingReport> {
        let mut check = Check::default();
        let at = check.value("/at", self.at);
        if at.is_some_and(|at| at.ms() > now_ms + CLOCK_TOLERANCE_MS) {
            check.wrong("/at", "INVALID", "must not be in the future: check its time zone");
        }
        if at.zip(earliest_ms).is_some_and(|(at, earliest_ms)| at.ms() < earliest_ms - CLOCK_TOLERANCE_MS) {
            check.wrong("/at", "INVALID", "must not be before the order was placed");
        }
        let description = check.value("/description", self.description.unwrap_or_default());
        let place = check.value("/place", self.place.unwrap_or_default());
        Ok(check.done(Some(TrackingReport::Entered { at, status: self.status, description, place }))?)
    }
}

pub fn track(shipment: Uid, report: TrackingReport) -> Command {
    Command::Shipment(Box::new(ShipmentRequest::Track { shipment, report }))
}

/// Returns the tracking of a shipment, and the service that can be called about it now.
pub(super) async fn current(call: &Call, id: DocumentId<Shipment>) -> ApiResult<(Tracking, Option<CarrierService>)> {
    let view = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    let Shipment { tracking, .. } = documents::find(&view, id)?.read()?;
    let service = CarrierService::choose(
        &view.carrier_services(&tracking.carrier)?,
        &tracking.carrier,
        tracking.tracking_no.is_some(),
    );
    Ok((tracking, service))
}

/// Returns the command that makes the next call about a shipment due.
///
/// # Errors
/// 404, and 409 if no service can track it.
pub async fn call_now(call: &Call, id: DocumentId<Shipment>) -> ApiResult<Command> {
    let (tracking, service) = current(call, id).await?;
    let detail = "no connected service tracks this parcel: check its carrier and number, or add events by hand";
    // `Sf` repeats the cancellation of any waybill. `App` would also order a new one.
    let canceller = tracking.replaced_waybill.is_some().then_some(CarrierService::Sf);
    // The lane of a service that was disconnected ends the tracking, which also clears a dead letter.
    let service =
        service.or(tracking.service).or(canceller).ok_or_else(|| Problem::new(Code::InvalidTransition, detail))?;
    Ok(track(id.uid(), TrackingReport::CallNow(service)))
}

async fn read(call: Call) -> ApiResult<Json<TrackingView>> {
    let view = call.view(Reading::One).await?;
    Ok(show(&call, &own_shipment(&call, &view)?.0)?.read(&view))
}

async fn refresh(call: Call, id: DocumentId<Shipment>) -> ApiResult<Json<TrackingView>> {
    let command = call_now(&call, id).await?;
    show_written(&call, &call.write(command).await?)
}

/// Returns the time of the shipment's order, because a parcel can be entered after it has left. Only a
/// shop that is set up has this limit: release 0.7 accepts any past time.
async fn earliest_event_ms(call: &Call, id: DocumentId<Shipment>) -> ApiResult<Option<i64>> {
    let view = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    if !view.is_set_up()? || call.is_retry(&view)? {
        return Ok(None);
    }
    let Some(shipment) = view.content::<Shipment>(id.uid())? else { return Ok(None) };
    Ok(view.order(shipment.order_id)?.map(|order| order.created_ms()))
}

async fn add_event(
    call: Call,
    id: DocumentId<Shipment>,
    JsonBody(given): JsonBody<NewTrackingEvent>,
) -> ApiResult<Json<TrackingView>> {
    let report = given.check(earliest_event_ms(&call, id).await?, call.api.shop.now_ms())?;
    show_written(&call, &call.write(track(id.uid(), report)).await?)
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ShipmentVoiding {
    /// The buyer reads it in the tracking.
    description: Option<FreeText<{ TrackingEvent::DESCRIPTION_CHARS_MAX }>>,
}

async fn void(
    call: Call,
    id: DocumentId<Shipment>,
    Valid(given): OptionalValid<ShipmentVoiding>,
) -> ApiResult<Json<TrackingView>> {
    let report = TrackingReport::Voided { description: given.description.unwrap_or_default() };
    show_written(&call, &call.write(track(id.uid(), report)).await?)
}

fn show(call: &Call, document: &Document) -> ApiResult<Json<TrackingView>> {
    let Shipment { tracking, .. } = document.read()?;
    Ok(Json::new(&TrackingView::new(document.id, tracking, call.caller)))
}

fn show_written(call: &Call, written: &Written) -> ApiResult<Json<TrackingView>> {
    Ok(show(call, written_document(written)?)?.written(written))
}
