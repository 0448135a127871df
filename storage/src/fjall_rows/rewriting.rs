//! Replaces a store that is in use with a copy. Only that leaves no old value: a compaction would keep
//! fjall's journal, and stop its flushes.
//!
//! The copy is filled in the order of keys, each chunk from a new view. The writer only queues its
//! changes, so it never waits for the copy or fails with it.
//!
//! Invariant: after [`RowCopy::catch_up`], the copy equals the returned view up to the last copied key.
//! Both are read again and compared before the switch, whose one durable step is the file [`COMPLETE`].

use std::{
    cell::Cell,
    fs,
    ops::Bound::{Excluded, Unbounded},
    path::{Path, PathBuf},
    sync::{Arc, Weak},
    time::Duration,
};

use parking_lot::{Mutex, RwLock};

use super::{Dir, FjallRows, Writer, put, remove, view::FjallView};
use crate::{
    batch::{Batch, RowChange},
    dir_sync::{replace_file, sync_dir, sync_tree},
    disk_keys::DiskKeys,
    error::{Error, Result},
    keyspaces::Keyspace,
    meta::STATE,
    overlay::{Base, Run},
    rows::{RowStats, RowView, Rows},
    scrub::{STEP_ROWS, scrub_paced},
};

/// The file that makes a copy the store of its generation.
const COMPLETE: &str = "complete";
const CHUNK_BYTES: usize = 256 * 1024;
/// Maximum size of the changes that wait for the copy, in bytes. With more, the copy is discarded.
const BACKLOG_BYTES_MAX: usize = 128 * 1024 * 1024;
/// Each row is copied, and then read from both stores.
const PASSES: u64 = 3;
const READERS_PAUSE: Duration = Duration::from_millis(20);

/// Returns the number of rewrites behind `rows-7` or `rows-7.2`, or `None` for an unfinished copy.
pub(crate) fn edition_of(dir: &Path) -> Option<u64> {
    let Some(number) = dir.extension() else { return Some(0) };
    // An error must not make an older store count.
    number.to_str()?.parse().ok().filter(|_| dir.join(COMPLETE).try_exists().unwrap_or(true))
}

/// The directory that a generation has now.
pub(crate) type CurrentDir = Arc<Mutex<Weak<Dir>>>;

struct CopiedRow {
    place: (Keyspace, Vec<u8>),
    /// `None` for a removal.
    value: Option<Vec<u8>>,
    old_bytes: usize,
}

impl CopiedRow {
    fn bytes(&self) -> usize {
        size_of::<Self>() + self.place.1.len() + self.value.as_ref().map_or(0, Vec::len)
    }
}

/// The commits that the copy lacks, each with the buckets that it drops.
#[derive(Default)]
struct Backlog {
    commits: Vec<(Vec<CopiedRow>, Vec<u32>)>,
    bytes: usize,
}

pub(crate) struct RewritableRows {
    store: RwLock<Arc<FjallRows>>,
    /// Held during every commit. `None` unless a copy is being made and can still be completed.
    backlog: Mutex<Option<Backlog>>,
    /// Held during a whole rewrite.
    turn: Mutex<()>,
    keys: DiskKeys,
    pub(crate) dir: CurrentDir,
}

impl RewritableRows {
    pub(crate) fn new(store: FjallRows, keys: DiskKeys) -> Self {
        let dir = Arc::new(Mutex::new(Arc::downgrade(&store.dir)));
        Self { store: RwLock::new(Arc::new(store)), backlog: Mutex::new(None), turn: Mutex::new(()), keys, dir }
    }

    fn store(&self) -> Arc<FjallRows> {
        self.store.read().clone()
    }

    fn switch_to_copy(&self, dir: &Path, pace: &dyn Fn(u8) -> Result<()>) -> Result<()> {
        let old = self.store();
        let rows_to_read = PASSES * old.stats().rows_approximate.max(1);
        let rows_read = Cell::new(0);
        let advance = |rows: u64| {
            rows_read.set(rows_read.get() + rows);
            pace((100 * rows_read.get() / rows_to_read).min(99) as u8)
        };

        let store = FjallRows::create(dir, &old.options)?.encrypted_with(self.keys.current())?;
        store.note_level(old.get(Keyspace::Meta, STATE)?.as_deref());
        let mut copy = RowCopy { original: self, store, last: None, is_whole: false };
        *self.backlog.lock() = Some(Backlog::default());
        while !copy.is_whole {
            advance(copy.add_chunk()?)?;
        }
        copy.compare(&|| advance(STEP_ROWS))?;

        sync_tree(dir)?;
        dir.parent().map_or(Ok(()), sync_dir)?;
        copy.catch_up()?;
        copy.take_over()
    }
}

