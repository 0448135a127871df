//! The row changes of one log entry, which are committed atomically.
//!
//! A batch also computes the change of the **state digest**: a wrapping 128-bit sum over the hashes
//! of all rows outside Meta. The hash of a new row is added and that of an old row subtracted, so
//! the sum depends neither on order nor on history, and two nodes with equal rows have equal
//! digests. Subtracting requires the old value of every row that is overwritten or removed.
//! Therefore there are only two kinds of writes: rows that do not exist yet ([`Batch::insert`]),
//! and rows whose old value the caller has read ([`Batch::replace`], [`Batch::remove`]).

use std::collections::BTreeMap;

use arrayvec::ArrayVec;
use xxhash_rust::xxh3::xxh3_128;

use crate::{key::KEY_BYTES_MAX, keyspaces::Keyspace, row_format};

pub use crate::row_format::VALUE_BYTES_MAX;

/// One change, as a range of the batch's buffer. `old_bytes` is the length of the replaced value,
/// or 0 if there is none: the stores use it to remove the continuation rows of a longer old value.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Op {
    pub(crate) keyspace: Keyspace,
    /// Start in the batch's buffer, which holds in this order: [`row_format::ROW`], the key,
    /// [`row_format::WHOLE`], the value.
    pub(crate) at: usize,
    pub(crate) key_bytes: usize,
    /// `None` for a removal.
    pub(crate) value_bytes: Option<usize>,
    pub(crate) old_bytes: usize,
    /// Whether the row did not exist before.
    pub(crate) is_new: bool,
}

/// One change, as the stores read it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RowChange<'a> {
    pub(crate) keyspace: Keyspace,
    pub(crate) old_bytes: usize,
    pub(crate) is_new: bool,
    /// [`row_format::ROW`] and the key.
    pub(crate) stored_key: &'a [u8],
    /// [`row_format::WHOLE`] and the value; `None` for a removal.
    pub(crate) stored_value: Option<&'a [u8]>,
}

impl<'a> RowChange<'a> {
    pub(crate) fn key(&self) -> &'a [u8] {
        &self.stored_key[1..]
    }

    pub(crate) fn value(&self) -> Option<&'a [u8]> {
        self.stored_value.map(|stored| &stored[1..])
    }

    pub(crate) fn bytes(self) -> usize {
        self.stored_key.len() + self.stored_value.map_or(0, <[u8]>::len)
    }
}

/// Hash of a row and length of its value: all that is needed to overwrite or remove the row, and
/// cheaper to keep than its old value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RowMark {
    hash: u128,
    bytes: usize,
}

impl RowMark {
    /// Returns the mark of a stored row.
    pub fn of(keyspace: Keyspace, key: &[u8], value: &[u8]) -> RowMark {
        RowMark { hash: row_hash(keyspace, key, value), bytes: value.len() }
    }

    /// Length of the row's value, in bytes.
    pub fn bytes(&self) -> usize {
        self.bytes
    }
}

/// The row changes of one log entry, with their effect on the state digest.
///
/// All keys and values are stored consecutively in one buffer, in the format that the store on disk
/// uses for short rows. Adding a row therefore needs no allocation of its own.
#[derive(Clone, Debug)]
pub struct Batch {
    applied: u64,
    ops: Vec<Op>,
    bytes: Vec<u8>,
    pub(crate) dropped: Vec<u32>,
    digest: u128,
    bucket_digests: BTreeMap<u32, u128>,
}

impl Batch {
    /// Creates an empty batch for the entry at log index `applied`.
    pub fn new(applied: u64) -> Batch {
        Batch::with_capacity(applied, 0, 0)
    }

    /// Creates an empty batch with capacity for `rows` changes and `bytes` bytes of keys and
    /// values.
    pub fn with_capacity(applied: u64, rows: usize, bytes: usize) -> Batch {
        Batch {
            applied,
            ops: Vec::with_capacity(rows),
            bytes: Vec::with_capacity(bytes),
            dropped: Vec::new(),
            digest: 0,
            bucket_digests: BTreeMap::new(),
        }
    }

    /// Inserts a row that does not exist yet.
    ///
    /// # Panics
    /// If the key is empty or too long, if the value is too long, or if the keyspace is
    /// [`Keyspace::Meta`] (see [`Batch::put_meta`]). The same applies to [`Batch::replace`],
    /// [`Batch::put`] and [`Batch::remove`].
    pub fn insert(&mut self, keyspace: Keyspace, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) {
        self.put(keyspace, key.as_ref(), None, |out| out.extend_from_slice(value.as_ref()));
    }

    /// Overwrites a row whose value is `old`.
    pub fn replace(&mut self, keyspace: Keyspace, key: impl AsRef<[u8]>, old: &[u8], value: impl AsRef<[u8]>) {
        let mark = RowMark::of(keyspace, key.as_ref(), old);
        self.put(keyspace, key.as_ref(), Some(mark), |out| out.extend_from_slice(value.as_ref()));
    }

