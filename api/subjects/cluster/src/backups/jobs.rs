//! The leader's jobs: the archive of the log, and the schedule of backups, drills and their retention.
//! They find their work in the store, and write nothing to the log.

use std::{sync::Arc, time::Duration};

use agora_actors::{BoxFuture, JobResult};
use agora_api_base::state::ApiState;
use agora_backup::{ArchiveError, Archiver, BackupCause, BackupSchedule, LiveShop};
use agora_domain::{Backoff, time::DAY_MS};
use agora_raft::DIGESTS_MAX;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::{
    audit::record_restore,
    feed_trimmer,
    mover::{follow_moves, leave},
    opened::BackupOverview,
    regions::watch_promotions,
    rush::RushWatch,
    state::{
        BackupTask, BackupWorker, NodeBackups, blocking, idle_without_store, interval, is_busy, opened, refresh,
        start_store_job, with_each_store,
    },
    store_checks::{self, newest_loss},
};

/// Interval at which the growth of the log is checked.
const TICK: Duration = Duration::from_millis(250);
/// Maximum pause after a round of the archive has failed.
const ARCHIVE_PAUSE_MAX: Duration = Duration::from_secs(2);
/// Maximum pause after other work has failed. It doubles up to this.
const PAUSE_MAX: Duration = Duration::from_secs(30 * 60);
/// Maximum pause between two backups that replace lost ones. It doubles up to this.
const REPLACEMENT_PAUSE_MAX: Duration = Duration::from_secs(4 * 3_600);
/// Maximum time by which the last round delays the stop of a node.
const STOP_TIMEOUT: Duration = Duration::from_secs(3);
/// The name under which the leader reports its failures.
pub const SERVICE: &str = "backups";
/// First pause after a failed read of the store at the start.
const FIRST_READ_PAUSE: Duration = Duration::from_secs(1);

pub fn start(api: &ApiState) {
    if api.config.backups.dir.is_none() {
        return;
    }
    feed_trimmer::start(api);
    store_checks::start(api);
    let state = api.clone();
    api.shop.start_steady_job("restore record", move |_| record_restore(state.clone()));
    start_store_job(api, "backup status", watch);

    let failures = Arc::clone(&api.part::<NodeBackups>().failures);
    api.shop.serve_as_leader(SERVICE, Arc::new(move |_: &[u8], _: i64| serde_json::to_vec(&*failures.lock()).ok()));
    start_store_job(api, "promotions", watch_promotions);
    start_store_job(api, "backup moves", follow_moves);
    let state = api.clone();
    api.shop.start_steady_job("log archive", move |_| with_each_store(state.clone(), archive));
    let state = api.clone();
    api.shop.start_steady_job("backups", move |_| with_each_store(state.clone(), follow_schedule));
}

/// Keeps the metrics of every node current.
async fn watch(api: ApiState) -> JobResult {
    // The store may fence this node, and the network of a host that boots can be late.
    let mut pauses = 0_u32;
    loop {
        if refresh(&api).await.is_some() {
            pauses = u32::MAX;
        }

        sleep(Backoff { first: FIRST_READ_PAUSE, max: interval(&api) }.nth(pauses)).await;
        pauses = pauses.saturating_add(1);
    }
}

/// Forgets the failures of a node that no longer leads.
struct Leading<'a>(&'a NodeBackups);

impl Drop for Leading<'_> {
    fn drop(&mut self) {
        self.0.failures.lock().retain(|work, _| work == "store");
    }
}

/// Returns whether pictures are left, or `None` while a new lineage waits for its turn, which is no failure.
fn round(node: &BackupWorker) -> agora_backup::Result<Option<bool>> {
    let backups = node.api.part::<NodeBackups>();
    leave(node)?;

    let mut archiver = node.store.archiver.lock();
    let head = match archiver.round(node.library().store()?, node) {
        Err(ArchiveError::Predecessor) => return Ok(None),
        head => head?,
    };
    node.store.overview.lock().head = Some(head);
    backups.archived.notify_one();
    Ok(Some(archiver.has_more))
}

async fn archive(api: ApiState) -> JobResult {
    idle_without_store(&api).await;

    let (leading, raft) = (Leading(api.part()), api.shop.cluster());
    loop {
        let due = Instant::now() + Archiver::period(interval(&api));
        let due_bytes = raft.counters().log_bytes_written.get().saturating_add(api.config.backups.archive_bytes);
        let due_index = raft.applied_index() + DIGESTS_MAX as u64 / 2;
        let is_due = || {
            Instant::now() >= due
                || raft.counters().log_bytes_written.get() >= due_bytes
                || raft.applied_index() >= due_index
        };
        let Some(Some(has_more)) = leading.0.note("archive", blocking(&api, BackupTask::Archiving, round).await) else {
            sleep(ARCHIVE_PAUSE_MAX.min(interval(&api))).await;
            continue;
        };
        while !has_more && !is_due() {
            let _ = timeout_at(due, raft.pause(TICK)).await;
        }
    }
}

/// Archives the last writes of a leader, so that a cluster that was stopped in order loses none.
pub fn archive_before_stop(api: &ApiState) -> BoxFuture<'_, ()> {
    Box::pin(async move {
        if opened(api).library.store().is_ok() && api.leader() == Some(api.node) {
            // After a failure, the next leader continues.
            let _ = timeout(STOP_TIMEOUT, blocking(api, BackupTask::Archiving, round)).await;
        }
    })
}

