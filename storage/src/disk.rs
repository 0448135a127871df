//! Storage locations of a node's data, behind the trait [`Disk`]. Simulations replace the directory
//! with memory.
//!
//! ```text
//! <dir>/lock                      held exclusively while the process runs
//! <dir>/log.redb                  the log, see `log`
//! <dir>/log.segments/<number>     its entries, see `log::segments`
//! <dir>/log.end                   number of the log's last commit, see `log::witness`
//! <dir>/log.keys                  the data keys of an encrypted node, see `disk_keys`
//! <dir>/rows-<generation>/        one row store each; the log records which is current
//! <dir>/rows-<generation>.<n>/    the same after its n-th rewrite, see `fjall_rows::rewriting`
//! <dir>/snapshots/<name>          snapshot streams, see `snapshot`
//! ```
//!
//! The creation, renaming or removal of a file is followed by an fsync of its directory.
//! Otherwise the file could be missing, or present again, after a power failure.

use std::{
    collections::BTreeMap,
    fs::{self, File, OpenOptions},
    io::{self, Read, Seek, SeekFrom, Write},
    os::unix::fs::MetadataExt,
    path::{Path, PathBuf},
    sync::{Arc, atomic::AtomicU64},
};

use parking_lot::Mutex;

use crate::{
    dir_sync::{sync_dir, sync_tree},
    disk_keys::DiskKeys,
    error::{Error, Result},
    file_backend::CountedFile,
    fjall_rows::{
        Dir, FjallRows,
        rewriting::{CurrentDir, RewritableRows, edition_of},
    },
    log::{LogOp, LogStore, PurgeMark, SegmentFile, SegmentFiles},
    overlay::Overlay,
    rows::{RowOptions, Rows},
};

/// Maximum length of a snapshot's name, in bytes.
pub const SNAPSHOT_NAME_BYTES_MAX: usize = 200;

/// Storage of a node: its log, row generations and snapshots.
pub trait Disk: Send + Sync + 'static {
    /// Opens the log, creating an empty one if there is none.
    fn open_log(&self) -> Result<LogStore>;

    /// Opens a row generation and checks that it is complete: its journal is cut at the first
    /// invalid batch, and then every keyspace must have the same applied index, which must be at
    /// least `synced_index`. If a check fails, or if the generation does not exist, the result is
    /// [`OpenedRows::Lost`].
    fn open_rows(&self, generation: u64, synced_index: u64) -> Result<OpenedRows>;

    /// Purges a log that cannot be opened up to a position that the rows of a generation hold durably. It fails,
    /// and changes nothing, unless all damage is in the entries up to there.
    fn purge_damaged_log(&self, _generation: u64, _upto: PurgeMark) -> Result<()> {
        Err(Error::Missing("this disk cannot mend its log".to_owned()))
    }

    /// Opens a row generation like [`Disk::open_rows`], but also one in which a read has found
    /// damage. This is for the case that no node has better rows.
    fn open_damaged_rows(&self, generation: u64, synced_index: u64) -> Result<OpenedRows> {
        self.open_rows(generation, synced_index)
    }

    /// Creates an empty generation, durably. An existing one with the same number is removed first.
    fn create_rows(&self, generation: u64) -> Result<Arc<dyn Rows>>;

    /// Makes all files and directories of a generation durable, after it was filled.
    fn finish_rows(&self, generation: u64) -> Result<()>;

    /// Removes a generation. It is no error if the generation does not exist. If this process still
    /// uses it (through a handle or a view), it is removed when the last user drops it.
    fn remove_rows(&self, generation: u64) -> Result<()>;

    /// Returns the numbers of all existing generations, in ascending order.
    fn list_generations(&self) -> Result<Vec<u64>>;

    /// Creates a snapshot file, which is invisible until [`SnapshotFile::finish`]. That call
    /// replaces an existing snapshot of the same name.
    fn snapshot_create(&self, name: &str) -> Result<Box<dyn SnapshotFile>>;

    /// Opens a finished snapshot for reading.
    fn snapshot_open(&self, name: &str) -> Result<Box<dyn ReadSeekSend>>;

    /// Returns all finished snapshots, sorted by name.
    fn snapshot_list(&self) -> Result<Vec<SnapshotInfo>>;

    /// Removes a snapshot. It is no error if the snapshot does not exist.
    fn snapshot_remove(&self, name: &str) -> Result<()>;

    /// Returns the keys that encrypt the log and the rows.
    fn keys(&self) -> DiskKeys {
        DiskKeys::default()
    }

    /// Removes what purged entries have left in redb's free pages. Appends wait for a few fsyncs.
    fn rewrite_log(&self, _log: &LogStore) -> Result<()> {
        Ok(())
    }

    /// Returns the disk space in use.
    fn usage(&self) -> DiskUsage;

    /// Returns the number of bytes that this process can still write; `None` if unknown.
    fn free_bytes(&self) -> Option<u64> {
        None
    }
}

