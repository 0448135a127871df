//! Events in the terms of the API: their types, their data, and the filters that select them.

mod data;
mod filter;
mod types;
mod view;

pub(crate) use data::{describe, terms};
pub use filter::TypeFilter;
pub(crate) use types::{DATA_VERSION, aliases, all_types};
pub use types::{event_type, without_alias};
pub(crate) use view::{EventView, event};
pub use view::{event_at, event_id, pushed_event};
