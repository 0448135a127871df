//! The archive of the feed: old entries are segments in an object store, and the rows have only
//! their catalogue and what selling still needs of them.
//!
//! A segment never changes. The leader stores it first, and then proposes a
//! [`agora_domain::rewrite::Rewrite`] that names it, so apply never uses the store.
//!
//! Reading order: `catalogue`, `tiered` (reads), `change`, `kept`, `losses`, [`crate::trim_plan`],
//! then `lists` and `sweep`.

mod catalogue;
mod change;
pub mod kept;
pub mod lists;
pub mod losses;
mod sweep;
mod tiered;

pub(crate) use self::{
    catalogue::{ATTESTED_AT, attested_at, fold_hash},
    change::ArchiveChange,
};
pub use self::{
    catalogue::{ArchiveState, FeedSegment, SegmentStore, is_unavailable, unavailable},
    sweep::ListSweep,
    tiered::{RowScan, TieredView},
};
