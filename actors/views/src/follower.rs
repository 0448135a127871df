//! Starts a view from its savepoint or builds it from the rows, and then follows the change feed.
//!
//! Each view has a thread of its own, which reads the feed in batches, at most four times per second
//! unless a request waits for it. After each batch the thread rests four times as long as it has
//! worked. So under load the view lags behind, and requests that write are not slowed down. A view
//! that nobody has used for some time is dropped, unless it [is kept](FeedView::is_kept). Its files
//! are removed with it, because no erasure would reach them.
//!
//! The catalogue is loaded first and can be read at once, so that buyers do not wait for the orders.
//! A view whose next events are in an unreachable archive is read until it is replaced.

use std::{
    path::{Path, PathBuf},
    sync::{Arc, Weak},
    thread::{self, Thread},
    time::{Duration, Instant},
};

use agora_actors::{BoxFuture, FeedItem, ReadView, Shop, StoredEntity};
use agora_storage::{Error, Result};
use parking_lot::{Mutex, RwLock};
use tokio::sync::watch;

use crate::{
    paged::ViewDisk,
    savepoint::{Savepoint, ViewFiles, has_savepoint, remove_files},
    view::FeedView,
};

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
/// Time from the start in which a savepoint waits for rows that are applied again after a crash.
const REPLAY_PATIENCE: Duration = Duration::from_secs(3);
/// Maximum time for the events after a savepoint. Buyers wait for these, but not for the orders of a new view.
const RESUME_MAX: Duration = Duration::from_secs(5);
/// Maximum pause after a failed build on a full disk.
const FULL_DISK_PAUSE_MAX: Duration = Duration::from_secs(300);

/// The place of a view's files.
#[derive(Clone, Debug)]
pub struct ViewHome {
    /// The view creates and removes this directory.
    pub dir: PathBuf,
    /// Minimum interval between two savepoints, unless the view requests one.
    pub interval: Duration,
}

impl From<PathBuf> for ViewHome {
    fn from(dir: PathBuf) -> Self {
        Self { dir, interval: Duration::from_secs(60) }
    }
}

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
    home: Option<ViewHome>,
    created: Instant,
    /// A savepoint shows that the view was in use before the restart.
    had_savepoint: bool,
    /// Held by readers of the whole view, whose passes can take seconds. The thread waits here, because
    /// waiting for `state` would block the storefront.
    passes: RwLock<()>,
    state: RwLock<Option<FollowedView<V>>>,
    progress: watch::Sender<ViewProgress>,
    activity: Mutex<Activity>,
}

struct FollowedView<V> {
    view: V,
    files: ViewFiles,
    progress: ViewProgress,
    /// The latest attempt to write a savepoint.
    saving: Mutex<Option<SaveAttempt>>,
}

