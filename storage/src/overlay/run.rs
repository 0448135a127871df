//! A sorted run: the changes of one or more batches in key order, with only the newest change of
//! each key.
//!
//! A run keeps the buffers of its batches and adds a sorted index over them. Merging two runs
//! merges their indexes. Rows are therefore never copied, neither by a commit nor by a merge, and
//! need no allocation of their own.

use std::{cmp::Ordering, ops::Bound, sync::Arc};

use crate::{
    batch::{Batch, RowChange},
    keyspaces::Keyspace,
};

/// Position of a change in the buffers, with the beginning of its key. Comparing the beginnings is
/// almost always enough to order two changes.
#[derive(Clone, Copy)]
pub(super) struct RunSlot {
    /// The first 24 bytes of the key, big-endian. Shorter keys are padded with zeros.
    head: [u64; 3],
    buffer: u32,
    at: u32,
    /// Length of the value, or [`REMOVED`].
    value_bytes: u32,
    old_bytes: u32,
    key_bytes: u32,
    /// Whether the row did not exist before the run.
    is_new: bool,
}

impl RunSlot {
    /// A row that a run both inserts and removes needs no tombstone.
    fn has_effect(&self) -> bool {
        !self.is_new || self.value_bytes != REMOVED
    }
}

const REMOVED: u32 = u32::MAX;
/// Memory that a buffer needs in addition to its bytes: its header, its reference counts and the
/// allocator's overhead.
const BUFFER_BYTES: usize = 80;

/// Changes in key order, by keyspace.
#[derive(Default)]
pub(crate) struct Run {
    buffers: Vec<Arc<Vec<u8>>>,
    /// Sorted by keyspace.
    spaces: Vec<(Keyspace, Vec<RunSlot>)>,
    /// The buckets that are dropped after the changes.
    pub(crate) dropped: Vec<u32>,
    /// Approximate memory used by buffers and slots, in bytes.
    bytes: usize,
}

/// A key to search for.
pub(super) struct Probe<'a> {
    pub(super) head: [u64; 3],
    pub(super) key: &'a [u8],
}

impl<'a> Probe<'a> {
    pub(super) fn new(key: &'a [u8]) -> Probe<'a> {
        Probe { head: head_of(key), key }
    }
}

/// The first 24 bytes of a key, padded with zeros.
pub(super) fn head_of(key: &[u8]) -> [u64; 3] {
    let mut bytes = [0; 24];
    let known = key.len().min(24);
    bytes[..known].copy_from_slice(&key[..known]);
    let (words, _) = bytes.as_chunks();
    std::array::from_fn(|at| u64::from_be_bytes(words[at]))
}

impl Run {
    /// Creates a run from one batch.
    pub(crate) fn of(mut batch: Batch) -> Run {
        let dropped = std::mem::take(&mut batch.dropped);
        let (mut buffer, ops) = batch.into_parts();
        // The buffer began with the size of the previous batch's. The allocator would not shrink it
        // by less than half, so it is copied.
        if buffer.capacity() > buffer.len() + buffer.len() / 8 {
            buffer = buffer.to_vec();
        }
        let mut spaces: Vec<(Keyspace, Vec<RunSlot>)> = Vec::with_capacity(6);
        for op in &ops {
            let key = &buffer[op.at + 1..op.at + 1 + op.key_bytes];
            // These conversions cannot overflow: batches are far smaller than 4 GiB, and values are
            // limited by `VALUE_BYTES_MAX`.
            let slot = RunSlot {
                head: head_of(key),
                buffer: 0,
                at: op.at as u32,
                value_bytes: op.value_bytes.map_or(REMOVED, |bytes| bytes as u32),
                old_bytes: op.old_bytes as u32,
                key_bytes: op.key_bytes as u32,
                is_new: op.is_new,
            };
            match spaces.iter_mut().find(|(keyspace, _)| *keyspace == op.keyspace) {
                Some((_, slots)) => slots.push(slot),
                None => spaces.push((op.keyspace, vec![slot])),
            }
        }
        spaces.sort_unstable_by_key(|(keyspace, _)| *keyspace);
        let mut run = Run { buffers: vec![Arc::new(buffer)], spaces: Vec::new(), dropped, bytes: 0 };
        for (_, slots) in &mut spaces {
            // The sort is stable, so the later of two changes to one key wins.
            slots.sort_by(|a, b| run.order(a, b));
            slots.dedup_by(|later, first| {
                let is_same = run.order(first, later) == Ordering::Equal;
                if is_same {
                    *first = RunSlot { old_bytes: first.old_bytes, is_new: first.is_new, ..*later };
                }
                is_same
            });
            slots.retain(RunSlot::has_effect);
        }
        run.spaces = spaces;
        run.bytes = run.measured();
        run
    }

