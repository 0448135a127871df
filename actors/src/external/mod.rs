//! Calls to external services. Each service has a *lane*: the documents that are due for a call to
//! it, and a worker that makes these calls while its node is the leader.
//!
//! Reading order: `connector` (what a service has to define), `breaker` and `refusals`, `backlog`
//! (which call is next), `lane` (what a worker shares with the rest of the node), `worker`.
//!
//! **Invariants**
//!
//! - A call is made only for a committed document, and at least once: the document stays due until
//!   a transaction records a result. Connectors make a repeated call harmless.
//! - A node has at most one call per document in flight.
//! - A call holds no grant and no admission slot, so a slow service delays only its own lane.

mod backlog;
mod breaker;
mod connector;
pub(crate) mod lane;
mod refusals;
pub(crate) mod worker;

pub use breaker::BreakerState;
pub use connector::{CallCause, CallFailure, CallRefusal, CallResult, Connector, LaneConfig};
pub use lane::LaneStatus;
