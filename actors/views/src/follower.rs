//! Builds a view from the rows at the start or when it is first used, and then follows the change feed.
//!
//! Each view has a thread of its own, which reads the feed in batches, at most four times per second
//! unless a request waits for it. After each batch the thread rests four times as long as it has
//! worked. So under load the view lags behind, and requests that write are not slowed down. A view
//! that nobody has used for some time is dropped, unless it [is kept](FeedView::is_kept).
//!
//! The catalogue is loaded first and can be read at once, so that buyers do not wait for the orders.
//! A view that has missed events, as when a snapshot was installed, is read until it is replaced.

use std::{
    sync::{Arc, Weak},
    thread::{self, Thread},
    time::{Duration, Instant},
};

use agora_actors::{BoxFuture, ReadView, Shop, StoredEntity};
use agora_storage::Result;
use parking_lot::{Mutex, RwLock};
use tokio::sync::watch;

use crate::view::FeedView;

/// Interval between two reads of the feed.
const INTERVAL: Duration = Duration::from_millis(250);
/// Time after which an unused view is dropped.
const UNUSED_MAX: Duration = Duration::from_secs(15 * 60);
/// Maximum number of events in one batch, except that the last log entry is read whole. Readers of
/// the view wait while a batch is applied: about a millisecond.
const EVENTS_MAX: usize = 2_000;
/// Ratio of rest to work while the view follows the feed.
const REST_RATIO: u32 = 4;
/// Maximum time of one rest.
const REST_MAX: Duration = Duration::from_millis(200);
/// Number of entities that are loaded between two rests, which are as long as the work.
const LOADED_PER_REST: usize = 1_000;
/// Interval between two checks whether a dropped view is to be kept.
const IDLE_INTERVAL: Duration = Duration::from_secs(1);
/// Pause after a storage error.
const ERROR_PAUSE: Duration = Duration::from_secs(1);

/// The part of a view that a reader needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ViewExtent {
    /// The entities of [`ReadView::visit_catalogue`].
    Catalogue,
    Whole,
}

/// A view, and the thread that keeps it up to date.
pub struct Follower<V: FeedView> {
    shared: Arc<FollowerShared<V>>,
    /// [`FollowerShared::use_now`]. As a pointer, it is compiled with the thread's code only in the
    /// crate that creates the follower.
    use_now: fn(&Arc<FollowerShared<V>>, bool),
}

struct FollowerShared<V> {
    shop: Shop,
    state: RwLock<Option<FollowedView<V>>>,
    progress: watch::Sender<ViewProgress>,
    activity: Mutex<Activity>,
}

struct FollowedView<V> {
    view: V,
    progress: ViewProgress,
}

#[derive(Clone, Copy, Default)]
struct ViewProgress {
    /// The view contains all entries up to this index; 0 while there is no view.
    index: u64,
    /// False while only the catalogue is complete.
    is_whole: bool,
}

impl ViewProgress {
    fn has(self, extent: ViewExtent) -> bool {
        self.is_whole || extent == ViewExtent::Catalogue
    }

    fn index_of(self, extent: ViewExtent) -> u64 {
        if self.has(extent) { self.index } else { 0 }
    }
}

struct Activity {
    /// `None` until the view is prepared or used.
    thread: Option<Thread>,
    /// `None` before the first use.
    last_use: Option<Instant>,
}

impl<V: FeedView> Follower<V> {
    /// Creates a follower. The view is built when it is first used.
    pub fn new(shop: Shop) -> Self {
        let activity = Activity { thread: None, last_use: None };
        let progress = watch::Sender::new(ViewProgress::default());
        Self {
            shared: Arc::new(FollowerShared {
                shop,
                state: RwLock::new(None),
                progress,
                activity: Mutex::new(activity),
            }),
            use_now: FollowerShared::use_now,
        }
    }

    /// Builds the view before its first use, as soon as it is kept.
    pub fn prepare(&self) {
        self.shared.run(&mut self.shared.activity.lock(), false);
    }

