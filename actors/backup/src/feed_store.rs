//! The archive of the feed as a running node uses it. Any thread may read it, so a store that hangs
//! must hold up only the readers of old events, and only briefly.

use std::{
    collections::VecDeque,
    sync::{Arc, mpsc},
    thread,
    time::{Duration, Instant},
};

use agora_apply::archive::{FeedSegment, SegmentStore, unavailable};
use agora_storage::{Result, rows::Row};
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::{error::ArchiveError, repository::Repository};

/// Maximum size of the segments in memory, in bytes.
const CACHE_BYTES_MAX: u64 = 32 << 20;
/// Approximate memory of a row besides its key and value, in bytes. It is most of a page of lists.
const ROW_BYTES: u64 = 64;
/// Maximum number of segments in memory.
const CACHED_MAX: usize = 1_024;
/// Maximum number of concurrent downloads.
const FETCHES_MAX: usize = 32;
/// Maximum number of threads that download a segment or wait for one.
const READERS_MAX: usize = 128;
const FETCH_TIMEOUT: Duration = Duration::from_secs(10);
/// Time after a failure of the store in which reads fail at once.
const FAILURE_PAUSE: Duration = Duration::from_secs(2);

pub(crate) struct FeedStore {
    repository: Repository,
    /// The one that was used last comes first.
    cache: Mutex<VecDeque<(FeedSegment, Arc<Vec<Row>>)>>,
    readers: Arc<Semaphore>,
    /// A segment's hash selects one, so its other readers wait and then find it in the cache.
    turns: [Mutex<()>; FETCHES_MAX],
    /// False for a directory of this node alone, in which no other would find a new segment.
    is_shared: bool,
    failure: Mutex<Option<(Instant, String)>>,
}

impl FeedStore {
    pub(crate) fn new(repository: Repository, is_shared: bool) -> Self {
        let (readers, turns) = (Arc::new(Semaphore::new(READERS_MAX)), Default::default());
        Self { repository, cache: Mutex::default(), readers, turns, is_shared, failure: Mutex::default() }
    }

    fn cached(&self, segment: &FeedSegment) -> Option<Arc<Vec<Row>>> {
        let mut cache = self.cache.lock();
        let at = cache.iter().position(|(known, _)| known == segment)?;
        let found = cache.remove(at)?;
        cache.push_front(found.clone());
        Some(found.1)
    }

    fn fetch(&self, segment: FeedSegment, permit: OwnedSemaphorePermit) -> Result<Vec<Row>> {
        if let Some((_, reason)) = self.failure.lock().as_ref().filter(|(at, _)| at.elapsed() < FAILURE_PAUSE) {
            return Err(unavailable(reason));
        }
        let (repository, (sender, receiver)) = (self.repository.clone(), mpsc::sync_channel(1));
        let download = move || {
            let _permit = permit;
            // The reader may have timed out.
            let _ = sender.send(repository.feed_rows(&segment));
        };
        thread::Builder::new().name("agora-feed".into()).spawn(download).map_err(unavailable)?;
        let received = receiver.recv_timeout(FETCH_TIMEOUT);
        let rows = received.unwrap_or_else(|_| Err(ArchiveError::failed("the backup store does not respond")));
        if let Err(ArchiveError::Failed(reason)) = &rows {
            *self.failure.lock() = Some((Instant::now(), reason.clone()));
        }
        rows.map_err(unavailable)
    }

    fn load(&self, segment: &FeedSegment) -> Result<Arc<Vec<Row>>> {
        let busy = || unavailable("too many requests read it: try again");
        let permit = Arc::clone(&self.readers).try_acquire_owned().map_err(|_| busy())?;
        let _turn =
            self.turns[usize::from(segment.hash[0]) % FETCHES_MAX].try_lock_for(FETCH_TIMEOUT).ok_or_else(busy)?;
        if let Some(rows) = self.cached(segment) {
            return Ok(rows);
        }
        let rows = Arc::new(self.fetch(*segment, permit)?);
        let mut cache = self.cache.lock();
        let mut bytes = segment.bytes + ROW_BYTES * rows.len() as u64;
        cache.retain(|(known, known_rows)| {
            bytes += known.bytes + ROW_BYTES * known_rows.len() as u64;
            let is_replaced = known_rows.first().map(|row| &row.0) == rows.first().map(|row| &row.0);
            !is_replaced && bytes <= CACHE_BYTES_MAX
        });
        cache.push_front((*segment, Arc::clone(&rows)));
        cache.truncate(CACHED_MAX);
        Ok(rows)
    }
}

impl SegmentStore for FeedStore {
    fn read(&self, segment: &FeedSegment) -> Result<Arc<Vec<Row>>> {
        if let Some(rows) = self.cached(segment) {
            return Ok(rows);
        }
        agora_actors::block_in_place(|| self.load(segment))
    }

    fn read_once(&self, segment: &FeedSegment) -> Result<Vec<Row>> {
        self.repository.feed_rows(segment).map_err(unavailable)
    }

    fn write(&self, segments: &[(FeedSegment, Vec<u8>)]) -> Result<()> {
        if !self.is_shared {
            return Err(unavailable("it can only be read: set backup.store, and copy feed/ from backup.dir there"));
        }
        thread::scope(|scope| {
            let mut uploads = Vec::new();
            for (segment, content) in segments {
                let upload = || self.repository.put_feed(segment, content).map_err(unavailable);
                uploads.push(thread::Builder::new().spawn_scoped(scope, upload).map_err(unavailable)?);
            }
            uploads
                .into_iter()
                .try_for_each(|upload| upload.join().map_err(|_| unavailable("an upload has panicked"))?)
        })
    }
}

/// The archive in whichever store is in force.
pub struct CurrentFeed(Mutex<Arc<dyn SegmentStore>>);

impl CurrentFeed {
    pub fn new(store: Arc<dyn SegmentStore>) -> Self {
        Self(Mutex::new(store))
    }

    pub fn replace(&self, store: Arc<dyn SegmentStore>) {
        *self.0.lock() = store;
    }

    fn store(&self) -> Arc<dyn SegmentStore> {
        Arc::clone(&self.0.lock())
    }
}

impl SegmentStore for CurrentFeed {
    fn read(&self, segment: &FeedSegment) -> Result<Arc<Vec<Row>>> {
        self.store().read(segment)
    }

    fn read_once(&self, segment: &FeedSegment) -> Result<Vec<Row>> {
        self.store().read_once(segment)
    }

    fn write(&self, segments: &[(FeedSegment, Vec<u8>)]) -> Result<()> {
        let store = self.store();
        store.write(segments)?;

        // The former store may have been copied without these segments.
        if Arc::ptr_eq(&store, &self.store()) { Ok(()) } else { Err(unavailable("its store has changed: try again")) }
    }
}
