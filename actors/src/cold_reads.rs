//! Reads the rows of entities from disk on other threads, while their host serves other entities.
//!
//! A read only brings a row into the cache of the store. The host then loads the entity from the
//! current rows, so entries that are applied during the read need no special care.

use std::{collections::VecDeque, sync::Arc};

use parking_lot::Mutex;

/// Maximum number of threads that read for one host.
const READERS_MAX: usize = 8;
/// Number of rows that a thread reads before it notifies the host, and that wait for each thread
/// before another one starts. Waking a thread costs more than a read from the system's page cache.
const ROWS_PER_READER: usize = 8;

/// The rows of one kind of entity, of which some are only on disk.
pub trait ColdRows: Send + Sync {
    /// Whether loading the entity may wait for the disk.
    fn is_cold(&self, id: u128) -> bool;

    /// Brings the entity's rows into memory. Blocks. An error is left for the load to report.
    fn warm(&self, id: u128);
}

/// The reads of one host. The host limits their number.
pub(crate) struct ColdReads {
    pub(crate) rows: Arc<dyn ColdRows>,
    notify: Box<dyn Fn(Vec<u128>) + Send + Sync>,
    queue: Mutex<ColdQueue>,
}

#[derive(Default)]
struct ColdQueue {
    ids: VecDeque<u128>,
    readers: usize,
}

impl ColdReads {
    pub(crate) fn new(rows: Arc<dyn ColdRows>, notify: Box<dyn Fn(Vec<u128>) + Send + Sync>) -> Arc<Self> {
        Arc::new(Self { rows, notify, queue: Mutex::default() })
    }

    pub(crate) fn start(self: &Arc<Self>, id: u128) {
        let mut queue = self.queue.lock();
        queue.ids.push_back(id);
        if queue.readers < READERS_MAX && queue.ids.len() > queue.readers * ROWS_PER_READER {
            queue.readers += 1;
            drop(queue);
            let reads = Arc::clone(self);
            tokio::task::spawn_blocking(move || {
                while let Some(ids) = reads.take_or_leave() {
                    ids.iter().for_each(|id| reads.rows.warm(*id));
                    (reads.notify)(ids);
                }
            });
        }
    }

    fn take_or_leave(&self) -> Option<Vec<u128>> {
        let mut queue = self.queue.lock();
        let count = queue.ids.len().min(ROWS_PER_READER);
        if count == 0 {
            queue.readers -= 1;
            return None;
        }
        Some(queue.ids.drain(..count).collect())
    }
}
