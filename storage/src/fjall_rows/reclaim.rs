//! Frees the disk space of a trimmed feed, by deleting the sorted files that have no rows left.
//!
//! From a full level, fjall moves down the files that overlap the least. In the feed these are those
//! with new rows, so tombstones do not reach the rows that they remove. A merge of the whole feed
//! would stop all flushes for minutes, and fjall accepts no compaction strategies but its own.
//!
//! Invariant: no read can tell whether a file was deleted. Its range has no row in the files
//! themselves, whatever becomes of the journal, and none of its tombstones hides a remaining value.
//! Files with a marker stay: fjall replays the journal after the highest sequence number of all
//! files.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread::JoinHandle,
    time::{Duration, Instant},
};

use fjall::{Database, PersistMode};
use lsm_tree::{AbstractTree, SeqNo, Table, Tree};

use super::Handle;
use crate::{keyspaces::Keyspaces, row_format::MARKER};

/// Maximum number of files that are deleted in one pause of fjall's worker.
const FILES_MAX: usize = 16;
/// Maximum time for the worker to reach its pause, in milliseconds.
const PAUSE_WAIT_MS_MAX: usize = 200;
/// Each search reads from every file, so a long feed is searched less often.
const SEARCHED_FILES_PER_SECOND: u64 = 100;

/// Runs one [`FeedSweep`] at a time on a thread of its own.
#[derive(Default)]
pub(super) struct Reclaimer {
    sweep: Option<JoinHandle<Vec<EmptyFile>>>,
    /// Files that were found while the worker was busy.
    waiting: Vec<EmptyFile>,
    /// fjall's version of the feed's files at the last search.
    searched: Option<u64>,
    next_search: Option<Instant>,
    stop: Arc<AtomicBool>,
}

struct FeedSweep {
    database: Database,
    feed: fjall::Keyspace,
    meta: fjall::Keyspace,
    stop: Arc<AtomicBool>,
}

/// A file whose range has no rows.
struct EmptyFile {
    id: u64,
    /// The files within that range when it was scanned.
    covered: Vec<u64>,
}

impl Reclaimer {
    pub(super) fn after_commit(&mut self, database: &Database, handles: &Keyspaces<Handle>) {
        if self.sweep.as_ref().is_some_and(|sweep| !sweep.is_finished()) {
            return;
        }
        self.join();
        let (feed, meta) = (&handles.feed.keyspace, &handles.meta.keyspace);
        let has_work = if self.waiting.is_empty() {
            let version = feed.tree.current_version().id();
            self.next_search.is_none_or(|next| next <= Instant::now())
                && self.searched.replace(version) != Some(version)
                && feed.tree.tombstone_count() > 0
        } else {
            is_idle(database, meta)
        };
        if !has_work {
            return;
        }
        let pause = Duration::from_secs(feed.table_count() as u64 / SEARCHED_FILES_PER_SECOND);
        self.next_search = Some(Instant::now() + pause);
        let sweep =
            FeedSweep { database: database.clone(), feed: feed.clone(), meta: meta.clone(), stop: self.stop.clone() };
        let waiting = std::mem::take(&mut self.waiting);
        let started = std::thread::Builder::new().name("rows-reclaim".into()).spawn(move || {
            let found = if waiting.is_empty() { sweep.search() } else { Ok(waiting) };
            found.and_then(|files| sweep.delete(files)).inspect_err(warn).unwrap_or_default()
        });
        self.sweep = started.inspect_err(warn).ok();
    }

    fn join(&mut self) {
        if let Some(sweep) = self.sweep.take() {
            // The panic hook has reported a panic of the thread.
            self.waiting = sweep.join().unwrap_or_default();
        }
    }

    pub(super) fn stop(&mut self) {
        self.stop.store(true, Ordering::Release);
        self.join();
    }
}

/// Whether fjall's worker would begin a flush of Meta at once.
fn is_idle(database: &Database, meta: &fjall::Keyspace) -> bool {
    database.active_compactions() + database.outstanding_flushes() + meta.tree.sealed_memtable_count() == 0
}

fn warn(error: &impl std::fmt::Display) {
    tracing::warn!(%error, "space of the trimmed feed not freed; retrying after its next flush");
}