/// Result of opening a row generation.
pub enum OpenedRows {
    /// The rows are complete.
    Ready(Arc<dyn Rows>),
    /// The rows cannot be used and must be rebuilt.
    Lost {
        /// Describes the damage found.
        reason: String,
    },
}

/// A snapshot that is being written or received. If dropped without [`SnapshotFile::finish`], it is
/// deleted.
pub trait SnapshotFile: Write + Seek + Send {
    /// Makes the snapshot durable and visible under its name.
    fn finish(self: Box<Self>) -> Result<()>;
}

/// Source from which a snapshot is read.
pub trait ReadSeekSend: Read + Seek + Send {}
impl<T: Read + Seek + Send> ReadSeekSend for T {}

/// A finished snapshot.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SnapshotInfo {
    pub name: String,
    pub bytes: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct DiskUsage {
    /// Size of the log's files, in bytes.
    pub log_bytes: u64,
    /// Disk space used by all row generations, in bytes.
    pub rows_bytes: u64,
    /// Disk space used by all snapshots, in bytes.
    pub snapshot_bytes: u64,
}

/// Checks a snapshot's name. It is used as a file name, so only letters, digits, `-`, `_` and `.`
/// are allowed, and it must not start with a dot or end in [`TEMPORARY`].
pub(crate) fn check_snapshot_name(name: &str) -> Result<()> {
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    if name.is_empty()
        || name.len() > SNAPSHOT_NAME_BYTES_MAX
        || name.starts_with('.')
        || name.ends_with(TEMPORARY)
        || !name.bytes().all(allowed)
    {
        return Err(Error::Missing(format!(
            "no snapshot can be called {name:?}: 1 to {SNAPSHOT_NAME_BYTES_MAX} letters, digits, '-', '_' and '.' are allowed, not beginning with '.' and not ending in '{TEMPORARY}'"
        )));
    }
    Ok(())
}

const TEMPORARY: &str = ".new";
const LOG_FILE: &str = "log.redb";
const SEGMENTS_DIR: &str = "log.segments";
const WITNESS_FILE: &str = "log.end";

/// Directories in which a new node is built before it takes over this data directory. Each name
/// stands for one step, see [`crate::backup::Successor`].
pub(crate) const BUILDING: &str = "successor.building";
pub(crate) const READY: &str = "successor.ready";
pub(crate) const ENTERING: &str = "successor.entering";

/// A data directory. Its lock file is held exclusively until this value is dropped.
pub struct FileDisk {
    dir: PathBuf,
    options: RowOptions,
    /// Generations in use by this process. They are removed when their last user drops them.
    in_use: Mutex<BTreeMap<u64, CurrentDir>>,
    keys: DiskKeys,
    _lock: File,
}

/// Whether a new node's takeover of the data directory was interrupted.
fn is_unfinished(home: &Path) -> bool {
    [BUILDING, READY, ENTERING].iter().any(|name| home.join(name).exists())
}

/// Returns a builder for directories that only their owner can access.
fn private_dir() -> fs::DirBuilder {
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder
}

