//! The row store on disk: one fjall database per row generation.
//!
//! - There is one writer. `commit` holds fjall's journal lock and may sleep under compaction
//!   pressure, so it must run on its own thread and never on an async worker.
//! - A view reads from a fjall snapshot, which is taken while no batch is being written. Otherwise
//!   it could see half of a batch: when a flush or compaction finishes, it makes everything below
//!   its own sequence number visible, including a batch that is only partly in the memtables
//!   (lsm-tree 3.1, `upgrade_version_with_seqno`). Taking a view may therefore wait for a batch, so
//!   the thread that wrote the batch takes it (see `overlay`).
//! - A commit passes its bytes to the operating system without an fsync. A background thread syncs
//!   the journal every 50 ms through its own file descriptor and without fjall's lock. Each
//!   memtable flush syncs the journal while it holds the lock that `commit` needs; thanks to the
//!   background thread, little is left to sync then.
//! - Every batch writes a marker row with the applied index to every keyspace. A store whose
//!   keyspaces have different markers is not opened.
//! - A large run has its new events and responses written [as files](direct_files) before its batch.
//!
//! **Buckets.** fjall creates and deletes keyspaces outside of any batch, so a row determines which
//! Outcomes buckets exist: a list in Meta, which changes in the same batch that first writes to a
//! bucket or drops it. A keyspace that is not in the list is left over from a crash, and is deleted
//! when the store is opened. If a listed keyspace is missing or its marker differs, the generation
//! is lost. A batch that drops a bucket is synced before the keyspace is deleted, so that the list
//! never names a deleted keyspace. The name of a keyspace contains the version that created it, so
//! a bucket that is created again gets another keyspace.

