//! Recently applied rows that are not yet in the store on disk: sorted runs in memory, which take
//! precedence over the store.
//!
//! The log on disk contains every applied entry, so rows need no journal of their own to survive a
//! crash: entries after the store's applied index are applied again. A commit therefore only adds
//! its batch to memory. After a pause, or when much has accumulated, all of it is written to
//! the store at once. Each row is written only in its latest state, so a row that changes often is
//! written once per flush and not once per entry.
//!
//! - A commit publishes a new [`OverlayState`]. A view is a reference to the current state. Neither copies
//!   rows.
//! - Runs are merged so that each is larger than the next newer one. This keeps the number of runs
//!   that a read has to search small.
//! - A flush freezes the runs, commits them to the store at once with the index of the last
//!   run, and publishes a view of the store that contains them. Only the thread that has just
//!   written to the store takes a view of it; all readers share this view.
//! - Frozen runs and newer runs each have a limit on their size in memory. A commit waits when both
//!   are reached.
//! - Runs that grow fast are flushed only when they are large, so that the store can write much of
//!   them as files.
//! - A dropped bucket is hidden at once, and deleted by the next flush.

mod cache;
mod filter;
mod gaps;
mod keys;
mod run;
mod stack;
mod stored;
#[cfg(test)]
mod tests;
mod view;

use std::{
    sync::{
        Arc, OnceLock,
        atomic::{AtomicU64, Ordering},
    },
    thread::JoinHandle,
    time::{Duration, Instant},
};

use parking_lot::{Condvar, Mutex, MutexGuard, RwLock};

pub(crate) use self::run::Run;
use self::{
    keys::{Known, Reader},
    stack::RunStack,
    stored::StoreView,
    view::{OverlayState, OverlayView},
};
use crate::{
    batch::Batch,
    error::{Error, Result},
    keyspaces::Keyspace,
    rows::{RowOptions, RowStats, RowView, Rows, check_bucket_count, check_buckets, check_empty, check_next},
};

/// A flush starts when this fraction (1/`SPARE_OF_BOUND`) of the memory limit is left. Commits can
/// use it until the flush has frozen the runs.
const SPARE_OF_BOUND: usize = 8;

/// A flush is put off while the runs grow fast enough to reach their limit within this number of
/// [`RowOptions::overlay_ms`].
const PAUSES_MAX: usize = 16;

/// A store that can commit the changes of several batches at once.
pub(crate) trait Base: Rows {
    /// Applied index plus one; 0 if nothing was committed yet.
    fn next(&self) -> u64;

    /// Commits a run like a batch for the index `applied`, which may be any index above the
    /// store's.
    fn commit_run(&self, run: &Run, applied: u64) -> Result<()>;

    /// See [`Rows::rewrite`]. Calls `switched` as soon as new views read the new files.
    fn rewrite_files(&self, _pace: &dyn Fn(u8) -> Result<()>, _switched: &dyn Fn() -> Result<()>) -> Result<()> {
        Ok(())
    }
}

/// Row store that keeps recently applied rows in memory, in front of a store on disk.
pub(crate) struct Overlay<B: Base> {
    shared: Arc<OverlayShared<B>>,
    flusher: Option<JoinHandle<()>>,
}

struct OverlayShared<B> {
    base: B,
    state: RwLock<Arc<OverlayState>>,
    /// Applied index plus one.
    version: AtomicU64,
    writer: Mutex<OverlayWriter>,
    /// Notified when memory becomes available.
    room: Condvar,
    /// Held during a flush, so that there is only one at a time.
    flushing: Mutex<()>,
    signal: Mutex<FlushSignal>,
    wake: Condvar,
    options: RowOptions,
    commits: AtomicU64,
    /// Number of flushes started (`begun`) and finished (`over`).
    begun: AtomicU64,
    over: AtomicU64,
    /// Latest statistics of the store, no older than the flush before the one in progress.
    base_stats: Mutex<RowStats>,
    /// Error after which nothing can be written any more.
    failed: OnceLock<String>,
    commit_longest_us: AtomicU64,
    stalled_us: AtomicU64,
}