fn queue<'a>(slot: &mut Option<Backlog>, changes: impl Iterator<Item = RowChange<'a>>, dropped: &[u32]) {
    let Some(backlog) = slot else { return };
    let rows = Vec::from_iter(changes.map(|change| CopiedRow {
        place: (change.keyspace, change.key().to_vec()),
        value: change.value().map(<[u8]>::to_vec),
        old_bytes: change.old_bytes,
    }));

    backlog.bytes += rows.iter().map(CopiedRow::bytes).sum::<usize>();
    backlog.commits.push((rows, dropped.to_vec()));
    slot.take_if(|backlog| backlog.bytes > BACKLOG_BYTES_MAX);
}

fn overtaken() -> Error {
    Error::Missing("the rows change faster than they can be copied".to_owned())
}

/// A store that is filled like one that receives a snapshot.
struct RowCopy<'a> {
    original: &'a RewritableRows,
    store: FjallRows,
    last: Option<(Keyspace, Vec<u8>)>,
    is_whole: bool,
}

impl RowCopy<'_> {
    fn catch_up(&self) -> Result<FjallView> {
        let mut slot = self.original.backlog.lock();
        let backlog = slot.as_mut().map(std::mem::take).ok_or_else(overtaken)?;
        let view = FjallView::lasting(&self.original.store())?;
        drop(slot);

        self.apply(backlog, &view)?;
        Ok(view)
    }

    fn apply(&self, backlog: Backlog, result: &FjallView) -> Result<()> {
        for (mut rows, dropped) in backlog.commits {
            rows.retain(|row| self.is_whole || Some(&row.place) <= self.last.as_ref());
            self.write(&rows)?;
            if !dropped.is_empty() {
                self.store.delete_buckets(&dropped)?;
            }
        }

        // A bucket exists even without rows.
        self.store.with_buckets(result.keyspaces().into_iter().filter_map(Keyspace::bucket), 0).map(drop)
    }

    fn write(&self, rows: &[CopiedRow]) -> Result<()> {
        let mut writer = self.store.writer.lock();
        let handles = self.store.with_buckets(rows.iter().filter_map(|row| row.place.0.bucket()), 0)?;
        let mut out = self.store.new_batch(rows.len()).compressing();

        let Writer { key, value, .. } = &mut *writer;
        for row in rows {
            let handle = handles.get(row.place.0).expect("all buckets were created");
            let name = self.store.stored_key(row.place.0, &row.place.1);
            match &row.value {
                Some(bytes) => put(&mut out, handle, &name, bytes, row.old_bytes, key, value),
                None => remove(&mut out, handle, &name, row.old_bytes, key),
            }
        }
        self.store.commit_ingested(out, &mut writer, &handles)
    }

    /// Returns the number of rows that it has copied.
    fn add_chunk(&mut self) -> Result<u64> {
        let view = self.catch_up()?;
        let mut rows = Vec::new();
        let mut bytes = 0;
        'chunk: for keyspace in view.keyspaces() {
            let from = match &self.last {
                Some((reached, _)) if keyspace < *reached => continue,
                Some((reached, key)) if keyspace == *reached => Excluded(key.as_slice()),
                _ => Unbounded,
            };
            for row in view.scan(keyspace, from, Unbounded, false) {
                let (key, value) = row?;
                let row = CopiedRow { place: (keyspace, key), value: Some(value), old_bytes: 0 };
                bytes += row.bytes();
                rows.push(row);
                if bytes >= CHUNK_BYTES {
                    break 'chunk;
                }
            }
        }

        self.write(&rows)?;
        self.last = rows.last().map(|row| row.place.clone());
        self.is_whole = bytes < CHUNK_BYTES;
        Ok(rows.len() as u64)
    }

    fn compare(&self, pace: &dyn Fn() -> Result<()>) -> Result<()> {
        let original = self.catch_up()?;
        let copy = FjallView::lasting(&self.store)?;

        let step = || self.catch_up().and_then(|_| pace());
        if scrub_paced(&original, &step)?.keyspaces != scrub_paced(&copy, &step)?.keyspaces {
            return Err(Error::Missing("the copy of the rows differs from them: check the disk".to_owned()));
        }
        Ok(())
    }

    /// No commit happens meanwhile, so a crash finds the same rows in either store.
    fn take_over(self) -> Result<()> {
        let original = self.original;
        let mut slot = original.backlog.lock();
        let view = FjallView::lasting(&original.store())?;
        self.apply(slot.take().ok_or_else(overtaken)?, &view)?;
        self.store.ingest_finish(view.applied())?;

        let mark = self.store.dir.path.join(COMPLETE);
        replace_file(&mark, &[]).inspect_err(|_| drop(fs::remove_file(&mark)))?;
        *original.dir.lock() = Arc::downgrade(&self.store.dir);
        *original.store.write() = Arc::new(self.store);
        Ok(())
    }
}

