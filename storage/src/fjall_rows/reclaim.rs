//! Frees the disk space of rows that were removed from the start of the feed.
//!
//! From a full level, fjall moves down the files that overlap the least. In the feed these are always
//! those with new rows, so tombstones do not reach the rows that they remove. The only other merge
//! that fjall offers is that of a whole keyspace. Its worker may have to wait for it, so the size of
//! such a merge is limited.

use std::{ops::RangeInclusive, thread::JoinHandle};

use lsm_tree::AbstractTree;

/// Sizes of a feed that is merged, in bytes on disk. fjall itself merges a smaller one as a whole.
const MERGED_BYTES: RangeInclusive<u64> = 256 << 20..=4 << 30;
/// A merge starts at one tombstone in this many entries, which is when a third of the rows is removed.
const ENTRIES_PER_TOMBSTONE: u64 = 4;

pub(super) struct Reclaimer {
    merged_bytes: RangeInclusive<u64>,
    merge: Option<JoinHandle<()>>,
    /// Tombstones after the last attempt. They are not counted, so a failure is not repeated at once.
    tombstones_left: u64,
}

impl Default for Reclaimer {
    fn default() -> Self {
        Self { merged_bytes: MERGED_BYTES, merge: None, tombstones_left: 0 }
    }
}

impl Reclaimer {
    pub(super) fn after_commit(&mut self, feed: &fjall::Keyspace) {
        if self.merge.as_ref().is_some_and(|merge| !merge.is_finished()) {
            return;
        }
        let (tombstones, bytes) = (feed.tree.tombstone_count(), feed.disk_space());
        if self.merge.take().is_some() || tombstones < self.tombstones_left {
            self.tombstones_left = tombstones;
        }
        let is_due = (tombstones - self.tombstones_left) * ENTRIES_PER_TOMBSTONE >= feed.approximate_len() as u64;
        if !is_due || bytes < *self.merged_bytes.start() {
            return;
        }
        self.tombstones_left = tombstones;
        let free_bytes = rustix::fs::statvfs(feed.path()).map_or(0, |disk| disk.f_bavail.saturating_mul(disk.f_frsize));
        if !self.merged_bytes.contains(&bytes) || free_bytes < 2 * bytes {
            tracing::warn!(bytes, free_bytes, "feed too large to compact; replace this node to free its space");
            return;
        }
        let feed = feed.clone();
        let merge = move || match feed.major_compact() {
            Ok(()) => tracing::info!(bytes_before = bytes, bytes = feed.disk_space(), "feed compacted"),
            Err(error) => tracing::warn!(%error, "feed not compacted; retrying after further removals"),
        };
        let started = std::thread::Builder::new().name("rows-reclaim".into()).spawn(merge);
        self.merge = started.inspect_err(|error| tracing::warn!(%error, "compaction of the feed not started")).ok();
    }

    /// Waits for a merge in progress.
    pub(super) fn finish(&mut self) {
        if let Some(merge) = self.merge.take() {
            // The panic hook has reported a panic of the thread.
            merge.join().ok();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::ops::{Bound::Unbounded, Range};

    use crate::{Batch, Keyspace, RowOptions, RowView, Rows, fjall_rows::FjallRows};

    /// Removes some of 1,000 rows, and returns the percentage of their disk space that is still used.
    fn percent_left(removed: u32, bytes_max: u64) -> u64 {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("rows");
        let rows = FjallRows::create(&path, &RowOptions::default()).unwrap();
        rows.writer.lock().reclaimer.merged_bytes = 1..=bytes_max;
        let feed_bytes = |rows: &FjallRows| rows.handles.read().feed.keyspace.disk_space();
        let write = |keys: Range<u32>, change: fn(&mut Batch, [u8; 4], &[u8])| {
            let mut batch = Batch::new(rows.applied() + 1);
            for key in keys.map(u32::to_be_bytes) {
                let noise = (0..190).flat_map(|at| crate::row_hash(Keyspace::Feed, &key, &[at]).to_le_bytes());
                change(&mut batch, key, &noise.collect::<Vec<u8>>());
            }
            rows.commit(batch).unwrap();
            let view = rows.view().unwrap();
            rows.flush(Keyspace::Feed);
            view
        };
        let count = |view: Box<dyn RowView>| view.scan(Keyspace::Feed, Unbounded, Unbounded, false).flatten().count();
        let old = write(0..1_000, |batch, key, value| batch.insert(Keyspace::Feed, key, value));
        let before = feed_bytes(&rows);
        write(0..removed, |batch, key, value| batch.remove(Keyspace::Feed, key, value));
        write(1_000..1_001, |batch, key, value| batch.insert(Keyspace::Feed, key, value));
        rows.writer.lock().reclaimer.finish();
        assert_eq!(count(old), 1_000);
        drop(rows);
        let rows = FjallRows::open(&path, &RowOptions::default(), 3).unwrap().unwrap();
        assert_eq!(count(rows.view().unwrap()), 1_001 - removed as usize);
        100 * feed_bytes(&rows) / before
    }

    // cockroachdb/pebble#3881: tombstones stayed in the lowest levels.
    #[test]
    fn a_trimmed_feed_is_merged_if_that_frees_much_and_takes_a_limited_time() {
        assert_eq!(percent_left(600, u64::MAX), 40);
        assert!(percent_left(100, u64::MAX) >= 100);
        assert!(percent_left(600, 1_000) >= 100);
    }
}
