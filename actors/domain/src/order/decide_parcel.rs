//! The rules by which an order is shipped in parcels, and delivered with the last of them.

use std::{collections::BTreeSet, sync::Arc};

use serde_json::json;

use super::{
    command::ParcelRequest,
    decide_case::check_not_replacement,
    decide_refund::check_no_request,
    decision::{NO_CHANGE, OrderDecision, amend, not_allowed, status_refusal},
    event::OrderEvent,
    goods::{LineUnits, Parcel},
    parts::Part,
    state::Order,
    status::{Cause, OrderStatus},
};
use crate::{
    document::CodedRefusal,
    entity::At,
    id::{SkuId, Uid},
    sku::LocationId,
};

/// Maximum number of parcels of one order. The last one must contain all that is left.
const PARCELS_MAX: usize = 50;

impl Order {
    pub(super) fn status_after_parcel(&self, lines: &[LineUnits]) -> OrderStatus {
        if lines == self.unshipped_lines() { OrderStatus::Shipped } else { OrderStatus::PartiallyShipped }
    }
}

pub(super) fn send(order: &Order, request: &ParcelRequest) -> OrderDecision {
    if order.parcels().any(|parcel| parcel.shipment == request.shipment) {
        return NO_CHANGE;
    }
    if !OrderStatus::TO_SHIP.contains(&order.status()) {
        return Err(not_allowed(order, "does not wait for a shipment"));
    }
    if order.replaces().map(|exchange| exchange.case) != request.case {
        check_not_replacement(order)?;
    }
    check_no_request(order)?;
    let lines = if request.lines.is_empty() { order.shippable_lines() } else { request.lines.clone() };
    if lines.is_empty() {
        order.check_no_open_case(|hold| !hold.is_shipped)?;
        return Err(not_allowed(order, "has no units left to ship"));
    }
    order.check_free(&lines, false, None)?;
    let to = order.status_after_parcel(&lines);
    if to != OrderStatus::Shipped && order.parcels().count() + 1 >= PARCELS_MAX {
        return Err(CodedRefusal::limit("the parcels that the order needs", PARCELS_MAX).into());
    }
    let units = order.unshipped_stock_of(&lines, &request.policies)?;
    let location = request.location.map_or_else(|| location_of(order, &units), Ok)?;
    let mut parts = vec![Part::Parcel(Arc::new(Parcel { shipment: request.shipment, location, lines, units }))];
    // A refund of the rest can make any parcel the last one.
    parts.extend((!order.was_shipped()).then_some(Part::Overtimes(request.overtimes)));
    Ok(vec![OrderEvent::step(order.status(), to, Cause::Request, String::new(), parts)])
}

/// Returns a location that can send some units without taking over a reservation of another.
fn location_of(order: &Order, units: &[(SkuId, u32)]) -> Result<LocationId, CodedRefusal> {
    let reserved = order.reserved_at();
    let has_all = |location: &&LocationId| {
        units.iter().all(|(sku, needed)| {
            let places = || reserved.iter().filter(|held| held.sku_id == *sku);
            places().all(|held| held.location_id == **location)
                || places().any(|held| held.location_id == **location && held.quantity >= *needed)
        })
    };
    let locations: BTreeSet<LocationId> = reserved.iter().map(|held| held.location_id).collect();
    match (locations.iter().find(has_all), locations.first()) {
        (Some(location), _) => Ok(*location),
        (None, None) => Ok(LocationId::DEFAULT),
        (None, Some(_)) => {
            let reason = "has these units at several locations: send one parcel from each, or name a location_id";
            Err(status_refusal(order, reason, json!({"location_ids": locations})))
        }
    }
}

pub(super) fn deliver(order: &Order, shipment: Uid, deliveries_max: usize) -> OrderDecision {
    let deliveries = order.parts.iter().filter(|(_, part)| *part == Part::ParcelDelivered(shipment)).count();
    if deliveries >= deliveries_max || order.parcels().all(|parcel| parcel.shipment != shipment) {
        return NO_CHANGE;
    }
    Ok(amend(order, "", vec![Part::ParcelDelivered(shipment)]))
}

/// Appends the steps that follow from a decision: to `SHIPPED` if no unit waits any more, and to
/// `DELIVERED` if all shipped units are in delivered parcels.
pub(super) fn with_following_steps(order: &Order, mut events: Vec<OrderEvent>) -> Vec<OrderEvent> {
    use OrderStatus::{Delivered, PartiallyShipped, Shipped};
    if events.is_empty() || order.parcels().next().is_none() {
        return events;
    }
    let mut after = order.clone();
    if events.iter().any(|event| after.advance(event, At::default()).is_err()) {
        return events;
    }
    let delivered = after.parcels().filter(|parcel| after.is_parcel_delivered(parcel.shipment));
    let delivered: u64 = delivered.flat_map(|parcel| &parcel.lines).map(|line| u64::from(line.quantity)).sum();
    let shipped: u64 = after.line_progress().iter().map(|line| u64::from(line.shipped)).sum();
    let mut status = after.status();
    for (from, to, follows) in
        [(PartiallyShipped, Shipped, after.unshipped_lines().is_empty()), (Shipped, Delivered, delivered == shipped)]
    {
        if status == from && follows {
            events.push(OrderEvent::step(from, to, Cause::Request, String::new(), Vec::new()));
            status = to;
        }
    }
    events
}
