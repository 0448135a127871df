//! Takes back an import or a bulk change, and nothing that has happened since.
//!
//! A job stores nothing for this. Its writes have its id as their trace, so the feed tells what it did, and
//! what others did afterwards. An erasure rewrites the feed, so no copy of a person's data can return.
//!
//! Reading order: `job`, `footprint` (what the feed tells), `merge` and `price_lists` (how a content is
//! taken back), `obstacles` (why a new object stays), `plan` (the commands for one object), `work`, `routes`,
//! `shortfalls` (the units that are taken back later).

mod conflict;
mod footprint;
mod job;
mod merge;
mod obstacles;
mod plan;
mod price_lists;
mod routes;
mod shortfalls;
mod work;

pub use self::{routes::endpoints, work::work_on_next};
