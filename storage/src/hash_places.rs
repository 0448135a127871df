//! Encrypts the hashes in the keys of rows, because a thief could try all telephone numbers on them.
//!
//! ```text
//! key      prefix ‖ first byte of the hash ‖ its other bytes            ‖ rest
//! stored   prefix ‖ first byte of the hash ‖ its other bytes, encrypted ‖ rest
//! ```
//!
//! Equal hashes are stored alike, so a lookup and a scan of one hash read only their own rows. The plain
//! byte divides a place into 256 groups that keep their order. A wider scan sorts one group at a time.

use std::{
    borrow::Cow,
    collections::BTreeMap,
    ops::{
        Bound::{self, Excluded, Included, Unbounded},
        Range, RangeBounds,
    },
};

use crate::{
    data_key::{DataKey, SEAL_BYTES},
    error::Result,
    key::prefix_end,
    keyspaces::Keyspace,
    rows::Row,
};

/// Maximum number of rows that a scan sorts at once. It reads a larger group several times.
const SORTED_ROWS_MAX: usize = if cfg!(test) { 3 } else { 65_536 };

pub(crate) type KeyRange = (Bound<Vec<u8>>, Bound<Vec<u8>>);
pub(crate) type RowScan<'a> = Box<dyn Iterator<Item = Result<Row>> + 'a>;

/// Converts between the keys of one keyspace and their stored form.
#[derive(Clone, Copy)]
pub(crate) struct KeyCipher<'a> {
    data_key: &'a DataKey,
    keyspace: Keyspace,
}

pub(crate) fn stored_key<'a>(data_key: Option<&DataKey>, keyspace: Keyspace, key: &'a [u8]) -> Cow<'a, [u8]> {
    KeyCipher::of(data_key, keyspace).and_then(|cipher| cipher.encrypted(key)).map_or(Cow::Borrowed(key), Cow::Owned)
}

impl<'a> KeyCipher<'a> {
    /// Returns `None` if all keys of the keyspace are stored as they are.
    pub(crate) fn of(data_key: Option<&'a DataKey>, keyspace: Keyspace) -> Option<Self> {
        let data_key = data_key.filter(|key| key.hash_places.iter().any(|place| place.keyspace == keyspace))?;
        Some(Self { data_key, keyspace })
    }

    /// Returns the positions that are encrypted, which may end after a short key.
    fn secret_part(self, key: &[u8]) -> Option<Range<usize>> {
        let mut places = self.data_key.hash_places.iter();
        let place = places.find(|place| place.keyspace == self.keyspace && key.starts_with(&place.prefix))?;
        let part = place.prefix.len() + 1..place.prefix.len() + place.hash_bytes;
        (key.len() > part.start).then_some(part)
    }

    /// Returns the plain beginning of an encrypted key, in either form.
    fn group(self, key: &[u8]) -> Option<&[u8]> {
        self.secret_part(key).map(|part| &key[..part.start])
    }

    fn encrypted(self, key: &[u8]) -> Option<Vec<u8>> {
        let part = self.secret_part(key)?;
        let (hashed, rest) = key.split_at(part.end.min(key.len()));
        let (group, secret) = hashed.split_at(part.start);

        let mut stored = group.to_vec();
        self.data_key.encrypt_alike(group, secret, &mut stored);
        stored.extend_from_slice(rest);
        Some(stored)
    }

    fn decrypted(self, (stored, value): Row) -> Result<Row> {
        let Some(part) = self.secret_part(&stored) else { return Ok((stored, value)) };
        let (hashed, rest) = stored.split_at((part.end + SEAL_BYTES).min(stored.len()));
        let (group, secret) = hashed.split_at(part.start);
        Ok(([group, &self.data_key.decrypt(group, secret)?, rest].concat(), value))
    }

    /// Returns the stored form of a range, if all its keys have the same hash.
    fn range_of_one_hash(self, range: &KeyRange) -> Option<KeyRange> {
        let (Included(from) | Excluded(from), Included(to) | Excluded(to)) = range else { return None };
        let hashed = from.get(..self.secret_part(from)?.end)?;
        if !to.starts_with(hashed) {
            return None;
        }

        let stored_from = self.encrypted(from)?;
        let stored_to = self.encrypted(to)?;
        Some((range.0.as_ref().map(|_| stored_from), range.1.as_ref().map(|_| stored_to)))
    }

    /// Widens a range to whole groups, which makes it valid for stored keys.
    fn whole_groups(self, (from, to): &KeyRange) -> KeyRange {
        let group_of = |bound: &Bound<Vec<u8>>| match bound {
            Included(key) | Excluded(key) => self.group(key).map(group_range),
            Unbounded => None,
        };
        (group_of(from).map_or_else(|| from.clone(), |all| all.0), group_of(to).map_or_else(|| to.clone(), |all| all.1))
    }

    /// Returns the rows of a range in the order of their plain keys. `read` scans stored keys in the same
    /// direction.
    pub(crate) fn scan(
        self,
        range: KeyRange,
        reverse: bool,
        read: impl Fn(KeyRange) -> RowScan<'a> + 'a,
    ) -> RowScan<'a> {
        if let Some(stored) = self.range_of_one_hash(&range) {
            return Box::new(read(stored).map(move |row| self.decrypted(row?)));
        }

        let stored = read(self.whole_groups(&range));
        Box::new(SortingScan { cipher: self, read, unread: range, reverse, stored, sorted: BTreeMap::new() })
    }
}

