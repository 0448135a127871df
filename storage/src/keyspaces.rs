//! The schema: the keyspaces, their contents and the layout of their keys.
//!
//! There are few keyspaces, because flushing a memtable is expensive, and because every write of
//! rows also writes a marker row to each keyspace.

use serde::{Deserialize, Serialize};

/// One ordered map of the row store. The order of the variants is the order of rows in a snapshot.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Keyspace {
    /// See [`Keyspaces::meta`].
    Meta,
    /// See [`Keyspaces::entity`].
    Entity,
    /// See [`Keyspaces::index`].
    Index,
    /// See [`Keyspaces::feed`].
    Feed,
    /// See [`Keyspaces::outcomes`].
    Outcomes(u32),
}

impl Keyspace {
    /// The keyspaces that always exist, in order.
    pub const FIXED: [Keyspace; 4] = [Keyspace::Meta, Keyspace::Entity, Keyspace::Index, Keyspace::Feed];

    /// Identifies this keyspace in digests and snapshots.
    pub const fn tag(self) -> u8 {
        match self {
            Keyspace::Meta => 0,
            Keyspace::Entity => 1,
            Keyspace::Index => 2,
            Keyspace::Feed => 3,
            Keyspace::Outcomes(_) => 4,
        }
    }

    /// Number of the Outcomes bucket; `None` for other keyspaces.
    pub const fn bucket(self) -> Option<u32> {
        match self {
            Keyspace::Outcomes(bucket) => Some(bucket),
            _ => None,
        }
    }

    /// Inverse of [`Keyspace::tag`] and [`Keyspace::bucket`]. Returns `None` if this release does
    /// not know the tag.
    pub const fn from_tag(tag: u8, bucket: u32) -> Option<Keyspace> {
        match tag {
            0 => Some(Keyspace::Meta),
            1 => Some(Keyspace::Entity),
            2 => Some(Keyspace::Index),
            3 => Some(Keyspace::Feed),
            4 => Some(Keyspace::Outcomes(bucket)),
            _ => None,
        }
    }
}

/// The keys in which a prefix is followed by a hash that can be guessed. No prefix may begin with another.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HashPlace {
    pub keyspace: Keyspace,
    pub prefix: Vec<u8>,
    pub hash_bytes: usize,
}

/// The schema of the row store: one field per keyspace, with the layout of its keys. `T` is what a
/// store keeps per keyspace, such as a handle or a map. Numbers in keys are big-endian, so that
/// keys sort by value.
#[derive(Clone, Debug, Default)]
pub struct Keyspaces<T> {
    /// `name (ascii)` → metadata about the rows themselves; [`crate::meta`] defines the names. Not
    /// part of the state digest.
    pub meta: T,
    /// `kind u8 ‖ id u128` → the state of one entity, or of something else that has an id, see
    /// [`crate::key::entity`]. Changing or removing a row requires its old value.
    pub entity: T,
    /// `kind u8 ‖ prefix (fixed length per kind) ‖ suffix` → a small or empty value, see
    /// [`crate::key::index_entry`]. Holds secondary indexes, timers and movements, which are
    /// scanned in key order.
    pub index: T,
    /// `log index u64 ‖ n u32` → the change feed, see [`crate::key::feed`]. The row with `n` = 0
    /// describes the log entry. Each other row holds events of that entry; the first of them has
    /// position `n`. Rows are inserted once, and replaced only to remove personal data.
    pub feed: T,
    /// One keyspace per time bucket: `hash u128` → the outcome stored under one idempotency key,
    /// see [`crate::key::outcome`]. Rows change only like those of the feed; a bucket is dropped
    /// as a whole. The map holds all buckets that exist.
    pub outcomes: std::collections::BTreeMap<u32, T>,
}

impl<T> Keyspaces<T> {
    /// Returns what is kept for a keyspace; `None` for an Outcomes bucket that does not exist.
    pub fn get(&self, keyspace: Keyspace) -> Option<&T> {
        match keyspace {
            Keyspace::Meta => Some(&self.meta),
            Keyspace::Entity => Some(&self.entity),
            Keyspace::Index => Some(&self.index),
            Keyspace::Feed => Some(&self.feed),
            Keyspace::Outcomes(bucket) => self.outcomes.get(&bucket),
        }
    }

    /// All existing keyspaces, in the order of [`Keyspace`].
    pub fn iter(&self) -> impl Iterator<Item = (Keyspace, &T)> {
        [
            (Keyspace::Meta, &self.meta),
            (Keyspace::Entity, &self.entity),
            (Keyspace::Index, &self.index),
            (Keyspace::Feed, &self.feed),
        ]
        .into_iter()
        .chain(self.outcomes.iter().map(|(bucket, kept)| (Keyspace::Outcomes(*bucket), kept)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tags_are_golden_and_sort_like_keyspaces() {
        let all = [
            Keyspace::Meta,
            Keyspace::Entity,
            Keyspace::Index,
            Keyspace::Feed,
            Keyspace::Outcomes(0),
            Keyspace::Outcomes(7),
        ];
        assert!(all.is_sorted());
        assert_eq!(all.map(Keyspace::tag), [0, 1, 2, 3, 4, 4]);
        for keyspace in all {
            let bucket = keyspace.bucket().unwrap_or(0);
            assert_eq!(Keyspace::from_tag(keyspace.tag(), bucket), Some(keyspace));
        }
        assert_eq!(Keyspace::from_tag(5, 0), None);
        assert_eq!(crate::codec::encode(&Keyspace::Outcomes(300)), [4, 0xfb, 0x2c, 1]);
    }
}