/// State that only commits use.
struct OverlayWriter {
    /// Reads the keys that existed when the store was opened.
    reader: Option<Reader>,
    ingesting: bool,
    /// Most urgent request already sent to the flusher since the last flush.
    urgency: FlushUrgency,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum FlushUrgency {
    Nothing,
    Some,
    Much,
}

/// Requests to the flusher.
struct FlushSignal {
    urgency: FlushUrgency,
    stopping: bool,
}

impl<B: Base> Overlay<B> {
    /// Creates an overlay in front of a store. If `overlay_bytes` is 0, every batch is written to
    /// the store immediately.
    pub(crate) fn new(base: B, options: &RowOptions) -> Result<Overlay<B>> {
        let view: Arc<dyn RowView> = base.view()?.into();
        let version = base.next();
        let (keys, reader) = keys::of_store(&view);
        let writer = OverlayWriter { reader, ingesting: false, urgency: FlushUrgency::Nothing };
        let state = OverlayState::without_runs(StoreView::new(view, options), keys, version);
        let base_stats = Mutex::new(base.stats());
        let shared = Arc::new(OverlayShared {
            base,
            state: RwLock::new(Arc::new(state)),
            version: AtomicU64::new(version),
            writer: Mutex::new(writer),
            room: Condvar::new(),
            flushing: Mutex::new(()),
            signal: Mutex::new(FlushSignal { urgency: FlushUrgency::Nothing, stopping: false }),
            wake: Condvar::new(),
            options: *options,
            commits: AtomicU64::new(0),
            begun: AtomicU64::new(0),
            over: AtomicU64::new(0),
            base_stats,
            failed: OnceLock::new(),
            commit_longest_us: AtomicU64::new(0),
            stalled_us: AtomicU64::new(0),
        });
        let flusher = {
            let shared = shared.clone();
            std::thread::Builder::new()
                .name("agora-flush".to_owned())
                .spawn(move || shared.flush_when_told())
                .map_err(Error::io("flush thread"))?
        };
        Ok(Overlay { shared, flusher: Some(flusher) })
    }
}

impl<B: Base> Drop for Overlay<B> {
    fn drop(&mut self) {
        self.shared.writer.lock().reader.take();
        self.shared.signal.lock().stopping = true;
        self.shared.wake.notify_all();
        if let Some(flusher) = self.flusher.take() {
            let _ = flusher.join();
        }
        // Unflushed rows are applied again from the log. Callers that need them in the store call
        // `sync`.
    }
}

impl<B: Base> OverlayShared<B> {
    fn state(&self) -> Arc<OverlayState> {
        self.state.read().clone()
    }

    /// Replaces the current state. The caller holds `writer`, so no other thread does this at the
    /// same time.
    fn publish(&self, change: impl FnOnce(&OverlayState) -> OverlayState) {
        // Readers must wait neither for the computation of the next state nor for the release of
        // the previous one.
        let before = self.state();
        let next = Arc::new(change(&before));
        let replaced = std::mem::replace(&mut *self.state.write(), next);
        drop((before, replaced));
    }

    /// Publishes a view of the store that contains everything committed.
    fn publish_base(&self, base: Arc<StoreView>, keys: Arc<Known>, version: u64) {
        self.publish(|_| OverlayState::without_runs(base, keys, version));
        self.version.store(version, Ordering::Release);
    }

    fn flush_when_told(&self) {
        let pause = Duration::from_millis(self.options.overlay_ms.max(1));
        loop {
            let mut signal = self.signal.lock();
            while signal.urgency == FlushUrgency::Nothing && !signal.stopping {
                self.wake.wait(&mut signal);
            }
            let mut bytes = 0;
            for _ in 0..PAUSES_MAX {
                let is_early = |signal: &mut FlushSignal| signal.urgency < FlushUrgency::Much && !signal.stopping;
                let has_waited = self.wake.wait_while_for(&mut signal, is_early, pause).timed_out();
                let before = std::mem::replace(&mut bytes, self.state().active_bytes());
                if !has_waited || bytes < before + self.options.overlay_bytes / PAUSES_MAX {
                    break;
                }
            }
            if signal.stopping {
                return;
            }
            signal.urgency = FlushUrgency::Nothing;
            drop(signal);
            if let Err(error) = self.flush() {
                // The node's monitor finds the error through `Rows::failed`, and every later commit
                // returns it.
                tracing::error!(%error, "rows not written to disk; rejecting all further commits");
                return;
            }
        }
    }

    fn tell(&self, writer: &mut OverlayWriter, urgency: FlushUrgency) {
        if writer.urgency < urgency {
            writer.urgency = urgency;
            let mut signal = self.signal.lock();
            signal.urgency = signal.urgency.max(urgency);
            self.wake.notify_one();
        }
    }

