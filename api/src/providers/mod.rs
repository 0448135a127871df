//! The merchant's accounts at payment providers and carriers: `families` for their differences,
//! `routes` and `bodies`, `vault` for their secrets, and `registry` for the clients that use them.

mod bodies;
mod families;
pub mod options;
pub mod registry;
mod routes;
mod vault;

pub use routes::{endpoints, schemas, write_metrics};
