//! Flows of shipments. The order's step moves the stock; the shipment's document and the claim of
//! its tracking number change in the same transaction.
//!
//! An addition that is packed with its first order gets a shipment that follows that parcel's. The request
//! names it, because it may have been paid after the parcel was sealed.

use std::sync::Arc;

use agora_domain::{
    Order, OrderCommand, OrderId, Uid,
    document::{CodedRefusal, DocumentBody, RefusalCode, TERMS_LEVEL},
    fulfilment::{
        CarrierCode, CarrierResult, NewShipment, Shipment, ShipmentAction, ShipmentRequest, Tracking, TrackingNo,
        TrackingReport,
    },
    id::PrefixedId,
    order::ParcelRequest,
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        document_grants::failed,
        documents::{begin_with, create, perform_on, read, release_name, take_name},
        order_steps::{add_step, agreed_settings, use_additions},
        shipping_reports::revise,
    },
};

/// Maximum number of deliveries that an order records of one parcel.
const DELIVERIES_MAX: usize = 3;

pub(super) async fn request(checkout: &Checkout<'_>, request: &ShipmentRequest) -> FlowResult<Decided> {
    match request {
        ShipmentRequest::Create(new) => ship(checkout, new, &[]).await,
        ShipmentRequest::CreateWith { shipment, additions } => ship(checkout, shipment, additions).await,
        ShipmentRequest::Correct { shipment, carrier, tracking_no } => {
            let tracking = start_tracking(checkout, carrier, Some(tracking_no))?;
            let action = if checkout.journal.feature_level() >= TERMS_LEVEL {
                ShipmentAction::Replace { tracking, now_ms: checkout.now_ms }
            } else {
                ShipmentAction::Correct(tracking)
            };
            change(checkout, *shipment, action).await
        }
        ShipmentRequest::RemoveNumber { shipment, carrier } => {
            // With a service, the parcel would get a waybill.
            let tracking = Tracking::new(carrier.clone(), None, &[], checkout.now_ms);
            change(checkout, *shipment, ShipmentAction::Correct(tracking)).await
        }
        // An addition that was left behind does not void the parcel that has left.
        ShipmentRequest::Track { shipment, report: report @ TrackingReport::Voided { .. } } => {
            track(checkout, *shipment, report.clone()).await
        }
        ShipmentRequest::Track { shipment, report } => {
            let stored = checkout.view()?.content::<Shipment>(*shipment)?;
            let outer = stored.and_then(|stored| stored.packed_with).map_or(*shipment, PrefixedId::uid);
            let mut decided = track(checkout, outer, report.clone()).await?;
            decided.outcome = Outcome::Document(*shipment);
            Ok(decided)
        }
    }
}

/// Adds a new shipment to a transaction. `case` is the exchange that sends its replacement.
pub(super) async fn add(
    checkout: &Checkout<'_>,
    new: &NewShipment,
    case: Option<Uid>,
    decided: &mut Decided,
) -> FlowResult<Uid> {
    let (id, ..) = send(checkout, new, case, None, decided).await?;
    Ok(id)
}

async fn ship(checkout: &Checkout<'_>, new: &NewShipment, named: &[OrderId]) -> FlowResult<Decided> {
    let mut decided = Decided::nothing(Outcome::None, 0);
    let (id, shipment, first) = send(checkout, new, None, None, &mut decided).await?;
    decided.outcome = Outcome::Document(id);

    let location = Some(shipment.location_id);
    let rules = checkout.applied_rules()?;
    let mut packed = use_additions(checkout, &first, &mut decided).await?;
    packed.retain(|one| named.contains(&one.id) && one.packed_at(&first, &rules.policies) == location);
    if let Some(other) = named.iter().find(|id| packed.iter().all(|one| one.id != **id)) {
        let detail =
            format!("order {} is no paid addition that can join this parcel: take its items out", other.number());
        let refusal = CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"order_no": other.number()}));
        return Err(Halt::Refuse(refusal.into(), 0));
    }

    for addition in packed {
        let whole = NewShipment { order: addition.id, lines: Vec::new(), location, ..new.clone() };
        Box::pin(send(checkout, &whole, None, Some(id), &mut decided)).await?;
    }
    Ok(decided)
}

