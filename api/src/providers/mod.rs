//! The merchant's accounts at payment providers: `routes` and `bodies` for `/payment-providers`,
//! `vault` for their secrets, and `registry` for the clients that use them.

mod bodies;
pub mod registry;
mod routes;
mod vault;

pub use routes::{endpoints, schemas, write_metrics};