    /// Writes everything committed so far to the store.
    fn flush(&self) -> Result<()> {
        let _one = self.flushing.lock();
        let (runs, version) = {
            let mut writer = self.writer.lock();
            self.check_failed()?;
            writer.urgency = FlushUrgency::Nothing;
            let state = self.state();
            if state.active.runs.is_empty() {
                return Ok(());
            }
            self.publish(|state| OverlayState {
                frozen: state.active.clone(),
                active: RunStack::default(),
                ..state.clone()
            });
            self.room.notify_all();
            (state.active.runs.clone(), state.version)
        };
        self.begun.fetch_add(1, Ordering::AcqRel);
        // Under load one flush follows the other, and `stats` finds no moment to read them itself.
        let stats = self.base.stats();
        *self.base_stats.lock() = stats;
        // Starts with the smallest, so that large runs are merged only once.
        let merge = |newer: Arc<Run>, older: Arc<Run>| Arc::new(Run::merge(&older, &newer));
        let merged = runs.into_iter().rev().reduce(merge).unwrap_or_default();
        let written = self.base.commit_run(&merged, version.saturating_sub(1)).and_then(|()| self.base.view());
        let written = written.map(|view| self.state().base.followed_by(view.into(), &merged));
        let _writer = self.writer.lock();
        let result = match written {
            Ok(view) => {
                self.publish(|state| OverlayState { base: view, frozen: RunStack::default(), ..state.clone() });
                Ok(())
            }
            Err(error) => {
                let _ = self.failed.set(error.to_string());
                Err(error)
            }
        };
        self.over.fetch_add(1, Ordering::AcqRel);
        self.room.notify_all();
        result
    }

    /// Takes a new view of the unchanged store. An idle node would keep its old files otherwise.
    fn renew_view(&self) -> Result<()> {
        let _one = self.flushing.lock();
        self.check_failed()?;
        let base = self.state().base.followed_by(self.base.view()?.into(), &Run::default());

        let _writer = self.writer.lock();
        self.publish(|state| OverlayState { base, ..state.clone() });
        Ok(())
    }

    /// Waits until a flush has made memory available.
    ///
    /// # Errors
    /// If a write to the store has failed.
    fn wait_for_room(&self, writer: &mut MutexGuard<'_, OverlayWriter>) -> Result<()> {
        while self.state().active_bytes() >= self.options.overlay_bytes {
            self.check_failed()?;
            self.tell(writer, FlushUrgency::Much);
            let begun = Instant::now();
            self.room.wait(writer);
            self.stalled_us.fetch_add(begun.elapsed().as_micros() as u64, Ordering::Relaxed);
        }
        self.check_failed()
    }

    fn check_failed(&self) -> Result<()> {
        match self.failed.get() {
            None => Ok(()),
            Some(what) => {
                Err(Error::Engine { engine: "fjall", what: format!("rows could not be written before: {what}") })
            }
        }
    }

    /// Adds the keys that a batch writes to the filters of their buckets, before readers can see
    /// the batch, and leaves out the buckets that it drops. The caller holds `writer`.
    fn note_keys(&self, batch: &Batch) -> Arc<Known> {
        let mut known = self.state().keys.clone();
        for bucket in batch.buckets_written() {
            if !known.contains_key(&bucket) {
                Arc::make_mut(&mut known).insert(bucket, keys::new_bucket());
            }
        }
        for change in batch.changes() {
            if let Some(keys) = change.keyspace.bucket().and_then(|bucket| known.get(&bucket)) {
                keys.wrote(run::head_of(change.key()));
            }
        }
        for bucket in &batch.dropped {
            Arc::make_mut(&mut known).remove(bucket);
        }
        known
    }

    /// Adds a batch to memory and publishes it.
    fn put(&self, writer: &mut OverlayWriter, batch: Batch) {
        let version = batch.applied() + 1;
        let keys = self.note_keys(&batch);
        let run = Run::of(batch);
        let mut bytes = 0;
        self.publish(|state| {
            let active = state.active.with(run);
            let next = OverlayState { base: state.base.clone(), frozen: state.frozen.clone(), active, keys, version };
            bytes = next.active_bytes();
            next
        });
        self.version.store(version, Ordering::Release);
        let much = self.options.overlay_bytes - self.options.overlay_bytes / SPARE_OF_BOUND;
        self.tell(writer, if bytes >= much { FlushUrgency::Much } else { FlushUrgency::Some });
    }

    /// Writes a batch directly to the store, if the overlay is disabled. The caller holds `writer`.
    fn put_through(&self, batch: Batch) -> Result<()> {
        self.check_failed()?;
        let version = batch.applied() + 1;
        let keys = self.note_keys(&batch);
        let written = self.base.commit(batch).and_then(|()| self.base.view());
        let view = written.inspect_err(|error| drop(self.failed.set(error.to_string())))?;
        // The cache of rows is not worth a copy of each batch, so it begins empty.
        self.publish_base(StoreView::new(view.into(), &self.options), keys, version);
        Ok(())
    }
}

impl<B: Base> Rows for Overlay<B> {
    fn get(&self, keyspace: Keyspace, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.shared.state().get(keyspace, key)
    }

    fn is_in_memory(&self, keyspace: Keyspace, key: &[u8]) -> bool {
        self.shared.state().is_in_memory(keyspace, key)
    }