    /// Whether only the catalogue is loaded. The view follows no events until the rest is loaded too.
    pub fn is_partial(&self) -> bool {
        let progress = *self.shared.progress.borrow();
        progress.index > 0 && !progress.is_whole
    }

    /// Calls [`Self::reach_in`] for the whole view.
    pub async fn reach(&self, index: u64, patience: Duration) -> u64 {
        self.reach_in(ViewExtent::Whole, index, patience).await
    }

    /// Waits until a part of the view contains all entries up to `index`, at most for `patience`.
    /// Returns the index that it has reached, or 0 if it is still being built.
    pub async fn reach_in(&self, extent: ViewExtent, index: u64, patience: Duration) -> u64 {
        let mut reached = self.shared.progress.subscribe();
        let wanted = index.max(1);
        let is_behind = reached.borrow_and_update().index_of(extent) < wanted;
        (self.use_now)(&self.shared, is_behind);
        if is_behind {
            wait_for_index(&mut reached, extent, wanted, patience).await;
        }
        reached.borrow().index_of(extent)
    }

    /// Calls [`Self::read_in`] for the whole view.
    pub fn read<R>(&self, read: impl FnOnce(&V, u64) -> R) -> Option<R> {
        self.read_in(ViewExtent::Whole, read)
    }

    /// Calls `read` with the view and its log index. Returns `None` until this part of it is built.
    pub fn read_in<R>(&self, extent: ViewExtent, read: impl FnOnce(&V, u64) -> R) -> Option<R> {
        let state = self.shared.state.read();
        let followed = state.as_ref().filter(|followed| followed.progress.has(extent))?;
        Some(read(&followed.view, followed.progress.index))
    }
}

fn wait_for_index(
    reached: &mut watch::Receiver<ViewProgress>,
    extent: ViewExtent,
    wanted: u64,
    patience: Duration,
) -> BoxFuture<'_, ()> {
    Box::pin(async move {
        // A timeout is no error: the caller decides what to do with an older view.
        let _ = tokio::time::timeout(patience, reached.wait_for(|at| at.index_of(extent) >= wanted)).await;
    })
}

impl<V: FeedView> FollowerShared<V> {
    fn use_now(self: &Arc<Self>, at_once: bool) {
        let mut activity = self.activity.lock();
        activity.last_use = Some(Instant::now());
        self.run(&mut activity, at_once);
    }

    fn was_used(&self) -> bool {
        self.activity.lock().last_use.is_some()
    }

    /// Starts the thread of the view if there is none. `at_once` ends the current interval.
    fn run(self: &Arc<Self>, activity: &mut Activity, at_once: bool) {
        match &activity.thread {
            Some(thread) if at_once => thread.unpark(),
            Some(_) => {}
            None => {
                let shared = Arc::downgrade(self);
                match thread::Builder::new().name("agora-views".to_owned()).spawn(move || follow(&shared)) {
                    Ok(started) => activity.thread = Some(started.thread().clone()),
                    Err(error) => {
                        tracing::warn!(%error, "cannot start the thread of a view; trying again when it is used")
                    }
                }
            }
        }
    }

    /// Drops the view if it is not kept, and nobody has used it for [`UNUSED_MAX`].
    fn retire(&self) -> bool {
        let activity = self.activity.lock();
        let is_unused = activity.last_use.is_none_or(|last| last.elapsed() > UNUSED_MAX)
            && self.shop.read_local().is_ok_and(|rows| !V::is_kept(&rows));
        if is_unused {
            self.drop_view();
        }
        is_unused
    }

    fn drop_view(&self) {
        *self.state.write() = None;
        self.progress.send_replace(ViewProgress::default());
    }

    fn publish(&self, view: V, progress: ViewProgress) {
        let replaced = self.state.write().replace(FollowedView { view, progress });
        self.progress.send_replace(progress);
        // Freeing a large view takes long, so it happens outside the lock.
        drop(replaced);
    }

    /// Changes the view, which then has reached `progress`.
    fn change(&self, progress: ViewProgress, change: impl FnOnce(&mut V) -> Result<()>) -> Result<()> {
        if let Some(followed) = self.state.write().as_mut() {
            change(&mut followed.view)?;
            followed.progress = progress;
        }
        self.progress.send_replace(progress);
        Ok(())
    }

