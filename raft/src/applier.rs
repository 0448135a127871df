//! The apply thread, which applies entries to the rows one after the other.
//!
//! Only this thread calls [`Apply`], so it is the only writer of rows. The engine's worker passes
//! it a batch and waits: a batch is applied when it is in the rows, not when it was passed on.
//! After each entry, the journal is notified and delivers the results, before the next entry is
//! applied.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use agora_storage::codec;
use agora_storage::entry::{EntryHeader, EntryKind, EntryReader};
use agora_storage::meta::{LogPosition, StoredMembership as StoredMembershipRow};
use agora_storage::open::check_feature_level;
use agora_storage::rows::Rows;
use openraft::EntryPayload;
use openraft::storage::ApplyResponder;
use parking_lot::{Condvar, Mutex};
use tokio::sync::oneshot;

use crate::apply::{Applied, Apply, Committed, Payload, StateDigest};
use crate::counters::Counters;
use crate::error::Fatal;
use crate::record;
use crate::rows_cell::{RowsCell, RowsMeta};
use crate::stages::{AppliedTimes, micros};
use crate::types::{Entry, MembershipRecord, TypeConfig, position};
use crate::world::{Clock, Exec};

/// Maximum number of checkpoints that are remembered for comparison with the other nodes.
pub(crate) const CHECKPOINTS_MAX: usize = 16;
/// Maximum number of entries whose digests are remembered for the archive of the log.
pub const DIGESTS_MAX: usize = 32_768;

/// The state of a node right after a checkpoint entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Checkpoint {
    pub(crate) index: u64,
    pub(crate) state: StateDigest,
}

/// The state of the rows, for the engine's adapter, snapshots and status.
#[derive(Clone, Debug, Default)]
pub(crate) struct ApplyProgress {
    pub(crate) applied: LogPosition,
    pub(crate) membership: StoredMembershipRow,
    pub(crate) members: MembershipRecord,
    pub(crate) state: StateDigest,
    pub(crate) checkpoints: VecDeque<Checkpoint>,
    /// The digests after the latest entries, beginning with that at `applied`.
    pub(crate) digests: VecDeque<u128>,
    /// Number of entries with transactions that were applied since the last checkpoint.
    pub(crate) since_checkpoint: u64,
}

/// Notifications from the apply thread to the journal.
pub(crate) trait OnApplied<O>: Send + Sync + 'static {
    /// Called after an entry was applied.
    fn on_applied(&self, at: LogPosition, header: Option<EntryHeader>, applied: Applied<O>, times: AppliedTimes);
    /// Called after rows were opened or replaced, with their log time and feature level.
    fn on_reset(&self, log_time_ms: i64, feature_level: u32);
    /// Called after a snapshot has replaced entries that were never applied here.
    fn on_installed(&self);
}

/// Handle of the apply thread. Not generic over the outcomes.
#[derive(Clone)]
pub(crate) struct ApplyHandle {
    shared: Arc<ApplyShared>,
}

struct ApplyShared {
    exec: Exec,
    queue: Mutex<ApplyQueue>,
    wake: Condvar,
    progress: Mutex<ApplyProgress>,
    rows: Arc<RowsCell>,
    handed: AtomicU64,
    done: AtomicU64,
    /// The worker, if work runs inline.
    inline: Mutex<Option<Box<dyn Work>>>,
}

#[derive(Default)]
struct ApplyQueue {
    tasks: VecDeque<ApplyTask>,
    stopping: bool,
}

/// A batch for the apply thread.
pub(crate) type CommittedBatch = Vec<(Entry, Option<ApplyResponder<TypeConfig>>)>;

enum ApplyTask {
    Apply { batch: CommittedBatch, done: oneshot::Sender<Result<(), String>> },
    Replace { generation: u64, rows: Arc<dyn Rows>, done: oneshot::Sender<Result<(), String>> },
}

/// The worker without its type parameter.
trait Work: Send {
    fn apply(&mut self, shared: &ApplyShared, batch: CommittedBatch) -> Result<(), String>;
    fn replace(&mut self, shared: &ApplyShared, generation: u64, rows: Arc<dyn Rows>) -> Result<(), String>;
}

