//! The facts of a node, and the thread that derives them from the feed.
//!
//! The thread rests four times as long as it has worked. It rests only as long as it has worked while it
//! builds history or lags, and not at all while a request waits. It follows the feed also in the middle
//! of a roll-up, so that a large one causes no lag.

use std::{
    fs,
    io::Write,
    ops::{ControlFlow, Range, RangeInclusive},
    path::{Path, PathBuf},
    sync::{Arc, OnceLock, Weak},
    thread::{self, Thread},
    time::{Duration, Instant},
};

use agora_actors::{ReadView, Shop};
use agora_domain::{Uid, document::DocumentBody, shop::GeneralSettings};
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::{
    archive::{FactArchive, FactLimits},
    batch::FactBatch,
    columns::FactColumns,
    derive::FactDeriver,
    error::FactError,
    product_changes::{ProductChanges, product_change},
    row::{FactRow, FactScan, FactSeries, FactSieve},
};

/// Each release derives its own files, so it can correct a definition. The last number is for changes of
/// the rows or the columns within a release.
const VERSION: &str = concat!(env!("CARGO_PKG_VERSION"), ".6");
/// Interval between two reads of the feed.
const INTERVAL: Duration = Duration::from_millis(250);
/// Interval between two reads of the feed while a request waits for an entry that is not applied yet.
const WAITED_INTERVAL: Duration = Duration::from_millis(5);
/// Maximum number of events in one batch, except that the last log entry is read whole.
const EVENTS_MAX: usize = 2_000;
/// Time after which no further batch is begun before a rest.
const TURN: Duration = Duration::from_millis(50);
/// Ratio of rest to work while the thread only follows the feed.
const REST_RATIO: u32 = 4;
/// Lag above which the thread rests less.
const LAG_MAX: Duration = Duration::from_millis(1_500);
/// Number of due roll-ups above which the thread rests less. A midnight brings fewer.
const ROLL_UPS_DUE_MAX: usize = 20;
/// Maximum size of the files that stay in memory because the disk is full. Then the thread waits.
const UNSAVED_BYTES_MAX: usize = 64 << 20;
/// Pause after an error.
const ERROR_PAUSE: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FactProgress {
    /// The store has the rows of all entries up to this one. It goes back while a file is rebuilt.
    pub index: u64,
    /// Log time at `index`.
    pub time_ms: i64,
    /// How far the store is behind this node's rows.
    pub lag_ms: u64,
    /// Time of the earliest row.
    pub first_ms: Option<i64>,
    /// Whether the store has caught up once, and is not rebuilding a file.
    pub is_built: bool,
}

/// Cheap to clone. The thread ends after the last clone is dropped.
#[derive(Clone)]
pub struct FactStore(Arc<SharedFacts>);

struct SharedFacts {
    shop: Shop,
    home: Option<PathBuf>,
    limits: FactLimits,
    /// Opened by the thread when the node knows its lineage.
    archive: OnceLock<Arc<FactArchive>>,
    thread: Mutex<Option<Thread>>,
    /// When the thread last opened rows whose feed it then read to the end. It is sent after each
    /// batch, and its receivers are the waiting requests.
    caught_up: watch::Sender<Option<Instant>>,
    products: Mutex<ProductChanges>,
}

impl FactStore {
    /// Creates a store with a directory below `home`, or in memory. It starts at once if `home` exists,
    /// and otherwise when it is first used.
    pub fn new(shop: Shop, home: Option<PathBuf>, limits: FactLimits) -> Self {
        let was_used = home.as_deref().is_some_and(Path::exists);
        let (archive, thread, caught_up) = (OnceLock::new(), Mutex::new(None), watch::Sender::new(None));
        let store =
            Self(Arc::new(SharedFacts { shop, home, limits, archive, thread, caught_up, products: Mutex::default() }));
        if was_used {
            store.wake();
        }
        store
    }

    /// Waits until the store is built and has all entries up to `index`, at most for `patience`.
    pub async fn reach(&self, index: u64, patience: Duration) -> FactProgress {
        let has_reached = || self.progress().is_some_and(|progress| progress.is_built && progress.index >= index);
        let mut batches = self.0.caught_up.subscribe();
        if !has_reached() {
            self.wake();
            let reached = async { while batches.changed().await.is_ok() && !has_reached() {} };
            // A timeout is no error: the caller decides what to do with older facts.
            let _ = tokio::time::timeout(patience, reached).await;
        }
        self.progress().unwrap_or_default()
    }

    /// Returns `None` until the store is started, and does not start it.
    pub fn progress(&self) -> Option<FactProgress> {
        let (archive, caught_up) = (self.0.archive.get()?, *self.0.caught_up.borrow());
        let (is_repairing, at) = (archive.is_repairing(), archive.position());
        let newer = self.0.shop.read_local().ok().filter(|rows| rows.index() > at.index);
        let behind_ms = newer.map_or(0, |rows| rows.state().log_time_ms.abs_diff(at.time_ms));
        // The first entry after a quiet hour is not an hour late.
        let since_ms = caught_up.and_then(|time| u64::try_from(time.elapsed().as_millis()).ok());
        Some(FactProgress {
            index: at.index,
            time_ms: at.time_ms,
            lag_ms: behind_ms.min(since_ms.unwrap_or(u64::MAX)),
            first_ms: at.first_ms,
            is_built: caught_up.is_some() && !is_repairing,
        })
    }

