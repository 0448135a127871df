//! Messages to buyers and staff: their occasions, channels and templates, and the log of each one.

mod medium;
mod scene;

pub use medium::Medium;
pub use scene::{Audience, Scene};
