//! The parcels and the after-sales cases of an order, in responses and events.

use agora_api_base::response::{text::Text, time::Time};
use agora_domain::{
    Order, SkuId, Uid,
    aftersales::Aftersale,
    document::DocumentId,
    fulfilment::Shipment,
    order::{CaseHold, LineUnits, Parcel, Replaces},
};
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema)]
pub struct OrderGoodsView {
    /// Its parcels.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    shipments: Vec<OrderParcelView>,
    /// Its after-sales cases.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    aftersales: Vec<OrderCaseView>,
    /// If it is the replacement of an exchange: the case and the original order.
    #[serde(skip_serializing_if = "Option::is_none")]
    replaces: Option<ReplacedOrderView>,
    /// The number of the order to which this one adds items.
    #[serde(skip_serializing_if = "Option::is_none")]
    adds_to: Option<Text<Uid>>,
    /// The numbers of the orders that add items to this one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    additions: Vec<Text<Uid>>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct OrderParcelView {
    delivered: bool,
    id: DocumentId<Shipment>,
    lines: Vec<LineUnits>,
    time: Time,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub struct OrderCaseView {
    id: DocumentId<Aftersale>,
    lines: Vec<LineUnits>,
    /// An open case keeps its units from being shipped or refunded, and pauses the order's timers.
    open: bool,
    /// Whether the units of the case have been shipped.
    shipped: bool,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub struct ReplacedOrderView {
    aftersale_id: DocumentId<Aftersale>,
    order_no: Text<Uid>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub struct SkuUnitsView {
    pub sku_id: Text<SkuId>,
    pub quantity: u32,
}

impl From<&Order> for OrderGoodsView {
    fn from(order: &Order) -> Self {
        let shipments = order.parts_with_steps().filter_map(|(step, part)| {
            let Parcel { shipment, lines, .. } = part.as_parcel()?;
            let delivered = order.is_parcel_delivered(*shipment);
            Some(OrderParcelView { delivered, id: (*shipment).into(), lines: lines.clone(), time: Time(step.at_ms) })
        });
        Self {
            shipments: shipments.collect(),
            aftersales: order.cases().into_iter().map(describe_hold).collect(),
            replaces: order.replaces().map(describe_exchange),
            adds_to: order.adds_to().map(|first| Text(first.0)),
            additions: order.additions().map(|id| Text(id.0)).collect(),
        }
    }
}

pub fn describe_hold(hold: &CaseHold) -> OrderCaseView {
    let mut lines = hold.units();
    lines.retain(|line| line.quantity > 0);
    OrderCaseView { id: hold.case.into(), open: hold.is_open, shipped: hold.is_shipped, lines }
}

pub fn describe_exchange(Replaces { case, order }: Replaces) -> ReplacedOrderView {
    ReplacedOrderView { order_no: Text(order.0), aftersale_id: case.into() }
}
