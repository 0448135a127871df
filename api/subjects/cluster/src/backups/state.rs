//! This node's access to the backups, and the threads on which it works with them.

use std::{
    cell::Cell,
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};

use agora_actors::JobResult;
use agora_api_base::{
    config::{ApiConfig, BackupConfig},
    pacer::Pacer,
    parts::Part,
    response::{
        problem::{ApiResult, Code, Problem},
        time::ShopZone,
    },
    shared::settings::settings_in,
    state::ApiState,
};
use agora_backup::{
    ArchiveError, ArchiveHead, BackupCause, BackupLibrary, CurrentFeed, DrillReport, InheritedTail, ListedBackup,
    LiveShop, Result,
};
use agora_raft::AppliedEntry;
use agora_storage::Rows;
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::{
    runtime::Handle,
    sync::{Notify, Semaphore, watch},
    time::timeout,
};

use super::opened::{BackupOverview, LastInventory, OpenedStore};

/// Maximum time that work waits for other work of its kind.
const TURN_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum number of threads for each [`BackupTask`].
const THREADS_MAX: [usize; 6] = [8, 1, 1, 1, 1, 1];

#[derive(Clone, Copy)]
pub enum BackupTask {
    Reading,
    Writing,
    Checking,
    Archiving,
    Listing,
    Moving,
}

impl BackupOverview {
    /// Returns the time of this lineage's newest complete backup.
    pub fn last_backup_ms(&self, api: &ApiState) -> Option<i64> {
        self.last_backup(api).map(|(_, created_ms)| created_ms)
    }

    /// Returns its log index and its time.
    fn last_backup(&self, api: &ApiState) -> Option<(u64, i64)> {
        let inventory = last_inventory(api).found;
        let whole = self.backups.iter().filter(|one| inventory.is_whole(one));
        let headers = whole.filter_map(|one| one.backup.header.as_ref().ok());
        headers.filter(|header| Some(header.lineage) == api.lineage()).map(|one| (one.index, one.created_ms)).max()
    }

    /// After a return of the time, a backup is due at once: a restore finds its point by time.
    pub fn next_backup_ms(&self, api: &ApiState) -> Option<i64> {
        let schedule = self.schedule?;
        let (last_index, last_ms) = self.last_backup(api)?;
        let view = api.shop.read_local().ok()?;
        if let Some(later) = view.time_returns().ok()?.0.last().filter(|last| last.index > last_index) {
            return Some(later.to_ms);
        }

        let zone = ShopZone::named(settings_in(&view, &api.shop).ok()?.time_zone.as_deref());
        Some(schedule.next_ms(last_ms, zone.offset_ms(last_ms)))
    }

    pub fn own_head(&self, api: &ApiState) -> Option<&ArchiveHead> {
        self.head.as_ref().filter(|head| Some(head.end.lineage) == api.lineage())
    }
}

pub struct NodeBackups {
    pub store: watch::Sender<Arc<OpenedStore>>,
    feed: Arc<CurrentFeed>,
    /// Notified after each round of the archive.
    pub archived: Notify,
    /// The problem of each kind of work whose last attempt has failed.
    pub failures: Arc<Mutex<BTreeMap<String, String>>>,
    turns: [Arc<Semaphore>; 6],
    started: Instant,
}

