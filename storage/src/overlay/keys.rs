//! Filters that show which idempotency keys certainly do not exist.
//!
//! Every write looks up its idempotency key before it is decided, and again when it is applied, on
//! each node and in each existing bucket. Almost always the key is new. Each bucket therefore has a
//! Bloom filter of its keys (Bloom 1970), in blocks of one cache line (Putze, Sanders and Singler
//! 2007). A key that is not in the filter needs no lookup in the runs, in the store's memory or on
//! disk.
//!
//! Buckets that existed when the store was opened are read once in the background. Until this is
//! finished, their keys are always looked up. Only Outcomes buckets have filters, because their
//! rows are removed only with the whole bucket.

use std::{
    collections::BTreeMap,
    ops::Bound,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Instant,
};

use crate::{error::Result, keyspaces::Keyspace, rows::RowView};

/// Capacity of the first layer, in keys. Each further layer has twice the capacity of the previous
/// one.
const LAYER_KEYS: u64 = 1 << 15;
/// Maximum number of layers. They hold 134 million keys in 200 MB: six hours at 6,000 keys per
/// second. Further keys join the last layer, whose false positives then grow.
const LAYERS_MAX: usize = 12;
/// Bits per key. The false positive rate is below 1% per layer.
const KEY_BITS: u64 = 12;
/// Number of bits that a key sets in its block of 512 bits.
const MARKS: u32 = 6;
const BLOCK_WORDS: usize = 8;
/// Number of keys read in the background between two pauses. Each pause is as long as the reading
/// took.
const READ_AT_ONCE: usize = 4_096;

/// The first bytes of a key, sixteen of which are a hash.
pub(super) type KeyHead = [u64; 3];

type Layer = Box<[AtomicU64]>;

/// A growing set with one writer and any number of readers. It may report keys that it does not
/// hold, but never misses one that it holds.
#[derive(Default)]
pub(super) struct Filter {
    layers: [OnceLock<Layer>; LAYERS_MAX],
    keys: AtomicU64,
}

/// Returns the position of a key's bits in a layer: the first word of its block, and a mask for
/// each word of the block.
fn marks(head: KeyHead, layer: &[AtomicU64]) -> (usize, [u64; BLOCK_WORDS]) {
    let blocks = layer.len() / BLOCK_WORDS;
    let block = ((u128::from(head[0]) * blocks as u128) >> 64) as usize;
    let mut masks = [0; BLOCK_WORDS];
    for mark in 0..MARKS {
        let bit = (head[1] >> (mark * 9)) as usize & 511;
        masks[bit / 64] |= 1 << (bit % 64);
    }
    (block * BLOCK_WORDS, masks)
}

impl Filter {
    /// Adds a key. Only one thread may call this at a time.
    pub(super) fn insert(&self, head: KeyHead) {
        let keys = self.keys.load(Ordering::Relaxed);
        // Capacities double, so layers are full after 1, 3, 7 … times the first one's capacity.
        let at = ((keys / LAYER_KEYS + 1).ilog2() as usize).min(LAYERS_MAX - 1);
        let layer = self.layers[at].get_or_init(|| {
            let words = (LAYER_KEYS << at) * KEY_BITS / 64;
            (0..words).map(|_| AtomicU64::new(0)).collect()
        });
        let (from, masks) = marks(head, layer);
        for (word, mask) in layer[from..from + BLOCK_WORDS].iter().zip(masks).filter(|(_, mask)| *mask != 0) {
            // `Relaxed` is enough: readers find the row through the published state, which is
            // ordered after this.
            word.fetch_or(mask, Ordering::Relaxed);
        }
        self.keys.store(keys + 1, Ordering::Relaxed);
    }

    pub(super) fn may_hold(&self, head: KeyHead) -> bool {
        let is_in = |layer: &Layer| {
            let (from, masks) = marks(head, layer);
            let block = &layer[from..from + BLOCK_WORDS];
            block.iter().zip(masks).all(|(word, mask)| word.load(Ordering::Relaxed) & mask == mask)
        };
        self.layers.iter().map_while(OnceLock::get).any(is_in)
    }
}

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

#[cfg(test)]
mod tests {
    use xxhash_rust::xxh3::xxh3_128;

    use super::*;

    fn head(number: u64) -> KeyHead {
        let hash = xxh3_128(&number.to_le_bytes());
        [(hash >> 64) as u64, hash as u64, 0]
    }

    #[test]
    fn what_is_in_is_always_found_and_little_else() {
        let filter = Filter::default();
        let count = 5 * LAYER_KEYS;
        for number in 0..count {
            assert!(!filter.may_hold(head(number)) || number > 0);
            filter.insert(head(number));
        }
        assert!((0..count).all(|number| filter.may_hold(head(number))));
        let wrong = (count..2 * count).filter(|number| filter.may_hold(head(*number))).count() as u64;
        assert!(wrong * 30 < count, "{wrong} of {count}");
        assert_eq!(filter.layers.iter().filter(|layer| layer.get().is_some()).count(), 3);
    }

    #[test]
    fn a_full_filter_still_holds_new_keys_and_denies_others() {
        let filter = Filter::default();
        filter.layers.iter().for_each(|layer| layer.set((0..64).map(|_| AtomicU64::new(0)).collect()).unwrap());
        filter.keys.store(LAYER_KEYS * ((1 << LAYERS_MAX) - 1), Ordering::Relaxed);
        filter.insert(head(1));
        assert!(filter.may_hold(head(1)) && !filter.may_hold(head(2)));
    }
}