impl FileDisk {
    /// Locks a data directory, and creates it if necessary. Returns [`Error::Locked`] if another
    /// process has locked it. An encrypted one needs [`DiskKeys::unlock`] next.
    pub fn new(dir: impl Into<PathBuf>, options: RowOptions) -> Result<FileDisk> {
        let dir = dir.into();
        let snapshots = dir.join("snapshots");
        let is_new = !snapshots.exists();
        // Only the service's own user may read orders and balances.
        private_dir().create(&snapshots).map_err(Error::io(format!("create {}", snapshots.display())))?;
        let path = dir.join("lock");
        let lock = OpenOptions::new()
            .create(true)
            .truncate(false)
            .write(true)
            .open(&path)
            .map_err(Error::io(format!("open {}", path.display())))?;
        match lock.try_lock() {
            Ok(()) => {}
            Err(fs::TryLockError::WouldBlock) => {
                return Err(Error::Locked { what: format!("data directory {}", dir.display()) });
            }
            Err(fs::TryLockError::Error(source)) => {
                return Err(Error::Io { what: format!("lock {}", path.display()), source });
            }
        }
        if is_new {
            sync_dir(&dir)?;
            if let Some(parent) = dir.parent().filter(|parent| !parent.as_os_str().is_empty()) {
                sync_dir(parent)?;
            }
        }
        Ok(FileDisk { keys: DiskKeys::in_dir(&dir), dir, options, in_use: Mutex::new(BTreeMap::new()), _lock: lock })
    }

    pub fn dir(&self) -> &Path {
        &self.dir
    }

    fn rows_dir(&self, generation: u64) -> PathBuf {
        self.dir.join(format!("rows-{generation}"))
    }

    /// Returns the directories of a generation. It has two during a rewrite.
    fn dirs_of(&self, generation: u64) -> Result<Vec<PathBuf>> {
        let names = file_names(&self.dir)?.into_iter().filter(|name| generation_of(name) == Some(generation));
        Ok(names.map(|name| self.dir.join(name)).collect())
    }

    /// Returns the directory that has the rows of a generation.
    pub fn store_dir(&self, generation: u64) -> Result<PathBuf> {
        let newest = self.dirs_of(generation)?.into_iter().filter_map(|dir| Some((edition_of(&dir)?, dir))).max();
        Ok(newest.map_or_else(|| self.rows_dir(generation), |(_, dir)| dir))
    }

    fn remove_dirs(&self, generation: u64, kept: Option<&PathBuf>) -> Result<()> {
        for dir in self.dirs_of(generation)?.iter().filter(|dir| Some(*dir) != kept) {
            match fs::remove_dir_all(dir) {
                Ok(()) => sync_dir(&self.dir)?,
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(source) => return Err(Error::Io { what: format!("remove {}", dir.display()), source }),
            }
        }
        Ok(())
    }

    fn used(&self, generation: u64, rows: FjallRows) -> Result<Arc<dyn Rows>> {
        let was_rewriting = self.dirs_of(generation)?.len() > 1;
        if was_rewriting {
            // The process may have ended before its switch was durable.
            let kept = self.store_dir(generation)?;
            sync_dir(&kept)?;
            self.remove_dirs(generation, Some(&kept))?;
        }

        let rows = RewritableRows::new(rows, self.keys());
        let mut in_use = self.in_use.lock();
        in_use.retain(|_, user| user.lock().strong_count() > 0);
        in_use.insert(generation, rows.dir.clone());
        Ok(Arc::new(Overlay::new(rows, &self.options)?))
    }

    fn user(&self, generation: u64) -> Option<Arc<Dir>> {
        self.in_use.lock().get(&generation)?.lock().upgrade()
    }

    fn snapshot_path(&self, name: &str) -> Result<PathBuf> {
        check_snapshot_name(name)?;
        Ok(self.dir.join("snapshots").join(name))
    }

