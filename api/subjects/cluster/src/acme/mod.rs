//! The public certificate, by ACME (RFC 8555) with the challenge HTTP-01.
//!
//! The leader orders it ([`renewal`]), and stores each step in one document. From that document, every
//! node answers challenges and takes the certificate ([`serving`]).

mod authority;
pub mod certificate;
pub mod probe;
pub mod reachability;
mod renewal;
mod routes;
mod serving;
mod stored;

use agora_api_base::state::ApiState;

pub use self::{
    routes::{endpoints, write_metrics},
    serving::challenge_router,
};

pub fn start(api: &ApiState) {
    if let Some(config) = &api.config.acme {
        serving::start(api, config);
        renewal::start(api, config);
    }
}