    /// Returns the sorted products that have changed after a log index, up to that of the store.
    /// Returns `None` if the index is too old, or if the store has not reached it.
    pub fn changed_products(&self, index: u64) -> Option<Vec<Uid>> {
        self.0.products.lock().since(index)
    }

    /// Calls `visit` with the number of the period and each row, or a roll-up in place of several. Periods
    /// come in any order. This blocks.
    ///
    /// # Errors
    /// See [`FactError`].
    pub fn scan(
        &self,
        scan: &FactScan<'_>,
        visit: &mut dyn FnMut(usize, &FactRow) -> ControlFlow<()>,
    ) -> Result<(), FactError> {
        self.archive()?.scan(scan, visit)
    }

    /// Scans, and may leave out the rows that do not pass the sieve.
    ///
    /// # Errors
    /// See [`FactError`].
    pub fn scan_sifted(
        &self,
        scan: &FactScan<'_>,
        sieve: Option<FactSieve<'_>>,
        visit: &mut dyn FnMut(usize, &FactRow) -> ControlFlow<()>,
    ) -> Result<(), FactError> {
        self.archive()?.scan_from(0, scan, sieve, visit)
    }

    /// Calls [`FactArchive::scan_batches`], which blocks.
    ///
    /// # Errors
    /// See [`FactError`].
    pub fn scan_batches(
        &self,
        scan: &FactScan<'_>,
        columns: FactColumns,
        sieve: Option<FactSieve<'_>>,
        visit: &mut dyn FnMut(&mut FactBatch) -> ControlFlow<()>,
    ) -> Result<(), FactError> {
        self.archive()?.scan_batches(scan, columns, sieve, visit)
    }

    /// Calls [`FactArchive::write_parquet`], which blocks.
    ///
    /// # Errors
    /// See [`FactError`].
    pub fn write_parquet(
        &self,
        series: FactSeries,
        times_ms: Range<i64>,
        indexes: RangeInclusive<u64>,
        has_accounts: bool,
        out: &mut (dyn Write + Send),
    ) -> Result<u64, FactError> {
        self.archive()?.write_parquet(series, times_ms, indexes, has_accounts, out)
    }

    fn archive(&self) -> Result<&Arc<FactArchive>, FactError> {
        self.0.archive.get().ok_or_else(|| FactError::Unreadable("the store has not started".to_owned()))
    }

    /// Starts the thread, or ends its rest.
    fn wake(&self) {
        let mut running = self.0.thread.lock();
        if let Some(thread) = &*running {
            return thread.unpark();
        }
        let shared = Arc::downgrade(&self.0);
        match thread::Builder::new().name("agora-facts".to_owned()).spawn(move || FactWorker::run(shared)) {
            Ok(started) => *running = Some(started.thread().clone()),
            Err(error) => {
                tracing::warn!(%error, "cannot start the thread of the reports; trying again at their next use")
            }
        }
    }
}

/// Returns the directory of this version and lineage, and removes those of others.
pub(crate) fn claim_directory(home: &Path, lineage: u128) -> PathBuf {
    let own = home.join(format!("{VERSION}-{lineage:032x}"));
    for path in fs::read_dir(home).into_iter().flatten().flatten().map(|entry| entry.path()) {
        let lineage = path.file_name().and_then(|name| Some(name.to_str()?.rsplit_once('-')?.1));
        if path != own
            && lineage.is_some_and(|text| text.len() == 32 && u128::from_str_radix(text, 16).is_ok())
            && let Err(error) = fs::remove_dir_all(&path)
        {
            tracing::warn!(path = %path.display(), %error, "outdated files of the reports not removed");
        }
    }
    // If this fails, so does writing the first file, which is logged.
    let _ = fs::create_dir_all(&own);
    own
}

fn zone_of(rows: &ReadView, shop: &Shop) -> agora_storage::Result<Option<String>> {
    let stored = rows.content::<GeneralSettings>(GeneralSettings::KIND.only_id())?;
    Ok(stored.unwrap_or_default().or(&shop.default_settings()).time_zone)
}

struct FactWorker {
    shared: Weak<SharedFacts>,
    deriver: FactDeriver,
    /// The index up to which the deriver has read.
    derived: u64,
    rested: Instant,
    /// When writing files last failed, with the size of those that are not written.
    unsaved: Option<(Instant, usize)>,
    has_failed: bool,
}

impl FactWorker {
    fn run(shared: Weak<SharedFacts>) {
        let (deriver, rested) = (FactDeriver::default(), Instant::now());
        let mut worker = Self { shared, deriver, derived: 0, rested, unsaved: None, has_failed: false };
        while worker.turn(None).is_continue() {
            if let Some(archive) = worker.shared.upgrade().and_then(|shared| shared.archive.get().cloned()) {
                archive.roll_up(&mut |left| worker.turn(Some(left)));
            }
        }
    }