impl ApplyHandle {
    /// Reads the state of the rows, resets the state machine, and starts the thread.
    pub(crate) fn start<A: Apply>(
        apply: A,
        rows: Arc<RowsCell>,
        exec: Exec,
        clock: Arc<dyn Clock>,
        counters: Arc<Counters>,
        fatal: Fatal,
        journal: Arc<dyn OnApplied<A::Outcome>>,
    ) -> Result<(ApplyHandle, Option<std::thread::JoinHandle<()>>), String> {
        let shared = Arc::new(ApplyShared {
            exec,
            queue: Mutex::default(),
            wake: Condvar::new(),
            progress: Mutex::default(),
            rows: rows.clone(),
            handed: AtomicU64::new(0),
            done: AtomicU64::new(0),
            inline: Mutex::new(None),
        });
        let mut worker = Worker { apply, clock, counters, fatal, journal };
        let current = rows.rows();
        worker.reset(&shared, &current)?;
        let handle = ApplyHandle { shared: shared.clone() };
        if exec == Exec::Inline {
            *shared.inline.lock() = Some(Box::new(worker));
            return Ok((handle, None));
        }
        let thread = std::thread::Builder::new()
            .name("agora-apply".to_owned())
            .spawn(move || shared.run(&mut worker))
            .map_err(|error| format!("apply thread: {error}"))?;
        Ok((handle, Some(thread)))
    }

    /// Stops the thread after it has applied all queued batches.
    pub(crate) fn stop(&self) {
        self.shared.queue.lock().stopping = true;
        self.shared.wake.notify_all();
    }

    /// Calls `look` with the state of the rows, which is not copied.
    pub(crate) fn with_progress<T>(&self, look: impl FnOnce(&ApplyProgress) -> T) -> T {
        look(&self.shared.progress.lock())
    }

    pub(crate) fn rows(&self) -> &Arc<RowsCell> {
        &self.shared.rows
    }

    /// Returns the numbers of entries and replacements passed to the apply thread and completed by
    /// it. Entries count one by one, so a long batch shows progress.
    pub(crate) fn gauge(&self) -> (u64, u64) {
        let done = self.shared.done.load(Ordering::Acquire);
        (self.shared.handed.load(Ordering::Acquire), done)
    }

    /// Applies a batch, and returns when it is in the rows.
    pub(crate) async fn apply(&self, batch: CommittedBatch) -> Result<(), String> {
        let (done, wait) = oneshot::channel();
        self.shared.handed.fetch_add(batch.len() as u64, Ordering::AcqRel);
        self.shared.hand(ApplyTask::Apply { batch, done });
        wait.await.unwrap_or_else(|_| Err("the apply thread has stopped".to_owned()))
    }

    /// Makes an installed generation the current one.
    pub(crate) async fn replace(&self, generation: u64, rows: Arc<dyn Rows>) -> Result<(), String> {
        let (done, wait) = oneshot::channel();
        self.shared.handed.fetch_add(1, Ordering::AcqRel);
        self.shared.hand(ApplyTask::Replace { generation, rows, done });
        wait.await.unwrap_or_else(|_| Err("the apply thread has stopped".to_owned()))
    }
}

impl ApplyShared {
    fn hand(&self, task: ApplyTask) {
        if self.exec == Exec::Inline {
            let mut worker = self.inline.lock();
            if let Some(worker) = worker.as_mut() {
                self.work(&mut **worker, task);
            }
            return;
        }
        self.queue.lock().tasks.push_back(task);
        self.wake.notify_one();
    }

    fn run(&self, worker: &mut dyn Work) {
        loop {
            let task = {
                let mut queue = self.queue.lock();
                loop {
                    if let Some(task) = queue.tasks.pop_front() {
                        break task;
                    }
                    if queue.stopping {
                        return;
                    }
                    self.wake.wait(&mut queue);
                }
            };
            self.work(worker, task);
        }
    }

    fn work(&self, worker: &mut dyn Work, task: ApplyTask) {
        // The sends fail if the engine's worker has stopped with its runtime, which is fine.
        match task {
            ApplyTask::Apply { batch, done } => {
                let _ = done.send(worker.apply(self, batch));
            }
            ApplyTask::Replace { generation, rows, done } => {
                let result = worker.replace(self, generation, rows);
                self.done.fetch_add(1, Ordering::AcqRel);
                let _ = done.send(result);
            }
        }
    }
}

struct Worker<A: Apply> {
    apply: A,
    clock: Arc<dyn Clock>,
    counters: Arc<Counters>,
    fatal: Fatal,
    journal: Arc<dyn OnApplied<A::Outcome>>,
}

