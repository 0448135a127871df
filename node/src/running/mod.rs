//! The parts of a running node that belong to its process. [`crate::start`] connects them.

pub mod alone;
pub mod archived_shop;
pub mod exposed_keys;
pub mod failure;
pub mod fence;
pub mod guard;
pub mod later_voters;
pub mod limits;
pub mod media;
pub mod peer_mark;
pub mod ports;
pub mod reload;
pub mod routes;
