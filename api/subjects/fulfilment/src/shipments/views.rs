//! A shipment in responses.

use agora_actors::ReadView;
use agora_api_base::{
    documents,
    endpoint::Call,
    response::{
        page,
        problem::ApiResult,
        schema::{count, id, list, location_id, object, of, or_null, string},
        text::Text,
        time::Time,
    },
};
use agora_domain::{
    AccountId, Document, OrderId, Uid,
    document::DocumentId,
    fulfilment::{CarrierCode, Shipment, TrackingNo},
    order::LineUnits,
    shop::ShopLanguage,
    sku::LocationId,
};
use serde::Serialize;
use serde_json::{Value, json};

use super::tracking_view::TrackingView;

pub fn schemas() -> Value {
    json!({
        "Parcel": documents::schema::<Shipment>(object([
            ("order_id", id("ord_")),
            ("order_no", id("")),
            ("short_no?", string()),
            ("customer_id", id("acc_")),
            ("recipient?", string()),
            ("lines", list("LineUnits")),
            ("carrier", string()),
            ("carrier_name", string()),
            ("tracking_no", or_null(string())),
            ("tracking", of("Tracking")),
            ("packed_with?", id("shp_")),
            ("location_id?", location_id()),
            ("note?", string()),
            ("created_by?", string()),
        ])),
        "ParcelPage": page::schema("Parcel"),
        "ShipmentResult": object([("status", count()), ("shipment?", of("Parcel")), ("problem?", of("Problem"))]),
        "ShipmentResults": object([("results", list("ShipmentResult")), ("log_index", count())]),
    })
}

#[derive(Serialize)]
pub struct ParcelView {
    id: DocumentId<Shipment>,
    order_id: Text<OrderId>,
    order_no: Text<Uid>,
    #[serde(skip_serializing_if = "Option::is_none")]
    short_no: Option<String>,
    customer_id: Text<AccountId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    recipient: Option<String>,
    lines: Vec<LineUnits>,
    carrier: CarrierCode,
    carrier_name: String,
    tracking_no: Option<TrackingNo>,
    tracking: TrackingView,
    #[serde(skip_serializing_if = "Option::is_none")]
    packed_with: Option<DocumentId<Shipment>>,
    #[serde(flatten)]
    packing: Option<PackingView>,
    version: u64,
    log_index: u64,
    created_at: Time,
    updated_at: Time,
}

/// The fields that buyers do not see.
#[derive(Serialize)]
struct PackingView {
    location_id: LocationId,
    note: String,
    created_by: String,
}

impl ParcelView {
    pub fn new(call: &Call, shipment: Shipment, document: &Document, log_index: u64) -> Self {
        let Shipment { order_id, customer_id, location_id, lines, note, created_by, tracking, packed_with } = shipment;
        Self {
            id: document.id.into(),
            order_id: Text(order_id),
            order_no: Text(order_id.0),
            short_no: call.api.shop.short_no(order_id),
            customer_id: Text(customer_id),
            recipient: None,
            lines,
            carrier: tracking.carrier.clone(),
            carrier_name: tracking.carrier.name(call.language.id == ShopLanguage::CHINESE).to_owned(),
            tracking_no: tracking.tracking_no.clone(),
            tracking: TrackingView::new(document.id, tracking, call.caller),
            packed_with,
            packing: call.caller.account.is_none().then_some(PackingView { location_id, note, created_by }),
            version: document.version,
            log_index,
            created_at: Time(document.created_ms),
            updated_at: Time(document.updated_ms),
        }
    }

    /// Shows a shipment that was read, with the name in its order's address if the caller may see it.
    pub fn read(call: &Call, rows: &ReadView, shipment: Shipment, document: &Document) -> ApiResult<Self> {
        let address = rows.order(shipment.order_id)?.and_then(|order| order.address().cloned());
        let name = address.map(|address| call.caller.shown_order_address(address).name);
        Ok(Self {
            recipient: name.filter(|name| !name.is_empty()),
            ..Self::new(call, shipment, document, document.index)
        })
    }
}
