//! Black-box tests of a cluster: real node processes on loopback, real clients over HTTP, real `kill -9`.
//!
//! This library is the harness. Each promise is a file under `tests/suite/`, which opens with the
//! promise that it tries to break. The modules:
//!
//! - [`cluster`]: starts, kills, pauses, stops and restarts the nodes of one cluster.
//! - [`client`]: the HTTP client of a careful integrator. Every write carries a key and is repeated
//!   under it on another node until its outcome is definite.
//! - [`turn`]: decides which tests run at the same time.
//! - [`certificates`]: TLS between the nodes.
//! - [`dev`]: runs `agora dev`.
//! - [`shop`]: the few requests that most tests make, as functions.
//! - [`load`]: many concurrent buyers, and the results that they received.
//! - [`check`]: checks of the final state: stock is conserved, the feed has no gaps, and replicas
//!   are equal.
//! - [`money`]: wallets and revenue, added up from the feed.
//! - [`raw`]: bytes on a socket, for invalid requests.
//!
//! The harness shares no code with the product. It relies only on the description of the API.

// Only for its features.
use agora_features as _;

pub mod adversary;
pub mod certificates;
pub mod check;
pub mod client;
pub mod cluster;
pub mod dev;
pub mod load;
pub mod money;
pub mod planted;
pub mod raw;
pub mod settings;
pub mod shop;
pub mod turn;

pub use agora_process::{config, environment, ports};
