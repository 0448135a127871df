//! This node's access to the backups, and the threads on which it works with them.

use std::{
    cell::Cell,
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};

use agora_api_base::{
    config::{ApiConfig, BackupConfig, BackupPlace},
    parts::Part,
    response::{
        problem::{ApiResult, Code, Problem},
        time::ShopZone,
    },
    shared::settings::settings_in,
    state::ApiState,
};
use agora_backup::{
    ArchiveError, ArchiveHead, Archiver, BackupCause, BackupLibrary, BackupSchedule, BackupStore, BucketStore,
    DirectoryStore, DrillRecord, DrillReport, InheritedTail, ListedBackup, LiveShop, Result, StoreInventory,
};
use agora_raft::AppliedEntry;
use agora_storage::Rows;
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::{
    runtime::Handle,
    sync::{Notify, Semaphore},
    time::timeout,
};

/// Time for which long work runs between two rests.
const SLICE: Duration = Duration::from_millis(2);
/// Length of a rest as a multiple of the work before it, and its maximum.
const REST_FACTOR: u32 = 3;
const REST_MAX: Duration = Duration::from_millis(50);
/// Time without a write after which long work no longer rests.
const IDLE: Duration = Duration::from_millis(200);
/// Maximum time that work waits for other work of its kind.
const TURN_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum number of threads for each [`BackupTask`].
const THREADS_MAX: [usize; 5] = [8, 1, 1, 1, 1];

#[derive(Clone, Copy)]
pub enum BackupTask {
    Reading,
    Writing,
    Checking,
    Archiving,
    Listing,
}

/// The contents of the store, as this node has last read them.
#[derive(Clone, Default)]
pub struct BackupOverview {
    pub backups: Vec<ListedBackup>,
    pub head: Option<ArchiveHead>,
    pub schedule: Option<BackupSchedule>,
    pub drills: DrillRecord,
}

impl BackupOverview {
    /// Returns the time of this lineage's newest complete backup.
    pub fn last_backup_ms(&self, api: &ApiState) -> Option<i64> {
        let inventory = last_inventory(api).found;
        let whole = self.backups.iter().filter(|one| inventory.is_whole(one));
        let headers = whole.filter_map(|one| one.backup.header.as_ref().ok());
        headers.filter(|header| Some(header.lineage) == api.lineage()).map(|header| header.created_ms).max()
    }

    pub fn next_backup_ms(&self, api: &ApiState) -> Option<i64> {
        let (last_ms, settings) =
            (self.last_backup_ms(api)?, settings_in(&api.shop.read_local().ok()?, &api.shop).ok()?);
        Some(self.schedule?.next_ms(last_ms, ShopZone::named(settings.time_zone.as_deref()).offset_ms(last_ms)))
    }

    pub fn own_head(&self, api: &ApiState) -> Option<&ArchiveHead> {
        self.head.as_ref().filter(|head| Some(head.end.lineage) == api.lineage())
    }
}

#[derive(Clone, Default)]
pub struct LastInventory {
    pub found: StoreInventory,
    pub taken_ms: Option<i64>,
    /// The end of the last attempt, also of one that has failed.
    pub ended: Option<tokio::time::Instant>,
    pub failure: Option<String>,
}

pub struct NodeBackups {
    pub library: BackupLibrary,
    pub archiver: Mutex<Archiver>,
    /// Notified after each round of the archive.
    pub archived: Notify,
    pub overview: Arc<Mutex<BackupOverview>>,
    pub inventory: Mutex<LastInventory>,
    /// The problem of each kind of work whose last attempt has failed.
    pub failures: Arc<Mutex<BTreeMap<String, String>>>,
    turns: [Arc<Semaphore>; 5],
}

impl Part for NodeBackups {
    fn new(config: &ApiConfig) -> Self {
        Self {
            library: open_library(&config.backups),
            archiver: Mutex::new(Archiver::new(config.backups.archive_interval_ms, config.backups.data_dir.clone())),
            archived: Notify::new(),
            overview: Arc::default(),
            inventory: Mutex::default(),
            failures: Arc::default(),
            turns: THREADS_MAX.map(|threads| Arc::new(Semaphore::new(threads))),
        }
    }
}