    /// Builds the view, or applies the next batch of events. Returns true if nothing is left to do.
    fn advance(&self) -> Result<bool> {
        // While the node joins or receives a snapshot, the view stays as it is.
        let Ok(rows) = self.shop.read_local() else { return Ok(true) };
        let at = self.state.read().as_ref().map(|followed| followed.progress.index);
        let oldest = rows.feed_oldest()?;
        match at {
            Some(at) if rows.index() <= at => Ok(true),
            Some(at) if oldest <= at.saturating_add(1) => self.fold(at, &rows),
            // The events after the view were deleted.
            Some(_) => self.rebuild(&rows).map(|()| false),
            None => self.build(&rows).map(|()| false),
        }
    }

    fn build(&self, rows: &ReadView) -> Result<()> {
        // A node that has just started builds without rests.
        let (began, rests, index) = (Instant::now(), self.was_used(), rows.index());
        self.publish(V::of_catalogue(rows)?, ViewProgress { index, is_whole: false });
        let catalogue_ms = began.elapsed().as_millis();
        let load = |batch: &mut Vec<StoredEntity>| {
            if let Some(followed) = self.state.write().as_mut() {
                for entity in batch.drain(..) {
                    followed.view.load(entity);
                }
            }
        };
        let (mut batch, mut worked_from) = (Vec::new(), Instant::now());
        rows.visit_trade(&mut |entity| {
            batch.push(entity);
            if batch.len() == LOADED_PER_REST {
                load(&mut batch);
                if rests {
                    rest(&mut worked_from);
                }
            }
        })?;
        load(&mut batch);
        tracing::debug!(index, catalogue_ms, ms = began.elapsed().as_millis(), "view built from the rows");
        self.change(ViewProgress { index, is_whole: true }, |_| Ok(()))
    }

    fn rebuild(&self, rows: &ReadView) -> Result<()> {
        let (mut view, mut loaded, mut worked_from) = (V::default(), 0_usize, Instant::now());
        rows.visit_entities(|entity| {
            view.load(entity);
            loaded = loaded.saturating_add(1);
            if loaded.is_multiple_of(LOADED_PER_REST) {
                rest(&mut worked_from);
            }
        })?;
        self.publish(view, ViewProgress { index: rows.index(), is_whole: true });
        Ok(())
    }

    fn fold(&self, at: u64, rows: &ReadView) -> Result<bool> {
        let events = rows.feed(at, EVENTS_MAX)?;
        let is_last = events.len() < EVENTS_MAX;
        let index = events.last().filter(|_| !is_last).map_or(rows.index(), |last| last.index);
        let progress = ViewProgress { index, is_whole: true };
        self.change(progress, |view| events.iter().try_for_each(|event| view.fold(event, rows)))?;
        Ok(is_last)
    }
}

fn rest(worked_from: &mut Instant) {
    thread::sleep(worked_from.elapsed().min(REST_MAX));
    *worked_from = Instant::now();
}

fn follow<V: FeedView>(shared: &Weak<FollowerShared<V>>) {
    let mut has_failed = false;
    // The node keeps the other reference: when it stops, the thread ends.
    while let Some(shared) = shared.upgrade() {
        if shared.retire() {
            drop(shared);
            thread::park_timeout(IDLE_INTERVAL);
            continue;
        }
        let began = Instant::now();
        let advanced = shared.advance();
        let worked = began.elapsed();
        if let Err(error) = &advanced {
            // A view that has applied only a part of a batch cannot be used.
            shared.drop_view();
            if !has_failed && shared.was_used() {
                tracing::warn!(%error, "cannot read the rows for reports and search; trying again every second");
            }
        }
        has_failed = advanced.is_err() && shared.was_used();
        drop(shared);
        thread::sleep(worked.saturating_mul(REST_RATIO).min(REST_MAX));
        match advanced {
            Ok(true) => thread::park_timeout(INTERVAL),
            Ok(false) => {}
            Err(_) => thread::sleep(ERROR_PAUSE),
        }
    }
}