/// Returns the ids of the files within the range of `file`, which fjall deletes with it. Returns `None`
/// if that could uncover a value, or if older files should be deleted first.
fn covered_by(file: &Table, newest_first: &[Table]) -> Option<Vec<u64>> {
    let is_covered = |other: &Table| file.metadata.key_range.contains_range(&other.metadata.key_range);
    let covered = newest_first.iter().enumerate().filter(|(_, one)| is_covered(one));
    let ids = covered.map(|(at, one)| {
        let may_hide = |older: &Table| {
            older.metadata.item_count > older.tombstone_count()
                && older.metadata.key_range.overlaps_with_key_range(&one.metadata.key_range)
                && (one.id() == file.id() || !is_covered(older))
        };
        (one.tombstone_count() == 0 || !newest_first[at + 1..].iter().any(may_hide)).then(|| one.id())
    });
    ids.collect()
}

impl FeedSweep {
    fn files(&self) -> Vec<Table> {
        self.feed.tree.current_version().iter_tables().cloned().collect()
    }

    fn search(&self) -> fjall::Result<Vec<EmptyFile>> {
        // In this order, the scans see everything in `files`, and nothing that is only in memory.
        let files = self.files();
        let state = self.feed.tree.get_version_history_lock().latest_version();
        let seqno = self.feed.tree.get_highest_persisted_seqno().map_or(0, |highest| highest + 1);
        let mut empty = Vec::new();
        for file in files.iter().rev() {
            if empty.len() == FILES_MAX || self.stop.load(Ordering::Acquire) {
                break;
            }
            let (first, last) = (file.metadata.key_range.min(), file.metadata.key_range.max());
            if **first == *MARKER || self.feed.tree.contains_key(last, SeqNo::MAX)? {
                continue;
            }
            let Some(covered) = covered_by(file, &files) else { continue };
            if Tree::create_internal_range(state.clone(), &(first.clone()..=last.clone()), seqno, None)
                .next_back()
                .transpose()?
                .is_none()
            {
                empty.push(EmptyFile { id: file.id(), covered });
            }
        }
        Ok(empty)
    }

    /// Deletes files, or returns them if the worker is busy.
    ///
    /// fjall deletes by range, so no compaction may put other files into a range after its check.
    /// The only worker is therefore given a flush of Meta, whose lock is held here.
    fn delete(&self, empty: Vec<EmptyFile>) -> fjall::Result<Vec<EmptyFile>> {
        if empty.is_empty() || !is_idle(&self.database, &self.meta) {
            return Ok(empty);
        }
        let _pause = self.meta.tree.get_flush_lock();
        let has_taken_flush = |_| {
            std::thread::sleep(Duration::from_millis(1));
            self.database.outstanding_flushes() == 0
        };
        if !self.meta.rotate_memtable()? || !(0..PAUSE_WAIT_MS_MAX).any(has_taken_flush) {
            // The worker may be paused in an earlier flush of Meta, after its sync of the journal. It would
            // write this memtable too, and a power loss would leave Meta ahead of the other keyspaces.
            self.database.persist(PersistMode::SyncAll)?;
            return Ok(empty);
        }
        // Direct files are added without the worker, but under this lock.
        let _no_new_files = self.feed.tree.get_flush_lock();
        for EmptyFile { id, covered } in empty {
            let files = self.files();
            if let Some(file) = files.iter().find(|file| file.id() == id)
                && covered_by(file, &files).is_some_and(|now| now.iter().all(|id| covered.contains(id)))
            {
                let keys = &file.metadata.key_range;
                self.feed.tree.drop_range(keys.min().clone()..=keys.max().clone())?;
            }
        }
        Ok(Vec::new())
    }
}

#[cfg(test)]
mod tests {
    use std::{
        collections::BTreeMap,
        fs::{self, File},
        io::{self, Read},
        ops::{Bound::Unbounded, Range},
        path::Path,
    };

    use lsm_tree::{
        compaction::{Leveled, MoveDown},
        config::BlockSizePolicy,
    };
    use proptest::{collection::vec, prelude::*};

