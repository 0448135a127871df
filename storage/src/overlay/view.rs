//! One consistent state of all rows: the store on disk as of the last flush, and the newer runs in
//! memory.

use std::{cmp::Ordering, collections::BTreeSet, iter::Peekable, ops::Bound, sync::Arc};

use super::{
    keys::Known,
    run::{Probe, Run, RunSlot},
    stack::RunStack,
    stored::StoreView,
};
use crate::{
    error::Result,
    keyspaces::Keyspace,
    mem_rows::{owned, range_is_empty},
    rows::{Row, RowView},
};

/// The state that readers see. It is never changed, only replaced.
#[derive(Clone)]
pub(super) struct OverlayState {
    /// View of the store on disk. It contains none of the runs.
    pub(super) base: Arc<StoreView>,
    /// Runs that a flush is writing to the store. Empty if there is no flush.
    pub(super) frozen: RunStack,
    /// Runs committed after the last flush began.
    pub(super) active: RunStack,
    /// Filters with the keys of all Outcomes buckets.
    pub(super) keys: Arc<Known>,
    /// Applied index plus one.
    pub(super) version: u64,
}

impl OverlayState {
    /// Returns a state in which the store contains everything committed.
    pub(super) fn without_runs(base: Arc<StoreView>, keys: Arc<Known>, version: u64) -> Self {
        Self { base, frozen: RunStack::default(), active: RunStack::default(), keys, version }
    }

    /// All runs, newest first.
    fn runs(&self) -> impl Iterator<Item = &Run> {
        self.active.runs.iter().rev().chain(self.frozen.runs.iter().rev()).map(|run| &**run)
    }

    fn find(&self, keyspace: Keyspace, probe: &Probe<'_>) -> Option<Option<&[u8]>> {
        self.active.find(keyspace, probe).or_else(|| self.frozen.find(keyspace, probe))
    }

    /// Whether a bucket is dropped, although the runs or the store still have its rows.
    pub(super) fn is_dropped(&self, keyspace: Keyspace) -> bool {
        keyspace.bucket().is_some_and(|bucket| self.runs().any(|run| run.dropped.contains(&bucket)))
    }

    pub(super) fn get(&self, keyspace: Keyspace, key: &[u8]) -> Result<Option<Vec<u8>>> {
        let probe = Probe::new(key);
        if let Keyspace::Outcomes(bucket) = keyspace
            && self.keys.get(&bucket).is_none_or(|keys| keys.lacks(probe.head))
        {
            return Ok(None);
        }
        match self.find(keyspace, &probe) {
            Some(found) => Ok(found.map(<[u8]>::to_vec)),
            None => self.base.get(keyspace, key),
        }
    }

    pub(super) fn is_in_memory(&self, keyspace: Keyspace, key: &[u8]) -> bool {
        self.base.is_cached(keyspace, key) || self.find(keyspace, &Probe::new(key)).is_some()
    }

    /// Memory used by the runs that are not being flushed, in bytes.
    pub(super) fn active_bytes(&self) -> usize {
        self.active.runs.iter().map(|run| run.bytes()).sum()
    }

    /// Memory used by all runs, in bytes, including those being flushed.
    pub(super) fn bytes(&self) -> usize {
        self.runs().map(Run::bytes).sum()
    }

    /// Number of changes in all runs.
    pub(super) fn rows(&self) -> usize {
        self.runs().map(Run::rows).sum()
    }
}

/// A view of one state.
pub(super) struct OverlayView(pub(super) Arc<OverlayState>);

impl RowView for OverlayView {
    fn get(&self, keyspace: Keyspace, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.0.get(keyspace, key)
    }

    fn scan<'a>(
        &'a self,
        keyspace: Keyspace,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        reverse: bool,
    ) -> Box<dyn Iterator<Item = Result<Row>> + 'a> {
        if range_is_empty(&owned(from), &owned(to)) || self.0.is_dropped(keyspace) {
            return Box::new(std::iter::empty());
        }
        let base = self.0.base.scan(keyspace, from, to, reverse);
        let cursor = |run: &'a Run| RunCursor { run, left: run.range(keyspace, from, to), reverse };
        let cursors: Vec<RunCursor<'a>> = self.0.runs().map(cursor).filter(|cursor| !cursor.left.is_empty()).collect();
        if cursors.is_empty() {
            return base;
        }
        Box::new(Merged { base: base.peekable(), cursors, reverse })
    }

    fn applied(&self) -> u64 {
        self.0.version.saturating_sub(1)
    }

    fn keyspaces(&self) -> Vec<Keyspace> {
        let all: BTreeSet<Keyspace> =
            self.0.base.keyspaces().into_iter().chain(self.0.runs().flat_map(Run::keyspaces)).collect();
        all.into_iter().filter(|keyspace| !self.0.is_dropped(*keyspace)).collect()
    }
}

/// The part of a run between two bounds that was not returned yet.
struct RunCursor<'a> {
    run: &'a Run,
    left: &'a [RunSlot],
    reverse: bool,
}

impl<'a> RunCursor<'a> {
    fn next(&self) -> Option<&'a RunSlot> {
        if self.reverse { self.left.last() } else { self.left.first() }
    }

    fn key(&self) -> Option<&'a [u8]> {
        self.next().map(|slot| self.run.key(slot))
    }

    fn advance(&mut self) {
        let kept = if self.reverse { self.left.split_last() } else { self.left.split_first() };
        self.left = kept.map_or(&[], |(_, left)| left);
    }
}

/// Iterator over the rows of the store and of the runs, merged in key order.
struct Merged<'a> {
    base: Peekable<Box<dyn Iterator<Item = Result<Row>> + 'a>>,
    /// One cursor per run, newest run first.
    cursors: Vec<RunCursor<'a>>,
    reverse: bool,
}

fn is_before(one: &[u8], other: &[u8], reverse: bool) -> bool {
    one.cmp(other) == if reverse { Ordering::Greater } else { Ordering::Less }
}

impl Iterator for Merged<'_> {
    type Item = Result<Row>;

    fn next(&mut self) -> Option<Result<Row>> {
        loop {
            // Finds the first key of all runs, in the newest run that contains it.
            let mut first: Option<(&[u8], usize)> = None;
            for (at, cursor) in self.cursors.iter().enumerate() {
                let Some(key) = cursor.key() else { continue };
                if first.is_none_or(|(best, _)| is_before(key, best, self.reverse)) {
                    first = Some((key, at));
                }
            }
            let Some((key, at)) = first else { return self.base.next() };
            match self.base.peek() {
                Some(Err(_)) => return self.base.next(),
                Some(Ok((below, _))) if is_before(below, key, self.reverse) => return self.base.next(),
                Some(Ok((below, _))) if below == key => {
                    self.base.next();
                }
                _ => {}
            }
            let found = self.cursors.get(at).and_then(|cursor| Some(cursor.run.value(cursor.next()?)?.to_vec()));
            for cursor in &mut self.cursors {
                if cursor.key() == Some(key) {
                    cursor.advance();
                }
            }
            if let Some(value) = found {
                return Some(Ok((key.to_vec(), value)));
            }
        }
    }
}
