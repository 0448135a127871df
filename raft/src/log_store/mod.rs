//! The engine's log on disk: one thread, one commit for all pending writes, and a cache of the
//! newest entries.
//!
//! `append` puts entries into the cache and the queue, and returns. The log thread writes
//! everything that is queued in **one** commit, whose appends share an fsync, and then calls back.
//! Votes, truncations and purges use the same queue, and their callers wait for them. So everything
//! reaches the disk in the order of the engine's requests.
//!
//! After a failed write, nothing more is written: memory and disk may differ, so the node stops.

mod adapter;
pub(crate) mod cache;
pub(crate) mod hard_state;

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use agora_storage::codec;
use agora_storage::log::{LogOp, LogStore, SEGMENTS_LEVEL};
use agora_storage::meta::LogPosition;
use bytes::Bytes;
use openraft::storage::IOFlushed;
use parking_lot::{Condvar, Mutex};
use tokio::sync::{Notify, oneshot};

pub(crate) use self::adapter::{ContentReader, LogAdapter};
use self::cache::Cache;
use self::hard_state::HardState;
use crate::counters::Counters;
use crate::error::Fatal;
use crate::record;
use crate::transport::hello::Hello;
use crate::types::{LogId, MemberAddr, TypeConfig, VoteRecord, log_id, position};
use crate::world::{Clock, Exec};

/// Maximum size of the entries in one commit, in bytes; the rest of the queue becomes the next one.
const COMMIT_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Maximum size of the entries read from disk at once, in bytes.
const READ_BYTES_MAX: usize = 1024 * 1024;
/// Minimum interval between two writes of the remembered peer states that share a commit with other
/// data.
const MEMORY_INTERVAL: Duration = Duration::from_secs(1);

/// Handle of the log; cheap to clone.
#[derive(Clone)]
pub(crate) struct LogHandle {
    shared: Arc<LogShared>,
}

struct LogShared {
    store: Arc<LogStore>,
    exec: Exec,
    clock: Arc<dyn Clock>,
    counters: Arc<Counters>,
    fatal: Fatal,
    queue: Mutex<LogQueue>,
    wake: Condvar,
    /// Notified when the end of the log on disk has changed.
    durable_moved: Notify,
    cache: Mutex<Cache>,
    ends: Mutex<Ends>,
    hard: Mutex<Hard>,
    /// Generation and index last recorded as synced. Syncs only increase them, in whichever order
    /// they finish.
    synced: Mutex<(u64, u64)>,
    /// Number of tasks passed to the log thread; with `done`, it shows whether the thread makes
    /// progress.
    handed: AtomicU64,
    done: AtomicU64,
    /// Index up to which entries are purged, whatever their age.
    unwanted: AtomicU64,
}

#[derive(Default)]
struct LogQueue {
    tasks: VecDeque<LogTask>,
    stopping: bool,
    failed: Option<String>,
}

enum LogTask {
    Append {
        first: u64,
        records: Vec<Bytes>,
        last: LogPosition,
        flushed: IOFlushed<TypeConfig>,
    },
    Write {
        ops: Vec<LogOp>,
        done: Option<oneshot::Sender<io::Result<()>>>,
        then: After,
    },
    /// Writes the hard state. It is encoded only when the task is executed, so that an older state
    /// never follows a newer one.
    Hard {
        done: Option<oneshot::Sender<io::Result<()>>>,
    },
}

/// The effect of a completed write on the end of the log on disk.
#[derive(Clone, Copy)]
enum After {
    Nothing,
    TruncatedTo(Option<LogPosition>),
    PurgedTo(LogPosition),
}

/// Begin and end of the log, as seen by the engine and as stored on disk.
#[derive(Clone, Copy, Debug, Default)]
struct Ends {
    /// The engine's index of the first entry in the log, or of the next one if the log is empty.
    first: u64,
    last: Option<LogId>,
    purged: Option<LogId>,
    durable: LogPosition,
}

