//! `/lanes`: the calls that the jobs of all subjects make to external services.

mod dead_letters;
mod status;

use agora_api_base::endpoint::Endpoint;
pub use status::write_metrics;

pub fn endpoints() -> Vec<Endpoint> {
    [status::endpoints(), dead_letters::endpoints()].concat()
}
