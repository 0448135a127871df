//! `/lanes`: the calls that the jobs of all subjects make to external services.

mod dead_letters;
mod status;

use agora_api_base::{
    endpoint::Endpoint,
    response::{descriptions::described, schema::merge},
};
use serde_json::Value;
pub use status::write_metrics;

pub fn endpoints() -> Vec<Endpoint> {
    [status::endpoints(), dead_letters::endpoints()].concat()
}

pub fn schemas() -> Value {
    let schemas = merge([status::schemas(), dead_letters::schemas()]);
    described(schemas, include_str!("descriptions.txt"))
}
