//! The rules by which the shop sells: promotions, coupons, flash sales, shipping, tax, and the
//! policies of SKUs. Quotes and the simulator apply them.

mod batches;
mod config;
mod coupons;
mod flash_sales;
mod promotions;
pub mod quotes;
mod shipping;
mod simulator;
mod sku_policies;

use agora_api_base::{endpoint::Endpoint, response::schema::union, subject::Subject};
use serde_json::Value;

pub const SUBJECT: Subject = Subject::new(endpoints, schemas);

fn endpoints() -> Vec<Endpoint> {
    [
        quotes::endpoints(),
        simulator::endpoints(),
        promotions::endpoints(),
        batches::endpoints(),
        coupons::endpoints(),
        flash_sales::endpoints(),
        shipping::endpoints(),
        config::endpoints(),
        sku_policies::endpoints(),
    ]
    .concat()
}

fn schemas() -> Value {
    union([
        quotes::schemas(),
        simulator::schemas(),
        promotions::schemas(),
        batches::schemas(),
        coupons::schemas(),
        flash_sales::schemas(),
        shipping::schemas(),
        config::schemas(),
        sku_policies::schemas(),
    ])
}
