//! The parcels and the after-sales cases of an order, in responses and events.

use agora_api_base::response::time::Time;
use agora_domain::{
    Order,
    aftersales::Aftersale,
    document::DocumentId,
    fulfilment::Shipment,
    order::{CaseHold, Parcel, Replaces},
};
use serde::Serialize;
use serde_json::{Value, json};

#[derive(Debug, Serialize)]
pub struct OrderGoodsView {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    shipments: Vec<Value>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    aftersales: Vec<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    replaces: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    adds_to: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    additions: Vec<String>,
}

impl From<&Order> for OrderGoodsView {
    fn from(order: &Order) -> Self {
        let shipments = order.parts_with_steps().filter_map(|(step, part)| {
            let Parcel { shipment, lines, .. } = part.as_parcel()?;
            let (id, delivered) = (DocumentId::<Shipment>::from(*shipment), order.is_parcel_delivered(*shipment));
            Some(json!({"id": id, "lines": lines, "delivered": delivered, "time": Time(step.at_ms)}))
        });
        Self {
            shipments: shipments.collect(),
            aftersales: order.cases().into_iter().map(describe_hold).collect(),
            replaces: order.replaces().map(describe_exchange),
            adds_to: order.adds_to().map(|first| first.number()),
            additions: order.additions().map(|id| id.number()).collect(),
        }
    }
}

pub fn describe_hold(hold: &CaseHold) -> Value {
    let (id, mut lines) = (DocumentId::<Aftersale>::from(hold.case), hold.units());
    lines.retain(|line| line.quantity > 0);
    json!({"id": id, "open": hold.is_open, "shipped": hold.is_shipped, "lines": lines})
}

pub fn describe_exchange(Replaces { case, order }: Replaces) -> Value {
    json!({"order_no": order.number(), "aftersale_id": DocumentId::<Aftersale>::from(case)})
}

pub fn describe_parcel(Parcel { shipment, location, lines, units }: &Parcel) -> Value {
    let units: Value = units.iter().map(|(sku, units)| json!({"sku_id": sku.to_string(), "quantity": units})).collect();
    let id = DocumentId::<Shipment>::from(*shipment);
    json!({"shipment_id": id, "location_id": location, "lines": lines, "units": units})
}
