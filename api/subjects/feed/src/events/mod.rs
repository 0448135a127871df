//! Events in the terms of the API: their types, their data, and the filters that select them.

mod data;
mod entities;
mod filter;
mod types;
mod view;

pub(crate) use data::describe;
pub(crate) use entities::{entity_schema, terms};
pub use filter::TypeFilter;
pub(crate) use types::{DATA_VERSION, KnownEventType, aliases, all_types};
pub use types::{event_type, without_alias};
pub(crate) use view::{CommissionEventFields, PushedEventView, PushedOrderFields, event};
pub use view::{EventView, event_at, event_id, pushed_event};