mod account;
mod background;
mod damage;
mod direct_files;
mod encryption;
mod merging;
mod reclaim;
pub(crate) mod rewriting;
mod sealing;
mod shape;
mod tiers;
mod view;

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::{
        Arc, Weak,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use fjall::{CompressionType, Database, OwnedWriteBatch, PersistMode, Readable, Snapshot};
use parking_lot::{Mutex, RwLock};

use self::{
    account::{Accounted, account_for},
    background::{Background, sync_journal},
    damage::Damage,
    encryption::{StoreBatch, decrypted},
    merging::Merger,
    reclaim::Reclaimer,
    sealing::Sealer,
    shape::{keyspace_options, memtable_bytes},
    tiers::TIERED_SUFFIX,
    view::{FjallView, SnapshotLease, read_row},
};
use crate::{
    batch::{Batch, RowChange},
    codec,
    data_key::DataKey,
    dir_sync::sync_dir,
    disk_keys::DiskKeys,
    error::{Error, Result},
    hash_places::stored_key,
    journal_cut,
    keyspaces::{Keyspace, Keyspaces},
    meta::{self, StateHeader},
    overlay::{Base, Run},
    row_format::{self, BUCKETS, KEY_ID, MARKER, Marker, STORED_BYTES_MAX, StoredHead},
    rows::{
        INGEST_ROWS_MAX, RowOptions, RowStats, RowView, Rows, check_bucket_count, check_buckets, check_empty,
        check_next,
    },
};

const BUCKETS_VERSION: u8 = 1;

/// Feature level from which runs get direct files, new buckets have tiers, and unencrypted events
/// are not split. Earlier releases would neither remove the rows of a file without its batch, nor
/// merge such a bucket.
const LAYOUT_LEVEL: u32 = 10;

/// Directory in which fjall stores the keyspaces. fjall syncs their contents; this module syncs
/// their names.
const KEYSPACES: &str = "keyspaces";

/// Prefix of the names of Outcomes keyspaces.
const BUCKET_PREFIX: &str = "outcomes-";

/// Minimum size of a memtable, in bytes.
const MEMTABLE_BYTES_MIN: u64 = 1024 * 1024;

/// Number of flushed memtables that are merged into the first level together. Their markers make
/// them overlap all of that level, so each merge rewrites it. Keyspaces keep the number with which
/// they were created.
const MERGED_MEMTABLES: u8 = 8;

/// Maximum number of memtables that wait to be flushed during an ingest.
const INGEST_FLUSHES_WAITING_MAX: usize = 2;

/// One keyspace of the database, and the versions between which it is part of the rows.
#[derive(Clone)]
struct Handle {
    keyspace: fjall::Keyspace,
    created: u64,
    /// Version that dropped the keyspace; `u64::MAX` while it exists.
    dropped: Arc<AtomicU64>,
}

impl Handle {
    fn new(keyspace: fjall::Keyspace, created: u64) -> Handle {
        Handle { keyspace, created, dropped: Arc::new(AtomicU64::new(u64::MAX)) }
    }

    fn exists_at(&self, version: u64) -> bool {
        self.created <= version && version < self.dropped.load(Ordering::Acquire)
    }
}

/// Row store on disk.
pub struct FjallRows {
    database: Database,
    data_key: Option<Arc<DataKey>>,
    handles: RwLock<Arc<Keyspaces<Handle>>>,
    /// Applied index plus one. Written under `writer`.
    version: AtomicU64,
    writer: Mutex<Writer>,
    /// Written before each commit, because a disk that hangs would block a question to fjall.
    is_throttled: AtomicBool,
    /// Whether the rows have reached [`LAYOUT_LEVEL`].
    is_at_layout_level: AtomicBool,
    /// Size of the memtables that were flushed before direct files. fjall still counts them.
    flushed_bytes: AtomicU64,
    options: RowOptions,
    commits: Arc<AtomicU64>,
    background_syncs: Arc<AtomicU64>,
    commit_longest_us: AtomicU64,
    bytes_written: AtomicU64,
    /// The cache hits of deleted keyspaces, without which the total would fall.
    former_hits: AtomicU64,
    former_misses: AtomicU64,
    background: Option<Background>,
    damage: Arc<Damage>,
    // The last field, because everything that uses the directory must be dropped before it.
    dir: Arc<Dir>,
}

/// Directory of a row generation, shared by the store and its views. It can be removed when the
/// last of them is dropped.
pub(crate) struct Dir {
    path: PathBuf,
    remove: AtomicBool,
}

impl Dir {
    /// Removes the directory as soon as its last user is dropped.
    pub(crate) fn remove_with_last_reader(&self) {
        self.remove.store(true, Ordering::Release);
    }
}

impl Drop for Dir {
    fn drop(&mut self) {
        if self.remove.load(Ordering::Acquire)
            && let Err(error) = std::fs::remove_dir_all(&self.path)
        {
            // The next start removes it, because the generation is not current.
            tracing::warn!(dir = %self.path.display(), %error, "old rows not removed");
        }
    }
}

/// State that only the writing thread uses.
#[derive(Default)]
struct Writer {
    ingesting: bool,
    newest_view: Weak<SnapshotLease>,
    sealer: Sealer,
    merger: Merger,
    reclaimer: Reclaimer,
    key: Vec<u8>,
    value: Vec<u8>,
}

impl FjallRows {
    /// Creates an empty store in a directory that does not exist yet. The store is durable, but the
    /// directory's own name is not.
    pub(crate) fn create(dir: &Path, options: &RowOptions) -> Result<FjallRows> {
        let database = open_database(dir, options).map_err(engine)?;
        let fixed = |name: &str| -> Result<Handle> {
            let keyspace = database.keyspace(name, || keyspace_options(name, options)).map_err(engine)?;
            Ok(Handle::new(keyspace, 0))
        };
        let handles = Keyspaces {
            meta: fixed("meta")?,
            entity: fixed("entity")?,
            index: fixed("index")?,
            feed: fixed("feed")?,
            outcomes: BTreeMap::new(),
        };
        sync_dir(&dir.join(KEYSPACES))?;
        let rows = FjallRows::assemble(database, handles, 0, dir, options);
        let mut out = rows.new_batch(Keyspace::FIXED.len() + 1);
        let handles = rows.handles.read().clone();
        put_markers(&mut out, &handles, Marker { version: 0, previous: 0 });
        put_bucket_list(&mut out, &handles, 0);
        out.durability(Some(PersistMode::SyncAll)).commit().map_err(engine)?;
        Ok(rows)
    }

    /// Gives a store that was just created its key, durably.
    pub(crate) fn encrypted_with(mut self, data_key: Option<Arc<DataKey>>) -> Result<FjallRows> {
        if let Some(key) = &data_key {
            let mut out = self.new_batch(1).durability(Some(PersistMode::SyncAll));
            out.insert(&self.handles.read().meta.keyspace, KEY_ID, &codec::encode(&key.id()));
            out.commit().map_err(engine)?;
        }
        self.data_key = data_key;
        Ok(self)
    }

    /// Opens a store, see [`crate::disk::Disk::open_rows`]. The inner error is the reason why the
    /// rows are lost.
    pub(crate) fn open(
        dir: &Path,
        options: &RowOptions,
        keys: &DiskKeys,
        synced_index: u64,
    ) -> Result<Result<FjallRows, String>> {
        match damage::met_before(dir) {
            Some(met) => Ok(Err(format!("{} was found damaged: {met}", dir.display()))),
            None => match FjallRows::open_as_it_is(dir, options, keys, synced_index)? {
                Ok(rows) if damage::is_suspect(dir) => rows.looked_through(),
                opened => Ok(opened),
            },
        }
    }

    /// Reads all rows once, because the damage that stopped the store in its last run would stop it
    /// again.
    fn looked_through(self) -> Result<Result<FjallRows, String>> {
        let dir = self.dir.path.clone();
        tracing::warn!(dir = %dir.display(), "the row store failed during the last run; checking all rows");
        // A read that finds damage records it.
        let read = self.view().and_then(|view| crate::scrub::scrub(&*view));
        match read.map_err(|error| (error.damage(), error)) {
            Ok(_) => {
                damage::is_whole(&dir).map_err(Error::io(format!("{}", dir.display())))?;
                Ok(Ok(self))
            }
            Err((Some(reason), _)) => Ok(Err(format!("{} is damaged: {reason}", dir.display()))),
            Err((None, error)) => Err(error),
        }
    }

    /// Converts an error of a write. If fjall has stopped the store, this is recorded.
    pub(crate) fn failed(&self, error: fjall::Error) -> Error {
        if matches!(error, fjall::Error::Poisoned) {
            self.damage.suspect();
        }
        engine(error)
    }

    /// Opens a store like [`FjallRows::open`], but also if it is known to be damaged. Some of its
    /// rows may then be unreadable.
    pub(crate) fn open_as_it_is(
        dir: &Path,
        options: &RowOptions,
        keys: &DiskKeys,
        synced_index: u64,
    ) -> Result<Result<FjallRows, String>> {
        match FjallRows::try_open(dir, options, keys, synced_index) {
            // Data that the disk cannot read is lost, regardless of what it was.
            Err(error) => match error.damage() {
                Some(reason) => Ok(Err(format!("{} cannot be read: {reason}", dir.display()))),
                None => Err(error),
            },
            opened => opened,
        }
    }

    fn try_open(
        dir: &Path,
        options: &RowOptions,
        keys: &DiskKeys,
        synced_index: u64,
    ) -> Result<Result<FjallRows, String>> {
        let lost = |reason: String| Ok(Err(reason));
        if !dir.is_dir() {
            return lost(format!("{} is missing", dir.display()));
        }
        // Without this file fjall would create a new, empty database here.
        if !dir.join("version").is_file() {
            return lost(format!("{} contains no complete row store", dir.display()));
        }
        let journals = journal_cut::cut(dir)?;
        if let Some(cut) = &journals.cut {
            tracing::warn!(%cut, synced_index, "row journal is incomplete or damaged; discarded its end");
            if let Some(version) = journals.last_version
                && version.saturating_sub(1) < synced_index
            {
                return lost(format!(
                    "{cut}; that is index {}, before the synced index {synced_index}",
                    version.saturating_sub(1)
                ));
            }
        }
        shape::apply(dir, options);
        let database = match open_database(dir, options) {
            Ok(database) => database,
            Err(error) if is_damage(&error) => {
                return lost(format!("{} does not open: {error}", dir.display()));
            }
            Err(error) => return Err(engine(error)),
        };
        let (handles, version) = match account_for(&database, &journals)? {
            Accounted::All { handles, version } => (handles, version),
            Accounted::Lost(reason) => return lost(format!("{}: {reason}", dir.display())),
        };
        let applied = version.saturating_sub(1);
        if applied < synced_index {
            return lost(format!(
                "{} stands at index {applied}, behind the synced index {synced_index}{}",
                dir.display(),
                journals.cut.map(|cut| format!(" ({cut})")).unwrap_or_default()
            ));
        }

        let key_id = handles.meta.keyspace.get(KEY_ID).map_err(engine)?;
        let mut rows = FjallRows::assemble(database, handles, version, dir, options);
        rows.data_key = key_id.map(|id| keys.find(codec::decode(&id)?)).transpose()?;
        rows.undo_direct_files()?;
        Ok(Ok(rows))
    }

    fn assemble(
        database: Database,
        handles: Keyspaces<Handle>,
        version: u64,
        dir: &Path,
        options: &RowOptions,
    ) -> FjallRows {
        let commits = Arc::new(AtomicU64::new(0));
        let background_syncs = Arc::new(AtomicU64::new(0));
        let background = (options.background_sync_ms > 0).then(|| {
            Background::start(
                dir.to_path_buf(),
                Duration::from_millis(options.background_sync_ms),
                commits.clone(),
                background_syncs.clone(),
            )
        });
        FjallRows {
            database,
            data_key: None,
            handles: RwLock::new(Arc::new(handles)),
            version: AtomicU64::new(version),
            writer: Mutex::new(Writer::default()),
            is_throttled: AtomicBool::new(false),
            is_at_layout_level: AtomicBool::new(false),
            flushed_bytes: AtomicU64::new(0),
            options: *options,
            commits,
            background_syncs,
            commit_longest_us: AtomicU64::new(0),
            bytes_written: AtomicU64::new(0),
            former_hits: AtomicU64::new(0),
            former_misses: AtomicU64::new(0),
            background: background.flatten(),
            damage: Arc::new(Damage::new(dir, damage::met_before(dir).is_some())),
            dir: Arc::new(Dir { path: dir.to_path_buf(), remove: AtomicBool::new(false) }),
        }
    }

    fn stored_key<'a>(&self, keyspace: Keyspace, key: &'a [u8]) -> Cow<'a, [u8]> {
        stored_key(self.data_key.as_deref(), keyspace, key)
    }

    fn new_batch(&self, rows: usize) -> StoreBatch {
        let batch = OwnedWriteBatch::with_capacity(self.database.clone(), rows);
        let mut out = StoreBatch::new(batch, self.data_key.clone()).durability(Some(PersistMode::Buffer));
        // A compressed row of an encrypted store must be short.
        if self.data_key.is_none() && self.is_at_layout_level.load(Ordering::Relaxed) {
            out.unsplit = Some(self.handles.read().feed.keyspace.clone());
        }
        out
    }

    /// Takes the feature level from a new value of the row [`meta::STATE`].
    fn note_level(&self, state: Option<&[u8]>) {
        if let Some(state) = state.and_then(|value| codec::decode::<StateHeader>(value).ok()) {
            self.is_at_layout_level.store(state.feature_level >= LAYOUT_LEVEL, Ordering::Relaxed);
        }
    }

    /// Returns the handles, after creating those of the given buckets that are missing.
    fn with_buckets(&self, buckets: impl Iterator<Item = u32>, version: u64) -> Result<Arc<Keyspaces<Handle>>> {
        let current = self.handles.read().clone();
        let missing: BTreeSet<u32> = buckets.filter(|bucket| !current.outcomes.contains_key(bucket)).collect();
        if missing.is_empty() {
            return Ok(current);
        }
        check_bucket_count(current.outcomes.len() + missing.len())?;
        let mut handles = Keyspaces::clone(&current);
        for bucket in missing {
            let name = bucket_name(bucket, version, self.is_at_layout_level.load(Ordering::Relaxed));
            let keyspace = self
                .database
                .keyspace(&name, || keyspace_options(&name, &self.options))
                .map_err(|error| self.failed(error))?;
            handles.outcomes.insert(bucket, Handle::new(keyspace, version));
        }
        sync_dir(&self.dir.path.join(KEYSPACES))?;
        let handles = Arc::new(handles);
        *self.handles.write() = handles.clone();
        Ok(handles)
    }

    fn delete_buckets(&self, buckets: &[u32]) -> Result<()> {
        self.database.persist(PersistMode::SyncAll).map_err(engine)?;
        let mut handles = Keyspaces::clone(&*self.handles.read());
        for bucket in buckets {
            if let Some(handle) = handles.outcomes.remove(bucket) {
                let blocks = handle.keyspace.metrics();
                self.former_hits.fetch_add(blocks.block_load_cached_count() as u64, Ordering::Relaxed);
                self.former_misses.fetch_add(blocks.block_load_io_count() as u64, Ordering::Relaxed);
                self.database.delete_keyspace(handle.keyspace).map_err(engine)?;
            }
        }
        *self.handles.write() = Arc::new(handles);
        Ok(())
    }

    /// Writes changes and the new applied index in one batch.
    fn write<'a>(
        &self,
        writer: &mut Writer,
        applied: u64,
        rows: usize,
        handles: &Keyspaces<Handle>,
        changes: impl Iterator<Item = RowChange<'a>>,
        dropped_buckets: &[u32],
    ) -> Result<()> {
        let version = applied + 1;
        let mut list_changed = handles.outcomes.values().any(|handle| handle.created == version);
        let mut out = self.new_batch(rows + handles.outcomes.len() + 8);
        let Writer { key, value, .. } = writer;
        let mut bytes = 0;
        for change in changes {
            let Some(handle) = handles.get(change.keyspace) else { continue };
            bytes += change.bytes();
            let name = self.stored_key(change.keyspace, change.key());
            let keeps_key = matches!(name, Cow::Borrowed(_));
            match change.stored_value {
                // A short value replaces a short value, which is the usual case. The batch already
                // has it in stored form.
                Some(stored)
                    if keeps_key && stored.len() <= STORED_BYTES_MAX && change.old_bytes < STORED_BYTES_MAX =>
                {
                    out.insert(&handle.keyspace, change.stored_key, stored);
                }
                Some(stored) => put(&mut out, handle, &name, &stored[1..], change.old_bytes, key, value),
                None => remove(&mut out, handle, &name, change.old_bytes, key),
            }
        }
        let mut dropped = Vec::new();
        for bucket in dropped_buckets {
            if let Some(handle) = handles.outcomes.get(bucket) {
                handle.dropped.store(version, Ordering::Release);
                dropped.push(*bucket);
                list_changed = true;
            }
        }
        if list_changed {
            put_bucket_list(&mut out, handles, version);
        }
        put_markers(&mut out, handles, Marker { version, previous: self.version.load(Ordering::Acquire) });
        self.merge_overdue(writer, handles)?;
        out.commit().map_err(|error| self.failed(error))?;
        self.version.store(version, Ordering::Release);
        self.seal_overdue(writer, handles)?;
        if !writer.merger.is_running() {
            writer.reclaimer.after_commit(&self.database, handles);
        }
        if !dropped.is_empty() {
            self.delete_buckets(&dropped)?;
        }
        self.count_commit();
        self.bytes_written.fetch_add(bytes as u64, Ordering::Relaxed);
        Ok(())
    }

    fn count_commit(&self) {
        self.commits.fetch_add(1, Ordering::Relaxed);
        self.background.iter().for_each(Background::wake);
    }

    fn commit_ingested(&self, out: StoreBatch, writer: &mut Writer, handles: &Keyspaces<Handle>) -> Result<()> {
        self.merge_overdue(writer, handles)?;
        out.commit().map_err(|error| self.failed(error))?;
        self.seal_overdue(writer, handles)?;
        self.count_commit();
        // Rows arrive as fast as a file can be read, so wait here instead of collecting memtables
        // in memory.
        while self.database.outstanding_flushes() > INGEST_FLUSHES_WAITING_MAX {
            std::thread::sleep(Duration::from_millis(1));
            if self.database.persist(PersistMode::Buffer).is_err() {
                // The flush thread has failed, so the wait would never end.
                return Err(engine(fjall::Error::Poisoned));
            }
        }
        Ok(())
    }

    fn merge_overdue(&self, writer: &mut Writer, handles: &Keyspaces<Handle>) -> Result<()> {
        let keyspaces = || handles.iter().map(|(_, handle)| &handle.keyspace);
        self.is_throttled.store(keyspaces().any(merging::may_halt), Ordering::Relaxed);
        // It may delete files only while none are merged.
        let stop_reclaimer = || std::mem::take(&mut writer.reclaimer).stop();
        writer.merger.start_due(&self.database, keyspaces(), stop_reclaimer).map_err(|error| {
            self.damage.suspect();
            engine(error.into())
        })
    }

    fn seal_overdue(&self, writer: &mut Writer, handles: &Keyspaces<Handle>) -> Result<()> {
        let keyspaces = handles.iter().map(|(_, handle)| &handle.keyspace);
        writer.sealer.after_commit(&self.database, keyspaces, &self.options).map_err(|error| self.failed(error))
    }

    fn newest(&self, keyspace: Keyspace, key: &[u8]) -> Result<Option<Vec<u8>>> {
        let handles = self.handles.read().clone();
        let Some(handle) = handles.get(keyspace) else {
            return Ok(None);
        };
        if !handle.exists_at(self.version.load(Ordering::Acquire)) {
            return Ok(None);
        }
        let key = &*self.stored_key(keyspace, key);
        let mut scratch = Vec::with_capacity(key.len() + 1);
        let stored = handle.keyspace.get(row_format::row_key(key, &mut scratch)).map_err(engine)?;
        let Some(stored) = stored else {
            return Ok(None);
        };
        let stored = decrypted(self.data_key.as_deref(), &scratch, &stored)?;
        match row_format::parse_head(&stored)? {
            StoredHead::Whole(value) => Ok(Some(value.to_vec())),
            // Its parts may be of different batches by now, so all of it is read from one snapshot.
            StoredHead::Split { .. } => {
                let snapshot = self.database.snapshot();
                read_row(self.data_key.as_deref(), key, |key| snapshot.get(&handle.keyspace, key))
            }
        }
    }

    /// Flushes the memtable of a keyspace, for tests of sorted files.
    #[cfg(test)]
    pub(crate) fn flush(&self, keyspace: Keyspace) {
        if let Some(handle) = self.handles.read().get(keyspace) {
            handle.keyspace.rotate_memtable_and_wait().unwrap();
        }
    }
}