    /// Merges two runs. If both changed a key, the newer change wins. `newer` must not write to a
    /// bucket that `older` drops.
    pub(crate) fn merge(older: &Run, newer: &Run) -> Run {
        let buffers: Vec<Arc<Vec<u8>>> = older.buffers.iter().chain(&newer.buffers).cloned().collect();
        let spaces = Vec::with_capacity(older.spaces.len().max(newer.spaces.len()));
        let mut run = Run { buffers, spaces, dropped: [&older.dropped[..], &newer.dropped].concat(), bytes: 0 };
        let shift = older.buffers.len() as u32;
        let moved = |slot: &RunSlot| RunSlot { buffer: slot.buffer + shift, ..*slot };
        let (mut left, mut right) = (older.spaces.iter().peekable(), newer.spaces.iter().peekable());
        loop {
            let order = match (left.peek(), right.peek()) {
                (Some((one, _)), Some((other, _))) => one.cmp(other),
                (Some(_), None) => Ordering::Less,
                (None, Some(_)) => Ordering::Greater,
                (None, None) => break,
            };
            let one = if order.is_le() { left.next() } else { None };
            let other = if order.is_ge() { right.next() } else { None };
            let space = match (one, other) {
                (Some((keyspace, slots)), None) => (*keyspace, slots.clone()),
                (None, Some((keyspace, slots))) => (*keyspace, slots.iter().map(moved).collect()),
                (Some((keyspace, one)), Some((_, other))) => (*keyspace, run.merged(one, other, moved)),
                (None, None) => break,
            };
            run.spaces.push(space);
        }
        run.bytes = run.measured();
        run
    }

    fn measured(&self) -> usize {
        let buffers = self.buffers.iter().map(|buffer| buffer.capacity() + BUFFER_BYTES).sum::<usize>();
        buffers + self.rows() * size_of::<RunSlot>()
    }

    fn merged(&self, older: &[RunSlot], newer: &[RunSlot], moved: impl Fn(&RunSlot) -> RunSlot) -> Vec<RunSlot> {
        let mut slots = Vec::with_capacity(older.len() + newer.len());
        // Keys that grow with time, as those of the feed do, need no comparison each.
        let below = newer.first().map_or(0, |new| older.partition_point(|old| old.head < new.head));
        slots.extend_from_slice(&older[..below]);
        let mut older = older[below..].iter().peekable();
        for new in newer {
            let mut new = moved(new);
            while let Some(old) = older.peek() {
                match self.order(old, &new) {
                    Ordering::Less => slots.push(**old),
                    // The oldest change knows the length of the value that is in the store.
                    Ordering::Equal => (new.old_bytes, new.is_new) = (old.old_bytes, old.is_new),
                    Ordering::Greater => break,
                }
                older.next();
            }
            if new.has_effect() {
                slots.push(new);
            }
        }
        slots.extend(older);
        slots
    }

    fn order(&self, one: &RunSlot, other: &RunSlot) -> Ordering {
        one.head.cmp(&other.head).then_with(|| self.key(one).cmp(self.key(other)))
    }

    pub(super) fn key(&self, slot: &RunSlot) -> &[u8] {
        let at = slot.at as usize + 1;
        &self.buffers[slot.buffer as usize][at..at + slot.key_bytes as usize]
    }

    /// Returns the value without the store's prefix; `None` for a removal.
    pub(super) fn value(&self, slot: &RunSlot) -> Option<&[u8]> {
        let at = slot.at as usize + 2 + slot.key_bytes as usize;
        let bytes = slot.value_bytes;
        (bytes != REMOVED).then(|| &self.buffers[slot.buffer as usize][at..at + bytes as usize])
    }

