//! The channels through which messages leave the shop: `routes` and `bodies` for
//! `/notification-channels`, and `sending` for their use.

mod bodies;
mod routes;
mod sending;

pub use bodies::recipient;
pub use routes::endpoints;
pub use sending::{SEND_TIMEOUT, TURN_TIMEOUT, active, send, send_test};
pub(crate) use sending::{enabled, paused, test_problem};
