//! Merges sorted files where fjall's worker falls behind.
//!
//! fjall runs one compaction for each flush, on the fullest level. A large keyspace with random keys
//! needs more, so flushed memtables collect. At 30 of them fjall halts the writer, and without a flush
//! no compaction ends that (fjall 3.1, `check_write_halt`).

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread::JoinHandle,
    time::Duration,
};

use fjall::{Database, Keyspace};
use lsm_tree::AbstractTree;

use super::MERGED_MEMTABLES;

/// Maximum number of flushed memtables that are left to fjall's worker.
const UNMERGED_MAX: usize = MERGED_MEMTABLES as usize * 3 / 2;
/// fjall halts the writer at the next sealed memtable.
const SEALED_MAX: usize = 3;
/// Pause after each attempt, which does nothing while the worker has the same files.
const PAUSE: Duration = Duration::from_millis(5);

pub(super) fn is_behind(keyspace: &Keyspace) -> bool {
    keyspace.tree.l0_run_count() > UNMERGED_MAX
}

/// Whether the next commit may have to wait for a merge.
pub(super) fn may_halt(keyspace: &Keyspace) -> bool {
    is_behind(keyspace) || keyspace.tree.sealed_memtable_count() >= SEALED_MAX
}

#[derive(Default)]
pub(super) struct Merger {
    thread: Option<JoinHandle<()>>,
    stop: Arc<AtomicBool>,
}

impl Merger {
    pub(super) fn is_running(&self) -> bool {
        self.thread.as_ref().is_some_and(|thread| !thread.is_finished())
    }

    /// Starts a thread that merges until no keyspace is behind. It needs all of them, because a halted
    /// writer cannot start another.
    pub(super) fn start(&mut self, database: Database, keyspaces: Vec<Keyspace>) {
        let stop = Arc::clone(&self.stop);
        let started = std::thread::Builder::new().name("rows-merge".into()).spawn(move || {
            while !stop.load(Ordering::Acquire)
                && let Some(last) = keyspaces.iter().max_by_key(|one| one.tree.l0_run_count())
                && is_behind(last)
            {
                let unread_seqno = database.supervisor.snapshot_tracker.get_seqno_safe_to_gc();
                if let Err(error) = last.tree.compact(last.config.compaction_strategy.clone(), unread_seqno) {
                    // The worker meets a lasting error too, and stops the store.
                    return warn(&error);
                }
                std::thread::sleep(PAUSE);
            }
        });
        self.thread = started.inspect_err(warn).ok();
    }

    pub(super) fn stop(&mut self) {
        self.stop.store(true, Ordering::Release);
        if let Some(thread) = self.thread.take() {
            // The panic hook has reported a panic of the thread.
            thread.join().ok();
        }
    }
}

fn warn(error: &impl std::fmt::Display) {
    tracing::warn!(%error, "files of the rows not merged; retrying at the next commit");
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
            if let Some(thread) = rows.writer.lock().merger.thread.take() {
                thread.join().unwrap();
            }
            assert!(!is_behind(&index), "{} runs before flush {flush}", index.tree.l0_run_count());
            rows.flush(Index);
        }
        rows.commit(Batch::new(flush + 1)).unwrap();
        assert!((ROWS..(flush + 1) * ROWS).all(|number| rows.get(Index, &key(number)).unwrap().is_some()));
    }
}
