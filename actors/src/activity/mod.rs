//! Shows operators what the entities decide, and what waits for them. No decision depends on it.
//!
//! Each host writes its decisions into a ring of its own, without a lock ([`ring`]). For a [`report`] it
//! hands out a copy, and the request does the grouping and sorting.

pub mod names;
pub mod report;
pub mod ring;