impl Rows for FjallRows {
    fn get(&self, keyspace: Keyspace, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.newest(keyspace, key).map_err(|error| self.damage.note(error))
    }

    fn view(&self) -> Result<Box<dyn RowView>> {
        // The lock ensures that no batch is being written.
        let mut writer = self.writer.lock();
        Ok(Box::new(FjallView::new(self, &mut writer.newest_view)?))
    }

    fn commit(&self, batch: Batch) -> Result<()> {
        let started = Instant::now();
        let mut writer = self.writer.lock();
        if writer.ingesting {
            return Err(Error::OutOfOrder("commit during an ingest".into()));
        }
        check_next(self.version.load(Ordering::Acquire), batch.applied())?;
        check_buckets(&batch)?;
        self.note_level(written_state(batch.changes()));
        let handles = self.with_buckets(batch.buckets_written(), batch.applied() + 1)?;
        self.write(&mut writer, batch.applied(), batch.len(), &handles, batch.changes(), &batch.dropped)?;
        let took_us = u64::try_from(started.elapsed().as_micros()).unwrap_or(u64::MAX);
        self.commit_longest_us.fetch_max(took_us, Ordering::Relaxed);
        Ok(())
    }

    fn applied(&self) -> u64 {
        self.version.load(Ordering::Acquire).saturating_sub(1)
    }