struct Hard {
    state: HardState,
    /// The vote on disk, which is the only one ever sent to other nodes.
    durable_vote: VoteRecord,
    unsaved: bool,
    saved_at: Duration,
}

impl LogHandle {
    /// Creates the handle of an open log.
    ///
    /// # Errors
    /// If its contents cannot be read.
    pub(crate) fn open(
        store: Arc<LogStore>,
        exec: Exec,
        clock: Arc<dyn Clock>,
        cache_bytes_max: usize,
        counters: Arc<Counters>,
        fatal: Fatal,
    ) -> Result<LogHandle, String> {
        let text = |error: agora_storage::Error| error.to_string();
        let bounds = store.bounds().map_err(text)?;
        let purged = match &bounds.purged {
            Some(purged) => {
                let at: LogPosition = codec::decode(&purged.mark).map_err(text)?;
                if at.index != purged.index {
                    return Err(format!(
                        "the log is purged up to index {}, but its mark says {}: the log is damaged",
                        purged.index, at.index
                    ));
                }
                Some(log_id(at))
            }
            None => None,
        };
        let last = match (bounds.last, &bounds.last_entry) {
            (Some(index), Some(record)) => {
                let term = record::sealed_term(record)
                    .ok_or_else(|| format!("log entry {index} has no term: the log is damaged"))?;
                Some(log_id(LogPosition { index, term }))
            }
            _ => purged,
        };
        let hard = match store.vote().map_err(text)? {
            Some(bytes) => HardState::decode(&bytes).map_err(text)?,
            None => HardState::default(),
        };
        let first = bounds.first.map_or_else(|| purged.map_or(0, |at| at.index + 1), |index| index - 1);
        let synced =
            store.identity().map_err(text)?.map_or((0, 0), |identity| (identity.generation, identity.synced_index));
        counters.log_bytes.set(bounds.bytes);
        let end = last.as_ref().map_or(0, |at| at.index + 1);
        let durable = last.as_ref().map(position).unwrap_or_default();
        let saved_at = clock.monotonic();
        Ok(LogHandle {
            shared: Arc::new(LogShared {
                store,
                exec,
                clock,
                counters,
                fatal,
                queue: Mutex::default(),
                wake: Condvar::new(),
                durable_moved: Notify::new(),
                cache: Mutex::new(Cache::new(end, cache_bytes_max)),
                ends: Mutex::new(Ends { first, last, purged, durable }),
                hard: Mutex::new(Hard {
                    durable_vote: hard.vote.unwrap_or_default(),
                    state: hard,
                    unsaved: false,
                    saved_at,
                }),
                synced: Mutex::new(synced),
                handed: AtomicU64::new(0),
                done: AtomicU64::new(0),
                unwanted: AtomicU64::new(0),
            }),
        })
    }

    /// Starts the log thread, unless work runs inline.
    pub(crate) fn start(&self) -> io::Result<Option<std::thread::JoinHandle<()>>> {
        if self.shared.exec == Exec::Inline {
            return Ok(None);
        }
        let shared = self.shared.clone();
        std::thread::Builder::new().name("agora-log".to_owned()).spawn(move || shared.run()).map(Some)
    }

    /// Stops the thread after it has written all queued tasks.
    pub(crate) fn stop(&self) {
        self.shared.queue.lock().stopping = true;
        self.shared.wake.notify_all();
    }

    /// Records the current generation of rows, and the index up to which it is durable. Has no
    /// effect if a later generation or index was recorded before: a sync may finish after the
    /// installation of a snapshot.
    pub(crate) async fn rows_synced(&self, generation: u64, index: u64) -> io::Result<()> {
        let wait = {
            let mut synced = self.shared.synced.lock();
            if (generation, index) <= *synced {
                return Ok(());
            }
            *synced = (generation, index);
            let (done, wait) = oneshot::channel();
            let ops = vec![LogOp::RowsSynced { generation, index }];
            self.shared.hand(LogTask::Write { ops, done: Some(done), then: After::Nothing });
            wait
        };
        wait.await.unwrap_or_else(|_| Err(io::Error::other("the log is closed")))
    }

