//! The engine's interface to the state machine.
//!
//! For the engine, the rows *are* the snapshot. They are durable by themselves, so "building a
//! snapshot" means to sync them and to record the index. A follower that needs a snapshot receives
//! it from a live view. Snapshot files are created only for operators, see `backup`.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use agora_storage::rows::Rows;
use futures_util::{Stream, StreamExt};
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine, Snapshot, SnapshotMeta};
use openraft::{EntryPayload, OptionalSend};

use crate::applier::{ApplyHandle, CommittedBatch};
use crate::counters::Counters;
use crate::log_store::{ContentReader, LogHandle};
use crate::snapshot::{SnapshotHandle, Source, Template};
use crate::types::{EngineMembership, LogId, Membership, TermId, TypeConfig, log_id};
use crate::world::Exec;

/// Maximum size of the entries in a batch for the apply thread, in bytes.
const BATCH_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Maximum number of entries in a batch for the apply thread.
const BATCH_COUNT_MAX: usize = 1024;

type EngineMeta = SnapshotMeta<TermId, Membership>;
type EngineSnapshot = Snapshot<TermId, Membership, SnapshotHandle>;

/// Implements the engine's trait with the apply thread.
pub(crate) struct EngineMachine {
    pub(crate) apply: ApplyHandle,
    pub(crate) syncer: Syncer,
    pub(crate) template: Arc<Template>,
    /// Entries are applied only after this log has stored them on disk; `None` in the engine's own
    /// test suite, which applies without a log.
    pub(crate) behind: Option<LogHandle>,
}

/// Syncs rows and records the index up to which they are durable.
#[derive(Clone)]
pub(crate) struct Syncer {
    pub(crate) log: LogHandle,
    pub(crate) exec: Exec,
    pub(crate) counters: Arc<Counters>,
}

impl Syncer {
    /// Syncs the rows of a generation. Returns the index that is durable and recorded as such.
    pub(crate) async fn sync(&self, generation: u64, rows: Arc<dyn Rows>) -> io::Result<u64> {
        let index = match self.exec {
            Exec::Inline => rows.sync(),
            Exec::Threads => tokio::task::spawn_blocking(move || rows.sync()).await.map_err(io::Error::other)?,
        }
        .map_err(io::Error::other)?;
        self.log.rows_synced(generation, index).await?;
        self.counters.row_syncs.one();
        Ok(index)
    }
}

impl Syncer {
    /// Syncs the rows like [`Syncer::sync`], during a shutdown.
    pub(crate) async fn sync_blocking(&self, generation: u64, rows: Arc<dyn Rows>) -> io::Result<u64> {
        self.sync(generation, rows).await
    }
}

impl EngineMachine {
    fn membership(&self) -> EngineMembership {
        self.apply.with_progress(|progress| {
            EngineMembership::new(progress.membership.at.map(log_id), progress.members.to_membership())
        })
    }

    fn applied(&self) -> Option<LogId> {
        self.apply.with_progress(|progress| (progress.applied.index > 0).then(|| log_id(progress.applied)))
    }

    async fn hand(&self, batch: &mut CommittedBatch) -> io::Result<()> {
        let Some((last, _)) = batch.last() else { return Ok(()) };
        if let Some(log) = &self.behind {
            log.wait_durable(last.log_id.index + 1).await;
        }
        self.apply.apply(std::mem::take(batch)).await.map_err(io::Error::other)
    }

    fn meta(&self, source: &Source) -> EngineMeta {
        let header = source.header();
        let at = agora_storage::meta::LogPosition { index: header.index, term: header.term };
        let last_log_id = (at.index > 0).then(|| log_id(at));
        EngineMeta { last_log_id, last_membership: self.membership() }
    }

    fn source(&self) -> io::Result<(EngineMeta, Source)> {
        let source = Source::open(self.apply.rows(), &self.template).map_err(io::Error::other)?;
        Ok((self.meta(&source), source))
    }
}

