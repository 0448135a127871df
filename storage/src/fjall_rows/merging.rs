//! Merges the sorted files that fjall's worker leaves.
//!
//! fjall runs one compaction for each flush, on the fullest level. A large keyspace with random keys
//! needs more, so flushed memtables collect. At 30 of them fjall halts the writer, and without a flush
//! no compaction ends that (fjall 3.1, `check_write_halt`). The worker never merges
//! [tiers](super::tiers), and is not notified of [direct files](super::direct_files).

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread::JoinHandle,
    time::Duration,
};

use fjall::{Database, Keyspace};
use lsm_tree::{AbstractTree, SeqNo};

use super::{
    MERGED_MEMTABLES,
    tiers::{self, TIER_LEVELS, is_tiered},
};

/// Maximum number of flushed memtables that are left to fjall's worker.
const UNMERGED_MAX: usize = MERGED_MEMTABLES as usize * 3 / 2;
/// fjall halts the writer at the next sealed memtable.
const SEALED_MAX: usize = 3;
/// Pause after each attempt, which does nothing while the worker has the same files.
const PAUSE: Duration = Duration::from_millis(5);

fn is_behind(keyspace: &Keyspace) -> bool {
    keyspace.tree.l0_run_count() > UNMERGED_MAX
}

/// Whether the next commit may have to wait for a merge.
pub(super) fn may_halt(keyspace: &Keyspace) -> bool {
    is_behind(keyspace) || keyspace.tree.sealed_memtable_count() >= SEALED_MAX
}

/// The threads that merge: one for all keyspaces with levels, and one for each tier. A merge in the
/// last tier may take a minute, and must not delay the others. A thread runs only while it has
/// work.
#[derive(Default)]
pub(super) struct Merger {
    levels: MergeThread,
    tiers: [MergeThread; TIER_LEVELS.len()],
}

impl Merger {
    /// Whether the files of the feed may be changing.
    pub(super) fn is_running(&self) -> bool {
        self.levels.is_running()
    }

    /// Starts the merges that are due, and calls `before_levels` before those that may touch the
    /// feed. Each thread gets all of its keyspaces, because a halted writer cannot start another.
    ///
    /// # Errors
    /// That of an earlier merge. Repeating it could fill the disk with unfinished files.
    pub(super) fn start_due<'a>(
        &mut self,
        database: &Database,
        keyspaces: impl Iterator<Item = &'a Keyspace>,
        before_levels: impl FnOnce(),
    ) -> lsm_tree::Result<()> {
        let (buckets, levelled): (Vec<_>, Vec<_>) =
            keyspaces.cloned().partition(|one| is_tiered(one.name().as_bytes()));
        for (thread, level) in self.tiers.iter_mut().zip(TIER_LEVELS) {
            if thread.is_free()? && buckets.iter().any(|bucket| tiers::is_due(bucket, level)) {
                let buckets = buckets.clone();
                thread.start(database, move |unread_seqno| {
                    let Some(full) = buckets.iter().find(|bucket| tiers::is_due(bucket, level)) else {
                        return Ok(false);
                    };
                    tiers::merge(full, level, unread_seqno).map(|()| true)
                });
            }
        }

        if self.levels.is_free()? && levelled.iter().any(is_behind) {
            before_levels();
            let mut unsettled = None;
            self.levels.start(database, move |unread_seqno| merge_level(&levelled, &mut unsettled, unread_seqno));
        }
        Ok(())
    }

    pub(super) fn stop(&mut self) {
        self.tiers.iter_mut().chain([&mut self.levels]).for_each(MergeThread::stop);
    }

    #[cfg(test)]
    pub(super) fn wait(&mut self) {
        self.tiers.iter_mut().chain([&mut self.levels]).for_each(|thread| thread.join().unwrap());
    }
}

