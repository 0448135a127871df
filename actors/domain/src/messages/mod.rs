//! The media and services by which messages reach buyers and staff.

mod medium;
mod service;

pub use medium::Medium;
pub use service::ChannelService;