    fn view(&self) -> Result<Box<dyn RowView>> {
        Ok(Box::new(OverlayView(self.shared.state())))
    }

    fn commit(&self, batch: Batch) -> Result<()> {
        let started = Instant::now();
        let shared = &*self.shared;
        // In a run, the rows of a bucket that comes back could not be told from the dropped ones.
        if batch.buckets_written().any(|bucket| shared.state().is_dropped(Keyspace::Outcomes(bucket))) {
            shared.flush()?;
        }
        let is_disabled = shared.options.overlay_bytes == 0;
        let _one = is_disabled.then(|| shared.flushing.lock());
        let mut writer = shared.writer.lock();
        if writer.ingesting {
            return Err(Error::OutOfOrder("commit during an ingest".into()));
        }
        check_next(shared.version.load(Ordering::Acquire), batch.applied())?;
        check_buckets(&batch)?;
        let buckets = shared.state().keys.clone();
        check_bucket_count(buckets.len() + batch.buckets_written().filter(|new| !buckets.contains_key(new)).count())?;
        if is_disabled {
            shared.put_through(batch)?;
        } else {
            shared.wait_for_room(&mut writer)?;
            shared.put(&mut writer, batch);
        }
        drop(writer);
        shared.commits.fetch_add(1, Ordering::Relaxed);
        let took_us = u64::try_from(started.elapsed().as_micros()).unwrap_or(u64::MAX);
        shared.commit_longest_us.fetch_max(took_us, Ordering::Relaxed);
        Ok(())
    }

    fn applied(&self) -> u64 {
        self.shared.version.load(Ordering::Acquire).saturating_sub(1)
    }

    fn sync(&self) -> Result<u64> {
        self.shared.flush()?;
        self.shared.base.sync()
    }

    fn ingest(&self, rows: Vec<(Keyspace, Vec<u8>, Vec<u8>)>) -> Result<()> {
        let mut writer = self.shared.writer.lock();
        check_empty(self.shared.version.load(Ordering::Acquire))?;
        self.shared.base.ingest(rows)?;
        writer.ingesting = true;
        // fjall keeps everything in memory that was written since the newest view, even after
        // it was flushed. With the view of the empty store, this would be the whole snapshot.
        let (view, before) = (self.shared.base.view()?, self.shared.state());
        let view = StoreView::new(view.into(), &self.shared.options);
        self.shared.publish_base(view, before.keys.clone(), before.version);
        Ok(())
    }

    fn ingest_finish(&self, applied: u64) -> Result<()> {
        let mut writer = self.shared.writer.lock();
        check_empty(self.shared.version.load(Ordering::Acquire))?;
        self.shared.base.ingest_finish(applied)?;
        let base: Arc<dyn RowView> = self.shared.base.view()?.into();
        writer.ingesting = false;
        let (keys, reader) = keys::of_store(&base);
        writer.reader = reader;
        self.shared.publish_base(StoreView::new(base, &self.shared.options), keys, applied + 1);
        Ok(())
    }

    fn rewrite(&self, pace: &dyn Fn(u8) -> Result<()>) -> Result<()> {
        // A value that is removed only in memory would be copied.
        self.shared.flush()?;
        self.shared.base.rewrite_files(pace, &|| self.shared.renew_view())
    }

    fn key_id(&self) -> Option<u32> {
        self.shared.base.key_id()
    }

    fn stats(&self) -> RowStats {
        let shared = &*self.shared;
        // The store's statistics need a lock that a flush holds. Metrics requests must not wait for
        // it.
        if let Some(_none_under_way) = shared.flushing.try_lock() {
            *shared.base_stats.lock() = shared.base.stats();
        }
        let (state, base) = (shared.state(), *shared.base_stats.lock());
        RowStats {
            memtable_bytes: base.memtable_bytes + state.bytes() as u64,
            rows_approximate: base.rows_approximate + state.rows() as u64,
            commits: shared.commits.load(Ordering::Relaxed),
            row_flushes: shared.over.load(Ordering::Relaxed),
            commit_longest_us: shared.commit_longest_us.load(Ordering::Relaxed),
            stalled_us: shared.stalled_us.load(Ordering::Relaxed),
            ..base
        }
    }

    fn flushes(&self) -> (u64, u64) {
        // Read in this order, a flush that finishes in between may look unfinished for a moment,
        // but one that hangs never looks finished.
        let over = self.shared.over.load(Ordering::Acquire);
        (self.shared.begun.load(Ordering::Acquire), over)
    }

    fn is_throttled(&self) -> bool {
        self.shared.base.is_throttled()
    }

    fn failed(&self) -> Option<String> {
        self.shared.failed.get().cloned()
    }

    fn damage(&self) -> Option<String> {
        self.shared.base.damage()
    }
}
