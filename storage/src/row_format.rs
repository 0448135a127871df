//! Format of rows inside the store on disk: key prefixes, marker rows, and the splitting of long
//! values.
//!
//! ```text
//! key                     value
//! 00                      version u64 BE ‖ previous version u64 BE      marker, in every keyspace
//! 00 'b'                  codec frame of the list of Outcomes buckets   only in Meta
//! 00 'k'                  id of the store's data key, encoded           only in Meta, if encrypted
//! 01 ‖ key                00 ‖ value                                    a row
//! 01 ‖ key                01 ‖ length of the value u32 LE ‖ first part  a long row
//! 01 ‖ key                02 ‖ LZ4 block of one of these two            only if encrypted
//! 02 ‖ key ‖ part u16 BE  a further part                                its continuation
//! ```
//!
//! A version is the applied index plus one, or 0 before the first batch. One batch in the store may
//! cover several log entries, so each marker also contains the previous version. This reveals a
//! missing batch.
//!
//! Values of 2 KiB or more are split, so that the blocks of files stay small. From feature level
//! 10, events and the rows of direct files may be whole at any length.
//!
//! Different rows never share a continuation key: the part number has a fixed length, so equal
//! continuation keys contain equal row keys.

use crate::error::{Error, Result};

/// Maximum length of a row's value, in bytes.
pub const VALUE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Maximum length of a part of a split value, in bytes.
pub(crate) const STORED_BYTES_MAX: usize = 2048;

pub(crate) const MARKER: &[u8] = &[0];
/// Key of the list of Outcomes buckets, in Meta.
pub(crate) const BUCKETS: &[u8] = &[0, b'b'];
/// Key of the id of the data key, in Meta.
pub(crate) const KEY_ID: &[u8] = &[0, b'k'];
/// First byte of a row's key.
pub(crate) const ROW: u8 = 1;
/// First byte of a continuation's key. Also the upper bound of all row keys.
pub(crate) const CONTINUATION: u8 = 2;

/// First byte of a value that is stored in one piece.
pub(crate) const WHOLE: u8 = 0;
const SPLIT: u8 = 1;
pub(crate) const COMPRESSED: u8 = 2;

/// Length of the first part of a split value, in bytes.
const HEAD_BYTES: usize = STORED_BYTES_MAX - 5;

/// Returns the number of continuation rows for a value of this length.
pub(crate) fn continuations(value_bytes: usize) -> u16 {
    if value_bytes < STORED_BYTES_MAX {
        return 0;
    }
    let parts = (value_bytes - HEAD_BYTES).div_ceil(STORED_BYTES_MAX);
    u16::try_from(parts).expect("values are bounded far below 65,536 parts")
}

/// Writes `01 ‖ key` into `out`.
pub(crate) fn row_key<'a>(key: &[u8], out: &'a mut Vec<u8>) -> &'a [u8] {
    out.clear();
    out.push(ROW);
    out.extend_from_slice(key);
    out
}

/// Writes `02 ‖ key ‖ part` into `out`.
pub(crate) fn continuation_key<'a>(key: &[u8], part: u16, out: &'a mut Vec<u8>) -> &'a [u8] {
    out.clear();
    out.push(CONTINUATION);
    out.extend_from_slice(key);
    out.extend_from_slice(&part.to_be_bytes());
    out
}

/// Writes the value that is stored under a row's key into `out`: all of it, or its first part.
pub(crate) fn head<'a>(value: &[u8], continuations: u16, out: &'a mut Vec<u8>) -> &'a [u8] {
    out.clear();
    if continuations == 0 {
        out.push(WHOLE);
        out.extend_from_slice(value);
    } else {
        out.push(SPLIT);
        out.extend_from_slice(&(value.len() as u32).to_le_bytes());
        out.extend_from_slice(&value[..HEAD_BYTES]);
    }
    out
}

/// Returns the part of a value that is stored in one continuation row.
pub(crate) fn continuation(value: &[u8], part: u16) -> &[u8] {
    let from = HEAD_BYTES + usize::from(part) * STORED_BYTES_MAX;
    &value[from..value.len().min(from + STORED_BYTES_MAX)]
}

/// Value stored under a row's key.
pub(crate) enum StoredHead<'a> {
    /// The whole value.
    Whole(&'a [u8]),
    /// The first part of a value of `bytes` bytes.
    Split { bytes: usize, first: &'a [u8] },
}

/// Parses the value stored under a row's key.
pub(crate) fn parse_head(stored: &[u8]) -> Result<StoredHead<'_>> {
    match stored.split_first() {
        Some((&WHOLE, value)) => Ok(StoredHead::Whole(value)),
        Some((&SPLIT, rest)) => {
            let (bytes, first) =
                rest.split_first_chunk::<4>().ok_or_else(|| Error::corrupt("long row without a length"))?;
            let bytes = u32::from_le_bytes(*bytes) as usize;
            if first.len() != HEAD_BYTES || !(STORED_BYTES_MAX..=VALUE_BYTES_MAX).contains(&bytes) {
                return Err(Error::corrupt(format!(
                    "long row of {bytes} bytes whose first part has {} bytes",
                    first.len()
                )));
            }
            Ok(StoredHead::Split { bytes, first })
        }
        _ => Err(Error::corrupt(format!("row that begins with {:?}", stored.first()))),
    }
}

