//! Opens a node's data directory: the checks it must pass before the node may run, and the errors
//! if it does not.
//!
//! In order:
//!
//! 1. The log opens, every entry has a valid checksum, and no entry is missing. A node whose log is
//!    damaged must never return under its id.
//! 2. The directory belongs to the cluster and the node that the configuration names, and this
//!    release can read its format.
//! 3. The current row generation opens: its journal is cut at the first invalid batch, and every
//!    keyspace has the same applied index, which is not lower than the synced index stored in the
//!    log.
//! 4. The rows are not behind the log's purge mark, so the log can continue from them. They may be
//!    ahead of the log's end: Raft applies entries that a majority holds, even before the local log
//!    has synced them, and the rows of an installed snapshot are ahead until the log is purged up
//!    to it. Raft will then purge the log up to the rows, so the rows are first synced, and
//!    recorded as synced in the log.
//! 5. The feature level of the rows is not higher than this release supports.
//! 6. A new incarnation number and a new nonce are written before the node sends anything to a
//!    peer.
//!
//! If step 3 or 4 fails, the row generation is discarded. If the log holds all entries since its
//! beginning, a new empty generation is created and the log is applied to it. Otherwise the caller
//! gets [`Opened::RowsLost`] and must install a snapshot from a peer before Raft starts. Rows that
//! may be incomplete are never served.
//!
//! If the log has no identity, but there are log entries, rows or snapshots, the log was lost. The
//! directory is refused, because the node may have voted.

use std::sync::Arc;

use crate::{
    codec,
    disk::{Disk, OpenedRows},
    error::{Error, Result},
    keyspaces::Keyspace,
    log::{Identity, LogBounds, LogOp, LogStore},
    meta::{self, StateHeader},
    rows::Rows,
    scrub,
    snapshot::check_format,
};

/// Format of a data directory written by this release. Lower formats had another row layout; no
/// release wrote them.
pub const FORMAT: u32 = 3;
/// Oldest format this release opens.
pub const FORMAT_OLDEST: u32 = 3;

/// The identity that the configuration expects, and what the running program contributes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Expect {
    pub cluster: String,
    pub node: u64,
    /// Fresh random number, stored as [`Identity::nonce`].
    pub nonce: u128,
    /// Highest feature level that this program supports.
    pub feature_level: u32,
}

/// Identity to write into an empty directory.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct NewIdentity {
    /// Id of the cluster's history; 0 for a node that joins a cluster and receives the id from its
    /// peers.
    pub lineage: u128,
}

/// Result of opening a data directory.
pub enum Opened {
    /// Log and rows are complete.
    Ready {
        log: Arc<LogStore>,
        /// The node's identity, with the new incarnation.
        identity: Identity,
        /// Rows of the current generation.
        rows: Arc<dyn Rows>,
    },
    /// The log is complete, but the rows are lost.
    RowsLost {
        log: Arc<LogStore>,
        /// The node's identity, with the new incarnation. The next generation is
        /// [`Identity::generation`] + 1.
        identity: Identity,
        /// Describes the damage found.
        reason: String,
        /// Minimum index of the snapshot to install, because the log does not hold the entries up
        /// to this index.
        need_index: u64,
    },
}

/// Opens a node's data directory. An empty directory is initialized if `create` is given, and is an
/// error otherwise. `create` has no effect on a directory that is already in use.
pub fn open(disk: &dyn Disk, expect: &Expect, create: Option<NewIdentity>) -> Result<Opened> {
    let log = disk.open_log()?;
    let identity = match log.identity().map_err(damaged_identity)? {
        Some(identity) => identity,
        None => new_identity(disk, &log, expect, create)?,
    };
    check_identity(&identity, expect)?;
    let bounds = log.bounds()?;
    let mut identity = Identity { incarnation: identity.incarnation + 1, nonce: expect.nonce, ..identity };
    let rows = match disk.open_rows(identity.generation, identity.synced_index)? {
        OpenedRows::Ready(rows) => match behind_purge(rows.as_ref(), &bounds) {
            None => supported(rows, expect.feature_level)?,
            Some(reason) => Err(reason),
        },
        OpenedRows::Lost { reason } => Err(reason),
    };
    if let Ok(rows) = &rows
        && rows.applied() > bounds.end().unwrap_or(0)
    {
        identity.synced_index = rows.sync()?;
    }
    let need_index = if rows.is_ok() { 0 } else { without_log(&identity, &bounds) };
    let rows = match rows {
        Err(reason) if need_index == 0 => {
            tracing::warn!(%reason, "rows given up: the log is whole and is applied from its beginning");
            identity.generation += 1;
            identity.synced_index = 0;
            Ok(disk.create_rows(identity.generation)?)
        }
        rows => rows,
    };
    log.write(vec![LogOp::Identity(identity.clone())])?;
    let log = Arc::new(log);
    Ok(match rows {
        Ok(rows) => {
            remove_others(disk, identity.generation);
            Opened::Ready { log, identity, rows }
        }
        Err(reason) => {
            tracing::warn!(%reason, need_index, "rows given up: a snapshot is needed");
            Opened::RowsLost { log, identity, reason, need_index }
        }
    })
}