    /// Overwrites the row whose mark is `old`, or inserts a new row if `old` is `None`. `write`
    /// appends the new value. Returns the mark of the new row.
    pub fn put(
        &mut self,
        keyspace: Keyspace,
        key: &[u8],
        old: Option<RowMark>,
        write: impl FnOnce(&mut Vec<u8>),
    ) -> RowMark {
        check_key(keyspace, key);
        let value_bytes = self.push(keyspace, key, old.map(|old| old.bytes), Some(write));
        let value = &self.bytes[self.bytes.len() - value_bytes..];
        let mark = RowMark::of(keyspace, key, value);
        self.add_to_digest(keyspace, mark.hash.wrapping_sub(old.map_or(0, |old| old.hash)));
        mark
    }

    /// Removes a row whose value is `old`.
    pub fn remove(&mut self, keyspace: Keyspace, key: impl AsRef<[u8]>, old: &[u8]) {
        let key = key.as_ref();
        self.remove_marked(keyspace, key, RowMark::of(keyspace, key, old));
    }

    /// Removes the row whose mark is `old`.
    pub fn remove_marked(&mut self, keyspace: Keyspace, key: &[u8], old: RowMark) {
        check_key(keyspace, key);
        self.add_to_digest(keyspace, old.hash.wrapping_neg());
        self.push(keyspace, key, Some(old.bytes), None::<fn(&mut Vec<u8>)>);
    }

    /// Writes a row of Meta, whether or not it exists. Meta is not part of the state digest.
    pub fn put_meta(&mut self, key: &'static [u8], value: Vec<u8>) {
        assert!(!key.is_empty() && key.len() <= KEY_BYTES_MAX, "key of {} bytes in Meta", key.len());
        self.push(Keyspace::Meta, key, Some(0), Some(|out: &mut Vec<u8>| out.extend_from_slice(&value)));
    }

    /// Drops a whole Outcomes bucket. `digest` is the sum of its rows' hashes, which the caller
    /// maintains by adding up [`Batch::bucket_digest_delta`]. `commit` rejects a batch that also
    /// writes to this bucket.
    pub fn drop_bucket(&mut self, bucket: u32, digest: u128) {
        self.digest = self.digest.wrapping_sub(digest);
        self.dropped.push(bucket);
    }

    /// Returns the change of the state digest, to be added with wrapping.
    pub fn digest_delta(&self) -> u128 {
        self.digest
    }

    /// Returns the part of the digest change that comes from one Outcomes bucket, to be added with
    /// wrapping.
    pub fn bucket_digest_delta(&self, bucket: u32) -> u128 {
        self.bucket_digests.get(&bucket).copied().unwrap_or(0)
    }

    /// Number of changed rows.
    pub fn len(&self) -> usize {
        self.ops.len()
    }

    /// Whether the batch changes no rows. It may still drop buckets.
    pub fn is_empty(&self) -> bool {
        self.ops.is_empty()
    }

    /// Size of all keys and values, in bytes, including the prefixes that the store adds.
    pub fn bytes(&self) -> usize {
        self.bytes.len()
    }

    /// Log index of the entry that this batch applies.
    pub fn applied(&self) -> u64 {
        self.applied
    }

    /// Returns the same rows as the batch of another index, for a restore into a new lineage.
    #[must_use]
    pub fn renumbered(mut self, applied: u64) -> Batch {
        self.applied = applied;
        self
    }

    /// Returns the buffer and the changes in it, in the order in which they were made.
    pub(crate) fn into_parts(self) -> (Vec<u8>, Vec<Op>) {
        (self.bytes, self.ops)
    }

    /// Returns the Outcomes buckets to which this batch writes, in ascending order.
    pub(crate) fn buckets_written(&self) -> impl Iterator<Item = u32> + '_ {
        self.bucket_digests.keys().copied()
    }

    /// Returns the changes in the order in which they were made.
    pub(crate) fn changes(&self) -> impl Iterator<Item = RowChange<'_>> {
        self.ops.iter().map(|op| {
            let value_at = op.at + 1 + op.key_bytes;
            RowChange {
                keyspace: op.keyspace,
                old_bytes: op.old_bytes,
                is_new: op.is_new,
                stored_key: &self.bytes[op.at..value_at],
                stored_value: op.value_bytes.map(|bytes| &self.bytes[value_at..value_at + 1 + bytes]),
            }
        })
    }

    /// Appends a change; returns the length of its value.
    fn push(
        &mut self,
        keyspace: Keyspace,
        key: &[u8],
        old_bytes: Option<usize>,
        write: Option<impl FnOnce(&mut Vec<u8>)>,
    ) -> usize {
        let at = self.bytes.len();
        self.bytes.push(row_format::ROW);
        self.bytes.extend_from_slice(key);
        let value_bytes = write.map(|write| {
            self.bytes.push(row_format::WHOLE);
            let value_at = self.bytes.len();
            write(&mut self.bytes);
            let bytes = self.bytes.len() - value_at;
            assert!(bytes <= VALUE_BYTES_MAX, "value of {bytes} bytes is above the bound of {VALUE_BYTES_MAX} bytes");
            bytes
        });
        let (is_new, old_bytes) = (old_bytes.is_none(), old_bytes.unwrap_or(0));
        self.ops.push(Op { keyspace, at, key_bytes: key.len(), value_bytes, old_bytes, is_new });
        value_bytes.unwrap_or(0)
    }

    fn add_to_digest(&mut self, keyspace: Keyspace, change: u128) {
        self.digest = self.digest.wrapping_add(change);
        if let Keyspace::Outcomes(bucket) = keyspace {
            let sum = self.bucket_digests.entry(bucket).or_insert(0);
            *sum = sum.wrapping_add(change);
        }
    }
}