impl NodeBackups {
    /// Records the result of some work, and logs when it begins to fail or works again.
    pub fn note<T>(&self, work: &str, result: ApiResult<T>) -> Option<T> {
        let mut failures = self.failures.lock();
        if let Err(problem) = &result {
            if failures.insert(work.to_owned(), problem.detail.to_string()).is_none() {
                tracing::warn!(event = "backup_failed", work, error = %problem.detail, "backups fail; trying again");
            }
        } else if failures.remove(work).is_some() {
            tracing::info!(event = "backup_works", work, "backups work again");
        }
        result.ok()
    }
}

pub fn interval(api: &ApiState) -> Duration {
    Duration::from_millis(api.config.backups.archive_interval_ms)
}

pub fn last_inventory(api: &ApiState) -> LastInventory {
    api.part::<NodeBackups>().inventory.lock().clone()
}

/// Whether this node writes or checks a backup.
pub fn is_backing_up(api: &ApiState) -> bool {
    is_busy(api, BackupTask::Writing) || is_busy(api, BackupTask::Checking)
}

pub fn is_busy(api: &ApiState, task: BackupTask) -> bool {
    api.part::<NodeBackups>().turns[task as usize].available_permits() == 0
}

/// Lets the node read archived events. A copy needs that too, although it starts no job.
pub fn attach_feed_archive(api: &ApiState) {
    if api.config.backups.dir.is_some() {
        api.shop.set_feed_archive(api.part::<NodeBackups>().library.feed_store());
    }
}

/// Connects to nothing yet.
pub fn open_library(config: &BackupConfig) -> BackupLibrary {
    let (dir, reserve_bytes) = (config.dir.clone().unwrap_or_default(), config.reserve_bytes);
    let store: Option<Arc<dyn BackupStore>> = match &config.place {
        BackupPlace::Node => None,
        BackupPlace::Directory => Some(Arc::new(DirectoryStore { dir: dir.clone(), reserve_bytes })),
        BackupPlace::Bucket(settings) => Some(Arc::new(BucketStore::new(settings))),
    };
    BackupLibrary::new(dir, store, &config.keys, reserve_bytes)
}

pub fn problem(error: ArchiveError) -> Box<Problem> {
    match error {
        ArchiveError::Missing(name) => Problem::not_found("backup", name.chars().take(80).collect::<String>()),
        ArchiveError::Damaged(what) | ArchiveError::Refused(what) => Problem::new(Code::BackupRefused, what),
        ArchiveError::Predecessor => Problem::new(Code::BackupRefused, error.to_string()),
        ArchiveError::Failed(what) => Problem::new(Code::Internal, what),
    }
}

/// Runs work on another thread, which completes it even if the caller no longer waits.
pub async fn blocking<T: Send + 'static>(
    api: &ApiState,
    task: BackupTask,
    work: impl FnOnce(&BackupWorker) -> Result<T> + Send + 'static,
) -> ApiResult<T> {
    if api.config.backups.dir.is_none() {
        return Err(Problem::new(Code::BackupRefused, "this node has no directory for backups: set backup.dir"));
    }
    let turns = Arc::clone(&api.part::<NodeBackups>().turns[task as usize]);
    let Ok(Ok(turn)) = timeout(TURN_TIMEOUT, turns.acquire_owned()).await else {
        // Not 503, because a client would then start the same work on the next node.
        return Err(Problem::new(Code::LimitExceeded, "this node is busy with a backup: try again when that is done"));
    };
    let written = Cell::new((api.shop.cluster().applied_index(), None));
    let worker = BackupWorker { api: api.clone(), rested: Cell::new(Instant::now()), written };
    let done = api.shop.run_blocking(move || {
        let _turn = turn;
        work(&worker)
    });
    done.await.map_err(Problem::storage)?.map_err(problem)
}

pub async fn refresh(api: &ApiState) -> Option<BackupOverview> {
    api.part::<NodeBackups>().note("store", blocking(api, BackupTask::Reading, BackupWorker::read_overview).await)
}

/// The node, as a thread that may block uses it.
pub struct BackupWorker {
    pub api: ApiState,
    rested: Cell<Instant>,
    /// The applied index, and when it was last seen to change.
    written: Cell<(u64, Option<Instant>)>,
}

impl BackupWorker {
    pub fn library(&self) -> &BackupLibrary {
        &self.api.part::<NodeBackups>().library
    }