impl Part for NodeBackups {
    fn new(config: &ApiConfig) -> Self {
        let store = OpenedStore::new(config.backups.clone());
        Self {
            feed: Arc::new(CurrentFeed::new(store.library.feed_store())),
            store: watch::Sender::new(Arc::new(store)),
            archived: Notify::new(),
            started: Instant::now(),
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

pub fn opened(api: &ApiState) -> Arc<OpenedStore> {
    Arc::clone(&api.part::<NodeBackups>().store.borrow())
}

pub fn backups_in_force(api: &ApiState) -> BackupConfig {
    opened(api).config.clone()
}

/// Returns the last log index that this node has seen in the archive, or 0.
pub fn archived_index(api: &ApiState) -> u64 {
    opened(api).overview.lock().own_head(api).map_or(0, |head| head.end.index)
}

/// Applies the section `[backup]` to a running node. It waits for no store.
pub fn set_backups(api: &ApiState, config: BackupConfig) {
    let backups = api.part::<NodeBackups>();
    let at_start = &api.config.backups;
    let config = BackupConfig { data_dir: at_start.data_dir.clone(), is_copy: at_start.is_copy, ..config };
    let present = opened(api);
    if present.config == config {
        return;
    }

    let next = present.successor(config);
    backups.feed.replace(next.library.feed_store());
    backups.store.send_replace(Arc::new(next));
}

/// Runs a job, and begins it again whenever the settings of the backups change.
pub async fn with_each_store<F: Future<Output = JobResult>>(api: ApiState, job: impl Fn(ApiState) -> F) -> JobResult {
    let mut changes = api.part::<NodeBackups>().store.subscribe();
    loop {
        let running = job(api.clone());
        tokio::select! {
            biased;
            _ = changes.changed() => {}
            result = running => return result,
        }
    }
}

/// Starts a job of every node, under [`with_each_store`].
pub fn start_store_job<F>(api: &ApiState, name: &'static str, job: fn(ApiState) -> F)
where
    F: Future<Output = JobResult> + Send + 'static,
{
    let state = api.clone();
    api.shop.start_node_job(name, move || with_each_store(state.clone(), job));
}

/// Never returns on a node without a store.
pub async fn idle_without_store(api: &ApiState) {
    if opened(api).library.store().is_err() {
        std::future::pending::<()>().await;
    }
}

pub fn interval(api: &ApiState) -> Duration {
    Duration::from_millis(opened(api).config.archive_interval_ms)
}

pub fn last_inventory(api: &ApiState) -> LastInventory {
    opened(api).inventory.lock().clone()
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
        api.shop.set_feed_archive(api.part::<NodeBackups>().feed.clone());
    }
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
    let worker = BackupWorker { api: api.clone(), store: opened(api), pacer: Pacer::new(&api.shop) };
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
    /// The store that was in force when the work began.
    pub store: Arc<OpenedStore>,
    pacer: Pacer,
}

impl BackupWorker {
    pub fn library(&self) -> &BackupLibrary {
        &self.store.library
    }

    /// Leaves most of the time to the orders, while there are any.
    pub fn pace(&self) -> Result<()> {
        if !self.pacer.is_due() {
            return Ok(());
        }
        if *self.api.stop.borrow() {
            return Err(ArchiveError::failed("the node is stopping: repeat the request on another one"));
        }
        if !opened(&self.api).is_same_place(&self.store) {
            return Err(ArchiveError::failed("the backup store has changed: repeat the request"));
        }
        self.pacer.rest();
        Ok(())
    }

    fn started_ms(&self) -> i64 {
        let uptime = self.api.part::<NodeBackups>().started.elapsed();
        self.api.shop.wall_ms() - i64::try_from(uptime.as_millis()).unwrap_or(i64::MAX)
    }

    pub fn read_overview(&self) -> Result<BackupOverview> {
        let mut overview = BackupOverview { drills: self.library().drills()?, ..BackupOverview::default() };
        if let Ok(store) = self.library().store() {
            (overview.head, overview.schedule) = (store.head()?, Some(store.schedule()?));
            if let Some(head) = &overview.head
                && store.is_replaced(self, head, self.started_ms())?
            {
                self.api.shop.cluster().fence();
            }

            overview.moves = store.moves()?;
            overview.backups = store.backups()?;
        } else {
            overview.backups = self.library().list()?;
        }
        // Each restored node has a tail, and only the leader's is archived.
        if overview.own_head(&self.api).is_some() {
            InheritedTail::remove(&self.api.config.backups.data_dir);
        }
        self.store.overview.lock().clone_from(&overview);
        Ok(overview)
    }

    pub fn back_up(&self, cause: BackupCause) -> Result<ListedBackup> {
        self.api.shop.read_local().map_err(ArchiveError::failed)?;
        let made = self.library().create(self, cause, &|| self.pace())?;
        self.api.shop.cluster().counters().snapshots_built.one();
        self.store.overview.lock().backups.push(made.clone());
        tracing::info!(backup = made.backup.name, bytes = made.backup.bytes, "backup written");
        Ok(made)
    }

    /// Runs a drill, and abandons it without a report when `is_wanted` returns false.
    pub fn drill_while(&self, is_wanted: &dyn Fn() -> bool) -> Result<()> {
        let is_abandoned = Cell::new(false);
        let result = self.drill(&|| {
            if self.pacer.is_due() && !is_wanted() {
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
    fn hash_places(&self) -> Vec<agora_storage::HashPlace> {
        crate::keys::guessable_hashes()
    }

    fn cluster(&self) -> String {
        self.api.status().cluster
    }

    fn disk_keys(&self) -> agora_storage::DiskKeys {
        self.api.shop.cluster().disk().keys()
    }

    fn lineage(&self) -> u128 {
        self.api.lineage().unwrap_or(0)
    }

    fn now_ms(&self) -> i64 {
        let journal = self.api.shop.cluster().journal();
        // Until a node that has started leads, its log time is that of its stop.
        if journal.reign().is_some() { journal.log_time_ms() } else { self.api.shop.wall_ms() }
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
