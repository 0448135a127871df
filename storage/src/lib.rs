//! Storage of one node: the Raft log, the rows, snapshots and backups, and the checks made when a
//! data directory is opened.
//!
//! The crate knows neither the commerce domain nor Raft types. Its main modules:
//!
//! - [`log`]: entries in segments; vote, purge mark and identity in redb. Small, and must never be
//!   lost. One fsync per group of entries.
//! - [`rows`]: the stored state, behind one trait with two implementations: [`fjall_rows`] (an LSM
//!   tree on disk, with recently applied rows in an `overlay` in memory) and [`mem_rows`]
//!   (deterministic, in memory). Large, and can be rebuilt if lost.
//! - [`snapshot`]: one format for snapshots, backups and catch-up: a checksummed stream of sorted
//!   rows.
//! - [`backup`]: snapshots written to a separate backup target, and new nodes built from them.
//! - [`open`]: the checks that a data directory must pass before its node may run.
//! - [`disk`]: the trait through which all of these are stored. [`disk::FileDisk`] is a directory;
//!   [`mem_disk::MemDisk`] is memory that survives a simulated restart and loses unsynced writes in
//!   a simulated crash.
//!
//! Reading order: [`keyspaces`] (the schema), [`key`], [`batch`], [`rows`], [`log`], [`open`].
//!
//! **Invariants** asserted here: there is one batch per applied index, and it has exactly the next
//! index; every keyspace stores that index; a store whose keyspaces disagree about it is never
//! opened; the log directory of another cluster or node is never opened.
//!
//! **Formats.** Every release reads what these releases have stored, and each has recorded data
//! directories in `cluster-tests/fixtures/released`: format 1, commit `2149cbb`; format 2 with
//! documents, commit `8186e74`; with imports, commit `1d23cbb`; with promotions, commit `78658ae`;
//! with payments, commit `1e5cd37`.
//!
//! **Deliberately absent**: clocks, async, randomness other than for [`DiskKeys`], and any
//! interpretation of row values.

pub mod backup;
pub mod batch;
pub mod branch;
pub mod codec;
pub mod disk;
pub mod entry;
pub mod error;
pub mod fjall_rows;
pub mod key;
pub mod keyspaces;
pub mod log;
pub mod mem_disk;
pub mod mem_rows;
pub mod meta;
pub mod open;
pub mod rows;
pub mod scrub;
pub mod snapshot;
pub mod twin;

mod data_key;
mod dir_sync;
mod disk_keys;
mod file_backend;
mod hash_places;
mod journal_cut;
mod mem_faults;
mod overlay;
mod row_format;

#[cfg(test)]
mod conformance;
#[cfg(test)]
mod damage_tests;

pub use batch::{Batch, RowMark, row_hash};
pub use data_key::{DataKey, DiskCipher, Seal};
pub use dir_sync::replace_file;
pub use disk::{Disk, DiskUsage, FileDisk, OpenedRows, ReadSeekSend, SnapshotFile, SnapshotInfo};
pub use disk_keys::{DiskKeys, WrappingKey};
pub use error::{Error, Result};
pub use keyspaces::{HashPlace, Keyspace, Keyspaces};
pub use log::{Identity, LogBounds, LogOp, LogStore, PurgeMark};
pub use mem_disk::MemDisk;
pub use mem_faults::{BrokenRow, MemCall, MemFault, Spoil};
pub use mem_rows::MemRows;
pub use meta::{LogPosition, StateHeader, StoredMembership};
pub use open::{Expect, NewIdentity, Opened, open};
pub use rows::{RowOptions, RowStats, RowView, Rows};
