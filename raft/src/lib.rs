//! Consensus on opaque transactions: a majority of nodes stores them on disk, in one order.
//!
//! This crate contains no business logic. It wraps a Raft engine (openraft, none of whose types is
//! public here) into the interface that the layer above needs:
//!
//! - [`RaftNode`]: a node of the cluster, started from a [`World`] and a [`RaftConfig`];
//! - [`Journal`]: the only way for transactions to enter the log, with reigns and read barriers;
//! - [`Apply`]: the deterministic function from log entries to rows, implemented by the layer
//!   above;
//! - [`PeerService`] and [`RaftNode::call`]: requests between nodes.
//!
//! Reading order: [`apply`](Apply), `types` and `record` (the mapping between the engine's types
//! and ours), `log_store` (one thread, one fsync per group), `applier` and `machine` (one thread,
//! one batch per entry), `journal`, `transport`, `snapshot`, then `boot` and `supervisor`, which
//! start and monitor all of them.
//!
//! **Invariants** asserted or tested here:
//!
//! - A transaction decided in an older reign is never applied after a later fence.
//! - A request is rejected as definitely not applied only if its transaction can never be applied.
//! - A node that lost entries or votes it had acknowledged is rejected before the engine reads
//!   anything from it.
//! - The log is purged only up to the index that the rows have durably reached.
//! - No row is written before its entry is in this node's own log on disk.
//!
//! **Deliberately absent**: leases for reads, client sessions (the layer above has idempotency
//! keys), encryption of peer connections (they are authenticated; run them on a private network).

mod activity;
mod address_sync;
mod addresses;
mod alone;
mod applied_log;
mod applier;
mod apply;
mod backup;
mod barrier;
mod boot;
mod broken_link;
mod clock;
mod committed;
mod config;
mod connections;
mod core;
mod counters;
mod disk_space;
mod disk_watch;
mod divergence;
#[cfg(test)]
mod engine_suite;
mod error;
mod fencing;
mod first_start;
mod founding;
mod hand_over;
mod heartbeats;
mod identity;
mod journal;
mod levels;
mod lineage;
mod local;
mod log_age;
mod log_store;
mod machine;
mod membership;
mod node;
mod observer;
mod peer_service;
mod ping;
mod pulse;
mod reach;
mod record;
mod rows_cell;
mod snapshot;
mod stages;
mod status;
mod supervisor;
mod traffic;
mod transport;
mod types;
mod world;

pub use crate::applied_log::AppliedEntry;
pub use crate::applier::DIGESTS_MAX;
pub use crate::apply::{Applied, Apply, ApplyError, Committed, Payload, StateDigest};
pub use crate::backup::BackupError;
pub use crate::broken_link::{BrokenLink, is_loopback};
pub use crate::config::{Boot, Member, RaftConfig, SpareRows};
pub use crate::counters::{Counter, Counters, HISTOGRAM_BOUNDS_US, Histogram};
pub use crate::disk_space::{DiskReport, DiskState, Disks};
pub use crate::error::{
    BarrierError, CallError, Fatal, LAG_UNKNOWN, Lost, MembershipError, Refused, StartError, Timeout,
};
pub use crate::fencing::{FENCED, promoted_lineage, succeeds};
pub use crate::founding::{FOUNDED_GENERATION, found_node, founding_members};
pub use crate::identity::SECOND_SHOP;
pub use crate::journal::{
    ClockGap, GapState, JOURNAL_WAIT_MAX, Journal, Pending, Placed, Reign, TimeEvidence, contradict,
};
pub use crate::lineage::{Restore, RestoreId, log_end, lost_seconds, read_log, survivor, voters_in, voters_of};
pub use crate::node::RaftNode;
pub use crate::peer_service::PeerService;
pub use crate::stages::{STAGE_BUCKETS, StageHistogram, Stages};
pub use crate::status::{CheckpointReport, Health, LAG_MAX, MemberStatus, NodeReport, Role, Status};
pub use crate::traffic::{CountedStream, TrafficBytes};
pub use crate::world::{BoxFuture, Clock, Exec, Net, NetListener, NetStream, Random, TcpNet, World};
