//! The store on disk as of one flush, with what earlier reads have found in it: [cached
//! rows](super::cache) and [gaps](super::gaps).
//!
//! Each view has its own gaps, and the next view inherits those parts that the flush has left
//! empty. The store does not count the tombstones of a scan, so a slow step is the only sign of
//! them. Its range is then *surveyed*: scanned again in the newest view, while flushes remove the
//! rows that they write from it. Time decides only which gaps are known, never a read's result.

#[cfg(test)]
mod tests;

use std::{
    collections::BTreeMap,
    ops::{Bound, Range},
    sync::{Arc, Weak},
    time::{Duration, Instant},
};

use parking_lot::{Mutex, RwLock};

use super::{
    cache::{EntityKey, RowCache},
    gaps::{KeyGap, KeyGaps, after},
    run::Run,
};
use crate::{
    error::Result,
    key::KEY_BYTES_MAX,
    keyspaces::Keyspace,
    rows::{Row, RowOptions, RowView},
};

/// Time from one row to the next from which a gap is remembered: about a thousand tombstones.
const SLOW_STEP: Duration = Duration::from_micros(200);
/// Approximate number of seeks that take as long as [`SLOW_STEP`].
const SEEKS_PER_SLOW_STEP: u32 = 8;
/// Maximum number of surveys that one scan starts, and of those in progress.
const SURVEYS_MAX: usize = 16;
/// The block cache is this many times as large as the cache of rows.
const BLOCK_CACHE_RATIO: u64 = 4;

type RowScan<'a> = Box<dyn Iterator<Item = Result<Row>> + 'a>;

pub(super) struct StoreView {
    rows: Arc<dyn RowView>,
    /// Number of flushes since `shared` was created.
    number: u64,
    gaps: RwLock<Arc<KeyGaps>>,
    shared: Arc<StoreReads>,
}

/// State that successive views share.
struct StoreReads {
    cache: RowCache,
    slow_step: Duration,
    surveys: Mutex<GapSurveys>,
}

#[derive(Default)]
struct GapSurveys {
    newest: Weak<StoreView>,
    begun: u64,
    /// For each survey in progress, the parts of its range in which no row was written since it began.
    unwritten: BTreeMap<u64, KeyGaps>,
}

fn cached_key(keyspace: Keyspace, key: &[u8]) -> Option<&EntityKey> {
    key.try_into().ok().filter(|_| keyspace == Keyspace::Entity)
}

impl StoreView {
    /// Creates a view that shares nothing with earlier ones.
    pub(super) fn new(rows: Arc<dyn RowView>, options: &RowOptions) -> Arc<Self> {
        Self::with_limits(rows, (options.cache_bytes / BLOCK_CACHE_RATIO) as usize, SLOW_STEP)
    }

    fn with_limits(rows: Arc<dyn RowView>, cache_bytes: usize, slow_step: Duration) -> Arc<Self> {
        let shared = Arc::new(StoreReads { cache: RowCache::new(cache_bytes), slow_step, surveys: Mutex::default() });
        let view = Arc::new(Self { rows, number: 0, gaps: RwLock::default(), shared });
        view.shared.surveys.lock().newest = Arc::downgrade(&view);
        view
    }

    /// Returns the successor of the newest view. `rows` must be its rows with the changes of `run`,
    /// except that buckets may be missing.
    pub(super) fn followed_by(&self, rows: Arc<dyn RowView>, run: &Run) -> Arc<Self> {
        let (shared, number) = (self.shared.clone(), self.number + 1);
        shared.cache.flushed(number, run);
        let mut surveys = self.shared.surveys.lock();
        assert!(std::ptr::eq(surveys.newest.as_ptr(), self), "a view of the store has two successors");
        for parts in surveys.unwritten.values_mut() {
            *parts = parts.without(run, Duration::ZERO);
        }
        let gaps = self.gaps.read().without(run, shared.slow_step / SEEKS_PER_SLOW_STEP);
        let view = Arc::new(Self { rows, number, gaps: RwLock::new(Arc::new(gaps)), shared });
        surveys.newest = Arc::downgrade(&view);
        view
    }

    pub(super) fn is_cached(&self, keyspace: Keyspace, key: &[u8]) -> bool {
        cached_key(keyspace, key).is_some_and(|key| self.shared.cache.get(self.number, key, |_| ()).is_some())
    }

    fn scan_keys(&self, keyspace: Keyspace, keys: Range<Vec<u8>>, reverse: bool) -> SkippingScan<'_> {
        let position = if reverse { keys.end.clone() } else { keys.start.clone() };
        let gaps = self.gaps.read().clone();
        SkippingScan { view: self, gaps, keyspace, reverse, unopened: keys, open: None, position, surveys: 0 }
    }
}

