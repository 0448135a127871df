//! The media and services by which messages reach buyers and staff.

mod fault;
mod medium;
mod service;

pub use fault::MessageFault;
pub use medium::Medium;
pub use service::ChannelService;