async fn follow_schedule(api: ApiState) -> JobResult {
    idle_without_store(&api).await;

    let (backups, mut scheduler) = (api.part::<NodeBackups>(), BackupScheduler::default());
    loop {
        // A round may have claimed the store or found a gap. Without one, the retention must still run.
        let _ = timeout(interval(&api), backups.archived.notified()).await;
        if let Some(overview) = refresh(&api).await {
            scheduler.step(&api, &overview).await;
        }
        sleep(interval(&api) / 4).await;
    }
}

/// A former leader completes its backup, so that frequent elections cannot prevent all of them. Its
/// successor waits for that.
async fn is_under_way(api: &ApiState, overview: &BackupOverview) -> bool {
    let known = overview.backups.clone();
    let quiet_ms = opened(api).config.archive_interval_ms;
    let grows = move |node: &BackupWorker| node.library().store()?.has_growing_backup(&known, node.now_ms(), quiet_ms);
    // If the store fails, the backup reports it.
    is_busy(api, BackupTask::Writing) || blocking(api, BackupTask::Reading, grows).await.unwrap_or(false)
}

#[derive(Default)]
struct BackupScheduler {
    backup: RetryPause,
    retention: RetryPause,
    drill: RetryPause,
    /// The end and the length of the pause that keeps a store which loses objects from being flooded.
    replaced: Option<(Instant, Duration)>,
    rush: Arc<Mutex<RushWatch>>,
    /// The schedule, the last backup and the day for which the retention has run.
    pruned: Option<(BackupSchedule, Option<i64>, i64)>,
}

/// The end and the length of the pause after a failure.
#[derive(Default)]
struct RetryPause(Option<(Instant, Duration)>);

impl RetryPause {
    /// Runs work that is due, unless it has failed lately. Returns whether it was done.
    async fn run(
        &mut self,
        api: &ApiState,
        (name, task): (&str, BackupTask),
        work: Option<impl FnOnce(&BackupWorker) -> agora_backup::Result<()> + Send + 'static>,
    ) -> bool {
        let result = match work {
            None => Ok(false),
            Some(_) if self.0.is_some_and(|(end, _)| Instant::now() < end) => return false,
            Some(work) => blocking(api, task, work).await.map(|()| true),
        };
        let pause = Backoff { first: interval(api), max: PAUSE_MAX }.after(self.0.map(|(_, pause)| pause));
        self.0 = result.is_err().then(|| (Instant::now() + pause, pause));
        api.part::<NodeBackups>().note(name, result).unwrap_or(false)
    }
}

impl BackupScheduler {
    async fn step(&mut self, api: &ApiState, overview: &BackupOverview) {
        let opened = opened(api);
        let store = opened.library.store();
        let (Ok(store), Some(head), Some(schedule)) = (store, overview.own_head(api), overview.schedule) else {
            return;
        };
        let now_ms = api.shop.now_ms();
        let last_ms = overview.last_backup_ms(api);
        let scheduled = overview.next_backup_ms(api).filter(|due_ms| now_ms >= *due_ms).map(|_| BackupCause::Schedule);
        let loss = newest_loss(api, overview);
        if loss.is_some() && self.replaced.is_some_and(|(end, _)| Instant::now() < end) {
            return;
        }
        let replacement = loss.map(|_| BackupCause::Schedule);
        let cause = store.urgent_backup(head, &overview.backups, &overview.drills).or(replacement).or(scheduled);
        if cause.is_some() && is_under_way(api, overview).await {
            return;
        }
        let back_up = cause.map(|cause| move |node: &BackupWorker| node.back_up(cause).map(drop));
        if self.backup.run(api, ("backup", BackupTask::Writing), back_up).await {
            if let Some((backup, loss)) = loss {
                tracing::warn!(backup, %loss, "the store has lost objects of a backup; a new one is written");
                let recent = self.replaced.filter(|(end, _)| end.elapsed() < REPLACEMENT_PAUSE_MAX);
                let backoff = Backoff { first: interval(api) * 10, max: REPLACEMENT_PAUSE_MAX };
                let pause = backoff.after(recent.map(|(_, pause)| pause));
                self.replaced = Some((Instant::now() + pause, pause));
            }
            return;
        }
        if api.shop.is_time_in_doubt() || overview.moves.iter().any(|one| one.delays_upkeep(now_ms)) {
            return;
        }

        let state = Some((schedule, last_ms, now_ms / DAY_MS));
        let prune = |node: &BackupWorker| node.library().store()?.prune(node, &|| node.pace());
        if self.retention.run(api, ("retention", BackupTask::Writing), (self.pruned != state).then_some(prune)).await {
            self.pruned = state;
        }
        let is_due = last_ms.is_some_and(|last_ms| schedule.is_drill_due(&overview.drills, last_ms, now_ms));
        self.run_drill(api, is_due).await;
    }

    async fn run_drill(&mut self, api: &ApiState, is_due: bool) {
        let rush = Arc::clone(&self.rush);
        let is_wanted = move |api: &ApiState| {
            let is_calm = rush.lock().is_calm(api.shop.now_ms(), api.shop.cluster().counters().log_bytes_written.get());
            // The next leader begins a drill of its own.
            is_calm && api.leader() == Some(api.node)
        };
        let must_wait = !is_wanted(api) || is_busy(api, BackupTask::Checking);
        if is_due && must_wait {
            return;
        }
        let drill = move |node: &BackupWorker| node.drill_while(&|| is_wanted(&node.api));
        self.drill.run(api, ("drill", BackupTask::Checking), is_due.then_some(drill)).await;
    }
}
