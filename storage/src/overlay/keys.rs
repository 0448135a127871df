//! Filters that show which idempotency keys certainly do not exist.
//!
//! Every write looks up its idempotency key before it is decided, and again when it is applied, on
//! each node and in each existing bucket. Almost always the key is new. Each bucket therefore has a
//! [`Filter`] of its keys. A key that is not in the filter needs no lookup in the runs, in the
//! store's memory or on disk.
//!
//! Buckets that existed when the store was opened are read once in the background. Until this is
//! finished, their keys are always looked up. A filter cannot forget a key. That suits a bucket,
//! whose rows are only removed all at once.

use std::{
    collections::BTreeMap,
    ops::Bound,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Instant,
};

use super::filter::{Filter, KeyHead};
use crate::{error::Result, keyspaces::Keyspace, rows::RowView};

/// Number of keys read in the background between two pauses. Each pause is as long as the reading
/// took.
const READ_AT_ONCE: usize = 4_096;

/// The keys of one Outcomes bucket.
#[derive(Default)]
pub(super) struct BucketKeys {
    /// Keys written since the store was opened.
    written: Filter,
    /// Keys that were in the store when it was opened.
    found: Filter,
    /// Whether `found` contains all keys that were in the store.
    is_complete: AtomicBool,
}

impl BucketKeys {
    /// Adds a key whose row is about to be published. Only one thread may call this at a time.
    pub(super) fn wrote(&self, head: KeyHead) {
        self.written.insert(head);
    }

    /// Whether certainly no row has this key.
    pub(super) fn lacks(&self, head: KeyHead) -> bool {
        self.is_complete.load(Ordering::Acquire) && !self.written.may_hold(head) && !self.found.may_hold(head)
    }

    /// Reads the keys of a bucket from a view, until finished or stopped. After an error the filter
    /// stays incomplete, so keys are always looked up.
    fn learn(&self, view: &dyn RowView, bucket: u32, stop: &AtomicBool) -> Result<()> {
        let mut rows = view.scan(Keyspace::Outcomes(bucket), Bound::Unbounded, Bound::Unbounded, false);
        loop {
            let begun = Instant::now();
            for _ in 0..READ_AT_ONCE {
                match rows.next() {
                    Some(row) => self.found.insert(super::run::head_of(&row?.0)),
                    None => {
                        self.is_complete.store(true, Ordering::Release);
                        return Ok(());
                    }
                }
            }
            if stop.load(Ordering::Acquire) {
                return Ok(());
            }
            std::thread::sleep(begun.elapsed());
        }
    }
}

/// The keys of all existing buckets.
pub(super) type Known = BTreeMap<u32, Arc<BucketKeys>>;

/// Creates the filter of a new bucket. It is complete because the bucket is empty.
pub(super) fn new_bucket() -> Arc<BucketKeys> {
    Arc::new(BucketKeys { is_complete: AtomicBool::new(true), ..BucketKeys::default() })
}

/// Creates the filters for the buckets of a store that was just opened, and starts a thread that
/// reads their keys.
pub(super) fn of_store(view: &Arc<dyn RowView>) -> (Arc<Known>, Option<Reader>) {
    let buckets = view.keyspaces().into_iter().filter_map(Keyspace::bucket);
    let known: Arc<Known> = Arc::new(buckets.map(|bucket| (bucket, Arc::default())).collect());
    let reader = if known.is_empty() { None } else { Reader::start(known.clone(), view.clone()) };
    (known, reader)
}

/// Background thread that reads the keys of buckets. Dropping this value stops it.
pub(super) struct Reader {
    stop: Arc<AtomicBool>,
    thread: Option<std::thread::JoinHandle<()>>,
}

impl Reader {
    /// Starts the thread. Returns `None` if that fails; keys are then always looked up.
    fn start(known: Arc<Known>, view: Arc<dyn RowView>) -> Option<Reader> {
        let stop = Arc::new(AtomicBool::new(false));
        let told = stop.clone();
        let read = move || {
            // Newest buckets first, because retries use recent keys.
            for (bucket, keys) in known.iter().rev() {
                if told.load(Ordering::Acquire) {
                    return;
                }
                if let Err(error) = keys.learn(&*view, *bucket, &told) {
                    tracing::warn!(bucket, %error, "keys of a bucket not loaded; looking up every key in the rows");
                }
            }
        };
        let thread = std::thread::Builder::new().name("agora-keys".to_owned()).spawn(read).ok()?;
        Some(Reader { stop, thread: Some(thread) })
    }

    #[cfg(test)]
    pub(super) fn wait(&mut self) {
        self.thread.take().unwrap().join().unwrap();
    }
}

impl Drop for Reader {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Release);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}