impl RaftStateMachine<TypeConfig> for EngineMachine {
    type SnapshotData = SnapshotHandle;
    type SnapshotBuilder = Builder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, EngineMembership), io::Error> {
        Ok((self.applied(), self.membership()))
    }

    async fn apply<Strm>(&mut self, mut entries: Strm) -> Result<(), io::Error>
    where
        Strm: Stream<Item = Result<EntryResponder<TypeConfig>, io::Error>> + Unpin + OptionalSend,
    {
        let mut batch = CommittedBatch::new();
        let mut bytes = 0;
        let mut contents = ContentReader::new(self.syncer.log.clone());
        while let Some(next) = entries.next().await {
            let (entry, responder) = next?;
            let entry = contents.complete(entry)?;
            if let EntryPayload::Normal(sealed) = &entry.payload {
                bytes += sealed.0.len();
            }
            batch.push((entry, responder));
            if bytes >= BATCH_BYTES_MAX || batch.len() >= BATCH_COUNT_MAX {
                self.hand(&mut batch).await?;
                bytes = 0;
            }
        }
        self.hand(&mut batch).await
    }

    async fn get_snapshot_builder(&mut self) -> Builder {
        Builder { source: Some(self.source()), syncer: self.syncer.clone(), rows: self.apply.rows().current() }
    }

    async fn install_snapshot(&mut self, meta: &EngineMeta, snapshot: SnapshotHandle) -> Result<(), io::Error> {
        let prepared = match snapshot {
            SnapshotHandle::Prepared(prepared) => prepared,
            #[cfg(test)]
            SnapshotHandle::Source(source) => Box::new(self.template.prepare_from(*source).map_err(io::Error::other)?),
            #[cfg(not(test))]
            SnapshotHandle::Source(_) => {
                return Err(io::Error::other("this node cannot install a snapshot of its own rows"));
            }
        };
        let header = prepared.header().clone();
        let (at, expected) = (header.index, meta.last_log_id.map_or(0, |at| at.index + 1));
        if at != expected {
            return Err(io::Error::other(format!("received rows are at index {at}, the engine expects {expected}")));
        }
        let generation = prepared.generation();
        // This commit makes the generation the current one: a restart before it opens the old
        // generation, and after it the new one.
        self.syncer.log.rows_synced(generation, at).await?;
        self.apply.replace(generation, prepared.keep()).await.map_err(io::Error::other)?;
        self.syncer.counters.snapshots_installed.one();
        tracing::info!(index = at, generation, "a snapshot was installed");
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<EngineSnapshot>, io::Error> {
        let (meta, source) = self.source()?;
        // Without applied entries there is no snapshot: the log contains everything.
        let snapshot = SnapshotHandle::Source(Box::new(source));
        Ok(meta.last_log_id.is_some().then_some(EngineSnapshot { meta, snapshot }))
    }
}

/// Syncs the rows up to at least the index that they had when the builder was created.
pub(crate) struct Builder {
    source: Option<io::Result<(EngineMeta, Source)>>,
    syncer: Syncer,
    rows: (u64, Arc<dyn Rows>),
}

impl RaftSnapshotBuilder<TypeConfig> for Builder {
    type SnapshotData = SnapshotHandle;

    async fn build_snapshot(&mut self) -> Result<EngineSnapshot, io::Error> {
        let taken =
            self.source.take().unwrap_or_else(|| Err(io::Error::other("a snapshot builder can only be used once")));
        let (meta, source) = taken?;
        let (generation, rows) = self.rows.clone();
        let durable = self.syncer.sync(generation, rows).await?;
        let index = source.header().index;
        assert!(durable >= index, "rows are durable up to {durable}, below the index {index} they stood at before");
        Ok(EngineSnapshot { meta, snapshot: SnapshotHandle::Source(Box::new(source)) })
    }
}

/// Returns the ids of all voters; during a membership change, those of both configurations.
pub(crate) fn voters(membership: &crate::types::Membership) -> BTreeSet<u64> {
    membership.voter_ids().collect()
}