fn next_dir(dir: &Path) -> Result<PathBuf> {
    let edition = edition_of(dir).ok_or_else(|| Error::Missing(format!("{} lacks {COMPLETE}", dir.display())))?;
    Ok(dir.with_extension((edition + 1).to_string()))
}

fn remove_copy(dir: &Path) -> Result<()> {
    if dir.exists() {
        fs::remove_dir_all(dir).map_err(Error::io(format!("remove {}", dir.display())))?;
    }
    dir.parent().map_or(Ok(()), sync_dir)
}

impl Base for RewritableRows {
    fn next(&self) -> u64 {
        self.store().next()
    }

    fn commit_run(&self, run: &Run, applied: u64) -> Result<()> {
        let mut backlog = self.backlog.lock();
        queue(&mut backlog, run.changes(), &run.dropped);
        self.store().commit_run(run, applied).inspect_err(|_| *backlog = None)
    }

    fn rewrite_files(&self, pace: &dyn Fn(u8) -> Result<()>, switched: &dyn Fn() -> Result<()>) -> Result<()> {
        let _turn = self.turn.lock();
        let old = self.store();
        if old.next() == 0 {
            return Err(Error::OutOfOrder("rewrite of rows without a commit".into()));
        }

        let dir = next_dir(&old.dir.path)?;
        remove_copy(&dir)?;
        if let Err(error) = self.switch_to_copy(&dir, pace) {
            *self.backlog.lock() = None;
            return remove_copy(&dir).and(Err(error));
        }
        old.dir.remove_with_last_reader();
        switched()?;

        // This thread deletes the files, so that no request has to.
        while Arc::strong_count(&old) > 1 || Arc::strong_count(&old.dir) > 1 {
            std::thread::sleep(READERS_PAUSE);
            pace(99)?;
        }
        Ok(())
    }
}

impl Rows for RewritableRows {
    fn get(&self, keyspace: Keyspace, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.store().get(keyspace, key)
    }

    fn view(&self) -> Result<Box<dyn RowView>> {
        self.store().view()
    }

    fn commit(&self, batch: Batch) -> Result<()> {
        let mut backlog = self.backlog.lock();
        queue(&mut backlog, batch.changes(), &batch.dropped);
        self.store().commit(batch).inspect_err(|_| *backlog = None)
    }

    fn applied(&self) -> u64 {
        self.store().applied()
    }

    fn sync(&self) -> Result<u64> {
        self.store().sync()
    }

    fn ingest(&self, rows: Vec<(Keyspace, Vec<u8>, Vec<u8>)>) -> Result<()> {
        self.store().ingest(rows)
    }

    fn ingest_finish(&self, applied: u64) -> Result<()> {
        self.store().ingest_finish(applied)
    }

    fn key_id(&self) -> Option<u32> {
        self.store().data_key.as_ref().map(|key| key.id())
    }

    fn stats(&self) -> RowStats {
        self.store().stats()
    }

    fn is_throttled(&self) -> bool {
        self.store().is_throttled()
    }

    fn damage(&self) -> Option<String> {
        self.store().damage()
    }
}