    fn change<'a>(&'a self, keyspace: Keyspace, slot: &RunSlot) -> RowChange<'a> {
        let buffer = &self.buffers[slot.buffer as usize];
        let (at, value_at) = (slot.at as usize, slot.at as usize + 1 + slot.key_bytes as usize);
        let bytes = slot.value_bytes;
        RowChange {
            keyspace,
            old_bytes: slot.old_bytes as usize,
            is_new: slot.is_new,
            stored_key: &buffer[at..value_at],
            stored_value: (bytes != REMOVED).then(|| &buffer[value_at..value_at + 1 + bytes as usize]),
        }
    }

    fn slots(&self, keyspace: Keyspace) -> &[RunSlot] {
        self.spaces.iter().find(|(one, _)| *one == keyspace).map_or(&[], |(_, slots)| slots)
    }

    /// Returns the run's change to a key. The outer `None` means that the run does not change it,
    /// the inner `None` that it removes it.
    pub(super) fn find(&self, keyspace: Keyspace, probe: &Probe<'_>) -> Option<Option<&[u8]>> {
        let slots = self.slots(keyspace);
        let order = |slot: &RunSlot| slot.head.cmp(&probe.head).then_with(|| self.key(slot).cmp(probe.key));
        slots.binary_search_by(order).ok().map(|at| self.value(&slots[at]))
    }

    /// Returns the changes between two bounds.
    pub(super) fn range(&self, keyspace: Keyspace, from: Bound<&[u8]>, to: Bound<&[u8]>) -> &[RunSlot] {
        let slots = self.slots(keyspace);
        let below = |key: &[u8], or_equal: bool| {
            let head = head_of(key);
            slots.partition_point(|slot| {
                let order = slot.head.cmp(&head).then_with(|| self.key(slot).cmp(key));
                order == Ordering::Less || (or_equal && order == Ordering::Equal)
            })
        };
        let begin = match from {
            Bound::Unbounded => 0,
            Bound::Included(key) => below(key, false),
            Bound::Excluded(key) => below(key, true),
        };
        let end = match to {
            Bound::Unbounded => slots.len(),
            Bound::Included(key) => below(key, true),
            Bound::Excluded(key) => below(key, false),
        };
        &slots[begin.min(end)..end]
    }

    /// Returns all changes, sorted by keyspace and key.
    pub(crate) fn changes(&self) -> impl Iterator<Item = RowChange<'_>> {
        self.keyspaces().flat_map(|keyspace| self.changes_of(keyspace))
    }

    pub(crate) fn changes_of(&self, keyspace: Keyspace) -> impl Iterator<Item = RowChange<'_>> {
        self.slots(keyspace).iter().map(move |slot| self.change(keyspace, slot))
    }

    /// Returns the keyspaces that the run changes, in ascending order.
    pub(crate) fn keyspaces(&self) -> impl Iterator<Item = Keyspace> + '_ {
        self.spaces.iter().map(|(keyspace, _)| *keyspace)
    }

    /// Number of changes.
    pub(crate) fn rows(&self) -> usize {
        self.spaces.iter().map(|(_, slots)| slots.len()).sum()
    }

    /// Approximate memory that the run uses, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    fn batch(index: u64, changes: &[(u8, Option<u8>)], old: &BTreeMap<Vec<u8>, Vec<u8>>) -> Batch {
        let mut batch = Batch::new(index);
        let mut now = old.clone();
        for (key, value) in changes {
            // Some keys differ only after their first 24 bytes, and one is a prefix of others.
            let key = [&[7; 30][..usize::from(*key % 30)], &[*key][..]].concat();
            match (now.get(&key).cloned(), value) {
                (None, Some(value)) => batch.insert(Keyspace::Entity, &key, vec![*value; 3]),
                (Some(old), Some(value)) => batch.replace(Keyspace::Entity, &key, &old, vec![*value; 3]),
                (Some(old), None) => batch.remove(Keyspace::Entity, &key, &old),
                (None, None) => continue,
            }
            match value {
                Some(value) => now.insert(key, vec![*value; 3]),
                None => now.remove(&key),
            };
        }
        batch
    }

    fn apply(run: &Run, rows: &mut BTreeMap<Vec<u8>, Vec<u8>>) {
        let mut last: Option<Vec<u8>> = None;
        for change in run.changes() {
            assert!(last.as_deref().is_none_or(|last| last < change.key()), "not in order");
            assert_eq!(change.old_bytes, rows.get(change.key()).map_or(0, Vec::len), "of what lies in the store");
            last = Some(change.key().to_vec());
            match change.value() {
                Some(value) => rows.insert(change.key().to_vec(), value.to_vec()),
                None => rows.remove(change.key()),
            };
        }
    }

    proptest! {
        #[test]
        fn a_merged_run_does_what_its_batches_did_one_after_the_other(
            batches in proptest::collection::vec(
                proptest::collection::vec((0u8..60, proptest::option::of(any::<u8>())), 0..30), 1..8),
            probes in proptest::collection::vec(0u8..60, 20),
        ) {
            let (mut rows, mut merged) = (BTreeMap::new(), Run::default());
            for (at, changes) in batches.iter().enumerate() {
                let run = Run::of(batch(at as u64 + 1, changes, &rows));
                let mut next = rows.clone();
                for change in run.changes() {
                    match change.value() {
                        Some(value) => next.insert(change.key().to_vec(), value.to_vec()),
                        None => next.remove(change.key()),
                    };
                }
                rows = next;
                merged = Run::merge(&merged, &run);
            }
            let mut all = BTreeMap::new();
            apply(&merged, &mut all);
            prop_assert_eq!(&all, &rows);
            for probe in probes {
                let key = [&[7; 30][..usize::from(probe % 30)], &[probe][..]].concat();
                let found = merged.find(Keyspace::Entity, &Probe::new(&key)).flatten();
                prop_assert_eq!(found, rows.get(&key).map(Vec::as_slice));
                let from = merged.range(Keyspace::Entity, Bound::Excluded(&key), Bound::Unbounded);
                let present = from.iter().filter(|slot| merged.value(slot).is_some()).count();
                prop_assert_eq!(present, rows.range(key.clone()..).filter(|(other, _)| **other != key).count());
            }
        }
    }
}