    fn sync(&self) -> Result<u64> {
        let applied = self.applied();
        // Does most of the work without fjall's journal lock, which the writer needs. An error is
        // only logged, because `persist` reports it as well.
        if let Err(error) = sync_journal(&self.dir.path, &mut None) {
            tracing::warn!(%error, "first sync of the row journal failed; syncing it again");
        }
        self.database.persist(PersistMode::SyncAll).map_err(|error| self.failed(error))?;
        Ok(applied)
    }

    fn ingest(&self, rows: Vec<(Keyspace, Vec<u8>, Vec<u8>)>) -> Result<()> {
        let mut writer = self.writer.lock();
        check_empty(self.version.load(Ordering::Acquire))?;
        if rows.len() > INGEST_ROWS_MAX {
            return Err(Error::TooLarge {
                what: "ingest in rows",
                bytes: rows.len() as u64,
                bytes_max: INGEST_ROWS_MAX as u64,
            });
        }
        writer.ingesting = true;
        let buckets = rows.iter().filter_map(|(keyspace, _, _)| keyspace.bucket());
        let state = rows.iter().find(|(keyspace, key, _)| *keyspace == Keyspace::Meta && key == meta::STATE);
        self.note_level(state.map(|(_, _, value)| &value[..]));
        let handles = self.with_buckets(buckets, 0)?;
        let mut out = self.new_batch(rows.len()).compressing();
        let Writer { key, value, .. } = &mut *writer;
        for (keyspace, name, bytes) in &rows {
            if let Some(handle) = handles.get(*keyspace) {
                put(&mut out, handle, &self.stored_key(*keyspace, name), bytes, 0, key, value);
            }
        }
        self.commit_ingested(out, &mut writer, &handles)
    }