    use super::*;
    use crate::{
        Batch, Keyspace, RowOptions, RowView, Rows,
        fjall_rows::{FjallRows, keyspace_options, open_database},
        journal_cut,
        rows::Row,
    };

    const FILE_BYTES: u64 = 8_000;

    type FeedRows = BTreeMap<Vec<u8>, Vec<u8>>;

    /// A feed in files of a few rows, and the rows that it must have.
    struct SmallFiles {
        rows: FjallRows,
        model: FeedRows,
        /// The index and the rows of each commit, by its sequence number.
        commits: BTreeMap<SeqNo, (u64, FeedRows)>,
        dir: tempfile::TempDir,
    }

    fn all(view: &dyn RowView) -> FeedRows {
        view.scan(Keyspace::Feed, Unbounded, Unbounded, false).map(Result::<Row, _>::unwrap).collect()
    }

    fn key_of(number: u32) -> Vec<u8> {
        // Long keys let tombstones fill files of their own.
        [&number.to_be_bytes()[..], &noise(number.into(), 20)].concat()
    }

    fn noise(seed: u64, words: u8) -> Vec<u8> {
        (0..words).flat_map(|at| crate::row_hash(Keyspace::Feed, &seed.to_le_bytes(), &[at]).to_le_bytes()).collect()
    }

    fn copy_store(from: &Path, to: &Path, journal_bytes: u64) {
        if from.is_dir() {
            fs::create_dir_all(to).unwrap();
            for item in fs::read_dir(from).unwrap().map(Result::unwrap) {
                copy_store(&item.path(), &to.join(item.file_name()), journal_bytes);
            }
        } else if let Ok(file) = File::open(from) {
            // A file that is no longer used may be gone by now.
            let bytes = if from.extension().is_some_and(|end| end == "jnl") { journal_bytes } else { u64::MAX };
            io::copy(&mut file.take(bytes), &mut File::create(to).unwrap()).unwrap();
        }
    }

    impl SmallFiles {
        fn new() -> Self {
            let dir = tempfile::tempdir().unwrap();
            let path = dir.path().join("rows");
            let options = RowOptions::default();
            // A file has at least one block.
            let small_blocks = || keyspace_options("feed", &options).data_block_size_policy(BlockSizePolicy::all(4096));
            open_database(&path, &options).unwrap().keyspace("feed", small_blocks).unwrap();
            let rows = FjallRows::create(&path, &options).unwrap();
            Self { rows, model: BTreeMap::new(), commits: BTreeMap::new(), dir }
        }

        fn feed(&self) -> fjall::Keyspace {
            self.rows.handles.read().feed.keyspace.clone()
        }

        /// Commits while the sweep of the previous commit may be running. Some rows have continuations.
        fn commit(&mut self, removed: Range<u32>, written: Range<u32>) {
            let mut batch = Batch::new(self.rows.applied() + 1);
            for key in removed.chain(written.clone()).map(key_of) {
                self.model.remove(&key).inspect(|old| batch.remove(Keyspace::Feed, &key, old));
            }
            for number in written {
                let value = noise(batch.applied() << 32 | u64::from(number), if number % 8 == 0 { 200 } else { 60 });
                batch.insert(Keyspace::Feed, key_of(number), &value);
                self.model.insert(key_of(number), value);
            }
            let applied = batch.applied();
            crate::overlay::Base::commit_run(&self.rows, &crate::overlay::Run::of(batch), applied).unwrap();
            self.commits.insert(self.feed().tree.get_highest_seqno().unwrap(), (applied, self.model.clone()));
        }

        /// Waits for the sweep first, because it pauses only fjall's own compactions.
        fn flush_and_compact(&self) {
            self.rows.writer.lock().reclaimer.join();
            self.rows.flush(Keyspace::Feed);
            let levels = Arc::new(Leveled::default().with_l0_threshold(1).with_table_target_size(FILE_BYTES));
            let feed = self.feed();
            for _ in 0..4 {
                // `Leveled` moves a full level into an empty one, but a debug build of lsm-tree 3.1 panics first:
                // "next level should be disjoint" is false of an empty level.
                let bytes = |level: u8| feed.tree.current_version().level(level.into()).unwrap().size();
                while let Some(full) = (1..6).find(|level| bytes(*level) > FILE_BYTES && bytes(level + 1) == 0) {
                    feed.tree.compact(Arc::new(MoveDown(full, full + 1)), 0).unwrap();
                }
                feed.tree.compact(levels.clone(), 0).unwrap();
            }
        }