    /// Records that the remaining rows end before the index recorded earlier, so that the log after
    /// them is not purged.
    pub(crate) async fn rows_taken_back(&self, generation: u64, index: u64) -> io::Result<()> {
        *self.shared.synced.lock() = (0, 0);
        self.rows_synced(generation, index).await
    }

    /// Returns the index up to which the current rows are durable.
    pub(crate) fn synced_index(&self) -> u64 {
        self.shared.synced.lock().1
    }

    /// Queues operations without waiting. They are written before all later tasks.
    pub(crate) fn write_later(&self, ops: Vec<LogOp>) {
        self.shared.hand(LogTask::Write { ops, done: None, then: After::Nothing });
    }

    /// Queues operations and waits until they are on disk.
    pub(crate) async fn write_now(&self, ops: Vec<LogOp>) -> io::Result<()> {
        self.write_then(ops, After::Nothing).await
    }

    async fn write_then(&self, ops: Vec<LogOp>, then: After) -> io::Result<()> {
        let (done, wait) = oneshot::channel();
        self.shared.hand(LogTask::Write { ops, done: Some(done), then });
        wait.await.unwrap_or_else(|_| Err(io::Error::other("the log is closed")))
    }

    /// Returns the numbers of tasks passed to the log thread and completed by it.
    pub(crate) fn gauge(&self) -> (u64, u64) {
        // `done` is read first: a task that is counted in between makes the thread look busier, but
        // a stuck thread never looks idle.
        let done = self.shared.done.load(Ordering::Acquire);
        (self.shared.handed.load(Ordering::Acquire), done)
    }

    /// Returns the position of the last entry on disk.
    pub(crate) fn durable_end(&self) -> LogPosition {
        self.shared.ends.lock().durable
    }

    /// Waits until the log on disk reaches an index (from 1).
    ///
    /// The engine applies committed entries even if this node's own disk has not stored them yet.
    /// But rows must not get ahead of the log of the same node: after a crash, the log would lack
    /// the entries that produced them.
    pub(crate) async fn wait_durable(&self, index: u64) {
        loop {
            let moved = self.shared.durable_moved.notified();
            if self.durable_end().index >= index {
                return;
            }
            moved.await;
        }
    }

    /// Returns the position of the last purged entry.
    pub(crate) fn purged(&self) -> LogPosition {
        self.shared.ends.lock().purged.as_ref().map(position).unwrap_or_default()
    }

    /// Returns the vote on disk.
    pub(crate) fn vote(&self) -> VoteRecord {
        self.shared.hard.lock().durable_vote
    }

    async fn save_vote(&self, vote: VoteRecord) -> io::Result<()> {
        self.shared.hard.lock().state.vote = Some(vote);
        let (done, wait) = oneshot::channel();
        self.shared.hand(LogTask::Hard { done: Some(done) });
        wait.await.unwrap_or_else(|_| Err(io::Error::other("the log is closed")))
    }

    /// Compares a peer's state with the remembered one. Rejects the peer if it has lost something.
    pub(crate) fn admit(&self, hello: &Hello, committed: LogPosition) -> Result<(), String> {
        let renewed = {
            let mut hard = self.shared.hard.lock();
            let renewed = hard.state.peers.admit(hello, committed)?;
            hard.unsaved = true;
            renewed
        };
        if renewed {
            self.save_memory();
        }
        Ok(())
    }

    /// Whether this peer was ever admitted by this node.
    pub(crate) fn has_met(&self, node: u64) -> bool {
        self.shared.hard.lock().state.peers.get(node).is_some()
    }

    pub(crate) fn has_met_any(&self) -> bool {
        !self.shared.hard.lock().state.peers.is_empty()
    }

    /// Remembers a term that a peer voted in.
    pub(crate) fn saw_term(&self, node: u64, term: u64) {
        let mut hard = self.shared.hard.lock();
        hard.state.peers.saw_term(node, term);
        hard.unsaved = true;
    }