/// Joins the parts of a long value. `read` appends the stored value of a continuation key, and
/// returns `false` if it is missing.
pub(crate) fn join(
    key: &[u8],
    bytes: usize,
    first: &[u8],
    mut read: impl FnMut(&[u8], &mut Vec<u8>) -> Result<bool>,
) -> Result<Vec<u8>> {
    let mut value = Vec::with_capacity(bytes);
    value.extend_from_slice(first);
    let mut scratch = Vec::with_capacity(key.len() + 3);
    for part in 0..continuations(bytes) {
        if !read(continuation_key(key, part, &mut scratch), &mut value)? {
            return Err(Error::corrupt(format!("part {part} of a row of {bytes} bytes is missing")));
        }
    }
    if value.len() != bytes {
        return Err(Error::corrupt(format!("row of {bytes} bytes whose parts have {} bytes", value.len())));
    }
    Ok(value)
}

/// Marker row: the version after a batch, and the version before it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Marker {
    pub(crate) version: u64,
    pub(crate) previous: u64,
}

/// Length of the marker's value, in bytes.
pub(crate) const MARKER_BYTES: usize = 16;

/// Encodes a marker's value.
pub(crate) fn marker(marker: Marker) -> [u8; MARKER_BYTES] {
    let mut stored = [0; MARKER_BYTES];
    stored[..8].copy_from_slice(&marker.version.to_be_bytes());
    stored[8..].copy_from_slice(&marker.previous.to_be_bytes());
    stored
}

/// Parses a marker's value; `None` if it is not 16 bytes long.
pub(crate) fn parse_marker(stored: &[u8]) -> Option<Marker> {
    let (version, rest) = stored.split_first_chunk::<8>()?;
    let previous = u64::from_be_bytes(rest.try_into().ok()?);
    Some(Marker { version: u64::from_be_bytes(*version), previous })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    fn store(key: &[u8], value: &[u8]) -> BTreeMap<Vec<u8>, Vec<u8>> {
        let (mut k, mut v) = (Vec::new(), Vec::new());
        let mut stored = BTreeMap::new();
        stored.insert(row_key(key, &mut k).to_vec(), head(value, continuations(value.len()), &mut v).to_vec());
        for part in 0..continuations(value.len()) {
            stored.insert(continuation_key(key, part, &mut k).to_vec(), continuation(value, part).to_vec());
        }
        stored
    }

    fn load(key: &[u8], stored: &BTreeMap<Vec<u8>, Vec<u8>>) -> Result<Vec<u8>> {
        match parse_head(&stored[row_key(key, &mut Vec::new())])? {
            StoredHead::Whole(value) => Ok(value.to_vec()),
            StoredHead::Split { bytes, first } => join(key, bytes, first, |key, value| {
                let part = stored.get(key);
                value.extend_from_slice(part.map_or(&[], Vec::as_slice));
                Ok(part.is_some())
            }),
        }
    }

    #[test]
    fn golden_bytes_of_stored_rows() {
        assert_eq!(store(b"k", b"v"), BTreeMap::from([(b"\x01k".to_vec(), b"\x00v".to_vec())]));
        let long = store(b"k", &[7; 2048]);
        assert_eq!(long[&b"\x01k"[..]][..6], [1, 0, 8, 0, 0, 7]);
        assert_eq!(long[&b"\x02k\0\0"[..]], [7; 5]);
        let bytes = marker(Marker { version: 258, previous: 7 });
        assert_eq!(bytes, [0, 0, 0, 0, 0, 0, 1, 2, 0, 0, 0, 0, 0, 0, 0, 7]);
    }

    #[test]
    fn values_of_all_lengths_come_back_and_no_stored_value_is_too_long() {
        for bytes in [0, 1, 2046, 2047, 2048, 2049, 4091, 4092, 9000, 100_000] {
            let value: Vec<u8> = (0..bytes).map(|n| (n % 251) as u8).collect();
            let stored = store(b"key", &value);
            assert!(stored.values().all(|part| part.len() <= STORED_BYTES_MAX));
            assert_eq!(load(b"key", &stored).unwrap(), value, "{bytes} bytes");
        }
    }

    #[test]
    fn a_missing_or_short_part_is_damage() {
        let mut stored = store(b"key", &[1; 9000]);
        let part = continuation_key(b"key", 1, &mut Vec::new()).to_vec();
        stored.get_mut(&part).unwrap().pop();
        assert!(load(b"key", &stored).is_err());
        stored.remove(&part);
        assert!(load(b"key", &stored).is_err());
        assert!(parse_head(&[]).is_err());
        assert!(parse_head(&[2, 1]).is_err());
        assert!(parse_head(&[1, 1]).is_err());
        assert!(parse_head(&[1, 0xff, 0xff, 0xff, 0xff, 1]).is_err());
    }

    #[test]
    fn markers_and_rows_sort_before_continuations() {
        let mut scratch = Vec::new();
        assert!(MARKER < BUCKETS);
        assert!(BUCKETS < row_key(b"", &mut scratch));
        let last_row = row_key(&[0xff; 9], &mut scratch).to_vec();
        assert!(last_row.as_slice() < continuation_key(b"", 0, &mut scratch));
    }
}
