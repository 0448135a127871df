//! Agents' own stock: restocks, deliveries and counts.

mod deliveries;
mod levels;
mod owner;
mod restocks;

use agora_api_base::endpoint::Endpoint;

pub(crate) fn endpoints() -> Vec<Endpoint> {
    [restocks::endpoints(), levels::endpoints(), deliveries::endpoints()].concat()
}
