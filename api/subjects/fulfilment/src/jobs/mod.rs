//! Work of the leader: the calls to carriers and tracking services.

pub mod carrier_calls;
