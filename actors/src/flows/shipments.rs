//! Flows of shipments. The order's step moves the stock; the shipment's document and the claim of
//! its tracking number change in the same transaction.

use std::sync::Arc;

use agora_domain::{
    OrderCommand, Uid,
    document::{DocumentBody, DocumentOperation},
    fulfilment::{
        CarrierAccount, CarrierCode, CarrierResult, CarrierService, NewShipment, Shipment, ShipmentAction,
        ShipmentRequest, Tracking, TrackingNo, TrackingReport,
    },
    order::ParcelRequest,
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        document_grants::failed,
        documents::{begin_with, create, json_of, release_name, take_name},
        order_steps::{add_step, agreed_settings},
        shipping_reports::revise,
    },
    read::ReadView,
};

pub(super) async fn request(checkout: &Checkout<'_>, request: &ShipmentRequest) -> FlowResult<Decided> {
    match request {
        ShipmentRequest::Create(new) => {
            let mut decided = Decided::nothing(Outcome::None, 0);
            decided.outcome = Outcome::Document(add(checkout, new, None, &mut decided).await?);
            Ok(decided)
        }
        ShipmentRequest::Correct { shipment, carrier, tracking_no } => {
            let tracking = start_tracking(checkout, carrier, Some(tracking_no))?;
            change(checkout, *shipment, ShipmentAction::Correct(tracking)).await
        }
        ShipmentRequest::Track { shipment, report } => track(checkout, *shipment, report.clone()).await,
    }
}

/// Adds a new shipment to a transaction. `case` is the exchange that sends its replacement.
pub(super) async fn add(
    checkout: &Checkout<'_>,
    new: &NewShipment,
    case: Option<Uid>,
    decided: &mut Decided,
) -> FlowResult<Uid> {
    let (id, rules) = (checkout.ids.next(checkout.now_ms, checkout.reign), checkout.applied_rules()?);
    let request = ParcelRequest {
        shipment: id,
        lines: new.lines.clone(),
        location: new.location,
        case,
        overtimes: agreed_settings(checkout, new.order)?.overtimes(),
        policies: Arc::clone(&rules.policies),
    };
    let order = add_step(checkout, new.order, OrderCommand::SendParcel(Box::new(request)), decided).await?.after;
    let parcel = order.parcels().last().ok_or_else(|| failed(format!("{} has not recorded its parcel", order.id)))?;
    let shipment = Shipment {
        order_id: order.id,
        customer_id: order.account,
        location_id: parcel.location,
        lines: parcel.lines.clone(),
        note: new.note.clone(),
        created_by: new.by.clone(),
        tracking: start_tracking(checkout, &new.carrier, new.tracking_no.as_ref())?,
    };
    change_number(checkout, id, None, shipment.tracking.claim_name(), decided).await?;
    create(checkout, id, &shipment, decided).await?;
    Ok(id)
}

fn start_tracking(checkout: &Checkout<'_>, carrier: &CarrierCode, number: Option<&TrackingNo>) -> FlowResult<Tracking> {
    let (view, mut connected) = (ReadView::of(checkout.rows.as_ref())?, Vec::new());
    for service in CarrierService::ALL {
        connected.extend(view.document_by_code::<CarrierAccount>(service.as_str())?.map(|_| service));
    }
    Ok(Tracking::new(carrier.clone(), number.cloned(), &connected, checkout.now_ms))
}

async fn track(checkout: &Checkout<'_>, id: Uid, mut report: TrackingReport) -> FlowResult<Decided> {
    let record =
        |report| change(checkout, id, ShipmentAction::Track { id: id.into(), report, now_ms: checkout.now_ms });
    match (record(report.clone()).await, &mut report) {
        // After a refusal the call would stay due, and the carrier would issue the same number again.
        (
            Err(Halt::Refuse(why, _)),
            TrackingReport::FromService { result: result @ CarrierResult::Waybill { .. }, .. },
        ) => {
            *result = CarrierResult::Refused(why.to_string());
        }
        (decided, _) => return decided,
    }
    record(report).await
}

async fn change(checkout: &Checkout<'_>, id: Uid, action: ShipmentAction) -> FlowResult<Decided> {
    let operation = DocumentOperation::Perform(json_of(&action)?);
    let (before, mut decided) = begin_with::<Shipment>(checkout, id, None, operation).await?;
    let (number, was_delivered) = (before.tracking.claim_name(), before.was_delivered());
    let (after, _) = before.perform(action).map_err(|refusal| failed(refusal.detail))?;
    if number != after.tracking.claim_name() {
        Box::pin(revise(checkout, after.order_id, &mut decided)).await?;
    }
    change_number(checkout, id, number, after.tracking.claim_name(), &mut decided).await?;
    if after.was_delivered() && !was_delivered {
        add_step(checkout, after.order_id, OrderCommand::DeliverParcel { shipment: id }, &mut decided).await?;
    }
    Ok(decided)
}

async fn change_number(
    checkout: &Checkout<'_>,
    id: Uid,
    before: Option<String>,
    after: Option<String>,
    decided: &mut Decided,
) -> FlowResult<()> {
    let Some(after) = after.filter(|after| Some(after) != before.as_ref()) else { return Ok(()) };
    let realm = Shipment::KIND.code_realm();
    if let Some(before) = before {
        release_name(checkout, &realm, &before, id, decided).await?;
    }
    take_name(checkout, &realm, &after, id, |owner| Shipment::number_taken(owner).into(), decided).await
}