    /// Leaves most of the time to the orders, while there are any.
    pub fn pace(&self) -> Result<()> {
        let worked = self.rested.get().elapsed();
        if worked < SLICE {
            return Ok(());
        }
        if *self.api.stop.borrow() {
            return Err(ArchiveError::failed("the node is stopping: repeat the request on another one"));
        }
        let applied = self.api.shop.cluster().applied_index();
        if applied != self.written.get().0 {
            self.written.set((applied, Some(Instant::now())));
        }
        if self.written.get().1.is_some_and(|at| at.elapsed() < IDLE) {
            std::thread::sleep((worked * REST_FACTOR).min(REST_MAX));
        }
        self.rested.set(Instant::now());
        Ok(())
    }

    pub fn read_overview(&self) -> Result<BackupOverview> {
        let mut overview = BackupOverview { drills: self.library().drills()?, ..BackupOverview::default() };
        if let Ok(store) = self.library().store() {
            (overview.head, overview.schedule) = (store.head()?, Some(store.schedule()?));
            overview.backups = store.backups()?;
        } else {
            overview.backups = self.library().list()?;
        }
        // Each restored node has a tail, and only the leader's is archived.
        if overview.own_head(&self.api).is_some() {
            InheritedTail::remove(&self.api.config.backups.data_dir);
        }
        self.api.part::<NodeBackups>().overview.lock().clone_from(&overview);
        Ok(overview)
    }

    pub fn back_up(&self, cause: BackupCause) -> Result<ListedBackup> {
        self.api.shop.read_local().map_err(ArchiveError::failed)?;
        let made = self.library().create(self, cause, &|| self.pace())?;
        self.api.shop.cluster().counters().snapshots_built.one();
        self.api.part::<NodeBackups>().overview.lock().backups.push(made.clone());
        tracing::info!(backup = made.backup.name, bytes = made.backup.bytes, "backup written");
        Ok(made)
    }

    /// Runs a drill, and abandons it without a report when `is_wanted` returns false.
    pub fn drill_while(&self, is_wanted: &dyn Fn() -> bool) -> Result<()> {
        let is_abandoned = Cell::new(false);
        let result = self.drill(&|| {
            if self.rested.get().elapsed() >= SLICE && !is_wanted() {
                is_abandoned.set(true);
                return Err(ArchiveError::failed("the drill is abandoned"));
            }
            self.pace()
        });
        if is_abandoned.get() {
            tracing::info!("the drill is abandoned for a rush or a new leader; repeating it later");
            return Ok(());
        }
        result.map(drop)
    }

    pub fn drill(&self, pace: &dyn Fn() -> Result<()>) -> Result<DrillReport> {
        let report = self.library().drill(self, &self.api.config.backups.data_dir.join("drill"), pace)?;
        match report.problems.first() {
            None => tracing::info!(backup = report.backup, duration_ms = report.duration_ms, "the drill has passed"),
            Some(problem) => {
                tracing::error!(event = "drill_failed", backup = report.backup, problem, "the drill has failed")
            }
        }
        self.read_overview()?;
        Ok(report)
    }
}

impl LiveShop for BackupWorker {
    fn cluster(&self) -> String {
        self.api.status().cluster
    }

    fn lineage(&self) -> u128 {
        self.api.lineage().unwrap_or(0)
    }

    fn now_ms(&self) -> i64 {
        self.api.shop.wall_ms() + self.api.shop.cluster().journal().clock_difference_ms().unwrap_or(0)
    }

    fn rows(&self) -> Arc<dyn Rows> {
        self.api.shop.cluster().rows()
    }

    fn entries(&self, after: u64) -> Result<Option<Vec<AppliedEntry>>> {
        Ok(self.api.shop.cluster().applied_entries(after)?)
    }

    fn picture(&self, hash: blake3::Hash) -> Result<Option<Bytes>> {
        let picture = Handle::current().block_on(agora_api_pictures::original(&self.api, hash));
        picture.map_err(|problem| ArchiveError::failed(problem.detail))
    }

    fn keyring(&self) -> Vec<u8> {
        // The rows may be ahead of the keyring's job, which also reports errors.
        let _ = self.api.shop.read_local().map(|view| self.api.config.keyring.follow(&view));
        self.api.config.keyring.export()
    }
}