    /// Remembers the end of a peer's log, as far as it is committed.
    pub(crate) fn saw_log(&self, node: u64, last: LogPosition, committed: LogPosition) {
        let mut hard = self.shared.hard.lock();
        if hard.state.peers.saw_log(node, last, committed) {
            hard.unsaved = true;
        }
    }

    /// Remembers the addresses of the members.
    pub(crate) fn saw_members(&self, members: &BTreeMap<u64, MemberAddr>) {
        let changed = {
            let mut hard = self.shared.hard.lock();
            let changed = hard.state.members != *members;
            if changed {
                hard.state.members.clone_from(members);
                hard.state.peers.make_room(|node| members.contains_key(&node));
            }
            changed
        };
        if changed {
            self.save_memory();
        }
    }

    /// Returns the members and their addresses, as last seen.
    pub(crate) fn members(&self) -> BTreeMap<u64, MemberAddr> {
        self.shared.hard.lock().state.members.clone()
    }

    /// Returns the term of the log entry at an index (from 1); `None` if the log does not contain
    /// it.
    pub(crate) fn term_at(&self, index: u64) -> Result<Option<u64>, String> {
        let found = self.shared.store.read(index..index + 1, READ_BYTES_MAX).map_err(|error| error.to_string())?;
        match found.first() {
            Some((at, record)) if *at == index => Ok(record::sealed_term(record)),
            _ => Ok(None),
        }
    }

    /// Returns the first records of a range of indexes (from 1) that are on disk.
    pub(crate) fn stored(&self, range: std::ops::Range<u64>) -> agora_storage::Result<Vec<(u64, Bytes)>> {
        self.shared.store.read(range, READ_BYTES_MAX)
    }

    pub(crate) fn store(&self) -> &LogStore {
        &self.shared.store
    }

    pub(crate) fn unwanted(&self) -> u64 {
        self.shared.unwanted.load(Ordering::Relaxed)
    }

    pub(crate) fn set_unwanted(&self, index: u64) {
        self.shared.unwanted.store(index, Ordering::Relaxed);
    }

    /// Lets the log use the formats of a feature level that this node has applied.
    pub(crate) fn follow_level(&self, feature_level: u32) {
        if feature_level >= SEGMENTS_LEVEL {
            self.shared.store.use_segments();
        }
    }

    /// See [`LogStore::prepare_purge`].
    pub(crate) async fn prepare_purge(&self, upto: u64, bytes_max: usize) -> u64 {
        let store = Arc::clone(&self.shared.store);
        let read = move || store.prepare_purge(upto, bytes_max).ok();
        let last = match self.shared.exec {
            Exec::Inline => read(),
            Exec::Threads => tokio::task::spawn_blocking(read).await.ok().flatten(),
        };
        // A damaged entry must not keep the log from shrinking.
        last.unwrap_or(upto)
    }

    fn save_memory(&self) {
        self.shared.hand(LogTask::Hard { done: None });
    }
}

impl LogShared {
    fn hand(&self, task: LogTask) {
        self.handed.fetch_add(1, Ordering::AcqRel);
        if self.exec == Exec::Inline {
            let failed = self.queue.lock().failed.clone();
            self.commit(vec![task], failed);
            return;
        }
        let mut queue = self.queue.lock();
        queue.tasks.push_back(task);
        drop(queue);
        self.wake.notify_one();
    }

    fn run(&self) {
        loop {
            let (tasks, failed) = {
                let mut queue = self.queue.lock();
                while queue.tasks.is_empty() {
                    if queue.stopping {
                        return;
                    }
                    self.wake.wait(&mut queue);
                }
                (take_batch(&mut queue.tasks), queue.failed.clone())
            };
            self.commit(tasks, failed);
        }
    }

