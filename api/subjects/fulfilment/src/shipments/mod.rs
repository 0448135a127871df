//! `/shipments`: sending the parcels of orders, and finding the orders that wait for one.

mod bodies;
mod pending;
mod reads;
mod tracking_view;
mod views;
mod writes;

use agora_api_base::{
    access::{auth::Access, permissions::OpenTo},
    endpoint::Endpoint,
    request::parameters,
};
use agora_domain::{fulfilment::TrackingStatus, people::Permission};
use http::Method;
use serde_json::Value;

use self::writes::PATH;
pub use self::{reads::own_shipment, tracking_view::TrackingView};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "createShipment", writes::create)
            .needs(Permission::ShipmentsWrite)
            .about("Ships some or all units of an order in one parcel, and deducts their stock."),
        Endpoint::write(Method::POST, "/api/v2/shipments/batch", "createShipments", writes::create_many)
            .needs(Permission::ShipmentsWrite)
            .about("Ships up to 100 parcels under one idempotency key. Each is accepted or rejected independently."),
        Endpoint::write(Method::POST, "/api/v2/shipments/{shipment_id}/correct", "correctShipment", writes::correct)
            .needs(Permission::ShipmentsWrite)
            .about("Replaces the carrier and the tracking number of a parcel."),
        Endpoint::get(PATH, Access::Shop, "listShipments", reads::list)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::AlsoPayToken)
            .for_one_account()
            .about("Lists shipments, newest first. Buyers must name one of their orders.")
            .reads(&["order_no", "status_in", "tracking_no", "carrier", "external_id", "limit", "cursor"])
            .describes(parameter),
        Endpoint::get("/api/v2/shipments/{shipment_id}", Access::Shop, "getShipment", reads::one)
            .needs(Permission::OrdersRead)
            .open_to(OpenTo::AlsoOrderToken)
            .for_one_account()
            .about("Returns a shipment with its tracking events."),
        Endpoint::get("/api/v2/shipments/pending", Access::Shop, "listPendingShipments", pending::all)
            .needs(Permission::OrdersRead)
            .about("Lists the orders that wait for parcels, oldest first, and proposes a parcel for each location.")
            .reads(&["order_no", "location_id", "limit", "cursor"]),
        Endpoint::get("/api/v2/shipments/late", Access::Shop, "listLateShipments", pending::late)
            .needs(Permission::OrdersRead)
            .about("Lists the orders that have waited for a parcel for some hours, by default 48.")
            .reads(&["hours", "order_no", "location_id", "limit", "cursor"])
            .describes(pending::parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "status_in" => parameters::statuses(&TrackingStatus::ALL.map(TrackingStatus::as_str)),
        "tracking_no" => parameters::like("SF12345678", "Selects by number. Case, spaces and hyphens do not matter."),
        "carrier" => parameters::like("sf", "Selects by the code or the name of the carrier."),
        _ => return None,
    })
}