/// Runs one merge in the keyspace with the most unmerged files. If none is behind, it continues in
/// `unsettled`, where the last merge may have overfilled a level. Returns false if nothing is left.
fn merge_level(keyspaces: &[Keyspace], unsettled: &mut Option<usize>, unread_seqno: SeqNo) -> lsm_tree::Result<bool> {
    let behind = (0..keyspaces.len()).filter(|at| is_behind(&keyspaces[*at]));
    let Some(at) = behind.max_by_key(|at| keyspaces[*at].tree.l0_run_count()).or(*unsettled) else {
        return Ok(false);
    };
    let keyspace = &keyspaces[at];
    let before = keyspace.tree.current_version().id();
    keyspace.tree.compact(keyspace.config.compaction_strategy.clone(), unread_seqno)?;
    *unsettled = (keyspace.tree.current_version().id() != before).then_some(at);
    Ok(true)
}

#[derive(Default)]
struct MergeThread {
    thread: Option<JoinHandle<lsm_tree::Result<()>>>,
    stop: Arc<AtomicBool>,
}

impl MergeThread {
    fn is_running(&self) -> bool {
        self.thread.as_ref().is_some_and(|thread| !thread.is_finished())
    }

    fn is_free(&mut self) -> lsm_tree::Result<bool> {
        if self.is_running() { Ok(false) } else { self.join().map(|()| true) }
    }

    /// Calls `step` until it returns false, with the sequence number below which no view reads.
    fn start(&mut self, database: &Database, mut step: impl FnMut(SeqNo) -> lsm_tree::Result<bool> + Send + 'static) {
        let stop = Arc::clone(&self.stop);
        let database = database.clone();
        let started = std::thread::Builder::new().name("rows-merge".into()).spawn(move || {
            while !stop.load(Ordering::Acquire) && step(database.supervisor.snapshot_tracker.get_seqno_safe_to_gc())? {
                std::thread::sleep(PAUSE);
            }
            Ok(())
        });
        let warn = |error: &_| tracing::warn!(%error, "files of the rows not merged; retrying at the next commit");
        self.thread = started.inspect_err(warn).ok();
    }

    fn join(&mut self) -> lsm_tree::Result<()> {
        // The panic hook has reported a panic of the thread.
        self.thread.take().and_then(|thread| thread.join().ok()).unwrap_or(Ok(()))
    }

    fn stop(&mut self) {
        self.stop.store(true, Ordering::Release);
        // The next start repeats a merge that has failed.
        self.join().ok();
    }
}

#[cfg(test)]
mod tests {
    use fjall::{KeyspaceCreateOptions, compaction::Leveled};

    use super::*;
    use crate::{
        Batch,
        Keyspace::Index,
        RowOptions, Rows,
        fjall_rows::{FjallRows, open_database},
    };

    const ROWS: u64 = 64;

    fn key(number: u64) -> [u8; 8] {
        number.wrapping_mul(0x9e37_79b9_7f4a_7c15).to_be_bytes()
    }

    #[test]
    fn a_store_that_needs_several_merges_for_each_flush_keeps_writing() {
        let (dir, options) = (tempfile::tempdir().unwrap(), RowOptions::default());
        // With files this small, megabytes fill as many levels as gigabytes do in a shop.
        let levels = Leveled::default().with_l0_threshold(MERGED_MEMTABLES).with_table_target_size(8 * 1024);
        let small_files = || KeyspaceCreateOptions::default().compaction_strategy(Arc::new(levels));
        open_database(dir.path(), &options).unwrap().keyspace("index", small_files).unwrap();
        let rows = FjallRows::create(dir.path(), &options).unwrap();
        let index = rows.handles.read().index.keyspace.clone();
        let mut flush = 0;
        let mut throttles = 0;
        // Timing decides when the worker is first seen behind. Each level sets it further back.
        while throttles < 3 {
            flush += 1;
            assert!(flush < 300, "the worker alone kept up");
            let mut batch = Batch::new(flush);
            (0..ROWS).for_each(|row| batch.insert(Index, key(flush * ROWS + row), vec![7; 1_000]));
            rows.commit(batch).unwrap();
            throttles += u32::from(rows.is_throttled());
            rows.writer.lock().merger.wait();
            assert!(!is_behind(&index), "{} runs before flush {flush}", index.tree.l0_run_count());
            rows.flush(Index);
        }
        rows.commit(Batch::new(flush + 1)).unwrap();
        assert!((ROWS..(flush + 1) * ROWS).all(|number| rows.get(Index, &key(number)).unwrap().is_some()));
    }
}