    /// Returns an error if this directory must once have had a log, before an empty log is created.
    fn check_never_used(&self, path: &Path) -> Result<()> {
        if is_unfinished(&self.dir) {
            return Err(Error::Missing(
                "a restore of this node was interrupted: repeat that command, then start the node".to_owned(),
            ));
        }
        let mut found = Vec::new();
        if LogStore::is_witnessed(&self.dir.join(WITNESS_FILE))? {
            found.push(format!("{WITNESS_FILE} says that it held something"));
        }
        match self.list_generations()?.len() {
            0 => {}
            generations => found.push(format!("{generations} row generations are there")),
        }
        match self.snapshot_list()?.len() {
            0 => {}
            snapshots => found.push(format!("{snapshots} snapshots are there")),
        }
        if found.is_empty() {
            return Ok(());
        }
        Err(Error::LogLost(format!(
            "the log {} is missing, but {} (put the file back if it was moved by mistake)",
            path.display(),
            found.join(", and ")
        )))
    }

    fn open_log_file(&self, path: &Path, spare: u64) -> Result<LogStore> {
        let syncs = Arc::new(AtomicU64::new(0));
        let backend = || {
            let file = OpenOptions::new()
                .read(true)
                .write(true)
                .create(true)
                .truncate(false)
                .open(path)
                .map_err(Error::io(format!("open {}", path.display())))?;
            Ok(CountedFile { file, syncs: syncs.clone() })
        };
        let segments = Box::new(SegmentDir { home: self.dir.clone(), syncs: syncs.clone() });
        let opened =
            LogStore::open(backend, segments, self.keys(), syncs.clone(), Some(&self.dir.join(WITNESS_FILE)), spare);
        opened.map_err(|error| match error {
            Error::Corrupt(what) => Error::LogLost(format!("the log {} is damaged: {what}", path.display())),
            other => other,
        })
    }
}

impl Disk for FileDisk {
    fn open_log(&self) -> Result<LogStore> {
        let path = self.dir.join(LOG_FILE);
        if !path.exists() {
            self.check_never_used(&path)?;
            // Created under a temporary name first, so that a crash does not leave an incomplete
            // log.
            let new = self.dir.join(format!("{LOG_FILE}{TEMPORARY}"));
            remove_file(&new)?;
            drop(self.open_log_file(&new, 0)?);
            fs::rename(&new, &path).map_err(Error::io(format!("rename {}", new.display())))?;
            sync_dir(&self.dir)?;
        }
        self.open_log_file(&path, 0)
    }

    fn purge_damaged_log(&self, generation: u64, upto: PurgeMark) -> Result<()> {
        let path = self.dir.join(LOG_FILE);
        if !path.exists() {
            return Err(Error::Missing(format!("{} is missing", path.display())));
        }

        let PurgeMark { index, mark } = upto;
        let log = self.open_log_file(&path, index)?;
        if log.identity()?.is_none_or(|identity| identity.generation != generation) {
            return Err(Error::Foreign(format!("the log does not belong to the rows of generation {generation}")));
        }
        log.write(vec![LogOp::RowsSynced { generation, index }, LogOp::PurgeTo { index, mark }])
    }

    fn open_rows(&self, generation: u64, synced_index: u64) -> Result<OpenedRows> {
        let opened = FjallRows::open(&self.store_dir(generation)?, &self.options, &self.keys, synced_index)?;
        Ok(match opened {
            Ok(rows) => OpenedRows::Ready(self.used(generation, rows)?),
            Err(reason) => OpenedRows::Lost { reason },
        })
    }

    fn open_damaged_rows(&self, generation: u64, synced_index: u64) -> Result<OpenedRows> {
        let opened = FjallRows::open_as_it_is(&self.store_dir(generation)?, &self.options, &self.keys, synced_index)?;
        Ok(match opened {
            Ok(rows) => OpenedRows::Ready(self.used(generation, rows)?),
            Err(reason) => OpenedRows::Lost { reason },
        })
    }

    fn create_rows(&self, generation: u64) -> Result<Arc<dyn Rows>> {
        if self.user(generation).is_some() {
            return Err(Error::Locked { what: format!("row generation {generation}") });
        }
        self.remove_rows(generation)?;
        let rows = FjallRows::create(&self.rows_dir(generation), &self.options)?.encrypted_with(self.keys.current())?;
        sync_dir(&self.dir)?;
        self.used(generation, rows)
    }