    fn ingest_finish(&self, applied: u64) -> Result<()> {
        let mut writer = self.writer.lock();
        check_empty(self.version.load(Ordering::Acquire))?;
        let version = applied + 1;
        let handles = self.handles.read().clone();
        let mut out = self.new_batch(handles.outcomes.len() + 8).durability(Some(PersistMode::SyncAll));
        put_markers(&mut out, &handles, Marker { version, previous: self.version.load(Ordering::Acquire) });
        put_bucket_list(&mut out, &handles, version);
        out.commit().map_err(engine)?;
        writer.ingesting = false;
        self.version.store(version, Ordering::Release);
        Ok(())
    }

    fn stats(&self) -> RowStats {
        let handles = self.handles.read().clone();
        let mut stats = RowStats {
            disk_bytes: self.database.disk_space().unwrap_or(0),
            journal_bytes: self.database.journal_disk_space().unwrap_or(0),
            memtable_bytes: self
                .database
                .write_buffer_size()
                .saturating_sub(self.flushed_bytes.load(Ordering::Relaxed)),
            flushes_waiting: self.database.outstanding_flushes() as u64,
            compactions: self.database.compactions_completed() as u64,
            compactions_running: self.database.active_compactions() as u64,
            commits: self.commits.load(Ordering::Relaxed),
            background_syncs: self.background_syncs.load(Ordering::Relaxed),
            commit_longest_us: self.commit_longest_us.load(Ordering::Relaxed),
            bytes_written: self.bytes_written.load(Ordering::Relaxed),
            cache_hits: self.former_hits.load(Ordering::Relaxed),
            cache_misses: self.former_misses.load(Ordering::Relaxed),
            cache_bytes: self.database.cache_size(),
            cache_capacity_bytes: self.database.cache_capacity(),
            ..RowStats::default()
        };
        for (_, handle) in handles.iter() {
            stats.cache_hits += handle.keyspace.metrics().block_load_cached_count() as u64;
            stats.cache_misses += handle.keyspace.metrics().block_load_io_count() as u64;
            stats.tables += handle.keyspace.table_count() as u64;
            stats.rows_approximate += handle.keyspace.approximate_len() as u64;
        }
        stats
    }