    /// Follows the feed for a moment, and rests. Breaks when the node has stopped.
    fn turn(&mut self, roll_ups_left: Option<usize>) -> ControlFlow<()> {
        loop {
            let Some(shared) = self.shared.upgrade() else { return ControlFlow::Break(()) };
            let (began, is_full) = (Instant::now(), self.save(&shared) > UNSAVED_BYTES_MAX);
            let mut followed: Result<bool, FactError> = Ok(is_full);
            while followed == Ok(false) && began.elapsed() < TURN {
                followed = self.follow(&shared);
            }
            if let (Err(error), false) = (&followed, self.has_failed) {
                tracing::warn!(%error, "cannot derive the facts of the reports; trying again every second");
            }
            self.has_failed = followed.is_err();
            let is_idle = followed == Ok(true) && roll_ups_left.is_none();
            let is_behind = shared.caught_up.borrow().is_none_or(|time| time.elapsed() > LAG_MAX);
            let rest = if is_full || self.has_failed {
                ERROR_PAUSE
            } else if shared.caught_up.receiver_count() > 0 {
                if is_idle { WAITED_INTERVAL } else { Duration::ZERO }
            } else {
                let hurries = is_behind || roll_ups_left.is_some_and(|left| left > ROLL_UPS_DUE_MAX);
                let rest = self.rested.elapsed().saturating_mul(if hurries { 1 } else { REST_RATIO }).min(LAG_MAX);
                if is_idle { rest.max(shared.shop.cluster().parking_time(INTERVAL)) } else { rest }
            };
            drop(shared);
            thread::park_timeout(rest);
            self.rested = Instant::now();
            if !is_full {
                return ControlFlow::Continue(());
            }
        }
    }

    /// Writes the new files, and returns the size of those that are still in memory.
    fn save(&mut self, shared: &SharedFacts) -> usize {
        if let Some(archive) = shared.archive.get()
            && self.unsaved.is_none_or(|(failed, _)| failed.elapsed() >= ERROR_PAUSE)
        {
            let failure = archive.save().err();
            if let (Some((error, _)), None) = (&failure, self.unsaved) {
                tracing::warn!(%error, "cannot write the files of the reports; keeping them in memory");
            }
            self.unsaved = failure.map(|(_, bytes)| (Instant::now(), bytes));
        }
        self.unsaved.map_or(0, |(_, bytes)| bytes)
    }

    /// Derives the next batch of events. Returns true if none are left.
    fn follow(&mut self, shared: &SharedFacts) -> Result<bool, FactError> {
        let unreadable = |error: agora_storage::Error| FactError::Unreadable(error.to_string());
        let opened = Instant::now();
        // While the node joins or receives a snapshot, the facts stay as they are.
        let Ok(rows) = shared.shop.read_local() else { return Ok(true) };
        let zone = || zone_of(&rows, &shared.shop).map_err(unreadable);
        let Some(archive) = shared.archive.get() else {
            let lineage = shared.shop.cluster().status().lineage;
            if lineage == 0 || rows.index() == 0 {
                return Ok(true);
            }
            let dir = shared.home.as_deref().map(|home| claim_directory(home, lineage));
            let _ = shared.archive.set(Arc::new(FactArchive::open(dir, zone()?.as_deref(), shared.limits)));
            return Ok(false);
        };
        let returns = rows.time_returns().map_err(unreadable)?;
        archive.discard_postdated(returns);
        archive.discard_damaged();
        let at = archive.position();
        // After a crash, the rows can be behind the files.
        if rows.index() > at.index {
            archive.set_zone(zone()?.as_deref());
            let page = rows.feed_page(at.index, EVENTS_MAX).map_err(unreadable)?;
            let mut events = page.items;
            for event in &mut events {
                event.time_ms = returns.entry_ms(event.index, event.time_ms);
            }
            let last = events.last().filter(|_| page.more);
            let (mut index, mut time_ms) =
                last.map_or((rows.index(), rows.state().log_time_ms), |last| (last.index, last.time_ms));
            if let Some(end) = at.gap_end.filter(|end| *end < index) {
                events.retain(|event| event.index <= end);
                (index, time_ms) = (end, events.last().map_or(at.time_ms, |last| last.time_ms));
            }
            // The caches are kept only if the last batch succeeded, and this one continues it.
            let mut deriver = std::mem::take(&mut self.deriver);
            if self.derived != at.index {
                deriver = FactDeriver::default();
            }
            let mut derived = Vec::new();
            for entry in events.chunk_by(|a, b| a.index == b.index) {
                deriver.derive(entry, &rows, &mut derived).map_err(unreadable)?;
            }
            (self.deriver, self.derived) = (deriver, index);
            shared.products.lock().note(at.index, index, events.iter().filter_map(product_change));
            derived.shrink_to_fit();
            archive.append(derived, events.len(), index, time_ms)?;
        }
        let is_last = archive.position().index >= rows.index();
        shared.caught_up.send_modify(|time| *time = if is_last { Some(opened) } else { *time });
        Ok(is_last)
    }
}
