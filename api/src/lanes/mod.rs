//! The lanes of external services: `payment_calls` and `mock_callbacks` do their work, `status` and
//! `dead_letters` show it under `/lanes`.

mod dead_letters;
mod mock_callbacks;
mod payment_calls;
mod status;

pub use payment_calls::start;
use serde_json::Value;
pub use status::write_metrics;

use crate::{endpoint::Endpoint, schema::merge};

pub fn endpoints() -> Vec<Endpoint> {
    [status::endpoints(), dead_letters::endpoints()].concat()
}

pub fn schemas() -> Value {
    merge([status::schemas(), dead_letters::schemas()])
}
