//! A Bloom filter (Bloom 1970), in blocks of one cache line (Putze, Sanders and Singler 2007).

use std::sync::{
    OnceLock,
    atomic::{AtomicU64, Ordering},
};

use xxhash_rust::xxh3::xxh3_128;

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

/// The first bytes of a key, sixteen of which are a hash.
pub(super) type KeyHead = [u64; 3];

/// Returns the head for a key that does not begin with a hash.
pub(super) fn hashed(key: &[u8]) -> KeyHead {
    let hash = xxh3_128(key);
    [(hash >> 64) as u64, hash as u64, 0]
}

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

#[cfg(test)]
mod tests {
    use super::*;

    fn head(number: u64) -> KeyHead {
        hashed(&number.to_le_bytes())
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