    fn finish_rows(&self, generation: u64) -> Result<()> {
        sync_tree(&self.rows_dir(generation))?;
        sync_dir(&self.dir)
    }

    fn remove_rows(&self, generation: u64) -> Result<()> {
        if let Some(user) = self.user(generation) {
            user.remove_with_last_reader();
            return Ok(());
        }
        self.remove_dirs(generation, None)
    }

    fn list_generations(&self) -> Result<Vec<u64>> {
        let mut generations: Vec<u64> = file_names(&self.dir)?.iter().filter_map(|name| generation_of(name)).collect();
        generations.sort_unstable();
        generations.dedup();
        Ok(generations)
    }

    fn snapshot_create(&self, name: &str) -> Result<Box<dyn SnapshotFile>> {
        let path = self.snapshot_path(name)?;
        let new = self.dir.join("snapshots").join(format!("{name}{TEMPORARY}"));
        let file = OpenOptions::new()
            .create(true)
            .truncate(true)
            .write(true)
            .open(&new)
            .map_err(Error::io(format!("create {}", new.display())))?;
        Ok(Box::new(NewSnapshot { file, new: Some(new), path }))
    }

    fn snapshot_open(&self, name: &str) -> Result<Box<dyn ReadSeekSend>> {
        let path = self.snapshot_path(name)?;
        match File::open(&path) {
            Ok(file) => Ok(Box::new(file)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                Err(Error::Missing(format!("no snapshot is called {name:?}")))
            }
            Err(source) => Err(Error::Io { what: format!("open {}", path.display()), source }),
        }
    }

    fn snapshot_list(&self) -> Result<Vec<SnapshotInfo>> {
        let dir = self.dir.join("snapshots");
        let mut names = file_names(&dir)?;
        names.retain(|name| check_snapshot_name(name).is_ok());
        names.sort();
        names
            .into_iter()
            .map(|name| {
                let path = dir.join(&name);
                let bytes =
                    fs::metadata(&path).map_err(Error::io(format!("read the size of {}", path.display())))?.len();
                Ok(SnapshotInfo { name, bytes })
            })
            .collect()
    }

    fn snapshot_remove(&self, name: &str) -> Result<()> {
        remove_file(&self.snapshot_path(name)?)?;
        sync_dir(&self.dir.join("snapshots"))
    }

    fn keys(&self) -> DiskKeys {
        self.keys.clone()
    }

    fn rewrite_log(&self, log: &LogStore) -> Result<()> {
        let new = self.dir.join(format!("{LOG_FILE}{TEMPORARY}"));
        remove_file(&new)?;
        let file = File::create_new(&new).map_err(Error::io(format!("create {}", new.display())))?;
        log.move_tables(file, &|| {
            fs::rename(&new, self.dir.join(LOG_FILE)).map_err(Error::io(format!("rename {}", new.display())))?;
            sync_dir(&self.dir)
        })
    }

    fn usage(&self) -> DiskUsage {
        let stores = file_names(&self.dir).unwrap_or_default().into_iter().filter(|name| generation_of(name).is_some());
        DiskUsage {
            log_bytes: fs::metadata(self.dir.join(LOG_FILE)).map_or(0, |file| file.len())
                + tree_bytes(&self.dir.join(SEGMENTS_DIR)),
            rows_bytes: stores.map(|name| tree_bytes(&self.dir.join(name))).sum(),
            snapshot_bytes: tree_bytes(&self.dir.join("snapshots")),
        }
    }

    fn free_bytes(&self) -> Option<u64> {
        free_bytes(&self.dir)
    }
}

pub(crate) fn free_bytes(dir: &Path) -> Option<u64> {
    let volume = rustix::fs::statvfs(dir).ok()?;
    Some(volume.f_bavail.saturating_mul(volume.f_frsize))
}

