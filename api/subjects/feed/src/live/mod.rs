//! Pushes changes to connected clients: WebSockets, and `/changes` as an event stream.
//!
//! Reading order: [`routes`], [`hub`] (the one task that reads the feed), [`listeners`], [`notices`],
//! then [`session`] and [`socket`], or [`event_stream`].

mod event_stream;
mod hints;
mod hub;
mod listeners;
mod notices;
mod pushed;
mod replay;
mod routes;
mod session;
mod socket;

pub use event_stream::{stream, wants_stream};
pub use hub::{LiveNews, LiveSubscription, stopping, write_metrics};
pub use routes::{endpoints, events_mode, orders_mode, redeem};
pub use session::{LiveSession, ResumePoint};
pub use socket::{LivePings, close, close_frame, handshake, lost};
