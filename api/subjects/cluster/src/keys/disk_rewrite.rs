//! Each node rewrites its files when it has a new data key, and some time after an erasure.
//!
//! Only the end of a rewrite is recorded. A node that is stopped during one begins it again.

use std::{
    cell::Cell,
    fs, io,
    path::Path,
    sync::Arc,
    thread,
    time::{Duration, Instant},
};

use agora_api_base::{config::BackupPlace, pacer::Pacer, state::ApiState};
use agora_api_pictures::encrypt_photos;
use agora_backup::InheritedTail;
use agora_domain::{Backoff, time::Timestamp};
use agora_storage::{
    Error, Result, Rows,
    backup::{BackupDirectory, list_backups},
};
use tokio::runtime::Handle;

use super::{
    disk::{DiskBoard, DiskPolicy, is_upgraded, protect, set_disk_policy},
    erased_data::ErasedData,
};
use crate::backups::{archived_index, backups_in_force};

const CHECK_PAUSE: Duration = Duration::from_secs(1);
const RETRY_PAUSE: Backoff<Duration> = Backoff { first: CHECK_PAUSE, max: Duration::from_secs(3_600) };
const WAIT_PAUSE: Duration = Duration::from_millis(100);
/// Maximum time for which a step waits without progress, as for a backup that reads the old rows.
const WAIT_MAX: Duration = Duration::from_secs(12 * 3_600);
/// Maximum time for which the log is kept for an archive that lags. It is below [`WAIT_MAX`].
const ARCHIVE_WAIT_MAX: Duration = Duration::from_secs(10 * 3_600);
/// Factor by which rows grow when they can no longer be compressed.
const ENCRYPTED_GROWTH: u64 = 3;
/// Interval between two searches for leftovers.
const SEARCH_INTERVAL: Duration = Duration::from_secs(10);
/// Time for the followers to get the entries that are to be purged.
const FOLLOWERS_GRACE: Duration = Duration::from_secs(1);

/// Starts the thread, which ends with the process.
pub fn start_disk_rewrites(api: &ApiState, policy: DiskPolicy) -> io::Result<()> {
    set_disk_policy(api, policy);
    let api = api.clone();
    let runtime = Handle::current();
    thread::Builder::new().name("agora-rewrite".to_owned()).spawn(move || watch(&api, &runtime)).map(drop)
}

fn watch(api: &ApiState, runtime: &Handle) {
    let work = &api.part::<DiskBoard>().work;
    let mut erased = ErasedData::load(api);
    let mut pause = CHECK_PAUSE;
    let mut search_at = Instant::now();
    loop {
        if Instant::now() >= search_at {
            find_leftovers(api);
            search_at = Instant::now() + SEARCH_INTERVAL;
        }

        let problem = rewrite_if_due(api, runtime, &mut erased).err().map(|error| error.to_string());
        pause = if problem.is_some() { RETRY_PAUSE.after(Some(pause)) } else { CHECK_PAUSE };
        if let Some(error) = &problem {
            tracing::warn!(%error, ?pause, "files not rewritten; keeping the present ones, and trying again");
        }

        work.lock().rewritten_percent = None;
        let has_failed = problem.is_some();
        work.lock().problem = problem;
        if has_failed { thread::sleep(pause) } else { thread::park_timeout(api.shop.cluster().parking_time(pause)) }
    }
}