/// Returns the id and the content of the new shipment, and its order before the step.
async fn send(
    checkout: &Checkout<'_>,
    new: &NewShipment,
    case: Option<Uid>,
    outer: Option<Uid>,
    decided: &mut Decided,
) -> FlowResult<(Uid, Shipment, Arc<Order>)> {
    let (id, rules) = (checkout.ids.next(checkout.now_ms, checkout.reign), checkout.applied_rules()?);
    let request = ParcelRequest {
        shipment: id,
        lines: new.lines.clone(),
        location: new.location,
        case,
        overtimes: agreed_settings(checkout, new.order)?.overtimes(),
        policies: Arc::clone(&rules.policies),
    };
    let step = add_step(checkout, new.order, OrderCommand::SendParcel(Box::new(request)), decided).await?;
    let order = step.after;
    let parcel = order.parcels().last().ok_or_else(|| failed(format!("{} has not recorded its parcel", order.id)))?;
    let shipment = Shipment {
        order_id: order.id,
        customer_id: order.account,
        location_id: parcel.location,
        lines: parcel.lines.clone(),
        note: new.note.clone(),
        created_by: new.by.clone(),
        tracking: start_tracking(checkout, &new.carrier, new.tracking_no.as_ref())?,
        packed_with: outer.map(Into::into),
        label_url: String::new(),
    };
    change_number(checkout, id, None, claim_of(&shipment), decided).await?;
    create(checkout, id, &shipment, decided).await?;
    Ok((id, shipment, step.before))
}

fn start_tracking(checkout: &Checkout<'_>, carrier: &CarrierCode, number: Option<&TrackingNo>) -> FlowResult<Tracking> {
    let connected = checkout.view()?.carrier_services(carrier)?;
    Ok(Tracking::new(carrier.clone(), number.cloned(), &connected, checkout.now_ms))
}

async fn track(checkout: &Checkout<'_>, id: Uid, mut report: TrackingReport) -> FlowResult<Decided> {
    let record =
        |report| change(checkout, id, ShipmentAction::Track { id: id.into(), report, now_ms: checkout.now_ms });
    match (record(report.clone()).await, &mut report) {
        // After a refusal the call would stay due, and the carrier would issue the same number again.
        (
            Err(Halt::Refuse(why, _)),
            TrackingReport::FromService {
                result: result @ (CarrierResult::Waybill { .. } | CarrierResult::LinkedWaybill { .. }),
                ..
            },
        ) => {
            *result = CarrierResult::Refused(why.to_string());
        }
        (decided, _) => return decided,
    }
    record(report).await
}

async fn change(checkout: &Checkout<'_>, id: Uid, action: ShipmentAction) -> FlowResult<Decided> {
    let (before, mut decided) = begin_with::<Shipment>(checkout, id, None, &action).await?;
    let after = add_effects(checkout, id, before, action, &mut decided).await?;

    // The waybill is the outer shipment's alone.
    let follow = ShipmentAction::Follow(Tracking {
        routing_code: String::new(),
        replaced_waybill: None,
        ordered_from: None,
        ..after.tracking
    });
    let packed = checkout.view()?.shipments_inside(id)?;
    for inner_id in packed {
        let (inner, version) = read::<Shipment>(checkout, inner_id).await?;
        if inner.packed_with.is_some() {
            Box::pin(perform_on::<Shipment>(checkout, inner_id, version, &follow, &mut decided)).await?;
            Box::pin(add_effects(checkout, inner_id, inner, follow.clone(), &mut decided)).await?;
        }
    }
    Ok(decided)
}

/// Adds what an action means for the number and the order of a shipment. Returns its new content.
async fn add_effects(
    checkout: &Checkout<'_>,
    id: Uid,
    before: Shipment,
    action: ShipmentAction,
    decided: &mut Decided,
) -> FlowResult<Shipment> {
    let (after, _) = before.clone().perform(action).map_err(|refusal| failed(refusal.detail))?;
    if after.tracking.tracking_no.is_some() && before.tracking.claim_name() != after.tracking.claim_name() {
        Box::pin(revise(checkout, after.order_id, decided)).await?;
    }
    change_number(checkout, id, claim_of(&before), claim_of(&after), decided).await?;

    if after.was_delivered() && !before.was_delivered() {
        // An earlier delivery was that of a wrong number, and must not shorten the time for returns.
        let command = OrderCommand::DeliverParcel { shipment: id, deliveries_max: DELIVERIES_MAX };
        add_step(checkout, after.order_id, command, decided).await?;
    }
    Ok(after)
}

fn claim_of(shipment: &Shipment) -> Option<String> {
    shipment.tracking.claim_name().filter(|_| shipment.packed_with.is_none())
}

async fn change_number(
    checkout: &Checkout<'_>,
    id: Uid,
    before: Option<String>,
    after: Option<String>,
    decided: &mut Decided,
) -> FlowResult<()> {
    if before == after {
        return Ok(());
    }

    let realm = Shipment::KIND.code_realm();
    if let Some(before) = before {
        release_name(checkout, &realm, &before, id, decided).await?;
    }
    let Some(after) = after else { return Ok(()) };
    take_name(checkout, &realm, &after, id, |owner| Shipment::number_taken(owner).into(), decided).await
}
