//! Builds a view from the rows at the start or when it is first used, and then follows the change feed.
//!
//! Each view has a thread of its own, which reads the feed in batches, at most four times per second
//! unless a request waits for it. After each batch the thread rests four times as long as it has
//! worked. So under load the view lags behind, and requests that write are not slowed down. A view
//! that nobody has used for some time is dropped, unless it [is kept](FeedView::is_kept).

use std::{
    sync::{Arc, Weak},
    thread::{self, Thread},
    time::{Duration, Instant},
};

use agora_actors::{BoxFuture, ReadView, Shop};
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
/// Pause after an error, such as a node that is still joining.
const ERROR_PAUSE: Duration = Duration::from_secs(1);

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
    /// Log index of the view; 0 while there is none.
    index: watch::Sender<u64>,
    activity: Mutex<Activity>,
}

struct FollowedView<V> {
    view: V,
    /// The view contains all entries up to this index.
    index: u64,
}

struct Activity {
    /// `None` while the view is not followed.
    thread: Option<Thread>,
    /// `None` before the first use.
    last_use: Option<Instant>,
}

impl<V: FeedView> Follower<V> {
    /// Creates a follower. The view is built when it is first used.
    pub fn new(shop: Shop) -> Self {
        let activity = Activity { thread: None, last_use: None };
        let index = watch::Sender::new(0);
        Self {
            shared: Arc::new(FollowerShared { shop, state: RwLock::new(None), index, activity: Mutex::new(activity) }),
            use_now: FollowerShared::use_now,
        }
    }

    /// Begins to build the view before its first use, if it is kept.
    pub fn prepare(&self) {
        self.shared.run(&mut self.shared.activity.lock(), false);
    }

    /// Waits until the view contains all entries up to `index`, at most for `patience`. Returns the
    /// index that it has reached, or 0 if it is still being built.
    pub async fn reach(&self, index: u64, patience: Duration) -> u64 {
        let mut reached = self.shared.index.subscribe();
        let wanted = index.max(1);
        let is_behind = *reached.borrow_and_update() < wanted;
        (self.use_now)(&self.shared, is_behind);
        if is_behind {
            wait_for_index(&mut reached, wanted, patience).await;
        }
        *reached.borrow()
    }

    /// Calls `read` with the view and its log index. Returns `None` while there is no view.
    pub fn read<R>(&self, read: impl FnOnce(&V, u64) -> R) -> Option<R> {
        self.shared.state.read().as_ref().map(|followed| read(&followed.view, followed.index))
    }
}

fn wait_for_index(reached: &mut watch::Receiver<u64>, wanted: u64, patience: Duration) -> BoxFuture<'_, ()> {
    Box::pin(async move {
        // A timeout is no error: the caller decides what to do with an older view.
        let _ = tokio::time::timeout(patience, reached.wait_for(|at| *at >= wanted)).await;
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
        let mut activity = self.activity.lock();
        let is_unused = activity.last_use.is_none_or(|last| last.elapsed() > UNUSED_MAX)
            && self.shop.read_local().is_ok_and(|rows| !V::is_kept(&rows));
        if is_unused {
            activity.thread = None;
            self.drop_view();
        }
        is_unused
    }

    fn drop_view(&self) {
        *self.state.write() = None;
        self.index.send_replace(0);
    }

    /// Builds the view, or applies the next batch of events. Returns true if nothing is left to do.
    fn advance(&self) -> Result<bool, String> {
        let rows = self.shop.read_local().map_err(|error| error.to_string())?;
        let at = self.state.read().as_ref().map(|followed| followed.index);
        let oldest = rows.feed_oldest().map_err(|error| error.to_string())?;
        match at {
            Some(at) if rows.index() <= at => Ok(true),
            Some(at) if oldest <= at.saturating_add(1) => self.fold(at, &rows).map_err(|error| error.to_string()),
            // The view is not built yet, or the events after it were deleted.
            _ => {
                self.build(&rows).map_err(|error| error.to_string())?;
                Ok(false)
            }
        }
    }

    fn build(&self, rows: &ReadView) -> agora_storage::Result<()> {
        let (began, mut worked_from) = (Instant::now(), Instant::now());
        let (mut view, mut loaded) = (V::default(), 0_usize);
        // A node that has just started builds without rests, so that its first search does not wait.
        let rests = self.was_used();
        rows.visit_entities(|entity| {
            view.load(entity);
            loaded = loaded.saturating_add(1);
            if rests && loaded.is_multiple_of(LOADED_PER_REST) {
                thread::sleep(worked_from.elapsed().min(REST_MAX));
                worked_from = Instant::now();
            }
        })?;
        tracing::debug!(loaded, index = rows.index(), ms = began.elapsed().as_millis(), "view built from the rows");
        *self.state.write() = Some(FollowedView { view, index: rows.index() });
        self.index.send_replace(rows.index());
        Ok(())
    }

    fn fold(&self, at: u64, rows: &ReadView) -> agora_storage::Result<bool> {
        let events = rows.feed(at, EVENTS_MAX)?;
        let is_last = events.len() < EVENTS_MAX;
        let index = events.last().filter(|_| !is_last).map_or(rows.index(), |last| last.index);
        if let Some(followed) = self.state.write().as_mut() {
            for event in &events {
                followed.view.fold(event, rows)?;
            }
            followed.index = index;
        }
        self.index.send_replace(index);
        Ok(is_last)
    }
}

fn follow<V: FeedView>(shared: &Weak<FollowerShared<V>>) {
    let mut has_failed = false;
    // The node keeps the other reference: when it stops, the thread ends.
    while let Some(shared) = shared.upgrade() {
        if shared.retire() {
            return;
        }
        let began = Instant::now();
        let advanced = shared.advance();
        let worked = began.elapsed();
        if let Err(error) = &advanced {
            // A view that has applied only a part of a batch cannot be used.
            shared.drop_view();
            if !has_failed && shared.was_used() {
                tracing::warn!(error, "cannot read the rows for reports and search; trying again every second");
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