    /// Executes all tasks in one commit, then notifies their callers.
    fn commit(&self, tasks: Vec<LogTask>, failed: Option<String>) {
        let count = tasks.len() as u64;
        let result = match failed {
            Some(failed) => Err(failed),
            None => self.write(&tasks),
        };
        if let Err(message) = &result {
            let mut queue = self.queue.lock();
            if queue.failed.is_none() {
                queue.failed = Some(message.clone());
                self.fatal.report(format!("log write failed: {message}; check the disk, then start the node again"));
            }
        } else {
            self.committed(&tasks);
        }
        // Progress is counted before callers are notified, because they may check it.
        self.done.fetch_add(count, Ordering::AcqRel);
        for task in tasks {
            let result = result.clone().map_err(io::Error::other);
            match task {
                LogTask::Append { flushed, .. } => flushed.io_completed(result),
                LogTask::Write { done, .. } | LogTask::Hard { done } => {
                    if let Some(done) = done {
                        // The send fails if the caller's runtime has stopped.
                        let _ = done.send(result);
                    }
                }
            }
        }
    }

    fn write(&self, tasks: &[LogTask]) -> Result<(), String> {
        let mut ops = Vec::with_capacity(tasks.len() + 1);
        let (mut bytes, mut hard_asked) = (0, false);
        for task in tasks {
            match task {
                LogTask::Append { first, records, .. } => {
                    bytes += records.iter().map(Bytes::len).sum::<usize>();
                    ops.push(LogOp::Append { first: *first, entries: records.clone() });
                }
                LogTask::Write { ops: more, .. } => ops.extend(more.iter().cloned()),
                LogTask::Hard { .. } => hard_asked = true,
            }
        }
        let mut vote = None;
        {
            let mut hard = self.hard.lock();
            let now = self.clock.monotonic();
            if hard_asked || hard.unsaved && now.saturating_sub(hard.saved_at) >= MEMORY_INTERVAL {
                hard.unsaved = false;
                hard.saved_at = now;
                vote = hard.state.vote;
                ops.push(LogOp::Vote(hard.state.encode()));
            }
        }
        let started = self.clock.monotonic();
        self.store.write(ops).map_err(|error| error.to_string())?;
        let took = self.clock.monotonic().saturating_sub(started);
        if let Some(vote) = vote {
            self.hard.lock().durable_vote = vote;
        }
        self.counters.log_commit_us.record_us(u64::try_from(took.as_micros()).unwrap_or(u64::MAX));
        self.counters.log_fsyncs.set(self.store.fsyncs());
        self.counters.log_bytes_written.add(bytes as u64);
        self.counters.log_bytes.set(self.store.bytes());
        Ok(())
    }

    fn committed(&self, tasks: &[LogTask]) {
        let now = self.clock.monotonic();
        for task in tasks {
            match task {
                LogTask::Append { first, last, .. } => {
                    self.counters.stages.durable(*first, last.index, now);
                    self.ends.lock().durable = *last;
                    // Our indexes start at 1, so the index of the last entry is the engine's next
                    // index.
                    self.cache.lock().set_durable(last.index);
                }
                LogTask::Write { then: After::TruncatedTo(last), .. } => {
                    let last = last.unwrap_or_default();
                    self.ends.lock().durable = last;
                    self.cache.lock().disk_truncated(last.index);
                }
                LogTask::Write { then: After::PurgedTo(mark), .. } => {
                    let mut ends = self.ends.lock();
                    if ends.durable.index < mark.index {
                        ends.durable = *mark;
                    }
                }
                LogTask::Write { then: After::Nothing, .. } | LogTask::Hard { .. } => {}
            }
        }
        self.durable_moved.notify_waiters();
    }
}

/// Takes tasks from the front of the queue, up to [`COMMIT_BYTES_MAX`], but at least one.
fn take_batch(tasks: &mut VecDeque<LogTask>) -> Vec<LogTask> {
    let mut taken = Vec::with_capacity(tasks.len());
    let mut bytes = 0;
    while let Some(task) = tasks.front() {
        if let LogTask::Append { records, .. } = task {
            bytes += records.iter().map(Bytes::len).sum::<usize>();
        }
        if bytes > COMMIT_BYTES_MAX && !taken.is_empty() {
            break;
        }
        taken.extend(tasks.pop_front());
    }
    taken
}
