//! Seals full memtables while fjall's worker is busy.
//!
//! Each commit to a full memtable asks the worker to seal it, through a queue of 1,000 messages. During
//! a long compaction these requests can fill the queue. When the worker then seals it, it waits
//! for room in its own queue, and nothing is flushed again (fjall 3.1, `inner_rotate_memtable`).
//! fjall slows the writer only for sealed memtables, so memory and journal would grow without limit.

use lsm_tree::AbstractTree;

use super::memtable_bytes;
use crate::rows::RowOptions;

/// fjall stops the writer at four sealed memtables of a keyspace, and five keyspaces are written at
/// a time. So the queue holds at most 20 times this number of requests.
const REQUESTS_MAX: usize = 32;

/// Counts the requests that the worker has not answered.
#[derive(Default)]
pub(super) struct Sealer {
    requests: usize,
}

impl Sealer {
    pub(super) fn after_commit<'a>(
        &mut self,
        database: &fjall::Database,
        keyspaces: impl Iterator<Item = &'a fjall::Keyspace>,
        options: &RowOptions,
    ) -> fjall::Result<()> {
        let full: Vec<_> = keyspaces
            .filter(|one| one.tree.active_memtable().size() > memtable_bytes(one.name().as_bytes(), options))
            .collect();
        self.requests = if full.is_empty() { 0 } else { self.requests + full.len() };
        if self.requests >= REQUESTS_MAX {
            self.requests = 0;
            // The worker may be in a flush, after its sync of the journal. It would write these memtables
            // too, and a power loss would leave their keyspaces ahead of the others.
            database.persist(fjall::PersistMode::SyncAll)?;
            for keyspace in full {
                keyspace.rotate_memtable()?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        fjall_rows::{MEMTABLE_BYTES_MIN, keyspace_options},
        journal_cut::{batch_ends, journal_files},
    };

    #[test]
    fn the_writer_seals_a_full_memtable_that_no_worker_seals() {
        let dir = tempfile::tempdir().unwrap();
        let database = fjall::Database::builder(dir.path()).worker_threads_unchecked(0).open().unwrap();
        let options = RowOptions { memtable_bytes: MEMTABLE_BYTES_MIN, ..RowOptions::default() };
        let keyspace = database.keyspace("feed", || keyspace_options("feed", &options)).unwrap();
        let mut sealer = Sealer::default();
        let mut sealed_after = |commits: usize, bytes: usize| {
            for _ in 0..commits {
                keyspace.insert("key", vec![7; bytes]).unwrap();
                sealer.after_commit(&database, [&keyspace].into_iter(), &options).unwrap();
            }
            keyspace.tree.sealed_memtable_count()
        };
        assert_eq!(sealed_after(2 * REQUESTS_MAX, 1), 0, "it is not full");
        assert_eq!(sealed_after(1, 1024 * 1024), 0, "a worker may still seal it");
        assert_eq!(sealed_after(REQUESTS_MAX - 1, 1), 1);

        // These inserts stay in the journal's buffer until something syncs it.
        let (_, journal) = journal_files(dir.path()).unwrap().remove(0);
        assert_eq!(batch_ends(&journal).len(), 3 * REQUESTS_MAX, "the journal's file has every sealed row");
        assert_eq!(sealed_after(2 * REQUESTS_MAX, 1), 1, "the next one is not full");
    }
}