fn check_key(keyspace: Keyspace, key: &[u8]) {
    assert!(keyspace != Keyspace::Meta, "meta rows are written with put_meta");
    assert!(!key.is_empty() && key.len() <= KEY_BYTES_MAX, "key of {} bytes, 1 to {KEY_BYTES_MAX} allowed", key.len());
}

/// Maximum size of a row, with its key, that is hashed without an allocation, in bytes.
const HASHED_ON_STACK: usize = 512;

/// Hash of one row:
/// `xxh3_128(tag u8 ‖ bucket u32 BE (outcomes only) ‖ key length u16 LE ‖ key ‖ value)`.
///
/// The length distinguishes `("ab", "c")` from `("a", "bc")`. The digest is replicated, so this
/// function must never change.
pub fn row_hash(keyspace: Keyspace, key: &[u8], value: &[u8]) -> u128 {
    // One contiguous buffer, because hashing short inputs in one call is several times faster than
    // the streaming interface.
    let mut head = ArrayVec::<u8, 7>::new();
    head.push(keyspace.tag());
    if let Keyspace::Outcomes(bucket) = keyspace {
        head.extend(bucket.to_be_bytes());
    }
    head.extend((key.len() as u16).to_le_bytes());
    let parts = [head.as_slice(), key, value];
    let mut short = ArrayVec::<u8, HASHED_ON_STACK>::new();
    if parts.iter().all(|part| short.try_extend_from_slice(part).is_ok()) {
        xxh3_128(&short)
    } else {
        xxh3_128(&parts.concat())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn row_hash_is_over_the_documented_bytes() {
        assert_eq!(row_hash(Keyspace::Entity, b"ab", b"c"), xxh3_128(b"\x01\x02\x00abc"));
        assert_eq!(row_hash(Keyspace::Outcomes(258), b"ab", b"c"), xxh3_128(b"\x04\x00\x00\x01\x02\x02\x00abc"));
        let long = vec![7u8; 3000];
        let mut bytes = b"\x03\x01\x00k".to_vec();
        bytes.extend_from_slice(&long);
        assert_eq!(row_hash(Keyspace::Feed, b"k", &long), xxh3_128(&bytes));
    }

    #[test]
    fn golden_row_hash() {
        assert_eq!(
            format!("{:032x}", row_hash(Keyspace::Entity, b"key", b"value")),
            "dd6bf535470f8ced34a245dbbbe13818"
        );
    }

    #[test]
    fn key_and_value_do_not_run_into_each_other() {
        assert_ne!(row_hash(Keyspace::Index, b"ab", b"c"), row_hash(Keyspace::Index, b"a", b"bc"));
        assert_ne!(row_hash(Keyspace::Index, b"a", b"b"), row_hash(Keyspace::Feed, b"a", b"b"));
    }

    #[test]
    fn a_dropped_bucket_takes_its_digest_along() {
        let mut first = Batch::new(1);
        first.insert(Keyspace::Outcomes(4), *b"k1", *b"v1");
        first.insert(Keyspace::Entity, *b"e", *b"v");
        let bucket = first.bucket_digest_delta(4);
        assert_eq!(bucket, row_hash(Keyspace::Outcomes(4), b"k1", b"v1"));
        let mut second = Batch::new(2);
        second.drop_bucket(4, bucket);
        assert_eq!(first.digest_delta().wrapping_add(second.digest_delta()), row_hash(Keyspace::Entity, b"e", b"v"));
    }

    proptest! {
        #[test]
        fn the_digest_is_the_sum_over_what_is_left(
            steps in proptest::collection::vec((0u8..8, proptest::option::of(0u8..4)), 0..60)
        ) {
            let mut batch = Batch::new(1);
            let mut model = BTreeMap::<u8, Vec<u8>>::new();
            for (key, value) in steps {
                let value = value.map(|byte| vec![byte; 3]);
                match (model.get(&key).cloned(), value) {
                    (None, Some(value)) => {
                        batch.insert(Keyspace::Entity, [key], value.clone());
                        model.insert(key, value);
                    }
                    (Some(old), Some(value)) => {
                        batch.replace(Keyspace::Entity, [key], &old, value.clone());
                        model.insert(key, value);
                    }
                    (Some(old), None) => {
                        batch.remove(Keyspace::Entity, [key], &old);
                        model.remove(&key);
                    }
                    (None, None) => {}
                }
            }
            let sum = model.iter().fold(0u128, |sum, (key, value)| {
                sum.wrapping_add(row_hash(Keyspace::Entity, &[*key], value))
            });
            prop_assert_eq!(batch.digest_delta(), sum);
        }
    }
}