fn rewrite_if_due(api: &ApiState, runtime: &Handle, erased: &mut ErasedData) -> Result<()> {
    protect(api)?;
    let Some(index) = api.shop.read_local().ok().map(|view| view.index()).filter(|_| is_upgraded(api)) else {
        return Ok(());
    };

    let board = api.part::<DiskBoard>();
    let period_ms = board.policy.lock().rewrite_after_ms;
    let due_ms = erased.due_ms(api, period_ms)?;
    let now_ms = api.shop.now_ms();
    board.work.lock().rewrites_at = due_ms.map(Timestamp::clamped);

    let keys = api.shop.cluster().disk().keys();
    let key_id = keys.current_id();
    let rows = api.shop.cluster().rows();
    if rows.key_id() != key_id {
        keys.settle(None)?;
    }
    let is_erasure_due = due_ms.is_some_and(|due_ms| due_ms <= now_ms);
    if keys.is_settled() && !is_erasure_due {
        return Ok(());
    }

    // An unreadable photo must neither delay the rows, nor have them copied at each attempt.
    let photos = runtime.block_on(encrypt_photos(api));
    let photos = photos.map_err(|problem| Error::Missing(format!("cannot encrypt a photo: {}", problem.detail)));
    if photos.is_err() && rows.key_id() == key_id && !is_erasure_due {
        return photos;
    }

    tracing::info!(is_encrypted = key_id.is_some(), "rewriting the files of this node");
    let was_plain = rows.key_id().is_none();
    rewrite(api, &rows)?;
    if was_plain || is_erasure_due {
        InheritedTail::remove(&api.config.backups.data_dir);
    }

    erased.rewritten(index)?;
    find_leftovers(api);
    tracing::info!(ms = api.shop.now_ms() - now_ms, "files rewritten");
    photos.and_then(|()| keys.settle(key_id))
}

fn rewrite(api: &ApiState, rows: &Arc<dyn Rows>) -> Result<()> {
    let node = api.shop.cluster();
    let backups = backups_in_force(api);
    // Twice the reserve, so that a rewrite never makes the node refuse orders.
    let require_room = |bytes: u64| {
        let needed = bytes + 2 * backups.reserve_bytes;
        let Some(free) = node.disk().free_bytes().filter(|free| *free < needed) else { return Ok(()) };
        Err(Error::Missing(format!(
            "no room for a copy of the rows: {} MiB free, {} MiB needed; enlarge the disk",
            free >> 20,
            needed >> 20
        )))
    };
    let is_first_encryption = rows.key_id().is_none() && node.disk().keys().current().is_some();
    require_room(node.disk().usage().rows_bytes * if is_first_encryption { ENCRYPTED_GROWTH } else { 1 })?;

    let segment = node.end_log_segment();
    let pacer = Pacer::new(&api.shop);
    let advanced = Cell::new(Instant::now());
    let pace = |percent: u8| {
        if api.part::<DiskBoard>().work.lock().rewritten_percent.replace(percent) != Some(percent) {
            advanced.set(Instant::now());
        }
        if advanced.get().elapsed() > WAIT_MAX {
            return Err(Error::Missing("the old files are still in use: restart the node".to_owned()));
        }
        if !Arc::ptr_eq(rows, &node.rows()) {
            return Err(Error::Missing("a snapshot has replaced the rows".to_owned()));
        }

        pacer.rest();
        require_room(0)
    };
    rows.rewrite(&pace)?;

    thread::sleep(FOLLOWERS_GRACE);
    let last_index = node.applied_index();
    let copied = Instant::now();
    let has_archive = backups.place != BackupPlace::Node && !backups.is_copy;
    let awaits_archive = || has_archive && archived_index(api) < last_index && copied.elapsed() < ARCHIVE_WAIT_MAX;
    let has_other_files = || api.tables.has_old_key() || paths_like(&backups.data_dir, "rows-").len() > 1;
    while awaits_archive() || has_other_files() || !node.clear_log_through(segment)? {
        thread::sleep(WAIT_PAUSE);
        pace(99)?;
    }
    api.tables.save_soon();
    pace(99)
}

fn paths_like(dir: &Path, beginning: &str) -> Vec<String> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    let wanted = entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(beginning));
    wanted.map(|entry| entry.path().display().to_string()).collect()
}

fn find_leftovers(api: &ApiState) {
    if api.shop.cluster().disk().keys().current().is_none() {
        return;
    }

    let backups = backups_in_force(api);
    let own_dir = backups.dir.clone().filter(|_| backups.place == BackupPlace::Node);
    let dir = own_dir.unwrap_or_else(|| backups.data_dir.join("snapshots"));
    let listed = list_backups(&BackupDirectory::new(&dir)).unwrap_or_default();

    let plain = listed.iter().filter(|backup| backup.header.is_ok()).map(|backup| dir.join(&backup.name));
    let found = plain.map(|path| path.display().to_string()).chain(paths_like(&backups.data_dir, "replaced-"));
    api.part::<DiskBoard>().work.lock().leftovers = found.collect();
}
