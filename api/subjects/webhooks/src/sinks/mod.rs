//! Sinks: brokers and buckets that receive events in batches.
//!
//! A sink has one batch in flight, and the feed is its only queue. So it needs neither the window nor
//! the parked deliveries of a webhook, and an outage takes no memory however long it lasts.
//!
//! Reading order: `batch` (what is sent), `target` (where), `worker` and `job` (the leader's work),
//! `progress` (its memory), then `form` and `routes`.

mod batch;
mod form;
mod job;
mod progress;
mod routes;
mod target;
mod worker;

pub use job::start;
pub use progress::{feed_positions, write_metrics};
pub use routes::endpoints;