impl<A: Apply> Worker<A> {
    /// Reads the state of new rows and resets the state machine.
    fn reset(&mut self, shared: &ApplyShared, rows: &Arc<dyn Rows>) -> Result<(), String> {
        let text = |error: agora_storage::Error| error.to_string();
        let meta = RowsMeta::read(&*rows.view().map_err(text)?).map_err(text)?;
        let members = if meta.membership.bytes.is_empty() {
            MembershipRecord::default()
        } else {
            codec::decode(&meta.membership.bytes).map_err(text)?
        };
        check_feature_level("the row store", meta.state.feature_level, self.apply.feature_level()).map_err(text)?;
        self.apply.reset(rows).map_err(|error| error.to_string())?;
        let mut progress = shared.progress.lock();
        progress.applied = meta.applied;
        progress.membership = meta.membership;
        progress.members = members;
        progress.state = StateDigest { chain_head: meta.state.chain_head, digest: meta.state.digest };
        progress.checkpoints.clear();
        progress.digests = VecDeque::from([meta.state.digest]);
        drop(progress);
        self.journal.on_reset(meta.state.log_time_ms, meta.state.feature_level);
        Ok(())
    }

    fn apply_one(&mut self, shared: &ApplyShared, rows: &Arc<dyn Rows>, entry: &Entry) -> Result<(), String> {
        let at = position(&entry.log_id);
        let started = self.clock.monotonic();
        let mut members = None;
        let mut header = None;
        let applied = match &entry.payload {
            EntryPayload::Blank => self.hand_over(rows, at, Payload::Blank)?,
            EntryPayload::Membership(membership) => {
                let record = MembershipRecord::new(membership, &shared.progress.lock().members.used_ids);
                let bytes = codec::encode(&record);
                let applied = self.hand_over(rows, at, Payload::Membership(&bytes))?;
                members = Some((record, bytes));
                applied
            }
            EntryPayload::Normal(sealed) => {
                let bytes = record::payload(sealed);
                let parsed = EntryReader::parse(&bytes)
                    .map_err(|error| format!("entry {} cannot be read: {error}", at.index))?;
                header = Some(*parsed.header());
                self.hand_over(rows, at, Payload::Entry(&bytes))?
            }
        };
        self.counters.entries_applied.one();
        let done = self.clock.monotonic();
        self.counters.apply_us.record_us(micros(done.saturating_sub(started)));
        shared.progress.lock().note(at, members, header.as_ref(), applied.state);
        shared.rows.set_applied(at.index);
        self.journal.on_applied(at, header, applied, AppliedTimes { begun: started, done });
        Ok(())
    }

    fn hand_over(
        &mut self,
        rows: &Arc<dyn Rows>,
        at: LogPosition,
        payload: Payload<'_>,
    ) -> Result<Applied<A::Outcome>, String> {
        self.apply
            .apply(rows, Committed { index: at.index, term: at.term, payload })
            .map_err(|error| format!("entry {} of term {} cannot be applied: {error}", at.index, at.term))
    }
}

impl ApplyProgress {
    fn note(
        &mut self,
        at: LogPosition,
        members: Option<(MembershipRecord, Vec<u8>)>,
        header: Option<&EntryHeader>,
        state: StateDigest,
    ) {
        self.applied = at;
        self.state = state;
        self.digests.truncate(DIGESTS_MAX - 1);
        self.digests.push_front(state.digest);
        if let Some((record, bytes)) = members {
            self.members = record;
            self.membership = StoredMembershipRow { at: Some(at), bytes };
        }
        match header.map(|header| header.kind) {
            Some(EntryKind::Checkpoint) => {
                self.since_checkpoint = 0;
                if self.checkpoints.len() == CHECKPOINTS_MAX {
                    self.checkpoints.pop_front();
                }
                self.checkpoints.push_back(Checkpoint { index: at.index, state });
            }
            Some(EntryKind::Transactions) => self.since_checkpoint += 1,
            Some(EntryKind::Fence | EntryKind::Return) | None => {}
        }
    }
}

impl<A: Apply> Work for Worker<A> {
    fn apply(&mut self, shared: &ApplyShared, batch: CommittedBatch) -> Result<(), String> {
        let rows = shared.rows.rows();
        for (entry, responder) in batch {
            let result = self.apply_one(shared, &rows, &entry);
            shared.done.fetch_add(1, Ordering::AcqRel);
            if let Err(message) = result {
                self.fatal.report(message.clone());
                return Err(message);
            }
            if let Some(responder) = responder {
                responder.send(());
            }
        }
        Ok(())
    }

    fn replace(&mut self, shared: &ApplyShared, generation: u64, rows: Arc<dyn Rows>) -> Result<(), String> {
        let result = self.reset(shared, &rows);
        match &result {
            Ok(()) => {
                shared.rows.replace(generation, rows);
                self.apply.installed();
                self.journal.on_installed();
            }
            Err(message) => self.fatal.report(format!("installed rows cannot be read: {message}")),
        }
        result
    }
}