    fn is_throttled(&self) -> bool {
        self.is_throttled.load(Ordering::Relaxed)
    }

    fn damage(&self) -> Option<String> {
        self.damage.reason()
    }
}

impl Base for FjallRows {
    fn next(&self) -> u64 {
        self.version.load(Ordering::Acquire)
    }

    fn commit_run(&self, run: &Run, applied: u64) -> Result<()> {
        let mut writer = self.writer.lock();
        self.note_level(written_state(run.changes_of(Keyspace::Meta)));
        // A restore can begin and drop more buckets in one run than may exist at a time.
        let buckets = run.keyspaces().filter_map(Keyspace::bucket).filter(|bucket| !run.dropped.contains(bucket));
        let handles = self.with_buckets(buckets, applied + 1)?;
        let direct = self.write_direct_files(run, &handles)?;
        let changes = run.changes().filter(|change| !change.is_new || !direct.contains(&change.keyspace));
        self.write(&mut writer, applied, run.rows(), &handles, changes, &run.dropped)
    }
}

impl Drop for FjallRows {
    fn drop(&mut self) {
        self.writer.get_mut().reclaimer.stop();
        self.writer.get_mut().merger.stop();
        if let Some(background) = self.background.take() {
            background.stop();
        }
    }
}

fn open_database(dir: &Path, options: &RowOptions) -> fjall::Result<Database> {
    Database::builder(dir)
        .cache_size(options.cache_bytes)
        // Our journal reader expects uncompressed values.
        .journal_compression(CompressionType::None)
        .manual_journal_persist(true)
        // With more, each flush asks for several compactions, which one of the workers only puts back.
        // Under a long load they fill the queue, and all workers block: see `sealing`.
        // `reclaim` is correct only with one.
        .worker_threads(1)
        .max_cached_files(Some(options.open_files.max(16)))
        .max_journaling_size(options.journal_bytes_max.max(64 * 1024 * 1024))
        .open()
}

