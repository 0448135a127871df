//! `/stock` and `/locations`: the stock of SKUs, its movements, and the places where it is kept.

mod bodies;
mod events;
mod list;
mod location_fields;
mod locations;
mod movements;
mod routes;
mod settings;
mod views;

use agora_api_base::endpoint::Endpoint;

pub use self::events::{MovementData, describe_movement, movement_event_type};

pub fn endpoints() -> Vec<Endpoint> {
    let groups =
        [routes::endpoints(), movements::endpoints(), list::endpoints(), locations::endpoints(), settings::endpoints()];
    groups.into_iter().flatten().collect()
}