        /// Waits until the sweep has deleted one of this many files, or has ended.
        fn deletes_one_of(&self, files: usize) -> bool {
            let is_sweeping = || self.rows.writer.lock().reclaimer.sweep.as_ref().is_some_and(|one| !one.is_finished());
            while is_sweeping() && self.feed().table_count() == files {
                std::thread::sleep(Duration::from_micros(100));
            }
            self.feed().table_count() < files
        }

        /// Opens the files as a kill would leave them now, and as a power loss would: with a journal that
        /// ends at the last flush.
        fn check_after_crashes(&self) {
            let (path, copies) = (self.dir.path().join("rows"), tempfile::tempdir().unwrap());
            let (killed, unpowered) = (copies.path().join("killed"), copies.path().join("unpowered"));
            let handles = self.rows.handles.read().clone();
            let trees = [&handles.feed.keyspace.tree, &handles.meta.keyspace.tree];
            let frozen = trees.map(AbstractTree::get_version_history_lock);
            let ends = journal_cut::batch_ends(&journal_cut::journal_files(&path).unwrap()[0].1);
            copy_store(&path, &killed, ends.last().unwrap().0);
            drop(frozen);
            let flushed = trees.into_iter().filter_map(AbstractTree::get_highest_persisted_seqno).max().unwrap();
            let (flushed, last) = (&self.commits[&flushed], self.commits.values().next_back().unwrap());
            copy_store(&killed, &unpowered, ends[flushed.0 as usize].0);
            for (copy, (index, model)) in [(killed, last), (unpowered, flushed)] {
                let rows =
                    FjallRows::open(&copy, &RowOptions::default(), &Default::default(), *index).unwrap().unwrap();
                assert!(all(&*rows.view().unwrap()) == *model, "{} at index {index}", copy.display());
            }
        }

        fn check_after_restart(self) {
            let Self { rows, model, dir, .. } = self;
            let applied = rows.sync().unwrap();
            drop(rows);
            let rows = FjallRows::open(&dir.path().join("rows"), &RowOptions::default(), &Default::default(), applied)
                .unwrap()
                .unwrap();
            assert!(all(&*rows.view().unwrap()) == model);
        }
    }

    // cockroachdb/pebble#3881: tombstones stayed in the lowest levels.
    #[test]
    fn the_files_of_trimmed_rows_are_deleted_and_an_old_view_keeps_them() {
        let mut store = SmallFiles::new();
        store.commit(0..0, 0..500);
        store.rows.flush(Keyspace::Feed);
        store.feed().tree.major_compact(FILE_BYTES, 0).unwrap();
        let (old, before, files) = (store.rows.view().unwrap(), store.model.clone(), store.feed().table_count());
        store.commit(0..400, 200..201);
        store.rows.flush(Keyspace::Feed);
        let has_shrunk = (0..10_000).any(|_| {
            store.commit(0..0, 500..501);
            std::thread::sleep(Duration::from_millis(5));
            store.feed().table_count() < files / 3
        });
        assert!(has_shrunk && all(&*old) == before && all(&*store.rows.view().unwrap()) == store.model);
        drop(old);
        store.check_after_crashes();
        store.check_after_restart();
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 6, max_shrink_iters: 0, ..ProptestConfig::default() })]

        #[test]
        fn no_row_is_lost_and_no_removed_row_returns(steps in vec((0..300_u32, 0..150_u32, 0..300_u32, 0..60_u32), 12)) {
            let mut store = SmallFiles::new();
            store.commit(0..0, 0..300);
            for (removed, removed_count, written, written_count) in steps {
                let files = store.feed().table_count();
                store.commit(removed..removed + removed_count, 0..0);
                store.commit(0..0, written..written + written_count);
                if store.deletes_one_of(files) {
                    store.check_after_crashes();
                }
                store.flush_and_compact();
                prop_assert!(all(&*store.rows.view().unwrap()) == store.model);
            }
            store.check_after_restart();
        }
    }
}