fn group_range(group: &[u8]) -> KeyRange {
    (Excluded(group.to_vec()), prefix_end(group).map_or(Unbounded, Excluded))
}

struct SortingScan<'a, F> {
    cipher: KeyCipher<'a>,
    read: F,
    /// The plain keys that follow those in `sorted`.
    unread: KeyRange,
    reverse: bool,
    stored: RowScan<'a>,
    sorted: BTreeMap<Vec<u8>, Vec<u8>>,
}

impl<'a, F: Fn(KeyRange) -> RowScan<'a>> SortingScan<'a, F> {
    /// Takes the next rows of a group, and continues after them.
    fn sort(&mut self, group: &[u8]) -> Result<()> {
        self.stored = Box::new(std::iter::empty());
        let mut rows = BTreeMap::new();
        let mut left_out = None;
        for row in (self.read)(group_range(group)) {
            let (key, value) = self.cipher.decrypted(row?)?;
            if self.unread.contains(&key) {
                rows.insert(key, value);
            }
            if rows.len() > SORTED_ROWS_MAX {
                left_out = if self.reverse { rows.pop_first() } else { rows.pop_last() };
            }
        }

        let last = if self.reverse { rows.keys().next() } else { rows.keys().next_back() };
        let within_group = left_out.and(last.cloned()).map(Excluded);
        self.sorted = rows;
        if self.reverse {
            self.unread.1 = within_group.unwrap_or_else(|| Included(group.to_vec()));
        } else {
            let Some(next) = within_group.or_else(|| prefix_end(group).map(Included)) else { return Ok(()) };
            self.unread.0 = next;
        }
        self.stored = (self.read)(self.cipher.whole_groups(&self.unread));
        Ok(())
    }

    fn next_row(&mut self) -> Result<Option<Row>> {
        loop {
            if let Some(row) = if self.reverse { self.sorted.pop_last() } else { self.sorted.pop_first() } {
                return Ok(Some(row));
            }

            let Some(row) = self.stored.next().transpose()? else { return Ok(None) };
            let Some(group) = self.cipher.group(&row.0) else { return Ok(Some(row)) };
            self.sort(group)?;
        }
    }
}

impl<'a, F: Fn(KeyRange) -> RowScan<'a>> Iterator for SortingScan<'a, F> {
    type Item = Result<Row>;

    fn next(&mut self) -> Option<Self::Item> {
        self.next_row().transpose()
    }
}

#[cfg(test)]
mod tests {
    use proptest::{collection, prelude::*, sample};

    use super::*;
    use crate::{DiskCipher, HashPlace};

    fn data_key() -> DataKey {
        let place = |first: u8| HashPlace { keyspace: Keyspace::Index, prefix: vec![first], hash_bytes: 3 };
        DataKey::of_secret(DiskCipher::AesGcm, [7; 32]).with_hash_places(vec![place(1), place(255)])
    }

    fn key() -> impl Strategy<Value = Vec<u8>> {
        collection::vec(sample::select(vec![0, 1, 255]), 0..7)
    }

    fn bound() -> impl Strategy<Value = Bound<Vec<u8>>> {
        prop_oneof![Just(Unbounded), key().prop_map(Included), key().prop_map(Excluded)]
    }

    fn range_with_common_start() -> impl Strategy<Value = KeyRange> {
        (key(), bound(), bound()).prop_map(|(start, from, to)| {
            let [from, to] = [from, to].map(|bound| bound.map(|end| [start.as_slice(), &end].concat()));
            (from, to)
        })
    }

    fn select(rows: &BTreeMap<Vec<u8>, Vec<u8>>, range: &KeyRange, reverse: bool) -> Vec<Row> {
        let mut found = Vec::from_iter(rows.clone().into_iter().filter(|(key, _)| range.contains(key)));
        if reverse {
            found.reverse();
        }
        found
    }

    #[test]
    fn a_stored_key_keeps_only_one_byte_of_its_hash() {
        let data_key = data_key();
        let stored = stored_key(Some(&data_key), Keyspace::Index, b"\x01abcrest");

        let hex = |bytes: &[u8]| bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat();
        assert_eq!(hex(&stored[2..32]), "bdecfaa6eef5426610d3ee7cd8fba3cca32e9b4cb30d9f235b5c5c77e65f");
        assert_eq!([&stored[..2], &stored[32..]].concat(), b"\x01arest");
        assert_eq!(stored_key(Some(&data_key), Keyspace::Entity, b"\x01abcrest").as_ref(), b"\x01abcrest");
    }

    proptest! {
        #[test]
        fn a_scan_returns_what_it_would_from_plain_keys(
            keys in collection::vec(key(), 0..200),
            range in prop_oneof![(bound(), bound()), range_with_common_start()],
            reverse: bool,
        ) {
            let data_key = data_key();
            let cipher = KeyCipher::of(Some(&data_key), Keyspace::Index).unwrap();
            let plain = BTreeMap::from_iter(keys.iter().map(|key| (key.clone(), key.clone())));
            let stored_row = |key: Vec<u8>| (cipher.encrypted(&key).unwrap_or(key.clone()), key);
            let stored = BTreeMap::from_iter(keys.into_iter().map(stored_row));

            let scan = cipher.scan(range.clone(), reverse, |range| {
                Box::new(select(&stored, &range, reverse).into_iter().map(Ok))
            });
            prop_assert_eq!(scan.collect::<Result<Vec<Row>>>().unwrap(), select(&plain, &range, reverse));
        }
    }
}