#[derive(Clone, Copy)]
struct SaveAttempt {
    ended: Instant,
    /// `None` if it has failed.
    index: Option<u64>,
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
    /// Creates a follower. The view is built when it is first used. Without a home, it is all in memory.
    pub fn new(shop: Shop, home: Option<ViewHome>) -> Self {
        let activity = Activity { thread: None, last_use: None };
        let progress = watch::Sender::new(ViewProgress::default());
        Self {
            shared: Arc::new(FollowerShared {
                shop,
                created: Instant::now(),
                had_savepoint: home.as_ref().is_some_and(|home| has_savepoint(&home.dir)),
                home,
                passes: RwLock::new(()),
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

    /// Whether there may be files without the node's current key. The view replaces them by itself.
    pub fn has_old_key(&self) -> bool {
        self.shared.has_old_key()
    }

    /// Brings the next savepoint forward, and with it the wiping of replaced pages. It blocks.
    pub fn save_soon(&self) {
        if let Some(followed) = self.shared.state.read().as_ref() {
            followed.saving.lock().take();
        }
        self.shared.activity.lock().thread.iter().for_each(Thread::unpark);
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

    /// Calls `read` with the view and its log index. Returns `None` until this part of it is built,
    /// and if a page was damaged.
    pub fn read_in<R>(&self, extent: ViewExtent, read: impl FnOnce(&V, u64) -> R) -> Option<R> {
        let _pass = (extent == ViewExtent::Whole).then(|| self.shared.passes.read());
        let state = self.shared.state.read();
        let followed = state.as_ref().filter(|followed| followed.progress.has(extent))?;
        let result = read(&followed.view, followed.progress.index);
        followed.files.check().is_ok().then_some(result)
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
        let last_use = activity.last_use.or(self.had_savepoint.then_some(self.created));
        let is_unused = last_use.is_none_or(|last| last.elapsed() > UNUSED_MAX)
            && self.shop.read_local().is_ok_and(|rows| !V::is_kept(&rows));
        if is_unused {
            self.drop_view();
            self.remove_files();
        }
        is_unused
    }

    fn dir(&self) -> Option<&Path> {
        self.home.as_ref().map(|home| home.dir.as_path())
    }

    fn drop_view(&self) {
        *self.state.write() = None;
        self.progress.send_replace(ViewProgress::default());
    }

    fn remove_files(&self) {
        if let Some(dir) = self.dir() {
            remove_files(dir);
        }
    }

    fn empty_view(&self) -> (V, ViewFiles) {
        let view = V::default();
        let files = ViewFiles::create(self.dir(), view.paged_tables(), self.disk());
        (view, files)
    }

    fn publish(&self, view: V, files: ViewFiles, progress: ViewProgress) {
        let _passes = self.passes.write();
        let replaced = self.state.write().replace(FollowedView { view, files, progress, saving: Mutex::new(None) });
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
        self.check()?;
        let at = self.state.read().as_ref().map(|followed| followed.progress.index);
        let is_done = match at {
            Some(at) if at <= rows.index() && self.has_old_key() => self.rebuild(&rows).map(|()| false)?,
            Some(at) if rows.index() <= at => true,
            Some(at) if rows.has_lost(at + 1..=u64::MAX)? => self.rebuild(&rows).map(|()| false)?,
            Some(at) => match next_batch(&rows, at) {
                Err(_) if at < rows.archived_through()? => self.rebuild(&rows).map(|()| false)?,
                batch => self.fold(batch?, &rows)?,
            },
            None => self.start(&rows)?,
        };
        self.save(&rows)?;
        Ok(is_done)
    }

    /// Fails, and removes the files, if a table has lost a page.
    fn check(&self) -> Result<()> {
        self.state
            .read()
            .as_ref()
            .map_or(Ok(()), |followed| followed.files.check())
            .inspect_err(|_| self.remove_files())
    }

    fn disk(&self) -> ViewDisk {
        let shop = self.shop.clone();
        let key = shop.cluster().disk().keys().current();
        ViewDisk { is_full: Arc::new(move || shop.cluster().is_disk_full()), key }
    }

    fn has_old_key(&self) -> bool {
        let current = self.shop.cluster().disk().keys().current_id();
        match self.state.read().as_ref() {
            Some(followed) => followed.files.key_id() != current,
            None => self.dir().is_some_and(Path::exists),
        }
    }

    /// Writes a savepoint if one is due.
    fn save(&self, rows: &ReadView) -> Result<()> {
        let state = self.state.read();
        let Some((followed, home)) = state.as_ref().zip(self.home.as_ref()) else { return Ok(()) };
        let (index, mut saving) = (followed.progress.index, followed.saving.lock());
        let is_due = saving.is_none_or(|last| last.index != Some(index) && last.ended.elapsed() >= home.interval);
        if index > rows.index() || !(followed.view.take_save_request() || is_due) {
            return Ok(());
        }
        if !self.shop.cluster().is_disk_full() {
            followed.view.save_copies(&home.dir);
        }
        let (lineage, event_ms) = (self.shop.cluster().status().lineage, last_event_ms(rows, index));
        let saved = followed.files.save(&Savepoint { lineage, index, event_ms, summary: followed.view.summary() });
        if let Err(error) = &saved
            && saving.is_none_or(|last| last.index.is_some())
        {
            tracing::warn!(%error, "cannot write the savepoint of the lists; keeping their changes in memory");
        }
        *saving = Some(SaveAttempt { ended: Instant::now(), index: saved.is_ok().then_some(index) });
        Ok(())
    }

    /// Makes the first view. Returns true if it has to wait for the rows.
    fn start(&self, rows: &ReadView) -> Result<bool> {
        match self.dir().filter(|dir| has_savepoint(dir)).map(|dir| self.resume(dir, rows)) {
            Some(Ok(has_resumed)) => return Ok(!has_resumed),
            Some(Err(reason)) => {
                tracing::info!(%reason, "savepoint of the lists not usable; building them from the rows")
            }
            None => {}
        }
        self.build(rows).map(|()| false)
    }

    /// Continues from the savepoint. Returns false while the rows may still reach it.
    fn resume(&self, dir: &Path, rows: &ReadView) -> Result<bool> {
        let (began, mut view) = (Instant::now(), V::default());
        let (files, saved) = ViewFiles::open(dir, view.paged_tables(), self.disk())?;
        if saved.index > rows.index() && self.created.elapsed() < REPLAY_PATIENCE {
            return Ok(false);
        }
        if saved.lineage != self.shop.cluster().status().lineage
            || saved.index > rows.index()
            || last_event_ms(rows, saved.index).zip(saved.event_ms).is_some_and(|(own, saved)| own != saved)
        {
            return Err(Error::Foreign(format!("its entry {} is not in the history of these rows", saved.index)));
        }
        // Buyers must not wait for the archive.
        if saved.index < rows.archived_through()? {
            return Err(Error::Missing(format!("the events after its entry {} have left the feed", saved.index)));
        }
        view.load_summary(&saved.summary)?;
        let (mut index, opened) = (saved.index, Instant::now());
        while opened.elapsed() < RESUME_MAX {
            let (events, reached) = next_batch(rows, index)?;
            events.iter().try_for_each(|event| view.fold(event, rows))?;
            index = reached;
            if index == rows.index() {
                view.load_unsaved(dir, rows)?;
                files.check()?;
                self.publish(view, files, ViewProgress { index, is_whole: true });
                tracing::info!(
                    saved = saved.index,
                    index,
                    ms = began.elapsed().as_millis(),
                    "lists started from their savepoint"
                );
                return Ok(true);
            }
        }
        Err(Error::Missing(format!("its entry {} is too far behind {}", saved.index, rows.index())))
    }

    fn build(&self, rows: &ReadView) -> Result<()> {
        // A node that has just started builds without rests.
        let (began, rests, index) = (Instant::now(), self.was_used(), rows.index());
        let (mut view, files) = self.empty_view();
        view.load_catalogue(rows)?;
        files.check()?;
        self.publish(view, files, ViewProgress { index, is_whole: false });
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
        self.check()?;
        self.change(ViewProgress { index, is_whole: true }, |_| Ok(()))
    }

    fn rebuild(&self, rows: &ReadView) -> Result<()> {
        let ((mut view, files), mut loaded, mut worked_from) = (self.empty_view(), 0_usize, Instant::now());
        rows.visit_entities(|entity| {
            view.load(entity);
            loaded = loaded.saturating_add(1);
            if loaded.is_multiple_of(LOADED_PER_REST) {
                rest(&mut worked_from);
            }
        })?;
        self.publish(view, files, ViewProgress { index: rows.index(), is_whole: true });
        Ok(())
    }

    /// Applies a batch, and further ones for as long as it has waited for passes, which could otherwise
    /// make the view lag without a limit.
    fn fold(&self, (mut events, mut index): (Vec<FeedItem>, u64), rows: &ReadView) -> Result<bool> {
        let began = Instant::now();
        let _passes = self.passes.write();
        let until = Instant::now() + began.elapsed();
        loop {
            let progress = ViewProgress { index, is_whole: true };
            self.change(progress, |view| events.iter().try_for_each(|event| view.fold(event, rows)))?;
            if index == rows.index() || Instant::now() >= until || index < rows.archived_through()? {
                return Ok(index == rows.index());
            }
            (events, index) = next_batch(rows, index)?;
        }
    }
}

/// Returns the time of the last event up to `index`, if the node has it.
fn last_event_ms(rows: &ReadView, index: u64) -> Option<i64> {
    if rows.archived_through().ok()? < index { rows.time_at(index).ok()? } else { None }
}

/// Returns the next events after an index, and the index up to which they are complete.
fn next_batch(rows: &ReadView, after: u64) -> Result<(Vec<FeedItem>, u64)> {
    let page = rows.feed_page(after, EVENTS_MAX)?;
    let index = page.items.last().filter(|_| page.more).map_or(rows.index(), |last| last.index);
    Ok((page.items, index))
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
            let pause = shared.shop.cluster().parking_time(IDLE_INTERVAL);
            drop(shared);
            thread::park_timeout(pause);
            continue;
        }
        let began = Instant::now();
        let had_view = shared.progress.borrow().index > 0;
        let advanced = shared.advance();
        let worked = began.elapsed();
        if let Err(error) = &advanced {
            // A view that has applied only a part of a batch cannot be used.
            shared.drop_view();
            if !has_failed && shared.was_used() {
                tracing::warn!(%error, "cannot read the rows or files of lists and search; building them again");
            }
        }
        let is_disk_full = shared.shop.cluster().is_disk_full();
        let pause = shared.shop.cluster().parking_time(INTERVAL);
        has_failed = advanced.is_err() && shared.was_used();
        drop(shared);
        // The first readers also wait for the events that arrived during the start.
        if had_view {
            thread::sleep(worked.saturating_mul(REST_RATIO).min(REST_MAX));
        }
        match advanced {
            Ok(true) => thread::park_timeout(pause),
            Ok(false) => {}
            Err(_) if is_disk_full => {
                thread::sleep(worked.saturating_mul(REST_RATIO).clamp(ERROR_PAUSE, FULL_DISK_PAUSE_MAX))
            }
            Err(_) => thread::sleep(ERROR_PAUSE),
        }
    }
}
