//! Where the units are: levels, locations, reservations, transfers and their control.

mod costs;
mod reservations;
mod sku_document;
pub mod stock;
mod stock_control;
mod transfers;

use agora_api_base::{
    endpoint::Endpoint,
    prometheus::MetricsPage,
    request::inputs::Ranged,
    state::ApiState,
    subject::{Chapter, Subject},
};
use agora_domain::sku::QUANTITY_UNITS_MAX;

/// A number of units in a request, which may be 0.
type GivenUnits = Ranged<u32, 0, { QUANTITY_UNITS_MAX as i64 }>;

pub const SUBJECT: Subject = Subject { chapter: CHAPTER, write_metrics, ..Subject::of(endpoints) };

const CHAPTER: Chapter = Chapter {
    title: "Stock",
    tags: &[
        ("stock", "Stock", "Units on hand and their movements, with reservations, transfers, alerts and checks."),
        ("locations", "Locations", "The warehouses and stores that hold units."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    [
        stock::endpoints(),
        reservations::endpoints(),
        transfers::endpoints(),
        stock_control::endpoints(),
        costs::endpoints(),
    ]
    .concat()
}

fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    if let Ok(view) = api.shop.read_local() {
        stock_control::write_metrics(&view, page);
    }
    reservations::write_metrics(api, page);
}