fn written_state<'a>(mut changes: impl Iterator<Item = RowChange<'a>>) -> Option<&'a [u8]> {
    changes.find(|change| change.keyspace == Keyspace::Meta && change.key() == meta::STATE)?.value()
}

fn bucket_name(bucket: u32, created: u64, is_tiered: bool) -> String {
    format!("{BUCKET_PREFIX}{bucket}-{created}{}", if is_tiered { TIERED_SUFFIX } else { "" })
}

fn put(
    out: &mut StoreBatch,
    handle: &Handle,
    name: &[u8],
    bytes: &[u8],
    old_bytes: usize,
    key: &mut Vec<u8>,
    value: &mut Vec<u8>,
) {
    let parts = if out.splits(&handle.keyspace) { row_format::continuations(bytes.len()) } else { 0 };
    out.insert(&handle.keyspace, row_format::row_key(name, key), row_format::head(bytes, parts, value));
    for part in 0..parts {
        out.insert(
            &handle.keyspace,
            row_format::continuation_key(name, part, key),
            row_format::continuation(bytes, part),
        );
    }
    for part in parts..stored_parts(out, handle, name, old_bytes, key) {
        out.remove(&handle.keyspace, row_format::continuation_key(name, part, key));
    }
}

fn remove(out: &mut StoreBatch, handle: &Handle, name: &[u8], old_bytes: usize, key: &mut Vec<u8>) {
    out.remove(&handle.keyspace, row_format::row_key(name, key));
    for part in 0..stored_parts(out, handle, name, old_bytes, key) {
        out.remove(&handle.keyspace, row_format::continuation_key(name, part, key));
    }
}

