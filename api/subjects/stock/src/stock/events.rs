//! Movements of stock in the terms of the API, for their list and for the change feed.

use agora_domain::{
    aftersales::Aftersale,
    document::DocumentId,
    sku::{MoveKind, StockHolder, StockMovement},
    stock::{Reservation, StockCheck, Transfer},
};
use serde_json::{Value, json};

pub const MOVEMENT_TYPES: [&str; 19] = [
    "RECEIVED",
    "ADJUSTED",
    "RESERVED",
    "RELEASED",
    "SHIPPED",
    "RETURNED",
    "RECEIVED_DAMAGED",
    "COUNTED",
    "TAKEN_OVER",
    "DISPATCHED",
    "EXPECTED",
    "NO_LONGER_EXPECTED",
    "ARRIVED",
    "ARRIVED_DAMAGED",
    "LOST",
    "DAMAGED",
    "REPAIRED",
    "WRITTEN_OFF",
    "SAFETY_SET",
];

/// Returns the type of a movement, and that of its event in the feed. A consumer that knows no
/// locations can follow the totals with the five oldest event types, unless there are transfers.
pub fn types_of(kind: MoveKind) -> (&'static str, &'static str) {
    match kind {
        MoveKind::Received => ("RECEIVED", "inventory.stock.received"),
        MoveKind::Returned => ("RETURNED", "inventory.stock.received"),
        MoveKind::Adjusted => ("ADJUSTED", "inventory.stock.adjusted"),
        MoveKind::Counted => ("COUNTED", "inventory.stock.adjusted"),
        MoveKind::Damaged => ("DAMAGED", "inventory.stock.adjusted"),
        MoveKind::Repaired => ("REPAIRED", "inventory.stock.adjusted"),
        MoveKind::Reserved => ("RESERVED", "inventory.stock.reserved"),
        MoveKind::Released => ("RELEASED", "inventory.stock.released"),
        MoveKind::Shipped => ("SHIPPED", "inventory.stock.deducted"),
        MoveKind::Dispatched => ("DISPATCHED", "inventory.stock.transferred"),
        MoveKind::Arrived => ("ARRIVED", "inventory.stock.transferred"),
        MoveKind::ArrivedDamaged => ("ARRIVED_DAMAGED", "inventory.stock.transferred"),
        MoveKind::Lost => ("LOST", "inventory.stock.transferred"),
        MoveKind::ReceivedDamaged => ("RECEIVED_DAMAGED", "inventory.stock.changed"),
        MoveKind::TakenOver { .. } => ("TAKEN_OVER", "inventory.stock.changed"),
        MoveKind::Expected => ("EXPECTED", "inventory.stock.changed"),
        MoveKind::NoLongerExpected => ("NO_LONGER_EXPECTED", "inventory.stock.changed"),
        MoveKind::WrittenOff => ("WRITTEN_OFF", "inventory.stock.changed"),
        MoveKind::SafetySet => ("SAFETY_SET", "inventory.stock.changed"),
    }
}

pub fn movement_event_type(movement: &StockMovement) -> &'static str {
    types_of(movement.kind).1
}

/// Returns the data of an event in the feed.
pub fn describe_movement(movement: &StockMovement) -> Value {
    let mut data = movement_fields(movement);
    data["movement"] = types_of(movement.kind).0.into();
    data["delta"] = movement.effect().on_hand.into();
    data
}

/// Returns the fields that the list and the feed have in common, as an object.
pub fn movement_fields(movement: &StockMovement) -> Value {
    let mut fields = movement.holder.map_or_else(|| json!({}), holder_fields);
    fields["location_id"] = json!(movement.location);
    fields["quantity"] = movement.quantity.into();
    fields["reason"] = movement.reason.as_str().into();
    if !movement.actor.is_empty() {
        fields["actor"] = movement.actor.as_str().into();
    }
    if let MoveKind::TakenOver { from } = movement.kind {
        fields["from"] = holder_fields(from);
    }
    fields
}

fn holder_fields(holder: StockHolder) -> Value {
    match holder {
        StockHolder::Order(id) => json!({"order_id": id.to_string(), "order_no": id.number()}),
        StockHolder::Reservation(id) => json!({"reservation_id": DocumentId::<Reservation>::from(id)}),
        StockHolder::Transfer(id) => json!({"transfer_id": DocumentId::<Transfer>::from(id)}),
        StockHolder::Case(id) => json!({"aftersale_id": DocumentId::<Aftersale>::from(id)}),
        StockHolder::Check(id) => json!({"check_id": DocumentId::<StockCheck>::from(id)}),
    }
}