/// Returns the rows if their feature level is supported, or the reason why they are lost if it
/// cannot be read.
fn supported(rows: Arc<dyn Rows>, feature_level: u32) -> Result<Result<Arc<dyn Rows>, String>> {
    let state = rows.get(Keyspace::Meta, meta::STATE);
    let state = state.and_then(|bytes| bytes.map_or_else(|| Ok(StateHeader::default()), |bytes| codec::decode(&bytes)));
    match state {
        Ok(state) => {
            check_feature_level("the data directory", state.feature_level, feature_level)?;
            Ok(Ok(rows))
        }
        Err(error) => error.damage().map(Err).ok_or(error),
    }
}

/// Refuses data of a higher feature level than the program supports, before it is misread.
///
/// # Errors
/// [`Error::NewerLevel`], whose message says which release to start instead.
pub fn check_feature_level(what: &'static str, found: u32, known: u32) -> Result<()> {
    if found > known { Err(Error::NewerLevel { what, found, known }) } else { Ok(()) }
}

fn new_identity(disk: &dyn Disk, log: &LogStore, expect: &Expect, create: Option<NewIdentity>) -> Result<Identity> {
    let generations = disk.list_generations()?;
    let snapshots = disk.snapshot_list()?;
    if !generations.is_empty() || !snapshots.is_empty() || log.bounds()?.end().is_some() {
        return Err(Error::LogLost(format!(
            "the log is missing, but {} row generations and {} snapshots are there",
            generations.len(),
            snapshots.len()
        )));
    }
    let Some(create) = create else {
        return Err(Error::Missing(format!(
            "the data directory is empty: nothing to start node {} of cluster {:?} from; create the cluster, join this node to it, or check the configured directory",
            expect.node, expect.cluster
        )));
    };
    // The identity is written first. After a crash before the rows are created, the next open finds
    // them missing with nothing purged, and creates them.
    let identity = Identity {
        format: FORMAT,
        cluster: expect.cluster.clone(),
        lineage: create.lineage,
        node: expect.node,
        incarnation: 0,
        nonce: expect.nonce,
        generation: 1,
        synced_index: 0,
    };
    log.write(vec![LogOp::Identity(identity.clone())])?;
    disk.create_rows(identity.generation)?;
    Ok(identity)
}

fn check_identity(identity: &Identity, expect: &Expect) -> Result<()> {
    check_format("the data directory", identity.format, FORMAT_OLDEST, FORMAT)?;
    if identity.cluster != expect.cluster {
        return Err(Error::Foreign(format!(
            "the data directory belongs to cluster {:?}, the configuration names {:?}: check the configured directory and cluster name",
            identity.cluster, expect.cluster
        )));
    }
    if identity.node != expect.node {
        return Err(Error::Foreign(format!(
            "the data directory belongs to node {}, the configuration says node {}: check the configured directory and node id, and never copy a directory from one node to another",
            identity.node, expect.node
        )));
    }
    Ok(())
}

/// Highest index for which the log cannot rebuild the rows; 0 if it holds all entries. The log
/// lacks the purged entries, and also those covered by an installed snapshot: its rows are
/// acknowledged to the leader before the log is purged up to them.
fn without_log(identity: &Identity, bounds: &LogBounds) -> u64 {
    let purged = bounds.purged.as_ref().map_or(0, |purged| purged.index);
    let never_held = if identity.synced_index > bounds.end().unwrap_or(0) { identity.synced_index } else { 0 };
    purged.max(never_held)
}

/// Returns the reason if the log no longer holds the entries that follow the rows.
fn behind_purge(rows: &dyn Rows, bounds: &LogBounds) -> Option<String> {
    let applied = rows.applied();
    let purged = bounds.purged.as_ref()?.index;
    (applied < purged).then(|| format!("rows stand at index {applied}, the log was purged up to {purged}"))
}

/// Removes generations that are not current. They remain after a crash between creating a
/// generation and switching to it, or between switching and removing the old one.
fn remove_others(disk: &dyn Disk, current: u64) {
    let others = disk.list_generations().unwrap_or_default();
    for generation in others.into_iter().filter(|other| *other != current) {
        if let Err(error) = disk.remove_rows(generation) {
            tracing::warn!(generation, %error, "old rows not removed");
        }
    }
}

fn damaged_identity(error: Error) -> Error {
    match error {
        Error::Corrupt(what) => Error::LogLost(format!("the identity in the log is damaged: {what}")),
        Error::NewerFormat { found, known, .. } => Error::NewerFormat { what: "the data directory", found, known },
        other => other,
    }
}

/// Opens and verifies the only generation of rows, for when no log tells which one is current.
pub fn verified_rows(disk: &dyn Disk) -> Result<(u64, Arc<dyn Rows>)> {
    let [generation] = disk.list_generations()?[..] else {
        return Err(Error::Missing("the current rows are not known".to_owned()));
    };
    match disk.open_rows(generation, 0)? {
        OpenedRows::Ready(rows) => scrub::verify(&*rows.view()?).map(|_| (generation, Arc::clone(&rows))),
        OpenedRows::Lost { reason } => Err(Error::corrupt(reason)),
    }
}