/// The segments of the log in a data directory.
struct SegmentDir {
    home: PathBuf,
    syncs: Arc<AtomicU64>,
}

impl SegmentDir {
    fn dir(&self) -> PathBuf {
        self.home.join(SEGMENTS_DIR)
    }

    fn file(&self, number: u32, is_new: bool) -> Result<SegmentFile> {
        let path = self.dir().join(number.to_string());
        let file = OpenOptions::new().read(true).write(true).create_new(is_new).open(&path);
        let file = file.map_err(Error::io(format!("open {}", path.display())))?;
        Ok(Box::new(CountedFile { file, syncs: self.syncs.clone() }))
    }
}

impl SegmentFiles for SegmentDir {
    fn create(&self, number: u32) -> Result<SegmentFile> {
        let dir = self.dir();
        if number == 1 || !dir.exists() {
            private_dir().create(&dir).map_err(Error::io(format!("create {}", dir.display())))?;
            sync_dir(&self.home)?;
        }
        let file = self.file(number, true)?;
        sync_dir(&dir)?;
        Ok(file)
    }

    fn open(&self, number: u32) -> Result<SegmentFile> {
        self.file(number, false)
    }

    fn remove(&self, number: u32) -> Result<()> {
        // Not synced, because appends would wait. A segment that returns is removed at the next start.
        remove_file(&self.dir().join(number.to_string()))
    }

    fn list(&self) -> Result<Vec<u32>> {
        if !self.dir().exists() {
            return Ok(Vec::new());
        }
        Ok(file_names(&self.dir())?.iter().filter_map(|name| name.parse().ok()).collect())
    }
}

/// A snapshot file under its temporary name.
struct NewSnapshot {
    file: File,
    new: Option<PathBuf>,
    path: PathBuf,
}

impl Write for NewSnapshot {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

impl Seek for NewSnapshot {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.file.seek(to)
    }
}

impl SnapshotFile for NewSnapshot {
    fn finish(mut self: Box<Self>) -> Result<()> {
        let Some(new) = self.new.take() else {
            return Ok(());
        };
        self.file.sync_all().map_err(Error::io(format!("sync {}", new.display())))?;
        fs::rename(&new, &self.path).map_err(Error::io(format!("rename {}", new.display())))?;
        self.path.parent().map_or(Ok(()), sync_dir)
    }
}

impl Drop for NewSnapshot {
    fn drop(&mut self) {
        if let Some(new) = self.new.take()
            && let Err(error) = fs::remove_file(&new)
        {
            tracing::warn!(path = %new.display(), %error, "unfinished snapshot not removed");
        }
    }
}

/// Disk space used by all files below a directory, in bytes. Files that are removed meanwhile do
/// not count.
fn tree_bytes(dir: &Path) -> u64 {
    let Ok(items) = fs::read_dir(dir) else {
        return 0;
    };
    items
        .flatten()
        .map(|item| match item.metadata() {
            Ok(metadata) if metadata.is_dir() => tree_bytes(&item.path()),
            // Counts allocated blocks instead of file lengths, because journals are sparse files.
            Ok(metadata) => metadata.blocks() * 512,
            Err(_) => 0,
        })
        .sum()
}

fn generation_of(name: &str) -> Option<u64> {
    let numbers = name.strip_prefix("rows-")?;
    let (generation, edition) = numbers.split_once('.').unwrap_or((numbers, "0"));
    edition.parse::<u64>().and(generation.parse()).ok()
}

fn file_names(dir: &Path) -> Result<Vec<String>> {
    let context = || format!("list {}", dir.display());
    fs::read_dir(dir)
        .map_err(Error::io(context()))?
        .map(|item| {
            let item = item.map_err(Error::io(context()))?;
            Ok(item.file_name().to_string_lossy().into_owned())
        })
        .collect()
}

fn remove_file(path: &Path) -> Result<()> {
    match fs::remove_file(path) {
        Ok(()) => Ok(()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(source) => Err(Error::Io { what: format!("remove {}", path.display()), source }),
    }
}