impl StoreReads {
    /// Remembers a range up to its first row as a gap, if its scan is slow again. The first time may
    /// have been spent waiting for the disk or the processor.
    fn survey(&self, keyspace: Keyspace, mut keys: Range<Vec<u8>>, reverse: bool) {
        let mut surveys = self.surveys.lock();
        if keys.is_empty() || surveys.unwritten.len() >= SURVEYS_MAX {
            return;
        }
        let Some(view) = surveys.newest.upgrade() else { return };
        surveys.begun += 1;
        let number = surveys.begun;
        let whole = KeyGap { keyspace, keys: keys.clone(), saving: Duration::ZERO, number };
        surveys.unwritten.insert(number, KeyGaps(vec![whole]));
        drop(surveys);

        let begun = Instant::now();
        let first = view.scan_keys(keyspace, keys.clone(), reverse).step();
        let took = begun.elapsed();

        let mut surveys = self.surveys.lock();
        let unwritten = surveys.unwritten.remove(&number).unwrap_or_default();
        match first {
            Some(Ok((key, _))) if reverse => keys.start = after(&key),
            Some(Ok((key, _))) => keys.end = key,
            // The store has recorded any damage, and a scan that needs the range gets the error.
            Some(Err(_)) => return,
            None => {}
        }
        let Some(newest) = surveys.newest.upgrade().filter(|_| took >= self.slow_step) else { return };
        let parts = unwritten.within(keyspace, &keys);
        for part in parts {
            let keys = (&part.keys.start).max(&keys.start).clone()..(&part.keys.end).min(&keys.end).clone();
            Arc::make_mut(&mut newest.gaps.write()).add(KeyGap { keys, saving: took / parts.len() as u32, ..*part });
        }
    }
}

impl RowView for StoreView {
    fn get(&self, keyspace: Keyspace, key: &[u8]) -> Result<Option<Vec<u8>>> {
        let Some(key) = cached_key(keyspace, key) else { return self.rows.get(keyspace, key) };
        if let Some(value) = self.shared.cache.get(self.number, key, |value| value.map(<[u8]>::to_vec)) {
            return Ok(value);
        }
        self.rows.get(keyspace, key).inspect(|value| self.shared.cache.add(self.number, key, value.as_deref()))
    }

    fn scan<'a>(&'a self, keyspace: Keyspace, from: Bound<&[u8]>, to: Bound<&[u8]>, reverse: bool) -> RowScan<'a> {
        let start = match from {
            Bound::Included(key) => key.to_vec(),
            Bound::Excluded(key) => after(key),
            Bound::Unbounded => Vec::new(),
        };
        let end = match to {
            Bound::Included(key) => after(key),
            Bound::Excluded(key) => key.to_vec(),
            Bound::Unbounded => vec![u8::MAX; KEY_BYTES_MAX + 1],
        };
        Box::new(self.scan_keys(keyspace, start..end, reverse))
    }

    fn applied(&self) -> u64 {
        self.rows.applied()
    }

    fn keyspaces(&self) -> Vec<Keyspace> {
        self.rows.keyspaces()
    }
}

/// Scans the ranges between the gaps, one after the other.
struct SkippingScan<'a> {
    view: &'a StoreView,
    gaps: Arc<KeyGaps>,
    keyspace: Keyspace,
    reverse: bool,
    unopened: Range<Vec<u8>>,
    open: Option<RowScan<'a>>,
    /// The bound between the rows that were returned and the others.
    position: Vec<u8>,
    surveys: usize,
}

impl SkippingScan<'_> {
    fn step(&mut self) -> Option<Result<Row>> {
        loop {
            if let Some(row) = self.open.as_mut().and_then(Iterator::next) {
                return Some(row);
            }
            self.open = None;
            if self.unopened.is_empty() {
                return None;
            }
            let gaps = self.gaps.within(self.keyspace, &self.unopened);
            let Range { start, end } = &self.unopened;
            let (from, to, next) = match (gaps, self.reverse) {
                ([], false) => (start, end, end),
                ([], true) => (start, end, start),
                ([gap, ..], false) => (start, &gap.keys.start, &gap.keys.end),
                ([.., gap], true) => (&gap.keys.end, end, &gap.keys.start),
            };
            if from < to {
                let (from, to) = (Bound::Included(from.as_slice()), Bound::Excluded(to.as_slice()));
                self.open = Some(self.view.rows.scan(self.keyspace, from, to, self.reverse));
            }
            if self.reverse {
                self.unopened.end = next.clone();
            } else {
                self.unopened.start = next.clone();
            }
        }
    }
}

impl Iterator for SkippingScan<'_> {
    type Item = Result<Row>;

    fn next(&mut self) -> Option<Result<Row>> {
        if self.surveys == SURVEYS_MAX {
            return self.step();
        }
        let begun = Instant::now();
        let row = self.step();
        let key = match &row {
            Some(Ok((key, _))) => Some(key),
            Some(Err(_)) => return row,
            None => None,
        };
        if begun.elapsed() >= self.view.shared.slow_step {
            let keys = if self.reverse {
                key.map_or_else(|| self.unopened.start.clone(), |key| after(key))..self.position.clone()
            } else {
                self.position.clone()..key.unwrap_or(&self.unopened.end).clone()
            };
            self.surveys += 1;
            self.view.shared.survey(self.keyspace, keys, self.reverse);
        }
        if let Some(key) = key {
            self.position.clone_from(key);
            self.position.extend((!self.reverse).then_some(0));
        }
        row
    }
}
