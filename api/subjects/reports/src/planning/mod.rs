//! The reports about goods: the forecast, the advice what to reorder and move, and the stock's value.
//!
//! `demand` reads the sales from the facts, and `shelves` the past stock from the movements.

mod demand;
mod forecast;
mod restock;
mod shelves;
mod stock;

use agora_api_base::endpoint::Endpoint;

pub use self::forecast::write_metrics;

pub fn endpoints() -> Vec<Endpoint> {
    vec![forecast::endpoint(), restock::endpoint(), stock::endpoint()]
}
