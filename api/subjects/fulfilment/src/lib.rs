//! Goods on their way to the buyer and back: shipments, carriers and after-sales cases.

mod aftersales;
pub mod carriers;
mod jobs;
mod shipments;

use agora_api_base::{
    endpoint::Endpoint, prometheus::MetricsPage, response::schema::union, state::ApiState, subject::Subject,
};
use serde_json::Value;

pub const SUBJECT: Subject = Subject { endpoints, schemas, start, write_metrics };

fn endpoints() -> Vec<Endpoint> {
    [shipments::endpoints(), aftersales::endpoints(), carriers::endpoints()].concat()
}

fn schemas() -> Value {
    union([shipments::schemas(), aftersales::schemas(), carriers::schemas()])
}

fn start(api: &ApiState) {
    tokio::spawn(jobs::carrier_calls::start_when_used(api.clone()));
}

fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    carriers::write_metrics(api, page);
}