/// Returns the number of continuations that a stored row may have. An unencrypted event has some
/// only if it was written before [`LAYOUT_LEVEL`].
fn stored_parts(out: &StoreBatch, handle: &Handle, name: &[u8], bytes: usize, key: &mut Vec<u8>) -> u16 {
    let parts = row_format::continuations(bytes);
    if parts == 0 || out.splits(&handle.keyspace) {
        return parts;
    }
    // After a failed read, assume that the row is split. A needless tombstone is harmless.
    let is_split = handle.keyspace.contains_key(row_format::continuation_key(name, 0, key)).unwrap_or(true);
    if is_split { parts } else { 0 }
}

/// Writes the markers of all keyspaces. The marker of Meta is the last row of the batch.
fn put_markers(out: &mut StoreBatch, handles: &Keyspaces<Handle>, marker: Marker) {
    let others = handles.iter().filter(|(keyspace, _)| *keyspace != Keyspace::Meta).map(|(_, handle)| handle);
    for handle in others.chain([&handles.meta]) {
        if handle.exists_at(marker.version) {
            out.insert(&handle.keyspace, MARKER, &row_format::marker(marker));
        }
    }
}

fn put_bucket_list(out: &mut StoreBatch, handles: &Keyspaces<Handle>, version: u64) {
    let list: Vec<(u32, u64)> = handles
        .outcomes
        .iter()
        .filter(|(_, handle)| handle.exists_at(version))
        .map(|(bucket, handle)| (*bucket, handle.created))
        .collect();
    out.insert(&handles.meta.keyspace, BUCKETS, &codec::frame(BUCKETS_VERSION, &list));
}

fn read_marker(snapshot: &Snapshot, handle: &Handle) -> Result<u64> {
    snapshot
        .get(&handle.keyspace, MARKER)
        .map_err(engine)?
        .and_then(|stored| row_format::parse_marker(&stored))
        .map(|marker| marker.version)
        .ok_or_else(|| Error::corrupt("the marker of the applied index is missing"))
}

/// Whether opening failed because the data on disk is unusable, and not because the system refused
/// access.
fn is_damage(error: &fjall::Error) -> bool {
    use std::io::ErrorKind::{InvalidData, InvalidInput, NotFound, UnexpectedEof};
    let unusable =
        |error: &std::io::Error| matches!(error.kind(), InvalidData | InvalidInput | NotFound | UnexpectedEof);
    match error {
        fjall::Error::Io(error) | fjall::Error::Storage(fjall::LsmError::Io(error)) => unusable(error),
        fjall::Error::Locked | fjall::Error::Poisoned => false,
        _ => true,
    }
}

fn engine(error: fjall::Error) -> Error {
    use std::io::ErrorKind::{InvalidData, UnexpectedEof};
    match error {
        fjall::Error::Io(source) | fjall::Error::Storage(fjall::LsmError::Io(source))
            if !matches!(source.kind(), InvalidData | UnexpectedEof) =>
        {
            Error::Io { what: "rows".into(), source }
        }
        fjall::Error::Io(source) => Error::corrupt(format!("rows: {source}")),
        fjall::Error::Locked => Error::Locked { what: "the row store".into() },
        fjall::Error::Storage(error) => Error::corrupt(format!(
            "rows: {error}; this node rebuilds its rows at the next start if it can, see `agora doctor`"
        )),
        other => Error::Engine { engine: "fjall", what: other.to_string() },
    }
}
